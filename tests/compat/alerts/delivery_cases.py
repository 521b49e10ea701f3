"""Messages reach people by e-mail, chat services and Alertmanager. alerts_test.py runs these tests."""

import datetime
import email.utils
import json
import re
import socket
import time
from typing import Any

from answers import until
from chat_services import SERVICES, Chats
from mail_server import REPLY_TEXT, mail_server
from members import CAN_CUT, Ring, all_up, run
from receivers import active_sensors, alertmanager, http, receiver, self_signed, tinyproxy
from servers import web_server
from suite import Skip, done, refused, test

PASSWORD = "hush 4711/ü "
HOSTILE = '"},"x":"<!channel> @everyone <users/all> <at>a</at> [a](b) *_`| & {{key}} ü'
FROM_TO = "--mail-from box@example.com --mail-to ops@example.com"


def destination(node: Any, words: str) -> Any:
    return node.ask("alert", "destination", *words.split())


def readings(node: Any, value: int, **sensors_by_table: list[str]) -> None:
    lines = [f"{table},sensor=" + re.sub("([, =])", r"\\\1", sensor) + f" v={value}"
             for table, sensors in sensors_by_table.items() for sensor in sensors]
    status, text = http(f"http://{node.address}:8080/write?db=plant", "\n".join(lines))
    assert status == 204, text


def add_limit(node: Any, table: str, to: str) -> None:
    readings(node, 0, **{table: ["first"]})
    done(node.ask("alert", *f"add {table} --to {to} --table plant.{table} --column v --above 90 --every 1s".split()))


@test
def mail() -> None:
    """e-mail arrives by STARTTLS and TLS with a login that stays secret, past a rejected recipient and a rejected mail"""
    with Ring(1) as ring:
        node, (ca, own), login = ring.members[0], self_signed(ring.path / "now", 2020), ("box", PASSWORD)
        (ring.path / "password").write_text(PASSWORD + "\n")
        flags = f"{FROM_TO} --mail-user box --mail-password-file {ring.path}/password"
        with mail_server(own, login=login) as box, mail_server(own, False, login, without="PLAIN") as direct:
            for url, server in ((f"smtps://127.0.0.1:{direct.port}", direct), (f"smtp://127.0.0.1:{box.port}", box)):
                done(destination(node, f"add ops --replace --url {url} {flags}"))
                refused(destination(node, "test ops"), "--ca")
                done(destination(node, f"set ops --ca {ca} --mail-user other"))
                refused(destination(node, "test ops"), "login", "535")
                done(destination(node, "set ops --mail-user box"))
                assert "SMTP status 250" in done(destination(node, "test ops")).out
                assert "test message" in server.mails.get_nowait()[1]["Subject"] and server.mails.empty()
            refused(destination(node, f"set ops --url smtps://127.0.0.1:{direct.port}"), "another server")
            refused(node.ask("alert", "destination", "set", "ops", "--mail-to", "a@example.com>\r\nDATA"), "--mail-to")
            done(node.ask("alert", "destination", "set", "ops", "--mail-to", "gone@example.com, ops@example.com"))
            add_limit(node, "warm", "ops")
            readings(node, 99, warm=["poison"])
            until("the mail is rejected", lambda: "code 554" in destination(node, "attempts ops").out)
            readings(node, 99, warm=["Kühl\rBcc: x@example.com"])
            recipients, message = box.mails.get(timeout=120)
            assert recipients == ["ops@example.com"] and "Bcc" not in message and message["Date"].datetime
            assert message["Subject"].startswith(f"{socket.gethostname()}: [firing] warm sensor=Kühl"), message["Subject"]
            assert re.search(r"sensor=Kühl.* 99, above 90 \(\S+, 20[-0-9 :]+ UTC\)", message.get_content()), message.get_content()
            until("the recipient is reported", lambda: "rejected address 1" in destination(node, "attempts ops").out)
        listed = destination(node, "list --json").out
        shown = done(node.ask("log")).out + node.words() + done(node.ask("setup", "export")).out + node.ask("status").out
        assert "ops@example.com" in listed + shown and "hush" not in listed + shown and REPLY_TEXT in listed and REPLY_TEXT not in shown


@test
def mail_needs_tls() -> None:
    """without TLS, e-mail goes only to loopback, and never through a proxy"""
    if not CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    outward = "10.0.0.7"  # in the suite's own network
    assert run("ip", "address", "replace", f"{outward}/32", "dev", "lo")
    with Ring(1) as ring:
        node, (ca, own) = ring.members[0], self_signed(ring.path / "now", 2020)
        with mail_server() as near, mail_server(host=outward) as far, mail_server(own) as safe:
            for words in (f"near --url smtp://127.0.0.1:{near.port}", f"far --url smtp://{outward}:{far.port}",
                          f"safe --url smtp://127.0.0.1:{safe.port} --ca {ca}"):
                done(destination(node, f"add {words} {FROM_TO}"))
            done(destination(node, "test near"))
            refused(destination(node, "test far"), "does not offer STARTTLS")
            with tinyproxy(ring.path, "open", [near.port, safe.port]) as proxy:
                (ring.path / "node.toml").write_text(f'proxy = "plant:open@{proxy}"\n')
                node.kill()
                node.start("--config", ring.path / "node.toml")
                refused(destination(node, "test near"), "does not offer STARTTLS")
                done(destination(node, "test safe"))
            assert [server.mails.qsize() for server in (near, far, safe)] == [1, 0, 1]


@test
def chats() -> None:
    """each chat service accepts hostile names and a flood, and shows the alerts of the other rules"""
    services = Chats()
    with Ring(1, lambda _: ("--name", "north")) as ring, web_server(services) as url:
        node = ring.members[0]
        (ring.path / "body").write_text('{"token": "hush", "message": "{{text}}"}')
        more = {"telegram": "--chat-id -100123", "template": f"--template-file {ring.path}/body"}
        for name in SERVICES:
            done(destination(node, f"add {name} --url {url}/{name} --format {name} {more.get(name, '')}"))
            done(destination(node, f"test {name}"))
        for table in "amz":
            add_limit(node, table, ",".join(SERVICES))
        readings(node, 99, a=[HOSTILE], m=[f"{i}{HOSTILE}" for i in range(3000)], z=["freezer"])
        wanted = ("[firing] a sensor=" + HOSTILE.replace(",", r"\,"), "m: 3,000", "[firing] z sensor=freezer: v is 99, above 90 (north, 20")
        until("all have all", lambda: services.faults or all(part in text for part in wanted for text in services.texts.values()))
        assert not services.faults, services.faults[0]
        assert "hush" not in destination(node, "list --json").out + done(node.ask("log")).out + done(node.ask("setup", "export")).out


@test
def wrong_clocks() -> None:
    """Alertmanager notifies of a spike from each sender and ends it, also if their clocks are ten minutes wrong"""
    with Ring(1) as ring, receiver() as person, alertmanager(ring.path, person.url) as manager:
        def shift(request: Any) -> None:
            """Makes the node's clock appear ahead by the seconds in the path."""
            ahead = datetime.timedelta(seconds=int(request.path.split("/")[1]))
            alerts = json.loads(request.rfile.read(int(request.headers["Content-Length"])))
            for alert in alerts:
                for name in {"startsAt", "endsAt"} & set(alert):
                    alert[name] = (datetime.datetime.fromisoformat(alert[name]) + ahead).isoformat()
            request.date_time_string = lambda: email.utils.formatdate(time.time() - ahead.total_seconds(), usegmt=True)
            request.reply(http(f"{manager}/api/v2/alerts", json.dumps(alerts), content_type="application/json")[0])

        with web_server(shift) as url:
            node = ring.members[0]
            for name, ahead in (("ahead", 600), ("behind", -600), ("right", 0)):
                done(destination(node, f"add {name} --url {url}/{ahead} --format alertmanager --hold 4s"))
            add_limit(node, "warm", "ahead,behind,right")
            until("the rule runs", lambda: json.loads(node.ask("alert", "--json").out)["rules"][0]["series"])
            readings(node, 99, warm=["a"])
            readings(node, 1, warm=["a"])
            until("there are three notifications", lambda: len(person.requests) >= 3)
            labels = [json.loads(request.body)["commonLabels"] for request in person.requests]
            assert len({one["ringlet_id"] for one in labels}) == 3 and labels[0]["ringlet_sender"] == socket.gethostname(), labels
            until("all have ended", lambda: not active_sensors(manager))
            done(destination(node, "test ahead"))


@test
def kept_heartbeat() -> None:
    """a heartbeat keeps its connection, replaces one that was closed, and obeys Retry-After"""
    ports: list[int] = []

    def respond(request: Any) -> None:
        ports.append(request.client_address[1])
        request.reply(200 if len(ports) < 3 else 429, b"OK", Content_Length="2", Retry_After="900")
        request.close_connection |= len(ports) == 2

    with Ring(1) as ring:
        node, (ca, own) = ring.members[0], self_signed(ring.path / "now", 2020)
        with web_server(respond, own) as url:
            done(node.ask("alert", "heartbeat", "--url", url, "--ca", ca, "--every", "1s"))
            until("it waits", lambda: "asked to wait 900 s" in destination(node, "attempts heartbeat").out)
            assert len(ports) == 3 and ports[0] == ports[1] != ports[2], ports
            assert destination(node, "attempts heartbeat").out.count("failed") == 1


@test
def unconfirmed() -> None:
    """a web page or a refusal with the status 200 is no delivery, unless the owner accepts it"""
    def respond(request: Any) -> None:
        request.rfile.read(int(request.headers["Content-Length"]))
        request.reply(200, b"<html>Sign in</html>" if request.path == "/page" else b'{"ok":false,"error":"channel_not_found"}')

    with Ring(1) as ring, web_server(respond) as url:
        node = ring.members[0]
        for name, reason in (("page", "web page"), ("chat", "channel_not_found")):
            done(destination(node, f"add {name} --url {url}/{name} --format slack"))
            refused(destination(node, f"test {name}"), reason)
        done(destination(node, "set page --accept-any-2xx"))
        done(destination(node, "test page"))
        done(destination(node, "set page --no-accept-any-2xx"))
        refused(destination(node, "test page"), "web page")


@test
def joining_node() -> None:
    """a node that joins is never the finding "A node is down", which health rules would send"""
    with Ring(1) as ring:
        node = ring.members[0]

        def has_joined() -> bool:
            assert "nodes_silent" not in http(f"http://{node.address}:8080/api/v1/health")[1], len(ring.members)
            return bool(all_up(*ring.members))

        for _ in range(3):
            ring.member().launch("--join", node.address, "--token", done(node.ask("invite")).out.strip())
            until("it has joined", has_joined)
