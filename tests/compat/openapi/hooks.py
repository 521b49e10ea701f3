"""Schemathesis loads this file. It points every generated address at a port that this process holds, which refuses connections."""

import socket
from typing import Any

import schemathesis

CLOSED = socket.socket()
CLOSED.bind(("127.0.0.1", 0))
HOST, PORT = CLOSED.getsockname()


def confine(value: object) -> None:
    if isinstance(value, list):
        for item in value:
            confine(item)
    if not isinstance(value, dict):
        return
    for name, member in list(value.items()):
        confine(member)
        if name == "host" and isinstance(member, str):
            value.update(host=HOST, port=PORT)
        elif isinstance(member, str) and "://" in member:
            value[name] = f"http://{HOST}:{PORT}/"


def before_call(_context: object, case: schemathesis.Case, _arguments: dict[str, Any]) -> None:
    confine(case.body)


schemathesis.hook(before_call)
