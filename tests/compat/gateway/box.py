"""A gateway without a kernel of its own: the image's user space in namespaces (box.sh), which begins in a second or two. What U-Boot does is played
here. Its data partition is a loop device, its boot partition a folder."""

import errno
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile
import threading
import time
import zlib

from machine import PASSWORD, WAIT_SECONDS, Gateway
from suite import BINARY, ROOT, Outcome

STATE_AT = (0x7000 * 512, 0x7008 * 512)  # cli/gateway/slot_state.h
BLANK = b"RINGLET-BLANK"  # firmware/image/disk.py


def take_try(disk):
    """As image/boot.cmd on a new image: the slot whose turn it is, and whether it is on trial."""
    state = {"slot": "a", "tries": "9", "spare": "no"}
    for at in reversed(STATE_AT):
        disk.seek(at)
        crc, text = struct.unpack("<I4092s", disk.read(4096))
        if crc == zlib.crc32(text):
            state.update(variable.split("=") for variable in text.split(b"\0\0")[0].decode().split("\0"))
    if state["tries"] == "0":
        state["tries"] = "3"
        if state["spare"] != "no":
            state.update(slot="ab"[state["slot"] == "a"], spare="failed")
    state["tries"] = str(int(state["tries"]) - 1)
    text = "\0".join(map("=".join, state.items())).encode().ljust(4092, b"\0")
    for at in STATE_AT:
        disk.seek(at)
        disk.write(struct.pack("<I", zlib.crc32(text)) + text)
    return state["slot"], state["spare"] == "yes" and int(state["tries"]) < 3


class Box(Gateway):
    """At 10.25.0.2, unless its network.txt says something else. A slot that begins with DEAD does not start. A new one has a small data partition,
    which its first start makes; the others' is made and grown here, since not every host lets a box grow a mounted file system."""

    def __init__(self, files=None, is_new=False):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="ringlet-gateway-"))
        self.host, self.port, self.http_port = "10.25.0.2", 9042, 8080
        self.net = os.environ["RINGLET_GATEWAY_NET"]
        self.process, self.told, self.news, self.is_on = None, "", threading.Condition(), False
        self.root = self.folder / "root"
        for name in ("bin", "sbin", "dev", "proc", "sys", "run", "data", "boot"):
            (self.root / name).mkdir(parents=True)
        busybox = shutil.copy(shutil.which("busybox"), self.root / "bin/busybox")
        for name in subprocess.run([busybox, "--list"], capture_output=True, text=True, check=True).stdout.split():
            if name != "busybox":
                (self.root / "bin" / name).symlink_to("busybox")
        (self.root / "sbin/init").symlink_to("../bin/busybox")
        shutil.copy(BINARY, self.root / "bin/ringlet")
        shutil.copytree(ROOT / "firmware/image/root/etc", self.root / "etc", symlinks=True)
        shutil.copy(shutil.which("e2fsck.static"), self.root / "sbin/e2fsck")
        subprocess.run([ROOT / "firmware/image/data.sh", self.root / "etc/data.img"], check=True)
        key = subprocess.run(["openssl", "pkey", "-in", os.environ["RINGLET_SIGNING_KEY"], "-pubout"], capture_output=True, text=True, check=True).stdout
        for name, text in {"board": "box", "version": "1.0", "built": "1700000000", "signed-by.pem": key}.items():
            (self.root / "etc" / name).write_text(text)
        self.put({"network.txt": "address = 10.25.0.2/24\n", "admin-password.txt": PASSWORD, **(files or {})})
        for name, size in {"disk": 16 << 20, "a": 96 << 20, "b": 96 << 20, "data": (64 if is_new else 512) << 20}.items():
            (self.folder / name).touch()
            os.truncate(self.folder / name, size)
        attached = subprocess.run(["losetup", "--find", "--show", self.folder / "data"], capture_output=True, text=True, check=True)
        self.data = pathlib.Path(attached.stdout.strip())
        if is_new:
            self.overwrite_data(BLANK)
        else:
            self.overwrite_data((self.root / "etc/data.img").read_bytes().replace(BLANK, bytes(len(BLANK)), 1))
            subprocess.run(["resize2fs", "-f", self.data], capture_output=True, check=True)
        os.mkfifo(self.folder / "console")
        self.console = open(os.open(self.folder / "console", os.O_RDWR), "rb", buffering=0)  # both ends: it never ends
        threading.Thread(target=self._hear_console, daemon=True).start()

    def put(self, files):
        for name, content in files.items():
            (self.root / "boot" / name).write_bytes(content if isinstance(content, bytes) else content.encode())

    def overwrite_data(self, content):
        """The first bytes of the data partition."""
        with open(self.data, "r+b") as partition:
            partition.write(content)

    def shell(self, command):
        """What `command` says, run there as root."""
        init = pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()
        return subprocess.run([shutil.which("nsenter"), "--target", init, "--mount", "--pid", "--root", "--wd", "/bin/sh", "-c", command],
                              env={"PATH": "/bin"}, stdout=subprocess.PIPE, text=True, check=True).stdout

    def _wait_until_unmounted(self):
        """The kernel gives up a killed system's mounts after that system's end."""
        end = time.monotonic() + WAIT_SECONDS
        while True:
            try:
                return os.close(os.open(self.data, os.O_RDONLY | os.O_EXCL))
            except OSError as error:
                assert error.errno == errno.EBUSY and time.monotonic() < end, error
                time.sleep(0.02)

    def _say(self, text):
        with self.news:
            self.told += text
            self.news.notify_all()

    def _hear_console(self):
        while text := self.console.read(4096):
            self._say(text.decode(errors="replace"))

    def start(self):
        self.told, self.is_on, self.began = "", True, time.monotonic()
        self.running = threading.Thread(target=self._run, daemon=True)
        self.running.start()
        return self

    def load(self, slot):
        """Called before each start. This box runs the same files from either slot."""

    def _run(self):
        """Starts it again whenever it asks for that, until the power is cut."""
        while self.is_on:
            with open(self.folder / "disk", "r+b") as disk:
                slot, on_trial = take_try(disk)
            self._say(f"slot {slot}, on trial: {on_trial}\n")
            if (self.folder / slot).read_bytes()[:4] == b"DEAD":
                continue
            self.load(slot)
            (self.folder / "arguments").write_text(f"ringlet.slot={slot}{' ringlet.trial' if on_trial else ''}\n")
            heard = len(self.told)
            command = ["ip", "netns", "exec", self.net, "unshare", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"]
            self.process = subprocess.Popen([*command, pathlib.Path(__file__).with_name("box.sh"), self.folder, self.data], stdin=subprocess.DEVNULL)
            with self.news:
                self.news.wait_for(lambda: not self.is_on or "Requesting system reboot" in self.told[heard:])
            self.process.kill()
            self.process.wait()
            self._wait_until_unmounted()

    def cut_power(self):
        with self.news:
            self.is_on = False
            self.news.notify_all()
        self.running.join()

    def __exit__(self, kind, *rest):
        if self.is_on:
            self.cut_power()
        subprocess.run(["losetup", "--detach", self.data], check=True)
        super().__exit__(kind, *rest)

    def ringlet(self, *arguments, host=None, timeout=4 * WAIT_SECONDS):
        """The ringlet command on another machine of its network."""
        return Outcome(subprocess.run([BINARY, *arguments, *self.login(host or self.host)], capture_output=True, text=True, timeout=timeout))
