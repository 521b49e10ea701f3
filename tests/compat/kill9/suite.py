"""kill -9 at random moments under load. After every restart the tables are held to the writers' ledgers (../ledgers.py)."""

import logging
import os
import random
import shutil
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from cassandra.cluster import Cluster, ExecutionProfile, EXEC_PROFILE_DEFAULT
from cassandra.policies import FallthroughRetryPolicy
from ledgers import KEYSPACE, Batches, Conditions, Counters, Registers, Rows, Writer, create
from node import Node

CYCLES = int(os.environ.get("RINGLET_KILL_CYCLES", "30"))      # that end by SIGKILL; those with SIGTERM come on top
SHARDS = [int(n) for n in os.environ.get("RINGLET_KILL_SHARDS", "1 2").split()]
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
logging.getLogger("cassandra").setLevel(logging.CRITICAL)


class Schema(Writer):
    """CREATE, ALTER, TRUNCATE and DROP; each table carries one row that its truncation takes away."""

    def __init__(self, name, rng):
        super().__init__(name, rng)
        self.tables = {}              # name -> (extra columns, has its row)
        self.open = None              # name -> what it may be instead (None: not there)

    def prepare(self, session):
        pass

    def window(self):
        time.sleep(self.rng.random() * 0.1)
        name = f"t{self.rng.randrange(8)}"
        before, dice = self.tables.get(name), self.rng.random()
        table = f"{KEYSPACE}.{name}"
        if before is None:
            statement, after = f"CREATE TABLE {table} (id int PRIMARY KEY, v text)", (0, False)
        elif dice < 0.3:
            statement, after = f"ALTER TABLE {table} ADD x{before[0]} int", (before[0] + 1, before[1])
        elif dice < 0.6:
            statement, after = f"INSERT INTO {table} (id, v) VALUES (1, 'here')", (before[0], True)
        elif dice < 0.8:
            statement, after = f"TRUNCATE {table}", (before[0], False)
        else:
            statement, after = f"DROP TABLE {table}", None
        return [(self.session.execute_async(statement), lambda _: self.set(name, after), lambda: setattr(self, "open", (name, after)))]

    def set(self, name, state):
        self.tables.pop(name, None)
        if state is not None:
            self.tables[name] = state

    def check(self, session):
        found = {}
        for row in session.execute(f"SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = '{KEYSPACE}'"):
            if row.table_name.startswith("t"):
                found.setdefault(row.table_name, set()).add(row.column_name)
        found = {name: (len(columns) - 2, bool(session.execute(f"SELECT * FROM {KEYSPACE}.{name}").all()))
                 for name, columns in found.items()}
        other = dict(self.tables)
        if self.open:
            other.pop(self.open[0], None)
            if self.open[1] is not None:
                other[self.open[0]] = self.open[1]
        if found != self.tables and found != other:
            raise AssertionError(f"tables are {found}, acknowledged {self.tables}, unanswered {self.open}")
        self.tables, self.open = found, None


def check_order(key, driver, nobody):
    """Whoever writes last wins, right after a start too: a condition, the driver's own time of day, and no time at all."""
    def expect(value, session, statement):
        session.execute(statement)
        found = driver.execute(f"SELECT v FROM {KEYSPACE}.last WHERE id = {key}").one()
        if (found and found.v) != value:
            raise AssertionError(f"{statement} was acknowledged, and {found} is there")
    for session in (driver, nobody):
        expect("a", session, f"INSERT INTO {KEYSPACE}.last (id, v) VALUES ({key}, 'a') IF NOT EXISTS")
        expect("b", driver, f"UPDATE {KEYSPACE}.last SET v = 'b' WHERE id = {key}")
        expect("c", nobody, f"UPDATE {KEYSPACE}.last SET v = 'c' WHERE id = {key}")
        expect(None, driver, f"DELETE FROM {KEYSPACE}.last WHERE id = {key}")


def connect(node, stamps):
    profile = ExecutionProfile(retry_policy=FallthroughRetryPolicy(), request_timeout=20)
    cluster = Cluster(["127.0.0.1"], port=node.port, protocol_version=5, schema_metadata_enabled=False, token_metadata_enabled=False,
                      execution_profiles={EXEC_PROFILE_DEFAULT: profile})
    session = cluster.connect()
    session.use_client_timestamp = stamps
    return cluster, session


def end(node, rng, threads, stopping):
    """The load goes on for a moment; then the node is killed, or, one time in eight, asked to end."""
    time.sleep(0.1 + rng.random() * 1.0)
    stopping.set()                    # from here on, errors are what we asked for
    gentle = rng.random() < 0.125
    if gentle:
        code, seconds = node.terminate()
        if code != 0:
            raise AssertionError(f"SIGTERM under load: exit code {code}, {node.last_words()}")
    else:
        node.kill()
    for thread in threads:
        thread.join()
    return gentle


def start_again(node, rng):
    """One time in six the start itself is killed first."""
    shards = rng.choice(SHARDS)
    if rng.random() < 1 / 6:
        node.launch(shards)
        time.sleep(rng.random() * 0.06)
        node.kill()
    node.start(rng.choice(SHARDS))


def cycle(node, rng, writers, registers):
    clusters = [connect(node, True), connect(node, False)]
    stopping = threading.Event()
    for writer in writers:
        writer.connect(clusters[0][1], clusters[1][1])
    threads = [threading.Thread(target=writer.run, args=(stopping,)) for writer in writers]
    for thread in threads:
        thread.start()
    gentle = end(node, rng, threads, stopping)
    for cluster, _ in clusters:
        cluster.shutdown()
    problems = [p for writer in writers for p in writer.problems]
    if problems:
        raise AssertionError("; ".join(problems[:3]))
    start_again(node, rng)
    (cluster, session), (other, stamped) = connect(node, True), connect(node, False)
    try:
        check_order(rng.randrange(10), session, stamped)
        for checked in (*writers, registers):
            checked.check(session)
    finally:
        cluster.shutdown()
        other.shutdown()
    return gentle


def main():
    print(f"seed {SEED} (RINGLET_SEED={SEED} makes the same choices again; the moments differ)", flush=True)
    rng = random.Random(SEED)
    directory = tempfile.mkdtemp(prefix="ringlet-kill9-", dir=os.environ.get("RINGLET_CACHE"))
    node = Node(os.path.join(directory, "data"))
    registers = Registers()

    def stream():
        return random.Random(rng.randrange(1 << 62))
    writers = [Rows("rows, client's stamps", stream(), 0, True), Rows("rows, node's stamps", stream(), 1, False),
               Batches("batches", stream()), Counters("counters", stream()), Schema("schema", stream()),
               *(Conditions(f"condition {i}", stream(), registers) for i in range(2))]
    began = time.monotonic()
    passed = failed = 0
    terms = 0
    try:
        node.start(2)
        cluster, session = connect(node, True)
        create(session)
        cluster.shutdown()
        while passed - terms < CYCLES:
            try:
                terms += cycle(node, rng, writers, registers)
                passed += 1
            except Exception as error:
                failed += 1
                print(f"FAIL  cycle {passed}: {error}", flush=True)
                break                  # the ledger is of no use any more
    finally:
        if node.process and node.alive():
            node.kill()
    acknowledged, unanswered = sum(w.acknowledged for w in writers), sum(w.unknown for w in writers)
    print(f"{passed} cycles ({terms} of them SIGTERM), {acknowledged} statements acknowledged, {unanswered} unanswered, "
          f"{time.monotonic() - began:.0f} s")
    if passed == 0 or acknowledged < 100 * passed:
        print("FAIL  that was no load")
        failed += 1
    if failed:
        print(f"the node's directory and log are kept in {directory}")
    else:
        shutil.rmtree(directory)
    print(f"{passed} passed, {failed} failed", flush=True)
    os._exit(1 if failed else 0)


main()
