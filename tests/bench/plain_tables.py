"""The CPU time of ordinary tables beside SQLite, and of exact vector search beside numpy, in one run.

import    500,000 rows of CSV into a new table, with the client and a flush. SQLite gets them from Python's csv module in one transaction.
scans     a sum and a filter over those rows: as the import left them, and compacted
vectors   the ten nearest of 100,000 vectors of 128 floats, by cosine. numpy multiplies a matrix that it has normalised beforehand.
map       one entry of a map of 10,000 entries of 100 bytes. SQLite has them as rows.
queue     the head of a queue after 50,000 row deletions, and a cycle that writes, reads the head and deletes up to it

Each node has one shard and --memory 256M, and listens on RINGLET_HOST. RINGLET_BASELINE names an earlier binary to run beside it.
A wrong answer fails the run; a missed goal does not.
"""

import argparse
import contextlib
import csv
import math
import os
import pathlib
import random
import resource
import sqlite3
import statistics
import struct
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping

os.environ["OPENBLAS_NUM_THREADS"] = "1"
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "compat/limits"))

import ingest_servers as servers
import numpy as np
import rounds
from wire import Client

ROWS, VECTORS, DIMENSION, ENTRIES, DELETED, CYCLES = 500_000, 100_000, 128, 10_000, 50_000, 4500
ROUND_SECONDS = 0.02


class Node(servers.Ringlet):
    host, memory = os.environ.get("RINGLET_HOST", "127.0.0.1"), "256M"

    def __init__(self, folder: pathlib.Path, binary: str) -> None:
        self.binary = binary
        folder.mkdir()
        super().__init__(folder)

    def prepare(self) -> None:
        self.connect()
        servers.until("the node serves CQL", lambda: "" != self.post("/metrics", method="GET"))
        self.client = Client(self.cql_port, timeout=600, host=self.host)
        self.cells("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")

    def cells(self, statement: str) -> list[bytes]:
        """Those of a result whose columns have native types."""
        body = self.client.must(statement).body
        if warnings := struct.unpack_from(">H", body)[0]:  # the kind of a result begins with two zeros
            body = body[2:]
            for _ in range(warnings):
                body = body[2 + struct.unpack_from(">H", body)[0]:]
        if body[:4] != b"\0\0\0\2":
            return []
        at = 12
        for skipped in [0, 0] + [2] * struct.unpack_from(">I", body, 8)[0]:  # keyspace and table, then each name with its type
            at += 2 + struct.unpack_from(">H", body, at)[0] + skipped
        at += 4
        cells = []
        while at < len(body):
            size = max(0, struct.unpack_from(">i", body, at)[0])
            cells.append(body[at + 4:at + 4 + size])
            at += 4 + size
        return cells

    def load(self, table: str, file: pathlib.Path) -> None:
        self.run("import", f"ks.{table}", file, "--host", self.host, "--port", self.cql_port)
        self.maintain("flush", table)

    def maintain(self, command: str, table: str) -> None:
        self.run(command, f"ks.{table}", "--host", self.host, "--http-port", self.port)


Nodes = Mapping[str, Node]


def children_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def timed(clock: Callable[[], float], work: Callable[[], object]) -> Callable[[], float]:
    """A round, which repeats cheap work and returns its milliseconds."""
    def one_round() -> float:
        began, count = clock(), 0
        while count == 0 or clock() - began < ROUND_SECONDS:
            work()
            count += 1
        return (clock() - began) * 1000 / count
    return one_round


def report(label: str, samples: Mapping[str, list[float]], peer: str, goal: float | None) -> None:
    print(rounds.line(label, samples, ",.3f", less_is_better=True))
    if goal is not None:
        found = {name: statistics.median(rounds.ratios(each, samples[peer])) for name, each in samples.items() if name != peer}
        print(f"    times {peer}: " + ", ".join(f"{name} {ratio:.2f}" for name, ratio in found.items()) +
              f"; the goal of {goal} is {'met' if found['Ringlet'] <= goal else 'MISSED'}")


def compare(label: str, nodes: Nodes, statement: str, is_right: Callable[[list[bytes]], bool], peer: tuple[str, Callable[[], object]],
            goal: float | None = None) -> None:
    def of_node(node: Node) -> Callable[[], float]:
        if not all(is_right(node.cells(statement)) for _ in range(3)):  # which also warms the cache
            raise SystemExit(f"{node.binary} gives a wrong answer to {statement[:80]}")
        return timed(node.cpu_seconds, lambda: node.client.must(statement))
    runs = {name: of_node(node) for name, node in nodes.items()} | {peer[0]: timed(time.process_time, peer[1])}
    report(f"{label}, ms", rounds.alternate(runs, ARGUMENTS.rounds), peer[0], goal)
    if ARGUMENTS.wait:
        input(f"process {nodes['Ringlet'].process.pid} serves CQL on port {nodes['Ringlet'].cql_port}; Enter goes on")


def integers(cells: list[bytes]) -> list[int]:
    return [int.from_bytes(cell, "big", signed=True) for cell in cells]


def orders(nodes: Nodes, folder: pathlib.Path, database: sqlite3.Connection) -> None:
    rng = random.Random(1)
    file = folder / "orders.csv"
    with file.open("w") as out:
        out.write("id,customer,city,amount,note\n")
        out.writelines(f"{i},{rng.randrange(50_000)},city{rng.randrange(200)},{rng.randrange(100_000) / 100},order {rng.getrandbits(64):x}\n"
                       for i in range(ROWS))

    def into_node(node: Node) -> Callable[[], float]:
        def one_round() -> float:
            node.cells("DROP TABLE IF EXISTS ks.orders")
            node.cells("CREATE TABLE ks.orders (id bigint PRIMARY KEY, customer int, city text, amount double, note text) "
                       "WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}")
            began = node.cpu_seconds() + children_seconds()
            node.load("orders", file)
            return (node.cpu_seconds() + children_seconds() - began) * 1e6 / ROWS
        return one_round

    def into_sqlite() -> float:
        database.execute("DROP TABLE IF EXISTS orders")
        database.execute("CREATE TABLE orders (id bigint PRIMARY KEY, customer int, city text, amount double, note text)")
        began = time.process_time()
        with database, file.open() as lines:
            next(lines)
            database.executemany("INSERT INTO orders VALUES (?, ?, ?, ?, ?)", csv.reader(lines))
        return (time.process_time() - began) * 1e6 / ROWS

    runs = {name: into_node(node) for name, node in nodes.items()} | {"SQLite": into_sqlite}
    report("import of CSV, microseconds a row", rounds.alternate(runs, 3 if "import" in ARGUMENTS.only else 1), "SQLite", 1)
    if "scans" not in ARGUMENTS.only:
        return
    summed, filtered = "SELECT sum(amount) FROM orders", "SELECT id FROM orders WHERE amount > 999"
    total, ids = database.execute(summed).fetchone()[0], sorted(row[0] for row in database.execute(filtered))
    for state in ("as imported", "compacted"):
        compare(f"a sum, {state}", nodes, summed.replace("orders", "ks.orders"), lambda cells: math.isclose(struct.unpack(">d", cells[0])[0], total),
                ("SQLite", lambda: database.execute(summed).fetchall()), 1.5)
        compare(f"a filter, {state}", nodes, filtered.replace("orders", "ks.orders") + " ALLOW FILTERING", lambda cells: sorted(integers(cells)) == ids,
                ("SQLite", lambda: database.execute(filtered).fetchall()), 1.5)
        for node in nodes.values():
            node.maintain("compact", "orders")


def vectors(nodes: Nodes, folder: pathlib.Path) -> None:
    thousandths = np.random.default_rng(1).integers(-1000, 1001, (VECTORS + 1, DIMENSION))
    words = [str(number / 1000) for number in range(-1000, 1001)]
    texts = [f"[{','.join(map(words.__getitem__, row))}]" for row in (thousandths + 1000).tolist()]
    file = folder / "vectors.csv"
    file.write_text("k,e\n" + "".join(f'{k},"{text}"\n' for k, text in enumerate(texts[:-1])))
    for node in nodes.values():
        node.cells(f"CREATE TABLE ks.vectors (k int PRIMARY KEY, e vector<float, {DIMENSION}>)")
        node.cells("CREATE INDEX ON ks.vectors (e) USING 'sai'")
        node.load("vectors", file)
        node.maintain("compact", "vectors")
    unit = (thousandths / np.linalg.norm(thousandths, axis=1, keepdims=True)).astype(np.float32)

    def nearest() -> list[int]:
        products = unit[:-1] @ unit[-1]
        best = np.argpartition(-products, 10)[:10]
        return [int(k) for k in best[np.argsort(-products[best])]]
    compare("the ten nearest vectors", nodes, f"SELECT k FROM ks.vectors ORDER BY e ANN OF {texts[-1]} LIMIT 10",
            lambda cells: integers(cells) == nearest(), ("numpy", nearest), 3)


def large_map(nodes: Nodes, database: sqlite3.Connection) -> None:
    rng = random.Random(1)
    entries = {key: rng.randbytes(50).hex() for key in range(ENTRIES)}
    with database:
        database.execute("CREATE TABLE entries (k int, key int, value text, PRIMARY KEY (k, key))")
        database.executemany("INSERT INTO entries VALUES (1, ?, ?)", entries.items())
    for node in nodes.values():
        node.cells("CREATE TABLE ks.maps (k int PRIMARY KEY, m map<int, text>)")
        node.cells(f"INSERT INTO ks.maps (k, m) VALUES (1, {entries})")
    for state in ("in a memtable", "in a file"):
        compare(f"one entry of a map {state}", nodes, "SELECT m[5000] FROM ks.maps WHERE k = 1", lambda cells: cells == [entries[5000].encode()],
                ("SQLite", lambda: database.execute("SELECT value FROM entries WHERE k = 1 AND key = 5000").fetchall()))
        for node in nodes.values():
            node.maintain("flush", "maps")


def queue(nodes: Nodes, database: sqlite3.Connection) -> None:
    with database:
        database.execute("CREATE TABLE queue (k int, c int, v text, PRIMARY KEY (k, c))")
        database.executemany("INSERT INTO queue VALUES (1, ?, 'job')", ((c,) for c in range(DELETED + 100)))
        database.execute("DELETE FROM queue WHERE c < ?", (DELETED,))
    for node in nodes.values():
        node.cells("CREATE TABLE ks.queue (k int, c int, v text, PRIMARY KEY (k, c))")
        for form, count in (("INSERT INTO ks.queue (k, c, v) VALUES (1, {}, 'job');", DELETED + 100),
                            ("DELETE FROM ks.queue WHERE k = 1 AND c = {};", DELETED)):
            for first in range(0, count, 100):
                node.cells(f"BEGIN UNLOGGED BATCH {' '.join(map(form.format, range(first, first + 100)))} APPLY BATCH")
    for state in ("in a memtable", "in a file"):
        compare(f"the head of a queue {state}", nodes, "SELECT c FROM ks.queue WHERE k = 1 LIMIT 1", lambda cells: integers(cells) == [DELETED],
                ("SQLite", lambda: database.execute("SELECT c FROM queue WHERE k = 1 ORDER BY c LIMIT 1").fetchall()))
        for node in nodes.values():
            node.maintain("flush", "queue")

    def cycles(node: Node, first: int) -> float:
        """Only the reads count, because the syncs of the writes vary by more than they take."""
        spent = 0.0
        for c in range(first, first + CYCLES // 9):
            node.cells(f"INSERT INTO ks.cycles (k, c) VALUES (1, {c})")
            began = node.cpu_seconds()
            head = integers(node.cells("SELECT c FROM ks.cycles WHERE k = 1 LIMIT 1"))
            spent += node.cpu_seconds() - began
            if head != [c]:
                raise SystemExit(f"{node.binary} gives a wrong head of a queue")
            node.cells(f"DELETE FROM ks.cycles WHERE k = 1 AND c <= {c}")
        return spent * 1e6 / (CYCLES // 9)
    for name, node in nodes.items():
        node.cells("CREATE TABLE ks.cycles (k int, c int, PRIMARY KEY (k, c))")
        spent = [cycles(node, first) for first in range(0, CYCLES, CYCLES // 9)]
        print(f"the read in a cycle that deletes up to the head, {name}: {spent[0]:.0f} microseconds at first, {spent[-1]:.0f} after {CYCLES:,} steps")


@contextlib.contextmanager
def started(folder: pathlib.Path) -> Iterator[Nodes]:
    with contextlib.ExitStack() as stack:
        nodes = {}
        for name, binary in (("Ringlet", servers.RINGLET), (rounds.BASELINE, rounds.baseline())):
            if binary is not None:
                nodes[name] = Node(folder / name, str(binary))
                stack.callback(nodes[name].stop)
                nodes[name].prepare()
        yield nodes


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="ringlet-plain-", dir=os.environ.get("RINGLET_CACHE")) as name:
        folder = pathlib.Path(name)
        with started(folder) as nodes, contextlib.closing(sqlite3.connect(folder / "sqlite.db")) as database:
            if "import" in ARGUMENTS.only or "scans" in ARGUMENTS.only:
                orders(nodes, folder, database)
            if "vectors" in ARGUMENTS.only:
                vectors(nodes, folder)
            if "map" in ARGUMENTS.only:
                large_map(nodes, database)
            if "queue" in ARGUMENTS.only:
                queue(nodes, database)


PARSER = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
PARSER.add_argument("--only", type=lambda text: text.split(","), default="import,scans,vectors,map,queue")
PARSER.add_argument("--rounds", type=int, default=9)
PARSER.add_argument("--wait", action="store_true", help="pause after each query, for a profiler")
ARGUMENTS = PARSER.parse_args()
main()
