"""`ringlet ring update` on three gateways' user spaces, which begin with the previous release's real binary and start scripts."""

import contextlib
import filecmp
import json
import os
import shutil
import ssl
import subprocess
import sys

from answers import until
from box import Box
from cassandra import ConsistencyLevel
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile
from installed import steps
from machine import PASSWORD
from mixed_load import MixedLoad
from suite import BINARY, ROOT, Folder, done, refused, run_all, test

RELEASE, PREVIOUS = os.environ["RINGLET_FROM"], os.environ["RINGLET_PREVIOUS"]
OLD, NEW = "1.0", "2.0"  # what the slots call their versions
ETC = "firmware/image/root/etc"


def system(folder, binary, version, built):
    """What a slot holds here: an archive of the files that differ between releases."""
    tree = folder / f"system-{version}"
    if binary == PREVIOUS:
        archived = subprocess.run(["git", "-C", ROOT, "archive", f"{RELEASE}:{ETC}"], capture_output=True, check=True).stdout
        (tree / "etc").mkdir(parents=True)
        subprocess.run(["tar", "-xC", tree / "etc"], input=archived, check=True)  # tarfile refuses the absolute link resolv.conf
    else:
        shutil.copytree(ROOT / ETC, tree / "etc", symlinks=True)
    (tree / "bin").mkdir()
    shutil.copy(binary, tree / "bin/ringlet")
    (tree / "etc/version").write_text(version)
    (tree / "etc/built").write_text(str(built))
    return subprocess.run(["tar", "-C", tree, "-c", "bin", "etc"], capture_output=True, check=True).stdout


def update_of(folder, content, version, built, board="box"):
    root, slot, update = folder / "root", folder / "slot", folder / f"{version}-{board}.update"
    root.write_bytes(content)
    slot.write_bytes(content.ljust((64 << 20) + 4096, b"\0"))
    subprocess.run([sys.executable, ROOT / "firmware/update.py", board, version, str(built), os.environ["RINGLET_SIGNING_KEY"], slot, root, update],
                   check=True)
    return update


class SlotBox(Box):
    """A box at 10.25.0.NUMBER that runs what its slot holds."""

    def __init__(self, number, first_system, files):
        super().__init__({"network.txt": f"address = 10.25.0.{number}/24\n", **files})
        self.host, self.net = f"10.25.0.{number}", f"{self.net}-{number}"
        with open(self.folder / "a", "r+b") as slot:
            slot.write(first_system)

    def load(self, slot):
        subprocess.run(["tar", "-C", self.root, "-xf", self.folder / slot], check=True)

    def runs(self, binary):
        return filecmp.cmp(self.root / "bin/ringlet", binary, shallow=False)

    def boots(self):
        return self.told.count("on trial: ")

    def sees_up(self, count):
        return [node["state"] for node in self.ask("/api/v1/ring")["nodes"]] == ["up"] * count


def ring_of_boxes(stack, first_system):
    boxes = []
    for number in (2, 3, 4):
        joining = f'join = "10.25.0.2:7000"\ntoken = "{done(boxes[0].ringlet("invite")).out.strip()}"\n' if boxes else ""
        boxes.append(stack.enter_context(SlotBox(number, first_system, {"ringlet.toml": f"shards = 1\n{joining}"})))
        boxes[-1].start().hear("this system works|self-test passed")
        until("it has joined", lambda: all(box.sees_up(len(boxes)) for box in boxes))
    return boxes


def connect(stack, boxes):
    tls = ssl.create_default_context(cafile=str(boxes[0].authority()))
    cluster = Cluster([box.host for box in boxes], ssl_context=tls, auth_provider=PlainTextAuthProvider("admin", PASSWORD),
                      execution_profiles={EXEC_PROFILE_DEFAULT: ExecutionProfile(consistency_level=ConsistencyLevel.QUORUM)})
    return stack.enter_context(cluster).connect()


@test
def rolling_update():
    """Gateways of the previous release take the update one at a time under load and can roll back until the ring is finalized; a bad one stops it"""
    with Folder() as folder, contextlib.ExitStack() as stack:
        boxes = one, two, three = ring_of_boxes(stack, system(folder, PREVIOUS, OLD, 1700000000))
        order = boxes if RELEASE == "c8fff28" else [two, three, one]  # the contact comes last if it can relay the update
        update = update_of(folder, system(folder, BINARY, NEW, 1710000000), NEW, 1710000000)
        with MixedLoad(connect(stack, boxes)) as load:
            done(one.ringlet("ring", "update", update, "--dry-run"))
            refused(one.ringlet("ring", "update", BINARY), "firmware update")
            refused(one.ringlet("ring", "update", update_of(folder, b"none", NEW, 1710000000, "other")), "no node was updated", "is for other")
            assert [box.boots() for box in boxes] == [1, 1, 1]

            refused(one.ringlet("ring", "update", update_of(folder, b"DEAD", "1.9", 1705000000)), f"stopped at node {order[0].host} (1 of 3)", "rolled back")
            assert order[1].boots() == order[2].boots() == 1 and all(box.runs(PREVIOUS) for box in boxes)
            until("all are up again", lambda: all(box.sees_up(3) for box in boxes))
            load.goes_on("after an update that does not start")

            outcome = done(one.ringlet("ring", "update", update, "--json"))
            assert steps(outcome, "address", "from", "to", "state") == [(box.host, OLD, NEW, "done") for box in order]
            assert all(box.runs(BINARY) for box in boxes)
            load.goes_on("after the update")

            assert json.loads(done(two.ringlet("firmware", "rollback", "--json")).out)["version"] == OLD and two.runs(PREVIOUS)
            until("all are up again", lambda: all(box.sees_up(3) for box in boxes))
            load.goes_on("after a rollback")
            assert steps(done(one.ringlet("ring", "update", update, "--json")), "state") == [("done",), ("skipped",), ("skipped",)]
            assert two.runs(BINARY)

            done(one.ringlet("ring", "finalize"))
            refused(two.ringlet("firmware", "rollback"), "other slot")
            boots = two.boots()
            done(one.ringlet("ring", "restart", "--nodes", two.host))
            assert two.boots() == boots

            later = update_of(folder, system(folder, BINARY, "2.1", 1720000000), "2.1", 1720000000)
            done(one.ringlet("ring", "update", later, "--nodes", three.host))
            assert three.ask("/api/v1/firmware")["version"] == "2.1"
            three.hear(f"a node of the ring from {one.host}")  # over the peer connection
            load.goes_on("at the end")
        print(load.summary(), flush=True)


if __name__ == "__main__":
    run_all()
