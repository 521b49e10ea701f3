"""`ringlet ring restart` with this release alone: under load, what it refuses, and a failure half-way."""

import json
import os
import shutil
import signal
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import maintenance_test  # noqa: F401
import mixed_ring_test  # noqa: F401
from answers import until
from installed import InstalledRing, restart, steps
from members import replicated, states
from mixed_load import MixedLoad
from suite import BINARY, Folder, done, refused, ringlet, run_all, test


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


@test
def under_load():
    """Three nodes restart into the binary that is now at their path, in topology order and in their own processes, and no request fails"""
    with InstalledRing(flags_of=lambda number: ("--rack", f"rack{4 - number}")) as ring:
        one, two, three = ring.members
        replacement = shutil.copy(BINARY, ring.path / "replacement")
        for member in ring.members:
            member.install(replacement)
        with MixedLoad(ring.connect()) as load:
            load.goes_on("at first")
            outcome = done(restart(two, "--json", "--pause", 3))
            load.goes_on("after the restart")
        assert steps(outcome, "address", "method", "state", "unavailable") == [(m.address, "request", "done", []) for m in (three, one, two)]
        assert ring.starts() == [2, 2, 2]
        assert all(member.runs() and member.executes(replacement) for member in ring.members)
        assert all(member.words().count("stopped cleanly") == 1 for member in ring.members)


@test
def one_at_a_time():
    """A second rolling restart and a finalize are rejected while one runs, and its lock ends with it"""
    with InstalledRing() as ring:
        one, two, _ = ring.members
        began, go_on = ring.path / "began", ring.path / "go_on"
        command = f"touch {began}; until [ -e {go_on} ]; do sleep 0.1; done; exit 1"
        with ThreadPoolExecutor() as pool:
            first = pool.submit(restart, one, "--command", command)
            try:
                until("the first run has the lock", began.exists)
                refused(two.ask("ring", "finalize"), "during a rolling restart")
                refused(restart(two), "another `ringlet ring restart`")
            finally:
                go_on.touch()
        assert first.result().code == 1
        assert ring.starts() == [1, 1, 1]
        done(two.ask("ring", "finalize"))


@test
def refusals():
    """No node is stopped for a plan, a binary that cannot run, a lost quorum or a node that is down; a failure half-way says how to continue"""
    with InstalledRing() as ring:
        one, two, three = ring.members
        session = ring.connect()
        session.execute(replicated("safe"))
        session.execute("CREATE TABLE safe.t (id int PRIMARY KEY)")
        plan = done(restart(one, "--dry-run", "--json"))
        assert steps(plan, "address", "state") == [(member.address, "pending") for member in (two, three, one)]
        refused(restart(one, "--nodes", "nowhere"), "no node 'nowhere'")

        cut = ring.path / "cut"
        with open(BINARY, "rb") as whole:
            cut.write_bytes(whole.read(1 << 20))
        cut.chmod(0o755)
        for binary, why in ((cut, "ringlet"), (ring.path / "missing", "No such file"), ("/bin/true", "not a Ringlet binary")):
            three.install(binary)
            refused(restart(one), "no node was restarted", f"node {three.address}: {three.path}", why)
        three.install(BINARY)

        session.execute(replicated("pair", 2))
        session.execute("CREATE TABLE pair.t (id int PRIMARY KEY)")
        refused(restart(one), "no node was restarted", "keyspace pair at QUORUM", "--allow-unavailable")
        assert steps(restart(one, "--json"), "unavailable")[0] == ([{"kind": "quorum", "keyspace": "pair"}],)
        session.execute("DROP KEYSPACE pair")
        refused(restart(one, "--command", 'echo "at $RINGLET_NODE"; exit 3'), f"stopped at node {two.address} (1 of 3)", "status 3")
        assert ring.starts() == [1, 1, 1]

        # This one passes every check, and then ends instead of serving.
        three.install(script(ring.path / "fails", f'case "$*" in *--version*|*--help*|*--check*) exec {BINARY} "$@";; esac; exit 1'))
        outcome = restart(one, "--json", "--pause", 0, "--timeout", 8)
        refused(outcome, f"stopped at node {three.address} (2 of 3)", "does not respond", f"--nodes {three.address},{one.address}")
        assert steps(outcome, "state") == [("done",), ("failed",), ("pending",)] and ring.starts() == [1, 2, 1]

        until("the others notice", lambda: states(one)[three.address] == "down")
        refused(restart(one), f"node {three.address} is down")
        refused(restart(one, "--nodes", one.address), "keyspace safe at QUORUM", "schema and role changes")
        three.install(BINARY)
        ring.heal()
        done(restart(one, "--pause", 0, "--nodes", f"{three.address},{one.address}"))
        assert ring.starts() == [2, 2, 3]


@test
def lone_node():
    """A lone node restarts only with the flag and with settings that it accepts, and tells its service manager that it reloads"""
    with Folder() as folder, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(folder / "manager"))
        manager.settimeout(60)
        settings = folder / "ringlet.toml"
        settings.write_text('name = "before"\n')
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=str(folder / "manager")), InstalledRing(1, flags_of=lambda _: ("--config", settings)) as ring:
            [node] = ring.members
            done(ringlet("cql", node.address, "-e", f"{replicated('k', 1)}; CREATE TABLE k.t (id int PRIMARY KEY); INSERT INTO k.t (id) VALUES (7)"))
            refused(restart(node), "keyspace k at every consistency level")
            assert ringlet("ring", "--dry-run", "--host", node.address).code == 2
            settings.write_text('nmae = "after"\n')
            refused(restart(node, "--allow-unavailable"), "could not start this node", "nmae")
            settings.write_text(f'tls-client-ca = "{settings}"\n')
            refused(restart(node, "--allow-unavailable"), f"{settings}: cannot read the CA certificate")
            settings.write_text('name = "after"\n')
            assert "restarted 1 node" in done(restart(node, "--allow-unavailable")).out
            assert [manager.recv(99).split(b"\n")[0] for _ in range(3)] == [b"READY=1", b"RELOADING=1", b"READY=1"]
            assert node.get("status")["node"]["name"] == "after"
            assert done(ringlet("cql", node.address, "--json", "-e", "SELECT id FROM k.t")).rows() == [{"id": 7}]
            node.send(signal.SIGTERM)
            assert node.process.wait(30) == 0


@test
def with_passwords():
    """Only an administrator restarts a node, also through another one, and the password file of the first start may be gone by then"""
    with Folder() as folder:
        password, kept = folder / "first-start", folder / "kept"
        for file in (password, kept):
            file.write_text("a password for tests")
            file.chmod(0o600)
        admin, reader = [("--user", user, "--password-file", kept) for user in ("admin", "reader")]
        with InstalledRing(1) as ring:
            [one], two = ring.members[:], ring.member()
            ring.join(two, one)
            until("both have joined", lambda: list(states(one).values()) == ["up", "up"])
            one.kill()
            one.launch("--admin-password-file", password)
            until("it serves", lambda: one.starts() == 2)
            password.unlink()
            done(ringlet("cql", one.address, *admin, "-e", "CREATE ROLE reader WITH LOGIN = true AND PASSWORD = 'a password for tests'"))
            until("they reach each other", lambda: restart(two, *admin, "--dry-run", "--allow-unavailable").code == 0)
            refused(restart(two, *reader, "--nodes", one.address, "--allow-unavailable"), "no node was restarted")
            done(restart(two, *admin, "--nodes", one.address, "--allow-unavailable", "--pause", 0))
            assert ring.starts() == [3, 1]
            refused(one.ask("ring"), "login")


def frame(opcode, body):
    return struct.pack(">BBHBI", 4, 0, 0, opcode, len(body)) + body


def text(value):
    return struct.pack(">H", len(value)) + value


@test
def sigterm_drains():
    """On SIGTERM the Raft leader hands over its leadership and tells its drivers that it goes down, before it closes their connections"""
    with InstalledRing() as ring:
        until("all three vote", lambda: all(len(member.get("restart")["voters"]) == 3 for member in ring.members))
        ids = {node["host_id"]: node["address"] for node in json.loads(done(ring.members[0].ask("ring", "--json")).out)["nodes"]}
        address = ids[until("there is a leader", lambda: ring.members[0].get("restart")["leader"])]
        [leader] = [member for member in ring.members if member.address == address]
        with socket.create_connection((address, 9042), 60) as driver, driver.makefile("rb") as received:
            for request in (frame(0x01, b"\0\1" + text(b"CQL_VERSION") + text(b"3.0.0")), frame(0x0B, b"\0\1" + text(b"STATUS_CHANGE"))):
                driver.sendall(request)
                assert received.read(9)[4] == 0x02  # READY
            leader.send(signal.SIGTERM)
            assert text(b"DOWN") + b"\4" + socket.inet_aton(address) in received.read()
        assert leader.process.wait(30) == 0
        assert "transferred Raft leadership" in leader.words()


if __name__ == "__main__":
    run_all()
