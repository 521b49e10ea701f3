"""An MQTT 3.1.1 publisher at QoS 1 that costs little CPU time, because its packets are made beforehand."""

import socket
import time
from collections.abc import Iterable

IN_FLIGHT = 20  # the default of a Mosquitto bridge
PUBACK_BYTES = 4


def packet(first: int, body: bytes) -> bytes:
    length, rest = bytearray(), len(body)
    while rest >= 128:
        length.append(rest % 128 + 128)
        rest //= 128
    return bytes([first, *length, rest]) + body


def sized(text: str) -> bytes:
    return len(text.encode()).to_bytes(2, "big") + text.encode()


def packets(messages: Iterable[tuple[str, str]]) -> list[bytes]:
    return [packet(0x32, sized(topic) + (number % 65535 + 1).to_bytes(2, "big") + payload.encode())
            for number, (topic, payload) in enumerate(messages)]


def publish(port: int, messages: list[bytes], rate: int = 0, host: str = "127.0.0.1") -> None:
    """Sends IN_FLIGHT messages at a time, or single ones at `rate` a second, and waits for their acknowledgements."""
    with socket.create_connection((host, port), 60) as connection, connection.makefile("rb") as replies:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.sendall(packet(0x10, sized("MQTT") + b"\4\2\0\0" + sized("bench")))
        if replies.read(4) != b"\x20\2\0\0":
            raise RuntimeError("the MQTT server refused the connection")
        step, begun = 1 if rate else IN_FLIGHT, time.monotonic()
        for at in range(0, len(messages), step):
            if rate:
                time.sleep(max(0, begun + at / rate - time.monotonic()))
            window = messages[at:at + step]
            connection.sendall(b"".join(window))
            if replies.read(PUBACK_BYTES * len(window))[::PUBACK_BYTES] != b"\x40" * len(window):
                raise RuntimeError(f"the MQTT server acknowledged only the first {at} messages")
