"""SIGKILL at random moments: what was acknowledged is there afterwards. RINGLET_SEED repeats the moments."""

import contextlib
import http.client
import itertools
import os
import random
import threading
import time

from kit import Publisher, Server, until
from suite import test

SECOND = 1_700_000_000


def kill_repeatedly(node, times, progress):
    """Each life lasts until `progress()` has changed, and then a random moment longer."""
    seed = int(os.environ.get("RINGLET_SEED", random.randrange(1 << 32)))
    print(f"seed {seed}", flush=True)
    rng = random.Random(seed)
    for _ in range(times):
        before = progress()
        until("the writers make progress", lambda before=before: all(a > b for a, b in zip(progress(), before, strict=True)))
        time.sleep(rng.uniform(0, 0.15))
        node.kill()
        node.start()


@contextlib.contextmanager
def repeating(step):
    """Calls step(0), step(1) and so on in a thread, until the block ends."""
    stop, errors = threading.Event(), []

    def run():
        try:
            for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                step(number)
        except Exception as error:
            errors.append(error)

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    assert not errors, errors


def stored(node, table, column):
    return {int(value) for value, in node.values(f"SELECT {column} FROM {table}")}


@test
def acknowledged_points_survive():
    """No point is lost that had its 204, PUBACK or PUBREC when the node was killed."""
    with Server("--shards", 2) as node, Publisher(node) as publisher:
        node.mqtt("add", "plant/{sensor}", "--table", "plant.readings")
        written, published = [], {}

        def write(batch):
            numbers = range(batch * 20, batch * 20 + 20)
            with contextlib.suppress(OSError, http.client.HTTPException):
                node.write("".join(f"m,s={i % 13} v={i} {i}\n" for i in numbers)).has(204)
                written.extend(numbers)
            time.sleep(0.002)  # limits the rate; no check depends on it

        def publish(number):
            payload = f'{{"time": {SECOND + number}, "value": {number}}}'
            published[publisher.client.publish(f"plant/{number % 13}", payload, 1 + number % 2).mid] = number
            time.sleep(0.002)  # limits the rate; no check depends on it

        with repeating(write), repeating(publish):
            kill_repeatedly(node, int(os.environ.get("RINGLET_KILL_CYCLES", "5")), lambda: (len(written), len(publisher.reasons)))
        acknowledged = {published[mid] for mid in list(publisher.reasons)}
        node.kill()
        node.start()
        assert not set(written) - stored(node, "plant.m", "v")
        assert not acknowledged - stored(node, "plant.readings", "value")
        print(f"{len(written)} points over HTTP and {len(acknowledged)} over MQTT were acknowledged, and all are stored", flush=True)
