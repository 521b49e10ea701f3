"""The tables of queries.py and their rows. The same arguments always give the same rows, and no series has two rows of one time.

`cpu` and `iot` have the shapes that the Time Series Benchmark Suite (TSBS) publishes for its use cases cpu-only and iot, but not its values.
"""

import dataclasses
import itertools
import random
import statistics
from collections.abc import Callable, Iterator, Sequence

START = 1_767_225_600  # 2026-01-01 in UTC
HOUR, DAY = 3600, 86400

Value = int | float | str
Row = tuple[int, int, tuple[Value, ...]]  # the number of the series, the time in seconds, and the fields


@dataclasses.dataclass(frozen=True)
class Table:
    name: str
    tags: Sequence[str]
    fields: dict[str, type]
    series: Sequence[tuple[str, ...]]  # the values of the tags
    rows: Callable[[], Iterator[Row]]  # in the order of arrival


def walks(seed: str, count: int, top: int, deviation: float) -> Iterator[list[int]]:
    """The successive states of `count` random walks within 0 and `top`, whose steps are normally distributed."""
    rng, normal = random.Random(seed), statistics.NormalDist(0, deviation)
    steps = [round(normal.inv_cdf((byte + 0.5) / 256)) for byte in range(256)]
    clamped = [*range(top + 1), *[top] * steps[-1], *[0] * steps[-1]]  # a negative index reaches the zeros
    state = [rng.randint(0, top) for _ in range(count)]
    while True:
        yield state
        state = [clamped[value + steps[byte]] for value, byte in zip(state, rng.randbytes(count), strict=True)]


def in_step(times: range, states: Iterator[Sequence[Value]], width: int) -> Iterator[Row]:
    """Every series reports at each time. A state has `width` values for each series."""
    for second, state in zip(times, states, strict=False):
        yield from zip(itertools.count(), itertools.repeat(second), zip(*[iter(state)] * width, strict=True))


def tenths(states: Iterator[list[int]]) -> Iterator[list[float]]:
    return ([value / 10 for value in state] for state in states)


CPU_TAGS = ["hostname", "region", "datacenter", "rack", "os", "arch", "team", "service", "service_version", "service_environment"]
CPU_FIELDS = [f"usage_{kind}" for kind in ("user", "system", "idle", "nice", "iowait", "irq", "softirq", "steal", "guest", "guest_nice")]


def cpu(hosts: int, hours: int) -> Table:
    """Ten tags, and ten percentages every ten seconds."""
    rng = random.Random("hosts")
    regions = [f"{area}-{number}" for area in ("eu-north", "us-central", "ap-southeast") for number in (1, 2, 3)]

    def tags(host: int) -> tuple[str, ...]:
        region = rng.choice(regions)
        return (f"host_{host}", region, region + rng.choice("abc"), str(rng.randrange(100)), rng.choice(["Debian11", "Debian12LTS", "Debian13"]),
                rng.choice(["x64", "arm"]), rng.choice(["BER", "OSL", "ROM", "VIE"]), str(rng.randrange(20)), str(rng.randrange(2)),
                rng.choice(["production", "staging", "test"]))

    return Table("cpu", CPU_TAGS, dict.fromkeys(CPU_FIELDS, int), [tags(host) for host in range(hosts)],
                 lambda: in_step(range(START, START + hours * HOUR, 10), walks("cpu", hosts * 10, 100, 1), 10))


def unreliable(seed: str, rows: Iterator[Row]) -> Iterator[Row]:
    """Loses a tenth of the rows, and delays one in twenty by up to ten minutes."""
    rng = random.Random(seed)
    held: list[Row] = []
    for _, arrived in itertools.groupby(rows, lambda row: row[1] // 600):
        late, held = held, []
        yield from late
        for row in arrived:
            if (fate := rng.random()) >= 0.15:
                yield row
            elif fate >= 0.1:
                held.append(row)
    yield from held


def iot(trucks: int, hours: int) -> list[Table]:
    """Trucks report their position and their state every ten seconds, over a poor connection."""
    rng, times = random.Random("trucks"), range(START, START + hours * HOUR, 10)
    models = {"light": (1500.0, 150.0, 12.0), "medium": (2000.0, 200.0, 15.0), "heavy": (5000.0, 300.0, 19.0)}
    tags = ["name", "fleet", "driver", "model", "device_version"]
    series = [(f"truck_{truck}", ["East", "West", "North", "South"][truck % 4], f"driver_{rng.randrange(10)}", rng.choice(list(models)),
               f"v{rng.randrange(1, 5)}.0") for truck in range(trucks)]
    rated = ["load_capacity", "fuel_capacity", "nominal_fuel_consumption"]

    def readings() -> Iterator[Row]:
        walked = zip(in_step(times, walks("position", trucks * 2, 1_000_000, 300), 2), in_step(times, walks("motion", trucks * 5, 100, 6), 5), strict=True)
        for (truck, second, position), (_, _, motion) in walked:
            north, east, height, speed, heading, grade, fuel = map(float, position + motion)
            yield truck, second, (*models[series[truck][3]], (4_000_000 + north) / 1e5, east / 1e5, height * 50, speed, heading * 3, grade, fuel / 2)

    def diagnostics() -> Iterator[Row]:
        for truck, second, (fuel, load, status) in in_step(times, walks("state", trucks * 3, 100, 0.4), 3):
            yield truck, second, (*models[series[truck][3]], int(fuel) / 100, int(load) * 50.0, int(status) // 20)

    moving = ["latitude", "longitude", "elevation", "velocity", "heading", "grade", "fuel_consumption"]
    return [Table("readings", tags, dict.fromkeys(rated + moving, float), series, lambda: unreliable("readings", readings())),
            Table("diagnostics", tags, {**dict.fromkeys([*rated, "fuel_state", "current_load"], float), "status": int}, series,
                  lambda: unreliable("diagnostics", diagnostics()))]


def devices(count: int) -> Table:
    """Many series of five points each. There are ten kinds, and a site has a hundred devices."""
    return Table("devices", ["device", "kind", "site"], {"v": float}, [(f"a{n}", f"k{n % 10}", f"s{n // 100}") for n in range(count)],
                 lambda: in_step(range(START, START + 300, 60), tenths(walks("devices", count, 1000, 5)), 1))


def machines(rows_each: int, numbers: int, text_bytes: int = 0) -> Table:
    """Ten series of wide rows. The text, if there is one, never changes."""
    text: dict[str, Value] = {"note": ("in service " * text_bytes)[:text_bytes - 1] + "."} if text_bytes else {}

    def rows() -> Iterator[Row]:
        numeric = in_step(range(START, START + 10 * rows_each, 10), tenths(walks("machines", 10 * numbers, 1000, 5)), numbers)
        return ((machine, second, (*values, *text.values())) for machine, second, values in numeric)

    return Table("machines", ["device"], {**{f"f{n}": float for n in range(numbers)}, **dict.fromkeys(text, str)}, [(f"d{n}",) for n in range(10)], rows)


def meters(count: int, days: int) -> Table:
    """One reading every 15 minutes. The names sort as the numbers of the series do."""
    return Table("meters", ["meter"], {"kw": float}, [(f"m{n:05}",) for n in range(count)],
                 lambda: in_step(range(START, START + days * DAY, 900), tenths(walks("meters", count, 1000, 5)), 1))
