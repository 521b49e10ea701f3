"""Jaeger's storage for traces, from its Go module: its schema, its code for Cassandra, and its own suite for storages (jaeger/storage_test.go)."""

import re
import subprocess

from answers import Answers
from cassandra.cluster import Cluster
from program import CACHE, Program
from suite import HOST, PORT, test

SETTINGS = {"replication": "{'class': 'SimpleStrategy', 'replication_factor': '1'}", "trace_ttl": "172800", "dependencies_ttl": "0",
            "compaction_window_size": "96", "compaction_window_unit": "MINUTES"}
STALLED_SECONDS = 120


def make_schema(session, keyspace):
    """Jaeger's template, filled in as its script does it."""
    template = re.sub("--.*", "", (CACHE / "jaeger/schema.cql").read_text())
    filled = re.sub(r"\$\{(\w+)\}", lambda name: {**SETTINGS, "keyspace": keyspace}[name[1]], template)
    for statement in filter(str.strip, filled.split(";")):
        session.execute(statement)


def wait_while_it_gets_on(program, session):
    """The large trace is 50,000 writes, each of which waits for the one before and so for a sync: the disk says how long they take."""
    before = None
    while True:
        try:
            return program.process.wait(STALLED_SECONDS)
        except subprocess.TimeoutExpired:
            progress = program.output(), session.execute("SELECT count(*) FROM jaeger.traces", timeout=STALLED_SECONDS).one()
            assert progress != before, f"nothing has happened for {STALLED_SECONDS} s: {program.output()[-2000:]}"
            before = progress


@test
def jaeger():
    """Jaeger's own suite finds its traces, services, dependencies, archive and samplings again"""
    with Answers("Jaeger's suite for storages") as answers:
        with Cluster([HOST], port=int(PORT)) as cluster:
            session = cluster.connect()
            for keyspace in ("jaeger", "jaeger_archive"):
                make_schema(session, keyspace)
            with Program("jaeger", [CACHE / "jaeger/suite", "-test.v"]) as program:
                wait_while_it_gets_on(program, session)
        results = re.findall(r"^\s*--- (PASS|FAIL): (\S+)", program.output(), re.MULTILINE)
        answers.same("what failed", [name for result, name in results if result == "FAIL"], [], len(results))
        answers.same("the suite", program.process.returncode, 0)
