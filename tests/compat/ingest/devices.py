"""MQTT as devices and bridges send it. The devices are imitated, and their rules are read from the manual's recipes."""

import json
import pathlib
import shlex
import time
from typing import Any

import paho.mqtt.client as paho
from kit import Bridge, Publisher, Server, until
from line_protocol import KEYSPACE, count
from mqtt import BAD_PAYLOAD, RULE, mosquitto_pub
from suite import done, refused, test

RECIPES = pathlib.Path(__file__).resolve().parents[3] / "web/docs/devices.md"
MESSAGES = [
    ("tele/plug/SENSOR", {"Time": "2026-12-29T20:31:40", "ENERGY": {"TotalStartTime": "2026-01-01T00:00:00", "Power": 40, "Current": [0.1, 0.2]},
                          "AM2301": {"Temperature": 21.3, "Humidity": None}, "TempUnit": "C"}),
    ("tele/plug/STATE", {"Time": "2026-12-29T20:31:40", "Uptime": "0T01:00:00", "POWER": "ON", "Wifi": {"SSId": "home", "RSSI": 76}}),
    ("zigbee2mqtt/lamp", {"state": "OFF", "power_on_behavior": "off", "color": {"x": 0.3, "y": 0.4}, "linkquality": 90}),
    ("zigbee2mqtt/door", {"contact": True, "battery": 97, "power_on_behavior": "previous"}),
    ("esphome/garage/sensor/temperature/state", "19.5"),
    ("esphome/garage/switch/relay/state", "ON"),
    ("shelly/pump/status/switch:0", {"id": 0, "source": "init", "output": True, "apower": 8.9,
                                     "aenergy": {"total": 6.5, "by_minute": [45.1, 47.2, 0.0], "minute_ts": 1767614400}}),
    ("shelly/pump/status/sys", {"time": "10:53", "unixtime": 1767610380, "uptime": 5}),
    ("rtl_433/pi/events", {"time": "2026-01-05 12:00:00", "model": "Nexus-TH", "id": 12, "temperature_C": 4.5}),
    ("iotgateway", {"timestamp": 1767614400500, "values": [{"id": "press.rpm", "v": 1450, "q": True, "t": 1767614400000}]}),
]


def findings(node: Server) -> dict[str, dict[str, Any]]:
    return {finding["code"]: finding for finding in node.request("GET", "/api/v1/health").json()["findings"]}


@test
def recipes() -> None:
    """With the manual's rules, what Tasmota, Zigbee2MQTT, ESPHome and Shelly send becomes numbers, and a subscription is granted."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        for line in RECIPES.read_text().splitlines():
            if line.startswith("ringlet mqtt add"):
                node.mqtt(*shlex.split(line)[2:])
        granted = []
        publisher.client.on_subscribe = lambda client, data, mid, reasons, properties: granted.extend(reasons)
        publisher.client.subscribe("zigbee2mqtt/#")
        for topic, payload in MESSAGES:
            assert publisher.publish(topic, payload) == 0, node.mqtt("rejected")
        assert [reason.value for reason in granted] == [0] and node.mqtt("rejected")["messages"] == []
        assert node.values('SELECT "ENERGY_Power", "ENERGY_Current_1", "AM2301_Temperature" FROM home.tasmota') == [(40.0, 0.2, 21.3)]
        assert node.values('SELECT avg("POWER"), max("Wifi_RSSI") FROM home.tasmota_state') == [(1.0, 76.0)]
        assert node.values("SELECT state, color_x, contact, power_on_behavior FROM home.zigbee WHERE device IN ('door', 'lamp')") == [
            (None, None, True, "previous"), (0.0, 0.3, None, "off")]
        assert sorted(node.values("SELECT name, value FROM home.esphome")) == [("relay", 1.0), ("temperature", 19.5)]
        assert sorted(node.values("SELECT component, apower, aenergy_total, uptime FROM home.shelly")) == [
            ("switch:0", 8.9, 6.5, None), ("sys", None, None, 5.0)]
        assert node.values('SELECT model, id, "temperature_C" FROM home.radio') == [("Nexus-TH", "12", 4.5)]
        assert node.values("SELECT id, v, toUnixTimestamp(time) FROM plant.kepware") == [("press.rpm", 1450, 1767614400000)]
        assert "value" not in node.rows("SELECT * FROM home.zigbee")[0]


@test
def changing_a_rule() -> None:
    """A rule stores objects as text and suggests --flatten, until `mqtt set` changes that and nothing else."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        before = node.mqtt(*RULE, "--time-member", "Time")["rules"][0]
        assert publisher.publish("plant/a/x", {"Time": "2026-01-05T10:00:00", "e": {"p": 1}, "s": "ON"}) == 0
        assert "ringlet mqtt set 'plant/{site}/{sensor}' --flatten" in done(node.command("mqtt")).out
        after = node.mqtt("set", RULE[1], "--flatten", "--time-zone", "Europe/Berlin")["rules"][0]
        assert after == {**before, "flatten": True, "time_zone": "Europe/Berlin", "stored": 1}, after
        assert publisher.publish("plant/a/x", {"Time": "2026-01-05T12:00:00", "e": {"p": 2}, "e_p": 3}) == 0
        assert "two members get the name 'e_p'" in node.mqtt("rejected")["messages"][0]["reason"]
        assert node.values("SELECT toUnixTimestamp(time), e, e_p, s FROM plant.readings") == [
            (1767607200000, '{"p": 1}', None, "ON"), (1767610800000, None, 2.0, None)]

        refused(node.command("mqtt", "set", RULE[1], "--time-zone", "Mars/Olympus"), "Europe/Berlin")
        refused(node.command("mqtt", "set", RULE[1], "--format", "line"), "only JSON")
        refused(node.command("mqtt", "set", "other", "--flatten"), "no rule")
        assert node.command("mqtt", "set", RULE[1]).code == 2
        node.kill()
        assert node.start().mqtt()["rules"] == [{**after, "stored": 0}]
        moved = node.mqtt("set", RULE[1], "--table", "plant.other", "--no-flatten", "--time-zone", "UTC")
        assert moved["created"] and moved["rules"] == [{**before, "table": "other"}], moved


@test
def arrays_and_misfits() -> None:
    """An array is several points, a member that does not fit is skipped unless it is the time or a key, and health says so."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        node.rows(KEYSPACE + """CREATE TABLE plant.own (id int, ts timestamp, v int, w int, l frozen<list<int>>, PRIMARY KEY (id, ts));
                                CREATE TABLE plant.texts (topic text, ts timestamp, body text, PRIMARY KEY (topic, ts))""")
        node.mqtt(*RULE)
        node.mqtt("add", "own", "--table", "plant.own", "--flatten")
        node.mqtt("add", "texts", "--table", "plant.texts")
        assert publisher.publish("plant/a/x", json.dumps([{"value": i} for i in range(3)])) == 0
        assert publisher.publish("own", json.dumps([{"id": 1, "v": i} for i in range(3)])) == 0
        assert publisher.publish("texts", '[{"a": 1}]') == 0
        assert node.values("SELECT value FROM plant.readings") == node.values("SELECT v FROM plant.own") == [(0,), (1,), (2,)]
        assert node.values("SELECT body FROM plant.texts") == [('[{"a": 1}]',)]
        assert "points_rejected" not in findings(node)
        publisher.publish("elsewhere", "1")
        assert findings(node)["points_rejected"]["level"] == "note"

        assert publisher.publish("own", {"id": 2, "v": "secret", "w": 5, "l": [1, 2]}) == 0
        shown = node.mqtt("rejected")["messages"][0]
        assert shown["skipped_members"] == 1 == node.metric("ringlet_mqtt_skipped_members_total") and "'secret'" in shown["reason"]
        for payload in [{"id": "on", "w": 6}, {"id": 2, "ts": "12:30", "w": 6}, {"id": 2, "v": "high"}]:
            assert publisher.publish("own", payload) == BAD_PAYLOAD, payload
        assert node.values("SELECT v, w, l FROM plant.own WHERE id = 2") == [(None, 5, [1, 2])]
        node.write('m v=1 1\nm v="secret" 2').has(400)
        finding = findings(node)["points_rejected"]
        assert finding["level"] == "warn" and "secret" not in json.dumps(finding), finding
        for cause in ["1 JSON member for plant.own", "1 line for plant.m"]:
            assert f"{cause}: a value does not fit the column 'v'." in json.dumps(finding), finding


@test
def bridge_through_an_outage() -> None:
    """After an outage, a bridge's QoS 0 messages arrive, its retained ones are no new readings, and a steady sensor is recorded."""
    for protocol in ("mqttv311", "mqttv50"):
        with Server() as node, Bridge(node, protocol, marks_rounds=False) as bridge:
            node.mqtt(*RULE)
            mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/dead", "-m", 4.2)
            mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/steady", "-m", 1)
            until("both arrive", lambda: node.mqtt()["stored"] == 2)
            node.kill()
            mosquitto_pub(bridge, "-t", "plant/a/queued", "-l", stdin="1\n1\n2\n")
            node.start()
            until("the bridge has caught up", lambda: node.mqtt()["repeats"] >= 2)
            assert count(node, "plant.readings") == 5
            for _ in range(2):  # a device that connects for each reading repeats nothing
                mosquitto_pub(node, "-r", "-q", 1, "-t", "plant/a/direct", "-m", 1)

            def steady_sensor_is_recorded() -> bool:
                time.sleep(0.5)
                mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/steady", "-m", 1)
                return count(node, "plant.readings WHERE site = 'a' AND sensor = 'steady'") >= 3

            until("equal values are stored again", steady_sensor_is_recorded)
            sensors = [sensor for sensor, in node.values("SELECT sensor FROM plant.readings")]
            assert [sensors.count(name) for name in ("dead", "queued", "direct")] == [1, 3, 2], sensors


@test
def bridge_with_marked_rounds() -> None:
    """With the manual's settings, every equal retained reading of an outage is stored, and no repeat is."""
    for protocol in ("mqttv311", "mqttv50"):
        with Server() as node, Bridge(node, protocol) as bridge:
            node.mqtt(*RULE)
            for sensor in ("dead", "steady"):
                mosquitto_pub(bridge, "-r", "-q", 1, "-t", f"plant/a/{sensor}", "-m", 7)
            mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/outdated", "-m", 7)
            mosquitto_pub(bridge, "-q", 1, "-t", "plant/a/outdated", "-m", 8)
            until("all arrive", lambda: node.mqtt()["stored"] == 4)
            node.kill()
            log = node.folder / "mosquitto.log"
            for values in ("7\n7\n", "7\n8\n8\n"):
                mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/steady", "-l", stdin=values)
                attempts = log.read_text().count("Connecting bridge")
                until("the bridge tries again", lambda log=log, before=attempts: log.read_text().count("Connecting bridge") > before)
            node.start()
            until("the bridge connects", lambda: node.mqtt()["connections"] > 0 and node.mqtt()["stored"] >= 5)
            mosquitto_pub(bridge, "-q", 1, "-t", "plant/a/last", "-m", 0)
            until("the queue has arrived", lambda: count(node, "plant.readings WHERE site = 'a' AND sensor = 'last'") == 1)
            for sensor, values in (("dead", [7]), ("outdated", [7, 8]), ("steady", [7, 7, 7, 7, 8, 8])):
                stored = node.values(f"SELECT value FROM plant.readings WHERE site = 'a' AND sensor = '{sensor}'")
                assert stored == [(value,) for value in values], (protocol, sensor, stored)


@test
def bridge_without_its_retained_messages() -> None:
    """A broker that has lost its retained messages repeats nothing, so a sensor's first reading is stored although it equals the last."""
    with Server() as node:
        node.mqtt(*RULE)
        for readings in (1, 2):
            with Bridge(node) as bridge:
                mosquitto_pub(bridge, "-r", "-q", 1, "-t", "plant/a/x", "-m", 5)
                until("it arrives", lambda readings=readings: node.mqtt()["stored"] + node.mqtt()["repeats"] >= readings)
            until("the bridge is gone", lambda: node.mqtt()["connections"] == 0)
        assert count(node, "plant.readings") == 2


@test
def time_member_with_a_column() -> None:
    """A member that was stored as text becomes the time of a flattening rule, and other rules say why it cannot."""
    with Server() as node, Publisher(node, paho.MQTTv5) as publisher:
        node.mqtt(*RULE)
        assert publisher.publish("plant/a/x", {"Time": "2026-01-05T10:00:00", "v": 1}) == 0
        refused(node.command("mqtt", "set", RULE[1], "--time-member", "Time"), "--flatten")
        refused(node.command("mqtt", "set", RULE[1], "--column", "site"), "part of the key")
        changed = done(node.command("mqtt", "set", RULE[1], "--time-member", "Time", "--flatten", "--time-zone", "Europe/Berlin"))
        assert "reads the member Time in Europe/Berlin" in changed.out
        assert publisher.publish("plant/a/y", {"Time": "2026-01-05T12:00:00", "v": 2}) == 0
        assert node.values("SELECT toUnixTimestamp(time) FROM plant.readings WHERE site = 'a' AND sensor = 'y'") == [(1767610800000,)]


@test
def bridge_with_mixed_qos() -> None:
    """With the manual's settings, a long queue in which QoS 0 and 1 alternate arrives whole and in order."""
    with Server() as node, Bridge(node) as bridge:
        node.mqtt(*RULE)
        node.kill()
        with Publisher(bridge) as publisher:
            for number in range(1000):
                publisher.publish("plant/a/x", str(number), qos=number // 100 % 2)
        node.start()
        until("the queue has arrived", lambda: node.mqtt()["stored"] == 1000)
        assert node.values("SELECT value FROM plant.readings") == [(number,) for number in range(1000)]
