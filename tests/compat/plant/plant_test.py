"""Every part that reads series agrees with plant.py, at each site and at their hub, however a period is split."""

import collections
import contextlib
import csv
import itertools
import json
import math
import os
import random
import re
import subprocess
import time
import urllib.parse
from datetime import UTC, datetime
from zoneinfo import ZoneInfo

import outage_cases  # noqa: F401 (it registers its test)
import plant
from answers import until
from free_port import free_port
from plant import DAY, END, HOUR, START
from receivers import http, receiver
from suite import Folder, Node, Skip, done, ringlet, run_all, test

KEYSPACE = "CREATE KEYSPACE p WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
LOGGER = ("CREATE TABLE p.logger (id text, yyyymmdd int, time timestamp, v double, PRIMARY KEY ((id, yyyymmdd), time)) "
          "WITH CLUSTERING ORDER BY (time DESC) AND series = {'key': 'id'};")
PLAIN = ["avg", "min", "max", "sum"]
BERLIN_DAYS = [int(datetime(2025, 10, day, tzinfo=ZoneInfo("Europe/Berlin")).timestamp()) for day in range(25, 29)]


class Box(Node):
    def __init__(self, data, *flags, binary=None):
        self.mqtt_port, self.login, self.token, self.binary = free_port(), [], "", binary
        super().__init__(data, "--memory", "64M", "--shards", 2, "--peer-port", free_port(), "--mqtt-port", self.mqtt_port, *flags)

    def ask(self, *words):
        return done(ringlet(*words, "--http-port", self.http_port, *self.login, binary=self.binary)).out

    def rows(self, statement):
        return done(self.cql(statement, "--json", *self.login)).rows()

    def post(self, path, body):
        status, text = http(f"http://127.0.0.1:{self.http_port}{path}", body, self.token)
        assert status < 300, text
        return text

    def write(self, *lines):
        self.post("/write?db=p&precision=s", "\n".join(lines))

    def publish(self, topic, messages):
        subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(self.mqtt_port), "-t", topic, "-q", "1", "-l"],
                       input="\n".join(messages), text=True, check=True, timeout=120)

    def influx(self, statement):
        [result] = json.loads(self.post("/query?db=p&epoch=s", urllib.parse.urlencode({"q": statement})))["results"]
        assert "error" not in result, result
        return result.get("series", [])

    def count(self, table):
        return sum(row["count"] for row in self.cql(f"SELECT count(*) FROM p.{table}", "--json", *self.login).rows())

    def findings(self):
        return {one["code"]: one["means"] for one in json.loads(self.ask("status", "--json"))["health"]["findings"]}


class Hub(Box):
    def __init__(self, folder, binary=None):
        password = folder / "password"
        password.touch(0o600)
        password.write_text("a-long-secret")
        super().__init__(folder / "hub", "--admin-password-file", password, binary=binary)
        self.login, self.token = ["--user", "admin", "--password-file", password], "admin:a-long-secret"

    def admit(self, box, name):
        box.ask("hub", "join", self.ask("site", "invite", name, "--keyspace", "p").strip())


def iso(seconds):
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def seconds_of(text):
    return int(datetime.fromisoformat(text).timestamp())


def field_text(value):
    return json.dumps(value) + ("i" if type(value) is int else "")


def logged(name, at, value):
    return f"INSERT INTO p.logger (id, yyyymmdd, time, v) VALUES ('{name}', {iso(at)[:10].replace('-', '')}, {at * 1000}, {value});"


def feed(box, tables):
    box.rows(KEYSPACE + LOGGER)
    box.rows("BEGIN UNLOGGED BATCH " + "".join(logged(one.name, *sent) for one in tables["logger"] for sent in one.sent) + "APPLY BATCH")
    box.ask("mqtt", "add", "meters", "--table", "p.meter", "--flatten", "--key", "id", "--time-member", "at")
    messages = sorted(json.dumps({"at": iso(at), "id": one.name, "v": value}) for one in tables["meter"] for at, value in one.sent)
    box.publish("meters", messages)
    first, *rest = [f"climate,id={one.name} v={field_text(value)} {at}" for one in tables["climate"] for at, value in one.sent]
    box.write(first)
    box.ask("flush")
    box.write(*rest)


class Audit:
    """The devices of one table at one node, by the values of `tags`."""

    def __init__(self, box, table, tags, devices):
        self.box, self.table, self.tags, self.devices = box, table, tags, devices
        self.aggregates = [*PLAIN, "time_weighted_avg" if table == "climate" else "increase"]

    def key(self, tags):
        return tuple(tags[tag] for tag in self.tags)

    def compare(self, what, aggregate, edges, answers):
        """`answers` is by key and by the index of a window."""
        assert {key for key, _ in answers} <= set(self.devices), f"{what}: unknown series in {answers}"
        for (key, device), (index, (begin, end)) in itertools.product(self.devices.items(), enumerate(itertools.pairwise(edges))):
            got, right = answers.get((key, index)), device.answer(aggregate, begin, end)
            if aggregate in ("increase", "sum"):
                got, right = got or 0, right or 0
            is_same = got is right if None in (got, right) else math.isclose(got, right, abs_tol=1e-6)
            assert is_same, f"{what}: {aggregate} of {self.table} {key} from {iso(begin)} to {iso(end)} is {got}, not {right}"

    def cql(self, edges, window=None):
        tags, floor = ", ".join(self.tags), f", floor(time, {window})" if window else ""
        for aggregate in self.aggregates:
            statement = (f"SELECT {tags}{floor and floor + ' AS at'}, {aggregate}({'reading(v)' if aggregate in PLAIN else 'v'}) AS x "
                         f"FROM p.{self.table} WHERE time >= {edges[0] * 1000} AND time < {edges[-1] * 1000} GROUP BY {tags}{floor} "
                         f"{'FILL(previous)' if window and aggregate == 'time_weighted_avg' else ''} ALLOW FILTERING")
            answers = {(self.key(row), edges.index(seconds_of(row["at"])) if window else 0): row["x"] for row in self.box.rows(statement)}
            self.compare(statement, aggregate, edges, answers)

    def influxql(self, edges, selection, table, grouping=""):
        statement = f"SELECT {selection} FROM {table} WHERE time >= {edges[0]}s AND time < {edges[-1]}s GROUP BY *{grouping}"
        found = self.box.influx(statement)
        assert len({self.key(one["tags"]) for one in found}) == len(found), f"{statement} splits a series"
        for column, aggregate in enumerate(PLAIN, 1):
            answers = {(self.key(one["tags"]), edges.index(row[0])): row[column] for one in found for row in one["values"]}
            self.compare(statement, aggregate, edges, answers)

    def report(self, edges, every):
        for aggregate in self.aggregates:
            text = self.box.ask("report", f"p.{self.table}", "--column", "v", "--from", iso(edges[0]), "--to", iso(edges[-1]),
                                "--every", every, "--aggregate", aggregate, "--time-zone", "Europe/Berlin")
            header, *lines = csv.reader(line for line in text.splitlines() if not line.startswith("WARNING: increase("))
            keys = [self.key(dict(tag.split("=") for tag in name.split(","))) for name in header[1:]]
            assert sorted(keys) == sorted(self.devices) and len(lines) == len(edges) - 1, text
            answers = {(key, index): float(cell) for index, line in enumerate(lines) for key, cell in zip(keys, line[1:], strict=True) if cell}
            self.compare("the report", aggregate, edges, answers)

    def rollup(self):
        name, rows = f"{self.table}_7200s", sum(len(one.sent) for one in self.devices.values())
        until(f"{name} is filled", lambda: self.box.rows(f"SELECT sum(samples) AS n FROM p.{name}") == [{"n": rows}])
        self.influxql(range(START - DAY, END + 1, 2 * HOUR), "v_avg, v_min, v_max, v_sum", name)

    def run(self, rng):
        plain = "mean(v), min(v), max(v), sum(v)"
        awkward = [at + after for one in self.devices.values() for at, value in one.sent if value == 0 for after in (0, 1)]
        cuts = {0, END, *rng.sample(range(START, END), 3), *rng.sample(awkward, min(len(awkward), 3))}
        for period in [(0, END), *itertools.pairwise(sorted(cuts))]:
            self.cql(period)
            self.influxql(period, plain, self.table)
        hours = range(START + rng.randrange(30) * HOUR, END - rng.randrange(30) * HOUR + 1, HOUR)
        for edges, window in ((hours, "1h"), (BERLIN_DAYS, "1d")):
            self.cql(edges, f"{window}, 'Europe/Berlin'")
            self.influxql(edges, plain, self.table, f", time({window})" + (" tz('Europe/Berlin')" if window == "1d" else ""))
            self.report(edges, window)
        self.rollup()


def audit_plant(seed):
    rng = random.Random(seed)
    firsts = rng.sample(["unavailable", 7, 2.5, False], 4)
    sites = {f"s{number}": plant.site(rng.random(), first) for number, first in enumerate(firsts)}
    with Folder() as folder, Hub(folder) as hub, contextlib.ExitStack() as stack:
        audits, at_hub = [], {table: {} for table in sites["s0"]}
        for name, tables in sites.items():
            box = stack.enter_context(Box(folder / name))
            feed(box, tables)
            hub.admit(box, name)
            for table, devices in tables.items():
                at_hub[table] |= {(name, one.name): one for one in devices}
                rows = sum(len(one.sent) for one in at_hub[table].values())
                until(f"the hub has {table} of {name}", lambda table=table, rows=rows: hub.count(table) == rows)
                if table == "climate" or name == "s0":
                    audits.append(Audit(box, table, ["id"], {(one.name,): one for one in devices}))
        assert "sites_unmerged" not in hub.findings(), hub.findings()
        audits += [Audit(hub, table, ["site", "id"], devices) for table, devices in at_hub.items()]
        for audit in reversed(audits):
            audit.box.ask("rollup", "add", f"p.{audit.table}", "--every", "2h", "--keep", ",".join(PLAIN))
        for audit in audits:
            audit.run(rng)


@test
def all_parts_agree():
    """CQL, InfluxQL, a roll-up and the report give the plant's consumption and temperatures, at sites and at their hub"""
    for seed in os.environ.get("RINGLET_PLANT_SEEDS", "1").split():
        print(f"seed {seed}", flush=True)
        audit_plant(int(seed))


class MeterAudit:
    """Counts the answers about the meters of one table. An answer is a window of a series."""

    def __init__(self, box, table, devices, counts):
        self.box, self.table, self.devices, self.counts = box, table, devices, counts

    def judge(self, what, edges, answers, warnings):
        named = {name: (seconds_of(at), later) for name, at, later in re.findall(r"id=(\S+) may be wrong at (\S+ \S+Z)( and later)?", warnings)}
        assert bool(named) == bool(warnings), f"{what}: {warnings}"
        for device, (begin, end) in itertools.product(self.devices, itertools.pairwise(edges)):
            got, right = answers.get((device.name, begin), 0), device.answer("increase", begin, end)
            at, later = named.get(device.name, (END, False))
            is_right, warns = math.isclose(got, right, abs_tol=1e-6), at < end and bool(later or at >= begin)
            assert is_right or warns, f"{what}: {device.name} from {iso(begin)} to {iso(end)} is {got}, not {right}: {warnings}"
            self.counts.update(answers=1, right=int(is_right), warned=int(warns))
        return [sum(value for (name, _), value in answers.items() if name == device.name) for device in self.devices]

    def cql(self, edges, window=""):
        floor = window and f", floor(time, {window})"
        statement = (f"SELECT id{floor and floor + ' AS at'}, increase(v) AS x FROM p.{self.table} "
                     f"WHERE time >= {edges[0] * 1000} AND time < {edges[-1] * 1000} GROUP BY id{floor} ALLOW FILTERING")
        outcome = done(self.box.cql(statement, "--json", *self.box.login))
        answers = {(row["id"], seconds_of(row["at"]) if window else edges[0]): row["x"] for row in outcome.rows()}
        return self.judge(statement, edges, answers, outcome.err)

    def report(self, edges, every):
        outcome = done(ringlet("report", f"p.{self.table}", "--from", iso(edges[0]), "--to", iso(edges[-1]), "--every", every,
                               "--aggregate", "increase", "--http-port", self.box.http_port, *self.box.login))
        header, *lines = csv.reader(outcome.out.splitlines())
        if outcome.err:
            assert lines.pop() == ["WARNING: " + outcome.err.strip().removeprefix("warning: ")], outcome
        answers = {(name.split("id=")[1], begin): float(cell) for begin, line in zip(edges[:-1], lines, strict=True)
                   for name, cell in zip(header[1:], line[1:], strict=True) if cell}
        return self.judge("the report", edges, answers, outcome.err)

    def run(self, rng):
        whole = self.cql([START, END])
        falls = [at for one in self.devices for (_, before), (at, value) in itertools.pairwise(one.sent) if value < before * 0.9 and at > START]
        cuts = sorted({START, END, *rng.sample(range(START, END), 4), *(at + rng.randrange(2) for at in rng.sample(falls, 8))})
        splits = [[sum(parts) for parts in zip(*(self.cql(period) for period in itertools.pairwise(cuts)), strict=True)]]
        for length, window in ((HOUR, "1h"), (DAY, "1d")):
            splits += [self.cql(range(START, END + 1, length), window), self.report(range(START, END + 1, length), window)]
        for sums in splits:
            assert all(math.isclose(a, b, abs_tol=1e-5) for a, b in zip(sums, whole, strict=True)), f"{sums} do not add up to {whole}"


@test
def meters_are_right_or_warn():
    """Each total of a meter is what flowed or has a warning with its series and time, and a healthy plant gets none, also at a hub"""
    counts = collections.defaultdict(collections.Counter)
    for seed in os.environ.get("RINGLET_PLANT_SEEDS", "1").split():
        with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
            tables = plant.meters(int(seed))
            box.write(*(f"{table},id={one.name} v={value} {at}" for table, devices in tables.items() for one in devices for at, value in one.sent))
            hub.admit(box, "north")
            for table, devices in tables.items():
                until(f"the hub has {table}", lambda table=table: hub.count(table) == box.count(table))
                for node in (box, hub):
                    MeterAudit(node, table, devices, counts[table]).run(random.Random(seed))
    for table, count in counts.items():
        print(f"{table} meters: of {count['answers']} answers, {count['right'] / count['answers']:.2%} are right, "
              f"{count['warned'] / count['answers']:.2%} have a warning, and none is wrong without one", flush=True)
    assert counts["healthy"]["warned"] == 0, counts


@test
def option_settles_a_meter():
    """A warning about a meter reaches its tile, the option settles it, and a hub takes the option"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
        now = int(time.time())
        box.write(*(f"m,id=a kwh={value},m3=1 {now - (5 - hour) * HOUR}" for hour, value in enumerate((0, 1, 400, 401))))
        total = "SELECT increase(kwh) AS x FROM p.m"
        assert "increase(kwh) of id=a may be wrong at" in done(box.cql(total)).err
        box.post("/api/v1/overview/tiles", json.dumps({"name": "e", "keyspace": "p", "table": "m", "columns": ["kwh"], "kind": "chart",
                                                       "series": [{"key": {"series": "id=a"}}], "aggregate": "increase"}))
        until("the tile warns", lambda: "of id=a may be wrong at" in box.post("/api/v1/overview", None))
        option = "series = {'max_rate.kwh': '500/h', 'meter': 'resetting', 'meter.m3': 'net'}"
        box.rows(f"ALTER TABLE p.m WITH {option}")
        assert "no numeric field kw" in box.cql("ALTER TABLE p.m WITH series = {'meter.kw': 'net'}").err
        assert option in box.ask("setup", "export")
        hub.admit(box, "north")
        until("the rows have arrived", lambda: hub.count("m") == 4)
        for node in (box, hub):
            outcome = done(node.cql(total, "--json", *node.login))
            assert (outcome.rows(), "increase" in outcome.err) == ([{"x": 401}], False), outcome
            assert option in done(node.cql("DESCRIBE TABLE p.m", *node.login)).out
        box.rows("ALTER TABLE p.m DROP m3")
        assert "series = {'max_rate.kwh': '500/h', 'meter': 'resetting'}" in done(box.cql("DESCRIBE TABLE p.m")).out


@test
def replaced_meter_keeps_its_warning():
    """The warning about a replaced meter recommends the option only until the table has it"""
    with Folder() as folder, Box(folder / "a") as box:
        now = int(time.time())
        box.write(*(f"m,id=a kwh={value} {now - (7 - hour) * HOUR}" for hour, value in enumerate((5000, 5001, 5002, 0, 1, 2))))
        total = "SELECT increase(kwh) FROM p.m"
        assert "describe the meter" in done(box.cql(total)).err
        box.rows("ALTER TABLE p.m WITH series = {'meter': 'lifetime'}")
        assert "give the meter's max_rate" in done(box.cql(total)).err
        box.rows("ALTER TABLE p.m WITH series = {'meter': 'lifetime', 'max_rate': '50/h'}")
        warning = done(box.cql(total)).err
        assert "went from 5002 to 0" in warning and "table option" not in warning, warning


@test
def rollup_follows_its_meter():
    """The last values in a roll-up are the kind of meter that the source's option names, also after it has changed"""
    with Folder() as folder, Box(folder / "a") as box:
        start = (int(time.time()) // HOUR - 12) * HOUR
        box.write(*(f"n,id=a kwh={value} {start + hour * HOUR}" for hour, value in enumerate((5, 3, 1, -1, -3, 0, 4, 0, -2))))
        box.ask("rollup", "add", "p.n", "--every", "1h", "--keep", "last")
        until("the roll-up is filled", lambda: box.count("n_3600s") == 9)
        total = "SELECT increase(kwh_last) AS x FROM p.n_3600s"
        assert "may be wrong" in done(box.cql(total)).err
        box.rows("ALTER TABLE p.n WITH series = {'meter': 'net'}")
        outcome = done(box.cql(total, "--json"))
        assert (outcome.rows(), "increase" in outcome.err) == ([{"x": -7}], False), outcome


def firing(box):
    return sorted((one["rule"], one["series"]) for one in json.loads(box.ask("alert", "list", "--json"))["firing"])


@test
def hub_alerts():
    """A hub's rule sees a site whose field has another type, and health names a site whose table cannot be merged"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "n") as north, Box(folder / "s") as south, receiver() as ops:
        north.write('f,u=1 t=-20.5,open=false,n=1i,v="unavailable"')
        south.write("f,u=1 t=8i,open=1,n=77u,v=99")
        for number, (box, name, key) in enumerate(((north, "north", "sensor"), (south, "south", "device")), 1):
            box.rows(f"CREATE TABLE p.m ({key} text, at timestamp, PRIMARY KEY ({key}, at)); INSERT INTO p.m ({key}, at) VALUES ('a', 1)")
            hub.admit(box, name)
            until(f"{name} has arrived", lambda number=number: (hub.count("f"), hub.count("m")) == (number, 1))
        hub.ask("alert", "destination", "add", "ops", "--url", ops.url)
        limits = {"n": 50, "open": 0.5, "t": -15, "v": 50}
        for column, limit in limits.items():
            hub.ask("alert", "add", column, "--to", "ops", "--table", "p.f", "--column", column, "--above", limit, "--every", "1s")
        south.write("f,u=1 t=8i,open=1,n=77u,v=99")
        until("south's four alerts fire", lambda: firing(hub) == [(column, "site=south,u=1") for column in limits])
        until("health names the site", lambda: hub.findings().get("sites_unmerged", "").startswith("Site south, table p.m: its rows are in m_"))


@test
def text_beside_numbers():
    """InfluxQL computes with a field's numbers, and still shows and finds its texts and booleans"""
    with Folder() as folder, Box(folder / "a") as box:
        for line in ('m v="off",b=true 1', "m v=2,b=0.5 2", "m v=5 3", 'm v="off" 4'):
            box.write(line)
        for statement, rows in {"v FROM m": [[1, "off"], [2, 2], [3, 5], [4, "off"]], "mean(v), last(v), sum(b) FROM m": [[0, 3.5, "off", 1.5]],
                                "b FROM m WHERE v = 'off'": [[1, 1]], "v FROM m WHERE v > 2 OR b = true": [[1, "off"], [3, 5]],
                                "v::string, b::boolean FROM m LIMIT 1": [[1, "off", True]], "sum(v) FROM (SELECT v FROM m)": [[0, 7]],
                                "difference(last(v)) FROM m WHERE time >= 1s AND time < 5s GROUP BY time(1s)": [[3, 3]]}.items():
            found = box.influx("SELECT " + statement)
            assert found[0]["values"] == rows, (statement, found)


@test
def expired_readings():
    """Expired readings neither fail a query, an export or a roll-up, nor take the tags of older readings with them"""
    with Folder() as folder, Box(folder / "a") as box:
        box.write(f"m,s=a f0=1 {START}", f"m,s=b\\ c f0=100 {START}")
        box.rows("ALTER TABLE p.m WITH default_time_to_live = 1")
        fields = ",".join(f"f{number}=7" for number in range(10))
        box.write(f"m,s=b\\ c f0=7 {END}", *(f"m,s=a {fields} {START + 1 + second}" for second in range(11000)))
        box.rows("ALTER TABLE p.m WITH default_time_to_live = 0")
        until("they have expired", lambda: box.count("m") == 2)
        box.ask("rollup", "add", "p.m", "--every", "1d")
        until("the roll-up is filled", lambda: box.count("m_86400s") == 2)
        for _ in range(2):
            for selection in ("last(f0) FROM m", "mean(f0) FROM m", "f0_avg FROM m_86400s"):
                assert {one["tags"]["s"]: one["values"][0][1] for one in box.influx(f"SELECT {selection} GROUP BY s")} == {"a": 1, "b c": 100}
            assert box.influx("SELECT f0 FROM m WHERE s = 'a'")[0]["values"] == [[START, 1]]
            assert box.rows("SELECT s, avg(f0) AS x FROM p.m GROUP BY s ALLOW FILTERING") == [{"s": "a", "x": 1}, {"s": "b c", "x": 100}]
            assert len(done(ringlet("export", "p.m", "-", *box.cql_flags())).out.splitlines()) == 3
            box.ask("flush")


@test
def option_names_the_series():
    """The option makes buckets one series for alerts, follows a renamed column, and is checked"""
    with Folder() as folder, Box(folder / "a") as box, receiver() as ops:
        box.rows(KEYSPACE + LOGGER)
        box.ask("alert", "destination", "add", "ops", "--url", ops.url)
        box.ask("alert", "add", "hot", "--to", "ops", "--table", "p.logger", "--column", "v", "--above", 5, "--every", "1s")
        for bucket, value, alerts in ((1, 9, [("hot", "id=a")]), (2, 1, [])):
            box.rows(f"INSERT INTO p.logger (id, yyyymmdd, time, v) VALUES ('a', {bucket}, {int(time.time() * 1000)}, {value})")
            until(f"the alerts are {alerts}", lambda alerts=alerts: firing(box) == alerts)
        box.rows('ALTER TABLE p.logger RENAME id TO "Meter, no."')
        assert """series = {'key': '"Meter, no."'}""" in done(box.cql("DESCRIBE TABLE p.logger")).out
        for option, words in {"'key': 'v'": "not in the primary key", "'key': 'id'": "no column id", "'key': 'time'": "holds the time",
                              "'time': 'yyyymmdd'": "cannot be the time", "'keys': ''": "unknown", "'key': 'a b'": "not a list"}.items():
            outcome = box.cql(f"ALTER TABLE p.logger WITH series = {{{option}}}")
            assert outcome.code == 1 and words in outcome.err, outcome
        box.rows("ALTER TABLE p.logger WITH series = {}")
        assert "series" not in done(box.cql("DESCRIBE TABLE p.logger")).out


@test
def sequence_numbers():
    """A total warns about a key column after the time until the option says what it is, and steps across a date before the time"""
    with Folder() as folder, Box(folder / "a") as box:
        box.rows(KEYSPACE + "CREATE TABLE p.t (id int, d date, at timestamp, seq int, v int, PRIMARY KEY (id, d, at, seq));" + "".join(
            f"INSERT INTO p.t (id, d, at, seq, v) VALUES (1, '2026-01-0{n}', '2026-01-0{n}', {n // 3}, {n});" for n in (1, 2, 3)))
        undecided = done(box.cql("SELECT increase(v) AS x FROM p.t", "--json"))
        assert undecided.rows() == [{"x": 1}] and "column seq" in undecided.err, undecided
        decided = done(box.cql("ALTER TABLE p.t WITH series = {'key': 'id'}; SELECT increase(v) AS x FROM p.t", "--json"))
        assert decided.rows() == [{"x": 2}] and "column seq" not in decided.err, decided


@test
def corrections_beside_a_sibling():
    """A correction that a sibling column would hide says so"""
    with Folder() as folder, Box(folder / "a") as box:
        for line in ("m v=1i 1", "m v=2.5 2", "m v=85i 3"):
            box.write(line)
        row = " WHERE series = '-' AND time = 3000 AND nanos = 0"
        for statement, warns, last in (("UPDATE p.m SET v = 3", True, 85), ('UPDATE p.m SET "v::float" = 4', False, 4),
                                       ('DELETE "v::float" FROM p.m', True, 3), ('DELETE v, "v::float" FROM p.m', False, 2.5)):
            assert ("the same field" in done(box.cql(statement + row)).err) == warns, statement
            assert box.influx("SELECT last(v) FROM m")[0]["values"][0][1] == last, statement
        done(ringlet("import", "p.m", "-", *box.cql_flags(), stdin=f"series,time,v\n-,{iso(2)},2\n"))
        assert box.influx("SELECT last(v) FROM m")[0]["values"][0][1] == 2  # an import corrects both columns


@test
def totals_beside_a_sibling():
    """An aggregate of one column says that its field has another"""
    with Folder() as folder, Box(folder / "a") as box:
        box.write("m v=1i,w=1 1")
        box.write("m v=2.5,w=2 2")
        for total, warns in {"sum(v)": True, 'max("v::float")': True, "sum(reading(v))": False, "increase(v)": False, "sum(w)": False,
                             'count(v), count("v::float")': False}.items():
            assert ("the same field" in done(box.cql(f"SELECT {total} FROM p.m")).err) == warns, total


@test
def empty_array():
    """A message without points makes no series"""
    with Folder() as folder, Box(folder / "a") as box:
        box.ask("mqtt", "add", "k", "--table", "p.k", "--flatten", "--points", "values", "--key", "id")
        box.publish("k", [json.dumps({"time": START, "values": values}) for values in ([], [{"id": "a", "v": 1}])])
        assert box.rows("SELECT id FROM p.k") == [{"id": "a"}]


@test
def older_hub():
    """A table with the option reaches a hub of release 0.3.0, which does not know it"""
    if not os.environ.get("RINGLET_PREVIOUS"):
        raise Skip("the published binary of release 0.3.0 is missing")
    with Folder() as folder, Hub(folder, os.environ["RINGLET_PREVIOUS"]) as hub, Box(folder / "a") as box:
        box.rows(KEYSPACE + LOGGER + logged("a", START, 1))
        hub.admit(box, "north")
        until("the row has arrived", lambda: hub.count("logger") == 1)


@test
def hub_without_meters():
    """A hub of release 0.4.0 gets the rows and the key of a table whose option describes a meter"""
    if not os.environ.get("RINGLET_0_4"):
        raise Skip("the published binary of release 0.4.0 is missing")
    with Folder() as folder, Hub(folder, os.environ["RINGLET_0_4"]) as hub, Box(folder / "a") as box:
        box.rows(KEYSPACE + LOGGER.replace("'id'}", "'id', 'meter': 'lifetime'}") + logged("a", START, 1))
        hub.admit(box, "north")
        until("the row has arrived", lambda: hub.count("logger") == 1)
        assert "series = {'key': 'id'}" in done(hub.cql("DESCRIBE TABLE p.logger", *hub.login)).out


run_all()
