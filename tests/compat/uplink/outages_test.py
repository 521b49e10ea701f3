"""outages_test.py CASSANDRA_PORT: a gateway writes to an uplink's tables while the network is cut at random and the gateway is killed.

RINGLET_UPLINK_SECONDS (3600) is how long, RINGLET_UPLINK_KILLS (20) how often; RINGLET_SEED repeats the cuts and kills of a run.
"""

import collections
import json
import logging
import os
import pathlib
import random
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import Answers, until  # noqa: E402
from cassandra import DriverException, OperationTimedOut  # noqa: E402
from cassandra.cluster import Cluster, NoHostAvailable  # noqa: E402
from cassandra.policies import ConstantReconnectionPolicy  # noqa: E402
from relay import CUTS, Relay  # noqa: E402
from suite import Folder, Node, done, ringlet, run_all, test  # noqa: E402

CASSANDRA_PORT = int(sys.argv.pop(1))
SECONDS = float(os.environ.get("RINGLET_UPLINK_SECONDS", "3600"))
KILLS = int(os.environ.get("RINGLET_UPLINK_KILLS", "20"))
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
WRITES_PER_SECOND = 20
CUT_SECONDS_MOST = min(180, SECONDS / 10)
TTL_SECONDS = 7 * 86400
logging.getLogger("cassandra").setLevel(logging.CRITICAL)

SCHEMA = ["CREATE KEYSPACE site WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
          "CREATE TABLE site.readings (sensor int, number int, sample blob, PRIMARY KEY (sensor, number))",
          "CREATE TABLE site.state (p int, c int, v text, m map<int, int>, tags set<int>, s int static, PRIMARY KEY (p, c)) "
          "WITH CLUSTERING ORDER BY (c DESC)"]
# How often, the statement, and what its markers are.
CHANGES = [(30, "INSERT INTO site.state (p, c, v, tags) VALUES (?, ?, ?, ?)", "p c text set"),
           (15, "UPDATE site.state USING TTL ? SET v = ? WHERE p = ? AND c = ?", "ttl text p c"),
           (20, "UPDATE site.state SET m[?] = ?, tags = tags + ? WHERE p = ? AND c = ?", "key number set p c"),
           (5, "UPDATE site.state SET s = ? WHERE p = ?", "number p"),
           (10, "DELETE m[?], v FROM site.state WHERE p = ? AND c = ?", "key p c"),
           (8, "DELETE FROM site.state WHERE p = ? AND c = ?", "p c"),
           (2, "DELETE FROM site.state WHERE p = ? AND c > ? AND c <= ?", "p c c"),
           (1, "DELETE FROM site.state WHERE p = ?", "p")]


def connect(port):
    return Cluster(port=port, protocol_version=4, reconnection_policy=ConstantReconnectionPolicy(0.5, None), connect_timeout=60,
                   control_connection_timeout=60, schema_metadata_enabled=False).connect()


def sample_of(number):
    return random.Random(number).randbytes(400)


class Writer(threading.Thread):
    """Readings are written once each, and those that were acknowledged noted; the state is changed in every way there is."""

    def __init__(self, session):
        super().__init__(daemon=True)
        self.session, self.dice, self.ends = session, random.Random(SEED + 1), threading.Event()
        self.reading = session.prepare(f"INSERT INTO site.readings (sensor, number, sample) VALUES (?, ?, ?) USING TTL {TTL_SECONDS} AND TIMESTAMP ?")
        self.changes = [(session.prepare(text), markers.split()) for _, text, markers in CHANGES]
        self.timestamps, self.changed, self.failed = {}, 0, 0  # of acknowledged readings, by their numbers

    def value(self, marker):
        below = self.dice.randrange
        return {"p": below(100), "c": below(40), "key": below(5), "number": below(10**6), "text": f"v{below(10**6)}", "set": {below(9)},
                "ttl": TTL_SECONDS + below(10**5)}[marker]

    def run(self):
        number = 0
        while not self.ends.wait(2 / WRITES_PER_SECOND):
            number += 1
            timestamp = time.time_ns() // 1000
            statement, markers = self.dice.choices(self.changes, [weight for weight, _, _ in CHANGES])[0]
            try:
                self.session.execute(self.reading, (number % 50, number, sample_of(number), timestamp))
                self.timestamps[number] = timestamp
                self.session.execute(statement, [self.value(marker) for marker in markers])
                self.changed += 1
            except (NoHostAvailable, OperationTimedOut, DriverException):  # the gateway was killed
                self.failed += 1


def plan_of_faults(dice):
    """(second, what), in order: cuts of which most are short and some take minutes, and kills wherever they fall."""
    faults = [(dice.uniform(0, SECONDS), "kill") for _ in range(KILLS)]
    at = 0
    while (at := at + dice.uniform(0, CUT_SECONDS_MOST * 2 / 3)) < SECONDS:
        faults.append((at, dice.choice(CUTS)))
        at = min(SECONDS, at + CUT_SECONDS_MOST * dice.random() ** 4)
        faults.append((at, "mend"))
    return sorted(faults, key=lambda fault: fault[0])


def state_of(session):
    """With the second at which v expires in place of what is left of its time."""
    rows = session.execute("SELECT p, c, v, m, tags, s, writetime(v), writetime(s), ttl(v), toUnixTimestamp(now()) FROM site.state", timeout=120)
    return {(row[0], row[1]): (repr(tuple(row[2:8])), row[8] and row[8] + row[9] // 1000) for row in rows}


@test
def outages():
    """After cuts of the network and kills of the gateway Apache Cassandra holds what the gateway holds, and every acknowledged reading."""
    print(f"RINGLET_SEED={SEED}", flush=True)
    relay, cassandra = Relay(CASSANDRA_PORT), connect(CASSANDRA_PORT)
    with Folder() as folder, Node(folder / "gateway", "--telemetry=false", "--shards", "2", "--memory", "64M") as gateway:
        def uplink():
            return json.loads(done(ringlet("uplink", "--json", "--http-port", gateway.http_port)).out)["uplinks"][0]

        here = connect(gateway.port)
        for statement in SCHEMA:
            here.execute(statement, timeout=120)
            cassandra.execute(statement, timeout=120)
        done(ringlet("uplink", "add", "cloud", "--to", f"127.0.0.1:{relay.port}", "--table", "site.readings,site.state", "--http-port", gateway.http_port))
        writer, began = Writer(here), time.monotonic()
        writer.start()
        counts, cut_at, cut_seconds, waited_most, files_most = collections.Counter(), 0, [], 0, 0
        for at, fault in plan_of_faults(random.Random(SEED)) + [(SECONDS, "end")]:
            time.sleep(max(0, began + at - time.monotonic()))
            report = uplink()
            waited_most, files_most = max(waited_most, report["waiting_rows"]), max(files_most, report["waiting_files"])
            counts[fault] += 1
            if fault == "kill":
                counts["kill in a cut"] += relay.how is not None
                gateway.kill()
                gateway.start(wait=120)
            elif fault == "mend":
                relay.mend()
                cut_seconds.append(at - cut_at)
            elif fault in CUTS:
                relay.cut(fault)
                cut_at = at
        assert writer.is_alive(), "the writer has died"
        writer.ends.set()
        writer.join()
        ended = time.monotonic()
        until("nothing waits for the uplink", lambda: uplink()["state"] == "up to date", seconds=600)
        print(f"{ended - began:.0f} s: {len(cut_seconds)} cuts ({', '.join(f'{counts[how]} by {how}' for how in CUTS)}) of {sum(cut_seconds):.0f} s together, "
              f"the longest {max(cut_seconds):.0f} s; {counts['kill']} kills, {counts['kill in a cut']} of them in a cut; acknowledged: "
              f"{len(writer.timestamps)} readings and {writer.changed} changes, {writer.failed} failed; at most {waited_most} rows and {files_most} files "
              f"waited; up to date {time.monotonic() - ended:.0f} s after the last write", flush=True)

        with Answers("uplink") as answers:
            answers.same("lost and refused rows", (uplink()["lost_rows"], uplink()["refused_rows"]), (0, 0))
            arrived = {row[0]: row[1:] for row in cassandra.execute("SELECT number, sample, writetime(sample) FROM site.readings", timeout=120)}
            answers.same("acknowledged readings", {number: arrived.get(number) for number in writer.timestamps},
                         {number: (sample_of(number), timestamp) for number, timestamp in writer.timestamps.items()}, len(writer.timestamps))
            ours, theirs = state_of(connect(gateway.port)), state_of(cassandra)
            answers.same("the state", {key: row[0] for key, row in theirs.items()}, {key: row[0] for key, row in ours.items()}, len(ours))
        for table in ("site.readings", "site.state"):
            print(done(ringlet("compare", table, "--host", f"127.0.0.1:{gateway.port}", "--with", f"127.0.0.1:{CASSANDRA_PORT}")).out, end="", flush=True)
        late = [(theirs[key][1] or 0) - (expiry or 0) for key, (_, expiry) in ours.items()]
        print(f"cells expire there {min(late)} to {max(late)} s later than here", flush=True)
        # A time to live counts from the arrival of its statement, which may have been on its way for as long as an answer is waited for.
        assert all(abs(seconds) <= 30 for seconds in late), "times to live differ"


run_all()
