"""Alerts and proxies, as a user sets them up. The address rule is tested only as a pure function, in tests/unit/net_client."""

import base64
import contextlib
import json
import os
import random
import socket
import time
from collections.abc import Callable
from typing import Any

import delivery_cases  # noqa: F401 (it registers its tests)
import mail_cases  # noqa: F401 (likewise)
import name_cases  # noqa: F401 (likewise)
import rule_cases  # noqa: F401 (likewise)
from answers import until
from members import CAN_CUT, Member, Ring, replicated, rule
from receivers import RESPONSE_TEXT, Receiver, active_sensors, alertmanager, cut_off, http, port_of, receiver, self_signed, tinyproxy
from servers import Bucket, web_server
from suite import Folder, Skip, done, refused, ringlet, run_all, test

CYCLES = int(os.environ.get("RINGLET_ALERT_CYCLES", "0"))
READINGS = "CREATE TABLE plant.readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts))"
WARM = "add warm --table plant.readings --column value --above -15 --clear -17.5 --every 1s"
SECRET = "hush4711"


def slow_test(function: Callable[[], None]) -> None:
    if CYCLES:
        test(function)


def alert(node: Member, words: str) -> Any:
    return node.ask("alert", *words.split())


def shown(node: Member, words: str = "list") -> Any:
    return json.loads(done(alert(node, f"{words} --json")).out)


def write(node: Member, sensor: str, value: float, level: str = "ONE") -> None:
    done(node.ask("cql", "-e", f"CONSISTENCY {level}; INSERT INTO plant.readings (sensor, ts, value) VALUES ('{sensor}', toTimestamp(now()), {value})"))


def watch(ring: Ring, **destinations: str) -> Any:
    """Adds the rule `warm`, with a destination for each format, and returns the first node."""
    node = ring.members[0]
    done(node.ask("cql", "-e", f"{replicated('plant', ring.size)}; {READINGS}"))
    for name, url in destinations.items():
        done(alert(node, f"destination add {name} --url {url} --format {name}" + " --hold 1s" * (name == "alertmanager")))
    done(alert(node, f"{WARM} --to {','.join(destinations)}"))
    return node


def expect(hook: Receiver, name: str, sensor: str, *states: str) -> None:
    until(f"{name} reports {states} for {sensor!r}", lambda: len(hook.states(name, sensor)) >= len(states), 180)
    assert hook.states(name, sensor) == list(states), hook.changes(name)


def has_failed(node: Member) -> bool:
    destination = shown(node, "attempts json")
    return bool(destination["waiting"] and destination["attempts"] and not destination["attempts"][0]["delivered"])


def evaluator(ring: Ring) -> Any:
    address = until("a node evaluates", lambda: shown(ring.members[0])["evaluator"])
    return next(member for member in ring.members if member.address == address.partition(":")[0])


@test
def one_node() -> None:
    """every format gets an alert through a cut network and kill -9, and a device's name reaches no header or terminal"""
    sensor, escaped = 'a"\r\nX-Sensor: \x1b[2J', r'a"\x0d\x0aX-Sensor: \x1b[2J'
    with Ring(1) as ring, receiver() as hook, alertmanager(ring.path) as manager:
        node = watch(ring, json=hook.url, text=f"{hook.url}/text", alertmanager=manager)
        done(alert(node, "add quiet --to json --table plant.readings --tag sensor=door --silent 1s --every 1s"))
        done(alert(node, f"heartbeat --url {hook.url}/alive --every 1s"))
        with cut_off(hook.url, manager):
            write(node, "door", -20)
            write(node, sensor, -3)
            until("a delivery has failed", lambda: has_failed(node))
            node.kill()
        node.start()
        expect(hook, "warm", escaped, "firing")
        until("Alertmanager has it", lambda: active_sensors(manager))
        assert "-3" in until("the text arrives", lambda: hook.at("/text"))[0].body
        assert 'ringlet_alert_firing{rule="warm"} 1' in http(f"http://{node.address}:8080/metrics")[1]
        listed = done(alert(node, "list")).out
        assert "X-Sensor" in listed and "\x1b" not in listed and "value above -15, clears at -17.5" in listed, listed
        write(node, sensor, -18)
        expect(hook, "warm", escaped, "firing", "resolved")
        until("Alertmanager has resolved it", lambda: not active_sensors(manager))
        until("the history has both", lambda: [change["state"] for change in shown(node, "history warm")["history"]] == ["resolved", "firing"])
        expect(hook, "quiet", "door", "firing")
        assert shown(node, "dismiss quiet --series sensor=door")["dismissed"] == 1
        assert until("the heartbeat arrives", lambda: hook.at("/alive"))[0].method == "GET"
        assert not any("X-Sensor" in str(request.headers) for request in hook.requests)


@test
def commands() -> None:
    """rules and destinations can be changed, and mistakes get an error that names them"""
    with Ring(1) as ring, receiver() as hook:
        node = watch(ring, json=hook.url)
        for words, error in {"add": "alert add requires NAME", "add x": "exactly one", "add x --silent 5": "duration", "mute warm": "--for",
                             f"{WARM} --above nan": "not a number", f"{WARM} --tag a": "TAG=VALUE", "add x --above 1": "--column",
                             "remove warm --for 1h": "does not apply", "destination add x": "--url", "destination x": "followed by"}.items():
            outcome = alert(node, words)
            assert outcome.code == 2 and error in outcome.err, (words, outcome)
        for words, error in {f"{WARM} --late 2h": "warm already exists with other settings",
                             f"{WARM} --replace --to nobody": "nobody", f"{WARM} --replace --column no_such": "no_such",
                             "destination remove json": "warm", "test nobody": "nobody", "attempts nobody": "nobody"}.items():
            refused(alert(node, words), error)
        for member in ('"for": 5', '"limit": 1', '"to": "json"', '"tags": [1]', '"for_seconds": 18446744073709551615'):
            status, text = http(f"http://{node.address}:8080/api/v1/alerts", f'{{"name": "x", "kind": "health", {member}}}')
            assert status == 400 and member.split('"')[1] in text, text
        until("a rule without rows says so", lambda: "warm has found no row from the last 1h" in done(alert(node, "list")).out)
        assert "warm is muted until" in done(alert(node, "mute warm --for 1h")).out
        assert shown(node, "unmute warm")["rules"][0]["muted_until_ms"] is None
        assert shown(node, "pause json")["destinations"][0]["paused"]
        assert not shown(node, "destination resume json")["destinations"][0]["paused"]
        assert shown(node, f"{WARM} --for 5m --replace")["rules"][0]["for_seconds"] == 300
        assert shown(node, "remove warm")["rules"] == shown(node, "destination remove json")["destinations"] == []


@test
def secrets() -> None:
    """a redirect is not followed, and neither a URL nor a response shows in output, errors or the log"""
    with Ring(1) as ring, receiver() as hook:
        url = f"{hook.url.replace('//', f'//me:{SECRET}%2F@')}/{SECRET}?k={SECRET}"
        node, login = watch(ring, json=url), base64.b64encode(f"me:{SECRET}/".encode()).decode()
        seen = [done(alert(node, "test json"))]
        for hook.status in (307, 500):
            refused(outcome := alert(node, "test json --json"), str(hook.status))
            seen.append(outcome)
        assert [(r.path, r.headers["Authorization"]) for r in hook.requests] == [(f"/{SECRET}?k={SECRET}", f"Basic {login}")] * 3
        for wrong in (url.replace("http", "ftp"), url.replace("%2F", "/")):
            refused(outcome := alert(node, f"destination add x --url {wrong}"), "URL")
            seen.append(outcome)
        (ring.path / "token").write_text(f"Bearer {SECRET}\n")
        seen += [alert(node, f"destination add x --url {hook.url} --authorization-file {ring.path}/token"), alert(node, "test x")]
        assert hook.requests[-1].headers["Authorization"] == f"Bearer {SECRET}"
        api = f"http://{node.address}:8080"
        text = http(f"{api}/api/v1/alerts/destinations?url={SECRET}", json.dumps({"name": "y", "URL": url}))[1]
        text += "".join(http(api + path)[1] for path in ("/api/v1/alerts", "/api/v1/health", "/metrics"))
        text += "".join(outcome.out + outcome.err for outcome in seen) + done(node.ask("log")).out + node.words()
        assert 'set the alert destination "json"' in text
        assert not [line for line in text.splitlines() if SECRET in line or login in line]
        assert RESPONSE_TEXT not in seen[1].out and RESPONSE_TEXT in seen[2].out  # of the refusal, but not of the redirect
        assert RESPONSE_TEXT not in http(f"{api}/api/v1/health")[1] + done(node.ask("log")).out + node.words()


@test
def permissions() -> None:
    """only a superuser changes alerts or sees a destination's host, and others see the alerts of tables that they may read"""
    with Ring(1) as ring, receiver() as hook:
        node = watch(ring, json=hook.url)
        write(node, "vault", 0)
        until("it is in the history", lambda: shown(node, "history")["history"])
        (password := ring.path / "password").write_text(SECRET * 2)
        password.chmod(0o600)
        node.kill()
        node.launch("--admin-password-file", password)
        cql = ("cql", "--user", "admin", "--password-file", password, "-e")
        until("the role exists", lambda: node.ask(*cql, f"CREATE ROLE app WITH LOGIN = true AND PASSWORD = '{SECRET * 2}'").code == 0)
        api, login = f"http://{node.address}:8080/api/v1/alerts", f"app:{SECRET * 2}"
        for path in ("", "/mute", "/dismiss", "/destinations", "/destinations/test", "/destinations/pause"):
            assert http(api + path, '{"name": "json"}', login)[0] == 403
        for path in ("", "/destinations"):
            assert http(api + path, '{"name": "json"}', login, "DELETE")[0] == 403
        until("the state is loaded", lambda: "vault" in http(api, login=f"admin:{SECRET * 2}")[1])
        for may_read in (False, True):
            for status, text in (http(api, login=login), http(f"{api}/history", login=login)):
                assert status == 200 and ("vault" in text) == may_read and hook.url not in text, text
            done(node.ask(*cql, "GRANT SELECT ON plant.readings TO app"))


@test
def certificates() -> None:
    """HTTPS trusts --ca, and a clock that is decades behind the certificate is named as the cause"""
    with Ring(1) as ring:
        node = ring.members[0]
        (ca, own), (future_ca, future) = self_signed(ring.path / "now", 2020), self_signed(ring.path / "future", 2090)
        with receiver(own) as hook, receiver(future) as early:
            done(alert(node, f"destination add ops --url {hook.url}"))
            refused(alert(node, "test ops"), "--ca")
            refused(alert(node, f"destination add ops --replace --url {hook.url} --ca {ca.parent}/config"), "PEM")
            done(alert(node, f"destination add ops --replace --url {hook.url} --ca {ca}"))
            done(alert(node, "test ops"))
            done(alert(node, f"destination add early --url {early.url} --ca {future_ca}"))
            refused(alert(node, "test early"), "clock is behind: it says 20", "time server")
            assert len(hook.requests) == 1 and not early.requests


@test
def silent_receiver() -> None:
    """a receiver that never finishes its handshake delays neither another destination nor a shutdown"""
    with Ring(1) as ring, receiver() as hook, socket.create_server(("127.0.0.1", 0)) as silent:
        node, (ca, _) = ring.members[0], self_signed(ring.path / "now", 2020)
        done(alert(node, f"destination add ops --url {hook.url}"))
        done(alert(node, f"heartbeat --url https://127.0.0.1:{silent.getsockname()[1]} --ca {ca}"))
        silent.settimeout(60)
        with silent.accept()[0]:
            done(alert(node, "test ops"))
            assert shown(node, "attempts heartbeat")["attempts"] == []
            node.process.terminate()
            assert node.process.wait(10) == 0


@test
def proxy() -> None:
    """alerts, uplinks, backups and data sets pass tinyproxy with a login that stays secret, except to hosts that bypass it"""
    bucket, prices = Bucket(), "CREATE TABLE plant.prices (item text PRIMARY KEY, price int);"
    with Folder() as folder, Ring(1) as ring, web_server(bucket) as store, receiver() as closed:
        ca, own = self_signed(folder / "now", 2020)
        with receiver(own) as hook, tinyproxy(folder, SECRET, [9042, port_of(store), port_of(hook.url)]) as address:
            def tunnels(target: str) -> int:
                return int((folder / "proxy.log").read_text().count(f"CONNECT {target.rpartition('/')[2]} "))

            hub, node = ring.members[0], ring.member()
            outcome = ringlet("serve", "--data", node.data, "--proxy", f"plant:{SECRET}@{address}")
            assert outcome.code == 2 and "--proxy-password-file" in outcome.err and SECRET not in outcome.err, outcome
            (folder / "node.toml").write_text(f'proxy = "plant:{SECRET}@{address}"\nproxy-bypass = "localhost"\n')
            node.start("--config", folder / "node.toml")
            for words in (f"ops --url {hook.url} --ca {ca}", f"closed --url {closed.url}", f"near --url http://localhost:{port_of(closed.url)}"):
                done(alert(node, f"destination add {words}"))
            done(alert(node, "test ops"))
            done(alert(node, "test near"))
            refused(alert(node, "test closed"), f"proxy {address}", "403", "allow CONNECT")
            assert tunnels(hook.url) == 1 and len(closed.requests) == 1 and "Proxy-Authorization" not in str(hook.requests + closed.requests)

            done(node.ask("cql", "-e", f"{replicated('plant', 1)}; {READINGS}; {prices}"))
            done(node.ask("uplink", "add", "up", "--to", hub.address, "--to-ca", hub.data / "certs/ca.pem", "--table", "plant.readings", "--create-table"))
            write(node, "tunnelled", 1)
            until("the row arrives", lambda: "tunnelled" in hub.ask("cql", "-e", "SELECT * FROM plant.readings").out)
            assert tunnels(f"{hub.address}:9042")

            (folder / "t.cql").write_text(prices)
            (folder / "t.csv").write_text("item,price\nbolt,3\n")
            done(ringlet("dataset", "build", "plant.prices", "--schema", "t.cql", "--from", "t.csv", "--out", "set", folder=folder))
            bucket.objects = {str(path.relative_to(folder)): path.read_bytes() for path in (folder / "set").rglob("*") if path.is_file()}
            done(node.ask("dataset", "load", "plant.prices", f"{store}/set", "--switch"))
            loads = tunnels(store)
            done(node.ask("snapshot", "--name", "monday", "--to", "s3://127/backups", "--s3-endpoint", store.replace("127", "{bucket}", 1)))
            assert 0 < loads < tunnels(store)

            node.kill()
            (wrong := folder / "wrong").write_text(f"{SECRET}x")
            wrong.chmod(0o600)
            node.start("--proxy", f"plant@{address}", "--proxy-password-file", wrong)
            refused(alert(node, "test ops"), "user and password of --proxy")
            refused(outcome := node.ask("uplink", "check", "up"), "unreachable")
            assert "user and password of --proxy" in outcome.out, outcome
            assert SECRET not in node.words() + done(node.ask("cql", "-e", "SELECT * FROM system_views.settings")).out


@test
def healthy_ring() -> None:
    """a ring sends each change once, also after a cut network, and every node shows it"""
    with Ring(3) as ring, receiver() as hook:
        node = watch(ring, json=hook.url)
        with cut_off(hook.url):
            write(node, "a", 0, "ALL")
            until("a delivery has failed", lambda: has_failed(node))
        for member in ring.members:
            assert [change["tags"] for change in shown(member)["firing"]] == [{"sensor": "a"}]
        write(node, "a", -20, "ALL")
        expect(hook, "warm", "a", "firing", "resolved")
        assert len(hook.changes("warm")) == 2, hook.changes("warm")


@slow_test
def endless_response() -> None:
    """an attempt ends although the receiver keeps sending its headers"""
    def trickle(request: Any) -> None:
        with contextlib.suppress(OSError):
            request.wfile.write(b"HTTP/1.1 200 OK\r\nSlow: ")
            while request.wfile.write(b"x"):
                time.sleep(0.05)

    with Ring(1) as ring, web_server(trickle) as url:
        refused(alert(watch(ring, json=url), "test json"), "did not respond in time")


@slow_test
def random_kills() -> None:
    """every change arrives under one key, whenever the node is killed and whether or not packets are lost"""
    seed = int(os.environ.get("RINGLET_SEED", random.randrange(10**6)))
    print(f"RINGLET_SEED={seed}", flush=True)
    rng = random.Random(seed)
    with Ring(1) as ring, receiver() as hook, alertmanager(ring.path) as manager:
        node = watch(ring, json=hook.url, alertmanager=manager)
        for cycle in range(CYCLES):
            with cut_off(*rng.sample([hook.url, manager], rng.randrange(3)), how="DROP"):
                write(node, f"s{cycle}", 0)
                write(node, f"s{cycle - 1}", -20)
                time.sleep(rng.uniform(0, 2.5))
                node.kill()
            node.start()
        for cycle in range(CYCLES - 1):
            expect(hook, "warm", f"s{cycle}", "firing", "resolved")
        # If a kill falls within an alert's hold, Alertmanager ends that alert by itself, after its resolve_timeout of five minutes.
        until("Alertmanager has only the last", lambda: active_sensors(manager) == {f"s{CYCLES - 1}"}, 400)


@slow_test
def takeover() -> None:
    """another node reports a killed evaluator and delivers its queue, and the last node goes on without a majority"""
    with Ring(3) as ring, receiver() as hook, alertmanager(ring.path) as manager:
        done(alert(watch(ring, json=hook.url, alertmanager=manager), "add health --to json --health warn --every 1s"))
        first = evaluator(ring)
        others = [member for member in ring.members if member is not first]
        with cut_off(hook.url, manager, how="DROP"):
            write(first, "a", 0, "ALL")
            until("a delivery has failed", lambda: has_failed(first))
            first.kill()
        expect(hook, "warm", "a", "firing")
        until("the dead node is reported", lambda: any(first.address in c["text"] and "nodes_silent" in c["series"] for c in hook.changes("health")), 180)
        last, second = sorted(others, key=lambda member: member.address in shown(member)["evaluator"])
        second.kill()
        write(last, "a", -20)
        write(last, "b", 0)
        expect(hook, "warm", "a", "firing", "resolved")
        expect(hook, "warm", "b", "firing")
        until("Alertmanager agrees", lambda: active_sensors(manager) == {"b"}, 180)


@slow_test
def split_ring() -> None:
    """both sides of a split ring report their readings, and each alert ends once after it has healed"""
    if not CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    with Ring(3) as ring, receiver() as hook, alertmanager(ring.path) as manager:
        watch(ring, json=hook.url, alertmanager=manager)
        alone = evaluator(ring)
        others = [member for member in ring.members if member is not alone]
        try:
            for other in others:
                assert rule("-A", alone, other) and rule("-A", other, alone)
            for sensor, member in (("a", alone), ("b", others[0])):
                write(member, sensor, 0)
                expect(hook, "warm", sensor, "firing")
        finally:
            ring.heal()
        for sensor in "ab":
            write(alone, sensor, -20, "ALL")
            expect(hook, "warm", sensor, "firing", "resolved")
        until("Alertmanager agrees", lambda: not active_sensors(manager), 180)


run_all()
