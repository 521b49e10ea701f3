"""Requests to /query that several tests share."""

import http.client
from typing import Any
from urllib.parse import urlencode

from kit import ADMIN, PATIENCE, Reply, Server, basic

POINTS = "m,room=a v=1 60\nm,room=a v=2.5 90\nm,room=a v=4 180\nm,room=b v=10 60"
SECONDS = "db=plant&precision=s"
MEGABYTE = "SELECT * FROM big;"


def path_of(statement: str, **parameters: object) -> str:
    return "/query?" + urlencode({"db": "plant", "q": statement, **parameters})


def ask(node: Server, statement: str, headers: dict[str, str] | None = None, **parameters: object) -> Reply:
    return node.request("GET", path_of(statement, **parameters), headers=headers)


def values(reply: Reply) -> list[list[Any]]:
    return [row for result in reply.has(200, '"series"').json()["results"] for series in result["series"] for row in series["values"]]


def send(node: Server, statement: str, **parameters: object) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection(node.host, node.http_port, timeout=PATIENCE)
    connection.request("GET", path_of(statement, **parameters), headers=basic(*ADMIN) if node.passwords else {})
    return connection


def write_megabyte(node: Server) -> None:
    node.write("\n".join(f'big text="{"x" * 10_000}" {n}' for n in range(100)), SECONDS).has(204)


def selects(node: Server) -> float:
    return float(node.metric('ringlet_statement_seconds_count{kind="select"}'))
