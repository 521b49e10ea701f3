"""What thousands of small tables cost a node of 64 MiB. Line protocol creates them as Home Assistant does, one for each entity.

Prints each step's wall time, CPU time and written bytes, and the node's peak memory and open files after it. It fails if a row is lost, if
memory exceeds the budget, or if a stop takes more than ten seconds. With --max-mib, the keyspace has retention, and it also fails if the
sstables outgrow 1.2 times that limit. Unknown arguments go to `ringlet serve`.
TMPDIR=/dev/shm leaves the disk out.
"""

import argparse
import contextlib
import os
import pathlib
import random
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from suite import Folder, Node, done, ringlet

MEMORY_MIB = 64
LINES_PER_REQUEST = 100


class Scene:
    def __init__(self, node: Node, data: pathlib.Path, options: argparse.Namespace) -> None:
        self.node, self.data, self.options, self.tables = node, data, options, options.tables
        self.rows, self.retries, self.peak_mib, self.peak_disk_mib, self.longest_write = 0, 0, 0.0, 0.0, 0.0
        self.rng = random.Random(1)

    def disk_mib(self) -> float:
        size = 0
        for folder in os.scandir(self.data / "sstables"):
            for file in os.scandir(folder):
                with contextlib.suppress(FileNotFoundError):
                    size += file.stat().st_size
        self.peak_disk_mib = max(self.peak_disk_mib, size / 2**20)
        return size / 2**20

    def settle(self) -> None:
        for _ in range(120):
            before = self.cpu_seconds()
            time.sleep(2)
            if self.cpu_seconds() - before < 0.05:
                return
        raise AssertionError("the node stays busy")

    def figure(self, file: str, name: str) -> int:
        return int(pathlib.Path(f"/proc/{self.node.process.pid}/{file}").read_text().split(f"\n{name}:")[1].split()[0])

    def cpu_seconds(self) -> float:
        return sum(int(path.read_text().split()[0]) for path in pathlib.Path(f"/proc/{self.node.process.pid}/task").glob("*/schedstat")) / 1e9

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        began = time.monotonic()
        cpu, written = (self.cpu_seconds(), self.figure("io", "write_bytes")) if self.node.process.poll() is None else (0, 0)
        yield
        peak_mib = self.figure("status", "VmHWM") / 1024
        self.peak_mib = max(self.peak_mib, peak_mib)
        print(f"{name:28} {time.monotonic() - began:6.2f} s {self.cpu_seconds() - cpu:6.2f} CPU-s "
              f"{(self.figure('io', 'write_bytes') - written) / 1e6:7.1f} MB written, peak {peak_mib:5.1f} MiB, "
              f"heap {self.figure('status', 'RssAnon') / 1024:5.1f} MiB, {len(os.listdir(f'/proc/{self.node.process.pid}/fd'))} open files, "
              f"sstables {self.disk_mib():.1f} MiB", flush=True)

    def post(self, body: str) -> None:
        began = time.monotonic()
        for _ in range(20):
            try:
                urllib.request.urlopen(f"http://127.0.0.1:{self.node.http_port}/write?db=home&precision=s", body.encode(), 60).close()
                self.longest_write = max(self.longest_write, time.monotonic() - began)
                return
            except urllib.error.HTTPError as error:
                assert error.code == 503, error.read()
                self.retries += 1
        raise AssertionError("the node stays overloaded")

    def write(self, rows: int) -> None:
        for _ in range(rows):
            self.rows += 1
            lines = [f'sensor.room_{i},domain=sensor,entity_id=room_{i}_{self.rows % self.options.series} value={self.rows},'
                     f'state="on{self.rng.randbytes(self.options.pad // 2).hex()}",friendly_name_str="Room {i}" {1_700_000_000 + self.rows}'
                     for i in range(self.tables)]
            for first in range(0, self.tables, LINES_PER_REQUEST):
                self.post("\n".join(lines[first:first + LINES_PER_REQUEST]))
            if self.options.max_mib and self.rows % 10 == 0:
                self.disk_mib()

    def command(self, *words: str) -> None:
        with self.step("ringlet " + words[0]):
            done(ringlet(*words, "--http-port", self.node.http_port, timeout=600))

    def check_rows(self) -> None:
        names = done(self.node.cql("SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'home'", "--json")).rows()
        script = "".join(f'SELECT count(*), min(value) AS first FROM home."{row["table_name"]}";\n' for row in names)
        counts = done(ringlet("cql", "127.0.0.1", self.node.port, "--json", stdin=script)).rows()
        assert [(row["first"] or 0) + row["count"] - 1 for row in counts] == [self.rows] * self.tables
        fewest = min(row["count"] for row in counts)
        print(f"every table has its newest {fewest} rows")
        assert self.options.max_mib or fewest == self.rows


def measure(scene: Scene, rows: int, idle_seconds: int) -> None:
    node = scene.node
    with scene.step(f"create {scene.tables} tables"):
        scene.write(1)
    scene.command("flush")
    limit = scene.options.max_mib
    if limit:
        with scene.step("limit the keyspace"):
            done(node.cql(f"ALTER KEYSPACE home WITH retention = {{'max_bytes': '{limit}M', 'max_age': '{scene.options.max_age}'}}"))
    for _ in range(scene.options.rounds):
        with scene.step(f"write {rows} rows to each"):
            scene.write(rows)
    with scene.step("finish merges and cuts"):
        scene.settle()
    assert not limit or scene.disk_mib() <= limit
    scene.command("status")
    scene.command("tables")
    with scene.step("/metrics"):
        urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics", timeout=60).read()
    with scene.step("read the schema"):
        done(node.cql("SELECT * FROM system_schema.tables; SELECT * FROM system_schema.columns", "--json"))
    node.kill()
    with scene.step("start after kill -9"):
        node.start()
    with scene.step("count each table's rows"):
        scene.check_rows()
    scene.command("snapshot", "--name", "all")
    scene.settle()
    with scene.step("idle"):
        time.sleep(idle_seconds)
    scene.write(1)
    began = time.monotonic()
    node.stop()
    stop_seconds = time.monotonic() - began
    print(f"SIGTERM took {stop_seconds:.1f} s; {scene.retries} requests were repeated after a 503; the slowest took {scene.longest_write:.1f} s; "
          f"sstables took at most {scene.peak_disk_mib:.1f} MiB")
    node.start()
    scene.check_rows()
    assert stop_seconds < 10 and scene.peak_mib <= MEMORY_MIB
    assert not limit or scene.peak_disk_mib <= 1.2 * limit


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tables", type=int, default=2000)
    parser.add_argument("--rows", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=1, help="how often to write --rows")
    parser.add_argument("--series", type=int, default=1, help="in each table; several spread it over the shards")
    parser.add_argument("--pad", type=int, default=0, help="random characters in each row")
    parser.add_argument("--max-mib", type=int, default=0, help="the keyspace's max_bytes")
    parser.add_argument("--max-age", default="30d", help="the keyspace's max_age, with --max-mib")
    parser.add_argument("--idle-seconds", type=int, default=60)
    options, flags = parser.parse_known_args()
    with Folder() as folder, Node(folder / "data", "--memory", f"{MEMORY_MIB}M", "--peer-port", 0, *flags) as node:
        measure(Scene(node, folder / "data", options), options.rows, options.idle_seconds)


if __name__ == "__main__":
    main()
