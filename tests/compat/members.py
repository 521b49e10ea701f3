"""A ring of nodes as processes of one machine. They have addresses of their own, and all that can happen to machines, disks and cables can be done
to them. Where the machine gives the test a network and mounts of its own (ring/run.sh), cables can be cut and disks be full; elsewhere `CAN_CUT` or
`CAN_FILL` is false, and a test that needs it is skipped."""

import json
import logging
import os
import shutil
import signal
import subprocess
import sys
import time

from answers import until
from cassandra import ConsistencyLevel
from cassandra.cluster import Cluster, EXEC_PROFILE_DEFAULT, ExecutionProfile
from cassandra.policies import WhiteListRoundRobinPolicy
from suite import BINARY, Folder, done, ringlet

logging.getLogger("cassandra").setLevel(logging.CRITICAL)
NETWORK = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"   # this run's own: every port is free there
FLAGS = ["--memory", "64M", "--shards", "1", "--telemetry", "off", "--auto-snapshot-hours", "0"]
PEER_PORT = 7000
GROUP = 39000                    # a node's packets are known by its process's group: this and its number
DISK = "256M"                    # of a node whose disk can be full


def run(*command):
    return subprocess.run([*map(str, command)], capture_output=True, text=True).returncode == 0


def rule(action, sender, receiver):
    """Packets from one node to the port on which another hears its peers are lost. Answers pass: the other still reaches the first."""
    return run("iptables", "-w", action, "OUTPUT", "-m", "owner", "--gid-owner", GROUP + sender.number, "-d", receiver.address,
               "-p", "tcp", "--dport", PEER_PORT, "-j", "DROP")


def settled(check, seconds=60):
    """What a check wants may take a while; its own words tell what does not come."""
    end = time.monotonic() + seconds
    while True:
        try:
            return check()
        except AssertionError:
            if time.monotonic() > end:
                raise
        time.sleep(0.5)


class Member:
    def __init__(self, folder, number, *flags):
        self.number, self.address, self.flags = number, f"{NETWORK}.{number}", flags
        self.data, self.log = folder / f"node{number}" / "data", folder / f"node{number}.log"
        self.data.parent.mkdir()
        self.process, self.binary = None, None

    def launch(self, *flags):
        """Starts the process and does not wait for it to serve."""
        with open(self.log, "ab") as log:
            command = [self.binary or BINARY, "serve", "--data", self.data, "--listen", self.address, *FLAGS, *self.flags, *flags]
            self.process = subprocess.Popen([*map(str, command)], stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                            group=GROUP + self.number if CAN_CUT else None)

    def start(self, *flags):
        self.launch(*flags)
        until(f"{self.address} serves", self.serves)

    def serves(self):
        assert self.process.poll() is None, f"{self.address} has ended: {self.words()[-2000:]}"
        return self.ask("ring").code == 0

    def words(self):
        return self.log.read_text(errors="replace")

    def ask(self, command, *flags):
        return ringlet(command, "--host", self.address, *flags)

    def send(self, number):
        self.process.send_signal(number)

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        if self.runs():
            self.process.kill()
            self.process.wait()

    def fill_disk(self):
        """What is left of it is taken by a file beside the node's."""
        with open(self.data.parent / "ballast", "wb") as file:
            piece = shutil.disk_usage(self.data).free
            while piece >= 4096:                     # the node takes some of it meanwhile
                try:
                    os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), piece)
                except OSError:
                    piece //= 2

    def free_disk(self):
        (self.data.parent / "ballast").unlink(missing_ok=True)


def nodes(member):
    """By address, what `ringlet ring` says there of each node."""
    return {node["address"]: node for node in json.loads(done(member.ask("ring", "--json")).out)["nodes"]}


def states(member):
    return {address: node["state"] for address, node in nodes(member).items()}


def all_up(*members):
    """By the first one's word, the ring has these nodes and no other, and all of them answer."""
    return states(members[0]) == {member.address: "up" for member in members}


class Ring:
    """Nodes 1 to `size` have joined; more can. `flags_of` gives a node's own flags by its number. All ends with the block, and a failure shows what
    the nodes had to say."""

    def __init__(self, size=3, flags_of=lambda number: (), first: int = 1, binary: os.PathLike | None = None):
        self.first, self.binary = first, binary      # the first node's number, and a server other than BINARY
        self.size, self.flags_of, self.folder, self.members, self.clusters, self.disks = size, flags_of, Folder(), [], [], []

    def __enter__(self):
        self.path = self.folder.__enter__()
        try:
            first = self.member()
            first.start()
            for _ in range(self.size - 1):
                self.join(self.member(), first)
            until("all have joined", lambda: all_up(*self.members))
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, *_):
        for cluster in self.clusters:
            cluster.shutdown()
        for member in self.members:
            member.kill()
            if kind:
                print(f"--- {member.address} said last:\n{member.words()[-1500:]}", flush=True)
        for disk in self.disks:
            run("umount", disk)
        self.folder.__exit__()

    def member(self):
        number = len(self.members) + self.first
        member = Member(self.path, number, *self.flags_of(number))
        member.binary = self.binary
        self.members.append(member)
        return member

    def join(self, member, host):
        token = done(host.ask("invite")).out.strip()
        member.start("--join", host.address, "--token", token)

    def small_disk(self, member, can_freeze=False):
        """Its data moves to a disk of its own, which can be full."""
        member.kill()
        aside = self.path / "aside"
        shutil.move(member.data, aside)
        if can_freeze:
            image = self.path / f"disk{member.number}"
            assert run("mkfs.ext4", image, DISK) and run("mount", "-o", "loop", image, member.data.parent)
        else:
            assert run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "ringlet", member.data.parent)
        self.disks.append(member.data.parent)
        shutil.move(aside, member.data)
        member.start()

    def heal(self):
        """Whatever was done to the nodes is over, and all have noticed."""
        if CAN_CUT:
            run("iptables", "-w", "-F", "OUTPUT")
        for member in self.members:
            member.free_disk()
            if member.runs():
                member.send(signal.SIGCONT)
            else:
                member.launch()
        for member in self.members:
            until(f"{member.address} serves", member.serves)
        for member in self.members:              # only now, because a peer may notice an outage just before it ends
            until(f"{member.address} sees all others", lambda: set(states(member).values()) == {"up"})

    def connect(self, *members, level=ConsistencyLevel.QUORUM, retry_policy=None, only=False, **options):
        """The driver as it comes, but for the level and what is named. With `only`, it talks to no other nodes than these."""
        addresses = [member.address for member in members or self.members]
        policies = {"load_balancing_policy": WhiteListRoundRobinPolicy(addresses)} if only else {}
        profile = ExecutionProfile(consistency_level=level, retry_policy=retry_policy, **policies)
        cluster = Cluster(addresses, execution_profiles={EXEC_PROFILE_DEFAULT: profile}, **options)
        self.clusters.append(cluster)
        return cluster.connect()


def replicated(keyspace, copies=3):
    return f"CREATE KEYSPACE {keyspace} WITH replication = {{'class': 'NetworkTopologyStrategy', 'datacenter1': {copies}}}"


def own_copy(session, member, table):
    """What this node holds: a read at ONE asks its coordinator's own copy first."""
    host = session.cluster.metadata.get_host(member.address)
    until(f"the driver reaches {member.address}", lambda: host in session.get_pool_state())
    return sorted(map(repr, session.execute(f"SELECT * FROM {table}", host=host)))


OWN_NETWORK = os.environ.get("RINGLET_OWN_NETWORK") == "1"
CAN_FILL = OWN_NETWORK and run("mount", "-t", "tmpfs", "-o", "size=1M", "ringlet", "/mnt") and run("umount", "/mnt")
CAN_CUT = OWN_NETWORK and run("iptables", "-w", "-A", "OUTPUT", "-m", "owner", "--gid-owner", GROUP, "-j", "DROP")
