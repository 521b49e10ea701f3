"""The bytes a day that idle nodes exchange with their peers: a ring of three, and two nodes with a witness, with and without telemetry.

ring.sh idle_traffic     counts both directions of each node's sockets for RINGLET_SECONDS (300)

The first minute after a table is created has more traffic, and is left out.
"""

import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from members import Member, Ring, replicated
from suite import done

SECONDS, SETTLING_SECONDS = int(os.environ.get("RINGLET_SECONDS", "300")), 90
HEADER_BYTES = 52  # IPv4, and TCP with timestamps
WEIGHTS = {"bytes_sent": 1, "bytes_received": 1, "segs_out": HEADER_BYTES, "segs_in": HEADER_BYTES}


def bytes_by_socket(member: Member) -> dict[str, int]:
    lines = subprocess.run(["ss", "-tinpOH"], capture_output=True, text=True, check=True).stdout.splitlines()
    return {" ".join(line.split()[3:5]): sum(WEIGHTS.get(name, 0) * int(count) for name, count in re.findall(r"(\w+):(\d+)", line))
            for line in lines if f"pid={member.process.pid}," in line}


def start(stack: contextlib.ExitStack, first: int, data_nodes: int, telemetry: str) -> list[Member]:
    ring = stack.enter_context(Ring(data_nodes, lambda number: ("--witness",) if number == first + data_nodes else ("--telemetry", telemetry), first))
    done(ring.members[0].ask("cql", "-e", replicated("plant", data_nodes) + "; CREATE TABLE plant.readings (k int PRIMARY KEY, v int)"))
    if data_nodes == 2:
        ring.join(ring.member(), ring.members[0])
    return list(ring.members)


def main() -> None:
    with contextlib.ExitStack() as stack:
        rings: dict[str, list[Member]] = {}
        for name, data_nodes in (("three data nodes", 3), ("two data nodes and a witness", 2)):
            for telemetry in ("on", "off"):
                rings[f"{name}, telemetry {telemetry}"] = start(stack, 1 + 3 * len(rings), data_nodes, telemetry)
        time.sleep(SETTLING_SECONDS)
        before = {member: bytes_by_socket(member) for members in rings.values() for member in members}
        time.sleep(SECONDS)
        after = {member: bytes_by_socket(member) for member in before}
        if any(before[member].keys() - after[member].keys() for member in before):
            sys.exit("The count is incomplete, because a connection closed during the measurement. Run it again on a quieter machine.")
        for name, members in rings.items():
            used = [sum(after[member].values()) - sum(before[member].values()) for member in members]
            print(f"{name}:", ", ".join(f"{each / SECONDS * 86400 / 1e6:.0f}" for each in used), "MB a day")


if __name__ == "__main__":
    main()
