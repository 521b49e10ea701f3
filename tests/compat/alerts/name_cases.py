"""Hosts resolve wherever the C library resolves them. The name servers are stand-ins in the suite's own network."""

import contextlib
import os
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from members import Ring, run
from receivers import receiver
from suite import Skip, done, refused, test

A, AAAA, NO_SUCH_NAME, TRUNCATED = 1, 28, 3, 0x200
RECORDS = {A: socket.inet_aton("127.0.0.1"), AAAA: socket.inet_pton(socket.AF_INET6, "2001:db8::7")}
# From the name, the type and whether it came over TCP to the flags and whether there is a record. None is no answer.
Policy = Callable[[str, int, bool], tuple[int, bool] | None]


def knows(host: str) -> Policy:
    return lambda name, kind, _: (0, kind == A) if name == host else (NO_SUCH_NAME, False)


def answer_to(question: bytes, policy: Policy, is_tcp: bool) -> bytes:
    labels, at = [], 12
    while question[at]:
        labels.append(question[at + 1:at + 1 + question[at]].decode().lower())
        at += question[at] + 1
    kind = int.from_bytes(question[at + 1:at + 3], "big")
    if (decision := policy(".".join(labels), kind, is_tcp)) is None:
        return b""
    flags, has_record = decision
    record = b"\xc0\x0c" + question[at + 1:at + 5] + bytes([0, 0, 0, 60, 0, len(RECORDS[kind])]) + RECORDS[kind]
    return question[:2] + (0x8180 | flags).to_bytes(2, "big") + bytes([0, 1, 0, has_record, 0, 0, 0, 0]) + question[12:at + 5] + record * has_record


@contextlib.contextmanager
def name_server(address: str, policy: Policy) -> Iterator[None]:
    class OverUdp(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            if answer := answer_to(self.request[0], policy, False):
                self.request[1].sendto(answer, self.client_address)

    class OverTcp(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError):
                while size := int.from_bytes(self.rfile.read(2), "big"):
                    answer = answer_to(self.rfile.read(size), policy, True)
                    self.wfile.write(len(answer).to_bytes(2, "big") + answer)

    family, *_, where = socket.getaddrinfo(address, 53)[0]
    with contextlib.ExitStack() as stack:
        for base, handler in ((socketserver.ThreadingUDPServer, OverUdp), (socketserver.ThreadingTCPServer, OverTcp)):
            server = type("Server", (base,), {"address_family": family, "allow_reuse_address": True, "daemon_threads": True})(where, handler)
            threading.Thread(target=stack.enter_context(server).serve_forever, args=(0.05,), daemon=True).start()
            stack.callback(server.shutdown)
        yield


@contextlib.contextmanager
def own_resolv_conf(folder: Path) -> Iterator[Path]:
    if not os.environ.get("RINGLET_OWN_NETWORK"):
        raise Skip("this machine does not allow a network namespace with iptables")
    (path := folder / "resolv.conf").touch()
    assert run("mount", "--bind", str(path), "/etc/resolv.conf")
    try:
        yield path
    finally:
        run("umount", "/etc/resolv.conf")


def late_ipv4(_name: str, kind: int, _is_tcp: bool) -> tuple[int, bool]:
    threading.Event().wait(0.6 if kind == A else 0)
    return 0, True


def send_test(node: Any, url: str, host: str) -> Any:
    done(node.ask("alert", "destination", "add", "ops", "--replace", "--url", url.replace("127.0.0.1", host)))
    return node.ask("alert", "test", "ops")


@test
def name_servers() -> None:
    """a host resolves past closed, silent and ignorant servers, a truncated or late answer, and with any form of resolv.conf"""
    hook, good = knows("hook.example"), "127.0.90.53"
    first = f"nameserver {good}\n"
    setups: dict[str, tuple[str, str, Policy]] = {
        "a closed port": (f"nameserver 127.0.90.54\n{first}search a.test b.test c.test\noptions ndots:5", good, hook),
        "two closed ports": (f"nameserver 127.0.90.54\nnameserver 127.0.90.55\n{first}", good, hook),
        "a silent server": (f"nameserver 127.0.90.56\n{first}search a.test b.test\noptions ndots:5", good, hook),
        "a server of another network": (f"nameserver 127.0.90.57\n{first}", good, hook),
        "a truncated answer": (first, good, lambda name, kind, is_tcp: hook(name, kind, is_tcp) if is_tcp else (TRUNCATED, False)),
        "a late IPv4 answer": (first, good, late_ipv4),
        "no IPv6 answer": (first, good, lambda name, kind, is_tcp: hook(name, kind, is_tcp) if kind == A else None),
        "a silent search domain": (f"{first}search dead.test\noptions ndots:5", good,
                                   lambda name, kind, is_tcp: None if name.endswith("dead.test") else hook(name, kind, is_tcp)),
        "a zone": ("nameserver fe80::53%names", "fe80::53%names", hook),
        "no server": ("", "127.0.0.1", hook),
        "a seventh domain": (f"{first}search a b c d e f g.test", good, knows("hook.example.g.test")),
    }
    failures = {}
    with Ring(1) as ring, own_resolv_conf(ring.path) as settings, receiver() as hooks:
        for command in ("link add names type veth peer name names-peer", "link set names up", "link set names-peer up",
                        "address add fe80::53/64 dev names nodad"):
            assert run("ip", *command.split()), command
        with name_server("127.0.90.56", lambda *_: None), name_server("127.0.90.57", knows("other.example")):
            for name, (text, address, policy) in setups.items():
                settings.write_text(text + "\n")
                with name_server(address, policy):
                    if (outcome := send_test(ring.members[0], hooks.url, "hook.example")).code != 0:
                        failures[name] = outcome.err
        run("ip", "link", "delete", "names")
        assert not failures and len(hooks.requests) == len(setups), failures
        settings.write_text(first)
        with name_server(good, hook):
            refused(send_test(ring.members[0], hooks.url, "nowhere.example"), "'nowhere.example'", f"/etc/hosts, {good})")


@test
def multicast_name() -> None:
    """NAME.local resolves by mDNS, also if the responder sets the flag that replaces cached records"""
    with Ring(1) as ring, own_resolv_conf(ring.path), receiver() as hooks, socket.socket(type=socket.SOCK_DGRAM) as responder:
        for command in ("link add local type veth peer name local-peer", "link set local up", "link set local-peer up",
                        "address add 10.90.0.1/24 dev local"):
            assert run("ip", *command.split()), command
        responder.bind(("", 5353))
        responder.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton("224.0.0.251") + socket.inet_aton("10.90.0.1"))

        def respond() -> None:
            question, asker = responder.recvfrom(512)
            answer = answer_to(question, knows("press-7.local"), False)
            responder.sendto(answer[:-12] + b"\x80" + answer[-11:], asker)

        threading.Thread(target=respond, daemon=True).start()
        outcome = send_test(ring.members[0], hooks.url, "press-7.local")
        run("ip", "link", "delete", "local")
        done(outcome)
