"""Health answers whether the data is safe, and decommission does not lose rows unless it is told to."""

import json
import re
import urllib.request

from members import CAN_FILL, Ring, all_up, states, until
from suite import Folder, Skip, done, refused, ringlet, test

ROWS = 60
ONE_REPLICA = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"


def cql(member, text, *flags):
    return ringlet("cql", "--host", member.address, "-e", text, *flags)


def findings(member):
    return {finding["code"]: finding for finding in json.loads(member.ask("status", "--json").out)["health"]["findings"]}


def get(member, path):
    with urllib.request.urlopen(f"http://{member.address}:8080{path}") as response:
        return response.read().decode()


def count(member, table):
    return done(cql(member, f"SELECT count(*) AS n FROM {table}", "--json")).rows()[0]["n"]


def telemetry_hosts(member):
    return {row["host"] for row in done(cql(member, "SELECT host FROM telemetry.latest", "--json")).rows()}


@test
def last_copy():
    """one replica is a warning whose fix works; a dead node then makes the ring unhealthy, and removing it needs --accept-data-loss"""
    with Ring(3, lambda number: ("--telemetry", "on")) as ring:
        one, two, three = ring.members
        for keyspace in ("fixed", "late", "plant"):
            inserts = "".join(f"INSERT INTO {keyspace}.readings (id) VALUES ({i});" for i in range(ROWS))
            done(cql(one, f"CREATE KEYSPACE {keyspace} {ONE_REPLICA}; CREATE TABLE {keyspace}.readings (id int PRIMARY KEY); {inserts}"))
        assert done(one.ask("status")).out.startswith("The node is healthy, but needs attention.\n3 keyspaces have only one replica.\n")
        fix_now, fix_too_late, _, repair = re.findall("`([^`]+)`", findings(one)["single_replica"]["todo"])
        done(cql(one, fix_now))
        for member in ring.members:
            done(member.ask(*repair.split()[1:]))

        three.kill()
        until("the others notice", lambda: all(states(member)[three.address] == "down" for member in (one, two)))
        done(cql(one, fix_too_late))  # the new replicas cannot get the dead node's rows
        status = one.ask("status")
        assert status.code == 1 and status.out.startswith("The node is unhealthy.\nSome rows have no live replica.\n"), status
        assert f"of late.readings, plant.readings are stored only on {three.address}," in status.out, status
        assert "ringlet manual troubleshooting data_unavailable" in status.out, status
        assert done(ringlet("manual", "troubleshooting", "data_unavailable")).out.startswith("## data_unavailable\n")
        assert "\nringlet_healthy 0\n" in get(one, "/metrics")
        assert json.loads(get(one, "/healthz"))["healthy"] and json.loads(get(one, "/readyz"))["ready"]
        read = cql(one, "SELECT * FROM plant.readings")
        assert read.code == 1 and re.search(f"Cannot achieve consistency level \\w+: replica {three.address} is down", read.err), read
        until("telemetry is readable on the live nodes", lambda: telemetry_hosts(one) and telemetry_hosts(two))

        rejected = one.ask("invite", "--replace", three.address)
        assert rejected.code == 1 and not rejected.out and "rows in late.readings, plant.readings. " in rejected.err, rejected
        advised, = re.findall("`ringlet (invite [^`]+)`", rejected.err)
        assert advised.endswith("--accept-data-loss") and done(one.ask(*advised.split())).out.strip()

        rejected = one.ask("decommission", three.address)
        assert rejected.code == 1 and "rows in late.readings, plant.readings. " in rejected.err, rejected
        assert states(one)[three.address] == "down"
        advised, = re.findall("`ringlet (decommission [^`]+)`", findings(one)["data_unavailable"]["todo"])
        assert advised == f"decommission {three.address} --accept-data-loss" and advised in rejected.err, advised
        assert "has started" in done(one.ask(*advised.split())).out
        until("the dead node is removed", lambda: all_up(one, two))
        done(one.ask("status"))
        assert count(one, "fixed.readings") == ROWS and 0 < count(one, "plant.readings") < ROWS


@test
def stale_replacement():
    """a token to replace a node ends when that node is back, since it may then get the last copy of rows"""
    with Ring(3) as ring, Folder() as folder:
        one, _, three = ring.members
        three.kill()
        until("the node is down", lambda: states(one)[three.address] == "down")
        token = done(one.ask("invite", "--replace", three.address)).out.strip()
        three.start()
        until("the token is revoked", lambda: "the token to replace it has expired" in one.words())
        three.kill()
        until("the node is down again", lambda: states(one)[three.address] == "down")
        joined = ringlet("serve", "--data", folder / "new", "--listen", three.address, "--join", one.address, "--token", token)
        assert joined.code == 1 and "expired token" in joined.err, joined


@test
def stopped_rollup():
    """a roll-up whose source has lost its change log is a warning until the log is back"""
    with Ring(1) as ring:
        one, = ring.members
        done(cql(one, f"CREATE KEYSPACE k {ONE_REPLICA}; CREATE TABLE k.t (id int, at timestamp, v double, PRIMARY KEY (id, at))"))
        done(one.ask("rollup", "add", "k.t", "--every", "1s"))
        done(cql(one, "ALTER TABLE k.t WITH cdc = false"))
        until("health reports it", lambda: "cdc = true" in findings(one).get("rollups_stopped", {}).get("means", ""))
        done(cql(one, "ALTER TABLE k.t WITH cdc = true"))
        until("the finding ends", lambda: "rollups_stopped" not in findings(one))


@test
def left_rollup_windows():
    """any node lists the windows that housekeeping left on the others, without a finding, and recomputes them"""
    with Ring(2) as ring:
        one, two = ring.members
        rows = "".join(f"INSERT INTO k.t (id, at, v) VALUES ({n}, {at}, 1);" for n in range(12) for at in (1, 2))
        done(cql(one, f"CREATE KEYSPACE k {ONE_REPLICA}; CREATE TABLE k.t (id int, at timestamp, v int, PRIMARY KEY (id, at))"))
        for node in (one, two):
            done(node.ask("rollup", "add", "k.t", "--every", "1s"))
        done(cql(one, rows))

        def listed(node):
            return json.loads(done(node.ask("rollup", "list", "--json")).out)["rollups"][0]

        until("the windows are written", lambda: " 24" in done(cql(one, "SELECT sum(samples) FROM k.t_1s")).out)
        done(cql(one, "".join(f"DELETE FROM k.t WHERE id = {n} AND at = 1;" for n in range(12))))
        until("all are listed", lambda: len(listed(two)["left_windows"]) == 12)
        assert "the series' oldest readings were deleted" in done(one.ask("rollup", "list")).out
        assert not any("rollup" in code for code in findings(one))
        assert one.ask("rollup", "remove", "k.t_1s", "--dry-run").code == 2
        assert "would recompute 12 windows" in done(two.ask("rollup", "recompute", "k.t_1s", "--dry-run")).out
        assert "recomputed 1 window, dropping 1 sample" in done(two.ask("rollup", "recompute", "k.t_1s", "--series", "id=3")).out
        assert "recomputed 11 windows" in done(two.ask("rollup", "recompute", "k.t_1s")).out
        until("none is listed", lambda: not listed(one)["left_windows"])


@test
def full_disk_advice():
    """on a full disk the error and the finding give the same true advice, and an import stops without passing over rows"""
    if not CAN_FILL:
        raise Skip("this machine does not allow mounting a tmpfs")
    with Ring(1) as ring:
        one, = ring.members
        ring.small_disk(one)
        until("it serves", one.serves)
        done(cql(one, f"CREATE KEYSPACE k {ONE_REPLICA}; CREATE TABLE k.t (id int PRIMARY KEY, v text)"))
        file = ring.path / "rows.csv"
        file.write_text("id,v\n" + "".join(f"{i},x\n" for i in range(ROWS)))
        one.fill_disk()
        until("writes are rejected", lambda: cql(one, f"INSERT INTO k.t (id, v) VALUES (0, '{'v' * 100_000}');").code == 1)
        for flags in ([], ["--max-errors", ROWS]):
            stopped = ringlet("import", "k.t", file, "--host", one.address, *flags)
            refused(stopped, "is full", "other programs' files", "DELETE rows", "run the same command again")
            assert "--max-errors" not in stopped.err, stopped
        needed, = re.findall(r"until (\d+ MiB are free)", stopped.err)
        full = findings(one)["disk_full"]
        assert f"once {needed}." in full["means"] and "other programs' files" in full["todo"], full
        assert "snapshot" not in full["todo"] and full["action"] is None, full
        one.free_disk()
        until("writes resume", lambda: "disk_full" not in findings(one))
        done(ringlet("import", "k.t", file, "--host", one.address))
        assert count(one, "k.t") == ROWS
        done(one.ask("snapshot"))
        one.fill_disk()
        until("snapshots are named", lambda: any(f["todo"].startswith("Delete snapshots") and f["action"] for f in findings(one).values()))


@test
def advice_with_node_down():
    """with a node down, the findings and a snapshot say what it means and what to do, and the log says when the rows are back"""
    with Ring(3) as ring:
        one, _, three = ring.members
        done(cql(one, f"CREATE KEYSPACE k {ONE_REPLICA}; CREATE TABLE k.t (id int PRIMARY KEY)"))
        three.kill()
        until("the rows are reported", lambda: "data_unavailable" in findings(one))
        assert "A request fails if too few replicas are up for its consistency level." in findings(one)["nodes_silent"]["means"]
        taken = one.ask("snapshot", "--name", "down")
        assert taken.code == 1 and f"the snapshot down may be missing on {three.address}, which did not respond" in taken.err, taken
        assert "take another one under a new name" in taken.err, taken
        three.start()
        until("the rows are back", lambda: "data_unavailable" not in findings(one))
        until("the log reports it", lambda: "every row has a live replica again" in one.words())
