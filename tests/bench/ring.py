"""Three nodes beside one, and beside three each of Apache Cassandra and etcd: requests per second of the servers' CPU, all on one machine.

ring.sh [--seconds S] [--rounds N] [--without-cassandra] [--without-etcd] [--only OP,...]     prints a table; build/bench/ring.json keeps the numbers

Each node has 64 MiB and one shard; each of Cassandra's has its usual gigabyte. Ringlet and etcd sync before they acknowledge. So does Cassandra with
CASSANDRA_SYNCS=1, and otherwise it syncs every ten seconds. Before each row, Cassandra runs that load until its JIT compilers are mostly idle.
The servers take turns in N rounds of S seconds, and the table has medians with their spread (rounds.py). If RINGLET_BASELINE names an earlier
binary, one node and three nodes of it take part too. With --together, only those are compared, under simultaneous load on one core.
Then, of ours alone: what a stopped replica costs, and how fast a node joins and a table is repaired.
"""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import threading
import time
import urllib.request
from collections.abc import Mapping, Sequence
from typing import NamedTuple

import rounds

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/compat/ring"), str(ROOT / "tests/compat")]
from cassandra.cluster import Cluster  # noqa: E402
from members import NETWORK, Ring, all_up, states, until  # noqa: E402
from suite import Folder, done  # noqa: E402

WORK = ROOT / "build/bench"
MEASURED = [("read", "ONE"), ("read", "QUORUM"), ("write", "ONE"), ("write", "QUORUM"), ("condition", "QUORUM"), ("contend", "QUORUM")]
NAMES = {"condition": "conditional write", "contend": "conditional write, all of one row"}
KEYS, LARGE = 100_000, 1000              # rows, and the bytes of a value where megabytes a second are measured
SCENARIO_SECONDS = 5                     # of the measurements after the table
CASSANDRA_PORT, CASSANDRA_PEER_PORT = 9042, 7000
ETCD_PORT, ETCD_PEER_PORT = 2379, 2380
TIMES_ETCD = {("read", "QUORUM"): 10, ("write", "QUORUM"): 5, ("condition", "QUORUM"): 3}     # the goals of Ringlet's three nodes
WARM_UP_CLIENTS, WARM_UP_SECONDS, WARM_UP_ROUNDS_MAX, COMPILERS_BUSY_MAX = (4, 64), 15, 20, 0.15
# Who joins waits until it has heard of the others, which a node that is alone need not.
RING_OF_CASSANDRA = "-da -XX:-UseDynamicNumberOfCompilerThreads -Dcassandra.ring_delay_ms=5000 -Dcassandra.skip_wait_for_gossip_to_settle=-1"


class Servers(NamedTuple):
    hosts: list[str]
    pids: list[int]
    is_jvm: bool = False
    is_etcd: bool = False


class Cassandra:
    """As many nodes, each told of the first."""

    def __init__(self, size):
        self.hosts = [f"{NETWORK}.{200 + i}" for i in range(size)]
        self.folders, self.pids = [WORK / f"cassandra{i}" for i in range(size)], []

    def __enter__(self):
        try:
            for host, folder in zip(self.hosts, self.folders):
                self.script("start", folder, CASSANDRA_PORT, CASSANDRA_PEER_PORT, host, self.hosts[0])
                self.pids.append(int((folder / "pid").read_text()))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for pid in filter(runs, self.pids):      # asked to end, nodes with conditional writes under way take minutes
            os.kill(pid, signal.SIGKILL)
        until("Cassandra has stopped", lambda: not any(map(runs, self.pids)))

    def script(self, *arguments):
        environment = {**os.environ, "RINGLET_CACHE": str(ROOT / "build/cache/oracle"), "CASSANDRA_JAVA_FLAGS": RING_OF_CASSANDRA}
        subprocess.run([str(ROOT / "tests/compat/oracle/cassandra.sh"), *map(str, arguments)], check=True, env=environment, stdout=sys.stderr)


class Etcd:
    """A new cluster with default settings, on the same file system as Ringlet's nodes."""

    def __init__(self, size):
        addresses = [f"{NETWORK}.{210 + i}" for i in range(size)]
        self.hosts = [f"{address}:{ETCD_PORT}" for address in addresses]
        self.peers = {f"etcd{i}": f"http://{address}:{ETCD_PEER_PORT}" for i, address in enumerate(addresses)}
        self.folder, self.processes = Folder(), []

    def __enter__(self):
        path = self.folder.__enter__()
        members = ",".join(f"{name}={url}" for name, url in self.peers.items())
        try:
            for host, (name, url) in zip(self.hosts, self.peers.items()):
                command = ["etcd", "--name", name, "--data-dir", path / name, "--initial-cluster", members, "--listen-peer-urls", url,
                           "--initial-advertise-peer-urls", url, "--listen-client-urls", f"http://{host}", "--advertise-client-urls", f"http://{host}"]
                with open(WORK / f"{name}.log", "wb") as log:
                    self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
            until(f"etcd is healthy (its logs are in {WORK})", lambda: all(map(self.is_healthy, self.hosts)))
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()
        self.folder.__exit__()

    @staticmethod
    def is_healthy(host):
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{host}/health", timeout=2) as response:
                return json.load(response)["health"] == "true"
        except OSError:
            return False


def runs(pid):
    try:
        return open(f"/proc/{pid}/stat").read().rpartition(")")[2].split()[0] not in "ZX"    # ended, and nobody has asked how
    except OSError:
        return False


def cpu_seconds(pids):
    return sum(map(rounds.cpu_seconds, pids))


def load(hosts, pids, op, level="ONE", **options):
    command = [os.environ["RINGLET_DRIVER"], "-hosts", ",".join(hosts), "-op", op, "-level", level, "-keys", str(KEYS)]
    for name, value in options.items():
        command.append(f"-{name.replace('_', '-')}={value}")
    before = cpu_seconds(pids)
    out = subprocess.run(command, capture_output=True, text=True)
    if out.returncode != 0:
        raise RuntimeError(f"{op} at {level}: {out.stderr.strip()}")
    result = json.loads(out.stdout)
    result["per_cpu_second"] = result["requests"] / (cpu_seconds(pids) - before)
    return result


def create(hosts, copies):
    cluster = Cluster(hosts)
    session = cluster.connect()
    until("the driver has heard of all nodes", lambda: len(cluster.metadata.all_hosts()) == len(hosts))
    session.execute(f"CREATE KEYSPACE bench WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {copies}}}")
    for table in ("kv", "once"):
        session.execute(f"CREATE TABLE bench.{table} (k text PRIMARY KEY, v blob)")
    cluster.shutdown()


def compiler_seconds(pids: Sequence[int]) -> float:
    """For how long the JVMs' compiler threads have run or waited for a core."""
    tasks = (task for pid in pids for task in pathlib.Path(f"/proc/{pid}/task").iterdir())
    nanoseconds = 0
    for task in tasks:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):     # another thread has ended
            if " Compiler" in (task / "comm").read_text():
                nanoseconds += sum(map(int, (task / "schedstat").read_text().split()[:2]))
    return nanoseconds / 1e9


def warm_up_jvm(hosts, pids, op, level):
    """Runs the load until the compilers are mostly idle. The rate is no guide, because it is flat for minutes while they work.

    A few clients come first, since the threads that serve many would leave the compilers little of the processor."""
    for clients in WARM_UP_CLIENTS:
        for _ in range(WARM_UP_ROUNDS_MAX):
            before = compiler_seconds(pids)
            rate = load(hosts, pids, op, level, seconds=WARM_UP_SECONDS, clients=clients)["per_cpu_second"]
            busy = (compiler_seconds(pids) - before) / len(pids) / WARM_UP_SECONDS
            print(f"  warm-up of {op} at {level}, {clients} clients: {rate:.0f} per CPU-second, compilers {busy:.0%} busy", file=sys.stderr)
            if busy < COMPILERS_BUSY_MAX:
                break
        else:
            print("  Cassandra was still compiling at the end of the warm-up, so its figures are too low", file=sys.stderr)


def sample(servers: Servers, op: str, level: str, seconds: float) -> dict[str, float]:
    result = load(servers.hosts, servers.pids, op, level, seconds=seconds, etcd=servers.is_etcd)
    if result["errors"] and op != "contend":     # there, failures are part of the measurement
        raise RuntimeError(f"{op} at {level} on {servers.hosts[0]}: {result['errors']} errors: {result['error']}")
    return result


def measure(all_servers: Mapping[str, Servers], op: str, level: str, seconds: float, count: int) -> dict[str, list[dict[str, float]]]:
    loads = {}
    for name, servers in all_servers.items():
        if servers.is_etcd and (op, level) == ("write", "ONE"):
            continue
        if servers.is_jvm:
            warm_up_jvm(servers.hosts, servers.pids, op, level)
        loads[name] = functools.partial(sample, servers, op, level, seconds)
    rounds.alternate(loads, 1)     # a warm-up
    return rounds.alternate(loads, count)


def compare_together(all_servers: Mapping[str, Servers], rows: Sequence[tuple[str, str]], seconds: float, count: int) -> None:
    """All nodes share the first core, and the drivers get the others."""
    first, *others = sorted(os.sched_getaffinity(0))
    for servers in all_servers.values():
        for pid in servers.pids:
            subprocess.run(["taskset", "-apc", str(first), str(pid)], check=True, stdout=subprocess.DEVNULL)
    os.sched_setaffinity(0, others or [first])
    for name in ("one node", "three nodes"):
        pair = {"now": all_servers[name], rounds.BASELINE: all_servers[f"{name}, baseline"]}
        for op, level in rows:
            samples = rounds.together({key: functools.partial(sample, each, op, level, seconds) for key, each in pair.items()}, count)
            print(rounds.line(f"{name}: {NAMES.get(op, f'{op} at {level}')}", rounds.field(samples, "per_cpu_second")), flush=True)


def addresses(ring):
    return [member.address for member in ring.members], [member.process.pid for member in ring.members]


def peak_mib(pids):
    return [int(line.split()[1]) / 1024 for pid in pids for line in open(f"/proc/{pid}/status") if line.startswith("VmHWM")]


def stopped_replica(ring, seconds):
    """The rates of two nodes while the third stands still, against those of all three just before; then one stops in the middle of the load."""
    hosts, pids = addresses(ring)
    last = ring.members[-1]

    def typical(op, hosts):
        runs = [load(hosts, pids, op, "QUORUM", seconds=seconds / 2) for _ in range(3)]
        return {name: statistics.median(run[name] for run in runs) for name in ("requests_per_second", "p99_us")}

    def rates(op):
        before = typical(op, hosts)
        last.send(signal.SIGSTOP)
        until("the others notice", lambda: all(states(member)[last.address] == "down" for member in ring.members[:-1]))
        now = typical(op, hosts[:-1])
        ring.heal()
        print(f"{f'{op} at QUORUM, one replica stopped':44} {now['requests_per_second']:>9,.0f}/s  p99 {now['p99_us'] / 1000:.1f} ms: "
              f"{now['requests_per_second'] / before['requests_per_second']:.0%} of healthy (goal >= 70 %), "
              f"{now['p99_us'] / before['p99_us']:.1f} x its p99 (goal <= 3)", flush=True)

    rates("read")
    rates("write")
    timer = threading.Timer(seconds / 3, last.send, [signal.SIGSTOP])
    timer.start()
    at_the_time = load(hosts, pids, "write", "QUORUM", seconds=seconds + 5)
    timer.join()
    print(f"{'a replica stops amid writes at QUORUM':44} {at_the_time['errors']:>9,} errors within {at_the_time['errors_for_seconds']:.1f} s (goal <= 5)")


def wrong_node(seconds):
    """Two nodes with one copy of each row. One driver always asks the wrong node. Another knows no owners, and asks the wrong node half of the time:
    there all that is spent more is laid on that half, and messages between the nodes hold fewer requests."""
    with Ring(2) as ring:
        hosts, pids = addresses(ring)
        create(hosts, 1)
        load(hosts, pids, "fill")
        for op in ("read", "write"):
            rates = [[load(hosts, pids, op, seconds=seconds / 3, route=route)["per_cpu_second"] for route in ("owner", "other", "any")] for _ in range(21)]
            for name, goal, ratios in ((f"a {op} that arrives at the wrong node", " (goal <= 2.5)", [right / wrong for right, wrong, _ in rates]),
                                       ("  where every second one does", "", [2 * right / half - 1 for right, _, half in rates])):
                low, ratio, high = statistics.quantiles(ratios)
                print(f"{name:44} {ratio:>9.2f} x the CPU{goal}; half of the rounds from {low:.1f} to {high:.1f}", flush=True)


def large_values(seconds):
    with Ring() as ring:
        hosts, pids = addresses(ring)
        create(hosts, 3)
        errors = sum(load(hosts, pids, op, "QUORUM", seconds=seconds, keys=100, value_bytes=1_000_000)["errors"] for op in ("fill", "write", "read"))
        print(f"{'peak memory with 64 values of 1 MB at a time':44} {max(peak_mib(pids)):>9.1f} MiB, {errors} errors", flush=True)


def megabytes_a_second():
    """A third node gets a copy of everything; then all three are compared."""
    with Ring(2) as ring:
        hosts, pids = addresses(ring)
        create(hosts, 3)
        load(hosts, pids, "fill", "ONE", value_bytes=LARGE)
        megabytes = KEYS * LARGE / 1e6
        begin = time.monotonic()
        ring.join(ring.member(), ring.members[0])
        until("the third has joined", lambda: all_up(*ring.members), 600)
        print(f"{'a node joins and gets a copy of everything':44} {megabytes / (time.monotonic() - begin):>9.1f} MB/s", flush=True)
        begin = time.monotonic()
        done(ring.members[0].ask("repair", "bench"))
        print(f"{'three equal copies are compared':44} {megabytes / (time.monotonic() - begin):>9.1f} MB/s", flush=True)


def show(op: str, level: str, samples: Mapping[str, Sequence[Mapping[str, float]]]) -> None:
    rates = rounds.field(samples, "per_cpu_second")
    print(f"{NAMES.get(op, f'{op} at {level}'):36}{'per CPU-second':>18}{'per second':>18}{'p99 in µs':>18}   three nodes as a multiple")
    for name, each in samples.items():
        figures = (rounds.figure([one[key] for one in each]) for key in ("per_cpu_second", "requests_per_second", "p99_us"))
        goal = TIMES_ETCD.get((op, level)) if name == "three of etcd" else None
        ratio = rounds.figure(rounds.ratios(rates["three nodes"], rates[name]), ".2f") if all(rates[name]) and name != "three nodes" else "-"
        errors = sum(one["errors"] for one in each)
        print(f"  {name:34}" + "".join(f"{figure:>18}" for figure in figures) + f"   {ratio}" + (f" (goal {goal})" if goal else "")
              + (f", {errors} failed" if errors else ""), flush=True)
    for name in ("one node", "three nodes"):
        if earlier := rates.get(f"{name}, baseline"):
            print(rounds.line(f"  {name} against the baseline", {"now": rates[name], rounds.BASELINE: earlier}), flush=True)


def main():
    options = argparse.ArgumentParser()
    options.add_argument("--seconds", type=float, default=1, help="of each round")
    options.add_argument("--rounds", type=int, default=15)
    options.add_argument("--without-cassandra", action="store_true")
    options.add_argument("--without-etcd", action="store_true")
    options.add_argument("--only", metavar="OP,...", help="measure only these rows of the table: read, write, condition, contend")
    options.add_argument("--level", choices=("ONE", "QUORUM"), help="measure only the rows at this level")
    options.add_argument("--together", action="store_true", help="compare only with RINGLET_BASELINE, under simultaneous load")
    given = options.parse_args()
    if given.together and not rounds.baseline():
        options.error("--together needs an earlier binary: set RINGLET_BASELINE")
    if given.only and (unknown := set(given.only.split(",")) - {op for op, _ in MEASURED}):
        options.error(f"--only: unknown operation {', '.join(sorted(unknown))}")
    if given.rounds < 1 or given.seconds <= 0:
        options.error("--rounds and --seconds must be positive")
    rows = [row for row in MEASURED if (not given.only or row[0] in given.only.split(",")) and given.level in (None, row[1])]
    baseline = rounds.baseline()
    with Ring() as ring, contextlib.ExitStack() as others:
        servers = {"three nodes": Servers(*addresses(ring)), "one node": Servers(*addresses(others.enter_context(Ring(1, first=11))))}
        for name, size, first in (("three nodes", 3, 21), ("one node", 1, 31)) if baseline else ():
            servers[f"{name}, baseline"] = Servers(*addresses(others.enter_context(Ring(size, first=first, binary=baseline))))
        if not (given.without_cassandra or given.together):
            cassandra = others.enter_context(Cassandra(3))
            servers["three of Cassandra"] = Servers(cassandra.hosts, cassandra.pids, is_jvm=True)
        if not (given.without_etcd or given.together):
            etcd = others.enter_context(Etcd(3))
            servers["three of etcd"] = Servers(etcd.hosts, [process.pid for process in etcd.processes], is_etcd=True)
        for each in servers.values():
            if not each.is_etcd:
                create(each.hosts, len(each.hosts))
            if any(op in ("read", "write") for op, _ in rows):
                load(each.hosts, each.pids, "fill", "QUORUM", etcd=each.is_etcd)
        if given.together:
            compare_together(servers, rows, given.seconds, given.rounds)
            return
        numbers = {}
        for op, level in rows:
            numbers[f"{op} {level}"] = samples = measure(servers, op, level, given.seconds, given.rounds)
            show(op, level, samples)
        others.close()
        (WORK / "ring.json").write_text(json.dumps(numbers, indent=1))
        print(f"{'peak memory of each, --memory 64M':44} {max(peak_mib(addresses(ring)[1])):>9.1f} MiB")
        if given.only:
            return
        stopped_replica(ring, SCENARIO_SECONDS)
    wrong_node(SCENARIO_SECONDS)
    large_values(SCENARIO_SECONDS)
    megabytes_a_second()


if __name__ == "__main__":
    main()
