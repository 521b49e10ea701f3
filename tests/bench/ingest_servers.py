"""The servers that ingest.py, dashboard.py and queries.py compare. A server may be several processes, whose figures are added up."""

import contextlib
import http.client
import json
import os
import pathlib
import socket
import subprocess
import sys
import time
from collections.abc import Callable

import rounds
from mqtt_publisher import publish

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/compat"))
from free_port import free_port  # noqa: E402

RINGLET = os.environ.get("RINGLET_BINARY", str(ROOT / "build/release/ringlet"))
WRITE = "/write?db=bench&precision=ms"


def until(what: str, holds: Callable[[], bool], pause: float = 0.05) -> None:
    deadline = time.monotonic() + 120
    while not holds():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting until {what}")
        time.sleep(pause)


class Server:
    name = ""
    host = "127.0.0.1"
    kept = "data"  # the folder of its data files

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.port, self.mqtt_port = folder, free_port(self.host), free_port(self.host)
        self.processes: list[subprocess.Popen[bytes]] = []
        self.process = self.start(self.command())

    def start(self, command: list[object]) -> subprocess.Popen[bytes]:
        with open(self.folder / "log", "ab") as log:
            self.processes.append(subprocess.Popen([str(word) for word in command], stdout=log, stderr=log))
        return self.processes[-1]

    def stop(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def command(self) -> list[object]:
        raise NotImplementedError

    def prepare(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench")

    def write(self, bodies: list[bytes]) -> None:
        for body in bodies:
            self.post(WRITE, body)

    def flush(self) -> None:
        raise NotImplementedError

    def compact(self) -> None:
        pass

    def count(self) -> int:
        """The stored values of the first field."""
        raise NotImplementedError

    def connect(self) -> None:
        for _ in range(600):
            with contextlib.suppress(OSError), socket.create_connection((self.host, self.port), 1):
                self.connection = http.client.HTTPConnection(self.host, self.port, timeout=300)
                return
            time.sleep(0.05)
        raise RuntimeError(f"{self.name} did not start: {self.log()[-500:]}")

    def post(self, path: str, body: bytes = b"", method: str = "POST") -> str:
        self.connection.request(method, path, body if method == "POST" else None)
        response = self.connection.getresponse()
        text = response.read().decode()
        if response.status >= 300:
            raise RuntimeError(f"{self.name}: {path}: {response.status} {text[:300]}")
        return text

    def proc(self, file: str, key: str) -> int:
        text = "".join(pathlib.Path(f"/proc/{process.pid}/{file}").read_text() for process in self.processes)
        return sum(int(line.split()[1]) for line in text.splitlines() if line.startswith(key))

    def cpu_seconds(self) -> float:
        return sum(rounds.cpu_seconds(process.pid) for process in self.processes)

    def wait_until_idle(self) -> None:
        before = -1.0
        while (now := self.cpu_seconds()) > before + 0.025 * len(self.processes):
            before = now
            time.sleep(1.5)  # the period over which the CPU time is sampled


class Ringlet(Server):
    name, kept, binary, memory = "Ringlet", "data/sstables", RINGLET, "64M"

    def command(self) -> list[object]:
        self.cql_port = free_port(self.host)
        return self.node("data", self.cql_port, self.port, 0)

    def node(self, folder: str, cql_port: int, http_port: int, peer_port: int) -> list[object]:
        return [self.binary, "serve", "--data", self.folder / folder, "--cql-port", cql_port, "--http-port", http_port, "--peer-port", peer_port,
                "--listen", self.host, "--memory", self.memory, "--shards", 1, "--telemetry", "off"]

    def run(self, *words: object) -> str:
        return subprocess.run([self.binary, *map(str, words)], capture_output=True, text=True, check=True).stdout

    def flush(self) -> None:
        self.run("flush", "--host", self.host, "--http-port", self.port)

    def compact(self) -> None:
        self.run("compact", "bench.readings", "--http-port", self.port)

    def count(self) -> int:
        return int(json.loads(self.run("cql", f"127.0.0.1:{self.cql_port}", "--json", "-e", "SELECT count(*) FROM bench.readings"))["count"])


class Baseline(Ringlet):
    name, binary = rounds.BASELINE, str(rounds.baseline())


class Replicas(Ringlet):
    """Three nodes that each store every reading. The first takes the requests, and only its data files are measured."""
    name = "three replicas"

    def command(self) -> list[object]:
        self.cql_port, self.peer_port, self.ports = free_port(), free_port(), [self.port]
        return self.node("data", self.cql_port, self.port, self.peer_port)

    def states(self) -> list[str]:
        return [node["state"] for node in json.loads(self.run("ring", "--json", "--http-port", self.port))["nodes"]]

    def prepare(self) -> None:
        for folder in ("second", "third"):
            token = self.run("invite", "--http-port", self.port).strip()
            self.ports.append(free_port())
            self.start([*self.node(folder, free_port(), self.ports[-1], free_port()), "--join", f"127.0.0.1:{self.peer_port}", "--token", token])
            until(f"the {folder} node has joined", lambda: self.states() == ["up"] * len(self.ports), 0.2)
        self.run("cql", f"127.0.0.1:{self.cql_port}", "-e",
                 "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}")
        self.connect()

    def write(self, bodies: list[bytes]) -> None:
        for body in bodies:
            self.post(WRITE + "&consistency=all", body)

    def flush(self) -> None:
        for port in self.ports:
            self.run("flush", "--http-port", port)


class MqttRinglet(Ringlet):
    def command(self) -> list[object]:
        return [*super().command(), "--mqtt-port", self.mqtt_port]

    def prepare(self) -> None:
        self.run("mqtt", "add", "plant/#", "--keyspace", "bench", "--http-port", self.port)

    def write(self, bodies: list[bytes]) -> None:
        publish(self.mqtt_port, bodies)


class MqttBaseline(MqttRinglet, Baseline):
    pass


class InfluxDb(Server):
    name = "InfluxDB"

    def command(self) -> list[object]:
        settings = self.folder / "influxdb.conf"
        settings.write_text(f"""
            reporting-enabled = false
            reporting-disabled = true
            bind-address = "{self.host}:{free_port(self.host)}"
            [meta]
            dir = "{self.folder}/meta"
            [data]
            dir = "{self.folder}/data"
            wal-dir = "{self.folder}/wal"
            cache-snapshot-write-cold-duration = "1s"
            max-values-per-tag = 0
            [monitor]
            store-enabled = false
            [http]
            bind-address = "{self.host}:{self.port}"
            log-enabled = false""")
        return ["influxd", "run", "-config", settings]

    def prepare(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench+WITH+SHARD+DURATION+1000w")

    def flush(self) -> None:
        time.sleep(2)  # InfluxDB has no flush request, and writes its cache once it is idle

    def count(self) -> int:
        return int(json.loads(self.post("/query?db=bench&q=SELECT+count(*)+FROM+readings"))["results"][0]["series"][0]["values"][0][1])


class MqttInfluxDb(InfluxDb):
    """Mosquitto acknowledges from memory. Its queue has no limit here, so that it drops nothing while Telegraf is behind."""
    name = "Mosquitto, Telegraf and InfluxDB"

    def prepare(self) -> None:
        super().prepare()
        (self.folder / "mosquitto.conf").write_text(
            f"listener {self.mqtt_port} 127.0.0.1\nallow_anonymous true\nset_tcp_nodelay true\nmax_queued_messages 0\n"
            "max_inflight_messages 10000\nlog_type error\nlog_type information\nlog_type subscribe\n")
        (self.folder / "telegraf.conf").write_text(f"""
            [agent]
            omit_hostname = true
            flush_interval = "1s"
            metric_buffer_limit = 20000
            [[inputs.mqtt_consumer]]
            servers = ["tcp://127.0.0.1:{self.mqtt_port}"]
            topics = ["plant/#"]
            topic_tag = ""
            qos = 1
            max_undelivered_messages = 10000
            data_format = "influx"
            influx_timestamp_precision = "1ms"
            [[outputs.influxdb]]
            urls = ["http://127.0.0.1:{self.port}"]
            database = "bench"
            content_encoding = "identity"
            skip_database_creation = true""")
        self.start(["mosquitto", "-c", self.folder / "mosquitto.conf"])
        until("Mosquitto runs", lambda: " running\n" in self.log())
        self.start(["telegraf", "--config", self.folder / "telegraf.conf"])
        until("Telegraf has subscribed", lambda: "1 plant/#" in self.log())

    def write(self, bodies: list[bytes]) -> None:
        publish(self.mqtt_port, bodies)
        self.wait_until_idle()


class VictoriaMetrics(Server):
    name = "VictoriaMetrics"

    def command(self) -> list[object]:
        return ["victoria-metrics", f"-storageDataPath={self.folder}/data", f"-httpListenAddr=127.0.0.1:{self.port}",
                "-retentionPeriod=100y", "-memory.allowedBytes=64MiB"]

    def flush(self) -> None:
        self.post("/internal/force_flush")
        time.sleep(2)  # nothing reports when the flushed parts have reached the disk

    def compact(self) -> None:
        self.post("/internal/force_merge")

    def count(self) -> int:
        return 0  # it keeps repeated points, so its count is not comparable
