"""The servers' CPU time for everyday queries of series, with nodes of 64 MiB and one shard.

ring     three nodes at ONE and QUORUM beside one node: a million compacted readings of 100 series
growth   --millions readings of 1,000 series over a year beside a hundredth and a tenth of them, in the files that the writes leave.
         The costs of ingest include all flushes and compactions
live     aggregates of two million readings of 20 series on three nodes: quiet, while writes arrive, and while a fourth node joins
groups   groups of 100,000 series beside those of 10,000, with ten readings each
readers  a small query alone, and beside eight clients that read large answers slowly
"""

import argparse
import concurrent.futures
import contextlib
import functools
import itertools
import pathlib
import random
import socket
import statistics
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from answers import until  # noqa: E402
from cassandra import ConsistencyLevel  # noqa: E402
from cassandra.query import SimpleStatement  # noqa: E402
from members import Ring, replicated, states  # noqa: E402
from suite import done  # noqa: E402

FIRST_SECOND, YEAR = 1_735_689_600, 365 * 86400
SCAN_PAGE = 200  # series; a page of a full scan must fit into the timeout of one request
COUNTS = SimpleStatement("SELECT count(value) FROM plant.m GROUP BY series", fetch_size=SCAN_PAGE)
QUERIES = {
    "Latest values": "SELECT series, last(value) FROM plant.m GROUP BY series",
    "First rows": "SELECT series, time, value FROM plant.m PER PARTITION LIMIT 1",
    "List of series": "SELECT DISTINCT series, sensor FROM plant.m",
    "Mean of each series": SimpleStatement("SELECT series, avg(value) FROM plant.m GROUP BY series", fetch_size=SCAN_PAGE),
    "Daily means of one": "SELECT avg(value) FROM plant.m WHERE series = 'sensor=s7' GROUP BY floor(time, 1d)",
    "Newest 100 of one": "SELECT time, value FROM plant.m WHERE series = 'sensor=s7' ORDER BY time DESC LIMIT 100",
}
# A query that names the keyspace is CQL, and any other InfluxQL.
AGGREGATES = {
    "Mean": "SELECT mean(value) FROM m",
    "Daily means": "SELECT mean(value) FROM m GROUP BY time(1d) fill(none)",
    "CQL, mean of each": "SELECT avg(value) FROM plant.m GROUP BY series",
}
GROUPINGS = {
    "Mean by sensor": "SELECT mean(value) FROM m GROUP BY sensor",
    "Latest by all tags": "SELECT last(value) FROM m GROUP BY *",
    "Mean by 100 rooms": "SELECT mean(value) FROM m GROUP BY room",
    "Sum of latest": "SELECT sum(last) FROM (SELECT last(value) FROM m GROUP BY sensor)",
    "Daily means by sensor": "SELECT mean(value) FROM m GROUP BY sensor, time(1d) fill(none)",
    "CQL, by series": "SELECT avg(value) FROM plant.m GROUP BY series",
    "CQL, by sensor": "SELECT sensor, avg(value) FROM plant.m GROUP BY sensor ALLOW FILTERING",
    "CQL, by 100 rooms": "SELECT room, avg(value) FROM plant.m GROUP BY room ALLOW FILTERING",
    "CQL, top ten": "SELECT sensor, avg(value) AS a FROM plant.m GROUP BY sensor ORDER BY a DESC LIMIT 10 ALLOW FILTERING",
    "CQL, sensor and day": "SELECT avg(value) FROM plant.m GROUP BY sensor, floor(time, 1d) ALLOW FILTERING",
}
Costs = dict[str, float]


def write(ring: Ring, body: bytes) -> None:
    url = f"http://{ring.members[0].address}:8080/write?db=plant&precision=s"
    for tries_left in reversed(range(60)):
        try:
            urllib.request.urlopen(url, body, timeout=60).close()
            break
        except urllib.error.HTTPError as error:
            if error.code != 503 or not tries_left:
                raise
            time.sleep(1)


def load(ring: Ring, series: int, readings: int) -> None:
    """Writes random walks with one decimal place, in the order of time. They turn back every 500 steps."""
    ring.connect().execute(replicated("plant", len(ring.members)))
    rng, values, moments = random.Random(1), [50.0] * series, []
    for _ in range(500):
        values = [value + rng.gauss(0, 0.3) for value in values]
        moments.append("".join(f"m,sensor=s{i} value={value:.1f} @\n" for i, value in enumerate(values)).encode())
    moments += moments[::-1]
    steps, at_once = readings // series, 10_000 // series
    for first in range(0, steps, at_once):
        body = b"".join(moments[step % 1000].replace(b"@", b"%d" % (FIRST_SECOND + YEAR // steps * step))
                        for step in range(first, first + at_once))
        write(ring, body)
    for member in ring.members:
        done(member.ask("flush", "plant.m"))


def cpu_seconds(ring: Ring) -> float:
    return sum(time.clock_gettime((~member.process.pid << 3) | 2) for member in ring.members)


def is_idle(ring: Ring) -> bool:
    before = cpu_seconds(ring)
    time.sleep(2)
    return cpu_seconds(ring) - before < 0.05


def measure(ring: Ring, level: int = ConsistencyLevel.ONE) -> Costs:
    """The median milliseconds of each query, over up to 41 runs or two CPU-seconds."""
    until("compactions have ended", lambda: is_idle(ring), 600)
    session, costs = ring.connect(ring.members[0], level=level, only=True), {}
    for name, query in QUERIES.items():
        runs: list[float] = []
        while len(runs) < 41 and sum(runs) < 2:
            before = cpu_seconds(ring)
            rows = list(session.execute(query, timeout=60))
            runs.append(cpu_seconds(ring) - before)
            assert len(rows) >= 100, query
        costs[f"{name}, CPU ms"] = 1000 * statistics.median(runs)
    return costs


def show(columns: dict[str, Costs]) -> None:
    base = next(iter(columns.values()))
    print(" " * 30 + "".join(f"{title:>22}" for title in columns))
    for name in base:
        print(f"{name:30}" + "".join(f"{costs[name]:13.2f} ({costs[name] / base[name]:5.1f}x)" for costs in columns.values()))


def ring_beside_one() -> None:
    columns = {}
    for size, levels in ((1, ["ONE"]), (3, ["ONE", "QUORUM"])):
        with Ring(size) as ring:
            load(ring, 100, 1_000_000)
            for member in ring.members:
                done(member.ask("compact", "plant.m"))
            for level in levels:
                columns[f"{size} at {level}"] = measure(ring, ConsistencyLevel.name_to_value[level])
    show(columns)


def process_figure(ring: Ring, file: str, key: str) -> int:
    return int(pathlib.Path(f"/proc/{ring.members[0].process.pid}/{file}").read_text().partition(key)[2].split()[0])


def measure_ingest(ring: Ring, readings: int) -> Costs:
    cpu, written = cpu_seconds(ring), process_figure(ring, "io", "write_bytes:")
    load(ring, 1000, readings)
    until("compactions have ended", lambda: is_idle(ring), 600)
    sizes = [file.stat().st_size for file in ring.path.rglob("*.sst")]
    return {
        "Ingest, CPU ns a reading": 1e9 * (cpu_seconds(ring) - cpu) / readings,
        "Bytes written a reading": (process_figure(ring, "io", "write_bytes:") - written) / readings,
        "Bytes kept a reading": sum(sizes) / readings,
        "Sstables": len(sizes),
    }


def growth(millions: int) -> None:
    columns = {}
    for readings in (millions * 10_000, millions * 100_000, millions * 1_000_000):
        with Ring(1) as ring:
            costs = measure_ingest(ring, readings) | measure(ring)
            stored = sum(row[0] for row in ring.connect().execute(COUNTS, timeout=60))
            assert stored == readings, f"{stored:,} of {readings:,} readings are stored"
            columns[f"{readings:,}"] = costs | {"Peak memory, MiB": process_figure(ring, "status", "VmHWM:") / 1024}
    show(columns)


def query_path(query: str) -> str:
    return "/query?db=plant&q=" + urllib.parse.quote(query)


def ask(ring: Ring, query: str) -> None:
    with urllib.request.urlopen(f"http://{ring.members[0].address}:8080{query_path(query)}", timeout=70) as response:
        answer = response.read()
    assert b'"values"' in answer, answer
    assert b'"error"' not in answer, answer[-300:]


def mean_costs(ring: Ring, queries: dict[str, str]) -> Costs:
    """The mean over up to 24 runs or two CPU-seconds, because a median would hide rare expensive runs. It includes concurrent work."""
    session, costs = ring.connect(ring.members[0], only=True), {}
    for name, query in queries.items():
        before, runs = cpu_seconds(ring), 0
        while runs < 24 and cpu_seconds(ring) - before < 2:
            runs += 1
            if "plant." in query:
                assert list(session.execute(query, timeout=60)), query
            else:
                ask(ring, query)
        costs[f"{name}, CPU ms"] = 1000 * (cpu_seconds(ring) - before) / runs
    return costs


@contextlib.contextmanager
def repeating(action: Callable[[], object], seconds: float) -> Iterator[None]:
    stop = threading.Event()

    def repeat() -> None:
        while not stop.wait(seconds):
            action()

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
        assert thread.is_alive(), "the concurrent load has failed"
    finally:
        stop.set()
        thread.join()


def report(ring: Ring, seconds: Iterator[int]) -> None:
    write(ring, b"".join(b"m,sensor=s%d value=1.5 %d\n" % (i, next(seconds)) for i in range(20)))


def live() -> None:
    with Ring(3, lambda number: ("--transfer-rate", "64K")) as ring:
        load(ring, 20, 2_000_000)
        until("compactions have ended", lambda: is_idle(ring), 600)
        columns = {"quiet": mean_costs(ring, AGGREGATES)}
        for title, first in (("new readings", FIRST_SECOND + YEAR), ("late readings", FIRST_SECOND + YEAR // 2)):
            with repeating(functools.partial(report, ring, itertools.count(first)), 0.05):
                columns[title] = mean_costs(ring, AGGREGATES)
        until("the writes have ended", lambda: is_idle(ring))
        host, newcomer = ring.members[0], ring.member()
        newcomer.launch("--join", host.address, "--token", done(host.ask("invite")).out.strip())
        until("the node is joining", lambda: states(host).get(newcomer.address) == "joining")
        columns["during a join"] = mean_costs(ring, AGGREGATES)
        assert states(host)[newcomer.address] == "joining", "the join ended before the measurement"
    show(columns)


def load_many(ring: Ring, series: int) -> None:
    ring.connect().execute(replicated("plant", 1))
    for first in range(0, series, 1000):
        write(ring, b"".join(b"m,room=r%d,sensor=s%d value=%d.5 %d\n" % (i % 100, i, (i + step) % 97, FIRST_SECOND + step)
                             for i in range(first, first + 1000) for step in range(10)))
    for command in ("flush", "compact"):
        done(ring.members[0].ask(command, "plant.m"))


def groups() -> None:
    columns = {}
    for series in (10_000, 100_000):
        with Ring(1) as ring:
            load_many(ring, series)
            columns[f"{series:,}"] = mean_costs(ring, GROUPINGS) | {"Peak memory, MiB": process_figure(ring, "status", "VmHWM:") / 1024}
    show(columns)


def small_query(ring: Ring) -> Costs:
    cpu, waits = [], []
    for _ in range(40):
        before, began = cpu_seconds(ring), time.monotonic()
        ask(ring, "SELECT mean(value) FROM m WHERE room = 'r7' AND sensor = 's7'")
        waits.append(1000 * (time.monotonic() - began))
        cpu.append(1000 * (cpu_seconds(ring) - before))
        time.sleep(0.1)
    return {"Median, CPU ms": statistics.median(cpu), "Median wait, ms": statistics.median(waits), "Longest wait, ms": max(waits)}


def readers() -> None:
    with Ring(1) as ring, contextlib.ExitStack() as stack:
        load_many(ring, 10_000)
        columns = {"alone": small_query(ring)}
        clients = [stack.enter_context(socket.create_connection((ring.members[0].address, 8080), 60)) for _ in range(8)]
        with contextlib.ExitStack() as reading:
            for client in clients:
                client.sendall(f"GET {query_path('SELECT * FROM m GROUP BY *')}&pretty=true HTTP/1.1\r\n"
                               f"Host: {ring.members[0].address}\r\nConnection: close\r\n\r\n".encode())
                reading.enter_context(repeating(functools.partial(client.recv, 32768), 0.1))
            until("the node waits for its clients", lambda: is_idle(ring))
            columns["beside slow readers"] = small_query(ring)
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            whole = sum(pool.map(lambda client: client.makefile("rb").read().endswith(b"\r\n0\r\n\r\n"), clients))
    show(columns)
    print(f"{whole} of {len(clients)} slow readers got their whole answer")


if __name__ == "__main__":
    parts: dict[str, Callable[[], None]] = {
        "ring": ring_beside_one, "growth": lambda: growth(arguments.millions), "live": live, "groups": groups, "readers": readers}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=list(parts))
    parser.add_argument("--millions", type=int, default=50)
    arguments = parser.parse_args()
    if not 10 <= arguments.millions <= 10_000:
        parser.error("--millions must be from 10 to 10000")
    parts[arguments.part]()
