"""Statements that only Ringlet accepts, and their neighbours that Cassandra accepts too. Run as a program, it checks both lists against the
Apache Cassandra at HOST PORT."""

import sys
from collections.abc import Callable
from typing import Any

from cassandra import ConsistencyLevel, InvalidRequest
from cassandra.cluster import Cluster, NoHostAvailable, Session
from cassandra.protocol import ErrorMessage
from cassandra.query import BatchStatement, SimpleStatement

Case = str | Callable[[Session], Any]
SIMPLE = "{'class': 'SimpleStrategy', 'replication_factor': 1}"
LARGE = "x" * 70000

SCHEMA = [
    "CREATE TYPE pair (a int, b int)",
    "CREATE TABLE t (k int, c int, d int, v int, w double, s text, ts timestamp, id timeuuid, l list<int>, m map<int, int>, PRIMARY KEY (k, c, d))",
    "CREATE TABLE r (k int, at timestamp, w double, PRIMARY KEY (k, at))",
    "CREATE TABLE u (k int PRIMARY KEY, p pair, f frozen<pair>, gone frozen<pair>, x 'CompositeType(AsciiType, Int32Type)')",
    "CREATE TABLE i (k int PRIMARY KEY, s text, l list<text>, e set<text>, plain text)",
    "CREATE TABLE x (k int, c int, d int, PRIMARY KEY (k, c, d))", "CREATE INDEX ON x (c)", "ALTER TABLE u DROP gone",
    "CREATE INDEX ON i (s)", "CREATE INDEX ON i (l)", "CREATE INDEX ON i (e)",
    "INSERT INTO t (k, c, d, v, w, s, ts, l) VALUES (1, 1, 1, 1, 1, 'a', 0, [1])",
]


def bound(text: str, *values: object) -> Case:
    def run(session: Session) -> None:
        session.execute(session.prepare(text), values)
    run.__doc__ = text
    return run


def serial(text: str) -> Case:
    def run(session: Session) -> None:
        session.execute(SimpleStatement(text, consistency_level=ConsistencyLevel.SERIAL))
    run.__doc__ = text
    return run


def batch(*texts: str) -> Case:
    def run(session: Session) -> None:
        message = BatchStatement()
        for text in texts:
            message.add(text)
        session.execute(message)
    run.__doc__ = "; ".join(texts)
    return run


def filtered(*conditions: str) -> list[Case]:
    return [f"SELECT * FROM t WHERE {condition} ALLOW FILTERING" for condition in conditions]


def selected(*selectors: str) -> list[Case]:
    return [f"SELECT {selector} FROM r WHERE k = 1" for selector in selectors]


def options(*settings: str) -> list[Case]:
    return [f"ALTER TABLE r WITH {setting}" for setting in settings]


CONDITION = "UPDATE t SET v = 1 WHERE k = 1 AND c = 1 AND d = 1 IF v = 1"
ONLY_RINGLET: list[Case] = [
    *filtered("c BETWEEN 1 AND 2", "token(k) BETWEEN 1 AND 2", "k = 1 AND (c, d) BETWEEN (1, 1) AND (2, 2)", "v = CAST(1 AS int)",
              "s LIKE 'a%'", "k = 1 AND (d) > (1)", "k = 1 AND c > 0 AND (d) > (1)", "w = coalesce((double) 1.0, (double) 2.0)",
              "id < maxTimeuuid('9999-12-31')", "id > min_timeuuid('0001-01-01')", "ts > floor(toTimestamp(now()), 1d, 'Europe/Berlin')"),
    "SELECT * FROM t BYPASS CACHE", "SELECT * FROM t USING TIMEOUT 1s", "TRUNCATE r USING TIMEOUT 1s",
    "INSERT INTO r (k, at) VALUES (1, 0) USING TIMEOUT 1s", "DELETE FROM t WHERE k = 2 AND c BETWEEN 1 AND 2",
    "BEGIN BATCH USING TIMEOUT 1s INSERT INTO r (k, at) VALUES (1, 0) APPLY BATCH",
    "BEGIN BATCH UPDATE r USING TIMEOUT 1s SET w = 1 WHERE k = 1 AND at = 0 APPLY BATCH",
    batch("INSERT INTO r (k, at) VALUES (1, 0) USING TIMEOUT 1s"),
    *selected("coalesce(w, w)", "first(w)", "last(w)", "percentile(w, 95)", "median(w)", "stddev(w)", "increase(w)", "time_weighted_avg(w)",
              "reading(w)", "abs(system.last(w))", "floor(at, 1d, 'Europe/Berlin')", "1", "true", "[1, 2]", "(k, 1)", "{1: k}", "CAST(1 AS text)",
              "dateOf(now())", "unixTimestampOf(now())"),
    "SELECT s, count(*) FROM t GROUP BY s ALLOW FILTERING", "SELECT k, max(v) FROM t GROUP BY k HAVING max(v) > 0",
    "SELECT k, max(v) FROM t GROUP BY k ORDER BY max(v) DESC", "SELECT k, max(v) AS top FROM t GROUP BY k ORDER BY top",
    "SELECT avg(w) FROM r WHERE k = 1 GROUP BY k, floor(at, 1h) FILL(null)",
    "SELECT avg(w) FROM r WHERE k = 1 GROUP BY k, floor(at, 1d, 'Europe/Berlin')",
    "SELECT * FROM x WHERE c = 1 AND (d) > (1) ALLOW FILTERING", serial("SELECT * FROM t WHERE k IN (1, 2) LIMIT 5"),
    bound("SELECT * FROM t WHERE k = :select", 1), bound("SELECT * FROM t WHERE id < maxTimeuuid(?) ALLOW FILTERING", 253402214400000),
    bound("INSERT INTO i (k, s) VALUES (1, ?)", LARGE), bound("UPDATE i SET l = l + ? WHERE k = 1", [LARGE]),
    bound("UPDATE i SET e = e + ? WHERE k = 1", {LARGE}), bound("SELECT * FROM i WHERE s = ?", LARGE),
    "UPDATE t SET l[scylla_timeuuid_list_index(50554d6e-29bb-11e5-b345-feff819cdc9f)] = 1 WHERE k = 1 AND c = 1 AND d = 1",
    f"BEGIN BATCH {CONDITION}; UPDATE t SET w = 1 WHERE k IN (1, 1) AND c = 1 AND d = 1; APPLY BATCH",
    batch(CONDITION, "UPDATE t SET w = 1 WHERE k IN () AND c = 1 AND d = 1"),
    """INSERT INTO u JSON '{"k": 1, "x": "xy:5"}'""", """UPDATE u SET x = fromJson('"xy:5"') WHERE k = 1""",
    *options("comment = hello", "in_memory = false", "retention = {}", "series = {}", "tombstone_gc = {'mode': 'repair'}", "cdc = {'enabled': false}",
             "paxos_grace_seconds = 1", "read_repair_chance = 0", "dclocal_read_repair_chance = 0", "caching = {'enabled': true}",
             "compaction = {'class': 'IncrementalCompactionStrategy'}", "compression = {'class': 'LZ4WithDictsCompressor'}",
             "compression = {'sstable_compression': 'LZ4Compressor'}", "compression = {'class': 'LZ4Compressor', 'chunk_length_kb': 16}",
             "compression = {'class': 'LZ4Compressor', 'crc_check_chance': 1}",
             "compression = {'class': 'LZ4Compressor', 'max_compressed_length': 100}",
             "compression = {'class': 'LZ4Compressor', 'compression_level': 2}"),
    "CREATE TABLE unordered (k int, c int, PRIMARY KEY (k, c)) WITH CLUSTERING ORDER BY (c)", "ALTER TABLE u ADD gone frozen<pair>",
    "CREATE TABLE kept (k int PRIMARY KEY) WITH retention = {'max_age': '1d'}", "ALTER TABLE u DROP p",
    "ALTER KEYSPACE stand_in WITH retention = {}", f"ALTER KEYSPACE stand_in WITH replication = {SIMPLE} AND tablets = {{'enabled': false}}",
    "CREATE KEYSPACE following WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 'auto'}",
]

BOTH: list[Case] = [
    *filtered("v IN (1, 2)", "l CONTAINS 1", "k = 1 AND (c, d) > (1, 1)", "(c, d) > (1, 1)", "c = 1 AND (d) > (1)", "c IN (1, 2) AND (d) > (1)",
              "id < maxTimeuuid('2030-01-01')", "ts > floor((timestamp) 1700000000000, 1d, '2020-01-01')", "w = CAST(1 AS double)"),
    *selected("(int) 1", "w + 1", "(list<int>) [1]", "[k, 1]", "CAST((int) 1 AS text)", "count(1)", "max(w) AS last", "abs((int) 1)",
              "floor(at, 1d, '1960-01-01')", "toTimestamp(now())"),
    "SELECT k, avg(w) FROM r WHERE k = 1 GROUP BY k, floor(at, 1h)", "SELECT k, c, count(*) FROM t GROUP BY k, c ALLOW FILTERING",
    serial("SELECT * FROM t WHERE k IN (1, 2)"), serial("SELECT * FROM t"), "SELECT * FROM x WHERE k = 1 AND c = 1 AND (d) > (1)",
    "CREATE TABLE ordered (k int, c int, d int, PRIMARY KEY (k, c, d)) WITH CLUSTERING ORDER BY (c ASC, d DESC) AND caching = {'keys': 'ALL'}",
    serial("SELECT * FROM t WHERE k = 1"), bound('SELECT * FROM t WHERE k = :"select"', 1), bound("SELECT * FROM t WHERE k = :key", 1),
    bound("INSERT INTO i (k, plain) VALUES (1, ?)", LARGE), bound("INSERT INTO i (k, s) VALUES (1, ?)", "small"),
    "INSERT INTO u (k, f) VALUES (1, {a: null, b: 1})", "UPDATE u SET x = 'xy:5' WHERE k = 1",
    f"BEGIN BATCH {CONDITION}; UPDATE t SET w = 1 WHERE k IN (1) AND c = 1 AND d = 1; APPLY BATCH",
    batch("UPDATE t SET w = 1 WHERE k IN (1, 2) AND c = 1 AND d = 1"),
    *options("comment = 'hello' AND gc_grace_seconds = 0", "comment = text", "cdc = false", "caching = {'keys': 'ALL'}",
             "compaction = {'class': 'TimeWindowCompactionStrategy'} AND compression = {'class': 'ZstdCompressor', 'chunk_length_in_kb': 16}"),
    "ALTER TABLE u DROP f", f"ALTER KEYSPACE stand_in WITH replication = {SIMPLE} AND durable_writes = true", "TRUNCATE r", "DESCRIBE KEYSPACES",
]


def rejection(session: Session, case: Case) -> str:
    """The error, or nothing if the statement is accepted."""
    try:
        session.execute(case) if isinstance(case, str) else case(session)
    except (InvalidRequest, ErrorMessage, NoHostAvailable) as error:
        return str(error)
    return ""


def outcomes(host: str, port: int, cases: list[Case]) -> dict[str, str]:
    """The rejection of each case, in a new keyspace."""
    with Cluster([host], port=port, protocol_version=4) as cluster:
        session = cluster.connect()
        session.default_timeout = 120
        for text in ("DROP KEYSPACE IF EXISTS stand_in", f"CREATE KEYSPACE stand_in WITH replication = {SIMPLE}", "USE stand_in", *SCHEMA):
            session.execute(text)
        return {case if isinstance(case, str) else f"{number}: {case.__doc__}": rejection(session, case) for number, case in enumerate(cases)}


def main(host: str, port: str) -> None:
    found = outcomes(host, int(port), ONLY_RINGLET + BOTH)
    wrong = [(case, error) for number, (case, error) in enumerate(found.items()) if bool(error) != (number < len(ONLY_RINGLET))]
    for case, error in wrong:
        print(f"FAILED: {case}: {error or 'Cassandra accepts it'}")
    print(f"{len(found) - len(wrong)} passed, {len(wrong)} failed")
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
