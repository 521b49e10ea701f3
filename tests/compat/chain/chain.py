"""The servers around a node: Debian's Mosquitto, InfluxDB and VictoriaMetrics. `with InfluxDB(folder) as influx:` runs one."""

import contextlib
import http.client
import json
import pathlib
import subprocess
import urllib.parse
from typing import Any, Self

from free_port import free_port
from kit import INFLUXDB, Server, listens, until
from suite import done


def fetch(port: int, path: str, **parameters: str) -> str:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        connection.request("POST", f"{path}?{urllib.parse.urlencode(parameters)}")
        response = connection.getresponse()
        text = response.read().decode()
        assert response.status == 200, f"{response.status} {text}"
        return text


def influxql(port: int, query: str) -> list[dict[str, Any]]:
    """The series of one statement about the database plant, from InfluxDB or from a node."""
    result = json.loads(fetch(port, "/query", db="plant", epoch="ns", q=query))["results"][0]
    assert "error" not in result, result
    return list(result.get("series", []))


def add_uplink(node: Server, name: str, url: str, *flags: object, form: str = "line-protocol") -> str:
    return str(done(node.command("uplink", "add", name, "--to", url, "--format", form, "--table", "plant.*", *flags)).out)


def uplinks(node: Server) -> list[dict[str, Any]]:
    return list(node.request("GET", "/api/v1/uplinks").json()["uplinks"])


def drained(node: Server) -> list[dict[str, Any]]:
    try:
        until("the uplinks catch up", lambda: all(one["state"] == "up to date" for one in uplinks(node)), 180)
    except AssertionError as error:
        raise AssertionError(uplinks(node)) from error
    return uplinks(node)


class Program:
    def __init__(self, directory: pathlib.Path) -> None:
        self.folder, self.port = directory / type(self).__name__.lower(), free_port()
        self.folder.mkdir(parents=True, exist_ok=True)

    def command(self) -> list[str]:
        raise NotImplementedError

    def settings(self, text: str) -> str:
        (self.folder / "settings.conf").write_text(text)
        return str(self.folder / "settings.conf")

    def start(self) -> Self:
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        until(f"{self.folder.name} listens", lambda: self.process.poll() is not None or listens(self.port))
        assert self.process.poll() is None, (self.folder / "log").read_text()[-1500:]
        return self

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, kind: object, *_: object) -> None:
        self.stop()
        if kind:
            print(f"--- {self.folder.name} logged:\n{(self.folder / 'log').read_text()[-800:]}", flush=True)


class Mosquitto(Program):
    """It has the default settings, so it queues 1,000 messages for a client. A Publisher takes it for a node."""

    def command(self) -> list[str]:
        self.host, self.mqtt_port = "127.0.0.1", self.port
        return ["mosquitto", "-c", self.settings(f"listener {self.port} 127.0.0.1\nallow_anonymous true\n")]


class InfluxDB(Program):
    def command(self) -> list[str]:
        self.write_url = f"http://127.0.0.1:{self.port}/write?db=plant"
        text = INFLUXDB.format(folder=self.folder, port=self.port, rpc_port=free_port())
        return ["influxd", "run", "-config", self.settings(text)]

    def start(self) -> Self:
        super().start()
        self.query("CREATE DATABASE plant")
        return self

    def query(self, query: str) -> list[dict[str, Any]]:
        return influxql(self.port, query)


class VictoriaMetrics(Program):
    def command(self) -> list[str]:
        self.write_url = f"http://127.0.0.1:{self.port}/write?db=plant"
        return ["victoria-metrics", f"-storageDataPath={self.folder}/data", f"-httpListenAddr=127.0.0.1:{self.port}",
                "-retentionPeriod=100y", "-memory.allowedBytes=64MiB"]

    def samples(self, metric: str, label: str) -> set[tuple[str, int, float]]:
        """The distinct ones, each with the label's value and its milliseconds."""
        fetch(self.port, "/internal/force_flush")
        lines = fetch(self.port, "/api/v1/export", **{"match[]": metric}).splitlines()
        return {(one["metric"][label], time, value) for one in map(json.loads, lines)
                for time, value in zip(one["timestamps"], one["values"], strict=True)}
