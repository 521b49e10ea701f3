"""record.py BINARY RELEASE [SCENE...]: lets a release's binary play each scene, and packs what it stored with the answers it gave."""

import contextlib
import functools
import http.server
import json
import shutil
import sys
import threading
import urllib.error

import workload
from answers import until
from broker import BROKER, broker
from cassandra import ConsistencyLevel
from free_port import free_port
from nodes import ALERT_RECEIVER, FIXED_NETWORK, Node, alert_receiver, fixed_network, publish, write_secret
from recorded import GOLDEN, ask, pack, table_queries
from suite import Folder, done
from update_file import unsigned_update

SNAPSHOT = "halfway"
UPLINK_TARGET = 9  # its number on the fixed network
OFFSITE = "/proc/self/cwd/offsite"  # the node stores this path, which means the same in every folder that a fixture is unpacked in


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
        until("the roll-up is complete", lambda: sum(row[0] for row in session.execute("SELECT samples FROM site.power_60s")) == 40, 180)
        streams = [row[0] for row in session.execute('SELECT DISTINCT "cdc$stream_id" FROM site.orders_cdc_log')]
        answers["rows"] = rows_of(session, ["site"]) + [ask(session, query) for query in [
            "SELECT id FROM site.devices WHERE model = 'model 2'", "SELECT id FROM site.devices WHERE watts > 25",
            "SELECT id FROM site.devices WHERE tags CONTAINS 'tag 1'", "LIST ROLES", "LIST ALL PERMISSIONS OF reader"]]
        answers["changes"] = [ask(session, f'SELECT * FROM site.orders_cdc_log WHERE "cdc$stream_id" = {stream}') for stream in streams]
        answers["uplink"] = [answer for answer in answers["rows"] if answer["query"].endswith('"outbox"')]
        answers["authority"] = (node.data / "certs/ca.pem").read_text()
    return ["data"], answers


def tables_with_sstables(node, *versions):
    files = [json.loads(done(node.run("inspect", path, "--json")).out) for path in node.data.glob("sstables/*/*.sst")]
    return {facts["table"] for facts in files if facts["format_version"] in versions}


def sensors(folder, binary):
    """One killed node with column blocks, Zstandard, retention, API tokens, MQTT rules, a roll-up, an encrypted backup and a schedule."""
    mqtt_port = free_port()
    (folder / "backup.key").write_text("bm90IGEgc2VjcmV0OiB0aGUga2V5IG9mIGEgZml4dHVyZQ==\n")
    (folder / "backup.key").chmod(0o600)
    with Node(folder, "data", "--mqtt-port", mqtt_port, "--auto-snapshot-hours", 0, binary=binary) as node:
        session = node.start("--admin-password-file", node.use_admin_login()).connect()
        workload.execute(session, workload.sensor_schema())
        answers = {name: node.json("token", "create", name, "--role", "device")["token"] for name in ("token", "revoked")}
        node.admin("token", "revoke", "revoked")
        node.admin("mqtt", "add", "farm/{barn}/climate", "--table", "farm.climate", "--time-member", "at", "--time-unit", "s")
        node.admin("mqtt", "add", "lines/{barn}", "--keyspace", "farm")
        node.admin("rollup", "add", "farm.meters", "--every", "2s", "--keep", "avg,sum,min,max,last")

        # The horizon passes the first row, and stays there when the limit is raised.
        session.execute("INSERT INTO farm.recent (id, v) VALUES (0, 'below the horizon')")
        answers["below the horizon"] = session.execute("SELECT writetime(v) FROM farm.recent").one()[0]
        session.execute("ALTER TABLE farm.recent WITH retention = {'max_age': '1s'}")
        until("the row has gone", lambda: not session.execute("SELECT id FROM farm.recent").one())
        session.execute("ALTER TABLE farm.recent WITH retention = {'max_age': '36500d', 'max_bytes': '1G'}")

        for part in range(3):  # the first part is compacted, the second is flushed, and the third stays in the commit log
            workload.execute(session, workload.sensor_rows(part))
            node.write_lines(answers["token"], "farm", workload.sensor_lines(part))
            publish(mqtt_port, answers["token"], "farm/north/climate", json.dumps({"at": part, "humidity": 50.5 + part}))
            if part == 0:
                node.admin("flush")
                node.admin("compact", "farm.meters")
            until("the roll-up is complete", lambda: sum(row[0] for row in session.execute("SELECT samples FROM farm.meters_2s")) ==
                  session.execute("SELECT count(*) FROM farm.meters").one()[0])
            if part == 1:
                node.admin("snapshot", "--name", SNAPSHOT, "--to", OFFSITE, "--key-file", "backup.key")
                answers["backup"] = rows_of(session, ["farm"])
                node.admin("backup", "schedule", "--to", OFFSITE, "--every", "1d", "--keep", 3, "--key-file", "backup.key")
                until("the schedule has run", lambda: len(node.json("backup", "list", "--from", OFFSITE)["backups"]) == 2)
        answers["rows"] = rows_of(session, ["farm"]) + [ask(session, query) for query in workload.SENSOR_QUERIES]
        answers["rules"] = node.json("mqtt")["rules"]
    assert tables_with_sstables(node, 5, 6) >= {"farm.meters", "farm.packed", "farm.notes", "farm.weather"}
    return ["data", "offsite", "backup.key"], answers


def all_up(node, count):
    """The node sees `count` members, all of them up and none with a stale copy."""
    outcome = node.ask("ring", "--json")
    members = json.loads(outcome.out)["nodes"] if outcome.code == 0 else []
    return [(each["state"], each.get("copy", "current")) for each in members] == [("up", "current")] * count


def form_ring(first, *others):
    first.start()
    for count, node in enumerate(others, 2):
        node.start("--join", first.address, "--token", first.admin("invite").strip())
        until("the node has joined", lambda count=count: all_up(first, count))


def ring(folder, binary):
    """Three killed nodes with Raft and Paxos state. The third has missed writes, for which the first keeps hints."""
    first, second, third = nodes = [Node(folder, f"node{n}", binary=binary, number=n, shards=1) for n in (1, 2, 3)]
    with fixed_network(), first, second, third:
        form_ring(*nodes)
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


def pair_nodes(folder, **options):
    return [Node(folder, f"node{n}", number=n, shards=1, **options) for n in (1, 2)]


def witness_node(folder, **options):
    return Node(folder, "witness", "--witness", number=3, shards=1, **options)


def pair_schema(copies=2):
    return [f"CREATE KEYSPACE pair WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {copies}}}",
            "CREATE TABLE pair.t (id int PRIMARY KEY, v text)"]


def pair_rows(ids, text):
    return [f"INSERT INTO pair.t (id, v) VALUES ({i}, '{text}')" for i in ids]


def ring_uplink(folder, binary):
    """Two killed nodes whose uplink has sent some rows, and has a backlog in sstables and in the commit log."""
    first, second = nodes = pair_nodes(folder, binary=binary)
    with fixed_network(), first, second, Node(folder, "target", number=UPLINK_TARGET, shards=1, binary=binary) as target:
        form_ring(*nodes)
        session = first.connect(level=ConsistencyLevel.ALL)
        workload.execute(session, pair_schema())
        workload.execute(target.start().connect(), pair_schema(1))
        first.admin("uplink", "add", "cloud", "--to", f"{target.address}:9042", "--table", "pair.t", "--keep-days", 5)
        workload.execute(session, pair_rows(range(20), "sent"))
        there = target.connect()
        until("the rows have arrived", lambda: there.execute("SELECT count(*) FROM pair.t").one() == (20,))
        target.stop()
        workload.execute(session, pair_rows(range(15, 40), "flushed"))
        for node in nodes:
            node.admin("flush")
        workload.execute(session, [*pair_rows(range(35, 60), "in the commit log"), "DELETE FROM pair.t WHERE id = 3"])
        answers = {"rows": rows_of(session, ["pair"])}
    return [node.name for node in (*nodes, target)], answers


def witness(folder, binary):
    """Two killed data nodes and their witness. The second node is stale, and the first has served QUORUM alone."""
    first, second, third = nodes = [*pair_nodes(folder, binary=binary), witness_node(folder, binary=binary)]
    with fixed_network(), first, second, third:
        form_ring(*nodes)
        until("all three vote", lambda: first.admin("ring").count(" yes ") == 3)
        workload.execute(first.connect(level=ConsistencyLevel.ALL), [*pair_schema(), *pair_rows(range(20), "on both nodes")])
        second.kill()
        until("the first node serves alone", lambda: first.run("cql", first.address, "-e", "CONSISTENCY QUORUM; SELECT * FROM pair.t").code == 0)
        session = first.connect(level=ConsistencyLevel.QUORUM)
        workload.execute(session, [*pair_rows(range(15, 40), "on the first node"), "DELETE FROM pair.t WHERE id = 3",
                                   "UPDATE pair.t SET v = 'conditional' WHERE id = 1 IF v = 'on both nodes'"])
        answers = {"rows": rows_of(session, ["pair"])}
    return [node.name for node in nodes], answers


def recovered(folder, binary):
    """The killed survivor of a ring of two after `ring recover`, and the lost node, which has not heard of it."""
    lost, survivor = nodes = pair_nodes(folder, binary=binary)
    with fixed_network(), lost, survivor:
        form_ring(*nodes)
        workload.execute(lost.connect(level=ConsistencyLevel.ALL), [*pair_schema(), *pair_rows(range(20), "before the loss")])
        lost.kill()
        survivor.stop()
        done(survivor.run("ring", "recover", "--data", survivor.name, "--yes"))
        survivor.start()
        until("the lost node is removed", lambda: all_up(survivor, 1))
        session = survivor.connect()
        workload.execute(session, ["ALTER TABLE pair.t ADD since int", *pair_rows(range(15, 40), "after the recovery")])
        answers = {"rows": rows_of(session, ["pair"])}
    return [node.name for node in nodes], answers


def by_name(items):
    return {item["name"]: item for item in items}


def alerts(folder, binary):
    """One killed node with rules of every kind, and firing alerts. One change was delivered, and the others wait for their destinations."""
    url = "http://{}:{}".format(*ALERT_RECEIVER)
    (folder / "authorization").write_text("Bearer of a fixture")
    (folder / "authorization").chmod(0o600)
    with fixed_network(), Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        def queues():
            return {each["name"]: (each["delivered"], each["waiting"]) for each in node.json("alert")["destinations"]}

        node.start().write_lines(None, "plant", ["boiler,sensor=calm temp=50", "door,sensor=gate open=1"])
        with alert_receiver():
            for words in (f"destination add ops --url {url}/ops --authorization-file authorization",
                          f"destination add phone --url {url}/phone --format text", "pause phone",
                          f"destination add manager --url {url} --format alertmanager",
                          "add hot --to ops,phone --table plant.boiler --column temp --above 90 --clear 85 --every 1s",
                          "add cold --to ops --table plant.boiler --column temp --below 5 --for 5m --late 2h --tag sensor=calm",
                          "add health --health bad --for 1h"):
                node.admin("alert", *words.split())
            node.write_lines(None, "plant", ["boiler,sensor=delivered temp=95"])
            until("the first change is delivered", lambda: queues()["ops"] == (1, 0))
        node.admin("alert", "heartbeat", "--url", f"{url}/heartbeat", "--every", "1s")
        node.admin("alert", *"add quiet --to manager --table plant.door --silent 1s --every 1s".split())
        node.write_lines(None, "plant", ["boiler,sensor=waiting temp=96", "boiler,sensor=spike temp=97"])
        until("two changes wait", lambda: queues()["ops"] == (1, 2))
        node.write_lines(None, "plant", ["boiler,sensor=spike temp=60"])
        until("the history is complete", lambda: len(node.json("alert", "history")["history"]) == 5)
        until("all changes wait", lambda: queues().items() >= {"ops": (1, 3), "phone": (0, 4), "manager": (0, 1)}.items())
        answers = {**node.json("alert"), **node.json("alert", "history")}
    return ["data"], answers


def fleet_nodes(folder, **options):
    """The hub and its sites."""
    nodes = [Node(folder, name, "--auto-snapshot-hours", 0, number=n, shards=1, **options) for n, name in enumerate(("hub", "north", "south", "stolen"), 1)]
    nodes[0].flags += ["--admin-password-file", nodes[0].use_admin_login()]
    return nodes


def fleet(folder, binary):
    """A killed hub with an open invitation and a rollout, and three killed sites. North has a backlog in sstables and in the commit log,
    south disagrees with it on a column's type, and the third is revoked."""
    hub, north, south, stolen = nodes = fleet_nodes(folder, binary=binary)
    with fixed_network(), hub, north, south, stolen:
        there = hub.start().connect()
        for site, lines, flags in ((north, workload.boiler_lines(0), []), (south, ['boiler,unit=0 temp="warm" 1'], ["--every", "1s"]),
                                   (stolen, ["boiler,unit=0 temp=1 1"], [])):
            site.start().write_lines(None, "plant", lines)
            site.admin("hub", "join", hub.admin("site", "invite", site.name, "--keyspace", "plant").strip(), *flags)
            until("the hub has the table", lambda: "plant.boiler" in hub.admin("tables", "--names"))
            until("the rows have arrived", lambda site=site, lines=lines: list(there.execute("SELECT site FROM plant.boiler")).count((site.name,)) == len(lines))
            site.admin("hub", "report")
        stolen.kill()
        (folder / "update").write_bytes(unsigned_update())
        for words in ("site revoke stolen", "site invite planned --keyspace plant", "site set north --daily-limit 1G --connections 5",
                      "rollout offer update --sites south --max-failed 25"):
            hub.admin(*words.split())
        north.admin("rollout", "forbid")
        answers = {"hub": rows_of(there, ["plant"]), "sites": hub.json("site")["sites"], "rollouts": hub.json("rollout")["rollouts"]}
        hub.kill()
        session = north.connect()
        north.write_lines(None, "plant", workload.boiler_lines(1))
        north.admin("flush")
        north.write_lines(None, "plant", [*workload.boiler_lines(2), "boiler,unit=0 new_to_the_hub=1 1", "pump,unit=0 rpm=900i 1"])
        session.execute("DELETE FROM plant.boiler WHERE series = %s AND time = %s", session.execute("SELECT series, time FROM plant.boiler WHERE starts = 3 ALLOW FILTERING").one())
        until("the backlog is counted", lambda: north.json("uplink")["uplinks"][0]["waiting_rows"] >= 2 * len(workload.boiler_lines(1)))
        answers["north"] = rows_of(session, ["plant"])
    return [node.name for node in nodes], answers


def policies(folder, binary):
    """One killed node with InfluxDB's retention policies and a bucket, under names that CQL does not allow."""
    with Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        session = node.start().connect()
        for statement in ('CREATE DATABASE "My-Farm" WITH DURATION 20000d NAME "raw"',
                          'CREATE RETENTION POLICY "long-term" ON "My-Farm" DURATION 25000d REPLICATION 1',
                          'ALTER RETENTION POLICY "long-term" ON "My-Farm" DURATION 30000d'):
            node.influxql("My-Farm", statement)
        node.http("/api/v2/buckets", json.dumps({"name": "barn", "retentionRules": [{"type": "expire", "everySeconds": 36500 * 86400}]}))
        session.execute("ALTER KEYSPACE barn WITH retention = {'max_age': '36500d', 'max_bytes': '1G'}")
        for part in range(2):  # the first part is flushed, and the second stays in the commit log
            for value, (database, policy) in enumerate((("My-Farm", "raw"), ("My-Farm", "long-term"), ("barn", ""))):
                node.write_lines(None, database, [f"Air.Temp,room=a v={value} {workload.EPOCH + part}"], rp=policy)
            if part == 0:
                node.admin("flush")
        keyspaces = sorted({table["keyspace"] for table in node.json("tables")["tables"]})
        assert len(keyspaces) == 3, keyspaces
        answers = {"rows": rows_of(session, keyspaces), "buckets": node.http("/api/v2/buckets")["buckets"],
                   "influxql": {query: node.influxql("My-Farm", query) for query in workload.POLICY_QUERIES}}
    return ["data"], answers


def devices(folder, binary):
    """One stopped node with an MQTT port chosen at run time, a device token, a rule that flattens and has a time zone, and a rejected line."""
    with fixed_network(), Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary, number=1, shards=1) as node:
        node.start("--admin-password-file", node.use_admin_login())
        answers = {name: node.json("token", "create", name, "--role", "admin", *flags)["token"] for name, flags in (("full", []), ("device", ["--device"]))}
        node.http("/api/v1/mqtt/listener", '{"port": 1883}', answers["full"])
        node.admin("mqtt", "add", "tele/{plug}", "--table", "home.plugs", "--flatten", "--time-zone", "Europe/Berlin")
        with contextlib.suppress(urllib.error.HTTPError):
            node.write_lines(answers["device"], "home", ["nonsense"])
        [answers["rejection"]] = node.http("/api/v1/rejections", token=answers["full"])["rejections"]
        node.stop()
    return ["data"], answers


def reading_blocks(folder, binary):
    """One killed node with column and series blocks in sstables, and reading blocks in the commit log that add rows and overwrite some."""
    with Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        session = node.start().connect()
        node.write_lines(None, "plant", workload.boiler_lines(0, units=40))
        node.write_lines(None, "plant", [f"meter,serial=m{n * 7919:08} kwh={n * 1.25} {workload.EPOCH}" for n in range(200)])
        node.admin("flush")
        node.write_lines(None, "plant", workload.boiler_lines(1, units=40))
        node.write_lines(None, "plant", [f"boiler,hall=h{unit % 3},unit={unit} temp=-1.25,added={unit}i {workload.EPOCH}" for unit in range(40)])
        session.execute(f"ALTER TABLE plant.boiler WITH default_time_to_live = {workload.LONG_TTL}")
        node.write_lines(None, "plant", workload.boiler_lines(2))
        node.http("/api/v1/import", "\n".join(f"imported,unit={i % 4} v={i / 7} {workload.EPOCH * 10**9 + i * 1_000_003}" for i in range(60)),
                  db="plant", precision="ns")
        answers = {"rows": rows_of(session, ["plant"]), "influxql": {query: node.influxql("plant", query) for query in workload.BOILER_QUERIES}}
    records = sum(json.loads(done(node.run("inspect", path, "--json")).out)["records"] for path in node.data.glob("commitlog/*.log"))
    assert 6 <= records <= 14, f"{records} records are not one block for each request and shard"
    assert tables_with_sstables(node, 6) == {"plant.meter"}
    return ["data"], answers


def hinted_blocks(folder, binary):
    """Two killed nodes. The first keeps a reading block as a hint for the second."""
    first, second = nodes = pair_nodes(folder, binary=binary)
    with fixed_network(), first, second:
        form_ring(*nodes)
        first.connect().execute(pair_schema()[0])
        first.write_lines(None, "pair", workload.boiler_lines(0), consistency="all")
        second.kill()
        until("the second node is down", lambda: not all_up(first, 2))
        first.write_lines(None, "pair", workload.boiler_lines(1))
        start = first.connect().execute("SELECT id FROM system_schema.tables WHERE keyspace_name = 'pair'").one()[0].bytes + b"\0\0\1"
        until("the block is on disk", lambda: any(start in path.read_bytes() for path in first.data.glob("hints/*/*")))
        answers = {"rows": rows_of(first.connect(), ["pair"])}
    return [node.name for node in nodes], answers


def setup_node(folder, **options):
    node = Node(folder, "data", "--setup", "setup.toml", "--auto-snapshot-hours", 0, **options)
    node.flags += ["--admin-password-file", node.use_admin_login()]
    return node


def setup_file(folder, binary):
    """One killed node that has applied a setup file. Since then, a person has changed its tile, revoked a token, and added a rule, a chart and a display link."""
    (folder / "setup.toml").write_text(workload.SETUP + workload.SETUP_RULE)
    with setup_node(folder, binary=binary) as node:
        answers = {name: done(node.run("setup", "token")).out.strip() for name in ("kept", "revoked")}
        for name, secret in answers.items():
            write_secret(folder / f"secrets/{name}.token", secret)
        node.start()
        until("the setup is applied", lambda: node.json("mqtt")["rules"])
        token = answers["admin"] = node.json("token", "create", "admin", "--role", "admin")["token"]
        node.connect().execute("INSERT INTO cold.rooms (room, time, value) VALUES ('freezer', 1790000000000, -18.5)")
        node.admin("token", "revoke", "revoked")
        node.admin("mqtt", "add", "hand/{room}", "--table", "cold.rooms")
        for tile in ({"name": "freezer", "label": "By hand", "change": True},
                     {"name": "rooms", "kind": "chart", "keyspace": "cold", "table": "rooms", "columns": ["value"], "group_by": "room",
                      "aggregate": "max", "range_seconds": 7200, "window_seconds": 600, "time_zone": "Europe/Berlin"}):
            answers["tiles"] = node.http("/api/v1/overview/tiles", json.dumps(tile), token)["tiles"]
        answers["display"] = node.http("/api/v1/overview/links", '{"name": "hall"}', token)["token"]
        (folder / "export.toml").write_text(node.admin("setup", "export"))
    return ["data", "setup.toml", "export.toml", "secrets"], answers


def mqtt_sources(folder, binary):
    """One killed node with a source that has a login and a client ID of the node's choice, and a paused source."""
    write_secret(folder / "broker.password", "of a fixture")
    source = ["--url", "mqtt://{}:{}".format(*BROKER), "--protocol", "3.1.1"]
    with fixed_network(), Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        session = node.start().connect()
        node.admin("mqtt", "add", "plant/{sensor}", "--table", "plant.live")
        node.admin("mqtt", "source", "add", "spare", *source, "--client-id", "chosen")
        node.admin("mqtt", "source", "pause", "spare")
        with broker("plant/boiler", '{"time": 1790000000, "value": 70.5}') as logins:
            node.admin("mqtt", "source", "add", "plant", *source, "--broker-user", "ringlet", "--broker-password-file", "broker.password")
            until("the message is stored", lambda: node.json("mqtt", "source")["sources"][0]["stored"])
            answers = {"login": logins[-1], "rows": rows_of(session, ["plant"])}
            node.kill()
    assert answers["login"]["password"] == "of a fixture" and not answers["login"]["clean"], answers
    return ["data"], answers


def url_uplinks(folder, binary):
    """One killed node whose two uplinks have posted the points 0 to 9. The points 10 to 29 wait in sstables and in the commit log."""
    def write(first):
        node.write_lines(None, "plant", [f"boiler,unit=a step={step}i {workload.EPOCH + step}" for step in range(first, first + 10)])

    url = "http://{}:{}".format(*ALERT_RECEIVER)
    write_secret(folder / "authorization", "Token of a fixture")
    with fixed_network(), Node(folder, "data", "--auto-snapshot-hours", 0, binary=binary) as node:
        node.start().write_lines(None, "plant", [f"boiler,unit=a step=-1i {workload.EPOCH - 1}"])
        with alert_receiver():
            node.admin("uplink", "add", "feed", "--to", f"{url}/feed", "--format", "json", "--table", "plant.boiler", "--gather", "2s")
            node.admin("uplink", "add", "influx", "--to", f"{url}/write?db=plant", "--format", "line-protocol", "--table", "plant.*",
                       "--to-authorization-file", "authorization")
            write(0)
            until("the first points have arrived", lambda: [each["sent_rows"] for each in node.json("uplink")["uplinks"]] == [10, 10])
        write(10)
        node.admin("flush")
        write(20)
    return ["data"], {}


def listed_nodes(folder, **options):
    write_secret(folder / "ring.secret", "bm90IGEgc2VjcmV0OiB0aGUgcmluZyBvZiBhIGZpeHR1cmU=")
    flags = ("--members", ",".join(f"{FIXED_NETWORK}.{n}" for n in (1, 2, 3)), "--ring-secret-file", "ring.secret")
    return [Node(folder, f"node{n}", *flags, number=n, shards=1, **options) for n in (1, 2, 3)]


def start_ring(nodes):
    for node in nodes:
        node.launch()
    for node in nodes:
        until(f"{node.name} sees the others", lambda node=node: node.serves() and all_up(node, len(nodes)))


def member_list(folder, binary):
    """Three killed nodes that have formed their ring from a member list and a secret."""
    first, second, third = nodes = listed_nodes(folder, binary=binary)
    with fixed_network(), first, second, third:
        start_ring(nodes)
        until("all three vote", lambda: first.admin("ring").count(" yes ") == 3)
        session = first.connect(level=ConsistencyLevel.ALL)
        workload.execute(session, [*pair_schema(3), *pair_rows(range(20), "on all nodes")])
        answers = {"rows": rows_of(session, ["pair"])}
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


SCENES = [stopped, killed, killed_after_flush, services, ring, sensors, ring_uplink, witness, recovered,
          alerts, fleet, policies, devices, reading_blocks, hinted_blocks, setup_file, mqtt_sources, url_uplinks, member_list]


def scenes_of(release):
    """A release plays the scenes whose features it has. Only 49c4b78 needs `tiny`, because core/legacy reads no other release."""
    return {"49c4b78": [*SCENES[:3], tiny], "c8fff28": SCENES[:5], "f9065c6": SCENES[:9], "d7b394f": SCENES[:15]}.get(release, SCENES)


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
