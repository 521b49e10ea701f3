"""Devices that share a topic, send arrays, have no clock, or change the type of a reading."""

import json
import random
import time

import paho.mqtt.client as paho
from devices import findings
from kit import Publisher, Server, basic
from line_protocol import KEYSPACE, count
from mqtt import BAD_PAYLOAD
from suite import done, refused, test

NOON = 1767614400


def suggested(node: Server, payload: object, **rule: object) -> str:
    sample = {"filter": "x", "topic": "x", "keyspace": "plant", "table": "x", "flatten": True, "payload": json.dumps(payload)}
    reply = node.request("POST", "/api/v1/mqtt/preview", json.dumps(sample | rule), {"Content-Type": "application/json"})
    return " ".join(reply.has(200).json()["suggestions"])


@test
def key_members() -> None:
    """Health suggests --key once devices alternate, and the member then joins a new table's key or a standard table's tags."""
    with Server() as node, Publisher(node, paho.MQTTv5) as gateway:
        def publish_meters() -> None:
            for step in range(3):
                for name, start in (("A", 5), (7, 900)):
                    assert gateway.publish("wm", {"id": name, "m3": start + step}) == 0

        node.mqtt("add", "wm", "--table", "plant.mixed", "--flatten")
        for number in range(9):
            gateway.publish("wm", {"message_id": number, "m3": 1})
        assert "mqtt_suggestions" not in findings(node)
        publish_meters()
        assert "--key id" in json.dumps(findings(node)["mqtt_suggestions"]) and "--key id" in done(node.command("mqtt")).out
        refused(node.command("mqtt", "set", "wm", "--key", "id"), "new table")
        refused(node.command("mqtt", "set", "wm", "--key", "topic"), "already uses")
        refused(node.command("mqtt", "add", "l", "--keyspace", "plant", "--key", "id"), "JSON")

        node.mqtt("set", "wm", "--key", "id", "--key", "channel", "--table", "plant.meters")
        assert "mqtt_suggestions" not in findings(node)
        publish_meters()
        assert sorted(node.values("SELECT id, channel, increase(m3) FROM plant.meters GROUP BY topic, id, channel")) == [("7", "", 2), ("A", "", 2)]
        assert ["No message had the member 'channel'" in text for text in node.mqtt()["suggestions"]] == [True]
        assert gateway.publish("wm", {"id": list(range(20)), "m3": 1}) == BAD_PAYLOAD

        node.write("standard,id=A m3=4 1").has(204)
        node.mqtt("set", "wm", "--table", "plant.standard")
        publish_meters()
        assert sorted(node.values("SELECT series, count(*) FROM plant.standard GROUP BY series")) == [("id=7", 3), ("id=A", 4)]
        assert node.mqtt("set", "wm", "--no-key")["rules"][0]["key"] == []


@test
def arrays_of_points() -> None:
    """The preview suggests --points and --key, with which each object is a row that shares the members around its array."""
    with Server() as node, Publisher(node, paho.MQTTv5) as gateway:
        message = {"time": NOON, "line": "l1", "body": {"values": [{"id": "temp", "v": 71}, {"id": "rpm", "v": 1450, "time": NOON + 1}]}}
        assert "`--points body_values --key id`" in suggested(node, message)
        assert suggested(node, message, points="body_values", key=["id"]) == ""
        assert "`--key phase`" in suggested(node, [{"time": NOON, "w": n + 0.5, "phase": n} for n in (1, 2)])
        assert suggested(node, [{"time": NOON + n, "w": n, "v": n} for n in (1, 2)]) == ""
        assert "'up.at'" in suggested(node, {"up": {"at": NOON, "v": 1}}, time_member="up.at")
        assert suggested(node, {"a`; b_id": 1, "v": 1}) == ""

        node.mqtt("add", "k", "--table", "plant.k", "--flatten", "--points", "body_values", "--key", "id")
        assert gateway.publish("k", message) == 0
        assert gateway.publish("k", {"line": "x" * 9000, "body": {"values": [{"v": 1}] * 1000}}) == BAD_PAYLOAD
        assert sorted(node.values("SELECT id, line, v, toUnixTimestamp(time) FROM plant.k")) == [
            ("rpm", "l1", 1450, NOON * 1000 + 1000), ("temp", "l1", 71, NOON * 1000)]


@test
def objects_of_one_message() -> None:
    """Objects with one time get a row each, also when resent after a crash. A table that cannot hold them rejects the later one."""
    with Server() as node:
        node.rows(KEYSPACE + "CREATE TABLE plant.coarse (topic text, time timestamp, a int, b int, PRIMARY KEY (topic, time))")
        for name in ("fine", "coarse"):
            node.mqtt("add", name, "--table", f"plant.{name}")
        for _ in range(2):
            with Publisher(node, paho.MQTTv5) as gateway:
                assert gateway.publish("fine", json.dumps([{"time": 5, "w": n // 2} for n in range(300)])) == 0
                assert gateway.publish("coarse", '[{"time": 5, "a": 1}, {"time": 5, "a": 1, "b": 2}]') == 0
                assert gateway.publish("coarse", '[{"time": 6, "a": 1}, {"time": 6, "a": 2}]') == BAD_PAYLOAD
            assert node.values("SELECT w FROM plant.fine") == [(n // 2,) for n in range(300)]
            assert node.values("SELECT a, b FROM plant.coarse") == [(1, 2), (1, None)]
            assert "readings_replaced" not in findings(node)
            node.kill()
            node.start()


@test
def stuck_clocks() -> None:
    """A reading that replaces a different one is a warning, a resend or a correction over HTTP is none, and --arrival-time keeps all."""
    with Server() as node, Publisher(node) as device:
        def publish(*values: int) -> None:
            for value in values:
                device.publish("json", {"Time": "1970-01-01T00:00:03", "v": value})
                device.publish("lines", f"lines v={value} {NOON}\nlines v=9 {NOON + 1}")
                node.write(f"http v={value} 3").has(204)

        node.mqtt("add", "json", "--table", "plant.objects", "--time-member", "Time")
        node.mqtt("add", "lines", "--keyspace", "plant")
        publish(1, 1)
        node.write(f"corrected v=1 {NOON}\ncorrected v=2 {NOON}", "db=plant&precision=s").has(204)
        assert "readings_replaced" not in findings(node)
        publish(2, 3)
        finding = findings(node)["readings_replaced"]
        assert finding["level"] == "warn", finding
        assert all(f"2 readings of plant.{table}" in json.dumps(finding) for table in ("objects", "lines", "http")), finding
        for topic in ("json", "lines"):
            node.mqtt("set", topic, "--arrival-time")
        publish(4, 5)
        recent = f"WHERE time > {int(time.time() - 3600) * 1000} ALLOW FILTERING"
        assert node.values(f"SELECT v FROM plant.objects {recent}") == [(4,), (5,)]
        assert count(node, f"plant.lines {recent}") == 4


@test
def numbers_after_text() -> None:
    """Numbers in a text column are kept as numbers too, also after a drop. Without the right to add columns, the text is still stored."""
    with Server(passwords=True) as node:
        node.rows(KEYSPACE + "CREATE ROLE d WITH LOGIN = true AND PASSWORD = 'device password'; GRANT MODIFY ON KEYSPACE plant TO d")
        node.mqtt("add", "t", "--table", "plant.t", "--flatten")
        node.rows('ALTER TABLE plant.t ADD (v text, n double, door text, "door::boolean" boolean)')
        node.write('c v="unavailable" 1\ndropped v="unavailable" 1').has(204)
        node.write("c v=1.5 2", headers=basic("d", "device password")).has(400, "field type conflict", "v::float")
        with Publisher(node, paho.MQTTv5, login=("d", "device password")) as device:
            assert device.publish("t", {"v": 1, "door": "closed"}) == 0 and node.mqtt()["skipped_members"] == 0
            assert "the column 'v' of plant.t" in json.dumps(findings(node)["numbers_as_text"])
            node.rows("GRANT ALTER ON KEYSPACE plant TO d")
            for value in (84.5, "c0ffee", "230.10", "007", "12e45", "ON"):
                assert device.publish("t", {"v": value}) == 0
            assert device.publish("t", {"n": "00123e45"}) == device.publish("t", {"n": "high"}) == BAD_PAYLOAD
        assert node.values('SELECT v, "v::float" FROM plant.t') == [
            ("1", None), ("84.5", 84.5), ("c0ffee", None), ("230.10", 230.1), ("007", None), ("12e45", None), ("ON", 1)]
        assert node.values('SELECT door, "door::boolean" FROM plant.t LIMIT 1') == [("closed", False)]
        node.rows("ALTER TABLE plant.dropped DROP v")
        node.write("c v=1.5,w=2 2\ndropped v=1.5,w=2 2").has(204)
        for table in ("c", "dropped"):
            assert node.values(f'SELECT "v::float", w FROM plant.{table}') == [(None, None), (1.5, 2)]


@test
def overwrites_with_other_types() -> None:
    """Whichever type a field began with, each point reads as the last value that was sent for it."""
    numbers = {"1.5": 1.5, "-3i": -3, "true": 1, "false": 0, f"{2**53 + 1}i": 2**53, f"{2**64 - 1}u": 2**64}
    rng = random.Random(1)
    with Server() as node:
        for index, first in enumerate(['"unavailable"', "1.5", "-3i", "true"]):
            choices, sent = [*numbers, first, '""' if index == 0 else first], {99: first}
            node.write(f"m{index} v={first} 99").has(204)
            for _ in range(8):
                points = [(rng.randrange(10), rng.choice(choices)) for _ in range(8)]
                node.write("\n".join(f"m{index} v={value} {at}" for at, value in points)).has(204)
                sent.update(points)
                assert node.values(f"SELECT nanos, reading(v) FROM plant.m{index}") == [(at, numbers.get(sent[at])) for at in sorted(sent)], sent
