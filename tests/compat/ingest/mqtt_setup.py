"""What the console uses to set up MQTT: the listener's switch and the preview of a rule."""

import json
import socket

from free_port import free_port
from kit import PATIENCE, Publisher, RawClient, Server, listens
from suite import test

LISTENER = "/api/v1/mqtt/listener"


def post(node, path, **body):
    return node.request("POST", path, json.dumps(body))


@test
def listener_switch():
    """The MQTT port is opened, moved and closed at run time, and that lasts; a taken port stops neither the listener nor the next start"""
    def restart():
        node.kill()
        return node.start().request("GET", LISTENER).json()

    with Server(has_mqtt_flag=False) as node:
        assert node.mqtt()["port"] is None
        post(node, LISTENER, port=node.mqtt_port).has(200)
        for port in (node.cql_port, 65536, -1, "1883", None):
            post(node, LISTENER, port=port).has(400)
        assert node.mqtt()["port"] == restart()["port"] == node.mqtt_port
        with RawClient(node) as client:
            old, node.mqtt_port = node.mqtt_port, free_port()
            post(node, LISTENER, port=node.mqtt_port).has(200)
            assert client.receive() == b""
        assert not listens(old) and node.mqtt()["port"] == node.mqtt_port

        node.kill()
        with socket.create_server((node.host, node.mqtt_port)):
            assert str(node.mqtt_port) in restart()["trouble"]
        assert post(node, LISTENER, port=node.mqtt_port).json()["trouble"] == ""
        with RawClient(node):
            node.process.terminate()
            assert node.process.wait(PATIENCE) == 0

        node.flags += ["--mqtt-port", 0]
        assert restart()["port"] == 0
        post(node, LISTENER, port=old).has(400, "mqtt-port")
        del node.flags[-2:]
        assert restart()["port"] == node.mqtt_port
        post(node, LISTENER, port=0).has(200)
        assert node.mqtt()["port"] is None and not listens(node.mqtt_port)
        assert restart()["port"] == 0


@test
def preview_matches():
    """A preview changes nothing, and shows the rows that the same rule and message then store"""
    nested = '{"time": "2025-07-01T12:00:00", "a": {"b": 1.5, "on": true}, "state": "ON"}'
    cases = [({"table": "flat", "flatten": True, "time_zone": "Europe/Berlin"}, nested, 1),
             ({"table": "whole"}, nested, 1),
             ({"table": "many"}, '[{"time": 1751364000, "id": "a", "v": 1}, {"time": 1751364000, "id": "b", "v": 2}]', 2),
             ({}, "boiler,site=a n=9007199254740993i 1751364000", 1),
             ({}, "boiler,site=b n=1i 1751364000\nboiler,site=b n=2i,site=3 1751364001", 2),
             ({"table": "own"}, "21", 1),
             ({"table": "own"}, '{"level": 1, "other": 2}', 0),
             ({"table": "own", "flatten": True}, '{"level": "high", "other": 2}', 1),
             ({"table": "lists"}, '{"l": [1, 2]}', 1),
             ({"table": "flat"}, '{"a": ', 0)]
    with Server() as node, Publisher(node) as client:
        node.write("first v=1").has(204)
        node.rows("CREATE TABLE plant.own (d text PRIMARY KEY, level int); CREATE TABLE plant.lists (d text PRIMARY KEY, l frozen<list<int>>)")
        for number, (settings, payload, points) in enumerate(cases):
            rule, topic = {"filter": f"{number}/{{d}}", "keyspace": "plant", **settings}, f"{number}/d{number}"
            version = node.values("SELECT schema_version FROM system.local")
            preview = post(node, "/api/v1/mqtt/preview", **rule, topic=topic, payload=payload).has(200).json()
            assert node.values("SELECT schema_version FROM system.local") == version
            assert (preview["points"], bool(preview["rejection"]), len(preview["skipped"])) == (points, points == 0, "high" in payload), preview
            post(node, "/api/v1/mqtt", **rule).has(200)
            client.publish(topic, payload)
            rows = node.rows(f"SELECT * FROM plant.{settings.get('table', 'boiler')} WHERE d = 'd{number}' ALLOW FILTERING")
            stored = [{name.strip('"'): value for name, value in row.items() if value is not None} for row in rows]
            shown = [{column["name"]: json.loads(column["value"]) for column in row["columns"]} for row in preview["rows"]]
            assert shown == stored, (shown, stored)
        assert "Berlin" in node.log() and "1751364000" not in node.log()  # the audit log has the rules, but no samples


@test
def wrong_previews():
    """A preview explains a wrong rule, a topic that does not match and a sample that is too large"""
    sample = {"filter": "a/{d}", "keyspace": "plant", "table": "t", "topic": "a/b", "payload": "1"}
    with Server() as node:
        for change in ({"filter": ""}, {"filter": "#/a"}, {"filter": "a/{time}"}, {"keyspace": ""}, {"time_zone": "Mars"}, {"payload": "1" * 20000}):
            post(node, "/api/v1/mqtt/preview", **sample | change).has(400)
        for change in ({"topic": "b"}, {"topic": ""}, {"topic": "a/"}, {"payload": "warm"}):
            assert post(node, "/api/v1/mqtt/preview", **sample | change).has(200).json()["rejection"], change
