"""Reads the examples of a Markdown page, and compares a command's output with what the page shows. README.md has the conventions."""

import re
import subprocess
from dataclasses import dataclass


@dataclass
class Command:
    line: int
    text: str
    shown: list[str]

    @property
    def starts_node(self) -> bool:
        return self.text.endswith("&")

    @property
    def repeats(self) -> bool:
        return "# repeat until" in self.text

    def matches(self, output: str) -> bool:
        pattern = "".join(r"(?:.*\n)*" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + "\n"
                          for line in significant(self.shown))
        return re.fullmatch(pattern, "".join(line + "\n" for line in significant(output.splitlines()))) is not None


@dataclass
class SavedFile:
    name: str
    text: str


Step = Command | SavedFile

BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
SAVE_AS = re.compile(r"save this as `([\w.]+)`:\s*\Z")


# What differs from run to run. A page shows a real value, which stands for any other of its kind.
VARYING = [
    (r"\b(?!2026-01-0)\d{4}-\d\d-\d\d([ T-]\d\d[:.]\d\d(:\d\d(\.\d+)?)?)?", "TIME"),  # the examples' own readings are of January 2026
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|\b[0-9a-f]{64}\b|(?<=data set )[0-9a-f]{12}\b", "ID"),
    (r"\b\d[\d.]* (ms|s|min)\b", "DURATION"),
    (r"\b\d[\d,]* (row|point)s?/s\b", "RATE"),
    (r"\b(\d+ files?, |\d+ \| )?\d[\d.,]* ([KMGT]i)?B\b", "SIZE"),  # with the number of files, which depends on flushes
    (r"(?<=\| )\d+\.\d+\.\d+$|(?<=Format version )\d+", "VERSION"),
    (r"-{3,}", "---"),
]


def comparable(line: str) -> str:
    line = " ".join(line.split())
    for pattern, name in VARYING:
        line = re.sub(pattern, name, line)
    return line


def significant(lines: list[str]) -> list[str]:
    """Blank lines and the width of gaps and rules do not count: column widths follow values that vary."""
    return [comparable(line) for line in lines if line.strip()]


def is_complete(command: str) -> bool:
    """Whether a shell would run the text without asking for another line."""
    checked = subprocess.run(["bash", "-n"], input=command + "\n", capture_output=True, text=True, check=False)
    return checked.returncode == 0 and not checked.stderr and not command.endswith("\\")


def commands_of(block: str, first_line: int) -> list[Command]:
    commands: list[Command] = []
    complete = True
    for number, line in enumerate(block.splitlines(), first_line):
        if not complete:
            commands[-1].text += "\n" + line
        elif line.startswith("$ "):
            commands.append(Command(number, line[2:], []))
        elif commands:
            commands[-1].shown.append(line)
            continue
        else:
            raise ValueError(f"line {number}: a console block must start with '$ '")
        complete = is_complete(commands[-1].text)
    if not complete:
        raise ValueError(f"line {commands[-1].line}: the command is not complete")
    return commands


def steps_of(page: str) -> list[Step]:
    steps: list[Step] = []
    for block in BLOCK.finditer(page):
        before = page[: block.start()]
        if block[1] == "console":
            steps += commands_of(block[2], before.count("\n") + 2)
        elif named := SAVE_AS.search(before):
            steps.append(SavedFile(named[1], block[2]))
    return steps
