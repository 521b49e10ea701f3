"""The servers that the alert tests start on loopback. Nodes are pointed at nothing else."""

import contextlib
import json
import socket
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from answers import until
from free_port import free_port
from members import CAN_CUT, run
from servers import web_server
from suite import Skip

RESPONSE_TEXT = "only-the-receiver-knows"


def http(url: str, body: str | None = None, login: str = "", method: str | None = None, content_type: str = "") -> tuple[int, str]:
    request = urllib.request.Request(url, body.encode() if body else None, {"Authorization": f"Token {login}"} if login else {}, method=method)
    if content_type:
        request.add_header("Content-Type", content_type)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class Received(NamedTuple):
    method: str
    path: str
    headers: dict[str, str]
    body: str


class Receiver:
    def __init__(self) -> None:
        self.url, self.status = "", 200
        self.requests: list[Received] = []

    def __call__(self, request: Any) -> None:
        length = int(request.headers["Content-Length"] or 0)
        with contextlib.suppress(OSError):  # the node may be killed at any moment
            if len(body := request.rfile.read(length)) == length:
                self.requests.append(Received(request.command, request.path, dict(request.headers), body.decode()))
                request.reply(self.status, RESPONSE_TEXT.encode(), Location=f"{self.url}/{RESPONSE_TEXT}")

    def at(self, path: str) -> list[Received]:
        return [request for request in self.requests if request.path == path]

    def changes(self, rule: str) -> list[dict[str, Any]]:
        return [change for request in self.at("/") for change in json.loads(request.body).get("changes", []) if change["rule"] == rule]

    def states(self, rule: str, sensor: str) -> list[str]:
        """In order, and without the duplicates that a receiver can recognize by their key."""
        return list({change["key"]: change["state"] for change in self.changes(rule) if change["tags"].get("sensor") == sensor}.values())


@contextlib.contextmanager
def receiver(certificate: Path | None = None) -> Iterator[Receiver]:
    made = Receiver()
    with web_server(made, certificate) as made.url:
        yield made


def self_signed(folder: Path, first_year: int) -> tuple[Path, Path]:
    """A certificate for 127.0.0.1, and a file that has its key too."""
    folder.mkdir()
    (folder / "index").touch()
    (folder / "config").write_text("[ca]\ndefault_ca=c\n[c]\ndatabase=index\nnew_certs_dir=.\nrand_serial=yes\ndefault_md=sha256\n"
                                   "policy=p\ncopy_extensions=copy\n[p]\ncommonName=supplied\n")
    for command in ("req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out csr -subj /CN=t -addext subjectAltName=IP:127.0.0.1",
                    f"ca -batch -notext -config config -selfsign -keyfile key -in csr -out ca -startdate {first_year}0101000000Z -days 40000"):
        subprocess.run(["openssl", *command.split()], cwd=folder, check=True, capture_output=True)
    (folder / "both").write_text((folder / "ca").read_text() + (folder / "key").read_text())
    return folder / "ca", folder / "both"


@contextlib.contextmanager
def listening(command: list[str], port: int, log: Path) -> Iterator[None]:
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        def accepts() -> bool:
            assert process.poll() is None, log.read_text()
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        try:
            until(f"{command[0]} listens", accepts)
            yield
        finally:
            process.kill()


@contextlib.contextmanager
def alertmanager(folder: Path, notifies: str = "") -> Iterator[str]:
    """With `notifies`, it posts to that URL each alert that is still firing after a second."""
    port = free_port()
    (folder / "manager.yml").write_text(json.dumps({
        "route": {"receiver": "ops", "group_by": ["..."], "group_wait": "1s"},
        "receivers": [{"name": "ops", "webhook_configs": [{"url": notifies, "send_resolved": False}] if notifies else []}]}))
    with listening(["prometheus-alertmanager", f"--config.file={folder}/manager.yml", f"--storage.path={folder}/manager",
                    f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address="], port, folder / "manager.log"):
        yield f"http://127.0.0.1:{port}"


def active_sensors(manager: str) -> set[str]:
    return {alert["labels"]["sensor"] for alert in json.loads(http(f"{manager}/api/v2/alerts")[1]) if "sensor" in alert["labels"]}


@contextlib.contextmanager
def tinyproxy(folder: Path, password: str, allowed_ports: list[int]) -> Iterator[str]:
    """Yields its address. Its user is plant, and its log is proxy.log."""
    port = free_port()
    (folder / "proxy.conf").write_text(f"Port {port}\nListen 127.0.0.1\nTimeout 60\nLogLevel Connect\nBasicAuth plant {password}\n" +
                                       "".join(f"ConnectPort {allowed}\n" for allowed in allowed_ports))
    with listening(["tinyproxy", "-d", "-c", f"{folder}/proxy.conf"], port, folder / "proxy.log"):
        yield f"127.0.0.1:{port}"


def port_of(url: str) -> int:
    return int(url.rpartition(":")[2])


@contextlib.contextmanager
def cut_off(*urls: str, how: str = "REJECT") -> Iterator[None]:
    if not CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    rules = [("OUTPUT", "-p", "tcp", "--dport", port_of(url), "-j", how) for url in urls]
    try:
        for rule in rules:
            assert run("iptables", "-w", "-A", *rule)
        yield
    finally:
        for rule in rules:
            run("iptables", "-w", "-D", *rule)
