"""The tests that need Telegraf, InfluxDB or Node.js: the group `ingest`."""

import http.client
import json
import os
import random
import socket
import subprocess
import time
import urllib.parse

import mqtt_takeover
import node_clients
import reading_clients
from free_port import free_port
from kills import SECOND, kill_repeatedly, repeating, stored
from kit import ADMIN, INFLUXDB, Bridge, Publisher, Server, listens, running, until
from suite import done, run_all, test

# Importing them registers their tests.
MODULES = (mqtt_takeover, node_clients, reading_clients)

TELEGRAF = """
[agent]
  interval = "200ms"
  flush_interval = "100ms"
  metric_buffer_limit = 1000000
  skip_processors_after_aggregators = true
[[inputs.socket_listener]]
  service_address = "tcp://127.0.0.1:{input_port}"
[[inputs.cpu]]
[[inputs.mem]]
[[outputs.influxdb]]
  urls = ["http://127.0.0.1:{port}"]
  database = "one"
  {login}
[[outputs.influxdb_v2]]
  urls = ["http://127.0.0.1:{port}"]
  organization = "any"
  bucket = "two"
  token = "{token}"
"""


def telegraf(node, input_port, login="", token="unused"):
    settings = node.folder / "telegraf.conf"
    settings.write_text(TELEGRAF.format(port=node.http_port, input_port=input_port, login=login, token=token))
    return running("telegraf", "--config", settings, log=node.folder / "telegraf.log")


def points(node, protocol):
    return node.metric(f'ringlet_ingest_stored_points_total{{protocol="{protocol}"}}')


@test
def with_telegraf():
    """Both outputs of an unmodified Telegraf log in, create their tables and write without an error."""
    with Server(passwords=True) as node:
        token = done(node.command("token", "create", "telegraf", "--role", ADMIN[0])).out.strip()
        with telegraf(node, free_port(), f'username = "{ADMIN[0]}"\npassword = "{ADMIN[1]}"', token):
            until("points arrive", lambda: points(node, "http") > 50)
        for keyspace in ("one", "two"):
            assert node.values(f"SELECT max(total) FROM {keyspace}.mem")[0][0] > 1 << 20
            assert ("cpu-total",) in node.values(f"SELECT cpu FROM {keyspace}.cpu")
        log = (node.folder / "telegraf.log").read_text()
        assert " E! " not in log and "W! [outputs" not in log, log


@test
def forwarders_through_kills():
    """Everything that Telegraf and a Mosquitto bridge were given arrives, although the node is killed again and again."""
    input_port, kills = free_port(), int(os.environ.get("RINGLET_KILL_CYCLES", "100"))
    with Server("--shards", 2) as node, Bridge(node) as bridge, Publisher(bridge) as publisher, telegraf(node, input_port):
        node.mqtt("add", "plant/{sensor}", "--table", "plant.readings")
        until("Telegraf listens", lambda: listens(input_port))
        given = set()
        with socket.create_connection(("127.0.0.1", input_port)) as source:
            def give(number):
                source.sendall(f"m,s={number % 13} v={number} {number + 1}\n".encode())
                publisher.client.publish(f"plant/{number % 13}", json.dumps({"time": SECOND + number, "value": number}), 1)
                given.add(number)
                time.sleep(0.005)

            with repeating(give):
                for _ in range(kills):
                    until("both forward", lambda: points(node, "http") and points(node, "mqtt"))
                    kill_repeatedly(node, 1, lambda: (points(node, "http"), points(node, "mqtt")))
        for table, column in (("one.m", "v"), ("two.m", "v"), ("plant.readings", "value")):
            until(f"all points are in {table}", lambda table=table, column=column: stored(node, table, column) == given, 180)
        print(f"{len(given)} points arrived through each of three ways, with {kills} kills", flush=True)



# A field's name says its type, because InfluxDB checks types per shard and in no fixed order.
VALUES = {
    "f": lambda rng: rng.choice([repr(rng.uniform(-1e6, 1e6)), str(rng.randrange(-99, 99)), f"{rng.random():.3e}", "1.", ".5", "-.5", "1E+3",
                                 "0.30000000000000004", "1.7976931348623157e308", "007"]),
    "i": lambda rng: f"{rng.choice([rng.randrange(-99, 99), 2**63 - 1, -2**63])}i",
    "b": lambda rng: rng.choice(["t", "T", "true", "True", "TRUE", "f", "F", "false", "False", "FALSE"]),
    "s": lambda rng: '"' + "".join(rng.choices(["a", " ", ",", "=", '\\"', "\\\\", "\n", "é", "#", "\\n", "'"], k=rng.randrange(6))) + '"',
}
BAD_VALUES = ["", "1x", "nan", "inf", "tru", "1.2.3", "1.5i", "9223372036854775808i", "+1", "1e999", "--1", "'a'"]


def random_name(rng, first):
    return first + "".join(rng.choices(["a", "B", "\\ ", "\\,", "\\=", "é", ".", "\\x"], k=rng.randrange(2)))


def random_line(rng):
    tags = [f"{random_name(rng, name)}={random_name(rng, 'v')}" for name in rng.sample("tuw", rng.randrange(3))]
    fields = [f"{random_name(rng, kind)}={VALUES[kind](rng)}" for kind in rng.choices("fibs", k=rng.randrange(1, 4))]
    moment = str(SECOND * 10**9 + rng.choice([0, 1, 999_999, 10**6, -1, rng.randrange(10**9)]))
    fault = rng.randrange(60)
    if fault < 3:
        fields.append(f"f={rng.choice(BAD_VALUES)}")
    elif fault < 6:
        tags.append(rng.choice(["x", "x=", "=y", "x=y=z", "x=1,x=2"]))
    elif fault < 8:
        moment = rng.choice(["1.5", "1e3", "noon", "9223372036854775808", "1 1"])
    elif fault == 8:
        return rng.choice(["", "# m0 f=1 1", "m0", "   "])
    gap = " " * rng.choice([1, 1, 1, 2])
    return ",".join([f"m{rng.randrange(3)}", *tags]) + gap + ",".join(fields) + gap + moment


def influx(port, path, body=""):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("POST", path, body.encode())
    response = connection.getresponse()
    return response.status, response.read().decode()


def comparable(point):
    """Both print a whole double as they like."""
    return json.dumps(sorted((name, float(value) if name[0] == "f" else value) for name, value in point.items() if value is not None))


def points_of_influxdb(port: int, database: str, policy: str = "autogen") -> dict[str, list[str]]:
    points = {}
    for table in ("m0", "m1", "m2"):
        query = urllib.parse.urlencode({"db": database, "epoch": "ns", "q": f"SELECT * FROM {policy}.{table}"})
        series = json.loads(influx(port, f"/query?{query}")[1])["results"][0]["series"][0]
        points[table] = sorted(comparable(dict(zip(series["columns"], row, strict=True))) for row in series["values"])
    return points


def assert_same_points(node: Server, keyspace: str, points: dict[str, list[str]]) -> None:
    for table, theirs in points.items():
        names = [name for name, in node.values(
            f"SELECT column_name FROM system_schema.columns WHERE keyspace_name = '{keyspace}' AND table_name = '{table}'")]
        names = [name for name in names if name not in ("series", "time", "nanos")]
        rows = node.values("SELECT toUnixTimestamp(time), nanos, " + ", ".join(f'"{name}"' for name in names) + f" FROM {keyspace}.{table}")
        ours = sorted(comparable({"time": ms * 10**6 + nanos, **dict(zip(names, values, strict=True))}) for ms, nanos, *values in rows)
        assert ours == theirs, (sorted(set(ours) - set(theirs))[:3], sorted(set(theirs) - set(ours))[:3])


@test
def same_points_as_influxdb():
    """Random line protocol, with some bad lines, gets the same statuses and gives the same points as in Debian's InfluxDB."""
    seed = int(os.environ.get("RINGLET_SEED", random.randrange(1 << 32)))
    print(f"seed {seed}", flush=True)
    rng, port = random.Random(seed), free_port()
    with Server() as node:
        settings = node.folder / "influxdb.conf"
        settings.write_text(INFLUXDB.format(folder=node.folder / "influxdb", port=port, rpc_port=free_port()))
        with running("influxd", "run", "-config", settings, log=node.folder / "influxdb.log"):
            until("InfluxDB listens", lambda: listens(port))
            assert influx(port, "/query?q=CREATE+DATABASE+plant")[0] == 200
            for _ in range(2000):
                body = "\n".join(random_line(rng) for _ in range(rng.randrange(1, 10)))
                theirs, ours = influx(port, "/write?db=plant", body), node.write(body)
                assert theirs[0] == ours.status, (body, theirs, ours.text)
            theirs = points_of_influxdb(port, "plant")
            assert_same_points(node, "plant", theirs)
            print(f"{sum(map(len, theirs.values()))} points are the same", flush=True)


@test
def move_from_influxdb() -> None:
    """The manual's export of Debian's InfluxDB gives the same points in each database and policy, with corrections of earlier ones."""
    rng, port = random.Random(1), free_port()
    with Server() as node:
        folder, settings, export = node.folder / "influxdb", node.folder / "influxdb.conf", node.folder / "export.gz"
        text = INFLUXDB.format(folder=folder, port=port, rpc_port=free_port())
        settings.write_text(text.replace("[data]", '[data]\n  cache-snapshot-memory-size = "64k"'))
        with running("influxd", "run", "-config", settings, log=node.folder / "influxdb.log"):
            until("InfluxDB listens", lambda: listens(port))
            statements = "CREATE DATABASE home; CREATE DATABASE garden; CREATE RETENTION POLICY yearly ON home DURATION INF REPLICATION 1"
            assert influx(port, "/query?" + urllib.parse.urlencode({"q": statements}))[0] == 200
            for count in (3000, 100):  # the first go to data files, and the others stay in the log
                for target in ("db=home", "db=home&rp=yearly", "db=garden"):
                    influx(port, f"/write?{target}", "\n".join(random_line(rng) for _ in range(count)))
                until("InfluxDB writes its data files", lambda: len(list(folder.rglob("*.tsm"))) >= 3)
            home, yearly, garden = (points_of_influxdb(port, *origin) for origin in (("home",), ("home", "yearly"), ("garden",)))
        subprocess.run(["influx_inspect", "export", "-datadir", folder / "data", "-waldir", folder / "wal", "-compress", "-out", export],
                       check=True, capture_output=True)
        imported = done(node.command("import", "home", export))
        assert_same_points(node, "home", home)
        assert_same_points(node, "garden", garden)
        assert_same_points(node, imported.err.partition("policy yearly: keyspace ")[2].split()[0], yearly)


run_all()
