"""The peak memory of nodes under the largest values that their --memory allows, and under smaller ones. Prints a Markdown table.

ring.sh large_values [NAME...]     runs the rows with these names, by default all

The load is that of tests/compat/large_values.py. A row with an outage kills one node for a third of the requests, starts it again, and repairs
the table while the load goes on. The exit code is 1 if any peak exceeds the budget, or if a node marks a running peer down.
"""
import pathlib
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat"))
from large_values import KINDS, LargeValues, largest_value, peak_kib
from members import Ring

CLIENTS, CLIENTS_OF_16_MIB = 24, 8  # more would wait longer than a request may on a machine with two cores
PLAIN = ("write", "read")
# name, nodes, shards, MiB of memory, fraction of the largest value, kinds of request, requests, outage
ROWS = [("one", 1, 1, 64, 1, KINDS, 300, False),
        ("one-shards", 1, 2, 64, 1, KINDS, 300, False),
        ("plain", 3, 1, 64, 1, PLAIN, 120, False),
        ("all", 3, 1, 64, 1, KINDS, 200, False),
        ("shards", 3, 2, 64, 1, KINDS, 200, False),
        ("outage", 3, 1, 64, 1, KINDS, 210, True),
        ("half", 3, 1, 64, 1 / 2, KINDS, 300, False),
        ("quarter", 3, 2, 64, 1 / 4, KINDS, 600, False),
        ("sixteenth", 3, 1, 64, 1 / 16, KINDS, 2000, False),
        ("smallest", 3, 1, 32, 1, KINDS, 300, False),
        ("default", 3, 1, 256, 1, KINDS, 60, False),
        ("default-shards", 3, 4, 256, 1, KINDS, 60, False)]


def with_outage(ring, load, kinds, requests):
    """Returns the peak of the node that was killed."""
    last = ring.members[-1]
    load.run(kinds, CLIENTS, requests // 3)
    before = peak_kib(last)
    last.kill()
    load.run(kinds, CLIENTS, requests // 3)
    ring.heal()
    repair = threading.Thread(target=lambda: last.ask("repair", "files"))
    repair.start()
    load.run(kinds, CLIENTS, requests // 3)
    repair.join()
    return before


def times_marked_down(ring):
    return sum(line.endswith(" is down") for member in ring.members for line in member.words().splitlines())


def measure(nodes, shards, memory, fraction, kinds, requests, outage):
    value_bytes = int(largest_value(memory) * fraction)
    with Ring(nodes, lambda _: ("--memory", f"{memory}M", "--shards", shards)) as ring:
        load = LargeValues(ring, value_bytes)
        load.fill_memory(memory)
        began, peaks = time.monotonic(), []
        if outage:
            peaks.append(with_outage(ring, load, kinds, requests))
        else:
            load.run(kinds, CLIENTS if memory < 256 else CLIENTS_OF_16_MIB, requests)
        took = time.monotonic() - began
        peak = max(peaks + [peak_kib(member) for member in ring.members]) / 1024
        marked_down = times_marked_down(ring)
    what = ("Writes and reads" if kinds == PLAIN else "All kinds") + (", with an outage" if outage else "")
    print(f"| {nodes} | {shards} | `{memory}M` | {value_bytes / (1 << 20):.2f} MiB | {what} | {peak:.0f} MiB |", flush=True)
    print(f"  {requests / took:.1f} requests per second; peers marked down: {marked_down}; repeated: {dict(load.repeated)}", file=sys.stderr)
    return peak <= memory and (outage or marked_down == 0)


def main():
    print("| Nodes | Shards | `--memory` | Value | Requests | Peak |\n|---|---|---|---|---|---|")
    chosen = [row for row in ROWS if len(sys.argv) == 1 or row[0] in sys.argv[1:]]
    within = [measure(*row[1:]) for row in chosen]
    return 0 if within and all(within) else 1


if __name__ == "__main__":
    sys.exit(main())
