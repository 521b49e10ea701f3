"""Reads a test group's result from its output: the last "N passed, N failed", and each line that begins with "SKIPPED: ".

A group has failed if it exits with an error, runs no test, or skips a test for a reason that tests/skips.txt does not list.
"""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

COUNTS = re.compile(r"^(\d+) passed, (\d+) failed(?:, \d+ skipped)?$", re.MULTILINE)
SKIP = re.compile(r"^SKIPPED: (.*)$", re.MULTILINE)
FAILURE = re.compile(r"^FAIL|^failed without counting|ERROR: |\berror: |TOO FEW|^MISSED")
FAILURES_SHOWN = 6
OUTSIDE_CI = "outside CI: "


@dataclass
class Outcome:
    passed: int = 0
    failed: int = 0
    skips: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)  # failures that the group's own output does not name

    def __add__(self, other: "Outcome") -> "Outcome":
        return Outcome(self.passed + other.passed, self.failed + other.failed, self.skips + other.skips)

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed, {len(self.skips)} skipped"


def is_expected(skip: str) -> bool:
    lines = Path(__file__).with_name("skips.txt").read_text().splitlines()
    reasons = [line for line in lines if line.strip() and not line.startswith("#")]
    if os.environ.get("CI") == "true":
        reasons = [reason for reason in reasons if not reason.startswith(OUTSIDE_CI)]
    return any(reason.removeprefix(OUTSIDE_CI) in skip for reason in reasons)


def outcome_of(output: str, succeeded: bool) -> Outcome:
    passed, failed = map(int, [("0", "0"), *COUNTS.findall(output)][-1])
    skips = SKIP.findall(output)
    problems = [f"FAILED: tests/skips.txt does not allow this skip: {skip}" for skip in skips if not is_expected(skip)]
    if succeeded and passed + failed + len(skips) == 0:
        problems.append("FAILED: the group ran no test")
    return Outcome(passed, max(failed, int(not succeeded)) + len(problems), skips, problems)


def failures_in(output: str) -> str:
    """The first failures with the lines around them, then the first line of each other one; or else the output's end."""
    lines = [line[:400] for line in output.splitlines()]
    failures = [number for number, line in enumerate(lines) if FAILURE.search(line)]
    shown = {near for number in failures[:FAILURES_SHOWN] for near in range(number - 3, number + 9)} | set(failures[:50])
    return "\n".join([line for number, line in enumerate(lines) if number in shown] or lines[-20:])
