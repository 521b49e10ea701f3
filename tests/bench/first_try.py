"""The share of requests that succeed at the first try while three nodes restart in turn, repair and compact.

The load is an open loop of QUORUM reads and writes through the Go driver, with token-aware routing and no retries. A request fails if it
returns an error or no row, takes over two seconds, or is sent to a second node. The exit code is 1 if the share is below the goal.
The driver has a core of its own, as on a client's machine: what it sends before it notices a closed connection fails.
A driver that cannot keep the rate also fails the requests in its own queue, so the output says how many were sent late."""

import argparse
import collections
import itertools
import os
import sys
import threading
import time

from members import Ring
from steady_load import fill, steady_load
from suite import done, ringlet

GOAL_PERCENT = 99.933
KEYS = 20_000
VALUE_BYTES = 200


def maintain(member, completed, ending):
    """A command fails while its node restarts, and a repair also while another does."""
    for command in itertools.cycle(("flush", "compact", "repair")):
        if ending.wait(0.2):
            return
        if member.ask(command, "bench").code == 0:
            completed.append(command)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="rolling restarts of the whole ring")
    parser.add_argument("--rate", type=int, default=2000, help="requests per second")
    options = parser.parse_args()
    if min(options.rounds, options.rate) < 1:
        parser.error("--rounds and --rate must be at least 1")
    ending, completed = threading.Event(), []
    driver_core, *node_cores = sorted(os.sched_getaffinity(0))
    if not node_cores:
        parser.error("this benchmark needs two cores")
    os.sched_setaffinity(0, node_cores)  # threads and processes inherit it from the thread that starts them
    with Ring() as ring:
        fill(ring, KEYS, VALUE_BYTES)
        maintainers = [threading.Thread(target=maintain, args=(member, completed, ending)) for member in ring.members]
        began = time.monotonic()
        with steady_load(ring, driver_core, "-op", "mixed", "-level", "QUORUM", "-rate", options.rate, "-keys", KEYS,
                         "-value-bytes", VALUE_BYTES) as seen:
            for maintainer in maintainers:
                maintainer.start()
            try:
                for _ in range(options.rounds):
                    time.sleep(5)  # the driver reconnects to the last node of the previous round
                    done(ringlet("ring", "restart", "--host", ring.members[0].address, timeout=900))
            finally:
                ending.set()
                for maintainer in maintainers:
                    maintainer.join()
        seconds = time.monotonic() - began
    total, outcomes = seen["requests"], collections.Counter(seen["outcomes"])
    percent = 100 * outcomes["succeeded"] / total
    print(f"{total} requests in {seconds:.0f} s, through {3 * options.rounds} restarts, "
          f"{completed.count('repair')} repairs and {completed.count('compact')} compactions")
    for outcome, count in outcomes.most_common(10):
        print(f"{count:9} {outcome}")
    print(f"{100 * seen['sent_late'] / total:.1f} % were sent over 0.1 s late; a large share means that --rate overloads the driver")
    print(f"{percent:.4f} % succeeded at the first try; the goal is {GOAL_PERCENT} %")
    return 0 if percent >= GOAL_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())
