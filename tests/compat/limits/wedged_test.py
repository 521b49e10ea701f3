"""The previous release, RINGLET_PREVIOUS, fills a disk of 64 MB with its commit log. RINGLET_BINARY recovers every row from it."""

import contextlib
import os
import sys
import tempfile
import time

from gateway_disk import BINARY, MIB, PATIENCE_SECONDS, CannotMount, Readings, bytes_in, node_on_disk

ATTEMPTS = 10
SENTENCE = "a node whose disk the previous release filled with its commit log starts, keeps its rows and accepts writes"


def wait_until_shrunk(log: str) -> None:
    """The node already serves while it flushes the last replayed rows and removes their segments."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(FileNotFoundError):  # a segment was removed during the count
            if bytes_in(log) <= 16 * MIB:
                return
        time.sleep(0.25)
    raise AssertionError(f"the commit log still takes {bytes_in(log) // MIB} MiB")


def recovers(directory: str) -> bool:
    """False if the previous release happened to flush part of its log in time, so that there was nothing to recover from."""
    with node_on_disk(directory, 64) as node:
        log = os.path.join(node.directory, "commitlog")
        node.binary = os.environ["RINGLET_PREVIOUS"]
        node.start()
        readings = Readings(node, 20, 2000)
        readings.fill()
        node.kill()
        if bytes_in(log) < 48 * MIB:
            return False
        node.binary = BINARY
        node.start(seconds=120)
        readings.check()
        wait_until_shrunk(log)
        readings.delete_oldest(0.25)
        readings.check_writes_resume()
        node.kill()
        node.start()
        readings.check()
    return True


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="ringlet-wedged-") as directory:
        try:
            assert any(recovers(tempfile.mkdtemp(dir=directory)) for _ in range(ATTEMPTS)), "the previous release always flushed its log"
        except CannotMount:
            print(f"SKIPPED: this machine does not allow mounting a tmpfs: {SENTENCE}\n0 passed, 0 failed")
        except AssertionError as error:
            print(f"FAIL  {SENTENCE}\n      {error}\n0 passed, 1 failed")
            return 1
        else:
            print(f"ok    {SENTENCE}\n1 passed, 0 failed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
