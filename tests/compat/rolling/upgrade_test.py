"""A ring of an earlier release's real binary is upgraded under load, as the manual describes it."""

import os
import subprocess

from answers import until
from installed import NEWEST_FORMAT, InstalledRing, active_format, restart, steps
from members import all_up
from mixed_load import MixedLoad
from suite import BINARY, Node, done, refused, run_all, test

PREVIOUS = os.environ["RINGLET_PREVIOUS"]
PREVIOUS_FORMAT = {"c8fff28": 1, "f9065c6": 2, "d7b394f": 3, "17eb2ff": 4}[os.environ["RINGLET_FROM"]]


def restart_as_asked(ring, contact, *flags):
    """Runs the command and plays the operator: a node that it names gets SIGTERM and is started again. Returns the addresses named."""
    command = [BINARY, "ring", "restart", "--host", contact.address, "--timeout", "120", *flags]
    named, said = [], ""
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
        for line in process.stderr:
            said += line
            for member in ring.members:
                if f"Restart node {member.address} now" in line:
                    named.append(member.address)
                    member.process.terminate()
                    assert member.process.wait(10) == 0
                    member.launch()
    assert process.returncode == 0, said
    return named


def by_hand(*members):
    """The addresses that the command names when it restarts these nodes of the previous release. Only 0.1.0 cannot restart itself."""
    return [member.address for member in members if PREVIOUS_FORMAT == 1]


@test
def upgrade():
    """Three nodes are upgraded one at a time, one goes back and forward again, and the ring is finalized and restarted: nothing is lost or fails"""
    with InstalledRing(binary=PREVIOUS) as ring:
        one, two, three = ring.members
        session = ring.connect()
        with MixedLoad(session) as load:
            def after(step, *binaries):
                load.goes_on(f"after {step}")
                assert all(member.executes(binary) for member, binary in zip(ring.members, binaries, strict=True)), step
                table = f"load.after_{step.replace(' ', '_')}"  # schema changes work in every mix of releases
                session.execute(f"CREATE TABLE {table} (id int PRIMARY KEY)")
                session.execute(f"INSERT INTO {table} (id) VALUES (1)")
                print(f"after {step}: {load.summary()}", flush=True)

            assert restart_as_asked(ring, one, "--nodes", three.address) == by_hand(three)
            after("a restart of the previous release", PREVIOUS, PREVIOUS, PREVIOUS)

            for member in ring.members:
                member.install(BINARY)
            assert restart_as_asked(ring, two, "--nodes", f"{one.address},{two.address}") == by_hand(two, one)
            after("two upgrades", BINARY, BINARY, PREVIOUS)
            refused(two.ask("ring", "finalize"), three.address)
            assert restart_as_asked(ring, two, "--nodes", three.address) == by_hand(three)
            after("the third upgrade", BINARY, BINARY, BINARY)

            for contact, how in ((two, "through a peer"), (one, "by itself")):
                one.install(PREVIOUS)
                assert steps(done(restart(contact, "--nodes", one.address, "--json")), "method", "state") == [("request", "done")]
                after(f"going back {how}", PREVIOUS, BINARY, BINARY)
                one.install(BINARY)
                assert restart_as_asked(ring, contact, "--nodes", one.address) == by_hand(one)
                after(f"upgrading again {how}", BINARY, BINARY, BINARY)

            assert active_format(one) == PREVIOUS_FORMAT
            done(one.ask("ring", "finalize"))
            after("finalizing", BINARY, BINARY, BINARY)
            three.install(PREVIOUS)
            refused(restart(one), "no node was restarted", three.address, f"data format {NEWEST_FORMAT}")
            three.install(BINARY)

            before = ring.starts()
            done(restart(one))
            after("the rolling restart", BINARY, BINARY, BINARY)
            assert ring.starts() == [starts + 1 for starts in before]
            assert [active_format(member) for member in ring.members] == [NEWEST_FORMAT] * 3


@test
def joins():
    """Either release joins a ring of the other until it is finalized, and then the previous one is rejected with the remedy"""
    with InstalledRing(1, binary=PREVIOUS) as ring:
        [one] = ring.members
        for binary, host in ((BINARY, 0), (PREVIOUS, 1)):
            ring.binary = binary
            ring.join(ring.member(), ring.members[host])
            until("all have joined", lambda: all_up(*ring.members))
        assert active_format(ring.members[1]) == PREVIOUS_FORMAT
        for member in ring.members:
            member.install(BINARY)
        until("all three vote", lambda: restart(one, "--dry-run").code == 0)
        restart_as_asked(ring, one, "--pause", "0")
        done(one.ask("ring", "finalize"))
        late = ring.member()
        late.launch("--join", one.address, "--token", done(one.ask("invite")).out.strip())
        until("it is rejected", lambda: f"the ring has format version {NEWEST_FORMAT}" in late.words())


@(test if PREVIOUS_FORMAT == 1 else lambda function: function)  # later releases have no uplinks of single nodes
def uplinks():
    """Uplinks of single nodes become the ring's at finalization, with their backlog, also after going back and if their names collide"""
    schema = ("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}; "
              "CREATE TABLE k.t (p int PRIMARY KEY, v text); CREATE TABLE k.other (p int PRIMARY KEY, v text); "
              "CREATE TABLE k.lone (p int PRIMARY KEY, v text)")
    with InstalledRing(binary=PREVIOUS) as ring:
        one, two, three = ring.members
        target = Node(ring.path / "target", "--telemetry=false")

        def write(first, end):
            done(one.ask("cql", "-e", "CONSISTENCY ALL; " + "".join(f"INSERT INTO k.t (p, v) VALUES ({p}, 'x'); " for p in range(first, end))))

        def switch(member, binary):
            member.process.terminate()
            assert member.process.wait(30) == 0
            member.install(binary)
            member.start()
            ring.heal()

        def listed(member):
            return {each["name"]: each for each in member.get("uplinks")["uplinks"]}

        def keys(table):
            return {row["p"] for row in done(target.cql(f"SELECT p FROM k.{table}", "--json")).rows()}

        with target:
            done(target.cql(schema.replace("'replication_factor': 2", "'replication_factor': 1")))
            target.stop()
        done(one.ask("cql", "-e", schema.replace("'replication_factor': 2", "'replication_factor': 3")))
        for member, name, table, days in ((one, "cloud", "t", 3), (two, "cloud", "t", 5), (three, "cloud", "other", 3), (two, "lone", "lone", 3)):
            command = [PREVIOUS, "uplink", "add", name, "--to", f"127.0.0.1:{target.port}", "--table", f"k.t=k.{table}", "--keep-days", str(days)]
            subprocess.run([*command, "--host", member.address], check=True, capture_output=True)
        write(0, 100)
        for member in ring.members:
            switch(member, BINARY)
        write(100, 150)
        assert {name: each["scope"] for name, each in listed(two).items()} == {"cloud": "node", "lone": "node"}
        refused(two.ask("uplink", "set", "lone", "--to-consistency", "ONE"), "finalize")
        switch(two, PREVIOUS)
        assert listed(two)["lone"]["waiting_rows"] == 150
        switch(two, BINARY)

        done(one.ask("ring", "finalize"))
        names = {"cloud": "ring", "cloud-2": "ring", "lone": "ring"}
        for member in ring.members:
            until("all uplinks are the ring's", lambda member=member: {name: each["scope"] for name, each in listed(member).items()} == names)
        assert {each["tables"][0]["to_table"]: each["keep_seconds"] // 86400 for each in listed(three).values()} == {"t": 5, "other": 3, "lone": 3}
        write(150, 200)
        three.kill()
        ring.heal()
        with target:
            for name in names:
                done(one.ask("uplink", "resume", name))
            until("all has arrived", lambda: all(each["state"] == "up to date" for each in listed(one).values()), seconds=120)
            assert keys("t") == keys("other") == keys("lone") == set(range(200))
            assert all(each["lost_rows"] == 0 for each in listed(one).values())


if __name__ == "__main__":
    run_all()
