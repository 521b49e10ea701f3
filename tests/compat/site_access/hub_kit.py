"""A hub of the test's own, with an administrator, and requests to the HTTP port of a node."""

import base64
import contextlib
import http.client
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

from answers import until
from free_port import free_port
from suite import BINARY

PASSWORD = "the administrator's"


def basic(name: str, password: str) -> str:
    return "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()


ADMIN = basic("admin", PASSWORD)


@contextlib.contextmanager
def running(log: pathlib.Path, *command: object) -> Iterator[subprocess.Popen[bytes]]:
    with log.open("ab") as out, subprocess.Popen([*map(str, command)], stdout=out, stderr=out) as process:
        try:
            yield process
        finally:
            process.kill()


class Server:
    """It runs until `stack` closes, in the network namespace from which it is started and asked."""

    binary: object = BINARY

    def __init__(self, stack: contextlib.ExitStack, data: pathlib.Path, *flags: object) -> None:
        self.stack, self.data, self.log = stack, data, data.with_suffix(".log")
        self.port, self.http_port, self.peer_port = free_port(), free_port(), free_port()
        self.flags = ["--cql-port", self.port, "--http-port", self.http_port, "--peer-port", self.peer_port, "--telemetry", "off",
                      "--http-listen", "127.0.0.1", *flags]
        self.start()

    def start(self) -> None:
        self.process = self.stack.enter_context(running(self.log, self.binary, "serve", "--data", self.data, *self.flags))
        until("the node is ready", self.is_ready)

    def is_ready(self) -> bool:
        assert self.process.poll() is None, self.log.read_text()
        with contextlib.suppress(OSError):
            return self.request("GET", "/readyz")[0] == 200
        return False

    def request(self, method: str, path: str, body: str | None = None, login: str = ADMIN) -> tuple[int, bytes]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=60)) as connection:
            connection.request(method, path, body, {"Content-Type": "application/json"} | ({"Authorization": login} if login else {}))
            response = connection.getresponse()
            return response.status, response.read()

    def api(self, path: str, **fields: object) -> dict[str, Any]:
        status, body = self.request("POST" if fields else "GET", "/api/v1/" + path, json.dumps(fields) if fields else None)
        assert status == 200, (path, status, body)
        return dict(json.loads(body))

    def invite(self, name: str, **fields: object) -> str:
        return str(self.api("sites", action="invite", name=name, keyspaces=["plant"], **fields)["token"])

    def write(self, lines: str) -> None:
        status, body = self.request("POST", "/write?db=plant&precision=ms", lines)
        assert status == 204, body

    def totals(self) -> dict[str, list[float]]:
        """The count and the sum of each site's readings."""
        _, body = self.request("GET", "/query?db=plant&q=SELECT+count(temp),sum(temp)+FROM+boiler+GROUP+BY+site")
        return {each["tags"]["site"]: each["values"][0][1:] for each in json.loads(body)["results"][0].get("series", [])}


def start_hub(stack: contextlib.ExitStack, folder: pathlib.Path, *flags: object) -> Server:
    password = folder / "password"
    password.touch(0o600)
    password.write_text(PASSWORD)
    return Server(stack, folder / "hub", "--memory", "256M", "--shards", 2, "--admin-password-file", password, *flags)
