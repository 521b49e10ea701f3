"""--ring for compact, cleanup, scrub, verify, upgradesstables and repair. Run by restart_test.py."""

import json
import signal
import subprocess

from answers import until
from installed import InstalledMember, InstalledRing
from members import replicated, states
from suite import BINARY, done, flipped, refused, ringlet, test


def files_of(member: InstalledMember) -> int:
    return int(member.get("tables?find=k.t")["tables"][0]["sstables"])


@test
def maintenance() -> None:
    """Maintenance reaches every data node through one of them, in the order of a restart, and names what it left out or found corrupt"""
    with InstalledRing(flags_of=lambda number: ("--rack", f"rack{4 - number}")) as ring:
        one, two, three = ring.members
        done(two.ask("cql", "-e", f"{replicated('k')}; CREATE TABLE k.t (k int PRIMARY KEY, v text)"))
        for key in (1, 2):
            done(two.ask("cql", "-e", f"CONSISTENCY ALL; INSERT INTO k.t (k, v) VALUES ({key}, 'x')"))
            for member in ring.members:
                done(member.ask("flush"))
        assert "compacted 1 node" in done(two.ask("compact", "k", "--ring", "--nodes", three.address)).out
        assert list(map(files_of, ring.members)) == [2, 2, 1]
        for verb in ("compact", "cleanup", "scrub", "verify", "upgradesstables", "repair"):
            nodes = json.loads(done(two.ask(verb, "k.t", "--ring", "--json")).out)["nodes"]
            assert [(node["address"], node["state"], len(node["done"])) for node in nodes] == [(m.address, "done", 1) for m in (three, one, two)]
        assert list(map(files_of, ring.members)) == [1, 1, 1] and ring.starts() == [1, 1, 1]
        refused(two.ask("compact", "k.missing", "--ring"), "there is no table k.missing")
        assert two.ask("compact", "--ring", "--nodes", "").code == 2 and two.ask("compact", "--nodes", one.address).code == 2

        [sstable] = [path for path in (three.data / "sstables" / three.get("tables?find=k.t")["tables"][0]["id"]).rglob("*") if path.is_file()]
        flipped(sstable, 20, sstable)
        outcome = two.ask("verify", "k", "--ring")
        refused(outcome, "1 file is corrupt", "scrub --ring")
        assert "verified 3 nodes" in outcome.out

        three.kill()
        until("the others have noticed", lambda: states(two)[three.address] == "down")
        outcome = two.ask("compact", "k", "--ring", "--json")
        refused(outcome, f"--nodes {three.address}")
        assert [node["state"] for node in json.loads(outcome.out)["nodes"]] == ["failed", "done", "done"]


@test
def maintenance_takes_turns() -> None:
    """Maintenance waits while any node is busy with some, and can be cancelled from any node"""
    with InstalledRing(size=2) as ring:
        one, two = ring.members
        done(one.ask("cql", "-e", f"{replicated('k', 2)}; CREATE TABLE k.t (k int PRIMARY KEY, v text); CREATE TABLE k.u (k int PRIMARY KEY)"))
        for part in range(2):
            rows = "".join(f"{part * 1000 + key},{hash(str(key))}\n" for key in range(1000))
            done(ringlet("import", "k.t", "-", "--host", one.address, "--consistency", "ALL", stdin=f"k,v\n{rows}"))
            done(two.ask("flush"))
        done(two.ask("compact", "--rate", "1"))
        command = [BINARY, "compact", "--ring", "--host", one.address]
        with subprocess.Popen([*command, "k.t"], stderr=subprocess.PIPE, text=True) as slow:
            until("the second node compacts", lambda: two.get("maintenance")["running"])
            with subprocess.Popen([*command, "k.u", "--nodes", one.address], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as waiting:
                assert waiting.stderr and any(f"waiting: node {two.address} is busy with compact of k.t" in line for line in waiting.stderr)
                assert f"compact of k.t on {two.address}" in done(one.ask("compact", "--ring", "--cancel")).out
                assert waiting.wait(60) == 0
            assert "was cancelled" in slow.communicate(timeout=60)[1] and slow.returncode == 1


@test
def commands_that_start_together() -> None:
    """Of commands that start together, only one keeps a node busy, and an interrupted one says how to continue"""
    with InstalledRing(size=2) as ring:
        one, two = ring.members
        done(one.ask("cql", "-e", f"{replicated('k', 2)}; CREATE TABLE k.t (k int PRIMARY KEY, v text)"))
        for part in range(2):
            rows = "".join(f"{part * 1000 + key},{hash(str(key))}\n" for key in range(1000))
            done(ringlet("import", "k.t", "-", "--host", one.address, "--consistency", "ALL", stdin=f"k,v\n{rows}"))
            for member in ring.members:
                done(member.ask("flush"))
                done(member.ask("compact", "--rate", "1"))
        commands = [subprocess.Popen([BINARY, "compact", "k.t", "--ring", "--host", member.address], stderr=subprocess.PIPE, text=True,
                                     preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) for member in ring.members]
        try:
            news = [next(line for line in command.stderr or () if "tables done" in line) for command in commands]
            assert sorted("waiting" in line for line in news) == [False, True], news
            assert sum(bool(member.get("maintenance")["running"]) for member in ring.members) == 1
        finally:
            for command in commands:
                command.send_signal(signal.SIGINT)
        for command in commands:
            assert "run this command again with --nodes" in command.communicate(timeout=60)[1]
