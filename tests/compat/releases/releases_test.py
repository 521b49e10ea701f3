"""Opens every fixture of every release with the binary under test, and compares its answers with those that the release gave."""

import json
import re
import shutil
import ssl
import struct
import time
import urllib.error

import workload
from answers import until
from broker import broker
from cassandra import ConsistencyLevel, Unauthorized
from cassandra.cluster import NoHostAvailable
from each_release import for_each_release
from free_port import free_port
from nodes import Node, alert_receiver, fixed_network, publish
from record import OFFSITE, SNAPSHOT, UPLINK_TARGET, all_up, by_name, fleet_nodes, listed_nodes, pair_nodes, setup_node, start_ring, witness_node
from recorded import checksum, compare, difference
from suite import refused, run_all


def findings(node):
    return json.loads(node.ask("status", "--json").out)["health"]["findings"]


@for_each_release("stopped")
@for_each_release("killed")
@for_each_release("killed_after_flush")
def rows(folder, answers):
    """Rows, write times and TTLs are the same at the first start, and `verify` finds no damage."""
    with Node(folder) as node:
        session = node.start().connect()
        compare(session, answers["rows"])
        node.admin("verify")
        assert not (node.data / "quarantine").exists(), node.output()
        assert "clock_behind" not in str(findings(node)), findings(node)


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


def assert_kept(items, recorded, *changing):
    """The items have the recorded fields, except those that change by themselves. A later release may add fields."""
    for item, before in zip(items, recorded, strict=True):
        assert item.items() >= {name: value for name, value in before.items() if name not in changing}.items(), (item, before)


@for_each_release("alerts")
def alerts(folder, answers):
    """Rules, states and history are kept, waiting changes are delivered under their keys, nothing fires again, and an old alert resolves."""
    def bodies(path):
        return [body for at, _, body in requests if at == path]

    def delivered():
        return {change["key"]: (change["tags"]["sensor"], change["state"]) for body in bodies("/ops") for change in json.loads(body)["changes"]}

    with fixed_network(), alert_receiver() as requests, Node(folder) as node:
        node.start()
        waiting = {change["key"]: (change["tags"]["sensor"], change["state"]) for change in answers["history"]
                   if change["rule"] == "hot" and change["tags"]["sensor"] != "delivered"}
        until("the waiting changes have arrived", lambda: len(delivered()) >= 3)
        assert delivered() == waiting, delivered()
        assert {login for path, login, _ in requests if path == "/ops"} == {"Bearer of a fixture"}
        until("Alertmanager has the silent sensor", lambda: "gate" in "".join(bodies("/api/v2/alerts")))
        listed = node.json("alert")
        assert_kept(listed["rules"], answers["rules"], "evaluated_ms", "series", "pending")
        assert_kept(listed["firing"], answers["firing"])
        assert_kept(listed["destinations"], answers["destinations"], "waiting", "delivered", "attempts")
        assert_kept(node.json("alert", "history")["history"], answers["history"])

        assert not bodies("/phone") and by_name(listed["destinations"])["phone"]["waiting"] == 4
        node.admin("alert", "resume", "phone")
        until("the paused destination has its changes", lambda: all(sensor in "".join(bodies("/phone")) for sensor in ("delivered", "waiting", "spike")))

        node.write_lines(None, "plant", ["boiler,sensor=waiting temp=87", "boiler,sensor=delivered temp=80", "boiler,sensor=calm temp=99"])
        until("the new changes have arrived", lambda: len(delivered()) >= 5)
        assert sorted(delivered().values()) == sorted([*waiting.values(), ("delivered", "resolved"), ("calm", "firing")]), delivered()


@for_each_release("fleet")
def fleet(folder, answers):
    """The hub keeps its sites and its rollout, the backlog arrives with a new column and a new table, and the revoked site stays out."""
    hub, north, south, stolen = fleet_nodes(folder)
    with fixed_network(), hub, north, south, stolen:
        there = hub.start().connect()
        compare(there, answers["hub"])
        assert_kept(hub.json("rollout")["rollouts"], answers["rollouts"])
        sites = by_name(hub.json("site")["sites"])
        assert len(sites) == len(answers["sites"]) and sites["stolen"]["state"] == "revoked", sites
        assert_kept([sites[site["name"]] for site in answers["sites"]], answers["sites"], "state", "level", "month_bytes", "last_contact_ms")

        compare(north.start().connect(), answers["north"])
        assert not north.json("rollout", "status")["allowed"]
        for table in ("plant.boiler", "plant.pump"):
            until(f"the backlog of {table} has arrived", lambda table=table: north.run(
                "compare", table, "--host", north.address, "--site", "north", "--with", hub.address, "--with-user", "admin",
                "--with-password-file", hub.use_admin_login()).code == 0)
        south.start().write_lines(None, "plant", ['boiler,unit=0 temp="hot" 2'])
        until("the text is in its own column", lambda: ("south", "hot") in list(there.execute('SELECT site, "temp::text" FROM plant.boiler')))
        refused(stolen.start().ask("hub", "report"), "revoked")
        for site in (north, south):
            site.admin("hub", "report")
        listed = hub.json("site")
        assert not listed["needs_review"], listed
        for site in map(by_name(listed["sites"]).get, ("north", "south")):
            assert site["state"] not in ("cloned", "silent") and site["lost_rows"] == 0, site


def compare_influxql(node, database, answers):
    for query, recorded in answers["influxql"].items():
        answer = node.influxql(database, query)
        assert answer and answer == recorded, (query, answer)


@for_each_release("policies")
def policies(folder, answers):
    """Retention policies and buckets keep their names, durations and rows, a write finds its policy, and a policy can be changed."""
    with Node(folder) as node:
        session = node.start().connect()
        compare(session, answers["rows"])
        compare_influxql(node, "My-Farm", answers)
        assert_kept(node.http("/api/v2/buckets")["buckets"], answers["buckets"])
        assert "retention = {'max_age': '36500d', 'max_bytes': '1G'}" in session.execute("DESCRIBE KEYSPACE barn").one()[-1]
        node.write_lines(None, "My-Farm", [f"Air.Temp,room=a v=9 {workload.EPOCH + 9}"], rp="long-term")
        for policy, values in (("raw", [0, 0]), ("long-term", [1, 1, 9])):
            assert [row[1] for row in node.influxql("My-Farm", f'SELECT v FROM "{policy}"."Air.Temp"')[0]["values"]] == values
        node.influxql("My-Farm", 'ALTER RETENTION POLICY "long-term" ON "My-Farm" DURATION 35000d')
        assert ["long-term", "840000h0m0s"] in [row[:2] for row in node.influxql("My-Farm", "SHOW RETENTION POLICIES")[0]["values"]]


@for_each_release("devices")
def devices(folder, answers):
    """The MQTT port opens, the rule flattens and keeps its time zone, the device token can only write, and the rejected line is listed."""
    with fixed_network(), Node(folder, number=1, shards=1) as node:
        node.use_admin_login()
        assert_kept(node.start().http("/api/v1/rejections", token=answers["full"])["rejections"], [answers["rejection"]])
        assert refuses(urllib.error.HTTPError, lambda: node.http("/api/v1/rejections", token=answers["device"]))
        until("the port is open", lambda: node.json("mqtt")["port"] == 1883)
        publish(1883, answers["device"], "tele/lamp", '{"time": "2026-07-01T02:00:00", "energy": {"watts": 40}}', node.address)
        assert list(node.connect().execute("SELECT plug, toUnixTimestamp(time), energy_watts FROM home.plugs")) == [("lamp", 1782864000000, 40)]


@for_each_release("reading_blocks")
def reading_blocks(folder, answers):
    """The commit log's reading blocks are replayed with the same and with another number of shards, survive a kill and a compaction, and take new rows."""
    shutil.copytree(folder / "data", folder / "copy")
    for name, shards in (("data", 2), ("copy", 1)):
        with Node(folder, name, shards=shards) as node:
            compare(node.start().connect(), answers["rows"])
            compare_influxql(node, "plant", answers)
            node.kill()
            session = node.start().connect()
            for command in ("flush", "compact", "verify"):
                node.admin(command)
            compare(session, answers["rows"])
            node.write_lines(None, "plant", workload.boiler_lines(2) + workload.boiler_lines(3))  # the first 40 rows exist
            assert session.execute("SELECT count(*) FROM plant.boiler").one() == (len(answers["rows"][0]["rows"]) + 40,)


@for_each_release("hinted_blocks")
def hinted_blocks(folder, answers):
    """A hint that holds a reading block reaches the node that was down."""
    [hints] = folder.glob("node1/hints/*/[0-9]*")
    make_hints_recent(hints)
    first, second = nodes = pair_nodes(folder)
    with fixed_network(), first, second:
        start_ring(nodes)
        until("the hints are gone", lambda: not hints.exists())
        first.kill()
        compare(second.connect(), answers["rows"])


@for_each_release("setup_file")
def setup_file(folder, answers):
    """The applied file undoes no change by hand, the old export changes nothing, and a new file prunes only its own rule and restores no revoked token."""
    def filters():
        return sorted(rule["filter"] for rule in node.json("mqtt")["rules"])

    with setup_node(folder) as node:
        node.start()
        assert not node.json("setup", "apply", "export.toml", "--dry-run")["changes"]
        assert filters() == ["cold/{room}", "hand/{room}"]
        (folder / "next.toml").write_text(workload.SETUP.replace("revision = 2", "revision = 1"))
        refused(node.ask("setup", "apply", "next.toml"), "revision")
        (folder / "next.toml").write_text(workload.SETUP.replace("revision = 2", "revision = 3"))
        node.admin("setup", "apply", "next.toml", "--prune")
        assert filters() == ["hand/{room}"]
        assert node.http("/api/v1/overview/tiles", token=answers["kept"])["tiles"][0]["label"] == "Freezer 1"
        assert refuses(urllib.error.HTTPError, lambda: node.http("/api/v1/overview/tiles", token=answers["revoked"]))


@for_each_release("setup_file")
def tiles(folder, answers):
    """Tiles keep their settings, and the display link shows the latest value."""
    def lines():
        return node.http("/api/v1/overview/display", json.dumps({"token": answers["display"]}))["tiles"][0]["lines"]

    with setup_node(folder) as node:
        node.start()
        until("the value has been read", lambda: [line["value"] for line in lines()] == [-18.5])
        assert_kept(node.http("/api/v1/overview/tiles", token=answers["admin"])["tiles"], answers["tiles"])


@for_each_release("mqtt_sources")
def mqtt_sources(folder, answers):
    """The source resumes its session with the same client ID and login and stores a message, and the paused source waits until it is resumed."""
    with fixed_network(), Node(folder) as node:
        session = node.start().connect()
        compare(session, answers["rows"])
        with broker("plant/pump", '{"time": 1790000060, "value": 3.5}') as logins:
            until("the message is stored", lambda: list(session.execute("SELECT value FROM plant.live WHERE sensor = 'pump'")) == [(3.5,)])
            assert all(login == answers["login"] for login in logins), logins
            node.admin("mqtt", "source", "resume", "spare")
            until("the other source has connected", lambda: {"clean": False, "client_id": "chosen"} in logins)


@for_each_release("url_uplinks")
def url_uplinks(folder, _):
    """Both uplinks post their backlog in their own format, with their authorization, and lose no row."""
    def posted(path):
        return "".join(body for at, _, body in requests if at.startswith(path))

    waiting = set(range(10, 30))
    with fixed_network(), alert_receiver() as requests, Node(folder) as node:
        node.start()
        until("the lines have arrived", lambda: set(map(int, re.findall(r"^boiler,unit=a step=(\d+)i ", posted("/write?db=plant"), re.MULTILINE))) >= waiting)
        until("the feed has arrived", lambda: {json.loads(line).get("values", {}).get("step") for line in posted("/feed").splitlines()} >= waiting)
        assert {login for path, login, _ in requests if path.startswith("/write")} == {"Token of a fixture"}
        assert [each["lost_rows"] for each in node.json("uplink")["uplinks"]] == [0, 0]


@for_each_release("member_list")
def member_list(folder, answers):
    """The ring starts with its rows, and its secret lets a member that returns empty replace itself and fetch them."""
    first, second, third = nodes = listed_nodes(folder)
    with fixed_network(), first, second, third:
        start_ring(nodes)
        compare(second.connect(level=ConsistencyLevel.ALL), answers["rows"])
        third.kill()
        shutil.rmtree(third.data)
        third.launch()
        until("the member has replaced itself", lambda: third.serves() and all_up(third, 3) and all_up(first, 3))
        compare(third.connect(), answers["rows"])  # at ONE the node reads its own copy


if __name__ == "__main__":
    run_all()
