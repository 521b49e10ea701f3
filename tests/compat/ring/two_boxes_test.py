"""A second box is a second copy: what a user of two boxes does and sees."""

import json
import urllib.error
import urllib.parse
import urllib.request

from members import Member, Ring, all_up, states, until
from safety_test import ONE_REPLICA, count, cql
from suite import done, refused, ringlet, test

SERIES = 40
REPORT = ("plant.meter", "--from", "2020-01-01", "--to", "2020-01-03", "--aggregate", "count")


def request(member: Member, path: str, body: str | None = None) -> tuple[int, bytes]:
    try:
        with urllib.request.urlopen(f"http://{member.address}:8080{path}", None if body is None else body.encode()) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def write(member: Member, second: int, level: str = "one") -> int:
    lines = "".join(f"meter,id=m{i} kwh={i} {1577880000 + second}\n" for i in range(SERIES))
    return request(member, f"/write?db=plant&precision=s&consistency={level}", lines)[0]


def replication(member: Member, keyspace: str) -> dict[str, str]:
    select = f"SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = '{keyspace}'"
    found: dict[str, str] = done(cql(member, select, "--json")).rows()[0]["replication"]
    return found


def factor(member: Member, keyspace: str) -> str:
    return replication(member, keyspace)["replication_factor"]


@test
def either_survivor() -> None:
    """either of two boxes stores readings, draws charts, and gives a report and a backup that say that they come from one copy"""
    with Ring(1) as ring:
        one, two, usb = ring.members[0], ring.member(), ring.path / "usb"
        assert write(one, 0) == 204
        assert not done(one.ask("invite")).err
        ring.join(two, one)
        until("both have joined", lambda: all_up(one, two))
        assert replication(one, "plant") == {"class": "org.apache.cassandra.locator.SimpleStrategy", "replication_factor": "2"}
        assert "one copy" not in done(one.ask("report", *REPORT)).out
        done(one.ask("backup", "now", "--name", "whole", "--to", usb))
        for turn, (survivor, lost) in enumerate(((one, two), (two, one)), 1):
            lost.kill()
            until("the loss is noticed", lambda: states(survivor)[lost.address] == "down")  # noqa: B023
            assert write(survivor, turn) == 204
            chart = urllib.parse.urlencode({"db": "plant", "q": "SELECT count(kwh) FROM meter"})
            (result,) = json.loads(request(survivor, "/query", chart)[1])["results"]
            assert result["series"][0]["values"][0][1] == SERIES * (turn + 1), result
            report = done(survivor.ask("report", *REPORT))
            assert "one copy" in report.err and "one copy" in report.out and f",{turn + 1}" * SERIES in report.out, report
            refused(survivor.ask("report", *REPORT, "--consistency", "quorum"), "QUORUM")
            assert write(survivor, turn, "quorum") >= 500
            taken = done(survivor.ask("backup", "now", "--name", f"alone{turn}", "--to", usb))
            assert "one copy" in taken.out + taken.err, taken
            last_job = f"backup alone{turn} at {usb}: done, but INCOMPLETE"
            status = done(survivor.ask("backup", "status")).out
            assert last_job in status and "one copy" in status, status
            assert f"alone{turn} at {usb} finished, but is INCOMPLETE" in done(survivor.ask("job", "list")).out
            refused(survivor.ask("backup", "now", "--name", "whole", "--to", usb), "already exists")
            ring.heal()
            until("the other box knows the last job", lambda: last_job in lost.ask("backup", "status").out)  # noqa: B023
            done(survivor.ask("repair"))

        with Ring(1, first=3) as other:
            (spare,) = other.members
            refused(spare.ask("restore", "alone2", "--from", usb), "--incomplete")
            done(spare.ask("restore", "alone2", "--from", usb, "--incomplete"))
            assert "INCOMPLETE\nMISSING: the files of 1 node" in done(spare.ask("backup", "status")).out
            assert count(spare, "plant.meter") == 3 * SERIES and factor(spare, "plant") == "1"
            other.join(other.member(), spare)
            until("the restored keyspace follows", lambda: factor(spare, "plant") == "2")


@test
def new_field() -> None:
    """a survivor that cannot add columns stores the readings that fit, and asks for the request again without storing one twice"""
    with Ring(1) as ring:
        one, two = ring.members[0], ring.member()
        assert write(one, 0) == 204
        ring.join(two, one)
        until("both have joined", lambda: all_up(one, two))
        one.kill()
        until("the loss is noticed", lambda: states(two)[one.address] == "down")
        later = 1577890000
        unfit = f"meter,id=a kwh=1,volts=230 {later}\nmeter,id=b,room=hall kwh=2 {later}\nboiler t=60 {later}\nmeter,id=c kwh=3\n"
        padding = f"# {'x' * 1000}\n" * 900  # so that the last line is in another slice of the body
        body = f"{unfit}{padding}meter,id=d kwh=4 {later}\n"

        def readings(columns: str) -> list[dict[str, object]]:
            rows = done(cql(two, f"SELECT id, {columns} FROM plant.meter", "--json")).rows()
            return sorted((row for row in rows if not row["id"].startswith("m")), key=lambda row: row["id"])

        for _ in range(2):
            status, answer = request(two, "/write?db=plant&precision=s", body)
            assert status == 503 and b"majority" in answer, answer
            assert readings("kwh") == [{"id": "a", "kwh": 1}, {"id": "d", "kwh": 4}]
        ring.heal()
        until("the request is stored", lambda: request(two, "/write?db=plant&precision=s", body)[0] == 204)
        assert [tuple(row.values()) for row in readings("kwh, volts")] == [("a", 1, 230), ("b", 2, None), ("c", 3, None), ("d", 4, None)]
        assert count(two, "plant.boiler") == 1


@test
def added_copies() -> None:
    """invite names the keyspaces that would get no copy, one flag makes them follow the nodes, and a setup file keeps that"""
    with Ring(2) as ring, Ring(1, first=4) as other:
        one, two = ring.members
        inserts = "".join(f"INSERT INTO shop.t (id) VALUES ({i});" for i in range(SERIES))
        done(cql(one, f"CREATE KEYSPACE shop {ONE_REPLICA}; CREATE TABLE shop.t (id int PRIMARY KEY); {inserts}"))
        assert write(one, 0) == 204
        invited = done(one.ask("invite"))
        assert len(invited.out.split()) == 1 and ": shop. " in invited.err and "--add-copies" in invited.err, invited
        assert factor(one, "shop") == "1"
        assert not done(one.ask("invite", "--add-copies")).err
        assert count(two, "shop.t") == SERIES
        done(one.ask("repair", "shop"))

        setup = ring.path / "setup.toml"
        setup.write_text(done(ringlet("setup", "export", "--host", one.address)).out)
        (spare,) = other.members
        done(ringlet("setup", "apply", setup, "--host", spare.address))
        assert factor(spare, "shop") == "1"
        assert done(ringlet("setup", "export", "--host", spare.address)).out == setup.read_text()
        other.join(other.member(), spare)
        until("the keyspaces of the setup follow", lambda: factor(spare, "shop") == factor(spare, "plant") == "2")

        one.kill()
        until("the loss is noticed", lambda: states(two)[one.address] == "down")
        assert count(two, "shop.t") == SERIES


@test
def corrupt_survivor() -> None:
    """a survivor with a corrupt log says so in exports and reports, and its partner is removed only with consent"""
    with Ring(1) as ring:
        one, two = ring.members[0], ring.member()
        assert write(one, 0) == 204
        ring.join(two, one)
        until("both have joined", lambda: all_up(one, two))
        assert write(one, 1, "all") == 204
        two.kill()
        one.kill()
        for segment in (one.data / "commitlog").iterdir():
            segment.unlink()
        one.start()
        until("the loss is noticed", lambda: states(one)[two.address] == "down")
        assert write(one, 2) == 204
        exported = done(ringlet("export", "plant.meter", ring.path / "rows.csv", "--host", one.address, "--consistency", "ONE"))
        assert "rows that corruption has cost" in exported.out, exported
        for level in ((), ("--consistency", "one")):
            report = done(one.ask("report", *REPORT, *level))
            assert "No intact replica" in report.err and "No intact replica" in report.out, report
        one.ask("snapshot", "add", "--name", "part")
        part = one.data / "snapshots" / "part"
        refused(ringlet("lake", "export", part, "--out", ring.path / "lake"), "lost to corruption")
        refused(one.ask("decommission", two.address), "is recovering from corruption")
        refused(one.ask("invite", "--replace", two.address), "--accept-data-loss")
        two.start()
        until("the survivor has healed", lambda: "recovering from corruption" not in one.ask("status").out)
        until("both are up", lambda: all_up(one, two))
        two.kill()
        until("the loss is noticed", lambda: states(one)[two.address] == "down")
        report = done(one.ask("report", *REPORT))
        assert "No intact replica" not in report.out and ",3" * SERIES in report.out, report


@test
def reads_without_services() -> None:
    """a witness and a box that only exports respond to every GET, and say which of their lists may be incomplete"""
    with Ring(2, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, two = ring.members
        witness = ring.member()
        ring.join(witness, one)
        assert write(one, 0) == 204
        done(one.ask("backup", "now", "--name", "whole", "--to", ring.path / "usb"))
        until("the second box knows the backup", lambda: "backup whole" in done(two.ask("job", "list")).out)
        two.kill()
        two.start("--export-only")
        routes = json.loads(request(one, "/api/v1/reference")[1])["routes"]
        paths = [route["path"] for route in routes if route["method"] == "GET"]
        assert "/api/v1/jobs" in paths
        for member in (two, witness):
            for path in paths:
                status, body = request(member, path)
                assert status < 500 or status == 503, (member.address, path, status, body)
            for command in ("alert", "backup", "rollup", "uplink"):
                listed = done(member.ask(command, "status" if command == "backup" else "list"))
                assert listed.err.count("may be incomplete") == 1, listed
        jobs = done(two.ask("job", "list"))
        assert "backup whole" in jobs.out and not jobs.err, jobs
        assert "may be incomplete" in done(witness.ask("job", "list")).err
        assert not done(one.ask("alert", "list")).err
