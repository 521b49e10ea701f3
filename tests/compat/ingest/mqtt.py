"""The MQTT listener: rules, payloads, acknowledgements, sessions and logins."""

import contextlib
import json
import socket
import subprocess
import time

import paho.mqtt.client as paho
from kit import ADMIN, PATIENCE, Bridge, Publisher, RawClient, Server, mqtt_head, mqtt_packet, mqtt_publish, mqtt_string, until
from line_protocol import KEYSPACE, count
from suite import Folder, Node, done, refused, ringlet, test

RULE = ("add", "plant/{site}/{sensor}", "--table", "plant.readings")
BAD_TOPIC, BAD_PAYLOAD, NOT_AUTHORIZED = 0x90, 0x99, 0x87


def mosquitto_pub(node, *options, stdin=None):
    return subprocess.run(["mosquitto_pub", "-h", node.host, "-p", *map(str, [node.mqtt_port, *options])], input=stdin,
                          capture_output=True, text=True, timeout=PATIENCE, check=False)


@test
def rules():
    """Rules are added, listed and removed without a listener too, and a rule that could store nothing is rejected."""
    with Folder() as folder, Node(folder / "data", "--peer-port", 0, "--telemetry", "off") as node:
        def mqtt(*words):
            return ringlet("mqtt", *words, "--http-port", node.http_port)

        assert "created the table" in done(mqtt(*RULE)).out
        listed = done(mqtt("list")).out
        assert "plant/{site}/{sensor}" in listed and "plant.readings" in listed and "--mqtt-port" in listed, listed
        refused(mqtt("add", "plant/+/{x}", "--table", "plant.other"), "already matches")
        refused(mqtt("add", "a/#/b", "--table", "plant.other"), "'#'")
        refused(mqtt("add", "a/{hall}", "--table", "plant.readings"), "no column 'hall'")
        refused(mqtt("add", "a/{site}", "--table", "plant.readings", "--format", "value"), "key column 'sensor'")
        refused(mqtt("add", "a/{time}", "--table", "plant.other"), "rename")
        refused(mqtt("add", "a", "--table", "system.local"), "system keyspace")
        assert mqtt("add", "a").code == 2 and mqtt("add", "a", "--table", "plant").code == 2
        done(mqtt("remove", RULE[1]))
        refused(mqtt("remove", RULE[1]), "no rule")
        assert json.loads(mqtt("--json").out)["rules"] == []


@test
def rejections_survive_a_restart():
    """One route lists rejected lines, messages and members, also after a restart."""
    with Server() as node:
        node.mqtt(*RULE)
        node.write(b'm v=1 1\n\nm v="x" 2\n' + b"\xff" * 200_000).has(400)
        with Publisher(node) as sensor:
            sensor.publish("plant/a/b", {"value": "high", "other": 1})
        before = node.request("GET", "/api/v1/rejections").json()
        member, long, line = before["rejections"]
        assert (member["protocol"], member["table"], member["skipped_members"]) == ("mqtt", "plant.readings", 1), member
        assert (line["protocol"], line["table"], line["line"], line["payload"]) == ("line", "plant.m", 3, 'm v="x" 2'), line
        assert "longer than" in long["reason"] and len(long["payload"]) == 256, long
        node.process.terminate()
        assert node.process.wait(PATIENCE) == 0
        node.start()
        assert node.mqtt("rejected")["messages"] == [member]
        assert node.request("GET", "/api/v1/rejections").json() == before


@test
def shared_syncs():
    """Messages that wait for a shared sync are stored by themselves, before a later acknowledgement, and at a shutdown."""
    with Server("--shared-syncs", "on") as node:
        node.mqtt(*RULE)
        with RawClient(node) as sensor:
            def send_singly():
                for _ in range(20):
                    sensor.send(mqtt_publish("plant/a/x", b"1", 0, 0) + b"\xc0\x00")
                    assert sensor.receive() == b"\xd0\x00"

            send_singly()
            until("QoS 0 is stored", lambda: count(node, "plant.readings") == 20)
            send_singly()
            sensor.send(mqtt_publish("plant/a/x", b"1", 1, 1))
            assert sensor.receive() == b"\x40\x02\x00\x01" and count(node, "plant.readings") == 41
            node.write("m v=1").has(204)
            send_singly()
            node.process.terminate()
            assert node.process.wait(PATIENCE) == 0
        node.start()
        assert count(node, "plant.readings") == 61 and count(node, "plant.m") == 1


@test
def with_mosquitto_pub():
    """mosquitto_pub publishes at each QoS in each version, and a burst without times loses no reading."""
    with Server("--shards", 2) as node:
        node.mqtt(*RULE)
        sent = [(version, qos) for version in ("31", "311", "5") for qos in range(3)]
        for version, qos in sent:
            assert mosquitto_pub(node, "-V", version, "-q", qos, "-t", f"plant/{version}/{qos}", "-m", "21.5").returncode == 0
        until("QoS 0 is stored", lambda: node.mqtt()["stored"] == len(sent))
        assert sorted(node.values("SELECT site, sensor, value FROM plant.readings")) == [(v, str(q), 21.5) for v, q in sent]

        node.rows("CREATE TABLE plant.coarse (sensor text, ts timestamp, reading int, PRIMARY KEY (sensor, ts))")
        node.mqtt("add", "coarse/{sensor}", "--table", "plant.coarse")
        assert mosquitto_pub(node, "-q", 1, "-t", "coarse/a", "-l", stdin="".join(f"{i}\n" for i in range(500))).returncode == 0
        assert node.values("SELECT reading FROM plant.coarse") == [(i,) for i in range(500)]


@test
def unset_device_clocks():
    """A rule warns once if it may have guessed a time's unit wrongly, and with a unit it keeps every reading of a clock that starts in 1970."""
    now, since_boot = int(time.time()), [seconds * 10**9 for seconds in (5, 60, 600, 5000)]
    doubtful = {"line": [f"m value=1 {ns}" for ns in since_boot], "json": [{"time": 5000, "value": 1}],
                "line_range": [f"m value=1 {since_boot[1]}"], "json_range": [{"time": since_boot[1], "value": 1}]}
    clear = {"current": [f"m value=1 {now}", {"time": now * 1000, "value": 1}, "1"],
             "old": [f"m value=1 {10**18}", {"time": 10**18, "value": 1}, {"time": "1970-01-01T00:00:05Z", "value": 1}],
             "malformed": [{"time": "noon", "value": 1}], "fixed": doubtful["line"]}
    with Server() as node, Publisher(node) as sensor:
        for topic, messages in (clear | doubtful).items():
            node.mqtt("add", topic, "--table", f"plant.of_{topic}", "--time-unit", "ns" if topic == "fixed" else "auto")
            for message in messages:
                sensor.publish(topic, message)
        until("the last rule warns", lambda: "the rule 'json_range'" in node.log())
        assert [line.split("'")[1] for line in node.log().splitlines() if "guessed the wrong unit" in line] == list(doubtful), node.log()
        assert node.values("SELECT toUnixTimestamp(time) FROM plant.of_fixed") == [(ns // 10**6,) for ns in since_boot]


@test
def payloads():
    """A payload is a value, a JSON object or line protocol, and the most specific rule decides its table."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        node.rows(KEYSPACE + """CREATE TABLE plant.own (site text, sensor int, ts timestamp, level int, tags frozen<list<text>>,
                                PRIMARY KEY (site, sensor, ts));
                                CREATE TABLE plant.frames (topic text, at timeuuid, frame blob, PRIMARY KEY (topic, at))""")
        node.mqtt(*RULE)
        node.mqtt("add", "plant/own/{site}", "--table", "plant.own")
        node.mqtt("add", "lenient/{site}", "--table", "plant.own", "--unknown-members", "ignore", "--time-member", "t", "--time-unit", "ms")
        node.mqtt("add", "frames/#", "--table", "plant.frames", "--format", "value")
        node.mqtt("add", "lines/{gateway}", "--keyspace", "plant")
        for topic, payload in [
                ("plant/a/x", {"time": 1700000001, "value": 1}),
                ("plant/a/x", {"time": 1700000002000, "value": 2, "battery": 0.5, "unit": None}),
                ("plant/a/x", {"time": 1700000003.25, "value": "3"}),
                ("plant/a/x", {"time": "2023-11-14T23:13:24.000007+01:00", "value": 4, "nested": {"a": [1]}}),
                ("plant/a/x", "any value=5 1700000005000000000\nany value=6i 1700000006"),
                ("plant/own/b", {"sensor": 7, "ts": 1700000000, "level": 3.0, "tags": ["x"]}),
                ("lenient/b", {"sensor": 8, "t": 5, "level": 4, "other": 1}),
                ("frames/a/b", b"\x00\xff {"),
                ("lines/g1", "cpu,core=0 idle=99 1700000000000000000")]:
            assert publisher.publish(topic, payload) == 0, node.mqtt("rejected")
        assert node.values("SELECT toUnixTimestamp(time), nanos, value, battery, nested FROM plant.readings") == [
            (1700000001000, 0, 1.0, None, None), (1700000002000, 0, 2.0, 0.5, None), (1700000003250, 0, 3.0, None, None),
            (1700000004000, 7000, 4.0, None, '{"a": [1]}'), (1700000005000, 0, 5.0, None, None), (1700000006000, 0, 6.0, None, None)]
        assert node.values("SELECT site, sensor, toUnixTimestamp(ts), level, tags FROM plant.own") == [
            ("b", 7, 1700000000000, 3, ["x"]), ("b", 8, 5, 4, None)]
        assert node.values("SELECT topic, frame FROM plant.frames") == [("frames/a/b", "0x00ff207b")]
        assert node.values("SELECT series, idle FROM plant.cpu") == [("core=0,gateway=g1", 99.0)]
        assert publisher.publish("plant/own/b", {"sensor": 7, "other": 1}) == BAD_PAYLOAD
        assert "has no column 'other'" in node.mqtt("rejected")["messages"][0]["reason"]


@test
def no_value_is_invented_or_merged():
    """An empty member is null, a long integer is exact or rejected, a time may have an exponent, and two series are two rows."""
    with Server("--shards", 2) as node, Publisher(node, paho.MQTTv5) as publisher:
        node.mqtt(*RULE, "--time-member", "ts")
        for payload in ['{"time": 1.7676144e9, "value": 20, "big": 18446744073709551615}',
                        '{"ts": 1767614401, "time": 86, "value": "", "big": 1}']:
            assert publisher.publish("plant/a/x", payload) == 0, node.mqtt("rejected")
        for payload in ['{"value": ""}', '{"value": "NaN"}', '{"value": "9007199254740993"}']:
            assert publisher.publish("plant/a/x", payload) == BAD_PAYLOAD, payload
        assert node.values("SELECT toUnixTimestamp(time), value, big FROM plant.readings") == [
            (1767614400000, 20.0, 2**64 - 1), (1767614401000, None, 1)]
        assert node.values("SELECT min(value), count(value) FROM plant.readings") == [(20.0, 1)]
        assert publisher.publish("plant/b/x", "m,room=a t=1\nm,room=b t=2") == 0
        assert node.values("SELECT room, t FROM plant.readings WHERE site = 'b' AND sensor = 'x'") == [("a", 1.0), ("b", 2.0)]


@test
def own_tables():
    """Topics that share a key overwrite nothing, bytes and sentences stay values, and a payload cannot override its topic."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        node.rows(KEYSPACE)
        for kind in ("int", "blob", "text"):
            node.rows(f"CREATE TABLE plant.of_{kind} (d text, ts timestamp, v {kind}, PRIMARY KEY (d, ts))")
            node.mqtt("add", kind + "/{d}/+", "--table", f"plant.of_{kind}")
        for i in range(199):
            publisher.client.publish(f"int/a/{i % 2}", str(i), 1)
        assert publisher.publish("int/a/1", "199") == 0
        assert node.values("SELECT v FROM plant.of_int") == [(i,) for i in range(200)]

        for topic, payload in [("blob/a/x", '{"a":1}'), ("blob/a/x", "error code=5"), ("text/a/x", "door state=open"),
                               ("text/a/x", 'm,d=b v="line"'), ("text/a/x", {"d": "b", "v": "json"}), ("text/a/x", 'm d="b",v="field"')]:
            assert publisher.publish(topic, payload) == 0, node.mqtt("rejected")
        assert node.values("SELECT blobAsText(v) FROM plant.of_blob") == [('{"a":1}',), ("error code=5",)]
        assert node.values("SELECT d, v FROM plant.of_text") == [("a", v) for v in ("door state=open", "line", "json", "field")]


@test
def rejected_messages():
    """A message that can never be stored is acknowledged, counted and shown with its reason, and blocks nothing."""
    with Server() as node, Publisher(node, client_id="old") as old, Publisher(node, paho.MQTTv5) as new:
        node.mqtt(*RULE)
        bad = [("plant/a/x", "warm", "has the type double"), ("plant/a/x", '{"value": ', "JSON"), ("plant/a/x", "", "empty"),
               ("plant/a/x", '{"time": "noon", "value": 1}', "the time 'noon'"), ("plant/a/x", "m value=1x", "'1x'"),
               ("elsewhere", "\x1b[2J1", "no rule matches"), ("plant/a/" + "x" * 2000, "1", "topic is longer"),
               ("plant/a/x", "1" * 300_000, "larger than 256"), ("plant/a/x", "1e400", "'1e400'"), ("plant/a/x", "NaN", "not a number")]
        for topic, payload, _ in bad:
            assert old.publish(topic, payload) == 0
        assert old.publish("plant/a/x", "1", qos=2) == 0 and old.publish("$SYS/state", "1") == 0
        rejected = node.mqtt("rejected")
        assert rejected["rejected"] == len(bad) == node.metric("ringlet_mqtt_rejected_messages_total")
        for message, (topic, payload, reason) in zip(reversed(rejected["messages"]), bad, strict=True):
            assert (message["client"], message["topic"], message["payload"]) == ("old", topic[:256], payload[:256]), message
            assert message["payload_bytes"] == len(payload) and reason in message["reason"], message
        shown = done(node.command("mqtt", "rejected")).out
        assert "no rule matches" in shown and "\x1b" not in shown
        assert new.publish("elsewhere", "1") == BAD_TOPIC and new.publish("plant/a/x", "warm") == BAD_PAYLOAD
        assert count(node, "plant.readings") == 1
        new.publish("plant/a/x", "2" * 263_000)
        assert node.mqtt("rejected")["messages"][0]["payload"] == "2" * 256
        for _ in range(100):
            new.client.publish("elsewhere", "1")
        new.publish("elsewhere", "1")
        assert len(node.mqtt("rejected")["messages"]) == 100


@test
def order_of_acknowledgements():
    """Acknowledgements keep the order of arrival across shards and rejections, and subscriptions are granted."""
    with Server("--shards", 2) as node, RawClient(node) as client:
        node.mqtt(*RULE)
        numbers = range(1, 3001)
        client.send(b"".join(mqtt_publish(f"plant/a/{i % 50}", b"1" if i % 7 else b"bad", 1, i) for i in numbers))
        assert [client.receive() for _ in numbers] == [b"\x40\x02" + i.to_bytes(2, "big") for i in numbers]
        client.send(mqtt_packet(0x82, b"\x00\x05" + mqtt_string("#") + b"\x01") + mqtt_packet(0xA2, b"\x00\x06" + mqtt_string("#")) + b"\xc0\x00")
        assert [client.receive() for _ in range(3)] == [b"\x90\x03\x00\x05\x00", b"\xb0\x02\x00\x06", b"\xd0\x00"]
        assert count(node, "plant.readings") == sum(1 for i in numbers if i % 7)


@test
def exactly_once():
    """A QoS 2 message that is repeated on a new connection is stored once, and that connection closes the first."""
    with Server() as node, RawClient(node, is_clean=False) as first:
        node.mqtt(*RULE)
        first.send(mqtt_publish("plant/a/x", b"1", 2, 9))
        assert first.connack == b"\x20\x02\x00\x00" and first.receive() == b"\x50\x02\x00\x09"
        with RawClient(node, is_clean=False) as second:
            assert second.connack == b"\x20\x02\x01\x00" and first.receive() == b""
            for packet, response in [(mqtt_publish("plant/a/x", b"1", 2, 9, True), 0x50), (b"\x62\x02\x00\x09", 0x70),
                                     (mqtt_publish("plant/a/x", b"1", 2, 9), 0x50), (mqtt_publish("plant/a/x", b"2", 2, 9), 0x50)]:
                second.send(packet)
                assert second.receive() == bytes([response, 2, 0, 9])
        assert node.values("SELECT value FROM plant.readings") == [(1.0,), (1.0,), (2.0,)]


@test
def malformed_packets():
    """A malformed or huge packet closes its connection, and so does silence beyond the keep-alive time."""
    with Server() as node, RawClient(node, "silent", keep_alive=1) as silent:
        for packet in [b"\x30\xff\xff\xff\xff\x01", mqtt_head(0x30, 200 << 20), mqtt_head(0x82, 20_000), b"\x36\x00", b"\x00\x00",
                       mqtt_publish("a/+", b"1", 0, 0), mqtt_publish("a", b"1", 1, 0), b"\x30\x02\x00\x09", b"\x10\x00"]:
            with RawClient(node) as client:
                client.send(packet)
                assert client.receive() == b"", packet
        for start in [b"GET / HTTP/1.1\r\n\r\n", mqtt_head(0x10, 20_000), mqtt_publish("a", b"1", 0, 0)]:
            with socket.create_connection((node.host, node.mqtt_port), 5) as stranger:
                stranger.sendall(start)
                assert stranger.recv(10) == b"", start
        assert silent.receive() == b""
        until("all connections are gone", lambda: node.metric("ringlet_mqtt_connections") == 0)


def certificate(name, *options):
    return subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout",
                           "-", "-subj", f"/CN={name}", *options], capture_output=True, text=True, check=True).stdout


@test
def roles_and_tls():
    """A password, a token or a certificate names the role whose permissions apply. Revoking a token closes its connection."""
    with Folder() as folder:
        authority, pump = folder / "authority.pem", folder / "pump.pem"
        authority.write_text(certificate("plant"))
        pump.write_text(certificate("pump", "-CA", authority, "-CAkey", authority, "-addext", "subjectAltName=URI:spiffe://plant/pump",
                                    "-addext", "basicConstraints=CA:false"))
        with Server("--tls-client-ca", authority, passwords=True) as node:
            node.mqtt(*RULE)
            node.mqtt("add", "secret/{name}", "--table", "plant.secret")
            node.rows("CREATE ROLE sensor WITH LOGIN = true AND PASSWORD = 'secret'; GRANT MODIFY ON plant.readings TO sensor;"
                      "ADD IDENTITY 'spiffe://plant/pump' TO ROLE sensor")
            token = done(node.command("token", "create", "pump", "--role", "sensor")).out.strip()
            message = ("-q", 1, "-t", "plant/a/x", "-m", 1)
            assert "not authorised" in mosquitto_pub(node, *message).stderr
            assert "bad user name or password" in mosquitto_pub(node, *message, "-u", "sensor", "-P", "wrong").stderr
            for login in [("-u", "sensor", "-P", "secret"), ("-u", token), ("-u", "any", "-P", token, "--cafile", node.ca),
                          ("--cafile", node.ca, "--cert", pump, "--key", pump)]:
                outcome = mosquitto_pub(node, *message, *login)
                assert outcome.returncode == 0, (login, outcome)
            with Publisher(node, login=ADMIN, client_id="same") as admin, \
                 Publisher(node, paho.MQTTv5, ("any", token), [node.ca], "same") as publisher:
                assert publisher.publish("plant/a/x", "1") == 0 and publisher.publish("secret/x", "1") == NOT_AUTHORIZED
                assert publisher.publish("plant/a/x", {"new": 1}) == NOT_AUTHORIZED
                done(node.command("token", "revoke", "pump"))
                assert publisher.closed.wait(PATIENCE) and not admin.closed.is_set()
            assert (count(node, "plant.readings"), count(node, "plant.secret")) == (5, 0)


@test
def after_a_restore():
    """A device's token and its rule work on a new node that has restored a backup."""
    with Folder() as backups, Server(passwords=True) as old, Server(passwords=True) as new:
        old.mqtt(*RULE)
        old.rows("CREATE ROLE sensor WITH LOGIN = true; GRANT MODIFY ON plant.readings TO sensor")
        new.rows("CREATE ROLE other")  # so that the role gets another ID
        token = done(old.command("token", "create", "pump", "--role", "sensor")).out.strip()
        done(old.command("token", "create", "of-existing-role", "--role", ADMIN[0]))
        done(old.command("snapshot", "--name", "night", "--to", backups))
        done(new.command("restore", "night", "--from", backups))
        with Publisher(new, login=(token, None)) as publisher:
            publisher.publish("plant/a/x", "1")
        assert count(new, "plant.readings") == 1 and "of-existing-role" not in done(new.command("token")).out


@test
def crowd_of_logins():
    """Devices with their own passwords that connect at once all get in on their first connection, and the node then shuts down cleanly."""
    imported = "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"  # of U*U
    names = [f"device{number}" for number in range(100)]
    with Server(passwords=True) as node, contextlib.ExitStack() as stack:
        node.rows(";".join(f"CREATE ROLE {name} WITH LOGIN = true AND HASHED PASSWORD = '{imported}'" for name in names))
        connections = [stack.enter_context(socket.create_connection((node.host, node.mqtt_port), PATIENCE)) for _ in names]
        for connection, name in zip(connections, names, strict=True):
            connection.sendall(mqtt_packet(0x10, mqtt_string("MQTT") + b"\4\xc2\0\0" + 2 * mqtt_string(name) + mqtt_string("U*U")))
        assert [connection.recv(4, socket.MSG_WAITALL) for connection in connections] == [b"\x20\2\0\0"] * len(names)
        node.process.terminate()
        assert node.process.wait(PATIENCE) == 0 and "stopped cleanly" in node.log(), node.log()


@test
def with_bridge():
    """A Mosquitto bridge forwards in both versions, and the node shuts down cleanly while it is connected."""
    for protocol in ("mqttv311", "mqttv50"):
        with Server() as node, Bridge(node, protocol) as bridge:
            node.mqtt(*RULE)
            lines = "bad\n" + "".join(f"{i}\n" for i in range(200))
            assert mosquitto_pub(bridge, "-q", 1, "-t", "plant/a/x", "-l", stdin=lines).returncode == 0
            until("all messages arrive", lambda: node.mqtt()["stored"] == 200)
            assert node.values("SELECT value FROM plant.readings") == [(float(i),) for i in range(200)]
            assert node.mqtt()["rejected"] == 1
            node.process.terminate()
            assert node.process.wait(PATIENCE) == 0
