"""Line protocol and MQTT in a ring of three."""

import contextlib
import json
import os
import time

from free_port import free_port
from kit import ADMIN, Publisher, Server, basic, until
from suite import done, test

NETWORK = f"127.{os.getpid() // 250 % 250 + 1}.{os.getpid() % 250 + 1}"  # this run's own


def is_up(node, members):
    states = [member["state"] for member in json.loads(node.command("ring", "--json").out or '{"nodes": []}')["nodes"]]
    return states == ["up"] * members


def start_ring(stack, *flags):
    port = free_port()
    first = stack.enter_context(Server("--peer-port", port, "--shards", 2, *flags, passwords=True, host=f"{NETWORK}.1"))
    nodes = [first]
    for number in (2, 3):
        joining = ("--join", f"{first.host}:{port}", "--token", done(first.command("invite")).out.strip())
        nodes.append(stack.enter_context(Server("--peer-port", port, *joining, *flags, passwords=True, host=f"{NETWORK}.{number}")))
        until("the node has joined", lambda: is_up(first, len(nodes)))
    return nodes


@test
def overwrites_in_a_ring():
    """An overwrite wins while future data is repaired node by node, and series that arrive at different nodes stay apart.
    A retained message that a bridge repeats at another node is no new reading."""
    with contextlib.ExitStack() as stack:
        first, second, third = start_ring(stack, "--clock-trusted")
        first.write("m v=1 1000000", "db=plant&consistency=all").has(204)
        later = time.time_ns() // 1000 + 7200 * 10**6
        first.rows(f"CONSISTENCY ALL; UPDATE plant.m USING TIMESTAMP {later} SET v = 9 WHERE series = '-' AND time = 1 AND nanos = 0")
        time.sleep(1.1)  # a node looks for future data once a second
        first.write("other v=1").has(204)
        done(first.command("clock", "repair"))
        time.sleep(1.1)
        first.write("m v=2 1000000").has(204)
        for node in (second, third):
            until("the overwrite has arrived", lambda node=node: node.values("SELECT v FROM plant.m") == [(2.0,)], 20)
        for node in (second, third, first):
            done(node.command("clock", "repair"))
        assert first.values("CONSISTENCY ALL; SELECT v FROM plant.m") == [(2.0,)]

        first.mqtt("add", "r/{dev}", "--table", "plant.r", "--consistency", "quorum")
        until("the rule has arrived", lambda: second.mqtt()["rules"])
        for node, room in ((first, "a"), (second, "b"), (first, "b")):
            with Publisher(node, login=ADMIN) as publisher:
                publisher.publish("r/x", {"time": 5, "room": room, "value": 1})
        assert first.values("CONSISTENCY ALL; SELECT nanos, room FROM plant.r") == [(0, "a"), (1_000_000, "b")]

        def repeat_through(node: Server) -> None:
            with Publisher(node, login=ADMIN, is_bridge=True) as bridge:
                bridge.publish("r/retained", "4.2", retain=True)

        repeat_through(first)
        repeat_through(second)
        third.kill()
        repeat_through(first)
        assert first.values("CONSISTENCY QUORUM; SELECT value FROM plant.r WHERE dev = 'retained'") == [(4.2,)]
        first.write("m v=3 1000000").has(204)
        assert first.values("SELECT v FROM plant.m") == [(3.0,)]


@test
def in_a_ring():
    """Rules and tokens hold on every node. Without enough replicas HTTP gets a 503, and MQTT waits to acknowledge.
    Without a majority unknown credentials get a 503 too."""
    with contextlib.ExitStack() as stack:
        first, second, third = start_ring(stack)
        second.mqtt("add", "plant/{sensor}", "--table", "plant.readings", "--consistency", "all")
        token = done(third.command("token", "create", "all", "--role", ADMIN[0])).out.strip()
        bearer = {"Authorization": f"Token {token}"}
        lines = "".join(f"m,s={i % 300} v={i} {i}\n" for i in range(3000)) + "".join(f"m,s=long v=1 {i}\n" for i in range(3000))
        first.write(lines, "db=plant&consistency=all", bearer).has(204)
        assert first.values("SELECT replication['replication_factor'] FROM system_schema.keyspaces WHERE keyspace_name = 'plant'") == [("3",)]
        assert third.values("SELECT count(*), sum(v) FROM plant.m") == [(6000, sum(range(3000)) + 3000)]

        with Publisher(first, login=(token, None)) as publisher:
            assert publisher.publish("plant/a", {"time": 1700000000, "value": 1}) == 0
            third.kill()
            first.write("m v=1 1", "db=plant&consistency=quorum", bearer).has(204)
            first.write("m v=1 1", "db=plant&consistency=all", bearer).has(503)
            waiting = publisher.client.publish("plant/a", '{"time": 1700000001, "value": 2}', 1)
            until("storing it fails twice", lambda: first.metric('ringlet_ingest_failures_total{protocol="mqtt"}') >= 2)
            assert not waiting.is_published()
            third.start()
            until("it is acknowledged", waiting.is_published)
        assert third.values("SELECT value FROM plant.readings") == [(1.0,), (2.0,)]

        strangers = [{"Authorization": "Token new"}, basic("nobody", "wrong"), basic(ADMIN[0], "wrong")]
        until("the ring has a leader", lambda: first.write("m v=1 1", headers=strangers[0]).status == 401)
        second.kill()
        third.kill()
        until("the node misses its majority", lambda: first.write("m v=1 1", headers=strangers[0]).status == 503)
        replies = [first.request("POST", "/api/v2/write?bucket=plant", "m v=1 1", who).has(503) for who in strangers]
        assert len({reply.text for reply in replies}) == 1 and replies[0].headers["Retry-After"] == "1"
        first.write("m v=1 1", headers=bearer).has(204)
