"""What /query does that InfluxDB does not: who may delete, how a deletion is undone, and CSV for spreadsheets."""

import urllib.parse

from kit import Reply, Server, basic
from suite import done, ringlet, test

DELETIONS = ["DELETE FROM m", "DROP SERIES WHERE room = 'a'", "DROP MEASUREMENT m"]
POINTS = "a,room=a v=1 1000000000\nm,room=a v=1 1000000000"


def send(node: Server, statement: str, headers: dict[str, str] | None = None, method: str = "POST", **parameters: str) -> Reply:
    reply: Reply = node.request(method, "/query?" + urllib.parse.urlencode({"db": "plant", "q": statement, **parameters}), "", headers)
    return reply


def measurements_with_points(node: Server, source: str = "/./") -> list[str]:
    return [series["name"] for series in send(node, f"SELECT v FROM {source} WHERE room = 'a'").json()["results"][0].get("series", [])]


@test
def who_may_delete() -> None:
    """A deletion needs POST and the permission for all its tables, and is refused with a device's token."""
    with Server(passwords=True) as node:
        node.write(POINTS).has(204)
        node.rows("CREATE ROLE script WITH LOGIN = true AND PASSWORD = 'a long password'; GRANT MODIFY ON plant.a TO script; GRANT SELECT ON plant.m TO script")
        script = basic("script", "a long password")
        device = basic("admin", done(node.command("token", "create", "pump", "--role", "admin", "--device")).out.strip())
        for statement in DELETIONS:
            send(node, statement, method="GET").has(405, "POST")
            send(node, statement, device).has(403, "device token")
            send(node, f"SHOW DATABASES; {statement}", device).has(403, "device token")
            send(node, statement, script).has(403, "permission")
        send(node, "DROP MEASUREMENT a", script).has(403, "DROP permission")
        assert measurements_with_points(node) == ["a", "m"]
        send(node, "DELETE FROM a", script).has(200)
        assert measurements_with_points(node) == ["m"]
        assert "in plant: DELETE FROM a" in node.log()


@test
def forwarded_tables() -> None:
    """Nothing is deleted if an uplink forwards one of the tables: by its name, by a wildcard, or to a hub."""
    with Server(passwords=True) as hub, Server() as node:
        def expect_refusals(uplink: str) -> None:
            for statement in DELETIONS:
                send(node, statement).has(200, '"error"', f"the uplink {uplink} forwards", "retention")
            assert measurements_with_points(node) == ["a", "m"]

        node.write(POINTS).has(204)
        with Server() as target:
            target.write(POINTS).has(204)
            for tables in ("plant.m", "plant.*"):
                done(node.command("uplink", "add", "cloud", "--to", f"{target.host}:{target.cql_port}", "--table", tables))
                expect_refusals("cloud")
                done(node.command("uplink", "remove", "cloud"))
        done(node.command("hub", "join", done(hub.command("site", "add", "north", "--keyspace", "plant")).out.strip()))
        expect_refusals("hub")


@test
def undo_and_import_again() -> None:
    """The printed command restores deleted points, and so does an import, which needs --overwrite unless the table was dropped."""
    with Server() as node:
        def import_points(*flags: str) -> str:
            return str(done(ringlet("import", "plant", node.folder / "old.lp", "--port", node.cql_port, "--http-port", node.http_port, *flags)).err)

        (node.folder / "old.lp").write_text("m,room=a v=1 1767614400000000000\n")
        import_points()
        notice = send(node, "DELETE FROM m").json()["results"][0]["messages"][0]["text"]
        assert "--overwrite" in import_points()
        import_points("--overwrite")
        assert measurements_with_points(node) == ["m"]
        send(node, "DROP MEASUREMENT m").has(200, "No new snapshot")
        done(node.command(*notice.split("`")[1].split()[1:]))
        assert measurements_with_points(node) == ["m_restored"]
        import_points()
        assert measurements_with_points(node) == ["m", "m_restored"]


@test
def policies() -> None:
    """A deletion covers all retention policies, unless it names one."""
    with Server() as node:
        send(node, "CREATE DATABASE plant; CREATE RETENTION POLICY long ON plant DURATION INF REPLICATION 1").has(200)
        for policy in ("autogen", "long"):
            node.write(POINTS, f"db=plant&rp={policy}").has(204)
        send(node, "DELETE FROM a; DELETE FROM autogen.m").has(200)
        assert (measurements_with_points(node), measurements_with_points(node, "long././")) == ([], ["m"])


@test
def spreadsheet_csv() -> None:
    """With escape_formulas, names and strings stay text in a spreadsheet, and negative numbers stay numbers."""
    with Server() as node:
        node.write('+m,@tag=a -field="=1+1",v=-2 1').has(204)
        statement, csv = 'SELECT * FROM "+m" GROUP BY *', {"Accept": "text/csv"}
        assert send(node, statement, csv).text == "name,tags,time,-field,v\n+m,@tag=a,1,=1+1,-2\n"
        assert send(node, statement, csv, escape_formulas="true").text == "name,tags,time,'-field,v\n'+m,'@tag=a,1,'=1+1,-2\n"
