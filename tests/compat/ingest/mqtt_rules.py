"""MQTT rules say what they take: from which sources, from which tables, and into which one."""

import json

from kit import Publisher, Server, until
from mqtt_broker import Broker, findings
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
        for payload in ("unknown", "1", "unavailable", {"value": "unavailable", "state": "unknown"}):
            assert device.publish("ha/a", payload) == 0
        assert node.values("SELECT value, state FROM plant.ha") == [(1, None), (None, "unknown")]
        counts = node.request("GET", "/api/v1/mqtt").json()
        assert (counts["missing_values"], counts["rejected"], counts["skipped_members"]) == (3, 0, 0)
