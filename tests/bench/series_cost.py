"""The servers' CPU time for everyday queries of series, with nodes of 64 MiB and one shard.

ring     three nodes at ONE and QUORUM beside one node: a million compacted readings of 100 series
growth   --millions readings of 1,000 series over a year beside a hundredth and a tenth of them, in the files that the writes leave.
         The costs of ingest include all flushes and compactions
"""

import argparse
import pathlib
import random
import statistics
import sys
import time
import urllib.error
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from answers import until  # noqa: E402
from cassandra import ConsistencyLevel  # noqa: E402
from cassandra.query import SimpleStatement  # noqa: E402
from members import Ring, replicated  # noqa: E402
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
Costs = dict[str, float]


def load(ring: Ring, series: int, readings: int) -> None:
    """Writes random walks with one decimal place, in the order of time. They turn back every 500 steps."""
    ring.connect().execute(replicated("plant", len(ring.members)))
    rng, values, moments = random.Random(1), [50.0] * series, []
    for _ in range(500):
        values = [value + rng.gauss(0, 0.3) for value in values]
        moments.append("".join(f"m,sensor=s{i} value={value:.1f} @\n" for i, value in enumerate(values)).encode())
    moments += moments[::-1]
    steps, at_once = readings // series, 10_000 // series
    url = f"http://{ring.members[0].address}:8080/write?db=plant&precision=s"
    for first in range(0, steps, at_once):
        body = b"".join(moments[step % 1000].replace(b"@", b"%d" % (FIRST_SECOND + YEAR // steps * step))
                        for step in range(first, first + at_once))
        for tries_left in reversed(range(60)):
            try:
                urllib.request.urlopen(url, body, timeout=60).close()
                break
            except urllib.error.HTTPError as error:
                if error.code != 503 or not tries_left:
                    raise
                time.sleep(1)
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


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=["ring", "growth"])
    parser.add_argument("--millions", type=int, default=50)
    arguments = parser.parse_args()
    if not 10 <= arguments.millions <= 10_000:
        parser.error("--millions must be from 10 to 10000")
    if arguments.part == "ring":
        ring_beside_one()
    else:
        growth(arguments.millions)
