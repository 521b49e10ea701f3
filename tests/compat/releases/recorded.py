"""Fixtures, and the answers in them: how an answer is recorded, and how a later one is compared with it."""

import collections.abc
import datetime
import io
import json
import tarfile
import time

import xxhash
from answers import shown
from cassandra.util import SortedSet
from suite import ROOT

GOLDEN = ROOT / "tests/golden/releases"
ANSWERS = "answers.json"


def releases():
    lines = (ROOT / "tests/compat/releases/releases.txt").read_text().splitlines()
    return [line.split()[0] for line in lines if line and not line.startswith("#")]


def pack(archive, folder, names, answers):
    """Hard links stay hard links. Left out: owners, file times, the name of `folder`, and the reserve, which is 40 MB of zeros."""
    for log in folder.glob("*/system.log"):
        log.write_bytes(log.read_bytes().replace(bytes(folder), b"/srv/ringlet"))

    def anonymous(member):
        if member.name.endswith(("/reserve", "/reserve.last")):
            return None
        assert not member.isfile() or bytes(folder) not in (folder / member.name).read_bytes(), f"{member.name} names the temporary folder"
        member.uid, member.gid, member.uname, member.gname, member.mtime = 0, 0, "", "", 0
        return member

    archive.parent.mkdir(parents=True, exist_ok=True)
    with tarfile.open(archive, "w:xz") as tar:
        text = json.dumps(answers, indent=0, sort_keys=True).encode()
        member = tarfile.TarInfo(ANSWERS)
        member.size = len(text)
        tar.addfile(member, io.BytesIO(text))
        for name in names:
            tar.add(folder / name, name, filter=anonymous)


def unpack(release, scene, folder):
    """Returns the fixture's answers."""
    with tarfile.open(GOLDEN / release / f"{scene}.tar.xz") as tar:
        tar.extractall(folder)
    return json.loads((folder / ANSWERS).read_text())


def checksum(content, seed):
    """checksum32() of core/base/checksum.h, for tests that edit a fixture."""
    digest = xxhash.xxh3_64_intdigest(bytes(content), seed)
    return (digest ^ digest >> 32) & 0xFFFFFFFF


def plain(value):
    """A value of the driver as JSON, without loss."""
    if value is None or isinstance(value, (bool, int, str)):
        return value
    if isinstance(value, bytes):
        return "0x" + value.hex()
    if isinstance(value, datetime.datetime):
        return value.isoformat()
    if isinstance(value, collections.abc.Mapping):
        return [[plain(key), plain(item)] for key, item in value.items()]
    if isinstance(value, (list, tuple, SortedSet)):
        return [plain(item) for item in value]
    return repr(value) if isinstance(value, float) else str(value)


def ask(session, query):
    """The rows, and the seconds between which the node computed their TTLs."""
    before = int(time.time())
    result = session.execute(query)
    rows = [plain(row) for row in result]
    ttls = [at for at, name in enumerate(result.column_names) if name.startswith("ttl(")]
    return {"query": query, "rows": rows, "ttls": ttls, "between": [before, int(time.time())]}


def table_queries(session, keyspace):
    """For each table, a query for every column with its write time and TTL."""
    columns = collections.defaultdict(list)
    for table, name, kind, cql_type in session.execute(
            "SELECT table_name, column_name, kind, type FROM system_schema.columns WHERE keyspace_name = %s", [keyspace]):
        columns[table].append(f'"{name}"')
        if kind in ("regular", "static") and cql_type != "counter":
            columns[table] += [f'writetime("{name}")', f'ttl("{name}")']
    return [f'SELECT {", ".join(selectors)} FROM "{keyspace}"."{table}"' for table, selectors in sorted(columns.items())]


def same_expiry(ttl, between, recorded_ttl, recorded_between):
    """A TTL counts down, so the times of expiry are compared. A collection has one TTL for each element."""
    if isinstance(ttl, list) and isinstance(recorded_ttl, list):
        return len(ttl) == len(recorded_ttl) and all(same_expiry(a, between, b, recorded_between) for a, b in zip(ttl, recorded_ttl, strict=True))
    if not isinstance(ttl, int) or not isinstance(recorded_ttl, int):
        return ttl == recorded_ttl
    return ttl + between[0] <= recorded_ttl + recorded_between[1] and recorded_ttl + recorded_between[0] <= ttl + between[1]


def difference(session, recorded):
    """Asks the recorded query again. None if the answer is the same."""
    answer = ask(session, recorded["query"])
    for row, recorded_row in zip(answer["rows"], recorded["rows"], strict=False):
        for at in recorded["ttls"]:
            # For a user type, 49c4b78 left null fields out of the lists of write times and TTLs, where Cassandra has nulls.
            times, recorded_times = row[at - 1], recorded_row[at - 1]
            if isinstance(times, list) and None in times and None not in (recorded_times or []):
                row[at] = [ttl for ttl, written in zip(row[at], times, strict=True) if written is not None]
                row[at - 1] = [written for written in times if written is not None]
            if same_expiry(row[at], answer["between"], recorded_row[at], recorded["between"]):
                row[at] = recorded_row[at]
    if answer["rows"] == recorded["rows"]:
        return None
    return f"...{recorded['query'][-100:]}: {shown(answer['rows'], recorded['rows'])[:3000]}"


def compare(session, answers):
    assert any(recorded["rows"] for recorded in answers), "the fixture has no rows to compare"
    for recorded in answers:
        found = difference(session, recorded)
        assert not found, found
