"""QUORUM, conditional and counter load through the Python driver with its default policies, and the check of what it was promised."""

import itertools
import threading

from answers import until
from cassandra import ConsistencyLevel, OperationTimedOut, Timeout
from cassandra.query import SimpleStatement
from members import replicated

WRITERS = 3
PAUSE_SECONDS = 0.01  # the nodes need the processor too


class MixedLoad:
    """Runs for the length of a `with` block. No plain request may fail; a conditional or counter request may time out, and nothing else."""

    def __init__(self, session):
        self.session, self.ending, self.keys = session, threading.Event(), itertools.count()
        self.written, self.failed = [], []
        self.swapped, self.counted = 0, 0  # acknowledged
        self.swaps_unknown, self.counts_unknown = 0, 0
        self.register = 0  # at least this much is known to be stored
        session.execute(replicated("load"))
        session.execute("CREATE TABLE load.rows (id int PRIMARY KEY, v text)")
        session.execute("CREATE TABLE load.register (id int PRIMARY KEY, v int)")
        session.execute("CREATE TABLE load.counts (id int PRIMARY KEY, n counter)")
        session.execute("INSERT INTO load.register (id, v) VALUES (0, 0) IF NOT EXISTS")
        self.insert = session.prepare("INSERT INTO load.rows (id, v) VALUES (?, ?)")
        self.select = session.prepare("SELECT v FROM load.rows WHERE id = ?")
        self.insert.is_idempotent = self.select.is_idempotent = True
        self.clients = [threading.Thread(target=self.repeat, args=(step,)) for step in [self.write] * WRITERS + [self.swap, self.count]]

    def __enter__(self):
        for client in self.clients:
            client.start()
        return self

    def __exit__(self, kind, *_):
        self.ending.set()
        for client in self.clients:
            client.join()
        if not kind:
            self.check()

    def repeat(self, step):
        while not self.ending.wait(PAUSE_SECONDS):
            try:
                step()
            except Exception as error:  # the driver has a class for each
                self.failed.append(f"{step.__name__}: {error!r}")

    def write(self):
        key = next(self.keys)
        self.session.execute(self.insert, (key, f"v{key}"))
        self.written.append(key)
        row = self.session.execute(self.select, (key,)).one()
        assert row and row.v == f"v{key}", f"row {key} was acknowledged, but the read returned {row}"

    def swap(self):
        expected = self.register
        try:
            result = self.session.execute("UPDATE load.register SET v = %s WHERE id = 0 IF v = %s", (expected + 1, expected))
        except (Timeout, OperationTimedOut):
            self.swaps_unknown += 1
            return
        if result.was_applied:
            self.swapped += 1
        else:  # an earlier attempt was applied after all
            assert result.one().v == expected + 1, f"the register held {expected}, and now holds {result.one().v}"
        self.register = expected + 1

    def count(self):
        try:
            self.session.execute("UPDATE load.counts SET n = n + 1 WHERE id = %s", (self.counted % 16,))
            self.counted += 1
        except (Timeout, OperationTimedOut):
            self.counts_unknown += 1

    def goes_on(self, when):
        """Every kind of request succeeds some more, and none has failed so far."""
        def progress():
            return len(self.written), self.swapped, self.counted
        before = progress()
        until(f"the load continues {when}", lambda: self.failed or all(now >= then + 20 for now, then in zip(progress(), before, strict=True)))
        assert not self.failed, f"{len(self.failed)} requests failed {when}: {self.failed[:3]}"

    def check(self):
        assert not self.failed, f"{len(self.failed)} requests failed: {self.failed[:3]}"
        missing = set(self.written) - {row.id for row in self.session.execute("SELECT id FROM load.rows")}
        assert not missing, f"{len(missing)} acknowledged rows are missing: {sorted(missing)[:5]}"
        serial = SimpleStatement("SELECT v FROM load.register WHERE id = 0", consistency_level=ConsistencyLevel.SERIAL)
        stored = self.session.execute(serial).one().v
        assert self.register <= stored <= self.register + min(self.swaps_unknown, 1), f"the register holds {stored}, not {self.register}"
        total = sum(row.n for row in self.session.execute("SELECT n FROM load.counts"))
        assert self.counted <= total <= self.counted + self.counts_unknown, (
            f"the counters sum to {total}; {self.counted} increments were acknowledged and {self.counts_unknown} timed out")

    def summary(self):
        return (f"{len(self.written)} rows written and read at QUORUM, {self.swapped} conditional writes ({self.swaps_unknown} timed out), "
                f"{self.counted} increments ({self.counts_unknown} timed out)")
