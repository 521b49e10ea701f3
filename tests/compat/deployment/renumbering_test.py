"""A ring gets a new router, and with it new addresses from DHCP. Its members find each other by the router's DNS, or by mDNS."""

import time

from lan import Host, Lan, kill, new_lab, run
from ring_client import RingClient, wait_until, write_secrets
from suite import BINARY, run_all, test

NAMES = ["db-0", "db-1", "db-2"]
LEASE_SCRIPT = """#!/bin/sh
[ "$1" = bound ] || exit 0
ip address flush dev eth0
ip address add "$ip/24" dev eth0
echo "$ip" >/run/address
echo "${dns:+nameserver $dns}" >/run/resolv.conf
"""


class Server(Host):
    def __init__(self, lan: Lan, name: str, suffix: str) -> None:
        super().__init__(lan, name)
        self.lab, self.suffix = lan.lab, suffix
        run(*self.enter, "sh", "-ec", """mount -t tmpfs none /run; touch /run/resolv.conf
            target=$(realpath -m /etc/resolv.conf); [ -e "$target" ] || install -D /dev/null "$target"
            mount --bind /run/resolv.conf "$target" """)

    def lease(self) -> None:
        run(*self.enter, "busybox", "udhcpc", "-fqn", "-t", 20, "-i", "eth0", "-x", f"hostname:{self.name}", "-s", self.lab.folder / "lease")
        self.address = run(*self.enter, "cat", "/run/address").strip()

    def boot(self) -> None:
        self.lease()
        folder = self.lab.folder
        self.processes = [self.lab.start(
            self.name, *self.enter, BINARY, "serve", "--data", folder / self.name, "--listen", "0.0.0.0", "--http-listen", "0.0.0.0",
            "--memory", "64M", "--advertise", self.name + self.suffix, "--members", ",".join(name + self.suffix for name in NAMES),
            "--ring-secret-file", folder / "ring-secret", "--admin-password-file", folder / "admin-password")]
        if self.suffix:
            self.processes.append(self.lab.start(self.name, *self.enter, BINARY, "gateway", "name"))

    def cut_power(self) -> None:
        for process in self.processes:
            kill(process)
        run(*self.enter, "ip", "address", "flush", "dev", "eth0")


def renumber(suffix: str) -> None:
    with new_lab() as lab:
        write_secrets(lab.folder)
        (lab.folder / "lease").write_text(LEASE_SCRIPT)
        (lab.folder / "lease").chmod(0o755)
        lan, client = Lan(lab), RingClient(lab.folder)
        servers = [Server(lan, name, suffix) for name in NAMES]

        def start_router(subnet: str, numbers: list[int]) -> None:
            leases = [f"--dhcp-host={name},{subnet}.{number}" for name, number in zip(NAMES, numbers, strict=True)]
            lan.start_router(subnet, f"--dhcp-range={subnet}.10,{subnet}.99", "--no-ping", *leases, *(["--port=0"] if suffix else []))

        def wait_for_quorum(running: list[Server], event: str) -> None:
            began = time.monotonic()
            wait_until(f"QUORUM after {event}", lambda: all(client.write(server.address) for server in running))
            print(f"NAME{suffix}: QUORUM {time.monotonic() - began:.0f} s after {event}", flush=True)
            client.check_rows(running[0].address)

        start_router("10.76.1", [10, 11, 12])
        for server in servers:
            server.boot()
        members = client.wait_for_ring([server.address for server in servers])
        wait_for_quorum(servers, "the first start")

        for event, numbers, late in (("a new subnet", [20, 21, 22], servers[0]), ("an exchange of addresses", [21, 22, 20], servers[2])):
            for server in servers:
                server.cut_power()
            kill(lan.router)
            start_router("10.76.2", numbers)
            majority = [server for server in servers if server is not late]
            for server in majority:
                server.boot()
            wait_for_quorum(majority, f"{event}, without {late.name}")
            late.boot()
            assert client.wait_for_ring([server.address for server in servers]) == members

        kill(lan.router)
        start_router("10.76.3", [30, 31, 32])
        for server in servers:
            server.lease()
        wait_for_quorum(servers, "new leases for running nodes")
        assert client.wait_for_ring([server.address for server in servers]) == members


@test
def by_dns() -> None:
    """Any majority serves QUORUM after dnsmasq has changed every address"""
    renumber("")


@test
def by_mdns() -> None:
    """The same holds for NAME.local on a network without DNS or a default route"""
    renumber(".local")


if __name__ == "__main__":
    run_all()
