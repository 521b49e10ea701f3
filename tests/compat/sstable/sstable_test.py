"""`ringlet sstable`: the golden files of Cassandra 3.11 to 5.0 imported, tables exported and imported again, and what is told of files that cannot be."""

import json
import pathlib
import resource
import shutil
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
import scylla_files as scylla  # noqa: E402
import scylla_sets_test  # noqa: E402, F401  its test runs with these
from suite import HOST, PORT, ROOT, Folder, Node, done, flipped, refused, ringlet, run_all, test  # noqa: E402

CQL = ["--host", HOST, "--port", PORT]
GOLDEN = ROOT / "tests/golden/cassandra"
MIXED = ("(p text, p2 int, c1 int, c2 text, s1 text static, s2 set<int> static, v int, w text, l list<text>, m map<text,int>, st set<text>, "
         "u addr, PRIMARY KEY ((p,p2),c1,c2)) WITH CLUSTERING ORDER BY (c1 DESC, c2 ASC)")
ALL_TYPES = ("(k int PRIMARY KEY, a ascii, b bigint, c blob, d boolean, e date, f decimal, g double, h duration, i float, j inet, l smallint, "
             "m text, n time, o timestamp, p timeuuid, q tinyint, r uuid, s varint, t frozen<tuple<int,text>>, u frozen<addr>, "
             "v frozen<list<int>>, w frozen<map<text,int>>, x frozen<set<uuid>>, y vector<float,3>, z vector<text,2>)")


def cql(statement, *flags):
    return done(ringlet("cql", HOST, PORT, "-e", statement, *flags))


def rows(statement):
    return cql(statement, "--json").rows()


def folder_of(name):
    version, table = name.split("/")
    return next((GOLDEN / version).glob(f"{table}-*"))


def make(keyspace, *tables):
    cql(f"DROP KEYSPACE IF EXISTS {keyspace}; CREATE KEYSPACE {keyspace} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}}; "
        f"USE {keyspace}; CREATE TYPE addr (street text, zip int, tags frozen<set<text>>); " + "; ".join(f"CREATE TABLE {table}" for table in tables))


def imported(table, *folders):
    return json.loads(done(ringlet("sstable", "import", *folders, "--table", table, *CQL, "--json")).out)


@test
def every_type_comes_over():
    """Every type's value is the one that was written, empty ones too, with its timestamp and what is left of its time to live."""
    make("sst_types", f"alltypes {ALL_TYPES}")
    summary = imported("sst_types.alltypes", folder_of("nb/alltypes"))
    assert (summary["partitions"], summary["rows"]) == (7, 7), summary
    one = rows("SELECT JSON * FROM sst_types.alltypes WHERE k = 1")[0]["[json]"]
    for value in ('"a": "asc"', '"f": -12.340', '"h": "1mo2d3h"', '"l": -7', '"s": -129', '"t": [7, "x"]', '"zip": 12', '"y": [1.0, 2.0, 3.5]',
                  '"m": "h\u00e9llo"', '"n": "01:02:03.004000000"', '"z": ["aa", "b"]'):
        assert value in one, (value, one)
    assert rows("SELECT writetime(m) FROM sst_types.alltypes WHERE k = 5") == [{"writetime(m)": 1797526941013611}]
    assert rows("SELECT k, m FROM sst_types.alltypes WHERE k = 3") == [{"k": 3, "m": ""}]


@test
def what_was_deleted_stays_deleted():
    """Rows, cells, elements, ranges and partitions that Cassandra had deleted hide what is older in the table, and not what is newer."""
    for version in ("nb", "oa"):
        make("sst_mixed", f"mixedz {MIXED}")
        old, new = 1600000000000000, 1800000000000000
        cql("USE sst_mixed; " + "; ".join(
            f"INSERT INTO mixedz (p, p2, c1, c2, v, m) VALUES ('{p}', {p2}, {c1}, 'x', 1, {{'old': 1}}) USING TIMESTAMP {stamp}"
            for p, p2, c1, stamp in [("a", 1, 1, old), ("a", 1, 15, old), ("a", 1, 25, old), ("a", 1, 16, new), ("a", 1, 40, old),
                                     ("dead", 4, 1, old), ("dead", 4, 2, new)]))
        for _ in range(2):  # a second time changes nothing
            imported("sst_mixed.mixedz", folder_of(f"{version}/mixedz"))
            found = {(r["p"], r["c1"], r["c2"]) for r in rows("SELECT p, c1, c2 FROM sst_mixed.mixedz")}
            assert found - {("b", 0, "")} == {("a", 40, "x"), ("a", 16, "x"), ("a", 4, "r4"), ("a", 2, "coll"), ("a", 2, "r2"), ("a", 0, "r0"),
                                              ("c", 7, "after"), ("dead", 2, "x")}, found
            row = rows("SELECT JSON l, m, st, u, s1, s2 FROM sst_mixed.mixedz WHERE p = 'a' AND p2 = 1 AND c1 = 2 AND c2 = 'coll'")[0]["[json]"]
            assert json.loads(row) == {"l": ["x", "y", "x", "z"], "m": {"k1": 1, "k2": 2, "k3": 3}, "st": ["q"],
                                       "u": {"street": "S", "zip": 5, "tags": None}, "s1": "stat", "s2": [1, 2, 3]}, row


@test
def counters_are_brought_to_their_values():
    """Counters have the values that they had, static ones too, and importing them again does not count twice."""
    make("sst_counts", "cnt (k text, c int, n counter, m counter, sc counter static, PRIMARY KEY (k,c))")
    for _ in range(2):
        imported("sst_counts.cnt", folder_of("nb/cnt"))
        assert rows("SELECT * FROM sst_counts.cnt WHERE k = 'a'") == [{"k": "a", "c": 0, "sc": 7, "m": -2, "n": 4}, {"k": "a", "c": 1, "sc": 7, "m": -2, "n": 6}]
        assert rows("SELECT m, n FROM sst_counts.cnt WHERE k = 'b' AND c = 9") == [{"m": 5, "n": None}]


@test
def snapshots_of_each_version():
    """Snapshots of Cassandra 3.11, 4.1 and 5.0 with BTI, with each compressor, give by their own schema.cql what that Cassandra answered."""
    with Folder() as folder, Node(folder / "data", "--telemetry=false") as node:
        for version in ("3.11", "4.1", "5.0-bti"):
            done(node.cql("DROP KEYSPACE IF EXISTS history; CREATE KEYSPACE history WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"))
            for table in (GOLDEN / version / "history").iterdir():
                done(ringlet("cql", "127.0.0.1", node.port, "-f", table / "schema.cql"))
                done(ringlet("sstable", "import", table, *node.cql_flags()))
            known = json.loads((GOLDEN / version / "answers.json").read_text())
            left = known["expires"] - time.time()
            for question, answer in known["answers"].items():
                living = [row for row in answer if left > 0 or row.get("p") != "expiring"]
                assert done(node.cql(question, "--json")).rows() == living, (version, question)
            for row in done(node.cql("SELECT ttl(v) FROM history.mixed WHERE p = 'expiring' AND p2 = 3", "--json")).rows():
                assert abs(row["ttl(v)"] - left) < 3600, (version, row, left)


@test
def exported_files_hold_the_same():
    """What a node exports is imported as the same rows with the same timestamps, from a snapshot and from a table as it is."""
    with Folder() as folder, Node(folder / "data") as node:
        flags = ["--port", node.port]
        done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; "
                      "CREATE TABLE k.a (p int, c text, s text static, l list<int>, m map<int, text>, v int, PRIMARY KEY (p, c)); "
                      "CREATE TABLE k.b (p int, c text, s text static, l list<int>, m map<int, text>, v int, PRIMARY KEY (p, c)); "
                      "CREATE TABLE k.counts (p int PRIMARY KEY, n counter); UPDATE k.counts SET n = n + 7 WHERE p = 1"))
        for n in range(5):
            done(node.cql(f"INSERT INTO k.a (p, c, s, l, m, v) VALUES ({n % 2}, 'r{n}', 's', [1, {n}], {{1: 'x'}}, {n}) USING TIMESTAMP {1000 + n}; "
                          f"UPDATE k.a USING TIMESTAMP 2000 AND TTL 1000000 SET l = l + [9], m[2] = 'y' WHERE p = {n % 2} AND c = 'r{n}'"))
        done(node.cql("DELETE FROM k.a WHERE p = 1 AND c > 'r2'; DELETE v FROM k.a WHERE p = 0 AND c = 'r4'"))
        done(ringlet("snapshot", "k", "--name", "one", "--http-port", node.http_port))
        done(ringlet("sstable", "export", folder / "data/snapshots/one", "--out", folder / "all"))
        done(ringlet("sstable", "export", "k.a", "--data", folder / "data", "--out", folder / "live", "--http-port", node.http_port))
        # The node expires a snapshot of this name if the command cannot delete it.
        refused(ringlet("sstable", "export", "k.a", "--data", folder, "--out", folder / "none", "--http-port", node.http_port), "snapshots/sstable_export-2")
        assert [path.name for path in (folder / "data/snapshots").iterdir()] == ["one"]
        question = "SELECT p, c, s, l, m, v, writetime(v), writetime(s) FROM k."
        expected = done(node.cql(question + "a", "--json")).out
        assert len(expected.splitlines()) == 4, expected
        for source in ("all", "live"):
            done(node.cql("TRUNCATE k.b"))
            done(ringlet("sstable", "import", folder / source / "k/a", "--table", "k.b", *flags))
            assert done(node.cql(question + "b", "--json")).out == expected
        done(node.cql("TRUNCATE k.counts"))
        done(ringlet("sstable", "import", folder / "all/k/counts", "--table", "k.counts", *flags))
        assert done(node.cql("SELECT n FROM k.counts", "--json")).rows() == [{"n": 7}]
        refused(ringlet("sstable", "export", folder / "data/snapshots/one", "--out", folder / "all"), "nb-1-big-Index.db")


@test
def files_that_do_not_fit_are_told():
    """Damage, an unread compressor or version, a wrong folder, and a table that is missing or another one: one sentence says what to do."""
    make("sst_odd", "mixedz (p int PRIMARY KEY, v int)", f"other {MIXED.replace('w text', 'w int')}", f"less {MIXED.replace('w text, ', '')}", f"fits {MIXED}")
    mixed = folder_of("nb/mixedz")

    def not_taken(folder, table, *words):
        refused(ringlet("sstable", "import", folder, "--table", table, *CQL), *words)

    not_taken(mixed, "sst_odd.mixedz", "primary key in the files differs")
    not_taken(mixed, "sst_odd.other", "column w is text", "int")
    not_taken(mixed, "sst_odd.less", "ADD w text")
    not_taken(mixed, "sst_odd.missing", "schema.cql")
    not_taken(GOLDEN, "sst_odd.other", "no sstables")
    not_taken(GOLDEN / "nowhere", "sst_odd.other", "nowhere")
    with Folder() as folder:
        copy = folder / "copy"
        shutil.copytree(mixed, copy)
        data, info = copy / "nb-1-big-Data.db", copy / "nb-1-big-CompressionInfo.db"
        flipped(mixed / data.name, 100, data)
        not_taken(copy, "sst_odd.fits", "Data.db is corrupt", "checksum")
        info.write_bytes((mixed / info.name).read_bytes().replace(b"\x00\x0dLZ4Compressor", b"\x00\x0dQatCompressor"))
        not_taken(copy, "sst_odd.other", "QatCompressor", "upgradesstables")
        data.rename(copy / "la-1-big-Data.db")
        not_taken(copy, "sst_odd.other", "la-1-big", "upgradesstables")


@test
def scylla_columns():
    """In ScyllaDB's layout a collection may stand before a simple column, and a user type in a set need not be called frozen."""
    make("sst_scylla", "t (p int, c int, a set<int>, b int, d set<frozen<addr>>, PRIMARY KEY (p, c))")
    address = scylla.java("User", "sst_scylla", b"addr".hex(), f"{b'street'.hex()}:{scylla.java('UTF8')}")
    with Folder() as folder:
        scylla.write_sstable(folder, {"a": scylla.java("Set", scylla.INT), "b": scylla.INT, "d": scylla.java("Set", address)},
                             scylla.row(1, scylla.int_cell(7), scylla.set_cells(scylla.int32(3)), scylla.set_cells(scylla.int32(1) + b"S")))
        imported("sst_scylla.t", folder)
    row = json.loads(rows("SELECT JSON a, b, d FROM sst_scylla.t")[0]["[json]"])
    assert (row["a"], row["b"], [one["street"] for one in row["d"]]) == ([3], 7, ["S"]), row


@test
def scylla_markers():
    """Ranges that meet without a boundary delete by their own timestamps, and a range that is empty deletes nothing."""
    make("sst_scylla", "t (p int, c int, v int, PRIMARY KEY (p, c))")
    cql("; ".join(f"INSERT INTO sst_scylla.t (p, c) VALUES (1, {c}) USING TIMESTAMP {scylla.EPOCH_US + (15 if c > 1 else 5)}" for c in range(8)))
    with Folder() as folder:
        scylla.write_sstable(folder, {"v": scylla.INT},
                             scylla.marker(scylla.START_BEFORE, 1, 10), scylla.marker(scylla.END_BEFORE, 3, 10),
                             scylla.marker(scylla.START_BEFORE, 3, 20), scylla.row(4, scylla.int_cell(1), timestamp=25),
                             scylla.marker(scylla.END_AFTER, 5, 20), scylla.marker(scylla.START_BEFORE, 7, 30), scylla.marker(scylla.END_BEFORE, 7, 30))
        imported("sst_scylla.t", folder)
    assert [row["c"] for row in rows("SELECT c FROM sst_scylla.t")] == [0, 2, 4, 6, 7]


@test
def scylla_tablets():
    """A folder may have more files than a process is given descriptors by default."""
    make("sst_scylla", "t (p int, c int, v int, PRIMARY KEY (p, c))")
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    with Folder() as folder:
        for c in range(200):
            scylla.write_sstable(folder, {"v": scylla.INT}, scylla.row(c, scylla.int_cell(c)), generation=c)
        resource.setrlimit(resource.RLIMIT_NOFILE, (100, limits[1]))
        try:
            imported("sst_scylla.t", folder)
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, limits)
    assert [row["v"] for row in rows("SELECT v FROM sst_scylla.t")] == list(range(200))


@test
def scylla_checksums_of_small_chunks():
    """CRC.db may have any chunk size, and a chunk that fails its checksum is still found."""
    make("sst_scylla", "t (p int, c int, v int, PRIMARY KEY (p, c))")
    with Folder() as folder:
        data = scylla.write_sstable(folder, {"v": scylla.INT}, *(scylla.row(c, scylla.int_cell(c)) for c in range(1000)), chunk_bytes=4096)
        assert imported("sst_scylla.t", folder)["rows"] == 1000
        flipped(data, 5000, data)
        refused(ringlet("sstable", "import", folder, "--table", "sst_scylla.t", *CQL), "corrupt", "byte 4096")


@test
def scylla_compact_tables():
    """Rows of compact tables may lack their last clustering columns or have no value; deleting a short row deletes no longer one."""
    make("sst_scylla", "short (p int, c int, d int, v int, PRIMARY KEY (p, c, d)) WITH COMPACT STORAGE",
         "keys (p int, c int, PRIMARY KEY (p, c)) WITH COMPACT STORAGE", "plain (p int, c int, d int, v int, PRIMARY KEY (p, c, d))")
    cql("USE sst_scylla; INSERT INTO keys (p, c) VALUES (1, 2) USING TIMESTAMP 1; "
        "INSERT INTO short (p, c, v) VALUES (1, 2, 0) USING TIMESTAMP 1; INSERT INTO short (p, c, d, v) VALUES (1, 2, 3, 4) USING TIMESTAMP 1")
    with Folder() as folder:
        scylla.write_sstable(folder, {"v": scylla.INT}, scylla.compact_row([1, None], scylla.timed_cell(scylla.int32(7))),
                             scylla.compact_row([1, 0], scylla.timed_cell(scylla.int32(8))), scylla.deleted_row([2, None]), clusterings=2)
        imported("sst_scylla.short", folder)
        assert [list(row.values()) for row in rows("SELECT c, d, v FROM sst_scylla.short")] == [[1, None, 7], [1, 0, 8], [2, 3, 4]]
        refused(ringlet("sstable", "import", folder, "--table", "sst_scylla.plain", *CQL), "WITH COMPACT STORAGE")
        scylla.write_sstable(folder, {"value": scylla.java("Empty")}, scylla.compact_row([1], scylla.timed_cell(b"")),
                             scylla.compact_row([2], scylla.deleted_cell()))
        imported("sst_scylla.keys", folder)
        assert rows("SELECT c FROM sst_scylla.keys") == [{"c": 1}]


@test
def another_partitioner():
    """A set with a file of another partitioner is rejected before any row is imported, and is not called corrupt."""
    make("sst_scylla", "t (p int, c int, v int, PRIMARY KEY (p, c))")
    with Folder() as folder:
        for generation, partitioner in enumerate(("Murmur3Partitioner", "RandomPartitioner")):
            scylla.write_sstable(folder, {"v": scylla.INT}, scylla.row(1, scylla.int_cell(1)), generation=generation, partitioner=partitioner)
        outcome = ringlet("sstable", "import", folder, "--table", "sst_scylla.t", *CQL)
    refused(outcome, "written with RandomPartitioner", "COPY TO")
    assert "corrupt" not in outcome.err and rows("SELECT * FROM sst_scylla.t") == [], outcome


@test
def scylla_schema():
    """ScyllaDB's default options make a table, which is described in Cassandra's words; one that was to be encrypted is refused."""
    make("sst_scylla", "t (p int PRIMARY KEY) WITH compaction = {'class': 'IncrementalCompactionStrategy', 'sstable_size_in_mb': '1000'} "
         "AND compression = {'sstable_compression': 'LZ4WithDictsCompressor'} AND tablets = {'min_tablet_count': '8'} "
         "AND speculative_retry = '99.0PERCENTILE' AND tombstone_gc = {'mode': 'timeout', 'propagation_delay_in_seconds': '3600'}")
    described = cql("DESCRIBE TABLE sst_scylla.t").out
    assert "compaction.SizeTieredCompactionStrategy" in described and "compress.LZ4Compressor" in described, described
    cql("ALTER TABLE sst_scylla.t WITH compaction = {'class': 'NullCompactionStrategy'}")
    assert "'enabled': 'false'" in cql("DESCRIBE TABLE sst_scylla.t").out
    encrypted = ringlet("cql", HOST, PORT, "-e", "ALTER TABLE sst_scylla.t WITH scylla_encryption_options = {'secret_key_strength': '128'}")
    assert encrypted.code == 1 and "scylla_encryption_options" in encrypted.err, encrypted


if __name__ == "__main__":
    run_all()
