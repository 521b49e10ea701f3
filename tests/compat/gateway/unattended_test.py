"""A gateway under QEMU that nobody logs in to. Run it with `on_image.sh x86-64 unattended`."""

import http.server
import queue
import socket
import ssl
import subprocess
import threading

from answers import until
from machine import BOOT_AT, PASSWORD, WAIT_SECONDS, Gateway
from suite import done, free_port, ringlet, run_all, test

SETUP = """
[[keyspace]]
cql = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
[[table]]
cql = "CREATE TABLE plant.readings (room text, time timestamp, value double, PRIMARY KEY (room, time))"
[[mqtt_rule]]
filter = "plant/{room}"
keyspace = "plant"
table = "readings"
[[role]]
name = "sensors"
login = true
grants = ["MODIFY ON KEYSPACE plant"]
[[token]]
name = "freezer"
role = "sensors"
device = true
secret = { file = "freezer" }
[[alert_destination]]
name = "ops"
url = "http://HOST"
[[alert]]
name = "thawing"
kind = "above"
keyspace = "plant"
table = "readings"
column = "value"
limit = -15
every_seconds = 1
to = ["ops"]
"""
messages: queue.Queue[bytes] = queue.Queue()


class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        messages.put(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response_only(204)
        self.end_headers()


def publish(port: int, token: str, topic: str, payload: bytes) -> None:
    """One message of MQTT 3.1.1 at QoS 1, which the gateway acknowledges once it is stored."""
    def sized(text: str) -> bytes:
        return len(text).to_bytes(2, "big") + text.encode()

    connect = sized("MQTT") + b"\x04\xc2\0\0" + sized("freezer") * 2 + sized(token)
    with ssl._create_unverified_context().wrap_socket(socket.create_connection(("127.0.0.1", port), WAIT_SECONDS)) as link:
        for kind, body, response in [(0x10, connect, b"\x20\x02\0\0"), (0x32, sized(topic) + b"\0\x01" + payload, b"\x40\x02\0\x01")]:
            link.sendall(bytes([kind, len(body)]) + body)
            assert link.recv(4) == response


@test
def flashed_to_alert() -> None:
    """A flashed gateway stores a sensor's reading and sends an alert, from files that Notepad has saved on its boot partition"""
    token = done(ringlet("setup", "token")).out.strip()
    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as receiver:
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        setup = SETUP.replace("HOST", f"10.0.2.4:{receiver.server_port}").replace("\n", "\r\n").encode("utf-16")
        with Gateway({"admin-password.txt": PASSWORD, "ringlet.toml": "mqtt-port = 1883\r\n", "setup.toml.txt": setup}) as gateway:
            boot = ["-i", f"{gateway.card}@@{BOOT_AT}"]
            subprocess.run(["mmd", *boot, "::secrets"], check=True)
            (gateway.folder / "secrets").mkdir()
            gateway.put({"secrets/freezer.txt": token + "\r\n"})
            gateway.ring_port = receiver.server_port
            gateway.start().settle()
            port = free_port()
            gateway.monitor(f"hostfwd_add net tcp:127.0.0.1:{port}-:1883")
            publish(port, token, "plant/freezer", b"-3.25")
            message = messages.get(timeout=WAIT_SECONDS)
            assert b"thawing" in message and b"-3.25" in message, message
            gateway.cut_power()
            left = subprocess.run(["mdir", "-/", "-b", *boot], check=True, capture_output=True, text=True).stdout
            assert "freezer" not in left and "setup.toml" not in left and token not in gateway.told, left

            gateway.put({"setup.toml": "[[alert]]\nname = 7\n"})
            gateway.start().settle()
            assert "line 2" in gateway.boot_file("setup.toml.refused.txt")
            assert "-3.25" in str(gateway.ask("/api/v1/query", {"text": "SELECT value FROM plant.readings"}))
            until("the bad file is a finding", lambda: "setup.toml, line 2" in gateway.ringlet("status").out, WAIT_SECONDS)
        receiver.shutdown()


if __name__ == "__main__":
    run_all()
