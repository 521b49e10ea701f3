"""A load of large values on a ring whose caches and memtables are already full of small rows, and the memory that the nodes need for it.

Every read checks that it got a whole value that some client wrote. A request that the ring is too busy for is repeated, and counted."""

import collections
import random
import time
from concurrent.futures import ThreadPoolExecutor

from cassandra import ConsistencyLevel, OperationTimedOut, ReadTimeout, Unavailable, WriteTimeout
from cassandra.cluster import NoHostAvailable
from cassandra.concurrent import execute_concurrent_with_args
from cassandra.policies import FallthroughRetryPolicy
from cassandra.protocol import OverloadedErrorMessage
from members import replicated
from peak_memory import budget_peak_kib

KEYS, PATIENCE_SECONDS, SMALL_BYTES, SMALL_PER_PARTITION = 4, 180, 4000, 10
BUSY = (OverloadedErrorMessage, ReadTimeout, WriteTimeout, OperationTimedOut, Unavailable, NoHostAvailable)
KINDS = ("write", "read", "conditional", "serial", "scan")


def peak_kib(member):
    return budget_peak_kib(member.process.pid)


def largest_value(memory_mib):
    """Just below the limit of one write."""
    return 1400 << 10 if memory_mib == 32 else min(16 << 20, (memory_mib << 20) // 16) - 1024


class LargeValues:
    def __init__(self, ring, value_bytes):
        self.session = ring.connect(compression=False, protocol_version=4, retry_policy=FallthroughRetryPolicy())
        self.session.execute(replicated("files", len(ring.members)))
        self.session.execute("CREATE TABLE files.parts (id int PRIMARY KEY, v blob)")
        self.session.execute("CREATE TABLE files.notes (id int, n int, v blob, PRIMARY KEY (id, n))")
        numbers = random.Random(1)
        # One value does not compress, one compresses by half, and one almost completely.
        half = b"".join(numbers.randbytes(512) + bytes(512) for _ in range(value_bytes // 1024 + 1))
        self.values = [numbers.randbytes(value_bytes), half[:value_bytes], b"x" * value_bytes]
        self.repeated = collections.Counter()
        prepare = self.session.prepare
        self.statements = {"write": prepare("INSERT INTO files.parts (v, id) VALUES (?, ?)"),
                           "conditional": prepare("UPDATE files.parts SET v = ? WHERE id = ? IF EXISTS"),
                           "read": prepare("SELECT v FROM files.parts WHERE id = ?"),
                           "serial": prepare("SELECT v FROM files.parts WHERE id = ?"),
                           "scan": prepare("SELECT v FROM files.parts")}
        self.statements["serial"].consistency_level = ConsistencyLevel.SERIAL

    def fill_memory(self, memory_mib):
        """Writes a quarter of the budget in small rows, and reads them twice so that the cache keeps them."""
        partitions = (memory_mib << 20) // 4 // SMALL_BYTES // SMALL_PER_PARTITION
        value = random.Random(2).randbytes(SMALL_BYTES)
        insert = self.session.prepare("INSERT INTO files.notes (id, n, v) VALUES (?, ?, ?)")
        rows = [(key, n, value) for key in range(partitions) for n in range(SMALL_PER_PARTITION)]
        execute_concurrent_with_args(self.session, insert, rows, concurrency=32)
        count = self.session.prepare("SELECT count(*) FROM files.notes WHERE id = ?")
        count.consistency_level = ConsistencyLevel.ALL
        execute_concurrent_with_args(self.session, count, [(key,) for key in range(partitions) for _ in range(3)], concurrency=8)
        for key in range(KEYS):
            self.request("write", key, self.values[0])

    def request(self, kind, key, value):
        arguments = {"write": [value, key], "conditional": [value, key], "scan": []}.get(kind, [key])
        end = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < end:
            try:
                rows = list(self.session.execute(self.statements[kind], arguments, timeout=120))
            except BUSY as error:
                if "ConnectionBusy" not in str(error):      # the driver's own buffer is full
                    self.repeated[f"{kind}: {str(error)[:200]}"] += 1
                time.sleep(0.1)
                continue
            if kind == "conditional":
                assert rows[0].applied
            elif kind != "write":
                assert len(rows) == (KEYS if kind == "scan" else 1) and all(row.v in self.values for row in rows), f"a {kind} got wrong rows"
            return
        raise AssertionError(f"a {kind} failed for {PATIENCE_SECONDS} s: {self.repeated}")

    def run(self, kinds, clients, requests):
        numbers = random.Random(3)
        work = [(numbers.choice(kinds), numbers.randrange(KEYS), numbers.choice(self.values)) for _ in range(requests)]
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(lambda each: self.request(*each), work))
