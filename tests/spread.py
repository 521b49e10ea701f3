#!/usr/bin/env python3
"""spread.py [--few-seeds] BINARY [FILTER...]: the test cases of a doctest binary on all cores, a range of them at a time.

Prints what a range with failures printed, the slowest cases, and last "N passed, N failed". A range whose process ends early
(a crash, a sanitizer's finding) is run again case by case, so that every other test counts. With RINGLET_FIGURES=FILE the sums of
what the tests have tried are held to that table (tests/sim/figures.txt), as one more test.
With RINGLET_EVERY=N only every Nth case runs, and the figures are not checked. Which cases those are changes with each commit.
The address sanitizer records only two frames of each allocation, which saves a fifth of its time. A case that it stopped runs again with
whole stacks; for those of a leak, run the binary directly.
With --few-seeds a simulation tries every eleventh seed and every fifth power cut, unless the environment sets these strides.
With RINGLET_SINGLY=1 each range is one case, so that long cases that are neighbours do not wait for the same core.
With RINGLET_HANG_SECONDS=N a range that takes longer is stopped and fails, and doctest names the case that was running.
"""

import collections
import os
import re
import subprocess
import sys
import threading
import time

WORKERS = int(os.environ.get("JOBS", os.cpu_count()))
SLOWEST_SHOWN = 10
HANG_SECONDS = os.environ.get("RINGLET_HANG_SECONDS")
EVERY = int(os.environ.get("RINGLET_EVERY", "1"))
SINGLY = bool(os.environ.get("RINGLET_SINGLY"))
# With fewer than two frames, the sanitizer reports no leaks.
# A smaller quarantine and smaller fake stacks save page faults and cache misses.
QUICK_ASAN = "malloc_context_size=2:allocator_release_to_os_interval_ms=-1:quarantine_size_mb=32:max_uar_stack_size_log=16"
SHORT_STACKS = {"ASAN_OPTIONS": f"{os.environ.get('ASAN_OPTIONS', '')}:{QUICK_ASAN}"}
TIMED_OUT = (124, 137)  # the exit codes of timeout(1)
SUMMARY = re.compile(r"^\[doctest\] test cases: +\d+ \| +\d+ passed \| +(\d+) failed", re.M)
DURATION = re.compile(r"^(\d+\.\d+) s: (.*)$", re.M)
FIGURE = re.compile(r"^figure (\d+) (.*)$", re.M)


class Cases:
    """Numbers of test cases, handed out in ranges that grow smaller, so that all cores end at about the same time."""

    def __init__(self, count):
        self.next, self.count, self.lock = 1, count, threading.Lock()
        if EVERY > 1:
            commits = subprocess.run(["git", "rev-list", "--count", "HEAD"], capture_output=True, text=True, check=False).stdout
            self.next += int(commits or 0) % EVERY

    def take(self):
        with self.lock:
            first = self.next
            if EVERY > 1:
                self.next += EVERY
                return first, min(first, self.count)
            size = 1 if SINGLY else max(1, (self.count + 1 - first) // (6 * WORKERS))
            self.next = min(self.count + 1, first + size)
            return first, self.next - 1


class Totals:
    def __init__(self):
        self.passed = self.failed = 0
        self.figures = collections.Counter()
        self.durations, self.lock = [], threading.Lock()

    def add(self, passed, failed, output, shown):
        with self.lock:
            self.passed += passed
            self.failed += failed
            self.durations += [(float(seconds), name) for seconds, name in DURATION.findall(output)]
            self.figures.update({name: int(count) for count, name in FIGURE.findall(output)})
            if shown:
                print(output, flush=True)


def run_range(command, first, last, totals, is_retry=False):
    """Whether every case passed."""
    ranged = [*command, "--duration=true", f"--first={first}", f"--last={last}"]
    if HANG_SECONDS:
        ranged = ["timeout", "--foreground", "--kill-after=10", HANG_SECONDS, *ranged]
    outcome = subprocess.run(ranged, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                             env=os.environ if is_retry else {**os.environ, **SHORT_STACKS})
    if HANG_SECONDS and outcome.returncode in TIMED_OUT:
        totals.add(0, 1, f"{outcome.stdout}FAILED: cases {first} to {last} did not end within {HANG_SECONDS} s", True)
        return False
    summary = SUMMARY.search(outcome.stdout)
    if summary is None and not is_retry:
        if all([run_range(command, case, case, totals, is_retry=True) for case in range(first, last + 1)]):
            totals.add(0, 1, f"{outcome.stdout}FAILED: cases {first} to {last} ended early, although each of them passes alone", True)
        return False
    failed = int(summary.group(1)) if summary else 1
    if outcome.returncode != 0:
        failed = max(1, failed)
    totals.add(last - first + 1 - failed, failed, outcome.stdout, failed > 0)
    return failed == 0


def work(command, cases, totals):
    while True:
        first, last = cases.take()
        if last < first:
            return
        run_range(command, first, last, totals)


def reach_table(figures, path):
    """Prints the figures; true where none is below its line of the table."""
    rows = [line.strip().split(maxsplit=2) for line in open(path) if not line.startswith("#")]
    least = {name: int(long if os.environ.get("RINGLET_LONG") else usual) for usual, long, name in rows}
    reached = True
    for name in sorted({*figures, *(name for name in least if not name.endswith(":"))}):
        wanted = least.get(re.sub(":.*", ":", name), 0)
        print(f"  {figures[name]:12,}  {name}" + (f": TOO FEW, {wanted:,} are wanted" if figures[name] < wanted else ""))
        reached &= figures[name] >= wanted
    return reached


def main():
    command = sys.argv[1:]
    if command[0] == "--few-seeds":
        del command[0]
        os.environ.setdefault("RINGLET_SEED_STRIDE", "11")
        os.environ.setdefault("RINGLET_CUT_STRIDE", "5")
    counted = subprocess.run([*command, "--count"], capture_output=True, text=True, check=True).stdout
    count = int(re.search(r"filters: (\d+)", counted).group(1))
    cases, totals, began = Cases(count), Totals(), time.monotonic()
    workers = [threading.Thread(target=work, args=(command, cases, totals)) for _ in range(WORKERS)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    print(f"{command[0]}: {count} test cases in {time.monotonic() - began:.0f} s; the slowest, in seconds:")
    for seconds, name in sorted(totals.durations, reverse=True)[:SLOWEST_SHOWN]:
        print(f"  {seconds:6.1f}  {name}")
    if EVERY == 1 and (table := os.environ.get("RINGLET_FIGURES")):
        reached = reach_table(totals.figures, table)
        totals.add(reached, not reached, "", False)
    print(f"{totals.passed} passed, {totals.failed} failed")
    sys.exit(1 if totals.failed else 0)


main()
