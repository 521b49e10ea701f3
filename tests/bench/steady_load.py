"""The open loop of the Go driver (driver/steady.go), on the table bench.kv of a ring."""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from typing import Any

from members import Ring, replicated
from suite import done


def driver(ring: Ring, *words: object) -> list[str]:
    return [os.environ["RINGLET_DRIVER"], "-hosts", ",".join(member.address for member in ring.members), *map(str, words)]


def fill(ring: Ring, keys: int, value_bytes: int) -> None:
    done(ring.members[0].ask("cql", "-e", f"{replicated('bench')}; CREATE TABLE bench.kv (k text PRIMARY KEY, v blob)"))
    filled = json.loads(subprocess.check_output(driver(ring, "-op", "fill", "-level", "ALL", "-keys", keys, "-value-bytes", value_bytes)))
    assert filled["errors"] == 0, filled


@contextlib.contextmanager
def steady_load(ring: Ring, core: int, *words: object) -> Iterator[dict[str, Any]]:
    """The load runs during the block, and the dictionary has its figures afterwards."""
    seen: dict[str, Any] = {}
    with subprocess.Popen(["taskset", "-c", str(core), *driver(ring, *words)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout is not None
        assert process.stdout.readline() == "started\n", "the driver could not connect"
        try:
            yield seen
        finally:
            seen.update(json.loads(process.communicate()[0]))
