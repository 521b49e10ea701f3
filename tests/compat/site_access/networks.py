"""Real sites, each in a network namespace of its own: beside the hub, behind NAT or behind tinyproxy.

The test creates every network that it uses, and none has a route to the machine's. Bytes are counted at each site's interface.
"""

import contextlib
import ctypes
import os
import pathlib
import random
import subprocess
from collections.abc import Iterator

from answers import until
from hub_kit import Server, running
from suite import Skip

SENSORS = 100
SUBNETS = {"direct": "198.51.100", "nat": "192.0.2", "proxy": "203.0.113"}
HUB, PROXY = SUBNETS["direct"] + ".1", SUBNETS["proxy"] + ".1"
PROXY_USER = "site"
NO_NAMESPACES = "this machine does not allow a network namespace with iptables"
OWN_NAMESPACE = "/proc/thread-self/ns/net"
ETHERNET_HEADER_BYTES = 14
LIBC, CLONE_NEWNET = ctypes.CDLL(None), 0x40000000


def enter(namespace: int) -> None:
    if LIBC.setns(namespace, CLONE_NEWNET) != 0:
        raise Skip(NO_NAMESPACES)


@contextlib.contextmanager
def returning() -> Iterator[None]:
    with pathlib.Path(OWN_NAMESPACE).open("rb") as home:
        try:
            yield
        finally:
            enter(home.fileno())


class Network:
    """A namespace, which ends with this process."""

    def __init__(self) -> None:
        with returning():
            if LIBC.unshare(CLONE_NEWNET) != 0:
                raise Skip(NO_NAMESPACES)
            self.descriptor = os.open(OWN_NAMESPACE, os.O_RDONLY)
            with contextlib.suppress(FileNotFoundError):
                pathlib.Path("/proc/sys/net/ipv6/conf/default/disable_ipv6").write_text("1")
        self.run("ip link set lo up")

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        with returning():
            enter(self.descriptor)
            yield

    def run(self, *commands: str) -> None:
        with self.entered():
            subprocess.run(["sh", "-ec", "\n".join(commands)], check=True)

    def add_switch(self, subnet: str) -> None:
        """Without a MAC address of its own, a bridge takes the lowest of its ports, so a new port would outdate the machines' ARP caches."""
        self.run("ip link add name lan address 02:00:00:00:00:01 gso_max_segs 1 type bridge",
                 f"ip address add {subnet}.1/24 dev lan", "ip link set lan up")

    def attach(self, subnet: str, number: int) -> "Network":
        """A new machine on this one's switch. Without segmentation offload, the counters see the headers of every packet."""
        machine = Network()
        self.run(f"ip link add name port{number} type veth peer name wan netns /proc/{os.getpid()}/fd/{machine.descriptor}",
                 f"ip link set port{number} master lan up")
        machine.run(f"ip address add {subnet}.{number}/24 dev wan", "ip link set wan gso_max_segs 1 up")
        return machine

    def wire_bytes(self) -> int:
        with self.entered():
            counts = pathlib.Path("/proc/thread-self/net/dev").read_text().split("wan:")[1].split()
        return sum(int(counts[at]) - ETHERNET_HEADER_BYTES * int(counts[at + 1]) for at in (0, 8))


class Site:
    def __init__(self, hub: Server, kind: str, number: int, router: Network, **join: object) -> None:
        self.name, self.kind, self.network = f"{kind}{number}", kind, router.attach(SUBNETS[kind], 10 + number)
        self.random, self.tenths, self.count, self.sum = random.Random(number), [200 + 5 * n for n in range(SENSORS)], 0, 0
        if kind == "nat":
            self.network.run(f"ip route add default via {SUBNETS[kind]}.1")
        token = hub.invite(self.name)
        proxy = ["--proxy", f"http://{PROXY_USER}@{PROXY}:3128", "--proxy-password-file", hub.data.with_name("proxy-password")] if kind == "proxy" else []
        with self.network.entered():
            self.node = Server(hub.stack, hub.data.with_name(self.name), "--memory", "64M", "--shards", 1, *proxy)
            self.node.api("hub", action="join", token=token, **join)

    def measure(self, at_ms: int) -> None:
        """All sites use the same series and times, so their rows differ only in the site's name and the values."""
        self.tenths = [value + self.random.randint(-5, 5) for value in self.tenths]
        with self.network.entered():
            self.node.write("\n".join(f"boiler,sensor=s{n},hall=a temp={value / 10} {at_ms}" for n, value in enumerate(self.tenths)))
        self.count += SENSORS
        self.sum += sum(self.tenths)


def make_routers(hub: Server, internet: Network) -> dict[str, Network]:
    nat, proxy = (internet.attach(SUBNETS["direct"], number) for number in (2, 3))
    nat.add_switch(SUBNETS["nat"])
    nat.run("echo 1 >/proc/sys/net/ipv4/ip_forward", "iptables -w -t nat -A POSTROUTING -o wan -j MASQUERADE")
    proxy.add_switch(SUBNETS["proxy"])
    settings, log = hub.data.with_name("tinyproxy.conf"), hub.data.with_name("tinyproxy.log")
    settings.write_text(f"Listen {PROXY}\nPort 3128\nTimeout 600\nMaxClients 500\nBasicAuth {PROXY_USER} secret\nConnectPort {hub.port}\n")
    password = hub.data.with_name("proxy-password")
    password.touch(0o600)
    password.write_text("secret")
    with proxy.entered():
        hub.stack.enter_context(running(log, "tinyproxy", "-d", "-c", settings))
    until("the proxy listens", lambda: "Accepting connections" in log.read_text())
    return {"direct": internet, "nat": nat, "proxy": proxy}
