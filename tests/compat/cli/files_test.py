"""Import and export: files as people and other programs write them, and whatever export writes. Run by cli_test.py."""

import json
import pathlib
import os
import random
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import proposals_test  # noqa: E402, F401  its tests run with these
import read_only_test  # noqa: E402, F401  its test runs with these
from suite import BINARY, HOST, PORT, Folder, done, refused, ringlet, test  # noqa: E402

CQL = ["--host", HOST, "--port", PORT]


def cql(statement, *flags):
    return ringlet("cql", HOST, PORT, "-e", statement, *flags)


def fresh_keyspace(name, *statements):
    done(cql(f"DROP KEYSPACE IF EXISTS {name}; CREATE KEYSPACE {name} WITH replication = "
             "{'class': 'SimpleStrategy', 'replication_factor': 1}; " + "; ".join(statements)))


def exported(table):
    return done(ringlet("export", table, "-", *CQL)).out


def check_copy(original, copy, folder):
    """Exports one table, imports it into the other, and compares what both hold."""
    file = folder / f"{original}.csv"
    done(ringlet("export", original, file, *CQL))
    summary = json.loads(done(ringlet("import", copy, file, *CQL, "--json")).out)
    assert summary["refused"] == 0, summary
    assert exported(copy) == file.read_text(), (exported(copy), file.read_text())
    rows = [done(cql(f"SELECT JSON * FROM {table}", "--json")).out for table in (original, copy)]
    assert rows[0] == rows[1], rows


@test
def counters_and_statics_come_back():
    """Counters, partitions of static columns alone and durations of zero are imported as they were exported, twice too."""
    tables = ["CREATE TABLE cli_odd.{} (p int, c int, s counter static, n counter, m counter, PRIMARY KEY (p, c))",
              "CREATE TABLE cli_odd.{} (p int, c int, s text static, d duration, PRIMARY KEY (p, c))"]
    fresh_keyspace("cli_odd", *(tables[i].format(f"{name}{i}") for i in range(2) for name in ("a", "b")),
                   "UPDATE cli_odd.a0 SET n = n + 5, m = m - 3 WHERE p = 1 AND c = 1", "UPDATE cli_odd.a0 SET n = n + 0 WHERE p = 1 AND c = 2",
                   "UPDATE cli_odd.a0 SET s = s + 7 WHERE p = 1", "UPDATE cli_odd.a0 SET s = s + 8 WHERE p = 2",
                   "INSERT INTO cli_odd.a1 (p, s) VALUES (1, 'alone')", "INSERT INTO cli_odd.a1 (p, c, s, d) VALUES (2, 1, '', 0s)",
                   "INSERT INTO cli_odd.a1 (p, c) VALUES (3, 1)")
    with Folder() as folder:
        for i in range(2):
            for _ in range(2):
                check_copy(f"cli_odd.a{i}", f"cli_odd.b{i}", folder)
        (folder / "x.csv").write_text("p,c,s,d\n1,,x,1h\n")
        refused(ringlet("import", "cli_odd.b1", folder / "x.csv", *CQL), "line 2", "column c", "empty")


@test
def compact_rows_come_back():
    """Rows of COMPACT STORAGE that lack their last clustering columns are imported as they were exported, counters too."""
    shapes = [", v text", ", v counter", ""]
    writes = ["UPDATE cli_compact.a0 SET v = '{number}' WHERE {where}", "UPDATE cli_compact.a1 SET v = v + {number} WHERE {where}",
              "INSERT INTO cli_compact.a2 ({names}) VALUES ({values})"]
    keys = [dict(zip("pzyx", key)) for key in (["1", "1"], ["1", "1", "''"], ["1", "1", "'a'"], ["1", "1", "'a'", "1"], ["2", "1"])]
    fresh_keyspace("cli_compact",
                   *(f"CREATE TABLE cli_compact.{name}{i} (p int, z int, y text, x int{shape}, PRIMARY KEY (p, z, y, x)) "
                     "WITH COMPACT STORAGE AND CLUSTERING ORDER BY (z ASC, y DESC, x ASC)" for i, shape in enumerate(shapes) for name in "ab"),
                   *(write.format(number=number, where=" AND ".join(map(" = ".join, key.items())), names=", ".join(key), values=", ".join(key.values()))
                     for write in writes for number, key in enumerate(keys, 1)),
                   "UPDATE cli_compact.b1 SET v = v + 9 WHERE p = 1 AND z = 1 AND y = 'a' AND x = 1",  # is not the counter of a shorter key
                   "CREATE TABLE cli_compact.plain (p int, z int, y text, x int, v text, PRIMARY KEY (p, z, y, x))")
    with Folder() as folder:
        for i in range(len(shapes)):
            assert len(exported(f"cli_compact.a{i}").splitlines()) == 1 + len(keys)
            for _ in range(2):
                check_copy(f"cli_compact.a{i}", f"cli_compact.b{i}", folder)
        file = folder / "x.csv"
        for table, row, column in (("b0", "1,,1,1,a", "y"), ("b0", ",,,1,a", "x"), ("plain", ",a,1,1,a", "x")):
            file.write_text(f"x,y,z,p,v\n{row}\n")
            refused(ringlet("import", f"cli_compact.{table}", file, *CQL), "line 2", f"column {column}", "empty")
        file.write_text("x,y,z,p,v\n,b,1,3,a\n")
        done(ringlet("import", "cli_compact.b0", file, *CQL))
        assert "3,1,b,,a" in exported("cli_compact.b0").splitlines()
        (folder / "t.cql").write_text("CREATE TABLE cli_compact.a0 (p int, z int, y text, x int, v text, PRIMARY KEY (p, z, y, x)) WITH COMPACT STORAGE")
        built = done(ringlet("dataset", "build", "cli_compact.a0", "--schema", folder / "t.cql", "--from", folder / "cli_compact.a0.csv",
                             "--out", folder / "set", "--json"))
        assert json.loads(built.out)["rows"] == len(keys), built


VALUES = {
    "ascii": ["''", "'a'", "'-- , \"'"], "bigint": ["-9223372036854775808", "0"], "blob": ["0x", "0x00ff"], "boolean": ["true", "false"],
    "date": ["'1969-12-31'", "'2024-02-29'"], "decimal": ["0.10", "-1E+10"], "double": ["-0.0", "1e300", "NaN"], "duration": ["0s", "-1mo2d3ns"],
    "float": ["0.1", "Infinity"], "inet": ["'::1'", "'127.0.0.1'"], "int": ["-2147483648", "7", "blob_as_int(0x)"], "smallint": ["-1"],
    "text": ["''", "'it''s'", "'null'", "'a,b;c\td'", "'\"'", "'two\r\nlines'", "'\U0001f600'", "' '"], "time": ["'00:00:00.000000001'"],
    "timestamp": ["'1969-12-31 23:59:59.999Z'", "0"], "timeuuid": ["50554d6e-29bb-11e5-b345-feff819cdc9f"], "tinyint": ["127"],
    "uuid": ["550e8400-e29b-41d4-a716-446655440000"], "varint": ["123456789012345678901234567890"],
}
IN_KEYS = ["ascii", "bigint", "blob", "date", "decimal", "inet", "int", "text", "timestamp", "uuid", "varint"]


def random_type(dice, depth=1):
    """A type, and a function that makes a literal of it."""
    shape = dice.choice(["native"] * 3 + ["list", "set", "map", "tuple", "udt"]) if depth else "native"
    if shape == "native":
        name = dice.choice(list(VALUES))
        return name, lambda: dice.choice(VALUES[name])
    if shape == "udt":
        return "frozen<pair>", lambda: dice.choice(["{a: 1, \"B\": 'x'}", "{a: null, \"B\": ''}", "{a: 3}"])
    (one, make), (other, make_other) = random_type(dice, 0), random_type(dice, 0)
    if one == "duration":
        one, make = "int", lambda: "7"
    if shape == "tuple":
        return f"tuple<{one}, {other}>", lambda: f"({make()}, {dice.choice([make_other(), 'null'])})"
    inner = f"{one}, {other}" if shape == "map" else one
    frozen = dice.choice(["{}", "frozen<{}>"]).format(f"{shape}<{inner}>")
    if shape == "map":
        return frozen, lambda: f"{{{make()}: {make_other()}}}"
    return frozen, lambda: ("[{}]" if shape == "list" else "{{{}}}").format(", ".join({make() for _ in range(dice.randrange(3))}))


@test
def export_into_a_pipe():
    """An export into a named pipe comes out at its other end, and the pipe stays one."""
    fresh_keyspace("cli_pipe", "CREATE TABLE cli_pipe.t (k text PRIMARY KEY)", "INSERT INTO cli_pipe.t (k) VALUES ('through')")
    with Folder() as folder:
        os.mkfifo(folder / "pipe")
        with open(os.open(folder / "pipe", os.O_RDONLY | os.O_NONBLOCK)) as end:
            done(ringlet("export", "cli_pipe.t", folder / "pipe", *CQL))
            assert "through" in end.read() and (folder / "pipe").is_fifo()


@test
def random_tables_come_back():
    """Random tables of random rows are the same after export and import."""
    dice = random.Random(7)
    fresh_keyspace("cli_random", 'CREATE TYPE cli_random.pair (a int, "B" text)')
    with Folder() as folder:
        for number in range(12):
            keys = [dice.choice(IN_KEYS) for _ in range(1 + dice.randrange(3))]
            columns = [(f"k{i}", kind, "", lambda kind=kind: dice.choice([v for v in VALUES[kind] if v not in ("''", "0x", "blob_as_int(0x)")]))
                       for i, kind in enumerate(keys)]
            for i in range(1 + dice.randrange(6)):
                kind, make = random_type(dice)
                columns.append((dice.choice([f"v{i}", f'"V {i}"']), kind, " static" if len(keys) > 1 and dice.random() < 0.3 else "", make))
            shape = ", ".join(f"{name} {kind}{static}" for name, kind, static, _ in columns)
            for table in ("a", "b"):
                done(cql(f"CREATE TABLE cli_random.{table}{number} ({shape}, PRIMARY KEY ({', '.join(c[0] for c in columns[:len(keys)])}))"))
            rows = []
            for _ in range(20):
                given = columns[: len(keys)] + [column for column in columns[len(keys):] if dice.random() < 0.7]
                if len(keys) > 1 and dice.random() < 0.2:  # a partition that has static columns alone
                    given = columns[:1] + [column for column in given if column[2]]
                    if len(given) == 1:
                        continue
                rows.append(f"INSERT INTO cli_random.a{number} ({', '.join(c[0] for c in given)}) VALUES ({', '.join(c[3]() for c in given)});")
            done(ringlet("cql", HOST, PORT, stdin="\n".join(rows)))
            check_copy(f"cli_random.a{number}", f"cli_random.b{number}", folder)


@test
def files_of_other_programs():
    """Files are read as spreadsheets, pandas, psql and cqlsh write them; each of them gives the same rows."""
    fresh_keyspace("cli_foreign")
    plain = "id,name,on_,value\n1,Zoë,true,\n2,,false,5\n"
    texts = {
        "Excel's CSV UTF-8": "\ufeffid,name,on_,value\r\n1,Zoë,TRUE,\r\n2,,FALSE,5\r\n,,,\r\n".encode(),
        "quoted header after a byte order mark": "\ufeff\"id\",\"name\",\"on_\",\"value\"\r\n1,Zoë,true,\r\n2,,false,5\r\n".encode(),
        "Excel's Unicode text": "id\tname\ton_\tvalue\r\n1\tZoë\tTRUE\t\r\n2\t\tFALSE\t5\r\n".encode("utf-16"),
        "semicolons and capitals": "ID;Name;On_;Value\n1;Zoë;true;\n2;;false;5\n".encode(),
        "sep= and spaces": "sep=;\nid; name; on_; value\n1; Zoë; true;\n2; ; false; 5\n".encode(),
        "spaces before quotes": 'id, "name", on_, value\n1, "Zoë", true, \n2, , false, 5\n'.encode(),
        "empty columns at the end": "id,name,on_,value,\n1,Zoë,true,,\n2,,false,5,\n".encode(),
        "pandas": ",id,name,on_,value\n0,1,Zoë,True,\n1,2,,False,5.0\n".encode(),
        "an old Macintosh's lines": "id,name,on_,value\r1,Zoë,true,\r2,,false,5\r".encode(),
        "blanks": "id,name,on_,value\n   \n1,Zoë, true , \n2,,false, 5\n".encode(),
        "psql": "id|name|on_|value\n1|Zoë|t|\n2||f|5\n".encode(),
    }
    flags = {
        "no header": ("id,name,on_,value", "1,Zoë,true,\n2,,false,5\n".encode(), []),
        "a column passed over": ("id,name,,on_,value", "1,Zoë,x,true,\n2,,y,false,5\n".encode(), []),
        "quoted nulls": ("id,name,on_,value", b'"1","Zo\xc3\xab","t",""\n"2","","f","5"\n', ["--null", ""]),
        "another null": ("id,name,on_,value", "1\tZoë\tt\t\\N\n2\t\\N\tf\t5\n".encode(), ["--null", "\\N"]),
        "windows-1252": ("id,name,on_,value", "1,Zoë,true,\n2,,false,5\n".encode("cp1252"), ["--encoding", "windows-1252"]),
    }
    with Folder() as folder:
        file = folder / "x.csv"

        def rows_after(content, *arguments, stdin=False):
            done(cql("DROP TABLE IF EXISTS cli_foreign.t; CREATE TABLE cli_foreign.t (id int PRIMARY KEY, name text, on_ boolean, value int)"))
            file.write_bytes(content)
            command = [BINARY, "import", "cli_foreign.t", "-" if stdin else str(file), *CQL, *arguments]
            process = subprocess.run(command, stdin=file.open("rb"), capture_output=True, timeout=60)
            assert process.returncode == 0, (content, process)
            return exported("cli_foreign.t")

        for name, text in texts.items():
            assert rows_after(text) == plain, (name, exported("cli_foreign.t"))
        for name, (columns, text, more) in flags.items():
            assert rows_after(text, "--columns", columns, *more) == plain, (name, exported("cli_foreign.t"))
        assert rows_after(plain.encode(), stdin=True) == plain
        assert rows_after(plain.encode(), "--columns", "id,name,on_,value") == plain, "a header that is there all the same"
        copied = rows_after(rb'1,"say \"hi\", C:\\\\x\\n\\x7f",True,' + b"\n", "--columns", "id,name,on_,value", "--cqlsh")
        assert copied == 'id,name,on_,value\n1,"say ""hi"", C:\\x\n\x7f",true,\n', copied
        done(ringlet("export", "cli_foreign.t", file, *CQL, "--delimiter", ";"))
        assert file.read_text().startswith("id;name;on_;value\n"), file.read_text()


@test
def files_that_are_refused():
    """What cannot be read as it was meant is one line that names the file, the line, the column and what to do."""
    fresh_keyspace("cli_refused", "CREATE TABLE cli_refused.t (id int PRIMARY KEY, name text)")
    with Folder() as folder:
        file = folder / "x.csv"

        def is_refused(content, *words, flags=()):
            file.write_bytes(content)
            refused(ringlet("import", "cli_refused.t", file, *CQL, *flags), "x.csv", *words)

        is_refused(b"1,a\n2,b\n", "contains no column names", "--columns")
        is_refused(b"Number,Who\n1,a\n", "--columns", "--skip-header")
        is_refused(b"id,Who\n1,a\n", "--columns", "--skip-header")
        is_refused(b"Number,Who\n1,a\n", "line 1", "if this line is a header, add --skip-header", flags=("--columns", "id,name"))
        for header, columns in (("Number,Who", "id,name"), ("id,name", "id,name"), ("id,Who", "id,")):
            file.write_text(header + "\n1,a\n2,b\n")
            assert "imported 2 rows" in done(ringlet("import", "cli_refused.t", file, *CQL, "--columns", columns, "--skip-header")).out
        done(cql("TRUNCATE cli_refused.t"))
        is_refused(b"id,name\n1,Zo\xeb\n", "line 2", "column name", "--encoding windows-1252")
        is_refused(b"id,name,\n1,a,lost\n", "line 2", "field 3", "'lost'")
        is_refused(b"id,name\n1,a,lost\n", "line 2", "3 fields")
        is_refused(b"id,nope\n1,a\n", "'nope'", "id, name")
        is_refused(b"PK\x03\x04" + bytes(100), "spreadsheet", "CSV")
        is_refused(b"\x1f\x8b" + bytes(100), "gunzip")
        assert ringlet("import", "cli_refused.t", file, *CQL, "--delimiter", "ab").code == 2
        assert ringlet("import", "cli_refused.t", file, *CQL, "--encoding", "klingon").code == 2
        refused(ringlet("import", "cli_refused.t", folder, *CQL), "is a directory")
        done(cql("CREATE TABLE cli_refused.d (id int PRIMARY KEY, day date, n decimal)"))
        for row, words, flags in (("1,20260102,", ["column day", "%Y%m%d"], []),
                                  ("1,31.02.2026,", ["column day", "the day does not exist"], ["--date-format", "%d.%m.%Y"]),
                                  ("1,,1.5", ["column n", "--decimal-comma"], ["--decimal-comma"])):
            file.write_text("id,day,n\n" + row + "\n")
            refused(ringlet("import", "cli_refused.d", file, *CQL, *flags), "line 2", *words)
        assert exported("cli_refused.d") == "id,day,n\n"
    assert exported("cli_refused.t") == "id,name\n"
