"""One partition of 12 GB on two nodes with 256 MiB each. A value has 4,000 bytes, of which 1,500 are random, so its file exceeds 4 GiB.

build    writes the partition to one replica: the even rows, the odd ones, some overwrites and a deleted range
compact  merges it into one file
repair   adds a second replica by repair, and repairs again when both are equal
backup   backs up both nodes to a directory, and verifies the backup
restore  deletes the nodes, and restores the backup into a new ring
clean    deletes the files

Each step needs the one before. After compact, repair and restore, every byte of every replica is compared through CQL."""

import argparse
import contextlib
import itertools
import json
import random
import shutil
import struct
from collections.abc import Iterable, Iterator

from largest import CACHE, REPLICATION, Server, Statement, empty_directory, stage, wait_until

PLACE = CACHE / "largest_partition"
NODES = [Server(PLACE / f"node{number}", f"127.88.3.{number}") for number in (1, 2)]
VALUE_BYTES, RANDOM_BYTES = 4000, 1500
NOISE = random.Random(1).randbytes(16 << 20)
OVERWRITE_EVERY = 1000
DELETED = range(100, 200)
WRITES_IN_FLIGHT, ROWS_PER_READ = 256, 200
INT = struct.Struct(">i")


def value(row: int, *, is_overwritten: bool) -> bytes:
    start = (2 * row + is_overwritten) * 7919 % (len(NOISE) - RANDOM_BYTES)
    return NOISE[start:start + RANDOM_BYTES].ljust(VALUE_BYTES, b"\0")


@contextlib.contextmanager
def ring() -> Iterator[None]:
    first, second = NODES
    with first.running():
        flags = [] if second.data.exists() else ["--join", first.address, "--token", first.ask("invite").strip()]
        with second.running(*flags):
            wait_until("both nodes are up", lambda: all(states(node) == ["up", "up"] for node in NODES))
            yield


def states(node: Server) -> list[str]:
    return [member["state"] for member in json.loads(node.ask("ring", "--json"))["nodes"]]


def owner() -> Server:
    """The node that has the only replica."""
    return next(node for node in NODES if node.files())


def write(node: Server, rows: Iterable[int], *, overwrites: bool) -> None:
    insert = Statement(node.address, "INSERT INTO bench.wide (k, c, v) VALUES (1, ?, ?)")
    free = list(range(WRITES_IN_FLIGHT))
    for row in rows:
        insert.send(free.pop() if free else insert.receive()[0], INT.pack(row), value(row, is_overwritten=overwrites))
    for _ in range(WRITES_IN_FLIGHT - len(free)):
        insert.receive()


def compare(node: Server) -> None:
    """The node runs alone, so the other replica cannot answer for it."""
    count = int((PLACE / "rows").read_text())
    with node.running(), stage(f"  compared {count - len(DELETED):,} rows of {node.data.name}"):
        select = Statement(node.address, "SELECT c, v FROM bench.wide WHERE k = 1 AND c >= ? AND c < ?")
        for first in range(0, count + ROWS_PER_READ, ROWS_PER_READ):
            select.send(0, INT.pack(first), INT.pack(first + ROWS_PER_READ))
            rows = [struct.pack(">iii", 4, row, VALUE_BYTES) + value(row, is_overwritten=row % OVERWRITE_EVERY == 0)
                    for row in range(first, min(first + ROWS_PER_READ, count)) if row not in DELETED]
            # The type of the last column precedes the number of rows.
            assert select.receive()[1].endswith(b"".join([b"\3", INT.pack(len(rows)), *rows])), f"the rows from {first} differ"


def build(count: int) -> None:
    empty_directory(PLACE)
    with ring():
        NODES[0].ask("cql", "-e", f"CREATE {REPLICATION % 1}; CREATE TABLE bench.wide (k int, c int, v blob, PRIMARY KEY (k, c))")
        write(NODES[0], [0], overwrites=False)
        for node in NODES:
            node.ask("flush", "bench")
        write(owner(), itertools.chain(range(0, count, 2), range(1, count, 2)), overwrites=False)
        write(owner(), range(0, count, OVERWRITE_EVERY), overwrites=True)
        owner().ask("cql", "-e", f"DELETE FROM bench.wide WHERE k = 1 AND c >= {DELETED.start} AND c < {DELETED.stop}")
        owner().ask("flush", "bench")
    (PLACE / "rows").write_text(str(count))


def compact() -> None:
    node = owner()
    with ring(), stage(f"  merged {len(node.files())} files"):
        node.ask("compact", "bench.wide")
    [file] = node.files()
    print(f"  the file has {file.stat().st_size / 1e9:.3f} GB")
    compare(node)


def repair() -> None:
    node = owner()
    with ring():
        with stage("  repaired an empty replica"):
            node.ask("cql", "-e", f"ALTER {REPLICATION % 2}")
            for each in NODES:  # both also begin a repair by themselves
                each.ask("repair", "bench.wide")
        with stage("  repaired equal replicas"):
            [report] = json.loads(node.ask("repair", "bench.wide", "--json"))["done"]
        assert report["differed"] == report["writes"] == 0, report
    for each in NODES:
        compare(each)


def backup() -> None:
    empty_directory(PLACE / "backup")
    with ring():
        with stage("  wrote the backup"):
            NODES[0].ask("backup", "now", "--name", "wide", "--to", PLACE / "backup")
        with stage("  verified the backup"):
            NODES[0].ask("backup", "verify", "wide", "--from", PLACE / "backup")


def restore() -> None:
    assert (PLACE / "backup").exists(), "run the step backup first"
    for node in NODES:
        shutil.rmtree(node.data, ignore_errors=True)
    with ring(), stage("  restored the backup"):
        NODES[0].ask("restore", "wide", "--from", PLACE / "backup")
    for node in NODES:
        compare(node)


def main() -> None:
    steps = {"compact": compact, "repair": repair, "backup": backup, "restore": restore}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="+", choices=("build", *steps, "clean"))
    parser.add_argument("--megabytes", type=int, default=12_000, help="of values to build")
    options = parser.parse_args()
    if options.megabytes < 1:
        parser.error("--megabytes must be at least 1")
    for step in options.steps:
        with stage(step):
            if step == "build":
                build(options.megabytes * 10**6 // VALUE_BYTES + len(DELETED))
            elif step == "clean":
                shutil.rmtree(PLACE)
            else:
                steps[step]()


if __name__ == "__main__":
    main()
