"""Each test runs over all kinds of rule. Every secret contains the word "sesame"."""

import contextlib
import dataclasses
import hashlib
import json
import os
import pathlib
import pty
import re
import shlex
import socket
import subprocess
import tomllib
import urllib.error
import urllib.request

from suite import BINARY, Folder, Node, done, ringlet, run_all, test

SCHEMA = """CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TABLE plant.readings (room text, time timestamp, value double, PRIMARY KEY (room, time)) WITH default_time_to_live = 86400"""
TABLE = {"keyspace": "plant", "table": "readings"}
NOT_RULES = {"keyspace", "type", "table", "index", "role", "token", "hub"}
KEY_FILE, KEY_HASH = "sesame-" * 6, "{key}"


@dataclasses.dataclass
class Kind:
    """One rule, as a request and as a command. {port} is closed, and {folder} holds the file `secret`."""

    section: str
    path: str
    listing: str
    body: dict
    command: str | None  # the console pins tiles
    change: tuple | None = None  # the route and the members that move the rule to another server
    is_moved: bool = False  # a release accepted that without the secret


KINDS = [
    Kind("mqtt_rule", "/mqtt", "/mqtt", {"filter": "plant/{room}", **TABLE}, "mqtt add plant/{room} --table plant.readings"),
    Kind("mqtt_source", "/mqtt/sources", "/mqtt/sources",
         {"name": "a", "url": "mqtt://127.0.0.1:{port}", "user": "ann", "password": "sesame", "client_id": "c", "protocol": "5"},
         "mqtt source add a --url mqtt://127.0.0.1:{port} --broker-user ann --broker-password-file {folder}/secret --client-id c --protocol 5",
         ("/mqtt/sources/change", {"name": "a", "url": "mqtt://localhost:{port}"})),
    Kind("rollup", "/rollups", "/rollups", {**TABLE, "every_seconds": 300, "keep": ["avg", "max"]},
         "rollup add plant.readings --every 5m --keep avg,max"),
    Kind("uplink", "/uplinks", "/uplinks",
         {"name": "a", "to": [{"host": "127.0.0.1", "port": "{port}"}], "tables": [{**TABLE, "columns": ["value"]}], "user": "ann",
          "password": "sesame", "keep_seconds": 172800, "bytes_per_second": 1024, "consistency": "one", "append_only": True},
         "uplink add a --to 127.0.0.1:{port} --table plant.readings --columns value --to-user ann --to-password-file {folder}/secret "
         "--keep-days 2 --rate 1K --to-consistency ONE --append-only",
         ("/uplinks", {"name": "a", "change": True, "to": [{"host": "localhost", "port": "{port}"}]}), is_moved=True),
    Kind("uplink", "/uplinks", "/uplinks",
         {"name": "a", "url": "http://127.0.0.1:{port}/sesame", "format": "json", "tables": [TABLE], "authorization": "sesame"},
         "uplink add a --to http://127.0.0.1:{port}/sesame --format json --table plant.readings --to-authorization-file {folder}/secret",
         ("/uplinks", {"name": "a", "change": True, "url": "http://localhost:{port}/w"})),
    Kind("uplink", "/uplinks", "/uplinks", {"name": "a", "url": "http://{login}127.0.0.1:{port}/w", "format": "json", "tables": [TABLE]},
         "uplink add a --to http://{login}127.0.0.1:{port}/w --format json --table plant.readings",
         ("/uplinks", {"name": "a", "change": True, "url": "http://localhost:{port}/w"})),
    Kind("alert_destination", "/alerts/destinations", "/alerts",
         {"name": "a", "url": "http://127.0.0.1:{port}/sesame", "format": "text", "authorization": "sesame"},
         "alert destination add a --url http://127.0.0.1:{port}/sesame --format text --authorization-file {folder}/secret",
         ("/alerts/destinations", {"name": "a", "change": True, "url": "http://localhost:{port}/w"})),
    Kind("alert", "/alerts", "/alerts", {"name": "a", "kind": "above", **TABLE, "column": "value", "limit": 8, "clear": 7, "for_seconds": 300},
         "alert add a --table plant.readings --column value --above 8 --clear 7 --for 5m"),
    Kind("tile", "/overview/tiles", "/overview", {"name": "a", **TABLE, "columns": ["value"], "series": [{"key": {"room": "a"}}]}, None),
    Kind("backup_schedule", "/remote-backups/schedule", "/remote-backups",
         {"destination": "{folder}/backups", "every_seconds": 86400, "keep": 3, "store": {"key": KEY_HASH}},
         "backup schedule add --to {folder}/backups --every 1d --keep 3 --key-file {folder}/key"),
]


class Box:
    """A node with one table."""

    def __init__(self, folder, port, name):
        self.folder, self.port, self.data = folder, port, folder / name
        self.node = Node(self.data, "--peer-port", "0")
        self.key = hashlib.sha256(KEY_FILE.encode()).hexdigest()
        self.warnings = []  # of the last response

    def filled(self, text):
        for name, value in (('"{port}"', self.port), ("{port}", self.port), ("{folder}", self.folder), (KEY_HASH, self.key),
                            ("{login}", "sesame@")):
            text = text.replace(name, str(value))
        return text

    def ask(self, path, body=None):
        data = None if body is None else self.filled(json.dumps(body)).encode()
        try:
            response = urllib.request.urlopen(f"http://127.0.0.1:{self.node.http_port}/api/v1{path}", data, timeout=60)
        except urllib.error.HTTPError as error:
            response = error
        text = response.read().decode()
        self.warnings = response.headers.get_all("X-Ringlet-Warning", [])
        assert not self.has_secret(text + str(response.headers)), (path, text)
        return response.status, json.loads(text)

    def add(self, kind):
        status, answer = self.ask(kind.path, kind.body)
        assert status == 200, (kind.section, answer)
        return answer

    def run(self, *words):
        return done(ringlet(*words, "--http-port", self.node.http_port)).out

    def has_secret(self, text):
        return "sesame" in text or self.key in text

    def log(self):
        return self.run("log", "--lines", 1000)


@contextlib.contextmanager
def boxes(count):
    with Folder() as folder, socket.socket() as closed, contextlib.ExitStack() as stack:
        closed.bind(("127.0.0.1", 0))
        write_private(folder / "secret", "sesame")
        write_private(folder / "key", KEY_FILE)
        all_boxes = [Box(folder, closed.getsockname()[1], f"data{i}") for i in range(count)]
        for box in all_boxes:
            stack.enter_context(box.node)
            done(box.node.cql(SCHEMA))
        yield all_boxes


def write_private(path, text):
    path.parent.mkdir(exist_ok=True)
    path.write_text(text)
    path.chmod(0o600)


def toml_of(value):
    if isinstance(value, dict):
        return "{" + ", ".join(f"{name} = {toml_of(item)}" for name, item in value.items()) + "}"
    return "[" + ", ".join(map(toml_of, value)) + "]" if isinstance(value, list) else json.dumps(value)


def setup_file_of(kind, box):
    """The request as a section, with a file for each secret."""

    def referring(name, value):
        if isinstance(value, dict):
            return {inner: referring(inner, item) for inner, item in value.items()}
        if not isinstance(value, str) or not box.has_secret(value):
            return value
        write_private(box.folder / "secrets" / name, KEY_FILE if name == "key" else value)
        return {"file": name}

    members = referring("", json.loads(box.filled(json.dumps(kind.body))))
    path = box.folder / "setup.toml"
    path.write_text(f"[[{kind.section}]]\n" + "".join(f"{name} = {toml_of(value)}\n" for name, value in members.items()))
    return path


def without_file_names(export):
    return re.sub(r'file = "[^"]*"', "file", export)


def undeclared(value, schema, api, path):
    """The paths of the members that the schema lacks, and of required ones that the value lacks."""
    if "$ref" in schema:
        schema = api["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
    for option in schema.get("anyOf", schema.get("oneOf", schema.get("allOf", [])))[:1]:
        return undeclared(value, option, api, path)
    if isinstance(value, list):
        return [each for item in value for each in undeclared(item, schema.get("items", {}), api, path)]
    if not isinstance(value, dict) or "properties" not in schema:
        return []
    members = schema["properties"]
    odd = [f"{path}.{name}" for name in [*value, *schema.get("required", [])] if name not in members or name not in value]
    return odd + [each for name in value if name in members for each in undeclared(value[name], members[name], api, f"{path}.{name}")]


@test
def all_kinds_are_here():
    """Every section of a setup file that is a rule has a case in this test"""
    sections = tomllib.loads(pathlib.Path(__file__).parent.with_name("setup_file").joinpath("plant.toml").read_text().replace("PORT", "1"))
    assert set(sections) - NOT_RULES == {kind.section for kind in KINDS}


@test
def same_rule():
    """A route, a command and a setup file store the same rule, with the same secrets"""
    for kind in KINDS:
        with boxes(3) as (by_route, by_command, by_file):
            by_route.add(kind)
            file = setup_file_of(kind, by_file)
            by_file.run("setup", "apply", file)
            if kind.command:
                by_command.run(*shlex.split(by_command.filled(kind.command)))
            for box in (by_route, by_command) if kind.command else (by_route,):
                ours, theirs = (without_file_names(each.run("setup", "export")) for each in (box, by_file))
                assert ours == theirs and f"[[{kind.section}]]" in ours, (ours, theirs)
                changes = json.loads(box.run("setup", "apply", file, "--dry-run", "--json"))["changes"]
                assert not changes, (kind.section, changes)


@test
def rollup_start():
    """However a roll-up was added, a report of the time before its source's oldest readings has a warning"""
    kind = next(each for each in KINDS if each.section == "rollup")
    with boxes(2) as (by_route, by_file):
        by_route.add(kind)
        by_file.run("setup", "apply", setup_file_of(kind, by_file))
        for box in (by_route, by_file):
            done(box.node.cql("INSERT INTO plant.readings_300s (room, time, value_max) VALUES ('a', toTimestamp(now()), 1)"))
            report = ringlet("report", "plant.readings_300s", "--column", "value_max", "--from", "2020-01-01", "--to", "2020-01-02",
                             "--http-port", box.node.http_port)
            assert "no longer kept the rows" in report.err, report


@test
def secrets_stay_secret():
    """No secret, and no value of a misspelled member, reaches a response or the log, but the response names that member"""
    for kind in KINDS:
        with boxes(1) as (box,):
            box.add(kind)
            _, answer = box.ask(kind.path, {**kind.body, "pasword": "sesame", "login": {"secret": "sesame"}})
            assert re.search('"(pasword|login)" is unknown', " ".join([*box.warnings, answer.get("error", "")])), (kind.section, answer)
            box.ask(kind.path, {**kind.body, "password": ["sesame"], "store": {"pasword": "sesame"}})
            box.ask(kind.path, {**kind.body, "name": "b", "to": [{"host": "ann:sesame@127.0.0.1"}]})
            box.ask(kind.path + "?password=sesame", kind.body)
            for path in (kind.listing, "/health", "/status"):
                assert box.ask(path)[0] == 200, path
            log = box.log()
            assert "pasword" in log and not box.has_secret(log), log


@test
def secrets_stay_with_their_server():
    """A change sends no stored secret to a new server, unless the response says so"""
    for kind in filter(lambda each: each.change, KINDS):
        with boxes(1) as (box,):
            box.add(kind)
            before = box.run("setup", "export")
            status, answer = box.ask(*kind.change)
            if kind.is_moved:
                assert status == 200 and "stored password now goes to localhost" in answer["notes"][0], answer
                assert "notes" not in box.ask(*kind.change)[1]
            else:
                assert status == 400 and "another server" in answer["error"], answer
                assert box.run("setup", "export") == before
                login = {name: "sesame too" for name in ("password", "authorization") if name in kind.body} or {"user": ""}
                assert box.ask(kind.change[0], {**kind.change[1], **login})[0] == 200, kind.section


@test
def client_key_stays_with_its_broker():
    """A source's client key goes to a new server only if the request gives it again"""
    with boxes(1) as (box,):
        cert, key = box.folder / "client.pem", box.folder / "client.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=ann",
                        "-keyout", key, "-out", cert], check=True, capture_output=True)
        login = {"cert": cert.read_text(), "cert_key": key.read_text()}
        assert box.ask("/mqtt/sources", {"name": "a", "url": "mqtts://127.0.0.1:{port}", **login})[0] == 200
        before, moved = box.run("setup", "export"), {"name": "a", "url": "mqtts://localhost:{port}"}
        for change in (moved, {**moved, "cert": login["cert"]}):
            status, answer = box.ask("/mqtt/sources/change", change)
            assert status == 400 and "cert_key is for another server" in answer["error"], answer
        assert box.run("setup", "export") == before
        assert box.ask("/mqtt/sources/change", {**moved, **login})[0] == 200


@test
def terminal_asks_before_a_password_moves():
    """On a terminal, a new CQL node gets the stored password only after a yes. With --json, there is a warning instead"""
    with boxes(1) as (box,):
        box.add(next(kind for kind in KINDS if kind.is_moved))

        def move(host, typed, *flags):
            keyboard, terminal = pty.openpty()
            os.write(keyboard, typed)
            command = [BINARY, "uplink", "set", "a", "--to", f"{host}:{box.port}", "--http-port", str(box.node.http_port), *flags]
            ended = subprocess.run(command, stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, text=True, timeout=60, check=False)
            os.close(terminal)
            said = b""
            with contextlib.suppress(OSError):  # the end of a terminal's output
                while piece := os.read(keyboard, 4096):
                    said += piece
            os.close(keyboard)
            return ended.returncode, said.decode() + ended.stderr, box.ask("/uplinks")[1]["uplinks"][0]["to"][0]["host"]

        for typed, code, host in ((b"\n", 1, "127.0.0.1"), (b"y\n", 0, "localhost")):
            ended, said, stored = move("localhost", typed)
            assert (ended, stored) == (code, host) and "Send the stored password to localhost? [y/N]" in said, said
        ended, said, stored = move("127.0.0.1", b"", "--json")
        assert (ended, stored) == (0, "127.0.0.1") and "[y/N]" not in said and "warning: the stored password now goes to" in said, said


@test
def a_login_in_an_address_is_not_repeated():
    """An error about an address does not show the password in it"""
    with boxes(1) as (box,):
        for address in ("ann:sesame@127.0.0.1", "ann:sesame,x@127.0.0.1", "ann:sesame@127.0.0.1:9042"):
            for words in (("uplink", "add", "a", "--table", "plant.readings", "--to"), ("status", "--host")):
                outcome = ringlet(*words, address, "--http-port", box.node.http_port)
                assert outcome.code != 0 and "cannot contain a login" in outcome.err and not box.has_secret(outcome.err), outcome


@test
def typed_responses():
    """Every route of a rule has a typed response, and real responses have the declared members"""
    for kind in KINDS:
        with boxes(1) as (box,):
            api = box.ask("/openapi.json")[1]

            def schema_of(path, method, api=api):
                schema = api["paths"]["/api/v1" + path][method]["responses"]["200"]["content"]["application/json"]["schema"]
                assert "$ref" in schema, (method, path)
                return schema

            for method in api["paths"]["/api/v1" + kind.path]:
                schema_of(kind.path, method)
            assert not (odd := undeclared(box.add(kind), schema_of(kind.path, "post"), api, kind.path)), odd
            assert not (odd := undeclared(box.ask(kind.listing)[1], schema_of(kind.listing, "get"), api, kind.listing)), odd


if __name__ == "__main__":
    run_all()
