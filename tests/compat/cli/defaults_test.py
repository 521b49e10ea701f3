"""What saves a new user steps: profiles, variables, `cert authority` without a login, and `import --create`. Run by cli_test.py."""

import json
import os
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from files_test import CQL, cql  # noqa: E402
from suite import BINARY, Folder, Node, Outcome, done, refused, ringlet, test  # noqa: E402


def ringlet_with(variables, *arguments):
    return Outcome(subprocess.run([BINARY, *map(str, arguments)], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60,
                                  env={**os.environ, **{name: str(value) for name, value in variables.items()}}, check=False))


def secured_node(folder):
    (folder / "admin.txt").write_text("a password of the test")
    (folder / "admin.txt").chmod(0o600)
    return Node(folder / "data", "--admin-password-file", folder / "admin.txt")


@test
def profile_replaces_flags():
    """A profile or variables replace the connection flags of both ports, and a flag wins over them."""
    with Folder() as folder, secured_node(folder) as node:
        settings = f'port = {node.port}\nhttp-port = {node.http_port}\nuser = "admin"\npassword-file = "../admin.txt"\ntls-ca = "../data/certs/ca.pem"\n'
        (folder / "ringlet").mkdir()
        (folder / "ringlet/site.toml").write_text(settings)
        home = {"XDG_CONFIG_HOME": folder}
        variables = {"RINGLET_CLI_PORT": node.port, "RINGLET_CLI_HTTP_PORT": node.http_port, "RINGLET_CLI_USER": "admin",
                     "RINGLET_CLI_PASSWORD": "a password of the test"}
        for environment, flags in ((home, ["--profile", "site"]), ({}, ["--profile", folder / "ringlet/site.toml"]),
                                   ({**home, "RINGLET_PROFILE": "site"}, []), (variables, []),
                                   ({**home, "RINGLET_CLI_USER": "other"}, ["--profile", "site"])):
            assert json.loads(done(ringlet_with(environment, "status", "--json", *flags)).out)["node"]
            assert done(ringlet_with(environment, "cql", "--json", "-e", "LIST ROLES", *flags)).rows()[0]["role"] == "admin"
        refused(ringlet_with(variables, "status", "--password", "a wrong one"))
        (folder / "ringlet/default.toml").write_text(settings)
        done(ringlet_with(home, "tables"))
        refused(ringlet_with({**home, "RINGLET_PROFILE": ""}, "tables", "--http-port", node.http_port), "requires a login")


@test
def wrong_profile_is_named():
    """A missing or wrong profile and a wrong variable are wrong usage, and the message says where the mistake is."""
    with Folder() as folder:
        path = folder / "site.toml"
        for text, words in (('hots = "a"', "line 1: unknown setting 'hots': did you mean host?"), ("\nhttp-port = 70000", "line 2: --http-port is '70000'"),
                            ("host = a.b", "line 1"), ('password = "x"', "password-file"), ('host = "a:9042"', "must have no port")):
            path.write_text(text)
            outcome = ringlet("status", "--profile", path)
            assert outcome.code == 2 and words in outcome.err and str(path) in outcome.err, outcome
        outcome = ringlet_with({"XDG_CONFIG_HOME": folder}, "status", "--profile", "absent")
        assert outcome.code == 2 and "ringlet/absent.toml" in outcome.err, outcome
    outcome = ringlet_with({"RINGLET_CLI_PORT": "x"}, "cql", "-e", "LIST ROLES")
    assert outcome.code == 2 and "RINGLET_CLI_PORT" in outcome.err, outcome


@test
def authority_needs_no_login():
    """`cert authority` prints the CA without a login, and the rest of `cert` still needs one."""
    with Folder() as folder, secured_node(folder) as node:
        pem = (node.data / "certs/ca.pem").read_text()
        port = ["--http-port", node.http_port]
        assert done(ringlet("cert", "authority", *port)).out == pem
        public = json.loads(done(ringlet("cert", "authority", "--json", *port)).out)
        assert list(public) == ["authority"] and public["authority"]["pem"] == pem and "file" not in public["authority"], public
        assert "node" in json.loads(done(ringlet("cert", "authority", "--json", *port, "--user", "admin", "--password-file", folder / "admin.txt")).out)
        refused(ringlet("cert", *port), "requires a login")


@test
def import_creates_table():
    """An import into a missing table proposes it and changes nothing; with --create it makes the keyspace and that very table."""
    done(cql("DROP KEYSPACE IF EXISTS cli_created"))
    text = "Sensor ID;Time;Temp (°C)\nkiln;05.01.2026 08:00;3,5\nkiln;05.01.2026 08:01;4\nkiln;05.01.2026 08:01;5\n"
    statement = ('CREATE TABLE cli_created.t (sensor_id text, time timestamp, "temp_(°c)" double, PRIMARY KEY (sensor_id, time)) '
                 "WITH CLUSTERING ORDER BY (time DESC)")
    flags = ["--date-format", "%d.%m.%Y %H:%M", "--decimal-comma", *CQL]
    with Folder() as folder:
        (folder / "t.csv").write_text(text.replace("°C", "°c"), encoding="utf-16")
        refused(ringlet("import", "cli_created.t", folder / "t.csv", *flags), "there is no table cli_created.t; add --create", statement)
        refused(cql("USE cli_created"), "does not exist")
        created = done(ringlet("import", "cli_created.t", folder / "t.csv", "--create", *flags))
        assert statement in created.err and "repeats in 1 of 3 rows" in created.err, created
        assert "CREATE" not in done(ringlet("import", "cli_created.t", folder / "t.csv", "--create", *flags)).err
    assert [row["temp_(°c)"] for row in done(cql("SELECT * FROM cli_created.t", "--json")).rows()] == [5, 3.5]

    logger = "ts,value\n1767600000,1\n1767600060,2\n"
    refused(ringlet("import", "cli_created.one", "-", "--create", *CQL, stdin=logger), "add --set series=NAME --date-format %s to create")
    for name in ("it's a", "b"):
        done(ringlet("import", "cli_created.one", "-", "--create", "--set", f"series={name}", "--date-format", "%s", *CQL, stdin=logger))
    latest = done(cql("SELECT * FROM cli_created.one PER PARTITION LIMIT 1", "--json")).rows()
    assert sorted((row["series"], row["ts"], row["value"]) for row in latest) == [(name, "2026-01-05 08:01:00.000Z", 2) for name in ("b", "it's a")], latest
    refused(ringlet("import", "cli_created.one", "-", "--set", "value=1", *CQL, stdin=logger), "the file has the column value")
