"""The memory budget of the nodes of a ring."""

from large_values import KINDS, LargeValues, largest_value, peak_kib
from members import Ring
from suite import test

BUDGET_MIB = 64


def stays_within_budget(value_bytes, kinds, clients, requests):
    with Ring() as ring:
        load = LargeValues(ring, value_bytes)
        load.fill_memory(BUDGET_MIB)
        load.run(kinds, clients, requests)
        peaks = [peak_kib(member) for member in ring.members]
        print(f"      peak memory: {peaks} KiB", flush=True)
        assert max(peaks) <= BUDGET_MIB << 10, "a node exceeded its budget"


@test
def large_rows():
    """dozens of clients write and read rows of 1 MB at QUORUM, and each node stays within --memory 64M"""
    stays_within_budget(1_000_000, ("write", "read"), clients=48, requests=480)


@test
def largest_rows():
    """values of the largest size are written, conditionally too, read and scanned at once, and each node stays within --memory 64M"""
    stays_within_budget(largest_value(BUDGET_MIB), KINDS, clients=12, requests=36)
