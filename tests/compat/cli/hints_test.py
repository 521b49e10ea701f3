"""What leads a new user from a mistake to the next step: hints for SQL, the manual's search, and errors of usage. Run by cli_test.py."""

import pathlib
import re
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import BINARY, HOST, HTTP_PORT, PORT, ROOT, Folder, Node, done, refused, ringlet, test  # noqa: E402

INSERT = "INSERT INTO r (sensor, ts, value) VALUES "
HABITS = [
    ("CREATE DATABASE x", "CREATE KEYSPACE name WITH replication"),
    ("create keyspace x", "add WITH replication"),
    ("CREATE KEYSPACE x WITH durable_writes = true", "add WITH replication"),
    ('SELECT * FROM r WHERE sensor = "a"', "single quotes"),
    (INSERT + '("a", 0, 1)', "single quotes"),
    ("SELECT * FROM r WHERE sensor = 'a' or sensor = 'b'", "IN ('a', 'b')"),
    ("SELECT * FROM r a JOIN s b ON a.x = b.x", "ringlet manual queries from-sql"),
    (INSERT + "('a', 0, 1), ('b', 0, 1)", "one INSERT for each row"),
    ("SELECT * FROM r WHERE sensor = 'a' AND ts > now() - 1h", "currentTimestamp() - 1h"),
    ("SELECT * FROM r WHERE sensor = 'a' AND ts > NOW() - INTERVAL '1 hour'", "currentTimestamp() - 1h"),
    (INSERT + "('a', now(), 1)", "currentTimestamp()"),
    ("show tables", "DESCRIBE TABLES"),
    ("CREATE TABLE x (a int PRIMARY KEY, b DATETIME)", "is timestamp"),
    ("CREATE TABLE x (a int, b text)", "PRIMARY KEY (sensor, ts)"),
    ("SELECT floor(ts, 1h) AS hour, avg(value) FROM r GROUP BY sensor, hour", "repeat the expression"),
    ("SELECT avg(value) FROM r GROUP BY floor(ts, 1h)", "starting with the partition key"),
    ("ALTER TABLE r WITH default_time_to_live = 30d", "number of seconds"),
    (INSERT + "('a', 0, 1) USING TTL 30d", "number of seconds"),
    ("SELECT date_trunc('hour', ts) FROM r", "floor(ts, 1h)"),
    ("SELECT time_bucket('1h', ts) AS hour FROM r GROUP BY hour", "floor(ts, 1h)"),
]
OTHER_MISTAKES = ["SELEC * FROM r", "SELECT * FROM r WHERE sensor = 'this or that join' LIMT 1", 'SELECT "nope" FROM r', "SHOW NOTHING",
                  "SELECT * FROM missing WHERE ts > now() - 1h", "ALTER TABLE r WITH default_time_to_live = 30 AND"]


@test
def sql_habits():
    """The shell follows the node's error for an SQL habit with the CQL form, on standard error. Other mistakes get no hint."""
    done(ringlet("cql", HOST, PORT, "-e", "CREATE KEYSPACE IF NOT EXISTS cli_hints WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                 "CREATE TABLE IF NOT EXISTS cli_hints.r (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))"))
    for statement, hint in HABITS + [(mistake, None) for mistake in OTHER_MISTAKES]:
        outcome = ringlet("cql", HOST, PORT, "-k", "cli_hints", "-e", statement)
        refused(outcome)
        hints = [line for line in outcome.err.splitlines() if line.startswith("hint: ")]
        assert outcome.out == "" and [hint in line for line in hints] == ([True] if hint else []), (statement, outcome)


@test
def manual_search():
    """The manual is found by a section's title and by the words that users search for, and it prints no comments."""
    for words, section in (("expire old", "retention expire-old-readings-with-a-ttl"), ("forgot password", "security recover-a-lost-password"),
                           ("Firewall", "install ports-and-firewall"), ("size limit", "retention set-a-size-limit-for-the-disk")):
        assert f"ringlet manual {section} " in done(ringlet("manual", *words.split())).out, words
        done(ringlet("manual", *section.split()))
    assert done(ringlet("manual", "retention")).out.startswith("# Keep the disk from filling\n")
    assert done(ringlet("manual", "disk_full")).out.startswith("## disk_full\n")
    for words in (["storage", "When the disk is full"], ["storage", "when", "the", "disk", "is", "full"], ["When the disk is full"]):
        assert done(ringlet("manual", *words)).out.startswith("## When the disk is full\n"), words
    for page in ("tutorial", "commands"):
        assert "<!--" not in done(ringlet("manual", page)).out
    mistyped = ringlet("manual", "tutorail")
    assert mistyped.code == 2 and "did you mean tutorial?" in mistyped.err, mistyped


@test
def manual_questions():
    """The words of users' questions find a guide first."""
    for words, guide in (("redundancy", "cluster"), ("failover", "cluster"), ("high availability", "cluster"), ("second box", "cluster"),
                         ("customer", "security"), ("nightly", "backup"), ("excel", "grafana"), ("email", "alerts"), ("graph", "console"),
                         ("downsampling", "retention"), ("sd card", "retention"), ("invoice", "report"), ("modbus", "line-protocol"),
                         ("remote access", "security"), ("quick start", "first-sensor")):
        found = done(ringlet("manual", *words.split())).out
        assert found.splitlines()[1].split()[2] == guide, found
    assert done(ringlet("manual", "uninstall")).out.startswith("## Uninstall\n")


@test
def manual_former_addresses():
    """Every page and anchor of release 0.4.0 prints that text's present section, and not a list of search results."""
    docs = ROOT / "web/docs"
    moves = dict(line.split() for line in (docs / "moved.txt").read_text().splitlines()[1:])
    for page, *anchors in map(str.split, (ROOT / "tests/compat/manual/17eb2ff.txt").read_text().splitlines()):
        for address in [page, *(f"{page}#{anchor}" for anchor in anchors)]:
            present, _, anchor = moves.get(address, address).partition("#")
            heading = done(ringlet("manual", address)).out.partition("\n")[0]
            assert heading.startswith("#") and heading in (docs / f"{present}.md").read_text().splitlines(), (address, heading)
            assert anchor.startswith(re.sub(r"[^\w -]", "", heading.lower()).strip().replace(" ", "-")) if anchor else heading.startswith("# "), (address, heading)
    assert done(ringlet("manual", "witness")).out.endswith("This is now at `ringlet manual cluster two-boxes-and-a-witness`.\n")


@test
def misplaced_words():
    """A path for a snapshot, a statement without -e, a size without a unit and a value without quotes each get the fix."""
    def wrong(words, *arguments):
        outcome = ringlet(*arguments)
        assert outcome.code == 2 and words in outcome.err, outcome

    refused(ringlet("restore", "usb/sun", "--http-port", HTTP_PORT), "copy the snapshot's directory into snapshots/")
    wrong("put -e before it", "cql", "select * from k.t")
    wrong("put -e before it", "cql", HOST, "select * from k.t")
    wrong("expected an integer from 0 to 65535", "cql", HOST, "port")
    with Folder() as folder:
        wrong("instead of 64 bytes", "serve", "--data", folder / "d", "--memory", "64")
        for text, words in (("memory = 64M", "line 1: put the value in quotes"), ("# a\r\nlisten = 127.0.0.1 # b\r", "line 2: put the value in quotes"),
                            ("shards = 2x", "line 1: Error while parsing"), ("shards = 1\nshards = 2", "line 2: Error while parsing")):
            (folder / "x.toml").write_text(text + "\n")
            wrong(words, "serve", "--data", folder / "d", "--config", folder / "x.toml")


@test
def ready_line():
    """Standard output and the log each name the node's CQL address once."""
    with Folder() as folder:
        node = Node(folder / "d", "--telemetry=false")
        with subprocess.Popen([BINARY, *map(str, node.serve_arguments())], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            out = process.stdout.readline()
            process.terminate()
            log = process.communicate()[1]
        address = f"127.0.0.1:{node.port}"
        assert f" serves CQL on {address} and its page on http://" in out and out.count(address) == 1, out
        assert f" is ready: CQL on {address}, console on http://" in log and log.count(address) == 1, log
