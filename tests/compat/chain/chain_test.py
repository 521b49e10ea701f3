"""Uplinks to real InfluxDB and VictoriaMetrics, and to a receiver that checks its login."""

import gzip
import http.server
import json
import os
import random
import threading
import time

from chain import InfluxDB, Mosquitto, VictoriaMetrics, add_uplink, drained, influxql, uplinks
from kit import ADMIN, Publisher, Server, until
from relay import CUTS, Relay
from suite import done, refused, run_all, test

KILLS = int(os.environ.get("RINGLET_CHAIN_KILLS", "3"))
FIRST_MS = 1_767_614_400_000


def agree(node: Server, influx: InfluxDB, query: str) -> None:
    here, there = influxql(node.http_port, query), influx.query(query)
    assert here and here == there, f"{query}\n{str(here)[:800]}\n{str(there)[:800]}"


@test
def names_and_types() -> None:
    """InfluxDB gets the original names and types, and a partial write costs only the rows that it drops."""
    with Server() as node, InfluxDB(node.folder) as influx:
        assert "accepts writes" in add_uplink(node, "cloud", influx.write_url, "--gather", "0")
        node.write('cpu.load\\ é,my\\ host=a\\,b,series=x f=2,i=-3i,u=4u,on=true,s="a \\"b\\" \\\\" 1000000001').has(204)
        node.write("meter v=1i 1\nclash v=1i 1").has(204)
        drained(node)
        agree(node, influx, 'SELECT * FROM "cpu.load é" GROUP BY *')
        types = dict(influx.query('SHOW FIELD KEYS FROM "cpu.load é"')[0]["values"])
        assert types == {"f": "float", "i": "integer", "u": "integer", "on": "boolean", "s": "string"}, types

        node.write("meter v=1.5 2\nmeter v=3i 3").has(204)
        node.rows("DROP TABLE plant.clash")
        node.write("\n".join(f"clash {'v' if n % 4 == 0 else 'w'}=1.5 {n}" for n in range(100, 1100))).has(204)
        node.rows("DELETE FROM plant.meter WHERE series = '-' AND time = 0 AND nanos = 1")
        [cloud] = drained(node)
        assert (cloud["refused_rows"], cloud["lost_rows"], cloud["unsent_deletions"]) == (250, 0, 1), cloud
        agree(node, influx, "SELECT w FROM clash")
        meter = influx.query("SELECT * FROM meter")[0]["values"]
        assert meter == [[1, 1, None], [2, None, 1.5], [3, 3, 3]], meter
        assert "another type there\nclash v=1.5 100\n" in done(node.command("uplink", "refused", "cloud")).out
        assert "1 deletion" in done(node.command("uplink", "list")).out
        assert "HTTP 404" in add_uplink(node, "lost", influx.write_url + "x")


@test
def unset_clock() -> None:
    """VictoriaMetrics gets the times of a device whose clock began in 1970."""
    with Server() as node, VictoriaMetrics(node.folder) as victoria:
        add_uplink(node, "victoria", victoria.write_url, "--gather", "0")
        seconds = (1, 600, 1798, 5000)
        node.write("\n".join(f"kiln,id=a v={second} {second}000000000" for second in seconds)).has(204)
        drained(node)
        until("the samples have their times", lambda: victoria.samples("kiln_v", "id") == {("a", 1000 * second, second) for second in seconds})


@test
def victoria_text_and_paths() -> None:
    """VictoriaMetrics' import path confirms nothing, and the text that it stores as 0 is named and can be left out."""
    with Server() as node, VictoriaMetrics(node.folder) as victoria:
        node.write('door,id=old state="open",v=0 1000000').has(204)
        assert "rows will wait" in add_uplink(node, "victoria", f"http://127.0.0.1:{victoria.port}/api/v1/import", "--gather", "0")
        node.write(f'door,id=a state="open",v=1 {FIRST_MS}000000').has(204)
        until("health names the cause", lambda: "--accept-any-2xx" in node.command("status").out)
        assert uplinks(node)[0]["sent_rows"] == 0
        assert "--omit-text" in done(node.command("uplink", "set", "victoria", "--to", victoria.write_url)).out
        drained(node)
        until("health names the text", lambda: "stores text as 0" in node.command("status").out)
        assert "is left out" in done(node.command("uplink", "set", "victoria", "--omit-text")).out
        node.write(f'door,id=b state="closed",v=2 {FIRST_MS}000000').has(204)
        until("both numbers arrive", lambda: len(victoria.samples("door_v", "id")) == 2)
        assert victoria.samples("door_state", "id") == {("a", FIRST_MS, 0)}
        assert "omit_text = true" in done(node.command("setup", "export")).out


@test
def tls_and_login() -> None:
    """The API of InfluxDB 2 is reached with TLS and a login, and a site's name becomes a tag."""
    with Server() as node, Server(passwords=True) as target:
        url = f"https://127.0.0.1:{target.http_port}/api/v2/write?org=o&bucket=plant"
        assert "--to-ca" in add_uplink(node, "cloud", url, "--site", "north")
        node.write("m,site=own u=18446744073709551615u 1").has(204)
        login = ["--to-user", ADMIN[0], "--to-password-file", target.folder / "password"]
        done(node.command("uplink", "set", "cloud", "--to-ca", target.ca, *login))
        assert drained(node)[0]["month_bytes"] > 0
        rows = target.values("SELECT series, u FROM plant.m")
        assert rows == [("site=north,site::tag=own", 2**64 - 1)], rows


@test
def secrets() -> None:
    """Rows outlast an expired login, and the URL and the login are neither shown nor sent to another server."""
    lines: list[bytes] = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = gzip.decompress(self.rfile.read(int(self.headers["Content-Length"])))
            is_known = self.headers["Authorization"] == "Bearer hidden2" and self.path == "/hidden?a=hidden,b"
            lines.extend(body.splitlines() if is_known else [])
            self.send_response(200 if is_known else 401)
            self.end_headers()
            self.wfile.write(b"hidden")

        def log_message(self, *_: object) -> None:
            pass

    with Server() as node, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver) as receiver:
        threading.Thread(target=receiver.serve_forever, args=(0.02,), daemon=True).start()
        token, url = node.folder / "token", f"http://127.0.0.1:{receiver.server_port}/hidden?a=hidden,b"
        token.touch(0o600)
        token.write_text("Bearer hidden1\n")
        shown = add_uplink(node, "feed", url, "--to-authorization-file", token, form="json")
        assert "HTTP 401" in shown, shown
        assert "already exists" in add_uplink(node, "feed", url, "--to-authorization-file", token, form="json")
        node.write("m v=1 1").has(204)
        change = ["uplink", "set", "feed"]
        refused(node.command(*change, "--to", f"http://127.0.0.1:{node.http_port}/"), "another server")
        refused(node.command(*change, "--to", f"127.0.0.1:{node.cql_port}"), "between CQL and a URL")
        refused(node.command(*change, "--to-tls"), "https://")
        refused(node.command(*change, "--to", url + "&precision=s", "--format", "line-protocol"), "precision")
        token.write_text("Bearer hidden2\n")
        done(node.command(*change, "--to-authorization-file", token))
        drained(node)
        assert json.loads(lines[0])["values"] == {"v": 1}, lines
        shown += str(uplinks(node)) + node.log() + done(node.command("setup", "export")).out
        assert "hidden" not in shown, shown
        receiver.shutdown()


class Devices:
    """Each message is a new reading of one of ten sensors, or corrects the field `level` of a recent one."""

    def __init__(self, publisher: Publisher, rng: random.Random) -> None:
        self.publisher, self.rng = publisher, rng
        self.levels: list[int] = []

    def publish(self, messages: int) -> None:
        for left in reversed(range(messages)):
            number = len(self.levels)
            if left > 0 and number > 0 and self.rng.random() < 0.2:
                number = self.rng.randrange(max(0, number - 300), number)
                self.levels[number] += 1
            else:
                self.levels.append(0)
            reading = {"time": FIRST_MS + number * 1000, "value": number / 4, "level": self.levels[number]}
            self.publisher.publish(f"plant/s{number % 10}", reading)

    def wait_for(self, node: Server) -> None:
        """The broker's queue never overflows, so it keeps every reading."""
        newest = f"SELECT value FROM live WHERE time = {FIRST_MS + (len(self.levels) - 1) * 1000}ms"
        until("the node has the newest reading", lambda: influxql(node.http_port, newest))


@test
def kills_and_cuts() -> None:
    """Through kills and cut links, every reading gets from the broker to InfluxDB and VictoriaMetrics."""
    rng = random.Random(1)
    with (Server("--shards", 2, has_mqtt_flag=False) as node, Mosquitto(node.folder) as broker, InfluxDB(node.folder) as influx,
          VictoriaMetrics(node.folder) as victoria, Publisher(broker) as publisher):
        links = to_broker, to_influx, to_victoria = Relay(broker.port), Relay(influx.port), Relay(victoria.port)
        node.mqtt("add", "plant/{sensor}", "--table", "plant.live")
        add_uplink(node, "influx", f"http://127.0.0.1:{to_influx.port}/write?db=plant")
        add_uplink(node, "victoria", f"http://127.0.0.1:{to_victoria.port}/api/v2/write?org=o&bucket=plant")
        node.mqtt("source", "add", "broker", "--url", f"mqtt://127.0.0.1:{to_broker.port}")
        until("the node subscribes", lambda: node.mqtt("source", "list")["sources"][0]["state"] == "subscribed")
        devices = Devices(publisher, rng)
        for left in reversed(range(KILLS)):
            devices.publish(rng.randrange(1, 150))
            rng.choice(links).cut(rng.choice(CUTS))
            devices.publish(rng.randrange(1, 150))
            if rng.random() < 0.3:
                done(node.command("flush"))
            time.sleep(rng.choice([0, 0, 0.01, 1.2]))  # varies the moment of the next fault
            node.kill()
            devices.publish(rng.randrange(1, 100))
            for link in links:
                if link is to_broker or left == 0 or rng.random() < 0.4:
                    link.mend()
            node.start()
            devices.wait_for(node)
        for link in links:  # a running node recovers, too
            link.cut("reset")
            link.mend()
        devices.publish(1)
        devices.wait_for(node)

        assert all(one["lost_rows"] == one["refused_rows"] == 0 for one in drained(node)), uplinks(node)
        expected = [[(FIRST_MS + n * 1000) * 10**6, f"s{n % 10}", n / 4, level] for n, level in enumerate(devices.levels)]
        agree(node, influx, "SELECT * FROM live GROUP BY *")
        assert influx.query("SELECT sensor, value, level FROM live")[0]["values"] == expected
        span = f"time >= {FIRST_MS}ms AND time < {FIRST_MS + len(expected) * 1000}ms"
        agree(node, influx, f"SELECT count(value), sum(value), max(level) FROM live WHERE {span} GROUP BY time(5m), sensor")
        samples = {(f"s{n % 10}", FIRST_MS + n * 1000, n / 4) for n in range(len(expected))}
        until("VictoriaMetrics has the same samples", lambda: victoria.samples("live_value", "sensor") == samples)
        print(f"{len(expected)} readings and {sum(devices.levels)} overwrites through {KILLS} kills")


run_all()
