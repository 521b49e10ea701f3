"""What --memory promises, held with a lot on disk.

mixed   a node of 64 MiB in a cgroup of 64 MiB, ten million rows, 500 connections, pages of 5,000 rows, a major compaction
wide    a node of 64 MiB and one partition of millions of rows: its first, middle and last row cost what a small one's do
quiet   p99 of reads from memory while everything is compacted, beside the same without
pinned  p99 of a table WITH in_memory and of a table on disk, read at the same time, with and without a compaction; in a cgroup of 64 MiB

RINGLET_ROWS (10,000,000), RINGLET_WIDE_ROWS (3,000,000), RINGLET_DISK_ROWS (5,000,000) and RINGLET_SECONDS (30) scale them.
"""

import json
import os
import shutil
import statistics
import struct
import subprocess
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

HERE = os.path.dirname(os.path.abspath(__file__))
COMPAT = os.path.join(HERE, "..", "compat")
sys.path[:0] = [COMPAT, os.path.join(COMPAT, "kill9"), os.path.join(COMPAT, "limits")]
import rounds
from cage import Cage
from free_port import free_port
from node import Node
from wire import EXECUTE, ONE, OVERLOADED, PREPARE, QUERY, RESULT, Client, long_string, value

BINARY, LOAD = os.environ["RINGLET_BINARY"], os.environ["RINGLET_LOAD"]
ROWS = int(os.environ.get("RINGLET_ROWS", "10000000"))
WIDE_ROWS = int(os.environ.get("RINGLET_WIDE_ROWS", "3000000"))
DISK_ROWS = int(os.environ.get("RINGLET_DISK_ROWS", "5000000"))
MIXED_SECONDS = int(os.environ.get("RINGLET_SECONDS", "30"))
CONNECTIONS, PAGERS, PAGE_ROWS = 500, 10, 5000
MIXED_MIB, WIDE_MIB = 64, 64


class CagedNode(Node):
    def __init__(self, directory, mib, cage=None):
        super().__init__(directory, memory=f"{mib}M", **({"preexec_fn": cage.join} if cage else {}))
        self.http_port = free_port()

    def command(self, shards):
        command = super().command(shards)
        command[command.index("--http-port") + 1] = str(self.http_port)
        return command

    def tell(self, *command):
        """A command of ours that runs beside: a process."""
        return subprocess.Popen([BINARY, *command, "--http-port", str(self.http_port)], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)


def load(node, op, connections, *more):
    return subprocess.Popen([LOAD, "--target", "ringlet", "--port", str(node.port), "--op", op, "--connections", str(connections),
                             "--value-bytes", "20", "--overloaded-is-fine", "1", *map(str, more if "--keys" in more else ("--keys", ROWS, *more))],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def finished(process, what):
    out, err = process.communicate()
    if process.returncode != 0:
        raise AssertionError(f"{what}: {err.strip() if isinstance(err, str) else err.decode().strip()}")
    return json.loads(out) if out else None


class Pager(threading.Thread):
    """Reads the whole table in pages, again and again."""

    def __init__(self, node, until):
        super().__init__()
        self.node, self.until = node, until
        self.pages = self.rows = self.overloaded = 0
        self.error = None

    def run(self):
        try:
            with Client(self.node.port, timeout=120) as client:
                state = None
                while time.monotonic() < self.until:
                    flags = 0x04 | (0x08 if state else 0)
                    body = long_string("SELECT * FROM bench.kv") + ONE + bytes([flags]) + struct.pack(">i", PAGE_ROWS)
                    answer = client.ask(QUERY, body + (value(state) if state else b""))
                    if answer.opcode != RESULT and answer.code == OVERLOADED:
                        self.overloaded += 1
                        continue
                    if answer.opcode != RESULT:
                        raise AssertionError(f"a page: {answer.code:#x} {answer.text}")
                    rows, more = answer.rows()
                    size, = struct.unpack_from(">i", answer.body, 12)
                    state = answer.body[16:16 + size] if more else None
                    self.pages += 1
                    self.rows += rows
        except Exception as error:
            self.error = error


def within(node, mib):
    peak = node.peak_kib()
    if peak > mib << 10:
        raise AssertionError(f"the node's memory peaked at {peak} KiB, over its cap of {mib} MiB")
    return f"peak {peak / 1024:.1f} of {mib} MiB"


def mixed(directory):
    cage = Cage(MIXED_MIB << 20)
    if not cage.made:
        print(f"      no cgroup here ({cage.why}): the peak alone is held", flush=True)
    node = CagedNode(os.path.join(directory, "data"), MIXED_MIB, cage if cage.made else None)
    try:
        node.start(2)
        began = time.monotonic()
        filled = finished(load(node, "fill", 50, "--in-flight", 32), "fill")
        print(f"      {ROWS:,} rows in {time.monotonic() - began:.0f} s, {filled['overloaded']} overloaded, {within(node, MIXED_MIB)}", flush=True)
        until = time.monotonic() + MIXED_SECONDS
        compaction = node.tell("compact")
        pagers = [Pager(node, until) for _ in range(PAGERS)]
        for pager in pagers:
            pager.start()
        half = (CONNECTIONS - PAGERS) // 2
        both = [load(node, op, half, "--seconds", MIXED_SECONDS) for op in ("read", "write")]
        done = [finished(process, what) for process, what in zip(both, ("reads", "writes"))]
        for pager in pagers:
            pager.join()
        running = compaction.poll() is None
        if running:
            compaction.terminate()
            compaction.wait()
        else:
            finished(compaction, "compact")
        for pager in pagers:
            if pager.error:
                raise pager.error
        pages = sum(pager.pages for pager in pagers)
        print("      " + ", ".join(f"{name} {d['requests_per_second']}/s p99 {d['p99_us'] / 1000:.1f} ms, {d['overloaded']} overloaded"
                                   for name, d in zip(("reads", "writes"), done)) +
              f", {pages} pages, {sum(p.overloaded for p in pagers)} overloaded; the compaction {'still runs' if running else 'ended'}", flush=True)
        assert pages > 0 and all(d["requests"] > 0 for d in done), "nothing was answered"
        assert node.alive(), node.last_words()
        if cage.made and cage.kills():
            raise AssertionError(f"{cage.kills()} processes were killed in the cgroup")
        told = within(node, MIXED_MIB)
        code, _ = node.terminate(60)
        assert code == 0, node.last_words()
        return told
    finally:
        if node.process and node.alive():
            node.kill()
        cage.remove()


# --- one wide partition -----------------------------------------------------------------------------------------------

class Reader:
    def __init__(self, node):
        self.client = Client(node.port)
        self.id = self.client.ask(PREPARE, long_string("SELECT v FROM wide.t WHERE p = ? AND c = ?")).prepared_id()

    def micros(self, p, c):
        body = struct.pack(">H", len(self.id)) + self.id + ONE + bytes([1]) + struct.pack(">H", 2)
        body += value(struct.pack(">i", p)) + value(struct.pack(">i", c))
        began = time.perf_counter_ns()
        answer = self.client.ask(EXECUTE, body)
        took = (time.perf_counter_ns() - began) / 1000
        if answer.opcode != RESULT or answer.rows()[0] != 1:
            raise AssertionError(f"row {p}, {c} is not there")
        return took


def import_rows(node, directory, p, count):
    path = os.path.join(directory, f"{p}.csv")
    with open(path, "w") as file:
        file.write("p,c,v\n")
        for c in range(0, count, 10000):
            file.write("".join(f"{p},{i},{i % 1000}\n" for i in range(c, min(c + 10000, count))))
    process = subprocess.Popen([BINARY, "import", "wide.t", path, "--port", str(node.port), "--json"], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    summary = finished(process, "import")
    os.remove(path)
    assert summary["rows"] == count, summary


def wide(directory):
    node = CagedNode(os.path.join(directory, "data"), WIDE_MIB)
    try:
        node.start(1)
        with Client(node.port) as client:
            client.must("CREATE KEYSPACE wide WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
            client.must("CREATE TABLE wide.t (p int, c int, v int, PRIMARY KEY (p, c))")
        import_rows(node, directory, 0, WIDE_ROWS)
        imported = rounds.cpu_seconds(node.process.pid)
        import_rows(node, directory, 1, 1000)
        compaction = node.tell("compact")
        finished(compaction, "compact")
        print(f"      the node's CPU time: {imported:.1f} s for the import, {rounds.cpu_seconds(node.process.pid) - imported:.1f} s for the compaction")
        with Client(node.port, timeout=120) as client:
            middle = WIDE_ROWS // 2
            got = client.must(f"SELECT c FROM wide.t WHERE p = 0 AND c >= {middle} LIMIT 100").rows()[0]
            assert got == 100, got
            assert client.must("SELECT c FROM wide.t WHERE p = 0 ORDER BY c DESC LIMIT 1").rows()[0] == 1
        reader = Reader(node)
        places = {"first": (0, 500), "middle": (WIDE_ROWS // 2, 500), "last": (WIDE_ROWS - 1, 999)}
        took = {name: ([], []) for name in places}
        for _ in range(3000):             # in turns, so that a busy machine slows all alike
            for name, (large, small) in places.items():
                took[name][0].append(reader.micros(0, large if name != "first" else 0))
                took[name][1].append(reader.micros(1, small if name != "first" else 0))
        told = []
        for name, (large, small) in took.items():
            a, b = statistics.median(large), statistics.median(small)
            told.append(f"{name} {a:.0f}/{b:.0f} us")
            assert a <= 2 * b, f"{name} row: p50 {a:.0f} us, in a partition of 1,000 rows {b:.0f} us"
        told.append(within(node, WIDE_MIB))
        code, _ = node.terminate(60)
        assert code == 0, node.last_words()
        return f"{WIDE_ROWS:,} rows: " + ", ".join(told)
    finally:
        if node.process and node.alive():
            node.kill()


# --- reads beside a compaction ----------------------------------------------------------------------------------------

HOT_KEYS, QUIET_ROWS, QUIET_RATE = 4000, 2000000, 5000


def hot_reads(node):
    """From a core of their own, as from another machine; the node has the other ones."""
    cores = sorted(os.sched_getaffinity(0))
    command = ["taskset", "-c", str(cores[-1]), LOAD, "--target", "ringlet", "--port", str(node.port), "--op", "read", "--connections", "50",
               "--keys", str(HOT_KEYS), "--rate", str(QUIET_RATE), "--seconds", "2"]
    return finished(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True), "reads")


def quiet(directory):
    """By turns, so that a busy machine slows both alike. The p99 that is told first is the median of those of each tenth of a
    second: what the machine does beside, now and then, is not in it. Held only to ten times: p99 of a shared machine is weather."""
    node = CagedNode(os.path.join(directory, "data"), 256)
    try:
        node.start(1)
        cores = sorted(os.sched_getaffinity(0))
        for thread in os.listdir(f"/proc/{node.process.pid}/task"):
            os.sched_setaffinity(int(thread), cores[:-1] or cores)
        finished(load(node, "fill", 50, "--in-flight", 16, "--keys", QUIET_ROWS), "fill")
        finished(node.tell("compact"), "compact")
        hot_reads(node)
        alone, beside = [], []
        for _ in range(5):
            alone.append(hot_reads(node))
            with ThreadPoolExecutor(1) as pool:
                reads = pool.submit(hot_reads, node)
                while not reads.done():  # a fast machine needs several compactions to cover the reads
                    finished(node.tell("upgradesstables", "--all"), "upgrade")
            beside.append(reads.result())
        a, b, all_a, all_b = (statistics.median(r[what] for r in runs) for what in ("p99_of_tenths_us", "p99_us") for runs in (alone, beside))
        assert b <= 10 * a, f"p99 {a:.0f} us alone, {b:.0f} us beside a compaction"
        node.terminate(60)
        return (f"p99 {a:.0f} us alone, {b:.0f} us beside a compaction: {b / a:.2f}x (goal 1.5); "
                f"of two seconds as a whole {all_a:.0f} and {all_b:.0f} us")
    finally:
        if node.process and node.alive():
            node.kill()


PINNED_KEYS, PINNED_RATE, PINNED_TURN_SECONDS = 20000, 1000, 2


def pinned(directory: str) -> str:
    """The client sends once per millisecond, and that delay is part of every figure. The table on disk is not compressed, so that it exceeds
    the page cache of the cgroup."""
    cage = Cage(MIXED_MIB << 20)
    if not cage.made:
        print(f"      no cgroup here ({cage.why}): the table on disk is read from the page cache", flush=True)
    node = CagedNode(os.path.join(directory, "data"), MIXED_MIB, cage if cage.made else None)
    keys = {"in_memory": PINNED_KEYS, "on_disk": DISK_ROWS}

    def turn(compacts: bool) -> dict[str, float]:
        keys["on_disk"] -= 1  # the generator then draws other rows
        readers = {table: load(node, "read", 8, "--table", table, "--keys", count, "--in-flight", 8, "--rate", PINNED_RATE, "--spin", 0,
                               "--seconds", PINNED_TURN_SECONDS) for table, count in keys.items()}
        while compacts and readers["in_memory"].poll() is None:
            finished(node.tell("upgradesstables", "--all"), "upgrade")
        seen = {table: finished(reader, "reads") for table, reader in readers.items()}
        assert not any(each["overloaded"] for each in seen.values()), seen
        return {table: each["p99_us"] / 1000 for table, each in seen.items()}

    try:
        node.start(1)
        with Client(node.port) as client:
            client.must("CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
            client.must("CREATE TABLE bench.in_memory (k text PRIMARY KEY, v blob) WITH in_memory = true")
            client.must("CREATE TABLE bench.on_disk (k text PRIMARY KEY, v blob) WITH compression = {'enabled': false}")
        for table, count in keys.items():
            filled = finished(load(node, "fill", 50, "--table", table, "--in-flight", 16, "--keys", count), "fill")
            print(f"      {table}: {count - filled['overloaded']:,} rows", flush=True)
        finished(node.tell("compact"), "compact")
        samples = rounds.alternate({"compacting": lambda: turn(True), "quiet": lambda: turn(False)}, max(1, MIXED_SECONDS // PINNED_TURN_SECONDS))
        for table in keys:
            print(rounds.line(f"      {table}: p99 in ms", rounds.field(samples, table), ".2f"), flush=True)
        return within(node, MIXED_MIB)
    finally:
        if node.process and node.alive():
            node.kill()
        cage.remove()


TESTS = (("64 MiB hold with ten million rows on disk, 500 connections, pages of 5,000 rows and a compaction", mixed),
         ("a partition of millions of rows costs a reader no more than a small one, within 64 MiB", wide),
         ("reads from memory beside a compaction of everything", quiet),
         ("an in-memory table beside a table on disk, during a compaction", pinned))


def main():
    wanted = sys.argv[1:]
    passed = failed = 0
    for sentence, test in TESTS:
        if wanted and test.__name__ not in wanted:
            continue
        began = time.monotonic()
        directory = tempfile.mkdtemp(prefix="ringlet-memory-", dir=os.environ.get("RINGLET_CACHE"))
        try:
            told = test(directory)
            passed += 1
            print(f"ok    {sentence}: {told} ({time.monotonic() - began:.0f} s)", flush=True)
        except Exception:
            failed += 1
            log = os.path.join(directory, "data.log")
            if os.path.exists(log):
                print("      the node's last words: " + open(log, errors="replace").read()[-2000:], flush=True)
            print(f"FAIL  {sentence}\n      " + traceback.format_exc(limit=-3).replace("\n", "\n      "), flush=True)
        shutil.rmtree(directory, ignore_errors=True)
    print(f"{passed} passed, {failed} failed", flush=True)
    sys.exit(1 if failed else 0)


main()
