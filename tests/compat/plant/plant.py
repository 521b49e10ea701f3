"""A seeded plant. Its answers come from what was consumed and how warm it was, never from rules for reading a meter's display.

Times are seconds since 1970, and a period excludes its end."""

import math
import random
from dataclasses import dataclass, field

HOUR, DAY = 3600, 86400
START = 1761264000  # 2025-10-24 00:00 UTC, two days before Berlin's clocks go back
END = START + 4 * DAY


@dataclass
class Device:
    name: str
    sent: list = field(default_factory=list)  # (time, a number, a boolean or a text)
    used: list = field(default_factory=list)  # of a meter: (time, what it measured since its previous reading)

    def numbers(self, begin, end):
        return [float(value) for time, value in self.sent if begin <= time < end and not isinstance(value, str)]

    def held_mean(self, begin, end):
        levels = [(time, float(value)) for time, value in self.sent if not isinstance(value, str)]
        untils = [time for time, _ in levels[1:]] + [end]
        spans = [(max(0, min(until, end) - max(time, begin)), level) for (time, level), until in zip(levels, untils, strict=True)]
        seconds = sum(length for length, _ in spans)
        return sum(length * level for length, level in spans) / seconds if seconds else None

    def answer(self, aggregate, begin, end):
        """None if the period has nothing to go by."""
        if aggregate == "time_weighted_avg":
            return self.held_mean(begin, end)
        if aggregate == "increase":
            return sum(amount for time, amount in self.used if begin <= time < end)
        values = self.numbers(begin, end)
        return {"min": min, "max": max, "sum": sum, "avg": lambda each: sum(each) / len(each)}[aggregate](values) if values else None


def times_of(rng, starts_in_1970):
    """With jitter, and with outages of up to a day and a half."""
    if starts_in_1970:
        yield from (3, 63, 123)
    time = START - rng.randrange(HOUR)
    while time < END:
        yield time
        time += rng.randrange(3 * HOUR, 36 * HOUR) if rng.random() < 0.01 else 900 + rng.randrange(-40, 40)


def meter(name, rng, starts_in_1970=False):
    """Its display dips, shows a zero after a reboot, and starts over when the meter is exchanged just after a reading."""
    device, display, is_settled = Device(name), rng.uniform(300, 90000), False
    times = list(times_of(rng, starts_in_1970))
    for time in times:
        event = rng.random() if is_settled and display > 100 and time != times[-1] else 1
        is_settled = event >= 0.05
        if not is_settled:
            device.sent.append((time, 0))
            continue
        amount = -0.01 if event < 0.15 else rng.uniform(0.1, 5)
        display = amount if 0.15 <= event < 0.17 else display + amount
        if device.sent:
            device.used.append((time, amount))
        device.sent.append((time, display))
    return device


def probe(name, rng, first, starts_in_1970=False):
    """It reports only changes. Its first value has any type, and whole degrees are integers."""
    device, degrees = Device(name), rng.randrange(-25, 25)
    for time in times_of(rng, starts_in_1970):
        if not device.sent:
            device.sent.append((time, first))
        elif rng.random() < 0.3:
            degrees += rng.choice([-1, -0.5, 0.5, 1])
            device.sent.append((time, int(degrees) if degrees == int(degrees) else degrees))
    return device


def site(seed, first):
    """The devices of each table."""
    rng = random.Random(seed)
    return {"meter": [meter("A", rng), meter("B", rng, starts_in_1970=True)],
            "logger": [meter("C", rng), meter("D", rng)],
            "climate": [probe("E", rng, first), probe("F", rng, 3, starts_in_1970=True)]}


def counting(name, rng, start, power, shown=lambda time, register: register, changed=lambda before, time, register: register):
    """`changed` gives the register just after a reading, and `shown` what the device sends. What flows while it sends anything but its
    register belongs to its next true reading."""
    device, register, unseen, before, has_shown = Device(name), start, 0, None, False
    for time in range(START - DAY + rng.randrange(900), END, 900):
        amount = round(power(time) / 4, 3)
        register, unseen = round((changed(before, time, register) if before else register) + amount, 3), unseen + amount
        value, before = shown(time, register), time
        device.sent.append((time, float(value)))
        if isinstance(value, Rolled) or value == register:
            device.used.append((time, unseen if has_shown else 0))
            unseen, has_shown = 0, True
    return device


class Rolled(float):
    """A true reading of a register with few digits."""


def meters(seed):
    """The devices of a healthy plant, and those of one with every fault of meters."""
    rng = random.Random(seed)

    def load(_):
        return rng.uniform(1, 9)

    def roof(time):
        return max(0, math.sin((time % DAY / HOUR - 6) * math.pi / 12)) * rng.uniform(3, 8)

    def pump(time):
        return rng.uniform(2, 3) if time // HOUR % 5 < 2 else 0.02

    def daily(before, time, register):
        return register if before // DAY == time // DAY else 0

    def once(new):
        at = rng.randrange(START, END - DAY)
        return lambda before, time, register: new if before < at <= time else register

    def glitching(*values):
        starts = {rng.randrange(START + i * DAY // 2, START + i * DAY // 2 + 6 * HOUR): rng.choice([1, 2, 20]) for i in range(8)}
        return lambda time, register: next((values[at % len(values)] for at, count in starts.items() if 0 <= time - at < 900 * count), register)

    healthy = [counting("house", rng, 48211, load), counting("roof", rng, 12000, roof), counting("pump", rng, 3100, pump),
               counting("new", rng, 0, load), counting("house-today", rng, 0, load, changed=daily),
               counting("roof-today", rng, 0, roof, changed=daily), counting("pump-today", rng, 0, pump, changed=daily),
               counting("jitter", rng, 7000, lambda time: -0.004 if rng.random() < 0.1 else load(time))]
    faulty = [counting("nightly", rng, 12000, roof, lambda time, register: register if roof(time) else 0),
              counting("away", rng, 9000, load, lambda time, register: 0 if START + 9 * HOUR < time < END - DAY else register),
              counting("low", rng, 5000, load, glitching(0, -1, 14.21)), counting("high", rng, 8591, pump, glitching(65535, 4294967.295)),
              counting("digits", rng, 99700, load, lambda time, register: Rolled(round(register % 100000, 3))),
              counting("bits", rng, 65300, load, lambda time, register: Rolled(round(register % 65536, 3))),
              counting("reset", rng, 31000, load, changed=once(0)), counting("new-below", rng, 25000, load, changed=once(212)),
              counting("new-above", rng, 2500, load, changed=once(80000))]
    return {"healthy": healthy, "faulty": faulty}
