"""A hub on this machine, for the tests in which gateways fetch their updates from one."""

import json
import pathlib
import time
from typing import Any

from answers import until
from machine import PASSWORD, WAIT_SECONDS, Gateway
from suite import Node, Outcome, done, ringlet


class UpdateHub(Node):
    """Gateways reach it at `address`."""

    def __init__(self, folder: pathlib.Path, address: str, listen: str = "127.0.0.1") -> None:
        self.secret, self.address = folder / "password", address
        self.secret.write_text(PASSWORD)
        self.secret.chmod(0o600)
        super().__init__(folder / "hub", "--admin-password-file", self.secret, "--listen", listen, "--advertise", address, "--peer-port", 0)

    def run(self, *arguments: object) -> Outcome:
        return ringlet(*arguments, "--http-port", self.http_port, "--user", "admin", "--password-file", self.secret)

    def invite(self, site: str) -> str:
        return done(self.run("site", "invite", site, "--keyspace", "plant", "--address", f"{self.address}:{self.port}")).out.strip()

    def rollout(self) -> dict[str, Any]:
        return json.loads(done(self.run("rollout", "--json")).out)["rollouts"][0]

    def deliver(self, update: pathlib.Path, gateways: list[Gateway]) -> dict[str, Any]:
        """Offers the update, and returns the site's outcome. Reports are requested only for the offer and the trial, to save half an hour."""
        done(self.run("rollout", "offer", update, "--share", 100, "--trial", "1s"))

        def has_offer() -> bool:
            for gateway in gateways:
                gateway.ringlet("hub", "report")
            return bool(self.rollout()["sites"])

        def outcome() -> dict[str, Any] | None:
            time.sleep(2)
            site = self.rollout()["sites"][0]
            if site["on_trial"]:
                has_offer()  # a trial ends with a report
            return site if site["state"] in ("done", "rejected", "failed") else None

        until("the site has the offer", has_offer, WAIT_SECONDS)
        return until("the site reports its outcome", outcome, 2 * WAIT_SECONDS)

    def expect_stop(self) -> None:
        assert self.rollout()["stopped"] == "the first site could not install it", self.rollout()
        until("the hub has the finding", lambda: "rollout of an update has stopped" in self.run("status").out)


def wait_until_joined(gateway: Gateway) -> None:
    until("the gateway has joined", lambda: gateway.ask("/api/v1/hub")["state"] == "joined", WAIT_SECONDS)
