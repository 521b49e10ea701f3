"""A ring of three whose nodes are killed and paused, and whose files get flipped bits or are truncated, on one node at a time. Porcupine checks the
conditional writes and serial reads, a ledger checks the writes at QUORUM, and after each fault the ring must become healthy without a command.

It runs for RINGLET_CORRUPTION_SECONDS, and injects every fault at least once. RINGLET_SEED repeats the choices, though not their timing."""

import json
import os
import pathlib
import random
import sys
import threading
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import faults
import histories
import ledgers
from cassandra.cluster import Session
from cassandra.policies import ConstantReconnectionPolicy, FallthroughRetryPolicy
from members import Member, Ring, settled, until
from suite import done, ringlet, run_all, test

SECONDS = float(os.environ.get("RINGLET_CORRUPTION_SECONDS", "0"))
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
HEALING_SECONDS = 180
# These record what has happened, or how busy the machine is, and stay after the ring has healed.
PAST_TROUBLE = {"requests_timed_out", "requests_refused", "quarantined_files", "disk_slow", "peer_disk_slow"}

Clients = list[histories.SerialClient]
Damage = Callable[[Member, random.Random], list[pathlib.Path]]  # returns the sstables that it has damaged


class Auditor(histories.SerialClient):
    """Reads the registers that the other clients have left, because a lost write is most likely among the last ones before a fault."""

    def audit(self, register: int) -> bool:
        call = time.monotonic_ns()
        try:
            row = self.session.execute(self.read.bind((register,)), timeout=2).one()
        except Exception:  # the driver's errors have no common base, and a failed read claims nothing
            return False
        self.add(register, {"kind": "read", "found": row.v if row else 0}, call, time.monotonic_ns())
        return True

    def run(self, stopping: threading.Event) -> None:
        while not stopping.wait(0.02):
            self.audit(max(0, self.history.number[self.table] - self.rng.randrange(self.rng.choice((4, 40)))))

    def audit_all(self) -> None:
        for register in range(self.history.number[self.table] + 1):
            assert self.audit(register), f"the healthy ring cannot read register {register}"


def flip(path: pathlib.Path, at: int, bit: int) -> None:
    with path.open("r+b") as file:
        byte = os.pread(file.fileno(), 1, at)[0]
        os.pwrite(file.fileno(), bytes([byte ^ 1 << bit]), at)


def inspected(path: pathlib.Path) -> dict:
    return json.loads(ringlet("inspect", path, "--json").out or "{}")


def newest_segment(member: Member) -> tuple[pathlib.Path, int]:
    """The last segment of the commit log that has more than a few records, and where they end."""
    for path in sorted((member.data / "commitlog").glob("*.log"), reverse=True):
        if (facts := inspected(path)).get("records", 0) > 20:
            return path, facts["used_bytes"]
    raise AssertionError(f"the commit log of {member.address} is empty")


def before_last_sync(path: pathlib.Path, end: int) -> int:
    """Corruption in the last sync cannot be told from a write that the kill interrupted. Before it, `ringlet inspect` reports a flipped bit."""
    distance = 64
    while distance < end:
        flip(path, end - distance, 0)
        facts = inspected(path)
        flip(path, end - distance, 0)
        if facts["damage"]:
            return end - distance
        distance *= 2
    raise AssertionError(f"{path} has only one sync")


def flip_log(member: Member, rng: random.Random) -> list[pathlib.Path]:
    """Paxos logs each value several times, so most bursts are dense enough to hit all of the newest records."""
    path, end = newest_segment(member)
    for at in range(before_last_sync(path, end), 0, -rng.choice((40, 40, 4000)))[:10000]:
        flip(path, at, rng.randrange(8))
    return []


def truncate_log(member: Member, rng: random.Random) -> list[pathlib.Path]:
    path, end = newest_segment(member)
    os.truncate(path, rng.randrange(end * 3 // 4))
    return []


def some_sstables(member: Member, rng: random.Random) -> list[pathlib.Path]:
    """The newest file of most tables, Paxos's own included."""
    newest = [max(paths) for folder in sorted((member.data / "sstables").iterdir()) if (paths := list(folder.glob("*.sst")))]
    assert newest, f"{member.address} has no sstables"
    return rng.sample(newest, max(1, len(newest) - rng.randrange(2)))


def flip_sstables(member: Member, rng: random.Random) -> list[pathlib.Path]:
    paths = some_sstables(member, rng)
    for path in paths:
        flip(path, rng.randrange(path.stat().st_size), rng.randrange(8))
    return paths


def truncate_sstables(member: Member, rng: random.Random) -> list[pathlib.Path]:
    paths = some_sstables(member, rng)
    for path in paths:
        os.truncate(path, rng.randrange(path.stat().st_size))
    return paths


def await_answers(clients: Clients) -> None:
    wanted = sum(client.answered for client in clients) + 200
    until("the ring answers conditional writes", lambda: sum(client.answered for client in clients) >= wanted)


def corrupt(ring: Ring, rng: random.Random, damage: Damage, clients: Clients) -> list[pathlib.Path]:
    """One node misses the last writes, one loses them, and the only one that still has them is down while the other two form a majority."""
    lagging, victim, intact = rng.sample(ring.members, 3)
    lagging.kill()
    await_answers(clients)
    if damage in (flip_sstables, truncate_sstables):
        done(victim.ask("flush"))
    victim.kill()
    intact.kill()
    paths = damage(victim, rng)
    lagging.launch()
    victim.start()
    time.sleep(4 + 3 * rng.random())  # how long clients use this state; the histories decide the test
    return paths


def check_healthy(ring: Ring, damaged: list[pathlib.Path]) -> None:
    """It only looks at the nodes. The background verification must find what no request reads."""
    for path in damaged:
        assert not path.exists(), f"the corrupt file {path} is still in use"
    for member in ring.members:
        status = member.ask("status", "--json")
        assert status.out, status
        findings = [each for each in json.loads(status.out)["health"]["findings"] if each["level"] != "note" and each["code"] not in PAST_TROUBLE]
        assert status.code == 0 and not findings, f"{member.address} is not healthy: {[(each['code'], each['means']) for each in findings]}"


def inject(ring: Ring, rng: random.Random, fault: Callable, clients: Clients) -> None:
    began, damaged = time.monotonic(), []
    if fault in (faults.kill, faults.stop):
        fault(ring, rng)
    else:
        damaged = corrupt(ring, rng, fault, clients)
    ring.heal()
    settled(lambda: check_healthy(ring, damaged), HEALING_SECONDS)
    print(f"  {fault.__name__}: healthy again after {time.monotonic() - began:.1f} s", flush=True)


def one_round(ring: Ring, rng: random.Random, session: Session) -> None:
    def dice() -> random.Random:
        return random.Random(rng.randrange(1 << 62))

    ledgers.create(session, copies=3)
    histories.create(session)
    history = histories.History(ring.path / "history")
    clients = [histories.SerialClient(number, dice(), history, session) for number in range(3)]
    auditor = Auditor(len(clients), dice(), history, session)
    rows = ledgers.Rows("rows", dice(), 0, True, 1000)
    rows.errors_are_expected = True
    rows.connect(session, session)
    stopping = threading.Event()
    threads = [threading.Thread(target=load.run, args=(stopping,)) for load in (*clients, auditor, rows)]
    for thread in threads:
        thread.start()
    try:
        for fault in rng.sample([faults.kill, faults.stop, flip_log, truncate_log, flip_sstables, truncate_sstables], 6):
            await_answers(clients)
            inject(ring, rng, fault, clients)
    finally:
        stopping.set()
        for thread in threads:
            thread.join()
        if sys.exc_info()[0]:  # a wrong answer says more than the failure that followed it
            print("  " + history.judged(), flush=True)
    settled(auditor.audit_all)
    print(f"  {history.judged()}; {rows.acknowledged} writes at QUORUM", flush=True)
    rows.check(session)
    assert rows.acknowledged > 100, "that was no load"
    for keyspace in (ledgers.KEYSPACE, histories.KEYSPACE):
        session.execute(f"DROP KEYSPACE {keyspace}")


def run_on(shards: int) -> None:
    print(f"{shards} shards, seed {SEED} (RINGLET_SEED={SEED} repeats the choices)", flush=True)
    rng, end = random.Random(SEED + shards), time.monotonic() + SECONDS / 2
    with Ring(flags_of=lambda _: ("--shards", shards, "--memory", "128M", "--verify-every", "3s")) as ring:
        # A retry by the driver could apply a conditional write twice.
        session = ring.connect(retry_policy=FallthroughRetryPolicy(), reconnection_policy=ConstantReconnectionPolicy(0.3, None))
        one_round(ring, rng, session)
        while time.monotonic() < end:
            one_round(ring, rng, session)


@test
def one_shard() -> None:
    """with one corrupt node at a time, a ring on one shard stays linearizable, loses no write at QUORUM, and heals itself"""
    run_on(1)


@test
def three_shards() -> None:
    """with one corrupt node at a time, a ring on three shards stays linearizable, loses no write at QUORUM, and heals itself"""
    run_on(3)


run_all()
