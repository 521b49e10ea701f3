"""Two nodes asked the same: statements go out to both at once, many at a time, and come back as pairs of outcomes."""

import http.client
import json
import os
import re
import struct
import sys
import time
from dataclasses import dataclass, field

from values import SCALARS, Type

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "limits"))
from wire import ERROR, EXECUTE, PREPARE, QUERY, READY, STARTUP, Client, Closed, envelope, long_string, startup, value

ERRORS = {0x0000: "server", 0x000A: "protocol", 0x1000: "unavailable", 0x1001: "overloaded", 0x1100: "timeout", 0x1200: "timeout",
          0x1300: "tombstones", 0x1400: "function_failed", 0x1500: "write_failure", 0x2000: "syntax", 0x2100: "unauthorized",
          0x2200: "invalid", 0x2300: "config", 0x2400: "already_exists", 0x2500: "unprepared"}
NAMES = re.compile(r"\b(t|u\d|i\d+)\b")
WAVE_MAX = 100  # requests in flight


@dataclass(frozen=True)
class Statement:
    text: str
    binds: tuple = ()      # values.Value, one for each ? of the text
    page_rows: int = 0
    ordered: bool = False  # waits for the statements before it, as those after it wait for it

    def plain(self):
        """The same statement with its values in the text."""
        parts = self.text.split("?")
        return Statement("".join(p + v.literal for p, v in zip(parts, self.binds)) + parts[-1], (), self.page_rows, self.ordered)


# What only our node does, and a wait until short TTLs are over, as statements of a history.
FLUSH, COMPACT, EXPIRE = (Statement(f"-- {verb}", ordered=True) for verb in ("flush", "compact", "expire"))
SHORT_TTL_SECONDS = 4


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, size):
        self.at += size
        return self.data[self.at - size:self.at]

    def number(self, form):
        return struct.unpack(form, self.take(struct.calcsize(form)))[0]

    def string(self):
        return self.take(self.number(">H")).decode()

    def sized(self):
        size = self.number(">i")
        return None if size < 0 else self.take(size)


CODES = {code: name for name, (code, _, _, _) in SCALARS.items()} | {0x05: "counter"}
CLASSES = {"FloatType": "float", "Int32Type": "int", "DurationType": "duration",
           "LegacyTimeUUIDType": "timeuuid"}  # so Cassandra calls what min and max of a timeuuid are


def read_type(reader):
    code = reader.number(">H")
    if code == 0x00:
        name = reader.string().replace("org.apache.cassandra.db.marshal.", "")
        if name.startswith("VectorType("):
            element, size = name[11:-1].rsplit(",", 1)
            return Type("vector", (Type(CLASSES.get(element.strip(), "blob")),), size=int(size))
        return Type(CLASSES.get(name, "blob"))
    if code in (0x20, 0x22):
        return Type("list" if code == 0x20 else "set", (read_type(reader),))
    if code == 0x21:
        return Type("map", (read_type(reader), read_type(reader)))
    if code == 0x30:
        reader.string()
        name, fields = reader.string(), [(reader.string(), read_type(reader)) for _ in range(reader.number(">H"))]
        return Type(name, tuple(f[1] for f in fields), tuple(f[0] for f in fields))
    if code == 0x31:
        return Type("tuple", tuple(read_type(reader) for _ in range(reader.number(">H"))))
    return Type(CODES[code])


def read_page(body):
    """(names, types, rows) of a RESULT of rows."""
    reader = Reader(body)
    _, flags, count = reader.number(">I"), reader.number(">I"), reader.number(">I")
    if flags & 2:
        reader.sized()
    if flags & 1:
        reader.string(), reader.string()
    columns = []
    for _ in range(count):
        if not flags & 1:
            reader.string(), reader.string()
        columns.append((reader.string(), read_type(reader)))
    rows = [tuple(reader.sized() for _ in columns) for _ in range(reader.number(">I"))]
    return [c[0] for c in columns], [c[1] for c in columns], rows


@dataclass
class Outcome:
    """What one node answered, all pages together. `pages` holds the bytes; most are only ever compared."""
    error: str = ""
    words: str = ""
    prepared: bytes = b""
    pages: list = field(default_factory=list)

    def table(self):
        pages = [read_page(body) for body in self.pages]
        return pages[0][0], pages[0][1], [row for page in pages for row in page[2]]

    def has_rows(self):
        return bool(self.pages) and self.pages[0][:4] == b"\0\0\0\2"

    def kind(self):
        return self.error or ("rows" if self.has_rows() else "ok")

    def shown(self):
        """Lines as .cqltest files hold them."""
        if not self.has_rows():
            return [f"{self.error} {self.words}" if self.error else "ok"]
        _, types, rows = self.table()
        return [" | ".join(t.show(cell) for t, cell in zip(types, row)) for row in rows]


def without_keys(prepared):
    """What PREPARE answered, less which markers make up the partition key."""
    return prepared[:8] + prepared[12 + 2 * int.from_bytes(prepared[8:12], "big"):]


def with_one_nan(types, rows):
    """Rows in which all forms that NaN has as bytes are the same."""
    return [tuple(b"NaN" if t.kind in ("float", "double") and cell and t.show(cell) == "NaN" else cell for t, cell in zip(types, row)) for row in rows]


def difference(a, b):
    """What is not the same, in a word or two; "" if nothing is."""
    if a.kind() != b.kind():
        return f"{a.kind()} and {b.kind()}"
    if a.error:
        return "" if a.words == b.words else "words"
    if a.prepared != b.prepared:
        return "PREPARE" if without_keys(a.prepared) != without_keys(b.prepared) else "key markers of PREPARE"
    if a.pages == b.pages or not a.has_rows():
        return ""
    (names_a, types_a, rows_a), (names_b, types_b, rows_b) = a.table(), b.table()
    if names_a != names_b:
        return "names"
    if types_a != types_b:
        return "types"
    if rows_a == rows_b or with_one_nan(types_a, rows_a) == with_one_nan(types_b, rows_b):
        return ""
    return "order" if sorted(map(repr, rows_a)) == sorted(map(repr, rows_b)) else "rows"


class Asked:
    """One statement on its way: prepared if it has values, then executed, then its further pages. A node that has forgotten what
    it prepared just now gets text and values at once."""

    def __init__(self, statement, number):
        self.text = NAMES.sub(rf"\g<1>_{number}", statement.text)
        self.statement, self.outcome, self.id, self.state, self.done, self.forgotten = statement, Outcome(), None, None, False, False

    def next_request(self):
        statement = self.statement
        if statement.binds and self.id is None:
            return PREPARE, long_string(self.text)
        flags = (1 if statement.binds else 0) | (4 if statement.page_rows else 0) | (8 if self.state else 0)
        body = b"\0\1" + bytes([flags])
        if statement.binds:
            body += struct.pack(">H", len(statement.binds)) + b"".join(value(v.data) for v in statement.binds)
        if statement.page_rows:
            body += struct.pack(">i", statement.page_rows)
        if self.state:
            body += value(self.state)
        if self.id is None or self.forgotten:
            return QUERY, long_string(self.text) + body
        return EXECUTE, struct.pack(">H", len(self.id)) + self.id + body

    def take(self, opcode, body):
        if opcode == ERROR:
            reader = Reader(body)
            code = reader.number(">I")
            if ERRORS.get(code) == "unprepared":
                self.forgotten = True
                return
            self.outcome = Outcome(ERRORS.get(code, hex(code)), re.sub(r"\b(t|u\d|i\d+)_\d+\b", r"\1", reader.string()))
            self.done = True
        elif body[:4] == b"\0\0\0\4":
            size, = struct.unpack_from(">H", body, 4)
            self.id, self.outcome.prepared = body[6:6 + size], body[6 + size:]
        else:
            self.outcome.pages.append(body)
            self.state = None
            if body[:4] == b"\0\0\0\2" and body[7] & 2:
                self.state = Reader(body[12:]).sized()
            self.done = self.state is None or len(self.outcome.pages) > 10_000


class Node:
    def __init__(self, address, http_port=None):
        self.host, port = address.rsplit(":", 1)
        self.port, self.http_port = int(port), http_port
        self.connect()

    def connect(self):
        self.client = Client(self.port, host=self.host, timeout=60)

    def send(self, requests):
        self.client.send(b"".join(envelope(opcode, body, stream=stream) for stream, (opcode, body) in requests))

    def receive(self):
        """(stream, opcode, body without warnings) of the next answer."""
        _, flags, stream, opcode, length = struct.unpack(">BBhBI", self.client.take(9))
        body = self.client.take(length)
        if flags & 8:
            reader = Reader(body)
            for _ in range(reader.number(">H")):
                reader.string()
            body = body[reader.at:]
        return stream, opcode, body

    def work(self, verb, keyspace, table):
        """Flushes or compacts a table of a node of ours."""
        connection = http.client.HTTPConnection(self.host, self.http_port, timeout=120)
        connection.request("POST", f"/api/v1/{verb}", body=json.dumps({"keyspace": keyspace, "table": table}), headers={"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read()
        connection.close()
        if answer.status != 200:
            raise AssertionError(f"{verb}: {answer.status} {text[:200]}")


class Pair:
    """Apache Cassandra and a node of ours. Statements speak of the table t and the types u0 and u1; each call of `fresh` makes
    these names mean new ones. None is dropped: Cassandra makes a table in milliseconds, and may need a second to drop one."""

    def __init__(self, reference, ours, keyspace):
        self.nodes, self.keyspace, self.asked, self.number, self.made = (reference, ours), keyspace, 0, 0, 0
        self.schema = None  # what the present table was made from, if nothing has changed it since
        for node, durable in zip(self.nodes, ("false", "true")):  # what Cassandra logs makes each of its schema changes slower
            node.client.must(f"CREATE KEYSPACE {keyspace} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}}"
                             f" AND durable_writes = {durable}")
        self.must(f"USE {keyspace}")

    def fresh(self):
        self.made += 1
        self.number, self.schema = self.made, None

    def emptied(self, schema):
        """Whether the present table has this schema and could be truncated."""
        known, self.schema = self.schema, None
        return known == schema and not any(outcome.error for outcome in self.one(Statement("TRUNCATE t")))

    def run(self, statements):
        """Sends them all at once; a list of pairs of outcomes."""
        self.asked += len(statements)
        both = [[Asked(statement, self.number) for statement in statements] for _ in self.nodes]
        while any(not asked.done for all_asked in both for asked in all_asked):
            waves = []
            for node, all_asked in zip(self.nodes, both):
                waves.append([(i, asked.next_request()) for i, asked in enumerate(all_asked) if not asked.done])
                node.send(waves[-1])
            for node, wave, all_asked in zip(self.nodes, waves, both):
                for _ in wave:
                    stream, opcode, body = node.receive()
                    all_asked[stream].take(opcode, body)
        return [(a.outcome, b.outcome) for a, b in zip(*both)]

    def one(self, statement):
        if statement in (FLUSH, COMPACT):
            self.nodes[1].work(statement.text[3:], self.keyspace, f"t_{self.number}")
            return Outcome(), Outcome()
        if statement == EXPIRE:
            time.sleep(SHORT_TTL_SECONDS + 1.5)  # both count whole seconds
            return Outcome(), Outcome()
        outcomes = self.run([statement])[0]
        if re.match("CREATE INDEX (?!ON)", statement.text) and not outcomes[0].error:
            self.wait_for_index(statement.text.split()[2])
        return outcomes

    def wait_for_index(self, name):
        """Cassandra refuses queries by an index that is not built yet."""
        built = Statement(f"""SELECT index_name FROM system."IndexInfo" WHERE table_name = '{self.keyspace}' AND index_name = '{name}'""")
        for _ in range(600):
            if self.run([built])[0][0].table()[2]:
                return
            time.sleep(0.02)
        raise AssertionError(f"{name} is not built")

    def in_turn(self, statements):
        """As `run`, but those that wait for each other do; others are sent together."""
        outcomes, wave = [], []
        for statement in statements:
            if statement.ordered or len(wave) == WAVE_MAX:
                outcomes += self.run(wave)
                wave = []
            if statement.ordered:
                outcomes.append(self.one(statement))
            else:
                wave.append(statement)
        return outcomes + self.run(wave)

    def must(self, text):
        for outcome in self.one(Statement(text)):
            if outcome.error:
                raise AssertionError(f"{text}: {outcome.words}")
