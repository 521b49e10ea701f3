"""Runs the linters on the files that are not exempt, and the type checkers on those of them that are not tests.

lint.sh starts it from the repository's root, with the tools installed in RINGLET_CACHE. Each tool counts as one test.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

from clang_tidy import clang_tidy
from exempt import listed_paths

TOOLS = Path(os.environ["RINGLET_CACHE"])
SHELL_SCRIPT = re.compile(rb"#!.*\b(ba|a|da)?sh\b")


def run(*command: str | Path) -> bool:
    return subprocess.run(command, check=False).returncode == 0


def ruff(paths: list[str]) -> bool:
    options = ["--quiet", "--no-cache", "--output-format=concise", "--config=tests/tidy/lint/ruff.toml"]
    return run(TOOLS / "venv/bin/ruff", "check", *options, *paths)


def mypy(paths: list[str]) -> bool:
    """One run per folder, because scripts import their neighbours by name."""
    options = ["--strict", "--follow-imports=silent", "--no-error-summary", "--cache-dir=build/mypy"]
    folders = sorted({Path(path).parent for path in paths})
    return all([run(TOOLS / "venv/bin/mypy", *options, *(p for p in paths if Path(p).parent == f)) for f in folders])


def shellcheck(paths: list[str]) -> bool:
    """Without SC2016, which reports every `$` in single quotes."""
    with_interpreter = [path for path in paths if Path(path).read_bytes().startswith(b"#!")]
    libraries = [path for path in paths if path not in with_interpreter]
    command = ["shellcheck", "--external-sources", "--source-path=SCRIPTDIR", "--format=gcc", "--exclude=SC2016"]
    scripts_pass = not with_interpreter or run(*command, *with_interpreter)
    return (not libraries or run(*command, "--shell=bash", *libraries)) and scripts_pass


def eslint(paths: list[str]) -> bool:
    return run(TOOLS / "node_modules/.bin/eslint", "--max-warnings=0", "--config", TOOLS / "eslint.config.mjs", *paths)


def prettier(paths: list[str], action: str = "--check") -> bool:
    return run(TOOLS / "node_modules/.bin/prettier", "--log-level=warn", "--config=tests/tidy/lint/prettier.json", action, *paths)


def tsc(paths: list[str]) -> bool:
    """tsc also reports the exempt modules that these files import; those findings are dropped."""
    options = "--allowJs --checkJs --noEmit --strict --skipLibCheck --target es2023 --module esnext --moduleResolution bundler"
    command = [str(TOOLS / "node_modules/.bin/tsc"), *options.split(), "--pretty", "false", *paths]
    outcome = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    findings = re.findall(r"^\S.*(?:\n .*)*", outcome.stdout, re.MULTILINE)
    ours = [f for f in findings if not (place := re.match(r"(\S+\.m?js)\(", f)) or place.group(1) in paths]
    for finding in ours:
        print(finding)
    return not ours and (outcome.returncode == 0 or bool(findings))


def language_of(path: str) -> str:
    known = {".cc": "c++", ".h": "c++", ".py": "python", ".sh": "shell", ".js": "javascript", ".mjs": "javascript"}
    if suffix := Path(path).suffix:
        return known.get(suffix, "")
    with open(path, "rb") as file:
        return "shell" if "/corpus/" not in path and SHELL_SCRIPT.match(file.readline(100)) else ""


# The tool, its language, and whether it checks tests too.
CHECKS = [
    (ruff, "python", True),
    (mypy, "python", False),
    (shellcheck, "shell", True),
    (eslint, "javascript", True),
    (prettier, "javascript", False),
    (tsc, "javascript", False),
    (clang_tidy, "c++", True),
]


def main() -> int:
    sys.stdout.reconfigure(line_buffering=True)
    listed = subprocess.run(["toolchains/files.sh"], stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines()
    present = {path for path in listed if Path(path).is_file()}
    exempt = listed_paths(Path("tests/tidy/lint/exempt.txt").read_text())
    if gone := sorted(exempt - present):
        sys.exit(f"FAILED: tests/tidy/lint/exempt.txt lists files that do not exist. Move or delete their entries: {' '.join(gone)}")
    if sys.argv[1:] == ["--format"]:
        return 0 if prettier([path for path in present - exempt if language_of(path) == "javascript" and path.startswith("web/")], "--write") else 1
    chosen = sorted(({os.path.relpath(path) for path in sys.argv[1:]} or present) - exempt)
    passed = failed = 0
    for check, language, with_tests in CHECKS:
        paths = [p for p in chosen if language_of(p) == language and (with_tests or not p.startswith("tests/"))]
        if paths:
            is_clean = check(paths)
            print(f"{'ok' if is_clean else 'FAILED'}: {check.__name__} on {len(paths)} files")
            passed, failed = passed + is_clean, failed + (not is_clean)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
