"""A data set of a billion keys in 256 MiB. Keys are the integers from 0, and each value is one byte: the key modulo 97.
With --value-bytes, each value is that many random bytes instead, and the input files are deleted as the build reads them.

build    writes a CSV file and builds the set within the same memory
load     loads the set into a node, and deletes each source file once the node has it
measure  reads uniformly random keys in an open loop from a cold cache, in a cgroup that counts the page cache, and checks every value;
         it can be repeated, and exits with 1 if the 95th percentile misses its goal
clean    deletes the files"""

import argparse
import functools
import json
import os
import pathlib
import random
import select
import shutil
import struct
import sys
import time

from cage import Cage
from largest import CACHE, MEMORY_MIB, REPLICATION, Server, Statement, empty_directory, stage, start_command

PLACE = CACHE / "largest_set"
NODE = Server(PLACE / "node", "127.88.2.1")
TABLE = "CREATE TABLE bench.kv (k int PRIMARY KEY, v %s)"
SELECT = "SELECT k, v FROM bench.kv WHERE k = ?"
MODULUS = 97
KEYS_AT_ONCE = 10_000
IN_FLIGHT_MAX = 1000
GOAL_MS = 5
NOISE_BYTES = 32 << 20
INPUT_FILES = 40


@functools.cache
def noise() -> bytes:
    return random.Random(1).randbytes(NOISE_BYTES)


def random_value(key: int, size: int) -> bytes:
    """Far more noise than any compressor's window, so that the values of neighbouring rows have nothing in common."""
    start = key * 2_654_435_761 % (NOISE_BYTES - size)
    return noise()[start:start + size]


def write_random_input(keys: int, value_bytes: int) -> None:
    (PLACE / "kv.csv").mkdir()
    for part in range(INPUT_FILES):
        with (PLACE / f"kv.csv/{part:02}.csv").open("w", buffering=1 << 20) as file:
            file.write("k,v\n")
            file.writelines(f"{key},0x{random_value(key, value_bytes).hex()}\n" for key in range(part, keys, INPUT_FILES))


def delete_input_as_read(pid: int) -> None:
    """The build reads the files in order, and the space of those that it has read is needed for the set."""
    while not os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
        if any(PLACE.glob("set/*/*.run")):  # before that, it only looks at the beginning of each file
            open_files = [os.path.realpath(link) for link in pathlib.Path(f"/proc/{pid}/fd").glob("*")]
            current = min((name for name in open_files if name.endswith(".csv")), default="")
            for path in PLACE.glob("kv.csv/*"):
                if str(path) < current:
                    path.unlink()
        time.sleep(0.1)


def shape() -> tuple[int, int]:
    keys, value_bytes = map(int, (PLACE / "keys").read_text().split())
    return keys, value_bytes


def write_input(keys: int) -> None:
    """A block of lines differs from one of 97 patterns only in its keys' leading digits."""
    patterns = [b"".join(b"@%04d,%d\n" % (low, (first + low) % MODULUS) for low in range(KEYS_AT_ONCE)) for first in range(MODULUS)]
    with (PLACE / "kv.csv").open("wb") as file:
        file.write(b"k,v\n")
        for high in range(keys // KEYS_AT_ONCE):
            file.write(patterns[high * KEYS_AT_ONCE % MODULUS].replace(b"@", b"%d" % high))


def build(keys: int, value_bytes: int) -> None:
    empty_directory(PLACE)
    (PLACE / "kv.cql").write_text(TABLE % ("blob" if value_bytes else "tinyint"))
    if value_bytes:
        write_random_input(keys, value_bytes)
    else:
        write_input(keys)
    with start_command("dataset", "build", "bench.kv", "--schema", PLACE / "kv.cql", "--from", PLACE / "kv.csv", "--out", PLACE / "set",
                       "--memory", f"{MEMORY_MIB}M", "--json") as process:
        if value_bytes:
            delete_input_as_read(process.pid)
        # The build has the file open once it has spilled rows, and the file's space is needed for the set.
        while not any(PLACE.glob("set/*/*.run")) and not os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
            time.sleep(0.1)
        if not value_bytes:
            (PLACE / "kv.csv").unlink()
        _, status, used = os.wait4(process.pid, 0)
        shutil.rmtree(PLACE / "kv.csv", ignore_errors=True)
        assert status == 0, "the build failed"
        made = json.loads(process.communicate()[0])
    print(f"  {made['rows']:,} keys in {made['files']} files, {made['bytes'] / 1e9:.3f} GB; {used.ru_utime + used.ru_stime:.0f} CPU-seconds, "
          f"peak memory {used.ru_maxrss >> 10} MiB, {used.ru_oublock * 512 / 1e9:.3f} GB written")
    assert made["rows"] == keys
    assert used.ru_maxrss <= MEMORY_MIB << 10
    (PLACE / "keys").write_text(f"{keys} {value_bytes}")


def load() -> None:
    assert (PLACE / "set").exists(), "run the step build first"
    sources = [PLACE / "set" / file["name"] for file in json.loads((PLACE / "set/manifest.json").read_text())["files"]]
    with NODE.running():
        NODE.ask("cql", "-e", f"CREATE {REPLICATION % 1}; {(PLACE / 'kv.cql').read_text()}".replace(" bench", " IF NOT EXISTS bench"))
        with start_command("dataset", "load", "bench.kv", PLACE / "set", "--switch", "--host", NODE.address, "--json") as process:
            while process.poll() is None:  # the node fetches the files in order, and may not have committed its last one
                for source in sources[:max(0, len(NODE.files()) - 1)]:
                    source.unlink(missing_ok=True)
                time.sleep(0.2)
        assert process.returncode == 0, "the load failed: run this step again to continue it"
    shutil.rmtree(PLACE / "set")


def expected(key: int, keys: int, value_bytes: int) -> bytes:
    """The end of a response: the type of the last column, the number of rows, and the row."""
    kind, value = (b"\x03", random_value(key, value_bytes)) if value_bytes else (b"\x14", bytes([key % MODULUS]))
    return kind + (struct.pack(">iiii", 1, 4, key, len(value)) + value if 0 <= key < keys else bytes(4))


def read_at_rate(statement: Statement, keys: int, value_bytes: int, rate: int, count: int) -> list[float]:
    """Sorted latencies in milliseconds, each from the time when its request was due."""
    latencies: list[float] = []
    waiting: dict[int, tuple[int, float]] = {}
    free, began = list(range(IN_FLIGHT_MAX)), time.monotonic()
    while len(latencies) < count:
        sent = len(latencies) + len(waiting)
        due = began + sent / rate
        if sent == count or not free or select.select([statement.client.socket], [], [], max(0, due - time.monotonic()))[0]:
            stream, body = statement.receive()
            key, due = waiting.pop(stream)
            latencies.append((time.monotonic() - due) * 1000)
            assert body.endswith(expected(key, keys, value_bytes)), f"the key {key} has the wrong row"
            free.append(stream)
        else:
            stream, key = free.pop(), random.randrange(keys)
            waiting[stream] = key, due
            statement.send(stream, struct.pack(">i", key))
    return sorted(latencies)


def measure(rate: int, seconds: int) -> None:
    keys, value_bytes = shape()
    noise()  # before the clock runs
    os.sync()
    for path in NODE.files():
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    cage, worst_ms = Cage(MEMORY_MIB << 20), 0.0
    if not cage.made:
        print(f"  the page cache is not limited, because no cgroup could be created: {cage.why}")
    try:
        with NODE.running(prepare=cage.join):
            statement = Statement(NODE.address, SELECT)
            for name in ("from a cold cache", "after that"):
                before = NODE.counter("io", "read_bytes")
                times = read_at_rate(statement, keys, value_bytes, rate, rate * seconds)
                p50, p95, p99 = (times[len(times) * percent // 100] for percent in (50, 95, 99))
                print(f"  {name}: {len(times):,} correct reads of {keys:,} keys, p50 {p50:.2f} ms, p95 {p95:.2f} ms, p99 {p99:.2f} ms, "
                      f"{(NODE.counter('io', 'read_bytes') - before) // len(times):,} bytes from the disk for each", flush=True)
                worst_ms = max(worst_ms, p95)
            for key in (-1, 0, keys - 1, keys):
                statement.send(0, struct.pack(">i", key))
                assert statement.receive()[1].endswith(expected(key, keys, value_bytes)), f"the key {key} has the wrong row"
    finally:
        cage.remove()
    if worst_ms >= GOAL_MS:
        sys.exit(f"the 95th percentile is not under {GOAL_MS} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="+", choices=("build", "load", "measure", "clean"))
    parser.add_argument("--millions", type=int, default=1000, help="of keys to build")
    parser.add_argument("--value-bytes", type=int, default=0, help="of random values to build, such as 2000")
    parser.add_argument("--rate", type=int, default=1000, help="reads per second")
    parser.add_argument("--seconds", type=int, default=30, help="of each of the two measurements")
    options = parser.parse_args()
    if min(options.millions, options.rate, options.seconds) < 1 or options.millions * 10**6 >= 2**31:
        parser.error("each number must be at least 1, and --millions at most 2147")
    for step in options.steps:
        with stage(step):
            if step == "build":
                build(options.millions * 10**6, options.value_bytes)
            elif step == "load":
                load()
            elif step == "measure":
                measure(options.rate, options.seconds)
            else:
                shutil.rmtree(PLACE)


if __name__ == "__main__":
    main()
