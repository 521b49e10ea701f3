"""Compares servers on a noisy machine: they take turns in short rounds, and each ratio is formed within one round.

    samples = rounds.alternate({"ringlet": lambda: rate(ours), "redis": lambda: rate(theirs)}, 15)
    print(rounds.line("point reads", samples))

A spread is the larger distance from a median to the ends of its 95% confidence interval, which assumes no distribution. With fewer than nine
rounds, that interval is the whole range.
"""
import math
import os
import pathlib
import statistics
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

Sample = TypeVar("Sample")
BASELINE = "baseline"
LOSS_MAX = 0.03


def baseline(variable: str = "RINGLET_BASELINE") -> pathlib.Path | None:
    """An earlier binary to compare with, if the environment names one."""
    name = os.environ.get(variable)
    if name and not (os.path.isfile(name) and os.access(name, os.X_OK)):
        raise SystemExit(f"{variable}={name} is not an executable file: unpack it, and run chmod +x")
    return pathlib.Path(name).resolve() if name else None


def cpu_seconds(pid: int) -> float:
    """The CPU time of all threads of a process. /proc counts in steps of 10 ms, which is too coarse for short rounds."""
    return time.clock_gettime(~pid << 3 | 2)  # the id that clock_getcpuclockid() returns on Linux


def alternate(runs: Mapping[str, Callable[[], Sample]], count: int) -> dict[str, list[Sample]]:
    """Calls each run once in every round. Every other round goes backwards, so that a drift favours no server."""
    samples: dict[str, list[Sample]] = {name: [] for name in runs}
    for number in range(count):
        for name in list(runs)[::-1 if number % 2 else 1]:
            samples[name].append(runs[name]())
    return samples


def together(runs: Mapping[str, Callable[[], Sample]], count: int) -> dict[str, list[Sample]]:
    """Calls all runs at once in every round. Servers on one core then meet the same noise, so their ratio per CPU-second is far steadier.
    Their absolute figures are not those of a server that runs alone."""
    samples: dict[str, list[Sample]] = {name: [] for name in runs}
    with ThreadPoolExecutor(len(runs)) as pool:
        for number in range(count):
            started = {name: pool.submit(runs[name]) for name in list(runs)[::-1 if number % 2 else 1]}
            for name, run in started.items():
                samples[name].append(run.result())
    return samples


def field(samples: Mapping[str, Sequence[Mapping[str, float]]], key: str) -> dict[str, list[float]]:
    return {name: [sample[key] for sample in each] for name, each in samples.items()}


def interval(values: Sequence[float]) -> tuple[float, float]:
    ordered, count, dropped = sorted(values), len(values), 0
    while sum(math.comb(count, below) for below in range(dropped + 2)) <= 0.025 * 2**count:
        dropped += 1
    return ordered[dropped], ordered[-1 - dropped]


def figure(values: Sequence[float], form: str = ",.0f") -> str:
    """The median with its spread, such as `146,700 ±1.2%`."""
    median = statistics.median(values)
    if len(values) == 1 or median == 0:
        return f"{median:{form}}"
    return f"{median:{form}} ±{max(abs(end / median - 1) for end in interval(values)):.1%}"


def ratios(ours: Sequence[float], theirs: Sequence[float]) -> list[float]:
    return [one / other for one, other in zip(ours, theirs, strict=True)]


def line(label: str, samples: Mapping[str, Sequence[float]], form: str = ",.0f", less_is_better: bool = False) -> str:
    """The figure of each server, and the first one's ratio to each other. A loss beyond LOSS_MAX against BASELINE is marked."""
    (first, ours), *others = samples.items()
    parts = [f"{label:52} {first} {figure(ours, form)}"]
    for name, theirs in others:
        low, high = interval(ratios(theirs, ours) if less_is_better else ratios(ours, theirs))
        verdict = "" if name != BASELINE or low >= 1 - LOSS_MAX else " WORSE" if high < 1 - LOSS_MAX and len(ours) >= 5 else " (undecided)"
        parts.append(f"{name} {figure(theirs, form)}, ratio {figure(ratios(ours, theirs), '.2f')}{verdict}")
    return "; ".join(parts)
