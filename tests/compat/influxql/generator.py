"""Seeded points and queries. It avoids the questions that InfluxDB answers by chance or wrongly, which web/docs/languages.md lists."""

import datetime
import random
from dataclasses import dataclass

SECOND, HOUR = 10**9, 3600 * 10**9
# Changes of summer time, in seconds since 1970, and a zone whose offset is not whole hours.
CHANGES = [("Europe/Berlin", 1679792400), ("Europe/Berlin", 1698541200), ("America/New_York", 1678604400),
           ("America/New_York", 1699164000), ("Australia/Sydney", 1696089600), ("Asia/Kolkata", 1685577600)]
SERIES = ["host=a,room=x", "host=b,room=x", "host=b,room=y", "host=c\\ d,room=y", "host=e"]
TAG_CONDITIONS = ["host = 'a'", "\"host\"::tag != 'b'", "room = 'y'", "room = ''", "room <> ''", "host =~ /^(a|b)$/", "host =~ /^c d$/",
                  "room !~ /x/", "host =~ /(?i)[B-E]/", "room =~ /.*/", "host = 'b' AND room =~ /^(x|y)$/", "absent = ''"]
FIELD_CONDITIONS = ["f > 0", "f <= 20.5", "i != 3", "i >= 0", "i % 2 = 0", "b = true", "b != true", "s = 'on'", "s != 'on'", "s =~ /^o/",
                    "f * 2 < i", "10 > f", "abs(f) > 30"]
TRANSFORMS = ["derivative({})", "derivative({}, 1m)", "non_negative_derivative({}, 1h)", "difference({})", "non_negative_difference({})",
              "cumulative_sum({})", "moving_average({}, 2)", "moving_average({}, 3)", "elapsed({}, 1s)"]
ARITHMETIC = ["{} * 2", "{} / 4", "100 - {}", "-{}", "({} + 1.5) * -3", "abs({} * 1.0)", "{} / 0", "sqrt(abs({} * 1.0) + 1)", "pow({}, 2)"]
CURVES = ["sin({})", "cos({})", "tan({})", "atan({})", "atan2({}, k)", "asin({} / 100)", "acos({} / 100)", "exp({} / 10)", "ln({} + 101)",
          "log({} + 101, 3)", "log2({} + 101)", "log10({} + 101)"]
STEPS = ["round({})", "floor({})", "ceil({})", "{} % 7"]  # these would magnify a difference in the last digit of a computed number


@dataclass
class Scene:
    """Two measurements around one change of the clocks. No two points of a measurement have the same `f`."""

    name: str
    zone: str
    middle: int
    reach: int
    intervals: list[str]
    shares_times: bool  # among its series, which leaves the order of raw points open


def scene(number: int) -> Scene:
    zone, change = CHANGES[number // 2 % len(CHANGES)]
    if number % 2:
        return Scene(f"m.{number}", zone, change * SECOND, 60 * HOUR, ["6h", "12h", "1d", "1d", "2d", "1w"], number % 7 == 3)
    return Scene(f"m{number}", zone, change * SECOND, 3 * HOUR, ["20m", "30m", "1h", "1h", "1d"], number % 7 == 3)


def points(rng: random.Random, where: Scene) -> list[str]:
    lines = []
    for name, count in ((where.name, 40), (where.name + "_b", 8)):
        for number, (step, eighths) in enumerate(zip(rng.sample(range(-72, 72), count), rng.sample(range(-800, 800), count), strict=True)):
            time = where.middle + step * where.reach // 72 + rng.choice([0, 0, 1, 999_999, rng.randrange(60 * SECOND)])
            if where.shares_times:
                time = where.middle + (number // len(SERIES) - 4) * where.reach // 5
            fields = [f"f={eighths / 8}", f"i={rng.randrange(-5, 12)}i", f"b={time % 11 < 5}",
                      f's="{rng.choice(["on", "off", "idle", "é, è"])}"', f"k={rng.choice([20, 21 + number, 19 - number])}i"]
            kept = [field for field in fields if number == 0 or rng.random() < 0.75] or fields[:1]
            lines.append(f"{name},{SERIES[number % len(SERIES)]} {','.join(kept)} {time}")
    return lines


class Queries:
    def __init__(self, rng: random.Random, where: Scene) -> None:
        self.rng, self.scene, self.pick = rng, where, rng.choice

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    def maybe(self, share: float, *choices: str) -> str:
        return self.pick(choices) if self.chance(share) else ""

    def time(self, low: int, high: int) -> str:
        ns = self.scene.middle + self.rng.randrange(low, high) * self.scene.reach // 36
        moment = datetime.datetime.fromtimestamp(ns // SECOND, datetime.UTC)
        return self.pick([str(ns), f"{ns // 10**6}ms", f"{ns // SECOND + 3600}s - 1h", f"'{moment:%FT%T}Z'", f"'{moment:%FT%T}.000000001Z'"])

    def times(self) -> str:
        return f"time {self.pick(['>', '>='])} {self.time(-44, 5)} AND time {self.pick(['<', '<='])} {self.time(6, 44)}"

    def where(self, times: str, conditions: list[str] = TAG_CONDITIONS * 2 + FIELD_CONDITIONS) -> str:
        condition = self.pick(conditions) + self.maybe(0.4, f" {self.pick(['AND', 'OR'])} {self.pick(conditions)}")
        parts = [part for part in (self.maybe(0.5, f"({condition})"), times) if part]
        return " WHERE " + " AND ".join(parts) if parts else ""

    def source(self) -> str:
        name = self.scene.name
        return self.maybe(0.15, f'"autogen"."{name}"', f'plant.."{name}"', f"/^{name.replace('.', '[.]')}(_b)?$/", f'"{name}_b", "{name}"') or f'"{name}"'

    def tags(self) -> str:
        return self.maybe(0.4, "host", '"room"::tag', "room, host", "*", "/^h/", "absent")

    def group_by(self, *parts: str) -> str:
        return " GROUP BY " + ", ".join(filter(None, parts)) if any(parts) else ""

    def interval(self) -> str:
        return f"time({self.pick(self.scene.intervals)})"

    def zone(self) -> str:
        return self.maybe(0.35, f" tz('{self.scene.zone}')")

    def order(self) -> str:
        return self.maybe(0.2, " ORDER BY time DESC")

    def page(self) -> str:
        return self.maybe(0.25, " LIMIT 1", " LIMIT 4", " LIMIT 3 OFFSET 2")

    def exact(self, field: str = "") -> str:
        call = self.pick(["count({})", "sum({})", "min({})", "max({})", "first({})", "last({})", "spread({})", "median({})"])
        return call.format(field or self.pick(["f", "f", "i", "i", '"f"::field', "i::float", "f::integer"]))

    def aggregate(self) -> str:
        return self.maybe(0.45, "mean(f)", "mean(f)", "mean(i)", "stddev(f)", "stddev(i)", "mode(k)", "count(s)", "count(distinct(i))",
                          "count(distinct s)", f"percentile(f, {self.pick([50, 66, 95, 99.9])})") or self.exact()

    def computed(self, term: str, other: str) -> str:
        return (self.maybe(0.3, *ARITHMETIC, f"{{}} + {other}", f"{{}} * {other}", f"{other} - {{}}") or "{}").format(term)

    def listed(self, fields: list[str]) -> str:
        return ", ".join(field + self.maybe(0.2, f' AS "c {n}"') for n, field in enumerate(fields[:self.pick([1, 1, 2, 3])]))

    def aggregates(self) -> str:
        return self.maybe(0.12, "mean(*)", "count(*)", "last(*)", "max(/^[fi]/) AS m", "first(s), last(b)", "min(b), max(b)") or self.listed(
            [self.computed(self.aggregate(), self.aggregate()) for _ in range(3)])

    def fill(self, is_one_series: bool) -> str:
        return self.maybe(0.7, " fill(null)", " fill(none)", " fill(0)", " fill(-1.5)", " fill(linear)", *[" fill(previous)"] * 2 * is_one_series)

    def raw(self) -> str:
        first = self.pick([self.computed(self.pick("fi"), "k"), self.pick(STEPS * 2 + CURVES).format(self.pick("fi")), "s", "b", "i & 6", "f / i"])
        fields = self.maybe(0.25, "*", "*::field", "/^[fh]/", "time, f /* note */", "f, *") or self.listed(
            [first, *self.rng.sample(["f", "i", "s", "b", "host", "room::tag", "absent", "f::integer"], 2)])
        return (f"SELECT {fields} FROM {self.source()}{self.where(self.maybe(0.8, self.times()))}{self.group_by(self.tags())}"
                f"{self.order()}{self.page()}{self.zone()}")

    def whole(self) -> str:
        tags = self.tags()
        return (f"SELECT {self.aggregates()} FROM {self.source()}{self.where(self.maybe(0.7, self.times()))}{self.group_by(tags)}"
                f"{self.order()}{self.maybe(0.5 * (tags == 'host'), ' SLIMIT 2', ' SLIMIT 1 SOFFSET 1')}{self.zone()}")

    def windowed(self, fields: str = "") -> str:
        tags, source, zone = self.tags(), self.source(), self.zone()
        interval = self.maybe(0.15 * (not zone), "time(7h)", "time(1d, 6h)", "time(5h, 17m)", "time(3h30m, -1h)") or self.interval()
        return (f"SELECT {fields or self.aggregates()} FROM {source}{self.where(self.times())}{self.group_by(interval, tags)}"
                f"{self.fill(not tags and '_b' not in source)}{self.order()}{self.page()}{zone}")

    def transformed(self) -> str:
        if self.chance(0.65):
            first, second = (self.pick(TRANSFORMS).format(self.maybe(0.3, "mean(f)") or self.exact()) for _ in range(2))
            return self.windowed(self.listed([self.computed(first, second), self.exact(), f"cumulative_sum({second})"]))
        fields = self.listed([self.pick(TRANSFORMS).format(self.pick("fi")) for _ in range(3)])
        return f"SELECT {fields} FROM {self.source()}{self.where(self.times())}{self.group_by(self.tags())}{self.order()}{self.page()}"

    def selected(self) -> str:
        fields = self.pick(["max(f), host", "min(i), s, room", "last(f), *", "first(s), i * 2", "percentile(f, 75), host", "top(f, 3)",
                            "bottom(i, 2), s", "top(f, host, 2)", "bottom(f, host, room, 3)", "distinct(s)", "distinct(i)", "DISTINCT b"])
        return (f"SELECT {fields} FROM {self.source()}{self.where(self.times())}"
                f"{self.group_by(self.maybe(0.5, self.interval()), self.tags())}{self.order() or self.page() * (not fields.startswith(('top', 'bottom')))}{self.zone()}")

    def integral(self) -> str:
        interval = self.maybe(0.6, self.interval())
        return (f"SELECT integral({self.pick(['f', 'i::float' if interval else 'i'])}{self.maybe(0.7, ', 1h', ', 1m')}){self.maybe(0.3, ' / 1000')} FROM {self.source()}"
                f"{self.where(self.times())}{self.group_by(interval, self.tags())}{self.zone()}")

    def nested(self) -> str:
        interval, zone, times = self.interval(), self.zone(), self.times()
        source = self.source() + self.where("RANGE")
        if self.chance(0.4):
            inner = f"SELECT {self.exact(self.pick('fi'))} AS v FROM {source}{self.group_by(self.maybe(0.7, interval), 'host')}{zone}"
            fields = self.pick(["sum(v)", "mean(v)", "count(v), max(v)", "median(v)", "spread(v) * 2"])
        else:
            inner = self.pick([f"SELECT f * 2 AS v, i FROM {source}", f"SELECT difference(f) AS v FROM {source}",
                               f"SELECT {self.exact(self.pick('fi'))} AS v FROM {source} GROUP BY {interval}{self.maybe(0.3, ' fill(0)')}{zone}",
                               f"SELECT w + 1 AS v FROM (SELECT f AS w FROM {source})"])
            fields = self.maybe(0.4, "v", "*", "v * 2", "cumulative_sum(v)", "top(v, 2)") or self.exact("v")
        can_group = "(" in fields and "cumulative" not in fields
        windows = self.maybe(0.5 * can_group, interval)
        is_outside = bool(windows) or interval not in inner
        inner = inner.replace("RANGE", "time > 0" if is_outside else times)
        return (f"SELECT {fields} FROM ({inner}){self.where(times * is_outside, ['v > 0', 'v < 50', 'v != 1'])}"
                f"{self.group_by(windows, self.maybe(0.3, 'host'))}{self.page() * ('top' not in fields)}{zone}")

    def show(self) -> str:
        source, where = f'"{self.scene.name}"', self.where("", TAG_CONDITIONS)
        key = self.pick(['= "host"', "IN (host, room)", "=~ /^r/", "!= room"])
        return self.pick([f"SHOW TAG VALUES FROM {source} WITH KEY {key}{where}{self.page()}", f"SHOW TAG KEYS ON plant FROM {source}{where}",
                          f"SHOW FIELD KEYS FROM {self.source()}", f"SHOW SERIES FROM {source}{where}",
                          f"SHOW MEASUREMENTS WITH MEASUREMENT =~ /(?i){self.scene.name.upper()}/{self.page()}"])

    def deletion(self, lines: list[str]) -> str:
        """Its times are those of the lines, or a nanosecond beside them."""
        low, high = sorted(int(self.pick(lines).rpartition(" ")[2]) + self.pick([0, 0, 0, 1, -1]) for _ in range(2))
        times = self.pick([f"time = {low}", f"time <= {low}", f"time > {high}", f"time >= {low} AND time < {high}"])
        name, tags = f'"{self.scene.name}"', [condition for condition in TAG_CONDITIONS if "absent" not in condition]
        source = self.pick([f" FROM {name}", f" FROM /^{self.scene.name}/", ""])
        return (self.maybe(0.1, f"DROP MEASUREMENT {name}", f"DELETE FROM {name}")
                or self.maybe(0.25, f"DROP SERIES{source} WHERE {self.pick(tags)}") or f"DELETE{source}{self.where(times, tags)}")

    def next(self) -> str:
        if self.scene.shares_times:
            return self.windowed()
        kinds = (self.raw, self.whole, self.windowed, self.transformed, self.selected, self.integral, self.nested, self.show)
        return self.rng.choices(kinds, (14, 12, 30, 16, 9, 4, 12, 3))[0]()
