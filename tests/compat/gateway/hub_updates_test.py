"""Gateways' user spaces join a hub from their boot partition, and take its updates. Run it with `rolling.sh --hub`."""

import contextlib
import os
import subprocess

from answers import until
from rolling_test import SlotBox, ring_of_boxes, system, update_of
from suite import BINARY, TESTS, Folder, done, refused, run_all, test
from update_hub import UpdateHub, wait_until_joined

TESTS.clear()  # those of rolling_test


@test
def lone_gateway() -> None:
    """A gateway joins from hub.txt, takes no update until it is allowed to, falls back from a bad one, and keeps a good one"""
    with Folder() as folder, UpdateHub(folder, "10.25.0.1", "0.0.0.0") as hub:
        token = hub.invite("north")
        with SlotBox(2, system(folder, BINARY, "1.0", 1700000000), {"hub.txt": f"token = {token}\nupdate = yes\n"}) as box:
            box.start().hear("self-test passed")
            assert "NAME = VALUE" in (box.root / "boot/hub.txt.refused.txt").read_text() and token not in box.told
            box.cut_power()
            hub.stop()
            box.put({"hub.txt": f"{token}\r\n".encode("utf-16")})
            box.start().hear("self-test passed")
            box.cut_power()
            hub.start()
            box.start().hear("self-test passed")
            wait_until_joined(box)
            assert not list((box.root / "boot").glob("hub.txt*"))
            until("the token is gone", lambda: not box.shell("find /data -name hub.txt"))

            bad = update_of(folder, b"DEAD", "1.9", 1705000000)
            done(hub.run("rollout", "offer", bad, "--sites", "north"))
            done(box.ringlet("hub", "report"))
            assert hub.rollout()["sites"] == [] and "do not install" in done(box.ringlet("rollout", "status")).out
            done(hub.run("rollout", "remove"))
            box.cut_power()
            box.put({"hub.txt": "updates = yes\n"})
            box.start().hear("self-test passed")
            assert "fell back" in hub.deliver(bad, [box])["detail"]
            hub.expect_stop()
            good = update_of(folder, system(folder, BINARY, "2.0", 1710000000), "2.0", 1710000000)
            done(box.ringlet("uplink", "set", "hub", "--monthly-bytes", "16M"))
            done(hub.run("rollout", "offer", good, "--sites", "north"))
            done(box.ringlet("hub", "report"))
            until("the budget holds the download back", lambda: "--monthly-bytes" in box.ask("/api/v1/hub/updates")["detail"])
            done(box.ringlet("uplink", "set", "hub", "--monthly-bytes", "1G"))
            assert hub.deliver(good, [box])["state"] == "done"
            assert box.ask("/api/v1/firmware")["version"] == "2.0" and not hub.rollout()["stopped"]
            until("the download is gone", lambda: not box.shell("find /data -name update.download"))


@test
def behind_a_proxy() -> None:
    """A gateway joins through the proxy in its ringlet.toml, and shows the proxy's password nowhere"""
    with Folder() as folder, UpdateHub(folder, "127.0.0.1") as hub, contextlib.ExitStack() as stack:  # only the proxy can reach it
        (folder / "proxy.conf").write_text(f"Listen 10.25.0.1\nPort 3128\nTimeout 600\nBasicAuth north sesame7\nConnectPort {hub.port}\n")
        proxy = stack.enter_context(subprocess.Popen(["tinyproxy", "-d", "-c", folder / "proxy.conf"], stdout=subprocess.DEVNULL))
        stack.callback(proxy.kill)
        files = {"hub.txt": hub.invite("north"), "ringlet.toml": 'proxy = "north:sesame7@10.25.0.1:3128"\n'}
        with SlotBox(2, system(folder, BINARY, "1.0", 1700000000), files) as box:
            box.start().hear("self-test passed")
            wait_until_joined(box)
            assert "sesame7" not in box.told + done(box.ringlet("log")).out
            assert not [file for file in (box.root / "boot").iterdir() if file.is_file() and b"sesame7" in file.read_bytes()]


@test
def ring_of_gateways() -> None:
    """Each gateway of a site's ring reboots once, into the update"""
    with Folder() as folder, UpdateHub(folder, "10.25.0.1", "0.0.0.0") as hub, contextlib.ExitStack() as stack:
        boxes = ring_of_boxes(stack, system(folder, BINARY, "1.0", 1700000000))
        done(boxes[0].ringlet("hub", "join", hub.invite("north")))
        done(boxes[1].ringlet("rollout", "allow"))
        good = update_of(folder, system(folder, BINARY, "2.0", 1710000000), "2.0", 1710000000)
        assert hub.deliver(good, boxes)["state"] == "done"
        assert [(box.ask("/api/v1/firmware")["version"], box.boots()) for box in boxes] == [("2.0", 2)] * 3


@test
def commands() -> None:
    """The hub rejects a key, a damaged update and an unknown site, and a stop outlasts a restart and a repeated offer"""
    with Folder() as folder, UpdateHub(folder, "127.0.0.1") as hub:
        update, damaged = update_of(folder, os.urandom((1 << 20) - 1) + b"\0", "2.0", 1710000000), folder / "damaged"
        assert hub.run("rollout", "offer", update).code == 2
        refused(hub.run("rollout", "stop"), "no such update")
        refused(hub.run("rollout", "offer", os.environ["RINGLET_SIGNING_KEY"], "--share", 5), "not a Ringlet firmware update")
        for content in (update.read_bytes()[:-1], update.read_bytes() + b"x", update.read_bytes()[:-1] + b"x"):
            damaged.write_bytes(content)
            refused(hub.run("rollout", "offer", damaged, "--share", 5), "checksum")
        refused(hub.run("rollout", "offer", update, "--sites", "nowhere"), "no site 'nowhere'")
        assert "offered to 5%" in done(hub.run("rollout", "offer", update, "--share", 5)).out
        done(hub.run("rollout", "stop"))
        hub.kill()
        hub.start()
        assert "STOPPED" in done(hub.run("rollout", "offer", update, "--share", 50)).out
        assert "offered to 50%" in done(hub.run("rollout", "resume", "box")).out
        assert "no update" in done(hub.run("rollout", "remove")).out


if __name__ == "__main__":
    run_all()
