"""The memory budget of the nodes of a ring."""

import pathlib
import random
from concurrent.futures import ThreadPoolExecutor

from members import Ring, replicated
from suite import test

BUDGET_KIB = 64 << 10
CLIENTS, ROWS, ROW_BYTES = 48, 240, 1_000_000


def peak_kib(pid):
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0])


@test
def large_rows():
    """dozens of clients write and read rows of 1 MB at QUORUM, and each node stays within --memory 64M"""
    value = random.Random(1).randbytes(ROW_BYTES)
    with Ring() as ring:
        session = ring.connect(compression=False, protocol_version=4)
        session.execute(replicated("files"))
        session.execute("CREATE TABLE files.parts (id int PRIMARY KEY, v blob)")
        insert = session.prepare("INSERT INTO files.parts (id, v) VALUES (?, ?)")
        select = session.prepare("SELECT v FROM files.parts WHERE id = ?")

        def write_and_read(key):
            session.execute(insert, [key, value], timeout=120)
            assert session.execute(select, [key], timeout=120).one().v == value

        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(write_and_read, range(ROWS)))
        peaks = [peak_kib(member.process.pid) for member in ring.members]
        print(f"      peak resident memory: {peaks} KiB", flush=True)
        assert max(peaks) <= BUDGET_KIB, "a node exceeded its budget"
