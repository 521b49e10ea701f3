"""The image with what a site attaches to it: sticks, a TPM, other disks, a modem and Wi-Fi. Tests of PC hardware exist only for x86-64."""

import hashlib
import json
import os
import re
import shutil
import ssl
import subprocess
import urllib.error

from answers import until
from machine import BOARD, DATA_AT, IMAGE, PASSWORD, WAIT_SECONDS, Gateway
from peripherals import Stick, Tpm
from suite import ROOT, done, free_port, refused, run_all, test

BUILD = ROOT / "build/firmware"
VALUE = "Zq7-secret-reading-4Kx"
ADMIN = {"admin-password.txt": PASSWORD}
on_pc = test if BOARD == "x86-64" else lambda function: function


def write_row(gateway):
    with gateway.connect() as cluster:
        session = cluster.connect()
        session.execute("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        session.execute("CREATE TABLE plant.readings (device int PRIMARY KEY, value text)")
        session.execute("INSERT INTO plant.readings (device, value) VALUES (1, %s)", (VALUE,))


def check_row(gateway, table="plant.readings"):
    with gateway.connect() as cluster:
        assert cluster.connect().execute(f"SELECT value FROM {table}").one().value == VALUE


def on_card(gateway, *secrets):
    card = gateway.card.read_bytes()
    return [secret for secret in secrets if (secret if isinstance(secret, bytes) else secret.encode()) in card]


def volume_key(gateway, passphrase):
    """As the owner's own cryptsetup finds it on the card. None if the passphrase opens no key slot."""
    header = gateway.folder / "header"
    with open(gateway.card, "rb") as card:
        header.write_bytes(os.pread(card.fileno(), 4 << 20, DATA_AT))
    dump = subprocess.run(["cryptsetup", "luksDump", "-q", "--dump-volume-key", "--key-file", "-", header], input=passphrase, capture_output=True, text=True, check=False)
    return bytes.fromhex(dump.stdout.partition("MK dump:")[2]) if dump.returncode == 0 else None


def check_nothing_readable(gateway, device_key, recovery_key):
    key = volume_key(gateway, recovery_key)
    assert key and key == volume_key(gateway, device_key)
    assert not on_card(gateway, VALUE, "BEGIN EC PRIVATE KEY", PASSWORD, device_key, recovery_key, key[:16], key[-16:])


def claim_with(gateway, stick):
    """Uses only what is on the stick."""
    gateway.hear(r"wrote \S+ to the USB stick")
    page, ca = stick.read("ringlet-claim/*.txt"), stick.read("ringlet-claim/*.pem")
    assert hashlib.sha256(ssl.PEM_cert_to_DER_cert(ca)).digest().hex(":").upper() in page, page
    gateway.ask("/api/v1/claim", {"code": re.search(r"Claim code: (\S+)", page)[1], "name": "admin", "password": PASSWORD}, user=None)
    assert gateway.authority().read_text() == ca


def key_in(tpm):
    return re.search(rb"[0-9a-f]{64}", tpm.memory())[0].decode()


@test
def serves():
    """The image boots, answers CQL, and has the row after a power cut; without encryption, the row and the keys can be read from the card"""
    with Gateway() as gateway:
        gateway.start().hear("self-test passed")
        gateway.settle()
        write_row(gateway)
        refused(gateway.ringlet("firmware", "recovery-key"), "not encrypted")
        gateway.cut_power()
        assert len(on_card(gateway, VALUE, "BEGIN EC PRIVATE KEY")) == 2
        gateway.put({"encrypt.txt": "stick"})
        gateway.start().settle()
        check_row(gateway)
        assert "NOT encrypted" in gateway.boot_file("encrypt.txt.refused.txt")
        assert gateway.boot_file("ca.pem") == gateway.authority().read_text()


@on_pc
def encrypted_pc():
    """A PC is claimed with a stick, encrypts its data with a key in its TPM, and starts unattended after a power cut"""
    with Gateway({"encrypt.txt": "tpm"}) as gateway:
        tpm, stick = Tpm(gateway), Stick(gateway, "claim", "ringlet-claim")
        gateway.start(*tpm.power_on(), *stick.options).settle()
        claim_with(gateway, stick)
        write_row(gateway)
        recovery_key = done(gateway.ringlet("firmware", "recovery-key")).out.strip()
        assert "adiantum" in gateway.ask("/api/v1/firmware")["encryption"]
        gateway.cut_power()
        check_nothing_readable(gateway, key_in(tpm), recovery_key)
        gateway.start(*tpm.power_on()).settle()
        check_row(gateway)


@on_pc
def replaced_tpm():
    """In another PC the disk stays locked until it gets the recovery key; a reset removes the key from the TPM and encrypts with a new one"""
    with Gateway({"encrypt.txt.txt": "TPM\r\n".encode("utf-16"), **ADMIN}) as gateway:
        first, second, aes = Tpm(gateway), Tpm(gateway, "second"), ["-cpu", "Westmere"]
        gateway.start(*first.power_on(), *aes).settle()
        write_row(gateway)
        assert gateway.ask("/api/v1/firmware")["encryption"] == "aes-xts-plain64"
        recovery_key = gateway.ask("/api/v1/firmware/recovery-key", {})["recovery_key"]
        gateway.cut_power()
        stick = Stick(gateway, "mistyped", "ringlet-keys")
        stick.write("ringlet-keys/recovery-key.txt", recovery_key[:-1].encode())
        gateway.start(*second.power_on(), *aes).hear("the data is locked: the TPM")
        stick.plug_in()
        gateway.hear("does not hold")
        gateway.cut_power()
        assert "does not hold this gateway's recovery key" in gateway.boot_file("locked.txt")
        gateway.put({"recovery-key.txt": recovery_key.upper() + "\r\n"})
        gateway.start(*second.power_on(), *aes).hear("self-test passed")
        gateway.settle()
        check_row(gateway)
        device_key = key_in(second)
        assert volume_key(gateway, device_key) and not volume_key(gateway, key_in(first)) and not on_card(gateway, recovery_key.upper())
        done(gateway.ringlet("firmware", "reset", "--erase-all-data"))
        gateway.hear("with the code")
        assert device_key.encode() not in second.memory() and not volume_key(gateway, recovery_key) and volume_key(gateway, key_in(second))


@test
def key_stick():
    """With the key on a stick it waits for the stick, survives an update, replaces a lost stick with the recovery key, and wipes the key at a reset"""
    with Gateway({"encrypt.txt": "stick", **ADMIN}) as gateway:
        first, second = Stick(gateway, "first", "ringlet-keys"), Stick(gateway, "second", "ringlet-keys")
        gateway.start().hear("cannot store the key")
        first.plug_in()
        gateway.settle()
        write_row(gateway)
        recovery_key = gateway.ask("/api/v1/firmware/recovery-key", {})["recovery_key"]
        gateway.cut_power()
        check_nothing_readable(gateway, first.read("ringlet-keys/*.key"), recovery_key)
        gateway.put({"new.update": IMAGE.with_suffix(".update").read_bytes()})
        before = first.file.stat().st_mtime_ns
        gateway.start(*first.options).hear("self-test passed", after=gateway.hear("slot b, ").end())
        gateway.cut_power()
        assert first.file.stat().st_mtime_ns == before, "a boot wrote to the key stick"
        second.write("ringlet-keys/recovery-key.txt", recovery_key.encode())
        gateway.start(*second.options).settle()
        check_row(gateway)
        gateway.cut_power()
        device_key = second.read("ringlet-keys/*.key")
        assert volume_key(gateway, device_key) and not volume_key(gateway, first.read("ringlet-keys/*.key"))
        gateway.put({"reset.txt": ""})
        gateway.start(*second.options).hear("with the code")
        for key in (device_key, recovery_key):
            assert key.encode() not in second.file.read_bytes() and not volume_key(gateway, key)


@test
def absent_key_stick():
    """Without its key stick a gateway rejects an update and keeps serving, and a recovery that cannot store a new key leaves the old one valid"""
    with Gateway({"encrypt.txt": "stick", **ADMIN}) as gateway:
        stick = Stick(gateway, "key", "ringlet-keys")
        gateway.start("-drive", f"{stick.drive},readonly=on", "-device", stick.device).hear("write-protected, full")
        stick.pull_out()
        gateway.hear("plug in a FAT")
        stick.plug_in()
        gateway.hear("self-test passed")
        gateway.settle()
        recovery_key = gateway.ask("/api/v1/firmware/recovery-key", {})["recovery_key"]
        stick.pull_out()
        gateway.hear("the key stick was removed")
        for action in (["install", IMAGE.with_suffix(".update")], ["rollback"]):
            refused(gateway.ringlet("firmware", *action), "needs its key stick")
        stick.plug_in()
        gateway.hear("the key stick is back")
        refused(gateway.ringlet("firmware", "rollback"), "no complete firmware")
        gateway.cut_power()
        device_key = stick.read("ringlet-keys/*.key")
        stick.file.write_bytes(stick.file.read_bytes().replace(device_key.encode(), device_key[::-1].encode()))
        gateway.start(*stick.options).hear("revoked or corrupt")
        gateway.cut_power()
        gateway.put({"recovery-key.txt": recovery_key})
        gateway.start().hear("cannot store the key")
        gateway.cut_power()
        assert volume_key(gateway, device_key)


def check_backups(gateway, stick):
    write_row(gateway)
    assert "/media/usb" in done(gateway.ringlet("firmware")).out
    done(gateway.ringlet("snapshot", "--name", "monday", "--to", "/media/usb"))
    stick.pull_out()
    removed = gateway.hear("stick for backups was removed").end()
    refused(gateway.ringlet("snapshot", "--name", "tuesday", "--to", "/media/usb"), "folder ringlet-backup")
    stick.plug_in()
    gateway.hear("stick for backups is at", after=removed)
    done(gateway.ringlet("restore", "monday", "plant.readings", "--from", "/media/usb", "--as", "plant.restored"))
    check_row(gateway, "plant.restored")


@test
def sticks():
    """A stick that is plugged in gets the claim code and takes backups; without it a backup fails, and with it again the backup restores"""
    with Gateway({}) as gateway:
        stick = Stick(gateway, "owner", "ringlet-claim", "ringlet-backup")
        gateway.start().settle()
        stick.plug_in()
        claim_with(gateway, stick)
        assert "Network: the port ethernet1 " in stick.read("ringlet-claim/*.txt")
        check_backups(gateway, stick)


@on_pc
def exfat_stick():
    """A stick with exFAT and no partition table takes backups too"""
    with Gateway().open_shell() as gateway:
        stick = Stick(gateway, "large", "replaced")
        subprocess.run(["mkfs.exfat", stick.file], capture_output=True, check=True)
        gateway.start(*stick.options).settle()
        create = "mkdir -p /run/m; for disk in /dev/sd?; do mount -t exfat $disk /run/m && mkdir /run/m/ringlet-backup && umount /run/m && echo created; done"
        until("the stick has its folder", lambda: "created" in gateway.shell(create))
        gateway.cut_power()
        gateway.start(*stick.options).settle()
        gateway.hear("stick for backups is at")
        check_backups(gateway, stick)


@on_pc
def disks():
    """A PC runs from NVMe, USB and an SDHCI controller, and leaves a second disk with the same image untouched"""
    with Gateway() as gateway:
        other = gateway.folder / "other.img"
        subprocess.run(["cp", "--sparse=always", IMAGE, other], check=True)
        beside = ["-drive", f"file={other},format=raw,if=none,id=other", "-device", "ide-hd,drive=other"]
        # OVMF has no driver for SDHCI, the controller of eMMC, so QEMU loads the kernel there.
        direct = ["-kernel", BUILD / BOARD / "kernel", "-initrd", BUILD / BOARD / "initrd.lz4", "-append", "console=ttyS0 quiet ringlet.slot=a"]
        for disk, options, use in (("nvme", beside, write_row), ("usb", beside, check_row), ("sdhci", direct, check_row)):
            gateway.disk = disk
            gateway.start(*options).hear("self-test passed")
            gateway.settle()
            use(gateway)
            gateway.cut_power()
        subprocess.run(["cmp", IMAGE, other], check=True)


@on_pc
def without_serial_port():
    """A PC that has no serial port shows its claim code on the monitor"""
    with Gateway({}).open_shell() as gateway:
        gateway.serial = "none"
        gateway.start("-device", "VGA")

        def code_on_screen():
            try:
                gateway.ask("/api/v1/session", user=None)
            except (OSError, urllib.error.URLError):
                return None
            return re.search(r"Claim code: (\S+)", gateway.shell("cat /dev/vcs1"))

        until("the monitor shows the code", code_on_screen, WAIT_SECONDS)
        gateway.ask("/api/v1/claim", {"code": code_on_screen()[1], "name": "admin", "password": PASSWORD}, user=None)


@on_pc
def watchdog():
    """The chipset's watchdog reboots a PC whose supervisor hangs"""
    with Gateway().open_shell() as gateway:
        heard = gateway.start("-global", "ICH9-LPC.noreboot=false").hear("self-test passed").end()
        gateway.shell("kill -STOP $(pidof ringlet)")
        gateway.hear("tries left", after=heard)


@test
def modem():
    """A USB modem that is plugged in later becomes the uplink, each time, without a restart of the node"""
    with Gateway({"network.txt": "uplink = modem", **ADMIN}) as gateway:
        gateway.has_usb, port = True, free_port()
        gateway.start("-netdev", f"user,id=mobile,restrict=on,net=10.0.3.0/24,hostfwd=tcp:127.0.0.1:{port}-:8080").settle()
        gateway.http_port, starts = port, gateway.told.count("is ready: ")
        for _ in range(2):
            heard = len(gateway.told)
            gateway.monitor("device_add usb-net,id=modem,netdev=mobile,mac=52:54:00:00:03:02")
            heard = gateway.hear("the uplink is at 10.0.3.15", after=heard).end()
            assert gateway.ask("/api/v1/firmware")["network"]["uplink"] == "modem"
            gateway.monitor("device_del modem")
            gateway.hear("no network interface found yet for the uplink", after=heard)
        assert gateway.told.count("is ready: ") == starts


def add_access_point(root):
    shutil.copy(next((BUILD / f"{BOARD}.debian").glob("lib/modules/*/kernel/drivers/net/wireless/mac80211_hwsim.ko")), root)
    for program in ("hostapd", "iw"):
        shutil.copy(f"{os.environ['RINGLET_CACHE']}/{program}", root / "bin")
    (root / "etc/udhcpd.conf").write_text("interface wlan1\nstart 10.0.4.20\nend 10.0.4.20\nlease_file /run/leases\noption subnet 255.255.255.0\n")


@on_pc
def wifi():
    """It joins a network with only WPA2, then with only WPA3, serves over the radio, and shows the password to nobody"""
    name, password = 'Hall "7" ü', 'a "#radio $secret\\'
    settings = f"wifi_name = {name}\nwifi_country = DE\nuplink = ethernet1\n"
    with Gateway({"network.txt": f"{settings}wifi_password = {password}", **ADMIN}).open_shell(add_access_point) as gateway:
        gateway.start().hear("self-test passed")
        # The second simulated radio is the access point, in a network namespace of its own.
        there = "nsenter -n/run/site"
        gateway.shell("exec >/dev/console 2>&1 3>&0; modprobe mac80211; insmod /mac80211_hwsim.ko; touch /run/site; unshare --net=/run/site true;"
                      f"iw phy phy1 set netns name /run/site; {there} ip address add 10.0.4.1/24 dev wlan1; {there} udhcpd 3>&- </dev/null")
        for security in ("wpa_key_mgmt=WPA-PSK", "wpa_key_mgmt=SAE\nieee80211w=2"):
            heard = len(gateway.told)
            config = f"interface=wlan1\nssid={name}\nchannel=1\nhw_mode=g\nwpa=2\nrsn_pairwise=CCMP\nwpa_passphrase={password}\n{security}"
            gateway.shell(f"echo '{config}' >/run/ap; {there} hostapd -B -P /run/ap.pid /run/ap >/dev/console 2>&1")
            gateway.hear("CTRL-EVENT-CONNECTED", after=heard)
            gateway.settle()
            until("it serves over the radio", lambda: "HTTP/1.1" in gateway.shell(f"{there} wget -S -O- 'http:'//10.0.4.20:8080/healthz 2>&1"))
            gateway.shell("pid=$(cat /run/ap.pid); kill $pid; while [ -e /proc/$pid ]; do sleep 1; done")
        (gateway.folder / "settings").write_text(f"{settings}wifi_password = another secret\n")
        status = json.loads(done(gateway.ringlet("firmware", "network", gateway.folder / "settings", "--json")).out)
        assert status["network"]["wifi_name"] == name
        log = gateway.shell("cat /data/ringlet/system.log")
        assert "wifi_name" in log and "secret" not in json.dumps(status) + log + gateway.told


if __name__ == "__main__":
    run_all()
