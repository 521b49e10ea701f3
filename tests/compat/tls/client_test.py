"""Ringlet as a client of TLS servers that use OpenSSL, through Python's ssl module."""

import contextlib
import http.server
import re
import ssl
import subprocess
import threading

from answers import until
from suite import Folder, Node, Skip, done, host_sysroot, refused, ringlet, test

RSA, ED25519 = ["rsa:2048"], ["ed25519"]
P256, P384 = (["ec", "-pkeyopt", f"ec_paramgen_curve:{curve}"] for curve in ("P-256", "P-384"))
TLS12, TLS13 = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
SERVER = ["subjectAltName=IP:127.0.0.1", "basicConstraints=critical,CA:FALSE"]


def issue(path, key, issuer=None, extensions=()):
    signer = ["-CA", issuer, "-CAkey", f"{issuer}.key"] if issuer else []
    subprocess.run(["openssl", "req", "-x509", "-newkey", *key, "-nodes", "-subj", f"/CN={path.name}", "-keyout", f"{path}.key", "-out", path,
                    *signer, *(word for each in extensions for word in ("-addext", each))], capture_output=True, check=True)
    return path


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.versions.append(self.connection.version())
        self.server.resumed.append(self.connection.session_reused)
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def receiver(certificate, version):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = context.maximum_version = version
    context.load_cert_chain(certificate, f"{certificate}.key")
    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        server.socket, server.versions, server.resumed = context.wrap_socket(server.socket, server_side=True), [], []
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield server
        finally:
            server.shutdown()


def send_alert(ca, certificate, version):
    """Returns the outcome of the last command that ran, and the TLS versions of the requests that arrived."""
    with Folder() as folder, Node(folder / "data") as node, receiver(certificate, version) as server:
        admin = ["--http-port", node.http_port]
        added = ringlet("alert", "destination", "add", "ops", "--url", f"https://127.0.0.1:{server.server_port}/", "--ca", ca, *admin)
        return added if added.code else ringlet("alert", "test", "ops", *admin), server.versions


def check_delivery(key, version):
    with Folder() as folder:
        ca = issue(folder / "ca", key)
        outcome, versions = send_alert(ca, issue(folder / "server", key, ca, SERVER), version)
        done(outcome)
        assert versions == [version.name.replace("_", ".")], versions


@test
def client_keys_and_versions():
    """an alert reaches servers with ECDSA keys over both versions, and with an RSA key over TLS 1.3"""
    for key, version in ((P256, TLS12), (P256, TLS13), (P384, TLS12), (P384, TLS13), (RSA, TLS13)):
        check_delivery(key, version)


@test
def client_rsa_over_tls12():
    """an alert reaches a server that has an RSA key and only TLS 1.2"""
    if re.search(r'VERSION_STRING +"3\.6\.6"', (host_sysroot() / "usr/include/mbedtls/build_info.h").read_text()):
        raise Skip("the mirror has no current mbedTLS")
    check_delivery(RSA, TLS12)


@test
def client_names_constraints():
    """a CA with critical name constraints is named as the cause, in a server's chain and as --ca"""
    with Folder() as folder:
        root = issue(folder / "root", P256)
        plant = issue(folder / "plant", P256, root, ["nameConstraints=critical,permitted;DNS:plant.test"])
        server = issue(folder / "server", P256, plant, SERVER)
        server.write_text(server.read_text() + plant.read_text())
        for ca, version in ((root, TLS12), (root, TLS13), (plant, TLS13)):
            outcome, versions = send_alert(ca, server, version)
            assert outcome.code != 0 and "name constraints" in outcome.err and not versions, outcome


@test
def client_names_ed25519():
    """an Ed25519 key of a server or of its CA is named as the cause"""
    with Folder() as folder:
        for of_ca, of_server, version in ((P256, ED25519, TLS12), (P256, ED25519, TLS13), (ED25519, P256, TLS13)):
            ca = issue(folder / "ca", of_ca)
            outcome, _ = send_alert(ca, issue(folder / "server", of_server, ca, SERVER), version)
            assert outcome.code != 0 and "Ed25519" in outcome.err and "CA to trust" not in outcome.err, outcome


@test
def client_names_other_causes():
    """a CA that was skipped in a bundle, critical policies, a wrong purpose and an RSA-PSS key are each named"""
    constraints = ["nameConstraints=critical,permitted;DNS:plant.test"]
    for ca_key, of_ca, key, of_server, words in ((ED25519, [], P256, [], "Ed25519"), (P256, constraints, P256, [], "skipped 1 of the CA"),
                                                 (P256, [], P256, ["certificatePolicies=critical,1.2.3.4"], "policies"),
                                                 (P256, [], P256, ["extendedKeyUsage=clientAuth"], "purpose"), (P256, [], ["rsa-pss"], [], "RSA-PSS")):
        with Folder() as folder:
            ca, bundle = issue(folder / "ca", ca_key, None, of_ca), issue(folder / "other", P256)
            bundle.write_text(bundle.read_text() + ca.read_text())
            for version in (TLS12, TLS13):
                refused(send_alert(bundle, issue(folder / "server", key, ca, SERVER + of_server), version)[0], words)


@test
def skipped_client_ca():
    """a node logs that it has skipped a CA of its clients"""
    with Folder() as folder:
        bundle = issue(folder / "good", P256)
        bundle.write_text(bundle.read_text() + issue(folder / "edwards", ED25519).read_text())
        with Node(folder / "data", "--tls-client-ca", bundle) as node:
            assert f"{bundle}: Ringlet skipped 1 of the CA" in done(ringlet("log", "--http-port", node.http_port)).out


@test
def client_rejects_other_ca():
    """a server of another CA receives nothing"""
    with Folder() as folder:
        server = issue(folder / "server", P256, issue(folder / "ca", P256), SERVER)
        for version in (TLS12, TLS13):
            outcome, versions = send_alert(issue(folder / "other", P256), server, version)
            refused(outcome, "untrusted CA", "CA to trust")
            assert not versions


@test
def client_resumes():
    """an uplink resumes its session with a server that closes each connection"""
    for version in (TLS12, TLS13):
        with Folder() as folder, Node(folder / "data") as node:
            ca = issue(folder / "ca", P256)
            with receiver(issue(folder / "server", P256, ca, SERVER), version) as server:
                done(node.cql("CREATE KEYSPACE p WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; CREATE TABLE p.t (k int PRIMARY KEY)"))
                done(ringlet("uplink", "add", "feed", "--to", f"https://127.0.0.1:{server.server_port}/", "--format", "json", "--to-ca", ca,
                             "--table", "p.t", "--http-port", node.http_port))
                for _ in range(3):
                    server.resumed.clear()
                    done(node.cql("INSERT INTO p.t (k) VALUES (1)"))
                    until("the row arrives", lambda: server.resumed)
                assert server.resumed[-1], version
