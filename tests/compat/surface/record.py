#!/usr/bin/env python3
"""record.py BINARY: prints the public surface of a ringlet binary, one entry per line, sorted.

To add a release:  tests/compat/surface/record.py "$(tests/compat/releases/build.sh NAME)" >tests/compat/surface/NAME.txt

The same probes run against every release. They read its help, then work through a scenario on temporary loopback nodes. A probe that a
release does not support records nothing. Entries hold only what programs rely on, never messages, and nothing that varies between runs.
"""

import contextlib
import gzip
import http.client
import http.server
import json
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from free_port import free_port  # noqa: E402
from releases.update_file import unsigned_update  # noqa: E402

# JSON fields whose values are recorded too: enumerations, and echoes that show that a request's field took effect.
VALUES = {"state", "kind", "type", "change", "target", "table", "into", "deleted", "on", "auto_hours", "bytes_per_second",
          "flash_write_budget", "every_seconds", "keep_bytes", "keep_seconds", "to_table", "vouched", "step_seconds"}
# JSON whose presence depends on the machine or on timing, and the release's own format version.
VOLATILE = re.compile(r"findings\[\]\.action\.|tasks\[\]|waiting_since_ms|trouble_since_ms|behind\[\]|flash_days\[\]|\.series\.\w+\[\]"
                      r"|uplinks\[\]\.state = |rollups\[\]\.state = |nodes\[\]\.progress|last\.kind = |format\.target = "
                      r"|sites\[\]\.(state = \"(ok|unhealthy)|findings\[\]|newest_reading_ms:)|evaluated_ms$|\.states\.(ok|unhealthy)")
# Paths that the binary assembles at run time, so that they are not among its strings.
PATHS = ["/", "/metrics", "/healthz", "/readyz", "/api/v1/traces/0", "/write", "/api/v2/write", "/api/v3/write_lp", "/query", "/ping",
         "/health", "/ready", "/livez", "/api/v1/openapi.json", "/api/v2/orgs", "/api/v2/buckets", "/api/v2/buckets/0", "/api/v2/query",
         *(f"/api/v1/{work}" for work in ("flush", "compact", "cleanup", "scrub", "upgrade", "verify", "timestamps", "repair"))]
FLAG_VALUES = [*(f"--compaction {word}" for word in "on off true false 1 0 yes no TRUE Off y n t f enable disable 2 -1 ''".split()),
               "--telemetry=1", "--telemetry=off", "--shards +1", "--shards 0x1", "--shards ''",
               "--incremental-backups ''", "--incremental-backups on", "--log-mode periodic"]
TOML_VALUES = ["compaction = false", "compaction = 0", "telemetry = 1", 'telemetry = "off"', "shards = 1", "shards = 1.0",
               'incremental-backups = ""', 'incremental-backups = "on"']
LOGIN = "--user admin --password-file password"
SCHEMA = """
CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE KEYSPACE list WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TYPE k.u (a int, b text);
CREATE TABLE list.t (id int PRIMARY KEY);
CREATE TABLE k.t (id int, ts timestamp, v double, PRIMARY KEY (id, ts));
CREATE TABLE k.sink (id int, ts timestamp, v double, PRIMARY KEY (id, ts));
CREATE TABLE k.prices (id int, ts timestamp, v double, PRIMARY KEY (id, ts));
CREATE TABLE k.types (id int PRIMARY KEY, a ascii, b bigint, bl blob, bo boolean, d date, de decimal, db double, du duration, f float,
  i inet, te text, ti time, ts timestamp, u uuid, vi varint, l list<text>, s set<int>, m map<text, double>, tp tuple<int, text>, ud frozen<u>);
INSERT INTO k.types (id, a, b, bl, bo, d, de, db, du, f, i, te, ti, ts, u, vi, l, s, m, tp, ud) VALUES (1, 'a', -5, 0xff00, true,
  '2026-01-02', 1.50, 1e20, 1h30m, 0.1, '::1', 'a "b", c', '10:00:01.5', '2026-01-02 03:04:05.678Z', 50554d6e-29bb-11e5-b345-feff819cdc9f,
  123456789012345678901234, ['a''b'], {1, 2}, {'x': 0.5}, (1, 't'), {a: 1, b: 'z'});
INSERT INTO k.types (id, te) VALUES (2, '');
"""


def json_entries(value, path=""):
    """Each field with its type. A null has no type, since the field may hold a value in another run."""
    if isinstance(value, dict):
        yield f"{path or '.'}: object"
        for name, member in value.items():
            yield from json_entries(member, f"{path}.{name}")
            if name in VALUES and isinstance(member, (str, int)):
                yield f"{path}.{name} = {json.dumps(member)}"
    elif isinstance(value, list):
        yield f"{path}: list"
        for item in value:
            yield from json_entries(item, path + "[]") if isinstance(item, dict) else ()
    elif value is None:
        yield path or "."
    else:
        yield f"{path}: {'boolean' if isinstance(value, bool) else 'string' if isinstance(value, str) else 'number'}"


def until(what, condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.05)


@contextlib.contextmanager
def receiver():
    """Yields its URL, and the first body with content that each path has received."""
    messages = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            if body := gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body:
                messages.setdefault(self.path.partition("?")[0], body)
            self.send_response_only(204)
            self.end_headers()

        do_GET = do_POST

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}", messages
        finally:
            server.shutdown()


class Recorder:
    def __init__(self, binary, folder):
        self.binary, self.folder = str(pathlib.Path(binary).resolve()), folder
        self.entries, self.flags, self.headers = set(), {}, {}
        self.cql_port, self.http_port, self.peer_port = free_port(), free_port(), free_port()

    def run(self, *arguments):
        return subprocess.run([self.binary, *map(str, arguments)], capture_output=True, text=True, timeout=120, cwd=self.folder,
                              stdin=subprocess.DEVNULL, check=False)

    def add_json(self, source, value):
        self.entries |= {f"json {source} {entry}" for entry in json_entries(value) if not VOLATILE.search(entry)}

    def read_help(self):
        """Understands the help of 49c4b78, which a library printed, and that of later releases."""
        whole = ["help", "--all"] if "help --all" in self.run("--help").stdout else []
        for command in sorted(set(re.findall(r"^  ([a-z]+)  +\S", self.run(*whole or ["--help"]).stdout, re.MULTILINE))):
            self.entries.add(f"command {command}")
            self.flags[command] = set()
            text = self.run(*[*whole, command] if whole else [command, "--help"]).stdout.partition("\nExamples:")[0]
            for names, value in re.findall(r"^  (-[\w-]+(?:, ?-[\w-]+)*)( (?!Excludes|Needs)\S+)?", text, re.MULTILINE):
                for name in re.split(", ?", names):
                    self.flags[command].add(name)
                    self.entries.add(f"flag {command} {name}{' VALUE' if value else ''}")
                    self.entries |= {f"choice {command} {name} {word}" for word in value.strip().split("|") if "|" in value}
            for choices in re.findall(r"\{([a-z,]+)\}", text) + re.findall(r"[a-z-]+(?:\|[a-z-]+)+", re.search("Usage:.*", text)[0]):
                self.entries |= {f"action {command} {word}" for word in re.split("[,|]", choices)}
            positionals = re.search(r"^(?:Positionals|Arguments):\n(.*?)\n\n", text, re.MULTILINE | re.DOTALL)
            count = len(re.findall(r"^  \S", positionals[1], re.MULTILINE)) if positionals else 0
            self.entries |= {f"argument {command} {place + 1}" for place in range(count)}

    def read_settings(self):
        """Without --data no node starts, and the complaint about --data shows that everything else was accepted."""
        def complaint(toml):
            (self.folder / "probe.toml").write_text(toml + "\n")
            return self.run("serve", "--config", "probe.toml").stderr

        assert "unknown setting" in complaint("nonsense = []") and "--data" in complaint("")
        self.entries |= {f"setting {flag[2:]}" for flag in self.flags["serve"] if flag.startswith("--")
                         and "unknown setting" not in complaint(f"{flag[2:]} = []")}
        self.entries |= {f"setting guardrails.{name}" for name in re.findall(r"^#(\w+_\w+) = ", self.run("config").stdout, re.MULTILINE)}
        self.entries |= {f"accepts setting {line}" for line in TOML_VALUES if "--data" in complaint(line)}
        self.entries |= {f"accepts serve {flags}" for flags in FLAG_VALUES if "--data" in self.run("serve", *shlex.split(flags)).stderr}

    def command(self, line, output=False, shown=None):
        """Runs a client command against the node. Records its exit code, the fields of its JSON and, if asked, its output."""
        words = shlex.split(line)
        known = self.flags.get(words[0])
        if known is None or any(word.startswith("--") and word.partition("=")[0] not in known for word in words):
            return None
        ports = [word for flag, port in (("--port", self.cql_port), ("--http-port", self.http_port)) if flag in known for word in (flag, port)]
        result = self.run(*words, *ports)
        name = f"`{shown or line}`"
        self.entries.add(f"exit {name} {result.returncode}")
        if output:
            self.entries.add(f"output {name} {json.dumps(result.stdout)}")
        elif "--json" in line and result.stdout:
            try:
                values = [json.loads(result.stdout)]
            except json.JSONDecodeError:
                values = [json.loads(row) for row in result.stdout.splitlines()]
            for value in values:
                self.add_json(name, value)
        return result.stdout

    def fetch(self, method, path, body=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=120)) as connection:
            connection.request(method, path, body, self.headers)
            response = connection.getresponse()
            return response, response.read()

    def get(self, path):
        return json.loads(self.fetch("GET", path)[1])

    def request(self, method, path, body=None, shown=None, shown_body=None):
        """`shown` and `shown_body` stand for a path and a body that vary between runs. A body of bytes is sent as it is."""
        if f"route {method} {(shown or path).partition('?')[0]}" not in self.entries:
            return None
        text = body if body is None or isinstance(body, bytes) else json.dumps(body, separators=(",", ":"))
        response, content = self.fetch(method, path, text)
        text = shown_body or text
        name = f"`{method} {shown or path}{' ' + text if text else ''}`".replace(f":{self.cql_port}", ":PORT")
        self.entries.add(f"status {name} {response.status}")
        self.add_json(name, json.loads(content))
        return json.loads(content)

    def read_routes(self):
        """A method that no route has is rejected with the list of those that the path has."""
        strings = {path.decode() for path in re.findall(rb"/api/v1/[a-z/-]+[a-z]", pathlib.Path(self.binary).read_bytes())}
        for path in sorted(strings | set(PATHS)):
            allowed = self.fetch("OPTIONS", path)[0].getheader("Allow", "")
            self.entries |= {f"route {method} {path}" for method in allowed.split(", ") if method}
        if "route GET /api/v1/reference" in self.entries:
            reference = self.get("/api/v1/reference")
            self.entries |= {f"metric {metric['name']} {metric['type']}" for metric in reference["metrics"]}
            for route in reference["routes"]:
                self.entries |= {f"input {route['method']} {route['path']} {i['name']}" for i in route["parameters"] + route["fields"]}

    def read_metrics(self):
        text = self.fetch("GET", "/metrics")[1].decode()
        self.entries |= {f"metric {name} {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE)}
        for name, labels in re.findall(r"^(\w+)\{(.*)\} ", text, re.MULTILINE):
            for label, value in re.findall(r'(\w+)="([^"]*)"', labels):
                self.entries.add(f"label {name} {label}" + (f" = {value}" if label in ("kind", "error", "to", "cause", "code", "le") else ""))

    @contextlib.contextmanager
    def node(self, data, *flags):
        ports = ["--cql-port", self.cql_port, "--http-port", self.http_port, "--peer-port", self.peer_port]
        command = [self.binary, "serve", "--data", data, "--shards", 1, "--memory", "64M", "--telemetry", "off", *ports, *flags]
        streams = {name: self.folder / f"{data}.{name}" for name in ("stdout", "stderr")}
        with streams["stdout"].open("w") as out, streams["stderr"].open("w") as err:
            process = subprocess.Popen(list(map(str, command)), stdout=out, stderr=err, cwd=self.folder)
        try:
            until("the node is ready", lambda: process.poll() is not None or any("CQL on" in s.read_text() for s in streams.values()))
            assert process.poll() is None, streams["stderr"].read_text()
            yield
            process.terminate()
            self.entries.add(f"exit `serve` on SIGTERM {process.wait(60)}")
            self.entries |= {f"ready line on {name} has '{phrase}'" for name, stream in streams.items()
                             for phrase in ("serves CQL on", "and its page on http://", "is ready: CQL on", "console on http://")
                             if phrase in stream.read_text()}
        finally:
            process.kill()
            process.wait()

    def use_data(self):
        (self.folder / "schema.cql").write_text(SCHEMA)
        (self.folder / "rows.csv").write_text("id,ts,v\n1,2026-01-02T03:04:05Z,1.5\n2,1767323045000,\n")
        (self.folder / "bad.csv").write_text("id,ts,v\nx,2026-01-02T03:04:05Z,1\n")
        for line in ("cql -f schema.cql", "import k.t rows.csv --json", "import k.t bad.csv", "import k.t bad.csv --max-errors 1 --json",
                     "import k.t missing.csv", "import k rows.csv", "export k.t out.csv --json", "export k.missing -", "export k -",
                     "cql -e nonsense", "status a b c", "flush k.missing", "compact --rate 1x"):
            self.command(line)
        for line in ("export k.types -", "export k.t -", "cql --json -e 'SELECT * FROM k.types'", "cql -e 'SELECT * FROM k.t'",
                     "cql --format csv -e 'SELECT * FROM k.t'", "cql --json=true -e 'SELECT id FROM k.t'",
                     "cql --json -e 'CONSISTENCY QUORUM; PAGING 1; EXPAND ON; SELECT id FROM k.t'", "cql --json -k K -e 'SELECT id FROM t'",
                     "cql --json -k '\"k\"' -e 'SELECT id FROM t'", "cql --json -e 'EXPAND no; PAGING 0;'", "tables --names"):
            self.if_accepted(line, output=True)
        for body in ({"text": "SELECT * FROM t", "keyspace": "k", "consistency": "QUORUM", "page_size": 1, "trace": True},
                     {"text": "USE k"}, {"text": "CREATE TABLE list.more (id int PRIMARY KEY)"}, {"text": "nonsense"}):
            trace = (self.request("POST", "/api/v1/query", body) or {}).get("trace")
            if trace:
                path = f"/api/v1/traces/{trace['id']}"
                until("the trace is stored", lambda path=path: b"timeUnixNano" in self.fetch("GET", path)[1])
                self.request("GET", path, shown="/api/v1/traces/0")

    def if_accepted(self, line, output=False):
        """For forms that some release rejects: a rejection is not part of its surface."""
        before = set(self.entries)
        self.command(line, output)
        if f"exit `{line}` 0" not in self.entries:
            self.entries = before

    def maintain(self):
        table = {"keyspace": "k", "table": "t"}
        self.request("POST", "/api/v1/clock", {"trusted": True})
        self.request("POST", "/api/v1/backups", {"on": True})
        for work in ("flush", "compact", "cleanup", "scrub", "upgrade", "verify", "timestamps", "repair"):
            self.request("POST", f"/api/v1/{work}", table)
            self.command(f"{work} k.t --json")
        for line in ("upgrade k.t --all --json", "upgradesstables k.t --all --json", "compact --rate 8M --json", "compact --cancel --json",
                     "snapshot k.t --name one --json", "snapshot k.t --name one", "snapshot --list --json", "restore one k.t --json",
                     "restore one k.t --as k.copy --with-backups --json", "restore missing", "snapshot --auto-hours 2 --json",
                     "lake export data/snapshots/one --out lake --json", "sstable export data/snapshots/one --out files --json",
                     "sstable import files/k/t --table k.sink --json", "backup --json", "backup flush --json"):
            self.command(line)
        for size in ("65536k", "67108864", "64MiB", "1g"):
            self.if_accepted(f"compact --rate {size} --json")
        self.command("snapshot --names", output=True)
        self.if_accepted("snapshot list --name of-list")
        for method, path, body in (
                ("POST", "flush", None), ("POST", "flush", {"table": "t"}), ("POST", "flush", {"keyspace": "missing"}),
                ("POST", "upgrade", {**table, "all": True}), ("POST", "compaction", {"cancel": True}),
                ("POST", "compaction", {"bytes_per_second": 1000000, "flash_write_budget": 1}),
                ("POST", "snapshots", {"name": "two", **table}), ("POST", "snapshots", {"name": "two"}), ("POST", "snapshots", {"auto_hours": 3}),
                ("POST", "restore", {"name": "two", **table, "as": {"keyspace": "k", "table": "other"}, "backups": True, "incomplete": True,
                                     "undo_losses": True}),
                ("POST", "restore", {"name": "missing"}), ("POST", "certificates", {"action": "reload"}),
                ("POST", "firmware", {"action": "keep"}), ("POST", "invitations", {"uses": 2, "hours": 1})):
            self.request(method, f"/api/v1/{path}", body)

    def monitor(self):
        """The write budget is exceeded by now, so that there is a health finding."""
        for path in ("status", "health", "tables", "compaction", "snapshots",
                     "restore", "backups", "history?step=12&last=1", "log?after=0&level=info", "clock", "certificates", "firmware", "ring",
                     "session"):
            self.request("GET", f"/api/v1/{path}")
        for path in ("/healthz", "/readyz"):
            self.request("GET", path)
        for command in ("status", "tables", "ring", "log", "clock", "cert"):
            self.command(f"{command} --json")
        self.read_metrics()
        for pattern in ("sstables/*/*.sst", "commitlog/*.log"):
            files = sorted((self.folder / "data").glob(pattern), key=lambda file: -file.stat().st_size if "sst" in pattern else file.name)
            self.command(f"inspect {files[0]} --json", shown=f"inspect {pattern} --json")
        self.request("DELETE", "/api/v1/backups", {"before": "two"})
        self.request("DELETE", "/api/v1/snapshots", {"name": "two"})
        for line in ("backup clear --json", "snapshot --delete one --json", "backup off --json", "compact --flash-write-budget 0 --json"):
            self.command(line)

    def use_later_features(self):
        """Table search, uplinks, roll-ups, data sets and rings, which 49c4b78 does not have."""
        table = {"keyspace": "k", "table": "t"}
        self.request("GET", "/api/v1/tables?find=k.t&sort=name&backwards=1&from=1&count=1")
        self.request("POST", "/api/v1/uplinks", {"name": "up", "to": [{"host": "127.0.0.1", "port": self.cql_port}], "keep_bytes": 1 << 26,
                                                 "tables": [{**table, "to_table": "sink"}], "keep_seconds": 7200, "bytes_per_second": 99999})
        self.request("POST", "/api/v1/uplinks", {"name": "up", "paused": True})
        self.request("GET", "/api/v1/uplinks/refused?name=up")
        self.request("POST", "/api/v1/rollups", {**table, "every_seconds": 30, "keep": ["max"], "columns": ["v"]})
        until("the roll-up is listed", lambda: self.get("/api/v1/rollups")["rollups"])
        self.command(f"compare k.t --with 127.0.0.1:{self.cql_port} --json", shown="compare k.t --with HOST --json")
        for line in ("uplink --json", "rollup --json", "dataset build k.prices --schema schema.cql --from rows.csv --out set --json",
                     "dataset load k.prices set --switch --json", "dataset status --json"):
            self.command(line)
        self.read_metrics()
        self.request("DELETE", "/api/v1/uplinks", {"name": "up"})
        self.request("DELETE", "/api/v1/rollups", {"keyspace": "k", "table": "t_30s"})
        token = self.command("invite")
        if re.fullmatch(r"\S+\n", token):
            self.entries.add("output `invite` is one word on one line")
        with self.node("second", "--listen", "127.0.0.2", "--join", f"127.0.0.1:{self.peer_port}", "--token", token.strip()):
            until("both nodes are up", lambda: [node["state"] for node in self.get("/api/v1/ring")["nodes"]] == ["up", "up"])
            self.request("GET", "/api/v1/ring")
            self.request("POST", "/api/v1/snapshots", {"name": "ring", **table})
            self.read_metrics()
            if "mqtt" in self.flags:
                self.manage_ring()

    def ingest(self):
        """Line protocol, MQTT rules and retention, from f9065c6 on."""
        for path, body in (("/write?db=k&precision=s", "m,tag=a v=1 1"), ("/api/v2/write?bucket=k&precision=ms", "m,tag=a v=2,n=2i 2"),
                           ("/api/v3/write_lp?db=k", "m,tag=a v=3 3"), ("/write?db=k", "nonsense"), ("/write", "m v=1"),
                           ("/query?q=CREATE+DATABASE+made", "")):
            self.entries.add(f"status `POST {path} {body}` {self.fetch('POST', path, body)[0].status}")
        self.entries.add(f"status `GET /ping` {self.fetch('GET', '/ping')[0].status}")
        self.command("export k.m -", output=True)
        self.command("cql -e \"ALTER TABLE k.m WITH retention = {'max_bytes': '1G', 'max_age': '30d'}\"")
        self.request("POST", "/api/v1/mqtt", {"filter": "a/{site}", "keyspace": "k", "table": "a", "format": "json", "time_unit": "s"})
        for line in ("mqtt add b/{site}/# --table k.b --json", "mqtt add c/+ --keyspace k --consistency quorum --json", "mqtt add #/d --table k.d",
                     "mqtt --json", "mqtt rejected --json", "mqtt remove c/+ --json", "mqtt remove missing", "tables --json", "token --json"):
            self.command(line)
        self.request("GET", "/api/v1/mqtt/rejected")
        self.request("DELETE", "/api/v1/mqtt", {"filter": "a/{site}"})

    def back_up(self):
        """Backups to a directory, from f9065c6 on. The node's working directory is the temporary folder."""
        offsite = "/proc/self/cwd/offsite"
        for line in (f"snapshot k.t --name far --to {offsite} --json", f"backup list --from {offsite} --json",
                     f"backup verify far --from {offsite} --json", f"backup verify missing --from {offsite}",
                     f"restore far k.t --as k.far --from {offsite} --json"):
            self.command(line)
        for method, path, body in (("POST", "", {"name": "other", "keyspace": "list"}), ("POST", "/list", {}), ("DELETE", "", {"name": "other"})):
            self.request(method, f"/api/v1/remote-backups{path}", {"destination": offsite, **body})
        self.command(f"backup delete far --from {offsite} --json")
        self.command(f"backup schedule --to {offsite} --every 1d --keep 2")
        until("the schedule has run", lambda: self.get("/api/v1/remote-backups")["schedules"][0]["last_backup"])
        self.request("GET", "/api/v1/remote-backups")
        self.read_metrics()
        self.command(f"backup unschedule --to {offsite}")

    def manage_ring(self):
        """On a ring of two, from f9065c6 on."""
        until("the nodes reach each other",
              lambda: self.run("ring", "restart", "--dry-run", "--allow-unavailable", "--http-port", self.http_port).returncode == 0)
        for line in ("ring restart --dry-run", "ring restart --dry-run --allow-unavailable --json", "ring finalize --json"):
            self.command(line)
        self.request("POST", "/api/v1/ring/finalize")
        self.request("POST", "/api/v1/restart", {"dry_run": True})

    def use_tokens(self):
        """API tokens need a node with passwords, from f9065c6 on."""
        (self.folder / "password").write_text("a password for tests")
        (self.folder / "password").chmod(0o600)
        with self.node("locked", "--admin-password-file", "password"):
            for line in ("token create one --role admin --json", "token create one --role admin", "token --json", "token revoke one --json"):
                self.command(f"{line} {LOGIN}")
            if re.fullmatch(r"\S+\n", self.command(f"token create two --role admin {LOGIN}")):
                self.entries.add("output `token create` is one word on one line")
            self.entries.add(f"status `POST /write` without a login {self.fetch('POST', '/write?db=k', 'm v=1')[0].status}")

    def use_influxdb(self):
        """InfluxQL, retention policies and buckets, from d7b394f on."""
        for statement in ("CREATE DATABASE farm WITH DURATION 20000d", "CREATE RETENTION POLICY long ON farm DURATION 30000d REPLICATION 1"):
            self.request("POST", f"/query?q={urllib.parse.quote_plus(statement)}")
        self.request("POST", "/api/v1/import?db=farm&precision=s", b"air,room=a v=1.5 1790000000\nnonsense", shown_body="LINES")
        for statement in ("SELECT * FROM air", "SELECT mean(v) FROM air GROUP BY room", "SHOW RETENTION POLICIES", "SHOW FIELD KEYS"):
            path = f"/query?db=farm&epoch=s&q={urllib.parse.quote_plus(statement)}"
            self.entries.add(f"output `GET {path}` {json.dumps(self.request('GET', path), sort_keys=True)}")
        bucket = self.request("POST", "/api/v2/buckets", {"name": "barn", "retentionRules": [{"everySeconds": 86400}]})
        for method, body in (("GET", None), ("PATCH", {"retentionRules": []})):
            self.request(method, f"/api/v2/buckets/{bucket['id']}", body, shown="/api/v2/buckets/0")
        for path in ("/query?q=nonsense", "/health", "/ready", "/ping?verbose=true", "/api/v2/orgs?org=o", "/api/v2/buckets?name=farm"):
            self.request("GET", path)
        flux = 'import "influxdata/influxdb/schema" schema.tagKeys(bucket: "farm")'
        self.entries.add(f"output `POST /api/v2/query {flux}` {json.dumps(self.fetch('POST', '/api/v2/query', flux)[1].decode())}")
        self.command("cql --influxql --database farm --json -e 'SELECT * FROM air'", output=True)
        (self.folder / "points.lp").write_text("air,room=b v=2 1790000000\n")
        self.command("import farm points.lp --precision s --json")

    def use_devices_and_uploads(self):
        """Changes of MQTT rules, rejections, uploads and jobs, from d7b394f on."""
        for line in ("mqtt add t/{plug} --table farm.plugs --flatten --time-zone Europe/Berlin --json", "mqtt set t/{plug} --no-flatten --json",
                     "mqtt set missing --flatten", "import farm.t rows.csv --create --dry-run --json", "job --json", "job cancel missing"):
            self.command(line)
        self.fetch("POST", "/write?db=farm", "nonsense")
        for method, path, body in (
                ("POST", "mqtt/change", {"filter": "t/{plug}", "flatten": True}),
                ("POST", "mqtt/preview", {"filter": "t/{plug}", "topic": "t/a", "payload": '{"a":{"b":1}}'}),
                ("POST", "mqtt/listener", {"port": 0}), ("GET", "mqtt/listener", None), ("GET", "rejections", None), ("GET", "jobs", None),
                ("POST", "jobs/cancel", {"id": "missing"}), ("POST", "ring/lock", {"holder": "a"}), ("POST", "ring/lock", {"holder": "b"}),
                ("POST", "ring/lock", {"holder": "a", "release": True})):
            self.request(method, f"/api/v1/{path}", body)
        rows = (self.folder / "rows.csv").read_bytes()
        upload = self.request("POST", f"/api/v1/upload?bytes={len(rows)}")["id"]
        self.request("POST", f"/api/v1/upload/part?id={upload}", rows, shown="/api/v1/upload/part?id=ID", shown_body="CSV")
        response, _ = self.fetch("POST", f"/api/v1/upload/import?id={upload}", '{"into": "farm.uploaded"}')
        self.entries.add(f"status `POST /api/v1/upload/import?id=ID` {response.status}")
        until("the import has ended", lambda: self.get("/api/v1/upload")["state"] != "running")
        self.request("GET", "/api/v1/upload")
        self.request("DELETE", f"/api/v1/upload?id={upload}", shown="/api/v1/upload?id=ID")

    def use_alerts(self):
        """Alerts and the messages that they send, from d7b394f on."""
        self.fetch("POST", "/write?db=farm", "boiler,unit=a temp=50")
        with receiver() as (url, messages):
            self.command(f"alert destination add ops --url {url}/ops", shown="alert destination add ops --url URL")
            self.command(f"alert destination add manager --url {url} --format alertmanager", shown="alert destination add manager --url URL --format alertmanager")
            self.command("alert add hot --to ops,manager --table farm.boiler --column temp --above 90 --clear 85 --tag unit=a --every 1s")
            self.fetch("POST", "/write?db=farm", "boiler,unit=a temp=95")
            until("the alert is delivered and in the history", lambda: self.get("/api/v1/alerts/history")["history"]
                  and self.get("/api/v1/alerts")["rules"][0]["evaluated_ms"]
                  and [each["delivered"] for each in self.get("/api/v1/alerts")["destinations"]] == [1, 1])
            self.add_json("`alert message as json`", json.loads(messages["/ops"]))
            self.add_json("`alert message for Alertmanager`", json.loads(messages["/api/v2/alerts"])[0])
            for line in ("list", "history hot --limit 1", "attempts ops", "test ops", "mute hot --for 1h", "unmute hot", "pause ops", "resume ops",
                         "add quiet --table farm.boiler --silent 1h", "remove quiet", "remove missing", "destination remove ops"):
                self.command(f"alert {line} --json")
            self.request("POST", "/api/v1/alerts/destinations", {"name": "text", "url": url, "format": "text"}, shown_body="DESTINATION")
            for method, path, body in (
                    ("GET", "", None), ("GET", "/history?rule=hot&limit=1", None),
                    ("POST", "", {"name": "health", "kind": "health", "level": "bad", "for_seconds": 3600, "every_seconds": 45}),
                    ("POST", "/mute", {"name": "health", "seconds": 60}), ("POST", "/dismiss", {"name": "health"}), ("DELETE", "", {"name": "health"}),
                    ("POST", "/destinations/test", {"name": "text"}), ("POST", "/destinations/pause", {"name": "text"}),
                    ("DELETE", "/destinations", {"name": "text"})):
                self.request(method, f"/api/v1/alerts{path}", body)
            self.read_metrics()
            self.command(f"alert heartbeat --url {url} --every 1m", shown="alert heartbeat --url URL --every 1m")
            for line in ("dismiss hot --series unit=a", "remove hot", *(f"destination remove {name}" for name in ("ops", "manager", "heartbeat"))):
                self.command(f"alert {line}")

    def use_hub(self):
        """The running node becomes a site of a second one, from d7b394f on."""
        hub = Recorder(self.binary, self.folder)
        hub.entries, hub.flags = self.entries, self.flags
        with hub.node("hub", "--admin-password-file", "password"):
            hub.headers = {"Authorization": "Token " + hub.command(f"token create two --role admin {LOGIN}").strip()}
            hub.command(f"token create pump --role admin --device --json {LOGIN}")
            hub.request("POST", "/api/v1/tokens/device", {"name": "valve", "role": "admin"})
            self.command("hub status --json", shown="hub status --json, without a hub")
            token = hub.command(f"site invite north --keyspace farm {LOGIN}")
            if re.fullmatch(r"\S+\n", token):
                self.entries.add("output `site invite` is one word on one line")
            self.command("hub join nonsense")
            self.command(f"hub join {token} --report-every 1h", shown="hub join TOKEN --report-every 1h")
            for line in ("hub report --json", "hub --json", "rollout forbid --json", "rollout allow --json", "rollout status --json"):
                self.command(line)
            for path, body in (("hub", {"action": "report"}), ("hub/updates", {"allowed": False})):
                self.request("POST", f"/api/v1/{path}", body)
                self.request("GET", f"/api/v1/{path}")
            for line in ("invite south --keyspace farm --hours 1", "invite north --keyspace farm", "set north --daily-limit 1G", "list",
                         "revoke missing", "reviewed"):
                hub.command(f"site {line} --json {LOGIN}")
            hub.request("POST", "/api/v1/sites", {"action": "invite", "name": "west", "keyspaces": ["farm"]})
            hub.request("GET", "/api/v1/sites?find=north&count=1")
            hub.roll_out()
            hub.read_metrics()
            hub.command(f"site revoke north --json {LOGIN}")
            self.command("hub report", shown="hub report, when revoked")
            self.command("hub leave --json")
            hub.command(f"site remove north --json {LOGIN}")

    def use_overview_and_reports(self):
        """Tiles, display links, reports and diagnoses, from 17eb2ff on."""
        self.fetch("POST", "/write?db=plant&precision=s", "boiler,unit=a temp=50 1790000000\nboiler,unit=b temp=60.5 1790003600")
        tile = {"name": "boiler", "keyspace": "plant", "table": "boiler", "columns": ["temp"]}
        for body in ({**tile, "series": [{"key": {"series": "unit=a"}}]}, {**tile, "name": "chart", "kind": "chart", "group_by": "unit"},
                     {"name": "boiler", "unit": "C", "change": True}, tile):
            self.request("POST", "/api/v1/overview/tiles", body)
        until("the tiles are read", lambda: all(each["read_ms"] for each in self.get("/api/v1/overview")["tiles"]))
        token = self.request("POST", "/api/v1/overview/links", {"name": "hall"})["token"]
        self.request("POST", "/api/v1/overview/display", {"token": token}, shown_body="TOKEN")
        for method, path, body in (
                ("GET", "overview", None), ("GET", "overview/tiles", None), ("GET", "overview/links", None), ("DELETE", "overview/links", {"name": "hall"}),
                ("POST", "overview/display", {"token": "wrong"}), ("DELETE", "overview/tiles", {"name": "chart"}), ("GET", "diagnosis", None),
                ("GET", "schema?keyspace=plant&tables=boiler", None), ("POST", "health/dismiss", {"code": "nonsense"})):
            self.request(method, f"/api/v1/{path}", body)
        for path in ("/livez", "/api/v1/openapi.json"):
            self.entries.add(f"status `GET {path}` {self.fetch('GET', path)[0].status}")
        body = '{"keyspace":"plant","table":"boiler","from":"2026-09-21","to":"2026-09-23"}'
        self.entries.add(f"output `POST /api/v1/report {body}` {json.dumps(self.fetch('POST', '/api/v1/report', body)[1].decode())}")
        self.command("report plant.boiler --from 2026-09-21 --to 2026-09-22 --every 12h --aggregate max --time-zone Europe/Berlin", output=True)
        for line in ("report plant.missing --month last", "diagnose --json", "status --dismiss nonsense"):
            self.command(line)

    def use_sources_and_setups(self):
        """MQTT sources, uplinks to a URL, setup files and roles, from 17eb2ff on. Nothing listens at the broker's port."""
        broker = f"mqtt://127.0.0.1:{free_port()}"
        self.command(f"mqtt source add plant --url {broker}", shown="mqtt source add plant --url URL")
        for line in ("pause plant", "set plant --client-id mine --protocol 5", "list", "remove missing"):
            self.command(f"mqtt source {line} --json")
        self.request("POST", "/api/v1/mqtt/sources/change", {"name": "plant", "client_id": "other"})
        self.request("GET", "/api/v1/mqtt/sources")
        self.read_metrics()
        self.request("DELETE", "/api/v1/mqtt/sources", {"name": "plant"})
        with receiver() as (url, messages):
            for form in ("json", "line-protocol"):
                line = f"uplink add {form[:4]} --to URL/{form} --format {form} --table plant.boiler"
                self.command(line.replace("URL", url), shown=line)
            self.fetch("POST", "/write?db=plant&precision=s", "boiler,unit=a temp=51.5 1790000060")
            until("both have posted the point", lambda: len(messages) == 2)
            self.add_json("`change feed`", json.loads(messages["/json"].splitlines()[-1]))
            self.entries.add(f"output `uplink as line protocol` {json.dumps(messages['/line-protocol'].decode())}")
            for name in ("json", "line"):
                self.command(f"uplink remove {name}")
        setup = '[[alert]]\nname = "health"\nkind = "health"\n'
        (self.folder / "setup.toml").write_text(setup)
        for line in ("apply setup.toml --dry-run --json", "apply setup.toml --prune --json", "apply rows.csv", "export --json", "token"):
            self.command(f"setup {line}")
        self.request("GET", "/api/v1/setup")
        self.request("POST", "/api/v1/setup", {"file": setup, "dry_run": True})
        self.command("backup now --to /proc/self/cwd/elsewhere --name now --json")
        for line in ("claim --new-password-file password", f"add app --new-password-file password {LOGIN}", f"list --json {LOGIN}",
                     f"remove app {LOGIN}", f"remove missing {LOGIN}"):
            self.command(f"role {line}")

    def roll_out(self):
        (self.folder / "update").write_bytes(unsigned_update())
        for line in ("offer update --sites south --max-failed 20", "list", "stop", "resume", "remove", "offer rows.csv --share 1"):
            self.command(f"rollout {line} --json {LOGIN}")
        update = self.request("POST", "/api/v1/rollouts/file", unsigned_update(), shown_body="UPDATE")["id"]
        self.request("POST", "/api/v1/rollouts", {"action": "offer", "id": update, "sites": ["south"]})
        self.request("GET", "/api/v1/rollouts")


def record(binary):
    with tempfile.TemporaryDirectory(prefix="ringlet-") as folder:
        recorder = Recorder(binary, pathlib.Path(folder))
        recorder.read_help()
        recorder.read_settings()
        for line in ("--version", "--help", "nonsense", "status --nonsense", "serve", "inspect missing"):
            recorder.entries.add(f"exit `{line}` {recorder.run(*line.split()).returncode}")
        recorder.command("status", shown="status, with no node running")
        with recorder.node("data"):
            recorder.read_routes()
            recorder.use_data()
            recorder.maintain()
            recorder.monitor()
            if "mqtt" in recorder.flags:
                recorder.ingest()
                recorder.back_up()
            if "invite" in recorder.flags:
                recorder.use_later_features()
        if "token" in recorder.flags:
            recorder.use_tokens()
        if "hub" in recorder.flags:
            with recorder.node("site"):
                recorder.use_influxdb()
                recorder.use_devices_and_uploads()
                recorder.use_alerts()
                recorder.use_hub()
        if "setup" in recorder.flags:
            with recorder.node("plant"):
                recorder.use_overview_and_reports()
                recorder.use_sources_and_setups()
        return recorder.entries


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print("\n".join(sorted(record(sys.argv[1]))))
