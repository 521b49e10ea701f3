"""What 100 alert rules over 10,000 series cost a node with --memory 64M: run.sh alert_cost [--seconds 60] [--tables 100].

Every series reports every ten seconds. The node is measured without rules and then with them, under that load and at rest.
With fewer tables than rules, the rules of a table select their series by a tag."""

import argparse
import http.client
import json
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "compat"))
from suite import Folder, Node

RULES, SERIES_OF_RULE, REPORT_SECONDS, EVALUATION_SECONDS = 100, 100, 10, 30


class Bench:
    def __init__(self, node: Any, tables: int) -> None:
        self.port, self.process, self.tables = node.http_port, Path(f"/proc/{node.process.pid}"), tables

    def call(self, path: str, body: str | None = None) -> bytes:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        connection.request("POST" if body else "GET", path, body)
        response = connection.getresponse()
        content = response.read()
        connection.close()
        assert response.status < 300, content
        return content

    def write(self, group: int, *times: float) -> float:
        body = "\n".join(f"t{group % self.tables},line=l{group},sensor=s{sensor} value={(sensor + at) % 50:.1f} {int(at * 1000)}"
                         for sensor in range(SERIES_OF_RULE) for at in times)
        began = time.monotonic()
        self.call("/write?db=plant&precision=ms", body)
        return time.monotonic() - began

    def add_rules(self) -> None:
        for group in range(RULES):
            kind = {"kind": "silent", "for_seconds": 3600} if group % 5 == 0 else {"kind": "above", "column": "value", "limit": 90}
            tags = {"line": f"l{group}"} if self.tables < RULES else {}
            self.call("/api/v1/alerts", json.dumps({"name": f"r{group}", "keyspace": "plant", "table": f"t{group % self.tables}", "tags": tags, **kind}))

    def figure(self, file: str, name: str) -> int:
        return int((self.process / file).read_text().split(f"\n{name}:")[1].split()[0])

    def cpu_seconds(self) -> float:
        return sum(int(task.read_text().split()[0]) for task in self.process.glob("task/*/schedstat")) / 1e9

    def measure(self, name: str, seconds: int, writes: bool) -> float:
        began, cpu, written, took = time.monotonic(), self.cpu_seconds(), self.figure("io", "write_bytes"), []
        for step in range(seconds * RULES // REPORT_SECONDS):
            if writes:
                took.append(1000 * self.write(step % RULES, time.time()))
            time.sleep(max(0, began + (step + 1) * REPORT_SECONDS / RULES - time.monotonic()))
        percent = 100 * (self.cpu_seconds() - cpu) / (time.monotonic() - began)
        took.sort()
        latency = f", write p50 {took[len(took) // 2]:.1f} ms, p99 {took[len(took) * 99 // 100]:.1f} ms, max {took[-1]:.1f} ms" if took else ""
        print(f"{name:22} {percent:5.2f} % of a core, {self.figure('io', 'write_bytes') - written:,} bytes written, "
              f"peak {self.figure('status', 'VmHWM') / 1024:.1f} MiB{latency}", flush=True)
        return percent


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="of each measurement; a multiple of 30")
    parser.add_argument("--tables", type=int, default=RULES)
    parser.add_argument("--rows", type=int, default=60, help="that each series has at the start")
    options = parser.parse_args()
    with Folder() as folder, Node(folder / "node", "--memory", "64M", "--shards", "1", "--telemetry", "off", "--peer-port", "0") as node:
        bench = Bench(node, options.tables)
        for group in range(RULES):
            bench.write(group, *(time.time() - REPORT_SECONDS * row for row in range(options.rows, 0, -1)))
        bench.call("/api/v1/flush", "{}")
        without = bench.measure("no rules, writing", options.seconds, True)
        bench.measure("no rules, at rest", options.seconds, False)
        bench.add_rules()
        bench.measure("first evaluation", EVALUATION_SECONDS, True)
        with_rules = bench.measure("100 rules, writing", options.seconds, True)
        bench.measure("100 rules, at rest", options.seconds, False)
        for rule in json.loads(bench.call("/api/v1/alerts"))["rules"]:
            assert (rule["series"], rule["firing"], rule["error"]) == (SERIES_OF_RULE, 0, ""), rule
            assert time.time() - rule["evaluated_ms"] / 1000 < 2 * EVALUATION_SECONDS, rule
        print(f"the rules take {with_rules - without:.2f} % of a core")


main()
