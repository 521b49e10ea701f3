"""Real Node.js clients and Node-RED. Each gets a token for an empty node with passwords. run.sh installs them in the current folder."""

import json
import subprocess
import time
from typing import Any

from keyspace_retention import limits
from kit import ADMIN, PATIENCE, Server, running, until
from suite import done, test

START = (int(time.time()) // 60 - 10) * 60_000
TEMPERATURES, AVERAGES = [20, 21, 22.5, 23.5], [20.5, 23]  # as in node_clients.mjs
RULE = ("add", "plant/{sensor}", "--table", "plant.readings")

# Node-RED opens no port, installs nothing and reports to nobody.
NODE_RED_SETTINGS = {
    "httpAdminRoot": False, "httpNodeRoot": False, "credentialSecret": False, "flowFile": "flows.json",
    "telemetry": {"enabled": False, "updateNotification": False},
    "externalModules": {"autoInstall": False, "palette": {"allowInstall": False}, "modules": {"allowInstall": False}},
}


def new_token(node: Server, *options: str) -> str:
    grants = "".join(f"GRANT {permission} ON ALL KEYSPACES TO writer;" for permission in ("CREATE", "ALTER", "MODIFY", "SELECT"))
    node.rows("CREATE ROLE writer WITH LOGIN = true;" + grants)
    return done(node.command("token", "create", "writer", "--role", "writer", *options)).out.strip()


def run_client(name: str, url: str, token: str) -> None:
    result = subprocess.run(["node", "node_clients.mjs", name, url, token, str(START)], capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert result.returncode == 0, f"{name} exited with {result.returncode}: {result.stderr[:1500]}"


@test
def with_mqtt_js() -> None:
    """MQTT.js connects with a will, subscribes and publishes at each QoS, and its will is not stored when the connection breaks."""
    with Server(passwords=True) as node:
        token = new_token(node, "--device")
        node.mqtt(*RULE)
        for name in ("mqtt311", "mqtt5"):
            run_client(name, f"mqtt://{node.host}:{node.mqtt_port}", token)
            until("the connection is gone", lambda: node.mqtt()["connections"] == 0)
            assert node.chart("plant.readings", "temp", sensor=name) == AVERAGES
        assert node.mqtt()["stored"] == 8 and node.mqtt("rejected")["messages"] == []


@test
def with_influx_js() -> None:
    """The Node.js clients of InfluxDB 1 and 2 check the server, create their database with a retention of 30 days, and write. The first reads back."""
    for name in ("influx", "influxdb-client"):
        with Server(passwords=True) as node:
            run_client(name, f"http://{node.host}:{node.http_port}", new_token(node))  # a device token cannot change retention
            assert node.chart("plant.boiler", "temp", series="site=north") == AVERAGES, name
            assert limits(node) == {"boiler": 30}, name


def flow(node: Server) -> list[dict[str, Any]]:
    """Once MQTT is connected, the readings go to it and to an InfluxDB output in each of its three modes. A query logs their sum."""
    readings = [{"temp": temp, "time": START + index * 30_000} for index, temp in enumerate(TEMPERATURES)]
    modes = {"one": "1.x", "flux": "1.8-flux", "two": "2.0"}
    servers = [{"id": "broker", "type": "mqtt-broker", "broker": node.host, "port": node.mqtt_port, "protocolVersion": 4, "keepalive": 60,
                "willTopic": "status/red", "willPayload": "offline"}]
    steps = [
        {"id": "commands", "type": "mqtt in", "broker": "broker", "topic": "commands/#", "qos": "2"},
        {"id": "publish", "type": "mqtt out", "broker": "broker", "topic": "plant/red", "qos": "1"},
        {"id": "status", "type": "status", "scope": ["publish"], "wires": [["readings"]]},
        {"id": "readings", "type": "function", "outputs": 1, "wires": [["publish", *modes]],
         "func": f"if (msg.status.fill === 'green') return [{json.dumps(readings)}.map((payload) => ({{payload}}))];"},
    ]
    for name, version in modes.items():
        servers.append({"id": f"{name}-server", "type": "influxdb", "influxdbVersion": version, "hostname": node.host, "port": node.http_port,
                        "protocol": "http", "url": f"http://{node.host}:{node.http_port}", "database": name, "timeout": PATIENCE})
        steps.append({"id": name, "type": "influxdb out", "influxdb": f"{name}-server", "measurement": "boiler", "database": name,
                      "org": "home", "bucket": name, "precision": "ms", "precisionV18FluxV20": "ms", "retentionPolicyV18Flux": ""})
    servers.append({**servers[1], "id": "reader"})
    steps += [
        {"id": "written", "type": "complete", "scope": ["one"], "wires": [["query"]]},
        {"id": "query", "type": "influxdb in", "influxdb": "reader", "query": "SELECT sum(temp) FROM boiler", "wires": [["log"]]},
        {"id": "log", "type": "function", "func": "node.log(`the sum is ${msg.payload[0].sum}`);"},
    ]
    return [{"id": "tab", "type": "tab"}, *servers, *({"z": "tab", "x": 0, "y": 0, "wires": [], **step} for step in steps)]


@test
def with_node_red() -> None:
    """A Node-RED flow subscribes and publishes with MQTT, and writes in each mode of node-red-contrib-influxdb, and reads back in mode 1.x."""
    with Server(passwords=True) as node:
        token, folder, log = new_token(node, "--device"), node.folder / "node-red", node.folder / "node-red.log"
        node.mqtt(*RULE)
        login = {"username": "writer", "password": token}
        logins = {"broker": {"user": "writer", "password": token}, "one-server": login, "flux-server": login, "two-server": {"token": token}}
        logins["reader"] = {"username": ADMIN[0], "password": ADMIN[1]}
        folder.mkdir()
        for name, content in (("settings", NODE_RED_SETTINGS), ("flows", flow(node)), ("flows_cred", logins)):
            (folder / f"{name}.json").write_text(json.dumps(content))

        def has_stored_all() -> bool:
            assert process.poll() is None and "[error]" not in log.read_text(), "Node-RED failed"
            return [node.metric(f'ringlet_ingest_stored_points_total{{protocol="{name}"}}') for name in ("mqtt", "http")] == [4, 12]

        with running("node_modules/.bin/node-red", "--no-telemetry", "--userDir", folder, "--settings", folder / "settings.json", log=log) as process:
            until("Node-RED starts", lambda: process.poll() is not None or "Started flows" in log.read_text())
            until("the readings arrive", has_stored_all)
            until("the flow reads them", lambda: f"the sum is {sum(TEMPERATURES):g}" in log.read_text())
            assert node.chart("plant.readings", "temp", sensor="red") == AVERAGES
            for keyspace in ("one", "flux", "two"):
                assert node.chart(f"{keyspace}.boiler", "temp", series="-") == AVERAGES, keyspace
            assert has_stored_all() and "Disconnected" not in log.read_text()
