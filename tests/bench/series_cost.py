"""The servers' CPU time for everyday queries of series, with nodes of 64 MiB and one shard.

ring     three nodes at ONE and QUORUM beside one node: a million compacted readings of 100 series
growth   5 beside 50 million readings of 1,000 series over a year, in the files that the writes leave; --millions scales the larger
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
from members import Ring, replicated  # noqa: E402
from suite import done  # noqa: E402

FIRST_SECOND, YEAR = 1_735_689_600, 365 * 86400
QUERIES = {
    "Latest values": "SELECT series, last(value) FROM plant.m GROUP BY series",
    "First rows": "SELECT series, time, value FROM plant.m PER PARTITION LIMIT 1",
    "List of series": "SELECT DISTINCT series, sensor FROM plant.m",
    "Mean of each series": "SELECT series, avg(value) FROM plant.m GROUP BY series",
    "Daily means of one": "SELECT avg(value) FROM plant.m WHERE series = 'sensor=s7' GROUP BY floor(time, 1d)",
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
        costs[name] = 1000 * statistics.median(runs)
    return costs


def show(columns: dict[str, Costs]) -> None:
    base = next(iter(columns.values()))
    print(f"{'CPU ms':22}" + "".join(f"{title:>22}" for title in columns))
    for name in QUERIES:
        print(f"{name:22}" + "".join(f"{costs[name]:14.2f} ({costs[name] / base[name]:4.1f}x)" for costs in columns.values()))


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


def growth(millions: int) -> None:
    columns = {}
    for readings in (millions * 100_000, millions * 1_000_000):
        with Ring(1) as ring:
            load(ring, 1000, readings)
            columns[f"{readings:,}"] = measure(ring)
    show(columns)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=["ring", "growth"])
    parser.add_argument("--millions", type=int, default=50)
    arguments = parser.parse_args()
    if arguments.part == "ring":
        ring_beside_one()
    else:
        growth(arguments.millions)
