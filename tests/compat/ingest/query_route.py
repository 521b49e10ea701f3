"""/query as its clients see it: parameters, formats, logins, streaming and the queue. Expected texts follow InfluxDB 1.6.7's responses."""

import contextlib
import http.client
import json
import signal
import socket
import subprocess
from typing import Any

from kit import ADMIN, PATIENCE, Reply, Server, basic, until
from query_kit import MEGABYTE, POINTS, SECONDS, ask, path_of, selects, send, values, write_megabyte
from ring import start_ring
from suite import Outcome, done, refused, ringlet, test


@test
def query_parameters() -> None:
    """/query takes its parameters from the URL, a form or a multipart body, and has InfluxDB's formats and errors."""
    with Server() as node:
        node.write(POINTS, SECONDS).has(204)
        one = "SELECT v FROM m WHERE room = 'b'"
        text = '{"results":[{"statement_id":0,"series":[{"name":"m","columns":["time","v"],"values":[["1970-01-01T00:01:00Z",10]]}]}]}\n'
        assert ask(node, one, {"Accept": "application/x-msgpack"}, rp="autogen").text == text
        (node.folder / "q").write_text(one)
        for form in (["-d", "db=plant", "--data-urlencode", f"q={one}"], ["-F", "db=plant", "-F", f"q=@{node.folder}/q"]):
            assert subprocess.check_output(["curl", "-s", f"http://{node.host}:{node.http_port}/query", *form], text=True) == text
        assert ask(node, one, pretty="true").text == json.dumps(json.loads(text), indent=4) + "\n"
        assert [values(ask(node, one, epoch=unit))[0][0] for unit in ("m", "s", "ms", "u", "ns")] == [1, 60, 6e4, 6e7, 6e10]
        ask(node, one + " tz('America/St_Johns')").has(200, "1969-12-31T20:31:00-03:30")
        assert ask(node, "SELECT v FROM m WHERE room = $r", params='{"r": "b"}').text == text
        assert ask(node, one + " GROUP BY *", {"Accept": "application/csv"}).text == "name,tags,time,v\nm,room=b,60000000000,10\n"
        chunks = [json.loads(line)["results"][0] for line in ask(node, "SELECT v FROM m GROUP BY *", chunked="true", chunk_size=2).text.splitlines()]
        assert [("partial" in chunk, "partial" in chunk["series"][0]) for chunk in chunks] == [(True, True), (True, False), (False, False)]
        rooms = "|".join(f"a-room-with-a-long-name-{n}" for n in range(1500))
        assert ask(node, f"SELECT v FROM m WHERE room =~ /^({rooms}|b)$/").text == text
        ask(node, " " * 70_000).has(431, "POST")

        results = ask(node, f"{one}; SELECT v FROM missing; SELECT nothing(v) FROM m; {one}").has(200).json()["results"]
        assert results[1:] == [{"statement_id": 1}, {"statement_id": 2, "error": "undefined function nothing()"}, {"statement_id": 3, "error": "not executed"}]
        assert ask(node, "").has(400).text == '{"error":"missing required parameter \\"q\\""}\n'
        assert ask(node, "SELEC").has(400).headers["X-Influxdb-Error"].startswith("error parsing query")
        assert "Planted" not in ask(node, '"a\\nPlanted: 1"').has(400).headers
        ask(node, "SELECT nothing(v) FROM m", {"Accept": "text/csv"}).has(400, "error\nundefined function")
        ask(node, one, consistency="most").has(400, "quorum")
        ask(node, f"{one}; CREATE DATABASE made").has(405, "POST")
        assert ["made"] not in values(ask(node, "SHOW DATABASES"))
        node.request("POST", path_of("CREATE DATABASE made; SHOW DATABASES")).has(200, '["made"]')
        node.request("POST", "/api/v2/query", 'from(bucket: "plant")').has(400, "InfluxQL")


GRAFANA_RANGE = "time >= 60000ms and time <= 180000ms"
PROGRAMS: dict[str, list[list[Any]]] = {
    # Grafana's connection test, its query builder and a panel
    "SHOW measurements": [["m"]],
    'SHOW RETENTION POLICIES on "plant"': [["autogen", "0s", "168h0m0s", 1, True]],
    "SHOW MEASUREMENTS WITH MEASUREMENT =~ /(?i)M/ WHERE \"room\"::tag = 'a' LIMIT 100": [["m"]],
    'SHOW FIELD KEYS FROM "autogen"."m"': [["v", "float"]],
    'SHOW TAG KEYS FROM "autogen"."m"': [["room"]],
    'SHOW TAG VALUES FROM "m" WITH KEY = "room"': [["room", "a"], ["room", "b"]],
    'SHOW TAG VALUES FROM "m" WITH KEY = "room" WHERE "room"::tag = \'b\' AND time > now() - 9000w': [["room", "b"]],
    f'SELECT mean("v") * 2 AS "a" FROM "autogen"."m" WHERE ("room"::tag =~ /^a$/ OR "room"::tag = \'c\') AND {GRAFANA_RANGE} '
    'GROUP BY time(1m), "room"::tag fill(null) ORDER BY time DESC limit 5 slimit 5 tz(\'Europe/Rome\')': [[180000, 8], [120000, None], [60000, 3.5]],
    # Home Assistant
    "SHOW DATABASES;": [["plant"]],
    "select last(v) as value from m where room = 'a' and time < now()": [[180000, 4]],
    # openHAB
    'SELECT "v"::field,"room"::tag FROM "autogen"."m" WHERE time >= \'1970-01-01T00:01:00Z\' AND v < 5 ORDER BY time DESC LIMIT 1 OFFSET 1;':
        [[90000, 2.5, "a"]],
    # ioBroker
    "SELECT v from \"m\" WHERE time <= '1970-01-01T00:01:40.000Z' ORDER BY time DESC LIMIT 1;"
    f'SELECT percentile(v, 50) as val from "m" WHERE {GRAFANA_RANGE} GROUP BY time(60000ms) fill(previous) LIMIT 500':
        [[90000, 2.5], [60000, 2.5], [120000, 2.5], [180000, 4]],
    "SELECT integral(v, 60s) as val from \"m\" WHERE room = 'a'": [[0, 5.75]],
}


@test
def dashboards_log_in_and_read() -> None:
    """The statements of Grafana, Home Assistant, openHAB and ioBroker need only SELECT. Writers read nothing, and no secret is logged."""
    with Server("--slow-query-ms", 1, passwords=True) as node:
        node.write(POINTS, SECONDS).has(204)
        node.rows("CREATE ROLE grafana WITH LOGIN = true AND PASSWORD = 'hunter22'; GRANT SELECT ON KEYSPACE plant TO grafana;"
                  "CREATE ROLE plug WITH LOGIN = true; GRANT MODIFY ON KEYSPACE plant TO plug")
        reader, device, writer = ({"Authorization": "Token " + done(node.command("token", "create", name, "--role", *role)).out.strip()}
                                  for name, *role in (("a", "grafana"), ("b", "grafana", "--device"), ("c", "plug")))
        for statement, expected in PROGRAMS.items():
            reply = ask(node, statement, basic("grafana", "hunter22"), epoch="ms")
            assert values(reply) == expected, (statement, reply.text)
        assert len(values(ask(node, "SELECT v FROM m", reader))) == 4
        node.write(POINTS, SECONDS, reader).has(403)
        ask(node, "SELECT v FROM m", {}).has(401)
        ask(node, "SELECT v FROM m", writer).has(403, "SELECT")
        for statement in ("SELECT v FROM m", "SHOW DATABASES; SELECT v FROM m", "SHOW SERIES"):
            ask(node, statement, device).has(403)
        assert values(node.request("POST", path_of("SHOW DATABASES"), "q=SELECT+v+FROM+m", device)) == [["plant"]]
        login = node.request("POST", "/api/v1/session", '{"name": "grafana", "password": "hunter22"}', {})
        assert len(values(ask(node, "SELECT v FROM m", {"Cookie": login.headers["Set-Cookie"].partition(";")[0]}))) == 4
        node.kill()
        node.start()  # the log names only so many slow statements a minute
        ask(node, "SELECT max(v) FROM m WHERE time >= 0 AND time < 200s GROUP BY time(2ms)", {}, u="grafana", p="hunter22").has(200, "series")
        until("the slow query is logged", lambda: "in plant: SELECT max(v)" in node.log())
        assert "hunter22" not in node.log() and selects(node) == 1


@test
def responses_stream() -> None:
    """A response larger than the node's memory arrives whole, and an error after its first bytes cannot be overlooked."""
    with Server() as node:
        write_megabyte(node)
        connection = send(node, MEGABYTE * 70)
        response = connection.getresponse()
        assert response.headers["X-Influxdb-Version"] and response.read().count(b'x"]') == 7000 and node.peak_memory() < 64 << 20
        connection.request("HEAD", path_of(MEGABYTE))
        connection.getresponse().read()
        failing = MEGABYTE + "SELECT nothing(text) FROM big"
        connection.request("GET", path_of(failing))
        assert "error" in json.load(connection.getresponse())["results"][1]
        for accept, chunked in (("text/csv", "false"), ("*/*", "true")):
            try:
                ask(node, failing, {"Accept": accept}, chunked=chunked)
                raise AssertionError("the transfer succeeded")
            except http.client.IncompleteRead as error:
                assert b"undefined function" in error.partial[-100:]
        with socket.create_connection((node.host, node.http_port), PATIENCE) as proxy:
            proxy.sendall(f"GET {path_of(MEGABYTE)} HTTP/1.0\r\n\r\n".encode())
            assert len(json.loads(proxy.makefile("rb").read().partition(b"\r\n\r\n")[2])["results"][0]["series"][0]["values"]) == 100


def write_long_series(node: Server) -> None:
    node.write("\n".join(f'long text="{"x" * 1000}" {n}' for n in range(1000)), SECONDS + "&consistency=all").has(204)


def begin_long_query(node: Server) -> http.client.HTTPResponse:
    """The result is larger than the buffers of a connection."""
    return send(node, "SELECT " + ",".join(["text"] * 20) + " FROM long").getresponse()


@test
def restore_fails_a_running_query() -> None:
    """A response never mixes rows from before and after a restore."""
    with Server() as node:
        write_long_series(node)
        done(node.command("snapshot", "--name", "before"))
        response = begin_long_query(node)
        done(node.command("restore", "before", "plant.long", "--replace"))
        assert b"during the query" in response.read()[-200:]


@test
def queries_queue() -> None:
    """Three dashboards are served beside two stalled readers while writes go on. A client that leaves cancels its query, and so does a shutdown."""
    with Server() as node:
        write_megabyte(node)
        slow = [send(node, MEGABYTE * 500) for _ in range(2)]
        unread = [connection.getresponse() for connection in slow]
        panels = [send(node, "SELECT count(text) FROM big", epoch="s") for _ in range(62)]
        node.write(POINTS, SECONDS).has(204)
        ask(node, "SHOW DATABASES").has(200, "plant")
        assert all(values(Reply(panel.getresponse())) == [[0, 100]] for panel in panels)
        assert all(len(response.read(12 << 20)) == 12 << 20 for response in unread)
        for each in (*unread, *slow):
            each.close()
        assert selects(node) < 200
        with contextlib.closing(send(node, MEGABYTE * 500)) as connection, connection.getresponse():
            node.process.terminate()
            assert node.process.wait(PATIENCE) == 0


@test
def queries_in_a_ring() -> None:
    """A query sees a point that only one replica has. While nodes are down it warns, or fails if it names a consistency level."""
    with contextlib.ExitStack() as stack:
        first, *others = start_ring(stack)
        first.write(POINTS, SECONDS + "&consistency=all").has(204)
        write_long_series(first)
        response = begin_long_query(first)
        first.rows("TRUNCATE plant.long")
        assert b"during the query" in response.read()[-200:]
        write_long_series(first)
        for node, level, stop, csv in ((others[0], "QUORUM", signal.SIGSTOP, "name,tags"), (others[1], "ONE", signal.SIGKILL, "consistency=one")):
            response = begin_long_query(first)
            node.process.send_signal(stop)
            text = response.read()
            node.kill()
            assert text.count(b'x"]') == 1000 and f"at consistency {level}".encode() in text[-200:], text[-200:]
            assert len(values(ask(first, "SELECT v FROM m").has(200, "some replicas did not respond", level))) == 4
            assert csv in ask(first, "SELECT v FROM m", {"Accept": "text/csv", **basic(*ADMIN)}).text
        ask(first, "SELECT v FROM m", {"Accept": "text/csv", **basic(*ADMIN)}, consistency="one").has(200, "name,tags")
        assert ask(first, "SELECT v FROM m", consistency="quorum").json()["results"][0].keys() == {"statement_id", "error"}
        first.write("m,room=c v=7 60", SECONDS).has(204)
        for node in others:
            node.start()
        reply = until("all replicas respond", lambda: "messages" not in (each := ask(others[0], "SELECT v FROM m")).text and each)
        assert len(values(reply)) == 5


@test
def shell_takes_influxql() -> None:
    """The shell prints series as rows, splits InfluxQL by its own rules, switches languages, and escapes control characters."""
    with Server(passwords=True) as node:
        def shell(text: str, *flags: object) -> Outcome:
            return ringlet("cql", node.host, node.cql_port, *node.login, *flags, stdin=text)

        node.write(POINTS + '\nnotes text="it\'s;\x1b[2J",on=true,n=9007199254740993i 60', SECONDS).has(204)
        flags = ("--influxql", "--database", "plant")
        assert done(shell("", *flags, "--json", "-e", "SELECT sum(v) / 2 FROM m WHERE room !~ /';/ GROUP BY room; SHOW\nMEASUREMENTS")).rows() == [
            {"measurement": "m", "room": "a", "time": "1970-01-01T00:00:00Z", "sum": 3.75},
            {"measurement": "m", "room": "b", "time": "1970-01-01T00:00:00Z", "sum": 5}, {"name": "m"}, {"name": "notes"}]
        table = done(shell(r"SELECT * FROM notes WHERE text != 'it\'s;'; SELECT * FROM missing", *flags, "--http-port", node.http_port)).out
        assert "it's;\\x1b[2J" in table and "9007199254740993" in table and "(0 rows)" in table, table
        script = "LANGUAGE INFLUXQL\nUSE plant\nPAGING 3\nSELECT v FROM m;\nLANGUAGE CQL\nSELECT max(v) AS v FROM plant.m"
        assert sorted(row["v"] for row in done(shell(script, "--json")).rows()) == [1, 2.5, 4, 10, 10]
        refused(shell("SELECT nothing(v) FROM m", *flags), "undefined function")
        refused(shell("SELEC", *flags), "error parsing query")
        for statement in ("SHOW MEASUREMENTS", "SELECT mean(v) FROM m GROUP BY time(1m)"):
            assert "--influxql" in shell(statement).err
