"""Line protocol over HTTP: what is stored, which status each problem gets, and who may write."""

import gzip
import json
import signal
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from http.client import HTTPConnection

from influxdb_client import InfluxDBClient, Point
from influxdb_client.client.write_api import SYNCHRONOUS
from influxdb_client.rest import ApiException
from kit import ADMIN, Server, basic, until
from suite import Folder, done, refused, ringlet, test

KEYSPACE = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
GZIP = {"Content-Encoding": "gzip"}


def curl(node, path, *options, stdin=b""):
    command = ["curl", "-sS", "-i", *map(str, options), f"http://127.0.0.1:{node.http_port}{path}"]
    return subprocess.run(command, input=stdin, capture_output=True, check=True, timeout=60).stdout.decode()


def count(node, table):
    return node.values(f"SELECT count(*) FROM {table}")[0][0]


@test
def points_become_rows():
    """A write creates its keyspace, table and columns. Points with the same series and time merge, and the later value wins."""
    with Server("--shards", 2) as node:
        node.write('boiler,site=a,hall=1 temp=71.5,on=t,runs=3i,big=18446744073709551615u,note="a \\"b\\"\nc" 1700000000123456789\n'
                   "boiler,hall=1,site=a temp=70,temp=69.5 1700000000123456789\n"
                   "boiler,site=a,hall=1 temp=1 1700000000123456788\r\n"
                   "# a comment\n\nboiler temp=-1e3 -1").has(204)
        assert node.values("SELECT series, toUnixTimestamp(time), nanos, site, hall, temp, runs, big, note, \"on\" FROM plant.boiler"
                           " WHERE series IN ('-', 'hall=1,site=a')") == [
            ("-", -1, 999999, None, None, -1000.0, None, None, None, None),
            ("hall=1,site=a", 1700000000123, 456788, "a", "1", 1.0, None, None, None, None),
            ("hall=1,site=a", 1700000000123, 456789, "a", "1", 69.5, 3, 2**64 - 1, 'a "b"\nc', True)]
        for value in range(20):
            node.write(f"boiler temp={value},pressure=2 5", "db=plant&precision=s").has(204)
            node.write(f"clock v={value}").has(204)
        assert node.values("SELECT temp, pressure FROM plant.boiler WHERE series = '-' AND time = 5000") == [(19.0, 2.0)]
        assert node.values("SELECT v FROM plant.clock") == [(float(value),) for value in range(20)]
        assert node.metric('ringlet_ingest_stored_points_total{protocol="http"}') == 44

        node.rows("DELETE FROM plant.boiler WHERE series = 'hall=1,site=a'")
        node.write("boiler,site=a,hall=1 temp=2 7").has(204)
        assert node.values("SELECT site, temp FROM plant.boiler WHERE series = 'hall=1,site=a'") == [("a", 2.0)]


@test
def bad_lines():
    """Of a batch with bad lines the good ones are stored, and a 400 names the first bad one."""
    with Server() as node:
        reply = node.write('m v=1 1\nm v="on" 2\nm v=nan 3\nm,t= v=1\nm\nm v="x" 4\nm v=1x,s="\nm v=666 6\n"\nm v=5 5\n')
        reply.has(400, "partial write: line 2: field type conflict", "6 lines rejected, 2 stored")
        assert node.values("SELECT v FROM plant.m") == [(1.0,), (5.0,)]
        assert node.metric('ringlet_ingest_rejected_points_total{protocol="http"}') == 6
        error = node.request("POST", "/api/v2/write?bucket=plant/autogen&org=any", "m v=1 1.5").has(400).json()
        assert error["code"] == "invalid" and "line 1: the time '1.5'" in error["message"], error
        node.write("m v=1 1700000000000000000", "db=plant&precision=s").has(400, "check the precision")
        node.write("m v=1", "").has(400, "database is required")
        node.write("m v=1", "db=plant&precision=days").has(400, "invalid precision")
        node.write("m v=1", "db=plant&consistency=most").has(400, "invalid consistency")
        node.write("local v=1", "db=system").has(400, "system keyspace")
        node.write("m v=1", headers={"Content-Encoding": "br"}).has(415)
        node.write("m v=1", headers=GZIP).has(400, "gzip")
        node.write(gzip.compress(b"m v=7 7\nm v=8 8\n")[:-3], headers=GZIP).has(400, "gzip")
        node.write("m v=1", headers={"Origin": "http://localhost:1"}).has(403)
        node.write("").has(204)
        assert count(node, "plant.m") == 2


@test
def names_stay_names():
    """Names that CQL cannot hold, or that look like CQL, get tables and columns of their own."""
    with Server() as node:
        hostile = 'x"int);DROP\\ KEYSPACE\\ plant;--'
        node.write(f"a.b v=1 1\na-b v=2 1\nA_b v=3 1\na_b,v=tag,time=noon,<b>=1 v=4,series=5,{hostile}=6 1\n").has(204)
        tables = [name for name, in node.values("SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'plant'")]
        assert len(tables) == 4 and {"A_b", "a_b"} < set(tables), tables
        assert node.values('SELECT v, "v::field", "time::tag", "series::field", "<b>", "x""int);DROP KEYSPACE plant;--" FROM plant.a_b') == [
            ("tag", 4.0, "noon", 5.0, "1", 6.0)]
        node.write("m v\x1b[2J=1").has(400, "control characters", "\\\\x1b")
        node.write(b"m,t=\xff v=1").has(400, "UTF-8")
        node.write("m v=1 1", "db=my%20db%22").has(204)
        assert any(name.startswith("my_db__") for name, in node.values("SELECT keyspace_name FROM system_schema.keyspaces"))


@test
def original_names():
    """New and existing tables learn their original names, which `tables`, DESCRIBE and CQL's errors show."""
    with Server() as node:
        def names():
            return {(one["original_keyspace"], one["original_name"]) for one in json.loads(done(node.command("tables", "--json")).out)["tables"]}

        def cql(statement):
            return ringlet("cql", node.host, node.cql_port, "-e", statement)

        keyspace, table = '"Home_Assistant_5d49ac6a"', '"Home_Assistant_5d49ac6a"."__C_34c774a5"'
        node.write("__C_34c774a5 v=1 1", "db=Home_Assistant_5d49ac6a").has(204)
        assert names() == {(None, None)}
        node.write("°C v=2 2\nit's;/* v=1 1", "db=Home%20Assistant").has(204)
        until("the names are stored", lambda: names() == {("Home Assistant", "°C"), ("Home Assistant", "it's;/*")})
        node.write("°C w=3 3", "db=Home%20Assistant").has(204)
        node.kill()
        node.start()
        assert any("°C" in line and table in line for line in done(node.command("tables")).out.splitlines())
        assert node.request("GET", "/api/v1/tables?find=%C2%B0C").json()["found"] == 1
        for statement in ('SELECT * FROM "Home Assistant"."°C"', f'SELECT * FROM {keyspace}."°C"', f'DESCRIBE TABLE {keyspace}."°C"',
                          f'ALTER TABLE {keyspace}."°C" ADD x int', f'DROP TABLE {keyspace}."°C"'):
            refused(cql(statement), f"its name in CQL is {table}")
        refused(cql('USE "Home Assistant"'), f"its name in CQL is {keyspace}")
        described = done(cql(f"DESCRIBE KEYSPACE {keyspace}")).out
        assert "-- Original name: Home Assistant\n" in described and "-- Original name: °C\n" in described, described
        done(cql(f"DROP KEYSPACE {keyspace};\n{described}"))
        assert node.request("GET", "/api/v1/tables").json()["found"] == 2


@test
def own_tables():
    """An existing table takes tags and fields by name, and its TTL, change log and read-only state apply."""
    with Server() as node:
        node.rows(KEYSPACE + """
            CREATE TABLE plant.r (sensor text, day date, hall int, ts timestamp, value float, level int, unit text STATIC,
                                  PRIMARY KEY ((sensor, day), hall, ts))
                WITH CLUSTERING ORDER BY (hall ASC, ts DESC) AND default_time_to_live = 1000 AND cdc = true;
            CREATE TABLE plant.latest (sensor text PRIMARY KEY, time timestamp, value double);
            CREATE TABLE plant.hits (series text PRIMARY KEY, n counter)""")
        node.write("r,sensor=a,hall=7,unit=C value=1.5,level=3 86400\nr,sensor=a,hall=7 value=2i,level=4i 86401\n"
                   "r,sensor=a,hall=7 value=3 1\nlatest,sensor=a value=1i 1\nlatest,sensor=a value=2 2", "db=plant&precision=s").has(204)
        rows = node.values("SELECT value, level, unit, ttl(value), ttl(unit) FROM plant.r WHERE sensor = 'a' AND day = '1970-01-02'")
        assert [row[:3] for row in rows] == [(2.0, 4, "C"), (1.5, 3, "C")] and all(0 < ttl <= 1000 for ttl in rows[0][3:]), rows
        assert node.values("SELECT toUnixTimestamp(time), value FROM plant.latest") == [(2000, 2.0)]
        assert count(node, "plant.r") == 3 and count(node, "plant.r_cdc_log") >= 3
        node.write("r,hall=7 value=1").has(400, "no value for the key column 'sensor'")
        node.write("r,sensor=a,hall=north value=1").has(400, "'hall' has the type int")
        node.write('r,sensor=a,hall=7 level="high"').has(400, "'level' has the type int")
        node.write("r,sensor=b,hall=7 level=1.5 2\nr,sensor=b,hall=7 level=3000000000i,value=1e300 1", "db=plant&precision=s").has(204)
        assert node.values("""SELECT level, "level::float", value, "value::float" FROM plant.r WHERE sensor = 'b' ALLOW FILTERING""") == [
            (None, 1.5, None, None), (None, 3e9, None, 1e300)]
        node.write("r_cdc_log value=1").has(400, "r_cdc_log")
        node.write("hits n=1i").has(400, "counters")


@test
def retention_and_rollups():
    """A table that line protocol created can get retention and a roll-up."""
    with Server() as node:
        node.write("m,s=a v=1 0\nm,s=a v=3 30", "db=plant&precision=s").has(204)
        node.rows("ALTER TABLE plant.m WITH retention = {'max_age': '30d'}")
        done(node.command("rollup", "add", "plant.m", "--keep", "avg"))
        node.write("m,s=a v=5 45\nm,s=a v=9 600", "db=plant&precision=s").has(204)
        until("the window is written", lambda: (3.0,) in node.values("SELECT v_avg FROM plant.m_60s"))


@test
def rollups_follow_fields_and_tags():
    """A roll-up takes the fields and tags that later writes add, before retention removes them."""
    with Server() as node:
        node.write("p,h=a temp=1").has(204)
        done(node.command("rollup", "add", "plant.p", "--every", "1s"))
        node.rows("ALTER TABLE plant.p WITH retention = {'max_age': '1s'}")
        node.write("p,h=a,room=b temp=2,co2=400").has(204)
        until("the source is empty", lambda: node.values("SELECT count(temp) FROM plant.p") == [(0,)])
        assert node.values("SELECT h, co2_avg FROM plant.p_1s WHERE room = 'b' ALLOW FILTERING") == [("a", 400.0)]


@test
def fractions_reach_rollups_and_uplinks():
    """The sibling column of an integer field is rolled up and forwarded, with the whole numbers that follow."""
    with Server() as node, Server() as hub:
        node.write("m v=1i 0", "db=plant&precision=s").has(204)
        done(node.command("rollup", "add", "plant.m", "--every", "2s", "--keep", "avg"))
        done(node.command("uplink", "add", "hub", "--to", f"{hub.host}:{hub.cql_port}", "--table", "plant.m", "--create-table"))
        node.write("m v=1.5 60\nm v=3i 61", "db=plant&precision=s").has(204)
        assert node.values('SELECT v, "v::float" FROM plant.m') == [(1, None), (None, 1.5), (3, 3.0)]
        until("the window is written", lambda: any(2.25 in row for row in node.values("SELECT * FROM plant.m_2s")))
        until("the fraction arrives", lambda: any(1.5 in row for row in hub.values("SELECT * FROM plant.m")))


@test
def guardrails():
    """Guardrails reject the lines that exceed them, and a full disk is a 503."""
    with Folder() as folder:
        settings = folder / "node.toml"
        settings.write_text("[guardrails]\ncolumn_value_size_fail_threshold = 10\ntables_fail_threshold = 1\n")
        with Server("--config", settings) as node:
            node.write('m s="short" 1\nm s="far too long a text" 2').has(400, "line 2", "Guardrail", "1 stored")
            node.write("other v=1").has(400, "cannot create the table plant.other", "Guardrail")
        settings.write_text("[guardrails]\ndata_disk_usage_percentage_fail_threshold = 0\n")
        with Server("--config", settings) as node:
            assert node.write("m v=1").has(503, "Guardrail").headers["Retry-After"] == "1"


@test
def limits():
    """Each size has a limit. A line beyond one is rejected alone, and a body beyond one gets a 413."""
    with Server("--ingest-tables-max", 256) as node:
        def fields(number, prefix="f"):
            return ",".join(f"{prefix}{i}=1" for i in range(number))

        node.write(f'm s="{"x" * 200_000}\nm v=666 9\n"\nm v=1 1').has(400, "line 1: the line is longer than 128", "1 stored")
        node.write(f'm s="{"x" * 130_000}" 2').has(204)
        node.write(f"m,{fields(129)} v=1").has(400, "more than 128 tags")
        node.write(f"m {fields(1001)}").has(400, "more than 1000 fields")
        node.write(f"m,t={'x' * 66_000} v=1").has(400, "more than 65535 bytes")
        node.write(f"m {'f' * 201}=1").has(400, "200 bytes")
        node.write(f"wide {fields(1000)} 1\nwide {fields(100, 'g')} 2").has(400, "line 2", "at most 1024 columns", "1 stored")
        assert node.values("SELECT v FROM plant.m") == [(1.0,), (None,)]
        node.write(b"\n" * (33 << 20)).has(413)
        node.write(gzip.compress(b"#" * (33 << 20), 1), headers=GZIP).has(413, "after decompression")
        lines = "".join(f"t{i} v=1 1\n" for i in range(260))
        until("the tables are created", lambda: node.write(lines, "db=many").status != 503)
        node.write(lines, "db=many").has(400, "at most 256 tables", "--ingest-tables-max", "4 lines rejected, 256 stored")
        node.kill()
        node.flags[1] = 259
        node.start().write(lines, "db=many").has(400, "at most 259 tables", "1 line rejected, 259 stored")
        node.kill()
        del node.flags[:2]
        node.start().write(lines, "db=many").has(204)
        metadata = 'ringlet_flash_written_bytes_total{cause="metadata"}'
        before = node.metric(metadata)
        assert "flushed 260 tables" in done(node.command("flush", "many")).out
        assert node.metric(metadata) - before < 260 * 4096, "the tables did not share commits"


@test
def with_curl():
    """curl writes plain, chunked and gzipped bodies, waits for 100 Continue, pings, and creates a database."""
    with Server() as node:
        assert "204 No Content" in curl(node, "/ping") and "X-Influxdb-Version: 1." in curl(node, "/ping", "-I")
        assert '{"results":[{"statement_id":0}]}' in curl(node, "/query", "--data-urlencode", 'q=CREATE DATABASE "empty"')
        assert ("empty",) in node.values("SELECT keyspace_name FROM system_schema.keyspaces")
        assert "400 Bad Request" in curl(node, "/query", "--data-urlencode", "q=CREATE DATABASE a; DROP DATABASE empty")
        for number, options in enumerate([[], ["-H", "Transfer-Encoding: chunked"], ["-H", "Content-Encoding: gzip"],
                                          ["-H", "Transfer-Encoding: chunked", "-H", "Content-Encoding: gzip"]]):
            body = "".join(f'm{number},s={i % 7} v={i},t="a\nb" {i}\n' for i in range(30_000)).encode()
            if "Content-Encoding: gzip" in options:
                body = gzip.compress(body[:1000]) + gzip.compress(body[1000:])
            output = curl(node, "/write?db=plant", "--data-binary", "@-", "-H", "Expect: 100-continue", *options, stdin=body)
            assert output.startswith("HTTP/1.1 100 Continue") and "204 No Content" in output, output
            assert node.values(f"SELECT count(*), sum(v) FROM plant.m{number}") == [(30_000, sum(range(30_000)))]
        assert "204 No Content" in curl(node, "/api/v3/write_lp?db=plant", "--data-binary", "v3 v=1 1700000000")
        assert node.values("SELECT toUnixTimestamp(time) FROM plant.v3") == [(1700000000000,)]


@test
def damaged_gzip():
    """A body whose checksum fails after its first lines were stored asks for a retry, which corrects them."""
    with Server() as node:
        body = gzip.compress("".join(f"m temperature=1.5 {i}\n" for i in range(40_000)).encode(), 0)
        node.write(body.replace(b"=1.5", b"=9.5", 1), headers=GZIP).has(503, "may be damaged", "send the request again")
        node.write(body, headers=GZIP).has(204)
        assert node.values("SELECT count(*), max(temperature) FROM plant.m") == [(40_000, 1.5)]


@test
def burst_of_writers():
    """Three hundred devices that connect at the same moment are all served, although the port has 64 places."""
    with Server() as node, ExitStack() as stack:
        node.write("m v=1 0").has(204)
        devices = []
        node.process.send_signal(signal.SIGSTOP)
        try:
            for i in range(1000, 1300):
                devices.append(stack.enter_context(socket.create_connection(("127.0.0.1", node.http_port), timeout=60)))
                devices[-1].sendall(b"POST /write?db=plant HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\nm v=1 %d" % i)
        finally:
            node.process.send_signal(signal.SIGCONT)
        assert [device.recv(12) for device in devices] == [b"HTTP/1.1 204"] * 300
        assert count(node, "plant.m") == 301


@test
def idle_devices_leave_room():
    """Devices that keep their connections open cannot fill the port, so none is cut off to make room for another."""
    with Server() as node, ExitStack() as stack:
        devices = [stack.enter_context(closing(HTTPConnection("127.0.0.1", node.http_port, timeout=60))) for _ in range(100)]
        for i, device in enumerate(devices * 2):
            device.request("POST", "/write?db=plant", f"m v=1 {i}")
            with device.getresponse() as response:
                assert response.status == 204
        assert count(node, "plant.m") == 200


@test
def cut_request():
    """The last line of a request that breaks off is not stored, although its beginning is a valid line."""
    with Server() as node:
        node.write("m v=1 1").has(204)
        with socket.create_connection((node.host, node.http_port)) as client:
            client.sendall(b"POST /write?db=plant HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\nm v=12")
            client.shutdown(socket.SHUT_WR)
            assert client.recv(100).startswith(b"HTTP/1.1 503")
        assert node.values("SELECT v FROM plant.m") == [(1.0,)]


@test
def logins_and_tokens():
    """Passwords and tokens write with their role's permissions. A token is stored as a hash, survives a restart and can be revoked."""
    with Server(passwords=True) as node:
        node.rows(KEYSPACE + "CREATE ROLE sensor WITH LOGIN = true AND PASSWORD = 'secret'; GRANT MODIFY ON KEYSPACE plant TO sensor")
        token = done(node.command("token", "create", "pump", "--role", "sensor")).out.strip()
        bearer = {"Authorization": f"Token {token}"}
        refused(node.command("token", "create", "pump", "--role", "sensor"), "exists")
        refused(node.command("token", "create", "other", "--role", "nobody"), "no role nobody")
        node.write("m v=0 0").has(204)
        node.write("m v=1 1", headers={}).has(401)
        node.write("m v=1 1", headers=basic("sensor", "wrong")).has(401)
        assert node.request("POST", "/api/v2/write?bucket=plant", "m v=1", {"Authorization": "Token x"}).json()["code"] == "unauthorized"
        node.request("GET", "/ping", headers={}).has(204)
        for number, headers in enumerate([bearer, {"Authorization": f"Bearer {token}"}, {"Authorization": "Token sensor:secret"},
                                          basic("sensor", "secret"), basic("anybody", token)], 1):
            node.write(f"m v=1 {number}", headers=headers).has(204)
        node.write("m v=1 6", "db=plant&u=sensor&p=secret", {}).has(204)
        node.write("m v=1 7\nm new=1 8", headers=bearer).has(403, "line 2", "ALTER permission", "1 stored")
        node.write("new v=1", headers=bearer).has(403, "CREATE permission")
        node.write("m v=1", "db=other", bearer).has(403, "database not found")
        node.request("POST", "/query?q=CREATE+DATABASE+plant", headers=bearer).has(200)
        node.request("POST", "/query?q=CREATE+DATABASE+other", headers=bearer).has(403)
        node.request("POST", "/api/v1/query", json.dumps({"text": "SELECT * FROM plant.m"}), bearer).has(403)
        node.request("GET", "/api/v1/tokens", headers=bearer).has(403)
        takeover = json.dumps({"text": "ALTER ROLE sensor WITH PASSWORD = 'stolen'"})
        node.request("POST", "/api/v1/query", takeover, bearer).has(403, "token cannot set a password")
        node.write("m v=1", "db=other").has(204)
        node.write("m v=1", "db=other", bearer).has(403, "MODIFY permission")
        assert count(node, "plant.m") == 8

        node.kill()
        stored = b"".join(path.read_bytes() for path in node.folder.rglob("*") if path.is_file())
        assert token.encode() not in stored and b"p=secret" not in stored and b'create the API token "pump"' in stored
        node.start()
        assert "pump" in done(node.command("token", "list")).out
        node.write("m v=1 9", headers=bearer).has(204)
        done(node.command("token", "revoke", "pump"))
        node.write("m v=1 10", headers=bearer).has(401, "revoked")
        refused(node.command("token", "revoke", "pump"), "no token named pump")

        bearer = {"Authorization": "Token " + done(node.command("token", "create", "pump", "--role", "sensor")).out.strip()}
        node.rows("DROP ROLE sensor; CREATE ROLE sensor WITH LOGIN = true AND SUPERUSER = true")
        node.write("m v=1 11", headers=bearer).has(401)


@test
def with_influxdb_client():
    """InfluxDB's Python client pings, writes with gzip and a token over TLS, and gets the reason for a rejected point."""
    with Server(passwords=True) as node:
        token = done(node.command("token", "create", "script", "--role", ADMIN[0])).out.strip()
        with InfluxDBClient(f"https://127.0.0.1:{node.http_port}", token, org="any", enable_gzip=True, ssl_ca_cert=str(node.ca)) as client:
            assert client.ping()
            writer = client.write_api(write_options=SYNCHRONOUS)
            writer.write("plant", record=[Point("room").tag("name", "hall 1,a=b").field("temp", 20.5 + i).time(i, "ms") for i in range(100)])
            try:
                writer.write("plant", record=Point("room").field("temp", "warm"))
                raise AssertionError("a string was accepted for a double")
            except ApiException as error:
                assert error.status == 400 and "field type conflict" in error.message, error
        assert node.values("SELECT name, count(*), max(temp) FROM plant.room") == [("hall 1,a=b", 100, 119.5)]


@test
def many_series_in_little_memory():
    """Sixteen writers store 100,000 series twice over, and the node stays within --memory 64M."""
    with Server() as node, ThreadPoolExecutor(16) as pool:
        def send(first):
            body = "".join(f"m,site={i % 100},sensor=s{i % 100_000} v={i} {i}\n" for i in range(first, first + 12_500))
            return until("the batch is stored", lambda: node.write(body).status == 204)

        assert all(pool.map(send, range(0, 200_000, 12_500)))
        assert node.peak_memory() < 64 << 20, node.peak_memory()
        assert node.values("SELECT count(*), sum(v) FROM plant.m") == [(200_000, sum(range(200_000)))]


@test
def fraction_replaces_integer() -> None:
    """A fraction and an integer replace each other, also within a request, and only a replaced integer leaves a tombstone."""
    with Server() as node:
        for body in ("m v=1i 1", "m v=1.5 1\nm v=2.5 2", "m v=2i 2", "m v=3i 3\nm v=3.5 3\nm v=4.5 4\nm v=4i 4\nm v=5.5 5"):
            node.write(body).has(204)
        assert node.values('SELECT v, "v::float" FROM plant.m') == [(None, 1.5), (2, 2.0), (None, 3.5), (4, 4.0), (None, 5.5)]
        done(node.command("flush"))
        assert node.request("GET", "/api/v1/tables?find=plant.m").json()["tables"][0]["tombstones"] == 1
