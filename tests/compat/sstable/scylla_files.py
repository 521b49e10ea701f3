"""Small sstables of version me, laid out as ScyllaDB's writer does (its sstables/mx/writer.cc). They are made here, not by ScyllaDB.
Each has the partition p = 1 of a table whose key is (p int, c int). Timestamps count from EPOCH_US."""

import struct
import time

EPOCH_SECONDS = 1442880000
EPOCH_US = EPOCH_SECONDS * 10 ** 6
END_BEFORE, START_BEFORE, END_AFTER = 0, 1, 6  # kinds of bounds
ROW_WITH_TIMESTAMP_AND_ALL_COLUMNS, MARKER, END_OF_PARTITION, NO_NULLS, PREVIOUS_SIZE = b"\x24", b"\x02", b"\x01", b"\0", b"\0"
CELL_WITH_ROW_TIMESTAMP, EMPTY_CELL_WITH_ROW_TIMESTAMP = b"\x08", b"\x0c"
NOT_DELETED = struct.pack(">iq", 2 ** 31 - 1, -2 ** 63)
HEADER_KIND = 3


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


def marker(kind, c, timestamp):
    return MARKER + struct.pack(">BH", kind, 1) + NO_NULLS + int32(c) + sized(PREVIOUS_SIZE + vint(timestamp) + vint(int(time.time()) - EPOCH_SECONDS))


def write_sstable(folder, columns, *items, generation=1):
    """`columns`: types by name. The header has them by name alone, where Cassandra's has the simple ones first."""
    key, statics = sized(INT) + vint(1) + sized(INT), vint(0)
    regulars = vint(len(columns)) + b"".join(sized(name) + sized(columns[name]) for name in sorted(columns))
    stem = f"me-3gle_154y_{generation:018}-big-"
    (folder / f"{stem}Statistics.db").write_bytes(struct.pack(">iii", 1, HEADER_KIND, 12) + vint(0) * 3 + key + statics + regulars)
    (folder / f"{stem}Data.db").write_bytes(struct.pack(">Hi", 4, 1) + NOT_DELETED + b"".join(items) + END_OF_PARTITION)
