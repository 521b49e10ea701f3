"""The gateway's image from the first start to the last: claimed, used, cut off, updated, set up by files, and emptied again."""

import contextlib
import json
import os
import pathlib
import random
import re
import struct
import subprocess
import sys
import threading
import time
import urllib.error
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

from machine import BOARD, CARD_BYTES, IMAGE, PASSWORD, SLOT_AT, WAIT_SECONDS, Gateway  # noqa: E402
from peripherals import TimeCable  # noqa: E402
from suite import ROOT, Folder, Node, done, free_port, refused, ringlet, run_all, test  # noqa: E402

KILLS = int(os.environ.get("RINGLET_KILLS", "5"))
CUTS = int(os.environ.get("RINGLET_CUTS", "3"))
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
UPDATE = IMAGE.with_suffix(".update")
SLOT_BYTES, BOOT_AT = 96 << 20, 64 << 20
JOURNAL = "<8>"  # of ext4, by its inode


def make_table(session):
    session.execute("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
    session.execute("CREATE TABLE plant.readings (device int, at int, value text, PRIMARY KEY (device, at))")


def signed_update(gateway, slot):
    """An update that is signed as it should be, whatever is in it."""
    board, version, built = (gateway.ask("/api/v1/firmware")[name] for name in ("board", "version", "built_s"))
    root, whole, update = (gateway.folder / name for name in ("root", "slot", "made.update"))
    root.write_bytes(slot[:1 << 20])
    whole.write_bytes(slot)
    subprocess.run([sys.executable, ROOT / "firmware/update.py", board, version, str(built), os.environ["RINGLET_SIGNING_KEY"], whole, root, update], check=True)
    return update


def partitions_end(disk):
    """Windows and UEFI reject a partition table that reaches beyond its disk."""
    with open(disk, "rb") as file:
        return max(start + sectors for start, sectors in struct.iter_unpack("<8xII", file.read(510)[446:])) * 512


@test
def claimed():
    """A new gateway serves without help; whoever reads the code on its console claims it in a browser, and an unmodified driver writes and reads"""
    with Gateway(files={}) as gateway:
        gateway.start()
        kernel_began = gateway.kernel_starts()
        seconds = gateway.ready()
        code = gateway.hear(r"with the code (\S+) ")[1]
        assert gateway.ask("/api/v1/session", user=None) == {"state": "claim"}
        told = {"RINGLET_CONSOLE": f"https://{gateway.host}:{gateway.http_port}", "RINGLET_CODE": code, "RINGLET_PASSWORD": PASSWORD,
                "RINGLET_CACHE": str(ROOT / "build/cache/console")}
        browser = subprocess.run([ROOT / "tests/compat/console/run.sh", "gateway.mjs"], env=os.environ | told, capture_output=True, text=True)
        assert browser.returncode == 0, browser.stdout + browser.stderr
        with gateway.connect() as cluster:
            session = cluster.connect()
            make_table(session)
            insert = session.prepare("INSERT INTO plant.readings (device, at, value) VALUES (?, ?, ?)")
            for at in range(100):
                session.execute(insert, (1, at, f"reading {at}"))
            found = [row.value for row in session.execute("SELECT value FROM plant.readings WHERE device = 1")]
            assert found == [f"reading {at}" for at in range(100)]
        assert (partitions_end(IMAGE), partitions_end(gateway.card)) == (IMAGE.stat().st_size, CARD_BYTES)
        status = gateway.ask("/api/v1/status")
        print(f"the first start serves after {seconds:.1f} s, {seconds - kernel_began:.1f} of them from the kernel's start on; the node has {status['memory']['resident_bytes'] / 2 ** 20:.1f} MiB", flush=True)


class Load:
    """Writes until the power is gone, and knows what was acknowledged."""

    def __init__(self, session, device):
        self.session, self.device, self.news = session, device, threading.Condition()
        self.acknowledged, self.next, self.ended = [], 0, False
        self.insert = session.prepare("INSERT INTO plant.readings (device, at, value) VALUES (?, ?, ?)")

    def run(self):
        try:
            while True:
                window = [(at, self.session.execute_async(self.insert, (self.device, at, f"{at}" * 50))) for at in range(self.next, self.next + 16)]
                self.next += 16
                for at, future in window:
                    future.result()
                    with self.news:
                        self.acknowledged.append(at)
                        self.news.notify_all()
        except Exception:  # the power went
            with self.news:
                self.ended = True
                self.news.notify_all()

    def wait_for(self, count):
        with self.news:
            assert self.news.wait_for(lambda: self.ended or len(self.acknowledged) >= count, 300) and not self.ended


@test
def power_cuts():
    """Cut off in the middle of writes, and of starts, it comes back by itself with everything that it acknowledged"""
    rng = random.Random(SEED)
    print(f"RINGLET_SEED={SEED} cuts the power after as many writes again", flush=True)
    with Gateway() as gateway:
        gateway.start().ready()
        session = gateway.connect().connect()
        make_table(session)
        ledger, times, cut_starts = {}, [], 0
        for device in range(KILLS):
            with session.cluster:
                load = Load(session, device)
                writer = threading.Thread(target=load.run)
                writer.start()
                load.wait_for(rng.randrange(50, 1500))
                gateway.cut_power()
                writer.join()
            ledger[device] = load
            if rng.random() < 0.3 or (device == KILLS - 1 and cut_starts == 0):
                gateway.start().hear(rng.choice(["Starting kernel", "lease of", r"\[|Ringlet"]))
                gateway.cut_power()
                cut_starts += 1
            times.append(gateway.start().ready())
            assert "partition is corrupt" not in gateway.told, gateway.told
            session = gateway.connect().connect()
            for device, load in list(ledger.items())[0 if len(ledger) in (KILLS, KILLS // 2) else -1:]:
                rows = {row.at: row.value for row in session.execute("SELECT at, value FROM plant.readings WHERE device = %s", (device,))}
                lost = [at for at in load.acknowledged if rows.get(at) != f"{at}" * 50]
                assert not lost, f"lost of device {device}: {lost[:20]}"
            if len(ledger) % 20 == 0:
                print(f"{len(ledger)} cuts so far, nothing lost", flush=True)
        session.cluster.shutdown()
        writes = sum(len(load.acknowledged) for load in ledger.values())
        print(f"{KILLS} cuts under load and {cut_starts} in starts, {writes} writes acknowledged; to serve again took {min(times):.1f} to {max(times):.1f} s", flush=True)


@test
def updates():
    """An update goes to the other slot, which runs and is kept from then on, with the data; one command goes back"""
    with Gateway() as gateway:
        gateway.start().ready()
        with gateway.connect() as cluster:
            session = cluster.connect()
            make_table(session)
            session.execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 1, 'before')")
        gateway.hear("self-test passed")
        damaged = bytearray(UPDATE.read_bytes())
        damaged[1000] ^= 1
        (gateway.folder / "damaged").write_bytes(damaged)
        refused(gateway.ringlet("firmware", "install", gateway.folder / "damaged"), "not signed")
        for action, slot in ((["install", UPDATE], "b"), (["rollback"], "a")):
            updated = json.loads(done(gateway.ringlet("firmware", *action, "--json")).out)
            assert (updated["slot"], updated["spare"], updated["trouble"]) == (slot, "whole", ""), updated
            with gateway.connect() as cluster:
                assert cluster.connect().execute("SELECT value FROM plant.readings").one().value == "before"


@(test if BOARD == "qemu-arm64" else lambda function: function)  # previous_image.sh builds no other board
def from_previous_release():
    """A gateway with the previous release's real image takes this update, can roll back with all of its data, and cannot once it is finalized"""
    with Gateway(image=os.environ["RINGLET_PREVIOUS_IMAGE"]) as gateway:
        gateway.start().hear("this system works|self-test passed")
        previous = gateway.ask("/api/v1/status")["version"]
        with gateway.connect() as cluster:
            make_table(cluster.connect())
        refused(gateway.ringlet("ring", "update", UPDATE), "keyspace plant", "--allow-unavailable")
        update = ["ring", "update", UPDATE, "--allow-unavailable", "--timeout", str(3 * WAIT_SECONDS)]
        for at, (command, slot) in enumerate(((update, "b"), (["firmware", "rollback"], "a"), (update, "b"))):
            with gateway.connect() as cluster:
                cluster.connect().execute("INSERT INTO plant.readings (device, at, value) VALUES (1, %s, 'kept')", (at,))
            done(gateway.ringlet(*command))
            assert gateway.ask("/api/v1/firmware")["slot"] == slot
            assert (gateway.ask("/api/v1/status")["version"] == previous) == (slot == "a")
            with gateway.connect() as cluster:
                assert [row.at for row in cluster.connect().execute("SELECT at FROM plant.readings")] == list(range(at + 1))
        done(gateway.ringlet("ring", "finalize"))
        refused(gateway.ringlet("firmware", "rollback"), "other slot")


@test
def update_on_full_card():
    """The real update fits into memory and installs while the data partition has no free block"""
    with Gateway().open_shell() as gateway:
        gateway.start().hear("self-test passed")
        assert gateway.shell("fallocate -l $(($(stat -f -c %a /data) * 4096)) /data/filler; sync; stat -f -c %a /data") == "0\n"
        updated = json.loads(done(gateway.ringlet("firmware", "install", UPDATE, "--json")).out)
        assert (updated["slot"], updated["kept"]) == ("b", True), updated


@test
def cut_updates():
    """An update on the boot partition installs itself; with the power cut at any moment of that, the gateway starts by itself, with its data"""
    rng = random.Random(SEED)
    print(f"RINGLET_SEED={SEED} cuts updates after the same shares of their time again", flush=True)
    with Gateway() as gateway:
        gateway.start().ready()
        with gateway.connect() as cluster:
            session = cluster.connect()
            make_table(session)
            session.execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 1, 'kept')")
        gateway.cut_power()

        def begin_update():
            """The slot that has started, and works."""
            gateway.put({"new.update": UPDATE.read_bytes()})
            gateway.start().hear("self-test passed")
            gateway.hear("installing the update")
            return re.findall(r"slot ([ab]), ", gateway.told)[-1]

        def whole_update():
            """The seconds until the machine starts anew, and until the new system is kept."""
            before, began, heard = begin_update(), time.monotonic(), len(gateway.told)
            gateway.hear("tries left", after=heard)
            written = time.monotonic()
            gateway.hear("self-test passed", after=heard)
            kept = time.monotonic()
            assert gateway.ask("/api/v1/firmware")["slot"] != before
            with gateway.connect() as cluster:
                assert cluster.connect().execute("SELECT value FROM plant.readings").one().value == "kept"
            gateway.cut_power()
            return written - began, kept - began

        (writing_s, all_s), slots, in_new_start = whole_update(), "", 0
        for _ in range(CUTS):
            slots += begin_update()
            heard = len(gateway.told)
            # Nothing is waited for: this draws the moment of the cut, and the assertions hold for any moment.
            time.sleep(rng.uniform(0, rng.choice([writing_s, writing_s, all_s])))
            gateway.cut_power()
            in_new_start += "tries left" in gateway.told[heard:]
            assert "falling back to the other slot" not in gateway.told, gateway.told
        whole_update()
        print(f"{CUTS} updates cut, {in_new_start} of them in the new system's start; the slots that started: {slots}", flush=True)


@test
def broken_updates():
    """An update that does not start is given up after three tries, and the old system serves"""
    with Gateway() as gateway:
        gateway.start().ready()
        gateway.hear("self-test passed")
        with open(gateway.card, "rb") as card:
            card.seek(SLOT_AT)
            slot = bytearray(card.read(SLOT_BYTES))
        slot[:4096] = bytes(4096)
        sizes = slot[BOOT_AT + 4:BOOT_AT + 4096].replace(b"root_crc", b"none_crc")  # so that U-Boot lets the kernel find out
        slot[BOOT_AT:BOOT_AT + 4096] = struct.pack("<I", zlib.crc32(sizes)) + sizes
        refused(gateway.ringlet("firmware", "install", signed_update(gateway, bytes(slot))), "rolled back")
        assert gateway.told.count("slot b, ") == 3, gateway.told
        assert gateway.ask("/api/v1/firmware")["spare"] == "failed"


@test
def lost_state():
    """An update on a new card's boot partition is installed; with the note of slots and the first slot's kernel lost, the second slot starts"""
    with Gateway({"admin-password.txt": PASSWORD, "new.update": UPDATE.read_bytes()}) as gateway:
        gateway.start().hear("self-test passed", after=gateway.hear("slot b, ").end())
        gateway.cut_power()
        with open(gateway.card, "r+b") as card:
            for at in (14 << 20, SLOT_AT + BOOT_AT):
                card.seek(at)
                card.write(bytes(8192))
        gateway.start().ready()
        assert gateway.ask("/api/v1/firmware")["slot"] == "b"


@test
def decayed_slot():
    """A system that has worked, and in which one bit has changed since, gives way to the other slot's"""
    for at in (2 << 20, BOOT_AT + (2 << 20)):  # in the root, and in the kernel
        with Gateway({"admin-password.txt": PASSWORD, "new.update": UPDATE.read_bytes()}) as gateway:
            gateway.start().hear("self-test passed", after=gateway.hear("slot b, ").end())
            assert gateway.ask("/api/v1/firmware")["slot"] == "b"
            gateway.cut_power()
            with open(gateway.card, "r+b", buffering=0) as card:
                place = SLOT_AT + SLOT_BYTES + at
                os.pwrite(card.fileno(), bytes([os.pread(card.fileno(), 1, place)[0] ^ 1]), place)
            gateway.start().hear("self-test passed")
            told = gateway.ask("/api/v1/firmware")
            assert (told["slot"], told["spare"]) == ("a", "failed") and "this slot is corrupt" in gateway.told, told


@test
def damaged_blocks():
    """With a block of any folder on the way to its rows, of its journal, its authority or of its settings spoiled, it says so and is what it was"""
    with Gateway({"admin-password.txt": PASSWORD, "network.txt": "name = press-7", "ringlet.toml": 'memory = "48M"'}) as gateway:
        gateway.start().hear("self-test passed")
        authority = gateway.authority().read_text()
        with gateway.connect() as cluster:
            session = cluster.connect()
            make_table(session)
            done(gateway.ringlet("uplink", "add", "away", "--to", "127.0.0.1:9", "--table", "plant.readings"))
            session.execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 1, 'in a file')")
            done(gateway.ringlet("snapshot", "--name", "monday"))
            session.execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 2, 'in the log')")
        for paths, words in ((["/network.txt", "/ringlet.toml", "/ringlet/certs/ca.key"], "ca.key was corrupt"), ([JOURNAL], "partition was corrupt"),
                             (["/"], "/data/ringlet from lost"), (["/ringlet/commitlog"], "log from lost"),
                             (["/ringlet"], "metadata.db from lost"), (["/ringlet/certs", "/ringlet/sstables", "/ringlet/uplinks", "/ringlet/snapshots"], "ca.key from lost")):
            gateway.cut_power()
            gateway.spoil(paths)
            gateway.start().hear(words)
            gateway.hear("self-test passed", after=gateway.told.rindex("Starting kernel"))
            assert gateway.authority().read_text() == authority and gateway.ask("/api/v1/firmware")["network"]["name"] == "press-7", paths
            assert gateway.ask("/api/v1/status")["memory"]["limit_bytes"] == 48 << 20, paths
            with gateway.connect() as cluster:
                assert [row.value for row in cluster.connect().execute("SELECT value FROM plant.readings")] == ["in a file", "in the log"], paths
            assert gateway.ask("/api/v1/uplinks")["uplinks"][0]["waiting_files"] >= 1, paths
        assert "monday" in done(gateway.ringlet("snapshot", "--list")).out


@test
def hanging_node():
    """A database that hangs is ended after a minute, and serves again with what it had"""
    with Gateway().open_shell() as gateway:
        gateway.start().ready()
        with gateway.connect() as cluster:
            make_table(cluster.connect())
            cluster.connect().execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 1, 'before')")
        heard = len(gateway.told)
        gateway.shell("kill -STOP $(cat /run/node.pid)")
        gateway.ready(after=heard)
        with gateway.connect() as cluster:
            assert cluster.connect().execute("SELECT value FROM plant.readings").one().value == "before"


@test
def time_servers():
    """A board without a clock takes the time from the server that network.txt names, over the uplink on its second port, and serves on the first"""
    server = TimeCable(1940000000)
    settings = "router = 10.0.2.2\nuplink = ethernet2\nuplink_address = 10.0.3.2/24\nuplink_router = 10.0.3.1\ntime = 192.0.2.1\n"
    if BOARD == "qemu-arm64":  # whose PCI bus comes before the built-in port
        settings = settings.replace("ethernet2", "ethernet1") + "port = ethernet2\n"
    with Gateway({"network.txt": settings, "admin-password.txt": PASSWORD}) as gateway:
        gateway.start("-rtc", "base=1970-01-01T00:00:00", "-netdev", server.netdev, "-device", "virtio-net-pci,netdev=cable,romfile=").ready()
        end = time.monotonic() + WAIT_SECONDS
        while not (clock := gateway.ask("/api/v1/clock"))["trusted"]:
            assert time.monotonic() < end, f"nobody set the clock: {clock}"
        assert clock["now_ms"] // 1000 in range(server.seconds, server.seconds + 3600), clock


@test
def time_of_peer():
    """A board whose clock is years off, and which no time server answers, takes the time from its ring: to join, and after each start"""
    peer_port = free_port()
    with Folder() as folder, contextlib.ExitStack() as running:
        secret = folder / "secret"
        secret.write_text(PASSWORD)
        secret.chmod(0o600)
        server = running.enter_context(Node(folder / "data", "--advertise", "10.0.2.4", "--peer-port", peer_port, "--clock-trusted", "--admin-password-file", secret))
        token = json.loads(done(ringlet("invite", "--json", "--http-port", server.http_port, "--user", "admin", "--password-file", secret)).out)["token"]
        own = f"127.25.0.{os.getpid() % 250 + 2}"
        with Gateway({"ringlet.toml": f'advertise = "{own}"\njoin = "10.0.2.4:{peer_port}"\ntoken = "{token}"\n'}) as gateway:
            gateway.peer_address, gateway.ring_port = own, peer_port
            for clock in ("2040-01-01T00:00:00", "1970-01-01T00:00:00"):
                gateway.start("-rtc", f"base={clock}").hear("set the clock from the node at 10.0.2.4")
                gateway.ready()
                told = gateway.ask("/api/v1/clock")
                assert told["trusted"] and abs(told["now_ms"] / 1000 - time.time()) < 60, told
                gateway.cut_power()


@test
def another_network():
    """Other settings of the network are kept by who still reaches the gateway; by themselves the old ones come back"""
    with Gateway().open_shell() as gateway:
        gateway.start().ready()
        settings = gateway.folder / "settings"
        settings.write_text("name = press-8\naddress = 10.0.2.15/24\nrouter = 10.0.2.2\n")
        kept = json.loads(done(gateway.ringlet("firmware", "network", settings, "--json")).out)
        assert kept["network"]["name"] == "press-8" and not kept["network_on_trial"], kept
        assert gateway.find("press-8.local") == "10.0.2.15"
        settings.write_text("name = press-9\naddress = 10.0.2.99/24\n")  # where nobody is forwarded to
        refused(gateway.ringlet("firmware", "network", settings), "the previous settings are restored")
        assert gateway.ask("/api/v1/firmware")["network"]["name"] == "press-8"


@test
def set_up_by_files():
    """Files on the boot partition give it a name, an address and an administrator, and are gone then; another one empties it"""
    network = "name = press-7\r\naddress = 10.0.2.15/24\r\nrouter = 10.0.2.2\r\n"
    with Gateway({"network.txt": network, "admin-password.txt": PASSWORD}).open_shell() as gateway:
        gateway.start("-rtc", "base=1970-01-01T00:00:00").ready()
        assert "with the code" not in gateway.told, "it has an administrator, and asks to be claimed"
        assert gateway.find("press-7.local") == "10.0.2.15"
        left = subprocess.run(["mdir", "-b", "-i", f"{gateway.card}@@16M", "::"], capture_output=True, text=True, check=True).stdout
        assert "network" not in left and "password" not in left, left
        with gateway.connect() as cluster:
            session = cluster.connect()
            make_table(session)
            for value in ("first", "second"):
                session.execute(f"INSERT INTO plant.readings (device, at, value) VALUES (1, 1, '{value}')")
        gateway.cut_power()
        gateway.start("-rtc", "base=1970-01-01T00:00:00").ready()  # a board without a clock, and no time server
        with gateway.connect() as cluster:
            session = cluster.connect()
            assert session.execute("SELECT value FROM plant.readings").one().value == "second"
            session.execute("INSERT INTO plant.readings (device, at, value) VALUES (1, 1, 'third')")
            assert session.execute("SELECT value FROM plant.readings").one().value == "third"
        key = gateway.shell("grep -A 1 'BEGIN EC PRIVATE KEY' /data/ringlet/certs/ca.key | tail -1").strip()
        gateway.cut_power()
        gateway.put({"reset.txt": "yes"})
        gateway.start().hear("with the code")
        assert subprocess.run(["grep", "-qaF", "-e", key, gateway.card]).returncode == 1, "this card ignores discards, and holds the old key"
        try:
            gateway.ask("/api/v1/status")
            raise AssertionError("the password still holds")
        except urllib.error.HTTPError as error:
            assert error.code == 401, error


if __name__ == "__main__":
    run_all()
