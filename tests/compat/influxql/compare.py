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

from free_port import free_port
from generator import Queries, Scene, points, scene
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
        with running("env", "GOMAXPROCS=1", "GOGC=800", "influxd", "run", "-config", settings, log=folder / "log"):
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


def wait_for_ring(nodes: list[Server]) -> None:
    def sees_all(node: Server) -> bool:
        return [member["state"] for member in node.request("GET", "/api/v1/ring").json().get("nodes", [])] == ["up"] * len(nodes)

    until("all nodes see each other", lambda: all(map(sees_all, nodes)))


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


if __name__ == "__main__":
    run_all()
