"""Runs each load on a binary that counts what it executes, and merges the counts into the committed profile. run.sh starts it.

Every load gets the same weight, however long it runs: otherwise the inner loops of one would make all others look cold.
The loads share no table, client or data with the benchmarks, so that those show what a stranger's load gains."""

import lzma
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

import cql_loads
import series_loads
from suite import ROOT

LOADS = {load.__name__: load for load in (*cql_loads.LOADS, *series_loads.LOADS)}
COUNTS = pathlib.Path(os.environ["RINGLET_CACHE"])
PROFILE = ROOT / "toolchains/ringlet.profdata.xz"


def profdata(*words: object) -> str:
    return subprocess.run(["llvm-profdata-19", *map(str, words)], check=True, stdout=subprocess.PIPE, text=True).stdout


def run(name: str) -> None:
    """With %m, all processes add to one file. With %c, they map it, so the counts of a killed node are kept."""
    folder, began = COUNTS / name, time.monotonic()
    shutil.rmtree(folder, ignore_errors=True)
    os.environ["LLVM_PROFILE_FILE"] = f"{folder}/%m%c.profraw"
    LOADS[name]()
    profdata("merge", "--sparse", "-o", COUNTS / f"{name}.profdata", *folder.iterdir())
    shutil.rmtree(folder)
    print(f"{name}: {time.monotonic() - began:.0f} s", flush=True)


def total_count(path: pathlib.Path) -> int:
    return int(re.findall(r"Total count: (\d+)", profdata("show", "--detailed-summary", path))[0])


def main(names: list[str]) -> None:
    if unknown := set(names) - set(LOADS):
        sys.exit(f"There is no load '{min(unknown)}'. The loads are: {', '.join(LOADS)}")
    paths = {name: COUNTS / f"{name}.profdata" for name in LOADS}
    for name, path in paths.items():
        if name in names or not names or not path.exists():
            run(name)
    totals = {path: total_count(path) for path in paths.values()}
    weighted = [f"--weighted-input={round(4 * max(totals.values()) / total)},{path}" for path, total in totals.items()]
    merged = COUNTS / "all.merged"
    profdata("merge", "--sparse", "-o", merged, *weighted)
    PROFILE.write_bytes(lzma.compress(merged.read_bytes(), preset=9 | lzma.PRESET_EXTREME))
    print(f"Wrote {PROFILE} with {PROFILE.stat().st_size:,} bytes. Compare the next build with the last release, and commit it.")


if __name__ == "__main__":
    main(sys.argv[1:])
