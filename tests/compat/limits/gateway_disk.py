"""A node with default settings on a small file system of its own, and sensors that write to it."""

import contextlib
import os
import random
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "kill9"))
from node import BINARY, Node
from wire import EXECUTE, PREPARE, RESULT, Client, envelope, long_string, options

MIB = 1 << 20
IN_FLIGHT = 64
PATIENCE_SECONDS = 90


class CannotMount(Exception):
    """This machine does not allow mounting a tmpfs."""


class DefaultNode(Node):
    binary = BINARY

    def command(self, shards: int) -> list[str]:
        return [self.binary, "serve", "--data", self.directory, "--cql-port", str(self.port),
                "--http-port", str(self.http_port), "--shards", str(shards)]


@contextlib.contextmanager
def node_on_disk(directory: str, mebibytes: int) -> Iterator[DefaultNode]:
    """The node is not started yet. Its log is outside the small disk."""
    place = os.path.join(directory, "disk")
    os.mkdir(place)
    mount = ["mount", "-t", "tmpfs", "-o", f"size={mebibytes}m", "none", place]
    if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
        raise CannotMount
    node = DefaultNode(os.path.join(place, "data"))
    node.log = os.path.join(directory, "node.log")
    try:
        yield node
    finally:
        if node.process and node.alive():
            node.kill()
        subprocess.run(["umount", place], check=False)


def bytes_in(folder: str) -> int:
    return sum(os.path.getsize(os.path.join(place, name)) for place, _, names in os.walk(folder) for name in names)


class Readings:
    """Reading n is row n of sensor n % sensors, with a value that does not compress."""

    def __init__(self, node: Node, sensors: int, size: int, table_options: str = "") -> None:
        self.node, self.sensors, self.size = node, sensors, size
        self.next = 0
        self.live: set[int] = set()
        self.rejected: set[int] = set()  # a rejected write may have been stored
        self.run("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        self.run(f"CREATE TABLE plant.readings (sensor int, n int, v blob, PRIMARY KEY (sensor, n)) {table_options}")

    def run(self, statement: str) -> None:
        with Client(self.node.port) as client:
            client.must(statement)

    def value(self, n: int) -> bytes:
        return random.Random(n).randbytes(self.size)

    def write(self, total_bytes: int) -> str | None:
        """Returns the first error."""
        with Client(self.node.port) as client:
            prepared = client.ask(PREPARE, long_string("INSERT INTO plant.readings (sensor, n, v) VALUES (?, ?, ?)")).prepared_id()
            head = struct.pack(">H", len(prepared)) + prepared
            for _ in range(0, total_bytes, IN_FLIGHT * self.size):
                first, self.next = self.next, self.next + IN_FLIGHT
                rows = ([struct.pack(">i", n % self.sensors), struct.pack(">i", n), self.value(n)] for n in range(first, self.next))
                client.send(b"".join(envelope(EXECUTE, head + options(row), stream=i) for i, row in enumerate(rows)))
                error = None
                for _ in range(IN_FLIGHT):
                    answer = client.answer()
                    (self.live if answer.opcode == RESULT else self.rejected).add(first + answer.stream)
                    error = answer.text or error
                if error:
                    return error
        return None

    def write_within(self, total_bytes: int, seconds: float) -> str | None:
        """Retries until `total_bytes` in a row are accepted. Returns the last error."""
        deadline = time.monotonic() + seconds
        while (error := self.write(total_bytes)) and time.monotonic() < deadline:
            time.sleep(0.25)
        return error

    def fill(self) -> str:
        """Writes until the node has rejected every write for a few seconds. Returns the error."""
        while True:
            assert self.write(1024 * MIB), "the disk did not fill"
            if error := self.write_within(1, seconds=3):
                return error

    def forget(self, is_gone: Callable[[int], bool]) -> None:
        self.live = {n for n in self.live if not is_gone(n)}
        self.rejected = {n for n in self.rejected if not is_gone(n)}

    def delete_oldest(self, share: float) -> None:
        end = sorted(self.live)[int(len(self.live) * share)]
        for sensor in range(self.sensors):
            self.run(f"DELETE FROM plant.readings WHERE sensor = {sensor} AND n < {end}")
        self.forget(lambda n: n < end)

    def check(self) -> None:
        """Every acknowledged row that was not deleted is there, unchanged, and no deleted row is."""
        found = set()
        with Client(self.node.port, timeout=60) as client:
            for sensor in range(self.sensors):
                last, has_more = -1, True
                while has_more:
                    answer = client.must(f"SELECT n, v FROM plant.readings WHERE sensor = {sensor} AND n > {last}", page_size=500)
                    count, has_more = answer.rows()
                    rows = answer.body[len(answer.body) - count * (12 + self.size):]
                    for _, last, _, value in struct.iter_unpack(f">iii{self.size}s", rows):
                        assert value == self.value(last), f"row {last} has changed"
                        found.add(last)
        assert not self.live - found, f"{len(self.live - found)} acknowledged rows are missing"
        assert not found - self.live - self.rejected, f"{len(found - self.live - self.rejected)} deleted rows are back"

    def check_writes_resume(self) -> None:
        error = self.write_within(MIB, PATIENCE_SECONDS)
        assert not error, f"writes are still rejected: {error}"
        self.check()
