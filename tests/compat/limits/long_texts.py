"""Memory with long fields, tags and rows. Anonymous memory is what counts, because Linux can reclaim the program's code. Used by suite.py."""

import contextlib
import json
import os
import random
import subprocess
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from node import BINARY, Node

CODE_MIB = 8


def post(node: Any, path: str, body: str = "") -> bytes:
    for _ in range(100):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}{path}", body.encode(), 120) as response:
                return bytes(response.read())
        except urllib.error.HTTPError as error:
            if error.code != 503:
                raise
            time.sleep(0.1)
    raise AssertionError(f"{path} stayed overloaded")


def query(node: Any, text: str) -> bytes:
    return post(node, "/query?db=p&q=" + urllib.parse.quote(text))


def anonymous_mib(pid: int) -> float:
    with open(f"/proc/{pid}/status") as status:
        return sum(int(line.split()[1]) for line in status if line.startswith("RssAnon")) / 1024


@contextlib.contextmanager
def node_within(directory: str, memory_mib: int) -> Iterator[Any]:
    node: Any = Node(os.path.join(directory, "data"), memory=f"{memory_mib}M")
    node.start(1)
    has_ended = threading.Event()

    def watch() -> float:
        peak = 0.0
        while not has_ended.wait(0.005):
            peak = max(peak, anonymous_mib(node.process.pid))
        return peak

    with ThreadPoolExecutor(1) as pool:
        watching = pool.submit(watch)
        try:
            query(node, "CREATE DATABASE p")
            yield node
        finally:
            has_ended.set()
            peak_mib = watching.result()
            node.kill()
    assert 0 < peak_mib <= memory_mib - CODE_MIB, f"the node's anonymous memory peaked at {peak_mib:.1f} MiB"


def long_fields(directory: str, rng: random.Random) -> None:
    queries = ["SELECT count(t) FROM m", "SELECT last(t) FROM m GROUP BY s", "SELECT t FROM m GROUP BY s LIMIT 3"]
    with node_within(directory, 32) as node, ThreadPoolExecutor(20) as pool:
        def write_and_read(turn: int) -> None:
            lines = (f'm,s={s} t="{rng.randbytes(rng.randrange(30_000)).hex()}" {turn}' for s in range(20))
            post(node, "/write?db=p&precision=s", "\n".join(lines))
            query(node, queries[turn % len(queries)])

        list(pool.map(write_and_read, range(90)))
        assert json.loads(query(node, queries[0]))["results"][0]["series"][0]["values"][0][1] == 1800


def long_tags_with_alerts(directory: str, _rng: random.Random) -> None:
    with node_within(directory, 64) as node:
        def alert(words: str) -> Any:
            return json.loads(subprocess.check_output([BINARY, "alert", *words.split(), "--json", "--http-port", str(node.http_port)]))

        def evaluate(table: str) -> Any:
            alert(f"add {table} --to nobody --table p.{table} --column v --above 1")
            for _ in range(600):
                rule = next(rule for rule in alert("list")["rules"] if rule["name"] == table)
                if rule["series"]:
                    return rule
                time.sleep(0.5)
            raise AssertionError(f"the rule {table} was not evaluated")

        alert(f"destination add nobody --url http://127.0.0.1:{node.http_port}/ping")
        alert("pause nobody")
        for series in range(300):
            post(node, "/write?db=p", f"long,s={'x' * 60_000}{series} v={series % 3}")
        assert evaluate("long")["firing"] == 100
        for part in range(40):
            post(node, "/write?db=p", "\n".join(f"many,s={part}-{series}{'y' * 200} v=2" for series in range(1000)))
        many = evaluate("many")
        assert many["firing"] > 10_000 and "covers only" in many["error"], many


def long_rows_in_commands(directory: str, _rng: random.Random) -> None:
    source, copy = os.path.join(directory, "in.csv"), os.path.join(directory, "out.csv")
    with open(source, "w") as file:
        file.write("id,t\n")
        file.writelines(f"{row},{'x' * (1 << 20)}\n" for row in range(100))
    with node_within(directory, 64) as node:
        for words in (["import", "p.t", source, "--create"], ["export", "p.t", copy], ["compare", "p.t", "--with", f"127.0.0.1:{node.port}"]):
            peak_mib = 0.0
            with subprocess.Popen([BINARY, *words, "--port", str(node.port)], stdout=subprocess.DEVNULL) as command:
                while command.poll() is None:
                    peak_mib = max(peak_mib, anonymous_mib(command.pid))
                    time.sleep(0.005)
            assert command.returncode == 0 and peak_mib < 32, f"{words[0]} ended with {command.returncode} and took {peak_mib:.1f} MiB"
    assert os.path.getsize(copy) >= os.path.getsize(source)


TESTS = (("text fields of up to 60 kB are written and queried by many at once within 32M", long_fields),
         ("alerts on tags of 60 kB and on 40,000 series stay within 64M", long_tags_with_alerts),
         ("import, export and compare hold only a few rows of 1 MiB at a time", long_rows_in_commands))
