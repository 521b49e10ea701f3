"""Ringlet in place of Cassandra in a test suite. No container engine is used: the image's command and Testcontainers' calls run as processes."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import types
import urllib.request
from pathlib import Path
from typing import Any
from unittest import mock

import wire
from answers import until
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster
from lan import new_lab, run
from statements import BOTH, ONLY_RINGLET, SIMPLE, outcomes
from suite import BINARY, ROOT, Folder, Node, done, refused, run_all, test, unpack_layer

# What the modules of Testcontainers for Java, Go and Python pass to the container.
TESTCONTAINERS_VARIABLES = ["CASSANDRA_SNITCH=GossipingPropertyFileSnitch", "CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch",
                            "JVM_OPTS=-Dcassandra.skip_wait_for_gossip_to_settle=0 -Dcassandra.initial_token=0", "HEAP_NEWSIZE=128M",
                            "MAX_HEAP_SIZE=1024M"]
LOGIN = ["-u", "cassandra", "-p", "cassandra"]


def unpack_test_image(folder: Path) -> dict[str, Any]:
    """Packs the image as a release does, unpacks it into root/, and returns its configuration."""
    run(sys.executable, ROOT / "toolchains/release/oci_image.py", BINARY, "/etc/ssl/certs/ca-certificates.crt", "amd64", "VERSION", 0,
        folder / "image.tar", "for-tests")
    with tarfile.open(folder / "image.tar") as tar:
        tar.extractall(folder / "packed")
    [manifest] = json.loads((folder / "packed/manifest.json").read_text())
    assert manifest["RepoTags"] == ["ringlet-for-tests:VERSION"]
    unpack_layer(folder / "packed" / manifest["Layers"][0], folder / "root")
    return dict(json.loads((folder / "packed" / manifest["Config"]).read_text())["config"])


@test
def image() -> None:
    """The image for tests is open, takes Cassandra's variables, answers Testcontainers' calls, keeps no snapshots and says what it is for"""
    with new_lab() as lab:
        run("ip", "link", "add", "eth0", "type", "bridge")
        lab.callback(run, "ip", "link", "delete", "eth0")
        run("ip", "address", "add", "172.17.0.2/16", "dev", "eth0")
        run("ip", "link", "set", "eth0", "up")
        config, root = unpack_test_image(lab.folder), lab.folder / "root"
        user = [f"--userspec={config['User']}"] if root.joinpath("data").stat().st_uid != os.getuid() else []
        inside = ["env", "-i", *config["Env"], *TESTCONTAINERS_VARIABLES, "CASSANDRA_DC=dc1", "CASSANDRA_CLUSTER_NAME=shop tests",
                  str(shutil.which("chroot")), *user, str(root)]
        lab.start("node", *inside, *config["Entrypoint"], *config["Cmd"])
        log = lab.folder / "node.log"
        until("the line that Testcontainers for Python waits for", lambda: "Startup complete" in log.read_text())
        assert "not for production" in log.read_text() and "claim" not in log.read_text()

        run(*inside, "cqlsh", *LOGIN, "-e", "SELECT release_version FROM system.local")  # Java
        assert "COMPLETED" in run(*inside, "cqlsh", "-e", "SELECT bootstrapped FROM system.local")  # Go
        run(*inside, *config["Healthcheck"]["Test"][1:])
        run(*inside, "cqlsh", "localhost", 9042, "--cqlversion=3.4.7", "--request-timeout", 60, "--no-color", "-e", "describe keyspaces")
        (root / "init.cql").write_text("CREATE KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1};\n"
                                       "USE shop;\nCREATE TABLE t (k int PRIMARY KEY);\nINSERT INTO t (k) VALUES (7);\n")
        (root / "wrong.cql").write_text("SELECT * FROM shop.missing;\nINSERT INTO shop.t (k) VALUES (9);\n")
        for name in ("init.cql", "wrong.cql"):
            (root / name).chmod(0o644)
        run(*inside, "cqlsh", *LOGIN, "-f", "init.cql")
        assert subprocess.run([*inside, "cqlsh", "-f", "/wrong.cql"], capture_output=True, check=False).returncode == 2
        statements = "DELETE FROM shop.t WHERE k = 9; SELEC 1; SOURCE '/wrong.cql'; SELECT k FROM shop.t WHERE k = 9; DELETE FROM shop.t WHERE k = 9"
        after_error = subprocess.run([*inside, "cqlsh", "-C", "-e", statements],
                                     capture_output=True, text=True, check=False)
        assert after_error.returncode == 2 and "(1 row)" in after_error.stdout, after_error

        with Cluster(["172.17.0.2"], auth_provider=PlainTextAuthProvider("cassandra", "cassandra")) as cluster:
            session = cluster.connect("shop")
            assert tuple(session.execute("SELECT cluster_name, data_center, rpc_address FROM system.local").one()) == ("shop tests", "dc1", "172.17.0.2")
            assert session.execute("SELECT k FROM t").one().k == 7
            for statement in ("TRUNCATE t", "INSERT INTO t (k) VALUES (8)", "DROP KEYSPACE shop"):
                session.execute(statement)
        assert json.loads(run(*inside, "ringlet", "snapshot", "list", "--json"))["snapshots"] == []


@test
def variables() -> None:
    """Only a node for tests reads Cassandra's variables, and its own settings come before them"""
    with mock.patch.dict(os.environ, CASSANDRA_DC="dc1", CASSANDRA_RACK="r9"), Folder() as folder:
        for number, (flags, wanted) in enumerate((((), ["datacenter1", "rack1"]), (("--for-tests", "--dc", "own"), ["own", "r9"]))):
            with Node(folder / str(number), *flags) as node:
                [row] = done(node.cql("SELECT data_center, rack FROM system.local", "--json")).rows()
                assert list(row.values()) == wanted, row


@test
def strict() -> None:
    """--strict-cassandra rejects each statement that only Ringlet accepts, and none of those that Cassandra accepts too"""
    with Folder() as folder, Node(folder / "usual", "--for-tests") as usual, Node(folder / "strict", "--for-tests", "--strict-cassandra") as node:
        assert not {case: error for case, error in outcomes("127.0.0.1", usual.port, ONLY_RINGLET).items() if error}
        passed = {case: error for case, error in outcomes("127.0.0.1", node.port, ONLY_RINGLET).items() if "--strict-cassandra" not in error}
        assert not passed, passed
        rejected = {case: error for case, error in outcomes("127.0.0.1", node.port, BOTH).items() if error}
        assert not rejected, rejected


@test
def strict_beyond_defaults() -> None:
    """A strict node rejects suffixes on a prefix index and the use of a change log, hides its shards, and leaves the HTTP port alone"""
    with Folder() as folder, Node(folder / "data", "--for-tests", "--strict-cassandra", "--shards", 2) as node:
        sasi = "USING 'org.apache.cassandra.index.sasi.SASIIndex'"
        done(node.cql(f"CREATE KEYSPACE k WITH replication = {SIMPLE}; CREATE TABLE k.t (k int PRIMARY KEY, a text, b text) WITH cdc = true;"
                      f"CREATE CUSTOM INDEX ON k.t (a) {sasi}; CREATE CUSTOM INDEX ON k.t (b) {sasi} WITH OPTIONS = {{'mode': 'CONTAINS'}};"
                      "SELECT * FROM k.t WHERE a LIKE 'x%'; SELECT * FROM k.t WHERE b LIKE '%x'"))
        for statement in ("SELECT * FROM k.t WHERE a LIKE '%x'", "SELECT * FROM k.t_cdc_log", "GRANT SELECT ON k.t_cdc_log TO app"):
            refused(node.cql(statement), "--strict-cassandra")
        with wire.Client(node.port, ready=False) as client:
            assert b"SCYLLA_SHARD" not in client.ask(wire.OPTIONS).body
        request = json.dumps({"text": "SELECT last(a) FROM k.t"}).encode()
        with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/api/v1/query", request) as response:
            assert response.status == 200


@test
def snappy() -> None:
    """A client that is set to Snappy connects with protocols 3 and 4, and its compressed requests are answered"""
    body = wire.query("SELECT key FROM system.local")
    block = bytes([len(body), (len(body) - 1) << 2]) + body  # the length, and one literal
    with Folder() as folder, Node(folder / "data", "--for-tests") as node:
        for version in (3, 4):
            with wire.Client(node.port, ready=False) as client:
                assert b"snappy" in client.ask(wire.OPTIONS, version=version).body
                assert client.ask(wire.STARTUP, wire.startup(COMPRESSION="snappy"), version=version).opcode == wire.READY
                assert client.ask(wire.QUERY, block[:-1], version=version, flags=1).code == wire.PROTOCOL_ERROR
                assert client.ask(wire.QUERY, block, version=version, flags=1).rows() == (1, False)


@test
def fixture() -> None:
    """The manual's fixture for pytest gives a session"""
    [code] = re.findall(r"```python\n(.*?)```", (ROOT / "web/docs/from-cassandra.md").read_text(), re.DOTALL)
    names: dict[str, Any] = {}
    with Folder() as folder, mock.patch.dict(sys.modules, pytest=types.SimpleNamespace(fixture=contextlib.contextmanager)):
        (folder / "ringlet").symlink_to(os.path.abspath(BINARY))
        exec(code, names)
        with mock.patch.dict(os.environ, PATH=str(folder)), names["session"](folder) as session:
            assert session.execute("SELECT cluster_name FROM system.local").one() == ("Test Cluster",)


if __name__ == "__main__":
    run_all()
