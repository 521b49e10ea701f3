"""The goals that queries.py prints at its end. Each is a ratio of two figures of the same run, and less is better."""

import dataclasses
import statistics
from collections.abc import Callable

import rounds

RINGLET = "Ringlet"
INGEST = {"cpu": "ingest CPU time", "kept": "bytes kept", "written": "bytes written"}
TSBS = ["single-groupby-1-1-1", "single-groupby-5-1-12", "single-groupby-5-8-1", "cpu-max-all-1", "cpu-max-all-8", "double-groupby-1",
        "double-groupby-all", "high-cpu-1", "high-cpu-all", "lastpoint", "groupby-orderby-limit"]

# The samples by scenario, query or key of INGEST, and store. A store that gave a wrong answer has none for that query.
Results = dict[tuple[str, str, str], list[float]]


@dataclasses.dataclass(frozen=True)
class Goal:
    title: str
    limit: float | None  # None for a figure that is only reported
    figure: Callable[[Results, str], float]  # for this Ringlet; it raises KeyError if the run lacks a part


def beside(title: str, limit: float | None, peer: str, scenario: str, *queries: str, combine: Callable[[list[float]], float] = max) -> Goal:
    def figure(results: Results, store: str) -> float:
        return combine([statistics.median(rounds.ratios(results[scenario, query, store], results[scenario, query, peer])) for query in queries])

    return Goal(f"{title} ({peer})", limit, figure)


def growth(title: str, limit: float, query: str, large: str, small: str) -> Goal:
    return Goal(title, limit, lambda results, store: statistics.median(results[large, query, store]) / statistics.median(results[small, query, store]))


GOALS = [
    beside("One device of 100,000 by tag", 1.5, "InfluxDB", "series", "one-device"),
    beside("The values of a tag", 1.5, "InfluxDB", "series", "tag-values"),
    beside("cpu-only at 4,000 hosts, geometric mean", 0.5, "QuestDB", "cpu-4000", *TSBS, combine=statistics.geometric_mean),
    beside("cpu-only at 4,000 hosts, worst", 2, "QuestDB", "cpu-4000", *TSBS),
    beside("cpu-only at 100 hosts, geometric mean", 0.35, "QuestDB", "cpu-100", *TSBS, combine=statistics.geometric_mean),
    beside("cpu-only at 100 hosts, worst", 2, "QuestDB", "cpu-100", *TSBS),
    beside("IoT, filtered means", 1.5, "QuestDB", "iot", "filtered-means"),
    beside("IoT, mean load", 1.5, "QuestDB", "iot", "mean-load"),
    beside("A threshold that no row meets", None, "QuestDB", "cpu-4000", "threshold"),
    beside("A threshold that no row meets", 0.05, rounds.BASELINE, "cpu-4000", "threshold"),
    beside("One of 70 fields", 0.5, "InfluxDB", "wide-fields", "one-field"),
    beside("A row with 300 bytes of text", 0.5, "InfluxDB", "wide-text", "one-field"),
    growth("A month's report of 2,000 series (200 series)", 12, "month", "report-2k", "report-200"),
    growth("One device of a million in 64 MiB (of 100,000)", 2, "one-device", "million-whole", "million-tenth"),
    *(beside(f"{scenario}, {title}", 1.1, rounds.BASELINE, scenario, key) for scenario in ("cpu-100", "cpu-4000", "iot", "series")
      for key, title in INGEST.items()),
]


def print_goals(results: Results, ringlets: list[str]) -> None:
    """Leaves out the goals whose scenario, query or peer was not selected, or failed."""
    def figure(goal: Goal, store: str) -> float | None:
        try:
            return goal.figure(results, store)
        except (KeyError, ZeroDivisionError):  # a file system in memory counts no written bytes
            return None

    lines = []
    for goal in GOALS:
        figures = [figure(goal, store) for store in ringlets]
        if figures[0] is not None:
            verdict = "" if goal.limit is None else f"{goal.limit:8g}  {'met' if figures[0] <= goal.limit else 'missed'}"
            lines.append(f"{goal.title:56}{''.join('-'.rjust(10) if each is None else f'{each:10.2f}' for each in figures)}{verdict}")
    if lines:
        print(f"{'As a multiple of what is in brackets':56}{''.join(f'{store:>10}' for store in ringlets)}{'goal':>8}", *lines, sep="\n")
