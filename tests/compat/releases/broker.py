"""A minimal MQTT 3.1.1 broker on the fixed network. It notes each login, and sends the same messages to every client that subscribes."""

import contextlib
import io
import socketserver
import threading
from collections.abc import Iterator

from nodes import FIXED_NETWORK

BROKER = (f"{FIXED_NETWORK}.11", 1883)
CONNECT, SUBSCRIBE, PINGREQ = 1, 8, 12


def read_packet(stream: io.BufferedIOBase) -> tuple[int, bytes] | None:
    """Returns the packet's type and body, or None at the end of the connection."""
    head, size = stream.read(1), 0
    for shift in range(0, 28, 7):
        if not (byte := stream.read(1)):
            return None
        size |= (byte[0] & 0x7F) << shift
        if byte[0] < 0x80:
            break
    return head[0] >> 4, stream.read(size)


def login_of(connect: bytes) -> dict[str, object]:
    texts, rest = [], connect[10:]
    while rest:
        end = 2 + int.from_bytes(rest[:2], "big")
        texts.append(rest[2:end].decode())
        rest = rest[end:]
    return {"clean": bool(connect[7] & 2), **dict(zip(("client_id", "user", "password"), texts, strict=False))}


@contextlib.contextmanager
def broker(topic: str, payload: str) -> Iterator[list[dict[str, object]]]:
    """Yields the list of logins. Each subscription gets this short message at QoS 1."""
    logins: list[dict[str, object]] = []
    message = len(topic).to_bytes(2, "big") + topic.encode() + b"\0\1" + payload.encode()

    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(ConnectionError):
                while packet := read_packet(self.rfile):
                    kind, body = packet
                    if kind == CONNECT:
                        logins.append(login_of(body))
                        self.wfile.write(b"\x20\2\0\0")
                    elif kind == SUBSCRIBE:
                        self.wfile.write(b"\x90\3" + body[:2] + b"\1" + bytes([0x32, len(message)]) + message)
                    elif kind == PINGREQ:
                        self.wfile.write(b"\xd0\0")

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    with Server(BROKER, Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield logins
        finally:
            server.shutdown()
