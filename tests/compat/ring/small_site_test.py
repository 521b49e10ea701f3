"""Small sites on real processes: two nodes and a witness, a lost majority, and nodes that may be wrong."""

import itertools
import json
import random
import re
import shutil
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import histories
import members
from cassandra import ConsistencyLevel
from cassandra.policies import FallthroughRetryPolicy
from cassandra.protocol import IsBootstrappingErrorMessage
from members import Ring, all_up, nodes, replicated, rule, states, until
from safety_test import cql, findings
from suite import Skip, done, refused, ringlet, test
from truth_test import SECONDS, SEED

WITNESS_KIB_MAX = 4 * 1024


def error_of(session, statement):
    try:
        session.execute(statement)
    except Exception as error:  # noqa: BLE001  the driver's errors have no common base
        return error
    return None


def lagging(member):
    return {address for address, node in nodes(member).items() if node.get("copy", "current") != "current"}


def with_table(ring, member, copies, **options):
    session = ring.connect(member, only=True, retry_policy=FallthroughRetryPolicy(), **options)
    session.execute(replicated("shop", copies))
    session.execute("CREATE TABLE shop.orders (id int PRIMARY KEY)")
    return session


def fail_data_node(ring, kind, victim, survivor):
    """Returns when one data node has taken over and the other has caught up again."""
    witness = ring.members[2]
    session = ring.connect(survivor, only=True, retry_policy=FallthroughRetryPolicy())
    began = time.monotonic()
    if kind == "one-way cut":
        assert rule("-A", survivor, victim)
        time.sleep(3)  # the length of the fault: either node may take over, or none
    else:
        victim.kill() if kind == "kill -9" else victim.send(signal.SIGSTOP)
        until("a node is stale", lambda: error_of(session, "INSERT INTO shop.orders (id) VALUES (1) IF NOT EXISTS") is None and lagging(survivor))
        print(f"  {kind} of node {victim.number}: conditional writes continued after {time.monotonic() - began:.1f} s", flush=True)
        assert survivor.address in findings(survivor)["one_current_copy"]["title"]
    session.cluster.shutdown()
    ring.heal()
    until("both copies are current", lambda: not any(map(lagging, (victim, survivor, witness))))


@test
def witness():
    """two nodes and a small, hidden witness stay linearizable while either node is killed, paused or cut off in one direction"""
    if not members.CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    rng, end = random.Random(SEED), time.monotonic() + SECONDS / 3
    with Ring(2, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, two = ring.members
        assert f"If {one.address} is permanently lost" in findings(two)["ring_of_two"]["means"]
        third = ring.member()
        ring.join(third, one)
        until("the witness votes", lambda: nodes(two).get(third.address, {}).get("votes") and nodes(two)[two.address]["votes"])
        with_table(ring, one, 2)
        for number in itertools.count():
            session = ring.connect(one, two, retry_policy=FallthroughRetryPolicy())
            assert {host.address for host in session.cluster.metadata.all_hosts()} == {one.address, two.address}
            histories.create(session, copies=2)
            # A takeover that the last round's cut delayed can commit until the schema changes.
            until("both copies are current", lambda: not any(map(lagging, ring.members)))
            history, stopping = histories.History(ring.path / "history"), threading.Event()
            kinds = [histories.QuorumClient] * 3 + [histories.SerialClient] * 3
            clients = [kind(i, random.Random(rng.random()), history, session) for i, kind in enumerate(kinds)]
            threads = [threading.Thread(target=client.run, args=(stopping,)) for client in clients]
            for thread in threads:
                thread.start()
            try:
                for i, kind in enumerate(("kill -9", "pause", "one-way cut"), number):
                    fail_data_node(ring, kind, ring.members[i % 2], ring.members[1 - i % 2])
            finally:
                stopping.set()
                for thread in threads:
                    thread.join()
            print("  " + history.judged(), flush=True)
            assert sum(client.answered for client in clients) > 10
            session.cluster.shutdown()
            if time.monotonic() >= end:
                break
            done(cql(one, f"DROP KEYSPACE {histories.KEYSPACE}"))

        anonymous = int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{third.process.pid}/status").read_text())[1])
        print(f"  the witness has {anonymous} KiB of anonymous memory", flush=True)
        assert anonymous < WITNESS_KIB_MAX
        assert not list(third.data.glob("sstables/*/*"))
        secret = (one.data / "certs/ca.key").read_text().split("PRIVATE KEY-----")[1].split()[0].encode()
        assert not [path for path in third.data.rglob("*") if path.is_file() and secret in path.read_bytes()]
        with socket.socket() as client:
            assert client.connect_ex((third.address, 9042)) != 0
        refused(third.ask("invite"), "witness")


@test
def cancel_on_witness():
    """a witness cancels a job that it lists"""
    with ThreadPoolExecutor() as pool, Ring(2, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, third = ring.members[0], ring.member()
        ring.join(third, one)
        until("all three vote", lambda: sum(node["votes"] for node in nodes(one).values()) == 3)
        table, rng = "CREATE TABLE shop.items (id text PRIMARY KEY)", random.Random(1)
        done(cql(one, f"{replicated('shop', 2)}; {table}"))
        schema, rows, built = (ring.path / name for name in ("items.cql", "items.csv", "items"))
        schema.write_text(table)
        rows.write_text("id\n" + "".join(rng.randbytes(200).hex() + "\n" for _ in range(10000)))
        done(ringlet("dataset", "build", "shop.items", "--schema", schema, "--from", rows, "--out", built))
        load = pool.submit(one.ask, "dataset", "load", "shop.items", built, "--rate", "10K")

        def loads(member):
            return [job["id"] for job in json.loads(done(member.ask("job", "--json")).out)["jobs"] if job["kind"] == "load"]

        until("the witness lists the load", lambda: loads(third))
        refused(third.ask("job", "cancel", "nothing"), "no job nothing is running")
        assert "cancelled the load" in done(third.ask("job", "cancel", *loads(third))).out
        assert load.result().code == 1
        until("the load has ended", lambda: not loads(one))


@test
def witness_names_data_node():
    """a witness sends the operator of an emptied node to the other data node, which can invite a replacement"""
    with Ring(2, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, two = ring.members
        ring.join(ring.member(), one)
        until("all three vote", lambda: sum(node["votes"] for node in nodes(one).values()) == 3)
        one.kill()
        two.kill()
        shutil.rmtree(two.data)
        two.start()
        until("the witness has found it", lambda: "invite --replace" in two.words())
        assert f"--join {one.address}:7000" in two.words(), two.words()


@test
def blocked_peer_port():
    """a node that reaches its peers but cannot be reached says so, until its port is open again"""
    if not members.CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    with Ring() as ring:
        one, two, three = ring.members
        assert rule("-A", one, three) and rule("-A", two, three)
        until("it reports the blocked port", lambda: "peer_port_blocked" in findings(three))
        assert three.ask("status").code == 1
        assert "peer_port_blocked" not in findings(one)
        ring.heal()
        until("the finding ends", lambda: "peer_port_blocked" not in findings(three))


@test
def hung_disk():
    """with a witness, a driver's conditional writes continue while one data node's disk hangs, and that node catches up afterwards"""
    if not members.CAN_FILL:
        raise Skip("this machine does not allow mounting a tmpfs or a disk image")
    with Ring(2, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, two = ring.members
        ring.small_disk(one, can_freeze=True)
        ring.join(ring.member(), one)
        until("all three vote", lambda: sum(node["votes"] for node in nodes(two).values()) == 3)
        through_two, session = with_table(ring, two, 2), ring.connect(two)
        insert = "INSERT INTO shop.orders (id) VALUES ({}) IF NOT EXISTS".format
        until("both copies are current", lambda: not lagging(two))
        assert members.run("fsfreeze", "--freeze", one.data.parent)
        try:
            began = time.monotonic()
            until("the partner takes over", lambda: error_of(through_two, insert(0)) is None and lagging(two) == {one.address})
            print(f"  hung disk: conditional writes continued after {time.monotonic() - began:.1f} s", flush=True)
            assert all(session.execute(insert(key)).was_applied for key in range(1, 10))
            refused(one.ask("status"), "disk is not responding")
        finally:
            members.run("fsfreeze", "--unfreeze", one.data.parent)
        until("the node has caught up", lambda: not lagging(two))
        two.kill()
        assert len(list(ring.connect(one, only=True, level=ConsistencyLevel.ONE).execute("SELECT id FROM shop.orders"))) == 10


@test
def recovery_keeps_trust():
    """a survivor whose password and majority are both lost gets them back, and clients keep their CA and their roles"""
    with Ring(2) as ring:
        one, two = ring.members
        with_table(ring, one, 2).execute("INSERT INTO shop.orders (id) VALUES (1)")
        password, authority = ring.path / "password", shutil.copy(one.data / "certs/ca.pem", ring.path)
        password.touch(0o600)
        password.write_text("first password")
        done(one.ask("role", "claim", "--name", "owner", "--new-password-file", password))
        login = ("--password-file", password, "--tls-ca", authority)
        refused(ringlet("ring", "recover", "--data", two.data, "--yes"), "stop it")
        two.kill()
        refused(ringlet("ring", "recover", "--data", two.data, "--yes"), "needs no recovery")
        one.kill()
        done(ringlet("role", "recover", "--data", two.data, "--new-password-file", password))
        refused(ringlet("role", "recover", "--name", "other", "--data", two.data, "--new-password-file", password), "only one can wait")
        done(ringlet("ring", "recover", "--data", two.data, "--yes"))
        two.launch()
        for user in ("owner", "admin"):
            until(f"{user} reads", lambda user=user: "(1 row" in cql(two, "SELECT id FROM shop.orders", "--user", user, *login).out)
        log = done(two.ask("log", "--user", "admin", *login)).out
        assert "ringlet ring recover started epoch" in log and "by ringlet role recover" in log, log


@test
def wrong_nodes():
    """a clone does not start, and a node that was removed while it was paused acknowledges no write and does not start again"""
    with Ring() as ring:
        one, two, three = ring.members
        session = with_table(ring, three, 3, level=ConsistencyLevel.ONE)
        clone = ring.member()
        two.kill()
        shutil.copytree(two.data, clone.data)
        two.start()
        clone.launch()
        assert clone.process.wait(60) == 2 and "this node is a clone" in clone.words(), clone.words()
        until("the original says so", lambda: clone.address in findings(two).get("node_rejected", {}).get("means", ""))

        three.send(signal.SIGSTOP)
        until("it is down", lambda: states(one)[three.address] == "down")
        until("its removal begins", lambda: one.ask("decommission", three.address).code == 0)
        until("it is removed", lambda: all_up(one, two))
        writes = [session.execute_async(f"INSERT INTO shop.orders (id) VALUES ({i})") for i in range(50)]
        outcomes = []
        for write in writes:
            write.add_callbacks(lambda _: outcomes.append(True), lambda _: outcomes.append(False))
        three.send(signal.SIGCONT)
        until("all writes have ended", lambda: len(outcomes) == len(writes))
        assert not any(outcomes), f"{sum(outcomes)} writes were acknowledged"
        until("it says why", lambda: "--export-only" in findings(three)["left_ring"]["todo"])
        three.send(signal.SIGTERM)
        three.process.wait(60)
        one.kill()
        two.kill()
        three.launch()
        assert three.process.wait(60) == 2


@test
def older_copy():
    """a data node that goes back to a snapshot of itself does not take over, and catches up when its partner returns"""
    with Ring(3, lambda number: ("--witness",) if number == 3 else ()) as ring:
        one, two, third = ring.members
        until("all vote", lambda: all(node.get("votes") for node in nodes(one).values()) and third.address in nodes(one))
        session = with_table(ring, one, 2)
        two.send(signal.SIGSTOP)
        shutil.copytree(two.data, f"{two.data}.copy")
        two.send(signal.SIGCONT)
        until("both copies are current", lambda: states(one)[two.address] == "up" and not lagging(one))
        for i in range(50):
            until("a write succeeds", lambda i=i: error_of(session, f"INSERT INTO shop.orders (id) VALUES ({i})") is None)
        one.kill()
        two.kill()
        shutil.rmtree(two.data)
        shutil.move(f"{two.data}.copy", two.data)
        two.start("--restored")
        assert two.address in findings(two)["older_copy"]["title"]
        assert cql(two, "CONSISTENCY QUORUM; SELECT count(*) FROM shop.orders").code == 1
        one.start()
        until("it has caught up", lambda: states(two)[two.address] == "up" and not lagging(two) and "older_copy" not in findings(two))
        one.kill()
        until("it serves every row", lambda: "50" in cql(two, "CONSISTENCY QUORUM; SELECT count(*) FROM shop.orders").out.split())


@test
def cut_off():
    """a node that is cut from its peers sends drivers elsewhere for QUORUM, and still serves ONE"""
    if not members.CAN_CUT:
        raise Skip("this machine does not allow a network namespace with iptables")
    with Ring() as ring:
        one, *others = ring.members
        pinned, default = with_table(ring, one, 3), ring.connect(one)
        until("the driver reaches all", lambda: len(default.get_pool_state()) == 3)
        for other in others:
            assert rule("-A", one, other) and rule("-A", other, one)
        try:
            until("it tells drivers", lambda: isinstance(error_of(pinned, "SELECT * FROM shop.orders"), IsBootstrappingErrorMessage))
            for i in range(30):
                default.execute(f"INSERT INTO shop.orders (id) VALUES ({i})")
            done(cql(one, "CONSISTENCY ONE; INSERT INTO shop.orders (id) VALUES (30)"))
        finally:
            ring.heal()
