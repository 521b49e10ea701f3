"""The share of requests that succeed at the first try while three nodes restart in turn, repair and compact.

The load is an open loop of QUORUM reads and writes through the Python driver, with its default routing and no retries. A request fails if it
returns an error or no row, takes over two seconds, or is sent to a second node. The exit code is 1 if the share is below the goal.
The driver has a core of its own, as on a client's machine: what it sends before it notices a closed connection fails. Maintenance
commands start from other processes, because a thread that waits for the nodes' core with the interpreter's lock would stall the driver.
A driver that cannot keep the rate also fails the requests in its own queue, so the output says how many were sent late."""

import argparse
import collections
import itertools
import multiprocessing
import os
import random
import sys
import threading
import time

from cassandra.concurrent import execute_concurrent_with_args
from cassandra.policies import FallthroughRetryPolicy
from members import Ring, replicated
from suite import done, ringlet

GOAL_PERCENT = 99.933
KEYS = 20_000
VALUE_BYTES = 200
TIMEOUT_SECONDS = 2
LATE_SECONDS = 0.1
IN_FLIGHT_MAX = 4096
SUCCEEDED = "succeeded"


class Load:
    def __init__(self, session):
        self.session = session
        self.outcomes = collections.Counter()
        self.late = 0
        self.lock = threading.Lock()
        self.slots = threading.Semaphore(IN_FLIGHT_MAX)
        session.execute(replicated("bench"))
        session.execute("CREATE TABLE bench.kv (k int PRIMARY KEY, v blob)")
        self.insert = session.prepare("INSERT INTO bench.kv (k, v) VALUES (?, ?)")
        self.select = session.prepare("SELECT v FROM bench.kv WHERE k = ?")
        execute_concurrent_with_args(session, self.insert, ((key, os.urandom(VALUE_BYTES)) for key in range(KEYS)))

    def record(self, outcome):
        with self.lock:
            self.outcomes[outcome] += 1
        self.slots.release()

    def send(self, key, reads):
        statement = self.select.bind((key,)) if reads else self.insert.bind((key, os.urandom(VALUE_BYTES)))
        self.slots.acquire()
        future = self.session.execute_async(statement, timeout=TIMEOUT_SECONDS)

        def answered(rows):
            if len(set(future.attempted_hosts)) > 1:
                self.record("was sent to a second node")
            else:
                self.record("found no row" if reads and not rows else SUCCEEDED)

        future.add_callbacks(answered, lambda error: self.record(repr(error)[:200]))

    def run(self, rate, ending):
        keys, began = random.Random(1), time.monotonic()
        for number in itertools.count():
            early_seconds = began + number / rate - time.monotonic()
            if ending.wait(max(0, early_seconds)):
                break
            self.late += early_seconds < -LATE_SECONDS
            self.send(keys.randrange(KEYS), reads=number % 2 == 0)
        for _ in range(IN_FLIGHT_MAX):
            self.slots.acquire()


def maintain(member, completed, beginning, ending):
    """A command fails while its node restarts, and a repair also while another does."""
    beginning.wait()
    for command in itertools.cycle(completed):
        if ending.wait(0.2):
            return
        if member.ask(command, "bench").code == 0:
            with completed[command].get_lock():
                completed[command].value += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="rolling restarts of the whole ring")
    parser.add_argument("--rate", type=int, default=500, help="requests per second")
    options = parser.parse_args()
    if min(options.rounds, options.rate) < 1:
        parser.error("--rounds and --rate must be at least 1")
    processes = multiprocessing.get_context("fork")
    ending, maintenance_begins, maintenance_ends = threading.Event(), processes.Event(), processes.Event()
    completed = {command: processes.Value("i") for command in ("flush", "compact", "repair")}
    driver_core, *node_cores = sorted(os.sched_getaffinity(0))
    if not node_cores:
        parser.error("this benchmark needs two cores")
    os.sched_setaffinity(0, node_cores)  # threads and processes inherit it from the thread that starts them
    with Ring() as ring:
        maintainers = [processes.Process(target=maintain, args=(member, completed, maintenance_begins, maintenance_ends), daemon=True)
                       for member in ring.members]
        for maintainer in maintainers:
            maintainer.start()
        os.sched_setaffinity(0, {driver_core})
        load = Load(ring.connect(retry_policy=FallthroughRetryPolicy()))
        sender = threading.Thread(target=load.run, args=(options.rate, ending))
        began = time.monotonic()
        sender.start()
        os.sched_setaffinity(0, node_cores)
        maintenance_begins.set()
        try:
            for _ in range(options.rounds):
                time.sleep(5)  # the driver reconnects to the last node of the previous round
                done(ringlet("ring", "restart", "--host", ring.members[0].address, timeout=900))
        finally:
            ending.set()
            maintenance_ends.set()
            for worker in (*maintainers, sender):
                worker.join()
        seconds = time.monotonic() - began
    total = load.outcomes.total()
    percent = 100 * load.outcomes[SUCCEEDED] / total
    print(f"{total} requests in {seconds:.0f} s, through {3 * options.rounds} restarts, "
          f"{completed['repair'].value} repairs and {completed['compact'].value} compactions")
    for outcome, count in load.outcomes.most_common(10):
        print(f"{count:9} {outcome}")
    print(f"{100 * load.late / total:.1f} % were sent over {LATE_SECONDS} s late; a large share means that --rate overloads the driver")
    print(f"{percent:.4f} % succeeded at the first try; the goal is {GOAL_PERCENT} %")
    return 0 if percent >= GOAL_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())
