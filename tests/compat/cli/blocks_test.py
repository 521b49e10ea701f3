"""A site and its hub in two network namespaces, with the bytes counted on the interface between them. Run by cli_test.py."""

import contextlib
import json
import pathlib
import random
import subprocess
import sys
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from private_network import in_private_network  # noqa: E402
from suite import BINARY, Folder, Node, Outcome, done, ringlet, test  # noqa: E402

HUB = "198.51.100.2"
SENSORS, ROUND_SECONDS = 100, 600
TABLE = "CREATE TABLE plant.climate (series text, time timestamp, nanos int, sensor text STATIC, value double, PRIMARY KEY (series, time, nanos))"
KEYSPACE = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"


def run(*words: object) -> Outcome:
    return Outcome(subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=120, check=False))


class FarHub:
    """A node behind the interface `wan`, which carries nothing else, in packets of at most 1,500 bytes."""

    def __init__(self, folder: pathlib.Path, binary: str) -> None:
        self.data, self.secret, self.binary = folder / "hub", folder / "secret", binary
        self.secret.touch(0o600)
        self.secret.write_text("a long enough password")
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.inside = ["nsenter", "--net", "--target", str(self.holder.pid)]
        done(run("ip", "link", "add", "wan", "type", "veth", "peer", "name", "wan", "netns", self.holder.pid))
        for side, address in (([], "198.51.100.1"), (self.inside, HUB)):
            done(run(*side, "sh", "-ec", f"ip link set lo up; ip link set wan addrgenmode none || true; ip address add {address}/24 dev wan; "
                                         "ip link set wan gso_max_segs 1 up"))

    def start(self) -> None:
        self.process = subprocess.Popen([*self.inside, self.binary, "serve", "--data", self.data, "--listen", HUB, "--http-listen", HUB, "--memory", "256M",
                                         "--telemetry=false", "--admin-password-file", self.secret], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        until("the hub has started", lambda: ":8080" in run(*self.inside, "ss", "-tln").out)

    def ringlet(self, *words: object) -> Outcome:
        return run(*self.inside, self.binary, *words, "--host", HUB, "--user", "admin", "--password-file", self.secret, "--tls-ca", self.data / "certs/ca.pem")

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def site_and_hub(hub_binary: str = BINARY) -> Iterator[tuple[Node, FarHub]]:
    with Folder() as folder, Node(folder / "site", "--telemetry=false", "--shards", "2") as site:
        hub = FarHub(folder, hub_binary)
        try:
            hub.start()
            done(site.cql(f"{KEYSPACE}; {TABLE}"))
            done(hub.ringlet("cql", "-e", KEYSPACE))
            yield site, hub
        finally:
            hub.stop()
            hub.holder.communicate()


def admin(site: Node, *words: object) -> str:
    return done(ringlet(*words, "--http-port", site.http_port)).out


def join(site: Node, hub: FarHub, every: str | None) -> None:
    token = json.loads(done(hub.ringlet("site", "invite", "north", "--keyspace", "plant", "--json")).out)["token"]
    admin(site, "hub", "join", token, *(["--every", every] if every else []))


def ip_bytes() -> int:
    """In both directions, without Ethernet's headers."""
    counts = json.loads(done(run("ip", "-json", "-statistics", "link", "show", "wan")).out)[0]["stats64"]
    return sum(counts[way]["bytes"] - 14 * counts[way]["packets"] for way in ("rx", "tx"))


def uplink(site: Node) -> dict:
    return json.loads(admin(site, "uplink", "--json"))["uplinks"][0]


def bytes_per_reading(site: Node, begin: int) -> float:
    """Of ten minutes from that second on. A reading is up to 100 ms late, and is written 1 to 20 ms later, to the microsecond."""
    rng, script = random.Random(begin), []
    for sensor in range(SENSORS):
        phase, value = rng.randrange(10_000), rng.uniform(0, 80)
        script.append("BEGIN UNLOGGED BATCH")
        for second in range(begin, begin + ROUND_SECONDS, 10):
            at, value = second * 1000 + phase + rng.randrange(100), value + rng.gauss(0, 0.1)
            script.append(f"INSERT INTO plant.climate (series, time, nanos, sensor, value) VALUES ('sensor=boiler-{sensor}', {at}, 0, 'boiler-{sensor}', "
                          f"{value:.2f}) USING TIMESTAMP {at * 1000 + rng.randrange(1000, 20_000)}")
        script.append("APPLY BATCH;\n")
    admin(site, "uplink", "pause", "hub")
    done(ringlet("cql", "127.0.0.1", site.port, stdin=" ".join(script)))
    before = ip_bytes()
    admin(site, "uplink", "resume", "hub")
    until("the round has arrived", lambda: uplink(site)["state"] == "up to date")
    return (ip_bytes() - before) / (SENSORS * ROUND_SECONDS / 10)


@test
@in_private_network
def few_bytes_to_a_hub() -> None:
    """A round of 100 sensors costs at most 6 bytes a reading, on connections that are kept alive, and a dropped table comes back."""
    with site_and_hub() as (site, hub):
        join(site, hub, "1s")
        bytes_per_reading(site, int(time.time()) - 3 * ROUND_SECONDS)  # it also connects and creates the table
        cost = bytes_per_reading(site, int(time.time()) - 2 * ROUND_SECONDS)
        assert cost <= 6, cost
        select = "SELECT series, time, sensor, value, writetime(value) FROM plant.climate"
        assert sorted(done(site.cql(select, "--json")).out.splitlines()) == sorted(done(hub.ringlet("cql", "-e", select, "--json")).out.splitlines())
        assert "keepalive,3min" in done(run("ss", "-tno", "dst", HUB)).out

        done(hub.ringlet("cql", "-e", "DROP TABLE plant.climate; CREATE TABLE plant.climate (site text, series text, time timestamp, nanos int, "
                                      "value bigint, PRIMARY KEY ((site, series), time, nanos))"))
        done(site.cql("INSERT INTO plant.climate (series, time, nanos, value) VALUES ('-', 0, 0, 1.5)"))
        until("the row is beside the other type", lambda: "1.5" in hub.ringlet("cql", "-e", 'SELECT "value::float" FROM plant.climate').out)
