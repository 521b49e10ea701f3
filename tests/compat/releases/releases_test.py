"""Opens every fixture of every release with the binary under test, and compares its answers with those that the release gave."""

import json
import shutil
import ssl
import struct
import time
import urllib.error

import damage_test  # noqa: F401
from answers import until
from cassandra import ConsistencyLevel, Unauthorized
from cassandra.cluster import NoHostAvailable
from free_port import free_port
from nodes import Node, fixed_network, publish
from record import OFFSITE, SNAPSHOT, UPLINK_TARGET, all_up, pair_nodes, scenes_of, witness_node
from recorded import checksum, compare, difference, releases, unpack
from suite import Folder, done, refused, run_all, test


def for_each_release(scene):
    """Makes a test of `check(folder, answers)` for each release that has this scene."""
    def register(check):
        for release in releases():
            if scene not in [each.__name__ for each in scenes_of(release)]:
                continue

            def run(release=release):
                with Folder() as folder:
                    check(folder, unpack(release, scene, folder))

            run.__name__, run.__doc__ = f"{check.__name__}:{scene}:{release}", f"{release}, {scene}: {check.__doc__}"
            test(run)
        return check
    return register


def findings(node):
    return json.loads(node.ask("status", "--json").out)["health"]["findings"]


@for_each_release("stopped")
@for_each_release("killed")
@for_each_release("killed_after_flush")
def rows(folder, answers):
    """Rows, write times and TTLs are the same at the first start, and after a compaction and a restart with another number of shards."""
    with Node(folder) as node:
        session = node.start().connect()
        compare(session, answers["rows"])
        node.admin("verify")
        assert not (node.data / "quarantine").exists(), node.output()
        assert "clock_behind" not in str(findings(node)), findings(node)
        node.admin("flush")
        node.admin("compact")
        node.stop()
    with Node(folder, shards=1) as node:
        compare(node.start().connect(), answers["rows"])


@for_each_release("killed")
def writes(folder, _):
    """New writes build on old rows: they win over them, counters go on, a dropped column stays empty, and `cdc = true` has its change log."""
    with Node(folder) as node:
        session = node.start().connect()
        session.execute("UPDATE plant.counts SET hits = hits + 1 WHERE p = 0 AND c = 0")
        assert session.execute("SELECT hits FROM plant.counts WHERE p = 0 AND c = 0").one() == (-98,)
        session.execute("UPDATE plant.collections SET l = l + ['newest'] WHERE id = 1")
        assert session.execute("SELECT l FROM plant.collections WHERE id = 1").one() == (["a", "b", "c", "last", "newest"],)
        assert session.execute("UPDATE plant.readings SET note = 'new' WHERE sensor = 4 AND at = 4 IF note = 'conditional'").one()[0]
        for statement in ("ADD gone text", "DROP again", "ADD again text"):
            session.execute(f"ALTER TABLE plant.altered {statement}")
        assert set(session.execute("SELECT gone, again FROM plant.altered")) == {(None, None)}
        session.execute("INSERT INTO plant.\"Options\" (\"Id\", \"a b\") VALUES (3, 'new')")
        assert (3, "new") in list(session.execute('SELECT "Id", "a b" FROM plant."Options_cdc_log"'))


@for_each_release("killed_after_flush")
def joined(folder, answers):
    """The upgraded node becomes a ring of two, and the new node gets its schema and its share of the rows."""
    with fixed_network(), Node(folder, number=1) as first, Node(folder, "second", number=2) as second:
        second.start("--join", first.address, "--token", first.start().admin("invite").strip())
        until("the node has joined", lambda: all_up(first, 2) and all_up(second, 2))
        compare(second.connect(), [answer for answer in answers["rows"] if "host_id" not in answer["query"]])


@for_each_release("stopped")
def telemetry(folder, _):
    """The node goes on recording into the telemetry tables that the release made."""
    with Node(folder, telemetry=True) as node:
        begun = time.time()
        session = node.start().connect()
        until("there is a new reading", lambda: any(row[0] > begun * 1e6 for row in session.execute("SELECT writetime(value) FROM telemetry.latest")))


@for_each_release("stopped")
def restore_in_place(folder, answers):
    """In its own directory the snapshot restores, and the backups go on without a gap."""
    with Node(folder, "data", "--incremental-backups", "on") as node:
        session = node.start().connect()
        session.execute("INSERT INTO plant.emptied (id, v) VALUES (8, 'after the upgrade')")
        node.admin("backup", "flush")
        with Node(folder, "other") as other:
            other.start()
            for part in ("snapshots", "backups"):
                shutil.copytree(node.data / part, other.data / part, dirs_exist_ok=True)
            other.admin("restore", SNAPSHOT, "--with-backups")
            assert sorted(other.connect().execute("SELECT id FROM plant.emptied")) == [(7,), (8,)]
        for keyspace in ("plant", "volatile"):
            session.execute(f"DROP KEYSPACE {keyspace}")
        node.admin("restore", SNAPSHOT, "plant")
        node.admin("restore", SNAPSHOT, "volatile")
        compare(session, answers["snapshot"])


@for_each_release("stopped")
def converted_files(folder, _):
    """After the first start no sstable is of 49c4b78, in snapshots and backups neither, and hard links are still hard links."""
    def linked_names():
        names = {}
        for path in [*node.data.glob("snapshots/*/*/*.sst"), *node.data.glob("backups/*/*/*.sst")]:
            names.setdefault(path.stat().st_ino, set()).add(path)
        return {frozenset(paths) for paths in names.values()}

    with Node(folder, "data", "--incremental-backups", "off") as node:
        before = linked_names()
        node.start().stop()
        assert linked_names() == before and max(map(len, before)) > 1
        assert {path.read_bytes()[-16] for path in node.data.rglob("*.sst")} == {3, 4}  # 4 marks the file with the large row


@for_each_release("stopped")
def restore_elsewhere(folder, answers):
    """Copied into a running new node, the snapshot restores to what the release restored, alone and with its backups."""
    for name, flags in (("snapshot", []), ("backups", ["--with-backups"])):
        with Node(folder, name) as node:
            node.start()
            for part in ("snapshots", "backups"):
                shutil.copytree(folder / "data" / part, node.data / part, dirs_exist_ok=True)
            node.admin("restore", SNAPSHOT, *flags)
            compare(node.connect(), answers[name])
            node.admin("verify")


@for_each_release("stopped")
def lake_export(folder, answers):
    """The snapshot is exported to a data lake without a node."""
    done(Node(folder).run("lake", "export", f"data/snapshots/{SNAPSHOT}", "--out", "lake", "--format", "json"))
    exported = [json.loads(line) for path in folder.glob("lake/plant.readings/**/part*") for line in path.read_text().splitlines()]
    recorded = next(answer for answer in answers["snapshot"] if answer["query"].endswith('"readings"'))
    assert recorded["query"].startswith('SELECT "at", "note", writetime("note"), ttl("note"), "sensor"')
    assert sorted((row["at"], row["note"], row["sensor"]) for row in exported) == sorted((row[0], row[1], row[4]) for row in recorded["rows"])


@for_each_release("stopped")
def sstable_export(folder, _):
    """The snapshot is exported as Cassandra's sstables without a node."""
    said = done(Node(folder).run("sstable", "export", f"data/snapshots/{SNAPSHOT}", "--table", "plant.readings", "--out", "files")).out
    assert "500 rows" in said and list(folder.glob("files/plant/readings/*-Data.db")), said


@for_each_release("stopped")
def inspect(folder, _):
    """`inspect` finds no damage in any kind of file, and changes nothing."""
    node = Node(folder)
    patterns = ["metadata.db", "schema.log", "commitlog/*.log", "sstables/*/*.sst", "snapshots/*/manifest", "backups/*/log"]
    for pattern in patterns:
        paths = sorted(node.data.glob(pattern))[:8]
        assert paths, pattern
        for path in paths:
            before = path.read_bytes()
            facts = json.loads(done(node.run("inspect", path, "--json")).out)
            assert facts["damage"] == [] and facts.get("file_bytes", len(before)) == len(before) and path.read_bytes() == before, facts


def refuses(error, action):
    try:
        action()
    except error:
        return True
    return False


@for_each_release("services")
def roles_and_certificates(folder, answers):
    """Roles log in with their passwords and keep their permissions; a client that trusted the node's authority still does."""
    with fixed_network(), Node(folder) as node:
        node.start()
        trust = ssl.create_default_context(cadata=answers["authority"])
        session = node.connect("reader", "may only read", ssl_context=trust, ssl_options={"server_hostname": node.address})
        assert session.execute("SELECT count(*) FROM site.devices").one() == (29,)
        assert refuses(Unauthorized, lambda: session.execute("SELECT * FROM site.orders"))
        assert refuses(NoHostAvailable, lambda: node.connect("reader", "another password"))


@for_each_release("services")
def services(folder, answers):
    """Indexes and the change log answer as before, the uplink's backlog arrives, the roll-up goes on, and the data set rolls back."""
    with fixed_network(), Node(folder) as node, Node(folder, "target", number=UPLINK_TARGET) as target:
        there = target.start().connect()
        for statement in answers["target schema"]:
            there.execute(statement)
        node.use_admin_login()
        session = node.start().connect()
        compare(session, answers["rows"])
        compare(session, answers["changes"])
        until("the backlog has arrived", lambda: not any(difference(there, answer) for answer in answers["uplink"]))
        session.execute("INSERT INTO site.power (id, at, watts) VALUES (1, 1, 1000)")
        node.stop()  # the roll-up makes a pass at the start, and otherwise only once a minute
        session = node.start().connect()
        until("the late row is rolled up", lambda: session.execute("SELECT samples, watts_max FROM site.power_60s WHERE id = 1 AND at = 0").one() == (7, 1000))
        node.admin("dataset", "rollback", "site.prices")
        compare(session, answers["first data set"])


def make_hints_recent(path):
    """Hints are dropped after three hours, so each record gets the present time (core/storage/metadata/record_log.h). Its mutation stays as it is."""
    content, at = bytearray(path.read_bytes()), 16
    while at + 24 <= len(content):
        struct.pack_into("<Q", content, at + 16, int(time.time() * 1e6))
        struct.pack_into("<I", content, at, checksum(content[at + 4:at + 24], at))
        at += 24 + struct.unpack_from("<I", content, at + 8)[0]
    path.write_bytes(content)


def start_ring(nodes):
    for node in nodes:
        node.launch()
    for node in nodes:
        until(f"{node.name} sees the others", lambda node=node: node.serves() and all_up(node, len(nodes)))


@for_each_release("ring")
def ring(folder, answers):
    """The ring forms, hints reach the node that was down, and conditional writes, counters and schema changes go on."""
    hints = list(folder.glob("node*/hints/*/[0-9]*"))
    assert hints
    for path in hints:
        make_hints_recent(path)
    first, second, third = nodes = [Node(folder, f"node{n}", number=n, shards=1) for n in (1, 2, 3)]
    with fixed_network(), first, second, third:
        start_ring(nodes)
        until("the hints are gone", lambda: not any(path.exists() for path in hints))
        compare(third.connect(), answers["hinted"])  # at ONE the node reads its own copy, and repairs nothing
        session = third.connect(level=ConsistencyLevel.QUORUM)
        until("the third node has the new table", lambda: session.execute("SELECT * FROM system_schema.tables WHERE keyspace_name = 'ring' "
                                                                          "AND table_name = 'later'").one())
        compare(session, answers["rows"])
        assert session.execute("UPDATE ring.locks SET owner = 'third' WHERE name = 'lock 1' IF owner = 'first'").one() == (False, "second")
        assert session.execute("UPDATE ring.locks SET owner = 'third' WHERE name = 'lock 1' IF owner = 'second'").one() == (True,)
        session.execute("UPDATE ring.counts SET n = n + 100 WHERE id = 0")
        assert session.execute("SELECT n FROM ring.counts WHERE id = 0").one() == (118,)
        session.execute("ALTER TABLE ring.locks ADD since timestamp")


@for_each_release("sensors")
def column_blocks_and_retention(folder, answers):
    """Column blocks and Zstandard give the same rows, also after a compaction, and retention keeps its limits and its horizon."""
    with Node(folder) as node:
        node.use_admin_login()
        session = node.start().connect()
        compare(session, answers["rows"])
        assert "retention = {'max_age': '36500d', 'max_bytes': '1G'}" in session.execute("DESCRIBE TABLE farm.recent").one()[-1]
        session.execute(f"INSERT INTO farm.recent (id, v) VALUES (0, 'again') USING TIMESTAMP {answers['below the horizon']}")
        for command in ("flush", "compact", "verify"):
            node.admin(command)
        compare(session, answers["rows"])


def check_tokens_and_rules(node, mqtt_port, answers):
    for rule, recorded in zip(node.json("mqtt")["rules"], answers["rules"], strict=True):
        assert rule.items() >= {**recorded, "stored": 0}.items(), rule  # the counts start again with the node
    session = node.connect()
    line = "weather,height=2,mast=north\\ field wind=99 1"  # replaces a point of the old series
    assert refuses(urllib.error.HTTPError, lambda: node.write_lines(answers["revoked"], "farm", [line]))
    before = session.execute("SELECT count(*) FROM farm.weather").one()[0]
    node.write_lines(answers["token"], "farm", [line])
    assert session.execute("SELECT count(*), max(wind) FROM farm.weather").one() == (before, 99)
    publish(mqtt_port, answers["token"], "farm/south/climate", '{"at": 7, "humidity": 1.5}')
    assert list(session.execute("SELECT toUnixTimestamp(time), humidity FROM farm.climate WHERE barn = 'south'")) == [(7000, 1.5)]


@for_each_release("sensors")
def ingest_and_rollup(folder, answers):
    """API tokens and MQTT rules work as before, a revoked token stays revoked, and the roll-up adds a late row to an old window."""
    mqtt_port = free_port()
    with Node(folder, "data", "--mqtt-port", mqtt_port) as node:
        node.use_admin_login()
        check_tokens_and_rules(node.start(), mqtt_port, answers)
        session = node.connect()
        session.execute("INSERT INTO farm.meters (id, at, pulses) VALUES (0, 1, 1000000)")
        window = "SELECT samples, pulses_sum FROM farm.meters_2s WHERE id = 0 AND at = 0"
        until("the late row is rolled up", lambda: session.execute(window).one() == (3, 1000001))


@for_each_release("sensors")
def remote_backup(folder, answers):
    """The schedule is kept, a new backup goes beside the old one, and the old one restores rows, tokens and MQTT rules on a new node."""
    key = ("--key-file", "backup.key")
    with Node(folder) as node:
        node.use_admin_login()
        [schedule] = node.start().json("backup")["remote"]["schedules"]
        assert (schedule["destination"], schedule["every_seconds"], schedule["keep"]) == (OFFSITE, 86400, 3), schedule
        until("no scheduled backup is in the way", lambda: node.ask("snapshot", "--name", "new", "--to", OFFSITE, *key).code == 0)
    mqtt_port = free_port()
    with Node(folder, "other", "--mqtt-port", mqtt_port) as node:
        node.start("--admin-password-file", node.use_admin_login())
        for name in (SNAPSHOT, "new"):
            node.admin("backup", "verify", name, "--from", OFFSITE, *key)
        node.admin("restore", SNAPSHOT, "--from", OFFSITE, *key)
        compare(node.connect(), answers["backup"])
        check_tokens_and_rules(node, mqtt_port, answers)


@for_each_release("ring_uplink")
def ring_uplink(folder, answers):
    """The ring's uplink keeps its settings, and its backlog arrives without a loss."""
    first, second = nodes = pair_nodes(folder)
    with fixed_network(), first, second, Node(folder, "target", number=UPLINK_TARGET, shards=1) as target:
        there = target.start().connect()
        assert difference(there, answers["rows"][0]), "the target has all rows already"
        start_ring(nodes)
        until("the backlog has arrived", lambda: not difference(there, answers["rows"][0]))
        [uplink] = second.json("uplink")["uplinks"]
        assert (uplink["scope"], uplink["keep_seconds"], uplink["lost_rows"]) == ("ring", 5 * 86400, 0), uplink


@for_each_release("witness")
def witness(folder, answers):
    """The stale node serves no quorum with the witness alone, and catches up when the current node is back."""
    first, second, third = [*pair_nodes(folder), witness_node(folder)]
    with fixed_network(), first, second, third:
        for node in (third, second):
            node.start()
        refused(second.run("cql", second.address, "-e", "CONSISTENCY QUORUM; SELECT * FROM pair.t"), "QUORUM")
        first.start()
        until("both data nodes are current", lambda: all_up(first, 3) and all_up(second, 3))
        compare(second.connect(), answers["rows"])  # at ONE the node reads its own copy
        session = second.connect(level=ConsistencyLevel.QUORUM)
        assert session.execute("UPDATE pair.t SET v = 'new' WHERE id = 1 IF v = 'conditional'").one() == (True,)


@for_each_release("recovered")
def recovered(folder, answers):
    """The survivor has its rows and changes the schema alone, and the lost node is turned away."""
    lost, survivor = pair_nodes(folder)
    with fixed_network(), lost, survivor:
        session = survivor.start().connect()
        compare(session, answers["rows"])
        session.execute("ALTER TABLE pair.t ADD later int")
        lost.launch()
        until("the lost node learns of the recovery", lambda: "recovered without it" in lost.output())
        assert all_up(survivor, 1)


if __name__ == "__main__":
    run_all()
