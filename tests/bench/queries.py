"""Queries of many series on Ringlet, QuestDB, DuckDB, SQLite and InfluxDB: CPU time, the costs of ingest, and the goals for both.

Each scenario loads fresh stores, and queries them straight afterwards. Different answers and refused queries fail the run; a missed goal does not.
RINGLET_BASELINE names an earlier binary to run beside them. README.md describes the method.
"""

import argparse
import contextlib
import functools
import gc
import math
import os
import pathlib
import signal
import statistics
import sys
import tempfile
from collections.abc import Callable, Iterable
from typing import Any

import ingest_servers
import query_stores as stores
import rounds
from query_goals import INGEST, RINGLET, Results, print_goals
from query_scenarios import Answer, Query, Scenario, scenarios
from query_stores import Failure, Store

PEERS: dict[str, Callable[[pathlib.Path], Store]] = {
    "QuestDB": stores.QuestDb, "DuckDB": stores.DuckDb, "SQLite": stores.Sqlite, "InfluxDB": stores.InfluxDb}
SAMPLE_SECONDS = 0.02  # a sample repeats a cheap query for about this much CPU time
REPEATS_MAX, WARM_RUNS_MAX = 50, 2000
SLOW_SECONDS, SLOW_ROUNDS = 1, 3  # a query that costs any store this much gets fewer rounds


def in_order(answer: Answer) -> Answer:
    """Sorts by time and tags, which identify a row."""
    keys = sorted(name for name, value in answer[0].items() if name == "time" or isinstance(value, str)) if answer else []
    return sorted(answer, key=lambda row: [str(row.get(key)) for key in keys])


def difference(ours: Answer, theirs: Answer) -> str:
    """Describes the first difference between two sorted answers, or is empty. Sums of floats depend on their order, so they may differ slightly."""
    def is_close(one: object, other: object) -> bool:
        return one == other or isinstance(one, float) and isinstance(other, int | float) and math.isclose(one, other, rel_tol=1e-11)

    if len(ours) != len(theirs):
        return f"{len(ours)} rows instead of {len(theirs)}"
    for our, their in zip(ours, theirs, strict=True):
        if our != their and not (our.keys() == their.keys() and all(is_close(our[key], their[key]) or is_close(their[key], our[key]) for key in our)):
            return f"{our} instead of {their}"
    return ""


class Trial:
    """One query on one store. Its first run gives the answer, and is not measured."""

    def __init__(self, store: Store, query: Query) -> None:
        self.store, self.query, self.repeats = store, query, 1
        self.latest: Any = None
        self.cost = self.sample()
        self.first = self.latest

    def sample(self) -> float:
        """The CPU seconds of one run."""
        self.latest = None
        began = self.store.cpu_seconds()
        for _ in range(self.repeats):
            self.latest = self.store.ask(self.query)
        return (self.store.cpu_seconds() - began) / self.repeats

    def warm_up(self, share: float) -> None:
        spent, runs = self.cost, 1
        while spent < share * self.store.warm_seconds and runs < share * WARM_RUNS_MAX or runs == 1 and spent < 0.1:
            self.cost = self.sample()
            spent, runs = spent + self.cost * self.repeats, runs + self.repeats
            self.repeats = max(1, min(REPEATS_MAX, int(SAMPLE_SECONDS / max(self.cost, 1e-6))))

    def check(self, raw: Any, reference: Answer) -> None:
        if found := difference(in_order(self.store.parse(self.query, raw)), reference):
            raise Failure(found)


def measure_query(query: Query, running: dict[str, Store], options: argparse.Namespace) -> tuple[dict[str, list[float]], int, list[str]]:
    """Returns the samples of the stores that answered correctly, the rows of the answer, and the failures of the others.

    The right answer is the one worked out from the load, or else that of the last store, which is a peer if there is one."""
    trials: dict[str, Trial] = {}
    failures = []
    reference, source = (in_order(query.expected()), "the load") if query.expected else (None, "")
    for name, store in reversed(running.items()):
        try:
            trial = Trial(store, query)
            if reference is None:
                reference, source = in_order(store.parse(query, trial.first)), name
            else:
                trial.check(trial.first, reference)
            trial.warm_up(0.1 if options.small else 1)
            trials = {name: trial, **trials}
        except Failure as failure:
            failures.append(f"{name}{f', compared with {source}' if source else ''}: {failure}")
    if reference is None or bool(reference) == query.is_empty:
        return {}, 0, failures or [f"the answer has {len(reference or [])} rows"]
    is_slow = any(trial.cost > SLOW_SECONDS for trial in trials.values())
    samples = rounds.alternate({name: trial.sample for name, trial in trials.items()}, options.rounds or (SLOW_ROUNDS if is_slow or options.small else 9))
    for name, trial in trials.items():  # a later answer may come from a cache
        try:
            if trial.latest != trial.first:
                trial.check(trial.latest, reference)
        except Failure as failure:
            failures.append(f"{name}, in the last round, compared with {source}: {failure}")
            del samples[name]
    return samples, len(reference), failures


def start_store(name: str, folder: pathlib.Path, memory: str, stack: contextlib.ExitStack) -> Store:
    folder.mkdir()
    binary = ingest_servers.RINGLET if name == RINGLET else str(rounds.baseline())
    store = PEERS[name](folder) if name in PEERS else stores.Ringlet(folder, binary, memory)
    stack.callback(store.close)
    if isinstance(store, stores.ServerStore):
        store.start()
    return store


def cost_of(store: Store, *steps: Callable[[], None]) -> tuple[float, int]:
    """CPU seconds and written bytes."""
    cpu, written = store.cpu_seconds(), store.written()
    for step in steps:
        step()
    return store.cpu_seconds() - cpu, store.written() - written


def print_row(label: str, figures: Iterable[float | None], note: str = "") -> None:
    print(f"  {label:32}{''.join('-'.rjust(11) if figure is None else f'{figure:11,.2f}' for figure in figures)}  {note}".rstrip())


def run_scenario(title: str, scenario: Scenario, queries: list[Query], options: argparse.Namespace, results: Results) -> int:
    """Prints its table, adds to the results, and returns the number of failed queries."""
    names = [name for name in options.stores if scenario.has_peers or name not in PEERS]
    memory, failed = options.memory or scenario.memory, 0
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=os.environ.get("RINGLET_CACHE"))))
        loads = [stores.write_load(table, folder, with_csv="DuckDB" in names or "SQLite" in names) for table in scenario.tables]
        rows = sum(load.rows for load in loads)
        print(f"{title}: {rows:,} rows in {sum(len(table.series) for table in scenario.tables):,} series, --memory {memory}")

        # Ringlet is loaded last, so that the queries follow at once.
        running: dict[str, Store] = {}
        loading = {}
        for name in reversed(names):
            store = start_store(name, folder / name, memory, stack)
            loading[name] = cost_of(store, *(functools.partial(store.load, load) for load in loads), store.settle)
            running = {name: store, **running}
        nodes = {name: store for name, store in running.items() if isinstance(store, stores.Ringlet)}
        for name, node in nodes.items():
            for table in scenario.tables:
                node.hold_files(table)
            print(f"  {name} has {node.sstables()} sstables. It is process {node.server.process.pid}, at {stores.HOST}:{node.server.port}")

        print(f"  {'CPU time of a query, ms':32}{''.join(f'{name:>11}' for name in names)}")
        for query in queries:
            samples, returned, failures = measure_query(query, running, options)
            results.update({(title, query.name, name): each for name, each in samples.items()})
            medians = [1000 * statistics.median(samples[name]) if name in samples else None for name in names]
            notes = [f"{rounds.figure(rounds.ratios(samples[RINGLET], samples[name]), '.2f')} times {name}"
                     for name in (rounds.BASELINE, "QuestDB") if RINGLET in samples and name in samples]
            print_row(query.name, medians, "; ".join([f"{returned:,} rows", *notes]))
            for failure in failures:
                print(f"    FAILED: {failure[:1500]}")
            failed += bool(failures)
        print("  sstables after the queries: " + ", ".join(f"{name} {node.sstables()}" for name, node in nodes.items()))
        if options.wait:
            input("  The stores are still running. Press Enter to go on.")

        for name, store in running.items():
            (cpu, written), (more_cpu, more_written) = loading[name], cost_of(store, store.flush)
            for key, total in {"cpu": 1e6 * (cpu + more_cpu), "written": written + more_written, "kept": store.finish()}.items():
                results[title, key, name] = [total / rows]
        for key, label in INGEST.items():
            print_row(f"{label} a row{', µs' if key == 'cpu' else ''}", [results[title, key, name][0] for name in names])
        series = sum(len(table.series) for table in scenario.tables)
        print_row("index bytes a series", [nodes[name].index_bytes() / series if name in nodes else None for name in names])
    print()
    return failed


def chosen(names: Iterable[str], prefixes: str) -> list[str]:
    return [name for name in names if name.lower().startswith(tuple(prefixes.lower().split(",")))]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="cpu,iot,series,wide,report", metavar="NAMES",
                        help=f"scenarios, by the beginnings of their names, with commas between them: {', '.join(scenarios(False))} (default: %(default)s)")
    parser.add_argument("--queries", default="", metavar="NAMES", help="likewise, the queries (default: all)")
    parser.add_argument("--peers", default="", metavar="NAMES", help=f"likewise, or none: {', '.join(PEERS)} (default: all)")
    parser.add_argument("--small", action="store_true", help="small loads and a short warm-up, to check the answers quickly")
    parser.add_argument("--rounds", type=int, help=f"default: 9, or {SLOW_ROUNDS} for slow queries and with --small")
    parser.add_argument("--memory", help="Ringlet's --memory, instead of each scenario's own")
    parser.add_argument("--wait", action="store_true", help="wait for Enter after each scenario's queries, so that you can profile the live node")
    options = parser.parse_args()
    ringlets = [RINGLET, *([rounds.BASELINE] if rounds.baseline() else [])]
    options.stores = ringlets + chosen(PEERS, options.peers)
    known = scenarios(options.small)
    selected = {title: known[title]() for title in chosen(known, options.only)}
    query_names = sorted({query.name for scenario in selected.values() for query in scenario.queries})
    for flag, names in (("only", list(known)), ("peers", [*PEERS, "none"]), ("queries", query_names)):
        for prefix in getattr(options, flag).split(","):
            if not chosen(names, prefix):
                parser.error(f"--{flag}: no name begins with '{prefix}'; choose from {', '.join(names)}")

    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))  # so that the servers are stopped
    gc.disable()  # a collection would count as the CPU time of DuckDB or SQLite
    results: Results = {}
    asked = failed = 0
    for title, scenario in selected.items():
        if queries := [query for query in scenario.queries if chosen([query.name], options.queries)]:
            asked += len(queries)
            failed += run_scenario(title, scenario, queries, options, results)
            gc.collect()
    print_goals(results, ringlets)
    if options.small:
        print("These loads were small, so the figures say little about the goals.")
    if len(options.stores) == 1:
        print("With one store, only the answers of one-device and month are checked.")
    print(f"{asked - failed} passed, {failed} failed")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
