"""A node with the default memory budget on a file system of 32 MB. Used by suite.py."""

import os
import subprocess

from faults import Rows, begin, until_refused, until_taken
from wire import Client

DISK_BYTES = 32 << 20
ROW_BYTES = 8000


def fill(rows):
    """Writes until the node has nothing more to free. Returns the error."""
    while True:
        error = until_refused(rows)
        try:
            until_taken(rows, seconds=3)
        except AssertionError:
            return error


def bytes_in(folder):
    return sum(entry.stat().st_size for entry in os.scandir(folder))


def resumes_after_delete(directory, rng):
    place = os.path.join(directory, "small")
    os.mkdir(place)
    mount = ["mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES}", "none", place]
    if subprocess.run(mount, capture_output=True, check=False).returncode != 0:
        return "SKIPPED: this machine does not allow mounting a tmpfs:"
    node = None
    try:
        node = begin(place, memory="256M")
        rows = Rows(node, ROW_BYTES)
        error = fill(rows)
        assert "is full" in error and "DELETE rows" in error, error
        assert len(rows.acknowledged) * ROW_BYTES > DISK_BYTES * 0.6, f"only {len(rows.acknowledged)} rows fit"
        assert bytes_in(os.path.join(node.directory, "commitlog")) < DISK_BYTES / 8
        with Client(node.port, timeout=30) as client:
            for row in range(0, rows.next, 3):
                client.must(f"DELETE FROM faults.rows WHERE id = {row}")
                rows.acknowledged.discard(row)
        until_taken(rows, seconds=60)
        rows.check()
        with Client(node.port, timeout=30) as client:
            assert client.must("SELECT v FROM faults.rows WHERE id = 3").rows()[0] == 0
        node.kill()
        node.start(1)
        rows.check()
    finally:
        if node and node.alive():
            node.kill()
        subprocess.run(["umount", place], check=False)
    return None
