"""`ringlet import` of line protocol and of InfluxDB's exports."""

import gzip
import json
import random
import time

from kit import Server, until
from suite import Outcome, done, refused, ringlet, test

TIME = 1767571200000000000
EXPORT = f"""# INFLUXDB EXPORT: 1677-09-21T00:12:43Z - 2262-04-11T23:47:16Z
# DDL
CREATE DATABASE home WITH NAME yearly
CREATE DATABASE home WITH NAME autogen
CREATE DATABASE garden WITH NAME autogen
CREATE DATABASE _internal WITH NAME monitor
# DML
# CONTEXT-DATABASE:home
# CONTEXT-RETENTION-POLICY:yearly
climate,room=a temp=21 {TIME}
# CONTEXT-DATABASE:home
# CONTEXT-RETENTION-POLICY:autogen
# writing tsm data
climate,room=a temp=20 {TIME}
climate,room=a note="open
window" {TIME}
# CONTEXT-DATABASE:garden
# CONTEXT-RETENTION-POLICY:autogen
climate,room=a temp=5 {TIME}
# CONTEXT-DATABASE:_internal
# CONTEXT-RETENTION-POLICY:monitor
runtime Alloc=1i {TIME}
"""


def load(node: Server, keyspace: str, content: str | bytes, *flags: object) -> Outcome:
    path = node.folder / "points"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    return node.command("import", keyspace, path, *flags)


def keyspace_like(node: Server, prefix: str) -> str:
    name, = (name for name, in node.values("SELECT keyspace_name FROM system_schema.keyspaces") if name.startswith(prefix))
    return name


@test
def export_keeps_policies_apart() -> None:
    """Each database and policy of a gzipped export gets a keyspace, which later writes with that policy go to."""
    with Server(passwords=True) as node:
        node.write("climate,room=a temp=19 1", "db=home&rp=yearly").has(204)
        imported = done(load(node, "home", gzip.compress(EXPORT.encode())))
        yearly = keyspace_like(node, "home_yearly")
        assert "imported 4 points" in imported.out and f"policy yearly: keyspace {yearly}" in imported.err and "skipped" in imported.err, imported
        node.write("climate,room=b temp=22 1", "db=home&rp=yearly").has(204)
        node.request("POST", "/api/v2/write?bucket=home/yearly", "climate,room=c temp=23 1").has(204)
        node.write("climate,room=a temp=18 2", "db=home&rp=unknown").has(204)
        assert node.values("SELECT temp, note FROM home.climate") == [(19.0, None), (18.0, None), (20.0, "open\nwindow")]
        assert sorted(node.values(f"SELECT temp FROM {yearly}.climate")) == [(21.0,), (22.0,), (23.0,)]
        assert node.values("SELECT room, temp, writetime(temp) FROM garden.climate") == [("a", 5.0, TIME // 1000)]

        node.rows("CREATE ROLE guest WITH LOGIN = true AND PASSWORD = 'secret'")
        node.login = ["--user", "guest", "--password", "secret"]
        refused(load(node, "home", EXPORT, "--max-errors", 9), "MODIFY permission")


@test
def history_has_its_own_timestamps() -> None:
    """A point is written at its time but not in the future. It loses to a later write, and wins over an earlier line of its file."""
    with Server("--shards", 2) as node:
        node.write("m v=-1 7", "db=plant&precision=s").has(204)
        text = "".join(f"m v=9 {i}\n" for i in range(1, 10_002)) + "m v=8 3\nm v=7 3\nm v=6 9000000000\n"
        assert json.loads(done(load(node, "plant", text, "--precision", "s", "--json")).out)["rows"] == 10_004
        found = node.values("SELECT v, writetime(v) FROM plant.m WHERE series = '-' AND time IN (2000, 3000, 7000, 10001000, 9000000000000)")
        assert [value for value, _ in found] == [9, 7, -1, 9, 6], found
        assert (found[0][1], found[3][1]) == (2_000_000, 10_001_000_000) and found[2][1] < found[4][1] <= time.time_ns() // 1000, found
        refused(load(node, "plant", "m v=1 1767571200\n"), "line 1", "--precision s")

        node.rows("ALTER TABLE plant.m DROP v; TRUNCATE plant.m")
        done(load(node, "plant", f"m v=1 {TIME}\n"))
        assert node.values("SELECT v FROM plant.m") == [(1.0,)]


@test
def history_reaches_rollups() -> None:
    """A roll-up takes imported points, although they are older than all that it has seen."""
    with Server() as node:
        node.write("m v=1").has(204)
        done(node.command("rollup", "add", "plant.m", "--every", "1s", "--keep", "avg"))
        until("the first window is written", lambda: node.values("SELECT v_avg FROM plant.m_1s"))
        done(load(node, "plant", f"m v=2 {TIME}\nm v=4 {TIME + 1000}\n"))
        until("the old window is written", lambda: (3.0,) in node.values("SELECT v_avg FROM plant.m_1s"))


@test
def history_leaves_current_readings() -> None:
    """More history than max_bytes holds pushes out only history."""
    rng = random.Random(1)
    with Server() as node:
        now = time.time_ns()
        node.write("".join(f"m,s=a v={i} {now - i * 1000}\n" for i in range(100))).has(204)
        assert node.values("SELECT count(v) FROM plant.m") == [(100,)]
        node.rows("ALTER TABLE plant.m WITH retention = {'max_bytes': '1M'}")
        done(load(node, "plant", "".join(f'm,s=a note="{rng.randbytes(500).hex()}" {TIME + i * 10**9}\n' for i in range(4000))))
        done(node.command("flush"))
        until("retention removes rows", lambda: node.values("SELECT count(note) FROM plant.m")[0][0] < 3000)
        assert node.values("SELECT count(v) FROM plant.m") == [(100,)]
        refused(load(node, "plant", f"m,s=a v=1 {TIME}\n"), "retention horizon of plant.m")


@test
def history_stops_at_the_horizon() -> None:
    """A file with a point below the retention horizon writes nothing, and a pipe stops at that point."""
    with Server() as node:
        node.write("m v=1").has(204)
        node.rows("ALTER TABLE plant.m WITH retention = {'max_age': '30d'}")
        text = f"m v=2 {time.time_ns()}\nm v=3 1577836800000000000\n"
        refused(load(node, "plant", text), "line 2", "retention horizon of plant.m", "Nothing was imported")
        assert node.values("SELECT v FROM plant.m") == [(1.0,)]
        refused(ringlet("import", "plant", "-", "--host", node.host, "--http-port", node.http_port, stdin=text), "line 2", "after 1 point")
        assert node.values("SELECT v FROM plant.m") == [(1.0,), (2.0,)]


@test
def unclosed_quote() -> None:
    """A string without its closing quote fails the import whatever --max-errors allows, instead of swallowing the following lines."""
    with Server() as node:
        for lines, later_string in ((1000, ""), (1000, 'm s="x" 7\n'), (100_000, "")):
            content = 'm v=1 1\nm s="open 2\n' + "".join(f"m v=1 {second}\n" for second in range(10, lines)) + later_string
            outcome = load(node, "old", content, "--precision", "s", "--max-errors", 5)
            assert outcome.code == 1 and "line 2 has a string" in outcome.err and "Nothing was imported" in outcome.err, outcome


@test
def rejected_history() -> None:
    """Rejected lines have their numbers in the file, and once corrected they reach the keyspace of their policy."""
    with Server() as node:
        text = EXPORT.replace(f"temp=21 {TIME}\n", f'temp=21,s="a\nb" {TIME}\n\nclimate temp="warm" {TIME}\nclimate temp=\u009b {TIME}\n')
        failed = load(node, "home", text)
        refused(failed, "line 14", "--max-errors", "Nothing was imported")
        assert "\u009b" not in failed.err
        refused(load(node, "home", text, "--max-errors", 1), "more than 1 line")
        errors = node.folder / "errors"
        imported = done(load(node, "home", text, "--max-errors", 2, "--errors-file", errors))
        assert "line 13: field type conflict" in imported.err and "2 points were rejected" in imported.out, imported
        done(load(node, "home", errors.read_text().replace('"warm"', "1").replace("climate temp=\u009b", "climate,room=b temp=2")))
        assert sorted(node.values(f"SELECT temp FROM {keyspace_like(node, 'home_yearly')}.climate")) == [(1.0,), (2.0,), (21.0,)]

        refused(load(node, "home", "# DDL\n# DML\n"), "has no points")
        for wrong, words in ((load(node, "home", "id,v\n1,2\n"), "KEYSPACE.TABLE"), (load(node, "home", text, "--ttl", 5), "--ttl"),
                             (ringlet("import", "home", errors, "--host", node.host, "--port", node.cql_port), "--http-port")):
            assert wrong.code == 2 and words in wrong.err, wrong


@test
def history_warns_of_deletions() -> None:
    """An import counts the points that a deleted series, range, row or value hides."""
    with Server() as node:
        text = "".join(f"m,s={series} v=1 {TIME + i * 10**6}\n" for series in "ab" for i in range(1000))
        assert "DELETE" not in done(load(node, "plant", text)).err
        first, of_b = TIME // 10**6, "FROM plant.m WHERE series = 's=b' AND time"
        node.rows(f"DELETE FROM plant.m WHERE series = 's=a'; DELETE {of_b} < {first + 3};"
                  f"DELETE {of_b} = {first + 5} AND nanos = 0; DELETE v {of_b} = {first + 7} AND nanos = 0")
        assert "DELETE hides 1,005 points" in done(load(node, "plant", text)).err
        assert node.values("SELECT count(v) FROM plant.m") == [(995,)]
