"""What toolchains/release.sh made, used as people do: on a bare Debian, from the tarball, as a container's image.

RINGLET_BARE_DEBIAN is a directory with a Debian to install in; each test works in a copy. Needs root, for chroot.
"""

import contextlib
import hashlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import ROOT, Folder, done, free_port, refused, ringlet, run_all, test, unpack_layer  # noqa: E402

DIST = ROOT / "build/dist"
BARE = os.environ["RINGLET_BARE_DEBIAN"]


def only(pattern):
    found = list(DIST.glob(pattern))
    assert len(found) == 1, found
    return found[0]


class Machine:
    """A Debian with nothing but what is essential, in a folder."""

    def __init__(self, path):
        self.path = path / "root"
        subprocess.run(["cp", "-a", BARE, self.path], check=True)  # devices, too

    def run(self, *command, code=0):
        answer = subprocess.run(["chroot", self.path, *map(str, command)], capture_output=True, text=True, timeout=120,
                                env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C.UTF-8"})
        assert answer.returncode == code, f"{command}: exit {answer.returncode}: {answer.stdout[-500:]}{answer.stderr[-500:]}"
        return answer.stdout

    def install(self, package):
        shutil.copy(package, self.path / "ringlet.deb")
        return self.run("dpkg", "-i", "ringlet.deb")

    def owner(self, path):
        return self.run("stat", "-c", "%U %a", path).strip()

    @contextlib.contextmanager
    def serving(self, *tracer):
        """The service's own command, as its own user; gives a function that runs statements from outside."""
        with served([*tracer, "chroot", "--userspec=ringlet:ringlet", self.path, *self.service_setting("ExecStart")]) as cql:
            yield cql

    def service_setting(self, name):
        """Its words."""
        return " ".join(re.findall(rf"^{name}=(.*)", (self.path / "lib/systemd/system/ringlet.service").read_text(), re.MULTILINE)).split()

    def system_calls(self, names):
        """With systemd's groups, as @clock, replaced by their members."""
        members = {}
        for line in self.run("systemd-analyze", "syscall-filter").splitlines():
            if line.startswith("@"):
                members[line] = group = []
            elif re.fullmatch(r" +[\w@-]+", line):
                group.append(line.strip())

        def expanded(name):
            return set().union(*map(expanded, members[name])) if name.startswith("@") else {name}
        return set().union(*map(expanded, names))


@contextlib.contextmanager
def served(command, *flags):
    port, http_port = free_port(), free_port()
    node = subprocess.Popen([*map(str, command), "--cql-port", str(port), "--http-port", str(http_port), *flags], stderr=subprocess.PIPE, text=True)

    def cql(statement):
        return done(ringlet("cql", "127.0.0.1", port, "--json", "-e", statement)).rows()

    try:
        end = time.time() + 30
        while ringlet("cql", "127.0.0.1", port, "-e", "SELECT key FROM system.local").code != 0:
            assert node.poll() is None and time.time() < end, f"the node does not answer: {node.poll()}"
        yield cql
    finally:
        node.terminate()
        _, errors = node.communicate(timeout=15)
    assert node.returncode == 0, errors


@contextlib.contextmanager
def machine():
    with Folder() as folder:
        yield Machine(folder)


def repacked(package, version, folder):
    """The same package under another version."""
    subprocess.run(["dpkg-deb", "-R", package, folder / "tree"], check=True)
    control = folder / "tree/DEBIAN/control"
    control.write_text("".join(f"Version: {version}\n" if line.startswith("Version:") else line for line in control.open()))
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Znone", "-b", folder / "tree", folder / "other.deb"], check=True, stdout=subprocess.DEVNULL)
    return folder / "other.deb"


@test
def package_is_used():
    """The Debian package serves after its installation, as a user of its own, with the data that an upgrade, a downgrade and a removal keep."""
    with machine() as debian, Folder() as folder:
        package = only("*.deb")
        debian.install(package)
        assert debian.owner("/var/lib/ringlet") == "ringlet 750"
        assert (debian.path / "usr/share/ringlet/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100
        with debian.serving() as cql:
            cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; CREATE TABLE k.t (a int PRIMARY KEY); INSERT INTO k.t (a) VALUES (7)")
        settings = debian.path / "etc/ringlet/ringlet.toml"
        settings.write_text(settings.read_text() + '\nmemory = "64M"\n')
        for other in (repacked(package, "99.0", folder), package):
            debian.install(other)
            assert 'memory = "64M"' in settings.read_text()
            with debian.serving() as cql:
                assert cql("SELECT a FROM k.t") == [{"a": 7}]
        assert "/var/lib/ringlet" in debian.run("dpkg", "--remove", "ringlet")
        assert not (debian.path / "usr/bin/ringlet").exists()
        debian.run("dpkg", "--purge", "ringlet")
        assert not settings.exists()
        assert (debian.path / "var/lib/ringlet/metadata.db").exists()


@test
def service_is_sound():
    """systemd accepts the service as it is written, switched on, and finds little that it could take away."""
    with machine() as debian:
        debian.install(only("*.deb"))
        assert "enabled" in debian.run("systemctl", "is-enabled", "ringlet")
        debian.run("systemd-analyze", "verify", "--man=no", "ringlet.service")
        debian.run("systemd-analyze", "security", "--offline=yes", "--threshold=20", "ringlet.service")


@test
def service_is_not_hindered():
    """The service allows each system call that a node makes from its start to its end, also the one that asks whether the clock is right."""
    with machine() as debian, Folder() as folder:
        debian.install(only("*.deb"))
        with debian.serving("strace", "--daemonize", "--follow-forks", "--output", folder / "trace") as cql:
            cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}; CREATE TABLE k.t (a int PRIMARY KEY); INSERT INTO k.t (a) VALUES (7)")
        made = set(re.findall(r"^\d+ +(\w+)\(", (folder / "trace").read_text().partition('execve("/usr/bin/ringlet"')[2], re.MULTILINE))
        assert made & {"adjtimex", "clock_adjtime", "clock_adjtime64"}, made
        allowed = debian.system_calls(debian.service_setting("SystemCallFilter"))
        if debian.service_setting("ProtectClock") == ["yes"]:
            allowed -= debian.system_calls(["@clock"])
        assert made <= allowed, made - allowed


@test
def tarball_is_used():
    """The tarball's program runs where it is unpacked, with the settings beside it."""
    with Folder() as folder, tarfile.open(only("*.tar.gz")) as tar:
        tar.extractall(folder)
        (unpacked,) = folder.iterdir()
        with served([unpacked / "ringlet", "serve", "--config", unpacked / "ringlet.toml", "--data", folder / "data"]) as cql:
            assert cql("SELECT cluster_name FROM system.local") == [{"cluster_name": "ringlet"}]


@test
def licences_are_included():
    """The tarball has the licence text of every library, also of those that Debian keeps in another package, and of mbedTLS."""
    with tarfile.open(only("*.tar.gz")) as tar:
        [member] = [each for each in tar if each.name.endswith("/third-party-licenses.txt")]
        _, *parts = re.split(r"^==== (.+): .*\n", tar.extractfile(member).read().decode(), flags=re.MULTILINE)
    texts = dict(zip(parts[::2], parts[1::2], strict=True))
    assert not (missing := [name for name, text in texts.items() if not text.strip()]), missing
    assert "Apache License" in texts["mbedtls"] and "Redistributions in binary form" in texts["re2"]
    assert "GCC RUNTIME LIBRARY EXCEPTION" in texts["libstdc++"]


@test
def image_is_used():
    """The container's image has the content that its hashes say, and its own command serves whoever has claimed it, with nothing else beside."""
    with Folder() as folder, tarfile.open(only("ringlet-[0-9]*.oci.tar")) as tar:
        tar.extractall(folder / "image")

        def blob(of):
            data = (folder / "image/blobs" / of["digest"].replace(":", "/")).read_bytes()
            assert hashlib.sha256(data).hexdigest() == of["digest"].removeprefix("sha256:") and len(data) == of["size"]
            return data

        manifest = json.loads(blob(json.loads((folder / "image/index.json").read_text())["manifests"][0]))
        config = json.loads(blob(manifest["config"]))["config"]
        (folder / "layer.tar.gz").write_bytes(blob(manifest["layers"][0]))
        unpack_layer(folder / "layer.tar.gz", folder / "root")
        assert (folder / "root/etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100
        port, http_port = free_port(), free_port()
        command = ["chroot", f"--userspec={config['User']}", folder / "root", "/usr/bin/ringlet", *config["Cmd"], "--cql-port", port, "--http-port", http_port]
        node = subprocess.Popen([*map(str, command)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        try:
            told = ""
            while " is ready: " not in told:
                told += node.stdout.readline() or f"the node ended: {node.wait()} is ready: "
            code = re.search(r"with the code (\S+) ", told)
            assert code, told
            secret = folder / "secret"
            secret.write_text("a new password")
            secret.chmod(0o600)
            refused(ringlet("cql", "127.0.0.1", port, "-e", "SELECT key FROM system.local"), "--user")
            assert "wrong claim code" in ringlet("role", "claim", "--code", "AAAA", "--new-password-file", secret, "--http-port", http_port).err
            done(ringlet("role", "claim", "--code", code[1], "--new-password-file", secret, "--http-port", http_port))
            login = ["--user", "admin", "--password-file", secret]
            assert done(ringlet("cql", "127.0.0.1", port, *login, "--json", "-e", "SELECT key FROM system.local")).rows() == [{"key": "local"}]
        finally:
            node.terminate()
            node.communicate(timeout=15)


@test
def symbols_are_released():
    """The symbol file belongs to the tarball's program."""
    with Folder() as folder, tarfile.open(only("*.tar.gz")) as tar:
        tar.extractall(folder)
        notes = subprocess.check_output(["llvm-readelf-19", "--notes", *folder.glob("*/ringlet"), only("*.symbols")], text=True)
    of_program, of_symbols = re.findall(r"Build ID: (\w+)", notes)
    assert of_program == of_symbols


@test
def files_are_signed():
    """Hashes of all files stand in one list, whose signature holds."""
    subprocess.run(["sha256sum", "--quiet", "-c", "SHA256SUMS"], cwd=DIST, check=True)
    subprocess.run(["openssl", "dgst", "-sha256", "-verify", "signed-by.pem", "-signature", "SHA256SUMS.sig", "SHA256SUMS"], cwd=DIST, check=True,
                   stdout=subprocess.DEVNULL)
    listed = {line.split()[1] for line in (DIST / "SHA256SUMS").read_text().splitlines()}
    assert listed == {path.name for path in DIST.iterdir()} - {"SHA256SUMS", "SHA256SUMS.sig", "signed-by.pem"}


@test
def made_twice_alike():
    """Packing again makes the same bytes."""
    before = (DIST / "SHA256SUMS").read_text()
    as_owner = [] if DIST.owner() == "root" else ["runuser", "-u", DIST.owner(), "--"]
    subprocess.run([*as_owner, ROOT / "toolchains/release.sh", subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()], check=True,
                   stdout=subprocess.DEVNULL)
    assert (DIST / "SHA256SUMS").read_text() == before


if __name__ == "__main__":
    run_all()
