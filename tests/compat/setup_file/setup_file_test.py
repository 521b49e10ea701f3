"""Setup files on real nodes. Power cuts and rings are in tests/sim/setup_sim_test.cc."""

import contextlib
import json
import pathlib
import socket
import tomllib
import urllib.error
import urllib.request
from collections.abc import Iterator

from answers import until
from suite import Folder, Node, Outcome, done, refused, ringlet, run_all, test

KEYSPACE = """[[keyspace]]
cql = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}"
"""
ROLES = KEYSPACE + """
[[role]]
name = "ann"
login = true
password = { file = "ann" }
member_of = ["staff"]
grants = ["SELECT, MODIFY ON KEYSPACE k"]
[[role]]
name = "staff"
[[role]]
name = "admin"
login = true
superuser = true
password = { file = "admin" }
[[token]]
name = "pump"
role = "ann"
secret = { file = "pump" }
"""


class Box:
    """A node, and the folder with its setup file and secrets."""

    def __init__(self, folder: pathlib.Path, closed_port: int) -> None:
        self.file, self.secrets = folder / "setup.toml", folder / "secrets"
        self.node = Node(folder / "data", "--peer-port", "0")
        self.login: list[object] = []
        self.plant = pathlib.Path(__file__).with_name("plant.toml").read_text().replace("PORT", str(closed_port)).replace("FOLDER", str(folder))
        self.secrets.mkdir()
        self.put_secrets(cloud="sesame-cloud", hook=f"http://127.0.0.1:{closed_port}/sesame", backup="5e" * 32, admin="sesame-admin", ann="sesame-ann",
                         pump=done(ringlet("setup", "token")).out)

    def put_secrets(self, **secrets: str) -> None:
        for name, text in secrets.items():
            (self.secrets / name).write_text(text)
            (self.secrets / name).chmod(0o600)

    def run(self, *words: object) -> Outcome:
        outcome: Outcome = ringlet(*words, "--http-port", self.node.http_port, *self.login)
        assert "sesame" not in outcome.out + outcome.err, outcome
        return outcome

    def apply(self, text: str | bytes, *flags: object) -> Outcome:
        self.file.write_bytes(text if isinstance(text, bytes) else text.encode())
        return self.run("setup", "apply", self.file, *flags)

    def changes(self, text: str | bytes, *flags: object) -> list[str]:
        return list(json.loads(done(self.apply(text, "--json", *flags)).out)["changes"])

    def export(self) -> str:
        return str(done(self.run("setup", "export")).out)

    def cql(self, text: str) -> str:
        return str(done(self.node.cql(text, *self.login)).out)

    def log_in(self) -> None:
        self.login = ["--user", "admin", "--password-file", self.secrets / "admin"]

    def status_of(self, path: str, body: object = None, secret: str = "") -> int:
        request = urllib.request.Request(f"http://127.0.0.1:{self.node.http_port}{path}", None if body is None else json.dumps(body).encode(),
                                         {"Authorization": f"Token {secret.strip()}"})
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return int(response.status)
        except urllib.error.HTTPError as error:
            return error.code

    def accepts(self, secret: str) -> bool:
        return self.status_of("/api/v1/rollups", secret=secret) == 200


@contextlib.contextmanager
def new_box() -> Iterator[Box]:
    with Folder() as folder, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        box = Box(folder, closed.getsockname()[1])
        with box.node:
            yield box


def table(definition: str) -> str:
    return f'{KEYSPACE}[[table]]\ncql = "CREATE TABLE k.t {definition}"\n'


@test
def round_trip() -> None:
    """An export has every section and no secret, and gives an empty node the same setup"""
    with new_box() as first, new_box() as second:
        first.cql('''CREATE KEYSPACE "Odd" WITH replication = {'class': 'NetworkTopologyStrategy'} AND retention = {'max_age': '9d'};
            CREATE TYPE "Odd".z (a int); CREATE TYPE "Odd".a (z list<frozen<z>>);
            CREATE TABLE "Odd".c (k int PRIMARY KEY, "x""\'\'\'y" text) WITH COMPACT STORAGE AND comment = '\x7f\u009b\\'
            AND compaction = {'class': 'LeveledCompactionStrategy'} AND bloom_filter_fp_chance = 0.01''')
        urllib.request.urlopen(f"http://127.0.0.1:{first.node.http_port}/write?db=my-home", "°C,room=a v=1".encode(), 60).close()
        done(first.apply(first.plant + ROLES))
        first.log_in()
        assert first.changes(first.plant + ROLES) == []
        text = first.export()
        assert set(tomllib.loads(text)) == set(tomllib.loads(first.plant + ROLES)) and "°C" in text and "5e5e" not in text and "rl_" not in text, text
        done(second.apply(text, "--secrets", first.secrets))
        second.log_in()
        assert second.export() == text
        assert second.accepts((first.secrets / "pump").read_text())
        assert "sesame" not in (second.node.data / "system.log").read_text()


@test
def rules_work() -> None:
    """The rules of a file work at once, and a dry run shows their changes"""
    with new_box() as box, new_box() as target:
        text = box.plant.replace("limit = 8", "limit = 8\nevery_seconds = 1") + f"""
[[uplink]]
name = "live"
to = [{{ host = "127.0.0.1", port = {target.node.port} }}]
tables = [{{ keyspace = "plant", table = "readings" }}]
create_tables = true
"""
        target.cql("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy'}")
        done(box.apply(text))
        box.cql("INSERT INTO plant.readings (room, time, value) VALUES ('a', toTimestamp(now()), 9.5)")
        until("the row is forwarded", lambda: "9.5" in target.cql("SELECT * FROM plant.readings"))
        until("the alert fires", lambda: json.loads(box.run("alert", "list", "--json").out)["firing"])
        until("the backup is taken", lambda: json.loads(box.run("backup", "schedule", "list", "--json").out)["schedules"][0]["last_backup"])
        before = box.export()
        changed = text.replace("limit = 8", "limit = 10").replace('["avg"]', '["max"]').replace("hall int", "hall int, bay int")
        expected = ["change type plant.place: new field bay int", 'change rollup plant readings 60: keep ["avg"] -> ["max"]',
                    "change alert warm: limit 8.0 -> 10.0"]
        assert box.changes(changed, "--dry-run") == expected and box.export() == before
        assert box.changes(changed) == expected
        box.cql("SELECT value_avg, value_max FROM plant.readings_60s")


@test
def errors() -> None:
    """An error names its line, and nothing of the file is applied"""
    with new_box() as box:
        empty = box.export()
        for old, new, at, words in [
                ("limit = 8", "limt = 8", "limt", 'did you mean "limit"'), ("limit = 8", 'limit = "8"', "limit", "a number"),
                ("limit = 8", "limit = 8,5", "limit", "TOML"), ("limit = 8", "prune = true", "prune", "above the first section"),
                ("[[tile]]", "[[tiles]]", "[[tiles", '"tile"'), ("[[tile]]", "[tile]", "[tile", "[[tile]]"),
                ("[[tile]]", "[a" + ".a" * 99999 + "]", "[a.a", "dots"), ("WITH comment", "WHIT comment", "WHIT", "WHIT"),
                ("CREATE INDEX by_owner ON plant.rooms (owner)", "DROP TABLE plant.rooms", "DROP", "CREATE INDEX"),
                ('to = ["ops"]', 'to = ["opz"]', "[[alert]]", "opz"), ("keep = 7", "keep = 0", "[[backup", "between"),
                ("/backups", "/data/backups", "[[backup", "data directory"), ('{ file = "cloud" }', '"sesame"', "password", "is a secret"),
                ('file = "cloud"', 'file = "../setup.toml"', "password", "plain name"), ('file = "cloud"', 'file = "clod"', "password", "missing")]:
            text = box.plant.replace(old, new)
            line = text[:text.index(at)].count("\n") + 1
            refused(box.apply(text), f"setup.toml, line {line}: ", words)
        refused(box.apply(KEYSPACE * 2), "line 3: ", "line 1")
        refused(box.apply(box.plant.replace('file = "backup"', 'file = "ann"')), "at least 32 random characters")
        refused(box.apply(box.plant.replace('file = "cloud"', 'file = "backup"')), "its own file")
        assert box.export() == empty


@test
def consents() -> None:
    """A file drops nothing, and needs a consent for each kind of loss"""
    with new_box() as box:
        done(box.apply(box.plant + table("(k int PRIMARY KEY, a int) WITH cdc = true AND tombstone_gc = {'mode': 'disabled'} AND in_memory = true")))
        box.cql("INSERT INTO k.t (k, a) VALUES (1, 4711)")
        plain = table("(k int PRIMARY KEY, b int)")
        assert "new column b int" in box.changes(plain)[0] and box.changes(plain) == [] and "4711" in box.cql("SELECT a, b FROM k.t")
        refused(box.apply(table("(k int PRIMARY KEY, a text)")), "cannot change")
        centers = KEYSPACE.replace("k WITH", "n WITH").replace("SimpleStrategy', 'replication_factor", "NetworkTopologyStrategy', 'datacenter1")
        done(box.apply(centers))
        refused(box.apply(centers.replace(": 2", ": 0")), "no replicas")
        refused(box.apply(table("(k int, a int, PRIMARY KEY (k, a))")), "cannot change")
        for text, consent in [(table("(k int PRIMARY KEY) WITH default_time_to_live = 9999"), "shorter-retention"),
                              (table("(k int PRIMARY KEY) WITH retention = {'max_bytes': '1G'}"), "shorter-retention"),
                              (table("(k int PRIMARY KEY) WITH cdc = false"), "discard-backlog"),
                              (table("(k int PRIMARY KEY) WITH gc_grace_seconds = 60"), "discard-backlog"),
                              (KEYSPACE.replace(": 2", ": 1"), "lower-replication"), (box.plant.replace("400d", "40d"), "shorter-retention"),
                              (box.plant.replace("keep = 7", "keep = 2"), "shorter-retention"),
                              (box.plant.replace(', { keyspace = "plant", table = "rooms" }', ""), "discard-backlog")]:
            before = box.export()
            refused(box.apply(text, "--dry-run"), consent)
            refused(box.apply(text), consent)
            assert box.export() == before and box.changes(f'allow = ["{consent}"]\n{text}')
        box.cql("INSERT INTO plant.rooms (room) VALUES ('old') USING TIMESTAMP 1700000000000000")
        shorter = '''allow = ["shorter-retention"]\n[[table]]\ncql = "ALTER TABLE plant.rooms WITH retention = {'max_age': '1d'}"'''
        assert "expired-" in done(box.apply(shorter)).out


@test
def tables_of_rules() -> None:
    """A file never leaves a roll-up without its change log, or an MQTT rule without its table"""
    with new_box() as box:
        columns = "(k int, time timestamp, v double, PRIMARY KEY (k, time))"
        rollup = "[[rollup]]\nkeyspace = 'k'\ntable = 't'\nevery_seconds = 60\nkeep = ['max']\n"
        text = table(columns) + rollup + "[[mqtt_rule]]\nfilter = 'm/{room}'\nkeyspace = 'k'\ntable = 'm'\n"
        without_log = 'allow = ["discard-backlog"]\n' + table(columns + " WITH cdc = false")
        refused(box.apply(without_log + rollup), "line 4: a roll-up needs")
        done(box.apply(text))
        whole = box.export()
        refused(box.apply(without_log), "line 4: a roll-up needs")
        box.cql("DROP TABLE k.t; DROP TABLE k.m")
        assert len(box.changes(text)) == 3 and box.changes(text) == [] and box.export() == whole
        refused(box.apply(table(columns), "--prune"), "backlog of rollup")
        done(box.apply(without_log, "--prune"))


@test
def warnings() -> None:
    """The warnings of a file's statements are notes, as long as the statements change something"""
    with new_box() as box:
        text = table("(k int PRIMARY KEY) WITH retention = {'max_age': '6m'}")
        assert "note: line 3: k.t now keeps rows for 6 minutes" in done(box.apply(text)).out
        risky = text.replace(": 2}", ": 2} AND durable_writes = false AND retention = {'max_age': '9d'}")
        notes = done(box.apply(risky)).out
        assert "power cut loses" in notes and "applies to 0 of its 1 table" in notes, notes
        assert done(box.apply(risky)).out == "nothing to change\n"
        assert len(box.changes(text)) == 1 and box.changes(text) == []


@test
def pruning() -> None:
    """Pruning removes only the rules that a file has created"""
    with new_box() as box:
        names = [f"health{n}" for n in range(20)]  # their IDs are random, and some have the highest bit set
        done(box.apply(box.plant + "".join(f"[[alert]]\nname = '{name}'\nkind = 'health'\n" for name in names)))
        done(box.run("mqtt", "source", "remove", "broker"))
        done(box.run("mqtt", "source", "add", "broker", "--url", tomllib.loads(box.plant)["mqtt_source"][0]["url"]))
        done(box.run("mqtt", "add", "mine/{room}", "--table", "plant.readings"))
        for name in names:
            done(box.run("alert", "remove", name))
            done(box.run("alert", "add", name, "--health", "warn"))
        assert box.changes(box.export()) == [] and box.changes("") == []
        refused(box.apply("", "--prune"), "empty")
        refused(box.apply("revision = 1", "--prune"), "discard-backlog")
        done(box.apply('allow = ["discard-backlog"]', "--prune"))
        left = {name: len(items) for name, items in tomllib.loads(box.export()).items()}
        assert left == {"keyspace": 1, "type": 1, "table": 3, "index": 1, "mqtt_rule": 1, "mqtt_source": 1, "alert": len(names)}, left


@test
def stored_secrets() -> None:
    """An edited export needs no secret files, unless it sends a secret to another address"""
    with new_box() as box:
        done(box.apply(box.plant))
        for file in box.secrets.iterdir():
            file.unlink()
        assert box.changes(box.export().replace('"north"', '"south"')) == ['change uplink cloud: user "north" -> "south"']
        refused(box.apply(box.export().replace('host = "127.0.0.1"', 'host = "localhost"')), "not reused")


@test
def no_revival() -> None:
    """No file revives what a person has revoked, and an older file does not undo a newer one"""
    with new_box() as box:
        done(box.apply("revision = 1\n" + ROLES))
        box.log_in()
        box.put_secrets(ann="sesame-2")
        assert box.changes("revision = 2\n" + ROLES.replace("SELECT, ", ""), "--prune") == ["change role ann: password", "revoke SELECT ON KEYSPACE k from ann"]
        box.put_secrets(ann="sesame-ann")
        refused(box.apply("revision = 1\n" + ROLES), "older")
        assert box.changes(ROLES) == [] and box.accepts("ann:sesame-2")
        assert len(box.changes("revision = 3\n" + ROLES)) == 2

        box.cql("CREATE ROLE temp; GRANT ALTER ON KEYSPACE k TO ann")
        old = box.export().replace("revision = 3", "revision = 4")
        done(box.run("token", "remove", "pump"))
        box.cql("DROP ROLE temp; REVOKE staff FROM ann; REVOKE ALTER, MODIFY ON KEYSPACE k FROM ann; ALTER ROLE ann WITH PASSWORD = 'her own'")
        report = json.loads(done(box.apply(old, "--json")).out)
        assert report["changes"] == [] and len(report["notes"]) == 6, report
        assert box.accepts("ann:her own") and not box.accepts((box.secrets / "pump").read_text())
        assert box.status_of("/api/v1/setup", secret="ann:her own") == 403
        box.put_secrets(pump=done(ringlet("setup", "token")).out)
        assert box.changes(old) == ["add token pump"]


@test
def windows() -> None:
    """A file and its secrets mean the same in every encoding of Windows editors"""
    with new_box() as box:
        done(box.apply(box.plant))
        (box.secrets / "cloud").unlink()
        for encoding, mark in [("utf-8", "\ufeff"), ("utf-16-le", "\ufeff"), ("utf-16-be", "\ufeff"), ("utf-16-le", ""), ("cp1252", "")]:
            (box.secrets / "cloud.txt").write_bytes(f"{mark}sesame-cloud\r\n".encode(encoding))
            assert box.changes((mark + box.plant.replace("\n", "\r\n")).encode(encoding), "--dry-run") == [], encoding
        (box.secrets / "cloud.txt").write_bytes(b"sesame-cloud \r\n")
        assert "the file cloud begins or ends with a space" in done(box.apply(box.plant, "--dry-run")).out


@test
def backup_key() -> None:
    """The key file of a setup's backups opens them with --key-file, whatever its bytes are"""
    for key in (b"c2VzYW1lIHNlc2FtZSBzZXNhbWUgc2VzYW1lIHNlc2E=\n", b"5e" * 32, ("\ufeff" + "5e" * 32 + "\r\n").encode("utf-16-le"), bytes(range(96, 160))):
        with new_box() as box:
            (box.secrets / "backup").write_bytes(key)
            done(box.apply(box.plant))

            def last_backup(box: Box = box) -> str:
                return str(json.loads(box.run("backup", "schedule", "list", "--json").out)["schedules"][0]["last_backup"] or "")

            until("the backup is taken", last_backup)
            done(box.run("backup", "verify", last_backup(), "--from", box.file.with_name("backups"), "--key-file", box.secrets / "backup"))


@test
def own_file() -> None:
    """A node applies its own file once, serves beside a bad one, and lends its secret files to no request"""
    with new_box() as box:
        def restart(text: str) -> None:
            box.node.stop()
            box.file.write_text(text)
            box.node.flags = ("--peer-port", "0", "--setup", box.file, "--setup-secrets", box.secrets)
            box.node.start()

        restart("[[alert]]\nname = 7")
        until("the finding appears", lambda: "setup.toml, line 2" in box.run("status").out)
        assert box.status_of("/api/v1/setup", {"file": box.plant}) == 400
        restart(box.plant)
        done(box.run("alert", "remove", "warm"))
        restart(box.plant)
        assert "warm" not in box.export() and "setup.toml" not in box.run("status").out


if __name__ == "__main__":
    run_all()
