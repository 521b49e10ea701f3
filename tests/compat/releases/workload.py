"""What every release writes into its fixtures. The second half overwrites and deletes what the first half wrote."""

from answers import until

KEYSPACES = ("plant", "volatile")
LONG_TTL = 630_000_000  # almost 20 years, the most that CQL allows
REPLICATION = "{'class': 'SimpleStrategy', 'replication_factor': 1}"

# Each type with its values, in no particular order.
NATIVE = {
    "ascii": ["'plain'", "''", "'~'"],
    "bigint": ["0", "-9223372036854775808", "9223372036854775807"],
    "blob": ["0x00ff0001", "0x", "0xff"],
    "boolean": ["true", "false", "true"],
    "date": ["'2024-02-29'", "'1969-12-31'", "'9999-12-31'"],
    "decimal": ["12.50", "-1E-30", "123456789012345678901234567890.123456789"],
    "double": ["-0.0", "NaN", "1.7976931348623157E308"],
    "float": ["1.5", "-Infinity", "1.4E-45"],
    "inet": ["'10.0.0.7'", "'::1'", "'255.255.255.255'"],
    "int": ["7", "-2147483648", "2147483647"],
    "smallint": ["1", "-32768", "32767"],
    "text": ["'Grüße, 温度 🌡'", "''", "'it''s'"],
    "time": ["'12:34:56.789012345'", "'00:00:00'", "'23:59:59.999999999'"],
    "timestamp": ["'2024-02-29 12:00:00.123+0000'", "-1", "'2200-01-01+0000'"],
    "timeuuid": ["50554d6e-29bb-11e5-b345-feff819cdc9f", "00000000-0000-1000-8080-808080808080", "ffffffff-29bb-11e4-b345-feff819cdc9f"],
    "tinyint": ["0", "-128", "127"],
    "uuid": ["123e4567-e89b-42d3-a456-426614174000", "00000000-0000-0000-0000-000000000000", "50554d6e-29bb-11e5-b345-feff819cdc9f"],
    "varint": ["0", "-123456789012345678901234567890", "340282366920938463463374607431768211456"],
}
FROZEN = {
    "frozen<list<int>>": ["[3, 1, 3]", "[]", "[-1]"],
    "frozen<set<text>>": ["{'b', 'a'}", "{}", "{''}"],
    "frozen<map<int, frozen<list<text>>>>": ["{2: ['x'], 1: []}", "{}", "{-5: ['a', 'b']}"],
    "tuple<int, text, double>": ["(1, 'one', 1.0)", "(1, null, 2.0)", "(-1, '', null)"],
    "frozen<spot>": ["{site: 'north', floor: 2}", "{site: 'north'}", "{floor: -1}"],
}
NOT_FOR_KEYS = {
    "duration": ["1y2mo3d4h5m6s7ms8us9ns", "-1d", "0s"],
    "vector<float, 3>": ["[1.0, 2.0, 3.5]", "[0.0, 0.0, 0.0]", "[-1.0, 1e10, 0.25]"],
}
KEY_TYPES = NATIVE | FROZEN
ALL_TYPES = KEY_TYPES | NOT_FOR_KEYS


def schema():
    yield f"CREATE KEYSPACE plant WITH replication = {REPLICATION}"
    yield "CREATE KEYSPACE volatile WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 1} AND durable_writes = false"
    yield "CREATE TYPE plant.place (site text, floor int)"
    yield "CREATE TYPE plant.spot (site text, floor int)"
    yield f"CREATE TABLE plant.types (id int PRIMARY KEY, {', '.join(f'c{at} {name}' for at, name in enumerate(ALL_TYPES))})"
    for at, name in enumerate(KEY_TYPES):
        yield (f"CREATE TABLE plant.key{at} (p {name}, q int, up {name}, down {name}, v int, PRIMARY KEY ((p, q), up, down)) "
               "WITH CLUSTERING ORDER BY (up ASC, down DESC)")
    yield "CREATE TABLE plant.collections (id int PRIMARY KEY, l list<text>, s set<int>, m map<text, frozen<place>>, u place)"
    yield "CREATE TABLE plant.counts (p int, c int, hits counter, total counter static, PRIMARY KEY (p, c))"
    yield ("CREATE TABLE plant.readings (sensor int, at bigint, value double, note text, unit text static, PRIMARY KEY (sensor, at)) "
           "WITH comment = 'wide partitions' AND bloom_filter_fp_chance = 0.1 AND compaction = {'class': 'LeveledCompactionStrategy'}")
    yield (f"CREATE TABLE plant.expiring (p int, c int, v text, w text, s set<int>, PRIMARY KEY (p, c)) WITH default_time_to_live = {LONG_TTL} "
           "AND compaction = {'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': 'DAYS', 'compaction_window_size': 1}")
    yield "CREATE TABLE plant.altered (id int PRIMARY KEY, kept text, gone text, again text, tags set<text>)"
    yield "CREATE TABLE plant.large (id int PRIMARY KEY, v text) WITH compression = {'enabled': false}"
    yield 'CREATE TABLE plant."Options" ("Id" int PRIMARY KEY, "a b" text) WITH cdc = true AND in_memory = true AND gc_grace_seconds = 3600'
    yield "CREATE TABLE plant.emptied (id int PRIMARY KEY, v text)"
    yield "CREATE TABLE plant.remade (id int PRIMARY KEY, v text)"
    yield "CREATE TABLE volatile.cache (id int PRIMARY KEY, v text)"
    for at in range(30):  # more than 64 changes in all: the catalog then has a snapshot, and commands after it
        yield f"ALTER TABLE plant.large WITH comment = 'change {at}'"


def first_half():
    columns = ", ".join(f"c{at}" for at in range(len(ALL_TYPES)))
    for row in range(3):
        yield f"INSERT INTO plant.types (id, {columns}) VALUES ({row}, {', '.join(values[row] for values in ALL_TYPES.values())})"
    yield "INSERT INTO plant.types (id) VALUES (3)"
    for at, values in enumerate(KEY_TYPES.values()):
        inserts = [f"INSERT INTO plant.key{at} (p, q, up, down, v) VALUES ({values[a // 2]}, 1, {values[a]}, {values[b]}, {3 * a + b});"
                   for a in range(3) for b in range(3)]
        yield f"BEGIN UNLOGGED BATCH {' '.join(inserts)} APPLY BATCH"
    for row in range(4):
        yield (f"INSERT INTO plant.collections (id, l, s, m, u) VALUES ({row}, ['a', 'b', 'c'], {{1, 2, 3}}, "
               "{'x': {site: 'north', floor: 1}, 'y': {site: 'south'}}, {site: 'east', floor: 3})")
        yield f"UPDATE plant.counts SET hits = hits + {row + 1}, total = total + 10 WHERE p = {row % 2} AND c = {row}"
        yield f"INSERT INTO plant.altered (id, kept, gone, again, tags) VALUES ({row}, 'kept', 'gone', 'first life', {{'t'}})"
        yield f"INSERT INTO plant.expiring (p, c, v, w, s) VALUES (0, {row}, 'default', 'default', {{1}})"
        for table in ("plant.emptied", "plant.remade", "volatile.cache"):
            yield f"INSERT INTO {table} (id, v) VALUES ({row}, 'first half')"
    for sensor in range(6):
        inserts = [f"INSERT INTO plant.readings (sensor, at, value, note) VALUES ({sensor}, {at}, {at / 8}, 'reading {at} of sensor {sensor}');"
                   for at in range(400 if sensor == 0 else 20)]
        yield f"BEGIN UNLOGGED BATCH {' '.join(inserts)} UPDATE plant.readings SET unit = 'K' WHERE sensor = {sensor}; APPLY BATCH"
    yield f"INSERT INTO plant.large (id, v) VALUES (1, '{'0123456789' * 130_000}')"
    yield "INSERT INTO plant.\"Options\" (\"Id\", \"a b\") VALUES (1, 'quoted')"
    yield "INSERT INTO plant.altered (id, kept, again) VALUES (9, 'stamped', 'stamped') USING TIMESTAMP 42"


def second_half():
    yield "UPDATE plant.types SET c0 = null, c9 = 8 WHERE id = 0"
    for at, values in enumerate(KEY_TYPES.values()):
        yield f"DELETE FROM plant.key{at} WHERE p = {values[0]} AND q = 1 AND up = {values[0]} AND down > {values[1]}"
    yield "UPDATE plant.collections SET l = ['first'] + l, s = s - {2}, m['z'] = {floor: 9}, u.floor = 4 WHERE id = 0"
    yield "UPDATE plant.collections SET l = l + ['last'], s = {7} WHERE id = 1"
    yield "DELETE l[1], m['x'], u.site FROM plant.collections WHERE id = 2"
    yield "DELETE l, s FROM plant.collections WHERE id = 3"
    yield "ALTER TYPE plant.place ADD room text"
    yield "UPDATE plant.collections SET u.room = '4b' WHERE id = 3"
    yield "UPDATE plant.counts SET hits = hits - 100, total = total + 1 WHERE p = 0 AND c = 0"
    yield "DELETE FROM plant.counts WHERE p = 1 AND c = 3"
    yield "DELETE FROM plant.readings WHERE sensor = 0 AND at >= 100 AND at < 300"
    yield "DELETE FROM plant.readings WHERE sensor = 1"
    yield "DELETE FROM plant.readings WHERE sensor = 2 AND at = 5"
    yield "DELETE note, unit FROM plant.readings WHERE sensor = 3 AND at = 5"
    yield "INSERT INTO plant.readings (sensor, at, value) VALUES (0, 200, -1)"
    yield "INSERT INTO plant.readings (sensor, at, value) VALUES (1, 1, -1) USING TIMESTAMP 1000"  # older than its partition's tombstone
    yield ("BEGIN BATCH INSERT INTO plant.readings (sensor, at, value) VALUES (7, 1, 7); "
           "INSERT INTO plant.\"Options\" (\"Id\", \"a b\") VALUES (2, 'logged batch'); APPLY BATCH")
    yield "UPDATE plant.readings SET note = 'conditional' WHERE sensor = 4 AND at = 4 IF value = 0.5"
    yield f"UPDATE plant.expiring USING TTL {LONG_TTL - 1_000_000} SET v = 'sooner', s = s + {{2}} WHERE p = 0 AND c = 0"
    yield "UPDATE plant.expiring USING TTL 0 SET v = 'for ever' WHERE p = 0 AND c = 1"
    yield "ALTER TABLE plant.altered DROP (gone, again, tags)"
    yield "ALTER TABLE plant.altered ADD (again text, added int)"
    yield "ALTER TABLE plant.altered RENAME id TO number"
    yield "UPDATE plant.altered SET again = 'second life', added = 1 WHERE number = 1"
    yield "TRUNCATE plant.emptied"
    yield "INSERT INTO plant.emptied (id, v) VALUES (7, 'after TRUNCATE')"
    yield "DROP TABLE plant.remade"
    yield "CREATE TABLE plant.remade (id int PRIMARY KEY, v int)"
    yield "INSERT INTO plant.remade (id, v) VALUES (7, 7)"
    yield "UPDATE plant.expiring USING TTL 1 SET w = 'expired' WHERE p = 0 AND c = 2"
    yield "INSERT INTO plant.expiring (p, c, v) VALUES (1, 0, 'expired') USING TTL 1"


def execute(session, statements):
    for statement in statements:
        try:
            session.execute(statement)
        except Exception as error:
            raise AssertionError(f"{statement[:200]}: {error}") from error


def wait_for_short_ttls(session):
    until("the short TTLs have run out", lambda: not session.execute("SELECT c FROM plant.expiring WHERE p = 1").one())


# Beside the scans of whole tables: reads through filter and index, and the schema.
OTHER_QUERIES = [
    *(f"SELECT * FROM plant.key{at} WHERE p = {values[0]} AND q = 1 AND up = {values[1]}" for at, values in enumerate(KEY_TYPES.values())),
    "SELECT at, value, unit FROM plant.readings WHERE sensor = 0 AND at > 90 AND at <= 310 ORDER BY at DESC",
    "SELECT * FROM plant.readings WHERE sensor IN (1, 2) AND at IN (4, 5, 6)",
    "SELECT keyspace_name, durable_writes, replication FROM system_schema.keyspaces WHERE keyspace_name IN ('plant', 'volatile')",
    "SELECT type_name, field_names, field_types FROM system_schema.types WHERE keyspace_name = 'plant'",
    *(f"SELECT table_name, id, comment, default_time_to_live, gc_grace_seconds, bloom_filter_fp_chance, compaction "
      f"FROM system_schema.tables WHERE keyspace_name = 'plant' AND table_name = '{table}'" for table in ("readings", "expiring", "large", "Options")),
    "SELECT column_name, kind, position, clustering_order, type FROM system_schema.columns WHERE keyspace_name = 'plant' AND table_name = 'key21'",
    "SELECT table_name, column_name, dropped_time, type FROM system_schema.dropped_columns WHERE keyspace_name = 'plant' AND table_name = 'altered'",
    "SELECT host_id FROM system.local",
]


# The scene `sensors`. Each part has enough rows of each series for a column block.
READINGS, LINES = 40, 100
ZSTD = "compression = {'class': 'ZstdCompressor'}"


def sensor_schema():
    yield f"CREATE KEYSPACE farm WITH replication = {REPLICATION}"
    columns = "id int, at timestamp, volts double, amps float, pulses bigint, ok boolean, state text, unit text static, PRIMARY KEY (id, at)"
    yield f"CREATE TABLE farm.meters ({columns}) WITH cdc = {{'enabled': true, 'ttl': {LONG_TTL}}}"
    yield f"CREATE TABLE farm.packed ({columns}) WITH CLUSTERING ORDER BY (at DESC) AND {ZSTD}"
    yield f"CREATE TABLE farm.notes (id int PRIMARY KEY, v text) WITH {ZSTD}"
    yield "CREATE TABLE farm.recent (id int PRIMARY KEY, v text)"
    yield "CREATE ROLE device WITH LOGIN = true"
    for permission in ("CREATE", "ALTER", "MODIFY"):
        yield f"GRANT {permission} ON KEYSPACE farm TO device"


def sensor_rows(part):
    for table, meter in (("meters", 0), ("meters", 1), ("packed", 0)):
        inserts = [f"INSERT INTO farm.{table} (id, at, volts, amps, pulses, ok, state) VALUES ({meter}, {i * 1000}, {230 + i % 7 / 10}, "
                   f"{i / 4 if i % 5 else 'null'}, {i * i}, {i % 9 > 0}, 'state {i // 16}') USING TTL {LONG_TTL * meter};"
                   for i in range(part * READINGS, (part + 1) * READINGS)]
        yield f"BEGIN UNLOGGED BATCH {' '.join(inserts)} UPDATE farm.{table} SET unit = 'V' WHERE id = {meter}; APPLY BATCH"
    if part:  # these cover rows in column blocks
        yield f"DELETE FROM farm.packed WHERE id = 0 AND at > {part * 10_000} AND at < {part * 10_000 + 4000}"
        yield f"UPDATE farm.packed SET volts = -0.0, state = null WHERE id = 0 AND at = {part * 1000}"
    for i in range(10 * part, 10 * part + 10):
        yield f"INSERT INTO farm.notes (id, v) VALUES ({i}, '{f'note {i} of the night shift. ' * 20}')"
    yield f"INSERT INTO farm.recent (id, v) VALUES ({part + 1}, 'above the horizon')"


def sensor_lines(part):
    return [f'weather,mast=north\\ field,height=2 wind={i % 13 / 2},gusts={i}i,sky="clear" {i}' for i in range(part * LINES, (part + 1) * LINES)]


SENSOR_QUERIES = [
    "SELECT id, count(amps), min(volts), max(volts), sum(pulses) FROM farm.meters GROUP BY id",
    "SELECT at, volts FROM farm.packed WHERE id = 0 AND at > 8000 AND at <= 50000 ORDER BY at ASC",
    "SELECT table_name, compression FROM system_schema.tables WHERE keyspace_name = 'farm'",
    "LIST ALL PERMISSIONS OF device",
]


EPOCH = 1_790_000_000  # in seconds: the time of the first reading
BOILER_QUERIES = ["SELECT count(temp), min(temp), sum(starts) FROM boiler GROUP BY hall", "SELECT * FROM imported"]
POLICY_QUERIES = ["SHOW DATABASES", "SHOW RETENTION POLICIES", "SHOW RETENTION POLICIES ON barn", "SHOW MEASUREMENTS",
                  'SELECT * FROM "Air.Temp"', 'SELECT * FROM "raw"."Air.Temp"', 'SELECT * FROM "long-term"."Air.Temp"']


def boiler_lines(part, units=4):
    """Ten readings of each unit, with fields of every type. Some lack the text, and a few values have no short decimal form."""
    return [f"boiler,hall=h{unit % 3},unit={unit} temp={1 / 3 if at % 10 == 7 else 60 + unit + at / 4},starts={at - unit * 1000}i,hours={at}u,lit={at % 3 == 0}"
            + (f',note="note {at}"' if at % 4 == 0 else "") + f" {EPOCH + at * 10}"
            for at in range(part * 10, part * 10 + 10) for unit in range(units)]


SETUP = """revision = 2

[[keyspace]]
cql = "CREATE KEYSPACE cold WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"

[[table]]
cql = "CREATE TABLE cold.rooms (room text, time timestamp, value double, PRIMARY KEY (room, time)) WITH retention = {'max_age': '36500d'}"

[[role]]
name = "sensors"
login = true
grants = ["SELECT, MODIFY ON KEYSPACE cold"]

[[token]]
name = "kept"
role = "sensors"
secret = { file = "kept.token" }

[[token]]
name = "revoked"
role = "sensors"
secret = { file = "revoked.token" }

[[tile]]
name = "freezer"
label = "Freezer 1"
unit = "°C"
keyspace = "cold"
table = "rooms"
columns = ["value"]
series = [{ key = { room = "freezer" } }]
"""
SETUP_RULE = """
[[mqtt_rule]]
filter = "cold/{room}"
keyspace = "cold"
table = "rooms"
"""
