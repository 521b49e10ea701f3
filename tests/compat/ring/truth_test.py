"""What a ring answers while machines, disks and cables fail: nothing acknowledged is lost, nothing refused is done, and what clients see has an order.
RINGLET_RING_SECONDS makes it go on with further rounds; RINGLET_SEED makes the same choices again, though the moments differ."""

import itertools
import os
import random
import threading
import time

import faults
import histories
import ledgers
import members
from cassandra import ConsistencyLevel, Unavailable
from cassandra.policies import FallthroughRetryPolicy
from cassandra.timestamps import MonotonicTimestampGenerator
from ledgers import KEYSPACE
from members import Ring, own_copy, replicated, rule, settled, until
from suite import Skip, done, test

SECONDS = float(os.environ.get("RINGLET_RING_SECONDS", "0"))       # 0: one round
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
TABLES = ("rows", "batch_left", "batch_right", "counters", "registers", "collections", "pages")
FAULTS = 5                       # of a round
SLOW_MICROS = 10_000_000         # a client's clock is behind by so much
BATCH_SECONDS = 60               # so long others may take to finish a logged batch whose coordinator has died


class Collections(ledgers.Writer):
    """Elements of sets, lists and maps come and go, each change through another node, under the keys that Counters counts at the same time."""

    ADD = {"s": ("s = s + ?", lambda e: {e}), "l": ("l = l + ?", lambda e: [e]), "m": ("m = m + ?", lambda e: {e: 1})}
    REMOVE = {"s": ("s = s - ?", lambda e: {e}), "l": ("l = l - ?", lambda e: [e]), "m": ("m = m - ?", lambda e: {e})}
    LIVE = 40                    # elements that are there, about

    def __init__(self, name, rng):
        super().__init__(name, rng)
        self.known, self.maybe = set(), set()       # (key, column, element)

    def prepare(self, session):
        def statements(changes):
            return {c: session.prepare(f"UPDATE {KEYSPACE}.collections SET {change} WHERE id = ?") for c, (change, _) in changes.items()}
        self.add, self.remove = statements(self.ADD), statements(self.REMOVE)

    def window(self):
        gone = self.rng.sample(sorted(self.known), min(6, max(0, len(self.known) - self.LIVE + 6)))
        return [self.leaves(at) for at in gone] + [self.comes() for _ in range(6)]

    def comes(self):
        at = (self.rng.randrange(ledgers.Counters.COUNTERS), self.rng.choice("slm"), f"{self.next_version():06}")
        key, column, element = at
        future = self.session.execute_async(self.add[column].bind((self.ADD[column][1](element), key)))
        return future, lambda _: self.known.add(at), lambda: self.maybe.add(at)

    def leaves(self, at):
        key, column, element = at

        def unknown():
            self.known.discard(at)
            self.maybe.add(at)
        future = self.session.execute_async(self.remove[column].bind((self.REMOVE[column][1](element), key)))
        return future, lambda _: self.known.discard(at), unknown

    def check(self, session):
        found = [(row.id, column, element) for row in session.execute(f"SELECT id, s, l, m FROM {KEYSPACE}.collections")
                 for column in "slm" for element in getattr(row, column) or ()]
        twice = sorted({at for at in found if found.count(at) > 1})
        assert not twice, f"elements are there twice: {twice[:5]}"
        lost, back = self.known - set(found), set(found) - self.known - self.maybe
        assert not lost, f"{len(lost)} acknowledged elements are missing: {sorted(lost)[:5]}"
        assert not back, f"{len(back)} elements are there, though their removal was acknowledged: {sorted(back)[:5]}"


class Pages(ledgers.Writer):
    """Reads a table that nobody changes, in small pages, whichever node each of them comes from."""

    ROWS = {(p, c) for p in range(20) for c in range(p % 12 + 1)}

    def prepare(self, session):
        self.scan = session.prepare(f"SELECT p, c FROM {KEYSPACE}.pages")

    @classmethod
    def fill(cls, session):
        write = session.prepare(f"INSERT INTO {KEYSPACE}.pages (p, c) VALUES (?, ?)")
        for future in [session.execute_async(write, at) for at in cls.ROWS]:
            future.result()

    def run(self, stopping):
        while not stopping.is_set():
            self.scan.fetch_size = self.rng.choice((3, 7, 50))
            found, state = [], None
            while not stopping.is_set():
                try:
                    page = self.session.execute(self.scan.bind(()), paging_state=state)
                except Exception:
                    self.unknown += 1
                    time.sleep(0.05)
                    continue                         # the same page again
                self.acknowledged += 1
                found += [tuple(row) for row in page.current_rows]
                state = page.paging_state
                if not state:
                    if sorted(found) != sorted(self.ROWS):
                        self.problems.append(f"{self.name}: pages of {self.scan.fetch_size} had {len(found)} rows instead of {len(self.ROWS)}")
                    break

    def check(self, session):
        pass                                         # each scan was


def create(session):
    ledgers.create(session, copies=3)
    session.execute(f"CREATE TABLE {KEYSPACE}.collections (id int PRIMARY KEY, s set<text>, l list<text>, m map<text, int>)")
    session.execute(f"CREATE TABLE {KEYSPACE}.pages (p int, c int, PRIMARY KEY (p, c))")
    Pages.fill(session)
    histories.create(session)


def same_everywhere(ring, session):
    for table in TABLES:
        copies = [own_copy(session, member, f"{KEYSPACE}.{table}") for member in ring.members]
        apart = set().union(*copies) - set(copies[0]).intersection(*copies[1:])
        assert not apart, f"replicas differ in {table}: {[(row[:200], [row in copy for copy in copies]) for row in sorted(apart)[:3]]}"


def break_things(ring, rng, choices):
    """One after the other, none twice, the load going on between them."""
    for fault in rng.sample(choices, min(FAULTS, len(choices))):
        began = time.monotonic()
        what = fault(ring, rng)
        ring.heal()
        print(f"  {what}; all well again after {time.monotonic() - began:.1f} s", flush=True)
        faults.pause(rng)


def one_round(ring, rng, choices):
    def dice():
        return random.Random(rng.randrange(1 << 62))
    # The driver would send a lost request to the next node, too, and so count twice, or be told that its own condition had not held.
    session, default = ring.connect(retry_policy=FallthroughRetryPolicy()), ring.connect()
    create(session)
    registers, history = ledgers.Registers(), histories.History(ring.path / "history")
    writers = [ledgers.Rows("rows", dice(), 0, True, 400), ledgers.Batches("batches", dice(), 300), ledgers.Counters("counters", dice()),
               Collections("collections", dice()), Pages("pages", dice()),
               *(ledgers.Conditions(f"condition {i}", dice(), registers) for i in range(2))]
    for writer in writers:
        writer.errors_are_expected = True
        writer.connect(session, session)
    clients = [*(histories.QuorumClient(i, dice(), history, default) for i in range(3)),
               *(histories.SerialClient(i, dice(), history, session) for i in range(3, 6))]
    stopping = threading.Event()
    threads = [threading.Thread(target=load.run, args=(stopping,)) for load in (*writers, *clients)]
    for thread in threads:
        thread.start()
    try:
        break_things(ring, rng, choices)
    finally:
        stopping.set()
        for thread in threads:
            thread.join()
    until("the driver is back with all nodes", lambda: sum(pool["open_count"] > 0 for pool in session.get_pool_state().values()) == len(ring.members))
    batches = writers[1]
    settled(lambda: batches.check(session), BATCH_SECONDS)
    for checked in (*writers, registers):
        assert not checked.problems if checked is not registers else True, checked.problems[:3]
        if checked is not batches:
            checked.check(session)
    done(ring.members[0].ask("repair", KEYSPACE))
    single = ring.connect(level=ConsistencyLevel.ONE)
    settled(lambda: same_everywhere(ring, single))
    print("  " + history.judged())
    print("  " + ", ".join(f"{w.name}: {w.acknowledged} done, {w.refused} refused, {w.unknown} unanswered" for w in writers), flush=True)
    for answered in (*(writer.acknowledged for writer in writers), sum(client.answered for client in clients)):
        assert answered > 10, "that was no load"
    for keyspace in (KEYSPACE, histories.KEYSPACE):
        session.execute(f"DROP KEYSPACE {keyspace}")


@test
def truth():
    """whatever fails, a ring keeps what it acknowledged and nothing that it refused, has one order for conditions and for a quorum, and its replicas become equal"""
    print(f"seed {SEED} (RINGLET_SEED={SEED} makes the same choices again; the moments differ)", flush=True)
    rng, choices, end = random.Random(SEED), faults.possible(), time.monotonic() + SECONDS
    with Ring() as ring:
        if faults.fill_disk in choices:
            ring.small_disk(ring.members[-1])
        for number in itertools.count(1):
            one_round(ring, rng, choices)
            if time.monotonic() >= end:
                print(f"  {number} rounds", flush=True)
                break


def refused(session, statement):
    try:
        session.execute(statement)
    except Unavailable:
        return True
    except Exception:                # a timeout, say: it may have been done
        pass
    return False


@test
def unavailable():
    """what is answered with Unavailable is not done, neither at once nor when the others are back: rows, logged batches, conditions, increments"""
    with Ring() as ring:
        one, *others = ring.members
        session = ring.connect(one, retry_policy=FallthroughRetryPolicy())
        session.execute(replicated("shop"))
        for name in ("left", "right", "first"):
            session.execute(f"CREATE TABLE shop.{name} (id int PRIMARY KEY, v int)")
        session.execute("CREATE TABLE shop.counted (id int PRIMARY KEY, n counter)")
        for member in others:
            member.kill()
        until("the first knows that it is alone", lambda: refused(session, "SELECT * FROM shop.left"))
        for i in range(5):
            insert = f"INSERT INTO shop.{{}} (id, v) VALUES ({i}, 1)"
            for statement in (insert.format("first"), insert.format("first") + " IF NOT EXISTS", f"UPDATE shop.counted SET n = n + 1 WHERE id = {i}",
                              f"BEGIN BATCH {insert.format('left')}; {insert.format('right')}; APPLY BATCH"):
                assert refused(session, statement), f"one of three replicas was enough for: {statement}"
        ring.heal()
        for table in ("left", "right", "first", "counted"):
            found = [row.id for row in session.execute(f"SELECT id FROM shop.{table}")]
            assert not found, f"refused, and there all the same: {table} {found}"


@test
def last_word():
    """a client whose clock is slow has the last word all the same, through a node that did not hear of its earlier writes"""
    if not members.CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    with Ring() as ring:
        one, two, deaf = ring.members
        clock = MonotonicTimestampGenerator()
        session = ring.connect(timestamp_generator=lambda: clock() - SLOW_MICROS)
        session.execute(replicated("shop"))
        session.execute("CREATE TABLE shop.sold (id int PRIMARY KEY, n counter)")
        session.execute("CREATE TABLE shop.price (id int PRIMARY KEY, v int)")
        hosts = {member: session.cluster.metadata.get_host(member.address) for member in ring.members}
        until("the driver reaches all", lambda: set(hosts.values()) <= set(session.get_pool_state()))
        for other in (one, two):
            assert rule("-A", other, deaf)
        for key in range(10):
            session.execute(f"UPDATE shop.sold SET n = n + 1 WHERE id = {key}", host=hosts[one])
            session.execute(f"INSERT INTO shop.price (id, v) VALUES ({key}, 1)", host=hosts[one])
            session.execute(f"DELETE FROM shop.price WHERE id = {key}", host=hosts[deaf])
        ring.heal()
        left = [row.id for row in session.execute("SELECT id FROM shop.price")]
        assert not left, f"rows are there, though their deletion was acknowledged last: {left}"
