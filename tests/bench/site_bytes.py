"""site_bytes.py MODE: what a site costs on the wire, with TLS and TCP/IP headers, and at its hub. It needs network namespaces.

rounds       bytes a reading for 100 sensors in rounds of ten minutes, which are written at once
plain        the same as ordinary CQL, to the older release that RINGLET_BASELINE names
live         the same in real time over line protocol with --every 10m, for RINGLET_SECONDS (1800)
gathered     the same after a `hub join` without options
idle         bytes a month of a site without readings, from RINGLET_SECONDS (1800)
connections  a node's memory for 1,000 held TLS connections
"""

import os
import pathlib
import random
import re
import socket
import ssl
import struct
import sys
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat/cli"))
from blocks_test import HUB, ROUND_SECONDS, SENSORS, admin, bytes_per_reading, ip_bytes, join, site_and_hub, uplink  # noqa: E402
from suite import Folder, Node  # noqa: E402

SECONDS = int(os.environ.get("RINGLET_SECONDS", "1800"))


def print_rounds(site: Node) -> None:
    now = int(time.time())
    print("bytes a reading:", *(f"{bytes_per_reading(site, now - ago * ROUND_SECONDS):.2f}" for ago in (3, 2)))


def rounds() -> None:
    with site_and_hub() as (site, hub):
        join(site, hub, "1s")
        print_rounds(site)


def plain() -> None:
    with site_and_hub(os.environ["RINGLET_BASELINE"]) as (site, hub):
        admin(site, "uplink", "add", "hub", "--to", HUB, "--to-user", "admin", "--to-password-file", hub.secret, "--to-ca", hub.data / "certs/ca.pem",
              "--table", "plant.*", "--create-table", "--site", "north", "--every", "1s")
        print_rounds(site)


def live(every: str | None = "10m") -> None:
    """Each sensor has its own request, up to 100 ms late."""
    rng = random.Random(1)
    values = [rng.uniform(0, 80) for _ in range(SENSORS)]
    with site_and_hub() as (site, hub):
        join(site, hub, every)
        start, counted, sent = time.time(), ip_bytes(), 0
        for tick in range(SECONDS * 10):
            time.sleep(max(0, start + (tick + rng.random()) / 10 - time.time()))
            sensor = tick % SENSORS
            values[sensor] += rng.gauss(0, 0.1)
            line = f"climate,sensor=boiler-{sensor} value={values[sensor]:.2f} {time.time_ns() // 10**6}"
            urllib.request.urlopen(f"http://127.0.0.1:{site.http_port}/write?db=plant&precision=ms", line.encode()).close()
            if tick % 600 == 599 and (rows := uplink(site)["sent_rows"] - sent):
                used = ip_bytes() - counted
                print(f"after {tick // 10} s: {rows} readings in {used} bytes, {used / rows:.2f} each", flush=True)
                counted, sent = counted + used, sent + rows


def gathered() -> None:
    live(None)


def idle() -> None:
    with site_and_hub() as (site, hub):
        join(site, hub, "10m")
        time.sleep(90)
        before = ip_bytes()
        time.sleep(SECONDS)
        used = ip_bytes() - before
        print(f"{used} bytes in {SECONDS} s, or {used / SECONDS * 30 * 86400 / 1e6:.1f} MB a month")


def connections() -> None:
    startup, call = 1, 0x52
    with Folder() as folder, Node(folder, "--telemetry=false", "--memory", "256M") as node:
        context, held, kib = ssl.create_default_context(cafile=folder / "certs/ca.pem"), [], []
        for count in (10, 1000):
            for _ in range(count):
                held.append(context.wrap_socket(socket.create_connection(("127.0.0.1", node.port)), server_hostname="127.0.0.1"))
                held[-1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for opcode, body in ((startup, b"\0\1\0\x0bCQL_VERSION\0\x053.0.0"), (call, bytes(10_000))):
                    held[-1].sendall(struct.pack(">BBhBI", 4, 0, 0, opcode, len(body)) + body)
                    assert held[-1].recv(1000)
            kib.append(int(re.findall(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[0]))
        print(f"{(kib[1] - kib[0]) / 1024:.1f} MiB for 1,000 connections")


MODES = {mode.__name__: mode for mode in (rounds, plain, live, gathered, idle, connections)}
if len(sys.argv) != 2 or sys.argv[1] not in MODES:
    sys.exit(__doc__)
if not os.environ.get("RINGLET_OWN_NETWORK"):
    os.execvpe("unshare", ["unshare", "--net", "--map-root-user", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, "-B", *sys.argv],
               {**os.environ, "RINGLET_OWN_NETWORK": "1"})
MODES[sys.argv[1]]()
