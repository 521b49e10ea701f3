"""`import --create` on whole files, pipes and InfluxDB's exports. Run by cli_test.py."""

import datetime
import gzip
import pathlib
import random
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import BINARY, HOST, PORT, Folder, done, refused, ringlet, test  # noqa: E402

CQL = ["--host", HOST, "--port", PORT]


def cql(statement):
    return ringlet("cql", HOST, PORT, "-e", statement, "--json")


def rows(statement):
    return done(cql(statement)).rows()


def count(table):
    return rows(f"SELECT COUNT(*) FROM {table}")[0]["count"]


def load(table, content, *flags):
    with Folder() as folder:
        (folder / "x.csv").write_bytes(content if isinstance(content, bytes) else content.encode())
        return ringlet("import", table, folder / "x.csv", "--create", *CQL, *flags)


def block(datatype, tags, lines):
    names = "".join("," + tag for tag in tags)
    return (f"#group,false,false,true,true,false,false,true,true{',true' * len(tags)}\r\n"
            f"#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,dateTime:RFC3339,{datatype},string,string{',string' * len(tags)}\r\n"
            f"#default,_result,,,,,,,air{',' * len(tags)}\r\n,result,table,_start,_stop,_time,_value,_field,_measurement{names}\r\n"
            + "".join(f",,0,2020-01-01T00:00:00Z,2020-01-02T00:00:00Z,{line}\r\n" for line in lines) + "\r\n")


@test
def create_keeps_a_file_sorted_by_series():
    """A label that changes only after the sample joins the key of a file, and fails the import of a pipe."""
    done(cql("DROP KEYSPACE IF EXISTS cli_whole"))
    rng = random.Random(1)  # long remarks fill the sample with few rows; the commit log would compress equal ones
    text = "time,value,field,remark,sensor_id\n" + "".join(
        f"{1767571200000 + i},{i}.5,{field},{rng.randbytes(2000).hex()},north\n"
        for field in ("humidity", "temperature") for i in range(1100))
    for table, content in (("cli_whole.plain", text), ("cli_whole.packed", gzip.compress(text.encode()))):
        created = done(load(table, content))
        assert "PRIMARY KEY ((field, sensor_id), time)" in created.err and "repeats" not in created.err, created
        assert count(table) == 2200
    piped = ["import", "cli_whole.piped", "-", "--create", *CQL]
    refused(ringlet(*piped, stdin=text), "rows were lost", "1,100 of 2,200 rows", "--key")
    assert "repeats in 1,100 of 2,200 rows" in done(ringlet(*piped, stdin=text)).err
    done(ringlet("import", "cli_whole.keyed", "-", "--create", "--key", "field,time", *CQL, stdin=text))
    assert count("cli_whole.keyed") == 2200
    refused(load("cli_whole.cut", gzip.compress(text.encode())[:-20]), "truncated")


@test
def create_leaves_no_wrong_table():
    """A file that cannot be imported creates nothing, and the message names the cause."""
    done(cql("DROP KEYSPACE IF EXISTS cli_nothing"))
    for content, words, flags in (
            ('"date","temp"\n"1","2026-01-05 10:00:00",20.5\n', ["line 2", "--columns ',date,temp' --skip-header"], []),
            ('time;meter;kwh\n2026-01-05 10:00;="00541448";1.5\n', ["line 2", "unexpected quote"], []),
            ("k,v\na,1\n", ["no column w to skip"], ["--skip-columns", "w"]),
            ("k,v\na,1\n", ["the file has the column v"], ["--set", "v=1"]),
            (b"k,v\na,Zo\xeb\n", ["line 2", "--encoding"], []),
            ("k,v\na," + "x" * (17 << 20) + "\n", ["line 2", "16 MiB"], []),
            ("," * (20 << 20), ["32,768 fields"], []),
            (",".join(f"c{i}" for i in range(5000)) + "\n", ["at most 4,096"], []),
            ("a\u009bb,a\u009bb\n1,2\n", ["a\\xc2\\x9bb"], []),
            ("air,room=a temp=20,humidity=35.09 1767571200000000000\n", ["line protocol", "ringlet import KEYSPACE FILE"], []),
            ("# DDL\nCREATE DATABASE home WITH NAME autogen\n# DML\nair temp=20 1\n", ["InfluxDB export", "ringlet import KEYSPACE FILE"], [])):
        refused(load("cli_nothing.t", content, *flags), *words)
    refused(cql("USE cli_nothing"), "does not exist")


@test
def create_reads_nanoseconds_and_several_nulls():
    """Nanoseconds become a time that keeps the rows of one millisecond apart, and --null can be repeated."""
    done(cql("DROP KEYSPACE IF EXISTS cli_fine"))
    text = "time,x\n1767571200000000100,unknown\n1767571200000000200,unavailable\n1767571200001000000,0.5\n"
    flags = ["--null", "unknown", "--null", "unavailable"]
    assert "add --date-format %s%f" in done(load("cli_fine.as_before", text, *flags)).err
    assert "cut" not in done(load("cli_fine.t", text, *flags, "--date-format", "%s%f", "--set", "series=a")).err
    assert [(row["time"][-7:], row["nanos"], row["x"]) for row in rows("SELECT * FROM cli_fine.t")] == [
        ("00.001Z", 0, 0.5), ("00.000Z", 200, None), ("00.000Z", 100, None)]


@test
def annotated_csv_keeps_all_rows():
    """Blocks with other types and tags share one table, and each row is written at its own time, but not in the future."""
    done(cql("DROP KEYSPACE IF EXISTS cli_flux"))
    text = (block("double", ["room"], ["2020-01-01T01:00:00.000001Z,21.5,temp,,a", "2020-01-01T01:00:00.000002Z,+Inf,temp,,a"])
            + block("string", ["result"], ["2020-01-01T01:00:00Z,007,state,door,ok"])
            + block("long", [], ["2200-01-01T00:00:00Z,9007199254740993,n,"]))
    created = done(load("cli_flux.t", gzip.compress(text.encode())))
    assert "_value_text" in created.err and "result, table, _start, _stop" in created.err, created
    found = rows('SELECT "_field" AS f, "_measurement" AS m, room, result, "_value" AS v, "_value_text" AS t, "_value_bigint" AS n, '
                 'WRITETIME("_value") AS at, WRITETIME("_value_bigint") AS capped FROM cli_flux.t')
    by_field = {row["f"]: row for row in found}
    assert sorted((row["m"], row["room"], row["at"]) for row in found if row["f"] == "temp") == [
        ("air", "a", 1577840400000001), ("air", "a", 1577840400000002)], found
    assert [by_field["state"][name] for name in ("m", "room", "result", "t", "v")] == ["door", "", "ok", "007", None], found
    assert by_field["n"]["n"] == 9007199254740993, found
    assert 1577840400000002 < by_field["n"]["capped"] < 1000 * (rows("SELECT toUnixTimestamp(now()) AS ms FROM system.local")[0]["ms"] + 1)
    piped = subprocess.run([BINARY, "import", "cli_flux.piped", "-", "--create", *CQL], input=gzip.compress(text.encode()), capture_output=True)
    assert piped.returncode == 0 and count("cli_flux.piped") == 4, piped
    refused(load("cli_flux.failed", text + "#datatype,string,string\n,error,reference\n,out of memory,\n"), "incomplete", "out of memory")


@test
def annotated_csv_merges_and_rounds_nothing():
    """Tags that would share a column are rejected, and so is an integer that a double column would round."""
    done(cql("DROP KEYSPACE IF EXISTS cli_flux_odd"))
    row = "2020-01-01T01:00:00.000001Z,{},temp,,a"
    for first, second in (("Room", "room"), ("a-b", "a_b")):
        refused(load("cli_flux_odd.t", block("double", [first], [row.format(1)]) + block("double", [second], [row.format(2)])), "would share")
    refused(load("cli_flux_odd.t", block("double", ["nanos"], [row.format(1)])), "column nanos")
    done(load("cli_flux_odd.t", block("double", ["room"], [row.format(1.5)])))
    assert "any later DELETE" in done(load("cli_flux_odd.t", block("long", ["room"], [row.format(2**60)]))).err
    large = block("long", ["room"], [row.format(2**53 + 1)])
    refused(load("cli_flux_odd.t", large), "would round", '"_value_bigint"')
    done(cql('ALTER TABLE cli_flux_odd.t ADD "_value_bigint" bigint'))
    done(load("cli_flux_odd.t", large))
    assert rows('SELECT "_value_bigint" AS n FROM cli_flux_odd.t') == [{"n": 2**53 + 1}]


@test
def annotated_csv_stops_at_the_horizon():
    """A file with a row below the retention horizon writes nothing, and a pipe stops at that row."""
    done(cql("DROP KEYSPACE IF EXISTS cli_flux_old; CREATE KEYSPACE cli_flux_old WITH replication = "
             "{'class': 'SimpleStrategy', 'replication_factor': 1}; "
             'CREATE TABLE cli_flux_old.t ("_field" text, "_measurement" text, "_time" timestamp, "_value" double, '
             'PRIMARY KEY (("_field", "_measurement"), "_time")) WITH retention = {\'max_age\': \'30d\'}'))
    yesterday = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=1)
    text = block("double", [], [f"{yesterday:%Y-%m-%dT%H:%M:%SZ},1,temp,", "2020-01-01T01:00:00Z,2,temp,"])
    refused(load("cli_flux_old.t", text), "line 6", "retention horizon", "Nothing was imported")
    assert count("cli_flux_old.t") == 0
    refused(ringlet("import", "cli_flux_old.t", "-", *CQL, stdin=text), "line 6", "stopped there")
    assert count("cli_flux_old.t") == 1
