"""What happens to a ring's machines, disks and cables. Each function breaks something, waits for as long as the dice say, and mends it again; it returns
when all nodes serve, and what it did, in a few words."""

import signal
import time

import members
from members import rule


def pause(rng, most=2.0):
    time.sleep(0.3 + rng.random() * (most - 0.3))


def kill(ring, rng):
    one = rng.choice(ring.members)
    one.kill()
    pause(rng)
    return f"kill -9 of node {one.number}"


def kill_two(ring, rng):
    two = rng.sample(ring.members, 2)
    for member in two:
        member.kill()
    pause(rng)
    return f"kill -9 of nodes {two[0].number} and {two[1].number}"


def kill_all(ring, rng):
    for member in ring.members:
        member.kill()
    return "kill -9 of all nodes"


def stop(ring, rng):
    one = rng.choice(ring.members)
    one.send(signal.SIGSTOP)
    pause(rng, 3)
    return f"node {one.number} stopped for a while"


def cut(ring, rng):
    one, other = rng.sample(ring.members, 2)
    assert rule("-A", one, other)
    pause(rng, 3)
    return f"node {one.number} did not reach node {other.number}"


def isolate(ring, rng):
    one = rng.choice(ring.members)
    for other in ring.members:
        if other is not one:
            assert rule("-A", one, other) and rule("-A", other, one)
    pause(rng, 3)
    return f"node {one.number} was alone"


def fill_disk(ring, rng):
    one = ring.members[-1]
    one.fill_disk()
    pause(rng, 3)
    return f"the disk of node {one.number} was full"


def possible():
    """The faults that this machine allows, and a word about those that it does not."""
    faults = [kill, kill_two, kill_all, stop]
    if members.CAN_CUT:
        faults += [cut, isolate]
    else:
        print("SKIPPED: network partitions among the faults: this machine does not allow a network namespace with iptables", flush=True)
    if members.CAN_FILL:
        faults.append(fill_disk)
    else:
        print("SKIPPED: full disks among the faults: this machine does not allow mounting a tmpfs", flush=True)
    return faults
