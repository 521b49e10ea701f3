"""Compactions, joins, restores, exports and `inspect` on the fixtures of every release."""

import json
import shutil
import time

import damage_test  # noqa: F401
from answers import until
from each_release import for_each_release
from nodes import Node, fixed_network
from record import SNAPSHOT, all_up
from recorded import compare
from suite import done, run_all


@for_each_release("stopped")
@for_each_release("killed")
@for_each_release("killed_after_flush")
def compacted(folder, answers):
    """Rows, write times and TTLs are the same after a compaction and a restart with another number of shards."""
    with Node(folder) as node:
        node.start()
        node.admin("flush")
        node.admin("compact")
        node.stop()
    with Node(folder, shards=1) as node:
        compare(node.start().connect(), answers["rows"])


@for_each_release("killed_after_flush")
def joined(folder, answers):
    """The upgraded node becomes a ring of two, and the new node gets its schema and its share of the rows."""
    with fixed_network(), Node(folder, number=1) as first, Node(folder, "second", number=2) as second:
        second.start("--join", first.address, "--token", first.start().admin("invite").strip())
        until("the node has joined", lambda: all_up(first, 2) and all_up(second, 2))
        compare(second.connect(), [answer for answer in answers["rows"] if "host_id" not in answer["query"]])


@for_each_release("stopped")
def telemetry(folder, _):
    """The node goes on recording into the telemetry tables that the release made."""
    with Node(folder, telemetry=True) as node:
        begun = time.time()
        session = node.start().connect()
        until("there is a new reading", lambda: any(row[0] > begun * 1e6 for row in session.execute("SELECT writetime(value) FROM telemetry.latest")))


@for_each_release("stopped")
def restore_in_place(folder, answers):
    """In its own directory the snapshot restores, and the backups go on without a gap."""
    with Node(folder, "data", "--incremental-backups", "on") as node:
        session = node.start().connect()
        session.execute("INSERT INTO plant.emptied (id, v) VALUES (8, 'after the upgrade')")
        node.admin("backup", "flush")
        with Node(folder, "other") as other:
            other.start()
            for part in ("snapshots", "backups"):
                shutil.copytree(node.data / part, other.data / part, dirs_exist_ok=True)
            other.admin("restore", SNAPSHOT, "--with-backups")
            assert sorted(other.connect().execute("SELECT id FROM plant.emptied")) == [(7,), (8,)]
        for keyspace in ("plant", "volatile"):
            session.execute(f"DROP KEYSPACE {keyspace}")
        node.admin("restore", SNAPSHOT, "plant")
        node.admin("restore", SNAPSHOT, "volatile")
        compare(session, answers["snapshot"])


@for_each_release("stopped")
def converted_files(folder, _):
    """After the first start no sstable is of 49c4b78, in snapshots and backups neither, and hard links are still hard links."""
    def linked_names():
        names = {}
        for path in [*node.data.glob("snapshots/*/*/*.sst"), *node.data.glob("backups/*/*/*.sst")]:
            names.setdefault(path.stat().st_ino, set()).add(path)
        return {frozenset(paths) for paths in names.values()}

    with Node(folder, "data", "--incremental-backups", "off") as node:
        before = linked_names()
        later = {path.read_bytes()[-16] for path in node.data.rglob("*.sst")} - {2}  # 2 is the version of 49c4b78
        node.start().stop()
        assert linked_names() == before and max(map(len, before)) > 1
        assert {path.read_bytes()[-16] for path in node.data.rglob("*.sst")} == {3, 4} | later  # 4 marks the file with the large row


@for_each_release("stopped")
def restore_elsewhere(folder, answers):
    """Copied into a running new node, the snapshot restores to what the release restored, alone and with its backups."""
    for name, flags in (("snapshot", []), ("backups", ["--with-backups"])):
        with Node(folder, name) as node:
            node.start()
            for part in ("snapshots", "backups"):
                shutil.copytree(folder / "data" / part, node.data / part, dirs_exist_ok=True)
            node.admin("restore", SNAPSHOT, *flags)
            compare(node.connect(), answers[name])
            node.admin("verify")


@for_each_release("stopped")
def lake_export(folder, answers):
    """The snapshot is exported to a data lake without a node."""
    done(Node(folder).run("lake", "export", f"data/snapshots/{SNAPSHOT}", "--out", "lake", "--format", "json"))
    exported = [json.loads(line) for path in folder.glob("lake/plant.readings/**/part*") for line in path.read_text().splitlines()]
    recorded = next(answer for answer in answers["snapshot"] if answer["query"].endswith('"readings"'))
    assert recorded["query"].startswith('SELECT "at", "note", writetime("note"), ttl("note"), "sensor"')
    assert sorted((row["at"], row["note"], row["sensor"]) for row in exported) == sorted((row[0], row[1], row[4]) for row in recorded["rows"])


@for_each_release("stopped")
def sstable_export(folder, _):
    """The snapshot is exported as Cassandra's sstables without a node."""
    said = done(Node(folder).run("sstable", "export", f"data/snapshots/{SNAPSHOT}", "--table", "plant.readings", "--out", "files")).out
    assert "500 rows" in said and list(folder.glob("files/plant/readings/*-Data.db")), said


@for_each_release("stopped")
def inspect(folder, _):
    """`inspect` finds no damage in any kind of file, and changes nothing."""
    node = Node(folder)
    patterns = ["metadata.db", "schema.log", "commitlog/*.log", "sstables/*/*.sst", "snapshots/*/manifest", "backups/*/log"]
    for pattern in patterns:
        paths = sorted(node.data.glob(pattern))[:8]
        assert paths, pattern
        for path in paths:
            before = path.read_bytes()
            facts = json.loads(done(node.run("inspect", path, "--json")).out)
            assert facts["damage"] == [] and facts.get("file_bytes", len(before)) == len(before) and path.read_bytes() == before, facts


if __name__ == "__main__":
    run_all()
