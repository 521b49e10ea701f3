"""Rules for real plants, at a node and at its hub. alerts_test.py runs these tests."""

import json
import time
from pathlib import Path
from typing import Any

from answers import until
from free_port import free_port
from receivers import http, receiver
from suite import Folder, Node, done, refused, ringlet, test


class Plant:
    def __init__(self, node: Any, *login: str | Path) -> None:
        self.node, self.login = node, login

    def ask(self, words: str) -> Any:
        return ringlet(*words.split(), "--http-port", self.node.http_port, *self.login)

    def watch(self, words: str, table: str = "f") -> None:
        done(self.ask(f"alert add {words} --table p.{table} --every 1s"))

    def write(self, *lines: str) -> None:
        status, text = http(f"http://127.0.0.1:{self.node.http_port}/write?db=p&precision=ms", "\n".join(lines))
        assert status == 204, text

    def shown(self, action: str = "list") -> Any:
        return json.loads(done(self.ask(f"alert {action} --json")).out)

    def expect(self, *alerts: str) -> None:
        until(f"{alerts} fire", lambda: {f"{one['rule']} {one['tags']['room']}" for one in self.shown()["firing"]} == set(alerts))


@test
def plant_rules() -> None:
    """A band, a text and a dead probe fire for the listed rooms, and can be muted and dismissed by tag"""
    with Folder() as folder, Node(folder / "node", "--peer-port", 0) as node, receiver() as hook:
        plant = Plant(node)
        plant.write('f,room=a t=1,door="open",probe=1', 'f,room=b t=3,door="shut"', "f,room=c t=9")
        done(plant.ask(f"alert destination add ops --url {hook.url}"))
        plant.watch("band --to ops --column t --below 2 --above 5 --tag room=a --tag room=b --remind 1s")
        plant.watch("door --column door --equals open")
        plant.watch("dead --column probe --silent 1s")
        done(plant.ask("alert mute band --for 1h --tag room=b"))
        plant.write("f,room=b t=9", "f,room=a rssi=-60")
        plant.expect("band a", "band b", "door a", "dead a")
        until("a reminder arrives", lambda: any(change.get("reminder") for change in hook.changes("band")))
        assert {change["series"] for change in hook.changes("band")} == {"room=a"}
        listed = done(plant.ask("alert set band --below 0")).out
        assert "room=a|b t outside 0 to 5, reminds every 1s" in listed and "band is muted for room=b" in listed, listed
        assert plant.shown("dismiss dead --tag room=a")["dismissed"] == 1
        done(plant.ask("alert unmute band --tag room=b"))
        plant.write('f,room=a t=1,door="shut"', "f,room=a t=99 1000")
        plant.expect("band b")
        until("the muted alert arrives", lambda: any(change["series"] == "room=b" for change in hook.changes("band")))
        until("the old row is counted", lambda: "door has skipped 1 row" in plant.ask("alert list").out)
        refused(plant.ask("alert set band --below 7"), "every value would fire")
        refused(plant.ask("alert set door --column t"), "has no text")
        refused(plant.ask("alert mute door --for 1h --tag rom=a"), "no tag rom")


@test
def active_hours() -> None:
    """A breach waits for its rule's hours, which stay through other changes until they are removed"""
    with Folder() as folder, Node(folder / "node", "--peer-port", 0, "--clock-trusted") as node:
        plant = Plant(node)
        plant.write("f,room=a t=9")
        hours = "-".join(time.strftime("%H:%M", time.gmtime(time.time() + (ahead + 9) * 3600)) for ahead in (2, 3))
        plant.watch(f"warm --column t --above 5 --hours {hours} --time-zone Asia/Tokyo")
        until("the breach is pending", lambda: plant.shown()["rules"][0]["pending"] == 1)
        assert plant.shown()["firing"] == []
        assert f"below 20, active {hours} Asia/Tokyo" in done(plant.ask("alert set warm --below 20")).out
        assert f'hours = "{hours}"' in done(plant.ask("setup export")).out
        refused(plant.ask("alert set warm --hours 8-18"), "two different times of day")
        refused(plant.ask("alert set warm --time-zone Tokyo"), "is unknown")
        done(ringlet("alert", "set", "warm", "--hours", "", "--http-port", node.http_port))
        plant.expect("warm a")
        exported = done(plant.ask("setup export")).out
        assert "\nhours = " not in exported and "time_zone" not in exported, exported


@test
def error_codes() -> None:
    """Any other value than the expected text fires, also as a number, and the message names it"""
    with Folder() as folder, Node(folder / "node", "--peer-port", 0) as node:
        plant = Plant(node)
        plant.write('f,room=a error="none"', 'f,room=b error="none"', 'f,room=c error="none"')
        plant.watch("fault --column error --not-equals none")
        plant.write('f,room=a error="E21"', "f,room=b error=7i", "f,room=c t=1")
        plant.expect("fault a", "fault b")
        listed = done(plant.ask("alert list")).out
        assert "error is not none" in listed and 'error is "E21", not "none"' in listed, listed
        plant.write('f,room=a error="none"', 'f,room=b error="none"')
        plant.expect()
        refused(plant.ask("alert set fault --column t"), "has no text", "give --not-equals a whole number")


@test
def site_and_hub() -> None:
    """A site and its hub agree on a lasting value, a row out of order and a roll-up's window"""
    with Folder() as folder:
        password = folder / "password"
        password.touch(0o600)
        password.write_text("a-long-secret")
        with Node(folder / "hub", "--peer-port", free_port(), "--admin-password-file", password) as there, Node(folder / "site", "--peer-port", 0) as here:
            hub, site = Plant(there, "--user", "admin", "--password-file", password), Plant(here)
            now = int(time.time() * 1000)
            site.write(f"f,room=a t=0 {now}", f"f,room=c t=999 {now - 3_610_000}")
            done(site.ask("rollup add p.f --every 1h"))
            done(site.ask("hub join --every 1s " + done(hub.ask("site invite north --keyspace p")).out))
            until("the hub has the window", lambda: "999" in there.cql("SELECT t_max FROM p.f_3600s", *hub.login).out, 120)
            until("the hub has the table", lambda: there.cql("SELECT t FROM p.f", *hub.login).code == 0)
            for plant in (site, hub):
                plant.watch("mean --column t_max --above 500 --late 65m", "f_3600s")
                plant.watch("warm --column t --above 50 --for 2s --tag room=a --tag room=b")
            until("both have seen the first row", lambda: all(plant.shown()["rules"][1]["series"] for plant in (site, hub)))
            site.write(f"f,room=a t=99 {now - 60_000}", "f,room=b t=99")
            for plant in (site, hub):
                plant.expect("warm b", "mean c")
            until("both have the past event", lambda: all(sum(one["past"] for one in plant.shown("history")["history"]) == 2 for plant in (site, hub)))
            until("the hub has confirmed", lambda: not any(one["unconfirmed"] for one in hub.shown()["firing"]))
            assert done(there.cql("SELECT site FROM ringlet_fleet.deliveries", "--json", *hub.login)).rows() == [{"site": "north"}]
