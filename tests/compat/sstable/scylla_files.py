"""Small sstables of version me, laid out as ScyllaDB's writer does (its sstables/mx/writer.cc). They are made here, not by ScyllaDB.
Each has the partition p = 1 of a table whose key is (p int, c int), or has further clustering columns.
Timestamps count from EPOCH_US."""

import struct
import time
import zlib

EPOCH_SECONDS = 1442880000
EPOCH_US = EPOCH_SECONDS * 10 ** 6
END_BEFORE, START_BEFORE, END_AFTER = 0, 1, 6  # kinds of bounds
ROW_WITH_TIMESTAMP_AND_ALL_COLUMNS, MARKER, END_OF_PARTITION, NO_NULLS, PREVIOUS_SIZE = b"\x24", b"\x02", b"\x01", b"\0", b"\0"
CELL_WITH_ROW_TIMESTAMP, EMPTY_CELL_WITH_ROW_TIMESTAMP = b"\x08", b"\x0c"
NOT_DELETED = struct.pack(">iq", 2 ** 31 - 1, -2 ** 63)
VALIDATION_KIND, HEADER_KIND = 0, 3
ROW_WITH_ALL_COLUMNS, DELETED_ROW = b"\x20", b"\x10"


def java(name, *arguments):
    return f"org.apache.cassandra.db.marshal.{name}Type" + (f"({','.join(arguments)})" if arguments else "")


INT = java("Int32")


def int32(number):
    return struct.pack(">i", number)


def vint(number):
    return bytes([number]) if number < 128 else b"\xff" + struct.pack(">Q", number)


def sized(content):
    return vint(len(content)) + (content.encode() if isinstance(content, str) else content)


def int_cell(number):
    return CELL_WITH_ROW_TIMESTAMP + int32(number)


def set_cells(*elements):
    return vint(len(elements)) + b"".join(EMPTY_CELL_WITH_ROW_TIMESTAMP + sized(element) for element in elements)


def row(c, *cells, timestamp=5):
    """`cells`: of simple columns first."""
    return ROW_WITH_TIMESTAMP_AND_ALL_COLUMNS + NO_NULLS + int32(c) + sized(PREVIOUS_SIZE + vint(timestamp) + b"".join(cells))


def clustering(values):
    """None is null."""
    return vint(sum(2 << 2 * i for i, value in enumerate(values) if value is None)) + b"".join(int32(v) for v in values if v is not None)


def deletion(timestamp=5):
    return vint(timestamp) + vint(int(time.time()) - EPOCH_SECONDS)


def timed_cell(value, timestamp=5):
    return (b"\x00" if value else b"\x04") + vint(timestamp) + value


def deleted_cell():
    return b"\x05" + deletion()


def compact_row(values, cell):
    """A row of a table with COMPACT STORAGE has no timestamp of its own."""
    return ROW_WITH_ALL_COLUMNS + clustering(values) + sized(PREVIOUS_SIZE + cell)


def deleted_row(values):
    """For a table with one column outside the key."""
    return DELETED_ROW + clustering(values) + sized(PREVIOUS_SIZE + deletion() + vint(1))


def marker(kind, c, timestamp):
    return MARKER + struct.pack(">BH", kind, 1) + NO_NULLS + int32(c) + sized(PREVIOUS_SIZE + vint(timestamp) + vint(int(time.time()) - EPOCH_SECONDS))


def write_sstable(folder, columns, *items, generation=1, clusterings=1, partitioner="Murmur3Partitioner", chunk_bytes=None):
    """`columns`: types by name. The header has them by name alone, where Cassandra's has the simple ones first. Returns Data.db."""
    key, statics = sized(INT) + vint(clusterings) + sized(INT) * clusterings, vint(0)
    regulars = vint(len(columns)) + b"".join(sized(name) + sized(columns[name]) for name in sorted(columns))
    stem = f"me-3gle_154y_{generation:018}-big-"
    java_class = f"org.apache.cassandra.dht.{partitioner}".encode()
    validation = struct.pack(">H", len(java_class)) + java_class + struct.pack(">d", 0.01)
    contents = struct.pack(">5i", 2, VALIDATION_KIND, 20, HEADER_KIND, 20 + len(validation))
    (folder / f"{stem}Statistics.db").write_bytes(contents + validation + vint(0) * 3 + key + statics + regulars)
    data = struct.pack(">Hi", 4, 1) + NOT_DELETED + b"".join(items) + END_OF_PARTITION
    if chunk_bytes:
        checksums = [zlib.crc32(data[at:at + chunk_bytes]) for at in range(0, len(data), chunk_bytes)]
        (folder / f"{stem}CRC.db").write_bytes(struct.pack(f">{len(checksums) + 1}I", chunk_bytes, *checksums))
    (folder / f"{stem}Data.db").write_bytes(data)
    return folder / f"{stem}Data.db"
