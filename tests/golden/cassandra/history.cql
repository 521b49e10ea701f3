-- What Cassandra was told before the snapshots in the folders named by its versions were taken.
CREATE KEYSPACE history WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TYPE history.addr (street text, zip int, tags frozen<set<text>>);
CREATE TABLE history.types (k int PRIMARY KEY, a ascii, b bigint, c blob, d boolean, e date, f decimal, g double, h duration, i float, j inet, l smallint, m text, n time, o timestamp, p timeuuid, q tinyint, r uuid, s varint, t tuple<int, text>, u frozen<addr>, v frozen<list<int>>, w frozen<map<text, int>>, x list<frozen<addr>>, y map<text, frozen<list<tuple<int, text>>>>) WITH compression = {'enabled': false};
INSERT INTO history.types (k, a, b, c, d, e, f, g, h, i, j, l, m, n, o, p, q, r, s, t, u, v, w, x, y) VALUES (1, 'asc', -5, 0xcafe, true, '2024-02-29', -12.340, 3.5, 1mo2d3h, 1.25, '10.0.0.1', -7, 'héllo', '01:02:03.004', '2024-01-01 00:00:00+0000', 50554d6e-29bb-11e5-b345-feff819cdc9f, -1, 11111111-2222-3333-4444-555555555555, -129, (7, 'x'), {street: 'Main', zip: 12, tags: {'a', 'b'}}, [1, 2, 3], {'a': 1}, [{street: 'A'}, {zip: 2}], {'y': [(1, 'z')]}) USING TIMESTAMP 1700000000000001;
INSERT INTO history.types (k) VALUES (2) USING TIMESTAMP 1700000000000002;
INSERT INTO history.types (k, a, b, c, m, j) VALUES (3, '', blobAsBigint(0x), 0x, '', null) USING TIMESTAMP -3;
CREATE TABLE history.mixed (p text, p2 int, c1 int, c2 text, s1 text static, s2 set<int> static, v int, w text, gone text, l list<text>, m map<text, int>, st set<text>, u addr, PRIMARY KEY ((p, p2), c1, c2)) WITH CLUSTERING ORDER BY (c1 DESC, c2 ASC);
INSERT INTO history.mixed (p, p2, s1, s2) VALUES ('é', 1, 'static', {3, 1, 2}) USING TIMESTAMP 1700000000000000;
INSERT INTO history.mixed (p, p2, c1, c2, v, w, gone) VALUES ('é', 1, 0, '', 0, 'stays', 'dropped') USING TIMESTAMP 1700000000000001;
INSERT INTO history.mixed (p, p2, c1, c2, v, w) VALUES ('é', 1, 1, 'prefix', 1, 'deleted') USING TIMESTAMP 1700000000000002;
INSERT INTO history.mixed (p, p2, c1, c2, v, w) VALUES ('é', 1, 3, 'row', 3, 'deleted') USING TIMESTAMP 1700000000000003;
INSERT INTO history.mixed (p, p2, c1, c2, v, w) VALUES ('é', 1, 4, 'cell', 4, 'stays') USING TIMESTAMP 1700000000000004;
INSERT INTO history.mixed (p, p2, c1, c2, v, w) VALUES ('é', 1, 10, 'edge', 10, 'stays') USING TIMESTAMP 1700000000000005;
INSERT INTO history.mixed (p, p2, c1, c2, v, w) VALUES ('é', 1, 20, 'range', 20, 'deleted') USING TIMESTAMP 1700000000000006;
INSERT INTO history.mixed (p, p2, c1, c2, l, m, st, u) VALUES ('é', 1, 2, 'all', ['x', 'y', 'x'], {'a': 1, 'b': 2}, {'q', 'p'}, {street: 'S', zip: 1}) USING TIMESTAMP 1700000000000010;
INSERT INTO history.mixed (p, p2, c1, c2, s1, v) VALUES ('again', 2, 1, 'before', 'deleted', 1) USING TIMESTAMP 1700000000000011;
CREATE TABLE history.counts (k text, c int, n counter, m counter, s counter static, PRIMARY KEY (k, c));
UPDATE history.counts SET n = n + 1, m = m - 1, s = s + 7 WHERE k = 'a' AND c = 0;
UPDATE history.counts SET n = n + 5 WHERE k = 'b' AND c = 9;
-- nodetool flush
ALTER TABLE history.mixed DROP gone;
ALTER TYPE history.addr ADD floor int;
UPDATE history.mixed USING TIMESTAMP 1700000000000020 SET l = l + ['z'], m['c'] = 3, st = st - {'p'}, u.zip = 5, u.floor = 2 WHERE p = 'é' AND p2 = 1 AND c1 = 2 AND c2 = 'all';
DELETE l[1] FROM history.mixed USING TIMESTAMP 1700000000000021 WHERE p = 'é' AND p2 = 1 AND c1 = 2 AND c2 = 'all';
DELETE v FROM history.mixed USING TIMESTAMP 1700000000000030 WHERE p = 'é' AND p2 = 1 AND c1 = 4 AND c2 = 'cell';
DELETE FROM history.mixed USING TIMESTAMP 1700000000000031 WHERE p = 'é' AND p2 = 1 AND c1 = 3 AND c2 = 'row';
DELETE FROM history.mixed USING TIMESTAMP 1700000000000032 WHERE p = 'é' AND p2 = 1 AND c1 = 1;
DELETE FROM history.mixed USING TIMESTAMP 1700000000000033 WHERE p = 'é' AND p2 = 1 AND c1 > 10 AND c1 <= 20;
DELETE FROM history.mixed USING TIMESTAMP 1700000000000034 WHERE p = 'é' AND p2 = 1 AND c1 > 20 AND c1 < 30;
DELETE FROM history.mixed USING TIMESTAMP 1700000000000050 WHERE p = 'again' AND p2 = 2;
INSERT INTO history.mixed (p, p2, c1, c2, v) VALUES ('again', 2, 7, 'after', 70) USING TIMESTAMP 1700000000000051;
INSERT INTO history.mixed (p, p2, c1, c2, v) VALUES ('expiring', 3, 0, '', 1) USING TIMESTAMP 1700000000000060 AND TTL 340000000;
UPDATE history.counts SET n = n + 3, m = m - 1 WHERE k = 'a' AND c = 0;
DELETE n FROM history.counts WHERE k = 'b' AND c = 9;
UPDATE history.counts SET m = m + 5 WHERE k = 'b' AND c = 9;
-- And history.packed (k int, c int, v text): for each compressor an ALTER TABLE, a partition of 40 rows, and a flush.
