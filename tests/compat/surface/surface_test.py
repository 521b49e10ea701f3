"""The public surface: what releases offered still works, and the reference pages match the program. Needs only the new binary."""

import http.client
import http.server
import json
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import sys
import threading

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from private_network import ADDRESS, in_private_network  # noqa: E402
from record import record  # noqa: E402
from suite import BINARY, ROOT, Folder, Node, done, refused, ringlet, run_all, test  # noqa: E402

MIGRATION_MARK = "MIGRATED-FROM-49c4b78"


def lines_of(path):
    return [line for line in path.read_text().splitlines() if line and not line.startswith("#")]


@test
def releases():
    """Every command, flag, setting, exit code, JSON field, route and metric of every release is still there."""
    surface = record(BINARY)
    # A field that was null in a release's run may have a value now.
    surface |= {re.sub(r": [a-z]+$", "", entry) for entry in surface if entry.startswith("json ")}
    surface |= set(lines_of(HERE / "conflicts.txt"))
    missing = [f"{release}: {entry}" for release, _ in map(str.split, lines_of(HERE.parent / "releases/releases.txt"))
               for entry in lines_of(HERE / f"{release}.txt") if entry not in surface]
    assert not missing, f"{len(missing)} entries of a release's public surface are gone; restore them:\n  " + "\n  ".join(missing[:40])


@test
def older_nodes():
    """Client commands read the recorded responses of nodes of earlier releases, and say so when such a node lacks a route."""
    for release, _ in map(str.split, lines_of(HERE.parent / "releases/releases.txt")):
        headline = "without health checks" if release == "49c4b78" else "The node is healthy."
        responses = json.loads((HERE / f"{release}.responses.json").read_text())
        unknown = "there is nothing at this path" if release in ("49c4b78", "c8fff28") else "no such path"

        class OldNode(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self, responses=responses, unknown=unknown):
                self.send_response_only(200 if self.path in responses else 404)
                self.end_headers()
                self.wfile.write(json.dumps(responses.get(self.path, {"error": unknown})).encode())

        with http.server.HTTPServer(("127.0.0.1", 0), OldNode) as server:
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
            port = ("--http-port", server.server_port)
            status = done(ringlet("status", *port)).out
            assert headline in status and responses["/api/v1/status"]["node"]["host_id"] in status, status
            for command in ("tables", "snapshot --list", "backup"):
                done(ringlet(*command.split(), *port))
            refused(ringlet("ring", *port), "older release", "GET /api/v1/ring")
            server.shutdown()


def check_reference(*flags):
    return subprocess.run([ROOT / "toolchains/reference.py", "--check", *flags, BINARY], capture_output=True, text=True, check=False)


@test
def reference_is_current():
    """The generated pages of the manual match the binary."""
    checked = check_reference()
    assert checked.returncode == 0, checked.stdout + checked.stderr


@test
def stale_reference_is_noticed():
    """A page that differs from the binary fails the check, which names the page and the command that regenerates it."""
    with Folder() as folder:
        shutil.copytree(ROOT / "web/docs", folder / "docs")
        page = folder / "docs/metrics.md"
        page.write_text(page.read_text().replace("ringlet_peer_up", "ringlet_peer_down"))
        checked = check_reference("--docs", folder / "docs")
        assert checked.returncode == 1 and re.search(r"metrics\.md is stale.*toolchains/reference\.py", checked.stdout), checked


@test
def inputs_are_documented():
    """Every query parameter and body field that a handler reads is named on the page of the HTTP API."""
    page = (ROOT / "web/docs/http-api.md").read_text()
    reads = r'(?:\b(?:string_of|flag_of|count_of|strings_of|is_set|member_of)\([\w.*]+, |\bparameter\(|\bjson\.(?:value|find|contains)\(|\bname == )"(\w+)"'
    names = {name for source in (ROOT / "net/admin").glob("*.cc") for name in re.findall(reads, source.read_text())}
    assert {"page_size", "undo_losses", "after"} <= names, "the pattern finds no inputs"
    assert not (undocumented := sorted(name for name in names if f"`{name}`" not in page)), undocumented


@test
def examples_survive_the_shell():
    """Each route's curl command sends valid JSON with all its quotes, and names the route's required query parameters."""
    routes = (ROOT / "web/docs/http-api.md").read_text().split("\n### ")[1:]
    examples = [(route, command) for route in routes for command in re.findall(r"^curl .*", route, re.MULTILINE)]
    assert len(examples) > 100, "the pattern finds too few examples"
    for route, command in examples:
        words = shlex.split(command)
        if "-d" in words:
            assert command.endswith(f" -d '{words[-1]}'") and json.loads(words[-1]) is not None, command
        parameters = route.partition("| Query parameter |")[2].partition("\n\n")[0]
        for name in re.findall(r"^\| `(\w+)` .*Required\. \|$", parameters, re.MULTILINE):
            assert re.search(f"[?&]{name}=", command), command


@test
def limits_of_later_releases():
    """A migrated directory takes the large batches that 49c4b78 took, unless a limit is set. An existing node starts with any --memory."""
    rows = "".join(f"INSERT INTO k.t (id, v) VALUES ({i}, '{'x' * 30_000}');" for i in (1, 2))
    batch = f"BEGIN BATCH {rows} APPLY BATCH"
    with Folder() as folder:
        with Node(folder / "data") as node:
            done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
                          "CREATE TABLE k.t (id int PRIMARY KEY, v text)"))
            refused(node.cql(batch), "Batch too large")
        (folder / "data" / MIGRATION_MARK).touch()
        with Node(folder / "data", "--memory", "9000G") as node:
            done(node.cql(batch))
            assert "--memory 9000G is more than" in done(ringlet("log", "--http-port", node.http_port)).out
        with Node(folder / "data", "--batch-size-fail-threshold", "50K") as node:
            refused(node.cql(batch), "Batch too large")


def status_of(host, node, route):
    method, path = route.split()
    connection = http.client.HTTPConnection(host, node.http_port, timeout=60)
    try:
        connection.request(method, path)
        return connection.getresponse().status
    except ConnectionRefusedError:
        return None
    finally:
        connection.close()


@test
@in_private_network
def insecure_listen():
    """--insecure-listen serves 49c4b78's GET routes on --listen, its other routes only after a migration, and everything on loopback."""
    old = [entry[6:] for entry in lines_of(HERE / "49c4b78.txt") if re.match("route (GET|POST|DELETE) ", entry)]
    reading, changing = [route for route in old if route.startswith("GET")], [route for route in old if not route.startswith("GET")]
    newer = ["POST /api/v1/query", "GET /api/v1/log", "POST /api/v1/invitations", "POST /api/v1/ring", "POST /api/v1/claim",
             "GET /api/v1/uplinks", "POST /api/v1/firmware", "POST /api/v1/datasets"]
    assert "GET /metrics" in reading and "POST /api/v1/restore" in changing
    insecure = ("--insecure-listen", "i-accept-the-risk", "--advertise", ADDRESS)
    for listen in (ADDRESS, "0.0.0.0"):
        with Folder() as folder:
            for migrated in (False, True):
                with Node(folder / "data", "--listen", listen, *insecure) as node:
                    assert {status_of(ADDRESS, node, route) for route in reading} == {200}
                    for route in changing:
                        assert (status_of(ADDRESS, node, route) == 403) != migrated, (route, migrated)
                    assert {status_of(ADDRESS, node, route) for route in newer} == {403}
                    assert not {403, None} & {status_of("127.0.0.1", node, route) for route in old + newer}
                (folder / "data" / MIGRATION_MARK).touch()
    with Folder() as folder:
        for flags in (("--http-listen", "127.0.0.1", *insecure), ()):
            with Node(folder / "data", "--listen", ADDRESS, *flags) as node:
                assert status_of(ADDRESS, node, "GET /metrics") is None, flags


@test
@in_private_network
def occupied_ports():
    """As in 49c4b78, CQL or HTTP can use port 7000; with --insecure-listen, the HTTP port needs only one of its two addresses."""
    with Folder() as folder:
        for port in ("port", "http_port"):
            node = Node(folder / "data")
            setattr(node, port, 7000)
            with node:
                assert json.loads(done(node.cql("SELECT key FROM system.local", "--json")).out) == {"key": "local"}
        node = Node(folder / "other", "--listen", ADDRESS, "--insecure-listen", "i-accept-the-risk")
        with socket.create_server((ADDRESS, node.http_port)), node:
            assert "open only on 127.0.0.1" in done(ringlet("log", "--http-port", node.http_port)).out


if __name__ == "__main__":
    run_all()
