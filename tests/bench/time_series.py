"""Column blocks: bytes per reading, aggregates beside Debian's InfluxDB, and point reads beside another build.

bytes        whole sstables per reading: after import and compaction, written live, as a data set, and noisy doubles with jittered times
aggregates   readings per second of the server's CPU time: the mean of each series, hourly means, and the latest value of each series
reads        CPU time of reading one row by its key, beside RINGLET_BASELINE, a binary without column blocks

Arguments pick the parts. RINGLET_SENSORS names a CSV file with the columns site,sensor,ts,value; without it the readings are generated.
RINGLET_INFLUXD names the peer's program. Every server listens on loopback only.
"""

import contextlib
import csv
import datetime
import functools
import glob
import os
import random
import shutil
import statistics
import struct
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "compat", "kill9"), os.path.join(HERE, "..", "compat", "limits"), os.path.join(HERE, "..", "compat")]
import wire  # noqa: E402
from free_port import free_port  # noqa: E402
from node import BINARY, Node  # noqa: E402

Reading = tuple[str, str, int, float]  # site, sensor, milliseconds, value
PREPARE, EXECUTE = 9, 10
FIRST_MS = 1_767_225_600_000
POINT_READ = "SELECT value FROM plant.readings WHERE site = ? AND sensor = ? AND ts = ?"
COLUMNS = "(site text, sensor text, ts timestamp, value double, PRIMARY KEY ((site, sensor), ts))"


def generated(series: int, count: int, step_ms: int, noisy: bool = False) -> list[Reading]:
    """Random walks with one decimal place; if noisy, with all 53 bits and times that jitter by up to 50 ms."""
    rng = random.Random(1)
    readings = []
    for sensor in range(series):
        value = rng.uniform(20, 80)
        for i in range(count):
            value += rng.gauss(0, 0.3)
            jitter = rng.randint(-50, 50) if noisy else 0
            readings.append(("plant", f"sensor-{sensor}", FIRST_MS + i * step_ms + jitter, value if noisy else round(value, 1)))
    return readings


def sensors() -> list[Reading]:
    path = os.environ.get("RINGLET_SENSORS")
    if not path:
        return generated(50, 6000, 300_000)
    with open(path, newline="") as file:
        rows = list(csv.reader(file))[1:]
    values = {(site, sensor, round(datetime.datetime.fromisoformat(ts + "+00:00").timestamp() * 1000)): float(value)
              for site, sensor, ts, value in rows}
    return [(*key, value) for key, value in values.items()]


def write_csv(readings: list[Reading], path: str) -> str:
    with open(path, "w") as file:
        file.write("site,sensor,ts,value\n")
        file.writelines(f"{site},{sensor},{ms},{value!r}\n" for site, sensor, ms, value in readings)
    return path


def cpu_seconds(pid: int) -> float:
    return time.clock_gettime((~pid << 3) | 2)  # the process's CPU clock, as clock_getcpuclockid() names it


def file_bytes(pattern: str) -> int:
    return sum(os.path.getsize(path) for path in glob.glob(pattern))


class Ringlet(Node):
    """A node with the table plant.readings."""

    def __init__(self, directory: str, binary: str) -> None:
        super().__init__(directory, memory="256M")
        self.binary = binary

    def command(self, shards: int) -> list[str]:
        return [self.binary, *super().command(shards)[1:]]

    def load(self, readings: list[Reading]) -> None:
        path = write_csv(readings, self.directory + ".csv")
        subprocess.run([self.binary, "import", "plant.readings", path, "--port", str(self.port)], check=True, capture_output=True)

    def compact(self) -> int:
        """Returns the bytes of the table's sstables."""
        for verb in ("flush", "compact"):
            subprocess.run([self.binary, verb, "plant.readings", "--http-port", str(self.http_port)], check=True, capture_output=True)
        time.sleep(0.5)  # the inputs are unlinked in the background
        return max(file_bytes(folder + "/*.sst") for folder in glob.glob(self.directory + "/sstables/*"))

    def execute(self, statement: str, rows: list[list[bytes]], in_flight: int, stamped: bool = False) -> None:
        """Runs a prepared statement for each row. If stamped, each carries the client's microseconds, as drivers send them."""
        with wire.Client(self.port) as client:
            prepared = client.ask(PREPARE, wire.long_string(statement)).prepared_id()
            head = struct.pack(">H", len(prepared)) + prepared + struct.pack(">HBH", 1, 0x23 if stamped else 0x03, len(rows[0]))
            for first in range(0, len(rows), in_flight):
                batch = rows[first:first + in_flight]
                frames = (wire.envelope(EXECUTE, head + b"".join(map(wire.value, row)) + (struct.pack(">q", time.time_ns() // 1000) if stamped else b""), stream)
                          for stream, row in enumerate(batch))
                client.send(b"".join(frames))
                for _ in batch:
                    answer = client.answer()
                    assert answer.opcode == wire.RESULT, answer.text


@contextlib.contextmanager
def ringlet(binary: str = BINARY) -> Iterator[Ringlet]:
    with tempfile.TemporaryDirectory() as folder:
        node = Ringlet(folder + "/node", binary)
        node.start(int(os.environ.get("RINGLET_SHARDS", "1")))
        try:
            with wire.Client(node.port) as client:
                client.must("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
                client.must("CREATE TABLE plant.readings " + COLUMNS)
            yield node
        finally:
            node.kill()


class Influx:
    def __init__(self, folder: str) -> None:
        self.url = f"http://127.0.0.1:{free_port()}"
        with open(folder + "/influxdb.conf", "w") as file:
            file.write(f'reporting-disabled = true\nreporting-enabled = false\nbind-address = "127.0.0.1:{free_port()}"\n'
                       f'[meta]\ndir = "{folder}/meta"\n[monitor]\nstore-enabled = false\n[continuous_queries]\nenabled = false\n'
                       f'[data]\ndir = "{folder}/data"\nwal-dir = "{folder}/wal"\nquery-log-enabled = false\n'
                       f'cache-snapshot-write-cold-duration = "1s"\ncompact-full-write-cold-duration = "2s"\n'
                       f'[http]\nbind-address = "{self.url.removeprefix("http://")}"\nlog-enabled = false\n')
        program = os.environ.get("RINGLET_INFLUXD", "influxd")
        self.process = subprocess.Popen([program, "-config", folder + "/influxdb.conf"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def post(self, path: str, body: str) -> bytes:
        with self.opener.open(self.url + path, body.encode(), timeout=120) as response:
            return bytes(response.read())

    def query(self, text: str) -> None:
        response = self.post("/query?db=plant&epoch=ms", urllib.parse.urlencode({"q": text}))
        assert b'"error"' not in response, response[:200]

    def load(self, readings: list[Reading]) -> None:
        """Into one shard group, which is InfluxDB's best case, and then waits for its compaction."""
        for _ in range(300):
            with contextlib.suppress(OSError):
                self.query("CREATE DATABASE plant WITH SHARD DURATION 5200w")
                break
            time.sleep(0.1)
        for first in range(0, len(readings), 10_000):
            lines = (f"readings,site={site},sensor={sensor} value={value!r} {ms}" for site, sensor, ms, value in readings[first:first + 10_000])
            self.post("/write?db=plant&precision=ms", "\n".join(lines))
        time.sleep(6)  # InfluxDB has no flush request, and writes its cache once it is idle


@contextlib.contextmanager
def influx() -> Iterator[Influx]:
    with tempfile.TemporaryDirectory() as folder:
        server = Influx(folder)
        try:
            yield server
        finally:
            server.process.kill()
            server.process.wait()


def cpu_per_call(pid: int, call: Callable[[], object], times: int) -> float:
    call()
    before = cpu_seconds(pid)
    for _ in range(times):
        call()
    return (cpu_seconds(pid) - before) / times


def values_of(reading: Reading) -> list[bytes]:
    site, sensor, ms, value = reading
    return [site.encode(), sensor.encode(), struct.pack(">q", ms), struct.pack(">d", value)]


def measure_bytes() -> None:
    readings = sensors()
    for name, rows in (("imported and compacted", readings), ("noisy doubles with jittered times, imported", generated(20, 5000, 1000, True))):
        with ringlet() as node:
            node.load(rows)
            print(f"{node.compact() / len(rows):6.2f} bytes per reading: {name}")
    with ringlet() as node:
        in_time_order = [values_of(reading) for reading in sorted(readings, key=lambda reading: reading[2])]
        node.execute("INSERT INTO plant.readings (site, sensor, ts, value) VALUES (?, ?, ?, ?)", in_time_order, 64, stamped=True)
        print(f"{node.compact() / len(readings):6.2f} bytes per reading: written in time order with a driver's timestamps")
    with tempfile.TemporaryDirectory() as folder:
        with open(folder + "/table.cql", "w") as file:
            file.write(f"CREATE TABLE plant.readings {COLUMNS};")
        subprocess.run([BINARY, "dataset", "build", "plant.readings", "--schema", folder + "/table.cql", "--out", folder + "/set",
                        "--from", write_csv(readings, folder + "/readings.csv")], check=True, capture_output=True)
        print(f"{file_bytes(folder + '/set/*') / len(readings):6.2f} bytes per reading: as a data set")


def compare_aggregates(readings: list[Reading]) -> None:
    times = [reading[2] for reading in readings]
    hours = f"WHERE time >= {min(times)}ms AND time <= {max(times)}ms GROUP BY time(1h), site, sensor fill(none)"
    queries = {
        "mean of each series": ("SELECT site, sensor, avg(value) FROM plant.readings GROUP BY site, sensor",
                                "SELECT mean(value) FROM readings GROUP BY site, sensor"),
        "hourly means": ("SELECT site, sensor, floor(ts, 1h), avg(value) FROM plant.readings GROUP BY site, sensor, floor(ts, 1h)",
                         "SELECT mean(value) FROM readings " + hours),
        "latest of each series": ("SELECT site, sensor, last(ts), last(value) FROM plant.readings GROUP BY site, sensor",
                                  "SELECT last(value) FROM readings GROUP BY site, sensor"),
    }
    with ringlet() as node, influx() as peer, wire.Client(node.port) as client:
        node.load(readings)
        node.compact()
        peer.load(readings)
        for name, (cql, influxql) in queries.items():
            ours = cpu_per_call(node.process.pid, functools.partial(client.must, cql), 20)
            theirs = cpu_per_call(peer.process.pid, functools.partial(peer.query, influxql), 10)
            print(f"  {name:22} Ringlet {ours * 1000:7.2f} ms of CPU, InfluxDB {theirs * 1000:7.2f} ms: {theirs / ours:5.1f} times")


def measure_aggregates() -> None:
    if not shutil.which(os.environ.get("RINGLET_INFLUXD", "influxd")):
        sys.exit("influxd was not found: install Debian's package influxdb, or set RINGLET_INFLUXD")
    for name, readings in (("sensors", sensors()), ("one reading every 10 s", generated(20, 20_000, 10_000))):
        print(f"{name}: {len(readings):,} readings")
        compare_aggregates(readings)


def measure_reads() -> None:
    baseline = os.environ.get("RINGLET_BASELINE")
    if not baseline:
        print("reads: set RINGLET_BASELINE to a binary without column blocks")
        return
    for name, readings in (("sensors", sensors()), ("noisy and jittered", generated(20, 5000, 1000, True))):
        keys = [values_of(reading)[:3] for reading in random.Random(2).choices(readings, k=20_000)]
        with ringlet() as new, ringlet(baseline) as old:
            for node in (new, old):
                node.load(readings)
                node.compact()
            for in_flight in (1, 64):
                rounds = [[cpu_per_call(node.process.pid, functools.partial(node.execute, POINT_READ, keys[:4000 * min(in_flight, 5)], in_flight), 1)
                           for node in (new, old)] for _ in range(5)]
                ours, theirs = (statistics.median(each) * 1e6 / (4000 * min(in_flight, 5)) for each in zip(*rounds, strict=True))
                print(f"{name}, {in_flight} in flight: {ours:.2f} us of CPU per read, baseline {theirs:.2f} us: {ours / theirs - 1:+.0%}")


if __name__ == "__main__":
    parts = {"bytes": measure_bytes, "aggregates": measure_aggregates, "reads": measure_reads}
    for part in sys.argv[1:] or list(parts):
        parts[part]()
