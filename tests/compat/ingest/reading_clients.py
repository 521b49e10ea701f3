"""InfluxDB's shell and its Python client read back what they wrote, and a stalled reader loses its turn."""

import http.client
import os
import pathlib
import subprocess

from kit import ADMIN, PATIENCE, Server, until
from query_kit import MEGABYTE, ask, send, values, write_megabyte
from suite import test


@test
def with_influx_shell() -> None:
    """Debian's `influx` creates a database, inserts points, and prints them in each of its formats."""
    with Server(passwords=True) as node:
        def influx(statement: str, *flags: str, code: int = 0) -> str:
            command = ["influx", "-host", node.host, "-port", str(node.http_port), "-username", ADMIN[0], "-password", ADMIN[1], "-database", "plant"]
            result = subprocess.run([*command, *flags, "-execute", statement], capture_output=True, text=True, timeout=PATIENCE, check=False)
            assert result.returncode == code, result
            return result.stdout

        influx("CREATE DATABASE plant\nUSE plant\nINSERT m,room=a v=1.5 1000000000\nINSERT m,room=b v=2 2000000000")
        assert influx("SELECT * FROM m", "-format", "csv") == "name,time,room,v\nm,1000000000,a,1.5\nm,2000000000,b,2\n"
        assert influx("SELECT last(v) FROM m GROUP BY room", "-precision", "rfc3339").split()[-2:] == ["1970-01-01T00:00:02Z", "2"]
        assert '[["m,room=a"],["m,room=b"]]' in influx("SHOW SERIES", "-format", "json")
        assert "undefined function" in influx("SELECT nothing(v) FROM m", code=1)
        assert "CQL" in influx("DROP DATABASE plant", code=1)
        assert "ringlet restore" in influx("DROP MEASUREMENT m")


@test
def with_influx_python() -> None:
    """The Python client of InfluxDB 1 reads its points whole, in chunks and with bound parameters."""
    with Server(passwords=True) as node:
        script = pathlib.Path(__file__).with_name("influxdb1_client.py")
        subprocess.run([os.environ["INFLUXDB1_PYTHON"], script, node.host, str(node.http_port), *ADMIN], timeout=PATIENCE, check=True)


@test
def stalled_readers_are_dropped() -> None:
    """Clients that stop reading get a broken transfer, and the query behind them runs."""
    with Server() as node:
        write_megabyte(node)
        stalled = [send(node, MEGABYTE * 500).getresponse() for _ in range(2)]
        assert values(ask(node, "SELECT count(text) FROM big", epoch="s")) == [[0, 100]]
        until("both queries have ended", lambda: "FROM big" not in str(node.rows("SELECT task FROM system_views.queries")))
        for response in stalled:
            try:
                response.read()
                raise AssertionError("the transfer succeeded")
            except (http.client.IncompleteRead, ConnectionResetError):
                pass


@test
def slow_readers_hold_up_nobody() -> None:
    """More clients pause than the query memory has room for. Another query runs, and then each gets its whole answer."""
    with Server() as node:
        write_megabyte(node)
        statements = MEGABYTE * 8 + " " * 60_000  # a long text counts as much memory
        whole = send(node, statements).getresponse().read()
        paused = [send(node, statements).getresponse() for _ in range(5)]
        assert values(ask(node, "SELECT count(text) FROM big", epoch="s")) == [[0, 100]]
        assert all(response.read() == whole for response in paused)
