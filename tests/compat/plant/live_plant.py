"""A seeded plant that runs in real time and publishes to its brokers. It knows what was consumed and when a freezer was too warm.

Times are milliseconds since 1970, and a period excludes its end. A message has the time at which it was made and the time by which its
broker had it, so the truth holds however slowly the machine runs."""

import json
import random
import subprocess
import threading
import time
from dataclasses import dataclass

TICK_SECONDS, COLD = 0.5, -20


def now():
    return time.time_ns() // 1_000_000


@dataclass
class Reading:
    at: int
    used: int
    published: float = float("inf")


@dataclass
class Excursion:
    site: str
    degrees: int  # no two have the same, so an alert's value says which one it means
    began: int
    ended: int = 0
    end_published: int = 0

    def lasted(self, millis):
        return self.ended - self.began > millis

    def was_shorter_than(self, millis):
        return self.end_published - self.began < millis


class Site:
    """A meter that reports at each tick, and freezers that report only changes."""

    def __init__(self, name, broker, rng, first_degrees):
        self.name, self.broker, self.rng, self.next_degrees = name, broker, rng, first_degrees
        self.register, self.readings, self.excursions, self.warm = rng.randrange(10_000, 90_000), [], [], {}
        self.ticks_left = {freezer: rng.randrange(1, 8) for freezer in "abc"}
        self.has_excursions, self.lock = False, threading.RLock()

    def publish(self, topic, **members):
        host, port = self.broker
        subprocess.run(["mosquitto_pub", "-h", host, "-p", str(port), "-q", "1", "-t", topic, "-m", json.dumps(members)], check=True, timeout=60)
        return now()

    def read_meter(self):
        reading = Reading(now(), self.rng.randrange(5, 10) if self.readings else 0)
        self.register += reading.used
        self.readings.append(reading)
        reading.published = self.publish("meter", id="main", at=reading.at, wh=self.register, used=reading.used)

    def warm_up(self, freezer):
        with self.lock:
            self.next_degrees += 1
            self.warm[freezer] = excursion = Excursion(self.name, self.next_degrees, now())
            self.excursions.append(excursion)
            self.publish("freezer", id=freezer, at=excursion.began, degrees=excursion.degrees)

    def cool_down(self, freezer):
        with self.lock:
            at = now()
            published = self.publish("freezer", id=freezer, at=at, degrees=COLD)
            if excursion := self.warm.pop(freezer, None):
                excursion.ended, excursion.end_published = at, published

    def tick(self):
        self.read_meter()
        for freezer in self.ticks_left:
            self.ticks_left[freezer] -= 1
            if self.ticks_left[freezer] > 0:
                continue
            if freezer in self.warm:
                self.cool_down(freezer)
                self.ticks_left[freezer] = self.rng.randrange(2, 16)
            elif self.has_excursions:
                self.warm_up(freezer)
                self.ticks_left[freezer] = self.rng.choice([1, 2, 4, 11, 14, 24])

    def used(self, begin, end):
        return sum(one.used for one in self.readings if begin <= one.at < end)

    def is_clean_edge(self, at):
        """Whether the broker had all earlier readings by then. Nobody can vouch for one that is still in its device."""
        return not any(one.at < at <= one.published for one in self.readings)


class Plant:
    """Runs within its block."""

    def __init__(self, seed, brokers):
        rng = random.Random(seed)
        self.sites = {name: Site(name, broker, random.Random(rng.random()), 10_000 * number) for number, (name, broker) in enumerate(brokers.items())}
        self.stopping, self.failure, self.thread = threading.Event(), None, threading.Thread(target=self.run)

    def allow_excursions(self, are_allowed):
        for site in self.sites.values():
            site.has_excursions = are_allowed

    def run(self):
        try:
            while not self.stopping.wait(TICK_SECONDS):
                for site in self.sites.values():
                    site.tick()
        except subprocess.SubprocessError as error:
            self.failure = error

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join()
        assert self.failure is None, self.failure
