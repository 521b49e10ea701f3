"""Mail servers and chat services as people have them: slow, without TLS, with their own certificate, or refusing. alerts_test.py runs these tests."""

import contextlib
import json
import os
import socket
import subprocess
import threading
from pathlib import Path
from typing import Any

from answers import until
from delivery_cases import FROM_TO, add_limit, destination, readings
from mail_server import mail_server
from members import CAN_CUT, Ring, run
from receivers import http, receiver, self_signed
from servers import web_server
from suite import Skip, done, refused, test

OUTWARD = "10.0.0.7"  # in the suite's own network


def add_outward_address() -> None:
    if not CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    assert run("ip", "address", "replace", f"{OUTWARD}/32", "dev", "lo")


def status_of(node: Any, name: str) -> Any:
    return next(one for one in json.loads(done(destination(node, "list --json")).out)["destinations"] if one["name"] == name)


def thread_names(node: Any) -> list[str]:
    return [path.read_text().strip() for path in Path(f"/proc/{node.process.pid}/task").glob("*/comm")]


def check_slow_mail(seconds: int) -> None:
    with Ring(1) as ring, mail_server() as box, receiver() as hook:
        node, slow = ring.members[0], [f"slow{i}" for i in range(4)]
        box.may_answer.clear()
        for name in slow:
            done(destination(node, f"add {name} --url smtp://127.0.0.1:{box.port} {FROM_TO}"))
        done(destination(node, f"add quick --url {hook.url}"))
        add_limit(node, "warm", ",".join([*slow, "quick"]))
        assert "outgoing" not in thread_names(node)
        for count, sensor in enumerate("ab", 1):
            readings(node, 99, warm=[sensor])
            until("only the receiver has answered", lambda count=count: len(hook.requests) == count and box.mails.qsize() == len(slow))
        assert thread_names(node).count("outgoing") == 1
        threading.Event().wait(seconds)
        box.may_answer.set()
        until("all have both", lambda: all(status_of(node, name)["delivered"] == 2 for name in slow))
        assert box.mails.qsize() == 2 * len(slow) and all(attempt["delivered"] for attempt in status_of(node, slow[0])["attempts"])


@test
def slow_mail() -> None:
    """mail servers that have not answered yet share one thread, and delay no other destination"""
    check_slow_mail(0)


@test
def corrected_mail_server() -> None:
    """a new URL ends the wait for a server that never greets"""
    with Ring(1) as ring, mail_server() as box, socket.create_server(("127.0.0.1", 0)) as silent:
        node = ring.members[0]
        done(destination(node, f"add ops --url smtp://127.0.0.1:{silent.getsockname()[1]} {FROM_TO}"))
        add_limit(node, "warm", "ops")
        readings(node, 99, warm=["a"])
        silent.settimeout(120)
        with silent.accept()[0]:
            done(destination(node, f"set ops --url smtp://127.0.0.1:{box.port}"))
            assert "sensor=a" in box.mails.get(timeout=120)[1]["Subject"]


@test
def refused_login() -> None:
    """Microsoft's refusal of passwords is explained, is a finding at once, and is not repeated by a peer"""
    with Ring(2) as ring, mail_server(self_signed(ring.path / "now", 2020)[1], login=("box", "hush")) as box:
        node, box.login_refusal = ring.members[0], "535 5.7.139 SmtpClientAuthentication is disabled for the Tenant, hush"
        (ring.path / "password").write_text("hush")
        done(destination(node, f"add ops --url smtp://127.0.0.1:{box.port} {FROM_TO} --ca {ring.path}/now/ca --mail-user box "
                               f"--mail-password-file {ring.path}/password"))
        add_limit(node, "warm", "ops")
        readings(node, 99, warm=["a"])
        until("health reports it", lambda: any("535 5.7.139" in http(f"http://{each.address}:8080/api/v1/health")[1] for each in ring.members))
        assert box.logins == 1
        refused(destination(node, "test ops"), "535 5.7.139", "MX host", "disabled for the Tenant, ***")
        box.login_refusal = None
        done(destination(node, "set ops --mail-to other@example.com"))
        assert box.mails.get(timeout=120)[0] == ["other@example.com"]


@test
def plant_relays() -> None:
    """an owner can consent to one relay without TLS, which gets no password, or pin a certificate that has another name"""
    add_outward_address()
    with Ring(1) as ring:
        node, (ca, own), (other, _) = ring.members[0], self_signed(ring.path / "now", 2020), self_signed(ring.path / "other", 2020)
        with mail_server(host=OUTWARD) as plain, mail_server(host=OUTWARD) as second, mail_server(own, host=OUTWARD) as safe:
            done(destination(node, f"add ops --url smtp://{OUTWARD}:{plain.port} {FROM_TO}"))
            refused(destination(node, "test ops"), "--mail-tls off")
            done(destination(node, "set ops --mail-tls off"))
            done(destination(node, "test ops"))
            assert status_of(node, "ops")["mail_tls"] == "off" and "mail_tls" in done(node.ask("setup", "export")).out
            refused(destination(node, f"set ops --mail-user box --mail-password-file {ring.path}/now/config"), "neither a login")
            done(destination(node, f"set ops --url smtp://{OUTWARD}:{second.port}"))
            refused(destination(node, "test ops"), "does not offer STARTTLS")
            done(destination(node, f"set ops --url smtp://{OUTWARD}:{safe.port} --ca {other}"))
            refused(destination(node, "test ops"), "certificate was rejected")
            done(destination(node, f"set ops --ca {ca}"))
            done(destination(node, "test ops"))
            assert [server.mails.qsize() for server in (plain, second, safe)] == [1, 0, 1]


@test
def reasons() -> None:
    """an administrator sees why a chat service or an uplink's target refuses, without the token that it repeats"""
    def respond(request: Any) -> None:
        is_probe = int(request.headers["Content-Length"]) < 24
        request.rfile.read(int(request.headers["Content-Length"]))
        body = json.dumps({"description": f"upgraded to a supergroup: {request.path}", "migrate_to_chat_id": -100777}).encode() + b"\x1b[2J"
        request.reply(204, Content_Length="0") if is_probe else request.reply(400, body, Content_Length=str(len(body)))

    with Ring(1) as ring, web_server(respond) as url:
        node = ring.members[0]
        done(destination(node, f"add chat --url {url}/bot7:hush4711/sendMessage --format telegram --chat-id -5"))
        refused(outcome := destination(node, "test chat"), "status 400", "supergroup", "-100777")
        readings(node, 0, warm=["a"])
        done(node.ask("uplink", "add", "up", "--to", f"{url}/write?db=hush4711", "--format", "line-protocol", "--table", "plant.warm"))
        readings(node, 1, warm=["a"])
        until("the uplink has a reason", lambda: "HTTP 400: {" in node.ask("uplink", "refused", "up").out)
        shown = outcome.err + done(node.ask("uplink", "refused", "up")).out
        assert shown.count("supergroup") == 2 and "hush" not in shown and "\x1b" not in shown, shown
        assert "supergroup" not in done(node.ask("uplink", "list", "--json")).out + node.ask("status").out + node.words()


def very_slow_mail() -> None:
    """a mail server that takes 90 seconds gets one copy"""
    check_slow_mail(90)


def postfix() -> None:
    """Debian's Postfix takes an alert by STARTTLS with a pinned certificate, and names why it rejects a recipient"""
    add_outward_address()
    programs = Path(os.environ["RINGLET_CACHE"]) / "postfix"
    with Ring(1) as ring, contextlib.ExitStack() as stack:
        node, (ca, own), home = ring.members[0], self_signed(ring.path / "now", 2020), ring.path / "postfix"
        ring.path.chmod(0o755)
        for name in ("data", *(f"queue/{part}" for part in ("pid", "public", "private", "incoming", "hold", "active", "deferred"))):
            (home / name).mkdir(parents=True)
        assert run("chown", "-R", "mail", home / "data", *(home / "queue").iterdir())
        (home / "main.cf").write_text(
            f"compatibility_level = 3.6\nqueue_directory = {home}/queue\ndata_directory = {home}/data\nmail_owner = mail\nsetgid_group = news\n"
            f"daemon_directory = {programs}/usr/lib/postfix/sbin\nmeta_directory = {home}\nshlib_directory = {programs}/usr/lib/postfix\n"
            "import_environment = MAIL_CONFIG LD_LIBRARY_PATH\nmyhostname = relay.example.com\nmydestination = example.com\nmynetworks =\n"
            "inet_protocols = ipv4\nalias_maps =\nlocal_recipient_maps =\nsmtpd_peername_lookup = no\nsmtpd_data_restrictions = check_client_access static:HOLD\n"
            f"smtpd_tls_security_level = encrypt\nsmtpd_tls_cert_file = {own}\nsmtpd_client_event_limit_exceptions = static:all\nmaillog_file = /dev/stdout\n")
        (home / "master.cf").write_text(
            f"{OUTWARD}:25 inet n - n - - smtpd\ncleanup unix n - n - 0 cleanup\nrewrite unix - - n - - trivial-rewrite\n"
            "tlsmgr unix - - n 1000? 1 tlsmgr\nproxymap unix - - n - - proxymap\npostlog unix-dgram n - n - 1 postlogd\n")
        settings = {"MAIL_CONFIG": str(home), "LD_LIBRARY_PATH": f"{programs}/usr/lib/postfix"}
        with (home / "log").open("a") as log:
            master = stack.enter_context(subprocess.Popen([programs / "usr/lib/postfix/sbin/master", "-d", "-s"], env=settings, stdout=log, stderr=log,
                                                          start_new_session=True))
        stack.callback(os.killpg, master.pid, 9)
        until("Postfix listens", lambda: master.poll() is not None or "daemon started" in (home / "log").read_text())
        assert master.poll() is None, (home / "log").read_text()
        done(destination(node, f"add ops --url smtp://{OUTWARD}:25 --ca {ca} --mail-from box@example.com --mail-to ops@example.org"))
        refused(destination(node, "test ops"), "every recipient", "Relay access denied")
        done(destination(node, "set ops --mail-to ops@example.com"))
        add_limit(node, "warm", "ops")
        readings(node, 99, warm=["a"])
        until("Postfix has the alert", lambda: status_of(node, "ops")["delivered"] == 1)
        (queued,) = (path for path in (home / "queue/hold").rglob("*") if path.is_file())
        assert b"[firing] warm sensor=a" in queued.read_bytes()


if os.environ.get("RINGLET_ALERT_CYCLES"):
    test(very_slow_mail)
    test(postfix)
