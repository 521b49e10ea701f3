"""The retention of a keyspace, from CQL, from InfluxDB's clients and from an import."""

import contextlib
import json
import random
import time

from history import load
from influx_clients import databases, influxql
from kit import Server, basic, until
from ring import start_ring
from suite import done, refused, ringlet, test

DAY = 86400 * 10**9


def limits(node: Server, keyspace: str = "plant") -> dict[str, int]:
    """The max_age of each table in days."""
    tables = json.loads(done(node.command("tables", "--json")).out)["tables"]
    return {one["table"]: (one["retention"] or {}).get("max_age_seconds", 0) // 86400 for one in tables if one["keyspace"] == keyspace}


def policies(node: Server, database: str) -> list[tuple[str, str, bool]]:
    rows = influxql(node, "GET", f'SHOW RETENTION POLICIES ON "{database}"').has(200).json()["results"][0]["series"][0]["values"]
    return [(row[0], row[1], row[4]) for row in rows]


def description(node: Server, keyspace: str = "plant") -> str:
    return done(ringlet("cql", node.host, node.cql_port, "-e", f"DESCRIBE KEYSPACE {keyspace}", *node.login)).out


@test
def keyspace_limits_created_tables() -> None:
    """Present and future tables of devices follow the keyspace, others choose, and a restart, DESCRIBE and a restore keep all of that."""
    with Server() as node:
        now = time.time_ns()
        done(load(node, "plant", "".join(f"{name} v={age} {now - age * DAY}\n" for name in ("m", "own", "free", "tuned") for age in (8, 1))))
        node.rows("CREATE TABLE plant.mine (series text, time timestamp, nanos int, v double, PRIMARY KEY (series, time, nanos));"
                  "CREATE TABLE plant.joined (k int PRIMARY KEY) WITH retention = {'keyspace': true};"
                  "ALTER TABLE plant.own WITH retention = {'max_age': '30d'}; ALTER TABLE plant.free WITH retention = {};"
                  "ALTER TABLE plant.tuned WITH compaction = {'class': 'LeveledCompactionStrategy'}")
        done(node.command("snapshot", "--name", "unlimited"))
        node.rows("ALTER KEYSPACE plant WITH retention = {'max_age': '7d'}; ALTER KEYSPACE plant WITH durable_writes = true")
        assert [len(node.values(f"SELECT v FROM plant.{name}")) for name in ("m", "own", "free", "tuned")] == [1, 2, 2, 1]
        node.write("later v=1").has(204)
        node.mqtt("add", "r/{dev}", "--table", "plant.r")
        refused(load(node, "plant", f"new v=1 {now - 8 * DAY}\n"), "retention horizon of plant.new", "Nothing was imported")
        done(load(node, "plant", f"mine v=1 {now - 8 * DAY}\n"))
        wanted = {"m": 7, "own": 30, "free": 0, "tuned": 7, "mine": 0, "joined": 7, "later": 7, "r": 7}
        node.kill()
        assert limits(node.start()) == wanted
        node.rows(description(node).replace("plant", "twin"))
        assert limits(node, "twin") == wanted
        node.rows("ALTER KEYSPACE twin WITH retention = {}")
        assert limits(node, "twin") == dict.fromkeys(wanted, 0) | {"own": 30}

        done(node.command("compact", "plant"))
        done(node.command("snapshot", "--name", "limited"))
        node.rows("DROP KEYSPACE plant")
        done(node.command("restore", "limited", "plant", "--incomplete"))
        assert limits(node) == wanted and policies(node, "plant") == [("autogen", "168h0m0s", True)]
        node.rows("DROP TABLE plant.m")
        refused(node.command("restore", "unlimited", "plant.m"), "retention of plant.m")
        done(node.command("restore", "unlimited", "plant.m", "--as", "plant.copy"))
        assert len(node.values("SELECT v FROM plant.copy")) == 2
        done(node.command("restore", "unlimited", "plant.m", "--as", "twin.copy"))
        node.rows("ALTER KEYSPACE twin WITH retention = {'max_age': '7d'}")
        assert len(node.values("SELECT v FROM twin.copy")) == 2
        done(node.command("rollup", "add", "plant.later", "--every", "1h"))
        assert {days for name, days in limits(node).items() if name not in wanted} == {0}


@test
def keyspace_shares_max_bytes() -> None:
    """Small tables and a large one lose their oldest rows together, and no more than the limit needs."""
    rng, names, rounds = random.Random(1), [f"t{i}" for i in range(24)], 100
    with Server("--shards", 2) as node:
        done(load(node, "plant", "".join(f'{name},s={i % 4} i={i}i,pad="{rng.randbytes(3000 if name == "t0" else 300).hex()}" {20000 * DAY + i * 10**9}\n'
                                         for i in range(rounds) for name in names)))
        done(node.command("flush"))
        node.rows("ALTER KEYSPACE plant WITH retention = {'max_bytes': '1M'}")

        def size() -> int:
            return sum(one["sstable_bytes"] for one in node.request("GET", "/api/v1/tables").json()["tables"] if one["keyspace"] == "plant")

        until("the tables fit", lambda: size() <= 1 << 20)
        (first, count), = set(node.values("".join(f"SELECT min(i), count(i) FROM plant.{name};" for name in names)))
        assert first + count == rounds and 35 < count < rounds and size() > 750_000, (first, count, size())


@test
def policies_never_shorten() -> None:
    """InfluxQL sets and lengthens max_age with the permissions of CQL, and keeps max_bytes and existing rows."""
    with Server(passwords=True) as node:
        influxql(node, "POST", 'CREATE DATABASE "it\'s" WITH DURATION 1d12h REPLICATION 1 NAME brief').has(200)
        assert policies(node, "it's") == [("brief", "36h0m0s", True)] and databases(node) == ["it's"]
        influxql(node, "POST", "CREATE RETENTION POLICY week ON plant DURATION 1w REPLICATION 1").has(400, "database not found")
        node.rows("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy'} AND retention = {'max_bytes': '1G'}")
        for _ in range(2):
            influxql(node, "POST", "CREATE RETENTION POLICY week ON plant DURATION 1w REPLICATION 1 DEFAULT").has(200)
            influxql(node, "POST", "CREATE RETENTION POLICY year ON plant DURATION 52w REPLICATION 1").has(200)
            node.request("POST", "/api/v2/write?bucket=plant/week", "m v=1 1").has(204)
            node.write("m v=2 1", "db=plant&rp=year").has(204)
        assert node.values("SELECT v FROM plant.m") == [(1.0,)] and databases(node) == ["it's", "plant"]
        for statement in ("CREATE DATABASE plant WITH DURATION 1h", "ALTER RETENTION POLICY year ON plant DURATION 1h",
                          "CREATE RETENTION POLICY hour ON plant DURATION 1h REPLICATION 1 DEFAULT"):
            influxql(node, "POST", statement).has(400, "shorten", "ALTER KEYSPACE")
        influxql(node, "POST", "ALTER RETENTION POLICY year ON plant DEFAULT").has(400, "own keyspace")
        node.rows("CREATE ROLE plug WITH LOGIN = true AND PASSWORD = 'secret'; GRANT MODIFY ON KEYSPACE plant TO plug")
        for statement in ("ALTER RETENTION POLICY week ON plant DURATION INF", "CREATE RETENTION POLICY p ON plant DURATION 1d"):
            influxql(node, "POST", statement, basic("plug", "secret")).has(403)
        assert policies(node, "plant") == [("week", "168h0m0s", True), ("autogen", "0s", False), ("year", "8736h0m0s", False)]
        influxql(node, "POST", "ALTER RETENTION POLICY week ON plant DURATION 8d").has(200)
        assert "retention = {'max_age': '8d', 'max_bytes': '1G'}" in description(node) and limits(node) == {"m": 8}


@test
def import_sets_harmless_durations() -> None:
    """The duration in a file applies unless it could remove stored or imported points, and the database keeps its name."""
    with Server() as node:
        head = "CREATE DATABASE d\nCREATE RETENTION POLICY w ON d DURATION 7d REPLICATION 1 DEFAULT\n# CONTEXT-DATABASE:d\n# CONTEXT-RETENTION-POLICY:w\n"
        node.write("m v=1").has(204)
        for database, age, message, duration in (("my-home", 1, "now the keyspace's", "168h0m0s"), ("old", 8, "not set", "0s"), ("plant", 1, "shorten", "0s")):
            assert message in done(load(node, database, f"{head}m v=1 {time.time_ns() - age * DAY}\n")).err
            assert policies(node, database) == [("autogen", duration, True)] and database in databases(node)


@test
def keyspace_retention_in_a_ring() -> None:
    """A node that was away gets the limits, and applies them to the tables that it creates."""
    with contextlib.ExitStack() as stack:
        first, second, third = start_ring(stack, "--clock-trusted")
        now = time.time_ns()
        first.request("POST", "/api/v1/import?db=plant&consistency=all", f"m v=8 {now - 8 * DAY}\nm v=1 {now}").has(200)
        third.kill()
        second.rows("ALTER KEYSPACE plant WITH retention = {'max_age': '7d', 'max_bytes': '1M'}")
        third.start()
        until("the node takes writes", lambda: third.write("later v=1").status == 204)
        assert limits(third) == {"m": 7, "later": 7} and third.values("CONSISTENCY QUORUM; SELECT v FROM plant.m") == [(1.0,)]
