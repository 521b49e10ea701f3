"""Nodes of any release as processes, and the Python driver on them."""

import contextlib
import errno
import gzip
import http.server
import json
import logging
import socket
import socketserver
import subprocess
import threading
import time
import urllib.parse
import urllib.request

from answers import until
from cassandra import ConsistencyLevel
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from cassandra.policies import WhiteListRoundRobinPolicy
from cassandra.protocol import _ProtocolHandler
from cassandra.query import tuple_factory
from free_port import free_port
from suite import BINARY, Outcome, done

logging.getLogger("cassandra").setLevel(logging.CRITICAL)

# A ring and an uplink store addresses, so their fixtures live on this network. No other suite uses it.
FIXED_NETWORK = "127.251.0"
ALERT_RECEIVER = (f"{FIXED_NETWORK}.10", 9093)
ADMIN_PASSWORD = "correct horse battery"


@contextlib.contextmanager
def fixed_network():
    """Makes other runs on this machine wait while this one uses FIXED_NETWORK. The lock is an abstract socket, which any user can take."""
    with socket.socket(socket.AF_UNIX) as lock:
        while True:
            try:
                lock.bind("\0ringlet-releases-network")
                break
            except OSError as error:
                if error.errno != errno.EADDRINUSE:
                    raise
                time.sleep(0.1)
        yield


@contextlib.contextmanager
def alert_receiver():
    """Yields the list of the requests to ALERT_RECEIVER, each as its path, its authorization and its body."""
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"] or 0))
            body = gzip.decompress(body) if self.headers["Content-Encoding"] == "gzip" else body
            requests.append((self.path, self.headers["Authorization"], body.decode()))
            self.send_response_only(204)
            self.end_headers()

        do_GET = do_POST

    class Server(socketserver.ThreadingTCPServer):  # HTTPServer would look its address up in DNS
        allow_reuse_address = daemon_threads = True

    with Server(ALERT_RECEIVER, Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield requests
        finally:
            server.shutdown()


def publish(port, token, topic, payload, address="127.0.0.1"):
    """Sends one short message with MQTT 3.1.1 at QoS 1, and waits for its acknowledgement."""
    def text(value):
        return len(value).to_bytes(2, "big") + value.encode()

    with socket.create_connection((address, port), 60) as connection, connection.makefile("rb") as received:
        for kind, body, answer in ((0x10, text("MQTT") + b"\4\x82\0\0" + text("device") + text(token), b"\x20\2\0\0"),
                                   (0x32, text(topic) + b"\0\1" + payload.encode(), b"\x40\2\0\1")):
            assert len(body) < 128
            connection.sendall(bytes([kind, len(body)]) + body)
            assert received.read(4) == answer


def write_secret(path, text):
    path.parent.mkdir(mode=0o700, exist_ok=True)
    path.write_text(text)
    path.chmod(0o600)


class Node:
    """The data directory is `folder`/`name`. Without `number` the node gets free ports on 127.0.0.1."""

    def __init__(self, folder, name="data", *flags, binary=BINARY, number=None, shards=2, telemetry=False):
        self.folder, self.name, self.binary = folder, name, binary
        self.data, self.log = folder / name, folder / f"{name}.log"
        self.address = f"{FIXED_NETWORK}.{number}" if number else "127.0.0.1"
        self.port, self.http_port = (9042, 8080) if number else (free_port(), free_port())
        self.flags = ["--memory", "96M", "--shards", shards, f"--telemetry={str(telemetry).lower()}", *flags]
        self.login, self.process, self.clusters = [], None, []

    def serve_arguments(self):
        return ["serve", "--data", self.name, "--listen", self.address, "--cql-port", self.port, "--http-port", self.http_port, *self.flags]

    def launch(self, *flags):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*map(str, [self.binary, *self.serve_arguments(), *flags])], cwd=self.folder,
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def start(self, *flags):
        self.launch(*flags)
        until(f"{self.name} serves", self.serves)
        return self

    def serves(self):
        assert self.process.poll() is None, f"{self.name} ended with {self.process.returncode}: {self.output()[-1500:]}"
        try:
            for port in (self.http_port,) if "--witness" in self.flags else (self.port, self.http_port):
                socket.create_connection((self.address, port), 1).close()
        except OSError:
            return False
        return True

    def output(self):
        return self.log.read_text(errors="replace")

    def disconnect(self):
        while self.clusters:
            self.clusters.pop().shutdown()

    def kill(self):
        self.disconnect()
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def stop(self):
        self.disconnect()
        self.process.terminate()
        assert self.process.wait(60) == 0, self.output()[-1500:]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def run(self, *arguments):
        """The node's binary with these arguments, in its folder."""
        command = [*map(str, [self.binary, *arguments])]
        return Outcome(subprocess.run(command, capture_output=True, text=True, timeout=120, cwd=self.folder, check=False))

    def ask(self, *arguments):
        return self.run(*arguments, "--host", self.address, "--http-port", self.http_port, *self.login)

    def admin(self, *arguments):
        return done(self.ask(*arguments)).out

    def json(self, *arguments):
        return json.loads(self.admin(*arguments, "--json"))

    def http(self, path, body=None, token=None, **parameters):
        """Sends a GET, or a POST if there is a body, and returns the response's JSON."""
        url = f"http://{self.address}:{self.http_port}{path}?{urllib.parse.urlencode(parameters)}"
        request = urllib.request.Request(url, None if body is None else body.encode(), {"Authorization": f"Token {token}"} if token else {})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return json.loads(response.read() or "null")

    def write_lines(self, token, keyspace, lines, **parameters):
        """Line protocol with times in seconds."""
        self.http("/write", "\n".join(lines), token, db=keyspace, precision="s", **parameters)

    def influxql(self, database, statement):
        [result] = self.http("/query", "", db=database, q=statement, epoch="ns")["results"]
        assert "error" not in result, result
        return result.get("series")

    def use_admin_login(self):
        """Returns the password file that admin commands use from now on."""
        secret = self.folder / "password"
        secret.write_text(ADMIN_PASSWORD)
        secret.chmod(0o600)
        self.login = ["--user", "admin", "--password-file", secret.name]
        return secret.name

    def connect(self, user=None, password=None, level=ConsistencyLevel.ONE, **options):
        """A session that talks to this node alone and returns tuples."""
        if self.login and not user:
            user, password = "admin", ADMIN_PASSWORD
        profile = ExecutionProfile(load_balancing_policy=WhiteListRoundRobinPolicy([self.address]), row_factory=tuple_factory,
                                   consistency_level=level, request_timeout=60)
        cluster = Cluster([self.address], self.port, protocol_version=4, execution_profiles={EXEC_PROFILE_DEFAULT: profile},
                          auth_provider=PlainTextAuthProvider(user, password) if user else None,
                          schema_metadata_enabled=False, token_metadata_enabled=False, **options)
        self.clusters.append(cluster)
        session = cluster.connect()
        session.client_protocol_handler = _ProtocolHandler  # the compiled decoder fails on the nulls in a collection's list of TTLs
        return session
