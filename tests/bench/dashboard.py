"""A dashboard of twenty InfluxQL panels on Ringlet and on Debian's InfluxDB: CPU time, response time, and the effect on a writer.

Both servers get the same readings, one every ten seconds from each of 100 fields, and write them to data files. Ringlet has one shard and
--memory 64M. The panels use each construct about as often as public Grafana dashboards do. Each runs once to compare the answers, and then
--rounds times alone. CPU time is the whole process's, as a mean; the response time is a median. Finally one client writes for --seconds,
both alone and while twenty connections repeat the panels without a pause. Different answers and failed requests fail the run.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import math
import multiprocessing
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any
from urllib.parse import urlencode

from ingest_servers import InfluxDb, Ringlet, Server

END, STEP, FIELDS = 1_700_000_000, 10, 100
WRITE = "/write?db=bench&precision=s"
SETTLING_SECONDS = 1.5  # Ringlet lets a short burst of queries run at full speed
TZ = " tz('Europe/Berlin')"

# The hours shown, and the statement. $t is the time range.
PANELS = {
    "one room": (24, "SELECT mean(temp) FROM autogen.climate WHERE room =~ /^room3$/ AND $t GROUP BY time(2m) fill(null)"),
    "all rooms": (24, "SELECT mean(temp) FROM climate WHERE $t GROUP BY time(5m), room fill(null)"),
    "one floor": (72, "SELECT mean(humidity) FROM autogen.climate WHERE floor =~ /^floor1$/ AND $t GROUP BY time(10m) fill(null)" + TZ),
    "daily extremes": (72, "SELECT min(temp), max(temp) FROM climate WHERE $t GROUP BY time(1d) fill(null)" + TZ),
    "kilowatts": (24, "SELECT mean(watts) / 1000 FROM autogen.power WHERE $t GROUP BY time(2m), meter fill(null)" + TZ),
    "amperes": (6, "SELECT mean(watts) / mean(volts) FROM power WHERE meter = 'meter2' AND $t GROUP BY time(30s) fill(null)"),
    "hourly energy": (72, "SELECT integral(watts, 1h) FROM autogen.power WHERE meter = 'meter1' AND $t GROUP BY time(1h) fill(none)" + TZ),
    "consumption": (72, "SELECT difference(last(wh)) FROM autogen.power WHERE meter =~ /^meter4$/ AND $t GROUP BY time(1h) fill(null)" + TZ),
    "traffic": (6, "SELECT non_negative_derivative(max(bytes), 1s) * 8 FROM host WHERE host =~ /^(host1|host2|host3)$/ AND $t "
                   "GROUP BY time(1m), host fill(null)"),
    "smoothed load": (24, "SELECT moving_average(mean(cpu), 5) FROM /^host$/ WHERE $t GROUP BY time(2m) fill(0)"),
    "busy hours": (24, "SELECT percentile(cpu, 95) FROM host WHERE host =~ /^host5$/ AND $t GROUP BY time(1h)"),
    "peak demand": (24, "SELECT max(w) FROM (SELECT sum(watts) AS w FROM autogen.power WHERE $t GROUP BY time(15m))"),
    "total energy": (72, "SELECT sum(used) / 1000 FROM (SELECT spread(wh) AS used FROM autogen.power WHERE $t GROUP BY meter)" + TZ),
    "temperature now": (24, "SELECT last(temp) FROM climate WHERE room =~ /^room7$/ AND $t"),
    "table of rooms": (24, "SELECT last(temp), last(humidity) FROM climate WHERE $t GROUP BY room"),
    "highest voltage": (24, "SELECT max(volts) FROM autogen.power WHERE meter = 'meter0' AND $t"),
    "mean memory": (24, "SELECT mean(memory) FROM host WHERE host =~ /^host2$/ AND $t"),
    "readings": (24, "SELECT count(temp) FROM climate WHERE $t"),
    "raw power": (3, "SELECT watts FROM power WHERE meter = 'meter3' AND $t"),
    "latest rows": (24, "SELECT cpu, memory FROM host WHERE host = 'host0' AND $t ORDER BY time DESC LIMIT 20"),
}
PATHS = {name: "/query?" + urlencode({"db": "bench", "epoch": "ms", "q": text.replace("$t", f"time >= {END - hours * 3600}000ms AND time <= {END}000ms")})
         for name, (hours, text) in PANELS.items()}


def history(readings: int) -> Iterator[bytes]:
    rng, drift, counters = random.Random(1), [0.0] * 40, [0] * 10
    seconds = range(END - readings // FIELDS * STEP, END, STEP)
    for first in range(0, len(seconds), 125):
        lines = []
        for second in seconds[first:first + 125]:
            drift = [0.999 * value + rng.random() - 0.5 for value in drift]
            counters = [value + int(20 * rng.random()) for value in counters]
            lines += [f"climate,floor=floor{n % 4},room=room{n} temp={21 + drift[n] / 4:.1f},humidity={50 - drift[n]:.1f} {second}" for n in range(20)]
            for n, (load, usage, count) in enumerate(zip(drift[20:30], drift[30:], counters, strict=True)):
                lines.append(f"power,meter=meter{n} watts={900 + 30 * load:.1f},volts={230 - load / 3:.1f},wh={count}i {second}")
                lines.append(f"host,host=host{n} cpu={40 + usage:.2f},memory={60 + usage / 5:.1f},bytes={1500 * count}i {second}")
        yield "\n".join(lines).encode()


def is_same(ours: Any, theirs: Any) -> bool:
    """Sums of floats depend on their order."""
    if isinstance(ours, dict) and isinstance(theirs, dict):
        return ours.keys() == theirs.keys() and all(is_same(ours[key], theirs[key]) for key in ours)
    if isinstance(ours, list) and isinstance(theirs, list):
        return len(ours) == len(theirs) and all(map(is_same, ours, theirs))
    if {type(ours), type(theirs)} in ({float}, {float, int}):
        return math.isclose(ours, theirs, rel_tol=1e-9)
    return bool(ours == theirs)


def measure(server: Server, path: str, rounds: int) -> tuple[float, float]:
    """CPU time and response time, in milliseconds."""
    clock = ~server.process.pid << 3 | 2  # Linux's CPU clock of a process, which is finer than the ticks in /proc
    cpu, times = time.clock_gettime(clock), []
    for _ in range(rounds):
        began = time.perf_counter()
        server.post(path)
        times.append(time.perf_counter() - began)
    return (time.clock_gettime(clock) - cpu) / rounds * 1000, statistics.median(times) * 1000


def compare_panels(servers: list[Server], rounds: int) -> bool:
    def show(name: str, figures: list[float], note: str) -> None:
        our_cpu, our_time, their_cpu, their_time = figures
        print(f"{name:16} {our_cpu:10.2f} {their_cpu:10.2f} {our_cpu / their_cpu:6.2f} {our_time:10.2f} {their_time:10.2f}  {note}", flush=True)

    print(f"{'':16} {'CPU time, ms':>21} {'response time, ms':>28}\n{'panel':16}    Ringlet   InfluxDB  ratio    Ringlet   InfluxDB")
    rows, all_agree = [], True
    for name, path in PATHS.items():
        ours, theirs = (json.loads(server.post(path))["results"][0] for server in servers)
        agree = "series" in ours and is_same(ours, theirs)
        all_agree &= agree
        rows.append([figure for server in servers for figure in measure(server, path, rounds)])
        show(name, rows[-1], f"DIFFERENT\n{str(ours)[:300]}\n{str(theirs)[:300]}" if not agree else "slower" if rows[-1][1] > rows[-1][3] else "")
    show("all", [sum(column) for column in zip(*rows, strict=True)], "")
    return all_agree


def refresh(port: int, end: float) -> int:
    """Returns the number of panels that were answered."""
    def repeat(path: str) -> int:
        connection, count = http.client.HTTPConnection("127.0.0.1", port, timeout=120), 0
        while time.monotonic() < end:
            connection.request("GET", path)
            body = connection.getresponse().read()
            assert b'"series"' in body and b'"error"' not in body, body[-300:]
            count += 1
        return count

    with concurrent.futures.ThreadPoolExecutor(len(PATHS)) as pool:
        return sum(pool.map(repeat, PATHS.values()))


def write_rate(server: Server, lines: int, seconds: float, times: Iterator[int]) -> float:
    """Lines a second, into a measurement that the dashboard reads."""
    body = "\n".join(f"climate,floor=floor{n % 4},room=room{n % 20} temp={20 + n % 7}.5,humidity=50 @{n // 20:03}" for n in range(lines)).encode()
    began, count = time.monotonic(), 0
    while time.monotonic() < began + seconds:
        server.post("/write?db=bench&precision=ms", body.replace(b"@", b"%d" % next(times)))
        count += lines
    return count / (time.monotonic() - began)


def compare_writes(server: Server, seconds: float) -> None:
    server.connect()
    times = iter(range(END + 1, 2 * END))
    for lines in (20, 1000):
        alone = write_rate(server, lines, seconds / 2, times) / 2
        with multiprocessing.Pool(1) as pool:  # so that the readers do not take the writer's interpreter lock
            readers = pool.apply_async(refresh, (server.port, time.monotonic() + SETTLING_SECONDS + seconds))
            write_rate(server, lines, SETTLING_SECONDS, times)
            beside, panels = write_rate(server, lines, seconds, times), readers.get()
        alone += write_rate(server, lines, seconds / 2, times) / 2  # before and after, because the machine's speed drifts
        print(f"{server.name:9} {lines:13} {alone:14,.0f} {beside:17,.0f} {beside / alone:5.0%} {panels:7} "
              f"{server.proc('status', 'VmHWM') / 1024:9.0f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--readings", type=int, default=3_000_000)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--seconds", type=float, default=3, help="0 leaves out the writer")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        servers: list[Server] = []
        for kind in (Ringlet, InfluxDb):
            server = kind(pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=os.environ.get("RINGLET_CACHE")))))
            stack.callback(server.process.wait)
            stack.callback(server.process.kill)
            server.connect()
            server.prepare()
            servers.append(server)
        for body in history(options.readings):
            for server in servers:
                server.post(WRITE, body)
        for server in servers:
            server.flush()
            server.wait_until_idle()
        all_agree = compare_panels(servers, options.rounds)
        if options.seconds > 0:
            print("\nserver    lines/request  lines/s alone  beside dashboard  kept  panels  peak MiB")
            for server in servers:
                compare_writes(server, options.seconds)
    sys.exit(0 if all_agree else "the answers differ")


if __name__ == "__main__":
    main()
