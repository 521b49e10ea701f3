"""Large values and the cap of --memory, on nodes of their own. Used by suite.py."""

import contextlib
import glob
import os
import struct
import subprocess
from concurrent.futures import ThreadPoolExecutor

from checks import refused
from faults import CREATE, Node
from node import BINARY
from wire import INVALID, OVERLOADED, QUERY, RESULT, Client, envelope, query

MEMORY_MIB, SHARDS, CLIENTS = 256, 13, 16
VALUE_BYTES = (16 << 20) - 1000
INSERT = "INSERT INTO faults.rows (id, v) VALUES (?, ?)"


def served(client, *statement):
    """As a driver does: again after Overloaded."""
    for _ in range(20):
        answer = client.run(*statement)
        if answer.opcode == RESULT:
            return answer
        refused(answer, OVERLOADED)
    raise AssertionError(f"never served: {answer.text}")


def with_many_shards(directory, rng):
    node = Node(os.path.join(directory, "data"), memory=f"{MEMORY_MIB}M")
    node.start(SHARDS)
    noise = rng.randbytes(VALUE_BYTES)

    def write_and_read(number):
        key = struct.pack(">i", number)
        with Client(node.port, timeout=120) as client:
            served(client, INSERT, [key, key + noise])
            for page_size in (None, 100):
                assert served(client, "SELECT v FROM faults.rows WHERE id = ?", [key], page_size).body.endswith(key + noise)

    try:
        with Client(node.port, timeout=120) as client:
            for text in CREATE:
                client.must(text)
            refused(client.run(INSERT, [b"\0\0\0\0", noise + bytes(2000)]), INVALID)
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(write_and_read, range(CLIENTS)))
        with Client(node.port, timeout=120) as client:  # a scan stands before a row of each file and shard
            assert served(client, "SELECT v FROM faults.rows", None, 100).body.endswith(noise)
            assert served(client, "SELECT count(*) FROM faults.rows").body.endswith(struct.pack(">q", CLIENTS))
        peak_kib = node.peak_kib()
        assert peak_kib <= MEMORY_MIB << 10, f"the node's memory peaked at {peak_kib} KiB"
    finally:
        node.kill()


def among_small_rows(directory, rng):
    """The mean row of each file is small, and tells nothing of what a read or a merge holds."""
    memory_mib, large_rows, small_rows_each = 64, 200, 150
    node = Node(os.path.join(directory, "data"), memory=f"{memory_mib}M")
    node.start(1)
    noise = rng.randbytes(1_000_000)
    keys = [struct.pack(">i", -number) for number in range(1, large_rows + 1)]

    def read(key):
        with Client(node.port, timeout=120) as client:
            assert served(client, "SELECT v FROM faults.rows WHERE id = ?", [key], 100).body.endswith(key + noise)

    try:
        with Client(node.port, timeout=120) as client:
            for text in CREATE:
                client.must(text)
            for number, key in enumerate(keys):
                served(client, INSERT, [key, key + noise])
                small = range(number * small_rows_each, (number + 1) * small_rows_each)
                client.send(b"".join(envelope(QUERY, query(INSERT, [struct.pack(">i", i), b"x"])) for i in small))
                assert all(client.answer().opcode == RESULT for _ in small)
        for path in glob.glob(os.path.join(directory, "data", "sstables", "*", "*.sst")):
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:  # reads wait for the disk, and so all are under way at once
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        with ThreadPoolExecutor(large_rows) as pool:
            list(pool.map(read, keys))
        peak_kib = node.peak_kib()
        assert peak_kib <= memory_mib << 10, f"the node's memory peaked at {peak_kib} KiB"
    finally:
        node.kill()


def grown_row(directory, rng):
    memory_mib, writers, writes_each = 64, 4, 30
    node = Node(os.path.join(directory, "data"), memory=f"{memory_mib}M")
    node.start(2)
    noise = rng.randbytes(500_000)

    def add(writer):
        """Returns the keys of the elements that were taken."""
        taken = []
        with Client(node.port, timeout=120) as client:
            for key in range(writer * writes_each, (writer + 1) * writes_each):
                answer = client.run("UPDATE faults.maps SET m[?] = ? WHERE id = 0", [struct.pack(">i", key), noise])
                if answer.opcode == RESULT:
                    taken.append(key)
                elif answer.code != OVERLOADED:
                    refused(answer, INVALID)
                    assert "but the limit is" in answer.text, answer.text
        return taken

    try:
        with Client(node.port, timeout=120) as client:
            for text in (*CREATE, "CREATE TABLE faults.maps (id int PRIMARY KEY, m map<int, blob>)"):
                client.must(text)
        with ThreadPoolExecutor(writers) as pool:
            taken = [key for keys in pool.map(add, range(writers)) for key in keys]
        assert 11 <= len(taken) <= 11 + writers, f"{len(taken)} elements were taken"
        subprocess.run([BINARY, "compact", "--http-port", str(node.http_port)], check=True, capture_output=True)
        with Client(node.port, timeout=120) as client:
            for key in taken:
                assert served(client, "SELECT m[?] FROM faults.maps WHERE id = 0", [struct.pack(">i", key)]).body.endswith(noise)
        peak_kib = node.peak_kib()
        assert peak_kib <= memory_mib << 10, f"the node's memory peaked at {peak_kib} KiB"
    finally:
        node.kill()
