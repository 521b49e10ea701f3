"""The databases that queries.py compares, behind one interface. Servers listen on RINGLET_HOST, and send no telemetry.

A store starts empty, takes one load, and answers queries. `finish` ends its use.
"""

import abc
import contextlib
import csv
import dataclasses
import datetime
import itertools
import json
import os
import pathlib
import sqlite3
import subprocess
import time
from collections.abc import Iterable, Iterator
from typing import Any
from urllib.parse import urlencode

import duckdb
import ingest_servers as servers
from query_loads import Table
from query_scenarios import Answer, Query

HOST = os.environ.get("RINGLET_HOST", "127.0.0.1")
REQUEST_LINES, REQUEST_BYTES = 5000, 2_000_000
SQL_TYPES = {int: "BIGINT", float: "DOUBLE", str: "TEXT"}


class Failure(Exception):
    """A store refused a query, or its answer is malformed."""


@dataclasses.dataclass(frozen=True)
class Load:
    """A table's rows in files, so that no store's figures include making them."""
    table: Table
    lines: pathlib.Path  # line protocol, with an empty line after each request
    points: pathlib.Path  # CSV of the number of the series, the time and the fields
    series: pathlib.Path  # CSV of the number of the series and the tags
    rows: int

    def requests(self) -> Iterator[bytes]:
        with open(self.lines, "rb") as file:
            while body := b"".join(iter(lambda: file.readline() or b"\n", b"\n")):
                yield body


def write_load(table: Table, folder: pathlib.Path, with_csv: bool) -> Load:
    lines, points, series = (folder / f"{table.name}.{suffix}" for suffix in ("lines", "points", "series"))
    keys = [",".join([table.name, *map("=".join, sorted(zip(table.tags, values, strict=True)))]) for values in table.series]
    forms = {int: "%di", float: "%r", str: '"%s"'}
    as_line = "%s " + ",".join(f"{name}={forms[kind]}" for name, kind in table.fields.items()) + " %d\n"
    as_csv = "%d,%d" + ",%s" * len(table.fields) + "\n"
    number, second, values = next(table.rows())
    size = min(REQUEST_LINES, REQUEST_BYTES // len(as_line % (keys[number], *values, second)))
    rows, count = table.rows(), 0
    with open(lines, "w") as line_file, open(points, "w") as csv_file:
        while batch := list(itertools.islice(rows, size)):
            count += len(batch)
            line_file.write("".join([as_line % (keys[number], *values, second) for number, second, values in batch]) + "\n")
            if with_csv:
                csv_file.write("".join([as_csv % (number, second, *values) for number, second, values in batch]))
    series.write_text("".join(f"{number},{','.join(values)}\n" for number, values in enumerate(table.series)))
    return Load(table, lines, points, series, count)


def bytes_of(paths: Iterable[pathlib.Path]) -> int:
    return sum(path.stat().st_size for path in paths if path.is_file())


def seconds_of(text: str) -> int:
    return int(datetime.datetime.fromisoformat(text).replace(tzinfo=datetime.UTC).timestamp())


class Store(abc.ABC):
    warm_seconds = 0.03  # the CPU time for which a query runs before it is measured

    @abc.abstractmethod
    def load(self, load: Load) -> None:
        """Returns once queries see all rows."""

    def settle(self) -> None:  # noqa: B027
        """Waits for the background work that the load has caused."""

    @abc.abstractmethod
    def ask(self, query: Query) -> Any:
        """The whole answer, in the form in which it arrives."""

    @abc.abstractmethod
    def parse(self, query: Query, raw: Any) -> Answer: ...

    @abc.abstractmethod
    def cpu_seconds(self) -> float: ...

    @abc.abstractmethod
    def written(self) -> int:
        """The bytes that its process has written to disk."""

    def flush(self) -> None:  # noqa: B027
        """Writes what is still in memory to data files."""

    @abc.abstractmethod
    def finish(self) -> int:
        """Compacts if it can, and returns the bytes of the data files, without logs."""

    @abc.abstractmethod
    def close(self) -> None: ...


class ServerStore(Store):
    def __init__(self, server: servers.Server) -> None:
        self.server, self.last_used = server, 0.0

    def post(self, path: str, body: bytes = b"", method: str = "POST") -> str:
        if time.monotonic() > self.last_used + 5:  # the server may have closed an idle connection
            self.server.connect()
        try:
            return self.server.post(path, body, method)
        except RuntimeError as error:
            raise Failure(str(error)) from error
        finally:
            self.last_used = time.monotonic()

    def start(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench+WITH+SHARD+DURATION+1000w")

    def load(self, load: Load) -> None:
        for body in load.requests():
            self.write(body)

    def write(self, body: bytes) -> None:
        """On a busy host, compaction can fall behind. The server then asks for the request again later, as clients do."""
        deadline = time.monotonic() + 300
        while True:
            try:
                self.post("/write?db=bench&precision=s", body)
                return
            except Failure as failure:
                if ": 503 " not in str(failure) or time.monotonic() > deadline:
                    raise
            time.sleep(1)

    def settle(self) -> None:
        self.server.wait_until_idle()

    def ask(self, query: Query) -> str:
        return self.post("/query?" + urlencode({"db": "bench", "epoch": "s", "q": query.influxql}))

    def parse(self, query: Query, raw: str) -> Answer:
        result = json.loads(raw)["results"][0]
        if "error" in result:
            raise Failure(result["error"])
        answer: Answer = []
        for series in result.get("series", []):
            columns, values = series["columns"], series["values"]
            if columns[0] == "time" and (times := [row[0] for row in values]) != sorted(times, reverse="time DESC" in query.influxql):
                raise Failure("the rows are not in the order of their times")
            first = 0 if query.has_time else 1
            answer += [dict(zip(columns[first:], row[first:], strict=True), **series.get("tags", {})) for row in values]
        return answer

    def cpu_seconds(self) -> float:
        time.sleep(0.002)  # Linux adds a running thread's time only at the next tick, or when it goes to sleep
        return self.server.cpu_seconds()

    def written(self) -> int:
        return self.server.proc("io", "write_bytes")

    def flush(self) -> None:
        self.server.flush()

    def close(self) -> None:
        self.server.stop()


class RingletServer(servers.Ringlet):
    host = HOST

    def __init__(self, folder: pathlib.Path, binary: str, memory: str) -> None:
        self.binary, self.memory = binary, memory
        super().__init__(folder)


class Ringlet(ServerStore):
    server: RingletServer

    def __init__(self, folder: pathlib.Path, binary: str, memory: str) -> None:
        super().__init__(RingletServer(folder, binary, memory))

    def start(self) -> None:
        self.post("/query?q=CREATE+DATABASE+bench")

    def run(self, *words: str) -> str:
        try:
            return self.server.run(*words, "--host", HOST, "--http-port", self.server.port)
        except subprocess.CalledProcessError as error:
            raise Failure(f"ringlet {words[0]}: {error.stderr.strip()}") from error

    def hold_files(self, table: Table) -> None:
        """Repeated reads would make the node merge the files that the load left, whereas a table that is being written always has such files."""
        statement = f"ALTER TABLE bench.{table.name} WITH compaction = {{'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}}"
        self.server.run("cql", f"{HOST}:{self.server.cql_port}", "-e", statement)

    def sstables(self) -> int:
        """Those of an index are in a folder whose ID has another variant than a table's."""
        return len(list(self.server.folder.glob("data/sstables/*-*-*-[89ab]*-*/*.sst")))

    def ask(self, query: Query) -> str:
        return self.run("report", *query.report) if query.report else super().ask(query)

    def parse(self, query: Query, raw: str) -> Answer:
        if not query.report:
            return super().parse(query, raw)
        lines = (line.split(",") for line in raw.splitlines())
        if (names := next(lines)[1:]) != sorted(set(names)):
            raise Failure("the columns are not in the order of their names")
        try:
            return [{"time": seconds_of(cells[0]), "values": hash(tuple(map(float, cells[1:])))} for cells in lines]
        except ValueError as error:
            raise Failure(f"a line of the report is malformed: {error}") from error

    def finish(self) -> int:
        self.run("compact", "bench")
        self.settle()
        return bytes_of(self.server.folder.glob("data/sstables/**/*")) - self.index_bytes()

    def index_bytes(self) -> int:
        lines = self.post("/metrics", method="GET").splitlines()
        return sum(int(line.rpartition(" ")[2]) for line in lines if line.startswith("ringlet_table_index_bytes{"))


class InfluxDbServer(servers.InfluxDb):
    host = HOST


class InfluxDb(ServerStore):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(InfluxDbServer(folder))

    def settle(self) -> None:
        self.server.flush()  # it would otherwise write its cache in the middle of the queries
        super().settle()

    def flush(self) -> None:
        pass

    def finish(self) -> int:
        return bytes_of(self.server.folder.glob("data/**/*.tsm"))


class QuestDbServer(servers.Server):
    """Its workers sleep as soon as they are idle. By default they spin, which would count as the queries' CPU time."""
    name, host = "QuestDB", HOST

    def command(self) -> list[object]:
        settings = {
            "http.net.bind.to": f"{self.host}:{self.port}", "cairo.commit.mode": "sync", "shared.worker.count": "1",
            "cairo.sql.parallel.filter.enabled": "true", "cairo.sql.parallel.groupby.enabled": "true", "telemetry.disable.completely": "true"}
        for part in ("telemetry", "http.min", "pg", "line.tcp", "line.udp", "cairo.mat.view", "config.reload"):
            settings[f"{part}.enabled"] = "false"
        for pool in ("shared", "wal.apply", "view.compiler", "export"):
            settings |= {f"{pool}.worker.yield.threshold": "1", f"{pool}.worker.nap.threshold": "2", f"{pool}.worker.sleep.threshold": "20",
                         f"{pool}.worker.sleep.timeout": "20"}
        (self.folder / "conf").mkdir()
        (self.folder / "conf/server.conf").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        (self.folder / "conf/log.conf").write_text("writers=out\nw.out.class=io.questdb.log.LogConsoleWriter\nw.out.level=ERROR\n")
        return ["java", "-Xmx1g", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:-UseDynamicNumberOfCompilerThreads",
                "-p", pathlib.Path(os.environ["RINGLET_CACHE"], "questdb/lib"), "-m", "io.questdb/io.questdb.ServerMain", "-d", self.folder]

    def cpu_seconds(self) -> float:
        """Without Java's compilers, whose work ends in a server that runs for long, and without the threads that only poll here."""
        unrelated = 0
        for thread in pathlib.Path(f"/proc/{self.process.pid}/task").iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                if (thread / "comm").read_text().startswith(("C1 Compiler", "C2 Compiler", "logging", "export", "view-compiler")):
                    unrelated += int((thread / "schedstat").read_text().split()[0])
        return super().cpu_seconds() - unrelated / 1e9


class QuestDb(ServerStore):
    warm_seconds = 1.5  # Java needs about a thousand runs to compile a short query's code

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(QuestDbServer(folder))

    def execute(self, statement: str) -> str:
        return self.post("/exec?" + urlencode({"query": statement}), method="GET")

    def start(self) -> None:
        self.execute("SELECT 1")

    def load(self, load: Load) -> None:
        super().load(load)
        servers.until("QuestDB has applied its log",
                      lambda: json.loads(self.execute(f"SELECT count() FROM {load.table.name}"))["dataset"] == [[load.rows]], 0.5)

    def settle(self) -> None:
        pass

    def ask(self, query: Query) -> str:
        return self.execute(query.questdb or query.sql)

    def parse(self, query: Query, raw: str) -> Answer:
        result = json.loads(raw)
        if "error" in result:
            raise Failure(result["error"])
        answer = [dict(zip([column["name"] for column in result["columns"]], row, strict=True)) for row in result["dataset"]]
        seconds = {text: seconds_of(text) for text in {row["timestamp"] for row in answer if "timestamp" in row}}
        for row in answer if seconds else []:
            row["time"] = seconds[row.pop("timestamp")]
        return answer

    def flush(self) -> None:
        pass

    def finish(self) -> int:
        self.server.process.terminate()  # a clean stop cuts the files to their contents
        self.server.process.wait(60)
        return bytes_of([*self.server.folder.glob("db/[a-z]*~*/[0-9]*/*"), *self.server.folder.glob("db/[a-z]*~*/*.*")])


class Embedded(Store):
    """It runs in this process, so its figures include making Python's rows, but neither a socket nor JSON."""
    connection: sqlite3.Connection | duckdb.DuckDBPyConnection
    file: pathlib.Path

    def statement(self, query: Query) -> str:
        return query.sql

    def ask(self, query: Query) -> tuple[list[str], list[Any]]:
        cursor = self.connection.execute(self.statement(query))
        return [column[0] for column in cursor.description], cursor.fetchall()

    def parse(self, query: Query, raw: tuple[list[str], list[Any]]) -> Answer:
        return [dict(zip(raw[0], row, strict=True)) for row in raw[1]]

    def cpu_seconds(self) -> float:
        return time.process_time()

    def written(self) -> int:
        return int(pathlib.Path("/proc/self/io").read_text().split("\nwrite_bytes:")[1].split()[0])

    def finish(self) -> int:
        self.close()
        return self.file.stat().st_size

    def close(self) -> None:
        self.connection.close()


def sql_columns(table: Table) -> tuple[dict[str, str], dict[str, str]]:
    """The names and types in the files of series and of points."""
    return ({"id": "INTEGER", **dict.fromkeys(table.tags, "TEXT")},
            {"id": "INTEGER", "time": "BIGINT", **{name: SQL_TYPES[kind] for name, kind in table.fields.items()}})


class DuckDb(Embedded):
    """One flat table in the order of arrival, and one thread."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.file = folder / "bench.duckdb"
        self.connection = duckdb.connect(self.file, config={"threads": 1, "autoinstall_known_extensions": False})

    def load(self, load: Load) -> None:
        series, points = (f"read_csv(?, header = false, auto_detect = false, columns = {columns})" for columns in sql_columns(load.table))
        self.connection.execute(f"CREATE TABLE {load.table.name} AS SELECT * EXCLUDE (id) FROM {points} JOIN {series} USING (id)",
                                [str(load.points), str(load.series)])
        self.connection.execute("CHECKPOINT")


class Sqlite(Embedded):
    """A table of series with an index on each tag, a table of points in the order of series and time, and a view that joins them."""
    connection: sqlite3.Connection

    def __init__(self, folder: pathlib.Path) -> None:
        self.file = folder / "bench.sqlite"
        self.connection = sqlite3.connect(self.file)
        self.connection.execute("PRAGMA cache_size = -262144")

    def load(self, load: Load) -> None:
        table, name = load.table, load.table.name
        for part, path, columns, key in zip(("series", "points"), (load.series, load.points), sql_columns(table), ("id", "id, time"), strict=True):
            self.connection.execute(f"CREATE TABLE {name}_{part} ({', '.join(map(' '.join, columns.items()))}, PRIMARY KEY ({key})) WITHOUT ROWID")
            with open(path) as file:
                self.connection.executemany(f"INSERT INTO {name}_{part} VALUES ({', '.join('?' * len(columns))})", csv.reader(file))
        for tag in table.tags:
            self.connection.execute(f"CREATE INDEX {name}_{tag} ON {name}_series ({tag})")
        self.connection.execute(f"CREATE VIEW {name} AS SELECT time, {', '.join([*table.tags, *table.fields])} "
                                f"FROM {name}_series CROSS JOIN {name}_points USING (id)")
        self.connection.commit()

    def statement(self, query: Query) -> str:
        return query.sqlite or query.sql
