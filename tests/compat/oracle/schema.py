"""A random table with its types and indexes, as the generators of statements need to know it, and the changes of it."""

from dataclasses import dataclass, field, replace

from values import SCALARS, Type, number, random_type, text

LARGE_ROWS = 300  # of a partition of a large table, whose files have many blocks
FOLDINGS = ("'case_sensitive': false", "'ascii': true", "'case_sensitive': false, 'normalize': true, 'ascii': true")  # SAI's options for text
KEY_SCALARS = tuple(name for name in SCALARS if name != "duration")


@dataclass
class Column:
    name: str
    type: Type
    role: str            # partition, clustering, static or regular
    few: list = field(default_factory=list)  # a key column's values, so that statements meet

    def value(self, rng):
        return rng.choice(self.few) if self.few else self.type.random(rng)


@dataclass
class Index:
    name: str
    column: Column
    part: str            # values, keys, entries, full; "" of a whole value
    using: str           # what follows the target; "" of a legacy index


@dataclass
class Table:
    columns: list
    statements: list     # what makes it
    counter: bool
    stamped: bool        # every write has a timestamp of its own, so writetime() can be compared
    dropped: list = field(default_factory=list)
    indexes: list = field(default_factory=list)
    made: int = 0
    large: bool = False
    default_ttl: int = 0

    def of(self, *roles):
        return [c for c in self.columns if c.role in roles]

    @property
    def partition(self):
        return self.of("partition")

    @property
    def clustering(self):
        return self.of("clustering")

    @property
    def values(self):
        return self.of("static", "regular")


def key_column(rng, name, role, user_types):
    frozen_types = tuple(Type(u.kind, u.parts, u.fields, True) for u in user_types if all(p.kind != "duration" for p in u.parts))
    kind = random_type(rng, frozen_types, True, 0, KEY_SCALARS) if rng.random() < 0.3 else Type(rng.choice(["int", "text", *KEY_SCALARS]))
    few = {value.literal: value for value in (kind.random(rng) for _ in range(6))}
    usable = [v for v in few.values() if v.data or role == "clustering"]
    column = Column(name, kind, role, usable[:4])
    return column if usable else key_column(rng, name, role, user_types)


def random_table(rng):
    statements, user_types = [], []
    for i in range(rng.choice([0, 0, 1, 2])):
        parts = tuple(random_type(rng, tuple(user_types), True, 1) for _ in range(rng.randrange(1, 4)))
        user = Type(f"u{i}", parts, tuple("abc"[:len(parts)]))
        user_types.append(user)
        statements.append(f"CREATE TYPE {user.kind} ({', '.join(f'{n} {t}' for n, t in zip(user.fields, parts))})")
    counter = rng.random() < 0.07
    columns = [key_column(rng, f"p{i}", "partition", user_types) for i in range(rng.choice([1, 1, 1, 2]))]
    columns += [key_column(rng, f"c{i}", "clustering", user_types) for i in range(rng.choice([0, 1, 1, 2, 2, 3]))]
    has_rows = any(c.role == "clustering" for c in columns)

    def value_type():
        return Type("counter") if counter else random_type(rng, tuple(user_types))

    large = has_rows and not counter and rng.random() < 0.1
    if large:
        first = next(c for c in columns if c.role == "clustering")
        first.type, first.few = Type("int"), [number("int", n) for n in range(LARGE_ROWS)]
        columns.append(Column("v9", Type("text"), "regular", [text("x" * 200), text("y" * 3000)]))
    columns += [Column(f"s{i}", value_type(), "static") for i in range(rng.choice([0, 0, 1, 2]) if has_rows else 0)]
    columns += [Column(f"v{i}", value_type(), "regular") for i in range(rng.randrange(1, 5))]
    keys = [", ".join(c.name for c in columns if c.role == role) for role in ("partition", "clustering")]
    primary = f"(({keys[0]}), {keys[1]})" if keys[1] else f"(({keys[0]}))"
    body = ", ".join(f"{c.name} {c.type}{' static' if c.role == 'static' else ''}" for c in columns)
    options = []
    if has_rows and rng.random() < 0.5:
        options.append("CLUSTERING ORDER BY (%s)" % ", ".join(f"{c.name} {rng.choice(['ASC', 'DESC'])}" for c in columns if c.role == "clustering"))
    default_ttl = 1000000 if not counter and rng.random() < 0.15 else 0
    if default_ttl:
        options.append(f"default_time_to_live = {default_ttl}")
    statements.append(f"CREATE TABLE t ({body}, PRIMARY KEY {primary})" + (" WITH " + " AND ".join(options) if options else ""))
    return Table(columns, statements, counter, rng.random() < 0.6, large=large, default_ttl=default_ttl)


def grown(kind, user, field, part):
    """The type after `user` has got one more field."""
    parts = tuple(grown(p, user, field, part) for p in kind.parts)
    more = kind.kind == user
    return replace(kind, parts=parts + (part,) * more, fields=kind.fields + (field,) * more)


def random_index(rng, table):
    """As random_alter. What Cassandra refuses is asked for, too, but seldom."""
    table.made += 1
    usable = [c for c in table.columns if c.type.kind != "vector" and (c.role != "partition" or len(table.partition) > 1)]
    column, name = rng.choice(usable or table.partition), f"i{table.made}"
    kind, parts = column.type, [""]
    if rng.random() < 0.03:
        parts = ["values", "keys", "entries", "full"]
    elif kind.kind in ("list", "set", "map"):
        parts = ["full"] if not kind.cells else ["", "values", "keys", "entries"] if kind.kind == "map" else ["", "values"]
    part = rng.choice(parts)
    target = f"{part}({column.name})" if part else column.name
    using = rng.choice(["", " USING 'sai'"])
    indexed = kind.parts[0 if part == "keys" else -1] if kind.cells and part != "entries" else kind
    if indexed.kind == "vector" and indexed.parts[0].kind == "float" and indexed.size > 1:
        using = ""  # in a collection too, Cassandra's SAI takes such vectors for those of ANN: it fails writes of zeros, and every CONTAINS
    if using and indexed.kind in ("text", "ascii") and column in table.values and rng.random() < 0.6:
        using += f" WITH OPTIONS = {{{rng.choice(FOLDINGS)}}}"

    def add():
        table.indexes.append(Index(name, column, part or ("values" if kind.cells else ""), using))
        if not column.few:  # so that queries find rows
            column.few = [kind.random(rng) for _ in range(4)]

    return f"CREATE INDEX {name} ON t ({target}){using}", add


def random_index_change(rng, table):
    if rng.random() < 0.5:
        return random_index(rng, table)
    index = rng.choice(table.indexes)
    return f"DROP INDEX {index.name}", lambda: table.indexes.remove(index)


def random_alter(rng, table):
    """An ALTER, and what to do to the table once both nodes have accepted it."""
    table.made += 1
    if table.indexes and rng.random() < 0.5:
        return random_index_change(rng, table)
    roll, name, values = rng.random(), f"w{table.made}", table.values
    if roll < 0.35 or len(values) < 2:
        role = "static" if table.clustering and rng.random() < 0.25 else "regular"
        column = Column(name, Type("counter") if table.counter else random_type(rng), role)
        if table.dropped and rng.random() < 0.5:
            column = rng.choice(table.dropped)
        return f"ALTER TABLE t ADD {column.name} {column.type}" + (" static" if column.role == "static" else ""), lambda: table.columns.append(column)
    if roll < 0.6:
        column = rng.choice(values)

        def drop():
            table.columns.remove(column)
            table.dropped.append(column)

        return f"ALTER TABLE t DROP {column.name}", drop
    if roll < 0.8:
        column = rng.choice(table.partition + table.clustering)
        return f"ALTER TABLE t RENAME {column.name} TO k{table.made}", lambda: setattr(column, "name", f"k{table.made}")
    part = Type(rng.choice(["int", "text"]))

    def grow():
        for column in table.columns:
            column.type = grown(column.type, "u0", name, part)

    return f"ALTER TYPE u0 ADD {name} {part}", grow
