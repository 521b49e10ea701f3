"""A site's login on the ports of a real hub. tests/cql/site_roles_test.cc tries every kind of statement."""

import asyncio
import base64
import contextlib
import hashlib
import json
import os
import pathlib
import re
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


def authenticate(client: wire.Client, user: str, secret: str) -> wire.Answer:
    client.ask(wire.STARTUP, wire.startup())
    return client.ask(wire.AUTH_RESPONSE, wire.value(f"\0{user}\0{secret}".encode()))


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
        for credentials in (login, ("admin", PASSWORD)):
            kept.append(wire.Client(second.port, ready=False, host="127.0.0.2"))
            authenticate(kept[-1], *credentials)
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


async def reconnect_all(hub: Server, logins: list[tuple[str, str]], revoked: tuple[str, str]) -> int:
    """Returns the attempts that ran out of time, as they may on a busy machine. The hub must close none merely because there are others."""
    tls = ssl.create_default_context(cafile=hub.data / "certs/ca.pem")
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    held: list[asyncio.StreamWriter] = []
    timeouts = 0

    async def connect(user: str, secret: str) -> bool:
        nonlocal timeouts
        while True:
            dialled = time.monotonic()
            with contextlib.suppress(OSError, EOFError):
                reader, writer = await asyncio.open_connection("127.0.0.1", hub.port, ssl=tls)
                for opcode, body in ((wire.STARTUP, wire.startup()), (wire.AUTH_RESPONSE, wire.value(f"\0{user}\0{secret}".encode()))):
                    writer.write(wire.envelope(opcode, body))
                    answer, size = struct.unpack(">4xBI", await reader.readexactly(9))
                    await reader.readexactly(size)
                if answer == AUTH_SUCCESS:
                    held.append(writer)
                    return True
                writer.transport.abort()
                return False
            assert time.monotonic() - dialled >= STALL_SECONDS, f"{user} was closed at once"
            timeouts += 1

    everybody = asyncio.gather(*(connect(*login) for login in logins))
    while not everybody.done():
        assert not await connect(*revoked)
    assert all(await everybody)
    for writer in held:
        assert not writer.is_closing()
        writer.transport.abort()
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
        timeouts = asyncio.run(asyncio.wait_for(reconnect_all(hub, logins, revoked), 120))
        peak = int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{hub.process.pid}/status").read_text())[0]) >> 10
        print(f"{CROWD} sites enrolled in {enrolled - began:.1f} s and reconnected in {time.monotonic() - enrolled:.1f} s, "
              f"after {timeouts} timeouts; the hub used {peak} MiB")
        assert peak < 256
        assert all(line["month_bytes"] > 2000 for line in hub.api("sites")["sites"])
        log_in(hub, "admin", PASSWORD)


run_all()
