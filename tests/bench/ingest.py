"""Line protocol into Ringlet, Debian's InfluxDB and Debian's VictoriaMetrics: readings per CPU-second, bytes kept and written, and memory.

One client sends the same uncompressed requests to a fresh server of each kind and waits for each response. Ringlet runs with one shard and
--memory 64M. It and InfluxDB sync before each response; VictoriaMetrics responds first and writes later. CPU time, bytes written
(/proc/PID/io) and peak memory are the whole process's, from the first request until everything is in data files and the process is idle.
Bytes kept are those of its data files after a full compaction, which InfluxDB cannot be asked for.
"""

import argparse
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import random
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/compat"))
from free_port import free_port  # noqa: E402
from readings import write_readings  # noqa: E402

RINGLET = os.environ.get("RINGLET_BINARY", str(ROOT / "build/release/ringlet"))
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
}


class Server:
    name = ""
    kept = "data"  # the folder of its data files

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.port = folder, free_port()
        with open(folder / "log", "wb") as log:
            self.process = subprocess.Popen([str(word) for word in self.command()], stdout=log, stderr=log)

    def command(self) -> list[object]:
        raise NotImplementedError

    def prepare(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench")

    def flush(self) -> None:
        raise NotImplementedError

    def compact(self) -> None:
        pass

    def count(self) -> int:
        """The stored values of the first field."""
        raise NotImplementedError

    def connect(self) -> None:
        for _ in range(600):
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port), 1):
                self.connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)
                return
            time.sleep(0.05)
        raise RuntimeError(f"{self.name} did not start: {(self.folder / 'log').read_text()[-500:]}")

    def post(self, path: str, body: bytes = b"") -> str:
        self.connection.request("POST", path, body)
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status >= 300:
            raise RuntimeError(f"{self.name}: {path}: {response.status} {text[:300]}")
        return text

    def proc(self, file: str, key: str) -> int:
        lines = pathlib.Path(f"/proc/{self.process.pid}/{file}").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(key))

    def cpu_seconds(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def wait_until_idle(self) -> None:
        before = -1.0
        while (now := self.cpu_seconds()) > before + 0.025:
            before = now
            time.sleep(1.5)  # the period over which the CPU time is sampled


class Ringlet(Server):
    name, kept = "Ringlet", "data/sstables"

    def command(self) -> list[object]:
        self.cql_port = free_port()
        return [RINGLET, "serve", "--data", self.folder / "data", "--cql-port", self.cql_port, "--http-port", self.port, "--peer-port", 0,
                "--memory", "64M", "--shards", 1, "--telemetry", "off"]

    def run(self, *words: object) -> str:
        return subprocess.run([RINGLET, *map(str, words)], capture_output=True, text=True, check=True).stdout

    def flush(self) -> None:
        self.run("flush", "--http-port", self.port)

    def compact(self) -> None:
        self.run("compact", "bench.readings", "--http-port", self.port)

    def count(self) -> int:
        return int(json.loads(self.run("cql", f"127.0.0.1:{self.cql_port}", "--json", "-e", "SELECT count(*) FROM bench.readings"))["count"])


class InfluxDb(Server):
    name = "InfluxDB"

    def command(self) -> list[object]:
        settings = self.folder / "influxdb.conf"
        settings.write_text(f"""
            reporting-enabled = false
            reporting-disabled = true
            bind-address = "127.0.0.1:{free_port()}"
            [meta]
            dir = "{self.folder}/meta"
            [data]
            dir = "{self.folder}/data"
            wal-dir = "{self.folder}/wal"
            cache-snapshot-write-cold-duration = "1s"
            max-values-per-tag = 0
            [monitor]
            store-enabled = false
            [http]
            bind-address = "127.0.0.1:{self.port}"
            log-enabled = false""")
        return ["influxd", "run", "-config", settings]

    def prepare(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench+WITH+SHARD+DURATION+1000w")

    def flush(self) -> None:
        time.sleep(2)  # InfluxDB has no flush request, and writes its cache once it is idle

    def count(self) -> int:
        return int(json.loads(self.post("/query?db=bench&q=SELECT+count(*)+FROM+readings"))["results"][0]["series"][0]["values"][0][1])


class VictoriaMetrics(Server):
    name = "VictoriaMetrics"

    def command(self) -> list[object]:
        return ["victoria-metrics", f"-storageDataPath={self.folder}/data", f"-httpListenAddr=127.0.0.1:{self.port}",
                "-retentionPeriod=100y", "-memory.allowedBytes=64MiB"]

    def flush(self) -> None:
        self.post("/internal/force_flush")
        time.sleep(2)  # nothing reports when the flushed parts have reached the disk

    def compact(self) -> None:
        self.post("/internal/force_merge")

    def count(self) -> int:
        return 0  # it keeps repeated points, so its count is not comparable


def measure(server: Server, bodies: list[bytes], readings: int) -> tuple[float, str]:
    server.connect()
    server.prepare()
    cpu, written = server.cpu_seconds(), server.proc("io", "write_bytes")
    for body in bodies:
        server.post("/write?db=bench&precision=ms", body)
    server.flush()
    server.wait_until_idle()
    rate, written = readings / (server.cpu_seconds() - cpu), server.proc("io", "write_bytes") - written
    memory = server.proc("status", "VmHWM") / 1024
    server.compact()
    server.wait_until_idle()
    kept = sum(path.stat().st_size for path in (server.folder / server.kept).rglob("*") if path.is_file() and "_series" not in path.parts)
    points = server.count()
    return rate, f"{rate:14,.0f} {kept / readings:10.2f} {written / readings:13.1f} {memory:11.0f} {f'{points:,}' if points else '-':>10}"


def main() -> None:
    kinds: dict[str, type[Server]] = {"ringlet": Ringlet, "victoria-metrics": VictoriaMetrics, "influxdb": InfluxDb}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--readings", type=int, default=2_000_000)
    parser.add_argument("--only", default=",".join(WORKLOADS), help="workloads, with commas between them")
    parser.add_argument("--servers", default=",".join(kinds))
    options = parser.parse_args()
    print(f"{'workload':14} {'server':16} {'readings/CPU-s':>14} {'bytes kept':>10} {'bytes written':>13} {'memory, MiB':>11} {'points':>10}")
    for workload in options.only.split(","):
        make_lines, fields, lines_per_request = WORKLOADS[workload]
        with tempfile.TemporaryDirectory(dir=os.environ.get("RINGLET_CACHE")) as scratch:
            lines = list(make_lines(options.readings, pathlib.Path(scratch)))
            bodies = ["".join(lines[at:at + lines_per_request]).encode() for at in range(0, len(lines), lines_per_request)]
            rates = {}
            for kind in options.servers.split(","):
                folder = pathlib.Path(scratch, kind)
                folder.mkdir()
                server = kinds[kind](folder)
                try:
                    rates[kind], figures = measure(server, bodies, len(lines) * fields)
                finally:
                    server.process.kill()
                    server.process.wait()
                print(f"{workload:14} {server.name:16} {figures}", flush=True)
            if {"ringlet", "victoria-metrics"} <= rates.keys():
                print(f"{workload:14} Ringlet has {rates['ringlet'] / rates['victoria-metrics']:.2f} times the rate of VictoriaMetrics\n", flush=True)


if __name__ == "__main__":
    main()
