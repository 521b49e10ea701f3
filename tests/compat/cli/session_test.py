"""The commands that `ringlet cql` has beside CQL, and how it finds a node and says who asks. Run by cli_test.py."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import HOST, PORT, Folder, Node, done, refused, ringlet, test  # noqa: E402

CQL = ["--host", HOST, "--port", PORT]


def cql(statement, *flags):
    return ringlet("cql", HOST, PORT, "-e", statement, *flags)


@test
def shell_has_cqlsh_commands():
    """The commands that cqlsh has beside CQL work in files and pipes; COPY writes and reads cqlsh's files."""
    done(cql("DROP KEYSPACE IF EXISTS cli_own; CREATE KEYSPACE cli_own WITH replication = "
             "{'class': 'SimpleStrategy', 'replication_factor': 1}"))
    with Folder() as folder:
        script = f"""USE cli_own; CREATE TABLE t (k int PRIMARY KEY, v text); CREATE TABLE u (k int PRIMARY KEY, v text);
            INSERT INTO t (k, v) VALUES (1, 'a\\b "c"
d'); INSERT INTO t (k) VALUES (2);
CONSISTENCY
CONSISTENCY quorum
SERIAL CONSISTENCY LOCAL_SERIAL
PAGING 7
COPY t (k, v) TO '{folder}/t.csv' WITH HEADER = true AND NULL = 'nil';
COPY u FROM '{folder}/t.csv' WITH HEADER = true AND NULL = 'nil';
CAPTURE '{folder}/captured'
SELECT count(*) FROM u;
CAPTURE OFF
SHOW HOST
SHOW REPLICAS -42
EXPAND ON
SELECT k FROM u WHERE k = 2;
HELP COPY
"""
        out = done(ringlet("cql", *CQL, stdin=script)).out
        for words in ("Current consistency level is ONE.", "Consistency level set to QUORUM.", "Page size: 7",
                      "Serial consistency level set to LOCAL_SERIAL.", "2 rows exported to 1 file", "2 rows imported from 1 file",
                      "Connected to ", "\n['", "@ Row 1\n k | 2", "COPY TABLE"):
            assert words in out, (words, out)
        assert "count" in (folder / "captured").read_text() and "count" not in out
        rows = [done(cql(f"SELECT * FROM cli_own.{table}", "--json")).out for table in "tu"]
        assert rows[0] == rows[1] and "nil" not in rows[1], rows
        (folder / "s.cql").write_text("SELECT k FROM t WHERE k = 1;\nSELEKT;\n")
        refused(ringlet("cql", *CQL, "-k", "cli_own", stdin=f"SOURCE '{folder}/s.cql'\n"), "s.cql:2:1: ")
    assert done(cql("SELECT k, v FROM cli_own.t WHERE k = 2", "--format", "csv")).out == "k,v\n2,\n"


@test
def copy_takes_the_options_of_cqlsh():
    """COPY FROM passes rows and columns over, ends where it is told, reads numbers and truth as the file has them, and lets rows live for a while."""
    done(cql("CREATE KEYSPACE IF NOT EXISTS cli_copy WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
             "DROP TABLE IF EXISTS cli_copy.t; CREATE TABLE cli_copy.t (k int PRIMARY KEY, price decimal, sold boolean, note text)"))
    with Folder() as folder:
        (folder / "t.csv").write_text('k,price,sold,note\n1,"1,000.5",yes,a\n2,"2,000.5",no,b\n3,"3,000.5",yes,c\n4,4,no,d\n')
        out = done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.t FROM '{folder}/t.csv' WITH HEADER = true AND SKIPROWS = 1 AND MAXROWS = 2 "
                           "AND SKIPCOLS = 'note' AND THOUSANDSSEP = ',' AND BOOLSTYLE = 'yes, no' AND TTL = 3600;")).out
        assert "2 rows imported" in out, out
        refused(ringlet("cql", *CQL, stdin=f"COPY cli_copy.t FROM '{folder}/t.csv' WITH SKIPROW = 1;"), "SKIPROWS")
    rows = done(cql("SELECT k, price, sold, note, ttl(price) AS left FROM cli_copy.t", "--json")).rows()
    assert sorted((row["k"], float(row["price"]), row["sold"], row["note"]) for row in rows) == [(2, 2000.5, False, None), (3, 3000.5, True, None)], rows
    assert all(3000 < row["left"] <= 3600 for row in rows), rows


@test
def copy_writes_as_it_reads():
    """COPY TO writes numbers and truth as it is told; COPY FROM takes several files, and keeps the rows that it refuses."""
    done(cql("CREATE KEYSPACE IF NOT EXISTS cli_copy WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
             "DROP TABLE IF EXISTS cli_copy.u; CREATE TABLE cli_copy.u (k int PRIMARY KEY, price decimal, sold boolean, note text)"))
    with Folder() as folder:
        (folder / "a1.csv").write_text('1,"1.000,5",ja,"a\\"b"\n')
        (folder / "a2.csv").write_text('2,2,nein,c\nx,3,nein,wrong\n')
        forms = "DECIMALSEP = ',' AND THOUSANDSSEP = '.' AND BOOLSTYLE = 'ja, nein'"
        some = ringlet("cql", *CQL, stdin=f"COPY cli_copy.u (k, price, sold, note) FROM '{folder}/a*.csv' WITH {forms} AND ERRFILE = '{folder}/refused';")
        assert some.code == 1 and "2 rows imported from 2 files" in some.out and "Failed to process 1 row; " in some.err, some
        assert (folder / "refused").read_text() == "x,3,nein,wrong\n"
        (folder / "b.csv").write_text("id,remark,rest\n3,N/A,\n4,,x\n")  # its names are another table's
        done(cql("CREATE TABLE IF NOT EXISTS cli_copy.w (k int PRIMARY KEY, a text, b text)"))
        done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.w (k, b, a) FROM '{folder}/b.csv' WITH HEADER = true AND NULL = 'N/A';"))
        rows = done(cql("SELECT k, a, b FROM cli_copy.w", "--json")).rows()
        assert sorted((row["k"], row["a"], row["b"]) for row in rows) == [(3, "", None), (4, "x", "")], rows
        done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.u (k, price, sold, note) TO '{folder}/out.csv' WITH {forms};"))
        assert sorted((folder / "out.csv").read_text().splitlines()) == ['1,"1.000,5",ja,"a\\"b"', "2,2,nein,c"], (folder / "out.csv").read_text()


@test
def copy_keeps_what_it_refuses():
    """COPY FROM goes on after rows that it cannot take, and keeps them where cqlsh does; mended, that file is copied; an older one stays."""
    done(cql("CREATE KEYSPACE IF NOT EXISTS cli_copy WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
             "DROP TABLE IF EXISTS cli_copy.e; CREATE TABLE cli_copy.e (k int PRIMARY KEY, v text)"))
    with Folder() as folder:
        (folder / "a.csv").write_text("1,a\nx,b\n2,c\ny,d")
        some = ringlet("cql", *CQL, "-k", "cli_copy", stdin="COPY e FROM 'a.csv'; SELECT count(*) FROM e;", folder=folder)
        assert some.code == 1 and "2 rows imported from 1 file" in some.out and " 2\n" in some.out, some
        kept = folder / "import_cli_copy_e.err"
        assert "written to import_cli_copy_e.err" in some.err and kept.read_text() == "x,b\ny,d\n", (some, kept.read_text())
        kept.write_text(kept.read_text().replace("x", "3"))
        again = ringlet("cql", *CQL, "-k", "cli_copy", stdin="COPY e FROM 'import_cli_copy_e.err';", folder=folder)
        assert again.code == 1 and "1 row imported" in again.out and kept.read_text() == "y,d\n", (again, kept.read_text())
        earlier = [path for path in folder.iterdir() if path.name.startswith(kept.name + ".")]
        assert [path.read_text() for path in earlier] == ["3,b\ny,d\n"], earlier
        refused(ringlet("cql", *CQL, stdin=f"COPY cli_copy.e FROM '{folder}/a.csv' WITH MAXPARSEERRORS = 1;", folder=folder), "more than 1 row rejected", "line 2")


@test
def copy_reads_rows_between_statements():
    """Behind COPY ... FROM STDIN stand rows up to a line that says \\. alone, and then statements again."""
    done(cql("CREATE KEYSPACE IF NOT EXISTS cli_copy WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
             "CREATE TABLE IF NOT EXISTS cli_copy.i (k int PRIMARY KEY, v text); TRUNCATE cli_copy.i"))
    script = "COPY cli_copy.i FROM STDIN;\n1,it's; a\n2,b\n\\.\nINSERT INTO cli_copy.i (k, v) VALUES (3, 'c');\n"
    done(ringlet("cql", *CQL, stdin=script))
    with Folder() as folder:
        (folder / "s.cql").write_text(script.replace("3", "4") + "COPY cli_copy.i FROM STDIN;\n5,e\n")
        done(ringlet("cql", *CQL, "-f", folder / "s.cql"))
    done(ringlet("cql", *CQL, "-e", "COPY cli_copy.i FROM STDIN", stdin="6,.\n"))
    rows = done(cql("SELECT k, v FROM cli_copy.i", "--json")).rows()
    assert sorted((row["k"], row["v"]) for row in rows) == [(1, "it's; a"), (2, "b"), (3, "c"), (4, "c"), (5, "e"), (6, ".")], rows


@test
def copy_writes_parts():
    """COPY TO writes the partitions of a range of tokens, and a new file after so many rows; all files together are the table again."""
    done(cql("CREATE KEYSPACE IF NOT EXISTS cli_copy WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
             "CREATE TABLE IF NOT EXISTS cli_copy.p (b int, a int, c int, PRIMARY KEY ((b, a), c)); TRUNCATE cli_copy.p"))
    with Folder() as folder:
        (folder / "rows.csv").write_text("".join(f"{k},{k + 1},0\n" for k in range(25)))
        (folder / "settings").write_text("[copy]\nheader = true\n[copy-to:cli_copy.p]\nmaxoutputsize = 10\n")
        done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.p FROM '{folder}/rows.csv';"))
        out = done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.p TO '{folder}/all' WITH CONFIGFILE = '{folder}/settings';")).out
        parts = [(folder / name).read_text().splitlines() for name in ("all", "all.1", "all.2")]
        assert "25 rows exported to 3 files" in out and [len(part) for part in parts] == [11, 11, 6], (out, parts)
        assert all(part[0] == "b,a,c" for part in parts), parts
        tokens = [int(row["t"]) for row in done(cql("SELECT token(b, a) AS t FROM cli_copy.p", "--json")).rows()]
        for name, bounds in (("low", f"ENDTOKEN = {tokens[9]}"), ("high", f"BEGINTOKEN = {tokens[9]}")):
            done(ringlet("cql", *CQL, stdin=f"COPY cli_copy.p TO '{folder}/{name}' WITH {bounds};"))
        low, high = ((folder / name).read_text().splitlines() for name in ("low", "high"))
        assert len(low) == 10 and low + high == [row for part in parts for row in part[1:]], (low, high)
        done(ringlet("cql", *CQL, stdin=f"TRUNCATE cli_copy.p; COPY cli_copy.p FROM '{folder}/all*' WITH HEADER = true;"))
    assert done(cql("SELECT count(*) AS n FROM cli_copy.p", "--json")).rows()[0]["n"] == 25


@test
def addresses():
    """An address may be a name, and may name its port, wherever one is taken."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false", "--listen", "localhost") as node:
        for host in (f"127.0.0.1:{node.port}", f"localhost:{node.port}"):
            done(ringlet("cql", host, "-e", "SELECT key FROM system.local"))
            done(ringlet("cql", "--host", host, "-e", "SELECT key FROM system.local"))
        done(ringlet("status", "--host", f"localhost:{node.http_port}"))
    assert ringlet("cql", "a b", "-e", "x").code == 2


@test
def who_asks():
    """cql, import and export log in with a user and a password, and say so where the node asks for them."""
    with Folder() as folder:
        for name, password in (("right", "secret"), ("wrong", "guessed")):
            (folder / name).write_text(password + "\n")
            (folder / name).chmod(0o600)
        with Node(folder / "data", "--telemetry=false", "--admin-password-file", folder / "right") as node:
            refused(node.cql("SELECT key FROM system.local"), "--user")
            refused(node.cql("SELECT key FROM system.local", "-u", "admin", "--password-file", folder / "wrong"), "0x0100")
            admin = ["-u", "admin", "--password-file", folder / "right"]
            done(node.cql("SELECT key FROM system.local", "-u", "admin", "-p", "secret"))
            done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                          "CREATE TABLE k.t (k int PRIMARY KEY); INSERT INTO k.t (k) VALUES (1); "
                          "CREATE ROLE reader WITH LOGIN = true AND PASSWORD = 'r'; GRANT SELECT ON k.t TO reader", *admin))
            done(ringlet("export", "k.t", folder / "t.csv", *node.cql_flags(), *admin))
            done(ringlet("import", "k.t", folder / "t.csv", *node.cql_flags(), *admin))
            as_reader = ringlet("cql", *node.cql_flags(), *admin, stdin="LOGIN reader r\nSELECT k FROM k.t;\nDROP TABLE k.t;\n")
            refused(as_reader, "0x2100")
            assert "(1 row)" in as_reader.out, as_reader


@test
def cql_on_the_http_port():
    """The shell says so when it was given the HTTP port."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        refused(ringlet("cql", "--port", node.http_port, "-e", "SELECT * FROM system.local"), "not the HTTP port")
