"""Totals and alerts agree with live_plant.py at two sites, their regional hub and the hub above it, while links and nodes fail.

    broker -- north --.
                      region -- top, with a roll-up
    broker -- south --'

A healthy fleet gets no warning, so an answer without one may lack the newest readings. It may not lack a reading
  - that is older than the time in which an origin becomes overdue,
  - that the same question has had before, or
  - that waits behind a fault of which the same question has warned.
A report with --require-complete may lack nothing."""

import collections
import contextlib
import csv
import datetime
import getpass
import json
import os
import random
import socket
import subprocess
import time
import urllib.parse
from typing import NamedTuple

from answers import until
from free_port import free_port
from live_plant import Plant, now
from receivers import http, receiver
from relay import Relay
from suite import BINARY, Folder, done, ringlet, test

HOST = "127.0.11.1"
SITES = ("north", "south")
FOR_MS, WINDOW_MS, LOW_WINDOW = 4000, 2000, 12
OVERDUE_MS = 45_000 + 15_000  # a silent broker takes longest to notice, and the news must then reach the top
CHART_AGE_MS = 60_000
PATIENCE_SECONDS = 150


class Server:
    """A process that can be killed and started again."""

    def __init__(self, command, port, log):
        self.command, self.listens_at, self.log, self.process = [*map(str, command)], port, log, None

    def start(self):
        def accepts():
            assert self.process.poll() is None, self.log.read_text()
            with socket.socket() as probe:
                return probe.connect_ex((HOST, self.listens_at)) == 0

        with self.log.open("a") as output:
            self.process = subprocess.Popen(self.command, stdout=output, stderr=output)
        until(f"{self.log.stem} listens", accepts)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None


def broker(folder, name):
    port, settings = free_port(), folder / f"{name}.conf"
    settings.write_text(f"user {getpass.getuser()}\nlistener {port} {HOST}\nallow_anonymous true\nmax_queued_messages 100000\n")
    return Server(["mosquitto", "-c", settings], port, folder / f"{name}-broker.log")


class Box(Server):
    def __init__(self, folder, name, sites):
        """`sites` has the tags by which this node knows the series of each site."""
        self.name, self.sites, self.cql_port, self.password = name, sites, free_port(), folder / "password"
        port = free_port()
        super().__init__([BINARY, "serve", "--data", folder / name, "--listen", HOST, "--cql-port", self.cql_port, "--http-port", port,
                          "--peer-port", free_port(), "--memory", "64M", "--shards", 1, "--admin-password-file", self.password],
                         port, folder / f"{name}.log")

    def run(self, *words):
        return ringlet(*words, "--host", HOST, "--http-port", self.listens_at, "--user", "admin", "--password-file", self.password)

    def ask(self, *words):
        return done(self.run(*words)).out

    def request(self, path, body=None):
        status, text = http(f"http://{HOST}:{self.listens_at}{path}", body and json.dumps(body), f"admin:{self.password.read_text()}")
        assert status < 300, f"{self.name}: {path}: {text}"
        return json.loads(text)

    def where(self, site, begin, end, unit=""):
        tags = "".join(f""""{tag}" = '{value}' AND """ for tag, value in self.sites[site].items())
        return f"WHERE {tags}time >= {begin}{unit} AND time < {end}{unit}"

    # Each of these returns a site's total and its warnings, or None if it refuses to answer.

    def by_cql(self, site, begin, end, total="increase(wh) FROM p.meter"):
        result = self.request("/api/v1/query", {"text": f"SELECT {total} {self.where(site, begin, end)} ALLOW FILTERING"})
        return sum(float(row[0] or 0) for row in result["rows"]), [one for one in result["warnings"] if not one.startswith("Aggregation query")]

    def by_influxql(self, site, begin, end):
        query = urllib.parse.urlencode({"db": "p", "q": f"SELECT sum(used) FROM meter {self.where(site, begin, end, 'ms')}"})
        [result] = self.request(f"/query?{query}")["results"]
        assert "error" not in result, result
        return sum(one["values"][0][1] for one in result.get("series", [])), [one["text"] for one in result.get("messages", [])]

    def by_report(self, site, begin, end, *flags, table="p.meter", column="wh", aggregate="increase"):
        tags = [word for tag, value in self.sites[site].items() for word in ("--tag", f"{tag}={value}")]
        period = [time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(edge // 1000)) for edge in (begin, end)]
        outcome = self.run("report", table, "--column", column, "--aggregate", aggregate, "--from", period[0], "--to", period[1], *tags, *flags)
        if flags and outcome.code == 1 and not outcome.out and "not known to be complete" in outcome.err:
            return None
        lines = list(csv.reader(done(outcome).out.splitlines()))[1:]
        return sum(float(cell or 0) for line in lines for cell in line[1:]), [line[0] for line in lines if line[0].startswith("WARNING:")]

    def by_bill(self, site, begin, end):
        return self.by_report(site, begin, end, "--require-complete")

    def by_rollup(self, site, begin, end):
        return self.by_cql(site, begin, end, "sum(used_sum) FROM p.meter_2s")

    def by_rollup_bill(self, site, begin, end):
        return self.by_report(site, begin, end, "--require-complete", table="p.meter_2s", column="used_sum", aggregate="sum")

    def by_tile(self, site, _begin, _end):
        """Its range is always the whole run."""
        [tile] = [one for one in self.request("/api/v1/overview")["tiles"] if one["name"] == site]
        assert not tile["error"] or "still reading" in tile["error"], tile
        if tile["error"] or tile["read_ms"] is None or tile["chart"]["loading"]:
            return None
        return sum(point[1] for line in tile["lines"] for point in line["points"]), tile["warnings"]


class Question(NamedTuple):
    box: Box
    site: str
    way: str

    def __str__(self):
        return f"{self.way} about {self.site} at {self.box.name}"

    def demands_proof(self):
        return self.way.endswith("bill")


class Fault(NamedTuple):
    part: str  # a node, or SITE-broker
    how: str  # "kill", or a cut of the link on which that part sends (relay.py)


class Fleet:
    def __init__(self, folder, stack, seed):
        (folder / "password").touch(0o600)
        (folder / "password").write_text("a-long-secret")
        self.rng, self.counts = random.Random(seed), collections.Counter()
        self.boxes = {name: Box(folder, name, {name: {}}) for name in SITES}
        self.boxes["region"] = Box(folder, "region", {name: {"site": name} for name in SITES})
        self.boxes["top"] = Box(folder, "top", {name: {"site": "region", "site::tag": name} for name in SITES})
        brokers = {name: broker(folder, name) for name in SITES}
        for server in (*brokers.values(), *self.boxes.values()):
            stack.callback(server.kill)
            server.start()
        ports = {f"{name}-broker": one.listens_at for name, one in brokers.items()}
        ports |= {name: self.boxes[hub].cql_port for name, hub in (("north", "region"), ("south", "region"), ("region", "top"))}
        self.links = {part: Relay(port, HOST, HOST) for part, port in ports.items()}
        self.ops = {name: stack.enter_context(receiver()) for name in self.boxes}
        self.connect()
        self.begin = now() // WINDOW_MS * WINDOW_MS
        self.plant = stack.enter_context(Plant(seed, {name: (HOST, one.listens_at) for name, one in brokers.items()}))
        self.questions = [Question(box, site, way) for box in self.boxes.values() for site in box.sites
                          for way in ("cql", "influxql", "report", "bill", "tile", *(("rollup", "rollup_bill") if box.name == "top" else ()))]
        self.has_had = dict.fromkeys(self.questions, 0)  # the time before which it has had all readings
        self.has_warned = set()  # of the present faults
        self.watch()

    def connect(self):
        for name, hub in (("region", "top"), ("north", "region"), ("south", "region")):
            token = self.boxes[hub].ask("site", "add", name, "--keyspace", "p", "--address", f"{HOST}:{self.links[name].port}").strip()
            self.boxes[name].ask("hub", "join", token, "--report-every", "3s")
            if name != "south":
                self.boxes[name].ask("uplink", "set", "hub", "--gather", 0)
        for name in SITES:
            box = self.boxes[name]
            for topic in ("meter", "freezer"):
                box.ask("mqtt", "add", topic, "--table", f"p.{topic}", "--flatten", "--key", "id", "--time-member", "at")
            box.ask("mqtt", "source", "add", "plant", "--url", f"mqtt://{HOST}:{self.links[f'{name}-broker'].port}")
            until(f"{name} subscribes", lambda box=box: box.request("/api/v1/mqtt/sources")["sources"][0]["state"] == "subscribed")

    def watch(self):
        """Adds the roll-up, the tiles and the rules. With so short a --late, whatever has waited in a queue is late."""
        top = self.boxes["top"]
        for site in self.plant.sites.values():
            site.cool_down("a")
        for table in ("meter", "freezer"):
            until(f"p.{table} has reached the top", lambda table=table: all(
                f"={name}" in top.run("report", f"p.{table}", "--column", "wh" if table == "meter" else "degrees", "--from",
                                      time.strftime("%Y-%m-%d", time.gmtime(self.begin // 1000)), "--to",
                                      time.strftime("%Y-%m-%d", time.gmtime(self.begin // 1000 + 2 * 86400))).out for name in SITES))
        top.ask("rollup", "add", "p.meter", "--every", "2s", "--keep", "sum")
        for name, box in self.boxes.items():
            box.ask("alert", "destination", "add", "ops", "--url", self.ops[name].url)
            box.ask("alert", "add", "warm", "--to", "ops", "--table", "p.freezer", "--column", "degrees", "--above", 0,
                    "--for", f"{FOR_MS // 1000}s", "--every", "1s", "--late", "5s")
            for site, tags in box.sites.items():
                box.request("/api/v1/overview/tiles", {"name": site, "keyspace": "p", "table": "meter", "columns": ["wh"], "kind": "chart",
                                                       "series": [{"key": tags | {"topic": "meter", "id": "main"}}], "aggregate": "increase",
                                                       "range_seconds": 6000})
        top.ask("alert", "add", "low", "--to", "ops", "--table", "p.meter_2s", "--column", "used_sum", "--below", LOW_WINDOW, "--every", "1s")

    def edges(self):
        """The ends of windows so far."""
        return [at for at in range(self.begin + WINDOW_MS, now(), WINDOW_MS) if all(one.is_clean_edge(at) for one in self.plant.sites.values())]

    def next_edge(self):
        after = now()
        return until("a window ends", lambda: [at for at in self.edges() if at > after])[0]

    def check(self, question, begin, end):
        """Judges one answer, and returns "right", "warned", "recent" (it lacks only what it may) or "refused"."""
        site, asked, is_tile = self.plant.sites[question.site], now(), question.way == "tile"
        answer = getattr(question.box, f"by_{question.way}")(question.site, begin, end)
        if answer is None:
            self.counts.update(refused=1)
            return "refused"
        total, warnings = answer
        begin = self.begin if is_tile else begin
        truth = site.used(begin, end)
        is_right = truth <= total <= site.used(begin, now()) if is_tile else total == truth
        story = f"{question}, from {(begin - asked) / 1000} to {(end - asked) / 1000} s, is {total} of {truth} with the warnings {warnings}"
        if question.demands_proof():
            assert is_right and not warnings, story
        elif not is_right and not warnings:
            assert question not in self.has_warned, f"{story}, although it has warned of the fault"
            due = max(self.has_had[question], asked - OVERDUE_MS - (CHART_AGE_MS if is_tile else 0))
            assert abs(total - truth) <= site.used(due, end), f"{story}, and lacks readings from before {(due - asked) / 1000} s"
        if is_right and begin == self.begin:
            self.has_had[question] = max(self.has_had[question], end)
        verdict = "warned" if warnings else "right" if is_right else "recent"
        self.counts.update(["answers", verdict] + ["right and warned"] * (is_right and bool(warnings)))
        return verdict

    def sweep(self, end=None):
        """Asks each question about the whole run until `end`, and some about any period. Returns the verdicts on the first."""
        edges, verdicts = self.edges(), {}
        for question in self.questions:
            if question.box.process:
                verdicts[question] = self.check(question, self.begin, end or edges[-1])
                if self.rng.random() < 0.3:
                    self.check(question, *sorted(self.rng.sample([self.begin, *edges], 2)))
        time.sleep(1.5)  # only paces the questions; the answers decide the test
        return verdicts

    def sweep_until(self, verdict, questions, end=None):
        """Yields each question when it first gets that verdict."""
        waiting, deadline = set(questions), time.monotonic() + PATIENCE_SECONDS
        while waiting:
            assert time.monotonic() < deadline, f"never {verdict}: {sorted(map(str, waiting))}"
            reached = {question for question, its in self.sweep(end).items() if its == verdict} & waiting
            waiting -= reached
            yield from reached

    def settle(self):
        """Waits until every question has had a right answer without a warning."""
        list(self.sweep_until("right", self.questions, self.next_edge()))

    def is_behind(self, question, fault):
        path = [f"{question.site}-broker", question.site, "region", "top"]
        return fault.part in path[:path.index(question.box.name)]

    def suffer(self, faults, until_noticed=True):
        """A freezer is warm for a moment as the faults begin, so the end of that short excursion has to wait."""
        for site in self.plant.sites.values():
            site.warm_up("d")
        time.sleep(FOR_MS / 3000)  # a third of --for, so that the excursion is short
        for fault in faults:
            self.boxes[fault.part].kill() if fault.how == "kill" else self.links[fault.part].cut(fault.how)
        for site in self.plant.sites.values():
            site.cool_down("d")
            site.warm_up("e")
        long_enough = now() + FOR_MS + 1000
        self.next_edge()
        affected = [one for one in self.questions if one.box.process and not one.demands_proof() and any(self.is_behind(one, each) for each in faults)]
        for question in self.sweep_until("warned", affected if until_noticed else []):
            self.has_warned.add(question)
        while self.sweep() and now() < long_enough:
            pass
        for site in self.plant.sites.values():
            site.cool_down("e")
        self.has_warned.clear()
        for fault in faults:
            self.boxes[fault.part].start() if fault.how == "kill" else self.links[fault.part].mend()

    def fired(self, name, rule="warm"):
        """So many changes are a flood, whose later messages wait for minutes. The history has them at once."""
        history = self.boxes[name].request(f"/api/v1/alerts/history?rule={rule}&limit=1000")["history"]
        return [change for change in self.ops[name].changes(rule) + history if change["state"] == "firing"]

    def check_alerts(self):
        until("all freezers are cold", lambda: not any(site.warm for site in self.plant.sites.values()))
        for name, box in self.boxes.items():
            excursions = [one for site in box.sites for one in self.plant.sites[site].excursions]
            long = {one.degrees for one in excursions if one.lasted(FOR_MS)}
            with contextlib.suppress(AssertionError):
                until("all are reported", lambda name=name, long=long: long <= {one["value"] for one in self.fired(name)})
            unreported = long - {one["value"] for one in self.fired(name)}
            missed = [one for one in excursions if one.degrees in unreported]
            assert not missed, f"{name} has not reported {missed} of the run that began at {self.begin}"
            until(f"the alerts of {name} end", lambda box=box: not [
                one for one in json.loads(box.ask("alert", "list", "--json"))["firing"] if one["rule"] == "warm"])
            confirmed = {one["value"] for one in self.fired(name) if not one.get("unconfirmed")}
            short = [one for one in excursions if one.was_shorter_than(FOR_MS)]
            false = [one for one in short if one.degrees in confirmed]
            assert not false, f"{name} has confirmed {false} of the run that began at {self.begin}"
            doubted = {one["value"] for one in self.fired(name)} & {one.degrees for one in short}
            self.counts.update(long=len(long), confirmed=len(long & confirmed), short=len(short), doubted=len(doubted))
        for change in self.fired("top", "low"):
            site = self.plant.sites[change["tags"]["site::tag"]]
            at = change.get("time_ms") or round(datetime.datetime.fromisoformat(change["time"]).timestamp() * 1000)
            used = site.used(at, at + WINDOW_MS)
            assert change.get("unconfirmed") or used == change["value"] or not site.is_clean_edge(at + WINDOW_MS), (
                f"{change}, but the window has {used}, in the run that began at {self.begin}")


def random_faults(rng):
    parts = rng.sample(["north-broker", "south-broker", "north", "south", "region", "top"], rng.choice([1, 2, 2, 3]))
    hows = {"top": ["kill"], "north-broker": ["reset", "silence"], "south-broker": ["reset", "silence"]}
    return [Fault(part, rng.choice(hows.get(part, ["kill", "reset", "silence"]))) for part in parts], rng.random() < 0.7


@test
def outages():
    """Through cut links and killed nodes, totals at three levels are right or warn, every excursion is reported, and no short one is confirmed"""
    for seed in map(int, os.environ.get("RINGLET_PLANT_SEEDS", "1").split()):
        rng = random.Random(seed)
        rounds = [([Fault("north-broker", "reset"), Fault("south", "kill")], True), ([Fault("region", "reset")], True),
                  ([Fault("north", "reset"), Fault("top", "kill")], False)]
        rounds += [random_faults(rng) for _ in range(int(os.environ.get("RINGLET_PLANT_OUTAGES", "0")))]
        with Folder() as folder, contextlib.ExitStack() as stack:
            fleet = Fleet(folder, stack, seed)
            fleet.settle()
            fleet.plant.allow_excursions(True)
            fleet.counts.clear()
            fleet.settle()
            healthy, fleet.counts = fleet.counts, collections.Counter()
            assert healthy["warned"] == 0, healthy
            for number, (faults, until_noticed) in enumerate(rounds, 1):
                print(f"seed {seed}, at {(now() - fleet.begin) // 1000} s: {', '.join(f'{one.part} ({one.how})' for one in faults)}", flush=True)
                fleet.suffer(faults, until_noticed)
                fleet.plant.allow_excursions(number < len(rounds))
                fleet.settle()
            fleet.check_alerts()
        for name, count in (("a healthy fleet", healthy), ("a fleet with outages", fleet.counts)):
            print(f"{name}: of {count['answers']} answers, {(count['right'] + count['right and warned']) / count['answers']:.1%} are right, "
                  f"{count['warned'] / count['answers']:.1%} have a warning, and {count['recent'] / count['answers']:.1%} lack only the newest "
                  f"readings without one; {count['refused']} more were refused", flush=True)
        print("alerts: all {long} excursions were reported, {confirmed} as confirmed; of {short} short ones, {doubted} fired as unconfirmed "
              "and none as confirmed".format_map(fleet.counts), flush=True)
