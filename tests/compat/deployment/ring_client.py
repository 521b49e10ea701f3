"""What an application and an operator do with a deployed ring, over HTTPS. It remembers which writes were acknowledged."""

import base64
import http.client
import itertools
import json
import secrets
import ssl
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from suite import Outcome, ringlet

PASSWORD = "a password for tests"
ANY_CERTIFICATE = ssl._create_unverified_context()  # a client that checked the CA would never write to a second ring


def wait_until(what: str, holds: Callable[[], object], seconds: float = 240) -> None:
    end = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < end, f"not within {seconds} s: {what}"
        time.sleep(0.5)


def write_secrets(folder: Path, mode: int = 0o600) -> None:
    for name, text in {"ring-secret": secrets.token_urlsafe(32), "admin-password": PASSWORD}.items():
        (folder / name).write_text(text + "\n")
        (folder / name).chmod(mode)


def request(address: str, path: str, body: str | None = None, headers: dict[str, str] | None = None, port: int = 8080) -> tuple[int, bytes]:
    """The status is 0 if there was no response."""
    connection = http.client.HTTPSConnection(address, port, timeout=10, context=ANY_CERTIFICATE)
    try:
        connection.request("GET" if body is None else "POST", path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, http.client.HTTPException):
        return 0, b""
    finally:
        connection.close()


class RingClient:
    def __init__(self, folder: Path) -> None:
        self.ca, self.password = folder / "client-ca.pem", folder / "client-password"
        self.password.touch(0o600)
        self.password.write_text(PASSWORD)
        self.headers = {"Authorization": "Basic " + base64.b64encode(f"admin:{PASSWORD}".encode()).decode()}
        self.numbers = itertools.count(1)
        self.acknowledged: set[int] = set()

    def nodes(self, address: str) -> list[dict[str, Any]]:
        status, body = request(address, "/api/v1/ring", headers=self.headers)
        return json.loads(body)["nodes"] if status == 200 else []

    def wait_for_ring(self, addresses: list[str]) -> set[str]:
        """Waits until each node sees exactly these, up and voting. Returns their IDs."""
        def view(address: str) -> list[tuple[str, str, bool]]:
            return sorted((node["address"], node["state"], node["votes"]) for node in self.nodes(address))

        whole = sorted((address, "up", True) for address in addresses)
        try:
            wait_until("the ring is whole", lambda: all(view(address) == whole for address in addresses))
        except AssertionError as error:
            raise AssertionError(f"{error}: {[view(address) for address in addresses]}") from None
        if not self.ca.exists():
            self.ca.write_text(json.loads(request(addresses[0], "/api/v1/certificates", headers=self.headers)[1])["authority"]["pem"])
        return {node["host_id"] for node in self.nodes(addresses[0])}

    def write(self, address: str) -> bool:
        number = next(self.numbers)
        status, _ = request(address, "/write?db=plant&consistency=quorum&precision=s", f"boiler,unit={number % 20} n={number} {number}", self.headers)
        if status == 204:
            self.acknowledged.add(number)
        return status == 204

    def cql(self, address: str, statement: str) -> Outcome:
        return ringlet("cql", address, "--tls-ca", self.ca, "--user", "admin", "--password-file", self.password, "--json", "-e", statement)

    def check_rows(self, address: str, level: str = "QUORUM") -> None:
        """The first read that succeeds must have every acknowledged row, and the ring must still have its first CA."""
        def read() -> bool:
            outcome = self.cql(address, f"CONSISTENCY {level}; SELECT n FROM plant.boiler")
            missing = self.acknowledged - {json.loads(line)["n"] for line in outcome.out.splitlines() if line.startswith("{")}
            assert outcome.code != 0 or not missing, f"{address} lacks {sorted(missing)}"
            return outcome.code == 0

        assert self.acknowledged
        wait_until(f"{address} serves a read at {level}", read)
