"""Rings whose nodes each run the binary at a path of their own, which a test replaces as a package manager would."""

import json
import os
import subprocess
import urllib.request

from members import FLAGS, Member, Ring
from suite import BINARY, done, ringlet

NEWEST_FORMAT = 5


class InstalledMember(Member):
    def __init__(self, folder, number, binary, *flags):
        super().__init__(folder, number, *flags)
        self.path = self.data.parent / "ringlet"
        self.install(binary)

    def install(self, binary):
        staged = self.path.with_suffix(".new")
        staged.symlink_to(os.path.abspath(binary))
        staged.replace(self.path)

    def launch(self, *flags):
        command = [self.path, "serve", "--data", self.data, "--listen", self.address, *FLAGS, *self.flags, *flags]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*map(str, command)], stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def executes(self, binary):
        return os.path.samefile(f"/proc/{self.process.pid}/exe", binary)

    def starts(self):
        return self.words().count(" is ready")

    def get(self, path):
        with urllib.request.urlopen(f"http://{self.address}:8080/api/v1/{path}", timeout=60) as response:
            return json.load(response)


class InstalledRing(Ring):
    def __init__(self, size=3, binary=BINARY, flags_of=lambda number: ()):
        super().__init__(size, flags_of)
        self.binary = binary

    def member(self):
        number = len(self.members) + 1
        self.members.append(InstalledMember(self.path, number, self.binary, *self.flags_of(number)))
        return self.members[-1]

    def starts(self):
        return [member.starts() for member in self.members]


def active_format(member):
    return json.loads(done(member.ask("ring", "--json")).out)["format"]["active"]


def restart(contact, *flags):
    return ringlet("ring", "restart", "--host", contact.address, *flags, timeout=900)


def steps(outcome, *fields):
    """These fields of each node in the output of --json, in the order of the restart."""
    return [tuple(node[field] for field in fields) for node in json.loads(outcome.out)["nodes"]]
