"""A short upgrade from the last release's published binary, RINGLET_PREVIOUS. Run by restart_test.py."""

import json
import os
import subprocess

from answers import until
from installed import InstalledRing, active_format, restart, steps
from members import FLAGS, replicated
from mixed_load import MixedLoad
from suite import BINARY, Node, Outcome, Skip, done, refused, test

PREVIOUS = os.environ.get("RINGLET_PREVIOUS")
READINGS = 40  # in each step: enough for a column block


def ask_with(binary, member, *arguments):
    """The JSON that the command of this release prints."""
    command = [binary, *map(str, arguments), "--host", member.address, "--json"]
    return json.loads(done(Outcome(subprocess.run(command, capture_output=True, text=True, timeout=120, check=False))).out)


class Plant:
    """A table with retention, a roll-up and an uplink to the node `target`."""

    def __init__(self, session, member, target):
        self.session, self.target, self.count = session, target, 0
        done(target.cql(replicated("load", 1)))
        session.execute("CREATE TABLE load.readings (id int, at timestamp, v double, PRIMARY KEY (id, at)) "
                        "WITH retention = {'max_bytes': '1G', 'max_age': '30d'}")
        done(member.ask("rollup", "add", "load.readings", "--every", "1s"))
        done(member.ask("uplink", "add", "cloud", "--to", f"127.0.0.1:{target.port}", "--table", "load.readings", "--create-table"))

    def write(self):
        for at in range(self.count, self.count + READINGS):
            self.session.execute("INSERT INTO load.readings (id, at, v) VALUES (1, %s, 1.5)", (at * 100,))
        self.count += READINGS

    def check(self):
        for query in ("count(*) FROM load.readings", "sum(samples) FROM load.readings_1s"):
            until(f"{query} is {self.count}", lambda query=query: self.session.execute(f"SELECT {query}").one()[0] == self.count)
        until("the uplink has sent every row", lambda: done(self.target.cql("SELECT count(*) FROM load.readings", "--json")).rows() == [{"count": self.count}])


@test
def mixed_ring():
    """A ring of the last release takes this one under load, reads what this one wrote after going back, and is finalized"""
    if not PREVIOUS:
        raise Skip("the published binary of the last release is missing")
    with InstalledRing(binary=PREVIOUS) as ring, Node(ring.path / "target", *FLAGS) as target:
        one, two, three = ring.members
        until("all three vote", lambda: restart(two, "--dry-run").code == 0)
        session = ring.connect()

        def switch(member, binary, contact):
            member.install(binary)
            assert steps(done(restart(contact, "--nodes", member.address, "--pause", 0, "--json")), "method", "state") == [("request", "done")]
            assert member.executes(binary)
            until("the driver is back", lambda: [pool["open_count"] for pool in session.get_pool_state().values()] == [1, 1, 1])
            load.goes_on(f"after the restart of {member.address}")

        with MixedLoad(session) as load:
            switch(one, BINARY, contact=two)
            refused(one.ask("ring", "finalize"), two.address, three.address)
            plant = Plant(session, one, target)
            plant.write()
            plant.check()
            for command in ("flush", "compact"):
                done(one.ask(command))
            ask_with(BINARY, one, "snapshot", "--name", "mixed", "--to", ring.path / "offsite")

            switch(one, PREVIOUS, contact=one)
            ask_with(PREVIOUS, one, "verify")
            ask_with(PREVIOUS, one, "backup", "verify", "mixed", "--from", ring.path / "offsite")
            assert [each["name"] for each in ask_with(PREVIOUS, one, "uplink")["uplinks"]] == ["cloud"]
            plant.write()
            plant.check()

            for member in ring.members:
                switch(member, BINARY, contact=three)
            plant.write()
            assert active_format(two) == 2
            ask_with(PREVIOUS, two, "ring", "finalize")
            plant.write()
            plant.check()
            load.goes_on("after finalizing")
        assert [active_format(member) for member in ring.members] == [3, 3, 3]
        three.install(PREVIOUS)
        refused(restart(one), "no node was restarted", three.address, "data format 3")
