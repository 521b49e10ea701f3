"""Clients that are many, silent, slow, or ask for much at once."""

import http.client
import json
import select
import socket
import struct
import time

from checks import equal, refused, serves, test
from wire import (EXECUTE, INVALID, OVERLOADED, PREPARE, QUERY, RESULT, Client, envelope, long_string, options, query,
                  value)

CONNECTIONS_MAX = 4096                    # kConnectionsMax
HTTP_CONNECTIONS_MAX = 64                 # kHttpConnectionsMax


@test("silent sockets, as many as there are places, lock nobody out")
def silent(node, rng):
    sockets = []
    try:
        for _ in range(CONNECTIONS_MAX + 100):
            sockets.append(socket.create_connection(("127.0.0.1", node.port), timeout=10))
        serves(node)
    finally:
        for one in sockets:
            one.close()


@test("slow HTTP requests, as many as there are places, lock nobody out")
def slow_http(node, rng):
    slow = []
    for _ in range(HTTP_CONNECTIONS_MAX + 6):
        slow.append(socket.create_connection(("127.0.0.1", node.http_port), timeout=10))
        slow[-1].sendall(b"GET / HT")
    for _ in range(3):
        with socket.create_connection(("127.0.0.1", node.http_port), timeout=10) as one:
            one.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
            assert one.recv(12) == b"HTTP/1.1 200"
    for one in slow:
        one.close()


@test("prepared statements that are all different, or large, keep to the memory")
def distinct_prepares(node, rng):
    markers = "?" + ",?" * 1999
    with Client(node.port) as client:
        for start in range(0, 5000, 500):
            client.send(b"".join(envelope(PREPARE, long_string(f"INSERT INTO limits.rows (p, c, v) VALUES ({i}, 1, 'text')"))
                                 for i in range(start, start + 500)))
            for _ in range(500):
                equal(client.answer().opcode, RESULT)
        for i in range(100):
            equal(client.ask(PREPARE, long_string(f"SELECT v FROM limits.rows WHERE p IN ({markers}) AND c = {i}")).opcode, RESULT)


@test("statements whose results have thousands of names keep to the memory")
def many_names(node, rng):
    with Client(node.port) as client:
        for i in range(600):
            names = ", ".join(f"v AS a{i}x{k}" for k in range(1500))
            equal(client.ask(PREPARE, long_string(f"SELECT {names} FROM limits.rows")).opcode, RESULT)


@test("statements that name, read or compute thousands of things of one row hold nobody up, and keep to the memory")
def large_collections(node, rng):
    key = "WHERE p = 1"
    with Client(node.port) as client, Client(node.port) as other:
        client.must("CREATE TABLE IF NOT EXISTS limits.many (p int PRIMARY KEY, l list<text>, m map<text, text>, d decimal)")
        names = [f"{i:06}" for i in range(20_000)]
        client.must(f"UPDATE limits.many SET l = ? {key}", [collection([b"x"] * 60_000)])
        client.must(f"UPDATE limits.many SET m = ? {key}", [collection([name.encode() for name in names for _ in range(2)], 2)])
        some = names[::20]
        for text in ("SELECT " + ", ".join(f"m['{name}']" for name in some) + f" FROM limits.many {key}",
                     "SELECT " + ", ".join(f"writetime(m['{name}'])" for name in some) + f" FROM limits.many {key}",
                     f"UPDATE limits.many SET d = 1.5 {key} IF " + " AND ".join(f"m CONTAINS '{name}'" for name in some),
                     "DELETE " + ", ".join(f"l[{i}]" for i in range(1000)) + f" FROM limits.many {key}",
                     "BEGIN BATCH " + " ".join(f"UPDATE limits.many SET l[{i}] = 'y' {key};" for i in range(1000)) + " APPLY BATCH"):
            client.send(envelope(QUERY, query(text)))
            serves_by(other)
            equal(client.answer().opcode, RESULT, text[:60])
        client.must("INSERT INTO limits.many (p, d) VALUES (2, 12345.678901234567890123456789)")
        for text, values in (("SELECT " + ", ".join(["log(d)"] * 2000) + " FROM limits.many WHERE p = 2", None),
                             (f"UPDATE limits.many SET l = ? {key}", [collection([b""] * 600_000)]),
                             ("INSERT INTO limits.many JSON ?",
                              [('{"p": 2, "m": {' + ", ".join(f'"{i}": "v"' for i in range(150_000)) + "}}").encode()])):
            client.send(envelope(QUERY, query(text, values)))
            serves_by(other)
            refused(client.answer(), INVALID)


def serves_by(client):
    equal(client.must("SELECT key FROM system.local").rows()[0], 1, "another client's read")


def collection(parts, parts_of_each=1):
    return struct.pack(">i", len(parts) // parts_of_each) + b"".join(map(value, parts))


@test("a row whose columns are asked for a thousand times is refused before it is made")
def repeated_columns(node, rng):
    with Client(node.port) as client:
        client.must("INSERT INTO limits.keys (p, c, v) VALUES (?, ?, ?)", [b"wide", b"c", b"v" * 1_000_000])
        for what in ("v", "max(v)", "blobAsText(v)"):
            for page_size in (None, 100):
                text = "SELECT " + ", ".join([what] * 1000) + " FROM limits.keys WHERE p = 0x77696465"
                refused(client.run(text, page_size=page_size), INVALID)
        prepared = client.ask(PREPARE, long_string("SELECT " + ", ".join(["v"] * 1000) + " FROM limits.keys WHERE p = 0x77696465 AND c = 0x63"))
        refused(client.ask(EXECUTE, struct.pack(">H", 16) + prepared.prepared_id() + options([])), INVALID)


@test("values that one statement repeats or nests hundreds of times are refused before they are made")
def repeated_values(node, rng):
    with Client(node.port) as client:
        client.must("INSERT INTO limits.keys (p, c, v) VALUES (?, ?, ?)", [b"nest", b"c", b"'" * 1_000_000])
        client.must("CREATE TABLE IF NOT EXISTS limits.lists (p int PRIMARY KEY, v blob, l list<blob>)")
        many = ", ".join(["v"] * 500)
        nested = "v"
        for _ in range(22):  # each doubles the escapes
            nested = f"to_json({nested})"
        for what in (f"[{many}]", f"to_json([{many}])", nested.replace("(v)", "(blob_as_text(v))")):
            refused(client.run(f"SELECT {what} FROM limits.keys WHERE p = 0x6e657374"), INVALID)
        keys = ", ".join(map(str, range(400)))
        refused(client.run(f"UPDATE limits.lists SET v = ? WHERE p IN ({keys})", [b"v" * 1_000_000]), INVALID)


ROUTES = ("certificates", "clock", "compaction", "flush", "verify", "timestamps", "ring", "invitations", "session", "claim", "restore", "snapshots",
          "backups", "query", "firmware")
MEMBERS = ("name", "keyspace", "table", "auto_hours", "wait", "replace", "incomplete", "action", "trusted", "leaves", "page_size", "trace", "query",
           "user", "password", "code", "cancel", "snapshot", "bytes_per_second", "seconds", "consistency", "paging_state", "to", "rack")
ODD = (None, True, -1, 1e300, 2 ** 64, "", "x" * 5000, "\0", "\ud800", [], {}, [[]] * 100, {"a": {"b": []}})


@test("whatever shape a request's JSON has, the admin port answers it, and the node goes on")
def odd_bodies(node, rng):
    bodies = [b"", b"[" * 100000, b'{"a":' * 20000, b'{"trace": ' + b"[" * 400000 + b"]" * 400000 + b"}", b"nul", b"\xff\xfe", b'{"name": "a", "name": 1}', b"1e99999"]
    bodies += [json.dumps({name: rng.choice(ODD) for name in rng.sample(MEMBERS, rng.randint(1, 6))}).encode() for _ in range(300)]
    for body in bodies:
        link = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=30)
        path = f"/api/v1/{rng.choice(ROUTES)}"
        link.request(rng.choice(("POST", "DELETE")), path, body, {"Content-Type": "application/json"})
        answer = link.getresponse()
        text = answer.read()
        assert answer.status < 500 or answer.status == 503, (path, body[:200], answer.status, text[:200])
        link.close()


@test("a statement that adds tens of thousands of columns is refused at once, and holds up nobody")
def many_columns(node, rng):
    with Client(node.port) as client, Client(node.port, timeout=8) as other:
        client.send(envelope(QUERY, query("ALTER TABLE limits.rows ADD (" + ", ".join(f"x{i} int" for i in range(40_000)) + ")")))
        other.must("SELECT key FROM system.local")
        refused(client.answer(), INVALID, OVERLOADED)  # as there is room for the plan of it, or not


@test("hundreds of clients that write and read large values keep to the memory, and all are served or told Overloaded")
def large_values(node, rng):
    clients = [Client(node.port, timeout=60) for _ in range(300)]
    value_bytes = b"v" * 1_000_000
    insert = envelope(QUERY, query("INSERT INTO limits.big (p, c, v) VALUES (1000, 1, ?)", [value_bytes]))
    select = envelope(QUERY, query("SELECT v FROM limits.big WHERE p = 1000", page_size=10))
    for request in (insert, select, select):
        ask_at_once(clients, request)
    for client in clients:
        client.socket.close()


def ask_at_once(clients, request):
    """The same request from all; they read only when all have sent theirs, or as much as the node takes."""
    left = {client.socket: memoryview(request) for client in clients}
    for sock in left:
        sock.setblocking(False)
    answered, deadline = {}, time.monotonic() + 60
    while len(answered) < len(clients):
        assert time.monotonic() < deadline, f"{len(answered)} of {len(clients)} were answered"
        readable, writable, _ = select.select([c.socket for c in clients if c.socket not in answered], list(left), [], 1)
        for sock in writable:
            try:
                left[sock] = left[sock][sock.send(left[sock]):]
            except BlockingIOError:
                continue
            if not left[sock]:
                del left[sock]
        for client in clients:
            if client.socket in readable:
                client.socket.setblocking(True)
                client.socket.settimeout(60)
                answer = client.answer()
                assert answer.opcode == RESULT or answer.code == OVERLOADED, answer.text
                client.socket.setblocking(False)
                answered[client.socket] = answer.opcode
