"""The change feed goes through Telegraf, with the manual's configuration, to a real Kafka broker."""

import json
import pathlib
import subprocess
from typing import Any

from chain import Program, add_uplink, drained
from free_port import free_port
from kit import Server, until
from suite import ROOT, run_all, test

JAVA = ["java", "-Xmx384m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", "kafka/lib/*"]
BROKER = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
log.dirs={folder}/data
log.cleaner.dedupe.buffer.size=4000000
offsets.topic.replication.factor=1
"""


class Kafka(Program):
    def command(self) -> list[str]:
        settings = self.settings(BROKER.format(port=self.port, controller=free_port(), folder=self.folder))
        formatting = [*JAVA, "kafka.tools.StorageTool", "format", "-t", "cmluZ2xldC1mZWVkLXRlcw", "-c", settings]
        subprocess.run(formatting, check=True, capture_output=True)
        return [*JAVA, "kafka.Kafka", settings]

    def messages(self) -> list[dict[str, Any]]:
        reading = ["kcat", "-C", "-e", "-q", "-b", f"127.0.0.1:{self.port}", "-t", "ringlet", "-D", "\x1e"]
        text = subprocess.run(reading, check=False, capture_output=True, text=True, timeout=60).stdout
        return [json.loads(message) for message in text.split("\x1e")[:-1]]


class Telegraf(Program):
    def __init__(self, directory: pathlib.Path, kafka: Kafka) -> None:
        super().__init__(directory)
        self.kafka = kafka

    def command(self) -> list[str]:
        text = (ROOT / "web/docs/uplinks.md").read_text().split("```toml")[1].split("```")[0]
        text = text.replace(":8186", f":{self.port}").replace("kafka.example.com:9092", f"127.0.0.1:{self.kafka.port}")
        return ["telegraf", "--config", self.settings(text.replace("/var/lib/telegraf", str(self.folder)))]


def replayed(messages: list[dict[str, Any]]) -> dict[int, tuple[str, int]]:
    rows = {}
    for message in sorted(messages, key=lambda one: one["timestamp"]):
        if message["op"] == "insert":
            rows[message["key"]["id"]] = (message["values"]["note"], message["timestamp"])
        else:
            rows.pop(message["key"]["id"], None)
    return rows


@test
def kafka_has_the_table() -> None:
    """Kafka's messages give back the table, with its overwrites, deletions and write timestamps, through kills of the node."""
    with Server() as node, Kafka(node.folder) as kafka, Telegraf(node.folder, kafka) as telegraf:
        node.rows("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        node.rows("CREATE TABLE plant.orders (id int PRIMARY KEY, note text)")
        assert "accepts writes" in add_uplink(node, "kafka", f"http://127.0.0.1:{telegraf.port}/feed", form="json")
        for turn in range(5):
            ids = range(turn * 300, turn * 300 + 500)
            node.rows("".join(f"INSERT INTO plant.orders (id, note) VALUES ({n}, 'é \"{turn}\"\n');" for n in ids))
            node.rows("".join(f"DELETE FROM plant.orders WHERE id = {n};" for n in ids[::7]))
            node.kill()
            node.start()
        node.rows(f"INSERT INTO plant.orders (id, note) VALUES (-1, '{'x' * 100_000}')")
        drained(node)
        table = {key: (note, at) for key, note, at in node.values("SELECT id, note, writetime(note) FROM plant.orders")}
        until("Kafka has the table", lambda: replayed(kafka.messages()) == table)
        print(f"{len(table)} rows from {len(kafka.messages())} messages")


run_all()
