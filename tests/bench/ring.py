"""Three nodes beside one, and beside three of Apache Cassandra: requests for each second of the servers' CPU, all servers and the load on one machine.

ring.sh [--seconds S] [--without-cassandra]     prints a table; build/bench/ring.json keeps the numbers

Each node has 64 MiB and one shard; each of Cassandra's has its usual gigabyte. Ours sync before they acknowledge, Cassandra every ten seconds.
Then, of ours alone: what a stopped replica costs, and how fast a node joins and a table is repaired.
"""
import argparse
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/compat/ring"), str(ROOT / "tests/compat")]
from cassandra.cluster import Cluster  # noqa: E402
from members import NETWORK, Ring, all_up, states, until  # noqa: E402
from suite import done  # noqa: E402

WORK = ROOT / "build/bench"
TICKS = os.sysconf("SC_CLK_TCK")
MEASURED = [("read", "ONE"), ("read", "QUORUM"), ("write", "ONE"), ("write", "QUORUM"), ("condition", "QUORUM"), ("contend", "QUORUM")]
NAMES = {"condition": "conditional write", "contend": "conditional write, all of one row"}
KEYS, LARGE = 100_000, 1000              # rows, and the bytes of a value where megabytes a second are measured
CASSANDRA_PORT, CASSANDRA_PEER_PORT = 9042, 7000
# Who joins waits until it has heard of the others, which a node that is alone need not.
RING_OF_CASSANDRA = "-da -Dcassandra.ring_delay_ms=5000 -Dcassandra.skip_wait_for_gossip_to_settle=-1"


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


def runs(pid):
    try:
        return open(f"/proc/{pid}/stat").read().rpartition(")")[2].split()[0] not in "ZX"    # ended, and nobody has asked how
    except OSError:
        return False


def cpu_seconds(pids):
    fields = [open(f"/proc/{pid}/stat").read().rpartition(")")[2].split() for pid in pids]
    return sum(int(each[11]) + int(each[12]) for each in fields) / TICKS


def load(hosts, pids, op, level="ONE", **options):
    command = [os.environ["RINGLET_DRIVER"], "-hosts", ",".join(hosts), "-op", op, "-level", level, "-keys", str(KEYS)]
    for name, value in options.items():
        command += ["-" + name.replace("_", "-"), str(value)]
    before = cpu_seconds(pids)
    out = subprocess.run(command, capture_output=True, text=True)
    if out.returncode != 0:
        raise RuntimeError(f"{op} at {level}: {out.stderr.strip()}")
    result = json.loads(out.stdout)
    result["per_cpu_second"] = result["requests"] / max(cpu_seconds(pids) - before, 1 / TICKS)
    return result


def create(hosts, copies):
    cluster = Cluster(hosts)
    session = cluster.connect()
    until("the driver has heard of all nodes", lambda: len(cluster.metadata.all_hosts()) == len(hosts))
    session.execute(f"CREATE KEYSPACE bench WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {copies}}}")
    for table in ("kv", "once"):
        session.execute(f"CREATE TABLE bench.{table} (k text PRIMARY KEY, v blob)")
    cluster.shutdown()


def measure(hosts, pids, seconds, warm_seconds=1):
    """By (operation, level); a virtual machine needs longer until it is warm."""
    create(hosts, len(hosts))
    load(hosts, pids, "fill", "QUORUM")
    measured = {}
    for op, level in MEASURED:
        load(hosts, pids, op, level, seconds=warm_seconds)
        measured[op, level] = load(hosts, pids, op, level, seconds=seconds)
        print(f"  {len(hosts)} at {hosts[0]}: {op} at {level}, {measured[op, level]['per_cpu_second']:,.0f} for each CPU-second", file=sys.stderr)
        if measured[op, level]["errors"] and op != "contend":     # who fails there is part of what is measured
            raise RuntimeError(f"{op} at {level}: {measured[op, level]['errors']} errors: {measured[op, level]['error']}")
    return measured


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
            rounds = [[load(hosts, pids, op, seconds=seconds / 3, route=route)["per_cpu_second"] for route in ("owner", "other", "any")] for _ in range(21)]
            for name, goal, ratios in ((f"a {op} that arrives at the wrong node", " (goal <= 2.5)", [right / wrong for right, wrong, _ in rounds]),
                                       ("  where every second one does", "", [2 * right / half - 1 for right, _, half in rounds])):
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


def show(measured):
    print(f"{'requests for each CPU-second (p99)':34}" + "".join(f"{name:>26}" for name in measured))
    for row in MEASURED:
        op, level = row
        name = NAMES.get(op, f"{op} at {level}")
        cells = [f"{each[row]['per_cpu_second']:,.0f} ({each[row]['p99_us'] / 1000:.1f} ms)" + (f", {each[row]['errors']} failed" if each[row]["errors"] else "")
                 for each in measured.values()]
        print(f"{name:34}" + "".join(f"{cell:>26}" for cell in cells), end="")
        theirs = measured["three of Cassandra"][row]["per_cpu_second"] if "three of Cassandra" in measured else 0
        if theirs:
            print(f"   {measured['three nodes'][row]['per_cpu_second'] / theirs:.1f} x (goal 10)", end="")
        print(flush=True)


def main():
    options = argparse.ArgumentParser()
    options.add_argument("--seconds", type=float, default=5)
    options.add_argument("--without-cassandra", action="store_true")
    given = options.parse_args()
    measured = {}
    with Ring(1) as ring:
        measured["one node"] = measure(*addresses(ring), given.seconds)
    if not given.without_cassandra:
        with Cassandra(3) as cassandra:
            measured["three of Cassandra"] = measure(cassandra.hosts, cassandra.pids, given.seconds, 4 * given.seconds)
    with Ring() as ring:
        measured["three nodes"] = measure(*addresses(ring), given.seconds)
        show(measured)
        print(f"{'peak memory of each, --memory 64M':44} {max(peak_mib(addresses(ring)[1])):>9.1f} MiB")
        stopped_replica(ring, given.seconds)
    wrong_node(given.seconds)
    large_values(given.seconds)
    megabytes_a_second()
    numbers = {name: {f"{op} {level}": result for (op, level), result in each.items()} for name, each in measured.items()}
    (WORK / "ring.json").write_text(json.dumps(numbers, indent=1))


main()
