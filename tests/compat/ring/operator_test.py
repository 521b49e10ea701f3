"""What an operator does and is told when nodes die or leave."""

import http.client
import shutil
import socket
import struct
import urllib.request

from cassandra import ConsistencyLevel, WriteFailure
from cassandra.query import SimpleStatement
from members import CAN_FILL, FLAGS, NETWORK, Ring, all_up, own_copy, replicated, states, until
from suite import Skip, done, ringlet, test

ROWS = 300


def fill(ring):
    session = ring.connect()
    session.execute(replicated("shop"))
    session.execute("CREATE TABLE shop.orders (id int PRIMARY KEY, v text)")
    write = session.prepare("INSERT INTO shop.orders (id, v) VALUES (?, ?)")
    for future in [session.execute_async(write, (i, f"v{i}")) for i in range(ROWS)]:
        future.result()


def refuses(member):
    try:
        socket.create_connection((member.address, 9042), 60).close()  # a port that is just closing drops the SYN, which is sent again after 1 s
    except (ConnectionRefusedError, ConnectionResetError):
        return True
    return False


class Events:
    """What a node tells drivers of the others, read from the wire: a driver would wait before it acts on an event."""

    def __init__(self, member):
        self.wire = socket.create_connection((member.address, 9042), 60).makefile("rwb")
        for opcode, count, words in ((0x01, 1, (b"CQL_VERSION", b"3.0.0")), (0x0B, 2, (b"TOPOLOGY_CHANGE", b"STATUS_CHANGE"))):  # STARTUP, REGISTER
            body = struct.pack(">H", count) + b"".join(struct.pack(">H", len(word)) + word for word in words)
            self.wire.write(struct.pack(">BBhBI", 4, 0, 0, opcode, len(body)) + body)
            self.wire.flush()
            self.next()

    def next(self):
        return self.wire.read(struct.unpack(">5xI", self.wire.read(9))[0])

    def wait_for(self, change, member):
        wanted = change.encode() + b"\4" + socket.inet_aton(member.address)
        while wanted not in self.next():
            pass


def metric(member, name):
    with urllib.request.urlopen(f"http://{member.address}:8080/metrics") as answer:
        return next(float(line.split()[-1]) for line in answer.read().decode().splitlines() if line.startswith(f"ringlet_{name} "))


def held_whole(ring, *members):
    session = ring.connect(*members, level=ConsistencyLevel.ONE)
    for member in members:
        assert len(own_copy(session, member, "shop.orders")) == ROWS, f"{member.address} lacks rows"


@test
def invited_at_once():
    """a node invites from the moment in which its port for CQL takes a connection, at its first start and at later ones"""
    with Ring(1) as ring:
        one, = ring.members
        for start in range(6):
            one.kill()
            if start % 2 == 0:
                shutil.rmtree(one.data)
            one.launch()
            while refuses(one):                  # without a pause, which would hide what comes too late
                assert one.runs(), one.words()
            console = http.client.HTTPConnection(one.address, 8080, timeout=60)
            console.request("POST", "/api/v1/invitations", "{}", {"Content-Type": "application/json"})
            answer = console.getresponse()
            assert answer.status == 200, answer.read()


@test
def announced():
    """drivers hear that a node has come or is up only when its port for CQL takes connections: after a join, a replacement and a restart"""
    with Ring(2) as ring:
        one, two = ring.members
        events, three = Events(one), ring.member()

        def comes(*changes, flags=()):
            three.launch(*flags)
            for change in changes:
                events.wait_for(change, three)
                assert not refuses(three), f"{change} came too early"
            until("all are there", lambda: all_up(one, two, three) or not two.runs())
            three.kill()
            events.wait_for("DOWN", three)

        comes("NEW_NODE", "UP", flags=("--join", one.address, "--token", done(one.ask("invite")).out.strip()))
        shutil.rmtree(three.data)
        comes("NEW_NODE", "UP", flags=("--join", one.address, "--token", done(one.ask("invite", "--replace", three.address)).out.strip()))
        two.kill()                               # the third waits for its answer at the start
        comes("UP")


@test
def replaced():
    """a dead node is replaced in either order: another joins first, or the dead one is let go first"""
    with Ring() as ring:
        one, two, three = ring.members
        fill(ring)
        three.kill()
        until("the others notice", lambda: states(one)[three.address] == "down")
        four = ring.member()
        ring.join(four, one)
        done(one.ask("decommission", three.address))
        until("the fourth has taken the third's place", lambda: all_up(one, two, four))
        held_whole(ring, one, two, four)

        two.kill()
        until("the others notice", lambda: states(one)[two.address] == "down")
        done(one.ask("decommission", two.address))
        until("the second is let go", lambda: all_up(one, four))
        five = ring.member()
        ring.join(five, one)
        until("the fifth has joined", lambda: all_up(one, four, five))
        held_whole(ring, one, four, five)


@test
def lost_data():
    """a node that comes back without its data is told what to do, as are the others, and takes its old place by one command"""
    with Ring() as ring:
        one, two, three = ring.members
        fill(ring)
        three.kill()
        shutil.rmtree(three.data)
        until("the others notice", lambda: states(one)[three.address] == "down")
        used = done(one.ask("invite")).out.strip()
        refused = ringlet("serve", "--data", three.data, "--listen", three.address, *FLAGS, "--join", one.address, "--token", used)
        assert refused.code == 1 and f"ringlet invite --replace {three.address}" in refused.err, refused
        assert f"{three.address}: it appears to have lost its data" in one.ask("ring").out
        until("its status says so", lambda: f"{three.address}, which has lost its data" in one.ask("status").out)

        shutil.rmtree(three.data)                # without --join it is a ring of its own
        three.start()
        until("the second finds a stranger there", lambda: f"{three.address}: it appears to have lost its data" in two.ask("ring").out)
        until("the stranger is told", lambda: f"ringlet invite --replace {three.address}" in three.words())
        until("it takes no client for the other's", lambda: refuses(three))
        assert three.ask("status").code == 1
        three.kill()
        three.start()
        assert refuses(three), "a restart has opened it again"

        three.kill()                             # its directory stays, with the mark that closed the port
        three.start("--join", one.address, "--token", done(one.ask("invite", "--replace", three.address)).out.strip())
        until("it has its old place", lambda: all_up(one, two, three))
        assert not refuses(three), "the replacement serves no clients"
        held_whole(ring, one, two, three)


@test
def unrelated_node() -> None:
    """a node at a stopped member's address reopens when the member is found, or when it is told to, and can join although it has run"""
    with Ring(2) as ring:
        one, two = ring.members
        other = ring.member()
        two.kill()
        other.address, two.address = two.address, other.address
        other.start()
        until("it is closed", lambda: refuses(other))
        two.start()
        until("it reopens", lambda: not refuses(other))
        done(other.ask("cql", "-e", "SELECT key FROM system.local"))
        until("the ring has the new address", lambda: all_up(one, two))

        other.kill()
        two.kill()
        other.address, two.address = two.address, other.address
        other.start("--telemetry", "on")
        until("it is closed again", lambda: refuses(other))
        other.ask("status", "--dismiss", "ring_looks_here")
        until("it has telemetry", lambda: other.ask("cql", "-e", "SELECT * FROM telemetry.latest").code == 0)
        other.kill()
        other.start("--join", one.address, "--token", done(one.ask("invite", "--replace", other.address)).out.strip())
        until("it has joined", lambda: all_up(one, other))


@test
def from_backup():
    """a node that is replaced gets back from its snapshot what it alone had; what others keep for it meanwhile can be inspected"""
    with Ring() as ring:
        one, two, three = ring.members
        fill(ring)
        session = ring.connect(one, level=ConsistencyLevel.ONE)
        session.execute(replicated("lone", 1))
        session.execute("CREATE TABLE lone.orders (id int PRIMARY KEY)")
        for i in range(30):
            session.execute(f"INSERT INTO lone.orders (id) VALUES ({i})")
        done(one.ask("snapshot", "--name", "monday"))
        three.kill()
        until("the others notice", lambda: states(one)[three.address] == "down")
        done(one.ask("cql", "-e", "INSERT INTO shop.orders (id, v) VALUES (0, 'v0')"))
        until("a hint is kept", lambda: any("writes" in ringlet("inspect", file).out for file in one.data.glob("hints/*/*")))

        four = ring.member()
        four.start("--join", one.address, "--token", done(one.ask("invite", "--replace", three.address, "--accept-data-loss")).out.strip())
        until("it has the third's place", lambda: all_up(one, two, four))
        shutil.copytree(three.data / "snapshots/monday", four.data / "snapshots/monday")
        done(four.ask("restore", "monday"))
        held_whole(ring, one, two, four)
        assert len(list(ring.connect(one, level=ConsistencyLevel.ONE).execute("SELECT id FROM lone.orders"))) == 30


@test
def moved():
    """a node that comes back at another address is found there by the others and by drivers; a snapshot is of the whole ring, and so is the way back"""
    with Ring() as ring:
        one, two, three = ring.members
        fill(ring)
        done(one.ask("snapshot", "--name", "monday"))
        session = ring.connect(one)
        three.kill()
        before, three.address = three.address, f"{NETWORK}.9"
        three.start()
        until("the ring has its new address", lambda: all_up(one, two, three) and all_up(three, one, two))
        until("so have drivers", lambda: {host.address for host in session.cluster.metadata.all_hosts()} == {one.address, two.address, three.address})
        assert before not in [row.peer for row in session.execute("SELECT peer FROM system.peers")]

        session.execute("INSERT INTO shop.orders (id, v) VALUES (-1, 'later')")
        session.execute("DELETE FROM shop.orders WHERE id = 7")
        two.kill()
        until("the others notice", lambda: states(one)[two.address] == "down")
        refused = one.ask("restore", "monday", "--replace")
        assert refused.code == 1 and f"node {two.address} is unreachable" in refused.err, refused
        assert "2 of 3" in one.ask("snapshot", "--list").out
        two.start()
        until("it is back", lambda: all_up(one, two, three) and all_up(three, one, two))
        assert "3 of 3" in three.ask("snapshot", "--list").out
        done(three.ask("restore", "monday", "--replace"))
        held_whole(ring, one, two, three)


@test
def restore_in_part():
    """a restore fails if the new owner of some rows has no room for them, and brings all rows once it has"""
    if not CAN_FILL:
        raise Skip("this machine does not allow mounting a tmpfs")
    with Ring(1) as ring:
        one, two = ring.members[0], ring.member()
        rows = "".join(f"INSERT INTO lone.orders (id) VALUES ({i});" for i in range(30))
        done(one.ask("cql", "-e", f"{replicated('lone', 1)}; CREATE TABLE lone.orders (id int PRIMARY KEY); {rows}"))
        done(one.ask("snapshot", "--name", "monday"))
        done(one.ask("cql", "-e", "TRUNCATE lone.orders; CREATE TABLE lone.probes (id int PRIMARY KEY)"))
        ring.join(two, one)
        until("the second has joined", lambda: all_up(one, two))
        ring.small_disk(two)
        ring.heal()
        two.fill_disk()
        until("it rejects writes", lambda: one.ask("cql", "-e", rows.replace("orders", "probes")).code != 0)
        failed = one.ask("restore", "monday")
        assert failed.code == 1 and "only in part" in failed.err and "lone.orders" in failed.err, failed
        two.free_disk()
        until("the restore succeeds", lambda: one.ask("restore", "monday").code == 0)
        assert len(list(ring.connect(one).execute("SELECT id FROM lone.orders"))) == 30


@test
def full_replica():
    """a write that a replica's full disk keeps from its level is a failure, as in Cassandra, and QUORUM goes on"""
    if not CAN_FILL:
        raise Skip("this machine does not allow mounting a tmpfs")
    with Ring() as ring:
        one, _, three = ring.members
        ring.small_disk(three)
        ring.heal()
        fill(ring)
        session = ring.connect(one)
        host = next(host for host in session.cluster.metadata.all_hosts() if host.address == one.address)
        insert = f"INSERT INTO shop.orders (id, v) VALUES (0, '{'v' * 100_000}')"
        three.fill_disk()
        try:
            for _ in range(1000):  # the log has room for some yet
                session.execute(SimpleStatement(insert, consistency_level=ConsistencyLevel.ALL), host=host)
            raise AssertionError("the full replica takes all writes")
        except WriteFailure as failure:
            assert (failure.required_responses, list(failure.error_code_map)) == (3, [three.address]), failure
        session.execute(insert, host=host)


@test
def told():
    """a dead node is named by the others' status, metrics and log, and so is its return; a node that has left the ring says so to whoever asks it"""
    with Ring() as ring:
        one, two, three = ring.members
        fill(ring)
        three.kill()
        for other in (one, two):
            until("its status names the dead node", lambda: f"is down: {three.address}" in other.ask("status").out)
            until("its log names the dead node", lambda: f"node {three.address} is down" in other.words())
        assert (metric(one, f'peer_up{{peer="{three.address}"}}'), metric(one, f'peer_up{{peer="{two.address}"}}')) == (0, 1)
        done(one.ask("cql", "-e", "INSERT INTO shop.orders (id, v) VALUES (0, 'missed')"))
        until("the write waits as a hint", lambda: metric(one, "hint_bytes") > 0)
        three.start()
        for other in (one, two):
            until("its status is well again", lambda: three.address not in other.ask("status").out)
            until("its log names the return", lambda: f"node {three.address} is up again" in other.words())
        until("the hint has arrived", lambda: metric(one, "hint_bytes") == 0)

        done(three.ask("decommission"))
        until("the third has left", lambda: all_up(one, two))
        until("its status says so", lambda: "has left its ring" in three.ask("status").out)
        asked = three.ask("cql", "-e", "SELECT * FROM shop.orders")
        assert asked.code == 1 and "has left its ring" in asked.err, asked
