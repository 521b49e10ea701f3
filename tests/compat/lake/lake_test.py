"""Snapshots as Parquet and JSON lines, read by the programs that they are for. One node of the test's own writes them."""

import datetime
import decimal
import json
import pathlib
import random
import struct
import sys

import duckdb
import pyarrow
import pyarrow.parquet as parquet

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import Folder, Node, done, refused, ringlet, run_all, test  # noqa: E402

UTC = datetime.timezone.utc
TABLES = """
CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TYPE k.pair (a int, b text);
CREATE TABLE k.types (id int PRIMARY KEY, te text, ac ascii, bl blob, bo boolean, ti tinyint, sm smallint, bi bigint, fl float,
  dou double, ts timestamp, da date, tm time, u uuid, tu timeuuid, ine inet, de decimal, va varint, du duration, l list<int>,
  s set<text>, m map<text, bigint>, fr frozen<list<int>>, tup tuple<int, text>, pa frozen<pair>, up pair, ne list<frozen<list<int>>>,
  ve vector<float, 2>);
CREATE TABLE k.counts (id int PRIMARY KEY, n counter);
CREATE TABLE k.nothing (id int PRIMARY KEY, v text);
CREATE TABLE k.wide (p int, c int, s text static, v text, PRIMARY KEY (p, c)) WITH CLUSTERING ORDER BY (c DESC);
"""
INSERT = """
INSERT INTO k.types (id, te, ac, bl, bo, ti, sm, bi, fl, dou, ts, da, tm, u, tu, ine, de, va, du, l, s, m, fr, tup, pa, up, ne, ve)
  VALUES (1, 'grün', 'a', 0xcafe, true, -1, -300, 9007199254740993, 1.5, -0.1, '2024-01-02 03:04:05.678Z', '1969-12-31', '03:04:05.000000006',
  123e4567-e89b-12d3-a456-426614174000, 123e4567-e89b-12d3-a456-426614174000, '10.0.0.1', 12.50, 123456789012345678901234567890, 1y2mo3d,
  [3, 1, 3], {'b', 'a'}, {'x': 1, 'y': -2}, [], (1, null), {a: 1, b: 'q"'}, {a: 2}, [[1], []], [1, 2.5]);
INSERT INTO k.types (id, te, bl) VALUES (2, '', 0x);
UPDATE k.counts SET n = n + 7 WHERE id = 1;
"""
FIRST = {
    "id": 1, "te": "grün", "ac": "a", "bl": b"\xca\xfe", "bo": True, "ti": -1, "sm": -300, "bi": 9007199254740993, "fl": 1.5, "dou": -0.1,
    "ts": datetime.datetime(2024, 1, 2, 3, 4, 5, 678000, UTC), "da": datetime.date(1969, 12, 31), "tm": "03:04:05.000000006",
    "u": "123e4567-e89b-12d3-a456-426614174000", "tu": "123e4567-e89b-12d3-a456-426614174000", "ine": "10.0.0.1", "de": "12.50",
    "va": "123456789012345678901234567890", "du": "1y2mo3d", "l": [3, 1, 3], "s": ["a", "b"], "m": [("x", 1), ("y", -2)], "fr": [],
    "tup": '[1, null]', "pa": '{"a": 1, "b": "q\\""}', "up": '{"a": 2, "b": null}', "ne": "[[1], []]", "ve": "[1.0, 2.5]", "_deleted": False,
}


def taken(node, name):
    done(ringlet("snapshot", "--name", name, "--http-port", node.http_port))
    return node.data / "snapshots" / name


def export(snapshot, out, *flags):
    """The folder of each table's export."""
    answer = json.loads(done(ringlet("lake", "export", snapshot, "--out", out, "--rate", 0, "--json", *flags)).out)
    return {table["table"]: pathlib.Path(table["folder"]) for table in answer["tables"]}


def rows(folder):
    """As pyarrow reads them, with the checksum of each page looked at."""
    found = []
    for file in sorted(folder.glob("*.parquet")):
        found += parquet.ParquetFile(file, page_checksum_verification=True).read().to_pylist()
    return found


def by_duckdb(folder, columns="*"):
    return duckdb.sql(f"SELECT {columns} FROM read_parquet('{folder}/*.parquet', hive_partitioning = false)").fetchall()


@test
def every_type():
    """Every type arrives with its value or null, in Parquet with either codec and in JSON lines, also of a table without rows."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false", "--shards", "2") as node:
        done(node.cql(TABLES + INSERT))
        monday = taken(node, "monday")
        node.stop()  # nobody is asked
        for codec in "lz4", "none":
            lake = export(monday, folder / codec, "--codec", codec)
            one, two = sorted(rows(lake["k.types"]), key=lambda row: row["id"])
            assert one == FIRST, {name: (one[name], FIRST[name]) for name in FIRST if one[name] != FIRST[name]}
            assert two == {**dict.fromkeys(FIRST), "id": 2, "te": "", "bl": b"", "_deleted": False}, two
            assert [(r["id"], r["n"]) for r in rows(lake["k.counts"])] == [(1, 7)]
            assert rows(lake["k.nothing"]) == [] and by_duckdb(lake["k.nothing"]) == []
            read = duckdb.sql(f"SELECT * FROM read_parquet('{lake['k.types']}/*.parquet') ORDER BY id")
            seen = dict(zip(read.columns, read.fetchall()[0]))
            assert seen["ts"] == FIRST["ts"] and seen["l"] == [3, 1, 3] and seen["m"] == {"x": 1, "y": -2} and seen["da"] == FIRST["da"], seen
        lines = export(monday, folder / "json", "--format", "json")["k.types"]
        told = {row["id"]: row for file in lines.glob("part-*.json") for row in map(json.loads, file.read_text().splitlines())}
        assert told[1]["l"] == [3, 1, 3] and told[1]["pa"] == {"a": 1, "b": 'q"'} and told[1]["ts"] == "2024-01-02 03:04:05.678Z", told
        assert told[2]["te"] == "" and told[2]["bi"] is None, told
        assert duckdb.sql(f"SELECT count(*), sum(id) FROM read_json('{lines}/part-*.json')").fetchall() == [(2, 3)]


@test
def changes_since():
    """A second export holds what changed; the last word on each key is the table, whatever deleted the rest."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false", "--shards", "2") as node:
        done(node.cql(TABLES))
        csv = folder / "rows.csv"
        csv.write_text("p,c,v\n" + "".join(f"{i % 10},{i},value {i % 1000}\n" for i in range(20_001)))
        done(ringlet("import", "k.wide", csv, "--port", node.port))
        done(node.cql("INSERT INTO k.wide (p, s) VALUES (3, 'of all'); INSERT INTO k.wide (p, s) VALUES (77, 'alone')"))
        monday = taken(node, "monday")
        first = export(monday, folder / "lake", "--table", "k.wide")["k.wide"]
        assert by_duckdb(first, "count(*), count(DISTINCT v), count(s), count(c)") == [(20_002, 1000, 2001, 20_001)]
        done(node.cql("DELETE FROM k.wide WHERE p = 1; DELETE FROM k.wide WHERE p = 2 AND c > 10000; DELETE FROM k.wide WHERE p = 4 AND c = 4; "
                      "UPDATE k.wide SET v = 'new' WHERE p = 5 AND c = 5; INSERT INTO k.wide (p, c, v) VALUES (78, 1, 'added')"))
        second = export(taken(node, "tuesday"), folder / "lake", "--table", "k.wide")["k.wide"]
        assert second == first.parent / "export=000002", second
        assert by_duckdb(second, "count(*), count(*) FILTER (_deleted)") == [(3003, 3001)]
        now = duckdb.sql(f"SELECT p, c, s, v FROM (SELECT * FROM '{first.parent}/*/*.parquet' "
                         "QUALIFY row_number() OVER (PARTITION BY p, c ORDER BY export DESC) = 1) WHERE NOT _deleted").fetchall()
        expected = [(r["p"], r["c"], r["s"], r["v"]) for r in done(node.cql("SELECT p, c, s, v FROM k.wide", "--json")).rows()]
        assert sorted(now, key=str) == sorted(expected, key=str) and len(now) == 17_002, len(now)
        assert "already exported" in done(ringlet("lake", "export", node.data / "snapshots/tuesday", "--out", folder / "lake", "--table", "k.wide")).out


@test
def read_back():
    """Parquet of pyarrow, DuckDB and this program becomes a data set with the same rows; what is packed otherwise is refused with a way out."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        schema = folder / "k.cql"
        schema.write_text(TABLES + "CREATE TABLE k.mixed (id int PRIMARY KEY, v text, l list<bigint>, m map<text, int>, ts timestamp, d decimal, b boolean);")

        def build(table, file, *flags):
            return ringlet("dataset", "build", table, "--schema", schema, "--from", file, "--out", folder / f"{table} of {file.name}", "--json", *flags)

        duckdb.sql("COPY (SELECT i::INT AS id, CASE WHEN i % 3 > 0 THEN 'v' || i % 100 END AS v, [i, i + 1] AS l, MAP {'a': i % 7} AS m, "
                   "TIMESTAMP '2024-01-02 03:04:05' + INTERVAL (i) SECOND AS ts, (i / 4)::DECIMAL(20, 2) AS d, i % 2 = 0 AS b "
                   f"FROM range(150000) t(i)) TO '{folder}/duckdb.parquet'")
        rows_there = parquet.read_table(folder / "duckdb.parquet")
        parquet.write_table(rows_there, folder / "pyarrow.parquet")
        parquet.write_table(rows_there, folder / "pages.parquet", data_page_version="2.0", compression="lz4", row_group_size=10_000)
        for method in ("gzip", "zstd", "brotli"):
            parquet.write_table(rows_there, folder / f"{method}.parquet", compression=method)
        built = [json.loads(done(build("k.mixed", folder / f"{name}.parquet")).out) for name in ("duckdb", "pyarrow", "pages", "gzip", "zstd")]
        assert built[0]["rows"] == 150_000 and len({one["sha256"] for one in built}) == 1, built
        refused(build("k.mixed", folder / "brotli.parquet"), "BROTLI", "COPY (FROM")
        refused(build("k.wide", folder / "pyarrow.parquet"), "'id' is not a column of the table")

        done(node.cql(TABLES + INSERT))
        shown = done(node.cql("SELECT JSON * FROM k.types")).out
        file, = export(taken(node, "monday"), folder / "lake", "--table", "k.types")["k.types"].glob("*.parquet")
        done(build("k.types", file, "--columns", ",".join(name for name in FIRST if name != "_deleted")))
        done(ringlet("dataset", "load", "k.types", folder / f"k.types of {file.name}", "--switch", "--http-port", node.http_port))
        assert done(node.cql("SELECT JSON * FROM k.types")).out == shown


@test
def other_spellings():
    """What a lake's reader finds is what SELECT finds: after a column was dropped and added again, a type has grown, and a key is written otherwise."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        steps = ["""CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; CREATE TYPE k.u (a int);
                    CREATE TABLE k.again (p int, c int, v text, PRIMARY KEY (p, c)); INSERT INTO k.again (p, c, v) VALUES (1, 1, 'secret');
                    CREATE TABLE k.grown (p int, c frozen<u>, v text, PRIMARY KEY (p, c)); INSERT INTO k.grown (p, c, v) VALUES (1, {a: 1}, 'old');
                    CREATE TABLE k.exact (p int, c decimal, v text, PRIMARY KEY (p, c)); INSERT INTO k.exact (p, c, v) VALUES (1, 1.0, 'old')""",
                 """ALTER TABLE k.again DROP v; ALTER TABLE k.again ADD v text; ALTER TYPE k.u ADD b int;
                    UPDATE k.grown SET v = 'new' WHERE p = 1 AND c = {a: 1}; INSERT INTO k.exact (p, c, v) VALUES (1, 1.00, 'new')"""]
        for number, statements in enumerate(steps):
            done(node.cql(statements))
            lake = export(taken(node, f"day{number}"), folder / "lake")
        for table, wanted in (("again", None), ("grown", "new"), ("exact", "new")):
            newest = f"SELECT * FROM '{lake['k.' + table].parent}/*/*.parquet' QUALIFY row_number() OVER (PARTITION BY p, c ORDER BY export DESC) = 1"
            assert duckdb.sql(f"SELECT v FROM ({newest}) WHERE NOT _deleted").fetchall() == [(wanted,)], table


@test
def wrong_snapshots():
    """An export that would take rows away for good is refused: one from fewer folders than the last, or from an older snapshot."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        done(node.cql(TABLES + INSERT))
        monday, tuesday, wednesday = (taken(node, name) for name in ("monday", "tuesday", "wednesday"))
        out = ["--out", folder / "lake", "--table", "k.counts"]
        done(ringlet("lake", "export", monday, tuesday, *out))
        refused(ringlet("lake", "export", wednesday, *out), "from 2 folders", "--full")
        done(ringlet("lake", "export", wednesday, *out, "--full"))
        refused(ringlet("lake", "export", monday, *out), "a newer snapshot", "--full")


@test
def refusals():
    """What cannot be exported is told in one line that names it."""
    with Folder() as folder:
        refused(ringlet("lake", "export", folder / "none", "--out", folder / "lake"), "none")
        refused(ringlet("lake", "export", folder, "--out", folder / "lake"), "not a snapshot")
        assert ringlet("lake", "export", folder, "--out", folder / "lake", "--part", "3/2").code == 2


@test
def frames_as_data_sets():
    """As pandas writes them, whole numbers beside nulls are floats, days are moments and the index is a column: a data set takes what is exact."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        table = "CREATE TABLE k.frame (id int PRIMARY KEY, n bigint, day date)"
        (folder / "frame.cql").write_text(table)

        def build(name, number, moment):
            parquet.write_table(pyarrow.table({"id": [1, 2], "n": [number, None], "day": [moment, None], "__index_level_0__": [5, 9]}), folder / "frame")
            return ringlet("dataset", "build", "k.frame", "--schema", folder / "frame.cql", "--from", folder / "frame", "--out", folder / name)

        midnight = datetime.datetime(1969, 12, 31)
        refused(build("half", 1.5, midnight), "1.5")
        refused(build("rounded", 2.0 ** 53, midnight), "9.007")
        refused(build("noon", 1.0, midnight.replace(hour=12)), "1969-12-31")
        done(build("exact", -3e12, midnight))
        done(node.cql(TABLES + table))
        done(ringlet("dataset", "load", "k.frame", folder / "exact", "--switch", "--http-port", node.http_port))
        found = done(ringlet("cql", "127.0.0.1", node.port, "--json", "-e", "SELECT n, day FROM k.frame WHERE id IN (1, 2)")).rows()
        assert found == [{"n": -3 * 10 ** 12, "day": "1969-12-31"}, {"n": None, "day": None}], found


def checksum_of_data_set(folder, name):
    """Equal rows give equal checksums."""
    return json.loads(done(ringlet("dataset", "build", "k.t", "--schema", folder / "t.cql", "--from", folder / name, "--out", folder / f"{name}.set",
                                   "--json")).out)["sha256"]


def encodings_in(path):
    group = parquet.read_metadata(path).row_group(0)
    return {encoding for column in range(group.num_columns) for encoding in group.column(column).encodings}


@test
def delta_and_split_encodings():
    """Files of pyarrow and DuckDB in the DELTA and BYTE_STREAM_SPLIT encodings give the same rows as PLAIN ones."""
    dice, count = random.Random(7), 700

    def column(kind, make):
        return pyarrow.array([None if dice.random() < 0.1 else make() for _ in range(count)], kind)

    table = pyarrow.table({
        "id": pyarrow.array(range(count), pyarrow.int32()),
        "small": column(pyarrow.int32(), lambda: dice.choice([-2 ** 31, 2 ** 31 - 1, dice.randrange(-2 ** 31, 2 ** 31)])),
        "big": column(pyarrow.int64(), lambda: dice.choice([-2 ** 63, 2 ** 63 - 1, dice.getrandbits(dice.randrange(1, 63))])),
        "none": column(pyarrow.int64(), lambda: None),
        "many": column(pyarrow.list_(pyarrow.int64()), lambda: [dice.getrandbits(20) for _ in range(dice.randrange(4))]),
        "word": column(pyarrow.string(), lambda: dice.choice(["", "sensor/", "sensor/größe"]) + str(dice.random())[2:dice.randrange(2, 20)]),
        "price": column(pyarrow.decimal128(20, 2), lambda: decimal.Decimal(dice.randrange(-10 ** 19, 10 ** 19)) / 100),
        "f": column(pyarrow.float32(), dice.random), "d": column(pyarrow.float64(), dice.random)})
    integers = ("id", "small", "big", "none", "many.list.element")
    choices = {"delta": dict.fromkeys(integers, "DELTA_BINARY_PACKED") | dict.fromkeys(("word", "price"), "DELTA_BYTE_ARRAY"),
               "split": dict.fromkeys((*integers, "price", "f", "d"), "BYTE_STREAM_SPLIT") | {"word": "DELTA_LENGTH_BYTE_ARRAY"}}
    with Folder() as folder:
        (folder / "t.cql").write_text("CREATE TABLE k.t (id int PRIMARY KEY, small int, big bigint, none bigint, many list<bigint>, word text, "
                                      "price decimal, f float, d double)")
        parquet.write_table(table, folder / "plain", use_dictionary=False, compression="none")
        plain = checksum_of_data_set(folder, "plain")
        for name, encodings in choices.items():
            for version, codec, page_rows in (("1.0", "gzip", 1), ("2.0", "zstd", 300), ("2.0", "snappy", count)):
                file = f"{name}-{codec}"
                parquet.write_table(table, folder / file, use_dictionary=False, column_encoding=encodings, data_page_version=version,
                                    compression=codec, data_page_size=1, write_batch_size=page_rows)
                assert encodings_in(folder / file) >= set(encodings.values()), file
                assert checksum_of_data_set(folder, file) == plain, file
        duckdb.sql(f"COPY (FROM read_parquet('{folder}/plain')) TO '{folder}/duck' (FORMAT parquet, PARQUET_VERSION v2)")
        assert encodings_in(folder / "duck") >= {"DELTA_BINARY_PACKED", "DELTA_LENGTH_BYTE_ARRAY", "BYTE_STREAM_SPLIT"}, encodings_in(folder / "duck")
        assert checksum_of_data_set(folder, "duck") == plain


@test
def half_floats():
    """Numbers of 16 bits are read exactly, including subnormal and infinite ones."""
    numbers = [-2.0, 0.0999755859375, 2.0 ** -24, 65504.0, float("inf")]
    halves = pyarrow.Array.from_buffers(pyarrow.float16(), len(numbers), [None, pyarrow.py_buffer(struct.pack(f"<{len(numbers)}e", *numbers))])
    with Folder() as folder:
        (folder / "t.cql").write_text("CREATE TABLE k.t (id int PRIMARY KEY, d double)")
        for name, values in (("half", halves), ("double", numbers)):
            parquet.write_table(pyarrow.table({"id": range(len(numbers)), "d": values}), folder / name)
        assert checksum_of_data_set(folder, "half") == checksum_of_data_set(folder, "double")


run_all()
