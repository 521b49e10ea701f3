"""The scenarios of queries.py: each is a load, and the queries that follow it in every peer's language.

All forms of a query name their columns alike, so that the answers can be compared. Tables in SQL have the time in seconds in `time`.
"""

import dataclasses
import datetime
import functools
import itertools
from collections.abc import Callable

import query_loads as loads
from query_loads import CPU_FIELDS, CPU_TAGS, DAY, HOUR, START, Table, Value

Answer = list[dict[str, Value | None]]


@dataclasses.dataclass(frozen=True)
class Query:
    name: str
    influxql: str = ""
    sql: str = ""
    questdb: str = ""  # if it differs from `sql`
    sqlite: str = ""  # likewise
    report: tuple[str, ...] = ()  # the arguments of `ringlet report`, instead of a statement
    has_time: bool = True  # InfluxQL adds a time even where it means nothing
    is_empty: bool = False  # otherwise an empty answer is a failure, since all stores would agree on it
    expected: Callable[[], Answer] | None = None  # worked out from the load, for a scenario without peers


@dataclasses.dataclass(frozen=True)
class Scenario:
    tables: list[Table]
    queries: list[Query]
    memory: str = "256M"
    has_peers: bool = True


def iso(second: int) -> str:
    return datetime.datetime.fromtimestamp(second, datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def cpu_conditions(hosts: list[str], start: int, end: int) -> tuple[str, str, str]:
    """In InfluxQL, SQL and QuestDB's SQL. No hosts means all."""
    any_of = "(" + " OR ".join(f"hostname = '{host}'" for host in hosts) + ") AND " if hosts else ""
    among = "hostname IN (" + ", ".join(f"'{host}'" for host in hosts) + ") AND " if hosts else ""
    return (f"{any_of}time >= '{iso(start)}' AND time < '{iso(end)}'", f"{among}time >= {start} AND time < {end}",
            f"{among}timestamp >= '{iso(start)}' AND timestamp < '{iso(end)}'")


def cpu_only(hosts: int, hours: int) -> Scenario:
    """Eleven of the query types of TSBS. A period that is longer than the load is cut to its length."""
    end = START + hours * HOUR

    def grouped(name: str, function: str, fields: int, count: int, minutes: int, every: int, by_host: bool = False, latest: int = 0) -> Query:
        chosen = [f"host_{(2 * n + 1) * hosts // (2 * count)}" for n in range(count)]
        influxql, sql, questdb = cpu_conditions(chosen, max(START, end - 60 * minutes), end)
        selected = ", ".join(f"{function}({field}) AS {function}_{field}" for field in CPU_FIELDS[:fields])
        in_sql, host = selected.replace("mean(", "avg("), ", hostname" if by_host else ""
        order = f" DESC LIMIT {latest}" if latest else ""
        return Query(name, f"SELECT {selected} FROM cpu WHERE {influxql} GROUP BY time({every}m){host} ORDER BY time{order}",
                     f"SELECT time - time % {60 * every} AS time{host}, {in_sql} FROM cpu WHERE {sql} GROUP BY 1{host} ORDER BY 1{order}",
                     f"SELECT timestamp{host}, {in_sql} FROM cpu WHERE {questdb} SAMPLE BY {every}m ORDER BY timestamp{order}")

    def above(name: str, threshold: int, chosen: list[str]) -> Query:
        conditions = cpu_conditions(chosen, START, min(end, START + 12 * HOUR))
        influxql, sql, questdb = (f"SELECT * FROM cpu WHERE usage_user > {threshold} AND {condition}" for condition in conditions)
        return Query(name, influxql, sql + " ORDER BY time", questdb, is_empty=threshold >= 100)

    table = loads.cpu(hosts, hours)
    busy = next(table.series[host][0] for host, _, values in table.rows() if int(values[0]) > 90)  # so that high-cpu-1 has rows to return
    fields = ", ".join(CPU_FIELDS)
    return Scenario([table], [
        grouped("single-groupby-1-1-1", "max", fields=1, count=1, minutes=60, every=1),
        grouped("single-groupby-5-1-12", "max", fields=5, count=1, minutes=720, every=1),
        grouped("single-groupby-5-8-1", "max", fields=5, count=8, minutes=60, every=1),
        grouped("cpu-max-all-1", "max", fields=10, count=1, minutes=480, every=60),
        grouped("cpu-max-all-8", "max", fields=10, count=8, minutes=480, every=60),
        grouped("double-groupby-1", "mean", fields=1, count=0, minutes=720, every=60, by_host=True),
        grouped("double-groupby-all", "mean", fields=10, count=0, minutes=720, every=60, by_host=True),
        above("high-cpu-1", 90, [busy]),
        above("high-cpu-all", 90, []),
        Query("lastpoint", "SELECT * FROM cpu GROUP BY hostname ORDER BY time DESC LIMIT 1",
              "SELECT * FROM cpu WHERE (hostname, time) IN (SELECT hostname, max(time) FROM cpu GROUP BY hostname)",
              "SELECT * FROM cpu LATEST ON timestamp PARTITION BY hostname",
              f"SELECT time, {', '.join(CPU_TAGS)}, {fields} FROM cpu_series s CROSS JOIN cpu_points p "
              "ON p.id = s.id AND time = (SELECT max(time) FROM cpu_points WHERE id = s.id)"),
        grouped("groupby-orderby-limit", "max", fields=1, count=0, minutes=5, every=1, latest=5),
        above("threshold", 100, []),  # not in TSBS
    ])


def iot(trucks: int, hours: int) -> Scenario:
    """TSBS calls these queries avg-vs-projected-fuel-consumption, avg-load and last-loc."""
    means = "SELECT {}(fuel_consumption) AS used, {}(nominal_fuel_consumption) AS rated{} FROM readings WHERE velocity > 1 GROUP BY fleet"
    return Scenario(loads.iot(trucks, hours), [
        Query("filtered-means", means.format("mean", "mean", ""), means.format("avg", "avg", ", fleet"), has_time=False),
        Query("mean-load",
              'SELECT mean(part) AS used FROM (SELECT current_load / load_capacity AS part FROM "diagnostics" GROUP BY "name", fleet, model) '
              "GROUP BY fleet, model",
              "SELECT fleet, model, avg(current_load / load_capacity) AS used FROM diagnostics GROUP BY fleet, model", has_time=False),
        Query("last-location", "SELECT latitude, longitude FROM readings WHERE fleet = 'South' GROUP BY \"name\" ORDER BY time DESC LIMIT 1",
              "SELECT name, max(time) AS time, arg_max(latitude, time) AS latitude, arg_max(longitude, time) AS longitude FROM readings "
              "WHERE fleet = 'South' GROUP BY name",
              "SELECT timestamp, name, latitude, longitude FROM readings WHERE fleet = 'South' LATEST ON timestamp PARTITION BY name",
              "SELECT time, name, latitude, longitude FROM readings_series s CROSS JOIN readings_points p "
              "ON p.id = s.id AND time = (SELECT max(time) FROM readings_points WHERE id = s.id) WHERE fleet = 'South'"),
    ])


def one_device(table: Table) -> Query:
    number = len(table.series) // 2
    rest = f"v FROM devices WHERE device = '{table.series[number][0]}'"
    return Query("one-device", f"SELECT {rest}", f"SELECT time, {rest} ORDER BY time", f"SELECT timestamp, {rest}",
                 expected=lambda: [{"time": second, "v": values[0]} for series, second, values in table.rows() if series == number])


def many_series(count: int) -> Scenario:
    table = loads.devices(count)
    return Scenario([table], [
        one_device(table),
        Query("one-site", "SELECT mean(v) AS v FROM devices WHERE site = 's7'", "SELECT avg(v) AS v FROM devices WHERE site = 's7'", has_time=False),
        Query("tag-values", "SHOW TAG VALUES FROM devices WITH KEY = kind", "SELECT 'kind' AS key, kind AS value FROM (SELECT DISTINCT kind FROM devices)",
              sqlite="SELECT DISTINCT 'kind' AS key, kind AS value FROM devices_series"),
    ])


def little_memory(count: int) -> Scenario:
    table = loads.devices(count)
    return Scenario([table], [one_device(table)], memory="64M", has_peers=False)


def wide(rows_each: int, numbers: int, text_bytes: int = 0) -> Scenario:
    """With more memory, the rows with a text would all stay in the memtable, and no file would be read."""
    return Scenario([loads.machines(rows_each, numbers, text_bytes)], [
        Query("one-field", "SELECT mean(f3) AS f3 FROM machines GROUP BY device", "SELECT device, avg(f3) AS f3 FROM machines GROUP BY device",
              has_time=False)], memory="64M")


def report(count: int, days: int) -> Scenario:
    """Each window has one reading, which is therefore its mean. A line is compared by the hash of its values, to spare memory."""
    table = loads.meters(count, days)

    def expected() -> Answer:
        return [{"time": second, "values": hash(tuple(values[0] for _, _, values in rows))}
                for second, rows in itertools.groupby(table.rows(), lambda row: row[1])]

    arguments = ("bench.meters", "--from", iso(START)[:10], "--to", iso(START + days * DAY)[:10], "--every", "15m")
    return Scenario([table], [Query("month", report=arguments, expected=expected)], memory="64M", has_peers=False)


def scenarios(small: bool) -> dict[str, Callable[[], Scenario]]:
    """A name tells the full size, also in a small run."""
    def sized(make: Callable[..., Scenario], full: tuple[int, ...], reduced: tuple[int, ...]) -> Callable[[], Scenario]:
        return functools.partial(make, *(reduced if small else full))

    return {
        "cpu-100": sized(cpu_only, (100, 13), (20, 2)),
        "cpu-4000": sized(cpu_only, (4000, 1), (200, 1)),
        "iot": sized(iot, (100, 10), (20, 2)),
        "series": sized(many_series, (100_000,), (10_000,)),
        "wide-fields": sized(wide, (4000, 70), (400, 70)),
        "wide-text": sized(wide, (4000, 5, 300), (400, 5, 300)),
        "report-200": sized(report, (200, 30), (200, 1)),
        "report-2k": sized(report, (2000, 30), (2000, 1)),
        "million-tenth": sized(little_memory, (100_000,), (5000,)),
        "million-whole": sized(little_memory, (1_000_000,), (50_000,)),
    }
