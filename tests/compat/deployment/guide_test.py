"""Follows "Three servers" in web/docs/rings.md, with its own code blocks. Each server has its own /etc and /var/lib; the test stands in for dpkg and systemd."""

import re
import shutil
from pathlib import Path

from lan import Host, Lan, kill, new_lab, run
from ring_client import request, wait_until
from suite import BINARY, ROOT, ringlet, run_all, test

GUIDE = (ROOT / "web/docs/rings.md").read_text().partition("\n## Three servers\n")[2].partition("\n## ")[0]
SECRETS, SETTINGS, INSTALL, CONNECT, KEYSPACES = re.findall(r"^```\w+\n(.*?)^```$", GUIDE, re.M | re.S)
[ARGUMENTS] = re.findall(r"^ExecStart=/usr/bin/ringlet (.*)", (ROOT / "toolchains/release/ringlet.service").read_text(), re.M)
USER = 10001


class Server(Host):
    """It starts as the package leaves it: with a running node of its own."""

    def __init__(self, lan: Lan, name: str) -> None:
        super().__init__(lan, name)
        self.lab, self.address = lan.lab, f"{lan.subnet}.{10 + self.number}"
        disk = lan.lab.folder / self.address
        self.data = disk / "lib/ringlet"
        run("install", "-d", "-o", USER, "-g", USER, "-m", 750, self.data)
        shutil.copy(BINARY, disk / "lib/program")
        (disk / "etc/ringlet").mkdir(parents=True)
        (disk / "etc/ringlet/ringlet.toml").write_text(ringlet("config", "--data", "/var/lib/ringlet").out)
        (disk / "etc/group").write_text(f"ringlet:x:{USER}:\n")
        shutil.copy("/etc/resolv.conf", disk / "etc")
        run(*self.enter, "sh", "-ec", f"ip address add {self.address}/24 dev eth0; mount --bind {disk}/lib /var/lib; mount --bind {disk}/etc /etc")
        self.start()
        wait_until("the packaged node runs", lambda: run(*self.enter, "ss", "-Htln", "sport = :8080"))

    def start(self) -> None:
        self.process = self.lab.start(self.name, *self.enter, "setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups",
                                      "/var/lib/program", *ARGUMENTS.split())

    def configure(self) -> None:
        stand_ins = f'sudo() {{ "$@"; }}; systemctl() {{ kill {self.process.pid}; }}'
        run(*self.enter, "bash", "-ec", f"cd {self.lab.folder}; {stand_ins}\n{INSTALL}")
        assert self.process.wait(20) == 0
        self.start()


@test
def three_servers() -> None:
    """Three packaged nodes form a ring from the guide's files, and a new server takes the place of the first"""
    with new_lab() as lab:
        lan = Lan(lab)
        lan.start_router("10.76.1")
        (lab.folder / "resolv.conf").write_text("nameserver 10.76.1.1\n")
        servers: dict[str, Server] = {}

        def shell(commands: str) -> str:
            return run("bash", "-ec", f"cd {lab.folder}; PATH={Path(BINARY).parent}:$PATH\n{commands}")

        def set_up(*names: str) -> None:
            servers.update({name: Server(lan, name) for name in names})
            lan.publish({name: server.address for name, server in servers.items()})
            for name in names:
                servers[name].configure()
            wait_until("all are ready", lambda: all(request(server.address, "/readyz")[0] == 200 for server in servers.values()))

        shell(SECRETS)
        (lab.folder / "ringlet.toml").write_text(SETTINGS)
        set_up("db-2", "db-0", "db-1")
        shutil.copy(servers["db-1"].data / "certs/ca.pem", lab.folder)
        assert shell(CONNECT + KEYSPACES).count(" up ") == 3
        shell(CONNECT + 'ringlet cql -e "CONSISTENCY ALL; CREATE TABLE plant.t (v text PRIMARY KEY); INSERT INTO plant.t (v) VALUES (\'before\')"')
        kill(servers["db-0"].process)
        set_up("db-0")
        wait_until("the ring is whole", lambda: shell(CONNECT).count(" up ") == 3)
        assert "before" in shell(CONNECT + 'ringlet cql -e "CONSISTENCY ALL; SELECT v FROM plant.t"')


if __name__ == "__main__":
    run_all()
