#!/usr/bin/env python3
"""combined_long.py BINARY SECONDS FIRST: consecutive seeds of the combined simulation on all cores (or JOBS), for so much CPU time.

It continues past that time until every pair of values has been drawn, so that the host's speed does not decide the result.
Prints each failure, the sums of what was checked, the table of the pairs that were drawn, and last "N passed, N failed".
Each seed has its own process, so a crash or a hang costs only that seed.
"""

import collections
import os
import re
import resource
import subprocess
import sys
import threading

WORKERS = int(os.environ.get("JOBS", os.cpu_count()))
SEED_CPU_SECONDS_MAX = 60
SEED_COUNTS = range(50, 3001, 50)
FIGURE = re.compile(r"^figure (\d+) combined: (.*)$", re.MULTILINE)
SEEDS_CASE = "-tc=*under any drawn combination*"
PAIRS_CASE = "-tc=*draws every pair of values*"


def cpu_seconds():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run_case(binary, case, **variables):
    command = ["prlimit", f"--cpu={SEED_CPU_SECONDS_MAX}", binary, case]
    return subprocess.run(command, env={**os.environ, **variables}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", check=False)


def seeds_for_all_pairs(binary: str, first: int) -> int:
    """If no count is enough, the check after the run names a missing pair."""
    enough = (count for count in SEED_COUNTS if run_case(binary, PAIRS_CASE, RINGLET_COMBINED_PAIRS=f"{first} {first + count - 1}").returncode == 0)
    return next(enough, SEED_COUNTS[0])


class Run:
    def __init__(self, binary, seconds, first):
        self.binary, self.seconds, self.next_seed = binary, seconds, first
        self.earliest_end = first + seeds_for_all_pairs(binary, first)
        self.failed, self.figures, self.lock = [], collections.Counter(), threading.Lock()

    def work(self):
        while cpu_seconds() < self.seconds or self.next_seed < self.earliest_end:
            with self.lock:
                seed = self.next_seed
                self.next_seed += 1
            outcome = run_case(self.binary, SEEDS_CASE, RINGLET_SIM_SEEDS=str(seed))
            figures = {name: int(count) for count, name in FIGURE.findall(outcome.stdout)}
            with self.lock:
                self.figures.update(figures)
                if outcome.returncode != 0 or "seeds" not in figures:
                    self.failed.append(seed)
                    print(f"FAILED: seed {seed}, exit code {outcome.returncode}\n{FIGURE.sub('', outcome.stdout).rstrip()}", flush=True)


def main():
    binary, seconds, first = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    run = Run(binary, seconds, first)
    workers = [threading.Thread(target=run.work) for _ in range(WORKERS)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    seeds, last = run.next_seed - first, run.next_seed - 1
    summary = f"{seeds:,} seeds ({first} to {last}) in {cpu_seconds():,.0f} CPU-seconds; failed: {sorted(run.failed) or 'none'}"
    pairs = run_case(binary, PAIRS_CASE, RINGLET_COMBINED_PAIRS=f"{first} {last}")
    print(re.sub(r"^(\[doctest\]|=====).*\n", "", pairs.stdout, flags=re.MULTILINE))
    for name, count in sorted(run.figures.items()):
        print(f"  {count:14,}  {name}")
    print(summary)
    pairs_failed = int(pairs.returncode != 0)
    print(f"{seeds - len(run.failed) + 1 - pairs_failed} passed, {len(run.failed) + pairs_failed} failed")
    sys.exit(1 if run.failed or pairs_failed else 0)


main()
