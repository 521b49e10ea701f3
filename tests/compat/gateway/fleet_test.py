"""A gateway under QEMU and a hub on this machine. Run it with `on_image.sh x86-64 fleet`."""

import os
import pathlib
import re
import struct
import subprocess
import sys
import zlib

from answers import until
from machine import BOARD, IMAGE, PASSWORD, WAIT_SECONDS, Gateway
from suite import ROOT, Folder, run_all, test
from update_hub import UpdateHub, wait_until_joined

HEAD_BYTES, BOOT_AT = 4608, 64 << 20  # firmware/update.py


def later_update(folder: pathlib.Path, version: str, built: int, program: str | None = None) -> pathlib.Path:
    """The image's own update as a later commit would build it, optionally with a script in place of ringlet."""
    original = IMAGE.with_suffix(".update")
    tree, root, slot, update = (folder / f"{version}.{name}" for name in ("tree", "root", "slot", "update"))
    subprocess.run(["unsquashfs", "-offset", str(HEAD_BYTES), "-dest", tree, original], check=True, capture_output=True)
    (tree / "etc/version").write_text(f"{version}\n")
    (tree / "etc/built").write_text(f"{built}\n")
    if program:
        (tree / "bin/ringlet").write_text(program)
    subprocess.run(["mksquashfs", tree, root, "-all-root", "-comp", "zstd", "-Xcompression-level", "1"], check=True, capture_output=True)
    packed, whole = root.read_bytes(), original.read_bytes()
    boot = whole[HEAD_BYTES + int(re.findall(rb"\npart 0 (\d+)", whole[:HEAD_BYTES])[0]):]
    sizes = re.sub(rb"root_sectors=\w+", b"root_sectors=%x" % (len(packed) // 512), boot[4:4096])  # as make_slot in firmware/build.sh
    sizes = re.sub(rb"root_crc=\w+", b"root_crc=" + struct.pack("<I", zlib.crc32(packed)).hex().encode(), sizes)[:4092].ljust(4092, b"\xff")
    slot.write_bytes(packed.ljust(BOOT_AT, b"\0") + struct.pack("<I", zlib.crc32(sizes)) + sizes + boot[4096:])
    subprocess.run([sys.executable, ROOT / "firmware/update.py", BOARD, version, str(built), os.environ["RINGLET_SIGNING_KEY"], slot, root, update],
                   check=True)
    return update


@test
def updates_from_hub() -> None:
    """A gateway behind NAT enrols from its boot partition, keeps a good update, and falls back from a bad one, which stops the rollout"""
    with Folder() as folder, UpdateHub(folder, "10.0.2.4") as hub:
        order = f"token = {hub.invite('north')}\nevery = 5s\nupdates = yes\n"
        with Gateway({"admin-password.txt": PASSWORD, "hub.txt": order}) as gateway:
            gateway.ring_port = hub.port
            gateway.start().settle()
            gateway.hear("self-test passed")
            wait_until_joined(gateway)
            for text in ("CREATE KEYSPACE IF NOT EXISTS plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
                         "CREATE TABLE plant.notes (note text PRIMARY KEY)", "INSERT INTO plant.notes (note) VALUES ('before')"):
                gateway.ask("/api/v1/query", {"text": text})
            built = gateway.ask("/api/v1/firmware")["built_s"]

            assert hub.deliver(later_update(folder, "good", built + 1), [gateway])["state"] == "done"
            bad = later_update(folder, "bad", built + 2, "#!/bin/sh\nexit 1\n")
            assert "fell back" in hub.deliver(bad, [gateway])["detail"]
            hub.expect_stop()
            firmware = gateway.ask("/api/v1/firmware")
            assert (firmware["version"], firmware["slot"], firmware["spare"]) == ("good", "b", "failed"), firmware

            gateway.ask("/api/v1/query", {"text": "INSERT INTO plant.notes (note) VALUES ('after')"})
            login = ("--user", "admin", "--password-file", hub.secret)
            until("both rows are at the hub", lambda: len(hub.cql("SELECT * FROM plant.notes", "--json", *login).rows()) == 2, WAIT_SECONDS)


if __name__ == "__main__":
    run_all()
