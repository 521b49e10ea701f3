"""The plan of `tests/run.sh release`, and the record that lets an interrupted or failed run of it or of `deep` resume.

A recorded pass counts only for the same sources: any change to a file that git sees, committed or not, makes every group run again.
"""

import hashlib
import json
import os
import shlex
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

from outcome import Outcome

PLAN = Path("tests/release.txt")


@dataclass
class ShortForm:
    lane: str
    settings: dict[str, str]


def read_plan() -> dict[str, ShortForm]:
    plan = {}
    for line in PLAN.read_text().splitlines():
        if words := shlex.split(line, comments=True):
            name, lane, *settings = words
            plan[name] = ShortForm(lane, {key: value for key, _, value in (each.partition("=") for each in settings)})
    return plan


def hash_of_sources() -> str:
    listed = subprocess.run(["toolchains/files.sh"], capture_output=True, check=True)
    digest = hashlib.sha256()
    for name in sorted(listed.stdout.splitlines()):
        if (path := Path(os.fsdecode(name))).is_file():
            digest.update(name + b"\0" + hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()


class Passes:
    """The groups that have passed on the present sources."""

    def __init__(self, record: Path) -> None:
        self.record, self.sources = record, hash_of_sources()
        self.outcomes: dict[str, Outcome] = {}
        try:
            stored = json.loads(self.record.read_text())
            if stored["sources"] == self.sources:
                self.outcomes = {name: Outcome(**fields) for name, fields in stored["passed"].items()}
        except (OSError, ValueError, KeyError, TypeError):
            pass  # without a readable record, every group runs

    def add(self, name: str, outcome: Outcome) -> None:
        if outcome.failed or hash_of_sources() != self.sources:
            return
        self.outcomes[name] = outcome
        self.record.write_text(json.dumps({"sources": self.sources, "passed": {key: asdict(each) for key, each in self.outcomes.items()}}))
