"""Restores, exports, imports, retention and policies with real processes, as a user meets them."""

import base64
import json
import os
import re
import shutil
import subprocess
import time
import urllib.parse

from answers import until
from free_port import free_port
from members import Ring, all_up, states
from receivers import http, receiver
from suite import Folder, Node, Skip, done, refused, ringlet, run_all, test

DAY = 86400
NOW = int(time.time())


class Box(Node):
    def __init__(self, data, *flags, binary=None):
        super().__init__(data, "--memory", "64M", "--shards", 2, "--peer-port", free_port(), *flags)
        self.binary, self.login = binary, []

    def ask(self, *words):
        return ringlet(*words, "--http-port", self.http_port, *self.login, binary=self.binary)

    def load(self, into, text, *flags):
        unit = [] if "." in into else ["--precision", "s"]
        command = ["import", into, "-", "--port", self.port, "--http-port", self.http_port, "--json", *unit, *flags]
        summary = json.loads(done(ringlet(*command, stdin=text)).out)
        return summary["replaced"], summary["edited"], summary["deleted"]

    def column(self, select):
        return [next(iter(row.values())) for row in done(self.cql(select, "--json", *self.login)).rows()]

    def post(self, path, body):
        return http(f"http://127.0.0.1:{self.http_port}{path}", body)

    def influx(self, statement):
        status, body = self.post("/query?db=k", urllib.parse.urlencode({"q": statement}))
        return json.loads(body)["results"][0].get("series", [{}])[0].get("values", []) if status == 200 else body

    def findings(self):
        return {one["code"]: one["means"] for one in json.loads(self.ask("status", "--json").out)["health"]["findings"]}


def fill(member, copies, rows):
    done(ringlet("cql", member.address, "-e", "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', "
                 f"'replication_factor': {copies}}}; CREATE TABLE IF NOT EXISTS k.t (k int PRIMARY KEY, v int)"))
    return done(ringlet("import", "k.t", "-", "--host", member.address, stdin="k,v\n" + "".join(f"{k},1\n" for k in rows)))


def exported(member):
    outcome = done(member.ask("export", "k.t", "-"))
    return len(outcome.out.splitlines()) - 1, outcome.err


@test
def lost_part():
    """A snapshot without a departed node's part replaces nothing, and every command that uses it names the gap"""
    with Ring(2) as ring:
        first, second = ring.members
        fill(first, 1, range(3000))
        done(first.ask("snapshot", "add", "--name", "s"))
        lake = ["lake", "export", "--out", ring.path / "lake", first.data / "snapshots/s"]
        refused(ringlet(*lake), second.address, "--incomplete")
        done(ringlet(*lake, second.data / "snapshots/s"))
        done(second.ask("decommission", second.address))
        until("one node is left", lambda: all_up(first))
        assert second.address in first.ask("snapshot", "list").err
        refused(first.ask("restore", "s", "k.t", "--replace"), second.address, "--accept-data-loss")
        assert "MISSING" in done(first.ask("restore", "s", "k.t")).out
        assert exported(first)[0] == 3000
        assert "MISSING" in done(first.ask("restore", "s", "k.t", "--replace", "--accept-data-loss")).out
        assert 0 < exported(first)[0] < 3000


@test
def quorum():
    """An export through a stale node has every row, and without a quorum both directions go on and say so"""
    with Ring(3) as ring:
        first, second, third = ring.members
        fill(first, 3, range(100))
        third.kill()
        assert "WARNING" not in fill(first, 3, range(100, 5100)).out
        first.kill()  # it has the hints
        third.start()
        rows, summary = exported(third)
        assert rows == 5100 and "WARNING" not in summary, summary
        third.kill()
        rows, summary = exported(second)
        assert rows == 5100 and "may be missing" in summary and first.address in summary, summary
        refused(second.ask("export", "k.t", "-", "--consistency", "quorum"), "QUORUM")
        assert second.ask("export", "k.t", "-", "--consistency", "most").code == 2
        assert "only one node" in fill(second, 3, [-1]).out


@test
def raised_replication():
    """While new replicas lack the rows of a node that is down, no export passes for complete"""
    with Ring(3) as ring:
        first = ring.members[0]
        fill(first, 1, range(1000))
        ring.members[2].kill()
        done(ringlet("cql", first.address, "-e", "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}"))
        down = ring.members[2].address
        until("the node is down", lambda: states(first)[down] == "down")
        refused(first.ask("export", "k.t", "-"), down)
        assert ringlet("cql", first.address, "-e", "COPY k.t TO STDOUT").code == 1
        refused(first.ask("export", "k.t", "-", "--consistency", "quorum"), down)
        refused(first.ask("repair", "k"), "incomplete")
        ring.heal()
        done(first.ask("repair", "k"))
        ring.members[2].kill()
        rows, summary = exported(first)
        assert rows == 1000 and "WARNING" not in summary, summary


@test
def months():
    """Minutes that were meant as months are spelled out, and the printed command brings two years back beside newer rows"""
    with Folder() as folder, Box(folder / "a") as box:
        box.load("p", "".join(f"m,s=a v={day} {NOW - day * DAY}\n" for day in range(1, 700)))
        said = done(box.cql("ALTER KEYSPACE p WITH retention = {'max_age': '24m'}")).err
        assert "24 minutes" in said and "699 of the 699 rows" in said, said
        assert box.post("/write?db=p", "m,s=a v=0")[0] == 204
        until("the old rows are gone", lambda: box.column("SELECT v FROM p.m") == [0])
        done(box.ask(*re.search("`ringlet (.*?)`", said)[1].split()))
        box.kill()
        box.start()
        said = done(box.cql("ALTER KEYSPACE p WITH retention = {'max_age': '24mo'}")).err
        assert "2 years" in said and "removes" not in said, said
        assert sorted(box.column("SELECT v FROM p.m")) == list(range(700))


@test
def corrected_lines():
    """A corrected file wins and stays old, but not over deletions and late edits unless it overwrites"""
    def points(*values):
        return "".join(f"m,s=a v={value} {NOW - DAY + i}\n" for i, value in enumerate(values))

    with Folder() as folder, Box(folder / "a") as box:
        assert box.load("k", points(999, 10, -127)) == (0, 0, 0)
        assert box.load("k", points(21, 20, 19)) == (3, 0, 0)
        assert box.load("k", points(21, 20, 19)) == (0, 0, 0)
        assert box.column("SELECT v FROM k.m") == [21, 20, 19]
        assert max(box.column("SELECT writetime(v) FROM k.m")) < (NOW - DAY + 3) * 10**6
        box.post("/write?db=k&precision=s", points(5))
        done(box.cql(f"DELETE FROM k.m WHERE series = 's=a' AND time = {(NOW - DAY + 1) * 1000}"))
        assert box.load("k", points(1, 2, 3)) == (1, 1, 1)
        assert box.column("SELECT v FROM k.m") == [5, 3]
        assert box.load("k", points(1, 2, 3), "--overwrite") == (2, 0, 0)
        done(box.cql("DELETE FROM k.m WHERE series = 's=a'"))
        box.load("k", points(7, 8, 9), "--overwrite")
        assert [row[1] for row in box.influx("SELECT v FROM m WHERE s = 'a'")] == [7, 8, 9]
        for text, value in (("9i", 9), ("1.5", 1.5), ("1i", 1), ("0.5", 0.5)):
            box.load("k", f"n v={text} {NOW - DAY}\n")
            assert box.influx("SELECT v FROM n")[0][1] == value, text


@test
def corrected_csv():
    """The same holds for InfluxDB's annotated CSV"""
    def rows(*values):
        head = ("#group,false,false,false,false,true,true,true\n#datatype,string,long,dateTime:RFC3339,double,string,string,string\n"
                "#default,_result,,,,,,\n,result,table,_time,_value,_field,_measurement,room\n")
        return head + "".join(f",,0,2024-01-01T00:00:0{i}Z,{value},t,m,a\n" for i, value in enumerate(values))

    with Folder() as folder, Box(folder / "a") as box:
        box.load("k.m", rows(999, 10, -127), "--create")
        assert box.load("k.m", rows(21, 20, 19)) == (3, 0, 0)
        assert box.column('SELECT "_value" FROM k.m')[::-1] == [21, 20, 19]  # the newest row comes first
        done(box.cql("DELETE FROM k.m WHERE \"_field\" = 't' AND \"_measurement\" = 'm' AND room = 'a'"))
        assert box.load("k.m", rows(1, 2, 3), "--overwrite") == (3, 0, 0)
        assert box.column('SELECT "_value" FROM k.m')[::-1] == [1, 2, 3]  # the newest row comes first


@test
def policies():
    """A former default policy keeps its name, duration and points, and health reports unknown policies and missing histories"""
    def listed(database):
        return {row[0]: (row[1], row[4]) for row in box.influx(f"SHOW RETENTION POLICIES ON {database}")}

    with Folder() as folder, Box(folder / "a") as box:
        box.influx("CREATE DATABASE k; CREATE RETENTION POLICY raw ON k DURATION 1h REPLICATION 1")
        assert "rollup" in box.influx("CREATE CONTINUOUS QUERY c ON k BEGIN SELECT mean(v) INTO autogen.m FROM m GROUP BY time(1m) END")
        box.influx("ALTER RETENTION POLICY raw ON k DEFAULT")
        assert listed("k") == {"raw": ("1h0m0s", True), "autogen": ("0s", False)}
        for policy, value in (("autogen", 1), ("rwa", 2)):
            assert box.post(f"/write?db=k&rp={policy}", f"m v={value} 5")[0] == 204
        assert [box.influx(f"SELECT v FROM {policy}.m")[0][1] for policy in ("autogen", "raw")] == [1, 2]
        assert "rwa" in box.findings()["unknown_policy"]
        assert "without DEFAULT" in box.influx("CREATE RETENTION POLICY brief ON k DURATION 1m REPLICATION 1 DEFAULT")
        box.influx("CREATE RETENTION POLICY week ON k DURATION 7d REPLICATION 1 DEFAULT")
        box.influx("CREATE RETENTION POLICY raw ON k DURATION 7d REPLICATION 1")
        assert set(listed("k")) == {"week", "raw", "autogen"} and box.influx("SELECT v FROM raw.m")[0][1] == 2
        box.kill()
        box.start()
        assert "continuous_query" in box.findings()
        done(box.ask("status", "--dismiss", "continuous_query"))
        assert "continuous_query" not in box.findings()
        refused(box.ask("status", "--dismiss", "disk_full"), "no finding of that name that can be dismissed", "end only with their cause")


class Gateway:
    """A box with a TLS device, an alert and scheduled backups, which is then destroyed."""

    def __init__(self, folder, url, is_encrypted, binary=None):
        self.folder, self.mqtt_port, self.store = folder, free_port(), folder / "usb"
        for name, secret in (("password", "a long secret"), ("key", base64.b64encode(os.urandom(32)).decode())):
            (folder / name).touch(0o600)
            (folder / name).write_text(secret)
        self.key = ["--key-file", folder / "key"] if is_encrypted else []
        with self.new_box(binary) as box:
            self.token = done(box.ask("token", "create", "probe", "--role", "admin")).out.split()[0]
            assert http(f"http://127.0.0.1:{box.http_port}/api/v1/mqtt/listener", json.dumps({"port": self.mqtt_port}), self.token)[0] == 200
            done(box.ask("mqtt", "add", "plant/{sensor}", "--table", "k.t"))
            shutil.copy(box.data / "certs/ca.pem", folder)
            assert self.publish(-20)
            assert binary or "no_second_copy" in box.findings()
            done(box.ask("alert", "destination", "add", "ops", "--url", url))
            done(box.ask("alert", "add", "warm", "--to", "ops", "--table", "k.t", "--column", "temp", "--above", "-15", "--every", "1s"))
            done(box.ask("backup", "schedule", "--to", self.store, "--every", "1d", "--keep", 1, *self.key))
            until("the backup is done", lambda: "last backup" in box.ask("backup").out)
            assert "no_second_copy" not in box.findings()
        [self.backup] = os.listdir(self.store / "backups")
        shutil.rmtree(box.data)

    def new_box(self, binary=None):
        box = Box(self.folder / "box", "--admin-password-file", self.folder / "password", binary=binary)
        box.login = ["--user", "admin", "--password-file", self.folder / "password"]
        return box

    def publish(self, temp):
        command = ["mosquitto_pub", "-h", "localhost", "-p", str(self.mqtt_port), "--cafile", self.folder / "ca.pem", "-u", "admin",
                   "-P", self.token, "-q", "1", "-t", "plant/freezer", "-m", json.dumps({"temp": temp})]
        return subprocess.run(command, capture_output=True, timeout=30, check=False).returncode == 0

    def restore(self, box, *flags):
        return done(box.ask("restore", self.backup, "--from", self.store, *self.key, *flags)).out


@test
def take_over():
    """After one command, an untouched TLS device reaches the new box, its alert arrives, and the dead box's backup stays"""
    with Folder() as folder, receiver() as alerts:
        dead = Gateway(folder, alerts.url, True)
        with dead.new_box() as box:
            assert "revoked" in dead.restore(box, "--take-over")
            until("the device is accepted", lambda: dead.publish(-5))
            until("the alert arrives", lambda: alerts.states("warm", "freezer") == ["firing"])
            assert box.column("SELECT temp FROM k.t") == [-20, -5] and "restore_unfinished" not in box.findings()
            until("the new schedule has run", lambda: "last backup" in box.ask("backup").out)
            done(box.ask("backup", "verify", dead.backup, "--from", dead.store, *dead.key))
            box.kill()
            box.start()
            until("the device is accepted after a restart", lambda: dead.publish(-20))


@test
def plain_restore():
    """Health names what a plain restore left off until it is settled, and a backup without a key has no CA"""
    with Folder() as folder, receiver() as alerts:
        dead = Gateway(folder, alerts.url, False)
        assert b"PRIVATE KEY" not in (dead.store / "backups" / dead.backup).read_bytes()
        with dead.new_box() as box:
            dead.restore(box)
            left = box.findings()["restore_unfinished"]
            assert all(word in left for word in ("MQTT listener", "ops is paused", "no backups go", "CA is new")), left
            done(box.ask("alert", "destination", "resume", "ops"))
            assert "paused" not in box.findings()["restore_unfinished"]
            dead.restore(box, "--take-over")
            left = box.findings()["restore_unfinished"]
            assert "only an encrypted backup" in left and ";" not in left, left
            done(box.ask("status", "--dismiss", "restore_unfinished"))
            assert "restore_unfinished" not in box.findings()


@test
def older_backup():
    """A take-over from a backup of release 0.3.0 names what that lacks"""
    if not (previous := os.environ.get("RINGLET_PREVIOUS")):
        raise Skip("the published binary of release 0.3.0 is missing")
    with Folder() as folder, receiver() as alerts:
        dead = Gateway(folder, alerts.url, True, previous)
        with dead.new_box() as box:
            assert dead.restore(box, "--take-over").count("earlier release") == 3
            assert box.column("SELECT temp FROM k.t") == [-20]


if __name__ == "__main__":
    run_all()
