#!/usr/bin/env python3
"""planted.py BINARY: does the simulator notice? Switches on one planted mistake after the other (tests/sim/planted_bugs.txt) and runs
the tests that have to find it, until one fails or its processor time is over: RINGLET_PLANTED_SECONDS for each (300).

Prints a line for each mistake as soon as it is known, with the test and the seed that caught it, and last "N passed, N failed". Those that
no test notices yet count as skipped.
`planted.py BINARY WORD...` tries only those whose names contain a word.
"""

import concurrent.futures
import os
import pathlib
import re
import signal
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).parent.parent
WORKERS = int(os.environ.get("JOBS", os.cpu_count()))
SECONDS = int(os.environ.get("RINGLET_PLANTED_SECONDS", 300))
SEED = re.compile(r"seed (\d+); replay: .*-tc=\"(.*)\"")
SOME_PASSED = re.compile(r"test cases: +[1-9]")
TEST = re.compile(r"^TEST CASE: +(.*)$", re.M)


def listed():
    """Name -> filter for doctest, what is wrong, whether the tests must pass."""
    table = {}
    for line in (ROOT / "tests/sim/planted_bugs.txt").read_text().splitlines():
        if line.startswith("#"):
            continue
        name, tests, wrong = (part.strip() for part in line.split("|"))
        table[name] = ",".join(f"*{words.strip()}*" for words in tests.removeprefix("survived:").split(";")), wrong, tests.startswith("survived:")
    return table


def in_code():
    return {name for path in (ROOT / "core").rglob("*.cc") for name in re.findall(r"\bPLANTED\((\w+)\)", path.read_text())}


def noticed(binary, name, tests, is_survived):
    """What caught it, or None."""
    environment = dict(os.environ, RINGLET_PLANTED=name, RINGLET_LONG="1")
    command = ["prlimit", f"--cpu={SECONDS}:", "--core=0", binary, f"--test-case={tests}", "--abort-after=1"]
    run = subprocess.run(command, env=environment, capture_output=True, text=True, errors="replace")
    if is_survived:
        return "the product, which lost no row" if run.returncode == 0 and SOME_PASSED.search(run.stdout) else None
    if run.returncode in (0, -signal.SIGXCPU):
        return None
    if by_seed := SEED.search(run.stderr + run.stdout):
        return f"{by_seed.group(2)} (seed {by_seed.group(1)})"
    by_test = TEST.search(run.stdout)
    return by_test.group(1) if by_test else f"exit code {run.returncode}"


def main():
    binary, words = sys.argv[1], sys.argv[2:]
    table = listed()
    if apart := sorted(set(table) ^ in_code()):
        sys.exit(f"in core/ or in tests/sim/planted_bugs.txt, not in both: {', '.join(apart)}")
    chosen = [name for name in table if not words or any(word in name for word in words)]
    open_ends = [name for name in chosen if table[name][0] == "*-*"]
    for name in open_ends:
        print(f"SKIPPED: no test notices the planted mistake {name}: {table[name][1]}")
    chosen = [name for name in chosen if name not in open_ends]
    caught = 0

    def attempt(name):
        began = time.monotonic()
        return name, noticed(binary, name, table[name][0], table[name][2]), time.monotonic() - began

    with concurrent.futures.ThreadPoolExecutor(WORKERS) as workers:
        for done in concurrent.futures.as_completed([workers.submit(attempt, name) for name in chosen]):
            name, by, seconds = done.result()
            caught += by is not None
            print(f"{'caught ' if by else 'MISSED '} {name:30} {seconds:4.0f} s  {by or table[name][1]}", flush=True)
    print(f"{caught} passed, {len(chosen) - caught} failed")
    sys.exit(0 if caught == len(chosen) else 1)


main()
