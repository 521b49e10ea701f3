"""A seeded plant. Its answers come from what was consumed and how warm it was, never from rules for reading a meter's display.

Times are seconds since 1970, and a period excludes its end."""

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
