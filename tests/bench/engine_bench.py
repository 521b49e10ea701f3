"""The engine beside RocksDB's db_bench (Debian's rocksdb-tools): the same keys, values, caches, LZ4 and filter bits, row after
row in one session, pinned alike.

engine_bench.py [--entries N] [--rounds N] [--seconds S] [--sizes 100,1024] [--rows NAME,...] [--setups large,small] [--together]
build/bench/engine.json keeps the numbers.

The engines take turns (rounds.py). Each round of `fill` and `overwrite` starts from an empty folder. RINGLET_ENGINE_BASELINE names the engine_bench of an
earlier commit, which then runs too; a `ringlet` binary cannot run this benchmark.

A turn is one process; reads run twice and the second time counts. Where Ringlet merges what the first time looked into more
often than needed (core/storage/compaction/compaction_reads.h), that ends between the two and is on the medium, what it wrote is printed below the
row, and its processor time is in the row's. Each process begins on a medium that has nothing left to write. One set of options holds for all rows but `small`, which
is a set-up of its own (8 MiB memtables, 32 MiB cache). Ratios are of operations a second, and of operations a second of processor
time, which a busy machine disturbs less. Everything written is what the kernel counted (log, metadata and all) until no
compaction was due; "of which" is what each engine says itself. A read that Ringlet's shard answers waits for nobody in `read` and
`scan`; in `mixed` one thread reads and writes, where db_bench has one for each: its latency is from a reader's turn being asked for.
The writers of `mixed` never pause and only its reads count, so faster writes lower that row. `paired` does one write for each read and includes
the merges that follow. It runs only when --rows names it, because an earlier engine_bench may lack it.
"""
import argparse
import json
import math
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import time
from functools import partial

import rounds

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARIES = {"ringlet": ROOT / "build/release/engine_bench"}
if EARLIER := rounds.baseline("RINGLET_ENGINE_BASELINE"):
    BINARIES[rounds.BASELINE] = EARLIER
WORK = ROOT / "build/bench"
KEY_BYTES = 16
GOALS = {"fill": 1.9, "read": 2.0, "small read": 1.2, "sync16": 2.0}  # every other row: 1.5
NAMES = {"fill": "fillrandom", "overwrite": "overwrite", "read": "readrandom", "miss": "readmissing", "scan": "seekrandom",
         "mixed": "readwhilewriting", "paired": "readrandomwriterandom", "sync": "fillrandom"}


def run(command):
    """Output, with the processor seconds, peak MiB and bytes written of the process."""
    os.sync()  # the medium has nothing left to write of what ran before, whoever that was
    child = subprocess.Popen([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    output = child.stdout.read()
    errors = child.stderr.read()
    _, status, usage = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    if child.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, command))} failed: {errors[-500:]}")
    return output, {"cpu": usage.ru_utime + usage.ru_stime, "rss_mib": usage.ru_maxrss / 1024, "written": usage.ru_oublock * 512}


def number(pattern, text, scale=1.0):
    found = re.search(pattern, text)
    return float(found.group(1)) * scale if found else 0.0


def counted(pattern, text):
    """A count as RocksDB prints it: 500K, 12M."""
    found = re.search(pattern, text)
    return float(found.group(1)) * {"": 1, "K": 1e3, "M": 1e6, "G": 1e9}[found.group(2)] if found else 0.0


class Setup:
    def __init__(self, args, value_bytes, cache_mib, memtable_mib=64):
        self.args, self.value_bytes, self.cache_mib, self.memtable_mib = args, value_bytes, cache_mib, memtable_mib
        self.folders = {name: WORK / f"{name}-{value_bytes}-{memtable_mib}" for name in (BINARIES if args.together else (*BINARIES, "rocksdb"))}
        self.drawn = 0  # times the number of entries

    def turn(self, name: str, kind: str, writers: int | None = None) -> dict:
        if kind == "overwrite":
            self.turn(name, "fill")
            self.drawn = 2
        elif kind in ("fill", "sync"):
            shutil.rmtree(self.folders[name], ignore_errors=True)
            self.folders[name].mkdir(parents=True)
            self.drawn = 1
        return self.db_bench(kind, writers or 1) if name == "rocksdb" else self.ringlet(name, kind, writers or 32)

    def ringlet(self, name, kind, writers):
        steps = {"fill": ["fill", "settle"], "overwrite": ["fill", "settle"], "sync": ["fill"], "mixed": ["mixed"],
                 "paired": ["paired", "settle"]}.get(kind, [kind, "settle", kind])
        command = [BINARIES[name], self.folders[name], "--entries", self.args.entries, "--value", self.value_bytes, "--memtables", 2 * self.memtable_mib,
                   "--cache", self.cache_mib, "--log", "group" if kind == "sync" else "periodic", "--in-flight", writers,
                   "--readers", self.args.readers]
        if kind == "sync":
            command += ["--seconds", self.args.seconds]
        elif kind not in ("fill", "overwrite"):
            command += ["--operations", self.args.reads]
        output, usage = run(command + steps)
        rows = [json.loads(line) for line in output.splitlines()]
        main = rows[0] if kind in ("fill", "overwrite", "sync", "mixed", "paired") else rows[-1]
        side = "writes" if kind in ("fill", "overwrite", "sync") else "reads"
        total = sum(row[side] for row in rows)
        return {"ops": main[side] / main["seconds"], "per_cpu": total / usage["cpu"], "p50": main[side + "_p50"],
                "p99": main[side + "_p99"], "p999": main[side + "_p999"], "rss_mib": usage["rss_mib"], "written": usage["written"],
                "log": sum(row["log_bytes"] for row in rows), "flush": sum(row["flush_bytes"] for row in rows),
                "compaction": sum(row["compaction_bytes"] for row in rows), "found": main["found"] / max(1, main[side]),
                "for_reads": sum(row["merged_for_reads_bytes"] for row in rows), "files": [row["files"] for row in rows],
                "writer": main["writes"] / main["seconds"] if kind == "mixed" else 0}

    def db_bench(self, kind, writers=1):
        name = NAMES[kind]
        steps = {"fill": f"{name},flush,waitforcompaction,stats", "overwrite": f"{name},flush,waitforcompaction,stats", "sync": name,
                 "mixed": f"{name},stats", "paired": f"{name},flush,waitforcompaction,stats"}.get(kind, f"{name},{name}")
        command = ["db_bench", f"--db={self.folders['rocksdb']}", f"--num={self.args.entries}", f"--key_size={KEY_BYTES}", "--histogram=1",
                   f"--value_size={self.value_bytes}", "--compression_type=lz4", "--bloom_bits=10", f"--cache_size={self.cache_mib << 20}",
                   f"--write_buffer_size={self.memtable_mib << 20}", f"--target_file_size_base={self.memtable_mib << 20}",
                   f"--max_bytes_for_level_base={4 * self.memtable_mib << 20}", "--seek_nexts=10", f"--threads={writers}",
                   f"--use_existing_db={0 if kind in ('fill', 'sync') else 1}", f"--benchmarks={steps}"]
        per_operation = 2 if kind == "paired" else 1  # db_bench counts the read and the write of a pair separately
        if kind == "sync":
            command += ["--sync=1", f"--duration={self.args.seconds}"]
        elif kind not in ("fill", "overwrite"):
            command += [f"--reads={per_operation * self.args.reads}", "--readwritepercent=50"]
        output, usage = run(command)
        lines = re.findall(r"^(\w+) +: +([\d.]+) micros/op (\d+) ops/sec ([\d.]+) seconds (\d+) operations;(.*)", output, re.M)
        timed = [line for line in lines if line[0] == name]
        _, _, ops, elapsed, _, rest = timed[-1]
        times = re.findall(r"Percentiles: P50: ([\d.]+) .*?P99: ([\d.]+) P99.9: ([\d.]+)", output)[-1]
        flush = number(r"Flush\(GB\): cumulative ([\d.]+)", output, 2**30)
        writes = counted(r"Cumulative writes: (\d+)([KMG]?) writes", output)
        return {"ops": float(ops) / per_operation, "per_cpu": sum(float(line[4]) for line in timed) / per_operation / usage["cpu"], "p50": float(times[0]),
                "p99": float(times[1]), "p999": float(times[2]), "rss_mib": usage["rss_mib"], "written": usage["written"],
                "log": number(r"Cumulative WAL: .* written: ([\d.]+) GB", output, 2**30), "flush": flush,
                "compaction": max(0.0, number(r"Cumulative compaction: ([\d.]+) GB write", output, 2**30) - flush),
                "found": number(r"\((\d+) of \d+ found\)", rest) / max(1.0, number(r"\(\d+ of (\d+) found\)", rest)),
                "writer": writes / float(elapsed) if kind == "mixed" else 0}

    def space(self):
        """Bytes of data files for each byte of live keys and values, after what `fill` and `overwrite` drew."""
        live = self.args.entries * (1 - math.exp(-self.drawn)) * (KEY_BYTES + self.value_bytes)
        return {name: sum(file.stat().st_size for file in folder.rglob("*.sst")) / live for name, folder in self.folders.items()}


def report(label: str, kind: str, goal: float, setup: Setup, samples: dict[str, list[dict]]) -> None:
    print(rounds.line(f"{label}, per CPU-second", rounds.field(samples, "per_cpu")), "" if setup.args.together else f"(goal {goal})")
    if not setup.args.together:
        print(rounds.line("    per second", rounds.field(samples, "ops")))
    if kind == "read":  # a median would hide the merges, which few rounds pay for
        print(rounds.line("    per CPU-second of all rounds together",
                          {name: [statistics.harmonic_mean(rates)] for name, rates in rounds.field(samples, "per_cpu").items()}))
    user = setup.args.entries * (KEY_BYTES + setup.value_bytes)
    for name, turns in samples.items():
        side = {key: statistics.median(turn[key] for turn in turns) for key in turns[0] if key != "files"}
        text = f"    {name}: p50/p99/p99.9 {side['p50']:.1f}/{side['p99']:.0f}/{side['p999']:.0f} us, {side['rss_mib']:.0f} MiB"
        if merged := sum(turn.get("for_reads", 0) for turn in turns):
            text += (f"; merged {merged / 2**20:.0f} MiB for these reads ({turns[-1]['files'][-1]} files now),"
                     f" {min(turn['per_cpu'] for turn in turns):,.0f} per CPU-second in the worst round")
        if kind == "mixed":
            text += f"; {side['writer']:,.0f} writes/s beside, {side['writer'] / side['ops']:.2f} for each read (goal for the p99.9 of reads: 400 us)"
        if kind in ("fill", "overwrite"):
            parts = ", ".join(f"{cause} {side[cause] / user:.2f}" for cause in ("log", "flush", "compaction"))
            text += f"; {side['written'] / user:.2f} bytes written for each of the user's (of which {parts}), {setup.space()[name]:.2f} on disk"
        print(text, flush=True)


def rows_of(args, size, results):
    def row(kind: str, setup: Setup, label: str, writers: int | None = None) -> None:
        key = f"{kind}{writers or ''}"
        if args.rows and key not in args.rows:
            return
        compare = rounds.together if args.together else rounds.alternate
        samples = compare({name: partial(setup.turn, name, kind, writers) for name in setup.folders}, args.rounds)
        report(label, kind, GOALS.get("small read" if label.startswith("small: read") else key, 1.5), setup, samples)
        results.append({"row": label, **samples})

    large = Setup(args, size, 64)
    for each, name in ((large, "large"), (Setup(args, size, 32, 8), "small")):
        if name not in args.setups or (name == "small" and size != 100):
            continue
        for kind in ("fill", "overwrite"):
            row(kind, each, f"{name}: {kind} {size} B")
        if not each.drawn and {"read", "miss", "scan", "paired", "mixed"} & set(args.rows):
            for engine in each.folders:
                each.turn(engine, "overwrite")
        row("read", each, f"{name}: read {size} B, {each.cache_mib} MiB cache")
        if each is large:
            row("read", Setup(args, size, 512), f"{name}: read {size} B, 512 MiB cache")
        row("miss", each, f"{name}: miss {size} B")
        row("scan", each, f"{name}: scan of 11 rows, {size} B")
        if args.rows:
            row("paired", each, f"{name}: a read and a write, {size} B")
        row("mixed", each, f"{name}: mixed {size} B")
    if size == 100 and "large" in args.setups:
        for writers in (1, 8, 16):
            row("sync", large, f"synced writes, {writers} writers", writers)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--entries", type=int, default=5_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--reads", type=int, help="of each read row; default: a fifth of the entries")
    parser.add_argument("--readers", type=int, default=8, help="of Ringlet's mixed row, beside 32 writes under way")
    parser.add_argument("--seconds", type=int, default=5, help="of each synced row")
    parser.add_argument("--sizes", default="100,1024")
    parser.add_argument("--rows", type=lambda text: text.split(","), help="fill,overwrite,read,miss,scan,paired,mixed,sync1,...")
    parser.add_argument("--setups", type=lambda text: text.split(","), default=["large", "small"])
    parser.add_argument("--together", action="store_true", help="run this engine and the baseline at once on one core, without RocksDB")
    args = parser.parse_args()
    if args.together:
        if not EARLIER:
            parser.error("--together compares two engines: set RINGLET_ENGINE_BASELINE to the engine_bench of an earlier commit")
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    args.reads = args.reads or max(1, args.entries // 5)
    WORK.mkdir(parents=True, exist_ok=True)
    print(f"{args.entries} entries, {time.strftime('%F %T')}, load {os.getloadavg()[0]:.1f}, cores {sorted(os.sched_getaffinity(0))}")
    results = []
    for size in map(int, args.sizes.split(",")):
        rows_of(args, size, results)
    (WORK / "engine.json").write_text(json.dumps(results, indent=1))
    for folder in WORK.iterdir():
        if re.fullmatch(r"(ringlet|baseline|rocksdb)-\d+-\d+", folder.name):
            shutil.rmtree(folder)


if __name__ == "__main__":
    sys.exit(main())
