"""Damaged files of release 49c4b78, and files of versions that no release knows. Run by extended_test.py."""

import json
import struct

import xxhash
from cassandra.cluster import NoHostAvailable
from nodes import Node
from record import SNAPSHOT
from recorded import checksum, compare, unpack
from suite import Folder, done, flipped, refused, test

FUTURE = 99


def recorded_table(answers, name):
    return [answer for answer in answers if answer["query"].endswith(f'"{name}"')]


def largest_sstable_of(node, table):
    """By its folder, whose name is the id that the schema log has before the table's name."""
    log = (node.data / "schema.log").read_bytes()
    at = log.index(b"\x05plant" + bytes([len(table)]) + table.encode())
    folder = next(path for path in (node.data / "sstables").iterdir() if path.name.replace("-", "") == log[at - 16:at].hex())
    return max(folder.iterdir(), key=lambda path: path.stat().st_size)


@test
def damaged_sstable():
    """Wherever an sstable of 49c4b78 is damaged, the node starts, reads that need the file fail, and scrub saves most of its rows."""
    for place in ("data", "properties", "footer"):
        with Folder() as folder, Node(folder) as node:
            answers = unpack("49c4b78", "killed_after_flush", folder)["rows"]
            path = largest_sstable_of(node, "readings")
            properties = struct.unpack_from("<Q", path.read_bytes(), path.stat().st_size - 96)[0]
            flipped(path, {"data": 100, "properties": properties + 3, "footer": -40}[place], path)
            refused(node.run("inspect", path), "damaged")
            session = node.start().connect()
            compare(session, [answer for answer in answers if "plant.readings" not in answer["query"] and '"readings"' not in answer["query"]])
            try:
                rows = list(session.execute("SELECT * FROM plant.readings"))
            except NoHostAvailable:  # how the driver reports a server error
                rows = None
            assert rows is None and path.name in node.output(), (place, node.output())
            node.ask("scrub", "plant.readings")
            assert session.execute("SELECT count(*) FROM plant.readings").one()[0] > 140, place


@test
def damaged_sstable_of_other_shards():
    """Scrub recovers the readable rows of a corrupt sstable that was written with another number of shards."""
    with Folder() as folder, Node(folder, shards=1) as node:
        unpack("49c4b78", "killed_after_flush", folder)
        path = largest_sstable_of(node, "readings")
        flipped(path, 100, path)
        node.start().ask("verify", "plant.readings")
        node.ask("scrub", "plant.readings")
        assert any(path.name in kept.name for kept in (node.data / "quarantine").iterdir())
        assert node.connect().execute("SELECT count(*) FROM plant.readings").one()[0] > 140


@test
def damaged_metadata():
    """With metadata.db or schema.log of 49c4b78 damaged or lost, all rows are there. With both damaged, nothing is changed."""
    for names, lose in ((["metadata.db"], False), (["metadata.db"], True), (["schema.log"], False), (["metadata.db", "schema.log"], False)):
        with Folder() as folder, Node(folder) as node:
            answers = unpack("49c4b78", "stopped", folder)["rows"]
            for path in (node.data / name for name in names):
                path.unlink() if lose else flipped(path, 5000, path)
            if len(names) == 1:
                compare(node.start().connect(), [answer for answer in answers if "host_id" not in answer["query"]])  # a rebuild makes a new id
                assert names[0] in node.output()
                continue
            before = {path: path.read_bytes() for path in node.data.rglob("*") if path.is_file() and path.name != "LOCK"}
            refused(node.run(*node.serve_arguments()), "metadata.db", "schema.log", "unchanged")
            assert before == {path: path.read_bytes() for path in node.data.rglob("*") if path.is_file() and path.name != "LOCK"}


@test
def damaged_snapshot():
    """A damaged manifest and backup log of 49c4b78 do not stop the migration, and a restore names them."""
    with Folder() as folder, Node(folder) as node:
        answers = unpack("49c4b78", "stopped", folder)["rows"]
        log = max(node.data.glob("backups/*/log"))
        flipped(log, log.stat().st_size - 300, log)
        manifest = next(node.data.glob("snapshots/dropped-*/manifest"))
        flipped(manifest, -20, manifest)
        compare(node.start().connect(), recorded_table(answers, "readings"))
        refused(node.ask("restore", manifest.parent.name), "manifest", "checksum")
        refused(node.ask("restore", SNAPSHOT, "--with-backups"), f"{log.parent.name}/log")


def from_the_future(path):
    """Gives the file another version, with valid checksums."""
    content = bytearray(path.read_bytes())
    if path.suffix == ".sst":
        struct.pack_into("<I", content, len(content) - 16, FUTURE)
        struct.pack_into("<I", content, len(content) - 12, checksum(content[-128:-12], 0x52494E474C535354))
    else:
        struct.pack_into("<I", content, 8, FUTURE)
        if path.name == "manifest":
            struct.pack_into("<Q", content, len(content) - 8, xxhash.xxh3_64_intdigest(bytes(content[:-8]), struct.unpack_from("<Q", content)[0]))
        else:
            header = 60 if path.parent.name == "commitlog" else 12
            struct.pack_into("<I", content, header, checksum(content[:header], 0))
    path.unlink()  # it may be a hard link
    path.write_bytes(content)
    return path


def refused_for_its_version(outcome, path):
    refused(outcome, path.name, str(FUTURE), "that wrote it")
    assert not any(word in outcome.out + outcome.err for word in ("corrupt", "damaged", "DO NOT HOLD")), outcome


@test
def unknown_versions():
    """A file of an unknown version is refused with its name, its version and the remedy, is not called damaged, and stays where it is."""
    for scene, pattern in (("stopped", "data/sstables/*/*.sst"), ("stopped", "data/commitlog/*.log"), ("stopped", "data/schema.log"),
                           ("stopped", f"data/snapshots/{SNAPSHOT}/manifest"), ("stopped", "data/backups/*/log"), ("ring", "node1/hints/*/1")):
        with Folder() as folder, Node(folder) as node:
            unpack("c8fff28", scene, folder)
            path = from_the_future(max(folder.glob(pattern)))
            refused_for_its_version(node.run("inspect", path), path)
            if path.name == "manifest":
                refused_for_its_version(node.start().ask("restore", SNAPSHOT), path)
                refused_for_its_version(node.run("lake", "export", path.parent, "--out", "lake"), path)
            elif path.suffix:
                refused_for_its_version(node.run(*node.serve_arguments()), path)
            assert path.exists() and not (node.data / "quarantine").exists()


@test
def inspect_tells_old_versions():
    """`inspect` shows the version that a file of 49c4b78 has, and commands for a stopped node say how to migrate it."""
    with Folder() as folder, Node(folder) as node:
        unpack("49c4b78", "stopped", folder)
        facts = json.loads(done(node.run("inspect", largest_sstable_of(node, "readings"), "--json")).out)
        assert (facts["format_version"], facts["table"]) == (2, "plant.readings"), facts
        assert json.loads(done(node.run("inspect", "data/metadata.db", "--json")).out)["format_version"] == 1
        refused(node.run("role", "recover", "--data", "data", "--new-password-file", node.use_admin_login()), "metadata.db", "49c4b78", "ringlet serve")
