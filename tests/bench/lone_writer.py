"""One client that waits for each write before it sends the next: Ringlet in both log modes, and without its log, beside Apache Cassandra 5.

All four run at the same time, on the same disk, and take turns with the same load generator (load.cc), so that they have the same
neighbours. The first round is for warming up; before it Cassandra gets many writers, since one alone takes minutes to have the JVM compile
the path of a write. Cassandra syncs its log before it acknowledges a write, as Ringlet does in group mode.
RINGLET_SECONDS (10) is how long a turn takes, RINGLET_ROUNDS (5) how many each has; the median of them is printed.
"""
import contextlib
import os
import shutil
import statistics
import subprocess
import sys
import types

import bench

sys.path.append(str(bench.ROOT / "tests/compat"))
from free_port import free_port

SECONDS = int(os.environ.get("RINGLET_SECONDS", "10"))
ROUNDS = int(os.environ.get("RINGLET_ROUNDS", "5"))
BOTH_CORES = "0,1"
COMPILING_SECONDS = 60


class Ringlet(bench.Server):
    def __init__(self, log_mode, durable_writes=True):
        data, port = bench.WORK / f"lone-writer-{log_mode if durable_writes else 'not-durable'}", free_port()
        shutil.rmtree(data, ignore_errors=True)
        super().__init__([bench.RINGLET, "serve", "--data", data, "--cql-port", port, "--http-port", free_port(),
                          "--log-mode", log_mode, "--telemetry", "false"], port, BOTH_CORES)
        if not durable_writes:  # the load generator takes the keyspace that it finds
            keyspace = "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1} AND durable_writes = false"
            if subprocess.run([bench.RINGLET, "cql", f"127.0.0.1:{port}", "-e", keyspace]).returncode != 0:
                self.stop()
                raise RuntimeError("cannot make the keyspace without durable writes")


class Cassandra:
    SCRIPT = bench.ROOT / "tests/compat/oracle/cassandra.sh"

    def __init__(self):
        self.data, self.port = bench.WORK / "lone-writer-cassandra", free_port()
        os.environ.pop("RINGLET_CACHE", None)  # the script has a folder of its own for what it fetches
        subprocess.run([self.SCRIPT, "start", self.data, str(self.port), str(free_port())], check=True,
                       env={**os.environ, "CASSANDRA_SYNCS": "1", "CASSANDRA_JAVA_FLAGS": "-da"})
        self.process = types.SimpleNamespace(pid=(self.data / "pid").read_text().strip())

    def stop(self):
        subprocess.run([self.SCRIPT, "stop", self.data], check=True)


def measure(servers):
    turns = {name: [] for name in servers}
    for number in range(1 + ROUNDS):
        for name, server in servers.items():
            turn = bench.load(server, "ringlet", "write", connections=1, seconds=SECONDS, core=BOTH_CORES)
            if number > 0:
                turns[name].append(turn)
    return {name: {key: statistics.median(turn[key] for turn in of_server) for key in ("requests_per_second", "p50_us", "p99_us")}
            for name, of_server in turns.items()}


def main():
    bench.WORK.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as running:
        servers = {}
        for name, start in (("Cassandra 5", Cassandra), ("Ringlet, --log-mode group", lambda: Ringlet("group")),
                            ("Ringlet, --log-mode periodic", lambda: Ringlet("periodic")),
                            ("Ringlet, durable_writes = false", lambda: Ringlet("group", durable_writes=False))):
            servers[name] = start()
            running.callback(servers[name].stop)
        bench.load(servers["Cassandra 5"], "ringlet", "write", connections=8, seconds=COMPILING_SECONDS, core=BOTH_CORES)
        seen = measure(servers)
        sync_us = bench.durable_write_p50_us()
    for name, median in seen.items():
        ratio = median["requests_per_second"] / seen["Cassandra 5"]["requests_per_second"]
        print(f"{name:32} {median['requests_per_second']:>8,.0f} writes/s   p50 {median['p50_us']:>7.0f} us   "
              f"p99 {median['p99_us']:>7.0f} us   {ratio:>6.2f} x Cassandra")
    print(f"{'write and fdatasync of 4 KiB':32} {'':17}   p50 {sync_us:>7.0f} us")


if __name__ == "__main__":
    main()
