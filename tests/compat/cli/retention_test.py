"""Retention as the commands show it: the limit on a real disk, and imports and restores that stop first. Run by cli_test.py."""

import json
import pathlib
import random
import subprocess
import sys
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import BINARY, Folder, Node, done, refused, ringlet, test  # noqa: E402

KEYSPACE = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
TABLE = "CREATE TABLE k.r (p int, c int, pad text, PRIMARY KEY (p, c))"
LIMIT = 1 << 20


def wait_for(condition):
    end = time.time() + 60
    while not condition():
        assert time.time() < end, "the condition did not come to hold"
        time.sleep(0.1)


def kept(node):
    return [row["c"] for row in done(node.cql("SELECT c FROM k.r", "--json")).rows()]


def listed(node):
    tables = json.loads(done(ringlet("tables", "--json", "--http-port", node.http_port)).out)["tables"]
    return next(table for table in tables if table["table"] == "r")


@test
def retention_limits_a_table():
    """A table keeps its newest rows within max_bytes, also after a kill, and the commands and metrics show it."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false", "--shards", 1) as node:
        done(node.cql(f"{KEYSPACE}; {TABLE} WITH retention = {{'max_bytes': '1M', 'max_age': '30d'}}"))
        assert "retention = {'max_age': '30d', 'max_bytes': '1M'}" in done(node.cql("DESCRIBE TABLE k.r")).out
        dice = random.Random(1)
        command = [BINARY, "import", "k.r", "-", "--port", str(node.port)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as importing:
            importing.stdin.write("p,c,pad\n" + "".join(f"0,{c},{dice.randbytes(2000).hex()}\n" for c in range(1500)))
            importing.stdin.flush()
            wait_for(lambda: listed(node)["retention"]["rows_removed"] > 0)
            said = importing.communicate(timeout=60)[1]
        assert importing.returncode == 0 and "retention of k.r has already removed the first rows" in said, said
        done(ringlet("flush", "--http-port", node.http_port))
        wait_for(lambda: listed(node)["sstable_bytes"] <= LIMIT)
        rows = kept(node)
        assert rows == list(range(1500 - len(rows), 1500)) and len(rows) > 150, rows

        node.kill()
        node.start()
        assert kept(node) == rows
        late = done(node.cql("INSERT INTO k.r (p, c) VALUES (0, 0) USING TIMESTAMP 1"))
        assert "below the retention horizon of k.r" in late.out + late.err and kept(node) == rows, late
        table = listed(node)
        assert table["tombstones"] == 0 and table["retention"]["writes_below_horizon"] == 1, table
        assert abs(table["oldest_write_ms"] - table["retention"]["horizon"] // 1000) <= 1, table
        text = done(ringlet("tables", "--http-port", node.http_port)).out
        assert "1M, 30d" in text and "the tables stop growing before it is full" in text, text
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics") as answer:
            metrics = answer.read().decode()
        assert f'ringlet_retention_max_bytes{{keyspace="k",table="r"}} {LIMIT}\n' in metrics
        assert 'ringlet_retention_writes_below_horizon_total{keyspace="k",table="r"} 1\n' in metrics


@test
def import_pushes_rows_out():
    """An import says when it has pushed a table's earlier rows out of max_bytes."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false", "--shards", 1) as node:
        def rows(numbers):
            return "p,c,pad\n" + "".join(f"0,{c},{dice.randbytes(2000).hex()}\n" for c in numbers)

        def has_removed_rows():
            done(ringlet("flush", "--http-port", node.http_port))
            return listed(node)["retention"]["rows_removed"] > 0

        dice = random.Random(1)
        done(node.cql(f"{KEYSPACE}; {TABLE} WITH retention = {{'max_bytes': '1M'}}"))
        assert "retention" not in done(ringlet("import", "k.r", "-", *node.cql_flags(), stdin=rows(range(200)))).err
        command = [BINARY, "import", "k.r", "-", "--port", str(node.port)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as importing:
            importing.stdin.write(rows(range(200, 350)))
            importing.stdin.flush()
            wait_for(has_removed_rows)
            said = importing.communicate(timeout=60)[1]
        assert 0 < kept(node)[0] <= 200
        assert "retention of k.r removed the rows that were written before" in said, said


@test
def slow_writer():
    """An import stores the rows of a pipe while its writer pauses."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE}; {TABLE}"))
        for flags in ([], ["--time-zone", "Europe/Berlin"]):  # with a zone, the import reads a copy of the pipe
            done(node.cql("DROP TABLE k.r; CREATE TABLE k.r (p int, c int, at timestamp, PRIMARY KEY (p, c))"))
            command = [BINARY, "import", "k.r", "-", "--port", str(node.port), *flags]
            with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as importing:
                importing.stdin.write("p,c,at\n")
                for count in (3, 4):
                    importing.stdin.write("".join(f"0,{c},2026-05-01 12:0{c}\n" for c in range(len(kept(node)), count)))
                    importing.stdin.flush()
                    wait_for(lambda rows=count: len(kept(node)) == rows)
            assert importing.returncode == 0


@test
def retention_stops_restore_and_sstable_import():
    """A restore and an import of sstables write nothing if retention would remove rows of them, unless --incomplete says so."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        admin = ["--http-port", node.http_port]
        done(node.cql(f"{KEYSPACE}; {TABLE}; INSERT INTO k.r (p, c) VALUES (0, 1) USING TIMESTAMP 1577836800000000; "
                      "INSERT INTO k.r (p, c) VALUES (0, 2)"))
        done(ringlet("snapshot", "k", "--name", "one", *admin))
        done(ringlet("snapshot", "k", "--name", "far", "--to", folder / "backups", *admin))
        done(ringlet("sstable", "export", folder / "data/snapshots/one", "--table", "k.r", "--out", folder / "files"))
        files = next((folder / "files").rglob("*-Data.db")).parent
        done(node.cql("ALTER TABLE k.r WITH retention = {'max_age': '30d'}"))
        assert kept(node) == [2]
        for command in (["restore", "one", *admin], ["restore", "far", "--from", folder / "backups", *admin],
                        ["sstable", "import", files, "--table", "k.r", *node.cql_flags()]):
            done(node.cql("TRUNCATE k.r"))
            refused(ringlet(*command), "retention of k.r", "1 row", "--incomplete")
            assert kept(node) == [], command
            done(ringlet(*command, "--incomplete"))
            assert kept(node) == [2], command


@test
def retention_stops_a_resumed_import():
    """An import that began before the horizon does not resume, and --restart imports the whole file."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE}; {TABLE} WITH retention = {{'max_age': '30d'}}"))
        file, mark = folder / "r.csv", folder / "r.csv.ringlet-import"
        file.write_text("p,c,pad\n0,1,a\n0,2,b\n")
        mark.write_text(json.dumps({  # what an import of 2020 left after its first row
            "version": 2, "table": "k.r", "table_id": listed(node)["id"].replace("-", ""), "read_as": "\n\n\n\x000.\x00,\"-\n0",
            "file_bytes": file.stat().st_size, "file_changed_ns": file.stat().st_mtime_ns, "first_timestamp": 1577836800000000,
            "rows": 1, "refused": 0, "offset": 14, "line": 3}))
        refused(ringlet("import", "k.r", file, *node.cql_flags()), "retention horizon of k.r", "--restart")
        assert kept(node) == []
        assert "retention" not in done(ringlet("import", "k.r", file, "--restart", *node.cql_flags())).err
        assert kept(node) == [1, 2]
