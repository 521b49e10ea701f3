"""A short upgrade from the last release's published binary, RINGLET_PREVIOUS. Run by restart_test.py."""

import json
import os
import subprocess
import urllib.request

from answers import until
from installed import NEWEST_FORMAT, InstalledRing, active_format, restart, steps
from members import FLAGS, replicated
from mixed_load import MixedLoad
from suite import BINARY, Node, Outcome, Skip, done, refused, ringlet, test

PREVIOUS = os.environ.get("RINGLET_PREVIOUS")
PREVIOUS_FORMAT = 4
READINGS = 40  # in each step: enough for a column block


def ask_with(binary, member, *arguments):
    """The JSON that the command of this release prints."""
    command = [binary, *map(str, arguments), "--host", member.address, "--json"]
    return json.loads(done(Outcome(subprocess.run(command, capture_output=True, text=True, timeout=120, check=False))).out)


class Plant:
    """A table with retention, a roll-up and an uplink to the node `target`, and a table that takes line protocol."""

    def __init__(self, session, member, target):
        self.session, self.member, self.target, self.count = session, member, target, 0
        done(target.cql(replicated("load", 1)))
        session.execute("CREATE TABLE load.readings (id int, at timestamp, v double, PRIMARY KEY (id, at)) "
                        "WITH retention = {'max_bytes': '1G', 'max_age': '30d'}")
        done(member.ask("rollup", "add", "load.readings", "--every", "1s"))
        done(member.ask("uplink", "add", "cloud", "--to", f"127.0.0.1:{target.port}", "--table", "load.readings", "--create-table"))

    def write(self):
        for at in range(self.count, self.count + READINGS):
            self.session.execute("INSERT INTO load.readings (id, at, v) VALUES (1, %s, 1.5)", (at * 100,))
        lines = "".join(f"points,id=1 v=1.5 {at}\n" for at in range(self.count, self.count + READINGS))
        urllib.request.urlopen(f"http://{self.member.address}:8080/write?db=load&precision=s&consistency=quorum", lines.encode(), 60).close()
        self.count += READINGS

    def check(self):
        for query in ("count(*) FROM load.readings", "count(*) FROM load.points", "sum(samples) FROM load.readings_1s"):
            until(f"{query} is {self.count}", lambda query=query: self.session.execute(f"SELECT {query}").one()[0] == self.count)
        until("the uplink has sent every row", lambda: done(self.target.cql("SELECT count(*) FROM load.readings", "--json")).rows() == [{"count": self.count}])


def load_data_set(session, member, folder):
    """This release builds it with default flags, and every node of the ring loads it."""
    schema = "CREATE TABLE load.curves (id int, at timestamp, v double, PRIMARY KEY (id, at))"
    session.execute(schema)
    (folder / "curves.cql").write_text(schema)
    (folder / "curves.csv").write_text("id,at,v\n" + "".join(f"{row // 50},{1790000000000 + row * 1000},1.5\n" for row in range(1000)))
    done(ringlet("dataset", "build", "load.curves", "--schema", "curves.cql", "--from", "curves.csv", "--out", "curves", folder=folder))
    done(member.ask("dataset", "load", "load.curves", folder / "curves", "--switch"))
    until("the data set is served", lambda: tuple(session.execute("SELECT count(*), sum(v) FROM load.curves").one()) == (1000, 1500))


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
            load_data_set(session, two, ring.path)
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
            assert active_format(two) == PREVIOUS_FORMAT
            ask_with(PREVIOUS, two, "ring", "finalize")
            plant.write()
            plant.check()
            load.goes_on("after finalizing")
        assert [active_format(member) for member in ring.members] == [NEWEST_FORMAT] * 3
        three.install(PREVIOUS)
        refused(restart(one), "no node was restarted", three.address, f"data format {NEWEST_FORMAT}")
