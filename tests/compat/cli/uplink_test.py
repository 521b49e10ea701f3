"""Uplinks and roll-ups by the ringlet command, end to end: two nodes, real sockets, TLS and a password. Run by cli_test.py."""

import json
import pathlib
import socket
import sys
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from suite import Folder, Node, done, free_port, refused, ringlet, test  # noqa: E402

SCHEMA = ("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
          "CREATE TABLE k.t (p int, c int, v text, m map<text, int>, s int static, PRIMARY KEY (p, c)) WITH CLUSTERING ORDER BY (c DESC); ")


def rows(node, *flags):
    return sorted(done(node.cql("SELECT p, c, v, m, s, writetime(v) AS w FROM k.t", "--json", *flags)).rows(), key=str)


def arrives(gateway, target, *flags):
    """Waits until both hold the same."""
    until("both hold the same", lambda: rows(gateway) == rows(target, *flags))


@test
def circle():
    """Two uplinks that would send the same rows loop forever: the second one says so, and the first goes on."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        for node in (a, b):
            done(node.cql(SCHEMA))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--http-port", a.http_port))
        done(a.cql("INSERT INTO k.t (p, c, v) VALUES (1, 1, 'x')"))
        arrives(a, b)
        done(ringlet("uplink", "add", "back", "--to", f"127.0.0.1:{a.port}", "--table", "k.t", "--http-port", b.http_port))
        done(b.cql("INSERT INTO k.t (p, c, v) VALUES (2, 2, 'y')"))
        until("the circle is noticed", lambda: "loop forever" in done(ringlet("uplink", "--http-port", b.http_port)).out)
        assert "up to date" in done(ringlet("uplink", "--http-port", a.http_port)).out


@test
def uplink_in_ring():
    """Once its node is one of a ring, an uplink says that it sends that node's rows alone."""
    peer_port = free_port()
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--peer-port", peer_port) as a:
        admin = ["--http-port", a.http_port]
        done(a.cql(SCHEMA))
        assert "own node" not in done(ringlet("uplink", "add", "there", "--to", "127.0.0.1:9", "--table", "k.t", *admin)).out
        token = json.loads(done(ringlet("invite", "--json", *admin)).out)["token"]
        with Node(folder / "b", "--telemetry=false", "--listen", "127.0.0.2", "--http-listen", "127.0.0.1", "--peer-port", peer_port,
                  "--join", f"127.0.0.1:{peer_port}", "--token", token):
            assert "own node" in done(ringlet("uplink", *admin)).out


@test
def late_table():
    """Rows that the target has no table for arrive once it has one, and `uplink resume` asks at once."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]
        done(a.cql(SCHEMA))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", *admin))
        done(a.cql("INSERT INTO k.t (p, c, v) VALUES (1, 1, 'x')"))
        until("the target has no such table", lambda: "trouble" in done(ringlet("uplink", "--json", *admin)).out)
        told = " ".join(done(ringlet("uplink", *admin)).out.split())
        assert "uplink | state |" in told and "k.t: the target reports: " in told and "(retried every minute)" in told, told
        done(b.cql(SCHEMA))
        for action in ("pause", "resume"):
            done(ringlet("uplink", action, "there", *admin))
        arrives(a, b)
        log = done(ringlet("log", *admin)).out
        for line in (f'add the uplink "there", tables k.t, target 127.0.0.1 port {b.port}', 'pause the uplink "there"', 'resume the uplink "there"'):
            assert line + "\n" in log, log


@test
def other_type():
    """A column of another type at the target gets no bytes that it would misread: the uplink waits and says why, and so does compare."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]
        done(a.cql(SCHEMA))
        done(b.cql(SCHEMA.replace("s int static", "s float static")))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", *admin))
        done(a.cql("UPDATE k.t SET s = 7 WHERE p = 1"))
        until("the type is noticed", lambda: "s is int here and float on the target" in done(ringlet("uplink", *admin)).out)
        assert rows(b) == []
        refused(ringlet("compare", "k.t", "--port", a.port, "--with", f"127.0.0.1:{b.port}"), "s is int here and float on the target")
        done(b.cql("DROP KEYSPACE k; " + SCHEMA))
        done(ringlet("uplink", "resume", "there", *admin))
        arrives(a, b)


@test
def silent_target():
    """compare gives up on a target that takes the connection and says nothing."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, socket.create_server(("127.0.0.1", 0)) as silent:
        done(a.cql(SCHEMA))
        target = f"127.0.0.1:{silent.getsockname()[1]}"
        refused(ringlet("compare", "k.t", "--port", a.port, "--with", target, "--timeout", 5), f"{target} does not respond")


@test
def rollup():
    """A roll-up is filled with what was there and what comes late, is told of in the metrics, and is what an uplink sends."""
    keyspace = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--shards", "2") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]

        def write(ms, value):
            done(a.cql(f"INSERT INTO k.r (id, at, v, state) VALUES ('x', maxTimeuuid({ms}), {value}, 's{value}')"))

        def windows(node):
            answer = done(node.cql("SELECT toUnixTimestamp(at) AS at, samples, v_avg, v_min, v_max, v_last, state_last FROM k.r_1s", "--json"))
            return [list(row.values()) for row in answer.rows()]

        done(a.cql(keyspace + "CREATE TABLE k.r (id text, at timeuuid, v int, state text, PRIMARY KEY (id, at)); CREATE TABLE k.u (id int PRIMARY KEY)"))
        for ms, value in ((5000, 4), (5999, 1), (6000, 9)):
            write(ms, value)
        refused(ringlet("rollup", "add", "k.u", *admin), "timestamp")
        done(a.cql("CREATE TABLE k.brief (p int, at timestamp, v int, PRIMARY KEY (p, at)) WITH default_time_to_live = 600"))
        refused(ringlet("rollup", "add", "k.brief", "--every", "1h", *admin), "expire after 600 s")
        refused(ringlet("rollup", "add", "k.r", "--keep", "median", *admin), "median")
        assert ringlet("rollup", "add", "k.r", "--every", "soon", *admin).code == 2
        assert "k.r_1s" in done(ringlet("rollup", "add", "k.r", "--every", "1s", *admin)).out
        until("what was there is rolled up", lambda: windows(a) == [[5000, 2, 2.5, 1, 4, 1, "s1"], [6000, 1, 9, 9, 9, 9, "s9"]])
        done(b.cql(keyspace + done(a.cql("DESCRIBE TABLE k.r_1s", "--json")).rows()[0]["create_statement"]))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.r_1s", *admin))
        write(5500, 7)
        until("the late row has arrived", lambda: windows(b) == [[5000, 3, 4, 1, 7, 1, "s1"]])
        metrics = urllib.request.urlopen(f"http://127.0.0.1:{a.http_port}/metrics").read().decode()
        assert 'rollup_trouble{keyspace="k",table="r_1s"} 0' in metrics and 'uplink_lost_rows{uplink="there"} 0' in metrics
        done(a.cql("ALTER TABLE k.r WITH cdc = false"))
        until("the roll-up says what it lacks", lambda: "no change log" in done(ringlet("rollup", *admin)).out)
        assert "there are no roll-ups" in done(ringlet("rollup", "remove", "k.r_1s", *admin)).out
        assert len(windows(a)) == 2


@test
def uplink():
    """What a gateway is told reaches another node: what was there before, new rows, deletions, and all of it after both were killed."""
    with Folder() as folder, Node(folder / "gateway", "--telemetry=false", "--shards", "2") as gateway:
        admin = ["--http-port", gateway.http_port]
        secret = folder / "password"
        secret.write_text("correct horse battery")
        secret.chmod(0o600)
        with Node(folder / "target", "--telemetry=false", "--shards", "1", "--admin-password-file", secret) as target:
            login = ["--user", "admin", "--password-file", secret]
            done(target.cql(SCHEMA, *login))
            done(gateway.cql(SCHEMA + "INSERT INTO k.t (p, c, v, s) VALUES (0, 0, 'before', 7)"))
            add = ["uplink", "add", "cloud", "--to", f"127.0.0.1:{target.port}", "--to-user", "admin", "--to-password-file", secret,
                   "--to-ca", folder / "target" / "certs" / "ca.pem", *admin]
            refused(ringlet(*add, "--table", "k.none"), "k.none")
            done(ringlet(*add, "--table", "k.t"))
            refused(ringlet(*add, "--table", "k.t"), "cloud")
            done(ringlet("uplink", "copy", "cloud", *admin))
            done(gateway.cql("".join(f"INSERT INTO k.t (p, c, v, m) VALUES ({i % 5}, {i}, 'v{i}', {{'x': {i}}}); " for i in range(1, 100)) +
                             "DELETE FROM k.t WHERE p = 1 AND c > 50; DELETE m['x'] FROM k.t WHERE p = 2 AND c = 2; DELETE FROM k.t WHERE p = 3"))
            arrives(gateway, target, *login)
            compare = ["compare", "k.t", "--host", f"127.0.0.1:{gateway.port}", "--with", f"127.0.0.1:{target.port}", "--with-user", "admin",
                       "--with-password-file", secret, "--with-ca", folder / "target" / "certs" / "ca.pem"]
            refused(ringlet(*compare[:6]), "the other cluster", "--with-user NAME --with-password-file FILE")
            refused(ringlet(*compare[:-1], folder / "gateway" / "certs" / "ca.pem"), "(--with-ca specifies")
            assert "identical in both clusters" in done(ringlet(*compare)).out
            done(target.cql("INSERT INTO k.t (p, c, v) VALUES (77, 7, 'only there')", *login))
            differs = ringlet(*compare)
            assert differs.code == 1 and "p = 77 AND c = 7" in differs.out, differs.out
            done(target.cql("DELETE FROM k.t WHERE p = 77", *login))
            assert "up to date" in done(ringlet("uplink", *admin)).out
            assert "correct horse" not in done(ringlet("uplink", "--json", *admin)).out
            target.kill()
            done(gateway.cql("".join(f"INSERT INTO k.t (p, c, v) VALUES (9, {i}, 'while it was away'); " for i in range(50))))
            gateway.kill()
            with gateway, target:
                arrives(gateway, target, *login)
                assert done(gateway.cql("SELECT name, lost_rows, refused_rows FROM system_views.uplinks", "--json")).rows() == [
                    {"name": "cloud", "lost_rows": 0, "refused_rows": 0}]
                done(ringlet("uplink", "remove", "cloud", *admin))
                assert json.loads(done(ringlet("uplink", "--json", *admin)).out)["uplinks"] == []
                assert not (folder / "gateway" / "uplinks" / "cloud").exists()
