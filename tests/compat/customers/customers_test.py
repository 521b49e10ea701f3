"""A login or a display link that is limited to tag values learns nothing of other series, on any port, and no file lifts its limit."""

import base64
import contextlib
import json
import os
import pathlib
import random
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

from answers import until
from cassandra import InvalidRequest, Unauthorized
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster
from cassandra.query import BatchStatement
from free_port import free_port
from suite import BINARY, HOST, Folder, Outcome, done, refused, ringlet, run_all, test

SEED = int(os.environ.get("RINGLET_CUSTOMERS_SEED", "1"))
PASSWORD = "long enough"
NOW = int(time.time()) // 60 * 60
# These differ between any two runs. The simulator compares paging states byte for byte.
VARYING = {"now_ms", "read_ms", "micros", "evaluated_ms", "key", "page_state"}


class Box:
    def __init__(self, folder: pathlib.Path, number: int, ports: list[int]) -> None:
        self.address = f"{HOST.rpartition('.')[0]}.{number}"
        self.folder, self.ports, self.password = folder, ports, folder / "password"
        self.password.write_text(PASSWORD)
        self.password.chmod(0o600)

    @contextlib.contextmanager
    def running(self, *flags: object) -> Iterator["Box"]:
        ports = [word for name, port in zip(("cql", "http", "peer", "mqtt"), self.ports, strict=True) for word in (f"--{name}-port", port)]
        command = [BINARY, "serve", "--data", self.folder / self.address, "--listen", self.address, "--memory", "128M", "--shards", 1, "--telemetry", "off"]
        with subprocess.Popen([*map(str, [*command, *ports, *flags])], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                until(f"{self.address} starts", lambda: self.command("role", "list").code == 0)
                yield self
            finally:
                process.kill()

    def command(self, *words: object) -> Outcome:
        return self.command_of("admin", *words)

    def command_of(self, login: str, *words: object) -> Outcome:
        return ringlet(*words, "--host", self.address, "--http-port", self.ports[1], "--user", login, "--password-file", self.password)

    def send(self, login: str, route: str, body: object = None) -> tuple[int, str]:
        """`login` is a role's name or a token."""
        method, path = route.split()
        credentials = f"Bearer {login}" if login.startswith("rl_") else "Basic " + base64.b64encode(f"{login}:{PASSWORD}".encode()).decode()
        data = None if body is None else (body if isinstance(body, str) else json.dumps(body)).encode()
        request = urllib.request.Request(f"http://{self.address}:{self.ports[1]}{path}", data, {"Authorization": credentials}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def ok(self, route: str, body: object = None, login: str = "admin") -> Any:
        status, text = self.send(login, route, body)
        assert status < 300, (route, body, text)
        return json.loads(text) if text else None

    def cql(self, text: str, login: str = "admin") -> Any:
        return self.ok("POST /api/v1/query", {"text": text, "consistency": "ALL"}, login)

    def add_customer(self) -> None:
        done(self.command("role", "add", "miller", "--new-password-file", self.password, "--only", "customer=miller"))
        self.cql("GRANT ALL ON ALL KEYSPACES TO miller")

    def limits(self) -> dict[str, str]:
        return {row[0]: row[3] for row in self.cql("LIST ROLES")["rows"]}


@contextlib.contextmanager
def boxes(count: int = 1) -> Iterator[list[Box]]:
    ports = [free_port() for _ in range(4)]
    with Folder() as folder, contextlib.ExitStack() as stack:
        first, *others = every = [Box(folder, number + 1, ports) for number in range(count)]
        stack.enter_context(first.running("--admin-password-file", first.password))
        for size, box in enumerate(others, 2):
            stack.enter_context(box.running("--join", f"{first.address}:{ports[2]}", "--token", first.ok("POST /api/v1/invitations", {})["token"]))
            until("it has joined", lambda: [node["state"] for node in first.ok("GET /api/v1/ring")["nodes"]] == ["up"] * size)  # noqa: B023
        first.cql(f"CREATE KEYSPACE solar WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {min(count, 2)}}}")
        yield every


def readings(draw: random.Random, customer: str, devices: int) -> str:
    """The last reading of every other device is above 1,000."""
    return "".join(f"meter,customer={customer},device={customer}{device} kwh={draw.randrange(900) + 1000 * (age == 1 and device % 2 == 0)} {NOW - 60 * age}\n"
                   for device in range(devices) for age in range(1, 5))


def steady(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: bool(member) if name in VARYING else steady(member) for name, member in value.items()}
    return [steady(item) for item in value] if isinstance(value, list) else value


def influxql(text: str) -> str:
    return "/query?" + urllib.parse.urlencode({"db": "solar", "q": text})


def own_requests(link: str) -> dict[str, list[tuple[str, object]]]:
    """For each route that admits a limited login or link, the query strings and bodies to send."""
    period = {"keyspace": "solar", "table": "meter", "from": time.strftime("%Y-%m-%dT%H:%M", time.gmtime(NOW - 600)),
              "to": time.strftime("%Y-%m-%dT%H:%M", time.gmtime(NOW)), "every": "5m", "column": "kwh"}
    statements = ["SELECT * FROM solar.meter", "SELECT count(*), sum(kwh) FROM solar.meter", "SELECT * FROM solar.meter WHERE series = 'customer=chen,device=chen0'",
                  "SELECT * FROM solar.chen", "SELECT * FROM solar.Chen_notes", "SELECT keyspace_name, table_name FROM system_schema.tables", "DESCRIBE TABLES",
                  "SELECT * FROM system.size_estimates", "SELECT * FROM system_views.clients", "SELECT * FROM system_traces.sessions", "LIST ROLES",
                  "SELECT * FROM ringlet_alerts.history", "USE ringlet_alerts", "TRUNCATE solar.meter", "INSERT INTO solar.chen (nothing) VALUES (1)"]
    shows = ["SELECT * FROM /./ GROUP BY *", "SELECT * FROM chen", "SHOW DATABASES", "SHOW MEASUREMENTS", "SHOW SERIES", "SHOW TAG KEYS", "SHOW FIELD KEYS",
             "SHOW TAG VALUES WITH KEY =~ /./", "SHOW RETENTION POLICIES", "DELETE FROM meter", "CREATE DATABASE solar"]
    queries = [(influxql(text).removeprefix("/query"), None) for text in shows]
    meter, keys = {"keyspace": "solar", "table": "meter"}, [{"key": [f"customer={name},device={name}0"]} for name in ("miller", "chen")]
    chart = meter | {"fields": ["kwh"], "from_ms": (NOW - 600) * 1000, "to_ms": NOW * 1000}
    return {"POST /api/v1/readings/series": [("", meter), ("", meter | {"partitions": 4}), ("", meter | {"table": "chen"})],
            "POST /api/v1/readings/groups": [("", meter | more) for more in ({}, {"group_by": "customer"}, {"group_by": "device"})],
            "POST /api/v1/readings/rows": [("", meter | key | {"fields": ["kwh"], "count": 9}) for key in keys],
            "POST /api/v1/readings/chart": [("", chart | more) for more in (*keys, {}, {"group_by": "device", "aggregate": "max"}, {"table": "chen"})],
            "POST /api/v1/query": [("", {"text": text, "trace": True, "page_size": 5, "consistency": "ALL"}) for text in statements],
            "POST /api/v1/report": [("", period | more) for more in ({}, {"table": "chen"}, {"series": [{"tags": {"customer": "chen"}}]})],
            "GET /query": list(queries), "POST /query": list(queries), "POST /api/v1/overview/display": [("", {"token": link})],
            "GET /api/v1/alerts/history": [("", None), ("?limit=1", None), ("?rule=of-chen", None)],
            **{f"GET /api/v1/{path}": [("", None)] for path in ("schema", "alerts", "overview", "overview/tiles")}}


def answers_of_all_routes(count: int, foreign_devices: int) -> list[tuple[str, int, Any]]:
    with boxes(count) as ring:
        office, box = ring[0], ring[-1]
        lines = readings(random.Random(SEED), "miller", 3) + readings(random.Random(-SEED), "chen", foreign_devices)
        office.ok("POST /write?db=solar&precision=s&consistency=all", lines + ("chen v=1\n" if foreign_devices else ""))
        rule = {"kind": "above", "keyspace": "solar", "table": "meter", "column": "kwh", "limit": 999, "every_seconds": 1}
        office.ok("POST /api/v1/alerts", rule | {"name": "high", "late_seconds": 86400})
        office.ok("POST /api/v1/alerts", rule | {"name": "of-chen", "tags": {"device": "chen0"}})
        tile = {"keyspace": "solar", "table": "meter", "columns": ["kwh"]}
        office.ok("POST /api/v1/overview/tiles", tile | {"name": "all", "kind": "chart", "group_by": "device", "range_seconds": 86400})
        for name in ("miller", "chen"):
            office.ok("POST /api/v1/overview/tiles", tile | {"name": name, "series": [{"key": {"series": f"customer={name},device={name}0"}}]})
        office.add_customer()
        token = office.ok("POST /api/v1/tokens", {"name": "grafana", "role": "miller"})["token"]
        link = office.ok("POST /api/v1/overview/links", {"name": "hall", "only": ["customer=miller"]})["token"]
        firing = 2 + (foreign_devices + 1) // 2 + bool(foreign_devices)
        until("the alerts fire", lambda: len(box.ok("GET /api/v1/alerts")["firing"]) == len(box.ok("GET /api/v1/alerts/history")["history"]) == firing)
        until("the link is known", lambda: box.send(token, "POST /api/v1/overview/display", {"token": link})[0] == 200)
        until("the tiles are read", lambda: all(line["points"] for one in box.ok("GET /api/v1/overview", login=token)["tiles"] for line in one["lines"] or [{"points": []}]))
        until("the rules are checked", lambda: all(one["evaluated_ms"] for one in box.ok("GET /api/v1/alerts")["rules"]))

        own = own_requests(link)
        routes = {f"{route['method']} {route['path']}": route for route in box.ok("GET /api/v1/reference")["routes"]}
        answers = []
        for path, methods in box.ok("GET /api/v1/openapi.json")["paths"].items():
            for method in methods:
                route = f"{method.upper()} {path}"
                known = routes[route.partition("{")[0]]
                assert not known["limited_logins"] or route in own, f"add requests for {route} to own_requests()"
                for query, body in own.get(route, [("", None if method == "get" else {})]):
                    status, text = box.send(token, route.replace("{", "").replace("}", "") + query, body)
                    is_refused = status == 403 and ("limited to tag values" in text or "is not an administrator" in text)
                    assert is_refused or route in own or known["access"] == "public", (route, status, text)
                    assert "chen" not in text or "chen" in (query + json.dumps(body)).lower(), (route, query, body, text)
                    with contextlib.suppress(ValueError):
                        text = steady(json.loads(text))
                    answers.append((f"{route}{query} {body}".replace(link, ""), status, "" if path.endswith("authority") else text))
        assert len(box.ok("GET /api/v1/alerts", login=token)["firing"]) == 2
        assert [(one["name"], len(one["lines"]), len(one["alarms"])) for one in box.ok("POST /api/v1/overview/display", {"token": link})["tiles"]] == [("all", 3, 1), ("miller", 1, 1)]
        assert box.cql("SELECT count(*) FROM solar.meter", token)["rows"] == [["12"]]
        return answers


def compare_databases(count: int) -> None:
    for alone, among_others in zip(answers_of_all_routes(count, 0), answers_of_all_routes(count, 30), strict=True):
        assert alone == among_others, (alone, among_others)


@test
def routes_of_a_node() -> None:
    """every route gives a limited login the same answer whatever rows other customers have"""
    compare_databases(1)


@test
def routes_of_a_ring() -> None:
    """the same holds in a ring"""
    compare_databases(3)


def error_of(session: Any, *statement: object) -> str:
    try:
        session.execute(*statement)
    except (Unauthorized, InvalidRequest) as error:
        return str(error)
    raise AssertionError(f"{statement[0]} was carried out")


@test
def open_connections() -> None:
    """a limit applies at once to a member's open connection and prepared statements, whatever it inherits, and ends its writing"""
    with boxes() as (box,):
        box.ok("POST /write?db=solar&precision=s", "meter,customer=miller kwh=1 1\nmeter,customer=chen kwh=2 1\nweather sun=1 1")
        for text in ("CREATE ROLE millers", f"CREATE ROLE ann WITH LOGIN = true AND PASSWORD = '{PASSWORD}'", "GRANT millers TO ann", "GRANT admin TO ann"):
            box.cql(text)
        login = PlainTextAuthProvider("ann", PASSWORD)
        with Cluster([box.address], port=box.ports[0], auth_provider=login, connect_timeout=30) as cluster:
            ann = cluster.connect()
            point = ann.prepare("SELECT kwh FROM solar.meter WHERE series = ? AND time = 1000 AND nanos = 0")
            insert = ann.prepare("INSERT INTO solar.meter (series, time, nanos) VALUES (?, 0, 0)")

            def seen() -> list[float]:  # later executions take the fast path
                return [row.kwh for _ in range(2) for name in ("miller", "chen") for row in ann.execute(point, [f"customer={name}"])]

            assert seen() == [1, 2, 1, 2]
            ann.execute(insert, ["customer=miller"])
            done(box.command("role", "set", "millers", "--only", "customer=miller"))
            assert seen() == [1, 1]
            for statement in ((insert, ["customer=miller"]), (BatchStatement().add(insert, ["x"]),), (BatchStatement().add("DELETE FROM no.where WHERE a = 1"),),
                              ("ALTER ROLE millers WITH OPTIONS = {'only': ''}",), ("REVOKE millers FROM ann",), ("DROP TABLE solar.weather",)):
                assert "limited to tag values" in error_of(ann, *statement), statement
            assert "OPTIONS" in error_of(ann, "ALTER ROLE ann WITH OPTIONS = {'only': ''}")
            assert "whose partition key has customer" in error_of(ann, "SELECT * FROM solar.weather")
            assert not ann.execute("SELECT * FROM solar.meter", trace=True).get_all_query_traces()
            assert box.send("ann", "POST /write?db=solar", "meter,customer=miller kwh=3")[0] == 403
            with socket.create_connection((box.address, box.ports[3]), 30) as device:
                fields = b"".join(len(text).to_bytes(2) + text for text in (b"device", b"ann", PASSWORD.encode()))
                device.sendall(bytes([0x10, 10 + len(fields)]) + b"\0\4MQTT\4\xc2\0\0" + fields)
                assert device.recv(4, socket.MSG_WAITALL) == b"\x20\2\0\5", "MQTT admits it"
            with Cluster([box.address], port=box.ports[0], auth_provider=login, connect_timeout=30) as later:
                later.connect("solar")
                assert list(later.metadata.keyspaces["solar"].tables) == ["meter"]
            done(box.command("role", "set", "millers", "--only", "customer=chen"))
            assert seen() == [2, 2]
            refused(box.command("role", "remove", "millers"), "would lift the limit")
            refused(box.command("role", "set", "admin", "--only", "customer=chen"), "no superuser")
            assert "no series" in done(box.command("role", "set", "ann", "--only", "customer=miller")).err
            assert seen() == []
            for name in ("ann", "millers"):
                done(box.command("role", "set", name, "--unlimited"))
            assert seen() == [1, 2, 1, 2]


@test
def sites() -> None:
    """in a hub's table, `site` is the column of the key, and different tags must all match"""
    with boxes() as (box,):
        box.cql("CREATE TABLE solar.meter (site text, series text, time timestamp, nanos int, customer text STATIC, kwh int, PRIMARY KEY ((site, series), time, nanos))")
        for kwh, key in enumerate(("'north', 'customer=miller'", "'west', 'customer=miller'", "'north', 'customer=chen'", "'south', 'customer=miller,site=north'")):
            box.cql(f"INSERT INTO solar.meter (site, series, time, nanos, kwh) VALUES ({key}, 0, 0, {kwh})")
        box.add_customer()
        done(box.command("role", "set", "miller", "--only", "site=north", "--only", "site=west", "--only", "customer=miller"))
        assert sorted(box.cql("SELECT kwh FROM solar.meter", "miller")["rows"]) == [["0"], ["1"]]
        assert "customer=miller,site=north,site=west" in done(box.command("role", "list")).out


@test
def long_history() -> None:
    """the history of other customers' alerts pushes out no own change, also when all have one time"""
    with boxes() as (box,):
        box.ok("POST /write?db=solar&precision=s", f"meter,customer=miller kwh=1 {NOW}")
        box.ok("POST /api/v1/alerts", {"name": "high", "kind": "above", "keyspace": "solar", "table": "meter", "column": "kwh", "limit": 0, "every_seconds": 1})
        until("the history exists", lambda: box.ok("GET /api/v1/alerts/history")["history"])
        box.add_customer()
        later = (NOW + 86400) * 1000
        rows = [[later + n // 600, f"{n:04}", "customer=miller" if n % 400 == 399 else "customer=chen"] for n in range(1200)]
        box.ok("POST /api/v1/query", {"text": "INSERT INTO ringlet_alerts.history (rule, time, key, series) VALUES ('high', ?, ?, ?)", "values_list": rows})
        assert [one["key"] for one in box.ok("GET /api/v1/alerts/history?limit=3", login="miller")["history"]] == ["0799", "1199", "0399"]


@test
def history_of_changed_rules() -> None:
    """a login keeps its history while the rule stays on its table, and gets none from a table that the name watched before"""
    with boxes() as (box,):
        def values(login: str) -> list[float]:
            return sorted(one["value"] for one in box.ok("GET /api/v1/alerts/history", login=login)["history"] if one["state"] == "firing")

        def put(table: str, *fired: int, **more: object) -> None:
            box.ok("POST /api/v1/alerts", {"name": "high", "kind": "above", "keyspace": "solar", "table": table, "column": "kwh", "limit": 0,
                                           "every_seconds": 1, "replace": True} | more)
            until("the history has the alerts", lambda: set(fired) <= set(values("admin")))

        box.ok("POST /write?db=solar&precision=s", "".join(f"{series} kwh={kwh} {NOW - 60}\n" for kwh, series in enumerate(
            ("costs,customer=miller,secret=1", "meter,customer=miller", "meter,customer=chen"), 1)))
        for name, flags in (("miller", ("--only", "customer=miller")), ("staff", ())):
            done(box.command("role", "add", name, "--new-password-file", box.password, *flags))
            box.cql(f"GRANT SELECT ON solar.meter TO {name}")
        put("costs", 1)
        assert values("miller") == values("staff") == []
        put("meter", 2, 3)
        assert (values("miller"), values("staff")) == ([2], [2, 3])
        assert "secret" not in box.send("miller", "GET /api/v1/alerts/history")[1] + box.send("staff", "GET /api/v1/alerts/history")[1]
        done(box.command("alert", "set", "high", "--above", "0.5"))
        assert (values("miller"), values("staff")) == ([2], [2, 3])
        listed = done(box.command_of("miller", "alert", "list")).out
        assert listed.replace("|", "").split()[:3] == ["rule", "condition", "firing"] and not any(word in listed for word in ("nobody", "destination", "no row")), listed
        for limit in (10, 20):
            put("meter", tags={"customer": "chen"}, limit=limit)
            assert values("miller") == [2]
        done(box.command("alert", "remove", "high"))
        put("costs", limit=10)
        done(box.command("alert", "remove", "high"))
        put("meter", limit=10)
        assert values("miller") == []


@test
def mistaken_limits() -> None:
    """a limit can be given as it is listed, and a misspelled or lifted one gets a warning"""
    with boxes() as (box,):
        box.ok("POST /write?db=solar", "meter,customer=miller kwh=1\nmeter,customer=mill kwh=1\nmeter,customer=a\\,b kwh=1")
        box.add_customer()
        for only, count in (("customer=miller,customer=mill", "2"), ("customer=a\\,b", "1")):
            assert not done(box.command("role", "set", "miller", "--only", only)).err
            assert box.cql("SELECT count(*) FROM solar.meter", "miller")["rows"] == [[count]]
            assert only.replace("miller,customer=mill", "mill,customer=miller") in done(box.command("role", "list")).out
        for noun in ("role", "display"):
            assert "no table has the tag custmer" in done(box.command(noun, "add", "typo", "--only", "custmer=miller")).err
            for only in ("", "customer=a,b"):
                assert box.command(noun, "add", "wrong", "--only", only).code != 0
        assert "one value" in box.ok("POST /api/v1/overview/links", {"name": "pair", "only": ["customer=a,customer=b"]})["warnings"][0]
        (box.folder / "setup.toml").write_text('[[role]]\nname = "filed"\nonly = ["custmer=a"]\n')
        outcome = done(box.command("setup", "apply", box.folder / "setup.toml"))
        assert "no table has the tag custmer" in outcome.out + outcome.err
        for text in ("CREATE ROLE kid", "CREATE ROLE plain", "GRANT miller TO kid", "GRANT plain TO kid"):
            box.cql(text)
        assert not box.cql("REVOKE plain FROM kid").get("warnings")
        assert "kid is no longer limited" in box.cql("REVOKE miller FROM kid")["warnings"][0]
        assert "limited to tag values" in box.send("miller", "POST /api/v1/alerts/mute", {"name": "high", "seconds": 1})[1]


@test
def many_displays() -> None:
    """each link shows its own tiles, whatever characters name its series, and keeps its reads while many others are polled"""
    with boxes() as (box,):
        def tiles(link: str) -> Any:
            return box.ok("POST /api/v1/overview/display", {"token": link.strip().removeprefix("/#/display/")})["tiles"]

        names = ["a\\,b", "x\\=y", "Miller\\ Ltd", *(f"c{n}" for n in range(70))]
        box.ok("POST /write?db=solar", "".join(f"meter,customer={name},device=d kwh={n}\n" for n, name in enumerate(names)))
        for n, name in enumerate(names[:3]):
            added = done(box.command("tile", "add", f"t{n}", "--table", "solar.meter", "--column", "kwh", "--series", f"device=d,customer={name}")).out
            assert f"series=customer={name},device=d" in added and "cannot" not in added, added
            link = done(box.command("display", "add", f"l{n}", "--only", f"customer={name}")).out
            until("it is read", lambda: [(one["name"], [line["value"] for line in one["lines"]]) for one in tiles(link)] == [(f"t{n}", [n])])  # noqa: B023
        assert "customer=a\\,b" in done(box.command("display", "list")).out
        done(box.command("display", "remove", "l2"))
        assert box.send("admin", "POST /api/v1/overview/display", {"token": link.strip().rpartition("/")[2]})[0] == 403
        # The windows of a long chart rest for a minute, so a new reading in an old window shows whether they were kept.
        twice = box.command("tile", "add", "two", "--table", "solar.meter", "--column", "kwh", "--series", "customer=a,customer=b,device=d")
        assert twice.code == 2 and "names customer twice" in twice.err, twice
        done(box.command("tile", "add", "week", "--kind", "chart", "--table", "solar.meter", "--column", "kwh", "--range", "7d"))
        links = [box.ok("POST /api/v1/overview/links", {"name": name, "only": [f"customer={name}"]})["token"] for name in names[3:]]
        began = time.monotonic()
        until("the first chart is read", lambda: not tiles(links[0])[0]["chart"]["loading"])
        box.ok("POST /write?db=solar&precision=s", f"meter,customer=c0,device=d kwh=5 {NOW - 86400}")
        assert all([one["name"] for one in tiles(link)] == ["week"] for link in links[1:])
        assert len(tiles(links[0])[0]["lines"][0]["points"]) == 1 or time.monotonic() - began > 60


@test
def meter_warnings() -> None:
    """a chart of a whole table has the warning about a doubtful meter, but not for another customer"""
    with boxes() as (box,):
        steps = {"miller": (5000, 5010, 5020, 5030, 5040, 5050), "chen": (5000, 5010, 5020, 3000, 3010, 3020)}
        box.ok("POST /write?db=solar&precision=s", "".join(
            f"meter,customer={name} kwh={kwh} {NOW - 3600 + 300 * n}\n" for name, values in steps.items() for n, kwh in enumerate(values)))
        for name, more in (("all", {}), ("each", {"group_by": "customer"})):
            box.ok("POST /api/v1/overview/tiles", {"name": name, "kind": "chart", "keyspace": "solar", "table": "meter", "columns": ["kwh"], "aggregate": "increase"} | more)
        for only, warns in (([], True), (["customer=chen"], True), (["customer=miller"], False)):
            link = {"token": box.ok("POST /api/v1/overview/links", {"name": f"l{len(str(only))}", "only": only})["token"]}
            until("it is read", lambda: not any(one["chart"]["loading"] for one in box.ok("POST /api/v1/overview/display", link)["tiles"]))  # noqa: B023
            for tile in box.ok("POST /api/v1/overview/display", link)["tiles"]:
                assert ["increase" in warning for warning in tile["warnings"]] == [True] * warns, (only, tile)


@test
def setup_files() -> None:
    """a setup file carries a limit, and only its own author's newer file that states a wider one lifts it"""
    with boxes() as (box,):
        def apply(text: str) -> str:
            (box.folder / "setup.toml").write_text(text)
            outcome = done(box.command("setup", "apply", box.folder / "setup.toml"))
            return str(outcome.out + outcome.err)

        def role(revision: int, only: str | None) -> str:
            return f'revision = {revision}\nprune = true\n[[role]]\nname = "millers"\n' + ("" if only is None else f"only = {only}\n")

        def limit() -> str:
            return box.limits()["millers"].removeprefix("{'only': '").removesuffix("'}")

        apply(role(1, None))
        done(box.command("role", "set", "millers", "--only", "customer=a"))
        assert 'only = ["customer=a"]' in done(box.command("setup", "export")).out
        for older in (role(1, None), role(2, None), role(3, "[]"), role(4, '["customer=a", "customer=b"]')):
            assert "cannot lift" in apply(older) and limit() == "customer=a"
        apply(role(5, '["customer=a"]'))
        apply(role(6, '["customer=a", "customer=b"]'))
        assert limit() == "customer=a,customer=b"
        done(box.command("role", "set", "millers", "--only", "customer=a"))
        apply(role(7, '["customer=a"]'))
        assert "it was changed" in apply(role(8, '["customer=a", "customer=b"]')) and limit() == "customer=a"
        member = '[[role]]\nname = "ann"\n'
        apply(role(9, '["customer=a"]') + member + 'member_of = ["millers"]\n')
        assert "pruning lifts no limit" in apply(role(10, '["customer=a"]') + member) and "customer=a" in box.limits()["ann"]
        apply(role(11, "[]"))
        assert box.limits() == {"admin": "{}", "millers": "{}"}
        box.cql("DROP ROLE millers")
        (box.folder / "setup.toml").write_text(role(12, '["customer=a"]') + member + 'member_of = ["millers"]\n')
        refused(box.command("setup", "apply", box.folder / "setup.toml"), "would lack the limit of millers")


run_all()
