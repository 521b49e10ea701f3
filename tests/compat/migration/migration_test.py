"""Tables move between a running Apache Cassandra and a node of ours by their files, while an application goes on writing to both.

The application stamps its writes itself. The table `early` gets them on both sides from before the snapshot on; those for the new side of `late`
wait until the bulk load is through, and come shuffled. Both tables must end as they are on the old side. RINGLET_SEED repeats the dice.
"""

import json
import os
import pathlib
import random
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import Answers, until  # noqa: E402
from cassandra.cluster import Cluster  # noqa: E402
from suite import ROOT, Folder, Node, done, ringlet, run_all, test  # noqa: E402

CASSANDRA, CASSANDRA_PORT = pathlib.Path(os.environ["CASSANDRA_DIR"]), int(os.environ["CASSANDRA_PORT"])
SEED = int(os.environ.get("RINGLET_SEED", time.time_ns() % 10**9))
REPLICATION = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
TABLES = ("early", "late")
COLUMNS = ("(p int, c int, s text static, v text, f frozen<list<int>>, m map<int, text>, e set<int>, l list<int>, PRIMARY KEY (p, c)) "
           "WITH CLUSTERING ORDER BY (c DESC)")
PARTITIONS, ROWS, WRITES_BEFORE, WRITES_AT_ONCE, TTL_SECONDS = 200, 40, 10_000, 50, 1_000_000

# (weight, statement); the markers are named after the values of Application.values().
ROW = "WHERE p = :p AND c = :c"
WRITES = ((100, "INSERT INTO {} (p, c, v, f, m, e) VALUES (:p, :c, :text, :numbers, :map, :elements) USING TIMESTAMP :at AND TTL :life"),
          (40, "UPDATE {} USING TIMESTAMP :at AND TTL :life SET v = :text, s = :text " + ROW),
          (40, "UPDATE {} USING TIMESTAMP :at SET m = m + :map, e = e - :elements " + ROW),
          (15, "DELETE v, m FROM {} USING TIMESTAMP :at " + ROW),
          (15, "DELETE FROM {} USING TIMESTAMP :at " + ROW),
          (6, "DELETE FROM {} USING TIMESTAMP :at WHERE p = :p AND c > :c AND c <= :last"),
          (1, "DELETE FROM {} USING TIMESTAMP :at WHERE p = :p"))
# Each side gives a list's elements places of its own, so what both were told would be there twice (web/docs/from-cassandra.md).
WRITES_TO_ONE_SIDE = ((30, "UPDATE {} USING TIMESTAMP :at SET l = l + :numbers " + ROW),)


def nodetool(*arguments):
    ran = subprocess.run([ROOT / "tests/compat/oracle/cassandra.sh", "nodetool", os.environ["CASSANDRA_JMX_PORT"], *map(str, arguments)],
                         capture_output=True, text=True)
    assert ran.returncode == 0, f"nodetool {arguments}: {ran.stdout[-500:]} {ran.stderr[-500:]}"


class Application:
    """Writes to the old side; inside its `with`, all the time and to both. No write may fail."""

    def __init__(self, keyspace, old, new):
        self.keyspace, self.old, self.new = keyspace, old, new
        self.dice, self.prepared, self.stamp = random.Random(SEED), {}, 0
        self.writes, self.held, self.holding, self.stopping, self.failure = 0, [], True, False, None
        self.thread = threading.Thread(target=self.write_to_both)

    def values(self):
        dice, self.stamp = self.dice, max(self.stamp + 2, time.time_ns() // 1000)
        row = dice.randrange(ROWS)
        return {"p": dice.randrange(PARTITIONS), "c": row, "last": row + dice.randint(1, 5), "at": self.stamp, "text": f"at {self.stamp}",
                "life": dice.choice((0, 0, TTL_SECONDS)), "numbers": dice.sample(range(9), 2), "elements": set(dice.sample(range(5), 2)),
                "map": {dice.randrange(4): str(row)}}

    def some_writes(self, kinds):
        weights, texts = zip(*kinds)
        tables = self.dice.choices(TABLES, k=WRITES_AT_ONCE)
        return [(table, text, self.values()) for table, text in zip(tables, self.dice.choices(texts, weights, k=WRITES_AT_ONCE))]

    def send(self, session, writes):
        answers = []
        for table, text, values in writes:
            if (session, table, text) not in self.prepared:
                self.prepared[session, table, text] = session.prepare(text.format(f"{self.keyspace}.{table}"))
            answers.append(session.execute_async(self.prepared[session, table, text], values, timeout=60))
        for answer in answers:
            answer.result()

    def write_history(self):
        for _ in range(WRITES_BEFORE // WRITES_AT_ONCE // 2):
            self.send(self.old, self.some_writes(WRITES + WRITES_TO_ONE_SIDE))

    def write_to_both(self):
        try:
            while not self.stopping:
                writes = self.some_writes(WRITES)
                self.send(self.old, writes)
                self.held += [write for write in writes if write[0] == "late"]
                self.send(self.new, [write for write in writes if write[0] == "early"])
                if not self.holding:
                    self.dice.shuffle(self.held)
                    while self.held:
                        self.send(self.new, self.held[-WRITES_AT_ONCE:])
                        del self.held[-WRITES_AT_ONCE:]
                self.writes += len(writes)
        except Exception as error:  # told by go_on() and at the end
            self.failure = error

    def go_on(self, writes=1000):
        enough = self.writes + writes
        until(f"{writes} more writes are through", lambda: self.failure or self.writes >= enough, 600)
        assert not self.failure, repr(self.failure)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
        assert not self.failure, repr(self.failure)


def rows_of(session, table):
    """With whether a value expires: writes that waited do so that much later."""
    rows = session.execute(f"SELECT p, c, s, v, f, m, e, l, writetime(s), writetime(v), maxwritetime(m), ttl(v) FROM {table}", timeout=60)
    return [(*row[:-1], row[-1] and TTL_SECONDS - 3600 < row[-1] <= TTL_SECONDS) for row in rows]


def move(keyspace, from_cassandra, flush, bulk_load):
    """`flush` is given our node, `bulk_load` a folder as well."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node, Answers(f"{keyspace}, seed {SEED}") as answers:
        with Cluster(port=CASSANDRA_PORT) as theirs, Cluster(port=node.port) as ours:
            old, new = [cluster.connect() for cluster in ((theirs, ours) if from_cassandra else (ours, theirs))]
            for session in (old, new):
                for statement in (f"CREATE KEYSPACE {keyspace} {REPLICATION}", *(f"CREATE TABLE {keyspace}.{t} {COLUMNS}" for t in TABLES)):
                    session.execute(statement, timeout=60)
            application = Application(keyspace, old, new)
            application.write_history()
            flush(node)
            application.write_history()
            began = time.monotonic()
            with application:
                application.go_on()
                bulk_load(node, folder)
                application.holding = False
                application.go_on()
            print(f"{application.writes} writes to both sides in {time.monotonic() - began:.0f} s, after {WRITES_BEFORE} to one", flush=True)
            for table in TABLES:
                expected = rows_of(old, f"{keyspace}.{table}")
                assert any(row[7] for row in expected), "nothing is left of what the files alone have brought"
                answers.same(table, rows_of(new, f"{keyspace}.{table}"), expected, len(expected))
                done(ringlet("compare", f"{keyspace}.{table}", "--with", f"127.0.0.1:{CASSANDRA_PORT}", *node.cql_flags()))


@test
def from_cassandra():
    """A snapshot of Cassandra and writes to both sides end as Cassandra's table is, whichever come first."""
    def bulk_load(node, _):
        nodetool("snapshot", "-t", "move", "coming")
        for table in TABLES:
            done(ringlet("sstable", "import", *CASSANDRA.glob(f"data/data/coming/{table}-*/snapshots/move"), *node.cql_flags()))

    move("coming", True, lambda _: nodetool("flush", "coming"), bulk_load)


@test
def to_cassandra():
    """Exported files and writes to both sides end as our table is, whichever come first, and Cassandra finds the files whole."""
    def bulk_load(node, folder):
        for table in TABLES:
            done(ringlet("sstable", "export", f"going.{table}", "--data", node.data, "--out", folder / "files", "--http-port", node.http_port))
            nodetool("import", "--extended-verify", "going", table, folder / "files/going" / table)
        nodetool("verify", "--force", "--extended-verify", "going")

    move("going", False, lambda node: done(ringlet("flush", "--http-port", node.http_port)), bulk_load)


@test
def there_and_back():
    """Files of Cassandra 4.1 with every type, counters too, are imported and exported again: Cassandra 5.0 then answers as 4.1 did."""
    golden = ROOT / "tests/golden/cassandra/4.1"
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node, Answers("there and back") as answers:
        for port in (node.port, CASSANDRA_PORT):
            done(ringlet("cql", "127.0.0.1", port, "-e", f"CREATE KEYSPACE history {REPLICATION}"))
        for files in (golden / "history").iterdir():
            table = files.name.split("-")[0]
            for port in (node.port, CASSANDRA_PORT):
                done(ringlet("cql", "127.0.0.1", port, "-f", files / "schema.cql"))
            done(ringlet("sstable", "import", files, *node.cql_flags()))
            done(ringlet("sstable", "export", f"history.{table}", "--data", node.data, "--out", folder / "files", "--http-port", node.http_port))
            nodetool("import", "--extended-verify", "history", table, folder / "files/history" / table)
        known = json.loads((golden / "answers.json").read_text())
        for question, answer in known["answers"].items():
            living = [row for row in answer if time.time() < known["expires"] or row.get("p") != "expiring"]
            answers.same(question, done(ringlet("cql", "127.0.0.1", CASSANDRA_PORT, "-e", question, "--json")).rows(), living, len(living))


run_all()
