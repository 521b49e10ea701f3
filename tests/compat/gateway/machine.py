"""A gateway without a board: an image on a card of its own in QEMU (boards.py), which lets it reach no network. What it prints, its ports, and
the way to switch it off as a power cut does."""

import base64
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))

from boards import BOARDS  # noqa: E402
from cassandra import ConsistencyLevel  # noqa: E402
from cassandra.auth import PlainTextAuthProvider  # noqa: E402
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile  # noqa: E402
from suite import BINARY, ROOT, Outcome, free_port  # noqa: E402

BOARD = os.environ.get("RINGLET_BOARD", "qemu-arm64")
IMAGE = pathlib.Path(os.environ.get("RINGLET_IMAGE", ROOT / f"build/firmware/ringlet-{BOARD}.img"))
PASSWORD = "a password for tests"
CARD_BYTES = 1 << 30
BOOT_AT = "16M"  # where the boot partition begins on the card
SLOT_AT, DATA_AT = 96 << 20, 288 << 20
WAIT_SECONDS = int(os.environ.get("RINGLET_WAIT", "600"))  # a busy machine emulates slowly


class Gateway:
    """Switched off until start(). `files` lie on its boot partition; unless told otherwise the administrator's password is among them."""

    host = "127.0.0.1"
    peer_address = None  # of this machine, at which other nodes reach it
    ring_port = None  # of a node on this machine, which the gateway reaches at 10.0.2.4
    disk, has_usb, serial = "sata", False, "stdio"

    def __init__(self, files=None, image=IMAGE):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="ringlet-gateway-"))
        self.card = self.folder / "card.img"
        subprocess.run(["cp", "--sparse=always", image, self.card], check=True)
        os.truncate(self.card, CARD_BYTES)
        self.put(files if files is not None else {"admin-password.txt": PASSWORD})
        self.process, self.told, self.news = None, "", threading.Condition()
        self.helpers = []  # processes that lose their power with it

    def boot_file(self, name):
        return subprocess.run(["mtype", "-i", f"{self.card}@@{BOOT_AT}", f"::{name}"], capture_output=True, text=True, check=True).stdout

    def put(self, files):
        for name, content in files.items():
            (self.folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
            subprocess.run(["mcopy", "-o", "-i", f"{self.card}@@{BOOT_AT}", self.folder / name, f"::{name}"], check=True)

    def spoil(self, paths):
        """Garbage in the first block of these files or folders of the data partition. The journal is played first: it would mend a folder."""
        partition = self.folder / "data.img"
        subprocess.run(["dd", f"if={self.card}", f"of={partition}", "bs=1M", f"skip={DATA_AT >> 20}", "conv=sparse", "status=none"], check=True)
        subprocess.run(["e2fsck", "-p", "-E", "journal_only", partition], capture_output=True, check=True)
        for path in paths:
            subprocess.run(["debugfs", "-w", "-R", f"zap_block -f {path} -p 165 0", partition], capture_output=True, check=True)
        os.truncate(self.card, DATA_AT)
        subprocess.run(["dd", f"if={partition}", f"of={self.card}", "bs=1M", f"seek={DATA_AT >> 20}", "conv=sparse", "status=none"], check=True)

    def open_shell(self, add_files=None):
        """Gives the system in the first slot what no gateway has: a way in for its test."""
        root, packed = self.folder / "root", self.folder / "root.squashfs"
        subprocess.run(["unsquashfs", "-quiet", "-no-progress", "-offset", str(SLOT_AT), "-dest", root, self.card], check=True, stdout=subprocess.DEVNULL)
        with open(root / "etc/inittab", "a") as table:
            table.write("::respawn:/bin/nc -ll -p 2323 -e /bin/sh\n")
        if add_files:
            add_files(root)
        subprocess.run(["mksquashfs", root, packed, "-quiet", "-no-progress", "-noappend", "-all-root", "-comp", "lz4"], check=True, stdout=subprocess.DEVNULL)
        with open(self.card, "r+b") as card:
            card.seek(SLOT_AT)
            card.write(packed.read_bytes())
        return self

    def shell(self, command):
        """What `command` says, run as root. REQUIRES: open_shell()."""
        with socket.create_connection(("127.0.0.1", self.shell_port), WAIT_SECONDS) as there:
            there.sendall(f"{command}\nexit\n".encode())
            return b"".join(iter(lambda: there.recv(4096), b"")).decode()

    def start(self, *options):
        """Begins to start; ready() waits for the end of that."""
        self.port, self.http_port, self.shell_port = (free_port() for _ in range(3))
        forwards = {self.port: 9042, self.http_port: 8080, self.shell_port: 2323}
        ports = ",".join(f"hostfwd=tcp:127.0.0.1:{ours}-:{its}" for ours, its in forwards.items())
        if self.peer_address:
            ports += f",hostfwd=tcp:{self.peer_address}:7000-:7000"
        if self.ring_port:
            ports += f",guestfwd=tcp:10.0.2.4:{self.ring_port}-cmd:busybox nc 127.0.0.1 {self.ring_port}"
        self.began = time.monotonic()
        self.process = subprocess.Popen(
            [*BOARDS[BOARD](self), "-display", "none", "-monitor", f"unix:{self.folder}/monitor,server=on,wait=off", "-serial", self.serial,
             "-drive", f"file={self.card},format=raw,if={'sd' if BOARD == 'raspberry-pi' else 'none'},id=card",
             "-netdev", f"user,id=net,restrict=on,{ports}", *options],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.told = ""
        threading.Thread(target=self._listen, args=(self.process.stdout,), daemon=True).start()
        if BOARD == "raspberry-pi":  # on QEMU's USB controller, Linux misses a device that U-Boot has already seen
            self.hear("no network interface")
            self.monitor("device_add usb-net,netdev=net,port=1")
        return self

    def _listen(self, console):
        while text := console.read1(4096):
            if os.environ.get("RINGLET_SHOW_CONSOLE"):
                os.write(2, text)
            with self.news:
                self.told += text.decode(errors="replace")
                self.news.notify_all()

    def hear(self, words, seconds=WAIT_SECONDS, after=0):
        """Waits until the console has printed what matches, behind its character `after`."""
        with self.news:
            heard = self.news.wait_for(lambda: re.compile(words).search(self.told, after), seconds)
            assert heard, f"no {words!r} within {seconds} s; the console said last: {self.told[-1500:]}"
            return heard

    def kernel_starts(self):
        """The seconds from the switch until U-Boot handed over."""
        self.hear("Starting kernel")
        return time.monotonic() - self.began

    def ready(self, after=0):
        """The seconds from the switch until it served."""
        self.hear("is ready: ", after=after)
        return time.monotonic() - self.began

    def settle(self):
        """Waits for the gateway's address and for the node that has it: if a new one comes late, the node starts a second time."""
        address = self.hear(r"this gateway is \S+, at (\S+)\s")[1]
        self.ready(after=self.hear(rf"starting the node at {re.escape(address)}\s").end())

    def monitor(self, command):
        """Runs a command of QEMU's monitor."""
        with socket.socket(socket.AF_UNIX) as qemu:
            qemu.settimeout(WAIT_SECONDS)
            qemu.connect(str(self.folder / "monitor"))
            qemu.sendall(f"{command}\n".encode())
            response = b""
            while response.count(b"(qemu)") < 2 and (more := qemu.recv(4096)):
                response += more
        assert b"Error" not in response, response[-300:]

    def cut_power(self):
        for process in (self.process, *self.helpers):
            process.kill()
            process.wait()

    def ask(self, path, body=None, user="admin"):
        """The admin API, over TLS, as every other machine has to; `body` is JSON, or bytes as they are."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(f"https://{self.host}:{self.http_port}{path}", data)
        if user:
            request.add_header("Authorization", "Basic " + base64.b64encode(f"{user}:{PASSWORD}".encode()).decode())
        # After a reboot, QEMU sometimes computes a password's hash 100 times slower, with nearly all of its time outside the guest's code.
        with urllib.request.urlopen(request, timeout=WAIT_SECONDS, context=ssl._create_unverified_context()) as answer:
            return json.load(answer)

    def find(self, name):
        """The address that a plain resolver is told for that name. Asked on the gateway: through a port that QEMU forwards no answer comes.
        user_space_test.py asks from another host. REQUIRES: open_shell()."""
        told = self.shell(f"nslookup -type=a {name} 10.0.2.15:5353 2>&1")
        return told.rpartition("Address: ")[2].strip()

    def authority(self):
        """A file with what clients have to trust."""
        file = self.folder / "ca.pem"
        file.write_text(self.ask("/api/v1/certificates")["authority"]["pem"])
        return file

    def connect(self, certificate=None):
        """The Python driver's cluster, as anybody would make it: the administrator's, or that of who has the file `certificate`, with its key."""
        tls = ssl.create_default_context(cafile=str(self.authority()))
        if certificate:
            tls.load_cert_chain(certificate)
        profile = ExecutionProfile(request_timeout=60, consistency_level=ConsistencyLevel.ONE)
        return Cluster([self.host], port=self.port, ssl_context=tls, connect_timeout=30, control_connection_timeout=30,
                       auth_provider=None if certificate else PlainTextAuthProvider("admin", PASSWORD),
                       execution_profiles={EXEC_PROFILE_DEFAULT: profile})

    def login(self, host):
        """What the ringlet command has to be told to reach it there."""
        secret = self.folder / "secret"
        secret.write_text(PASSWORD)
        secret.chmod(0o600)
        return ["--host", host, "--http-port", str(self.http_port), "--tls-ca", self.authority(), "--user", "admin", "--password-file", secret]

    def ringlet(self, *arguments, timeout=4 * WAIT_SECONDS):
        """The ringlet command on another machine than the gateway."""
        return Outcome(subprocess.run([BINARY, *arguments, *self.login(self.host)], capture_output=True, text=True, timeout=timeout))

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        if self.process and self.process.poll() is None:
            self.cut_power()
        if kind:
            (self.folder / "console.txt").write_text(self.told)
            print(f"the card and what the console said are kept in {self.folder}", flush=True)
        else:
            shutil.rmtree(self.folder)
