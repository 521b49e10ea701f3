"""The commands for retention, grants and tiles, what `add` and `compare` print, and help for newcomers. Run by cli_test.py."""

import http.server
import json
import os
import pathlib
import pty
import subprocess
import sys
import threading

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from grammar_test import admin, create_table  # noqa: E402
from suite import BINARY, Folder, Node, done, free_port, refused, ringlet, test  # noqa: E402


@test
def retention_command() -> None:
    """`retention set` changes only the limit that it is given, also for a table that has inherited the other."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        def limits() -> list[tuple[object, ...]]:
            listed = json.loads(admin(node, "retention list --json"))["retention"]
            return [(one["table"], one["max_age"], one["max_bytes"], one["inherits"]) for one in listed]

        create_table(node, "K")
        for line in ("set K --max-age 30d", "set K --max-bytes 1G", "set K.t --inherit"):
            admin(node, f"retention {line}")
        assert limits() == [(None, "30d", "1G", False), ("t", "30d", "1G", True)], limits()
        assert "K.t is limited to 7d and 1G" in admin(node, "retention set K.t --max-age 7d")
        admin(node, "retention set K --max-age none")
        assert limits() == [(None, None, "1G", False), ("t", "7d", "1G", False)], limits()
        admin(node, "retention remove K")
        assert limits() == [("t", "7d", "1G", False)] and "7d" in admin(node, "retention list K.t")
        assert "max_age" in admin(node, "retention set K.t --max-age soon", 2) and "what to change" in admin(node, "retention set K", 2)
        admin(node, "retention set K.missing --max-age 1d", 1)


@test
def grant_command() -> None:
    """`grant` gives, lists and takes permissions, and no name becomes part of a statement."""
    with Folder() as folder:
        secret = folder / "secret"
        secret.write_text("a long password")
        secret.chmod(0o600)
        with Node(folder / "data", "--telemetry=false", "--admin-password-file", secret) as node:
            login, role = f"--user admin --password-file {secret}", "O'Neil\""
            done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy'}; CREATE TABLE k.t (k int PRIMARY KEY)", *login.split()))
            for line in (f"role add {role} --new-password-file {secret}", f"grant add {role} select,modify --on k.t", f"grant add {role} create --on *",
                         f"grant remove {role} modify --on k.t"):
                admin(node, f"{line} {login}")
            grants = json.loads(admin(node, f"grant list {role} --json {login}"))["grants"]
            assert {(one["resource"], one["permission"]) for one in grants} == {("<all keyspaces>", "CREATE"), ("<table k.t>", "SELECT")}, grants
            assert "select" in admin(node, f"grant {login}")
            done(node.cql("SELECT * FROM k.t", "--user", role, "--password-file", secret))
            refused(node.cql("INSERT INTO k.t (k) VALUES (1)", "--user", role, "--password-file", secret), "MODIFY")
            assert "select to read" in admin(node, f"grant add {role} read --on k {login}", 2)


@test
def tile_command() -> None:
    """`tile` adds, changes and removes tiles, also for a series of line protocol."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        create_table(node, "k")
        admin(node, "tile add now --table k.t --column v --series id=a,b --unit kW")
        admin(node, "tile add lines --table k.later --column v --series series=room=2,sensor=a")
        admin(node, "tile add week --kind chart --table k.t --column v --group-by id --range 7d")
        admin(node, "tile set now --label Power")
        now, lines, week = json.loads(admin(node, "tile list --json"))["tiles"]
        assert (now["label"], now["unit"], now["series"]) == ("Power", "kW", [{"key": {"id": "a,b"}}]), now
        assert lines["series"] == [{"key": {"series": "room=2,sensor=a"}}] and week["range_seconds"] == 7 * 86400
        admin(node, "tile remove week")
        assert "week" not in admin(node, "tile") and "COLUMN=VALUE" in admin(node, "tile set now --series a", 2)


@test
def add_prints_its_own() -> None:
    """Each `add` prints only what it added, while its --json still has the whole list."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        create_table(node, "k")
        url, ports = f"http://127.0.0.1:{node.http_port}", {"older": free_port(), "newer": free_port()}
        for line in ("mqtt add NAME/{id} --table k.NAME", "mqtt source add NAME --url mqtt://127.0.0.1:PORT",
                     f"alert destination add NAME --url {url}/hook", "alert add NAME --table k.t --column v --above 1", "rollup add k.NAME --every 1h",
                     f"uplink add NAME --table k.t --format line-protocol --to {url}/NAME", f"backup schedule add --to {folder}/NAME --every 1d",
                     "tile add NAME --table k.t --column v --series id=a"):
            first, second = (admin(node, line.replace("NAME", name).replace("PORT", str(port))) for name, port in ports.items())
            assert "older" in first and "newer" in second and "older " not in second and "older_" not in second and "older:" not in second, second
        assert len(json.loads(admin(node, "alert add third --table k.t --column v --above 1 --json"))["rules"]) == 3
        until("a scheduled backup has ended", lambda: "last job" in admin(node, "backup schedule list"))
        third = admin(node, f"backup schedule add --to {folder}/third --every 1d")
        assert "older" not in third and "newer" not in third, third


@test
def compare_says_what_differs() -> None:
    """`compare` names the column and both values, counts rows that differ only in timestamps, and can ignore those."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        create_table(node, "a")
        create_table(node, "b")
        for keyspace, key, value, stamp in (("a", "x", 1, 5), ("b", "x", 1, 6), ("a", "y", 1, 5), ("b", "y", 2, 6), ("a", "z", 1, 5)):
            done(node.cql(f"INSERT INTO {keyspace}.t (id, at, v) VALUES ('{key}', 0, {value}) USING TIMESTAMP {stamp}"))
        compare = ["compare", "a.t", "--as", "b.t", "--port", node.port, "--with", f"127.0.0.1:{node.port}"]
        found = json.loads(ringlet(*compare, "--json").out)
        assert (found["different"], found["only_timestamps"], found["only_here"]) == (2, 1, 1), found
        assert sorted(found["differences"]) == ["only here", "v is 1.0 here and 2.0 there", "writetime(v) is 5 here and 6 there"], found
        done(node.cql("DELETE FROM a.t WHERE id IN ('y', 'z'); DELETE FROM b.t WHERE id = 'y'"))
        assert "1 row of a.t, identical" in done(ringlet(*compare, "--ignore-timestamps")).out


class RejectsLogins(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(401)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@test
def rejected_login_is_not_unreachable() -> None:
    """`uplink check` says that a target has rejected the login, and its JSON keeps the released result."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node, http.server.ThreadingHTTPServer(("127.0.0.1", 0), RejectsLogins) as target:
        threading.Thread(target=target.serve_forever, daemon=True).start()
        create_table(node, "k")
        admin(node, f"uplink add up --table k.t --format line-protocol --to http://127.0.0.1:{target.server_port}/write")
        outcome = ringlet("uplink", "check", "up", "--http-port", node.http_port)
        refused(outcome, "401", "login")
        assert "unreachable" not in outcome.out + outcome.err, outcome
        assert json.loads(ringlet("uplink", "check", "up", "--json", "--http-port", node.http_port).out)["checks"][0]["result"] == "unreachable"
        target.shutdown()


@test
def help_for_newcomers() -> None:
    """Short help has report and setup, other programs' commands get advice, and neither the man page nor a terminal's ready line repeats itself."""
    screen = done(ringlet("help")).out
    assert "\n  report " in screen and "\n  setup " in screen
    assert "did you mean serve?" in ringlet("start").err and "did you mean role?" in ringlet("user", "add").err
    man = done(ringlet("man")).out
    assert man.count("\\fB\\-\\-tls\\-ca\\fR") == 1 and man.count("\\fB\\-\\-strict\\-cassandra\\fR") == 1
    with Folder() as folder:
        node, (reading, terminal) = Node(folder / "data", "--telemetry=false"), pty.openpty()
        with subprocess.Popen([BINARY, *map(str, node.serve_arguments())], stdout=terminal, stderr=terminal) as process, open(reading) as lines:
            os.close(terminal)
            ready = next(line for line in lines if " is ready: " in line)
            process.kill()
        assert ready.count(f":{node.port}") == 1, ready
