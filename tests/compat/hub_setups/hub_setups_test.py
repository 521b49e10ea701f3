"""A hub sets up, diagnoses and watches real sites."""

import contextlib
import itertools
import json
import os
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from answers import until
from free_port import free_port
from hub_kit import Server, basic, start_hub
from stores import STORES_SETUP, Freezer, Store, closed_port, open_port, publishing
from suite import Folder, Outcome, Skip, done, refused, ringlet, run_all, test

SITES = int(os.environ.get("RINGLET_SETUP_SITES", "3"))
SECRET = "a-secret-in-the-path"
SETUP = """
allow = ["shorter-retention"]
[[keyspace]]
cql = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
[[table]]
cql = "CREATE TABLE plant.cold (unit text, time timestamp, t double, PRIMARY KEY (unit, time)) WITH retention = {'max_age': 'NUMBERd'}"
[[mqtt_rule]]
filter = "coldNUMBER/{unit}"
keyspace = "plant"
table = "cold"
[[alert_destination]]
name = "ops"
url = { file = "hook" }
[[alert]]
name = "warm"
kind = "above"
keyspace = "plant"
table = "cold"
column = "t"
limit = NUMBER
to = ["ops"]
"""


class Site(Server):
    def is_ready(self) -> bool:
        """One that rejects writes counts too."""
        with contextlib.suppress(OSError):
            return super().is_ready() or b"guardrail" in self.request("GET", "/readyz")[1]
        return False


class EarlierSite(Site):
    binary = os.environ.get("RINGLET_0_4")


class Fleet:
    def __init__(self, stack: contextlib.ExitStack, folder: Path) -> None:
        self.stack, self.folder, self.hub = stack, folder, start_hub(stack, folder)
        self.login = ["--user", "admin", "--password-file", folder / "password"]
        (folder / "secrets").mkdir()
        (folder / "secrets/hook").touch(0o600)
        (folder / "secrets/hook").write_text(f"http://127.0.0.1:{self.hub.http_port}/{SECRET}")
        self.consent = ["--hub-setup-key", done(ringlet("rollout", "key", folder / "key")).out.strip(), "--setup-secrets", folder / "secrets"]

    def ask(self, *words: object) -> Outcome:
        return ringlet(*words, "--http-port", self.hub.http_port, *self.login)

    def cql(self, statement: str) -> Outcome:
        return ringlet("cql", "--port", self.hub.port, "--json", "-e", statement, *self.login)

    def join(self, name: str, *flags: object, kind: type[Site] = Site) -> Server:
        site = kind(self.stack, self.folder / f"{name}-{free_port()}", "--memory", "64M", "--shards", 1, *flags)
        site.api("hub", action="join", token=self.hub.invite(name, replace=True), report_seconds=1, every_seconds=0)
        return site

    def sign(self, text: str, revision: int) -> Path:
        out = self.folder / f"{revision}.signed"
        (self.folder / "setup.toml").write_text(f"revision = {revision}\n{text}")
        done(ringlet("rollout", "sign", self.folder / "setup.toml", "--signing-key", self.folder / "key", "--sites", "site*", "--out", out))
        return out

    def offer(self, file: Path) -> Outcome:
        return self.ask("rollout", "add", file, "--share", 100)

    def column(self, name: str) -> list[Any]:
        return [site[name] for site in self.hub.api("sites")["sites"]]

    def wait_for_revision(self, revision: int, count: int) -> None:
        until(f"{count} sites have revision {revision}", lambda: self.column("setup_revision").count(revision) == count)

    def wait_for_error(self, words: str) -> None:
        until(f"all sites say {words}", lambda: all(words in error for error in self.column("setup_error")))


@contextlib.contextmanager
def new_fleet() -> Iterator[Fleet]:
    with Folder() as folder, contextlib.ExitStack() as stack:
        yield Fleet(stack, folder)


def kill(node: Server) -> None:
    node.process.kill()
    node.process.wait()


@test
def three_changes() -> None:
    """Sites get a setup when they join and three changes from one command, one after an outage, and take no forged or replayed file"""
    with new_fleet() as fleet:
        first = fleet.sign(SETUP.replace("NUMBER", "11"), 1)
        done(fleet.offer(first))
        sites = [fleet.join(f"site{n}", *fleet.consent) for n in range(SITES)]
        fleet.wait_for_revision(1, SITES)
        kill(sites[0])
        second = fleet.sign(SETUP.replace("NUMBER", "22"), 2)
        done(fleet.offer(second))
        fleet.wait_for_revision(2, SITES - 1)
        sites[0].start()
        fleet.wait_for_revision(2, SITES)

        refused(fleet.offer(fleet.folder / "setup.toml"), "rollout sign")
        refused(fleet.offer(first), "older than revision 2")
        refused(fleet.offer(fleet.sign(SETUP.replace("NUMBER", "22") + "# edited", 2)), "another file as revision 2")
        done(fleet.ask("rollout", "remove", "setup"))
        done(fleet.offer(first))
        fleet.wait_for_error("not newer than this site's revision 2")
        altered = fleet.folder / "altered"
        altered.write_bytes(second.read_bytes().replace(b"limit = 22", b"limit = 99"))
        refused(fleet.offer(altered), "checksum")
        altered.write_bytes(first.read_bytes().replace(b"revision 1", b"revision 3"))
        done(fleet.offer(altered))
        fleet.wait_for_error("not signed with the key")
        assert "site0 has not applied a setup: " in done(fleet.ask("site", "list")).out
        done(fleet.ask("rollout", "remove", "setup"))
        assert not any(fleet.column("setup_error"))
        for site in sites:
            assert "cold22/{unit}" in json.dumps(site.api("mqtt")) and site.api("alerts")["rules"][0]["limit"] == 22
            assert "'22d'" in done(ringlet("cql", "--port", site.port, "-e", "DESCRIBE TABLE plant.cold")).out


@test
def secrets_and_addresses() -> None:
    """A missing secret stops a rollout until it is resumed, a diagnosis lacks it, and a site follows its hub to a new address and back"""
    with new_fleet() as fleet:
        hub, site, new_port = fleet.hub, fleet.join("site", *fleet.consent, "--hub-diagnose"), free_port()
        done(fleet.offer(fleet.sign(SETUP.replace("NUMBER", "11").replace("hook", "later") + f'[hub]\naddresses = ["127.0.0.1:{new_port}"]', 1)))
        fleet.wait_for_error("later")
        assert "STOPPED" in done(fleet.ask("rollout")).out and not site.api("alerts")["rules"]
        kill(site)
        site.start()
        site.api("hub", action="report")
        assert "later" in fleet.column("setup_error")[0], "a restart must not hide the error"
        (fleet.folder / "secrets/hook").rename(fleet.folder / "secrets/later")
        done(fleet.ask("rollout", "resume"))
        fleet.wait_for_revision(1, 1)
        assert "hub_move_failed" in json.dumps(site.api("health"))
        site.write("boiler temp=4711.25")
        report = done(fleet.ask("site", "diagnose", "site")).out
        assert all(part in report for part in ("hub_move_failed", "memory = 64M", "cold11", "applied revision 1")), report
        assert SECRET not in report and "4711.25" not in report

        def move_hub(port: int) -> None:
            kill(hub)
            hub.flags[1] = port
            hub.start()
            until("the site reports", lambda: site.request("POST", "/api/v1/hub", '{"action": "report"}')[0] == 200)
            assert site.api("hub")["addresses"] == [f"127.0.0.1:{port}"]
            site.write(f"boiler temp=1 {int(time.time() * 1000) - port}")

        move_hub(new_port)
        move_hub(hub.port)
        until("all readings arrive", lambda: hub.totals().get("site", [0])[0] == 3)


@test
def findings_and_names() -> None:
    """A site's bad finding is an alert of its own, a forgotten site is named, and a role without grants sees no name"""
    with new_fleet() as fleet:
        hub = fleet.hub
        (fleet.folder / "full.toml").write_text("[guardrails]\ndata_disk_usage_percentage_fail_threshold = 0\n")
        site = fleet.join("site-north", "--config", fleet.folder / "full.toml")
        refused(fleet.ask("site", "diagnose", "site-north"), "--hub-diagnose")
        done(fleet.ask("rollout", "add", fleet.sign("", 1), "--sites", "site-north"))
        hub.api("alerts", name="sites", kind="health", level="bad", every_seconds=1)
        [alert] = until("the alert fires", lambda: hub.api("sites") and hub.api("health")["healthy"] and hub.api("alerts")["firing"])
        assert all(part in json.dumps(alert) for part in ("site-north", "cause", "guardrail")), alert
        refused(fleet.ask("alert", "mute", "sites", "--for", "1h", "--tag", "site=north"), "subject for a site")
        assert fleet.column("setup_revision") == [None]

        done(fleet.cql("CREATE ROLE guest WITH LOGIN = true AND PASSWORD = 'a guest password'"))
        guest = basic("guest", "a guest password")
        for path, methods in hub.api("openapi.json")["paths"].items():
            assert "get" not in methods or b"site-north" not in hub.request("GET", path, login=guest)[1], path
        done(fleet.cql("GRANT SELECT ON KEYSPACE ringlet_fleet TO guest"))
        assert b"site-north" in hub.request("GET", "/api/v1/health", login=guest)[1]

        done(fleet.ask("site", "remove", "site-north"))
        until("the hub names the site", lambda: site.request("POST", "/api/v1/hub", '{"action": "report"}') and hub.api("sites")["unknown"])
        assert "log in: site-north" in done(fleet.ask("site", "list")).out and "sites_unknown" in json.dumps(hub.api("health"))


@test
def replaced_box() -> None:
    """A replaced box's backlog counts as lost, its part of a window stays, and the hub's own roll-up cannot take that table"""
    with new_fleet() as fleet:
        start_ms = (int(time.time()) // 3600 - 2) * 3_600_000
        rollup = ("rollup", "add", "plant.boiler", "--every", "1h")

        def fill(site: Server, seconds: range, value: int, *window: float) -> None:
            site.write("".join(f"boiler temp={value} {start_ms + 1000 * at}\n" for at in seconds))
            done(ringlet(*rollup, "--http-port", site.http_port))
            until(f"the hub has {window}", lambda: window in [
                tuple(row.values()) for row in fleet.cql("SELECT samples, temp_avg, temp_min, temp_max FROM plant.boiler_3600s").rows()])

        old = fleet.join("north")
        fill(old, range(30), 1, 30, 1, 1, 1)
        refused(fleet.ask(*rollup), "sites fill plant.boiler_3600s")
        until("nothing waits", lambda: old.api("uplinks")["uplinks"][0]["waiting_rows"] == 0)
        done(ringlet("uplink", "pause", "hub", "--http-port", old.http_port))
        old.write("".join(f"door open=1 {start_ms + at}\n" for at in range(50)))
        until("the backlog is reported", lambda: fleet.column("backlog_rows") == [50])
        kill(old)
        new = fleet.join("north")
        assert fleet.column("lost_rows") == [50]
        fill(new, range(30, 35), 8, 35, 2, 1, 8)
        fill(new, range(35, 40), 10, 40, 3, 1, 10)
        kill(new)
        done(fleet.ask("site", "noted", "north"))
        assert fleet.column("lost_rows") == [0]


@test
def replaced_key() -> None:
    """The offline key replaces a stolen key that has used the last revision, and that key never returns"""
    with new_fleet() as fleet:
        folder = fleet.folder
        public = {name: done(ringlet("rollout", "key", folder / name)).out for name in ("key", "offline", "new")}
        site = fleet.join("site", *fleet.consent, "--hub-offline-key", public["offline"].strip())
        done(fleet.offer(fleet.sign("", 2**53 - 1)))
        fleet.wait_for_revision(2**53 - 1, 1)

        def offer(key: str, endorser: str, revision: int) -> str:
            (folder / "public").write_text(public[key], encoding="utf-16")
            (folder / "empty.toml").write_text("")
            endorsement, common = folder / f"endorsed{revision}", ("--sites", "*", "--revision", revision)
            made = ringlet("rollout", "endorse", folder / "public", "--signing-key", folder / endorser, *common, "--out", endorsement, "--json")
            done(ringlet("rollout", "sign", folder / "empty.toml", "--signing-key", folder / key, "--endorsement", endorsement, *common,
                         "--out", folder / "signed"))
            done(fleet.offer(folder / "signed"))
            return str(json.loads(done(made).out)["key"])

        offer("new", "key", 1)
        fleet.wait_for_error("not endorsed by this site's offline key")
        fingerprint = offer("new", "offline", 2)
        fleet.wait_for_revision(2, 1)
        assert fleet.column("setup_key") == [fingerprint] and fleet.column("has_offline_key") == [True]
        kill(site)
        site.start()
        offer("key", "offline", 3)
        fleet.wait_for_error("never returns")
        done(fleet.ask("rollout", "remove"))
        done(fleet.offer(fleet.sign("", 4)))
        fleet.wait_for_error("not signed with the key")


@test
def renamed_source() -> None:
    """A source that is renamed under load, with a rule that is bound to it, loses no reading and gets no warning"""
    with new_fleet() as fleet:
        store = Store(fleet.stack, fleet.folder, 0, fleet.join("site0"))
        text = STORES_SETUP.partition("[[alert_destination]]")[0].replace("TOPIC", "cold").replace('{ value = "broker" }', f'"mqtt://127.0.0.1:{store.port}"')

        def rename(name: str) -> None:
            (fleet.folder / "setup.toml").write_text(text.replace('[[mqtt_source]]\nname = "store"', f'sources = ["{name}"]\n[[mqtt_source]]\nname = "{name}"'))
            done(ringlet("setup", "apply", fleet.folder / "setup.toml", "--http-port", store.site.http_port))
            until(f"{name} has subscribed", lambda: [(one["name"], one["state"]) for one in store.site.api("mqtt/sources")["sources"]] == [(name, "subscribed")])

        rename("first")
        with publishing([store.freezer], 0.005):
            for name in ("second", "third", "fourth"):
                rename(name)
        store.wait_for_all_readings()
        assert "mqtt_" not in ringlet("status", "--json", "--http-port", store.site.http_port).out.partition('"findings"')[2].partition("]")[0]
        assert "already connected" not in (fleet.folder / "mosquitto0.log").read_text()


def closed_targets() -> None:
    """An alert destination and an uplink that do not answer fail a trial without sending anything, also after a resume"""
    with new_fleet() as fleet:
        url = f"http://127.0.0.1:{closed_port(fleet.stack)}"
        files = {"site0": f'[[alert_destination]]\nname = "ops"\nurl = "{url}/"',
                 "site1": '[[mqtt_rule]]\nfilter = "a"\nkeyspace = "k"\ntable = "t"\n[[uplink]]\nname = "u"\nformat = "line-protocol"\n'
                          f'url = "{url}/write?db=a"\ntables = [{{ keyspace = "k", table = "t" }}]'}
        for revision, (name, text) in enumerate(files.items(), 1):
            fleet.join(name, *fleet.consent)
            done(fleet.ask("rollout", "add", fleet.sign(text, revision), "--sites", name))
        for _ in range(2):
            until("both stop", lambda: all("cannot connect to" in one["stopped"] for one in fleet.hub.api("rollouts")["rollouts"]))
            assert fleet.column("setup_revision") == [0, 0]
            for one in reversed(fleet.hub.api("rollouts")["rollouts"]):  # a later one would replace a stopped one
                done(fleet.ask("rollout", "resume", one["id"]))


def differing_stores() -> None:
    """Stores with their own brokers, limits and recipients get one file, and a wrong address and a wrong filter stop at the first, without a loss"""
    with new_fleet() as fleet:
        stores = [Store(fleet.stack, fleet.folder, n, fleet.join(f"site{n}", *fleet.consent)) for n in range(SITES)]
        nowhere, mail = closed_port(fleet.stack), open_port(fleet.stack)

        def text(topic: str = "cold", port: int = 0) -> str:
            return STORES_SETUP.replace("TOPIC", topic).replace("MAIL", str(mail)) + "".join(store.values(port) for store in stores)

        def rollout() -> dict[str, Any]:
            return dict(fleet.hub.api("rollouts")["rollouts"][0])

        def expect_return(revision: int, content: str, reason: str) -> None:
            done(fleet.offer(fleet.sign(content, revision)))
            stopped = until("the rollout stops", lambda: rollout()["stopped"], 120)
            assert f"went back from revision {revision}" in stopped and reason in stopped, stopped
            assert stopped in done(fleet.ask("rollout")).out
            assert [rollout()["counts"][state] for state in ("failed", "installing", "done")] == [1, 0, 0]
            fleet.wait_for_revision(1, SITES)

        done(fleet.offer(fleet.sign(text(), 1)))
        until("all have passed", lambda: rollout()["counts"]["done"] == SITES, 300)
        for store in stores:
            store.check_settings()
        with publishing([store.freezer for store in stores]):
            until("readings flow", lambda: all(store.stored() >= 5 for store in stores))
            expect_return(2, text(port=nowhere), "mqtt_source_failing")
            expect_return(3, text(topic="clod"), "the MQTT rule clod/{unit} has stored no reading")
            expect_return(4, text().replace('table = "cold"\n[[mqtt_source]]', 'table = "cold"\nsources = ["@listener"]\n[[mqtt_source]]'),
                          "the MQTT rule cold/{unit} has stored no reading")
        for store in stores:
            store.check_settings()
            store.wait_for_all_readings()
        until("all sites are well", lambda: set(fleet.column("state")) == {"ok"} and not any(fleet.column("setup_differences")))

        port = stores[0].site.http_port
        done(ringlet("alert", "set", "warm", "--above", 99, "--http-port", port))
        done(ringlet("mqtt", "source", "pause", "store", "--http-port", port))
        for words in ("site0 differs from its setup: alert warm was changed\n", "site0 reports mqtt_source_paused"):
            until(words, lambda words=words: words in done(fleet.ask("site", "list")).out)
        shown = done(ringlet("setup", "apply", fleet.folder / "setup.toml", "--dry-run", "--site", "site1", "--http-port", port)).out
        assert "value limit = 11 " in shown and "limit 99.0 -> 11.0" in shown, shown


def ring_goes_back() -> None:
    """A site of two nodes goes back from a wrong filter without a loss, whichever node the readings reach"""
    with new_fleet() as fleet:
        ports = [free_port(), free_port()]
        first = fleet.join("site", *fleet.consent, "--mqtt-port", ports[0])
        token = done(ringlet("invite", "--http-port", first.http_port)).out.strip()
        second = Site(fleet.stack, fleet.folder / "second", "--memory", "64M", "--shards", 1, *fleet.consent, "--mqtt-port", ports[1],
                      "--listen", "127.0.12.2", "--join", f"127.0.0.1:{first.peer_port}", "--token", token)
        rule = 'prune = true\n[[mqtt_rule]]\nfilter = "cold/{unit}"\nkeyspace = "plant"\ntable = "cold"\n'
        for revision, (host, port) in enumerate(zip(("127.0.0.1", "127.0.12.2"), ports, strict=True)):
            done(fleet.ask("rollout", "add", fleet.sign(rule, 2 * revision + 1), "--share", 100, "--trial", "off"))
            fleet.wait_for_revision(2 * revision + 1, 1)
            until("both nodes have the rule", lambda: all(node.api("mqtt")["rules"] for node in (first, second)))
            freezer = Freezer(fleet.stack, host, port)
            with publishing([freezer]):
                done(fleet.offer(fleet.sign(rule.replace("cold/", "clod/"), 2 * revision + 2)))
                fleet.wait_for_error(f"went back from revision {2 * revision + 2}, because the MQTT rule clod")
            assert (first, second)[revision].api("mqtt")["rules"][0]["stored"] == freezer.sent


def earlier_release() -> None:
    """The hub says why a site of 0.4.0 takes no values and halts when a setup breaks it, and a hub of 0.4.0 passes values on"""
    if not EarlierSite.binary:
        raise Skip("the binary of 0.4.0 is missing")
    valued = '[[alert]]\nname = "a"\nkind = "health"\nevery_seconds = { value = "every" }\n[values.site]\nevery = 77\n'
    with new_fleet() as fleet:
        old = fleet.join("site-old", *fleet.consent, kind=EarlierSite)
        done(fleet.offer(fleet.sign(valued, 1)))
        fleet.wait_for_error("rejects a setup with [values]")
        until("the rollout says so too", lambda: "upgrade the site" in done(fleet.ask("rollout")).out)
        site = fleet.join("site", *fleet.consent)
        fleet.wait_for_revision(1, 1)
        broken = f'[[mqtt_rule]]\nfilter = "a"\nkeyspace = "plant"\n[[mqtt_source]]\nname = "s"\nurl = "mqtt://127.0.0.1:{closed_port(fleet.stack)}"'
        done(fleet.ask("rollout", "add", fleet.sign(broken, 2), "--sites", "site-old", "--trial", "1h"))
        until("the rollout stops", lambda: "site-old has not gone back, although it reports mqtt_source_failing" in done(fleet.ask("rollout")).out)
        assert old.api("mqtt/sources")["sources"]

        fleet.hub = EarlierSite(fleet.stack, fleet.folder / "old-hub", "--memory", "128M", "--admin-password-file", fleet.folder / "password")
        site = fleet.join("site", *fleet.consent)
        refused(fleet.ask("rollout", "add", fleet.sign(valued, 3), "--share", 100, "--trial", "5m"), "too old for trials")
        done(fleet.offer(fleet.sign(valued, 3)))
        until("the site is done", lambda: fleet.hub.api("rollouts")["rollouts"][0]["counts"]["done"] == 1)
        assert site.api("alerts")["rules"][0]["every_seconds"] == 77


def taken_over_box() -> None:
    """After a take-over from a backup too, the dead box's backlog counts as lost and its part of a window stays"""
    with new_fleet() as fleet:
        start_ms = (int(time.time()) // 3600 - 2) * 3_600_000

        def fill(site: Server, seconds: range) -> None:
            site.write("".join(f"boiler temp=1 {start_ms + 1000 * at}\n" for at in seconds))
            done(ringlet("rollup", "add", "plant.boiler", "--every", "1h", "--http-port", site.http_port))  # or late rows wait a minute
            until("the window is whole", lambda: {"samples": seconds.stop} in fleet.cql("SELECT samples FROM plant.boiler_3600s").rows())

        old = fleet.join("north")
        old.write(f"boiler temp=1 {start_ms - 1}")
        done(ringlet("rollup", "add", "plant.boiler", "--every", "1h", "--http-port", old.http_port))
        done(ringlet("backup", "now", "--name", "last", "--to", fleet.folder / "usb", "--http-port", old.http_port))
        fill(old, range(30))
        until("nothing waits", lambda: old.api("uplinks")["uplinks"][0]["waiting_rows"] == 0)
        done(ringlet("uplink", "pause", "hub", "--http-port", old.http_port))
        old.write("".join(f"door open=1 {start_ms + at}\n" for at in range(50)))
        until("the backlog is reported", lambda: fleet.column("backlog_rows") == [50])
        kill(old)
        new = Site(fleet.stack, fleet.folder / "new", "--memory", "64M", "--shards", 1)
        done(ringlet("restore", "last", "--from", fleet.folder / "usb", "--take-over", "--http-port", new.http_port))
        new.api("hub", action="report")
        assert fleet.column("lost_rows") == [50]
        fill(new, range(30, 35))


def owner_keeps_control() -> None:
    """Without the owner's consent a setup touches no administrator and picks no backup destination, and it follows no link out of the secrets"""
    with new_fleet() as fleet:
        secrets, usb = fleet.folder / "secrets", fleet.folder / "usb"
        (secrets / "outside").symlink_to("../password")
        (secrets / "inside").symlink_to("hook")
        (secrets / "loop").symlink_to("loop")
        (secrets / "token").write_text("rl_" + "a" * 48)
        site = fleet.join("site", *fleet.consent)
        revisions = itertools.count(1)

        def expect(text: str, error: str = "") -> None:
            revision = next(revisions)
            done(fleet.offer(fleet.sign(text, revision)))

            def has_ended() -> bool:
                ringlet("hub", "report", "--http-port", site.http_port, "--user", "owner", "--password-file", secrets / "hook")
                return fleet.column("setup_revision") == [revision] or f"revision {revision}:" in fleet.column("setup_error")[0]

            until("the site has tried it", has_ended)
            [shown] = fleet.column("setup_error")
            assert error in shown if error else not shown, (text, shown)

        def restart(*flags: str) -> None:
            kill(site)
            site.flags = [flag for flag in site.flags if flag != "--hub-setup-admin"] + list(flags)
            site.start()

        owner = '[[role]]\nname = "owner"\nsuperuser = true\nlogin = true\npassword = { file = "inside" }\n'
        backup = f'[[backup_schedule]]\ndestination = "{usb}"\nevery_seconds = 3600\nkeep = 1\n'
        guest = '[[role]]\nname = "guest"\n'
        expect(backup, "line 2: the site must run with --hub-setup-admin")
        assert not usb.exists()
        restart("--hub-setup-admin")
        expect(owner.replace("inside", "outside"), "a link out of")
        expect(owner.replace("inside", "loop"), "cannot read")
        expect(owner + backup)
        restart()
        for text in (owner.replace("inside", "token"), guest + 'member_of = ["owner"]', guest + 'grants = ["ALTER ON ALL ROLES"]',
                     '[[token]]\nname = "t"\nrole = "owner"\nsecret = { file = "token" }'):
            expect(text, "an administrator")
        expect(owner + backup.replace("keep = 1", "keep = 2") + guest + 'grants = ["SELECT ON ALL KEYSPACES"]')


if __name__ == "__main__":
    if sys.argv[1:]:  # the group fleet names these slow ones
        test(taken_over_box)
        test(owner_keeps_control)
        test(closed_targets)
        test(differing_stores)
        test(ring_goes_back)
        test(earlier_release)
    run_all()
