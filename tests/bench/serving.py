"""What an application notices of other work. RINGLET_BASELINE names an earlier binary, which is measured in the same way.

beside   point reads and writes of one node, alone and beside a repeated count(*) of a million rows or the pages of their export, also in bursts
index    the CPU time of all five nodes of a ring for one row by an index, and by its key
cold     the 99th percentile of reads in the seconds after one of three nodes has restarted without its page cache

The nodes have one core and the clients the other. Each figure is the median of its rounds."""

import argparse
import json
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time
from functools import partial

import rounds
from cassandra import ConsistencyLevel
from members import Member, Ring, replicated
from steady_load import fill, steady_load
from suite import BINARY, done

NODE_CORE, CLIENT_CORE = min(os.sched_getaffinity(0)), max(os.sched_getaffinity(0))
ROWS, INDEXED_ROWS, COLD_ROWS, HOT_ROWS = 1_000_000, 50_000, 60_000, 20_000
ANALYTICS = {"scan": "SELECT count(*) FROM bench.kv", "export": "SELECT * FROM bench.kv"}
STEADY = ("--connections", 8, "--rate", 5000)
LOADS: dict[str, tuple[str, tuple[object, ...]]] = {
    "one client's reads a second": ("requests_per_second", ("--connections", 1)),
    "p99 at 5,000 reads a second, us": ("p99_of_tenths_us", STEADY),
    "p99 with bursts of ten times that, us": ("p99_us", (*STEADY, "--burst", 10)),
    "eight clients' writes a second": ("requests_per_second", ("--connections", 8, "--op", "write", "--table", "written")),  # last: it leaves merges behind
}


def load(node: Member, *words: object) -> dict[str, float]:
    command = ["taskset", "-c", CLIENT_CORE, os.environ["RINGLET_LOAD"], "--host", node.address, "--keys", ROWS, *words]
    return dict(json.loads(subprocess.check_output([*map(str, command)])))


def beside(binary: pathlib.Path, count: int) -> None:
    with Ring(1, lambda _: ("--memory", "256M"), binary=binary) as ring:
        node = ring.members[0]
        load(node, "--op", "fill", "--in-flight", 16)
        for command in ("flush", "compact"):
            done(node.ask(command, "bench"))
        quiet_ms = {kind: load(node, "--connections", 0, "--seconds", 4, "--beside", text)["beside_ms"] for kind, text in ANALYTICS.items()}
        print("  alone, " + " and ".join(f"the {kind} takes {took:.0f} ms" for kind, took in quiet_ms.items()))
        for label, (figure, words) in LOADS.items():
            seen = rounds.alternate({kind: partial(load, node, "--seconds", 3, *words, "--beside", text)
                                     for kind, text in {"alone": "", **ANALYTICS}.items()}, count)
            medians = {kind: statistics.median(each) for kind, each in rounds.field(seen, figure).items()}
            line = f"  {label}: {medians['alone']:,.0f} alone"
            for kind, quiet in quiet_ms.items():
                took = statistics.median(rounds.field(seen, "beside_ms")[kind])
                line += f"; {medians[kind]:,.0f} ({medians[kind] / medians['alone']:.2f}) beside the {kind}, which "
                line += f"takes {took / quiet:.2f} times as long" if took and quiet else "did not end"
            print(line, flush=True)


def index(binary: pathlib.Path, count: int) -> None:
    with Ring(5, binary=binary) as ring:
        session = ring.connect()
        session.execute(replicated("bench"))
        session.execute("CREATE TABLE bench.people (id int PRIMARY KEY, mail text)")
        session.execute("CREATE INDEX ON bench.people (mail) USING 'sai'")
        people = ring.path / "people.csv"
        people.write_text("id,mail\n" + "".join(f"{key},{key}@example.com\n" for key in range(INDEXED_ROWS)))
        done(ring.members[0].ask("import", "bench.people", people, "--consistency", "ALL"))
        for member in ring.members:
            done(member.ask("flush", "bench"))

        def cost_us(column: str, level: int) -> float:
            statement = session.prepare(f"SELECT id FROM bench.people WHERE {column} = ?")
            statement.consistency_level = level
            keys = random.sample(range(INDEXED_ROWS), 300)
            before = sum(rounds.cpu_seconds(member.process.pid) for member in ring.members)
            for key in keys:
                assert [row.id for row in session.execute(statement, [key if column == "id" else f"{key}@example.com"])] == [key]
            return (sum(rounds.cpu_seconds(member.process.pid) for member in ring.members) - before) * 1e6 / len(keys)

        seen = [(cost_us("id", ConsistencyLevel.QUORUM), cost_us("mail", ConsistencyLevel.QUORUM), cost_us("mail", ConsistencyLevel.ONE))
                for _ in range(count)]
        by_key, by_index, at_one = (statistics.median(each) for each in zip(*seen, strict=True))
        print(f"  CPU-microseconds at QUORUM: {by_key:.0f} by key, {by_index:.0f} by index ({by_index / by_key:.1f} times); {at_one:.0f} by index at ONE")


def cold(binary: pathlib.Path, count: int) -> None:
    with Ring(3, binary=binary) as ring:
        fill(ring, COLD_ROWS, 2000)
        for member in ring.members:
            for command in ("flush", "compact"):
                done(member.ask(command, "bench"))
        restarted = ring.members[0]

        def p99_us(level: str) -> float:
            with steady_load(ring, CLIENT_CORE, "-op", "read", "-level", level, "-rate", 2000, "-keys", HOT_ROWS) as seen:
                time.sleep(5)
            assert set(seen["outcomes"]) == {"succeeded"}, seen
            return float(seen["p99_us"])

        def after_restart(level: str) -> float:
            restarted.process.terminate()
            restarted.process.wait()
            os.sync()
            for path in restarted.data.glob("sstables/*/*"):
                with path.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            ring.heal()
            return p99_us(level)

        for level in ("ONE", "QUORUM"):
            for path in ring.path.glob("node*/data/sstables/*/*"):
                path.read_bytes()
            warm = p99_us(level)
            after = statistics.median(after_restart(level) for _ in range(count))
            print(f"  p99 of 2,000 reads a second at {level}: {warm:,.0f} us warm, {after:,.0f} us in the five seconds after the restart", flush=True)


def main() -> None:
    parts = {"beside": beside, "index": index, "cold": cold}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("parts", nargs="+", choices=parts)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if NODE_CORE == CLIENT_CORE:
        sys.exit("this benchmark needs two cores")
    os.sched_setaffinity(0, {NODE_CORE})  # the nodes inherit it
    for part in options.parts:
        for name, binary in (("ringlet", pathlib.Path(BINARY)), (rounds.BASELINE, rounds.baseline())):
            if binary:
                print(f"{part}, {name}:", flush=True)
                parts[part](binary, options.rounds)


if __name__ == "__main__":
    main()
