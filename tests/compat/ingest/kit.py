"""Nodes with an MQTT port, and the clients that the tests of this folder share."""

import base64
import contextlib
import http.client
import json
import socket
import struct
import subprocess
import threading
import time

import paho.mqtt.client as paho
from free_port import free_port
from peak_memory import budget_peak_kib
from suite import BINARY, Folder, done, ringlet

ADMIN = ("admin", "correct horse battery")
PATIENCE = 60
INFLUXDB = """
reporting-enabled = false
reporting-disabled = true
bind-address = "127.0.0.1:{rpc_port}"
[meta]
  dir = "{folder}/meta"
[data]
  dir = "{folder}/data"
  wal-dir = "{folder}/wal"
[monitor]
  store-enabled = false
[http]
  bind-address = "127.0.0.1:{port}"
  log-enabled = false
"""


def until(what, check, seconds=PATIENCE):
    end = time.monotonic() + seconds
    while not (result := check()):
        assert time.monotonic() < end, f"timed out: {what}"
        time.sleep(0.02)
    return result


def listens(port, host="127.0.0.1"):
    with contextlib.suppress(OSError), socket.create_connection((host, port), 1):
        return True
    return False


def basic(name, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()}


class Reply:
    def __init__(self, response):
        self.status, self.headers, self.text = response.status, response.headers, response.read().decode()

    def json(self):
        return json.loads(self.text)

    def has(self, status, *words):
        assert self.status == status and all(word in self.text for word in words), f"{self.status} {self.text[:600]}"
        return self


class Server:
    """`with Server() as node:`. With `passwords`, its own requests are those of the administrator."""

    def __init__(self, *flags, passwords=False, host="127.0.0.1", has_mqtt_flag=True):
        self.flags, self.passwords, self.host, self.scratch = list(flags), passwords, host, Folder()
        self.cql_port, self.http_port, self.mqtt_port = free_port(), free_port(), free_port()
        self.has_mqtt_flag = has_mqtt_flag

    def __enter__(self):
        self.folder = self.scratch.__enter__()
        self.ca, self.login = self.folder / "data/certs/ca.pem", []
        if self.passwords:
            secret = self.folder / "password"
            secret.write_text(ADMIN[1])
            secret.chmod(0o600)
            self.flags += ["--admin-password-file", secret]
            self.login = ["--user", ADMIN[0], "--password-file", secret]
        if "--peer-port" not in self.flags:
            self.flags += ["--peer-port", 0]
        return self.start()

    def __exit__(self, kind, *_):
        self.kill()
        if kind:
            print(f"--- the node's log:\n{self.log()[-1500:]}", flush=True)
        self.scratch.__exit__()

    def start(self):
        command = [BINARY, "serve", "--data", self.folder / "data", "--listen", self.host, "--cql-port", self.cql_port, "--http-port",
                   self.http_port, "--memory", "64M", "--telemetry", "off", *self.flags]
        if self.has_mqtt_flag:
            command += ["--mqtt-port", self.mqtt_port]
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen([*map(str, command)], stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        until("the node starts", lambda: self.process.poll() is not None or listens(self.cql_port, self.host))
        assert self.process.poll() is None, self.log()
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def log(self):
        return (self.folder / "log").read_text(errors="replace")

    def request(self, method, path, body=None, headers=None):
        if headers is None:
            headers = basic(*ADMIN) if self.passwords else {}
        with contextlib.closing(http.client.HTTPConnection(self.host, self.http_port, timeout=PATIENCE)) as connection:
            connection.request(method, path, body.encode() if isinstance(body, str) else body, headers)
            return Reply(connection.getresponse())

    def write(self, body, query="db=plant", headers=None):
        return self.request("POST", f"/write?{query}", body, headers)

    def rows(self, statement):
        """As dictionaries, with the values of SELECT JSON."""
        return done(ringlet("cql", self.host, self.cql_port, "--json", "-e", statement, *self.login)).rows()

    def values(self, statement):
        return [tuple(row.values()) for row in self.rows(statement)]

    def chart(self, table: str, column: str, **key: str) -> list[float]:
        """One series' average in each minute, oldest first, grouped as the console's charts do."""
        where = " AND ".join(f"{name} = '{value}'" for name, value in key.items())
        rows = self.values(f"SELECT floor(time, 1m), avg({column}) FROM {table} WHERE {where} GROUP BY {', '.join(key)}, floor(time, 1m)")
        return [average for _, average in sorted(rows)]

    def command(self, *words):
        return ringlet(*words, "--host", self.host, "--http-port", self.http_port, *self.login)

    def mqtt(self, *words):
        return json.loads(done(self.command("mqtt", *words, "--json")).out)

    def metric(self, name):
        lines = self.request("GET", "/metrics").text.splitlines()
        return next(float(line.rpartition(" ")[2]) for line in lines if line.startswith(name + " "))

    def peak_memory(self):
        return budget_peak_kib(self.process.pid) << 10


class Publisher:
    """A paho client. `connack` is the outcome of its login, and `reasons` has the code of each acknowledgement by message ID."""

    def __init__(self, node, version=paho.MQTTv311, login=None, tls=None, client_id="", is_bridge=False, **options):
        self.client = paho.Client(paho.CallbackAPIVersion.VERSION2, client_id, protocol=version, **options)
        self.connack, self.reasons, self.closed = None, {}, threading.Event()
        self.client.on_connect = lambda client, data, flags, reason, properties: setattr(self, "connack", reason)
        self.client.on_publish = lambda client, data, mid, reason, properties: self.reasons.__setitem__(mid, reason.value)
        self.client.on_disconnect = lambda *_: self.closed.set()
        self.client.reconnect_delay_set(0.05, 0.2)
        if is_bridge:
            self.client.enable_bridge_mode()
        if login:
            self.client.username_pw_set(*login)
        if tls:
            self.client.tls_set(*map(str, tls))
        self.client.connect(node.host, node.mqtt_port)

    def __enter__(self):
        self.client.loop_start()
        until("CONNACK arrives", lambda: self.connack is not None)
        return self

    def __exit__(self, *_):
        self.client.disconnect()
        self.client.loop_stop()

    def publish(self, topic, payload, qos=1, retain=False):
        """Returns the acknowledgement's reason code."""
        message = self.client.publish(topic, json.dumps(payload) if isinstance(payload, dict) else payload, qos, retain)
        message.wait_for_publish(PATIENCE)
        return self.reasons[message.mid]


def mqtt_string(text):
    return struct.pack(">H", len(text.encode())) + text.encode()


def mqtt_head(first, length):
    head = bytearray([first])
    while length >= 128:
        head.append(length & 127 | 128)
        length >>= 7
    return bytes([*head, length])


def mqtt_packet(first, body):
    return mqtt_head(first, len(body)) + body


def mqtt_publish(topic, payload, qos, number, is_repeated=False):
    return mqtt_packet(0x30 | qos << 1 | is_repeated << 3, mqtt_string(topic) + (struct.pack(">H", number) if qos else b"") + payload)


class RawClient(contextlib.AbstractContextManager):
    """MQTT 3.1.1 by hand, for what libraries do not send on request."""

    def __init__(self, node, client_id="raw", is_clean=True, keep_alive=0):
        self.socket = socket.create_connection((node.host, node.mqtt_port), PATIENCE)
        self.input = self.socket.makefile("rb")
        self.send(mqtt_packet(0x10, mqtt_string("MQTT") + struct.pack(">BBH", 4, is_clean << 1, keep_alive) + mqtt_string(client_id)))
        self.connack = self.receive()

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def receive(self):
        """One short packet; empty once the connection is closed."""
        with contextlib.suppress(ConnectionResetError):
            head = self.input.read(2)
            return head + self.input.read(head[1]) if head else b""
        return b""


@contextlib.contextmanager
def running(*command, log):
    with open(log, "ab") as output:
        process = subprocess.Popen([*map(str, command)], stdout=output, stderr=output, stdin=subprocess.DEVNULL)
    try:
        yield process
    except BaseException:
        print(f"--- {command[0]} logged:\n{log.read_text(errors='replace')[-1500:]}", flush=True)
        raise
    finally:
        process.kill()
        process.wait()


class Bridge:
    """A Mosquitto broker that forwards plant/# to a node. Publishers connect to it as they do to a node."""

    def __init__(self, node, protocol="mqttv311", marks_rounds=True):
        self.host, self.mqtt_port = "127.0.0.1", free_port()
        topics = "topic plant/# out 1\n"
        if marks_rounds:
            topics = f"notification_topic $SYS/ringlet/marked-rounds\ntopic $SYS/broker/version out 1\n{topics}topic $SYS/+/version out 2\n"
        settings = node.folder / f"mosquitto-{self.mqtt_port}.conf"
        settings.write_text(f"listener {self.mqtt_port} 127.0.0.1\nallow_anonymous true\nmax_queued_messages 1000000\n"
                            "queue_qos0_messages true\nmax_inflight_messages 0\n"
                            f"connection ringlet{self.mqtt_port}\naddress {node.host}:{node.mqtt_port}\n{topics}"
                            f"cleansession false\nrestart_timeout 1\nbridge_protocol_version {protocol}\n")
        self.process = running("mosquitto", "-c", settings, log=node.folder / "mosquitto.log")
        self.node = node

    def __enter__(self):
        self.process.__enter__()
        until("the bridge connects", lambda: listens(self.mqtt_port) and self.node.mqtt()["connections"] > 0)
        return self

    def __exit__(self, *error):
        return self.process.__exit__(*error)
