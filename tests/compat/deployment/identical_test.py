"""Nodes that differ only in their names, as containers do: their settings, their secrets, their ring and their sites."""

import os
import shutil
from unittest.mock import patch

import own_address  # noqa: F401  (it registers its test)
from lan import Process, kill, new_lab
from ring_client import RingClient, request, wait_until, write_secrets
from suite import BINARY, Folder, Node, done, refused, ringlet, run_all, test


@test
def environment() -> None:
    """A variable overrides the file and yields to a flag, and those of Kubernetes' Services set nothing"""
    variables = {"DC": "variable", "RACK": "variable", "CLUSTER_NAME": "", "TELEMETRY": "off", "PEER_PORT": "0",
                 "GUARDRAILS_KEYSPACES_FAIL_THRESHOLD": "1", "MQTT_PORT": "tcp://127.0.0.1:1883", "PORT": "tcp://127.0.0.1:1883",
                 "SERVICE_HOST": "127.0.0.1", "PORT_1883_TCP_PORT": "1883"}
    with Folder() as folder, patch.dict(os.environ, {f"RINGLET_SERVE_{name}": value for name, value in variables.items()}):
        (folder / "settings").write_text('cluster-name = "file"\ndc = "file"\nrack = "file"\n')
        with Node(folder / "data", "--config", folder / "settings", "--rack", "flag") as node:
            names = done(node.cql("SELECT cluster_name, data_center, rack FROM system.local", "--json")).rows()
            assert names == [{"cluster_name": "file", "data_center": "variable", "rack": "flag"}], names
            create = "CREATE KEYSPACE {} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}};"
            refused(node.cql(create.format("a") + create.format("b")), "keyspaces")


@test
def wrong_variables() -> None:
    """An unknown or invalid variable is an error that names it"""
    cases = [("CONFIG", "file", "--config"), ("ADMIN_PASSWORD_FILE", "/", "is a directory"),
             ("MEMROY", "1G", "RINGLET_SERVE_MEMORY"), ("MEMORY", "much", "RINGLET_SERVE_MEMORY"), ("CQL_PORT", "70000", "65535"),
             ("EXPORT_ONLY", "maybe", "true or false"), ("GUARDRAILS_TABLES", "1", "unknown guardrail 'tables'")]
    for name, value, words in cases:
        with Folder() as folder, patch.dict(os.environ, {f"RINGLET_SERVE_{name}": value}):
            outcome = ringlet("serve", "--check", "--data", folder)
        assert outcome.code == 2 and words in outcome.err, outcome


@test
def mounted_secrets() -> None:
    """A secret may be root's with a group that reads it, or on a read-only mount; a public file that its owner can change is rejected"""
    with new_lab() as lab:
        secret = lab.folder / "admin-password"
        check = ["serve", "--check", "--data", lab.folder / "data", "--admin-password-file", secret]
        write_secrets(lab.folder, 0o440)
        assert done(ringlet(*check)).err == ""
        for mode in (0o660, 0o644):
            secret.chmod(mode)
            assert "chmod 600" in ringlet(*check).err
        lab.mount(secret, secret)
        assert "readable by all users" in done(ringlet(*check)).err


@test
def lost_directory() -> None:
    """Three identical nodes form a ring only when all are there, and the first one returns empty at a new address and gets its rows back"""
    with new_lab() as lab:
        write_secrets(lab.folder)
        client, hosts = RingClient(lab.folder), lab.folder / "hosts"
        hosts.touch()
        lab.mount(hosts, "/etc/hosts")
        addresses: dict[str, str] = {}

        def start(name: str, address: str) -> Process:
            addresses[name] = address
            hosts.write_text("".join(f"{at} {each}\n" for each, at in addresses.items()))
            return lab.start(name, BINARY, "serve", "--data", lab.folder / name, "--listen", address, "--advertise", name, "--memory", "64M",
                             "--members", "db-0,db-1,db-2", "--ring-secret-file", lab.folder / "ring-secret",
                             "--admin-password-file", lab.folder / "admin-password")

        others, first = [start("db-2", "127.0.0.12")], start("db-0", "127.0.0.10")
        wait_until("the first node names the missing one", lambda: b"db-1" in request(addresses["db-0"], "/readyz")[1])
        assert not any(client.write(address) or request(address, "/readyz")[0] == 200 for address in addresses.values())
        others.append(start("db-1", "127.0.0.11"))
        wait_until("the earliest write is acknowledged", lambda: client.write(addresses["db-0"]))
        before = client.wait_for_ring(list(addresses.values()))
        wait_until("there are rows", lambda: all(client.write(addresses["db-1"]) for _ in range(20)))

        kill(first)
        shutil.rmtree(lab.folder / "db-0")
        start("db-0", "127.0.0.20")
        wait_until("the empty node acknowledges a write", lambda: client.write(addresses["db-0"]))
        assert len(before & client.wait_for_ring(list(addresses.values()))) == 2
        client.check_rows(addresses["db-1"])
        for process in others:
            kill(process)
        client.check_rows(addresses["db-0"], "ONE")


@test
def moved_hub() -> None:
    """A site reaches its hub by address while the name is unknown, and by name after the hub has moved"""
    with new_lab() as lab, Node(lab.folder / "site") as site:
        write_secrets(lab.folder)
        hosts, password = lab.folder / "hosts", lab.folder / "admin-password"
        hosts.touch()
        lab.mount(hosts, "/etc/hosts")
        at_site, at_hub = ["--http-port", site.http_port], ["--host", "hub", "--user", "admin", "--password-file", password]

        def start_hub(address: str) -> Process:
            hosts.write_text(f"{address} hub\n")
            hub = lab.start("hub", BINARY, "serve", "--data", lab.folder / "hub", "--listen", address, "--advertise", "hub", "--admin-password-file", password)
            wait_until("the hub is ready", lambda: request(address, "/readyz")[0] == 200)
            at_hub[1] = address
            return hub

        hub = start_hub("127.0.0.10")
        token = done(ringlet("site", "add", "north", "--keyspace", "plant", *at_hub)).out
        hosts.write_text("")
        done(ringlet("hub", "join", token, *at_site))
        kill(hub)
        start_hub("127.0.0.20")
        done(ringlet("hub", "report", *at_site))
        done(ringlet("site", "revoke", "north", *at_hub))
        site.stop()
        site.start()  # it tries the old address first again, whose error must not hide the hub's answer
        refused(ringlet("hub", "report", *at_site), "revoked")


if __name__ == "__main__":
    run_all()
