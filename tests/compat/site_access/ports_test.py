"""A site's login on the ports of a real hub. tests/cql/site_roles_test.cc tries every kind of statement."""

import base64
import contextlib
import hashlib
import json
import os
import pathlib
import re
import selectors
import socket
import ssl
import struct
import time
from collections.abc import Iterator

import wire
from answers import until
from free_port import free_port
from hub_kit import PASSWORD, Server, basic, start_hub
from suite import Folder, done, ringlet, run_all, test

CROWD = int(os.environ.get("RINGLET_CROWD", "200"))
CALL, ENROL, AUTH_SUCCESS, BAD_CREDENTIALS, UNAUTHORIZED, TRACING = 0x52, b"\2", 0x10, 0x100, 0x2100, 2
STALL_SECONDS = 3
LOCAL = "SELECT key FROM system.local"


def credentials(user: str, secret: str) -> bytes:
    return bytes(wire.value(f"\0{user}\0{secret}".encode()))


def authenticate(client: wire.Client, user: str, secret: str) -> wire.Answer:
    client.ask(wire.STARTUP, wire.startup())
    return client.ask(wire.AUTH_RESPONSE, credentials(user, secret))


def log_in(hub: Server, user: str, secret: str) -> wire.Client:
    client = wire.Client(hub.port, ready=False)
    answer = authenticate(client, user, secret)
    assert answer.opcode == AUTH_SUCCESS, answer.text
    return client


def enrol(hub: Server, name: str, **limits: object) -> tuple[str, str]:
    """Returns the site's login. A token begins with its version, the sized name and the sized secret."""
    rest = base64.b64decode(hub.invite(name, **limits).removeprefix("site-"))[2 + len(name):]
    user, secret = f"site/{name}", os.urandom(16).hex()
    with log_in(hub, user, rest[1:1 + rest[0]].decode()) as invited:
        assert invited.run(LOCAL).code == UNAUTHORIZED
        assert invited.ask(CALL, ENROL + hashlib.sha256(secret.encode()).digest()).opcode != wire.ERROR
    return user, secret


def is_closed(client: wire.Client) -> bool:
    return not client.socket.recv(1)


@contextlib.contextmanager
def own_hub(*flags: object) -> Iterator[Server]:
    with Folder() as folder, contextlib.ExitStack() as stack:
        yield start_hub(stack, folder, *flags)


def mqtt_login(port: int, user: str, secret: str) -> int:
    body = b"\0\4MQTT\4\xc2\0\x3c" + b"".join(struct.pack(">H", len(text)) + text.encode() for text in ("id", user, secret))
    with socket.create_connection(("127.0.0.1", port), 30) as connection:
        connection.sendall(bytes([0x10, len(body)]) + body)
        return connection.recv(4)[3]


@test
def routes() -> None:
    """no route, MQTT login, token, trace or event gives a site anything of another site"""
    mqtt_port = free_port()
    with own_hub("--mqtt-port", mqtt_port) as hub:
        user, secret = enrol(hub, "north")
        other = enrol(hub, "southgate")
        admin, north = log_in(hub, "admin", PASSWORD), log_in(hub, user, secret)
        north.ask(wire.REGISTER, b"\0\1\0\x0dSCHEMA_CHANGE")
        admin.must("CREATE KEYSPACE IF NOT EXISTS plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        admin.must("CREATE TABLE plant.t (site text PRIMARY KEY, v int)")
        log_in(hub, *other).must("INSERT INTO plant.t (site, v) VALUES ('southgate', 1)")
        before = admin.must("SELECT * FROM plant.t").body
        assert north.must(LOCAL).body == north.ask(wire.QUERY, wire.query(LOCAL), flags=TRACING).body

        known = hub.api("reference")["routes"]
        assert len(known) > 50
        logins = [(basic(user, secret), ""), (f"Token {user}:{secret}", ""), (f"Bearer {secret}", ""), ("", f"&u={user}&p={secret}")]
        for route in known:
            body = json.dumps({"name": user, "password": secret}) if route["access"] == "public" else route["example"] or "t v=2i"
            for header, parameters in logins:
                path = re.sub(r"(?<=\w/)$", "name", route["path"]) + f"?db=plant&q=SELECT+*+FROM+t{parameters}"
                status, said = hub.request(route["method"], path, None if route["method"] in ("GET", "HEAD") else body, header)
                assert status in (401, 403) or route["access"] == "public", (path, status, said)
                assert b"southgate" not in said, path
        assert hub.request("POST", "/api/v1/session", json.dumps({"name": user, "password": secret}), "")[0] == 403
        assert (mqtt_login(mqtt_port, user, secret), mqtt_login(mqtt_port, "admin", PASSWORD)) == (5, 0)
        token = ringlet("token", "create", "t", "--role", user, *admin_flags(hub))
        assert token.code == 1 and user in token.err, token
        assert admin.must("SELECT * FROM plant.t").body == before


def admin_flags(hub: Server) -> list[object]:
    return ["--http-port", hub.http_port, "--user", "admin", "--password-file", hub.data.parent / "password"]


@test
def connections() -> None:
    """a new connection displaces a site's oldest, and a revocation or a new password closes connections on every node"""
    with own_hub() as hub:
        token = done(ringlet("invite", *admin_flags(hub))).out.strip()
        second = Server(hub.stack, hub.data.with_name("second"), "--memory", "64M", "--shards", 1, "--listen", "127.0.0.2",
                        "--join", f"127.0.0.1:{hub.peer_port}", "--token", token)
        login = enrol(hub, "north", connections=2)
        oldest, *kept = [log_in(hub, *login) for _ in range(3)]
        assert is_closed(oldest)
        for who in (login, ("admin", PASSWORD)):
            kept.append(wire.Client(second.port, ready=False, host="127.0.0.2"))
            authenticate(kept[-1], *who)
        for client in kept:
            client.must(LOCAL)
        hub.api("sites", action="revoke", name="north")
        assert all(map(is_closed, kept[:-1]))
        log_in(hub, "admin", PASSWORD).must("ALTER ROLE admin WITH PASSWORD = 'another'")
        assert is_closed(kept[-1])


@test
def byte_limit() -> None:
    """rows beyond a site's limit wait at the site, and arrive when the limit is raised"""
    with own_hub() as hub:
        site = Server(hub.stack, hub.data.with_name("site"), "--memory", "64M", "--shards", 1)
        site.api("hub", action="join", token=hub.invite("north", daily_limit_bytes=20000))
        site.write("\n".join(f"boiler,sensor={n % 50} temp=1 {n}" for n in range(2000)))
        until("the site learns why it waits", lambda: "bytes a day" in json.dumps(site.api("uplinks")))
        assert 0 < hub.totals()["north"][0] < 1000
        hub.api("sites", action="set", name="north", daily_limit_bytes=10**8)
        until("all rows arrive", lambda: hub.totals() == {"north": [2000, 2000]}, 120)


class Attempt:
    """A login under TLS that never blocks. Its first flight is computed in advance, so that one process can dial for a whole crowd at once."""

    def __init__(self, tls: ssl.SSLContext, login: tuple[str, str]) -> None:
        self.login, self.socket, self.input, self.output = login, socket.socket(), ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = tls.wrap_bio(self.input, self.output, server_hostname="127.0.0.1")
        self.unsent = wire.envelope(wire.STARTUP, wire.startup()) + wire.envelope(wire.AUTH_RESPONSE, credentials(*login))
        self.answers, self.dialled = b"", 0.0
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()

    def dial(self, hub: Server, selector: selectors.BaseSelector) -> None:
        self.dialled = time.monotonic()
        self.socket.connect(("127.0.0.1", hub.port))
        self.socket.sendall(self.output.read())
        selector.register(self.socket, selectors.EVENT_READ, self)

    def advance(self) -> bytes:
        """Returns the response to the login, once it is there."""
        if not self.input.write(self.socket.recv(16384)):
            raise ConnectionResetError
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()
            if self.unsent:
                self.unsent = self.unsent[self.tls.write(self.unsent):]
            while part := self.tls.read():
                self.answers += part
        self.socket.sendall(self.output.read())
        return self.answers[9 + int.from_bytes(self.answers[5:9]):]


def reconnect_all(hub: Server, logins: list[tuple[str, str]], revoked: tuple[str, str]) -> int:
    """Counts the attempts that ran out of time, as they may on a busy machine. The hub must close none merely because there are others."""
    tls = ssl.create_default_context(cafile=hub.data / "certs/ca.pem")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    selector, waiting, timeouts, end = selectors.DefaultSelector(), len(logins), 0, time.monotonic() + 120
    for attempt in [Attempt(tls, login) for login in [*logins, revoked]]:
        attempt.dial(hub, selector)
    again: list[tuple[str, str]] = []
    while waiting:
        assert time.monotonic() < end, f"{waiting} sites are still outside, after {timeouts} timeouts"
        if again:  # one at a time, or this process would stall the handshakes that have begun
            Attempt(tls, again.pop(0)).dial(hub, selector)
        for key, _ in selector.select(0 if again else 1):
            attempt = key.data
            try:
                if not (response := attempt.advance()):
                    continue
                assert response[4] == (wire.ERROR if attempt.login == revoked else AUTH_SUCCESS), response
            except OSError:
                assert time.monotonic() - attempt.dialled >= STALL_SECONDS, "a site was closed at once"
                response, timeouts = b"", timeouts + 1
            selector.unregister(attempt.socket)
            if response and attempt.login != revoked:
                hub.stack.enter_context(attempt.socket)
                waiting -= 1
            else:
                attempt.socket.close()
                again.append(attempt.login)
    return timeouts


@test
def crowd() -> None:
    """all sites behind one address reconnect together, while a revoked one keeps failing there"""
    with own_hub() as hub:
        began = time.monotonic()
        revoked, *logins = [enrol(hub, f"s{n}") for n in range(CROWD + 1)]
        hub.api("sites", action="revoke", name="s0")
        for _ in range(200):
            with wire.Client(hub.port, ready=False) as client:
                assert authenticate(client, *revoked).code == BAD_CREDENTIALS
        enrolled = time.monotonic()
        timeouts = reconnect_all(hub, logins, revoked)
        peak = int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{hub.process.pid}/status").read_text())[0]) >> 10
        print(f"{CROWD} sites enrolled in {enrolled - began:.1f} s and reconnected in {time.monotonic() - enrolled:.1f} s, "
              f"after {timeouts} timeouts; the hub used {peak} MiB")
        assert peak < 256
        assert all(line["month_bytes"] > 500 for line in hub.api("sites")["sites"])
        log_in(hub, "admin", PASSWORD)


run_all()
