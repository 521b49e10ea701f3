"""What the data directory of a removed node still opens, and changing the CA."""

import hashlib
import json
import shutil
import socket
import ssl
import subprocess

from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster, NoHostAvailable
from load import Load
from members import FLAGS, Ring, all_up, replicated, states, until
from suite import Folder, Node, done, refused, ringlet, test


def trusted(member):
    return (member.data / "certs/ca.pem").read_text()


def verifies(member, authorities):
    with socket.create_connection((member.address, 9042), 60) as plain:
        try:
            ssl.create_default_context(cadata=authorities).wrap_socket(plain, server_hostname=member.address).close()
        except ssl.SSLCertVerificationError:
            return False
    return True


def check_token_is_void(ring, host, token):
    """The token gets the fingerprint of the present CA, which is public, so that only its secret is tested."""
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(trusted(host))).hexdigest()
    joiner = ring.member()
    joiner.log.touch()
    refused(ringlet("serve", "--data", joiner.data, "--listen", joiner.address, *FLAGS, "--join", host.address,
                    "--token", fingerprint[:32] + token[32:], timeout=60), "expired token")


@test
def removed_card():
    """after a removal and a change of the CA under load, a removed node's CA and tokens are void, and a member that was down catches up"""
    with Ring() as ring:
        one, two, three = ring.members
        stolen = ring.member()
        used, unused = (done(one.ask("invite", "--uses", 3)).out.strip() for _ in range(2))
        stolen.start("--join", one.address, "--token", used)
        until("it has joined", lambda: all_up(one, two, three, stolen))
        session = ring.connect(one, two, only=True)
        session.execute(replicated("shop"))
        session.execute("CREATE TABLE shop.orders (id int PRIMARY KEY, v text)")
        key = ring.path / "backup.key"
        key.write_text("7" * 64)
        key.chmod(0o600)
        done(one.ask("backup", "schedule", "--to", ring.path / "backups", "--every", "24h", "--keep", 1, "--key-file", key))
        stolen.kill()
        until("the others notice", lambda: states(one)[stolen.address] == "down")
        done(one.ask("decommission", stolen.address))
        until("it is removed", lambda: all_up(one, two, three) and all_up(two, one, three))
        until("health names the secret", lambda: "encryption key of backups" in one.ask("status", "--json").out)
        check_token_is_void(ring, one, used)

        old = trusted(stolen)
        with Load(session, "shop.orders") as load:
            done(one.ask("cert", "prepare-ca"))
            both = done(one.ask("cert", "authority")).out
            assert both == trusted(one) and verifies(two, old) and verifies(two, both)
            load.goes_on("with a prepared CA")
            assert "encryption key of backups" in done(two.ask("cert", "rotate-ca")).out
            until("all have switched", lambda: not any(verifies(member, old) for member in (one, two, three)))
            assert all(verifies(member, both) for member in (one, two, three))
            load.goes_on("with the new CA")
            three.kill()
            until("the others notice", lambda: states(one)[three.address] == "down")
            assert three.address in json.loads(done(one.ask("cert", "rotate-ca", "--json")).out)["pending_nodes"]
            three.start()
            until("the member catches up", lambda: verifies(three, trusted(one)))
            load.goes_on("after a second change")
        load.is_kept()
        until("the finding ends", lambda: "secrets_exposed" not in one.ask("status", "--json").out)
        check_token_is_void(ring, one, unused)
        stolen.launch()
        assert stolen.process.wait(60) == 2 and "was removed from its ring" in stolen.words()
        assert trusted(stolen) == old
        ring.join(ring.member(), three)


@test
def unlisted_key():
    """a node with a member's ID and the CA's key is rejected without that member's own key, of which one copy is enough"""
    with Ring(2) as ring:
        one, two = ring.members
        two.kill()
        (two.data / "certs/peer.key").unlink()
        shutil.move(two.data / "certs/peer-spare.key", ring.path)
        two.launch()
        until("it is rejected", lambda: "does not have that node's key" in one.words() and states(one)[two.address] != "up")
        two.kill()
        shutil.move(ring.path / "peer-spare.key", two.data / "certs")
        two.start()
        until("it is accepted", lambda: all_up(one, two))


@test
def old_client_certificate():
    """where the node's own CA signs client certificates, they no longer log in after a change of the CA"""
    with Folder() as folder:
        password, certs, pem, key = folder / "password", folder / "data/certs", folder / "app.pem", folder / "app.key"
        password.write_text("secret")
        password.chmod(0o600)
        with Node(folder / "data") as first:  # creates the CA
            first.stop()
        with Node(folder / "data", "--tls-client-ca", certs / "ca.pem", "--admin-password-file", password) as node:
            def logs_in():
                context = ssl.create_default_context(cafile=certs / "ca.pem")
                context.load_cert_chain(pem, key)
                try:
                    with Cluster(["127.0.0.1"], port=node.port, ssl_context=context, connect_timeout=30) as client:
                        client.connect()
                except NoHostAvailable as error:
                    if "authentication" not in str(error):
                        raise
                    return False
                return True

            with Cluster(["127.0.0.1"], port=node.port, auth_provider=PlainTextAuthProvider("admin", "secret"), connect_timeout=30) as admin:
                admin.connect().execute("ADD IDENTITY 'spiffe://ring/app' TO ROLE admin")
            subprocess.run(["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=app",
                            "-addext", "subjectAltName=URI:spiffe://ring/app", "-CA", certs / "ca.pem", "-CAkey", certs / "ca.key",
                            "-keyout", key, "-out", pem], check=True, capture_output=True)
            assert logs_in()
            done(ringlet("cert", "rotate-ca", "--http-port", node.http_port, "--user", "admin", "--password-file", password))
            assert not logs_in()
