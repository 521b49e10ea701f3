"""Ringlet beside Redis: requests per server CPU-second, latencies, ratios, footprint.

bench.py [--rounds N] [--seconds S] [--only PART,...] [--together]     prints a table; build/bench/result.json keeps the numbers

The servers take turns (rounds.py). RINGLET_BASELINE names an earlier binary, which then runs in every row too.
With --together, it and the present binary are loaded at the same time, and Redis is not measured.

The server is pinned to core 0 and the load to core 1; a second part gives Ringlet two shards and both cores. Both servers
answer the same load generator (load.cc), 100-byte values under 100,000 keys.
"""
import argparse
import contextlib
import json
import os
import pathlib
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from functools import partial

import rounds

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/compat"))
from free_port import free_port  # noqa: E402

RINGLET = ROOT / "build/release/ringlet"
BINARIES = {name: path for name, path in (("ringlet", RINGLET), (rounds.BASELINE, rounds.baseline())) if path}
LOAD = ROOT / "build/release/load"
WORK = ROOT / "build/bench"


def wait_for_port(port, seconds=10):
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        try:
            socket.create_connection(("127.0.0.1", port), 0.2).close()
            return
        except OSError:
            time.sleep(0.002)
    raise RuntimeError(f"nothing listens on port {port}")


class Server:
    def __init__(self, command, port, cores):
        self.process = subprocess.Popen(["taskset", "-c", cores, *map(str, command)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.port = port
        wait_for_port(port)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(timeout=30)

    def rss_kib(self, field="VmRSS"):
        for line in open(f"/proc/{self.process.pid}/status"):
            if line.startswith(field):
                return int(line.split()[1])


def serve_command(name: str, port: int) -> list:
    return [BINARIES[name], "serve", "--data", WORK / name, "--cql-port", str(port), "--http-port", str(free_port()), "--telemetry", "false"]


def ringlet(name: str, mode: str = "group", shards: int = 1, cores: str = "0", memory: str = "256M") -> Server:
    shutil.rmtree(WORK / name, ignore_errors=True)
    port = free_port()
    return Server([*serve_command(name, port), "--shards", shards, "--log-mode", mode, "--memory", memory], port, cores)


def redis(appendfsync=None):
    data = WORK / "redis"
    shutil.rmtree(data, ignore_errors=True)
    data.mkdir(parents=True)
    port = free_port()
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--dir", data]
    if appendfsync:
        command += ["--appendonly", "yes", "--appendfsync", appendfsync, "--auto-aof-rewrite-percentage", "0"]
    return Server(command, port, "0")


def load(server, target, op, connections=50, in_flight=1, seconds=5, core="1", **more):
    command = ["taskset", "-c", core, LOAD, "--target", target, "--port", server.port, "--op", op, "--connections", connections,
               "--in-flight", in_flight, "--seconds", seconds, "--server-pid", server.process.pid]
    for name, value in more.items():
        command += ["--" + name.replace("_", "-"), value]
    out = subprocess.run(list(map(str, command)), capture_output=True, text=True)
    if out.returncode != 0:
        raise RuntimeError(f"{op} on {target}: {out.stderr.strip()}")
    return json.loads(out.stdout)


def durable_write_p50_us(samples=2000):
    """One 4 KiB write and fdatasync in a preallocated file: what the disk can do."""
    path = WORK / "fdatasync"
    fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    os.posix_fallocate(fd, 0, samples * 4096)
    os.pwrite(fd, b"\0" * samples * 4096, 0)
    os.fsync(fd)
    took = []
    for i in range(samples):
        begin = time.perf_counter_ns()
        os.pwrite(fd, b"x" * 4096, i * 4096)
        os.fdatasync(fd)
        took.append((time.perf_counter_ns() - begin) / 1000)
    os.close(fd)
    return statistics.median(took)


rows = []


def target_of(name: str) -> str:
    return "redis" if name == "redis" else "ringlet"


@contextlib.contextmanager
def filled_servers(appendfsync: str | None = None, with_redis: bool = True, **options: str | int) -> Iterator[dict[str, Server]]:
    with contextlib.ExitStack() as stack:
        servers = {}
        for name in [*BINARIES, "redis"] if with_redis else BINARIES:
            servers[name] = redis(appendfsync) if name == "redis" else ringlet(name, **options)
            stack.callback(servers[name].stop)
            load(servers[name], target_of(name), "fill", in_flight=16)
        yield servers


def row(given: argparse.Namespace, label: str, servers: dict[str, Server], op: str, goal: float | None = None, **options: str | int) -> dict:
    """What a server does in the background between its turns counts for its next turn."""
    counted = {name: rounds.cpu_seconds(server.process.pid) for name, server in servers.items()}

    def turn(name: str) -> dict:
        seen = load(servers[name], target_of(name), op, seconds=given.seconds, **options)
        before, counted[name] = counted[name], rounds.cpu_seconds(servers[name].process.pid)
        return seen | {"per_cpu_second": seen["requests"] / (counted[name] - before)}

    compare, names = (rounds.together, BINARIES) if given.together else (rounds.alternate, servers)
    samples = compare({name: partial(turn, name) for name in names}, given.rounds)
    rows.append({"row": label, "goal": goal, **samples})
    print(rounds.line(label, rounds.field(samples, "per_cpu_second")) + (f" (goal {goal})" if goal and not given.together else ""))
    medians = {name: {key: statistics.median(seen[key] for seen in each) for key in each[0]} for name, each in samples.items()}
    form = "{} {requests_per_second:,.0f}/s, p50/p99/p99.9 {p50_us:.0f}/{p99_us:.0f}/{p999_us:.0f} us"
    print("    " + "; ".join(form.format(name, **seen) for name, seen in medians.items()), flush=True)
    return medians["ringlet"]


def reads(given: argparse.Namespace) -> None:
    with filled_servers() as servers:
        for in_flight, goal in ((1, 1.1), (16, 1.15)):
            row(given, f"read from memory, 50 connections, {in_flight} in flight", servers, "read", goal, in_flight=in_flight)


def writes(given: argparse.Namespace) -> None:
    with filled_servers("always") as servers:
        for in_flight, goal in ((1, 1.05), (16, 1.5)):
            row(given, f"write group | always, 50 connections, {in_flight} in flight", servers, "write", goal, in_flight=in_flight)


def connections(given: argparse.Namespace) -> None:
    with filled_servers("always") as servers:
        for count in (1, 8, 64):
            row(given, f"read from memory, {count} connections, 1 in flight", servers, "read", connections=count)
        row(given, "open loop, 20,000 reads/s", servers, "read", in_flight=16, rate=20000)
        write_us = row(given, "write group | always, 1 connection", servers, "write", connections=1)["p50_us"]
    sync_us = durable_write_p50_us()
    print(f"    durable write p50 {write_us:.0f} us = {write_us / sync_us:.2f} x a preallocated fdatasync ({sync_us:.0f} us; goal <= 2)")
    rows.append({"row": "durable write p50 / fdatasync p50", "ratio": write_us / sync_us, "goal": 2})


def periodic(given: argparse.Namespace) -> None:
    with filled_servers("everysec", mode="periodic") as servers:
        for in_flight in (1, 16):
            row(given, f"write periodic | everysec, {in_flight} in flight", servers, "write", 0.75, in_flight=in_flight)


def shards(given: argparse.Namespace) -> None:
    """One node of two shards, which shares both cores with its load: all requests at the right shard, all at the wrong one, and at any, as most
    drivers send them."""
    routes = ("owner", "other", "any")
    with filled_servers(with_redis=False, shards=2, cores="0,1") as servers:
        for op, in_flight in [(op, in_flight) for op in ("read", "write") for in_flight in (1, 16)]:
            turn = partial(load, target="ringlet", op=op, in_flight=in_flight, seconds=given.seconds, core="0,1")
            runs = {route: partial(turn, servers["ringlet"], route=route) for route in routes}
            if rounds.BASELINE in servers:
                runs[rounds.BASELINE] = partial(turn, servers[rounds.BASELINE], route="any")
            rates = rounds.field(rounds.alternate(runs, given.rounds), "per_cpu_second")
            label = f"two shards, {op}, {in_flight} in flight"
            print(rounds.line(label, {route: rates[route] for route in routes}), "(goal <= 1.5)", flush=True)
            if given.together:
                rates |= rounds.field(rounds.together({name: runs[name] for name in ("any", rounds.BASELINE)}, given.rounds), "per_cpu_second")
            if rounds.BASELINE in servers:
                print(rounds.line("", {name: rates[name] for name in ("any", rounds.BASELINE)}), flush=True)
            rows.append({"row": label, "goal": 1.5, **rates})


def first_answer_ms(name: str) -> float:
    """From exec to the answer of a query on the table that is there."""
    port = free_port()
    command = serve_command(name, port)
    begin = time.perf_counter()
    server = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    while True:
        try:
            peer = socket.create_connection(("127.0.0.1", port), 1)
            break
        except OSError:
            if server.poll() is not None:
                raise RuntimeError(f"{name} did not start") from None
            time.sleep(0.0005)
    def exchange(opcode, body):
        peer.sendall(bytes([4, 0, 0, 0, opcode]) + len(body).to_bytes(4, "big") + body)
        head = b""
        while len(head) < 9:
            head += peer.recv(9 - len(head))
        left = int.from_bytes(head[5:9], "big")
        while left:
            left -= len(peer.recv(left))
        return head[4]
    exchange(1, b"\0\1\0\x0bCQL_VERSION\0\x053.0.0")
    text = b"SELECT * FROM bench.readings LIMIT 10"
    opcode = exchange(7, len(text).to_bytes(4, "big") + text + b"\0\1\0")
    took = (time.perf_counter() - begin) * 1000
    peer.close()
    server.send_signal(signal.SIGTERM)
    server.wait(timeout=30)
    if opcode != 8:
        raise RuntimeError("the first query failed")
    return took


def footprint(given: argparse.Namespace) -> None:
    sensors = os.environ.get("RINGLET_SENSORS") or str(ROOT.parent / "shared/data/sensors.csv")
    run = partial(subprocess.run, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for name, binary in BINARIES.items():
        server = ringlet(name, memory="64M")
        try:
            time.sleep(1)
            print(f"{name}: {binary.stat().st_size:,} bytes (alarm: 32 MB), {server.rss_kib() / 1024:.1f} MiB resident when idle")
            run([binary, "cql", "127.0.0.1", str(server.port), "-e",
                 "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                 "CREATE TABLE bench.readings (site text, sensor text, ts timestamp, value double, PRIMARY KEY ((site, sensor), ts))"])
            if not os.path.exists(sensors):
                print("    the sensor readings are not there: the import was left out")
                continue
            begin = time.monotonic()
            run([binary, "import", "--port", str(server.port), "bench.readings", sensors])
            print(f"    sensor table imported in {time.monotonic() - begin:.1f} s, with a peak of {server.rss_kib('VmHWM') / 1024:.1f} of 64 MiB")
        finally:
            server.stop()
    took = rounds.alternate({name: partial(first_answer_ms, name) for name in BINARIES}, given.rounds)
    print(rounds.line("ms from exec to the first answer (goal <= 40)", took, ".1f", less_is_better=True), flush=True)
    rows.append({"row": "footprint", "file_bytes": RINGLET.stat().st_size, "first_answer_ms": took})


def main():
    parts = {part.__name__: part for part in (footprint, reads, writes, connections, periodic, shards)}
    options = argparse.ArgumentParser()
    options.add_argument("--rounds", type=int, default=15)
    options.add_argument("--seconds", type=float, default=0.5, help="of each turn")
    options.add_argument("--only", type=lambda text: text.split(","), default=list(parts), help=",".join(parts))
    options.add_argument("--together", action="store_true", help="compare only with RINGLET_BASELINE, under simultaneous load")
    given = options.parse_args()
    if given.together and not rounds.baseline():
        options.error("--together needs an earlier binary: set RINGLET_BASELINE")
    if given.rounds < 1 or given.seconds <= 0 or not set(given.only) <= set(parts):
        options.error(f"--rounds and --seconds must be positive, and --only takes {', '.join(parts)}")
    WORK.mkdir(parents=True, exist_ok=True)
    print(f"Medians of {given.rounds} rounds. Figures without a unit are requests per CPU-second of the server.")
    failed = 0
    for name in given.only:
        try:
            parts[name](given)
        except (RuntimeError, OSError, subprocess.SubprocessError) as error:
            print(f"bench: {name}: {error}", file=sys.stderr)
            failed += 1
    (WORK / "result.json").write_text(json.dumps(rows, indent=1))
    print(f"{len(given.only) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
