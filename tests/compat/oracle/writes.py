"""Random writes to a table: INSERT, UPDATE, DELETE, BATCH with timestamps, TTLs and conditions, on rows that meet."""

import struct

from nodes import SHORT_TTL_SECONDS, Statement
from values import NULL, Value, number, quoted, sized

SLICES = ("<", "<=", ">", ">=")
KEY = ("partition", "clustering")


class Builder:
    """One statement's text; values go into it or, when it is to be prepared, beside it."""

    def __init__(self, rng, table, bound):
        self.rng, self.table, self.bound, self.binds, self.ordered = rng, table, bound, [], False
        self.fixed = {}  # values by column: all statements of a conditional batch are about one partition

    def chance(self, share):
        return self.rng.random() < share

    def put(self, value):
        if not self.bound or value.literal_only:
            return value.literal
        self.binds.append(value)
        return "?"

    def of(self, column, null=0.0):
        return self.put(self.fixed.get(column.name) or (NULL if self.chance(null) else column.value(self.rng)))

    def several(self, column, most, null=0.0):
        """What follows IN: values in brackets, or one marker for all."""
        values = [self.fixed.get(column.name) or (NULL if self.chance(null) else column.value(self.rng)) for _ in range(self.rng.randrange(1, most))]
        if self.chance(0.5):
            return f"({', '.join(self.put(v) for v in values)})"
        data = struct.pack(">i", len(values)) + b"".join(sized(v.data) for v in values)
        return self.put(Value(f"({', '.join(v.literal for v in values)})", data, "", any(v.literal_only for v in values)))

    def count(self, kind, number_of):
        return self.put(number(kind, number_of))

    def element(self, kind):
        return self.put(kind.random(self.rng))

    def statement(self, text, page_rows=0):
        return Statement(text, tuple(self.binds), page_rows, self.ordered)


class Writer:
    def __init__(self, rng, table, expiring=False, more_batches=0):
        self.rng, self.table, self.clock, self.more_batches = rng, table, 1000, more_batches
        self.ttls = [0, SHORT_TTL_SECONDS, SHORT_TTL_SECONDS] if expiring else [0, 100000, 5000000]
        self.expiring = set()  # (timestamp, time to live) of the writes so far

    def timestamp(self, ttls):
        """Mostly later than the ones before, now and then the same or an earlier one; but never that of another write with one of these
        times to live: such a tie goes to the later second of the node's own clock."""
        self.clock += self.rng.choice([0, 1, 1, 2])
        stamp = self.clock - (self.rng.randrange(20) if self.rng.random() < 0.2 else 0)
        while any((stamp, ttl) in self.expiring for ttl in ttls):
            stamp += 1
        self.expiring |= {(stamp, ttl) for ttl in ttls if ttl}
        return stamp

    def using(self, b, ttl=True, in_batch=False):
        parts = []
        own_ttl = self.rng.choice(self.ttls) if ttl and b.chance(0.4 if SHORT_TTL_SECONDS in self.ttls else 0.1) else None
        ttls = [] if not ttl else [self.table.default_ttl if own_ttl is None else own_ttl]
        if not in_batch and (self.table.stamped or b.chance(0.5)):
            parts.append(f"TIMESTAMP {b.count('bigint', self.timestamp(ttls))}")
        if own_ttl is not None:
            parts.append(f"TTL {b.count('int', own_ttl)}")
        b.ordered |= not parts or "TIMESTAMP" not in parts[0]
        return " USING " + " AND ".join(parts) if parts else ""

    def insert(self, b, in_batch=False):
        table, rng = self.table, self.rng
        columns = table.partition + table.clustering + [c for c in table.values if b.chance(0.6)]
        if table.clustering and table.of("static") and b.chance(0.1):
            columns = table.partition + table.of("static")
        if b.chance(0.02):
            columns.pop(rng.randrange(len(columns)))
        self.lists(b, columns)
        conditional = self.condition_allowed(b, in_batch) and b.chance(0.15)
        if b.chance(0.08):
            pairs = ", ".join(f'"{c.name}": {(c.value(rng) if b.chance(0.9) or c.role in KEY else NULL).json}' for c in columns)
            text = "INSERT INTO t JSON " + quoted("{%s}" % pairs)
            text += rng.choice(["", "", " DEFAULT UNSET", " DEFAULT NULL"])
        else:
            values = ", ".join(b.of(c, 0.0 if c.role in KEY else 0.1) for c in columns)
            text = f"INSERT INTO t ({', '.join(c.name for c in columns)}) VALUES ({values})"
        if conditional:
            b.ordered = True
            return text + " IF NOT EXISTS"
        return text + self.using(b, in_batch=in_batch)

    def lists(self, b, columns):
        """Elements of lists are ordered by when they were written, so such writes wait for each other."""
        b.ordered |= any(c.type.kind == "list" and c.type.cells for c in columns)

    def condition_allowed(self, b, in_batch):
        return not self.table.stamped and not self.table.counter and (not in_batch or bool(b.fixed))

    def rows(self, b, many=0.1):
        """The WHERE of one row, or of a few."""
        parts = []
        for column in self.table.partition + self.table.clustering:
            if b.chance(many):
                parts.append(f"{column.name} IN {b.several(column, 4)}")
            else:
                parts.append(f"{column.name} = {b.of(column)}")
        return " AND ".join(parts)

    def partition(self, b):
        return " AND ".join(f"{c.name} = {b.of(c)}" for c in self.table.partition)

    def assignment(self, b, column):
        name, kind = column.name, column.type
        if kind.kind == "counter":
            sign, amount = self.rng.choice("+-"), self.rng.randrange(5)
            return self.rng.choice([f"{name} = {name} {sign} {amount}", f"{name} {sign}= {amount}"])
        if kind.cells and b.chance(0.7):
            if kind.fields:
                at = self.rng.randrange(len(kind.fields))
                return f"{name}.{kind.fields[at]} = {b.element(kind.parts[at])}"
            forms = [lambda: f"{name} = {name} + {b.of(column)}", lambda: f"{name} += {b.of(column)}"]
            if kind.kind == "map":
                forms += [lambda: f"{name}[{b.element(kind.parts[0])}] = {b.put(kind.parts[1].random(b.rng) if b.chance(0.8) else NULL)}"] * 2
                forms += [lambda: f"{name} = {name} - {{{b.element(kind.parts[0])}}}"]
            elif not (b.fixed and kind.kind == "list"):  # beside conditions Cassandra removes nothing from a list that is under none
                forms += [lambda: f"{name} = {name} - {b.of(column)}", lambda: f"{name} -= {b.of(column)}"]
            if kind.kind == "list":
                forms += [lambda: f"{name} = {b.of(column)} + {name}", lambda: f"{name}[{self.rng.randrange(3)}] = {b.element(kind.parts[0])}"]
            return self.rng.choice(forms)()
        return f"{name} = {b.of(column, 0.15)}"

    def condition(self, b, columns):
        if b.chance(0.25):
            return " IF EXISTS"
        parts = []
        for _ in range(self.rng.choice([1, 1, 2])):
            column = self.rng.choice(columns)
            name, kind = column.name, column.type
            if kind.kind == "map" and b.chance(0.4):
                parts.append(f"{name}[{b.element(kind.parts[0])}] {self.rng.choice(['=', '!=', '<', '>='])} {b.element(kind.parts[1])}")
            elif kind.kind == "list" and b.chance(0.4):
                parts.append(f"{name}[{self.rng.randrange(3)}] {self.rng.choice(['=', '!=', '>'])} {b.element(kind.parts[0])}")
            elif kind.fields and b.chance(0.4):
                at = self.rng.randrange(len(kind.fields))
                parts.append(f"{name}.{kind.fields[at]} {self.rng.choice(['=', '!='])} {b.element(kind.parts[at])}")
            elif kind.kind in ("map", "set", "list") and b.chance(0.3):
                key = kind.kind == "map" and b.chance(0.5)
                parts.append(f"{name} CONTAINS {'KEY ' if key else ''}{b.element(kind.parts[0 if key else -1])}")
            elif b.chance(0.2):
                parts.append(f"{name} IN {b.several(column, 4, 0.1)}")
            else:
                parts.append(f"{name} {self.rng.choice(['=', '=', '!=', *SLICES])} {b.of(column, 0.2)}")
        return " IF " + " AND ".join(parts)

    def update(self, b, in_batch=False):
        table, rng = self.table, self.rng
        static = table.of("static") and b.chance(0.2)
        candidates = table.of("static") if static else table.values
        columns = rng.sample(candidates, min(len(candidates), rng.choice([1, 1, 1, 2, 3]))) if candidates else []
        if not columns:
            return self.insert(b, in_batch)
        self.lists(b, columns)
        conditional = self.condition_allowed(b, in_batch) and b.chance(0.3)
        using = "" if conditional or table.counter else self.using(b, in_batch=in_batch)
        sets = ", ".join(self.assignment(b, c) for c in columns)
        # Of several rows, Cassandra appends to a static list, and counts a static counter, once for each.
        many = 0.0 if conditional or any(c.role == "static" for c in columns) else 0.1
        where = self.partition(b) if all(c.role == "static" for c in columns) else self.rows(b, many)
        text = f"UPDATE t{using} SET {sets} WHERE {where}"
        if conditional:
            b.ordered = True
            text += self.condition(b, table.values)
        return text

    def delete(self, b, in_batch=False):
        table, rng, targets = self.table, self.rng, []
        static = False
        if table.values and b.chance(0.4):
            columns = rng.sample(table.values, min(len(table.values), rng.choice([1, 1, 2])))
            self.lists(b, columns)
            static = all(c.role == "static" for c in columns)
            targets = [self.target(b, c) for c in columns]
        conditional = self.condition_allowed(b, in_batch) and b.chance(0.15)
        using = "" if conditional or table.counter else self.using(b, ttl=False, in_batch=in_batch)
        if static:
            where = self.partition(b)
        elif targets or conditional or b.chance(0.4):
            where = self.rows(b, 0.0 if conditional else 0.1)
        else:
            where = self.range(b)
        text = f"DELETE {', '.join(targets)}{' ' if targets else ''}FROM t{using} WHERE {where}"
        if conditional and table.values:
            b.ordered = True
            text += self.condition(b, table.values)
        return text

    def target(self, b, column):
        kind = column.type
        if kind.cells and b.chance(0.6):
            if kind.fields:
                return f"{column.name}.{self.rng.choice(kind.fields)}"
            return f"{column.name}[{self.rng.randrange(3) if kind.kind == 'list' else b.element(kind.parts[0])}]"
        return column.name

    def range(self, b):
        """The WHERE of a partition, a prefix or a slice of it."""
        parts, columns = [self.partition(b)], self.table.clustering
        fixed = self.rng.randrange(len(columns) + 1)
        parts += [f"{c.name} = {b.of(c)}" for c in columns[:fixed]]
        if fixed < len(columns) and b.chance(0.7):
            rest = columns[fixed:] if b.chance(0.2) else columns[fixed:fixed + 1]
            for operators in (SLICES[:2], SLICES[2:]):
                if b.chance(0.6):
                    names, values = ", ".join(c.name for c in rest), ", ".join(b.of(c) for c in rest)
                    parts.append(f"({names}) {self.rng.choice(operators)} ({values})" if len(rest) > 1 else f"{names} {self.rng.choice(operators)} {values}")
        return " AND ".join(parts)

    def batch(self, b):
        """Rows of one or more partitions; the timestamp is the batch's or its statements'."""
        if not self.table.stamped and not self.table.counter and b.chance(0.6):
            b.ordered, b.fixed = True, {c.name: c.value(self.rng) for c in self.table.partition}
        whole = bool(b.fixed) or b.chance(0.5)
        ttls = [*self.ttls, self.table.default_ttl]
        stamp = f" USING TIMESTAMP {b.count('bigint', self.timestamp(ttls))}" if whole and not b.fixed and not self.table.counter else ""
        kind = "COUNTER " if self.table.counter else self.rng.choice(["", "", "UNLOGGED "])
        forms = [self.update] if self.table.counter else [self.insert, self.update, self.delete]
        texts = [self.rng.choice(forms)(b, whole) for _ in range(self.rng.randrange(1, 5))]
        return f"BEGIN {kind}BATCH{stamp} {'; '.join(texts)}; APPLY BATCH"

    def random(self):
        b = Builder(self.rng, self.table, self.rng.random() < 0.4)
        # What a counter is after its deletion is open in Cassandra, so counters are only counted.
        forms = [self.update, self.update, self.batch] if self.table.counter else [self.insert] * 4 + [self.update] * 4 + [self.delete] * 2 + [self.batch]
        text = self.rng.choice(forms + [self.batch] * self.more_batches)(b)
        b.ordered |= self.table.counter
        return b.statement(text)
