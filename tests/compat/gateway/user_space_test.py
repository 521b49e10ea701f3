"""What a gateway's user space does by itself and for who reaches it: updates and the way back, a hanging database, its name, another network, a
data partition that is full or damaged, files on the boot partition."""

import concurrent.futures
import contextlib
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import pathlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

import dhcp_test  # noqa: E402, F401
import members_test  # noqa: E402, F401
import shards_test  # noqa: E402, F401
from answers import until  # noqa: E402
from box import Box  # noqa: E402
from machine import PASSWORD  # noqa: E402
from suite import BINARY, ROOT, Folder, done, refused, ringlet, run_all, test  # noqa: E402


def with_data(box):
    with box.connect() as cluster:
        session = cluster.connect()
        session.execute("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        session.execute("CREATE TABLE plant.readings (device int PRIMARY KEY, value text)")
        session.execute("INSERT INTO plant.readings (device, value) VALUES (1, 'before')")


def has_data(box):
    with box.connect() as cluster:
        assert cluster.connect().execute("SELECT value FROM plant.readings").one().value == "before"


def update_with(box, begins, *formats):
    """A signed update whose slot begins so."""
    slot, root, update = (box.folder / name for name in ("new.slot", "new.root", "new.update"))
    root.write_bytes(begins + os.urandom(3 << 20))
    slot.write_bytes(root.read_bytes().ljust(65 << 20, b"\0"))
    subprocess.run([sys.executable, ROOT / "firmware/update.py", "box", "1.1", "1800000000", os.environ["RINGLET_SIGNING_KEY"], slot, root, update, *formats], check=True)
    return update


@test
def updates():
    """An update runs from the other slot and keeps the data, one command goes back, and one that nobody signed is refused"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        box.hear("self-test passed")
        update = update_with(box, b"good")
        for action, slot in ((["install", update], "b"), (["rollback"], "a")):
            updated = json.loads(done(box.ringlet("firmware", *action, "--json")).out)
            assert (updated["slot"], updated["spare"], updated["trouble"]) == (slot, "whole", ""), updated
            has_data(box)
        assert (box.folder / "b").read_bytes()[:1 << 20] == (box.folder / "new.root").read_bytes()[:1 << 20]
        damaged = bytearray(update.read_bytes())
        damaged[1000] ^= 1
        update.write_bytes(damaged)
        refused(box.ringlet("firmware", "install", update), "not signed")


@test
def data_formats():
    """An update from whose data there would be no way back is refused; a file brings back the data from before a format changed"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        box.hear("self-test passed")
        refused(box.ringlet("firmware", "install", update_with(box, b"good", "1 1000")), "an intermediate release")
        heard = len(box.told)
        box.shell("cd /data; node=$(cat /run/node.pid); kill -STOP $node; cp -a ringlet copy; mv copy ringlet/before-format-1000;"
                  "echo 1000 >ringlet/FORMAT; sync; kill -KILL $node")
        box.hear("has data format 1000.*before-format-1000", after=heard)
        box.cut_power()
        box.put({"go-back.txt": ""})
        box.start().ready()
        has_data(box)


@test
def broken_updates():
    """An update that does not start is given up after three tries, and the old system serves"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        box.hear("self-test passed")
        refused(box.ringlet("firmware", "install", update_with(box, b"DEAD")), "rolled back")
        assert box.told.count("slot b, ") == 3, box.told
        assert box.ask("/api/v1/firmware")["spare"] == "failed"
        has_data(box)


@test
def hanging_node():
    """A database that hangs is ended after a minute, and serves again with what it had"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        box.hear("self-test passed")
        heard = len(box.told)
        everywhere = subprocess.run(["pgrep", "-f", "^/bin/ringlet serve"], capture_output=True, text=True, check=True).stdout.split()
        own = [int(node) for node in everywhere if os.path.samefile(f"/proc/{node}/root", box.root)]
        os.kill(own[0], signal.SIGSTOP)
        box.ready(after=heard)
        has_data(box)


@test
def another_network():
    """Whoever reaches the gateway by its new address keeps it, and finds it by its name; an address that leads nowhere is given back"""
    with Box() as box:
        box.start().ready()
        settings = box.folder / "settings"
        settings.write_text("name = press-7\naddress = 10.25.0.2/24\n")  # the address that it has
        done(box.ringlet("firmware", "network", settings))
        assert "press-7" in done(box.ringlet("firmware", host="press-7.local")).out
        settings.write_text("name = press-8\naddress = 10.25.0.3/24\n")
        kept = json.loads(done(box.ringlet("firmware", "network", settings, "--json")).out)
        assert kept["network"]["name"] == "press-8" and not kept["network_on_trial"], kept
        box.host = "10.25.0.3"
        assert "press-8" in done(box.ringlet("firmware", host="press-8.local")).out
        settings.write_text("name = press-9\naddress = 10.26.0.3/24\n")
        refused(box.ringlet("firmware", "network", settings), "the previous settings are restored")
        assert "press-8" in done(box.ringlet("firmware", host="press-8.local")).out


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def short_leases(box, address):
    config = box.folder / "udhcpd.conf"
    config.write_text(f"interface lan\nstart {address}\nend {address}\nlease_file /dev/null\nmin_lease 30\noption lease 30\noption subnet 255.255.255.0\n")
    return running("busybox", "udhcpd", "-f", "-a", "100", config)


@test
def lost_lease():
    """When the DHCP server is gone and the lease ends, the node keeps running at its address; only another address restarts it"""
    with Box({"network.txt": ""}) as box:
        with short_leases(box, box.host):
            box.start().settle()
        node = box.shell("cat /run/node.pid")
        with_data(box)
        lost = box.hear("(?s)lease lost(.*?discover){4}").end()  # three attempts end in the event `leasefail`
        has_data(box)
        with short_leases(box, box.host):
            box.hear("(?s)lease of.*lease of", after=lost)
        has_data(box)
        assert box.shell("cat /run/node.pid") == node
        box.host = "10.25.0.3"
        with short_leases(box, box.host):
            box.ready(after=box.hear("at 10.25.0.3").end())
        has_data(box)


@test
def recovered_ring():
    """After its only peer is lost, a file previews the recovery and changes nothing; with confirm = yes it recovers the ring, once"""
    with Box() as box:
        def nodes():
            return [node["state"] for node in box.ask("/api/v1/ring")["nodes"]]

        def boot_with(files):
            box.cut_power()
            box.put(files)
            box.start().hear("self-test passed")

        secret = (box.root / "boot/admin-password.txt").rename(box.folder / "password")
        secret.chmod(0o600)
        with running(BINARY, "serve", "--data", box.folder / "peer", "--listen", "10.25.0.1", "--admin-password-file", secret):
            token = until("the peer invites", lambda: ringlet("invite", "--user", "admin", "--password-file", secret).out.strip())
            box.put({"ringlet.toml": f'join = "10.25.0.1:7000"\ntoken = "{token}"\n'})
            box.start().hear("self-test passed")
            until("the gateway has joined", lambda: nodes() == ["up", "up"])
        result, order = box.root / "boot/recover-ring.result.txt", "survivors = 10.25.0.2\r\naccept_data_loss = yes\r\n"
        boot_with({"recover-ring.txt": "confirm = please"})
        assert "yes or no" in (box.root / "boot/recover-ring.txt.refused.txt").read_text() and not result.exists()
        boot_with({"recover-ring.txt": order})
        assert "This was a preview" in result.read_text() and len(nodes()) == 2, result.read_text()
        boot_with({"recover-ring.txt": f"{order}confirm = yes\r\n".encode("utf-16")})
        assert "The recovery is done" in result.read_text(), result.read_text()
        result.unlink()
        boot_with({})
        assert not result.exists()
        until("the lost node is removed", lambda: nodes() == ["up"])
        with_data(box)


@test
def witness():
    """A gateway joins two servers as their witness, leaves a certificate that verifies it, takes an update after its settings were replaced, and
    lets one server go on alone"""
    with Box() as box, contextlib.ExitStack() as stack:
        secret = (box.root / "boot/admin-password.txt").rename(box.folder / "password")
        secret.chmod(0o600)
        login = ["--user", "admin", "--password-file", secret]
        first = ["--host", "10.25.0.1", "--tls-ca", box.folder / "10.25.0.1/certs/ca.pem", *login]

        def serve(address, *flags):
            return stack.enter_context(running(BINARY, "serve", "--data", box.folder / address, "--listen", address, "--http-listen", address, *flags))

        def invite():
            return until("the first server invites", lambda: ringlet("invite", *first).out.strip())

        def firmware():
            return json.loads(done(ringlet("firmware", "--json", "--host", box.host, "--tls-ca", box.root / "boot/ca.pem", *login)).out)

        def live_voters():
            return sum(node["votes"] and node["state"] != "down" for node in json.loads(ringlet("ring", "--json", *first).out)["nodes"])

        serve("10.25.0.1", "--admin-password-file", secret)
        second = serve("10.25.0.10", "--join", "10.25.0.1:7000", "--token", invite())
        until("both servers are up", lambda: ringlet("ring", *first).out.count(" up ") == 2)
        done(ringlet("cql", *first, "-e", "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2};"
                     "CREATE TABLE plant.readings (device int PRIMARY KEY, value text)"))
        box.put({"ringlet.toml": f'witness = true\njoin = "10.25.0.1:7000"\ntoken = "{invite()}"\n'})
        box.start().hear("self-test passed")
        until("all three vote", lambda: live_voters() == 3)
        assert firmware()["kept"] and "PRIVATE" not in (box.root / "boot/ca.pem").read_text()
        assert f"https://{box.host}:8080/" in box.shell("cat /run/claim.txt")
        for settings in ("witness = true", 'memory = "48M"'):
            box.cut_power()
            until("the ring has noticed the cut", lambda: live_voters() == 2)
            box.put({"ringlet.toml": settings})
            box.start().hear("(?s)applying ringlet.toml.*self-test passed")
            until("the witness is back", lambda: live_voters() == 3)
        done(ringlet("ring", "update", update_with(box, b"good"), "--nodes", box.host, *first))
        assert firmware()["slot"] == "b"
        second.kill()
        until("one server accepts a write at QUORUM", lambda: ringlet("cql", *first, "-e", f"CONSISTENCY QUORUM; {ANOTHER_READING}").code == 0)


@test
def impossible_roles():
    """Settings for a role that the node cannot take are rejected with the reason, and the gateway serves"""
    for settings, why in (("witness = true", "join and token"), ("export-only = true", "no data")):
        with Box({"ringlet.toml": settings}) as box:
            box.start().hear("self-test passed")
            assert why in (box.root / "boot/ringlet.toml.refused.txt").read_text()
            box.cut_power()
            box.put({"ringlet.toml": "witness = true"})
            box.start().hear("self-test passed")
            assert "reset.txt" in (box.root / "boot/ringlet.toml.refused.txt").read_text()


@test
def mistyped_network():
    """A misspelled setting is rejected before the gateway gives up its address"""
    with Box() as box:
        box.start().hear("self-test passed")
        for text in ("adress = 10.25.0.3/24", "wifi_pasword = c2VjcmV0cw==", "name press-7", "name\u00a0= press-7", box.authority().read_text()):
            (box.folder / "settings").write_text(text)
            refused(box.ringlet("firmware", "network", box.folder / "settings"), "is not NAME = VALUE")
        assert box.told.count("this gateway is ") == 1


@test
def network_state():
    """The gateway reports its address, a missing interface and a pulled cable"""
    with Box({"network.txt": "address = 10.25.0.2/24\nuplink = ethernet3"}) as box:
        box.start().hear("self-test passed")
        for words in ("the port ethernet1 is up at 10.25.0.2/24", "the uplink ethernet3 is missing", "not encrypted"):
            until(words, lambda: words in done(box.ringlet("firmware")).out)
        subprocess.run(["ip", "-n", box.net, "link", "set", "eth0", "down"], check=True)
        until("the line for monitor and stick says so", lambda: "ethernet1 has no link" in box.shell("cat /run/network/port.state"))


@test
def industrial_modem():
    """An interface that Linux names wwan0 is the modem"""
    with Box({"network.txt": "address = 10.25.0.2/24\nuplink = modem\nuplink_address = 10.26.0.2/24"}) as box:
        subprocess.run(["ip", "link", "add", "name", "tower", "up", "type", "veth", "peer", "name", "wwan0", "netns", box.net], check=True)
        try:
            box.start().hear("self-test passed")
            until("the modem is up", lambda: "the uplink modem is up at 10.26.0.2/24" in done(box.ringlet("firmware")).out)
        finally:
            subprocess.run(["ip", "link", "delete", "tower"], check=True)


@test
def console_that_fails():
    """A message succeeds although the console rejects it, as on a PC without a serial port"""
    with Box() as box:
        box.start().hear("self-test passed")
        assert box.shell("mount --bind /proc/version /dev/console; . /etc/boot-files; echo >/dev/console 2>&- || { say text && echo said; }") == "said\n"


@test
def interrupted_update():
    """Neither a wrong file nor a power cut is reported as a failure of the new firmware, and a reset says what follows"""
    with Box({"ringlet.toml.refused.txt": "about a file that is gone"}) as box, concurrent.futures.ThreadPoolExecutor() as pool:
        box.start().hear("self-test passed")
        assert not (box.root / "boot/ringlet.toml.refused.txt").exists()
        refused(box.ringlet("firmware", "install", box.folder / "data"), "use the file ringlet-BOARD.update")
        box.shell("kill -STOP $(ps | awk '/gateway [o]bey/ {print $1}')")
        command = pool.submit(box.ringlet, "firmware", "install", update_with(box, b"good"))
        box.hear("change the firmware: install")
        until("the order waits", lambda: box.ask("/api/v1/firmware")["doing"])
        box.cut_power()
        box.start()
        refused(command.result(), "interrupted", "try again")
        assert "Claim it again" in done(box.ringlet("firmware", "reset", "--erase-all-data")).out


@test
def dialogs():
    """The console's dialogs change the network, show the recovery key, install an update and roll it back"""
    with Box() as box:
        box.start().hear("self-test passed")
        key = "-".join(["0123abcd"] * 6)  # a box has no dm-crypt
        box.shell(f"cd /data/ringlet/firmware; printf {key} >recovery-key; printf aes-xts-plain64 >encryption")
        variables = {"RINGLET_CONSOLE": f"https://{box.host}:8080", "RINGLET_PASSWORD": PASSWORD, "RINGLET_UPDATE": str(update_with(box, b"good")),
                     "RINGLET_RECOVERY_KEY": key, "RINGLET_CACHE": str(ROOT / "build/cache/console")}
        browser = subprocess.run([ROOT / "tests/compat/console/run.sh", "gateway_dialogs.mjs"], env=os.environ | variables, capture_output=True, text=True)
        assert browser.returncode == 0, browser.stdout + browser.stderr
        assert "wifi_password = a radio secret\nwifi_country = DE" in box.shell("cat /data/network.txt")


def refusal_of(session, statement):
    """None where the statement was carried out."""
    try:
        session.execute(statement)
    except Exception as error:  # the driver has a class for each
        return str(error)
    return None


ANOTHER_READING = "INSERT INTO plant.readings (device, value) VALUES (2, 'after')"


@test
def full_partition():
    """With its data partition full to the last block it starts, is kept, says that it is full and answers reads; with space it takes writes again"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        box.hear("self-test passed")
        for start in range(4):  # at first the node makes room by shrinking its commit log, and must then accept writes
            box.shell("kill -STOP $(cat /run/node.pid); rm /data/ringlet/reserve; sync")
            assert box.shell(f"fallocate -l $(($(stat -f -c %a /data) * 4096)) /data/filler{start}; sync; stat -f -c %a /data") == "0\n"
            box.cut_power()
            box.start().hear("self-test passed")
            if "is full: writes are rejected" in box.told and "space again" not in box.told:
                break
            with box.connect() as cluster:
                cluster.connect().execute("UPDATE plant.readings SET value = 'before' WHERE device = 1")
        has_data(box)
        with box.connect() as cluster:
            session = cluster.connect()
            assert "is full: writes are rejected" in refusal_of(session, ANOTHER_READING)
            box.shell("rm /data/filler*; sync")
            box.hear("space again")
            session.execute(ANOTHER_READING)


@test
def update_on_full_card():
    """An update installs while the data partition has no free block"""
    with Box() as box:
        box.start().hear("self-test passed")
        with_data(box)
        box.shell("fallocate -l $(($(stat -f -c %a /data) * 4096)) /data/filler; sync")
        assert box.shell("stat -f -c %a /data") == "0\n"
        assert json.loads(done(box.ringlet("firmware", "install", update_with(box, b"good"), "--json")).out)["slot"] == "b"
        has_data(box)


@test
def damage_while_running():
    """Damage that the kernel meets in the data partition is told, and mended by a start that nobody has to ask for"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        heard = len(box.told)
        pathlib.Path("/sys/fs/ext4", box.data.name, "trigger_fs_error").write_text("by a test")
        box.hear("is read-only until a reboot", after=heard)
        box.ready(after=box.hear("repairing the file system", after=heard).end())
        has_data(box)
        with box.connect() as cluster:
            cluster.connect().execute(ANOTHER_READING)


@test
def damaged_partition():
    """With its superblock and a table's file damaged it starts, says both, and serves the other table"""
    with Box() as box:
        box.start().ready()
        with_data(box)
        with box.connect() as cluster:
            session = cluster.connect()
            session.execute("CREATE TABLE plant.notes (id int PRIMARY KEY, text text)")
            session.execute("INSERT INTO plant.notes (id, text) VALUES (1, 'on a bad block')")
        done(box.ringlet("flush", "plant.notes"))
        file = box.shell("grep -rl 'on a bad block' /data/ringlet/sstables").strip()
        box.shell(f"dd if=/dev/zero of={file} bs=16 count=1 conv=notrunc,fsync 2>&1")
        box.cut_power()
        box.overwrite_data(bytes(8192))
        box.start().hear("the data partition is corrupt")
        box.ready()
        has_data(box)
        with box.connect() as cluster:
            assert refusal_of(cluster.connect(), "SELECT * FROM plant.notes")
        box.hear(file.rpartition("/")[2])


@test
def lost_partition():
    """A data partition that cannot be mended is not taken for a new one: it is left as it is until a file asks for the reset, which a cut does not hinder"""
    with Box(is_new=True) as box:  # too small for a spare superblock
        box.start().ready()
        box.cut_power()
        box.overwrite_data(bytes(4096))
        before = box.data.read_bytes()
        box.start().hear("was left unchanged")
        box.cut_power()
        assert box.data.read_bytes() == before
        box.put({"reset.txt": "yes"})
        box.start().hear("erasing all data")
        box.cut_power()
        box.start().hear("with the code")


def certificate_for(name, *options):
    """With its key, as one text."""
    return subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", "-",
                           "-subj", f"/CN={name}", *options], capture_output=True, text=True, check=True).stdout


@test
def settings_by_files():
    """A file of settings changes those that it names and no others, and clients of an authority that was put beside it need no password"""
    with Folder() as folder:
        authority, client = folder / "authority.pem", folder / "client.pem"
        authority.write_text(certificate_for("plant"))
        client.write_text(certificate_for("app", "-CA", authority, "-CAkey", authority, "-addext", "subjectAltName=URI:spiffe://plant/app",
                                          "-addext", "basicConstraints=CA:false"))
        public = authority.read_text().partition("-----END PRIVATE KEY-----\n")[2]
        with Box({"ringlet.toml": 'memory = "48M"', "authority.pem": public}) as box:
            box.start().ready()
            assert box.ask("/api/v1/status")["memory"]["limit_bytes"] == 48 << 20
            with box.connect() as cluster:
                session = cluster.connect()
                session.execute("CREATE ROLE app WITH LOGIN = true")
                session.execute("ADD IDENTITY 'spiffe://plant/app' TO ROLE app")
            with box.connect(client) as cluster:
                assert [row.role for row in cluster.connect().execute("LIST ROLES")] == ["app"]


@test
def rsa_certificate():
    """A client that knows only RSA connects with the owner's certificate.pem; a wrong key changes nothing, and an empty file undoes it"""
    def split(text):
        key, mark, rest = text.partition("-----BEGIN CERTIFICATE")
        return key, mark + rest

    def connect_with_rsa():
        tls = ssl.create_default_context(cadata=root)
        tls.maximum_version = ssl.TLSVersion.TLSv1_2
        tls.set_ciphers("ECDHE-RSA-AES128-GCM-SHA256")
        with socket.create_connection((box.host, box.http_port), 60) as plain:
            tls.wrap_socket(plain, server_hostname="press-7").close()

    def boot_with(text):
        box.cut_power()
        box.put({"certificate.pem": text})
        box.start().hear("self-test passed")

    with Folder() as folder:
        authority = folder / "authority.pem"
        authority.write_text(certificate_for("plant", "-addext", "keyUsage=critical,keyCertSign"))  # Python requires it of a CA from 3.13 on
        other_key, root = split(authority.read_text())
        key, own = split(subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "-", "-subj", "/CN=press-7", "-CA", authority,
                                         "-addext", "subjectAltName=DNS:press-7", "-addext", "basicConstraints=CA:false"],
                                        capture_output=True, text=True, check=True).stdout)
    with Box({"certificate.pem": own + root + key}) as box:
        box.start().hear("self-test passed")
        connect_with_rsa()
        assert not (box.root / "boot/certificate.pem").exists()
        assert box.shell(". /etc/boot-files; ca_certificate").split() == root.split()
        boot_with(own + other_key)
        assert "its unencrypted key" in (box.root / "boot/certificate.pem.refused.txt").read_text()
        connect_with_rsa()
        boot_with("")
        with box.connect() as cluster:
            cluster.connect()


@test
def wrong_files():
    """Files that make no sense change nothing and say why; those of Windows' editor are understood; a password's file replaces a lost one"""
    with Box({"admin-password.txt": "one that gets lost"}) as box:
        box.start().hear("self-test passed")
        box.cut_power()
        box.put({"ringlet.toml": "slow_query_ms = 700", "authority.pem": "no certificate", "network.txt": "adress = 10.25.0.9/24",
                 "network.txt.txt": "address = 10.25.0.315/24", "admin-password.txt.txt": f"{PASSWORD}\r\n".encode("utf-16")})
        box.start().hear("self-test passed")
        assert box.ask("/api/v1/firmware")["network"]["address"] == "10.25.0.2/24"
        assert "adress" in box.told
        for name, why in (("ringlet.toml", "line 1"), ("authority.pem", "no PEM certificate"), ("network.txt", "10.25.0.315")):
            assert why in (box.root / f"boot/{name}.refused.txt").read_text(), name


@test
def files_that_would_stop_it():
    """Settings that the node could not start with are refused, and a file whose wiping was cut is not read again"""
    for settings, why in (('listen = "192.0.2.20"', "set its address in network.txt"), ('tls-cert = "/data/none.pem"', "none.pem")):
        with Box({"ringlet.toml": settings, "admin-password.txt.txt": bytes(20)}) as box:
            box.start().hear("self-test passed")
            assert box.ask("/api/v1/firmware")["slot"] == "a"
            assert why in (box.root / "boot/ringlet.toml.refused.txt").read_text()
            assert not list(box.root.glob("boot/admin-password*"))


@test
def settings_last():
    """Settings that have become others which make sense come back, and a new password holds after a cut that follows its file's wiping"""
    with Box({"ringlet.toml": 'memory = "48M"', "admin-password.txt": "one that gets lost"}) as box:
        box.start().hear("self-test passed")
        box.shell("sed -i s/48/49/ /data/ringlet.toml; : >/data/network.txt; sync")
        box.cut_power()
        box.put({"admin-password.txt": PASSWORD})
        script = box.root / "etc/start"
        whole = script.read_text()
        script.write_text(whole.replace("\numount /boot\n", "\nsay 'the moment of the cut'; kill -STOP $$\n"))
        box.start().hear("the moment of the cut")
        box.cut_power()
        script.write_text(whole)
        box.start().hear("self-test passed")
        assert box.ask("/api/v1/status")["memory"]["limit_bytes"] == 48 << 20


@test
def lost_authority():
    """Whichever file of its certificates is gone, clients trust the gateway as before"""
    with Box() as box:
        box.start().hear("self-test passed")
        authority = box.authority().read_text()
        for name in box.shell("ls /data/ringlet/certs").split():
            box.shell(f"kill -STOP $(cat /run/node.pid); rm /data/ringlet/certs/{name}; sync")
            box.cut_power()
            box.start().hear("self-test passed")
            assert box.authority().read_text() == authority, name


@test
def nothing_left():
    """After a reset nothing of the rows or the keys is on the card"""
    with Box() as box:
        box.start().ready()
        box.shell("yes 'a secret reading' | head -c 3000000 >/data/ringlet/gone; sync; rm /data/ringlet/gone; sync")
        key = box.shell("grep -A 1 'BEGIN EC PRIVATE KEY' /data/ringlet/certs/ca.key | tail -1").strip().encode()
        box.cut_power()
        box.put({"reset.txt": ""})
        box.start().hear("with the code")
        box.cut_power()
        left = box.data.read_bytes()
        assert key not in left and b"a secret reading" not in left


if __name__ == "__main__":
    run_all()
