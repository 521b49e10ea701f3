"""A gateway follows the address that DHCP gives it, whenever that arrives. user_space_test.py runs these tests."""

import contextlib
import subprocess

from answers import until
from box import Box
from suite import test


@contextlib.contextmanager
def dhcp_server(folder, address, domain):
    """Serves one address on the test's end of the box's cable."""
    (folder / "udhcpd.conf").write_text(f"interface lan\nstart {address}\nend {address}\nlease_file /dev/null\npidfile /dev/null\n"
                                        f"option subnet 255.255.255.0\noption dns 10.25.0.1\noption domain {domain}\n")
    with subprocess.Popen(["busybox", "udhcpd", "-f", "-a", "1", folder / "udhcpd.conf"], stderr=subprocess.DEVNULL) as server:
        try:
            yield
        finally:
            server.kill()


def advertised(box):
    """The address that the node gives drivers, and in a ring its peers."""
    with box.connect() as cluster:
        return cluster.connect().execute("SELECT broadcast_address FROM system.local").one().broadcast_address


@contextlib.contextmanager
def box_with_earlier_lease():
    with Box({"network.txt": ""}) as box:
        with dhcp_server(box.folder, box.host, "hall.test"):
            box.start().settle()
            box.hear("self-test passed")
        yield box


@test
def moved_to_another_network():
    """A running gateway whose cable moves to another network takes that network's address and search domain"""
    with Box({"network.txt": "name = press-7"}) as box:
        with dhcp_server(box.folder, "10.25.0.2", "hall.test"):
            box.start().hear("self-test passed")
            until("the first lease is reported", lambda: "is up at 10.25.0.2" in box.shell("cat /run/network/port.state"))
            assert "search hall.test" in box.shell("cat /etc/resolv.conf")
        subprocess.run(["ip", "link", "set", "lan", "down"], check=True)
        until("the link is down", lambda: "has no link" in box.shell("cat /run/network/port.state"))
        subprocess.run(["ip", "link", "set", "lan", "up"], check=True)
        subprocess.run(["ip", "route", "add", "224.0.0.0/4", "dev", "lan"], check=True)  # it went with the link
        with dhcp_server(box.folder, "10.25.0.3", "yard.test"):
            until("the second lease is reported", lambda: "is up at 10.25.0.3" in box.shell("cat /run/network/port.state"))
            assert "search yard.test" in box.shell("cat /etc/resolv.conf")


def check_lease_before(line):
    """Holds the script that starts the node before that line, until the first lease has been applied."""
    with Box({"network.txt": ""}) as box:
        script = box.root / "etc/node"
        before, after = script.read_text().split(f"\n{line}")
        hold = "[ -s /run/address ] || { echo 'held for the lease' >/dev/console; until [ -s /run/address ]; do sleep 1; done; sleep 2; }"
        script.write_text(f"{before}\n{hold}\n{line}{after}")
        box.start().hear("held for the lease")
        with dhcp_server(box.folder, box.host, "hall.test"):
            box.settle()
        assert advertised(box) == box.host


@test
def lease_while_choosing():
    """A lease that arrives just after the node has looked for an address is the address that drivers get"""
    check_lease_before("read -r name </proc/sys/kernel/hostname")


@test
def lease_while_starting():
    """A lease that arrives just before the node's process exists is the address that drivers get"""
    check_lease_before("exec start-stop-daemon")


@test
def same_lease_late():
    """A gateway that boots before its router keeps its last address, so that the late lease interrupts nothing"""
    with box_with_earlier_lease() as box:
        box.cut_power()
        box.start().ready()
        process = box.shell("cat /run/node.pid")
        until("the console's URL is shown", lambda: box.shell("ls /run").count("claim.txt"))
        assert box.host not in box.shell("cat /run/claim.txt"), "the console's URL has an address that the gateway may not get"
        with dhcp_server(box.folder, box.host, "hall.test"):
            until("the lease is reported", lambda: f"is up at {box.host}" in box.shell("cat /run/network/port.state"))
        assert advertised(box) == box.host
        assert box.shell("cat /run/node.pid") == process and "shutting down" not in box.told


@test
def other_lease_late():
    """A late lease for another address replaces the last one, also at the next boot"""
    with box_with_earlier_lease() as box:
        box.cut_power()
        box.start().ready()
        box.host = "10.25.0.3"
        with dhcp_server(box.folder, box.host, "hall.test"):
            box.settle()
        assert advertised(box) == box.host
        box.cut_power()
        box.start().ready()
        assert f"starting the node at {box.host}" in box.told


@test
def corrupt_last_address():
    """A gateway whose record of its last address is corrupt still starts without a lease"""
    with box_with_earlier_lease() as box:
        box.shell("echo 10.25.0.999 >/data/last-address; sync")
        box.cut_power()
        box.start().hear("self-test passed")


@test
def late_lease_after_update():
    """The first start after a release that recorded no address waits for a late lease instead of advertising 127.0.0.1"""
    with box_with_earlier_lease() as box:
        box.shell("rm -f /data/last-address; sync")
        box.cut_power()
        box.start().hear("(?s)(broadcasting discover.*){4}")  # more than the usual wait of six seconds
        with dhcp_server(box.folder, box.host, "hall.test"):
            box.settle()
        assert advertised(box) == box.host and "shutting down" not in box.told
