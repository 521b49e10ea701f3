"""Builds and runs groups of tests/groups.txt, overlapping their waiting with compiling and computing. tests/run.sh starts it.

Three lanes run side by side, each doing one thing at a time in the order of the table:

  builds       what the groups need                      low priority
  foreground   `timed` groups, which use real time       normal priority
  background   `idle` groups, which do not               idle priority

Each priority gets about a tenth of the processor beside the next higher one, and all that it leaves. So a foreground group has nearly
its own timing, and builds seldom alternate with background groups on a core, which costs a fifth more time in cache misses.
The groups of the lane `alone` run last, one at a time. The name of a level stands for its groups, and `release` for the long groups
with the lanes and settings of tests/release.txt, which has a second foreground lane, `devices`.
"""

import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

from outcome import Outcome, failures_in, outcome_of
from release import PLAN, Passes, read_plan

LOGS = Path("build/tests")
AUTOGROUP = Path("/proc/self/autogroup")
GRACE_SECONDS = 20  # between SIGTERM and SIGKILL
REPORT_EVERY_SECONDS = 60
FOREGROUND = {"timed", "devices"}
LEVELS = ("main", "ci", "deep", "release")
RESUMING = ("deep", "release")
NORMAL, LOW, IDLE = 0, 10, 19  # nice values


@dataclass
class Group:
    name: str
    level: str  # main, ci, deep or long
    lane: str  # timed, devices, idle or alone
    minutes: float
    needs: list[str]  # each PRESET:TARGET,...
    unbuilt: list[str]
    settings: dict[str, str] = field(default_factory=dict)  # environment variables
    build_seconds: float = 0
    run_seconds: float = 0
    build_cpu_seconds: float = 0
    run_cpu_seconds: float = 0
    outcome: Outcome | None = None
    notes: list[str] = field(default_factory=list)  # what the runner itself has to say about a failure

    @property
    def log(self) -> Path:
        return LOGS / f"{self.name}.log"


def read_groups() -> dict[str, Group]:
    groups = {}
    for line in Path("tests/groups.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            name, level, lane, minutes, column = line.split()[:5]
            needs = [] if column == "-" else column.split("+")
            groups[name] = Group(name, level, lane, float(minutes), needs, list(needs))
    return groups


def lower_priority(nice: int) -> None:
    """Where Linux shares the processor between sessions (autogroups), the job also gets a session with that share."""
    os.nice(nice)
    with contextlib.suppress(OSError):  # some sandboxes refuse it; the nice value remains
        os.sched_setscheduler(0, os.SCHED_IDLE if nice == IDLE else os.SCHED_BATCH, os.sched_param(0))
    if not os.access(AUTOGROUP, os.W_OK):
        os.setpgrp()
        return
    os.setsid()
    for _ in range(20):  # without root, the kernel accepts ten such writes a second
        with contextlib.suppress(OSError):
            AUTOGROUP.write_text(str(nice))
            return
        time.sleep(0.1)


class Job:
    """A command in a process group of its own, which appends to its group's log."""

    def __init__(self, group: Group, command: list[str], nice: int, built: str = "") -> None:
        self.group, self.began, self.charged_seconds = group, time.monotonic(), 0.0
        with group.log.open("ab") as log:
            self.process = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={**os.environ, **group.settings, "RINGLET_BUILT": built},
                preexec_fn=os.setpgrp if nice == NORMAL else lambda: lower_priority(nice))

    def seconds(self) -> float:
        return time.monotonic() - self.began

    def stop(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(GRACE_SECONDS)
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()


def cpu_seconds_of_ended_jobs() -> float:
    used = os.times()
    return used.children_user + used.children_system


def clock(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


class Schedule:
    """Runs groups that may overlap. A single group prints its output as it comes; several print theirs as each one ends."""

    def __init__(self, groups: list[Group], began: float, record: Callable[[str, Outcome], None] | None) -> None:
        self.groups, self.waiting, self.began, self.record = groups, list(groups), began, record
        self.jobs: dict[str, Job] = {}  # by lane: "build", or that of a group
        self.built: set[str] = set()
        self.broken: dict[str, str] = {}  # a need that did not build, and the group whose log says why
        self.printed_bytes = {group.name: 0 for group in groups}

    def say(self, text: str) -> None:
        print(f"--- {clock(time.monotonic() - self.began)} {text}", flush=True)

    def print_log(self, group: Group) -> None:
        with group.log.open("rb") as log:
            log.seek(self.printed_bytes[group.name])
            self.printed_bytes[group.name] += sys.stdout.buffer.write(log.read())
        sys.stdout.buffer.flush()

    def start_jobs(self) -> None:
        has_foreground = len(self.groups) > 1 and any(group.lane in FOREGROUND for group in self.groups)
        for group in list(self.waiting):
            group.unbuilt = [need for need in group.unbuilt if need not in self.built]
            if broken := [need for need in group.unbuilt if need in self.broken]:
                self.waiting.remove(group)
                group.notes.append(f"FAILED: {broken[0]} did not build; see {LOGS}/{self.broken[broken[0]]}.log")
                self.finish(group, succeeded=False)
            elif group.unbuilt and "build" not in self.jobs:
                self.say(f"building {group.unbuilt[0]}")
                words = group.unbuilt[0].replace(":", ",").split(",")
                nice = LOW if has_foreground and self.built else NORMAL  # every lane waits for the first build
                self.jobs["build"] = Job(group, ["toolchains/build.sh", *words], nice)
            elif not group.unbuilt and group.lane not in self.jobs:
                self.waiting.remove(group)
                self.say(f"running {group.name}")
                nice = IDLE if has_foreground and group.lane == "idle" else NORMAL
                self.jobs[group.lane] = Job(group, [f"tests/groups/{group.name}.sh"], nice, " ".join(group.needs))

    def finish(self, group: Group, succeeded: bool) -> None:
        group.outcome = outcome_of(group.log.read_text(errors="replace"), succeeded)
        with group.log.open("a") as log:
            log.writelines(f"{line}\n" for line in [*group.notes, *group.outcome.problems])
        if len(self.groups) > 1:
            self.say(f"output of {group.name}")
        self.print_log(group)
        self.say(f"{group.name}: {group.outcome}")
        if self.record:
            self.record(group.name, group.outcome)

    def collect(self, lane: str, job: Job, seconds: float) -> None:
        group, cpu_before = job.group, cpu_seconds_of_ended_jobs()
        if lane in FOREGROUND or len(self.jobs) == 1:  # the limit of a background group counts only while it can run
            job.charged_seconds += seconds
        if lane != "build" and job.charged_seconds > 60 * group.minutes and job.process.poll() is None:
            job.stop()
            group.notes.append(f"FAILED: {group.name} was stopped at its limit of {group.minutes:g} minutes")
        if job.process.poll() is None:
            return
        del self.jobs[lane]
        cpu_seconds = cpu_seconds_of_ended_jobs() - cpu_before
        succeeded = job.process.returncode == 0 and not group.notes
        if lane != "build":
            group.run_seconds, group.run_cpu_seconds = job.seconds(), cpu_seconds
            self.finish(group, succeeded)
            return
        group.build_seconds += job.seconds()
        group.build_cpu_seconds += cpu_seconds
        if succeeded:
            self.built.add(group.unbuilt[0])
        else:
            self.broken[group.unbuilt[0]] = group.name

    def run(self) -> None:
        for group in self.groups:
            group.log.write_text("")
        reported = before = time.monotonic()
        try:
            while self.waiting or self.jobs:
                self.start_jobs()
                time.sleep(0.1)
                now = time.monotonic()
                for lane, job in list(self.jobs.items()):
                    self.collect(lane, job, now - before)
                before = now
                if len(self.groups) == 1:
                    self.print_log(self.groups[0])
                elif now - reported > REPORT_EVERY_SECONDS:
                    reported = now
                    self.say("busy with " + ", ".join(job.group.unbuilt[0] if lane == "build" else job.group.name
                                                      for lane, job in self.jobs.items()))
        finally:
            for job in self.jobs.values():
                job.stop()


def summarize(groups: list[Group], began: float) -> Outcome:
    """Prints the end of a run. A group without an outcome was interrupted, and counts as failed."""
    outcomes = {group.name: group.outcome or Outcome(failed=1) for group in groups}
    total = sum(outcomes.values(), Outcome())
    if total.skips:
        print("--- skipped")
        print("\n".join(f"{name}: {skip}" for name, outcome in outcomes.items() for skip in outcome.skips))
    for group in groups:
        if group.outcome and group.outcome.failed:
            print(f"--- what failed in {group.name} ({group.log})")
            print(failures_in(group.log.read_text(errors="replace")))
    print("--- total")
    for group in groups:
        times = (f"built in {clock(group.build_seconds):>5} (CPU {clock(group.build_cpu_seconds):>5}), "
                 f"run in {clock(group.run_seconds):>5} (CPU {clock(group.run_cpu_seconds):>5})")
        print(f"{group.name:12} {times}  {group.outcome or 'did not finish'}")
    if failed := [name for name, outcome in outcomes.items() if outcome.failed]:
        print("failed groups:", *failed)
    print(f"The run took {clock(time.monotonic() - began)} and {clock(cpu_seconds_of_ended_jobs())} of processor time.")
    print(total, flush=True)
    return total


def groups_of(level: str, table: dict[str, Group]) -> list[Group]:
    if level != "release":
        return [group for group in table.values() if group.level == level]
    plan = read_plan()
    if differing := plan.keys() ^ {group.name for group in groups_of("long", table)}:
        sys.exit(f"{PLAN} must list exactly the long groups of tests/groups.txt. Add or remove: {' '.join(sorted(differing))}")
    return [replace(table[name], lane=form.lane, settings=form.settings) for name, form in plan.items()]


def main(names: list[str]) -> int:
    table, record = read_groups(), None
    if len(names) == 1 and names[0] in LEVELS:
        groups = groups_of(names[0], table)
    elif unknown := [name for name in names if name not in table]:
        print(f"usage: tests/run.sh [{'|'.join(LEVELS)}] or tests/run.sh GROUP...\nThere is no group {unknown[0]}. The groups are:\n")
        print(Path("tests/groups.txt").read_text(), end="")
        return 2
    else:
        groups = [group for group in table.values() if group.name in names]
    if names[0] in RESUMING:
        passes = Passes(LOGS / f"{names[0]}.json")
        groups, record = [replace(group, outcome=passes.outcomes.get(group.name)) for group in groups], passes.add
        if passes.outcomes:
            print("--- resuming; these groups have passed on the same sources:", *passes.outcomes, flush=True)
    to_run = [group for group in groups if not group.outcome]
    LOGS.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    began = time.monotonic()
    with contextlib.suppress(KeyboardInterrupt):
        Schedule([group for group in to_run if group.lane != "alone"], began, record).run()
        for group in to_run:
            if group.lane == "alone":
                Schedule([group], began, record).run()
    return 1 if summarize(groups, began).failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:] or ["main"]))
