"""Data sets and the lake at size: RINGLET_ROWS (20,000,000) keys of 16 bytes with 20 random ones each, and a node of RINGLET_MIB (256) in a
cgroup of as much, page cache and all: six reads of seven need the medium. Reads are uniform, RINGLET_RATE (10,000) a second in an open loop; node and reads
have a core each.

build    two sets from one CSV file, each within --memory 64M; the node loads the first
load     reads while the second set loads at 8 MiB a second
switch   reads through five switches, and as long without any, on each of RINGLET_ROUNDS (3) newly started nodes
cached   the same without the cgroup, and with both sets in the page cache
lake     reads alone and beside `ringlet lake export` of the table, by turns, without the cgroup; the export may use any core

No request may fail and no cap be passed; latencies are for a reader to judge. Steps that are named leave their files for the next one.
"""

import contextlib
import json
import os
import pathlib
import random
import shutil
import signal
import statistics
import subprocess
import sys
import time
import traceback

COMPAT = pathlib.Path(__file__).resolve().parents[1] / "compat"
sys.path[:0] = [str(COMPAT), str(COMPAT / "kill9")]
from cage import Cage  # noqa: E402
from node import Node  # noqa: E402
from rounds import cpu_seconds  # noqa: E402
from suite import BINARY, done, ringlet  # noqa: E402

ROWS, MIB = int(os.environ.get("RINGLET_ROWS", "20000000")), int(os.environ.get("RINGLET_MIB", "256"))
RATE = int(os.environ.get("RINGLET_RATE", "10000"))
BUILD_MIB, SWITCHES, SWITCH_EVERY_SECONDS, TURNS, TURN_SECONDS = 64, 5, 4, 11, 2
PLACE = pathlib.Path(os.environ["RINGLET_CACHE"]) / "data_sets"
KEYSPACE = "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
TABLE = "CREATE TABLE bench.kv (k text PRIMARY KEY, v blob)"
CORES = sorted(os.sched_getaffinity(0))


@contextlib.contextmanager
def running_node(caged=True):
    cage = Cage(MIB << 20)
    if caged and not cage.made:
        print(f"      no cgroup here ({cage.why}): the peak alone is held", flush=True)

    def enter():
        os.sched_setaffinity(0, CORES[:1])
        if caged:
            cage.join()

    for path in PLACE.glob("node/sstables/*/*"):  # what an earlier step has left in the page cache is not the cgroup's
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            while not caged and file.read(1 << 20):
                pass
    node = Node(str(PLACE / "node"), f"{MIB}M", preexec_fn=enter)
    try:
        node.start()
        yield node
        peak_mib = node.peak_kib() / 1024
        print(f"      the node's peak: {peak_mib:.1f} of {MIB} MiB", flush=True)
        assert peak_mib <= MIB and node.terminate(60)[0] == 0, node.last_words()
    finally:
        if node.process and node.alive():
            node.kill()
        cage.remove()


def dataset(node, *words):
    return done(ringlet("dataset", *words, "--http-port", node.http_port, timeout=3600))


def must_serve(node, stamp):
    """The sets differ in their timestamps."""
    keys = {f"'{key:016}'" for key in (0, ROWS - 1, *random.sample(range(ROWS), 8))}
    rows = done(ringlet("cql", "127.0.0.1", node.port, "--json", "-e", f"SELECT writetime(v) AS at FROM bench.kv WHERE k IN ({', '.join(keys)})"))
    assert rows.rows() == [{"at": stamp}] * len(keys), rows


def stolen_ms():
    """For how long a virtual machine's cores have waited for their host, since the start."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) * 1000 // os.sysconf("SC_CLK_TCK")


def read_bytes(node: Node) -> int:
    return int(pathlib.Path(f"/proc/{node.process.pid}/io").read_text().split("read_bytes:")[1].split()[0])


def reads(node, seconds):
    """The generator's dice are always the same: by another number of keys each run asks for other rows."""
    keys = ROWS - random.randrange(ROWS // 1000)
    return subprocess.Popen(["taskset", "-c", str(CORES[-1]), os.environ["RINGLET_LOAD"], "--port", str(node.port), "--keys", str(keys),
                             "--rate", str(RATE), "--spin", "0", "--in-flight", "8", "--seconds", str(seconds)], stdout=subprocess.PIPE, text=True)


def figures(process, what=None):
    out, _ = process.communicate()
    assert process.returncode == 0, f"reads have failed: {out}"
    seen = json.loads(out)
    if what:
        print(f"      {what}: {seen['requests']:,} reads, {seen['requests_per_second']}/s, p50 {seen['p50_us'] / 1000:.2f} ms, "
              f"p95 {seen['p95_us'] / 1000:.2f} ms, p99 {seen['p99_us'] / 1000:.2f} ms, p99.9 {seen['p999_us'] / 1000:.2f} ms", flush=True)
    return seen


def build() -> None:
    shutil.rmtree(PLACE, ignore_errors=True)
    PLACE.mkdir()
    (PLACE / "kv.cql").write_text(TABLE)
    with open(PLACE / "kv.csv", "w") as file:
        file.write("k,v\n")
        for first in range(0, ROWS, 10_000):
            values = os.urandom(20 * min(10_000, ROWS - first)).hex(",", 20).split(",")
            file.write("".join([f"{key:016},0x{value}\n" for key, value in enumerate(values, first)]))
    for stamp in (1, 2):
        process = subprocess.Popen([BINARY, "dataset", "build", "bench.kv", "--schema", PLACE / "kv.cql", "--from", PLACE / "kv.csv", "--out",
                                    PLACE / str(stamp), "--timestamp", str(stamp), "--memory", f"{BUILD_MIB}M", "--json"], stdout=subprocess.PIPE)
        if stamp == 2:  # the build has the file open once it has spilled rows, and its space is needed for the set
            while not any((PLACE / str(stamp)).glob("*/*.run")) and not os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                time.sleep(0.1)
            (PLACE / "kv.csv").unlink()
        _, status, used = os.wait4(process.pid, 0)
        assert status == 0, "the build has failed"
        made = json.load(process.stdout)
        print(f"      {made['rows']:,} rows in {made['files']} files, {made['bytes'] / 1e6:.0f} MB: {used.ru_utime + used.ru_stime:.0f} s of a "
              f"processor, peak {used.ru_maxrss / 1024:.1f} of {BUILD_MIB} MiB", flush=True)
        assert made["rows"] == ROWS and used.ru_maxrss <= BUILD_MIB << 10
    with running_node() as node:
        done(ringlet("cql", "127.0.0.1", node.port, "-e", f"{KEYSPACE}; {TABLE}"))
        dataset(node, "load", "bench.kv", PLACE / "1", "--switch")
        must_serve(node, 1)


def load():
    with running_node() as node:
        loading = subprocess.Popen([BINARY, "dataset", "load", "bench.kv", PLACE / "2", "--rate", "8M", "--http-port", str(node.http_port), "--json"],
                                   stdout=subprocess.DEVNULL)
        while loading.poll() is None:
            figures(reads(node, 10), "while the next set loads")
        assert loading.returncode == 0, "the load has failed"


def p99_through_commands(node: Node, switches: bool) -> float:
    """The commands' processes take time from both cores, so the run without switches starts as many."""
    sets = [one for one in json.loads(dataset(node, "status", "--json").out)["sets"] if one["source"]]
    names = {int(pathlib.Path(one["source"]).name): one["name"] for one in sets}
    stamp = next(iter(names))  # the set in use comes first
    reading, stolen_before_ms = reads(node, (SWITCHES + 1) * SWITCH_EVERY_SECONDS), stolen_ms()
    cpu_before, bytes_before, began = cpu_seconds(node.process.pid), read_bytes(node), time.monotonic()
    for turn in range(1, SWITCHES + 1):
        time.sleep(max(0, began + turn * SWITCH_EVERY_SECONDS - time.monotonic()))
        if switches:
            stamp = 3 - stamp
            dataset(node, "switch", "bench.kv", names[stamp])
        else:
            dataset(node, "status")
        must_serve(node, stamp)
    assert reading.poll() is None, "the reads have ended before the last switch"
    seen = figures(reading, f"through {SWITCHES} switches" if switches else "without switches")
    print(f"        {(cpu_seconds(node.process.pid) - cpu_before) * 1e6 / seen['requests']:.1f} CPU-microseconds and "
          f"{(read_bytes(node) - bytes_before) // seen['requests']:,} bytes from the disk a read; "
          f"the host kept the cores waiting for {stolen_ms() - stolen_before_ms} ms", flush=True)
    return seen["p99_us"]


def switch(caged=True):
    ratios = []
    for number in range(int(os.environ.get("RINGLET_ROUNDS", "3"))):
        os.sync()  # or a switch's fsync waits for what the build has written
        with running_node(caged) as node:
            figures(reads(node, 5), "from the start on")
            p99 = {switches: p99_through_commands(node, switches) for switches in (number % 2 == 1, number % 2 == 0)}
        ratios.append(p99[True] / p99[False])
    print(f"      switches multiply p99 by {statistics.median(ratios):.2f} (goal: at most 3); by round:", *(f"{ratio:.2f}" for ratio in ratios))


def cached():
    switch(caged=False)


def lake():
    with running_node(caged=False) as node:
        name = f"at{time.time_ns()}"
        done(ringlet("snapshot", "bench", "--name", name, "--http-port", node.http_port))
        figures(reads(node, 5))
        alone, beside, worked_seconds = [], [], 0
        for turn in range(TURNS):
            alone.append(figures(reads(node, TURN_SECONDS)))
            export = subprocess.Popen([BINARY, "lake", "export", PLACE / "node/snapshots" / name, "--out",
                                       PLACE / "lake" / str(turn)], stdout=subprocess.DEVNULL)
            beside.append(figures(reads(node, TURN_SECONDS)))
            assert export.poll() is None, "the export has ended before the reads beside it"
            export.send_signal(signal.SIGKILL)
            used = os.wait4(export.pid, 0)[2]
            worked_seconds += used.ru_utime + used.ru_stime
        shutil.rmtree(PLACE / "lake")
        print("      p99 of each turn, alone and beside:", *(f"{a['p99_us']:.0f}/{b['p99_us']:.0f}" for a, b in zip(alone, beside)), "us")
        quiet_us, busy_us = (statistics.median(run["p99_us"] for run in runs) for runs in (alone, beside))
        print(f"      p99 {quiet_us / 1000:.2f} ms alone, {busy_us / 1000:.2f} ms beside an export: {busy_us / quiet_us:.2f}x (goal 1.5); "
              f"the export had {worked_seconds / (TURNS * TURN_SECONDS):.0%} of a core", flush=True)


def main():
    passed = failed = 0
    usual = (build, load, switch, cached, lake)
    for step in [step for step in usual if step.__name__ in sys.argv[1:]] if sys.argv[1:] else usual:
        print(step.__name__, flush=True)
        try:
            step()
            passed += 1
        except Exception:
            failed += 1
            traceback.print_exc(limit=-3)
    if not sys.argv[1:]:
        shutil.rmtree(PLACE, ignore_errors=True)
    print(f"{passed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


main()
