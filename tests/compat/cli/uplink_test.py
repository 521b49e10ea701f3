"""Uplinks and roll-ups by the ringlet command, end to end: two nodes, real sockets, TLS and a password. Run by cli_test.py."""

import json
import os
import pathlib
import pty
import socket
import struct
import subprocess
import sys
import threading
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from suite import BINARY, Folder, Node, done, free_port, refused, ringlet, test  # noqa: E402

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


def uplink_of(node):
    return json.loads(done(ringlet("uplink", "--json", "--http-port", node.http_port)).out)["uplinks"][0]


def one_line(outcome):
    return " ".join(done(outcome).out.split())


@test
def uplink_in_ring():
    """A node that joins runs the ring's uplink, adding it there again succeeds, and a row that both nodes hold travels once."""
    peer_port = free_port()
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--peer-port", peer_port) as a, Node(folder / "t", "--telemetry=false") as target:
        add = ["uplink", "add", "there", "--to", f"127.0.0.1:{target.port}", "--table", "k.t", "--create-table"]
        done(a.cql(SCHEMA.replace("'replication_factor': 1", "'replication_factor': 2")))
        said = one_line(ringlet(*add, "--http-port", a.http_port))
        assert "there | up to date" in said and "k.t was created" in said, said
        token = json.loads(done(ringlet("invite", "--json", "--http-port", a.http_port)).out)["token"]
        with Node(folder / "b", "--telemetry=false", "--listen", "127.0.0.2", "--http-listen", "127.0.0.1", "--peer-port", peer_port,
                  "--join", f"127.0.0.1:{peer_port}", "--token", token) as b:
            until("both are up", lambda: [node["state"] for node in json.loads(ringlet("ring", "--json", "--http-port", a.http_port).out)["nodes"]] == ["up"] * 2)
            assert "there already exists" in one_line(ringlet(*add, "--http-port", b.http_port))
            done(a.cql("CONSISTENCY ALL; " + "".join(f"INSERT INTO k.t (p, c, v) VALUES ({i}, 0, 'x'); " for i in range(100))))
            until("all has arrived", lambda: uplink_of(b)["state"] == "up to date")
            report = uplink_of(b)
            assert len(rows(target)) == 100 and report["scope"] == "ring" and 100 <= report["sent_rows"] < 150, report
            assert all(node["sent_rows"] > 0 for node in report["nodes"]), report
            done(ringlet("uplink", "pause", "there", "--http-port", b.http_port))
            done(a.cql("CONSISTENCY ALL; INSERT INTO k.t (p, c, v) VALUES (-1, 0, 'waits')"))
            for named in ([], ["127.0.0.2"]):
                refused(ringlet("decommission", *named, "--http-port", b.http_port), "1 row waiting", "--accept-data-loss")


@test
def uplink_checks():
    """`uplink add` says what it has found on the target, is not up to date before it has reached it, and is corrected in place."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]
        done(a.cql(SCHEMA + "CREATE TYPE k.place (x int, tags frozen<set<text>>); ALTER TABLE k.t ADD at frozen<place>; "
                            "INSERT INTO k.t (p, c, v) VALUES (0, 0, 'older')"))
        said = one_line(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{free_port()}", "--table", "k.t", *admin))
        assert "up to date" not in said and "not reached" in said and "`ringlet uplink copy there`" in said, said
        done(a.cql("INSERT INTO k.t (p, c, v) VALUES (1, 1, 'waits')"))
        refused(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", *admin), "uplink set there")
        assert "--to-ca" in one_line(ringlet("uplink", "set", "there", "--to", f"127.0.0.1:{b.port}", "--to-ca", folder / "a/certs/ca.pem", *admin))
        said = one_line(ringlet("uplink", "set", "there", "--to-ca", folder / "b/certs/ca.pem", *admin))
        assert "k.t is missing on the target" in said and "--create-table" in said, said
        refused(ringlet("uplink", "check", "there", *admin), "k.t", "missing")
        assert "k.t was created" in one_line(ringlet("uplink", "check", "there", "--create-table", *admin))
        until("the backlog has arrived", lambda: [row["v"] for row in rows(b)] == ["waits"])
        until("nothing waits", lambda: uplink_of(a)["state"] == "up to date")
        done(b.cql("DROP TABLE k.t"))
        refused(ringlet("uplink", "check", "there", *admin), "k.t", "missing")
        assert uplink_of(a)["state"] != "up to date"
        until("the idle uplink names the trouble", lambda: uplink_of(a)["state"] == "waiting")
        done(b.cql("CREATE TABLE k.keyed (p int, c int, v text, m map<text, int>, s int, at frozen<place>, PRIMARY KEY ((p, c)))"))
        assert "primary key differs" in one_line(ringlet("uplink", "set", "there", "--table", "k.t=k.keyed", *admin))
        (folder / "empty.pem").touch()
        refused(ringlet("uplink", "set", "there", "--to-ca", folder / "empty.pem", *admin), "--to-ca", "PEM")
        refused(ringlet("uplink", "set", "there", "--to-consistency", "ANY", *admin), "LOCAL_QUORUM")


@test
def uplink_sites() -> None:
    """Two sites send the same keys of a keyspace's future tables without colliding, and `compare` tells them apart."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]
        flags = ["--to", f"127.0.0.1:{b.port}", "--table", "k.*", "--create-table", *admin]
        for wrong, words in (("--every=2d", "12h"), ("--site=a b", "letters"), ("--columns=v", "name the tables")):
            refused(ringlet("uplink", "add", "wrong", *flags, wrong), words)
        for site in ("north", "south"):
            assert "no table here yet" in one_line(ringlet("uplink", "add", site, *flags, "--site", site, "--every", "12h", "--monthly-bytes", "1M"))
        done(a.cql(SCHEMA + "ALTER TABLE k.t ADD site text static; " +
                   "".join(f"INSERT INTO k.t (p, c, site) VALUES ({i % 7}, {i}, 'hall'); " for i in range(30)) + "DELETE FROM k.t WHERE p = 0"))
        for site in ("north", "south"):
            assert "of 1.0 MiB this month" in one_line(ringlet("uplink", "check", site, *admin))
        until("both have sent their rows", lambda: len(rows(b)) == 50)
        assert done(b.cql("""SELECT "site::tag" AS tag FROM k.t WHERE site = 'south' AND p = 1 LIMIT 1""", "--json")).rows() == [{"tag": "hall"}]
        compare = ["compare", "k.t", "--host", f"127.0.0.1:{a.port}", "--with", f"127.0.0.1:{b.port}"]
        done(b.cql("INSERT INTO k.t (site, p, s) VALUES ('south', 77, 1)"))
        done(a.cql("UPDATE k.t SET site = 'hall' WHERE p = 1"))
        assert "25 rows of k.t, identical" in done(ringlet(*compare, "--site", "north")).out
        assert "1 only there" in ringlet(*compare, "--site", "south").out
        refused(ringlet(*compare), "--site NAME")
        assert "loop forever" in one_line(ringlet("uplink", "add", "back", "--to", f"127.0.0.1:{a.port}", "--table", "k.t", "--http-port", b.http_port))


@test
def uplink_on_terminal():
    """On a terminal, `uplink add` offers to create the table and to send the older rows."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        done(a.cql(SCHEMA + "INSERT INTO k.t (p, c, v) VALUES (0, 0, 'older')"))
        keyboard, terminal = pty.openpty()
        os.write(keyboard, b"y\ny\n")
        command = [BINARY, "uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--http-port", str(a.http_port)]
        subprocess.run(command, stdin=terminal, stdout=terminal, timeout=60, check=True)
        said = os.read(keyboard, 4096).decode()
        os.close(terminal)
        os.close(keyboard)
        assert "Create it? [y/N]" in said and "Send them too? [y/N]" in said, said
        arrives(a, b)


@test
def uplink_to_full_target():
    """A disk guardrail on the target makes the backlog wait, and nothing is set aside."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        for node in (a, b):
            done(node.cql(SCHEMA))
        b.stop()
        config = folder / "full.toml"
        config.write_text("[guardrails]\ndata_disk_usage_percentage_fail_threshold = 1\n")
        b.flags = (*b.flags, "--config", config)
        b.start()
        until("the target rejects writes", lambda: b.cql("INSERT INTO k.t (p, c) VALUES (-1, 0) USING TTL 1").code == 1)
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--http-port", a.http_port))
        done(a.cql("".join(f"INSERT INTO k.t (p, c, v) VALUES ({i % 5}, {i}, 'x'); " for i in range(100))))
        until("every row was rejected", lambda: uplink_of(a)["failing_rows"] == 100)
        report = uplink_of(a)
        assert (report["state"], report["waiting_rows"], report["refused_rows"]) == ("waiting", 100, 0) and "disk usage" in report["trouble"], report
        b.stop()
        b.flags = b.flags[:-2]
        b.start()
        done(ringlet("uplink", "resume", "there", "--http-port", a.http_port))
        arrives(a, b)


@test
def uplink_hides_keys():
    """The partition of a failing row is shown to administrators, and not to other roles."""
    with Folder() as folder, Node(folder / "b", "--telemetry=false") as b:
        secret = folder / "password"
        secret.write_text("correct horse battery")
        secret.chmod(0o600)
        with Node(folder / "a", "--telemetry=false", "--admin-password-file", secret) as a:
            login = ["--user", "admin", "--password-file", secret]
            done(a.cql(SCHEMA + "CREATE ROLE guest WITH LOGIN = true AND PASSWORD = 'correct horse battery'", *login))
            done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--create-table", "--to-consistency", "TWO",
                         "--http-port", a.http_port, *login))
            done(a.cql("INSERT INTO k.t (p, c, v) VALUES (7654321, 1, 'x')", *login))

            def shown_to(role):
                return one_line(ringlet("uplink", "--http-port", a.http_port, "--user", role, "--password-file", secret))

            until("the row is named", lambda: "p = 7654321" in shown_to("admin"))
            said = shown_to("guest")
            assert "rejects 1 row" in said and "7654321" not in said, said


@test
def uplink_follows_columns():
    """An uplink adds new columns on the target. Where it may not, it sends the others first, and `check` finds a missing permission."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--shards", "2") as a:
        secret = folder / "password"
        secret.write_text("correct horse battery")
        secret.chmod(0o600)
        admin, login = ["--http-port", a.http_port], ["--user", "admin", "--password-file", secret]
        with Node(folder / "b", "--telemetry=false", "--admin-password-file", secret) as b:
            def there(column):
                return [row[column] for row in done(b.cql("SELECT * FROM k.t", "--json", *login)).rows() if column in row]

            done(a.cql(SCHEMA))
            done(b.cql(SCHEMA + "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'correct horse battery'", *login))
            done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--to-user", "app", "--to-password-file", secret,
                         "--table", "k.t", "--create-table", "--append-only", *admin))
            assert uplink_of(a)["adds_columns"] and uplink_of(a)["append_only"]
            checked = ringlet("uplink", "check", "there", *admin)
            assert checked.code == 1 and "no MODIFY permission" in " ".join(checked.out.split()), checked.out
            done(b.cql("GRANT MODIFY ON k.t TO app", *login))
            done(ringlet("uplink", "check", "there", *admin))
            assert there("p") == []

            done(a.cql("ALTER TABLE k.t ADD x int; INSERT INTO k.t (p, c, v, s, x) VALUES (1, 1, 'v', 5, 7)"))
            until("the other columns have arrived", lambda: there("v") == ["v"])
            until("the row is counted once", lambda: (uplink_of(a)["sent_rows"], uplink_of(a)["waiting_rows"]) == (1, 1))
            assert uplink_of(a)["missing_columns"] == [{"to_table": "k.t", "columns": ["x"], "statement": "ALTER TABLE k.t ADD x int"}]
            assert "ALTER permission" in one_line(ringlet("uplink", *admin))
            done(b.cql("GRANT ALTER ON k.t TO app; GRANT CREATE ON KEYSPACE k TO app", *login))
            assert "the column x was added" in one_line(ringlet("uplink", "check", "there", *admin))
            until("the row was sent again", lambda: there("x") == [7])

            done(a.cql("CREATE TYPE k.place (n int); ALTER TABLE k.t ADD y frozen<place> STATIC; UPDATE k.t SET y = {n: 1} WHERE p = 1"))
            until("the next column has arrived by itself", lambda: any(there("y")))
            until("nothing waits", lambda: uplink_of(a)["state"] == "up to date")
            done(ringlet("uplink", "set", "there", "--no-create-table", "--no-append-only", *admin))
            assert not uplink_of(a)["adds_columns"] and not uplink_of(a)["append_only"] and uplink_of(a)["lost_rows"] == 0


KEYSPACE = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "


def values(node, columns="p, v"):
    return sorted(list(row.values()) for row in done(node.cql(f"SELECT {columns} FROM k.t", "--json")).rows())


@test
def uplink_of_dropped_table():
    """Waiting rows of a dropped table get their columns on the target. Those that cannot fit fail the check, and one `skip` gives them up."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--shards", "1") as a, Node(folder / "b", "--telemetry=false") as b:
        def uplink(*words):
            return ringlet("uplink", words[0], "there", *words[1:], "--http-port", a.http_port)

        def write_and_drop(column, value, keys, new_table="p int PRIMARY KEY, v int"):
            done(uplink("pause"))
            inserts = "".join(f"INSERT INTO k.t (p, v, {column.split()[0]}) VALUES ({p}, 0, {value}); " for p in keys)
            script = folder / "script.cql"
            script.write_text(f"ALTER TABLE k.t ADD {column}; {inserts} DROP TABLE k.t; CREATE TABLE k.t ({new_table});")
            done(ringlet("cql", *a.cql_flags(), "-f", script))

        def check_fails(*words):
            checked = uplink("check")
            said = " ".join(checked.out.split())
            assert checked.code == 1 and "matches" not in said and all(word in said for word in words), said

        done(a.cql(KEYSPACE + "CREATE TABLE k.t (p int PRIMARY KEY, v int)"))
        done(uplink("add", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--create-table"))
        write_and_drop("x int", 7, [1])
        done(uplink("resume"))
        until("the row has arrived", lambda: uplink_of(a)["state"] == "up to date")
        assert values(b, "p, x") == [[1, 7]]

        done(uplink("set", "--no-create-table"))
        write_and_drop("y text", "'old'", [2])
        a.stop()
        a.start()
        check_fails("ALTER TABLE k.t ADD y text")
        done(uplink("resume"))
        until("the statement is named", lambda: "ALTER TABLE k.t ADD y text" in uplink_of(a).get("trouble", ""))
        assert "'old'" in done(uplink("refused")).out
        assert "the column y was added" in one_line(uplink("check", "--create-table"))
        until("the row has arrived", lambda: uplink_of(a)["state"] == "up to date")
        assert values(b, "p, y") == [[1, None], [2, "old"]]

        write_and_drop("x text", "'seven'", range(100, 2600), "p int PRIMARY KEY, v int, x int")
        done(a.cql("INSERT INTO k.t (p, x) VALUES (3, 8)"))
        check_fails("x is text here and int on the target")
        done(uplink("resume"))
        until("rows fail", lambda: uplink_of(a)["failing_rows"] > 0)
        done(uplink("skip"))
        until("nothing waits", lambda: uplink_of(a)["state"] == "up to date")
        assert uplink_of(a)["refused_rows"] == 2500 and values(b, "p, x") == [[1, 7], [2, None], [3, 8]]
        assert "k.t matches" in one_line(uplink("check"))


@test
def uplink_of_dropped_column():
    """A row that was on its way arrives without a column that both sides have dropped since."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--shards", "1") as a, Node(folder / "b", "--telemetry=false") as b:
        done(a.cql(KEYSPACE + "CREATE TABLE k.t (p int PRIMARY KEY, v int, x int)"))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--create-table", "--http-port", a.http_port))
        done(a.cql("INSERT INTO k.t (p, v, x) VALUES (1, 1, 1)"))
        until("the first row has arrived", lambda: uplink_of(a)["sent_rows"] == 1)
        b.stop()
        done(a.cql("INSERT INTO k.t (p, v, x) VALUES (2, 2, 2)"))
        until("the second row has failed", lambda: "trouble" in uplink_of(a))
        with Node(folder / "b", "--telemetry=false") as unreachable:
            for node in (a, unreachable):
                done(node.cql("ALTER TABLE k.t DROP x"))
        b.start()
        done(ringlet("uplink", "resume", "there", "--http-port", a.http_port))
        until("the second row has arrived", lambda: values(b) == [[1, 1], [2, 2]])


@test
def uplink_omits_and_restores():
    """`set --table` says how many waiting rows of an omitted table are lost. A restore says that its rows are forwarded, and they arrive."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        admin = ["--http-port", a.http_port]
        done(a.cql(KEYSPACE + "CREATE TABLE k.t (p int PRIMARY KEY, v int); CREATE TABLE k.u (p int PRIMARY KEY); INSERT INTO k.t (p, v) VALUES (1, 1)"))
        done(ringlet("snapshot", "--name", "before", *admin))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t,k.u", "--create-table", *admin))
        done(ringlet("uplink", "pause", "there", *admin))
        done(a.cql("INSERT INTO k.u (p) VALUES (1); INSERT INTO k.u (p) VALUES (2)"))
        said = one_line(ringlet("uplink", "set", "there", "--table", "k.t", *admin))
        assert "no longer forwards k.u, and has counted 2 waiting rows as lost" in said, said
        done(ringlet("uplink", "resume", "there", *admin))
        assert "an uplink sends its restored tables again" in one_line(ringlet("restore", "before", *admin))
        until("the restored row has arrived", lambda: values(b) == [[1, 1]])


@test
def uplink_and_clock_repair():
    """`clock repair` warns of an uplink that forwards future timestamps and asks on a terminal. The steps that it names end with equal tables."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false", "--shards", "2") as a, Node(folder / "b", "--telemetry=false") as b:
        def clock(node, action):
            return done(ringlet("clock", action, "--http-port", node.http_port))

        def drain():
            until("nothing waits", lambda: uplink_of(a)["state"] == "up to date")

        admin, ahead = ["--http-port", a.http_port], f"USING TIMESTAMP {int((time.time() + 7200) * 1e6)}"
        done(a.cql(KEYSPACE + "CREATE TABLE k.t (p int PRIMARY KEY, v int); CREATE TABLE k.local (p int PRIMARY KEY)"))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--table", "k.t", "--create-table", *admin))
        done(a.cql(f"INSERT INTO k.local (p) VALUES (1) {ahead}"))
        for node in (a, b):
            clock(node, "trust")
        assert clock(a, "repair").err == ""

        done(a.cql(f"INSERT INTO k.t (p, v) VALUES (1, 1) {ahead}; DELETE FROM k.t {ahead} WHERE p = 2"))
        keyboard, terminal = pty.openpty()
        os.write(keyboard, b"n\n")
        asked = subprocess.run([BINARY, "clock", "repair", *map(str, admin)], stdin=terminal, stdout=terminal, stderr=terminal, timeout=60)
        os.close(terminal)
        os.close(keyboard)
        assert asked.returncode == 1 and "in the future" in done(ringlet("clock", *admin)).out
        drain()
        clock(b, "repair")
        warning = clock(a, "repair").err
        assert "the uplink there forwards the future timestamps of k.t." in warning and "on the target" in warning, warning
        done(ringlet("uplink", "copy", "there", *admin))
        done(a.cql("INSERT INTO k.t (p, v) VALUES (1, 10); INSERT INTO k.t (p, v) VALUES (2, 20)"))
        drain()
        assert values(a) == values(b) == [[1, 10], [2, 20]]

        done(a.cql(f"INSERT INTO k.t (p, v) VALUES (3, 3) {ahead}"))
        request = urllib.request.Request(f"http://127.0.0.1:{a.http_port}/api/v1/timestamps", b"{}", {"Content-Type": "application/json"})
        assert "future timestamps of k.t." in json.load(urllib.request.urlopen(request))["uplink_warning"]  # too early
        assert "uplink_warning" not in json.load(urllib.request.urlopen(request))
        done(a.cql("INSERT INTO k.t (p, v) VALUES (3, 30)"))
        drain()
        clock(b, "repair")
        for verb in ("export", "import"):
            done(ringlet(verb, "k.t", folder / "t.csv", *a.cql_flags()))
        drain()
        assert values(a) == values(b) == [[1, 10], [2, 20], [3, 30]]


def certificate_for(name, *options):
    """With its key, as one text."""
    return subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", "-",
                           "-subj", f"/CN={name}", *options], capture_output=True, text=True, check=True).stdout


@test
def uplink_with_certificate():
    """An uplink logs in with a client certificate and writes at the chosen level, and its key is shown nowhere."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a:
        authority, client, secret = folder / "authority.pem", folder / "client.pem", folder / "password"
        authority.write_text(certificate_for("plant"))
        client.write_text(certificate_for("app", "-CA", authority, "-CAkey", authority, "-addext", "subjectAltName=URI:spiffe://plant/app",
                                          "-addext", "basicConstraints=CA:false"))
        secret.write_text("correct horse battery")
        secret.chmod(0o600)
        admin, login = ["--http-port", a.http_port], ["--user", "admin", "--password-file", secret]
        with Node(folder / "b", "--telemetry=false", "--admin-password-file", secret, "--tls-client-ca", authority) as b:
            done(a.cql(SCHEMA))
            done(b.cql(SCHEMA + "CREATE ROLE app WITH LOGIN = true; GRANT MODIFY ON k.t TO app; ADD IDENTITY 'spiffe://plant/app' TO ROLE app", *login))
            add = ["uplink", "add", "there", "--to", f"127.0.0.1:{b.port}", "--to-ca", folder / "b/certs/ca.pem", "--table", "k.t", *admin]
            refused(ringlet(*add, "--to-cert", client, "--to-key", authority), "certificate")
            assert "not reached" in one_line(ringlet(*add))
            assert "k.t matches" in one_line(ringlet("uplink", "set", "there", "--to-cert", client, "--to-consistency", "two", *admin))
            done(a.cql("INSERT INTO k.t (p, c, v) VALUES (1, 1, 'x')"))
            until("the target has too few replicas", lambda: "TWO" in uplink_of(a).get("trouble", ""))
            done(ringlet("uplink", "set", "there", "--to-consistency", "ONE", *admin))
            arrives(a, b, *login)
            shown = done(ringlet("uplink", "--json", *admin)).out + done(ringlet("log", *admin)).out
            assert uplink_of(a)["client_certificate"] and "PRIVATE KEY" not in shown and client.read_text().splitlines()[1] not in shown


class WithoutLz4:
    """A way to a node that hides its offers of LZ4 and of calls, and notes whether a request asks for either or uses it."""

    def __init__(self, port):
        self.listener, self.port, self.compressed = socket.create_server(("127.0.0.1", 0)), port, False
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            near, _ = self.listener.accept()
            far = socket.create_connection(("127.0.0.1", self.port))
            for ends in ((near, far), (far, near)):
                threading.Thread(target=self.relay, args=ends, daemon=True).start()

    def relay(self, source, sink):
        startup, supported, call = 1, 6, 0x52
        frames = source.makefile("rb")
        try:
            while len(header := frames.read(9)) == 9:
                _, flags, _, opcode, length = struct.unpack(">BBhBI", header)
                body = frames.read(length)
                self.compressed |= bool(flags & 1) or opcode == call or (opcode == startup and b"COMPRESSION" in body)
                sink.sendall(header + (body.replace(b"lz4", b"zz9").replace(b"CALLS", b"OTHER") if opcode == supported else body))
        except OSError:
            pass  # a node was killed at the end of the test


@test
def uplink_without_lz4():
    """An uplink uses LZ4 and column blocks only if the target offers them."""
    with Folder() as folder, Node(folder / "a", "--telemetry=false") as a, Node(folder / "b", "--telemetry=false") as b:
        way = WithoutLz4(b.port)
        done(a.cql(SCHEMA))
        done(ringlet("uplink", "add", "there", "--to", f"127.0.0.1:{way.listener.getsockname()[1]}", "--table", "k.t", "--create-table",
                     "--http-port", a.http_port))
        done(a.cql(f"INSERT INTO k.t (p, c, v) VALUES (1, 1, '{'x' * 5000}')"))
        arrives(a, b)
        assert not way.compressed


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
            done(ringlet(*add, "--table", "k.t"))
            refused(ringlet(*add, "--table", "k.t=k.other"), "cloud")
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
            until("all is acknowledged", lambda: "up to date" in done(ringlet("uplink", *admin)).out)
            assert "correct horse" not in done(ringlet("uplink", "--json", *admin)).out
            target.kill()
            done(gateway.cql("".join(f"INSERT INTO k.t (p, c, v) VALUES (9, {i}, 'while it was away'); " for i in range(50))))
            gateway.kill()
            with gateway, target:
                arrives(gateway, target, *login)
                assert done(gateway.cql("SELECT name, lost_rows, refused_rows FROM system_views.uplinks", "--json")).rows() == [
                    {"name": "cloud", "lost_rows": 0, "refused_rows": 0}]
                done(ringlet("uplink", "pause", "cloud", *admin))
                done(gateway.cql("INSERT INTO k.t (p, c, v) VALUES (10, 0, 'never sent')"))
                until("the row waits", lambda: json.loads(done(ringlet("uplink", "--json", *admin)).out)["uplinks"][0]["waiting_rows"] > 0)
                assert "waiting, which the target will not get" in done(ringlet("uplink", "remove", "cloud", *admin)).err
                assert json.loads(done(ringlet("uplink", "--json", *admin)).out)["uplinks"] == []
                assert not (folder / "gateway" / "uplinks" / "cloud").exists()
