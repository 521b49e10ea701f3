"""record.py BINARY RELEASE [SCENE...]: lets a release's binary play each scene, and packs what it stored with the answers it gave."""

import functools
import http.server
import json
import shutil
import sys
import threading

import workload
from answers import until
from cassandra import ConsistencyLevel
from nodes import FIXED_NETWORK, Node, fixed_network
from recorded import GOLDEN, ask, pack, table_queries
from suite import Folder, done

SNAPSHOT = "halfway"
UPLINK_TARGET = 9  # its number on the fixed network


def rows_of(session, keyspaces):
    queries = [query for keyspace in keyspaces for query in table_queries(session, keyspace)]
    return [ask(session, query) for query in queries if "_cdc_log" not in query]


def everything(session, keyspaces):
    return rows_of(session, keyspaces) + [ask(session, query) for query in workload.OTHER_QUERIES]


def restored_elsewhere(source, name, *flags):
    """What a new node answers after it has restored the snapshot."""
    with Node(source.folder, name, binary=source.binary) as node:
        node.start()
        for part in ("snapshots", "backups"):
            shutil.copytree(source.data / part, node.data / part, dirs_exist_ok=True)
        node.admin("restore", SNAPSHOT, *flags)
        return rows_of(node.connect(), workload.KEYSPACES)


def stopped(folder, binary):
    """All rows are in sstables. There are a snapshot, incremental backups since it, and the node's telemetry."""
    with Node(folder, "data", "--incremental-backups", "on", binary=binary, telemetry=True) as node:
        session = node.start().connect()
        workload.execute(session, [*workload.schema(), *workload.first_half()])
        node.admin("snapshot", "--name", SNAPSHOT)
        workload.execute(session, workload.second_half())
        node.admin("backup", "flush")
        node.admin("compact", "plant.collections")
        workload.wait_for_short_ttls(session)
        answers = {"rows": everything(session, workload.KEYSPACES)}
        node.stop()
    answers["snapshot"] = restored_elsewhere(node, "restored")
    answers["backups"] = restored_elsewhere(node, "restored-with-backups", "--with-backups")
    return ["data"], answers


def killed(folder, binary, flush_halfway=False):
    """The rows are only in the commit log, and metadata.db has a write-ahead log."""
    with Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        session = node.start().connect()
        session.use_client_timestamp = False  # the node stamps these writes, and the driver those of the scene `stopped`
        workload.execute(session, [*workload.schema(), *workload.first_half()])
        if flush_halfway:
            node.admin("flush")
        workload.execute(session, workload.second_half())
        workload.wait_for_short_ttls(session)
        answers = {"rows": everything(session, ["plant"])}
    assert flush_halfway == any(node.data.glob("sstables/*/*.sst")), "the rows are not where this scene wants them"
    return ["data"], answers


def killed_after_flush(folder, binary):
    """Tombstones and updates in the commit log cover rows in sstables."""
    return killed(folder, binary, flush_halfway=True)


def load_data_set(node, name, price):
    (node.folder / "site.cql").write_text("CREATE TABLE site.prices (item text PRIMARY KEY, price int)")
    (node.folder / "prices.csv").write_text("item,price\n" + "".join(f"item{i},{price + i}\n" for i in range(50)))
    done(node.run("dataset", "build", "site.prices", "--schema", "site.cql", "--from", "prices.csv", "--out", name))
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=node.folder)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as web:  # the node stores the source, so that is no local path
        threading.Thread(target=web.serve_forever, daemon=True).start()
        node.admin("dataset", "load", "site.prices", f"http://127.0.0.1:{web.server_port}/{name}", "--switch")
        web.shutdown()


def services(folder, binary):
    """One killed node with indexes, roles, certificates, a change log, an uplink with a backlog, a roll-up and two data sets."""
    outbox = "CREATE TABLE site.outbox (p int, c int, v text, m map<text, int>, PRIMARY KEY (p, c))"
    keyspace = f"CREATE KEYSPACE site WITH replication = {workload.REPLICATION}"
    with fixed_network(), Node(folder, "data", binary=binary) as node:
        session = node.start("--admin-password-file", node.use_admin_login()).connect()
        workload.execute(session, [
            keyspace, outbox,
            "CREATE TABLE site.devices (id int PRIMARY KEY, model text, watts int, tags set<text>)",
            "CREATE INDEX ON site.devices (model)", "CREATE INDEX ON site.devices (watts) USING 'sai'", "CREATE INDEX ON site.devices (tags)",
            f"CREATE TABLE site.orders (id int PRIMARY KEY, state text) WITH cdc = {{'enabled': true, 'ttl': {workload.LONG_TTL}}}",
            f"CREATE TABLE site.power (id int, at timestamp, watts int, PRIMARY KEY (id, at)) WITH cdc = {{'enabled': true, 'ttl': {workload.LONG_TTL}}}",
            "CREATE TABLE site.prices (item text PRIMARY KEY, price int)",
            "CREATE TABLE site.compact (p int, c int, v int, PRIMARY KEY (p, c)) WITH COMPACT STORAGE",
            "CREATE ROLE readers", "GRANT SELECT ON site.devices TO readers",
            "CREATE ROLE reader WITH LOGIN = true AND PASSWORD = 'may only read'", "GRANT readers TO reader"])
        node.admin("uplink", "add", "cloud", "--to", f"{FIXED_NETWORK}.{UPLINK_TARGET}:9042", "--table", "site.outbox")
        node.admin("rollup", "add", "site.power", "--every", "60s")
        load_data_set(node, "monday", 100)
        answers = {"first data set": [ask(session, "SELECT * FROM site.prices")], "target schema": [keyspace, outbox]}
        load_data_set(node, "tuesday", 200)
        for half in range(2):  # the first half is flushed, the second stays in the commit log
            for i in range(20 * half, 20 * half + 20):
                workload.execute(session, [
                    f"INSERT INTO site.devices (id, model, watts, tags) VALUES ({i % 30}, 'model {i % 4}', {i}, {{'tag {i % 3}'}})",
                    f"INSERT INTO site.outbox (p, c, v, m) VALUES ({i % 3}, {i}, 'v{i}', {{'k': {i}}}) USING TTL {workload.LONG_TTL * (i % 2)}",
                    f"INSERT INTO site.orders (id, state) VALUES ({i % 25}, 'state {i}')",
                    f"INSERT INTO site.power (id, at, watts) VALUES (1, {i * 10_000}, {i})",
                    f"INSERT INTO site.compact (p, c, v) VALUES (1, {i}, {i})"])
            if half == 0:
                node.admin("flush")
        workload.execute(session, ["DELETE FROM site.outbox WHERE p = 1 AND c < 10", "DELETE FROM site.orders WHERE id = 3",
                                   "DELETE FROM site.devices WHERE id = 12"])
        until("the roll-up is complete", lambda: sum(row[0] for row in session.execute("SELECT samples FROM site.power_60s")) == 40)
        streams = [row[0] for row in session.execute('SELECT DISTINCT "cdc$stream_id" FROM site.orders_cdc_log')]
        answers["rows"] = rows_of(session, ["site"]) + [ask(session, query) for query in [
            "SELECT id FROM site.devices WHERE model = 'model 2'", "SELECT id FROM site.devices WHERE watts > 25",
            "SELECT id FROM site.devices WHERE tags CONTAINS 'tag 1'", "LIST ROLES", "LIST ALL PERMISSIONS OF reader"]]
        answers["changes"] = [ask(session, f'SELECT * FROM site.orders_cdc_log WHERE "cdc$stream_id" = {stream}') for stream in streams]
        answers["uplink"] = [answer for answer in answers["rows"] if answer["query"].endswith('"outbox"')]
        answers["authority"] = (node.data / "certs/ca.pem").read_text()
    return ["data"], answers


def all_up(node, count):
    outcome = node.ask("ring", "--json")
    return outcome.code == 0 and [each["state"] for each in json.loads(outcome.out)["nodes"]] == ["up"] * count


def ring(folder, binary):
    """Three killed nodes with Raft and Paxos state. The third has missed writes, for which the first keeps hints."""
    first, second, third = nodes = [Node(folder, f"node{n}", binary=binary, number=n, shards=1) for n in (1, 2, 3)]
    with fixed_network(), first, second, third:
        first.start()
        for count, node in ((2, second), (3, third)):
            node.start("--join", first.address, "--token", first.admin("invite").strip())
            until("the node has joined", lambda count=count: all_up(first, count))
        session = first.connect(level=ConsistencyLevel.ALL)
        workload.execute(session, [
            "CREATE KEYSPACE ring WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
            "CREATE TABLE ring.locks (name text PRIMARY KEY, owner text)", "CREATE TABLE ring.counts (id int PRIMARY KEY, n counter)",
            "CREATE TABLE ring.missed (id int PRIMARY KEY, v text)",
            *(f"INSERT INTO ring.locks (name, owner) VALUES ('lock {i}', 'first') IF NOT EXISTS" for i in range(10)),
            *(f"UPDATE ring.counts SET n = n + {i} WHERE id = {i % 3}" for i in range(10)),
            *(f"INSERT INTO ring.missed (id, v) VALUES ({i}, 'on all nodes')" for i in range(10))])
        second.admin("flush")
        third.kill()
        until("the third node is down", lambda: not all_up(first, 3))
        session = first.connect(level=ConsistencyLevel.QUORUM)
        workload.execute(session, [
            "UPDATE ring.locks SET owner = 'second' WHERE name = 'lock 1' IF owner = 'first'",
            "CREATE TABLE ring.later (id int PRIMARY KEY, v text)", "INSERT INTO ring.later (id, v) VALUES (1, 'new table')",
            "DELETE FROM ring.missed WHERE id = 2",
            *(f"INSERT INTO ring.missed (id, v) VALUES ({i}, 'hinted {i}') USING TTL {workload.LONG_TTL}" for i in range(5, 30))])
        until("the last hint is on disk", lambda: any(b"hinted 29" in path.read_bytes() for path in first.data.glob("hints/*/*")))
        answers = {"rows": rows_of(session, ["ring"])}
        answers["hinted"] = [answer for answer in answers["rows"] if answer["query"].endswith('"missed"')]
    return [node.name for node in nodes], answers


def tiny(folder, binary):
    """A killed node with one table, a snapshot and backups, as plain files: small enough to migrate once for every power cut in the simulator.
    The commit log lacks the zeros at its end."""
    with Node(folder, "data", "--incremental-backups", "on", binary=binary, shards=1) as node:
        session = node.start().connect()
        workload.execute(session, [
            f"CREATE KEYSPACE k WITH replication = {workload.REPLICATION}", "CREATE TABLE k.t (id int PRIMARY KEY, v text)",
            "CREATE TYPE k.gone (a int)", "DROP TYPE k.gone", "CREATE TABLE k.gone (id int PRIMARY KEY)", "DROP TABLE k.gone",
            f"CREATE KEYSPACE gone WITH replication = {workload.REPLICATION}", "DROP KEYSPACE gone",  # every kind of catalog command
            "INSERT INTO k.t (id, v) VALUES (1, 'in the snapshot')"])
        node.admin("snapshot", "--name", SNAPSHOT)
        session.execute(f"INSERT INTO k.t (id, v) VALUES (2, 'in the backups') USING TTL {workload.LONG_TTL}")
        node.admin("backup", "flush")
        session.execute("INSERT INTO k.t (id, v) VALUES (3, 'in the commit log')")
    for segment in node.data.glob("commitlog/*.log"):
        segment.write_bytes(segment.read_bytes().rstrip(b"\0") + bytes(64))
    return ["data"], None


SCENES = [stopped, killed, killed_after_flush, services, ring]


def scenes_of(release):
    """The first release was a single node without roles, indexes or any of the other services, and is the only one that core/migrate reads."""
    return [*SCENES[:3], tiny] if release == "49c4b78" else SCENES


def main(binary, release, *wanted):
    for scene in scenes_of(release):
        if wanted and scene.__name__ not in wanted:
            continue
        with Folder() as folder:
            names, answers = scene(folder, binary)
            if answers is None:
                shutil.rmtree(GOLDEN / release / scene.__name__, ignore_errors=True)
                shutil.copytree(folder / names[0], GOLDEN / release / scene.__name__, ignore=shutil.ignore_patterns("LOCK", "reserve*"))
                continue
            archive = GOLDEN / release / f"{scene.__name__}.tar.xz"
            pack(archive, folder, names, answers)
            print(f"{archive.name}: {archive.stat().st_size} bytes", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
