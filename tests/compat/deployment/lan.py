"""A private network: a switch, a router with dnsmasq, and hosts that have their own namespaces.

It refuses to run unless the test has network and mount namespaces of its own, so no packet leaves the test.
"""

import contextlib
import itertools
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

from ring_client import wait_until
from suite import Folder, Skip

Process = subprocess.Popen[bytes]


def run(*command: object) -> str:
    result = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=120, check=False)
    assert result.returncode == 0, f"{command}: {result.stderr}"
    return result.stdout


def kill(process: Process) -> None:
    process.kill()
    process.wait()


class Lab(contextlib.ExitStack):
    """The files, mounts and processes of one test."""

    folder: Path

    def start(self, log: str, *command: object) -> Process:
        with open(self.folder / f"{log}.log", "ab") as output:
            process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.callback(kill, process)
        return process

    def mount(self, source: Path, target: Path | str) -> None:
        run("mount", "--bind", "-o", "ro", source, target)
        self.callback(run, "umount", "--lazy", target)


@contextlib.contextmanager
def new_lab() -> Iterator[Lab]:
    """After a failure, it prints the end of each log."""
    if not os.environ.get("RINGLET_OWN_NETWORK"):
        raise Skip("this machine does not allow a network namespace with iptables")
    run("ip", "link", "set", "lo", "up")
    with Folder() as folder, Lab() as lab:
        lab.folder = folder
        (folder / "resolv.conf").touch()
        lab.mount(folder / "resolv.conf", "/etc/resolv.conf")
        try:
            yield lab
        except Exception:
            for log in sorted(folder.glob("*.log")):
                print(f"--- {log.name}\n{log.read_text(errors='replace')[-2500:]}")
            raise


class Lan:
    ports = itertools.count()

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.records = lab.folder / "records"
        self.records.touch()
        run("ip", "link", "add", "lan", "type", "bridge", "mcast_snooping", 0)
        lab.callback(run, "ip", "link", "delete", "lan")
        run("ip", "link", "set", "lan", "address", "02:00:00:00:00:01", "up")

    def start_router(self, subnet: str, *options: str) -> None:
        """It is at SUBNET.1, and remembers no lease."""
        run("ip", "address", "flush", "dev", "lan")
        run("ip", "address", "add", f"{subnet}.1/24", "dev", "lan")
        self.subnet = subnet
        self.router = self.lab.start("dnsmasq", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/",
                                     f"--addn-hosts={self.records}", "--interface=lan", "--leasefile-ro", *options)
        wait_until("dnsmasq listens", lambda: run("ss", "-Huln", "sport = :53 or sport = :67"))

    def publish(self, addresses: dict[str, str]) -> None:
        text = "".join(f"{address} {name}\n" for name, address in addresses.items())
        if text != self.records.read_text():
            self.records.write_text(text)
            self.router.send_signal(signal.SIGHUP)


class Host:
    """Its eth0 is plugged into the switch, and has no address yet. A command runs there behind the words of `enter`."""

    def __init__(self, lan: Lan, name: str) -> None:
        self.name, self.number = name, next(lan.ports)
        self.holder = lan.lab.start(name, "unshare", "--net", "--mount", "--uts", "sleep", "infinity")
        wait_until("the namespaces exist", lambda: Path(f"/proc/{self.holder.pid}/comm").read_text() == "sleep\n")
        self.enter = ["nsenter", "--target", str(self.holder.pid), "--net", "--mount", "--uts"]
        run("ip", "link", "add", f"port{self.number}", "type", "veth", "peer", "name", "eth0", "netns", self.holder.pid)
        run("ip", "link", "set", f"port{self.number}", "master", "lan", "up")
        run(*self.enter, "sh", "-ec", f"hostname {name}; ip link set lo up; ip link set eth0 up")
