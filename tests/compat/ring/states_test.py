"""Every state of a ring has a way out. Each test carries out the advice that Ringlet prints, and ends with a healthy ring."""

import json
import re
import shutil
import signal
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from members import NETWORK, Member, Ring, all_up, settled, states, until
from suite import Outcome, done, refused, ringlet, test

ROWS = 40


class ListedRing(Ring):
    """Nodes with --members. They are not started yet."""

    def __init__(self, size: int) -> None:
        names = ",".join(f"{NETWORK}.{number + 1}" for number in range(size))
        super().__init__(size, lambda _: ("--members", names, "--ring-secret-file", self.path / "secret"))

    def __enter__(self) -> "ListedRing":
        self.path = self.folder.__enter__()
        (self.path / "secret").touch(0o600)
        (self.path / "secret").write_text("0123456789abcdefghijklmnopqrstuvwxyz")
        for _ in range(self.size):
            self.member()
        return self


def cql(member: Member, text: str, *flags: str) -> Outcome:
    return ringlet("cql", "--host", member.address, "-e", text, *flags)


def count(member: Member, level: str = "ONE") -> int:
    answer = done(cql(member, f"CONSISTENCY {level}; SELECT count(*) AS n FROM k.t", "--json"))
    return int(json.loads(answer.out.splitlines()[-1])["n"])


def findings(member: Member) -> dict[str, dict[str, Any]]:
    return {each["code"]: each for each in json.loads(member.ask("status", "--json").out)["health"]["findings"]}


def request(member: Member, path: str, body: bytes | None = None) -> tuple[int, str]:
    """The status is 0 if there was no response."""
    try:
        with urllib.request.urlopen(f"http://{member.address}:8080{path}", body) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ""


def waits_because(member: Member, words: str) -> None:
    until(f"{member.address} says: {words}", lambda: words in request(member, "/readyz")[1])


def start(*members: Member) -> None:
    for member in members:
        member.launch()
    for member in members:
        until(f"{member.address} serves", member.serves)


def erase(member: Member) -> None:
    member.kill()
    shutil.rmtree(member.data)


def unmount(member: Member) -> Path:
    member.kill()
    return Path(member.data.rename(member.data.with_name("volume")))


def corrupt_metadata(member: Member) -> None:
    member.send(signal.SIGTERM)
    member.process.wait()
    content = bytearray((member.data / "metadata.db").read_bytes())
    content[200] ^= 1
    (member.data / "metadata.db").write_bytes(content)


def wait_for_votes(*members: Member) -> None:
    def all_vote(member: Member) -> bool:
        answer = member.ask("ring", "--json")
        return answer.code == 0 and all(node["votes"] for node in json.loads(answer.out)["nodes"])

    until("every node votes", lambda: all(all_vote(member) for member in members))


@contextmanager
def filled_ring(copies: int = 3) -> Iterator[list[Member]]:
    with ListedRing(3) as ring:
        start(*ring.members)
        inserts = "".join(f"INSERT INTO k.t (k, v) VALUES ({i}, '{'x' * 1000}');" for i in range(ROWS))
        keyspace = f"CREATE KEYSPACE k WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {copies}}}"
        done(cql(ring.members[0], f"{keyspace}; CREATE TABLE k.t (k int PRIMARY KEY, v text); CONSISTENCY ALL; {inserts}"))
        yield ring.members


def check_healthy(members: list[Member]) -> None:
    until("all nodes are up", lambda: all(member.serves() and all_up(member, *members) for member in members), 180)
    for member in members:
        settled(lambda member=member: done(member.ask("status")))
        until(f"{member.address} is ready", lambda member=member: request(member, "/readyz")[0] == 200)
        assert count(member) == ROWS
    assert settled(lambda: count(members[0], "ALL")) == ROWS


@test
def second_lost_disk() -> None:
    """a disk is lost while another node replaces itself: that is bad, every message names one command, and it heals the ring"""
    with filled_ring() as members:
        one, two, three = members
        erase(one)
        one.launch("--transfer-rate", "1")
        until("the first node streams", lambda: states(three)[one.address] == "replacing")
        wait_for_votes(one, three)
        erase(two)
        two.launch()
        command = f"`ringlet invite --replace {two.address} --accept-data-loss`"
        waits_because(two, command)
        one.kill()
        start(one)  # without the limit, and it still cannot finish
        until("status advises it", lambda: command in findings(three).get("last_copy", {}).get("todo", ""))
        status = three.ask("status")
        assert status.code == 1 and "decommission" not in status.out, status
        assert command in done(three.ask("ring")).out
        refused(three.ask("invite", "--replace", two.address), command)
        refused(three.ask("decommission", two.address), command)
        assert states(three)[one.address] == "replacing"

        done(three.ask(*command.strip("`").split()[1:]))
        check_healthy(members)
        assert "ringlet backup on" in findings(three)["member_replaced"]["todo"]


@test
def two_rings() -> None:
    """a disk returns after the members have founded an empty ring: both rings report it, and the minority accepts no writes"""
    with filled_ring() as members:
        one, two, _ = members
        volumes = [unmount(member) for member in members]
        start(*members)
        erase(one)
        volumes[0].rename(one.data)
        start(one)
        assert request(one, "/write?db=lines", b"m v=1")[0] != 204
        refused(cql(one, "CONSISTENCY ONE; INSERT INTO k.t (k) VALUES (-1)"), "another ring")
        assert request(one, "/readyz")[0] == 503 and count(one) == ROWS

        until("the empty ring notices", lambda: "members_split" in findings(two))
        full, empty = r"is at least \d+ \w+ old, and has 1 table with [\d.]+ KiB", r"is at least \d+ \w+ old, and has 0 tables"
        for member, own, other in ((one, full, empty), (two, empty, full)):
            status = member.ask("status")
            assert status.code == 1 and re.search(f"This node's ring {own}.* Theirs {other}", status.out), status
            assert not re.search("--replace|ring recover|decommission|lost its data", status.out + member.ask("ring").out), status
        assert request(two, "/readyz")[0] == 200 and "--replace" not in two.words()

        assert "stop every node of the other" in findings(one)["members_split"]["todo"]
        for member, volume in zip(members[1:], volumes[1:], strict=True):
            erase(member)
            volume.rename(member.data)
        start(*members[1:])
        check_healthy(members)
        done(cql(one, "INSERT INTO k.t (k) VALUES (0)"))


@test
def corrupt_member() -> None:
    """a member with corrupt metadata keeps its directory until the ring admits it, and then sets it aside with all its rows"""
    with filled_ring() as members:
        one, two, three = members
        corrupt_metadata(one)
        (one.data / "notes.txt").write_text("a file of somebody else")
        two.kill()
        one.launch("--must-exist")
        waits_because(one, f"other replicas are down: {two.address}")
        assert not (one.data / "set-aside").exists()
        start(two)
        check_healthy(members)
        assert (one.data / "notes.txt").exists() and "set-aside/1" in findings(one)["directory_set_aside"]["means"]

        wait_for_votes(*members)
        corrupt_metadata(one)
        (one.data / "schema.log").unlink()  # so that nothing can be rebuilt
        start(one)
        check_healthy(members)
        assert (one.data / "set-aside" / "2" / "metadata.db").exists()

        for member in members:
            member.kill()
        kept = one.data
        one.data = kept / "set-aside" / "1"
        one.start("--export-only")
        assert count(one) == ROWS
        one.kill()

        one.data = kept
        for entry in kept.iterdir():
            if entry.name != "set-aside":
                shutil.rmtree(entry) if entry.is_dir() else entry.unlink()
        erase(two)
        erase(three)
        for member in members:
            member.launch()
        waits_because(one, "founds no ring")
        waits_because(two, f"{one.address}:7000 (it is entering a ring)")


@test
def corrupt_last_copy() -> None:
    """a member with corrupt metadata and the only copy of rows waits for an operator's consent, and can be stopped meanwhile"""
    with filled_ring(copies=1) as (one, two, three):
        corrupt_metadata(one)
        one.launch()
        waits_because(one, "would lose the last copy")
        one.send(signal.SIGTERM)
        assert one.process.wait(30) == 0 and not (one.data / "set-aside").exists()

        one.launch()
        waits_because(one, "would lose the last copy")
        advised, = re.findall("`ringlet (invite [^`]+)`", json.loads(request(one, "/readyz")[1])["why"])
        done(two.ask(*advised.split()))
        until("it is back", lambda: all_up(two, one, three) and two.ask("status").code == 0)
        assert (one.data / "set-aside" / "1" / "metadata.db").exists()


@test
def replaced_member() -> None:
    """a disk that was not mounted for one start returns; a newer format, a lock and an unreadable file set nothing aside"""
    with filled_ring() as members:
        one = members[0]
        volume = unmount(one)
        start(one)
        check_healthy(members)
        wait_for_votes(*members)
        refused(ringlet("serve", "--data", one.data, "--listen", one.address, *one.flags), "")

        one.kill()
        (one.data / "FORMAT").write_text("999\n")
        one.launch()
        assert one.process.wait(60) != 0 and "start a newer release" in one.words()
        (one.data / "FORMAT").write_bytes((volume / "FORMAT").read_bytes())
        (one.data / "metadata.db").unlink()
        (one.data / "metadata.db").mkdir()
        one.launch()
        assert one.process.wait(60) != 0 and not (one.data / "set-aside").exists()

        erase(one)
        volume.rename(one.data)
        one.launch()
        until("the directory is set aside", (one.data / "set-aside" / "1" / "metadata.db").exists)
        check_healthy(members)
        assert not any("node_rejected" in findings(member) for member in members)  # it advises erasing the node


@test
def decommissioned_member() -> None:
    """a decommissioned node is not ready, and rejoins only with an empty directory, even if its metadata is corrupt"""
    with filled_ring() as members:
        one, two, three = members
        done(three.ask("decommission"))
        until("it has left", lambda: all_up(one, two) and all_up(two, one))
        until("it is not ready", lambda: request(three, "/readyz")[0] == 503)
        for end, words in ((Member.kill, "never rejoins it by itself"), (corrupt_metadata, "does not rejoin by itself")):
            end(three)
            three.launch()
            assert three.process.wait(60) == 2 and words in three.words() and "an empty --data" in three.words()
            assert all_up(one, two) and not (three.data / "set-aside").exists()
        erase(three)
        start(three)
        check_healthy(members)


@test
def worst_findings() -> None:
    """status and ring list show a peer's finding, which fails status only when rows are down to their last sound copy"""
    with filled_ring() as members:
        one, two, three = members
        assert "worst finding" not in (done(one.ask("status")).out + done(one.ask("ring")).out).lower()
        three.data.rename(three.data.with_name("moved"))
        line = f"  {three.address}: .*\\(bad, data_moved\\)"
        until("status shows it", lambda: re.search(line, done(one.ask("status")).out))
        assert one.ask("status").out.startswith("The node is healthy, but another node needs attention.")
        assert re.search(rf"{three.address} \| +up .* data_moved \(bad\)", done(one.ask("ring", "list")).out)

        two.data.rename(two.data.with_name("moved"))
        until("status fails", lambda: one.ask("status").code == 1)
        assert "Some rows of k.t have at most one sound replica" in one.ask("status").out
        status = one.ask("status", "--json")
        assert status.code == 1 and json.loads(status.out)["ring_health"]["endangered_tables"] == ["k.t"], status
        for member in (two, three):
            member.data.with_name("moved").rename(member.data)
        check_healthy(members)

        three.send(signal.SIGSTOP)
        nodes = json.loads(done(one.ask("ring", "--json")).out)["ring_health"]["nodes"]
        assert [node["address"] for node in nodes if "unknown" in node] == [three.address], nodes
