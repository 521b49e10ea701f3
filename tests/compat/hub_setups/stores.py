"""Stores: sites that each have a Mosquitto with one freezer, a limit and a manager of their own."""

import contextlib
import getpass
import json
import socket
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from answers import until
from free_port import free_port
from hub_kit import Server, running

STORES_SETUP = """
prune = true
allow = ["discard-backlog"]
[[table]]
cql = "CREATE TABLE plant.cold (unit text, time timestamp, t double, PRIMARY KEY (unit, time))"
[[keyspace]]
cql = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
[[mqtt_rule]]
filter = "TOPIC/{unit}"
keyspace = "plant"
table = "cold"
[[mqtt_source]]
name = "store"
url = { value = "broker" }
[[alert_destination]]
name = "manager"
url = "smtp://127.0.0.1:MAIL"
mail_from = "ringlet@example.com"
mail_to = [{ value = "manager" }]
[[alert]]
name = "warm"
kind = "above"
keyspace = "plant"
table = "cold"
column = "t"
limit = { value = "limit" }
to = ["manager"]
"""


def closed_port(stack: contextlib.ExitStack) -> int:
    reserved = stack.enter_context(socket.socket())
    reserved.bind(("127.0.0.1", 0))
    return int(reserved.getsockname()[1])


def open_port(stack: contextlib.ExitStack) -> int:
    return int(stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=1024)).getsockname()[1])


class Freezer:
    """It publishes at QoS 1, so `sent` counts what the broker has accepted."""

    def __init__(self, stack: contextlib.ExitStack, host: str, port: int) -> None:
        self.address, self.sent = (host, port), 0
        self.socket = stack.enter_context(until("the broker listens", self.connect))
        self.exchange(0x10, b"\0\4MQTT\4\2\0\0\0\1f", b"\x20\2\0\0")

    def connect(self) -> socket.socket | None:
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(self.address)
        return None

    def exchange(self, first_byte: int, body: bytes, answer: bytes) -> None:
        self.socket.sendall(bytes([first_byte, len(body)]) + body)
        assert self.socket.recv(len(answer), socket.MSG_WAITALL) == answer

    def publish(self) -> None:
        reading = json.dumps({"time": int(time.time() * 1000), "t": -20})
        self.exchange(0x32, b"\0\6cold/a\0\1" + reading.encode(), b"\x40\2\0\1")
        self.sent += 1


class Store:
    def __init__(self, stack: contextlib.ExitStack, folder: Path, number: int, site: Server) -> None:
        self.number, self.site, self.port = number, site, free_port()
        settings = folder / f"mosquitto{number}.conf"
        settings.write_text(f"user {getpass.getuser()}\nlistener {self.port} 127.0.0.1\nallow_anonymous true\n")
        stack.enter_context(running(settings.with_suffix(".log"), "mosquitto", "-c", settings))
        self.freezer = Freezer(stack, "127.0.0.1", self.port)

    def values(self, other_port: int = 0) -> str:
        return (f'[values.site{self.number}]\nbroker = "mqtt://127.0.0.1:{other_port or self.port}"\n'
                f'limit = {10 + self.number}\nmanager = "manager{self.number}@example.com"\n')

    def check_settings(self) -> None:
        exported = self.site.api("setup")["file"]
        for part in (f'"mqtt://127.0.0.1:{self.port}"', f"limit = {10 + self.number}", f'["manager{self.number}@example.com"]', '"cold/{unit}"'):
            assert part in exported, (part, exported)
        assert "clod" not in exported

    def stored(self) -> int:
        _, body = self.site.request("GET", "/query?db=plant&q=SELECT+count(t)+FROM+cold")
        return sum(series["values"][0][1] for series in json.loads(body)["results"][0].get("series", []))

    def wait_for_all_readings(self) -> None:
        until(f"site{self.number} has all its readings", lambda: self.stored() == self.freezer.sent)


@contextlib.contextmanager
def publishing(freezers: list[Freezer], pause_s: float = 1) -> Iterator[None]:
    """Each freezer sends a reading after each pause."""
    stop = threading.Event()

    def run() -> None:
        while not stop.wait(pause_s):
            for freezer in freezers:
                freezer.publish()

    thread = threading.Thread(target=run)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
