"""Random SELECTs of a table: every kind of restriction, selector, order, group and limit, in pages of odd sizes."""

from writes import SLICES, Builder

NUMBERS = ("bigint", "decimal", "double", "float", "int", "smallint", "tinyint", "varint", "counter")
CASTS = ("text", "ascii", "int", "bigint", "double", "decimal", "varint", "float", "smallint", "tinyint", "timestamp", "date")
TIMES = ("timestamp", "date", "timeuuid")
TIME_FUNCTIONS = ("to_date", "to_timestamp", "to_unix_timestamp")


class Reader:
    def __init__(self, rng, table):
        self.rng, self.table = rng, table

    def selector(self, b):
        """One selected expression of one column, or of several."""
        column, rng = self.rng.choice(self.table.columns), self.rng
        name, kind = column.name, column.type
        forms = [name] * 4 + [f"count({name})", f"min({name})", f"max({name})", f"to_json({name})"]
        if kind.scalar or kind.kind == "counter":
            forms += [f"{kind.kind}_as_blob({name})", f"CAST({name} AS {rng.choice(CASTS)})"]
        if kind.kind in NUMBERS:
            other = rng.choice([c.name for c in self.table.columns if c.type.kind in NUMBERS])
            forms += [f"sum({name})", f"avg({name})", f"-{name}", f"{name} {rng.choice('+-*/%')} {rng.choice([other, '2', '3'])}",
                      f"{rng.choice(['abs', 'round', 'exp', 'log', 'log10'])}({name})"]
        if kind.kind in ("text", "ascii"):
            forms += [f"mask_{rng.choice(['inner', 'outer'])}({name}, {rng.choice(['null', '0', '1'])}, 1)"]
        forms += [rng.choice([f"mask_default({name})", f"mask_hash({name})", f"mask_null({name})", f"[{name}, {name}]", f"({name}, {name})"])]
        if kind.kind in TIMES:
            forms += [f"{rng.choice(TIME_FUNCTIONS)}({name})", f"{name} + 2d", f"floor({name}, 1d)"]
        if kind.kind in ("list", "set", "map"):
            forms += [f"collection_{rng.choice(['count', 'min', 'max', 'sum', 'avg'])}({name})"]
        if kind.kind == "map":
            forms += [f"map_keys({name})", f"map_values({name})"]
        if kind.kind in ("map", "set"):
            low, high = b.element(kind.parts[0]), b.element(kind.parts[0])
            forms += [f"{name}[{low}]"] * 2 + [f"{name}[{low}..{high}]", f"{name}[{low}..]", f"{name}[..{high}]"]
        if kind.fields:
            forms += [f"{name}.{rng.choice(kind.fields)}"] * 3
        if self.table.stamped and not self.table.counter and column.role in ("static", "regular"):
            forms += [f"writetime({name})", f"maxwritetime({name})"] * 2 + [f"ttl({name})"]
            if kind.cells and kind.kind in ("map", "set"):
                key = b.element(kind.parts[0])
                forms += [f"{rng.choice(['writetime', 'ttl', 'maxwritetime'])}({name}[{rng.choice([key, key + '..', '..' + key])}])"] * 2
            if kind.cells and kind.fields:
                forms += [f"{rng.choice(['writetime', 'ttl'])}({name}.{rng.choice(kind.fields)})"] * 2
        text = rng.choice(forms)
        return text + (f" AS a{rng.randrange(3)}" if b.chance(0.05) else "")

    def selection(self, b):
        roll = self.rng.random()
        keys = [c.name for c in self.table.partition]
        if roll < 0.3:
            return "*"
        if roll < 0.4:
            return "DISTINCT " + ", ".join(keys + [c.name for c in self.table.of("static") if b.chance(0.5)])
        if roll < 0.47:
            return "count(*)"
        if roll < 0.52:
            return f"token({', '.join(keys)}), " + ", ".join(keys)
        if roll < 0.6:
            named = ", ".join(c.name for c in self.table.columns if b.chance(0.6))
            if b.chance(0.6):
                return "JSON " + self.rng.choice(["*", named or "*"])
        bound, b.bound = b.bound, False  # a marker in a selection is another matter than one in WHERE
        text = "JSON " if roll < 0.6 else ""
        text += ", ".join(self.selector(b) for _ in range(self.rng.choice([1, 2, 3])))
        b.bound = bound
        return text

    def restriction(self, b, column):
        """Any relation on one column, allowed there or not."""
        name, kind = column.name, column.type
        if kind.kind in ("list", "set", "map") and b.chance(0.6):
            if kind.kind == "map" and b.chance(0.5):
                return self.rng.choice([lambda: f"{name} CONTAINS KEY {b.element(kind.parts[0])}",
                                        lambda: f"{name}[{b.element(kind.parts[0])}] = {b.element(kind.parts[1])}"])()
            return f"{name} CONTAINS {b.element(kind.parts[-1])}"
        if b.chance(0.2):
            return f"{name} IN {b.several(column, 4, 0.05) if b.chance(0.9) else '()'}"
        return f"{name} {self.rng.choice(['=', '=', *SLICES])} {b.of(column, 0.02)}"

    def partition(self, b):
        parts = []
        for column in self.table.partition:
            parts.append(f"{column.name} IN {b.several(column, 5)}" if b.chance(0.3) else f"{column.name} = {b.of(column)}")
        return parts

    def clustering(self, b):
        """A prefix of = and IN, then perhaps a slice of one column or of several."""
        columns, parts = self.table.clustering, []
        if not columns:
            return parts
        fixed = self.rng.randrange(len(columns) + 1)
        for column in columns[:fixed]:
            parts.append(f"{column.name} IN {b.several(column, 4)}" if b.chance(0.25)
                         else f"{column.name} = {b.of(column)}")
        rest = columns[fixed:]
        if not rest or b.chance(0.3):
            return parts
        if len(rest) > 1 and b.chance(0.5):
            rest = rest[:self.rng.randrange(2, len(rest) + 1)]
            names = f"({', '.join(c.name for c in rest)})"

            def row():
                return f"({', '.join(b.of(c) for c in rest)})"

            if b.chance(0.3):
                return parts + [f"{names} IN ({', '.join(row() for _ in range(self.rng.randrange(1, 4)))})"]
            return parts + [f"{names} {self.rng.choice(side)} {row()}" for side in (SLICES[:2], SLICES[2:]) if b.chance(0.6)]
        return parts + [f"{rest[0].name} {self.rng.choice(side)} {b.of(rest[0])}" for side in (SLICES[:2], SLICES[2:]) if b.chance(0.6)]

    def token(self, b):
        names = ", ".join(c.name for c in self.table.partition)

        def value():
            if b.chance(0.5):
                return f"token({', '.join(b.of(c) for c in self.table.partition)})"
            if b.chance(0.2):
                return "token(%s)" % ", ".join(f"blob_as_{c.type}(0x)" if c.type.kind in ("text", "int") else b.of(c) for c in self.table.partition)
            return str(self.rng.choice([-2**63, -2**63, -2**63 + 1, 0, 2**63 - 1, self.rng.randrange(-2**63, 2**63)]))

        sides = [SLICES] if b.chance(0.5) else [SLICES[:2], SLICES[2:]]
        return [f"token({names}) {self.rng.choice(side)} {value()}" for side in sides]

    def indexed(self, b, index):
        """What the index is for, mostly."""
        name, kind = index.column.name, index.column.type
        if index.part in ("", "full"):
            return f"{name} = {b.of(index.column)}" if b.chance(0.7) else self.restriction(b, index.column)
        if index.part == "entries":
            return f"{name}[{b.element(kind.parts[0])}] = {b.element(kind.parts[1])}"
        return f"{name} CONTAINS {'KEY ' * (index.part == 'keys')}{b.element(kind.parts[0 if index.part == 'keys' else -1])}"

    def by_indexes(self, b):
        parts = []
        if b.chance(0.35):
            parts = self.partition(b) if b.chance(0.7) else self.token(b)
            parts += self.clustering(b) if b.chance(0.4) else []
        parts += [self.indexed(b, self.rng.choice(self.table.indexes)) for _ in range(self.rng.choice([1, 1, 1, 2, 3]))]
        return parts + ([self.restriction(b, self.rng.choice(self.table.columns))] if b.chance(0.15) else [])

    def where(self, b):
        """(relations, how often ALLOW FILTERING stands behind them)"""
        if self.table.indexes and b.chance(0.5):
            return self.by_indexes(b), 0.4
        roll = self.rng.random()
        if roll < 0.15:
            return [], 0
        if roll < 0.3:
            return self.partition(b), 0
        if roll < 0.62:
            return self.partition(b) + self.clustering(b), 0
        if roll < 0.7:
            return self.token(b), 0
        parts = self.partition(b) if b.chance(0.4) else self.token(b) if b.chance(0.15) else []
        columns = self.table.columns if not parts else self.table.clustering + self.table.values
        return parts + [self.restriction(b, self.rng.choice(columns)) for _ in range(self.rng.choice([1, 1, 2, 3])) if columns], 0.95

    def random(self):
        rng, table = self.rng, self.table
        b = Builder(rng, table, rng.random() < 0.3)
        text = f"SELECT {self.selection(b)} FROM t"
        distinct = "DISTINCT" in text
        relations, filtering = (self.partition(b), 0) if distinct and b.chance(0.4) else ([], 0) if distinct and b.chance(0.8) else self.where(b)
        keyed = any(r.startswith(("p", "k")) for r in relations)
        if relations:
            text += " WHERE " + " AND ".join(relations)
        keys = [c.name for c in table.partition + table.clustering]
        if b.chance(0.15):
            text += f" GROUP BY {', '.join(keys[:rng.randrange(len(table.partition) if b.chance(0.95) else 1, len(keys) + 1)])}"
        if table.clustering and b.chance(0.3 if keyed else 0.02):
            columns = table.clustering[:rng.randrange(1, len(table.clustering) + 1)]
            direction = rng.choice(["ASC", "DESC", ""])
            text += " ORDER BY " + ", ".join(f"{c.name} {direction if b.chance(0.8) else 'DESC'}".strip() for c in columns)
        if b.chance(0.02 if distinct or "(" in text.split(" FROM")[0] else 0.2):
            text += f" PER PARTITION LIMIT {b.count('int', rng.randrange(1, 4))}"
        if b.chance(0.25):
            text += f" LIMIT {b.count('int', rng.randrange(1, 9))}"
        if b.chance(filtering) or b.chance(0.1):
            text += " ALLOW FILTERING"
        return b.statement(text, rng.choice([0, 0, 20, 100] if table.large else [0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 7, 100]))
