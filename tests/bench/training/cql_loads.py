"""Training loads through the Python driver: a shop's tables on one node, over TLS and in a ring. A failed request ends the training."""

import datetime
import random
import ssl
import uuid
from collections.abc import Iterable, Sequence

from cassandra import ConsistencyLevel
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster, Session
from cassandra.concurrent import execute_concurrent, execute_concurrent_with_args
from cassandra.query import BatchStatement, BatchType
from members import Ring, all_up, replicated, until
from suite import Folder, Node, done, ringlet

TABLES = (
    "sessions (id text PRIMARY KEY, state text)",
    "users (id uuid PRIMARY KEY, name text, age int, photo blob, labels set<text>, settings map<text, text>)",
    "events (account int, day date, at timestamp, kind text, amount double, PRIMARY KEY ((account, day), at))",
    "visits (page text PRIMARY KEY, seen counter)",
    "locks (name text PRIMARY KEY, owner bigint)",
)
DAY = datetime.date(2026, 3, 1)
MIDNIGHT_MS = 1_772_323_200_000
ACCOUNTS = 200


class Shop:
    def __init__(self, session: Session, replicas: int, size: int) -> None:
        self.session, self.size, self.rng = session, size, random.Random(1)
        self.tokens = [self.rng.randbytes(self.rng.randint(4, 16)).hex() for _ in range(4 * size)]
        self.users = [uuid.UUID(int=self.rng.getrandbits(128)) for _ in range(size)]
        session.execute(replicated("shop", replicas))
        for table in TABLES:
            session.execute(f"CREATE TABLE shop.{table}")
        session.execute("USE shop")

    def each(self, text: str, rows: Iterable[Sequence[object]]) -> None:
        execute_concurrent_with_args(self.session, self.session.prepare(text), rows, concurrency=self.rng.choice((8, 40, 150)))

    def write(self) -> None:
        rng = self.rng
        self.each("INSERT INTO sessions (id, state) VALUES (?, ?)", ((token, token * rng.randint(1, 12)) for token in self.tokens))
        self.each("INSERT INTO users (id, name, age, photo, labels) VALUES (?, ?, ?, ?, ?)",
                  ((user, str(user)[:12], rng.randrange(90), rng.randbytes(rng.randrange(900)), {"new", "eu"}) for user in self.users))
        self.each("UPDATE users USING TTL 86400 SET settings['theme'] = ? WHERE id = ?", (("dark", user) for user in self.users[::4]))
        self.each("DELETE FROM sessions WHERE id = ?", ((token,) for token in self.tokens[::20]))
        self.each("UPDATE visits SET seen = seen + 1 WHERE page = ?", ((token[:2],) for token in self.tokens[::10]))
        insert = self.session.prepare("INSERT INTO events (account, day, at, kind, amount) VALUES (?, ?, ?, ?, ?)")
        batches = [BatchStatement(BatchType.LOGGED if number % 4 == 0 else BatchType.UNLOGGED) for number in range(self.size // 8)]
        for number, batch in enumerate(batches):
            for step in range(8):
                batch.add(insert, (number % ACCOUNTS, DAY, MIDNIGHT_MS + 1000 * number + step, "sale", rng.randrange(9999) / 100))
        execute_concurrent(self.session, ((batch, ()) for batch in batches), concurrency=20)

    def read(self) -> None:
        rng = self.rng
        self.each("SELECT state FROM sessions WHERE id = ?", ((token,) for token in rng.choices(self.tokens, k=4 * self.size)))
        self.each("SELECT * FROM users WHERE id = ?", ((user,) for user in rng.choices(self.users, k=self.size // 2)))
        self.each("SELECT at, amount FROM events WHERE account = ? AND day = ? AND at > ? ORDER BY at DESC LIMIT 10",
                  ((rng.randrange(ACCOUNTS), DAY, MIDNIGHT_MS) for _ in range(self.size // 4)))
        texts = ((f"SELECT name, age FROM users WHERE id = {user}", ()) for user in self.users[::8])
        execute_concurrent(self.session, texts, concurrency=10)

    def lock(self, count: int) -> None:
        names = [self.rng.randbytes(6).hex() for _ in range(count)]
        self.each("INSERT INTO locks (name, owner) VALUES (?, 1) IF NOT EXISTS", ((name,) for name in names))
        self.each("UPDATE locks SET owner = ? WHERE name = ? IF owner = 1", ((2, name) for name in self.rng.choices(names, k=count // 2)))

    def scan(self) -> None:
        for text in ("SELECT * FROM sessions", "SELECT * FROM events", "SELECT id FROM users WHERE age = 30 ALLOW FILTERING"):
            self.session.execute(text).all()


def requests() -> None:
    """Rows in memory, with each protocol version that drivers use."""
    for version in (4, 5):
        with Ring(1) as ring:
            shop = Shop(ring.connect(level=ConsistencyLevel.LOCAL_ONE, protocol_version=version, compression=False), 1, 2500)
            shop.write()
            shop.read()
            shop.read()
            shop.lock(500)


def storage() -> None:
    """Rows in several sstables, with an index, compaction and a replay of the commit log."""
    with Ring(1) as ring:
        [node] = ring.members
        shop = Shop(ring.connect(level=ConsistencyLevel.ONE), 1, 2000)
        shop.session.execute("CREATE INDEX ON users (age)")
        for _ in range(2):
            shop.write()
            done(node.ask("flush"))
            shop.read()
        done(node.ask("compact", "shop"))
        shop.scan()
        shop.each("SELECT name FROM users WHERE age = ?", ((age,) for age in range(90)))
        node.kill()
        node.start()


def transfers() -> None:
    """Tables leave and return as CSV, a data set, a backup, Parquet and Cassandra's sstables."""
    with Ring(1) as ring:
        [node], path = ring.members, ring.path
        Shop(ring.connect(level=ConsistencyLevel.ONE), 1, 4000).write()
        for table in ("sessions", "events"):
            done(node.ask("export", f"shop.{table}", path / f"{table}.csv"))
            done(node.ask("import", f"shop.{table}", path / f"{table}.csv"))
        (path / "backup").mkdir()
        done(node.ask("backup", "now", "--name", "all", "--to", path / "backup"))
        done(node.ask("restore", "all", "--from", path / "backup"))
        done(node.ask("snapshot", "add", "--name", "all"))
        done(ringlet("lake", "export", node.data / "snapshots/all", "--out", path / "lake"))
        done(ringlet("sstable", "export", node.data / "snapshots/all", "--out", path / "files"))
        for table in ("users", "events"):
            [folder] = {file.parent for file in (path / "files").rglob("*Data.db") if table in str(file)}
            done(node.ask("sstable", "import", folder, "--table", f"shop.{table}"))
        table = f"CREATE TABLE shop.{TABLES[0]}".replace("sessions", "prices")
        (path / "prices.cql").write_text(table)
        done(node.ask("cql", "-e", table))
        done(ringlet("dataset", "build", "shop.prices", "--schema", path / "prices.cql", "--from", path / "sessions.csv", "--out", path / "set"))
        done(node.ask("dataset", "load", "shop.prices", path / "set", "--switch"))


def plain_tables() -> None:
    """A large import of CSV, and scans with filters and aggregates of a memtable, of several files and of one."""
    rng = random.Random(1)
    queries = ("SELECT count(*), avg(kilograms), max(stops) FROM depot.parcels",
               "SELECT number, street FROM depot.parcels WHERE kilograms < 0.2 ALLOW FILTERING",
               "SELECT sum(stops) FROM depot.parcels WHERE zone = 'z7' AND stops > 3 ALLOW FILTERING",
               "SELECT max(minutes) FROM depot.legs WHERE minutes < 40 ALLOW FILTERING")
    with Ring(1) as ring:
        [node], file = ring.members, ring.path / "rows.csv"
        session = ring.connect(level=ConsistencyLevel.ONE)
        session.execute(replicated("depot", 1))
        session.execute("CREATE TABLE depot.parcels (number bigint PRIMARY KEY, zone text, street text, stops int, kilograms double, sent timestamp)")
        session.execute("CREATE TABLE depot.legs (parcel bigint, leg int, minutes int, PRIMARY KEY (parcel, leg))")
        for first in range(0, 150_000, 50_000):
            file.write_text("number,zone,street,stops,kilograms,sent\n" + "".join(
                f"{number},z{rng.randrange(40)},{rng.randbytes(rng.randint(3, 14)).hex()} Road,{rng.randrange(9)},{rng.uniform(0, 30):.3f},"
                f"{DAY}T{rng.randrange(24):02}:{rng.randrange(60):02}:00Z\n" for number in range(first, first + 50_000)))
            done(node.ask("import", "depot.parcels", file))
            file.write_text("parcel,leg,minutes\n" + "".join(f"{row // 4},{row % 4},{rng.randrange(600)}\n" for row in range(first, first + 10_000)))
            done(node.ask("import", "depot.legs", file))
            for text in queries * 3:
                session.execute(text).all()
            done(node.ask("flush"))
        done(node.ask("compact", "depot"))
        for text in queries * 8:
            session.execute(text).all()


def vectors() -> None:
    """Exact searches by each measure, in a memtable and in a file."""
    rng = random.Random(1)

    def vector(dimension: int) -> str:
        return f"[{', '.join(f'{rng.gauss(0, 0.1):.4f}' for _ in range(dimension))}]"

    with Ring(1) as ring:
        [node], file = ring.members, ring.path / "rows.csv"
        session = ring.connect(level=ConsistencyLevel.ONE)
        session.execute(replicated("photos", 1))
        for measure, dimension in (("cosine", 96), ("euclidean", 40), ("dot_product", 256)):
            table = f"photos.by_{measure}"
            session.execute(f"CREATE TABLE {table} (name text PRIMARY KEY, features vector<float, {dimension}>)")
            session.execute(f"CREATE INDEX ON {table} (features) USING 'sai' WITH OPTIONS = {{'similarity_function': '{measure}'}}")
            file.write_text("name,features\n" + "".join(f'photo{row},"{vector(dimension)}"\n' for row in range(300_000 // dimension)))
            done(node.ask("import", table, file))
            for searches in (50, 400):
                for _ in range(searches):
                    session.execute(f"SELECT name FROM {table} ORDER BY features ANN OF {vector(dimension)} LIMIT 5").all()
                done(node.ask("flush"))


def tls() -> None:
    """A login, TLS and LZ4 on a node with two shards."""
    with Folder() as folder:
        (folder / "password").write_text("only for training")
        (folder / "password").chmod(0o600)
        with Node(folder / "data", "--shards", 2, "--admin-password-file", folder / "password") as node:
            context = ssl.create_default_context(cafile=folder / "data/certs/ca.pem")
            with Cluster(["127.0.0.1"], node.port, ssl_context=context, compression="lz4",
                         auth_provider=PlainTextAuthProvider("admin", "only for training")) as cluster:
                shop = Shop(cluster.connect(), 1, 3000)
                shop.write()
                shop.read()


def replicas() -> None:
    with Ring() as ring:
        shop = Shop(ring.connect(), 3, 2500)
        shop.write()
        shop.read()
        shop.read()
        shop.lock(2000)


def repair() -> None:
    """A replica misses writes and gets them from hints and a repair. Then a fourth node joins."""
    with Ring() as ring:
        first, second, last = ring.members
        shop = Shop(ring.connect(first, second, only=True), 3, 2000)
        last.process.terminate()
        last.process.wait()
        shop.write()
        ring.heal()
        done(first.ask("repair", "shop"))
        shop.scan()
        ring.join(ring.member(), first)
        until("the fourth node has joined", lambda: all_up(*ring.members), 300)
        done(second.ask("repair", "shop"))


LOADS = (requests, storage, transfers, plain_tables, vectors, tls, replicas, repair)
