"""Logins and permissions over the wire: the Python driver with its PlainTextAuthProvider, and the ringlet command."""

import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from answers import until
from cassandra import AuthenticationFailed, InvalidRequest, Unauthorized
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster, NoHostAvailable
from cassandra.query import dict_factory
from suite import Folder, Node, done, refused, ringlet, run_all, test


def password_file(folder, password, name="password"):
    path = folder / name
    path.write_text(password + "\n")
    path.chmod(0o600)
    return path


def log_in(node, user=None, password=None):
    provider = PlainTextAuthProvider(user, password) if user else None
    cluster = Cluster(["127.0.0.1"], port=node.port, auth_provider=provider, connect_timeout=30)
    return cluster.connect()


def why_refused(node, user=None, password=None):
    try:
        log_in(node, user, password)
    except NoHostAvailable as error:
        return str(error)
    raise AssertionError(f"{user} was let in")


def error_of(kind, session, *statement):
    try:
        session.execute(*statement)
    except kind as error:
        return str(error)
    raise AssertionError(f"{statement[0]} was carried out")


class Guarded(Node):
    """A node whose role admin has the password `secret`."""

    def __init__(self, folder, *flags):
        super().__init__(folder / "data", "--admin-password-file", password_file(folder, "secret"), *flags)


@test
def passwords():
    """the right password is let in; a wrong one, an unknown name and none are not, and the first two sound alike"""
    with Folder() as folder, Guarded(folder) as node:
        log_in(node, "admin", "secret").execute("SELECT * FROM system.local")
        assert "authentication" in why_refused(node), "a client without a password"
        wrong, unknown = why_refused(node, "admin", "Secret"), why_refused(node, "nobody", "secret")
        assert "Provided username admin and/or password are incorrect" in wrong, wrong
        assert wrong.replace("admin", "nobody") == unknown, unknown


@test
def reader():
    """a role that may read does, and nothing else; what is taken away is gone with the next execution"""
    with Folder() as folder, Guarded(folder, "--shards", 2) as node:
        admin = log_in(node, "admin", "secret")
        for statement in ["CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                          "CREATE TABLE k.t (a int PRIMARY KEY, b int)", "INSERT INTO k.t (a, b) VALUES (1, 2)",
                          "CREATE ROLE \"Réader \" WITH LOGIN = true AND PASSWORD = 'pass ''word'", "GRANT SELECT ON k.t TO \"Réader \""]:
            admin.execute(statement)
        reader = log_in(node, "Réader ", "pass 'word")
        select, insert = reader.prepare("SELECT b FROM k.t WHERE a = ?"), reader.prepare("INSERT INTO k.t (a, b) VALUES (?, 1)")
        for _ in range(3):  # the first execution takes another way than the next
            assert reader.execute(select, [1]).one().b == 2
            assert "no MODIFY permission" in error_of(Unauthorized, reader, insert, [1])
            admin.execute(insert, [2])
        admin.execute("REVOKE SELECT ON k.t FROM \"Réader \"")
        assert "no SELECT permission" in error_of(Unauthorized, reader, select, [1])


@test
def pages():
    """a REVOKE between two pages of one SELECT refuses the second"""
    with Folder() as folder, Guarded(folder) as node:
        admin = log_in(node, "admin", "secret")
        admin.execute("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        admin.execute("CREATE TABLE k.t (a int PRIMARY KEY)")
        for a in range(20):
            admin.execute("INSERT INTO k.t (a) VALUES (%s)", [a])
        admin.execute("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'a'")
        admin.execute("GRANT SELECT ON k.t TO ann")
        ann = log_in(node, "ann", "a")
        ann.default_fetch_size = 5
        rows = ann.execute("SELECT a FROM k.t")
        admin.execute("REVOKE SELECT ON k.t FROM ann")
        try:
            rows.fetch_next_page()
            raise AssertionError("the second page came")
        except Unauthorized:
            pass


@test
def dropped():
    """the connections of a role end when it is dropped, and do not get what a new role of its name has"""
    with Folder() as folder, Guarded(folder) as node:
        admin = log_in(node, "admin", "secret")
        admin.execute("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'a'")
        ann = log_in(node, "ann", "a")
        ann.execute("SELECT key FROM system.local")
        admin.execute("DROP ROLE ann")
        admin.execute("CREATE ROLE ann WITH SUPERUSER = true")
        try:
            ann.execute("CREATE ROLE evil WITH SUPERUSER = true")
            raise AssertionError("a dropped role's connection goes on")
        except (Unauthorized, NoHostAvailable, AuthenticationFailed, ConnectionError, OSError):
            pass
        except Exception as error:
            assert "shut" in str(error).lower() or "connection" in str(error).lower(), error


@test
def own_password():
    """who changes the own password goes on; the other connections of the role have to log in with the new one"""
    with Folder() as folder, Guarded(folder) as node:
        admin = log_in(node, "admin", "secret")
        admin.execute("ALTER ROLE admin WITH PASSWORD = 'new'")
        log_in(node, "admin", "new")
        why_refused(node, "admin", "secret")


@test
def cassandra():
    """a suite that logs in as cassandra makes that role on a node without passwords, which asks for them from then on"""
    with Folder() as folder, Node(folder / "data") as node:
        anybody = log_in(node)
        assert "administrator" in error_of(InvalidRequest, anybody, "CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'a'")
        anybody.execute("CREATE ROLE cassandra WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = 'cassandra'")
        log_in(node, "cassandra", "cassandra").execute("CREATE ROLE ann")
        why_refused(node)


@test
def imported():
    """a role comes over from Cassandra with the hash that is stored there"""
    with Folder() as folder, Guarded(folder) as node:
        admin = log_in(node, "admin", "secret")
        admin.execute("CREATE ROLE old WITH LOGIN = true AND HASHED PASSWORD = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW'")
        log_in(node, "old", "U*U").execute("SELECT key FROM system.local")
        why_refused(node, "old", "U*V")


@test
def restart():
    """roles outlast kill -9; the file of the first start says nothing later; a lost password is replaced with the node stopped"""
    with Folder() as folder:
        node = Guarded(folder).start()
        log_in(node, "admin", "secret").execute("ALTER ROLE admin WITH PASSWORD = 'changed'")
        node.process.send_signal(signal.SIGKILL)
        node.process.communicate()
        node.start()
        log_in(node, "admin", "changed")
        why_refused(node, "admin", "secret")
        recover = ["role", "recover", "--data", node.data, "--new-password-file", password_file(folder, "found", "new")]
        refused(ringlet(*recover), "LOCK")
        node.stop()
        done(ringlet(*recover))
        with node:
            log_in(node, "admin", "found")
            why_refused(node, "admin", "changed")


@test
def change_log():
    """who may read a table follows its change log by a cursor, in pages and over a kill of the node; nobody else does, and nobody writes it"""
    with Folder() as folder, Guarded(folder, "--shards", "2") as node:
        admin = log_in(node, "admin", "secret")
        admin.execute("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        admin.execute("CREATE TABLE k.t (p int, c int, m map<text, int>, PRIMARY KEY (p, c)) WITH cdc = {'enabled': true, 'ttl': 3600}")
        admin.execute("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'ann'")
        assert "<table k.t>" in error_of(Unauthorized, log_in(node, "ann", "ann"), "SELECT * FROM k.t_cdc_log")
        admin.execute("GRANT SELECT ON k.t TO ann")
        error_of(InvalidRequest, admin, "TRUNCATE k.t_cdc_log")
        until("the driver hears of the log", lambda: "t_cdc_log" in admin.cluster.metadata.keyspaces["k"].tables)
        cursors = {}

        def new_changes():
            ann = log_in(node, "ann", "ann")
            ann.row_factory, ann.default_fetch_size = dict_factory, 7
            after = ann.prepare('SELECT * FROM k.t_cdc_log WHERE "cdc$stream_id" = ? AND "cdc$position" > ?')
            changes = []
            for stream in [row["cdc$stream_id"] for row in ann.execute('SELECT DISTINCT "cdc$stream_id" FROM k.t_cdc_log')]:
                for row in ann.execute(after, (stream, cursors.get(stream, 0))):
                    changes.append((row["p"], row["c"], dict(row["m"]), row["cdc$timestamp"], row["cdc$ttl"]))
                    cursors[stream] = row["cdc$position"]
            return sorted(changes, key=lambda change: change[0])  # those of a partition stay in their order

        def write(session, numbers):
            for n in numbers:
                session.execute(f"INSERT INTO k.t (p, c, m) VALUES ({n % 9}, {n}, {{'n': {n}}}) USING TIMESTAMP {1000 - n} AND TTL 900")
            return [(n % 9, n, {"n": n}, 1000 - n, 900) for n in sorted(numbers, key=lambda n: n % 9)]

        assert write(admin, range(40)) == new_changes() and len(cursors) == 2
        unread = write(admin, range(40, 80))
        node.kill()
        with node:
            assert new_changes() == unread and new_changes() == []


@test
def flood():
    """while others guess, who knows the password gets in"""
    with Folder() as folder, Guarded(folder) as node:
        log_in(node, "admin", "secret")
        guessers = []
        for n in range(12):
            try:
                guessers.append(Cluster(["127.0.0.1"], port=node.port, auth_provider=PlainTextAuthProvider(f"guess{n}", "x"), connect_timeout=1).connect())
            except NoHostAvailable:
                pass
        log_in(node, "admin", "secret").execute("SELECT key FROM system.local")
        assert not guessers


@test
def admin_port():
    """the commands that operate a node log in as a client does: whoever has a role may look, an administrator may change something"""
    with Folder() as folder, Guarded(folder) as node:
        log_in(node, "admin", "secret").execute("CREATE ROLE ann WITH LOGIN = true AND PASSWORD = 'her own: §'")
        at = ["--http-port", node.http_port]
        admin = [*at, "--user", "admin", "--password-file", password_file(folder, "secret")]
        ann = [*at, "--user", "ann", "--password-file", password_file(folder, "her own: §", "ann")]
        refused(ringlet("status", *at), "--user")
        refused(ringlet("status", *at, "--user", "ann", "--password", "guess"), "incorrect")
        done(ringlet("status", *admin))
        done(ringlet("status", *ann))
        refused(ringlet("flush", *ann), "administrator")
        done(ringlet("flush", *admin))


run_all()
