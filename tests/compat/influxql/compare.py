"""Generated queries get the same answers from Ringlet and from Debian's InfluxDB 1.6.

RINGLET_QUERIES is their number, a tenth of which go to a ring, and RINGLET_SEED chooses them.
"""

import collections
import contextlib
import http.client
import json
import math
import os
import random
import re
import shutil
import urllib.parse
from collections.abc import Iterator
from typing import Any

import requests_test  # noqa: F401 (it adds its tests)
from free_port import free_port
from generator import HOUR, Queries, Scene, points, scene
from kit import INFLUXDB, Server, listens, running, until
from suite import Folder, done, run_all, test

QUERIES = int(os.environ.get("RINGLET_QUERIES", "600"))
SEED = int(os.environ.get("RINGLET_SEED", "1"))
PER_REQUEST, SHOWN_MAX = 10, 20
NETWORK = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"  # this run's own


class Client:
    def __init__(self, host: str, port: int, level: str = "quorum") -> None:
        self.connection, self.level = http.client.HTTPConnection(host, port, timeout=120), level

    def post(self, path: str, body: str, parameters: str = "") -> bytes:
        headers = {"Content-Type": "application/x-www-form-urlencoded" if path == "/query" else "text/plain"}
        self.connection.request("POST", f"{path}?db=plant&consistency={self.level}{parameters}", body.encode(), headers)
        try:
            response = self.connection.getresponse()
        except ConnectionError as error:
            raise AssertionError(f"port {self.connection.port} did not answer {urllib.parse.unquote_plus(body)}") from error
        answer = response.read()
        assert response.status < 300, (answer, body[:2000])
        return answer

    def write(self, lines: list[str]) -> None:
        self.post("/write", "\n".join(lines))

    def ask(self, queries: list[str], parameters: str = "") -> list[Any]:
        """The series of each query, or its error."""
        results = json.loads(self.post("/query", urllib.parse.urlencode({"q": ";".join(queries)}), parameters))["results"]
        if len(queries) > 1 and any("error" in result for result in results):
            return [self.ask([query], parameters)[0] for query in queries]
        return [result.get("error") or result.get("series", []) for result in results]


@contextlib.contextmanager
def influxdb() -> Iterator[Client]:
    """It has one shard, because SLIMIT and the first window of a transform depend on where shards end."""
    with Folder() as folder:
        port, settings = free_port(), folder / "influxdb.conf"
        text = INFLUXDB.format(folder=folder, port=port, rpc_port=free_port())
        settings.write_text(text.replace("[data]", "[data]\n  query-log-enabled = false"))
        with running("env", "GOMAXPROCS=1", "GOGC=800", "TZ=UTC", "influxd", "run", "-config", settings, log=folder / "log"):
            until("InfluxDB listens", lambda: listens(port))
            client = Client("127.0.0.1", port)
            client.ask(["CREATE DATABASE plant WITH SHARD DURATION 5000w NAME autogen"])
            yield client


def is_close(ours: object, theirs: object) -> bool:
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return ours.keys() == theirs.keys() and all(is_close(ours[key], theirs[key]) for key in ours)
    if isinstance(ours, list) and isinstance(theirs, list):
        return len(ours) == len(theirs) and all(map(is_close, ours, theirs))
    if isinstance(ours, int | float) and isinstance(theirs, int | float) and float in (type(ours), type(theirs)):
        return math.isclose(ours, theirs, rel_tol=1e-9, abs_tol=1e-9)
    return ours == theirs


def rows_in_any_order(answer: list[dict[str, Any]]) -> list[dict[str, Any]]:
    return [{**series, "values": sorted(map(repr, series["values"]))} for series in answer]


def joined_series(answer: list[dict[str, Any]]) -> dict[str, list[Any]]:
    rows = collections.defaultdict(list)
    for series in answer:
        rows[repr((series["name"], series.get("tags"), series["columns"]))] += series["values"]
    return rows


def verdict(query: str, ours: Any, theirs: Any) -> str:
    if isinstance(ours, str) or isinstance(theirs, str):
        return "different"
    if ours == theirs:
        return "equal" if ours else "equal and empty"
    if is_close(ours, theirs):
        return "equal but for rounding"
    if re.match(r"(?i)SELECT (top|bottom|distinct).* DESC", query) and rows_in_any_order(ours) == rows_in_any_order(theirs):
        return "accepted: descending within a window"
    if query.startswith("SELECT integral") and is_close(joined_series(ours), joined_series(theirs)):
        return "accepted: integrals in whole, sorted series"
    return "different"


def compare(rng: random.Random, ringlet: Client, oracle: Client, scenes: list[Scene], count: int) -> None:
    verdicts: collections.Counter[str] = collections.Counter()
    for _ in range(count // PER_REQUEST):
        queries = [Queries(rng, rng.choice(scenes)).next() for _ in range(PER_REQUEST)]
        epoch = rng.choice(["", "&epoch=ms", "&epoch=ns"])
        for query, ours, theirs in zip(queries, ringlet.ask(queries, epoch), oracle.ask(queries, epoch), strict=True):
            found = verdict(query, ours, theirs)
            verdicts[found] += 1
            if found == "different" and verdicts[found] <= SHOWN_MAX:
                print(f"{query}\n  Ringlet:  {ours}\n  InfluxDB: {theirs}")
    print(f"seed {SEED}: " + ", ".join(f"{number} {name}" for name, number in verdicts.most_common()), flush=True)
    assert not verdicts["different"]
    assert verdicts["equal and empty"] < count / 4


@test
def one_node() -> None:
    """A node with two shards answers like InfluxDB from column blocks, from memtables, and from both."""
    rng = random.Random(SEED)
    scenes = [scene(number) for number in range(12 + min(QUERIES // 1000, 60))]
    flushed, fresh = [], []
    for number, where in enumerate(scenes):
        lines, cut = points(rng, where), (0, 24, 100)[number % 3]
        flushed += lines[:cut]
        fresh += lines[cut:]
    with influxdb() as oracle, Server("--shards", 2) as node:
        ringlet = Client(node.host, node.http_port)
        oracle.write(flushed + fresh)
        ringlet.write(flushed)
        done(node.command("flush"))
        ringlet.write(fresh)
        until("the tables know their names", lambda: ringlet.ask(["SHOW MEASUREMENTS"]) == oracle.ask(["SHOW MEASUREMENTS"]))
        compare(rng, ringlet, oracle, scenes, QUERIES - QUERIES // 10)


def expect_same(ringlet: Client, oracle: Client, queries: list[str]) -> None:
    for query, ours, theirs in zip(queries, ringlet.ask(queries), oracle.ask(queries), strict=True):
        assert verdict(query, ours, theirs) != "different", f"{query}\n  Ringlet:  {ours}\n  InfluxDB: {theirs}"


def stored_points(client: Client, source: str, where: str = "") -> set[tuple[str, str, str, str]]:
    [answer] = client.ask([f"SELECT f, i, s, b, k FROM {source}{where} GROUP BY host, room"])
    return {(series["name"], series["tags"]["host"], series["tags"]["room"], repr(row)) for series in answer for row in series["values"]}


def compare_deletions(rng: random.Random, ringlet: Client, oracle: Client, where: Scene, count: int) -> None:
    lines = points(rng, where)
    source, is_in_step = f'"{where.name}", "{where.name}_b"', False
    for number in range(count):
        statement, again = Queries(rng, where).deletion(lines), rng.sample(lines, len(lines) // 2)
        if number % 2 == 0 or not is_in_step:
            for client in (ringlet, oracle):
                client.write(again if is_in_step else lines)
        [(named, condition)] = re.findall(r"^(?:DELETE|DROP \w+)(?: FROM)?(?: ([/\"]\S+))?( WHERE .*)?$", statement)
        expected = stored_points(oracle, source) - stored_points(oracle, named or source, condition)
        for client in (ringlet, oracle):
            assert (answer := client.ask([statement])) == [[]], (statement, answer)
        assert not (differing := stored_points(ringlet, source) ^ expected), (statement, differing)
        # InfluxDB's index sometimes drops a series that still has points, or keeps one without any. So its SELECT says what must be left.
        theirs = stored_points(oracle, source)
        assert theirs <= expected, (statement, theirs - expected)
        is_in_step = theirs == expected
        left = [(name, host) for name, host, _ in {point[:3] for point in expected}]
        keys, hosts = ringlet.ask([f"SHOW SERIES FROM {source}", f"SHOW TAG VALUES FROM {source} WITH KEY = host"])
        assert sum(len(series["values"]) for series in keys) == len(left), statement
        assert {(series["name"], host) for series in hosts for _, host in series["values"]} == set(left), statement


@test
def deletions() -> None:
    """After deletions, and after deleted points are written again, a node has the points that InfluxDB's SELECT does not cover, and their series."""
    with influxdb() as oracle, Server("--shards", 2) as node:
        compare_deletions(random.Random(SEED), Client(node.host, node.http_port), oracle, scene(0), 50 + QUERIES // 100)


@test
def rare_forms() -> None:
    """Constants, repeated ranges, fixed zones, and questions that need several passes at 64M get InfluxDB's answers."""
    hours = "time >= 42h AND time < 48h"
    month = "time >= 0 AND time < 30d"
    with influxdb() as oracle, Server() as node:
        ringlet = Client(node.host, node.http_port)
        for client in (ringlet, oracle):
            client.write([f"meter,h={'abc'[hour % 3]} kwh={hour} {hour * HOUR}" for hour in [*range(72), 4800]])
            for phase in range(4):
                client.write([f"power,phase={phase} w={(minute * 4 + phase) * 7919 % 172801} {minute * HOUR // 60}" for minute in range(43200)])
        expect_same(ringlet, oracle, [
            *(f"SELECT sum(d) FROM (SELECT {call} AS d FROM meter) WHERE {hours} GROUP BY time(1d) ORDER BY time {order}"
              for call in ("difference(kwh)", "derivative(kwh)", "elapsed(kwh)", "moving_average(kwh, 2)") for order in ("ASC", "DESC")),
            f"SELECT kwh FROM meter WHERE (h = 'a' AND {hours}) OR (h = 'b' AND {hours})",
            "SELECT percentile(kwh, 90+5) FROM meter WHERE time < 3d GROUP BY time(12h*2)",
            "SHOW TAG VALUES FROM meter WITH KEY = h ORDER BY time DESC",
            "SELECT count(kwh) FROM meter WHERE _name = 'meter'",
            *(f"SELECT sum(kwh) FROM meter WHERE time > 199d AND time < 201d GROUP BY time(1d) tz('{zone}')" for zone in ("EST", "MST", "Local")),
            f"SELECT max(y) FROM (SELECT sum(x) AS y FROM (SELECT mean(w) AS x FROM power WHERE {month} GROUP BY time(1m), phase) WHERE {month} GROUP BY time(1m))",
            "SELECT percentile(w, 95) FROM power",
            f"SELECT median(w), count(w), percentile(w, 1) FROM power WHERE {month} GROUP BY time(20d)"])


def wait_for_ring(nodes: list[Server]) -> None:
    def sees_all(node: Server) -> bool:
        return [member["state"] for member in node.request("GET", "/api/v1/ring").json().get("nodes", [])] == ["up"] * len(nodes)

    until("all nodes see each other", lambda: all(map(sees_all, nodes)))


def delete_while_down(nodes: list[Server]) -> None:
    """The node that has missed a snapshot neither takes a second one nor adds its later state to the first."""
    first, _, last = nodes
    Client(first.host, first.http_port, "all").write([f"away,d={name} v=1 1" for name in "abc"])
    last.kill()
    client = Client(first.host, first.http_port, "")
    notice = client.post("/query", "q=DROP+SERIES+FROM+away+WHERE+d%3D'a'").decode()
    assert "did not respond" in notice, notice
    last.start()
    wait_for_ring(nodes)
    assert b"No new snapshot" in Client(last.host, last.http_port, "").post("/query", "q=DROP+SERIES+FROM+away+WHERE+d%3D'b'")
    done(first.command(*notice.split("`")[1].split()[1:]))
    assert [series["values"][0][1] for series in client.ask(["SELECT count(v) FROM away, away_restored"])[0]] == [1, 3]


@test
def ring_with_stale_replica() -> None:
    """At QUORUM, a node that has missed points and corrections answers like InfluxDB. Reads repair it, so there are many measurements."""
    rng, port = random.Random(SEED + 1), free_port()
    scenes = [scene(number) for number in range(4 + min(QUERIES // 1000, 100))]
    lines = [line for where in scenes for line in points(rng, where)]
    with influxdb() as oracle, contextlib.ExitStack() as stack:
        nodes: list[Server] = []
        for number in (1, 2, 3):
            joining = ["--join", f"{nodes[0].host}:{port}", "--token", done(nodes[0].command("invite")).out.strip()] if nodes else []
            nodes.append(stack.enter_context(Server("--peer-port", port, "--shards", 1, *joining, host=f"{NETWORK}.{number}")))
            wait_for_ring(nodes)
        first, _, stale = nodes
        oracle.write(lines)
        early = Client(first.host, first.http_port, "all")
        early.write([line.replace("f=-", "f=") for line in lines[::2] if "host=e" not in line])
        until("the tables know their names", lambda: early.ask(["SHOW MEASUREMENTS"]) == oracle.ask(["SHOW MEASUREMENTS"]))
        done(stale.command("flush"))
        stale.kill()
        Client(first.host, first.http_port).write(lines)
        first.kill()
        shutil.rmtree(first.folder / "data/hints", ignore_errors=True)
        first.start()
        stale.start()
        wait_for_ring(nodes)
        sums = ["SELECT sum(f) FROM m0"]
        assert Client(stale.host, stale.http_port, "one").ask(sums) != oracle.ask(sums), "the replica is not stale"
        compare(rng, Client(stale.host, stale.http_port), oracle, scenes, QUERIES // 10)
        clients = [Client(node.host, node.http_port) for node in nodes]
        for client in clients:
            compare_deletions(rng, client, oracle, scenes[0], 4)
        clients[0].write(["m0 f=1 1"])
        assert clients[0].ask(["DROP MEASUREMENT m0"]) == [[]]
        until("all nodes have dropped it", lambda: not any(client.ask(["SHOW FIELD KEYS FROM m0"])[0] for client in clients))
        names = done(first.command("snapshot", "list", "--names")).out.split()
        assert [name.partition("-")[0] for name in names if re.search(r"-m0(\.\d+)?$", name)] == ["deleted"], names
        delete_while_down(nodes)


if __name__ == "__main__":
    run_all()
