"""MQTT rules say what they take: from which sources, from which tables, and into which one."""

import contextlib
import json
import socket
import threading

from kit import Publisher, Server, until
from mqtt_broker import Broker, findings, source_of
from suite import done, refused, test

HOST, OTHER_HOST = "127.0.31.1", "127.0.31.2"


def wait_for_sources(node: Server, filters: dict[str, list[str]]) -> None:
    def subscribed() -> dict[str, list[str]]:
        sources = node.request("GET", "/api/v1/mqtt/sources").json()["sources"]
        return {source["name"]: source["filters"] for source in sources if source["state"] == "subscribed"}
    until("the sources subscribe", lambda: subscribed() == filters)


@test
def two_brokers() -> None:
    """Two brokers with one topic are a finding, and a source column or a binding keeps their series apart"""
    with Server(host=HOST) as node, (north := Broker(node, host=HOST)).run(), (south := Broker(node, host=OTHER_HOST)).run(), \
            Publisher(north) as first, Publisher(south) as second:
        def publish() -> None:
            for step in range(3):
                first.publish("tele/m2", {"kwh": 100 + step})
                second.publish("tele/m2", {"kwh": 9000 + step})

        node.mqtt("add", "tele/{device}", "--table", "plant.mixed")
        refused(node.command("mqtt", "set", "tele/{device}", "--source", "north"), "no MQTT source")
        node.mqtt("source", "add", "north", "--url", north.url)
        node.mqtt("source", "add", "south", "--url", south.url)
        wait_for_sources(node, {"north": ["tele/+"], "south": ["tele/+"]})
        publish()
        until("all are stored", lambda: node.values("SELECT count(*) FROM plant.mixed") == [(6,)])
        until("the series is reported", lambda: "mqtt_series_mixed" in findings(node))

        refused(node.command("mqtt", "set", "tele/{device}", "--source-column", "broker"), "new table")
        node.mqtt("set", "tele/{device}", "--source-column", "broker", "--table", "plant.apart")
        publish()
        totals = "SELECT broker, increase(kwh) FROM plant.apart GROUP BY broker, device"
        until("both are stored", lambda: node.values("SELECT count(*) FROM plant.apart") == [(6,)])
        assert sorted(node.values(totals)) == [("north", 2), ("south", 2)] and "mqtt_series_mixed" not in findings(node)

        node.mqtt("set", "tele/{device}", "--source", "north")
        node.mqtt("add", "$share/db/tele/{device}", "--source", "south", "--table", "plant.south")
        wait_for_sources(node, {"north": ["tele/+"], "south": ["$share/db/tele/+"]})
        publish()
        until("the shared subscription stores", lambda: node.values("SELECT count(*) FROM plant.south") == [(3,)])
        until("the other source stores", lambda: node.values("SELECT count(*) FROM plant.apart") == [(9,)])
        with Publisher(node) as device:
            device.publish("tele/m2", "1")
        assert "--source @listener" in done(node.command("mqtt", "rejected")).out
        until("health names the cause", lambda: "bound to other sources" in json.dumps(node.request("GET", "/api/v1/health").json()))
        assert "north: its rules cover only tele/+" in done(node.command("mqtt", "source", "list")).out
        node.mqtt("source", "remove", "south")
        until("the rule is reported", lambda: "mqtt_source_missing" in findings(node))


@test
def narrower_rule() -> None:
    """A narrower rule names the table that loses its topics, and all that reads that table"""
    with Server(host=HOST) as node:
        assert done(node.command("mqtt", "add", "solar/{customer}/pump", "--table", "solar.pump")).err == ""
        done(node.command("alert", "add", "low", "--table", "solar.pump", "--column", "value", "--below", "1"))
        done(node.command("rollup", "add", "solar.pump", "--every", "1h"))
        tile = {"name": "pressure", "keyspace": "solar", "table": "pump", "columns": ["value"], "series": [{"key": {"customer": "a"}}]}
        node.request("POST", "/api/v1/overview/tiles", json.dumps(tile), {"Content-Type": "application/json"}).has(200)
        warning = done(node.command("mqtt", "add", "solar/a/pump", "--table", "a.pump")).err
        for part in ("solar.pump no longer gets the topics solar/a/pump", "the alert low", "the tile pressure", "the roll-up solar.pump_3600s"):
            assert part in warning, warning
        assert done(node.command("mqtt", "add", "solar/#", "--table", "solar.rest")).err == ""


@test
def capitals() -> None:
    """A rule fills the table whose name differs only in case, and twins are a finding"""
    with Server(host=HOST) as node:
        node.mqtt("add", "first", "--table", "plant.first")
        file = node.folder / "setup.toml"
        file.write_text("""[[table]]\ncql = "CREATE TABLE plant.ColdRooms (room text, time timestamp, value double, PRIMARY KEY (room, time))"
[[mqtt_rule]]\nfilter = "cold/{room}"\nkeyspace = "plant"\ntable = "ColdRooms"\n""")
        done(node.command("setup", "apply", file))
        assert "only in case" in done(node.command("mqtt", "add", "cool/{room}", "--table", "Plant.COLDROOMS")).err
        with Publisher(node) as device:
            for topic in ("cold/a", "cool/b"):
                device.publish(topic, "4")
        assert node.values("SELECT count(*) FROM plant.ColdRooms") == [(2,)] and "mqtt_twin_tables" not in findings(node)
        assert "source" not in done(node.command("setup", "export")).out  # a site of an earlier release would reject it
        node.rows('CREATE TABLE plant."ColdRooms" (room text PRIMARY KEY)')
        until("the twins are reported", lambda: "mqtt_twin_tables" in findings(node))


@test
def missing_values() -> None:
    """In a numeric column, unavailable and unknown are missing values and no rejections"""
    with Server(host=HOST) as node, Publisher(node) as device:
        node.mqtt("add", "ha/{sensor}", "--table", "plant.ha")
        for payload in ("unknown", "1", "unavailable", '"unavailable"', '"Unknown"', {"value": "unavailable", "state": "unknown"}):
            assert device.publish("ha/a", payload) == 0
        assert node.values("SELECT value, state FROM plant.ha") == [(1, None), (None, "unknown")]
        counts = node.request("GET", "/api/v1/mqtt").json()
        assert (counts["missing_values"], counts["rejected"], counts["skipped_members"]) == (5, 0, 0)


@test
def source_column_stays() -> None:
    """No rule leaves the key column for the source's name empty, whether a command or a setup file changes it"""
    with Server(host=HOST) as node, Publisher(node) as device:
        node.mqtt("add", "pw/{d}", "--table", "p.pw", "--source-column", "broker")
        for flags in (("--source-column", ""), ("--no-source-column",), ("--source-column", "other")):
            refused(node.command("mqtt", "set", "pw/{d}", *flags), "primary key", "new table")
        refused(node.command("mqtt", "add", "more/{d}", "--table", "p.pw"), "--source-column")
        file = node.folder / "setup.toml"
        file.write_text('[[mqtt_rule]]\nfilter = "pw/{d}"\nkeyspace = "p"\ntable = "pw"\n')
        refused(node.command("setup", "apply", file), "--source-column")
        node.mqtt("add", "named/{broker}/{d}", "--table", "p.pw")
        device.publish("pw/a", "1")
        assert node.values("SELECT broker, value FROM p.pw") == [("@listener", 1)]
        node.mqtt("set", "pw/{d}", "--no-source-column", "--table", "p.plain")

        # No rule says any longer what the column is for, and a payload could fill it.
        warning = "the primary key of p.pw needs broker, which this rule does not fill"
        assert warning in done(node.command("mqtt", "set", "pw/{d}", "--table", "p.pw")).err
        assert warning not in done(node.command("mqtt", "set", "pw/{d}", "--flatten")).err
        assert "--source-column broker" in done(node.command("mqtt", "add", "more/{d}", "--table", "p.pw")).err
        assert warning not in done(node.command("mqtt", "add", "keyed/{d}", "--table", "p.pw", "--key", "broker")).err
        rule = {"filter": "route/{d}", "keyspace": "p", "table": "pw"}
        assert warning in node.request("POST", "/api/v1/mqtt", json.dumps(rule)).json()["warnings"][0]
        file.write_text('[[mqtt_rule]]\nfilter = "file/{d}"\nkeyspace = "p"\ntable = "pw"\n')
        applied = done(node.command("setup", "apply", file))
        assert warning in applied.out + applied.err, applied


@test
def lost_sources() -> None:
    """Binding a rule, removing it and removing its source each name the table that loses topics, and what reads it"""
    with Server(host=HOST) as node, (north := Broker(node, host=HOST)).run(), (south := Broker(node, host=OTHER_HOST)).run():
        def warning(*words: str) -> str:
            return str(done(node.command("mqtt", *words)).err)

        node.mqtt("source", "add", "north", "--url", north.url)
        node.mqtt("source", "add", "south", "--url", south.url)
        for name in ("r", "read", "unread"):
            node.mqtt("add", name + "/{d}", "--table", "p." + name)
        assert "p.r no longer gets the topics r/+ from north and @listener" in warning("set", "r/{d}", "--source", "south")
        assert "no longer gets" not in warning("set", "r/{d}", "--source", "south", "--source", "@listener")
        for name in ("r", "read"):
            done(node.command("alert", "add", "low_" + name, "--table", "p." + name, "--column", "value", "--below", "1"))
        done(node.command("rollup", "add", "p.r", "--every", "1h"))

        text = warning("source", "remove", "south")
        for part in ("p.r no longer gets the topics r/{d} from south", "the alert low_r and the roll-up p.r_3600s", "the alert low_read"):
            assert part in text, text
        assert "p.unread" not in text, text
        assert "no longer gets" not in warning("set", "r/{d}", "--source", "@listener") + warning("remove", "unread/{d}")
        text = warning("remove", "r/{d}")
        assert "p.r no longer gets the topics r/+" in text and "the alert low_r and the roll-up p.r_3600s" in text, text

        file = node.folder / "setup.toml"
        file.write_text('[[mqtt_rule]]\nfilter = "file/{d}"\nkeyspace = "p"\ntable = "read"\n')
        done(node.command("setup", "apply", file))
        file.write_text("revision = 1\n")
        pruned = done(node.command("setup", "apply", file, "--prune"))
        assert "p.read no longer gets the topics file/+" in pruned.out + pruned.err, pruned


@test
def refused_filters() -> None:
    """A source names each filter that its broker refuses, with that filter's own reason"""
    def answer(client: socket.socket) -> None:
        while head := client.recv(2, socket.MSG_WAITALL):
            body = client.recv(head[1], socket.MSG_WAITALL)
            if b"closes/" in body:
                return
            code = b"\x80" if b"denied/" in body else b"\x01"
            client.sendall({0x10: b"\x20\2\0\0", 0x82: b"\x90\3" + body[:2] + code, 0xC0: b"\xd0\0"}.get(head[0], b""))

    with Server(host=HOST) as node, socket.create_server((OTHER_HOST, 0)) as broker:
        def serve() -> None:
            with contextlib.suppress(OSError):
                while True:
                    with broker.accept()[0] as client, contextlib.suppress(ConnectionError):
                        answer(client)

        threading.Thread(target=serve, daemon=True).start()
        for name in ("closes", "denied", "granted"):
            node.mqtt("add", name + "/{d}", "--table", "p.t")
        node.mqtt("source", "add", "plant", "--url", f"mqtt://{OTHER_HOST}:{broker.getsockname()[1]}", "--protocol", "3.1.1")
        reasons = "(it closes the connection for closes/+; its reason code is 128 for denied/+)"
        until("both filters are named", lambda: reasons in source_of(node)["warning"])
        until("health names them", lambda: reasons in json.dumps(node.request("GET", "/api/v1/health").json()))


@test
def moved_device() -> None:
    """A series that moves from a source to the listener is no finding, until it moves back"""
    with Server(host=HOST) as node, (north := Broker(node, host=HOST)).run(), Publisher(north) as remote, Publisher(node) as local:
        def publish(device: Publisher, count: int) -> None:
            device.publish("l/a", {"time": 1_700_000_000 + count, "value": count})
            until("it is stored", lambda: node.values("SELECT count(*) FROM p.l") == [(count,)])

        node.mqtt("add", "l/{d}", "--table", "p.l")
        node.mqtt("source", "add", "north", "--url", north.url)
        wait_for_sources(node, {"north": ["l/+"]})
        publish(remote, 1)
        publish(local, 2)
        assert "mqtt_series_mixed" not in findings(node)
        publish(remote, 3)
        until("the series is reported", lambda: "mqtt_series_mixed" in findings(node))


@test
def empty_choices() -> None:
    """An empty choice is no change, so alone it is wrong usage"""
    with Server(host=HOST) as node:
        node.mqtt("add", "a/{d}", "--table", "p.a", "--format", "json")
        for flag in ("--format", "--time-unit", "--unknown-members", "--consistency"):
            assert node.command("mqtt", "set", "a/{d}", flag, "").code == 2, flag
        assert node.mqtt("set", "a/{d}", "--format", "", "--flatten")["rules"][0]["format"] == "json"
