"""The node's log as an operator meets it, and what a start makes of its data directory. Run by cli_test.py."""

import json
import os
import pathlib
import signal
import socket
import stat
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import Folder, Node, done, refused, ringlet, test  # noqa: E402


def told(node, how):
    """Ends the node, and returns the lines of its log."""
    node.process.send_signal(how)
    return node.process.communicate(timeout=15)[1].splitlines()


@test
def log_of_a_life():
    """The log tells a new node from one that had stopped and one that was killed, and who changed what; `ringlet log` reads it back."""
    with Folder() as folder:
        node = Node(folder / "data", "--telemetry=false")
        with node:
            done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"))
            admin = ["--http-port", node.http_port]
            done(ringlet("snapshot", "--name", "before", *admin))
            lines = [json.loads(line) for line in done(ringlet("log", "--json", *admin)).out.splitlines()]
            assert {"time", "level", "component", "text"} == set(lines[0]), lines
            for component, words in (("node", "created a new, empty node in"), ("node", "is ready"),
                                     ("audit", "CREATE KEYSPACE k"), ("audit", 'take a snapshot "before"')):
                assert any(line["component"] == component and words in line["text"] for line in lines), (words, lines)
            assert "is ready" not in done(ringlet("log", "--level", "warning", *admin)).out
            last = told(node, signal.SIGHUP)
            assert node.process.returncode == 0 and last[-1].endswith("stopped cleanly"), last
        with node:
            before = done(ringlet("log", "--http-port", node.http_port)).out
            assert "CREATE KEYSPACE k" in before and "stopped cleanly" in before, before
            assert "after a clean shutdown" in told(node, signal.SIGKILL)[0]
        with node:
            assert "kill -9" in told(node, signal.SIGTERM)[0]


@test
def log_formats():
    """The log is lines for people, objects for programs, or what systemd's journal takes; a failed start too."""
    with Folder() as folder:
        for form, is_right in (("text", lambda line: line[4] == "-" and " info " in line), ("json", json.loads),
                               ("journal", lambda line: line.startswith("<6>"))):
            with Node(folder / form, "--telemetry=false", "--log-format", form) as node:
                assert all(is_right(line) for line in told(node, signal.SIGTERM))
        (folder / "file").write_text("")
        outcome = ringlet("serve", "--data", folder / "file", "--log-format", "journal")
        assert outcome.code == 1 and outcome.err.startswith("<3>node: "), outcome


@test
def missing_disk():
    """A directory whose disk is not mounted is no new node: not with --must-exist, and never where its parent is missing."""
    with Folder() as folder:
        for path in (folder / "none", folder):
            refused(ringlet("serve", "--data", path, "--must-exist"), str(path), "mounted")
        refused(ringlet("serve", "--data", folder / "mnt/none"), "mkdir -p")
        assert list(folder.iterdir()) == []


@test
def nowhere_to_listen():
    """A node that could not be reached is not made: its port is in use, or the machine has no such address."""
    with Folder() as folder, socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        port = taken.getsockname()[1]
        for flag in ("--cql-port", "--http-port"):
            refused(ringlet("serve", "--data", folder / "new", "--cql-port", 0, "--http-port", 0, flag, port), "address is in use")
        refused(ringlet("serve", "--data", folder / "new", "--listen", "192.0.2.1", "--insecure-listen", "i-accept-the-risk"), "no such address")
        assert list(folder.iterdir()) == []


@test
def open_directory():
    """A data directory that anybody may write to is shut, and the log says so; one that everybody shares is refused."""
    with Folder() as folder:
        shared = folder / "data"
        shared.mkdir()
        os.chmod(shared, 0o1777)
        refused(ringlet("serve", "--data", shared), str(shared))
        os.chmod(shared, 0o777)
        with Node(shared, "--telemetry=false") as node:
            assert stat.S_IMODE(shared.stat().st_mode) == 0o755
            assert "write access is now limited to its owner" in told(node, signal.SIGTERM)[0]
