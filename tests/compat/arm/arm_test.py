"""The binaries for ARM on one core with 32 MiB: a driver's everyday work, data that moves between architectures, and the years at which 32 bits end.

qemu's user mode has neither io_uring nor the flags of preadv2, so all of this goes the ways that are there for old kernels.
"""

import calendar
import contextlib
import datetime
import os
import pathlib
import random
import signal
import ssl
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile  # noqa: E402
from cassandra.concurrent import execute_concurrent_with_args  # noqa: E402
from suite import BINARY, ROOT, Folder, done, free_port, ringlet, run_all, test  # noqa: E402

COMMANDS = {"amd64": [BINARY], "arm64": ["qemu-aarch64", "-cpu", "cortex-a53", ROOT / "build/aarch64/ringlet"],
            "armhf": ["qemu-arm", "-cpu", "cortex-a7", ROOT / "build/armhf/ringlet"]}
KEYSPACE = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
ROWS, VALUE_BYTES, DAY_S = 3000, 4000, 86400  # more than a memtable takes


@contextlib.contextmanager
def node(architecture, data, begins_at=None):
    """A driver's session over TLS, and the port of the console. It ends by kill -9. `begins_at`: what its clock says, in seconds since 1970."""
    port, http_port = free_port(), free_port()
    clock = ["faketime", "--exclude-monotonic", "-f", f"{begins_at - int(datetime.datetime.now().timestamp()):+d}s"] if begins_at else []
    command = ["taskset", "-c", max(os.sched_getaffinity(0)), *clock, *COMMANDS[architecture], "serve", "--data", data, "--memory", "32M",
               "--cql-port", port, "--http-port", http_port, *(["--clock-trusted"] if begins_at else [])]
    with subprocess.Popen([*map(str, command)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, start_new_session=True) as process:
        try:
            told = ""
            while " is ready: " not in told:
                line = process.stdout.readline()
                assert line, told
                told += line
            tls = ssl.create_default_context(cafile=str(data / "certs/ca.pem"))
            if begins_at:  # its certificate is for a time that this machine has not reached
                tls = ssl._create_unverified_context()
            with Cluster(["127.0.0.1"], port=port, ssl_context=tls, connect_timeout=60, control_connection_timeout=60,
                         execution_profiles={EXEC_PROFILE_DEFAULT: ExecutionProfile(request_timeout=60)}) as cluster:
                session = cluster.connect()
                session.use_client_timestamp = begins_at is None
                yield session, http_port
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def value_of(at):
    return random.Random(at).randbytes(VALUE_BYTES)


def works_and_travels(architecture, *others):
    """What the first has acknowledged before kill -9 is read by each of the others, and by itself."""
    with Folder() as data:
        with node(architecture, data) as (session, http_port):
            session.execute(KEYSPACE)
            session.execute("CREATE TABLE plant.readings (device int, at bigint, value blob, tags map<text, decimal>, PRIMARY KEY (device, at))")
            session.execute("CREATE TABLE plant.counts (name text PRIMARY KEY, count counter)")
            insert = session.prepare("INSERT INTO plant.readings (device, at, value) VALUES (?, ?, ?)")
            execute_concurrent_with_args(session, insert, [(at % 7, at << 33, value_of(at)) for at in range(ROWS)], concurrency=16)
            done(ringlet("compact", "plant", "--http-port", http_port))
            assert session.execute("UPDATE plant.readings SET tags = {'a': 1e40} WHERE device = 0 AND at = 0 IF EXISTS").was_applied
            session.execute("DELETE FROM plant.readings WHERE device = 1 AND at > 8589934592")
            session.execute("UPDATE plant.counts SET count = count + 5000000000 WHERE name = 'all'")
        kept = {at << 33: value_of(at) for at in range(ROWS) if at % 7 != 1 or at == 1}
        for reader in (*others, architecture):
            with node(reader, data) as (session, _):
                assert {row.at: row.value for row in session.execute("SELECT at, value FROM plant.readings")} == kept, reader
                assert session.execute("SELECT tags FROM plant.readings WHERE device = 0 AND at = 0").one().tags == {"a": 10 ** 40}
                assert session.execute("SELECT count FROM plant.counts").one().count == 5_000_000_000


@test
def arm64():
    """On 64-bit ARM a driver's writes outlive kill -9, and amd64 reads the directory"""
    works_and_travels("arm64", "amd64")


@test
def arm64_to_armhf():
    """32-bit ARM reads a directory of 64-bit ARM"""
    works_and_travels("arm64", "armhf")


@test
def armhf():
    """On 32-bit ARM a driver's writes outlive kill -9, and the other architectures read the directory"""
    works_and_travels("armhf", "arm64", "amd64")


def names_its_crash(architecture):
    with Folder() as data:
        command = [*COMMANDS[architecture], "serve", "--data", data, "--cql-port", free_port(), "--http-port", free_port()]
        with subprocess.Popen(["prlimit", "--core=0", *map(str, command)], stderr=subprocess.PIPE, text=True) as process:
            assert any(" is ready: " in line for line in process.stderr)
            done(ringlet("log", "--http-port", command[-1]))  # the node has now left stdio, which has no unwind tables on armhf
            process.send_signal(signal.SIGABRT)
            process.communicate(timeout=60)
        names = subprocess.check_output([ROOT / "toolchains/symbolize.sh", f"{COMMANDS[architecture][-1]}.symbols"],
                                        input=(data / "crash-report").read_text(), text=True)
        assert "ringlet::" in names, names


@test
def arm64_crash():
    """On 64-bit ARM a crash report names Ringlet's functions"""
    names_its_crash("arm64")


@test
def armhf_crash():
    """On 32-bit ARM a crash report names Ringlet's functions"""
    names_its_crash("armhf")


def outlives(end_s):
    with Folder() as data:
        with node("armhf", data, end_s - DAY_S) as (session, http_port):
            session.execute(KEYSPACE)
            session.execute("CREATE TABLE plant.notes (name text PRIMARY KEY, note text)")
            for name, days in (("short", 1.5), ("long", 10)):
                session.execute(f"INSERT INTO plant.notes (name, note) VALUES ('{name}', 'before') USING TTL {int(days * DAY_S)}")
            session.execute("INSERT INTO plant.notes (name, note) VALUES ('changed', 'before')")
            done(ringlet("flush", "--http-port", http_port))
            assert len(list(session.execute("SELECT name FROM plant.notes"))) == 3
        with node("armhf", data, end_s + DAY_S) as (session, http_port):
            session.execute("UPDATE plant.notes SET note = 'after' WHERE name = 'changed'")
            done(ringlet("flush", "--http-port", http_port))
            done(ringlet("compact", "plant", "--http-port", http_port))
            rows = {row.name: row for row in session.execute("SELECT name, note, ttl(note) AS left, writetime(note) AS at, toTimestamp(now()) AS now FROM plant.notes")}
            assert {name: row.note for name, row in rows.items()} == {"long": "before", "changed": "after"}, rows
            for seen, wanted in ((rows["long"].left, 8 * DAY_S), (rows["changed"].at // 10 ** 6, end_s + DAY_S),
                                 (calendar.timegm(rows["long"].now.timetuple()), end_s + DAY_S)):
                assert abs(seen - wanted) < 3600, rows
            year = str((datetime.datetime(1970, 1, 1) + datetime.timedelta(seconds=end_s)).year)
            assert done(ringlet("log", "--http-port", http_port)).out.splitlines()[-1].startswith(year)


@test
def year_2038():
    """On 32-bit ARM rows expire, later writes win and the time is told rightly across January 2038"""
    outlives(1 << 31)


@test
def year_2106():
    """On 32-bit ARM rows expire, later writes win and the time is told rightly across February 2106"""
    outlives(1 << 32)


if __name__ == "__main__":
    run_all()
