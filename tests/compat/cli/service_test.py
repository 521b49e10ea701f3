"""The node as a service: what it is configured with, and what it tells whoever started it."""

import os
import re
import shutil
import socket
import time
from unittest import mock

from suite import Folder, Node, done, ringlet, test


@test
def service_manager_is_told():
    """A service manager is told when the node is ready, that it lives, and that it stops."""
    with Folder() as folder, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(folder / "manager"))
        manager.settimeout(30)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=str(folder / "manager"), WATCHDOG_USEC="100000"), Node(folder / "data") as node:
            assert [manager.recv(99) for _ in range(3)] == [b"READY=1", b"WATCHDOG=1", b"WATCHDOG=1"]
            node.stop()
        words = []
        while b"STOPPING=1" not in words:
            words.append(manager.recv(99))
        assert set(words) <= {b"WATCHDOG=1", b"STOPPING=1"}


def eventually(holds, seconds=30):
    end = time.time() + seconds
    while not holds():
        assert time.time() < end, "that did not come about"
        time.sleep(0.1)


@test
def deleted_files_are_noticed():
    """A node whose commit log or data somebody deletes loses nothing, one that has lost its whole directory says so and refuses writes."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                      "CREATE TABLE k.t (k int PRIMARY KEY); INSERT INTO k.t (k) VALUES (1)"))
        done(ringlet("flush", "--http-port", node.http_port))
        done(node.cql("INSERT INTO k.t (k) VALUES (2)"))
        shutil.rmtree(folder / "data" / "commitlog")
        shutil.rmtree(folder / "data" / "sstables")
        done(node.cql("INSERT INTO k.t (k) VALUES (3)"))
        eventually(lambda: len(list((folder / "data" / "sstables").glob("*/*.sst"))) >= 2 and (folder / "data" / "commitlog").exists())
        eventually(lambda: ringlet("status", "--http-port", node.http_port).code == 0)
        node.kill()
        with node:
            assert sorted(row["k"] for row in done(node.cql("SELECT k FROM k.t", "--json")).rows()) == [1, 2, 3]
            (folder / "data").rename(folder / "moved")
            eventually(lambda: "The data directory was moved" in ringlet("status", "--http-port", node.http_port).out)
            (folder / "moved").rename(folder / "data")
            eventually(lambda: ringlet("status", "--http-port", node.http_port).code == 0)
            shutil.rmtree(folder / "data")
            eventually(lambda: node.cql("INSERT INTO k.t (k) VALUES (4)").code != 0)
            assert "The data directory is missing" in ringlet("status", "--http-port", node.http_port).out


@test
def every_setting_is_explained():
    """The file that `ringlet config` writes is accepted as it is, and with every setting in it taken at its word."""
    text = done(ringlet("config", "--memory", "64M")).out
    assert '\nmemory = "64M"\n' in text
    with Folder() as folder:
        for name, settings in (("as-it-is", text), ("all", re.sub(r"(?m)^#(?=[a-z-]+ = )", "", text))):
            (folder / f"{name}.toml").write_text(settings)
            with Node(folder / name, "--config", folder / f"{name}.toml") as node:
                done(node.cql("SELECT key FROM system.local"))
