"""Sites join a hub, and stay with it through a new CA, a rebuild and an upgrade from the last release's published binary."""

import base64
import json
import os
import shutil
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from free_port import free_port
from suite import Folder, Node, Outcome, Skip, done, refused, ringlet, run_all, test

PREVIOUS = os.environ.get("RINGLET_PREVIOUS")


class Box(Node):
    def __init__(self, data: Path, *flags: object, binary: str | None = None) -> None:
        self.peer_port, self.binary = free_port(), binary
        self.login: list[object] = []
        super().__init__(data, "--memory", "64M", "--shards", 1, "--peer-port", self.peer_port, *flags)

    def ask(self, *words: object) -> Outcome:
        return ringlet(*words, "--http-port", self.http_port, *self.login, binary=self.binary)

    def write(self, row: int) -> None:
        done(self.cql("CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
                      f"CREATE TABLE IF NOT EXISTS k.t (k int PRIMARY KEY, v int); INSERT INTO k.t (k, v) VALUES ({row}, 1)"))


class Hub(Box):
    def __init__(self, folder: Path, binary: str | None = None) -> None:
        (folder / "password").touch(0o600)
        (folder / "password").write_text("a long secret")
        super().__init__(folder / "hub", "--admin-password-file", folder / "password", binary=binary)
        self.login = ["--user", "admin", "--password-file", folder / "password"]

    def invite(self, name: str, *flags: object) -> str:
        [token] = done(self.ask("site", "invite", name, "--keyspace", "k", *flags)).out.splitlines()
        return str(token)

    def sites(self) -> dict[str, Any]:
        return {site["name"]: site for site in json.loads(done(self.ask("site", "list", "--json")).out)["sites"]}

    def wait_for(self, *rows: tuple[str, int]) -> None:
        until(lambda: sorted((row["site"], row["k"]) for row in self.cql("SELECT site, k FROM k.t", "--json", *self.login).rows()), list(rows))


def until(read: Callable[[], object], expected: object) -> None:
    end = time.monotonic() + 90
    while (seen := read()) != expected:
        assert time.monotonic() < end, f"{seen} is not {expected}"
        time.sleep(0.5)


@test
def one_step() -> None:
    """A token admits one box with its stored rows, a mistake says what to do, and a revocation holds at once"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box, Box(folder / "b") as other:
        refused(box.ask("site", "invite", "north", "--keyspace", "k"), "--admin-password-file")
        refused(hub.ask("site", "invite", "no rth", "--keyspace", "k"), "letters")
        refused(hub.ask("site", "invite", "north", "--keyspace", "ringlet_fleet"), "reserved")
        refused(hub.ask("site", "invite", "north", "--keyspace", "k", "--address", "hub.invalid"), "--host-names")
        refused(hub.ask("site", "revoke", "north"), "no site north")
        token = hub.invite("north")
        refused(box.ask("hub", "join", token[:-8]), "incomplete")
        refused(hub.ask("hub", "join", token), "on the site")
        hub.stop()
        refused(box.ask("hub", "join", token), "--keep-trying")
        hub.start()
        box.write(1)
        for _ in range(2):
            assert done(box.ask("hub", "join", token)).out.startswith("joined: site north")
        assert token[:40] not in done(box.ask("log")).out
        refused(other.ask("hub", "join", token), "was used")
        hub.wait_for(("north", 1))
        refused(box.ask("uplink", "set", "hub", "--site", "south"), "hub leave")
        refused(box.ask("uplink", "remove", "hub"), "hub leave")
        done(box.cql("CREATE TABLE k.hits (k int PRIMARY KEY, n counter)"))
        assert "data sets: k.hits\n" in done(box.ask("hub")).out
        done(hub.ask("site", "set", "north", "--daily-limit", "1G"))
        north = hub.sites()["north"]
        assert north["month_bytes"] > 0 and north["version"] and north["daily_limit_bytes"] == 1 << 30, north
        refused(hub.ask("site", "invite", "north", "--keyspace", "k"), "--replace")
        done(hub.ask("site", "revoke", "north"))
        refused(box.ask("hub", "report"), "revoked")
        assert "no hub" in done(box.ask("hub", "leave")).out
        done(hub.ask("site", "remove", "north"))
        assert not hub.sites()


@test
def renamed_and_late() -> None:
    """`compare` follows the hub's names, a type grows, and rows of any size below the hub's horizon count as lost"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
        box.write(1)
        done(box.ask("hub", "join", hub.invite("north")))
        hub.wait_for(("north", 1))
        done(hub.cql("ALTER TABLE k.t ADD w double; CREATE TABLE k.r (site text, k int, v text, PRIMARY KEY ((site, k))) "
                     "WITH retention = {'max_age': '1s'}; INSERT INTO k.r (site, k) VALUES ('', 0)", *hub.login))
        done(box.cql("CREATE TYPE k.p (x int); ALTER TABLE k.t ADD (w text, site text, p frozen<p>); "
                     "INSERT INTO k.t (k, w, site, p) VALUES (2, 'a', 'b', {x: 1})"))
        hub.wait_for(("north", 1), ("north", 2))
        done(box.cql("ALTER TYPE k.p ADD y int; INSERT INTO k.t (k, p) VALUES (3, {x: 1, y: 2})"))
        hub.wait_for(("north", 1), ("north", 2), ("north", 3))
        against_hub = ["--site", "north", "--with", f"127.0.0.1:{hub.port}", "--with-user", "admin",
                       "--with-password-file", folder / "password", *box.cql_flags()]
        done(ringlet("compare", "k.t", *against_hub))
        done(hub.cql("CREATE TABLE k.o (site text, k int, c int, PRIMARY KEY ((site, k), c)) WITH CLUSTERING ORDER BY (c DESC)", *hub.login))
        done(box.cql("CREATE TABLE k.o (k int, c int, PRIMARY KEY (k, c));" + "".join(f"INSERT INTO k.o (k, c) VALUES (0, {c});" for c in range(3))))
        until(lambda: len(hub.cql("SELECT c FROM k.o", "--json", *hub.login).rows()), 3)
        assert done(ringlet("compare", "k.o", *against_hub)).out.startswith("3 rows")

        until(lambda: hub.cql("SELECT k FROM k.r", "--json", *hub.login).rows(), [])
        late = "".join(f"INSERT INTO k.r (k, v) VALUES ({size}, '{'x' * size}') USING TIMESTAMP {size};" for size in (1, 600_000))
        done(ringlet("cql", "127.0.0.1", box.port, stdin="CREATE TABLE k.r (k int PRIMARY KEY, v text);" + late))
        until(lambda: json.loads(box.ask("uplink", "--json").out)["uplinks"][0]["lost_rows"], 2)

        done(hub.cql("ALTER KEYSPACE k WITH retention = {'max_age': '1s'}", *hub.login))
        done(box.ask("uplink", "pause", "hub"))
        urllib.request.urlopen(f"http://127.0.0.1:{box.http_port}/write?db=k", b"new_to_the_hub v=1").close()
        done(hub.cql("INSERT INTO k.r (site, k) VALUES ('', 0)", *hub.login))
        until(lambda: hub.cql("SELECT k FROM k.r", "--json", *hub.login).rows(), [])  # so the earlier reading is too old as well
        done(box.ask("uplink", "resume", "hub"))
        until(lambda: json.loads(box.ask("uplink", "--json").out)["uplinks"][0]["lost_rows"], 3)


@test
def new_ca_and_rebuild() -> None:
    """A site of two nodes is no clone, follows a new CA, and sends a rebuilt hub what its backup lacks"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
        entry = ["--join", f"127.0.0.1:{box.peer_port}", "--token", done(box.ask("invite")).out.strip()]
        with Box(folder / "b", *entry) as second:
            until(lambda: second.ask("hub").code, 0)
            box.write(1)
            done(box.ask("hub", "join", hub.invite("north")))
            for node in (second, box, second, box):
                done(node.ask("hub", "report"))
            north = hub.sites()["north"]
            assert north["nodes"] == 2 and north["state"] != "cloned", north
            refused(hub.ask("cert", "rotate-ca"), "north")
            done(box.ask("hub", "report"))
            assert "lacks" not in done(hub.ask("cert", "rotate-ca")).out
            done(box.ask("hub", "report"))

            (folder / "key").touch(0o600)
            (folder / "key").write_text(os.urandom(32).hex())
            assert "lacks the CA" in repr(done(hub.ask("snapshot", "--name", "plain", "--to", folder / "plain")))
            assert not any(b"PRIVATE KEY" in file.read_bytes() for file in (folder / "plain").rglob("*") if file.is_file())
            done(hub.ask("snapshot", "--name", "monday", "--to", folder / "usb", "--key-file", folder / "key"))
            box.write(2)
            hub.wait_for(("north", 1), ("north", 2))
            hub.kill()
            shutil.rmtree(hub.data)
            hub.start()
            refused(box.ask("hub", "report"), "certificate")
            done(hub.ask("restore", "monday", "--from", folder / "usb", "--key-file", folder / "key"))
            for node in (box, second):
                done(node.ask("hub", "report"))
            hub.wait_for(("north", 1), ("north", 2))
            assert "need a review" in hub.ask("status").out
            done(hub.ask("site", "reviewed"))
            assert "restored" not in done(hub.ask("site")).out


@test
def grown_hub() -> None:
    """Health names a site that knows one node of its hub, and that node leaves only once the site knows another"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
        done(box.ask("hub", "join", hub.invite("north")))
        with Box(folder / "second", "--join", f"127.0.0.1:{hub.peer_port}", "--token", done(hub.ask("invite")).out.strip()) as second:
            second.login = hub.login
            until(lambda: "1 site is dependent on one node" in hub.ask("status").out, True)
            until(lambda: "cut off: north" in hub.ask("decommission").err, True)
            done(box.ask("uplink", "set", "hub", "--to", f"127.0.0.1:{hub.port},127.0.0.1:{second.port}"))
            done(box.ask("hub", "report"))
            hub.invite("south")
            until(lambda: "dependent on one node" in hub.ask("status").out, False)
            until(lambda: "have not reported which nodes they know: south" in hub.ask("decommission").err, True)
            until(lambda: len(json.loads(second.ask("ring", "--json").out)["nodes"]), 1)
            hub.kill()
            until(lambda: box.ask("hub", "report").code, 0)


@test
def stranded_on_purpose() -> None:
    """With --strand-sites, the only node that a site knows may leave"""
    with Folder() as folder, Hub(folder) as hub, Box(folder / "a") as box:
        done(box.ask("hub", "join", hub.invite("north")))
        with Box(folder / "second", "--join", f"127.0.0.1:{hub.peer_port}", "--token", done(hub.ask("invite")).out.strip()):
            until(lambda: hub.ask("ring").out.count(" up "), 2)
            until(lambda: "cut off: north" in hub.ask("decommission").err, True)
            until(lambda: hub.ask("decommission", "--strand-sites").code, 0)


def bills(hub_binary: str | None, site_binary: str | None) -> None:
    with Folder() as folder, Hub(folder, hub_binary) as hub, Box(folder / "a", binary=site_binary) as box:
        def read_meter(day: int) -> None:
            line = f"meter kwh={10 * day} {1_767_139_200 + 86400 * day}"  # day 0 is 31 December 2025
            urllib.request.urlopen(f"http://127.0.0.1:{box.http_port}/write?db=k&precision=s", line.encode()).close()

        def bill(month: str, *flags: str) -> Outcome:
            return hub.ask("report", "k.meter", "--month", month, "--every", "1mo", "--aggregate", "increase", *flags)

        def select() -> Outcome:
            return hub.cql("SELECT kwh FROM k.meter", *hub.login)

        read_meter(0)
        done(box.ask("hub", "join", hub.invite("north"), "--report-every", "1s"))
        read_meter(20)
        until(lambda: ",200\n" in bill("2026-01").out, True)
        if hub_binary is None:
            until(lambda: bill("2026-01", "--require-complete").code, 0)
            assert "incomplete" not in done(select()).err
        done(box.ask("uplink", "pause", "hub"))
        read_meter(31)
        done(box.ask("hub", "report"))
        if hub_binary is None:
            until(lambda: "the site north is lagging" in done(select()).err, True)
        if hub_binary is None and site_binary is None:
            incomplete = bill("2026-01", "--require-complete")
            refused(incomplete, "north is lagging and has delivered its rows only through 2026-01-31")
            assert incomplete.code == 1 and not incomplete.out, incomplete
            done(bill("2025-12", "--require-complete"))
            assert done(ringlet("export", "k.meter", "-", *hub.cql_flags(), *hub.login)).err.count("north is lagging") == 1
            query = urllib.request.Request(f"http://127.0.0.1:{hub.http_port}/query?db=k&q=SELECT+kwh+FROM+meter")
            query.add_header("Authorization", "Basic " + base64.b64encode(b"admin:a long secret").decode())
            with urllib.request.urlopen(query) as answer:
                assert "north" in json.load(answer)["results"][0]["messages"][0]["text"]
            query.add_header("Accept", "text/csv")
            with urllib.request.urlopen(query) as answer:
                assert "north is lagging" in answer.headers["X-Ringlet-Warning"] and b"north is" not in answer.read()
        done(box.ask("uplink", "resume", "hub"))
        flags = [] if hub_binary else ["--require-complete"]
        until(lambda: bill("2026-01", *flags).out.endswith(",310\n"), True)


@test
def complete_bill() -> None:
    """A hub warns while a site holds readings back, and `--require-complete` bills only once they have arrived"""
    bills(None, None)


@test
def bills_across_releases() -> None:
    """A hub learns the backlog of a site of the last release from its reports, and a hub of that release still gets all rows"""
    if not PREVIOUS:
        raise Skip("the last release's binary is missing")
    bills(None, PREVIOUS)
    bills(PREVIOUS, None)


def across_releases(hub_binary: str | None, site_binary: str | None) -> None:
    """One of the two runs the last release. It is upgraded in place while there is a backlog, goes back, is upgraded again and is finalized."""
    if not PREVIOUS:
        raise Skip("the published binary of the last release is missing")
    with Folder() as folder, Hub(folder, hub_binary) as hub, Box(folder / "a", binary=site_binary) as box:
        older = hub if hub_binary else box
        rows: list[tuple[str, int]] = []

        def write() -> None:
            """A row, and enough readings for a column block, with a field that the hub does not have yet."""
            step = len(rows)
            box.write(step)
            lines = "".join(f'boiler,unit={at % 2} temp={at / 4},field{step}="text" {step * 100 + at}\n' for at in range(100))
            urllib.request.urlopen(f"http://127.0.0.1:{box.http_port}/write?db=k&precision=s", lines.encode(), 60).close()
            rows.append(("north", step))

        def uplink() -> dict[str, Any]:
            return json.loads(done(box.ask("uplink", "--json")).out)["uplinks"][0]

        def check() -> None:
            hub.wait_for(*rows)
            until(lambda: len(hub.cql("SELECT temp FROM k.boiler", "--json", *hub.login).rows()), 100 * len(rows))
            until(lambda: uplink()["state"], "up to date")
            done(ringlet("compare", "k.boiler", "--site", "north", "--with", f"127.0.0.1:{hub.port}", "--with-user", "admin",
                         "--with-password-file", folder / "password", *box.cql_flags()))
            done(box.ask("hub", "report"))
            north = hub.sites()["north"]
            assert north["version"] == done(ringlet("--version", binary=box.binary)).out.split()[1], north
            assert (north["nodes"], north["lost_rows"], uplink()["refused_rows"]) == (1, 0, 0) and north["state"] != "cloned", north

        def active_format(node: Box) -> int:
            return json.loads(node.ask("status", "--json").out)["format"]["active"]

        write()
        done(box.ask("hub", "join", hub.invite("north")))
        check()
        write()
        check()
        for binary in (PREVIOUS, None, PREVIOUS, None):  # the first outage changes no release
            hub.kill()
            write()
            until(lambda: uplink()["waiting_rows"] > 0, True)
            older.binary = binary
            box.stop()
            hub.start()
            box.start()
            check()
        assert active_format(hub) != active_format(box)
        done(older.ask("ring", "finalize"))
        assert active_format(hub) == active_format(box)
        write()
        check()


@test
def previous_site() -> None:
    """A site of the last release joins this release's hub, sends its rows, backlog and reports, and is upgraded in place"""
    across_releases(hub_binary=None, site_binary=PREVIOUS)


@test
def previous_hub() -> None:
    """A hub of the last release takes this release's site with its rows, backlog and reports, and is upgraded in place"""
    across_releases(hub_binary=PREVIOUS, site_binary=None)


if __name__ == "__main__":
    run_all()
