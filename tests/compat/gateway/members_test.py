"""Gateways that form a ring from the files on their boot partitions. user_space.sh runs these tests with its others."""

import contextlib
import os
import secrets
import subprocess
from collections.abc import Sequence

from answers import until
from box import Box
from machine import PASSWORD
from suite import Outcome, done, ringlet, test


def ip(*words: str) -> None:
    subprocess.run(["ip", *words], check=True)


@test
def ring_from_files() -> None:
    """Three gateways with the same list and secret form a ring and wipe the secret, and two of them find each other at new addresses"""
    files = {"ringlet.toml": 'members = "press-1.local,press-2.local,press-3.local"\n', "ring-secret.txt": secrets.token_hex(32) + "\r\n"}
    with contextlib.ExitStack() as stack:
        ip("link", "add", "hall", "up", "type", "bridge", "mcast_snooping", "0")
        stack.callback(ip, "link", "delete", "hall")
        ip("address", "add", "10.26.0.1/24", "dev", "hall")
        boxes = {}
        for number in (1, 2, 3):
            net = f"{os.environ['RINGLET_GATEWAY_NET']}-{number}"
            ip("netns", "add", net)
            stack.callback(ip, "netns", "delete", net)
            ip("link", "add", f"cable{number}", "up", "master", "hall", "type", "veth", "peer", "name", "eth0", "netns", net)
            boxes[number] = stack.enter_context(Box())
            boxes[number].net = net

        def boot(numbers: Sequence[int], first_address: int, words: str = "self-test passed") -> None:
            for number in numbers:
                box = boxes[number]
                box.host = f"10.26.0.{first_address + number}"
                box.put({"network.txt": f"name = press-{number}\naddress = {box.host}/24\n"})
                box.start()
            for number in numbers:
                boxes[number].hear(words)

        def at_quorum(box: Box, statement: str) -> Outcome:
            login = box.login(box.host)
            return ringlet("cql", *login[:2], *login[4:], "-e", f"CONSISTENCY QUORUM; {statement}")

        boot([3], 10)  # this one has run alone before
        boxes[3].cut_power()
        for box in boxes.values():
            box.put({**files, "admin-password.txt": PASSWORD})
        boot((3, 1), 10, "not serving yet")
        boot([2], 10)
        for box in boxes.values():
            box.hear("self-test passed")
        until("all three vote", lambda: sum(node["votes"] and node["state"] == "up" for node in boxes[2].ask("/api/v1/ring")["nodes"]) == 3)
        done(at_quorum(boxes[1], "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3};"
                       "CREATE TABLE plant.readings (value text PRIMARY KEY); INSERT INTO plant.readings (value) VALUES ('before')"))
        authority = boxes[1].authority().read_text()
        for box in boxes.values():
            assert {file.name: file.read_text() for file in (box.root / "boot").iterdir()} == {"ca.pem": authority}
            box.cut_power()
        boot((2, 3), 20)
        until("two gateways serve QUORUM", lambda: "before" in at_quorum(boxes[3], "SELECT value FROM plant.readings").out)


@test
def impossible_ring() -> None:
    """A short secret, a list without a secret and a list without this gateway are rejected with the reason, and the gateway serves"""
    with Box({"network.txt": "name = press-7\naddress = 10.25.0.2/24", "ringlet.toml": 'members = "a.local,b.local,c.local"', "ring-secret.txt": "short"}) as box:
        box.start().hear("self-test passed")
        assert "32" in (box.root / "boot/ring-secret.txt.refused.txt").read_text()
        assert "ring-secret.txt" in (box.root / "boot/ringlet.toml.refused.txt").read_text()
        box.cut_power()
        box.put({"ring-secret.txt": secrets.token_hex(32)})
        box.start().hear("self-test passed")
        assert "network.txt" in (box.root / "boot/ringlet.toml.refused.txt").read_text()
