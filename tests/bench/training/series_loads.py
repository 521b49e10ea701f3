"""Training loads of sensor readings: line protocol, MQTT, queries and uplinks. A failed request ends the training."""

import http.client
import itertools
import json
import random
import time
import urllib.parse
from collections.abc import Iterable, Iterator

import mqtt_publisher
from members import Member, Ring, replicated, until
from suite import done

NOW = int(time.time())
MQTT_PORT = 1883
INFLUXQL = (
    "SELECT mean(flow) FROM pumps WHERE time > now() - 2d GROUP BY time(20m), pump",
    "SELECT max(flow), min(flow), count(flow) FROM pumps WHERE field = 'f1' AND time > now() - 1d GROUP BY time(1h) fill(previous)",
    "SELECT last(flow), last(state) FROM pumps GROUP BY pump",
    "SELECT sum(litres) FROM pumps GROUP BY field",
    "SELECT derivative(max(litres), 1m) FROM pumps WHERE pump =~ /^p1/ AND time > now() - 12h GROUP BY time(10m), pump",
    "SELECT median(flow) FROM pumps WHERE pump = 'p3' AND time > now() - 1d GROUP BY time(3h)",
    "SELECT flow, litres FROM pumps WHERE pump = 'p7' AND time > now() - 20h",
    "SHOW TAG VALUES FROM pumps WITH KEY = pump",
    "SELECT * FROM pumps WHERE flow > 48 AND time > now() - 1d",
    "SELECT mean(flow), mean(bar) FROM pumps WHERE litres > 900 GROUP BY field",
    "SELECT max(ratio) FROM (SELECT flow / bar AS ratio FROM pumps WHERE time > now() - 10h GROUP BY pump) GROUP BY field",
)
OF_MANY_SERIES = (
    "SELECT flow FROM meters WHERE pump = 'p911'",
    "SELECT min(flow) FROM meters WHERE (pump = 'p5' OR pump = 'p2024') AND field = 'f5' GROUP BY time(2m)",
    "SHOW TAG VALUES FROM meters WITH KEY = field",
)
CQL = (
    "SELECT series, avg(flow), max(litres) FROM farm.pumps GROUP BY series",
    "SELECT series, floor(time, 6h), avg(flow) FROM farm.pumps GROUP BY series, floor(time, 6h)",
    "SELECT field, count(*), sum(flow) FROM farm.pumps GROUP BY field ALLOW FILTERING",
    "SELECT series, time, flow FROM farm.pumps PER PARTITION LIMIT 1",
)


def lines(measurement: str, series: int, steps: int, *, is_wide: bool = False) -> Iterator[str]:
    """Each series reports once a minute until now. Wide lines have several types of field, and times that jitter."""
    rng = random.Random(series)
    flows = [rng.uniform(5, 50) for _ in range(series)]
    for step, pump in itertools.product(range(steps), range(series)):
        flows[pump] += rng.gauss(0, 0.2)
        more = f',litres={step * 17 + pump}i,bar={flows[pump] / 7:.3f},on=true,state="ok"' if is_wide else ""
        time_ms = (NOW - 60 * (steps - step)) * 1000 + (rng.randrange(40) if is_wide else 0)
        yield f"{measurement},field=f{pump % 7},pump=p{pump} flow={flows[pump]:.2f}{more} {time_ms * 10**6}"


def post(node: Member, path: str, bodies: Iterable[str]) -> None:
    connection = http.client.HTTPConnection(node.address, 8080, timeout=120)
    for body in bodies:
        connection.request("POST", path, body.encode(), {"Content-Type": "application/x-www-form-urlencoded"})
        response = connection.getresponse()
        text = response.read()
        if response.status >= 300 or b'"error"' in text:
            raise RuntimeError(f"{path} failed with status {response.status}: {text[:300]!r}")
    connection.close()


def write(node: Member, points: Iterator[str], batch: int) -> None:
    post(node, "/write?db=farm", iter(lambda: "\n".join(itertools.islice(points, batch)), ""))


def ask(node: Member, times: int) -> None:
    post(node, "/query?db=farm", [urllib.parse.urlencode({"q": text}) for text in INFLUXQL] * times)
    done(node.ask("cql", "-e", ";".join(["CONSISTENCY QUORUM", *CQL * times])))


def create(ring: Ring, replicas: int = 1) -> Member:
    done(ring.members[0].ask("cql", "-e", replicated("farm", replicas)))
    return ring.members[0]


def few_series() -> None:
    with Ring(1) as ring:
        node = create(ring)
        write(node, lines("valves", 40, 10_000), 2000)
        write(node, lines("meters", 2500, 120), 700)
        write(node, lines("pumps", 300, 300, is_wide=True), 100)
        done(node.ask("flush"))
        done(node.ask("compact", "farm"))


def many_series() -> None:
    with Ring(1) as ring:
        node = create(ring)
        write(node, lines("meters", 70_000, 8), 3000)
        done(node.ask("flush"))
        post(node, "/query?db=farm", [urllib.parse.urlencode({"q": "SELECT max(flow) FROM meters GROUP BY pump"})])
        done(node.ask("cql", "-e", "SELECT max(flow) FROM farm.meters GROUP BY pump, floor(time, 1h) ALLOW FILTERING"))
        post(node, "/query?db=farm", [urllib.parse.urlencode({"q": text}) for text in OF_MANY_SERIES] * 400)
        post(node, "/query?db=farm", [urllib.parse.urlencode({"q": "SELECT last(flow) FROM meters WHERE pump =~ /^p404/"})] * 10)


def fleet_queries() -> None:
    """Queries of all series of a table whose files were not merged."""
    with Ring(1) as ring:
        node, points = create(ring), lines("pumps", 1500, 280, is_wide=True)
        for _ in range(3):
            write(node, itertools.islice(points, 120_000), 3000)
            done(node.ask("flush"))
        write(node, points, 1500)
        latest = "SELECT * FROM pumps GROUP BY pump ORDER BY time DESC LIMIT 1"
        post(node, "/query?db=farm", [urllib.parse.urlencode({"q": text}) for text in (*INFLUXQL, latest)] * 3)


def queries() -> None:
    """Readings in sstables and in memory, on one node and on three replicas."""
    for size, times in ((1, 40), (3, 10)):
        with Ring(size) as ring:
            node, points = create(ring, size), lines("pumps", 30, 2500, is_wide=True)
            write(node, itertools.islice(points, 70_000), 1000)
            for member in ring.members:
                done(member.ask("flush"))
            write(node, points, 30)
            ask(node, times)


def uplinks() -> None:
    """A gateway takes MQTT, evaluates an alert rule, rolls readings up and forwards them as CQL and as line protocol."""
    with Ring(1, lambda _: ("--mqtt-port", MQTT_PORT)) as site, Ring(1, first=2) as cloud, Ring(1, first=3) as influx:
        node, target, by_url = create(site), create(cloud), create(influx)
        for each in (node, target):
            write(each, lines("meters", 1, 1), 1)
        done(node.ask("mqtt", "add", "lines/#", "--keyspace", "farm"))
        done(node.ask("mqtt", "add", "tanks/{tank}", "--table", "farm.tanks"))
        done(node.ask("rollup", "add", "farm.meters", "--every", "5m", "--keep", "avg,max"))
        done(node.ask("alert", "add", "burst", "--table", "farm.meters", "--column", "flow", "--above", "500"))
        done(node.ask("uplink", "add", "cloud", "--to", target.address, "--table", "farm.meters"))
        done(node.ask("uplink", "add", "influx", "--to", f"http://{by_url.address}:8080/write?db=farm", "--format", "line-protocol",
                      "--table", "farm.meters"))
        messages = [("lines/meters", line) for line in lines("meters", 150, 300)]
        messages += [(f"tanks/t{number % 50}", json.dumps({"time": NOW - number, "level": number % 400 / 4})) for number in range(15_000)]
        mqtt_publisher.publish(MQTT_PORT, mqtt_publisher.packets(messages), host=node.address)
        until("the uplinks have sent the readings", lambda: min(count(target), count(by_url)) >= 150 * 300, 300)


def hub() -> None:
    """A site sends its readings to a hub."""
    with Ring(1) as site, Ring(1, first=2) as center:
        node, target, secret = create(site), create(center), center.path / "password"
        secret.touch(0o600)
        secret.write_text("only for training")
        done(target.ask("cql", "-e", f"CREATE ROLE admin WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = '{secret.read_text()}'"))
        login = ("--user", "admin", "--password-file", secret)
        done(node.ask("hub", "join", done(target.ask("site", "add", "north", "--keyspace", "farm", *login)).out.strip()))
        write(node, lines("meters", 200, 400), 200)
        until("the hub has the readings", lambda: count(target, *login) == 200 * 400, 300)


def count(node: Member, *login: object) -> int:
    time.sleep(1)  # each poll scans the table, which must not outweigh the load in the profile
    outcome = node.ask("cql", *login, "--json", "-e", "SELECT count(*) FROM farm.meters")
    return int(outcome.rows()[0]["count"]) if outcome.code == 0 else 0


LOADS = (few_series, many_series, queries, fleet_queries, uplinks, hub)
