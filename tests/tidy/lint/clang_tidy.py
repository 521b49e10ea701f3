"""Runs clang-tidy on C++ files and reports findings in those files only.

clang-tidy spends most of its time in the headers, so files are checked in the units of the unity build. A file that passed
is checked again only when it, a header that it includes, or the configuration has changed.
"""

import hashlib
import json
import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from units import Sources

PASSED = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "ringlet/clang-tidy"
CONFIGURATION = Path("tests/tidy/lint/clang-tidy.yaml")
FILES_MAX = 48  # in one run
FUZZ_ENTRY = "LLVMFuzzerTestOneInput"
STANDARD_HEADERS = "algorithm atomic cmath coroutine deque expected functional list map memory optional ranges set span string variant vector"
COMMAND = ["clang-tidy-22", "--quiet", f"--config-file={CONFIGURATION}"]
FLAGS = ["--target=x86_64-linux-gnu", "--sysroot=build/sysroot/amd64", "-std=c++23", "-DASIO_NO_EXCEPTIONS", "-I.", "-Ibuild/release/generated"]
FLAGS += ["-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS", "-fno-caret-diagnostics"]


def stamp_of(sources: Sources, path: str) -> Path:
    digest = hashlib.sha256(" ".join([path, *COMMAND, *FLAGS]).encode())
    for file in [CONFIGURATION, "toolchains/sysroot.lock", *sources.with_headers(path)]:
        digest.update(Path(file).read_bytes())
    return PASSED / digest.hexdigest()


def build_generated_includes(sources: Sources, paths: list[str]) -> None:
    includes = {include[1:-1] for path in paths for include in sources.names(path).includes}
    generated = [f"generated/{name}" for name in sorted(includes) if name.endswith((".inc", "_generated.h"))]
    if missing := [name for name in generated if not Path("build/release", name).exists()]:
        subprocess.run(["toolchains/build.sh", "release", *missing], check=True)


def precompile_standard_headers(folder: str) -> list[str]:
    """Returns the flags that use them."""
    source = Path(folder, "standard.h")
    source.write_text("".join(f"#include <{name}>\n" for name in STANDARD_HEADERS.split()))
    subprocess.run(["clang++-22", *FLAGS, "-fpch-instantiate-templates", "-xc++-header", source, "-o", f"{source}.pch"], check=True)
    return ["-include-pch", f"{source}.pch"]


def findings_of(text: str, paths: list[str], more_flags: list[str]) -> str:
    """What clang-tidy says about `paths` when it compiles `text`; empty if they pass."""
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as unit:
        unit.write(text)
        unit.flush()
        only = json.dumps([{"name": f"/{path}"} for path in paths])
        command = [*COMMAND, f"--line-filter={only}", unit.name, "--", *FLAGS, *more_flags]
        outcome = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return "" if outcome.returncode == 0 else outcome.stdout or f"clang-tidy exited with {outcome.returncode}"


def text_of_fuzzers(sources: Sources, paths: list[str]) -> str:
    """All fuzzers define the same function, so each gets a namespace and a name for it."""
    lines = [f"#include {include}" for path in paths for include in sources.names(path).includes]
    for path in paths:
        name = Path(path).stem
        lines += [f"#define {FUZZ_ENTRY} run_{name}", f"namespace {name} {{", f'#include "{path}"', "}", f"#undef {FUZZ_ENTRY}"]
    return "\n".join([*lines, ""])


def clang_tidy(paths: list[str]) -> bool:
    sources = Sources(Path(), set())
    stamps = {path: stamp_of(sources, path) for path in paths}
    waiting = [path for path in paths if not stamps[path].exists()]
    build_generated_includes(sources, waiting)
    PASSED.mkdir(parents=True, exist_ok=True)

    # A header is checked with the first unit that includes it, or else alone.
    headers = {path for path in waiting if path.endswith(".h")}
    fuzzers = [path for path in waiting if path.endswith("_fuzz.cc")]
    runs = [(text_of_fuzzers(sources, fuzzers), fuzzers)] if fuzzers else []
    for unit in sources.units([path for path in waiting if path not in headers and path not in fuzzers], FILES_MAX):
        included = headers & {file for path in unit for file in sources.with_headers(path)}
        headers -= included
        runs.append((sources.text_of(unit), [*unit, *sorted(included)]))
    runs += [(sources.text_of([header]), [header]) for header in sorted(headers)]

    def passes(run: tuple[str, list[str]]) -> bool:
        if findings := findings_of(*run, precompiled):
            print(findings)
            return False
        for path in run[1]:
            stamps[path].touch()
        return True

    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count() or 1))) as pool:
        precompiled = precompile_standard_headers(folder) if len(runs) > 1 else []
        return all(list(pool.map(passes, runs)))
