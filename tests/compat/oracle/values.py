"""CQL's types as the generator uses them: random values as literals and as bytes, and bytes shown as the literals that
.cqltest files hold. Each scalar type has few values, so that rows, conditions and deletions meet; no two are equal with
different bytes, since Cassandra leaves open which of them a key or a set then shows."""

import datetime
import decimal
import ipaddress
import json
import re
import struct
import uuid
from collections import namedtuple
from dataclasses import dataclass


def unquoted(literal):
    return literal[1:-1].replace("''", "'")


def quoted(text):
    return "'" + text.replace("'", "''") + "'"


def varint(number):
    return number.to_bytes((number if number >= 0 else ~number).bit_length() // 8 + 1, "big", signed=True)


def vint(number):
    """A zigzag number of a duration."""
    number = number * 2 if number >= 0 else -number * 2 - 1
    if number < 0x80:
        return bytes([number])
    extra = (number.bit_length() - 1) // 7
    return (number | (0xFF00 >> extra & 0xFF) << 8 * extra).to_bytes(extra + 1, "big") if extra < 8 else b"\xff" + struct.pack(">Q", number)


def vints(data):
    at = 0
    while at < len(data):
        extra = 8 - (~data[at] & 0xFF).bit_length()
        number = data[at] & 0xFF >> extra
        for byte in data[at + 1:at + 1 + extra]:
            number = number << 8 | byte
        at += 1 + extra
        yield number // 2 if number % 2 == 0 else -(number + 1) // 2


DURATIONS = {"1h30m": (0, 0, 5400 * 10**9), "2d": (0, 2, 0), "-3mo4d": (-3, -4, 0), "1mo1s": (1, 0, 10**9), "1us": (0, 0, 1000)}
UNITS = (("h", 3600 * 10**9), ("m", 60 * 10**9), ("s", 10**9), ("ms", 10**6), ("us", 1000), ("ns", 1))


def show_duration(data):
    months, days, nanos = vints(data)
    text = "-" if min(months, days, nanos) < 0 else ""
    parts = [(abs(months) // 12, "y"), (abs(months) % 12, "mo"), (abs(days), "d")]
    rest = abs(nanos)
    for unit, size in UNITS:
        parts.append((rest // size, unit))
        rest %= size
    return text + ("".join(f"{count}{unit}" for count, unit in parts if count) or "0s")


def decimal_bytes(literal):
    sign, digits, exponent = decimal.Decimal(literal).as_tuple()
    number = int("".join(map(str, digits)))
    return struct.pack(">i", -exponent) + varint(-number if sign else number)


def show_decimal(data):
    number, scale = int.from_bytes(data[4:], "big", signed=True), struct.unpack(">i", data[:4])[0]
    return format(decimal.Decimal((number < 0, tuple(map(int, str(abs(number)))), -scale)), "f")


def show_float(number):
    if number != number:
        return "NaN"
    if number in (float("inf"), float("-inf")):
        return "Infinity" if number > 0 else "-Infinity"
    return repr(number)


def show_float32(data):
    number = struct.unpack(">f", data)[0]
    for digits in range(1, 10):
        short = float(f"%.{digits}g" % number) if number == number and abs(number) != float("inf") else number
        if number != number or abs(short) < 3.4028236e38 and struct.pack(">f", short) == data:
            return show_float(short)
    return show_float(number)


EPOCH = datetime.datetime(1970, 1, 1)


def date_bytes(literal):
    return struct.pack(">I", (datetime.date.fromisoformat(unquoted(literal)) - EPOCH.date()).days + 2**31)


def show_date(data):
    days = struct.unpack(">I", data)[0] - 2**31
    try:
        return quoted(str(EPOCH.date() + datetime.timedelta(days)))
    except OverflowError:
        return str(days + 2**31)


def timestamp_bytes(literal):
    return struct.pack(">q", (datetime.datetime.fromisoformat(unquoted(literal)[:-1]) - EPOCH) // datetime.timedelta(milliseconds=1))


def show_timestamp(data):
    millis = struct.unpack(">q", data)[0]
    try:
        return quoted((EPOCH + datetime.timedelta(milliseconds=millis)).isoformat(" ", "milliseconds") + "+0000")
    except OverflowError:
        return str(millis)


def time_bytes(literal):
    clock, _, fraction = unquoted(literal).partition(".")
    hours, minutes, seconds = map(int, clock.split(":"))
    return struct.pack(">q", (hours * 3600 + minutes * 60 + seconds) * 10**9 + int((fraction or "0").ljust(9, "0")))


def show_time(data):
    seconds, nanos = divmod(struct.unpack(">q", data)[0], 10**9)
    return quoted(f"{seconds // 3600:02}:{seconds // 60 % 60:02}:{seconds % 60:02}.{nanos:09}")


def integer(size):
    return lambda literal: int(literal).to_bytes(size, "big", signed=True)


def show_integer(data):
    return str(int.from_bytes(data, "big", signed=True))


def text_bytes(literal):
    return unquoted(literal).encode()


def show_text(data):
    return quoted(data.decode())


UUIDS = ["50554d6e-29bb-11e5-b345-feff819cdc9f", "60554d6e-29bb-11e5-b345-feff819cdc9f", "50554d6e-29bb-11e6-8345-feff819cdc9f"]

# name -> (code on the wire, values, literal to bytes, bytes to literal)
SCALARS = {
    "ascii": (0x01, ["'a'", "'b'", "''", "'Ab'", "'it''s'"], text_bytes, show_text),
    "bigint": (0x02, ["0", "1", "2", "-1", "9223372036854775807", "-9223372036854775808"], integer(8), show_integer),
    "blob": (0x03, ["0x", "0x00", "0x01", "0x00ff", "0xff"], lambda s: bytes.fromhex(s[2:]), lambda b: "0x" + b.hex()),
    "boolean": (0x04, ["true", "false"], lambda s: bytes([s == "true"]), lambda b: "true" if any(b) else "false"),
    "decimal": (0x06, ["0", "1.0", "-2.5", "123456789012345678901234.5", "0.001"], decimal_bytes, show_decimal),
    "double": (0x07, ["0.0", "1.5", "-2.0", "1e30", "NaN", "Infinity"], lambda s: struct.pack(">d", float(s)),
               lambda b: show_float(struct.unpack(">d", b)[0])),
    "float": (0x08, ["0.0", "1.5", "-2.0", "0.1", "NaN", "-Infinity"], lambda s: struct.pack(">f", float(s)), show_float32),
    "int": (0x09, ["0", "1", "2", "3", "-1", "2147483647"], integer(4), show_integer),
    "timestamp": (0x0B, ["'2024-01-02 03:04:05.678Z'", "'1969-12-31 23:59:59.999Z'", "'2024-01-02 00:00:00.000Z'"], timestamp_bytes, show_timestamp),
    "uuid": (0x0C, UUIDS + ["12345678-1234-4234-9234-123456789abc"], lambda s: uuid.UUID(s).bytes, lambda b: str(uuid.UUID(bytes=b))),
    "text": (0x0D, ["'a'", "'b'", "''", "'ä'", "'a|b'", "'B'"], text_bytes, show_text),
    "varint": (0x0E, ["0", "1", "-1", "128", "-129", "123456789012345678901234567890"], lambda s: varint(int(s)), show_integer),
    "timeuuid": (0x0F, UUIDS, lambda s: uuid.UUID(s).bytes, lambda b: str(uuid.UUID(bytes=b))),
    "inet": (0x10, ["'192.168.0.1'", "'10.0.0.1'", "'::1'"], lambda s: ipaddress.ip_address(unquoted(s)).packed,
             lambda b: quoted(str(ipaddress.ip_address(b)))),
    "date": (0x11, ["'2024-02-29'", "'1970-01-01'", "'1969-12-31'"], date_bytes, show_date),
    "time": (0x12, ["'00:00:00'", "'12:34:56.789'", "'23:59:59.999999999'"], time_bytes, show_time),
    "smallint": (0x13, ["0", "1", "-1", "32767"], integer(2), show_integer),
    "tinyint": (0x14, ["0", "1", "-1", "127", "-128"], integer(1), show_integer),
    "duration": (0x15, list(DURATIONS), lambda s: b"".join(map(vint, DURATIONS[s])), show_duration),
}
# The ends of each type's range, with their bytes where the functions above cannot compute them. They are rare, so that the others still meet.
EXTREMES = {
    "ascii": ["'\x01'", "'\x7f'"],
    "bigint": ["9223372036854775806", "-9223372036854775807"],
    "blob": ["0x0000", "0x" + "ff" * 300],
    "boolean": ["true"],
    "decimal": ["1e308", "-1e-308", "-" + "9" * 60],
    "double": ["-0.0", "-Infinity", "4.9e-324", "1.7976931348623157e308", "-1.7976931348623157e308"],
    "float": ["-0.0", "Infinity", "1.4e-45", "3.4028235e38", "-3.4028235e38"],
    "int": ["-2147483648"],
    "timestamp": [(str(n), struct.pack(">q", n)) for n in (-2**63, 2**63 - 1, 0)],
    "uuid": ["00000000-0000-0000-0000-000000000000", "ffffffff-ffff-ffff-ffff-ffffffffffff"],
    "text": ["'\x01'", "'\uffff'", "'\U0010ffff'"],
    "varint": [str(2**63), str(-2**63 - 1), str(-2**200)],
    "timeuuid": ["00000000-0000-1000-8080-808080808080", "ffffffff-ffff-1fff-bf7f-7f7f7f7f7f7f"],
    "inet": ["'0.0.0.0'", "'255.255.255.255'", "'::'", "'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff'"],
    "date": [(f"'{n}'", struct.pack(">I", n)) for n in (0, 2**32 - 1)],
    "time": ["'00:00:00.000000001'"],
    "smallint": ["-32768"],
    "tinyint": ["-127"],
    "duration": [("0s", bytes(3)), *((f"{sign}2147483647mo2147483647d9223372036854775807ns",
                                      b"".join(vint(int(sign + "1") * n) for n in (2**31 - 1, 2**31 - 1, 2**63 - 1))) for sign in ("", "-"))],
}
EXTREME_SHARE, EMPTY_SHARE = 0.1, 0.02  # a value of no bytes is not null, and not every type accepts one
FIXED = {"bigint": 8, "boolean": 1, "double": 8, "float": 4, "int": 4, "timestamp": 8, "uuid": 16, "timeuuid": 16}  # within vectors


QUOTE = '"'
JSON_BARE = ("bigint", "boolean", "double", "float", "int", "smallint", "tinyint", "varint")

# One value as CQL, as bytes and as JSON. Two kinds are `literal_only`: one with a set or map of several elements, which a driver would
# have sorted, and one with a list that has an element of no bytes, which Cassandra turns into null or fails on if the list is bound.
Value = namedtuple("Value", "literal data json literal_only", defaults=(False,))
NULL = Value("null", None, "null")


def number(kind, count):
    return Value(str(count), SCALARS[kind][2](str(count)), str(count))


def text(words):
    return Value(quoted(words), words.encode(), json.dumps(words))


def sized(data):
    return struct.pack(">i", -1 if data is None else len(data)) + (data or b"")


@dataclass(frozen=True)
class Type:
    """`kind` is a scalar's name, or list, set, map, tuple, vector or the name of a user type, whose `fields` are named."""
    kind: str
    parts: tuple = ()
    fields: tuple = ()
    frozen: bool = False
    size: int = 0

    def __str__(self):
        if self.kind in SCALARS or self.kind == "counter":
            return self.kind
        name = self.kind if self.fields else f"{self.kind}<{', '.join(map(str, self.parts))}{f', {self.size}' if self.size else ''}>"
        return f"frozen<{name}>" if self.frozen else name

    @property
    def scalar(self):
        return self.kind in SCALARS

    @property
    def cells(self):
        """Whether the type is stored as a cell for each element."""
        return not self.frozen and (bool(self.fields) or self.kind in ("list", "set", "map"))

    def random_scalar(self, rng, may_be_empty):
        roll = rng.random()
        if roll < EMPTY_SHARE and may_be_empty and self.kind not in ("ascii", "blob", "text"):  # these have a literal for it
            # Cassandra reads "" in JSON as false, and Ringlet deliberately does not.
            return Value(f"blob_as_{self.kind}(0x)", b"", "false" if self.kind == "boolean" else '""')
        chosen = rng.choice(EXTREMES[self.kind] if roll > 1 - EXTREME_SHARE else SCALARS[self.kind][1])
        literal, data = chosen if isinstance(chosen, tuple) else (chosen, SCALARS[self.kind][2](chosen))
        text = unquoted(literal) if literal[0] == "'" else literal
        bare = self.kind in JSON_BARE and len(text) < 20 and not re.search("[NI]", text)
        return Value(literal, data, text if bare else json.dumps(text))

    def random(self, rng, may_be_empty=True):
        """A Value of this type."""
        if self.kind == "counter":
            return Type("bigint").random(rng)
        if self.scalar:
            return self.random_scalar(rng, may_be_empty)
        if self.kind == "map":
            return self.random_map(rng)
        if self.fields or self.kind == "tuple":
            values = [part.random(rng) if rng.random() < 0.85 else NULL for part in self.parts]
        else:
            values = [self.parts[0].random(rng, not self.size) for _ in range(self.size or rng.randrange(4))]
        if self.kind == "set":
            values = list({value.literal: value for value in values}.values())
        literal_only = any(value.literal_only for value in values) or self.kind == "set" and len(values) > 1
        literal_only |= self.kind == "list" and any(value.literal.startswith("blob_as_") and not value.data for value in values)
        data = b"".join(value.data if self.size else sized(value.data) for value in values)
        if self.fields:
            literal, text = (", ".join(f"{form % name}: {v[at]}" for name, v in zip(self.fields, values)) for form, at in (("%s", 0), ('"%s"', 2)))
            return Value("{%s}" % literal, data, "{%s}" % text, literal_only)
        brackets = {"tuple": "(%s)", "set": "{%s}"}.get(self.kind, "[%s]")
        if self.kind in ("list", "set"):
            data = struct.pack(">i", len(values)) + data
        return Value(brackets % ", ".join(v.literal for v in values), data, "[%s]" % ", ".join(v.json for v in values), literal_only)

    def random_map(self, rng):
        # No key twice, in whatever order its own elements stand: which of the values Cassandra keeps is chance.
        keys = {"".join(sorted(key.literal)): key for key in (self.parts[0].random(rng) for _ in range(rng.randrange(4)))}
        items = [(key, self.parts[1].random(rng)) for key in keys.values()]
        texts = [f"{k.json if k.json[0] == QUOTE else json.dumps(k.json)}: {v.json}" for k, v in items]
        return Value("{%s}" % ", ".join(f"{k.literal}: {v.literal}" for k, v in items),
                     struct.pack(">i", len(items)) + b"".join(sized(k.data) + sized(v.data) for k, v in items), "{%s}" % ", ".join(texts),
                     len(items) > 1 or any(k.literal_only or v.literal_only for k, v in items))

    def show(self, data):
        """As the runner of .cqltest files prints it."""
        if data is None:
            return "null"
        if self.kind == "counter":
            return show_integer(data)
        if self.scalar:
            return SCALARS[self.kind][3](data) if data or self.kind in ("text", "ascii", "blob") else "''"
        if self.kind == "vector":
            size = FIXED.get(self.parts[0].kind, 0)
            return f"[{', '.join(self.parts[0].show(data[i:i + size]) for i in range(0, len(data), size))}]" if size else "0x" + data.hex()
        if self.fields or self.kind == "tuple":
            values = list(cut(data)) + [None] * len(self.parts)
            texts = [part.show(value) for part, value in zip(self.parts, values)]
            return "{%s}" % ", ".join(f"{n}: {t}" for n, t in zip(self.fields, texts)) if self.fields else f"({', '.join(texts)})"
        values = list(cut(data[4:]))
        if self.kind == "map":
            return "{%s}" % ", ".join(f"{self.parts[0].show(k)}: {self.parts[1].show(v)}" for k, v in zip(values[::2], values[1::2]))
        return ("[%s]" if self.kind == "list" else "{%s}") % ", ".join(map(self.parts[0].show, values))


def cut(data):
    """The values that follow each other with their sizes."""
    at = 0
    while at < len(data):
        size, = struct.unpack_from(">i", data, at)
        yield None if size < 0 else data[at + 4:at + 4 + size]
        at += 4 + max(size, 0)


def random_type(rng, user_types=(), frozen=False, depth=0, scalars=tuple(SCALARS)):
    """A type for a column, or inside of another (then frozen)."""
    roll = rng.random()
    if roll < (0.6 if depth == 0 else 0.85) or depth > 2:
        return Type(rng.choice(scalars))
    frozen = frozen or depth > 0 or rng.random() < 0.4

    def part(names=scalars):
        return random_type(rng, user_types, True, depth + 1, names)

    keys = tuple(name for name in scalars if name != "duration")
    kind = rng.choice(["list", "set", "map", "tuple", "vector", "user"])
    if kind == "user" and user_types:
        user = rng.choice(user_types)
        return Type(user.kind, user.parts, user.fields, frozen)
    if kind == "tuple":
        return Type("tuple", tuple(part() for _ in range(rng.randrange(1, 4))), frozen=True)
    if kind == "vector":
        return Type("vector", (Type(rng.choice(["float", "int"])),), size=rng.randrange(1, 4))
    if kind == "map":
        return Type("map", (part(keys), part()), frozen=frozen)
    return Type("set" if kind == "set" else "list", (part(keys if kind == "set" else scalars),), frozen=frozen)
