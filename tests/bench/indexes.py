"""What indexes spare a reader and cost a writer.

rows      a million rows with two indexes: queries by them beside the same ones in a table without, where they filter
filters   a million filters of 1,024 bits: all that have the bits of one, by a BloomingIndex and by a scan
vectors   100,000 vectors of 128 floats: the ten nearest ones

RINGLET_ROWS (1,000,000) scales the first two.
"""

import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "compat", "kill9"), os.path.join(HERE, "..", "compat", "limits")]
from node import BINARY, Node
from wire import Client

ROWS = int(os.environ.get("RINGLET_ROWS", "1000000"))
VECTORS, DIMENSION = 100000, 128
FILTER_BITS, ITEMS_OF_FILTER, BITS_OF_ITEM = 1024, 20, 7


def fill(node, table, header, lines):
    """Rows from CSV; returns the bytes that went to flash for them, merges included."""
    before = written(node)
    with tempfile.NamedTemporaryFile("w", suffix=".csv", dir=node.directory) as file:
        file.write(header + "\n")
        file.writelines(lines)
        file.flush()
        subprocess.run([BINARY, "import", table, file.name, "--port", str(node.port)], check=True, stdout=subprocess.DEVNULL)
    for command in ("flush", "compact"):
        subprocess.run([BINARY, command, table, "--http-port", str(node.http_port)], check=True, stdout=subprocess.DEVNULL)
    with Client(node.port, timeout=600) as client:
        wait_for_indexes(client)
    return written(node) - before


def written(node):
    with urllib.request.urlopen(f"http://127.0.0.1:{node.http_port}/metrics") as page:
        text = page.read().decode()
    return sum(float(number) for number in re.findall(r'^ringlet_flash_written_bytes_total\{cause="(?!log).*\} (.*)$', text, re.M))


def wait_for_indexes(client):
    while client.must("SELECT * FROM system_views.sstable_tasks").rows()[0]:
        time.sleep(0.2)


def ask(client, text, times):
    took = []
    for _ in range(times):
        began = time.perf_counter()
        count, _ = client.must(text, page_size=5000).rows()
        took.append((time.perf_counter() - began) * 1000)
    return count, statistics.median(took)


def compare(client, what, by_index, by_scan):
    """The scan's median of three beside the index's of twenty."""
    found, quick = ask(client, by_index, 20)
    scanned, slow = ask(client, by_scan, 3)
    assert found == scanned, f"{what}: {found} rows by the index, {scanned} without"
    print(f"{what:44} {found:6} rows {quick:9.2f} ms by index {slow:9.1f} ms by filtering  {slow / quick:7.0f} x", flush=True)


def rows(node, client):
    lines = [f"{k},{k * 7919 % ROWS},{k % 1000},{'abcdefghij'[k % 10] * 8}\n" for k in range(ROWS)]
    for table in ("plain", "t"):
        client.must(f"CREATE TABLE ks.{table} (k int PRIMARY KEY, v int, w int, name text)")
    client.must("CREATE INDEX ON ks.t (v)")
    client.must("CREATE INDEX ON ks.t (w)")
    flash = [fill(node, f"ks.{table}", "k,v,w,name", lines) for table in ("plain", "t")]
    print(f"two indexes of ints: {(flash[1] - flash[0]) / ROWS:.0f} bytes more to flash for each row, beside {flash[0] / ROWS:.0f}", flush=True)
    for where in ("v = 4711", "w = 77", "v > 4000 AND v < 4100", "v IN (1, 2, 3, 4, 5)", "w = 77 AND v < 10000", "w = 77 AND v = 76077",
                  f"v > {ROWS // 100}"):
        query = f"FROM ks.%s WHERE {where} ALLOW FILTERING"
        compare(client, where, "SELECT k " + query % "t", "SELECT k " + query % "plain")


def filters(node, client):
    dice = random.Random(1)
    items = []
    for _ in range(20000):
        bits = 0
        for _ in range(BITS_OF_ITEM):
            bits |= 1 << dice.randrange(FILTER_BITS)
        items.append(bits)

    def random_filter():
        bits = 0
        for item in dice.choices(items, k=ITEMS_OF_FILTER):
            bits |= item
        return bits

    def blob(bits):
        return f"0x{bits:0{FILTER_BITS // 4}x}"

    stored = [random_filter() for _ in range(ROWS)]
    client.must("CREATE TABLE ks.filters (k int PRIMARY KEY, filter blob)")
    flash = fill(node, "ks.filters", "k,filter", (f"{k},{blob(bits)}\n" for k, bits in enumerate(stored)))
    query = f"SELECT k FROM ks.filters WHERE filter = {blob(items[0])}"
    _, slow = ask(client, query + " ALLOW FILTERING", 3)  # without the index = is equality, which no test of bits is quicker than
    before = written(node)
    client.must("CREATE CUSTOM INDEX ON ks.filters (filter) USING 'BloomingIndex'")
    wait_for_indexes(client)
    print(f"a BloomingIndex: {(written(node) - before) / ROWS:.0f} bytes more to flash for each row, beside {flash / ROWS:.0f}", flush=True)
    found, quick = ask(client, query, 20)
    assert found == sum(bits & items[0] == items[0] for bits in stored), found
    print(f"filters with the bits of one item: {found} rows, {quick:.1f} ms by index, {slow:.0f} ms by a scan, {slow / quick:.0f} x", flush=True)


def vectors(node, client):
    dice = random.Random(1)
    pool = [f'"[{", ".join(f"{dice.uniform(-1, 1):.3f}" for _ in range(DIMENSION))}]"' for _ in range(1000)]
    client.must(f"CREATE TABLE ks.vectors (k int PRIMARY KEY, vec vector<float, {DIMENSION}>)")
    client.must("CREATE INDEX ON ks.vectors (vec) USING 'sai'")
    fill(node, "ks.vectors", "k,vec", [f"{k},{pool[k % 1000]}\n" for k in range(VECTORS)])
    wanted = pool[7].strip('"')
    count, took = ask(client, f"SELECT k FROM ks.vectors ORDER BY vec ANN OF {wanted} LIMIT 10", 10)
    assert count == 10
    print(f"the ten nearest of {VECTORS:,} vectors of {DIMENSION} floats: {took:.0f} ms", flush=True)


def main():
    wanted = sys.argv[1:]
    for part in (rows, filters, vectors):
        if wanted and part.__name__ not in wanted:
            continue
        directory = tempfile.mkdtemp(prefix="ringlet-indexes-", dir=os.environ.get("RINGLET_CACHE"))
        node = Node(os.path.join(directory, "data"), memory="512M")
        try:
            node.start()
            with Client(node.port, timeout=600) as client:
                client.must("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
                part(node, client)
        finally:
            if node.process and node.alive():
                node.kill()
            shutil.rmtree(directory, ignore_errors=True)


main()
