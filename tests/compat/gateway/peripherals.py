"""What tests attach to an emulated gateway: USB sticks, a TPM, and a cable with a time server behind a router."""

import os
import socket
import struct
import subprocess
import threading

from answers import until


class Stick:
    """With one FAT32 partition that has these folders."""

    def __init__(self, gateway, name, *folders):
        self.gateway, self.name, self.file = gateway, name, gateway.folder / f"{name}.img"
        self.file.touch()
        os.truncate(self.file, 64 << 20)
        subprocess.run(["sfdisk", "--quiet", self.file], input=b"2048,,c", check=True)
        subprocess.run(["mkfs.fat", "-F", "32", "--offset", "2048", self.file], capture_output=True, check=True)
        self._mtool("mmd", *(f"::{folder}" for folder in folders))
        self.drive, self.device = f"file={self.file},format=raw,if=none,id={name}", f"usb-storage,drive={name},id={name}-stick"
        self.options = ["-drive", self.drive, "-device", self.device]
        gateway.has_usb = True

    def _mtool(self, tool, *arguments, content=None):
        return subprocess.run([tool, "-i", f"{self.file}@@1M", *arguments], input=content, stdout=subprocess.PIPE, check=True).stdout.decode()

    def read(self, pattern):
        return self._mtool("mtype", f"::{pattern}")

    def write(self, path, content):
        self._mtool("mcopy", "-o", "-", f"::{path}", content=content)

    def plug_in(self):
        self.gateway.monitor(f"drive_add 0 {self.drive}")
        self.gateway.monitor(f"device_add {self.device}")

    def pull_out(self):
        self.gateway.monitor(f"device_del {self.name}-stick")


class Tpm:
    """swtpm, which loses its power with the gateway and keeps its memory."""

    def __init__(self, gateway, name="tpm"):
        self.gateway, self.folder = gateway, gateway.folder / name
        self.folder.mkdir()

    def power_on(self):
        """Returns QEMU's options."""
        control = self.folder / "control"
        control.unlink(missing_ok=True)
        self.gateway.helpers.append(subprocess.Popen(["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={self.folder}", "--ctrl", f"type=unixio,path={control}"],
                                                     stderr=subprocess.DEVNULL))
        until("swtpm listens", control.exists)
        return ["-chardev", f"socket,id=chip,path={control}", "-tpmdev", "emulator,id=tpm,chardev=chip", "-device", "tpm-crb,tpmdev=tpm"]

    def memory(self):
        return (self.folder / "tpm2-00.permall").read_bytes()


class TimeCable:
    """A second Ethernet port whose frames end in this object. It plays the router 10.0.3.1, and an NTP server at every address behind it."""

    MAC = bytes.fromhex("525400000301")

    def __init__(self, seconds):
        self.seconds, self.socket = seconds, socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.netdev = f"socket,id=cable,udp=127.0.0.1:{self.socket.getsockname()[1]},localaddr=127.0.0.1:0"
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            frame, qemu = self.socket.recvfrom(2048)
            if response := self._respond(frame[12:14].hex(), frame[14:]):
                self.socket.sendto(frame[6:12] + self.MAC + frame[12:14] + response, qemu)

    def _respond(self, kind, packet):
        if kind == "0806" and packet[24:28] == socket.inet_aton("10.0.3.1"):
            return packet[:7] + b"\2" + self.MAC + packet[24:28] + packet[8:18]
        if kind != "0800" or packet[9] != socket.IPPROTO_UDP or packet[22:24] != struct.pack(">H", 123):
            return None
        now = struct.pack(">II", self.seconds + 2208988800, 0)
        ip = packet[:12] + packet[16:20] + packet[12:16]  # swapped addresses leave the checksum as it is
        udp = packet[22:24] + packet[20:22] + packet[24:26] + bytes(2)
        return ip + udp + struct.pack(">BB22x", 4 << 3 | 4, 2) + packet[68:76] + now + now
