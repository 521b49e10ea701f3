"""A node subscribes to Debian's Mosquitto."""

import contextlib
import json
import socket
import subprocess
import threading

from free_port import free_port
from kit import Publisher, Server, until
from mqtt_broker import Broker, findings, mosquitto_hash, source_of, subscribe, wait_for_rows
from suite import done, test


@test
def source_outages() -> None:
    """In both versions, a source gets what Mosquitto queued, skips a stored retained message, and is not blocked by bad messages"""
    for version in ("5", "3.1.1"):
        with Server(has_mqtt_flag=False) as node, (broker := Broker(node)).run():
            node.mqtt("add", "{sensor}/door", "--table", "plant.t")
            subscribe(node, broker.url, "--protocol", version)
            with Publisher(broker) as device:
                device.publish("plant/door", "1", retain=True)
                wait_for_rows(node, 1)
                node.process.terminate()
                assert node.process.wait() == 0
                for payload in ("warm", "9" * (17 << 20)):
                    device.publish("plant/kiln", payload)
                device.publish("other/topic", "1")
                device.publish("plant/late", "1", qos=0, retain=True)
            broker.publish(900)
            wait_for_rows(node.start(), 902)
            until("all are counted", lambda: [source_of(node)[key] for key in ("stored", "rejected", "repeats", "ignored")] == [901, 2, 1, 1])
            assert source_of(node)["protocol_in_use"] == version and "mqtt_session_lost" not in findings(node)
            assert "larger than" in done(node.command("mqtt", "rejected")).out


@test
def source_replays() -> None:
    """A retained message without a time is stored once, although other values have followed it or its reading was deleted"""
    for version, qos in (("5", 0), ("3.1.1", 1)):
        with Server(has_mqtt_flag=False) as node, (broker := Broker(node)).run(), Publisher(broker) as device:
            node.mqtt("add", "{sensor}/door", "--table", "plant.t")
            subscribe(node, broker.url, "--protocol", version)
            device.publish("false/door", "85", qos=qos, retain=True)
            for value in (1000, 1100, 1200, 1300):
                device.publish("meter/door", str(value), qos=qos, retain=value == 1000)
            until("all are stored", lambda: source_of(node)["stored"] == 5)
            node.rows("DELETE FROM plant.t WHERE sensor = 'false'")
            node.kill()
            node.start()
            until("both are replayed", lambda: source_of(node)["repeats"] == 2)
            assert {value for value, in node.values("SELECT value FROM plant.t")} == {1000, 1100, 1200, 1300}
            assert node.values("SELECT count(*) FROM plant.t WHERE value = 1000 ALLOW FILTERING") == [(1,)]


@test
def source_session() -> None:
    """A broker that restarts without its sessions is a finding, and only a take-over gives a restored source the old session"""
    with Server() as node, Server() as spare:
        broker, store = Broker(node), node.folder / "backups"
        with broker.run():
            subscribe(node, broker.url)
        with broker.run():
            until("the loss is reported", lambda: "mqtt_session_lost" in findings(node) and source_of(node)["state"] == "subscribed")
            store.mkdir()
            done(node.command("backup", "now", "--to", store, "--name", "b"))
            node.request("POST", "/api/v1/health/dismiss", '{"code": "mqtt_session_lost"}').has(200)
            assert "mqtt_session_lost" not in findings(node)
            done(spare.command("restore", "b", "--from", store))
            assert source_of(spare)["state"] == "paused" and not source_of(spare)["client_id_in_use"]
            node.kill()
            broker.publish(30)
            done(spare.command("restore", "b", "--from", store, "--take-over"))
            wait_for_rows(spare, 30)


@test
def source_without_session() -> None:
    """With --session optional, a broker that has forgotten the session is no finding"""
    with Server() as node:
        broker = Broker(node)
        with broker.run():
            subscribe(node, broker.url, "--session", "optional")
        until("the broker is gone", lambda: source_of(node)["state"] == "failing")
        with broker.run():
            until("the source is back", lambda: source_of(node)["state"] == "subscribed")
            broker.publish(1)
            wait_for_rows(node, 1)
            assert source_of(node)["session"] == "optional" and not json.loads(node.command("mqtt", "source", "list", "--json").out)["losses"]


@test
def source_reason() -> None:
    """A broker's reason code is explained, and its reason string is shown without the password"""
    words = b"over quota\x1b for sesame"
    reason = bytes([len(words) + 3, 0x1F, 0, len(words)]) + words
    accepts = threading.Event()
    with Server() as node, socket.create_server(("127.0.0.1", 0)) as broker:
        def refuse() -> None:
            with contextlib.suppress(OSError):
                while True:
                    with broker.accept()[0] as client:
                        client.recv(4096)
                        if not accepts.is_set():
                            client.sendall(bytes([0x20, len(reason) + 2, 0, 151]) + reason)
                            continue
                        client.sendall(bytes([0x20, 3, 0, 0, 0]))
                        while head := client.recv(2, socket.MSG_WAITALL):
                            body = client.recv(head[1], socket.MSG_WAITALL)
                            client.sendall(bytes([0x90, len(reason) + 3]) + body[:2] + reason + bytes([151]) if head[0] == 0x82 else b"\xd0\0")

        threading.Thread(target=refuse, daemon=True).start()
        node.mqtt("add", "plant/{sensor}", "--table", "plant.t")
        node.mqtt("source", "add", "plant", "--url", f"mqtt://ringlet:sesame@127.0.0.1:{broker.getsockname()[1]}")
        until("the reason is shown", lambda: "151 (quota exceeded). It said: over quota" in source_of(node)["error"])
        assert source_of(node)["error"].endswith(" for ***") and source_of(node)["error"].isprintable()
        accepts.set()
        until("a subscription's reason is shown", lambda: "151). It said: over quota" in source_of(node)["warning"])


@test
def source_logins() -> None:
    """A source verifies its broker and logs in with a password and a certificate, which no output shows and no other address gets"""
    with Server(passwords=True) as node, socket.socket() as closed:
        cert, key, password, logins, port = *(node.folder / name for name in ("cert", "key", "secret", "logins")), free_port()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=broker",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", cert], check=True, capture_output=True)
        logins.write_text(f"ringlet:{mosquitto_hash('sesame')}\n")
        password.touch(0o600)
        password.write_text("sesame\n")
        broker = Broker(node, f"password_file {logins}\nlistener {port} 127.0.0.1\ncafile {cert}\ncertfile {cert}\nkeyfile {key}\n"
                              "require_certificate true\n")
        with broker.run():
            node.mqtt("add", "plant/{sensor}", "--table", "plant.t")
            add = ("source", "add", "plant", "--url", f"mqtts://ringlet:sesame2@127.0.0.1:{port}", "--cert", cert, "--cert-key", key)
            for _ in range(2):
                node.mqtt(*add, "--ca", node.ca)
            assert "other settings" in node.command("mqtt", *add).err
            until("the CA is wrong", lambda: "--ca" in source_of(node)["error"])
            node.mqtt("source", "set", "plant", "--ca", cert)
            until("the password is wrong", lambda: "rejects the login" in source_of(node)["error"])
            node.mqtt("source", "set", "plant", "--broker-password-file", password)
            until("the source subscribes", lambda: source_of(node)["state"] == "subscribed")
            node.mqtt("source", "pause", "plant")
            broker.publish(3)
            closed.bind(("127.0.0.1", 0))
            assert "another address" in node.command("mqtt", "source", "set", "plant", "--url", f"mqtts://127.0.0.1:{closed.getsockname()[1]}").err
            node.mqtt("source", "resume", "plant")
            wait_for_rows(node, 3)
            shown = json.dumps(node.mqtt("source")) + node.log()
            assert "sesame" not in shown and key.read_text().splitlines()[1] not in shown
            assert node.mqtt("source", "remove", "plant")["sources"] == []
