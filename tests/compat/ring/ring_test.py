"""Real nodes that become a ring, lose some of them and get others. The driver has its default policies."""

import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
import growth_test  # noqa: F401  their tests run with these
import keys_test  # noqa: F401
import memory_test  # noqa: F401
import operator_test  # noqa: F401
import safety_test  # noqa: F401
import service_test  # noqa: F401
import small_site_test  # noqa: F401
import states_test  # noqa: F401
import truth_test  # noqa: F401
import two_boxes_test  # noqa: F401
from cassandra import ConsistencyLevel
from load import Load, Witness, ids
from members import Member, Ring, all_up, own_copy, replicated, states, until
from suite import Folder, done, ringlet, run_all, test

BEFORE = 500


def fill(session):
    """Tables with three copies of each row, as soon as there are three nodes, and with one, which moves from node to node."""
    for keyspace, copies in (("shop", 3), ("moving", 1)):
        session.execute(replicated(keyspace, copies))
        session.execute(f"CREATE TABLE {keyspace}.orders (id int PRIMARY KEY, v text)")
        write = session.prepare(f"INSERT INTO {keyspace}.orders (id, v) VALUES (?, ?)")
        for future in [session.execute_async(write, (i, f"v{i}")) for i in range(BEFORE)]:
            future.result()


@test
def ring_of_three():
    """a node joins by one command under load; its death no client at QUORUM notices; it has everything when it is back, and may leave"""
    with Ring(1) as ring:
        one, two, three = ring.members[0], ring.member(), ring.member()
        fill(ring.connect(one, level=ConsistencyLevel.ONE))
        witness = Witness()
        session = ring.connect(one, retry_policy=witness)
        with Load(session, "moving.orders") as load:
            for member in (two, three):
                ring.join(member, one)
            until("all three have joined", lambda: all_up(one, two, three))
            load.goes_on("while nodes joined")
        found = ids(session, "moving.orders")
        assert found == {*load.written, *range(BEFORE)}, f"{len(load.written) + BEFORE} rows were written, {len(found)} are there"

        until("the driver reaches all", lambda: len(session.get_pool_state()) == 3)
        with Load(session, "shop.orders") as load:
            load.goes_on("in a whole ring")
            three.kill()                         # what is under way to it, the driver sends to the next node
            until("the ring knows", lambda: states(one)[three.address] == "down")
            load.goes_on("after a node's death")
        assert not witness.errors, f"a node answered with an error: {witness.errors[0]}"

        three.start()
        until("the third is back", lambda: all_up(one, two, three))
        single = ring.connect(level=ConsistencyLevel.ONE)
        until("it has everything", lambda: own_copy(single, three, "shop.orders") == own_copy(single, one, "shop.orders"))

        found = ids(session, "moving.orders")
        done(three.ask("decommission"))
        until("the third has left", lambda: all_up(one, two))
        assert ids(session, "moving.orders") == found, "a row left with it"


@test
def strangers():
    """who brings a token of another ring, or one that was used, is not let in, and says why"""
    with Folder() as folder:
        one, other, late = [Member(folder, number) for number in (1, 2, 3)]
        try:
            one.start()
            other.start()
            foreign = done(other.ask("invite")).out.strip()
            for token, word in ((foreign, "does not belong to the ring"), (foreign[:8], "invalid token")):
                refused = ringlet("serve", "--data", late.data, "--listen", late.address, "--join", one.address, "--token", token)
                assert refused.code != 0 and word in refused.err, refused
        finally:
            for member in (one, other):
                member.kill()


run_all()
