"""TLS as drivers and tools see it: who may connect, what is refused, and what a change of certificates does to them."""

import json
import pathlib
import socket
import ssl
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

import client_test  # noqa: E402, F401  its tests run with these
from cassandra.auth import PlainTextAuthProvider  # noqa: E402
from cassandra.cluster import Cluster, NoHostAvailable  # noqa: E402
from suite import Folder, Node, done, refused, ringlet, run_all, test  # noqa: E402


def openssl(*arguments, stdin=""):
    return subprocess.run(["openssl", *map(str, arguments)], input=stdin, capture_output=True, text=True, timeout=30)


def made(*arguments):
    outcome = openssl(*arguments)
    assert outcome.returncode == 0, outcome.stderr


class Authority:
    """An operator's own: EC keys, one certificate for each name."""

    def __init__(self, folder, name):
        self.folder, self.pem, self.key = folder, folder / f"{name}.pem", folder / f"{name}.key"
        made("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", 30, "-subj", f"/CN={name}",
             "-addext", "keyUsage=critical,keyCertSign,cRLSign",  # Python requires it of a CA from 3.13 on
             "-keyout", self.key, "-out", self.pem)

    def sign(self, name, alternative, days=30):
        """(certificate, key)"""
        key, request, pem, more = (self.folder / f"{name}.{end}" for end in ("key", "csr", "pem", "ext"))
        more.write_text(f"subjectAltName={alternative}\n")
        made("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", f"/CN={name}", "-keyout", key, "-out", request)
        made("x509", "-req", "-in", request, "-CA", self.pem, "-CAkey", self.key, "-CAcreateserial", "-days", days, "-extfile", more, "-out", pem)
        return pem, key


def cluster(node, authority, certificate=None, **options):
    context = ssl.create_default_context(cafile=str(authority))
    if certificate:
        context.load_cert_chain(*map(str, certificate))
    return Cluster(["127.0.0.1"], port=node.port, ssl_context=context, connect_timeout=15, **options)


def own_authority(node):
    return node.data / "certs" / "ca.pem"


def handshake(node, *flags, authority=None):
    """What s_client says of a connection that ends at once."""
    outcome = openssl("s_client", "-connect", f"127.0.0.1:{node.port}", "-CAfile", authority or own_authority(node), *flags)
    return outcome.stdout + outcome.stderr


@test
def python_driver():
    """the Python driver reads and writes with the node's own certificate, its name checked, and without TLS on the same port"""
    with Folder() as folder, Node(folder / "data") as node:
        for connection in (cluster(node, own_authority(node)), Cluster(["127.0.0.1"], port=node.port, connect_timeout=15)):
            with connection:
                session = connection.connect()
                session.execute("CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
                session.execute("CREATE TABLE IF NOT EXISTS k.t (id int PRIMARY KEY, v text)")
                insert = session.prepare("INSERT INTO k.t (id, v) VALUES (?, ?)")
                text = "round and round " * 50_000
                session.execute(insert, (1, text))
                assert session.execute("SELECT v FROM k.t WHERE id = 1").one().v == text


@test
def strangers():
    """a client that trusts another authority gets no connection, and the log tells why"""
    with Folder() as folder, Node(folder / "data") as node:
        other = Authority(folder, "other")
        with cluster(node, other.pem) as connection:
            try:
                connection.connect()
                raise AssertionError("connected")
            except NoHostAvailable as error:
                assert "certificate verify failed" in str(error), error
        node.process.terminate()
        _, log = node.process.communicate(timeout=15)
        assert "does not trust the CA" in log, log


@test
def versions():
    """TLS 1.3, and 1.2 with ECDHE and an authenticated cipher; nothing older or weaker"""
    with Folder() as folder, Node(folder / "data") as node:
        assert "TLSv1.3, Cipher is TLS_" in handshake(node, "-tls1_3")
        for cipher in ("ECDHE-ECDSA-AES128-GCM-SHA256", "ECDHE-ECDSA-AES256-GCM-SHA384", "ECDHE-ECDSA-CHACHA20-POLY1305"):
            said = handshake(node, "-tls1_2", "-cipher", cipher)
            assert f"Cipher is {cipher}" in said and "Verify return code: 0" in said, said
        for flags in (["-tls1_1", "-cipher", "ALL:@SECLEVEL=0"], ["-tls1", "-cipher", "ALL:@SECLEVEL=0"],
                      ["-tls1_2", "-cipher", "ECDHE-ECDSA-AES128-SHA256"], ["-tls1_2", "-cipher", "AES128-GCM-SHA256"],
                      ["-tls1_2", "-cipher", "ECDHE-ECDSA-AES256-SHA:@SECLEVEL=0"]):
            said = handshake(node, *flags)
            assert "Cipher is (NONE)" in said, (flags, said)


@test
def resumption():
    """who comes back is not put through a whole handshake again"""
    with Folder() as folder, Node(folder / "data") as node:
        for version in ("-tls1_2", "-tls1_3"):
            ticket = folder / f"ticket{version}"
            # OPTIONS: its answer comes after the ticket of TLS 1.3.
            first = subprocess.Popen(["openssl", "s_client", "-connect", f"127.0.0.1:{node.port}", version, "-quiet", "-no_ign_eof", "-sess_out", str(ticket)],
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            first.stdin.write(b"\4\0\0\1\5\0\0\0\0")
            first.stdin.flush()
            assert first.stdout.read(5)[4] == 6
            first.stdin.close()
            first.stdout.close()
            first.wait(timeout=10)
            assert "Reused, TLSv1" in handshake(node, version, "-sess_in", ticket)


@test
def pages():
    """the status page and the metrics are there over HTTPS too"""
    with Folder() as folder, Node(folder / "data") as node:
        for path, word in (("/", "<html"), ("/metrics", "ringlet_"), ("/api/v1/status", "uptime_seconds")):
            for scheme in ("https", "http"):
                outcome = subprocess.run(["curl", "-sS", "--compressed", "--cacert", own_authority(node), f"{scheme}://localhost:{node.http_port}{path}"],
                                         capture_output=True, text=True, timeout=30)
                assert outcome.returncode == 0 and word in outcome.stdout, (scheme, path, outcome)


@test
def rotation():
    """a certificate is replaced while clients read and write: no request fails, and new connections get the new one"""
    with Folder() as folder:
        authority = Authority(folder, "authority")
        old, new = authority.sign("old", "IP:127.0.0.1"), authority.sign("new", "IP:127.0.0.1")
        certificate, key = folder / "in-use.pem", folder / "in-use.key"
        certificate.write_bytes(old[0].read_bytes())
        key.write_bytes(old[1].read_bytes())
        with Node(folder / "data", "--tls-cert", certificate, "--tls-key", key) as node, cluster(node, authority.pem) as connection:
            session = connection.connect()
            session.execute("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
            session.execute("CREATE TABLE k.t (id int PRIMARY KEY, v int)")
            insert = session.prepare("INSERT INTO k.t (id, v) VALUES (?, ?)")
            rotated, failures, requests = threading.Event(), [], [0] * 4

            def load(worker):
                while not rotated.is_set():
                    try:
                        session.execute(insert, (worker, requests[worker]))
                        requests[worker] += 1
                    except Exception as error:
                        failures.append(error)

            workers = [threading.Thread(target=load, args=(n,)) for n in range(4)]
            for worker in workers:
                worker.start()
            try:
                certificate.write_bytes(new[0].read_bytes())  # for a moment the two files do not belong together
                key.write_bytes(new[1].read_bytes())
                end = time.time() + 60  # the node looks at its files every ten seconds
                while "subject=CN = new" not in handshake(node, authority=authority.pem):
                    assert time.time() < end, "the new certificate is not shown"
                with cluster(node, authority.pem) as another:
                    assert another.connect().execute("SELECT count(*) FROM k.t").one().count == 4
            finally:
                rotated.set()
                for worker in workers:
                    worker.join()
            assert not failures, failures[:3]
            assert min(requests) > 0


@test
def unusable():
    """a node that is given a certificate it cannot use does not start, and says what is wrong with which file"""
    with Folder() as folder:
        authority = Authority(folder, "authority")
        one, two = authority.sign("one", "IP:127.0.0.1"), authority.sign("two", "IP:127.0.0.1")
        for flags, words in ((["--tls-cert", folder / "nothing.pem"], "nothing.pem"), (["--tls-cert", one[0], "--tls-key", two[1]], "does not match the certificate"),
                             (["--tls-cert", one[0]], "private key")):
            outcome = ringlet("serve", "--data", folder / "data", "--cql-port", 0, "--http-port", 0, *flags, timeout=30)
            assert outcome.code in (1, 2) and words in outcome.err, outcome


@test
def own_clients():
    """the ringlet command speaks TLS with both ports: shell, import, export, status; what is wrong it says in a line"""
    with Folder() as folder, Node(folder / "data") as node:
        trust, cql, admin = ("--tls-ca", own_authority(node)), ("--port", node.port), ("--http-port", node.http_port)
        done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                      "CREATE TABLE k.t (id int PRIMARY KEY, v text)", *trust))
        rows = folder / "rows.csv"
        rows.write_text("id,v\n" + "".join(f"{n},{'word ' * 40}{n}\n" for n in range(20_000)))
        done(ringlet("import", "k.t", rows, *cql, *trust))
        copy = folder / "copy.csv"
        done(ringlet("export", "k.t", copy, *cql, *trust))
        assert sorted(copy.read_text().splitlines()) == sorted(rows.read_text().splitlines())
        assert done(node.cql("SELECT ssl_enabled, ssl_protocol FROM system_views.clients", "--json", *trust)).rows()[0] == {
            "ssl_enabled": True, "ssl_protocol": "TLSv1.3"}
        assert "uptime_seconds" in done(ringlet("status", "--json", *admin, *trust)).out
        other = Authority(folder, "other")
        refused(node.cql("SELECT key FROM system.local", "--tls-ca", other.pem), "certificate was rejected", "untrusted CA", "--tls-ca")
        refused(node.cql("SELECT key FROM system.local", "--tls-ca", folder / "none.pem"), "--tls-ca", "none.pem")


@test
def certificates():
    """ringlet cert tells the certificate, prints what clients have to trust, and renews it for the next connection"""
    with Folder() as folder, Node(folder / "data") as node:
        def cert(*action):
            return done(ringlet("cert", *action, "--http-port", node.http_port, "--json")).out
        before = json.loads(cert())
        assert {"localhost", "127.0.0.1", "::1"} <= set(before["node"]["hosts"]) and before["trouble"] == "", before
        assert done(ringlet("cert", "authority", "--http-port", node.http_port)).out == own_authority(node).read_text()
        after = json.loads(cert("renew"))
        assert after["node"]["sha256"] != before["node"]["sha256"] and after["authority"] == before["authority"], after
        shown = subprocess.run(["openssl", "x509", "-noout", "-fingerprint", "-sha256"], input=handshake(node), capture_output=True, text=True)
        assert shown.stdout.strip().split("=")[1].replace(":", "").lower() == after["node"]["sha256"], shown
        assert json.loads(cert("reload"))["node"] == after["node"]


@test
def names():
    """the page answers to the node's own names and to those it is given, over both schemes, and to no other"""
    with Folder() as folder, Node(folder / "data", "--host-names", "gateway7.example.com, db") as node:
        def status(host, *flags):
            outcome = subprocess.run(["curl", "-sS", "-o", "/dev/null", "-w", "%{http_code}", "--cacert", own_authority(node), *flags,
                                      "--resolve", f"{host.split('/')[2]}:{node.http_port}:127.0.0.1", f"{host}:{node.http_port}/api/v1/status"],
                                     capture_output=True, text=True, timeout=30)
            return outcome.stdout
        for name in ("gateway7.example.com", "db", socket.gethostname().split(".")[0] + ".local"):
            assert status(f"http://{name}") == "200" and status(f"https://{name}") == "200", name
        assert status("http://evil.example.com") == "403"


@test
def addresses_as_names():
    """a client that matches only DNS names, as mbedTLS 2 does, accepts the node's address"""
    with Folder() as folder, Node(folder / "data") as node:
        assert "Verify return code: 0 (ok)" in handshake(node, "-verify_hostname", "127.0.0.1")
        assert "Verify return code: 0 (ok)" in handshake(node, "-verify_ip", "127.0.0.1")
        assert "hostname mismatch" in handshake(node, "-verify_hostname", "127.0.0.9").lower()


@test
def keys():
    """no key can be read by others, and none is in the log"""
    with Folder() as folder, Node(folder / "data") as node:
        for file in (node.data / "certs").iterdir():
            assert file.stat().st_mode & 0o77 == 0, file
        key = (node.data / "certs" / "node.pem").read_text().splitlines()[1]
        node.process.terminate()
        _, log = node.process.communicate(timeout=15)
        assert "SHA-256" in log and key not in log and "PRIVATE" not in log, log


@test
def damaged_authority():
    """with its authority's file spoiled, or one letter of the certificate in it, a node starts, and clients trust it as before"""
    with Folder() as folder, Node(folder / "data") as node:
        file, trusted = node.data / "certs" / "ca.key", folder / "trusted.pem"
        whole, certificate = file.read_text(), own_authority(node).read_text()
        trusted.write_text(certificate)
        changed = ssl.DER_cert_to_PEM_cert(ssl.PEM_cert_to_DER_cert(certificate).replace(b"Ringlet", b"Singlet"))
        for damaged in ("garbage", whole.replace(certificate, changed)):
            node.stop()
            file.write_text(damaged)
            node.start()
            assert "Verification: OK" in handshake(node, authority=trusted) and file.read_text() == whole


@test
def cqlsh():
    """cqlsh --ssl checks the certificate and works"""
    with Folder() as folder, Node(folder / "data") as node:
        rc = folder / "cqlshrc"
        rc.write_text(f"[ssl]\ncertfile = {own_authority(node)}\nvalidate = true\n[connection]\nssl = true\n")
        outcome = subprocess.run([str(pathlib.Path(sys.executable).parent / "cqlsh"), "--ssl", "--cqlshrc", str(rc), "127.0.0.1", str(node.port),
                                  "-e", "SELECT cluster_name FROM system.local"], capture_output=True, text=True, timeout=60)
        assert outcome.returncode == 0 and "ringlet" in outcome.stdout, outcome


@test
def certificate_login():
    """a certificate that a role is bound to is a login without a password, as long as it is bound; another one is none"""
    with Folder() as folder:
        clients, password = Authority(folder, "clients"), folder / "password"
        password.write_text("secret")
        password.chmod(0o600)
        with Node(folder / "data", "--tls-client-ca", clients.pem, "--admin-password-file", password) as node:
            admin = cluster(node, own_authority(node), auth_provider=PlainTextAuthProvider("admin", "secret")).connect()
            admin.execute("CREATE ROLE app WITH LOGIN = true")
            admin.execute("ADD IDENTITY 'spiffe://ring/app' TO ROLE app")
            app = clients.sign("app", "URI:spiffe://ring/app")
            assert [row.role for row in cluster(node, own_authority(node), app).connect().execute("LIST ROLES")] == ["app"]
            admin.execute("DROP IDENTITY 'spiffe://ring/app'")
            for certificate in (app, clients.sign("other", "URI:spiffe://ring/other")):
                try:
                    cluster(node, own_authority(node), certificate).connect()
                    raise AssertionError("let in without a password")
                except NoHostAvailable as error:
                    assert "authentication" in str(error), error


run_all()
