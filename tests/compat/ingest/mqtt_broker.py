"""Debian's Mosquitto as the broker of a source, for the short and the long tests."""

import base64
import contextlib
import getpass
import hashlib
import json
import subprocess
from collections.abc import Iterator
from typing import Any

from free_port import free_port
from kit import Server, listens, running, until

FIRST_SECOND = 1_700_000_000


class Broker:
    """Mosquitto with its default queue and window. Publishers use `mqtt_port`, and `settings` may add another listener."""

    def __init__(self, node: Server, settings: str = "", host: str = "127.0.0.1") -> None:
        self.host, self.mqtt_port = host, free_port()
        self.url, self.file = f"mqtt://{self.host}:{self.mqtt_port}", node.folder / f"mosquitto-{host}.conf"
        self.file.write_text(f"user {getpass.getuser()}\nlistener {self.mqtt_port} {self.host}\nallow_anonymous true\n{settings}")
        self.sent = 0

    @contextlib.contextmanager
    def run(self) -> Iterator[subprocess.Popen[bytes]]:
        with running("mosquitto", "-c", self.file, log=self.file.with_suffix(".log")) as process:
            until("the broker listens", lambda: listens(self.mqtt_port, self.host))
            yield process

    def publish(self, count: int) -> None:
        lines = "".join(json.dumps({"time": FIRST_SECOND + self.sent + n, "value": n}) + "\n" for n in range(count))
        subprocess.run(["mosquitto_pub", "-h", self.host, "-p", str(self.mqtt_port), "-q", "1", "-t", "plant/kiln", "-l"],
                       input=lines, text=True, check=True)
        self.sent += count


def mosquitto_hash(password: str) -> str:
    salt = b"twelve bytes"
    return "$6$" + "$".join(base64.b64encode(part).decode() for part in (salt, hashlib.sha512(password.encode() + salt).digest()))


def source_of(node: Server) -> dict[str, Any]:
    return dict(node.request("GET", "/api/v1/mqtt/sources").json()["sources"][0])


def subscribe(node: Server, url: str, *flags: object) -> None:
    node.mqtt("add", "plant/{sensor}", "--table", "plant.t", "--consistency", "quorum")
    node.mqtt("source", "add", "plant", "--url", url, *flags)
    until("the source subscribes", lambda: source_of(node)["state"] == "subscribed")


def wait_for_rows(node: Server, count: int) -> None:
    until(f"the table has {count} rows", lambda: node.values("CONSISTENCY QUORUM; SELECT count(*) FROM plant.t") == [(count,)])


def findings(node: Server) -> list[str]:
    return [finding["code"] for finding in node.request("GET", "/api/v1/health").json()["findings"]]
