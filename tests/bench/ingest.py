"""Line protocol into Ringlet, Debian's InfluxDB and Debian's VictoriaMetrics: readings per CPU-second, bytes kept and written, and memory.

One client sends the same uncompressed requests to a fresh server of each kind and waits for each response. Ringlet runs with one shard and
--memory 64M. It and InfluxDB sync before each response; VictoriaMetrics responds first and writes later. CPU time, bytes written
(/proc/PID/io) and peak memory are the whole process's, from the first request until everything is in data files and the process is idle.
Bytes kept are those of its data files after a full compaction, which InfluxDB cannot be asked for.

The servers take turns (rounds.py). RINGLET_BASELINE names an earlier binary to compare with. Three replicas are written at ALL.
The workload `mqtt` publishes a tenth of the lines of `1000-series` at QoS 1, one in each message, with 20 messages in flight. There,
InfluxDB gets them through Mosquitto and Telegraf, and all three processes count.
"""

import argparse
import datetime
import functools
import os
import pathlib
import random
import sys
import tempfile
from collections.abc import Callable, Iterator

import ingest_servers as servers
import mqtt_publisher
import rounds

sys.path.append(str(servers.ROOT / "tests/compat"))
from readings import write_readings  # noqa: E402

FIRST_SECOND = 1_700_000_000


def sensors(readings: int, folder: pathlib.Path) -> Iterator[str]:
    """The file of sensor readings in its own order, repeated under other sites' names."""
    write_readings(folder / "sensors.csv")
    rows = [line.split(",") for line in (folder / "sensors.csv").read_text().splitlines()[1:]]
    times = [int(datetime.datetime.fromisoformat(row[2] + "+00:00").timestamp() * 1000) for row in rows]
    for number in range(readings):
        copy, at = divmod(number, len(rows))
        site, sensor, _, value = rows[at]
        yield f"readings,sensor={sensor},site={site}{copy} value={value} {times[at]}\n"


def live(series: int, fields: int) -> Callable[[int, pathlib.Path], Iterator[str]]:
    """Every series reports once every ten seconds. Values drift, and have one decimal place."""
    def lines(readings: int, _: pathlib.Path) -> Iterator[str]:
        rng = random.Random(1)
        values = [rng.uniform(0, 100) for _ in range(series * fields)]
        for number in range(readings // fields):
            step, at = divmod(number, series)
            for slot in range(at * fields, (at + 1) * fields):
                values[slot] += rng.uniform(-0.5, 0.5)
            text = ",".join(f"value{field}={values[at * fields + field]:.1f}" for field in range(fields))
            yield f"readings,sensor=sensor{at},site=site{at % 20} {text} {(FIRST_SECOND + 10 * step) * 1000}\n"

    return lines


# The lines, the readings in each, and the lines in a request.
WORKLOADS = {
    "file": (sensors, 1, 5000),
    "100-series": (live(100, 1), 1, 5000),
    "1000-series": (live(1000, 1), 1, 1000),
    "10-fields": (live(1000, 10), 10, 1000),
    "100000-series": (live(100_000, 1), 1, 5000),
    "mqtt": (live(1000, 1), 1, 1),
}
HTTP_SERVERS: dict[str, type[servers.Server]] = {
    "ringlet": servers.Ringlet, "victoria-metrics": servers.VictoriaMetrics, "baseline": servers.Baseline, "replicas": servers.Replicas,
    "influxdb": servers.InfluxDb}
MQTT_SERVERS: dict[str, type[servers.Server]] = {"ringlet": servers.MqttRinglet, "baseline": servers.MqttBaseline, "influxdb": servers.MqttInfluxDb}


def scratch_folder() -> tempfile.TemporaryDirectory[str]:
    return tempfile.TemporaryDirectory(dir=os.environ.get("RINGLET_CACHE"))


def bodies_of(workload: str, readings: int) -> tuple[list[bytes], int]:
    """The requests or packets, and the readings in all of them."""
    make_lines, fields, per_request = WORKLOADS[workload]
    with scratch_folder() as scratch:
        lines = list(make_lines(readings // 10 if workload == "mqtt" else readings, pathlib.Path(scratch)))
    if workload == "mqtt":
        return mqtt_publisher.packets((f"plant/sensor{number % 1000}", line.rstrip()) for number, line in enumerate(lines)), len(lines)
    return ["".join(lines[at:at + per_request]).encode() for at in range(0, len(lines), per_request)], len(lines) * fields


def stored_by(server: servers.Server) -> tuple[int, int]:
    """The bytes of the data files after a compaction, and the points."""
    server.compact()
    server.wait_until_idle()
    files = [path for path in (server.folder / server.kept).rglob("*") if path.is_file() and "_series" not in path.parts]
    return sum(path.stat().st_size for path in files), server.count()


def measure(kind: type[servers.Server], bodies: list[bytes], readings: int, stored: dict[str, tuple[int, int]]) -> dict[str, float]:
    """One round on a fresh server. The first round also fills `stored`."""
    with scratch_folder() as scratch:
        server = kind(pathlib.Path(scratch))
        try:
            server.connect()
            server.prepare()
            cpu, written = server.cpu_seconds(), server.proc("io", "write_bytes")
            server.write(bodies)
            server.flush()
            server.wait_until_idle()
            sample = {"rate": readings / (server.cpu_seconds() - cpu), "written": (server.proc("io", "write_bytes") - written) / readings,
                      "memory": server.proc("status", "VmHWM") / 1024}
            if kind.name not in stored:
                stored[kind.name] = stored_by(server)
            return sample
        finally:
            server.stop()


def compare(workload: str, kinds: list[type[servers.Server]], wanted_readings: int, count: int) -> None:
    bodies, readings = bodies_of(workload, wanted_readings)
    stored: dict[str, tuple[int, int]] = {}
    samples = rounds.alternate({kind.name: functools.partial(measure, kind, bodies, readings, stored) for kind in kinds}, count)
    rates, written, memory = (rounds.field(samples, key) for key in ("rate", "written", "memory"))
    print(f"{workload:34} {'readings/CPU-s':>18} {'bytes written':>14} {'memory, MiB':>12} {'bytes kept':>10} {'points':>10}")
    for name, (kept, points) in stored.items():
        print(f"  {name:32} {rounds.figure(rates[name]):>18} {rounds.figure(written[name], '.1f'):>14} {rounds.figure(memory[name]):>12} "
              f"{kept / readings:10.2f} {f'{points:,}' if points else '-':>10}")
    print(rounds.line(f"{workload}, readings per CPU-second", rates), end="\n\n", flush=True)
    if len({points for _, points in stored.values() if points}) > 1:
        raise SystemExit(f"{workload}: the servers stored different numbers of points, so their rates cannot be compared")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--readings", type=int, default=2_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default=",".join(WORKLOADS), help="workloads, with commas between them: %(default)s")
    parser.add_argument("--servers", default=",".join(HTTP_SERVERS), help="likewise: %(default)s")
    options = parser.parse_args()
    names = [name for name in options.servers.split(",") if name != "baseline" or rounds.baseline()]
    if unknown := (set(names) - set(HTTP_SERVERS)) | (set(options.only.split(",")) - set(WORKLOADS)):
        parser.error(f"unknown server or workload {min(unknown)}: --help lists them")
    for workload in options.only.split(","):
        known = MQTT_SERVERS if workload == "mqtt" else HTTP_SERVERS
        if kinds := [known[name] for name in names if name in known]:
            compare(workload, kinds, options.readings, options.rounds)


if __name__ == "__main__":
    main()
