"""Temporal's own tests of its Cassandra persistence, unchanged, from its Go module. Most of them use conditional batches."""

import re

from program import CACHE, Program
from suite import HOST, PORT, test


@test
def temporal() -> None:
    """Temporal's persistence tests pass for shards, workflows, histories, task queues and namespaces"""
    command = [CACHE / "temporal/suite", "-test.v", "-test.run=^TestCassandra", "-test.timeout=20m"]
    folder = (CACHE / "temporal/source/common/persistence/tests").resolve()  # they find the schema from there
    with Program("temporal", command, {"CASSANDRA_SEEDS": HOST, "CASSANDRA_PORT": PORT}, folder) as program:
        program.process.wait()
    results = re.findall(r"^\s*--- (PASS|FAIL): (\S+)", program.output(), re.MULTILINE)
    failed = [name for result, name in results if result == "FAIL"]
    print(f"Temporal's persistence tests: {len(results) - len(failed)} of {len(results)}")
    assert program.process.returncode == 0 and len(results) > 200, failed or program.output()[-2000:]
