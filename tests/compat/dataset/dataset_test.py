"""Data sets end to end: built from files, fetched from a folder and a web server, exchanged while ordinary clients read."""

import functools
import http.server
import json
import pathlib
import socket
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from cassandra import InvalidRequest  # noqa: E402
from cassandra.cluster import Cluster  # noqa: E402
from suite import Folder, Node, done, flipped, refused, ringlet, run_all, test  # noqa: E402

KEYS = 3000
TABLE = "CREATE TABLE shop.prices (item text PRIMARY KEY, price int, owner text)"
KEYSPACE = "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"


def build(folder, name, price, *flags):
    """A data set in which every price is the same."""
    (folder / "shop.cql").write_text(TABLE)
    rows = folder / f"{name}.csv"
    rows.write_text("item,price,owner\n" + "".join(f"item{i},{price},\n" for i in range(KEYS)))
    return json.loads(done(ringlet("dataset", "build", "shop.prices", "--schema", folder / "shop.cql", "--from", rows, "--out",
                                   folder / name, "--json", *flags)).out)


class Web(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def admin_of(node):
    return ["--http-port", node.http_port]


class Readers:
    """Clients that read by key and in pages all the time. Each answer must be of one data set."""

    def __init__(self, session):
        self.session, self.stopping, self.reads, self.wrong, self.seen = session, False, 0, [], set()
        self.one = session.prepare("SELECT price FROM shop.prices WHERE item = ?")
        self.all = session.prepare("SELECT price FROM shop.prices")
        self.all.fetch_size = 500
        self.threads = [threading.Thread(target=self.guarded, args=(work,)) for work in (self.read_one, self.read_one, self.read_all)]

    def guarded(self, work):
        while not self.stopping:
            try:
                work()
            except Exception as error:  # no read may fail
                self.wrong.append(repr(error))
                return

    def read_one(self):
        row = self.session.execute(self.one, (f"item{self.reads % KEYS}",)).one()
        self.reads += 1
        self.seen.add(row.price)

    def read_all(self):
        prices = [row.price for row in self.session.execute(self.all)]
        if len(prices) != KEYS or len(set(prices)) != 1:
            self.wrong.append(f"{len(prices)} rows with prices {set(prices)}")

    def must_see(self, price):
        until(f"a reader sees the price {price}", lambda: self.wrong or price in self.seen)
        assert not self.wrong, self.wrong[:3]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        for thread in self.threads:
            thread.join()


@test
def switches_under_readers():
    """clients with prepared statements read on through switches and rollbacks, and each answer is of one data set"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false", "--shards", "2") as node:
        for name, price in (("monday", 1), ("tuesday", 2), ("wednesday", 3)):
            assert build(folder, name, price)["rows"] == KEYS
        done(node.cql(f"{KEYSPACE}; {TABLE}; INSERT INTO shop.prices (item, price) VALUES ('old', 0)"))
        done(ringlet("dataset", "load", "shop.prices", folder / "monday", "--switch", *admin_of(node)))
        with Cluster(["127.0.0.1"], port=node.port) as cluster:
            session = cluster.connect()
            with Readers(session) as readers:
                for name, price in (("tuesday", 2), ("wednesday", 3)):
                    readers.must_see(price - 1)
                    done(ringlet("dataset", "load", "shop.prices", folder / name, "--switch", *admin_of(node)))
                assert session.execute(readers.one, ("item7",)).one().price == 3
                done(ringlet("dataset", "rollback", "shop.prices", *admin_of(node)))
                assert session.execute(readers.one, ("item7",)).one().price == 2
            assert not readers.wrong, readers.wrong[:3]
            assert readers.seen <= {1, 2, 3}, readers.seen
            for statement in ("INSERT INTO shop.prices (item, price) VALUES ('x', 1)", "DELETE FROM shop.prices WHERE item = 'x'",
                              "TRUNCATE shop.prices"):
                try:
                    session.execute(statement)
                    raise AssertionError(f"taken: {statement}")
                except InvalidRequest as refusal:
                    assert "read-only" in str(refusal), refusal
            assert [t for t in cluster.metadata.keyspaces["shop"].tables] == ["prices"]
        assert "@" not in done(node.cql("DESCRIBE KEYSPACE shop")).out


@test
def killed_while_loading():
    """a node that is killed while it loads still knows the set, which can be loaded anew, and an ordinary table comes back by a rollback"""
    with Folder() as folder:
        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Web, directory=folder / "web")) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            source = f"http://127.0.0.1:{server.server_port}/monday"
            sha256 = build(folder, "monday", 1)["sha256"]
            done(ringlet("dataset", "publish", folder / "monday", folder / "web" / "monday"))
            node = Node(folder / "node", "--telemetry=false")
            with node:
                admin = admin_of(node)
                done(node.cql(f"{KEYSPACE}; {TABLE}; INSERT INTO shop.prices (item, price) VALUES ('old', 0)"))
                refused(ringlet("dataset", "load", "shop.prices", source, "--sha256", "00" * 32, *admin), "a different data set")
                refused(ringlet("dataset", "load", "shop.none", source, *admin), "shop.none")
                refused(ringlet("dataset", "load", "shop.prices", source + "/nowhere", *admin), "nowhere")
                loading = threading.Thread(target=ringlet, args=("dataset", "load", "shop.prices", source, "--rate", "10K",
                                                                 "--sha256", sha256, *admin))
                loading.start()
                until("it loads", lambda: "loading" in done(ringlet("dataset", "status", *admin)).out)
                refused(ringlet("dataset", "switch", "shop.prices", *admin), "still loading")
                job = json.loads(done(ringlet("job", "--json", *admin)).out)["jobs"][0]
                assert job["kind"] == "load" and "into shop.prices" in done(ringlet("job", *admin)).out
                refused(ringlet("restore", "monday", *admin), f"`ringlet job cancel {job['id']}`")
                refused(ringlet("job", "cancel", "nothing", *admin), "no job nothing is running")
                node.kill()
                loading.join()
            with node:
                name = json.loads(done(ringlet("dataset", "status", "--json", *admin)).out)["sets"][1]["name"]
                done(ringlet("dataset", "remove", "shop.prices", name, *admin))
                with ThreadPoolExecutor() as pool:
                    again = pool.submit(ringlet, "dataset", "load", "shop.prices", source, "--rate", "10K", *admin)
                    until("it loads again", lambda: name in done(ringlet("job", *admin)).out)
                    assert "cancelled the load" in done(ringlet("job", "cancel", name, *admin)).out
                assert again.result().code == 1
                done(ringlet("dataset", "load", "shop.prices", source, "--switch", *admin))
                assert "item7" in done(node.cql("SELECT * FROM shop.prices WHERE item = 'item7'")).out
                done(ringlet("dataset", "rollback", "shop.prices", *admin))
                assert "old" in done(node.cql("SELECT * FROM shop.prices")).out
                done(node.cql("INSERT INTO shop.prices (item, price) VALUES ('new', 1)"))
            server.shutdown()


@test
def replaced_table_is_kept():
    """the ordinary table that a data set has replaced is in a snapshot when the next switch takes it away"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE}; {TABLE}; INSERT INTO shop.prices (item, price) VALUES ('old', 0)"))
        for name, price in (("monday", 1), ("tuesday", 2)):
            build(folder, name, price)
            done(ringlet("dataset", "load", "shop.prices", folder / name, "--switch", *admin_of(node)))
        done(node.cql("DROP TABLE shop.prices"))
        [snapshot] = (folder / "node/snapshots").iterdir()
        done(ringlet("restore", snapshot.name, *admin_of(node)))
        assert "old" in done(node.cql("SELECT * FROM shop.prices")).out


@test
def restore_beside_data_set():
    """a full restore passes over a table that holds a data set and says so; on a new node the set's rows come back"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node, Node(folder / "new", "--telemetry=false") as new:
        done(node.cql(f"{KEYSPACE}; {TABLE}; CREATE TABLE shop.sales (id text PRIMARY KEY); INSERT INTO shop.sales (id) VALUES ('sold')"))
        build(folder, "monday", 1)
        done(ringlet("dataset", "load", "shop.prices", folder / "monday", "--switch", *admin_of(node)))
        for to, source in (([], []), (["--to", folder / "usb"], ["--from", folder / "usb"])):
            done(ringlet("snapshot", "--name", "all", *to, *admin_of(node)))
            done(node.cql("DROP TABLE shop.sales"))
            assert "shop.prices holds a read-only data set" in done(ringlet("restore", "all", *source, *admin_of(node))).out
            assert "sold" in done(node.cql("SELECT * FROM shop.sales")).out
        done(ringlet("restore", "all", "--from", folder / "usb", *admin_of(new)))
        assert done(new.cql("SELECT count(*) FROM shop.prices", "--json")).rows() == [{"count": KEYS}]
        done(ringlet("dataset", "load", "shop.prices", folder / "monday", "--switch", *admin_of(new)))


@test
def damaged_copy():
    """a damaged data set is neither published nor loaded, and a good copy of it is taken meanwhile"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE}; {TABLE}"))
        build(folder, "monday", 1)
        done(ringlet("dataset", "publish", folder / "monday", folder / "good"))
        with open(next((folder / "monday").glob("*.sst")), "r+b") as file:
            file.write(b"damage")
        refused(ringlet("dataset", "publish", folder / "monday", folder / "bad"), "does not match the manifest")
        refused(ringlet("dataset", "load", "shop.prices", folder / "monday", *admin_of(node)), "does not match the size or hash in the manifest")
        done(ringlet("dataset", "load", "shop.prices", folder / "good", "--switch", *admin_of(node)))


@test
def scrub_fetches_again():
    """scrub fetches a data set's damaged files again, and says what to do where the source has them no more"""
    with Folder() as folder:
        node = Node(folder / "node", "--telemetry=false", "--shards", "2")
        count, admin = "SELECT count(*) FROM shop.prices", admin_of(node)
        with node:
            done(node.cql(f"{KEYSPACE}; {TABLE}"))
            build(folder, "monday", 1)
            done(ringlet("dataset", "load", "shop.prices", folder / "monday", "--switch", *admin))
            node.stop()
        for at in (100, -10):  # rows; the footer, without which a file cannot be opened
            [file] = (folder / "node/sstables").glob("*/*.sst")
            flipped(file, at, file)
            with node:
                refused(node.cql(count))
                (folder / "monday").rename(folder / "away")
                refused(ringlet("scrub", "shop.prices", *admin), "corrupt", "publish")
                (folder / "away").rename(folder / "monday")
                said = done(ringlet("scrub", "shop.prices", *admin)).err
                assert "downloaded again" in said and "corrupt. The lines above" in said.splitlines()[-1], said
                assert done(node.cql(count, "--json")).rows() == [{"count": KEYS}]
                done(ringlet("verify", *admin))
                node.stop()


@test
def columns_change_in_all_sets():
    """after ALTER TABLE the set that is kept can still be gone back to, and the one that waits be switched to"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        done(node.cql(f"{KEYSPACE}; {TABLE}"))
        for name, price, flags in (("monday", 1, ["--switch"]), ("tuesday", 2, ["--switch"]), ("wednesday", 3, [])):
            build(folder, name, price)
            done(ringlet("dataset", "load", "shop.prices", folder / name, *flags, *admin_of(node)))
        done(node.cql("ALTER TABLE shop.prices ADD note text; ALTER TABLE shop.prices DROP owner; ALTER TABLE shop.prices RENAME item TO name"))
        for action, price in (("rollback", 1), ("switch", 3)):
            done(ringlet("dataset", action, "shop.prices", *admin_of(node)))
            rows = done(node.cql("SELECT * FROM shop.prices WHERE name = 'item7'", "--json")).rows()
            assert rows == [{"name": "item7", "note": None, "price": price}], rows


@test
def silent_server():
    """a server that takes the connection and says nothing, not even to the greeting of TLS, is given up"""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node, socket.create_server(("127.0.0.1", 0)) as server:
        done(node.cql(f"{KEYSPACE}; {TABLE}"))
        refused(ringlet("dataset", "load", "shop.prices", f"https://127.0.0.1:{server.getsockname()[1]}/monday", *admin_of(node)), "does not respond")


run_all()
