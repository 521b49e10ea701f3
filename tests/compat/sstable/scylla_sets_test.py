"""Sstables that ScyllaDB wrote, which are not part of the repository because of their licence. Run by sstable_test.py.

RINGLET_SCYLLA_SSTABLES names a folder of sets; the default is shared/data/scylla-sstables beside the repository. A set is a folder with
its files, a schema.cql for the keyspace ks and perhaps expected.jsonl. That has one row a line, with the columns in the order of the
schema and each column outside the key followed by its write time.
"""

import json
import os
import pathlib
import re
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import HOST, PORT, ROOT, Skip, done, ringlet, test  # noqa: E402

SETS = pathlib.Path(os.environ.get("RINGLET_SCYLLA_SSTABLES", ROOT.parent / "shared/data/scylla-sstables"))


def cql(*arguments):
    return done(ringlet("cql", HOST, PORT, *arguments))


def selectors_of(create_table):
    columns, key = create_table.split("PRIMARY KEY")
    for name in re.findall(r'"[^"]+"', columns):
        yield name
        if name.strip('"') not in re.findall(r"\w+", key):
            yield f"writetime({name})"


@test
def files_that_scylla_wrote():
    """Each set of ScyllaDB's own files is imported and gives its expected rows with their write times."""
    if not SETS.exists() and "RINGLET_SCYLLA_SSTABLES" not in os.environ:
        raise Skip(f"the sstables written by ScyllaDB are missing ({SETS})")
    schemas = sorted(SETS.glob("*/schema.cql"))
    assert schemas, f"{SETS} has no sets"
    for schema in schemas:
        cql("-e", "DROP KEYSPACE IF EXISTS ks; CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
        cql("-f", schema)
        table, definition = re.search(r"CREATE TABLE (\S+) (.*)", schema.read_text()).groups()
        summary = json.loads(done(ringlet("sstable", "import", schema.parent, "--table", table, "--host", HOST, "--port", PORT, "--json")).out)
        assert summary["statements"] > 0, (schema, summary)
        expected = schema.with_name("expected.jsonl")
        if expected.exists():
            rows = cql("--json", "-e", f"SELECT {', '.join(selectors_of(definition))} FROM {table}").rows()
            assert [list(row.values()) for row in rows] == [json.loads(line) for line in expected.read_text().splitlines()], schema
