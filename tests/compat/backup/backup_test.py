"""Backups and data sets that leave the machine: real processes, a real S3 server, and web servers that misbehave."""

import concurrent.futures
import contextlib
import datetime
import email.utils
import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until
from members import Ring
from no_links import without_hard_links
from servers import ACCESS_KEY, SECRET_KEY, Bucket, s3_server, web_server
from suite import Folder, Node, done, flipped, refused, ringlet, run_all, test

for variable in [name for name in os.environ if name.startswith("AWS_") or name == "SSL_CERT_FILE"]:
    del os.environ[variable]
os.environ["AWS_ENDPOINT_URL"] = "http://127.0.0.1:1"  # a test that forgets --s3-endpoint must not reach Amazon

KEYSPACE = "CREATE KEYSPACE plant WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {}}}"
READINGS = "CREATE TABLE plant.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))"
PRICES = "CREATE TABLE plant.prices (item text PRIMARY KEY, price int)"
ROWS = "; ".join(f"INSERT INTO plant.readings (sensor, ts, value) VALUES ('boiler-{n}', {n}, 1)" for n in range(50))
RETENTION = "WITH retention = {'max_age': '30d', 'max_bytes': '8M'}"
COUNT = "SELECT count(*) FROM plant.readings"
SAMPLES = "SELECT sum(samples) AS count FROM plant.readings_3600s"
LATE_ROW = "INSERT INTO plant.readings (sensor, ts, value) VALUES ('boiler-1', 1000, 3)"


def ask(node, *arguments):
    return ringlet(*arguments, "--http-port", node.http_port)


def answer(outcome):
    return json.loads(done(outcome).out)


def written(path, text):
    path.write_text(text)
    path.chmod(0o600)
    return path


def build(folder, name, price):
    rows = written(folder / "rows.csv", "item,price\n" + "".join(f"item{i},{price}\n" for i in range(3000)))
    done(ringlet("dataset", "build", "plant.prices", "--schema", written(folder / "t.cql", PRICES), "--from", rows, "--out", folder / name))
    return folder / name


def price_at(node):
    return [row["price"] for row in done(node.cql("SELECT price FROM plant.prices WHERE item = 'item7'", "--json")).rows()]


def count_at(node, statement=COUNT, *flags):
    return done(node.cql(statement, "--json", *flags)).rows()[0]["count"]


def health_codes(node):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://127.0.0.1:{node.http_port}/api/v1/health") as response:
        return [finding["code"] for finding in json.load(response)["findings"]]


@test
def ring_to_s3_to_one_node():
    """a ring of three is backed up to S3, encrypted, and one new node gets its rows, retention, roles, uplinks and roll-ups; data sets load from there"""
    with Folder() as folder, s3_server(folder / "s3") as endpoint, Node(folder / "cloud", "--telemetry=false") as cloud:
        key = written(folder / "key", "0123456789abcdef" * 2 + "\n")
        credentials = written(folder / "credentials", f"[default]\naws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = {SECRET_KEY}\n")
        s3 = ["--s3-endpoint", endpoint, "--credentials-file", credentials]
        where = "s3://plant/site 7/a&b"
        password = written(folder / "password", "a long password")
        admin = ["--user", "admin", "--password-file", password]
        done(ringlet("dataset", "publish", build(folder, "monday", 1), "s3://plant/prices", *s3))
        with Ring(3) as ring:
            first = ring.members[0]
            done(ringlet("cql", first.address, "-e", f"{KEYSPACE.format(2)}; {READINGS} {RETENTION}; CONSISTENCY ALL; {ROWS}"))
            done(first.ask("rollup", "add", "plant.readings", "--every", "1h"))
            done(first.ask("uplink", "add", "cloud", "--to", f"127.0.0.1:{cloud.port}", "--table", "plant.readings", "--create-table", "--copy"))
            until("the rows are at the target", lambda: count_at(cloud) == 50)
            until("the rows are rolled up", lambda: done(ringlet("cql", first.address, "--json", "-e", SAMPLES)).rows() == [{"count": 50}])
            done(ringlet("cql", first.address, "-e", "DELETE FROM plant.readings WHERE sensor = 'boiler-0'"))  # only the roll-up has it now
            until("the delete is at the target", lambda: count_at(cloud) == 49)
            done(ringlet("cql", first.address, "-e", "CREATE ROLE admin WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = 'a long password'"))
            done(ringlet("cql", first.address, *admin, "-e", "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'a long password'; GRANT SELECT ON plant.readings TO app"))
            app = ["--user", "app", "--password-file", password]
            refused(first.ask("snapshot", "--to", where, *s3, *app), "not an administrator")
            refused(first.ask("backup", "list", "--from", folder, *app), "not an administrator")
            wrong = written(folder / "wrong", f"aws_access_key_id = {ACCESS_KEY}\naws_secret_access_key = wrong")
            refused(first.ask("snapshot", "--to", where, *s3, "--credentials-file", wrong, *admin), "SignatureDoesNotMatch", "--credentials-file")
            refused(first.ask("snapshot", "--to", "s3://nowhere/x", *s3, *admin), "nowhere")
            taken = answer(ring.members[1].ask("snapshot", "--name", "monday", "--to", where, *s3, "--key-file", key, *admin, "--json"))
            assert taken["transferred_bytes"] == taken["bytes"] > 0, taken
            refused(first.ask("snapshot", "--name", "monday", "--to", where, *s3, *admin), "already exists")
            assert SECRET_KEY not in "".join(member.words() for member in ring.members) + done(first.ask("backup", "status", "--json", *admin)).out
        done(cloud.cql("DROP TABLE plant.readings; " + READINGS))
        node = Node(folder / "node", "--telemetry=false")
        with node:
            [listed] = answer(ask(node, "backup", "list", "--from", where, *s3, "--json"))["backups"]
            assert (listed["name"], listed["nodes"], listed["complete"], listed["encrypted"]) == ("monday", 3, True, True), listed
            refused(ask(node, "restore", "monday", "--from", where, *s3), "encrypted", "--key-file")
            refused(ask(node, "restore", "sunday", "--from", where, *s3), "there is no backup sunday")
            done(ask(node, "backup", "verify", "monday", "--from", where, *s3, "--key-file", key))
            restored = done(ask(node, "restore", "monday", "--from", where, *s3, "--key-file", key)).out
            assert "restored 2 roles" in restored and "`ringlet uplink copy cloud`" in restored, restored
            refused(node.cql(COUNT))
            assert done(node.cql(f"CONSISTENCY QUORUM; {COUNT}", "--json", *app)).out.splitlines()[-1] == '{"count": 49}'
            refused(node.cql("TRUNCATE plant.readings", *app), "permission")
            assert RETENTION.removeprefix("WITH") in done(node.cql("DESCRIBE TABLE plant.readings", *admin)).out
            assert count_at(node, SAMPLES, *admin) == 50
            done(node.cql(LATE_ROW, *admin))
            until("the restored uplink sends the new row", lambda: count_at(cloud) > 0)
            until("the uplink has sent everything", lambda: "up to date" in done(ask(node, "uplink", *admin)).out)
            assert count_at(cloud) == 1
            done(ask(node, "uplink", "copy", "cloud", *admin))
            until("the restored rows are copied", lambda: count_at(cloud) == 50)
        with node:
            until("the restored roll-up counts the new row", lambda: count_at(node, SAMPLES, *admin) == 51)
            done(node.cql(PRICES, *admin))
            os.environ.update(AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY)
            done(ask(node, "dataset", "load", "plant.prices", "s3://plant/prices", "--s3-endpoint", endpoint, "--switch", *admin))
            done(ask(node, "backup", "delete", "monday", "--from", where, "--s3-endpoint", endpoint, *admin))
            assert answer(ask(node, "backup", "list", "--from", where, *s3, *admin, "--json"))["backups"] == []


@test
def disk_not_mounted():
    """a backup or a schedule warns if its directory is on the data's own disk, and only then"""
    with Folder() as folder, tempfile.TemporaryDirectory(dir="/dev/shm") as other, Node(folder / "node", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}"))
        assert ("same disk" in done(ask(node, "snapshot", "--name", "apart", "--to", other)).out) == (os.stat(other).st_dev == folder.stat().st_dev)
        assert "same disk" in done(ask(node, "snapshot", "--name", "beside", "--to", folder / "usb")).out
        assert "same disk" in done(ask(node, "backup", "schedule", "--to", folder / "stick", "--every", "1d")).out


@test
def one_node_to_directory_to_ring():
    """a backup in a directory is incremental, is checked, and restores onto a ring of three"""
    with Folder() as folder:
        usb = folder / "usb"
        with Node(folder / "node", "--telemetry=false") as node:
            done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}; CREATE TABLE plant.photos (k int PRIMARY KEY, v blob)"))
            photos = written(folder / "photos.csv", "k,v\n" + "".join(f"{k},0x{os.urandom(100_000).hex()}\n" for k in range(100)))
            done(ringlet("import", "plant.photos", photos, *node.cql_flags()))
            done(ask(node, "compact"))
            refused(ask(node, "snapshot", "--to", folder / "node/usb"), "inside the node's data directory")
            assert answer(ask(node, "snapshot", "--name", "monday", "--to", usb, "--json"))["transferred_bytes"] > 10_000_000
            assert answer(ask(node, "snapshot", "--name", "tuesday", "--to", usb, "--json"))["transferred_bytes"] == 0
            refused(ask(node, "restore", usb / "backups/monday"), f"`ringlet restore monday --from {usb}`")
            largest = max(usb.glob("nodes/*/data/*"), key=lambda path: path.stat().st_size)
            flipped(largest, 500, largest)
            refused(ask(node, "backup", "verify", "monday", "--from", usb), "1 corrupt or missing file")
            refused(ask(node, "restore", "monday", "--from", usb), "nothing was restored", "--incomplete")
            assert "MISSING: rows of plant.photos" in done(ask(node, "restore", "monday", "--from", usb, "--incomplete")).out
            done(ask(node, "snapshot", "--name", "wednesday", "--to", usb))
            done(ask(node, "snapshot", "--name", "local"))
            assert "asks for no password" in done(ask(node, "restore", "local")).out
        with Ring(3) as ring:
            assert "no roles" in done(ring.members[2].ask("restore", "monday", "--from", usb)).out
            for member in ring.members:
                assert done(ringlet("cql", member.address, "--json", "-e", f"{COUNT}; SELECT count(*) FROM plant.photos")).rows() == [{"count": 50}, {"count": 100}]


@test
def expired_rows():
    """a restore stops before it brings back rows that the table's retention would remove, and --incomplete restores the others"""
    with Folder() as folder:
        usb, two_days_ago = folder / "usb", int((time.time() - 2 * 86400) * 1e6)
        with Node(folder / "old") as node:
            done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}; {LATE_ROW} USING TIMESTAMP {two_days_ago}"))
            done(ask(node, "snapshot", "--name", "monday", "--to", usb))
        with Node(folder / "new") as node:
            done(node.cql(f"{KEYSPACE.format(1)}; {READINGS} WITH retention = {{'max_age': '1d'}}"))
            refused(ask(node, "restore", "monday", "--from", usb), "would remove up to 1 row", "--incomplete")
            assert count_at(node) == 0
            done(ask(node, "restore", "monday", "--from", usb, "--incomplete"))
            until("only the newer rows are shown", lambda: count_at(node) == 50)


@test
def no_hard_links():
    """snapshots, both kinds of backup and an uplink's backlog work where hard links fail as they do on exFAT"""
    with Folder() as folder:
        node, cloud = Node(folder / "node", "--telemetry=false"), Node(folder / "cloud", "--telemetry=false")
        with cloud:
            done(cloud.cql(f"{KEYSPACE.format(1)}; {READINGS}"))
            cloud.stop()
        with without_hard_links(node):
            done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}"))
            done(ask(node, "uplink", "add", "cloud", "--to", f"127.0.0.1:{cloud.port}", "--table", "plant.readings"))
            done(ask(node, "backup", "on"))
            done(node.cql(ROWS))
            done(ask(node, "snapshot", "--name", "base"))
            done(node.cql(LATE_ROW))
            done(ask(node, "backup", "flush"))
            done(ask(node, "snapshot", "--name", "monday", "--to", folder / "usb"))
        for kind in ("snapshots", "backups", "uplinks"):
            assert {path.stat().st_nlink for path in (node.data / kind).rglob("*.sst")} == {1}, kind
        interrupted = written(next((node.data / "uplinks").rglob("*.sst")).with_name("999.sst.copying"), "a power cut left this")
        with without_hard_links(node), cloud:
            done(ask(node, "restore", "base", "plant.readings", "--with-backups", "--as", "plant.local"))
            done(ask(node, "restore", "monday", "plant.readings", "--from", folder / "usb", "--as", "plant.remote"))
            assert [count_at(node, f"SELECT count(*) FROM plant.{table}") for table in ("local", "remote")] == [51, 51]
            until("the backlog arrives", lambda: count_at(cloud) == 51)
            assert not interrupted.exists()


@test
def schedule():
    """a schedule survives a kill, keeps its number of backups, and is a health warning while its disk is not mounted"""
    with Folder() as folder:
        usb, node = folder / "usb", Node(folder / "node", "--telemetry=false")

        def last():
            return answer(ask(node, "backup", "status", "--json"))["remote"]["schedules"][0]["last_backup"][-6:]

        with node:
            done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}"))
            done(ask(node, "backup", "schedule", "--to", usb, "--every", "1s", "--keep", "2"))
            until("a backup is taken", last)
        with node:
            until("the third backup is taken", lambda: last() >= "000003")
            usb.rename(folder / "away")
            until("health warns", lambda: "backups_failing" in health_codes(node))
            assert not usb.exists() and "FAILING" in done(ask(node, "backup")).out
            (folder / "away").rename(usb)
            until("the warning ends", lambda: "backups_failing" not in health_codes(node))
            done(ask(node, "backup", "schedule", "--to", usb, "--every", "1d", "--keep", "2"))
            until("no job runs", lambda: answer(ask(node, "backup", "status", "--json"))["remote"]["running"] is None)
            assert len(answer(ask(node, "backup", "list", "--from", usb, "--json"))["backups"]) == 2
            done(ask(node, "backup", "unschedule", "--to", usb))
            node.stop()


@test
def schedule_at_night():
    """a schedule takes a time of day in a zone, and a setup file states both only if they are set"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        add = ("backup", "schedule", "add", "--to", folder / "usb")
        assert "at 02:00 Europe/Berlin" in done(ask(node, *add, "--at", "02:00", "--time-zone", "Europe/Berlin")).out
        assert 'at = "02:00"' in done(ask(node, "setup", "export")).out
        refused(ask(node, *add, "--at", "02:00", "--every", "6h"), "whole days")
        refused(ask(node, *add, "--at", "02:00", "--time-zone", "Berlin"), "is unknown")
        done(ask(node, *add, "--every", "1d"))
        exported = done(ask(node, "setup", "export")).out
        assert "\nat = " not in exported and "time_zone" not in exported, exported


@test
def s3_with_another_clock():
    """an S3 request is signed again with the server's time when the clocks differ, and a listing is read to its last page"""
    def respond(request):
        later = time.time() + 10 * 365 * 86400
        request.date_time_string = lambda *_: email.utils.formatdate(later, usegmt=True)
        if not request.headers["x-amz-date"].startswith(str(time.gmtime(later).tm_year)):
            return request.reply(403, b"<Error><Code>RequestTimeTooSkewed</Code></Error>")
        page = ("<Contents><Key>backups/monday</Key><Size>1</Size></Contents><Contents><Key>backups/../x</Key><Size>1</Size></Contents>"
                if "continuation-token=2" in request.path else "<IsTruncated>true</IsTruncated><NextContinuationToken>2</NextContinuationToken>")
        return request.reply(200, f"<ListBucketResult>{page}</ListBucketResult>".encode())

    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node, web_server(respond) as url:
        credentials = written(folder / "credentials", "aws_access_key_id = a\naws_secret_access_key = b")
        [listed] = answer(ask(node, "backup", "list", "--from", "s3://b", "--s3-endpoint", url, "--credentials-file", credentials, "--json"))["backups"]
        assert listed["name"] == "monday" and "not a record of a Ringlet backup" in listed["problem"], listed


def by_host_name(url):
    """The bucket 127 makes the host name an address on loopback, which needs no DNS."""
    return ["s3://127/site", "--s3-endpoint", url.replace("127", "{bucket}", 1)]


@test
def s3_that_fails_once():
    """a backup, its listing, restore and deletion succeed although the first request for each object fails or breaks off"""
    bucket, seen = Bucket(), set()

    def fail_once(request, key):
        what = (request.command, request.path)
        if what in seen:
            return False
        seen.add(what)
        if request.command == "GET" and key in bucket.objects:
            request.reply(200, bucket.objects[key][:10], Content_Length=len(bucket.objects[key]))
        else:
            request.reply(503, b"<Error><Code>SlowDown</Code></Error>")
        return True

    bucket.trouble = fail_once
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node, web_server(bucket) as url:
        where, key = by_host_name(url), ["--key-file", written(folder / "key", "0123456789abcdef" * 2)]
        done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}"))
        done(ask(node, "snapshot", "--name", "monday", "--to", *where, *key))
        assert "site/backups/monday" in bucket.objects, list(bucket.objects)
        done(node.cql("DROP TABLE plant.readings"))
        for command in (["backup", "list"], ["restore", "monday", *key], ["backup", "delete", "monday"]):
            seen.clear()
            assert "monday" in done(ask(node, *command, "--from", *where, "--json")).out
        assert count_at(node) == 50 and bucket.objects == {}, list(bucket.objects)
        bucket.trouble = lambda request, key: request.reply(503) or True
        refused(ask(node, "backup", "list", "--from", *where), "503")


@test
def failed_backup():
    """the files of a failed backup are listed, and deleting it frees them"""
    bucket = Bucket()
    bucket.trouble = lambda request, key: "/data/" in key and request.command == "GET" and (request.reply(403) or True)
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node, web_server(bucket) as url:
        where = by_host_name(url)
        done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}"))
        refused(ask(node, "snapshot", "--name", "monday", "--to", *where), "403")
        assert any("/data/" in key for key in bucket.objects)
        assert "the backup monday did not finish" in done(ask(node, "backup", "list", "--from", *where)).out
        done(ask(node, "backup", "delete", "monday", "--from", *where))
        assert bucket.objects == {}, list(bucket.objects)
        refused(ask(node, "backup", "delete", "monday", "--from", *where), "there is no backup monday")


@test
def until_a_time():
    """--until undoes a DELETE with incremental backups and with a backup, and needs --as or --replace and an earlier backup"""
    def now():
        return datetime.datetime.now(datetime.UTC).isoformat()

    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        usb, start = folder / "usb", now()
        done(ask(node, "backup", "on"))
        done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}"))
        done(ask(node, "snapshot", "--name", "base"))
        done(node.cql(LATE_ROW))
        before_mistake = now()
        done(node.cql(f"DELETE FROM plant.readings USING TIMESTAMP {int(time.time() + 300) * 10**6} WHERE sensor = 'boiler-1'"))
        done(ask(node, "snapshot", "--name", "monday", "--to", usb))
        assert count_at(node) == 49
        for wrong in (["--until", before_mistake], ["--until", "noon", "--replace"]):
            assert ask(node, "restore", "base", *wrong).code == 2
        done(ask(node, "restore", "base", "plant.readings", "--with-backups", "--until", before_mistake, "--as", "plant.copy"))
        assert count_at(node, "SELECT count(*) FROM plant.copy") == 51
        refused(ask(node, "restore", "monday", "--from", usb, "--replace", "--until", start), "the backup monday was taken at")
        assert "ignored the writes and deletions" in done(ask(node, "restore", "monday", "--from", usb, "--replace", "--until", now())).out
        assert count_at(node) == 51


@test
def data_set_over_http():
    """a data set loads through a query, credentials, a redirect, chunks and broken connections, and no secret reaches another host or the log"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        monday, seen = build(folder, "monday", 1), []

        def mirror(request):
            seen.append((request.headers["Authorization"], request.headers["Range"]))
            content = (monday / request.path[1:]).read_bytes()
            if request.path.endswith(".json"):
                return request.reply(200, b"%x\r\n%s\r\n0\r\n\r\n" % (len(content), content), Transfer_Encoding="chunked")
            if not request.headers["Range"]:
                return request.reply(200, content[:1000], Content_Length=len(content))
            return request.reply(206, content[1000:], Content_Range=f"bytes 1000-{len(content) - 1}/{len(content)}")

        def origin(request):
            path, _, query = request.path.partition("?")
            if path.startswith("/loop"):
                return request.reply(302, Location="/loop")
            if (query, request.headers["Authorization"]) != ("sig=hush", "Bearer quiet"):
                return request.reply(403)
            return request.reply(307, Location=mirror_url + path.removeprefix("/monday"))

        done(node.cql(f"{KEYSPACE.format(1)}; {PRICES}"))
        with web_server(mirror) as mirror_url, web_server(origin) as url:
            load = ["dataset", "load", "plant.prices", f"{url}/monday?sig=hush", "--switch"]
            refused(ask(node, *load), "403", "--credentials-file")
            refused(ask(node, "dataset", "load", "plant.prices", f"{url}/loop"), "redirected more than 5 times")
            for _ in range(2):  # an unchanged set is no error
                done(ask(node, *load, "--credentials-file", written(folder / "token", "token = quiet")))
        refused(ask(node, *load), "Connection refused")
        assert price_at(node) == [1] and {login for login, _ in seen} == {None} and (None, "bytes=1000-") in seen, seen
        shown = done(ask(node, "dataset", "status", "--json")).out + (folder / "node/system.log").read_text()
        assert "hush" not in shown and "quiet" not in shown


@test
def data_set_over_https():
    """a server's certificate is checked against --store-ca or SSL_CERT_FILE, and a failure says why"""
    with Folder() as folder:
        monday, ca, key = build(folder, "monday", 1), folder / "ca.pem", folder / "key.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key, "-out", ca,
                        "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1"], check=True, capture_output=True)

        def respond(request):
            content = (monday / request.path[1:]).read_bytes()
            request.reply(200, content, Content_Length=len(content))

        with web_server(respond, written(folder / "both.pem", key.read_text() + ca.read_text())) as url:
            node, load = Node(folder / "node", "--telemetry=false"), ["dataset", "load", "plant.prices", url]
            with node:
                done(node.cql(f"{KEYSPACE.format(1)}; {PRICES}"))
                refused(ask(node, *load), "--store-ca")
                done(ask(node, *load, "--store-ca", ca))
            os.environ["SSL_CERT_FILE"] = str(ca)
            with node:
                del os.environ["SSL_CERT_FILE"]
                done(ask(node, *load, "--switch"))


@test
def data_set_follows():
    """a table follows a location across a restart, reports a failed check, and does not return to a set that was rolled back"""
    with Folder() as folder:
        node, latest = Node(folder / "node", "--telemetry=false"), folder / "latest"

        def problem():
            return answer(ask(node, "dataset", "status", "--json"))["follows"][0]["problem"]

        done(ringlet("dataset", "publish", build(folder, "monday", 1), latest))
        with node:
            done(node.cql(f"{KEYSPACE.format(1)}; {PRICES}"))
            done(ask(node, "dataset", "follow", "plant.prices", latest, "--every", "1s"))
            until("the first set is in use", lambda: price_at(node) == [1])
        done(ringlet("dataset", "publish", build(folder, "tuesday", 2), latest))
        with node:
            until("the second set is in use", lambda: price_at(node) == [2])
            done(ask(node, "dataset", "rollback", "plant.prices"))
            latest.rename(folder / "away")
            until("the check fails", problem)
            (folder / "away").rename(latest)
            until("the check works again", lambda: not problem())
            assert price_at(node) == [1]
            done(ask(node, "dataset", "unfollow", "plant.prices"))
            refused(ask(node, "dataset", "unfollow", "plant.prices"), "follows no location")


@contextlib.contextmanager
def waiting_list(node, folder):
    """Runs `backup list` against a bare socket, and yields the store's end of the connection and the command's future."""
    credentials = written(folder / "s3.ini", "[default]\naws_access_key_id=a\naws_secret_access_key=sesame1\naws_session_token=sesame2\n")
    with socket.create_server(("127.0.0.1", 0)) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        server.settimeout(60)
        command = pool.submit(ask, node, "backup", "list", "--from", "s3://bucket/a", "--credentials-file", credentials,
                              "--s3-endpoint", f"http://127.0.0.1:{server.getsockname()[1]}")
        with server.accept()[0] as connection:
            connection.recv(65536)
            yield connection, command


@test
def slow_store():
    """A store that hangs delays no other work and can be cancelled, one that drips is given up, and its errors show no secret"""
    with Folder() as folder, Node(folder / "data") as node:
        done(node.cql(f"{KEYSPACE.format(1)}; {READINGS}; {ROWS}"))
        done(ask(node, "flush"))
        with waiting_list(node, folder) as (connection, command):
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
            for words in (["compact", "plant.readings"], ["backup", "now", "--to", folder / "local"]):
                connection.sendall(b" " * 1024)
                done(ask(node, *words))
            done(ask(node, "backup", "cancel"))
            refused(command.result(), "cancelled")
        with waiting_list(node, folder) as (connection, command), contextlib.suppress(ConnectionError):
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
            while concurrent.futures.wait([command], timeout=1).not_done:
                connection.sendall(b" ")
        refused(command.result(), "has sent only")
        with waiting_list(node, folder) as (connection, command):
            body = b"<Error><Code>InvalidToken</Code><Message>No such token: sesame2</Message></Error>"
            connection.sendall(b"HTTP/1.1 400 Bad\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            refused(command.result(), "InvalidToken: No such token: ***")
        assert "sesame" not in done(ask(node, "log")).out


run_all()
