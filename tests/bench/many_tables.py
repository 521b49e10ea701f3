"""What thousands of small tables cost a node of 64 MiB. Line protocol creates them as Home Assistant does, one for each entity.

Prints each step's wall time, CPU time and written bytes, and the node's peak memory and open files after it. It fails if a row is lost, if
memory exceeds the budget, or if a stop takes more than ten seconds. Unknown arguments go to `ringlet serve`.
"""

import argparse
import contextlib
import os
import pathlib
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
    def __init__(self, node: Node, tables: int) -> None:
        self.node, self.tables, self.rows, self.retries, self.peak_mib = node, tables, 0, 0, 0.0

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
              f"heap {self.figure('status', 'RssAnon') / 1024:5.1f} MiB, {len(os.listdir(f'/proc/{self.node.process.pid}/fd'))} open files",
              flush=True)

    def post(self, body: str) -> None:
        for _ in range(20):
            try:
                urllib.request.urlopen(f"http://127.0.0.1:{self.node.http_port}/write?db=home&precision=s", body.encode(), 60).close()
                return
            except urllib.error.HTTPError as error:
                assert error.code == 503, error.read()
                self.retries += 1
        raise AssertionError("the node stays overloaded")

    def write(self, rows: int) -> None:
        for _ in range(rows):
            self.rows += 1
            lines = [f'sensor.room_{i},domain=sensor,entity_id=room_{i} value={self.rows % 50}.5,state="on",friendly_name_str="Room {i}" '
                     f"{1_700_000_000 + self.rows}" for i in range(self.tables)]
            for first in range(0, self.tables, LINES_PER_REQUEST):
                self.post("\n".join(lines[first:first + LINES_PER_REQUEST]))

    def command(self, *words: str) -> None:
        with self.step("ringlet " + words[0]):
            done(ringlet(*words, "--http-port", self.node.http_port, timeout=600))

    def check_rows(self) -> None:
        names = done(self.node.cql("SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'home'", "--json")).rows()
        script = "".join(f'SELECT count(*) FROM home."{row["table_name"]}";\n' for row in names)
        counts = done(ringlet("cql", "127.0.0.1", self.node.port, "--json", stdin=script)).rows()
        assert [row["count"] for row in counts] == [self.rows] * self.tables


def measure(scene: Scene, rows: int, idle_seconds: int) -> None:
    node = scene.node
    with scene.step(f"create {scene.tables} tables"):
        scene.write(1)
    scene.command("flush")
    with scene.step(f"write {rows} rows to each"):
        scene.write(rows)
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
    with scene.step("idle"):
        time.sleep(idle_seconds)
    scene.write(1)
    began = time.monotonic()
    node.stop()
    stop_seconds = time.monotonic() - began
    print(f"SIGTERM took {stop_seconds:.1f} s; {scene.retries} requests were repeated after a 503")
    node.start()
    scene.check_rows()
    assert stop_seconds < 10 and scene.peak_mib <= MEMORY_MIB


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tables", type=int, default=2000)
    parser.add_argument("--rows", type=int, default=100)
    parser.add_argument("--idle-seconds", type=int, default=60)
    options, flags = parser.parse_known_args()
    with Folder() as folder, Node(folder / "data", "--memory", f"{MEMORY_MIB}M", "--peer-port", 0, *flags) as node:
        measure(Scene(node, options.tables), options.rows, options.idle_seconds)


if __name__ == "__main__":
    main()
