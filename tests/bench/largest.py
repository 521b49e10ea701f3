"""What the benchmarks of the largest sizes share: nodes with --memory 256M whose files outlive a step, and the report of each stage.

Files go below RINGLET_CACHE (build/bench). A node that exceeds its memory or does not stop cleanly fails the run."""

import contextlib
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

COMPAT = pathlib.Path(__file__).resolve().parents[1] / "compat"
sys.path[:0] = [str(COMPAT), str(COMPAT / "limits")]
import wire  # noqa: E402
from suite import BINARY, ROOT, done, ringlet  # noqa: E402

MEMORY_MIB = 256
CACHE = pathlib.Path(os.environ.get("RINGLET_CACHE", ROOT / "build/bench")).resolve()
COMMAND_SECONDS_MAX = 4 * 3600
WAIT_SECONDS_MAX = 300
WRITE_TIMEOUT = 0x1100
REPLICATION = "KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}"


def command(*words: object) -> str:
    return str(done(ringlet(*words, timeout=COMMAND_SECONDS_MAX)).out)


def start_command(*words: object) -> subprocess.Popen[bytes]:
    return subprocess.Popen([BINARY, *map(str, words)], stdout=subprocess.PIPE)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not holds():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.2)


def empty_directory(path: pathlib.Path) -> None:
    shutil.rmtree(path, ignore_errors=True)
    path.mkdir(parents=True)


@contextlib.contextmanager
def stage(name: str) -> Iterator[None]:
    began = time.monotonic()
    yield
    print(f"{name}: {time.monotonic() - began:.1f} s", flush=True)


class Statement:
    """A prepared statement at consistency ONE, on a connection of its own."""

    def __init__(self, address: str, text: str) -> None:
        self.client = wire.Client(9042, host=address)
        self.client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        answer = self.client.ask(wire.PREPARE, wire.long_string(text))
        assert answer.opcode == wire.RESULT, answer.text
        self.head = struct.pack(">H", len(answer.prepared_id())) + answer.prepared_id()
        self.sent: dict[int, bytes] = {}

    def send(self, stream: int, *values: bytes) -> None:
        self.sent[stream] = wire.envelope(wire.EXECUTE, self.head + wire.options(values), stream)
        self.client.send(self.sent[stream])

    def receive(self) -> tuple[int, bytes]:
        """The stream and the body of the next response, which must be a result. Requests that meet backpressure are sent again."""
        answer, deadline = self.client.answer(), time.monotonic() + WAIT_SECONDS_MAX
        while answer.code in (wire.OVERLOADED, WRITE_TIMEOUT) and time.monotonic() < deadline:
            print(f"  retrying: {answer.text}", flush=True)
            time.sleep(0.1)
            self.client.send(self.sent[answer.stream])
            answer = self.client.answer()
        assert answer.opcode == wire.RESULT, answer.text
        return answer.stream, answer.body


class Server:
    def __init__(self, data: pathlib.Path, address: str) -> None:
        self.data, self.address, self.pid = data, address, 0

    def ask(self, *words: object) -> str:
        return command(*words, "--host", self.address)

    def files(self) -> list[pathlib.Path]:
        return list(self.data.glob("sstables/*/*.sst"))

    def counter(self, file: str, name: str) -> int:
        return int(pathlib.Path(f"/proc/{self.pid}/{file}").read_text().split(f"{name}:")[1].split()[0])

    @contextlib.contextmanager
    def running(self, *flags: str, prepare: Callable[[], None] | None = None) -> Iterator[None]:
        log = self.data.with_suffix(".log")
        words = [BINARY, "serve", "--data", str(self.data), "--listen", self.address, "--memory", f"{MEMORY_MIB}M",
                 "--shards", "1", "--telemetry", "off", "--auto-snapshot-hours", "0", *flags]
        with log.open("ab") as output, subprocess.Popen(words, stdout=output, stderr=output, preexec_fn=prepare) as process:
            try:
                self.pid = process.pid
                wait_until("the node serves", lambda: process.poll() is not None or ringlet("ring", "--host", self.address).code == 0)
                assert process.poll() is None, f"the node did not start: see {log}"
                yield
                peak_mib = self.counter("status", "VmHWM") / 1024
                print(f"  peak memory of {self.data.name}: {peak_mib:.0f} of {MEMORY_MIB} MiB", flush=True)
                assert peak_mib <= MEMORY_MIB
                process.terminate()
                assert process.wait(60) == 0, f"the node did not stop cleanly: see {log}"
            finally:
                process.kill()
