"""A node whose file system has become read-only, as a worn card does."""

import contextlib
import subprocess

from suite import Folder, Node, Skip, done, refused, ringlet, test

SCHEMA = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; CREATE TABLE k.t (id int PRIMARY KEY, v text)"


def insert(node: Node, ids: range) -> None:
    done(node.cql(";".join(f"INSERT INTO k.t (id, v) VALUES ({i}, 'row {i}')" for i in ids)))


@test
def export_from_read_only_disk() -> None:
    """--export-only serves the sstables and the commit log of a read-only disk, with any number of shards, and a plain start recommends it"""
    with Folder() as folder, contextlib.ExitStack() as cleanup:
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256m", "none", folder], capture_output=True, check=False).returncode != 0:
            raise Skip("this machine does not allow mounting a tmpfs")
        cleanup.callback(subprocess.run, ["umount", folder], check=True)
        with Node(folder / "data", "--shards", 2) as node:
            done(node.cql(SCHEMA))
            insert(node, range(50))
            done(ringlet("flush", "--http-port", node.http_port))
            insert(node, range(50, 100))
            done(node.cql("DELETE FROM k.t WHERE id = 0"))
        subprocess.run(["mount", "-o", "remount,ro", folder], check=True)
        refused(ringlet(*node.serve_arguments()), "Read-only file system", "--export-only")
        for shards in (2, 1):
            with Node(folder / "data", "--export-only", "--shards", shards) as node:
                exported = done(ringlet("export", "k.t", "-", *node.cql_flags())).out.splitlines()
                assert sorted(exported[1:]) == sorted(f"{i},row {i}" for i in range(1, 100)), exported
                refused(node.cql("INSERT INTO k.t (id) VALUES (100)"), "accepts no changes")
                refused(ringlet(*Node(folder / "data", "--export-only").serve_arguments()), "is in use")
                node.stop()
