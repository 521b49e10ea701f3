"""Requests are checked against their routes' declarations, and responses match the OpenAPI document. run.sh provides the sandbox."""

import contextlib
import json
import os
import pathlib
import resource
import socket
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import hooks
import requests
import schemathesis
from suite import Folder, Node, done, run_all, test

WARNING = "X-Ringlet-Warning"
TABLE = {"keyspace": "plant", "table": "readings"}
# 503 is the documented status for a node that cannot serve a request now.
SETTINGS = """hooks = "hooks"
[checks]
enabled = false
not_a_server_error = {enabled = true, expected-statuses = ["2xx", "4xx", "503"]}
status_code_conformance.enabled = true
content_type_conformance.enabled = true
response_headers_conformance.enabled = true
response_schema_conformance.enabled = true
"""


class Api:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.url = f"http://127.0.0.1:{node.http_port}"

    def send(self, route: str, body: object = None, **headers: str) -> requests.Response:
        method, path = route.split()
        return requests.request(method, f"{self.url}/api/v1/{path}", json=body, headers=headers, timeout=60)

    def ok(self, route: str, body: object = None) -> dict[str, Any]:
        response = self.send(route, body)
        assert response.status_code == 200, (route, body, response.text)
        return dict(response.json())

    def rejects(self, route: str, body: object, error: str, **headers: str) -> None:
        response = self.send(route, body, **headers)
        assert response.status_code == 400 and error in response.json()["error"], (route, body, response.text)


@contextlib.contextmanager
def fresh_api() -> Iterator[Api]:
    with Folder() as folder, Node(folder / "data", "--shards", 1, "--memory", "256M", "--telemetry", "off") as node:
        # The audit log would fill the pipe.
        with (folder / "log").open("w") as log:
            subprocess.Popen(["/bin/cat"], stdin=node.process.stderr, stdout=log)
        done(node.cql("CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
                      "CREATE TABLE plant.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts));"
                      "CREATE TABLE plant.other (k int PRIMARY KEY)"))
        try:
            yield Api(node)
        finally:
            assert node.process.poll() is None, "the node has ended: " + (folder / "log").read_text(errors="replace")[-2000:]


def misspelled_restore() -> None:
    """A misspelled member stops a restore before it replaces other tables, and the error has the nearest name."""
    with fresh_api() as api:
        api.ok("POST snapshots", {"name": "s"})
        api.ok("POST query", {"text": "INSERT INTO plant.other (k) VALUES (1)"})
        restore = {"name": "s", "keyspace": "plant", "replace": True}
        api.rejects("POST restore", {**restore, "tables": ["readings"]}, '"tables" is unknown: did you mean "table"?')
        api.rejects("POST restore", {**restore, **TABLE, "as": {"tabel": "copy"}}, '"as.tabel" is unknown')
        api.rejects("POST restore", {**restore, **TABLE, "as": None}, '"as" must be an object')
        api.rejects("POST restore?table=readings", restore, 'no "table" in the URL')
        api.rejects("DELETE backups?before=s", {}, 'no "before" in the URL')
        assert api.ok("POST query", {"text": "SELECT * FROM plant.other"})["rows"] == [["1"]]
        strict = [route for route in api.ok("GET reference")["routes"] if route["strict"] == "always"]
        names = [f"{route['method']} {route['path'].removeprefix('/api/v1/')}" for route in strict]
        assert {"POST remote-backups/restore", "DELETE backups", "DELETE snapshots", "DELETE datasets"} <= set(names)
        for name in names:
            api.rejects(name, {"surplus": 1}, '"surplus" is unknown')


def unknown_members() -> None:
    """Other routes ignore an unknown member with a warning, unless the caller asks for strict handling."""
    with fresh_api() as api:
        for route, body in (("POST flush", {}), ("POST query", {"text": "SELECT * FROM plant.other"})):
            assert WARNING not in api.send(route, body).headers
            response = api.send(route, {**body, "keyspce": "plant"})
            assert response.status_code == 200, response.text
            assert response.headers[WARNING] == 'the member "keyspce" is unknown and was ignored: did you mean "keyspace"?'
            api.rejects(route, {**body, "keyspce": "plant"}, "is unknown", Prefer="handling=strict")
        warnings = api.send("POST flush", {f"a\r\nb{i}" + "x" * 500: 1 for i in range(100)}).headers[WARNING]
        assert warnings.count('"a??b') == 5 and len(warnings) < 1000, warnings


def wrong_values() -> None:
    """A wrong or missing value is rejected with its place in the request."""
    with fresh_api() as api:
        api.rejects("POST ring", {}, '"leaves" is required')
        api.rejects("POST ring", {"leaves": None}, '"leaves" must be a string')
        api.rejects("POST flush", [], "must be a JSON object")
        api.rejects("POST uplinks", {"name": "u", "to": [{"host": hooks.HOST, "port": 65536}]}, '"to[0].port" must be from 1 to 65535')
        api.rejects("POST hub", {"action": "jion"}, '"action" must be join, report or leave')
        api.rejects("GET tables?count=-1", None, '"count" must be a non-negative integer')


def released_forms() -> None:
    """The loose forms that released versions accept still work."""
    with fresh_api() as api:
        api.ok("POST flush", {"keyspace": None, "table": ""})
        api.ok("POST scrub", {**TABLE, "goes_on_with": {"keyspace": ""}})
        api.ok("POST upgrade", {"all": "yes"})
        api.ok("POST compaction", {"cancel": True, "bytes_per_second": None, "note": 1})
        api.ok("POST rollups", {**TABLE, "keep": "avg", "columns": None})
        api.ok("POST alerts", {"name": "h", "kind": "health", "to": None, "tags": [], "limit": "", "clear": None})
        api.ok("POST snapshots", {"name": "s"})
        assert "restored" in api.ok("POST restore", {"name": "s", "wait": 0})
        api.ok("GET tables?backwards=no")
        api.ok("GET clock?uplinks=1")


def fill(api: Api) -> None:
    """Gives the lists in the responses some entries."""
    api.ok("POST snapshots", {"name": "monday"})
    api.ok("POST alerts/destinations", {"name": "ops", "url": f"http://{hooks.HOST}:{hooks.PORT}/"})
    api.ok("POST alerts", {"name": "hot", "kind": "above", **TABLE, "column": "value", "limit": 1.5, "to": ["ops"]})
    api.ok("POST alerts", {"name": "health", "kind": "health"})
    api.ok("POST uplinks", {"name": "cloud", "to": [{"host": hooks.HOST, "port": hooks.PORT}], "tables": [TABLE]})


def generated_requests() -> None:
    """The document is valid OpenAPI, and Schemathesis finds no status 500 and no response outside it."""
    assert os.geteuid() != 0 and [name for _, name in socket.if_nameindex()] == ["lo"]
    assert [path.name for path in pathlib.Path("/").iterdir() if os.access(path, os.W_OK)] == ["tmp"]
    examples = os.environ["RINGLET_API_EXAMPLES"]
    with fresh_api() as api, Folder() as folder:
        document = api.ok("GET openapi.json")
        schemathesis.openapi.from_dict(document).validate()
        assert sum(map(len, document["paths"].values())) == len(api.ok("GET reference")["routes"])
        fill(api)
        # With an administrator, a generated claim cannot lock the later requests out.
        api.ok("POST claim", {"name": "root", "password": "a long password"})
        api.url = api.url.replace("//", "//root:a long password@")
        token = api.ok("POST tokens", {"name": "schemathesis", "role": "root"})["token"]
        api.ok("POST sites", {"action": "invite", "name": "south", "keyspaces": ["plant"]})
        (folder / "openapi.json").write_text(json.dumps(document))
        (folder / "schemathesis.toml").write_text(SETTINGS)
        run = subprocess.run([sys.executable, "-B", "-m", "schemathesis.cli", "run", "openapi.json", "--no-color", "--no-shrink",
                              "--url", f"http://127.0.0.1:{api.node.http_port}", "--header", f"Authorization: Bearer {token}",
                              "--phases", "examples,coverage,fuzzing",
                              "--max-examples", examples or "15", "--seed", os.environ["RINGLET_API_SEED"],
                              "--generation-database", "none", "--generation-with-security-parameters", "false",
                              "--suppress-health-check", "all", "--warnings", "off", "--request-timeout", "120"], cwd=folder, check=False)
        print(f"Schemathesis used {resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime:.0f} s of CPU")
        assert run.returncode == 0, "Schemathesis has printed its findings above"
        api.url = f"http://127.0.0.1:{api.node.http_port}"
        assert api.send("GET tokens", Authorization=f"Bearer {token}").ok, "the generated requests have lost their login"


if __name__ == "__main__":
    for each in (misspelled_restore, unknown_members, wrong_values, released_forms, generated_requests):
        test(each)
    run_all()
