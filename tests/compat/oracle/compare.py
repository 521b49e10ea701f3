"""Random schemas, writes and reads on Apache Cassandra and on a node of ours, whose answers must agree.

usage: compare.py CASSANDRA_HOST:PORT OUR_HOST:PORT OUR_HTTP_PORT FILE

Each new difference is printed and added to FILE as records of a .cqltest file: what leads to it, then the statement with
Cassandra's answer; a comment tells ours. RINGLET_ORACLE_SECONDS bounds the run (3600). RINGLET_SEED is the first history's
seed (the time of day). RINGLET_INDEXES=1 gives every table indexes from its start, which half of them have otherwise. RINGLET_WORDS=1
compares the words of errors, too. What matches the pattern RINGLET_SKIP, as in "order: SELECT.* IN", is counted only.
RINGLET_WRITES=1 asks few queries and many batches: rare forms of writes come many times sooner."""

import dataclasses
import os
import random
import re
import struct
import sys
import time

import known
from nodes import COMPACT, EXPIRE, FLUSH, Closed, Node, Pair, Statement, difference
from reads import Reader
from schema import random_alter, random_index, random_table
from report import Report
from shrink import play, shape, shrink, skeleton
from writes import Writer

SHRINK_SECONDS = 20
DIFFERENCES_MAX = 4  # of one history, before the next one
SKIP = re.compile(os.environ["RINGLET_SKIP"]) if os.environ.get("RINGLET_SKIP") else None
INDEXES_AT_START = [1, 1, 2, 2, 3, 4] if os.environ.get("RINGLET_INDEXES") else [0, 0, 0, 1, 2, 4]
MOSTLY_WRITES = bool(os.environ.get("RINGLET_WRITES"))
READS_AT_ONCE = 3 if MOSTLY_WRITES else 100
TIMES = 3
ALL_ROWS = Statement("SELECT * FROM t")
LARGE = re.compile(r"\d{5,}")  # as all TTLs are that have not run out
FLOAT = re.compile(r"\b\d\.\d{1,8}E-?\d+\b")
WIDE = re.compile("[\U00010000-\U0010ffff]")  # two units of UTF-16
MASK = re.compile(f"([*?]|{WIDE.pattern})+")
SECONDS_APART_MAX = 100
SUMS_UP = re.compile(r"LIMIT|GROUP|(count|min|max|sum|avg)\(")  # rows that are missing then show in others
AGGREGATES = re.compile(r"(count|min|max|sum|avg)\(", re.I)
OF_AN_INDEX = re.compile("(CREATE|DROP) (CUSTOM )?INDEX")
TOKEN_BOUND = re.compile(r"token\([\w, ]+\) [<>]=? (?:-?\d+|token\(.*?\)(?= AND | ALLOW | GROUP | ORDER | PER | LIMIT |$))")
CHANGES_SCHEMA = re.compile("ALTER|CREATE|DROP")


def same_but_for_seconds(*outcomes):
    """Neither node writes, nor reads, in the same second as the other."""
    texts = ["\n".join(outcome.shown()) for outcome in outcomes]
    if LARGE.sub("", texts[0]) != LARGE.sub("", texts[1]):
        return False
    return all(abs(int(a) - int(b)) <= SECONDS_APART_MAX for a, b in zip(*map(LARGE.findall, texts)))


def with_floats_read(outcome):
    """The answer's lines, where each number that is written as Java writes a float stands for the float that it means."""
    def bits(number):
        return struct.pack(">f", float(number[0])).hex() if 1e-38 < float(number[0]) < 3e38 else number[0]
    return [FLOAT.sub(bits, line) for line in outcome.shown()]


class History:
    """One seed: a table, and rounds of writes and reads on it; a few times from nothing, since a table costs more than a round."""

    def __init__(self, pair, report, seed, end):
        self.pair, self.report, self.seed, self.end, self.differences = pair, report, seed, end, 0
        self.rng = random.Random(str(seed))
        self.table, self.done, self.made = random_table(self.rng), [], []

    def judge(self, statement, outcomes, before=None):
        """True if the answers agree, or differ as they are meant to."""
        self.count(statement, outcomes[0])
        if re.match("SELECT.*mask_hash", statement.text) and difference(*outcomes):
            outcomes = self.pair.one(statement)[0], outcomes[1]  # Cassandra's hashes are wrong now and then beside other statements
        kind = difference(*outcomes)
        if kind == "words" and not os.environ.get("RINGLET_WORDS"):
            return True
        if not kind or kind == "rows" and "ttl(" in statement.text and same_but_for_seconds(*outcomes):
            return True
        if why := known.reason(kind, statement, outcomes, self.remarks(statement, outcomes)):
            self.report.meant[why] += 1
            applied_on_one = kind in ("names", "rows") and not statement.text.startswith("SELECT")
            return bool(outcomes[0].error) == bool(outcomes[1].error) and not applied_on_one
        if self.is_as_without_indexes(statement, outcomes, self.done if before is None else before):
            self.report.meant["Cassandra's index contradicts Cassandra's own answer without indexes, which is ours"] += 1
            return True
        self.report.kinds[kind] += 1
        if SKIP and SKIP.search(f"{kind}: {statement.text}"):
            return False
        self.differences += 1
        stored = self.pair.one(ALL_ROWS) if kind == "rows" and statement.text.startswith("SELECT") else ()
        if stored and difference(*stored):  # the writes are to blame, and later reads would differ for the same reason
            self.differences = DIFFERENCES_MAX
            statement, outcomes = ALL_ROWS, stored
        if (statement == ALL_ROWS or self.report.is_new(shape(statement, outcomes))) and time.monotonic() < self.end:
            self.explain(kind, statement, outcomes, self.done if before is None else before)
        return False

    def is_as_without_indexes(self, statement, outcomes, history):
        """An index may not change an answer. True if Cassandra, after the same history on a table without any, answers as we did."""
        if not self.table.indexes or not statement.text.startswith("SELECT") or not all(o.has_rows() for o in outcomes):
            return False
        if any("OPTIONS" in index.using and re.search(rf"WHERE.*\b{index.column.name}\b", statement.text) for index in self.table.indexes):
            return False  # such an index compares texts in its own way
        filtering = dataclasses.replace(statement, text=statement.text.removesuffix(" ALLOW FILTERING") + " ALLOW FILTERING")
        number, self.pair.schema = self.pair.number, None
        played = play(self.pair, [text for text in self.made if not OF_AN_INDEX.match(text)],
                      [earlier for earlier in history if not OF_AN_INDEX.match(earlier.text)], filtering)
        self.pair.number, self.pair.schema = number, None
        return played is not None and played[-1][0].has_rows() and played[-1][0].shown() == outcomes[1].shown()

    def count(self, statement, outcome):
        """How much of the run was about indexes."""
        if not self.table.indexes:
            return
        self.report.indexed["statements on tables with indexes"] += 1
        names = "|".join(index.column.name for index in self.table.indexes)
        if outcome.has_rows() and re.match(rf"SELECT.* WHERE.*\b({names})\b", statement.text):
            self.report.indexed["answered queries by an indexed column"] += 1

    def token_bounds_hold_no_row(self, statement):
        """Whether the statement has two token bounds within which, without its other clauses, neither node finds a row."""
        bounds = TOKEN_BOUND.findall(statement.plain().text)
        if len(bounds) != 2:
            return False
        alone = self.pair.one(Statement(f"SELECT * FROM t WHERE {' AND '.join(bounds)} LIMIT 1"))
        return all(outcome.has_rows() and not outcome.shown() for outcome in alone)

    def remarks(self, statement, outcomes):
        """What one has to know of the table to judge a difference."""
        remarks = " -- expired" if EXPIRE in self.done else ""
        if not outcomes[0].error and any(line.startswith("false") for line in outcomes[0].shown()[:1]):
            remarks += " -- not applied"
        if any("USING 'sai'" in text for text in [*self.made, *(s.text for s in self.done)]):
            frozen = [c.name for c in self.table.columns if c.type.kind in ("list", "set", "map") and not c.type.cells]
            vectors = [c.name for c in self.table.columns if c.type.kind == "vector"]
            if re.search(rf"\b({'|'.join(frozen) or '-'})(\[.*?\] =| CONTAINS)", statement.text):
                remarks += " -- in a frozen collection beside SAI"
            if re.search(rf"\b({'|'.join(vectors) or '-'}) ([<>=]|IN)", statement.text) and (
                    SUMS_UP.search(statement.text) or len(outcomes[0].shown()) > len(outcomes[1].shown())):
                remarks += " -- a vector beside SAI"
        if any(s.text.startswith("ALTER TYPE") for s in self.done) and outcomes[0].shown() == outcomes[1].shown():
            remarks += " -- the same values of a type that has grown"
        if outcomes[0].shown() != outcomes[1].shown() and with_floats_read(outcomes[0]) == with_floats_read(outcomes[1]) and re.search("JSON|to_json", statement.text):
            remarks += " -- the same floats"
        if re.search(r"4\.9E-324|1\.4E-45|0\.0{323}49\b|0\.0{44}14\b", str(outcomes[0].shown())):
            remarks += " -- the least float"
        if (len({MASK.sub("*", "\n".join(outcome.shown())) for outcome in outcomes}) == 1
                and any(WIDE.search(s.plain().text) for s in self.done)):
            remarks += " -- the same but for masks of wide characters"
        if "+292275056-" in str(outcomes[0].shown()):
            remarks += " -- the least timestamp"
        theirs, ours = (len(outcome.shown()) for outcome in outcomes)
        fewer = not outcomes[0].error and (theirs < ours + bool(SUMS_UP.search(statement.text)) or known.fails_on_a_row(outcomes[1]))
        if (ours == 0 or ours == 1 and AGGREGATES.search(statement.text)) and self.token_bounds_hold_no_row(statement):
            remarks += " -- no row within the token bounds"
        remarks += " -- on a table with indexes" if self.table.indexes else ""
        if any(c.role == "static" and f" {c.name} CONTAINS" in statement.text for c in self.table.columns):
            remarks += " -- in a static collection"
        indexed = [i.column for i in self.table.indexes]
        for role, columns in (("key", ("partition", "clustering")), ("static column", ("static",))):
            names = [c.name for c in indexed if c.role in columns]
            if fewer and re.search(rf"WHERE.*\b({'|'.join(names) or '-'})\b", statement.text):
                remarks += f" -- finds less by the index of a {role}"
        asked = [i for i in self.table.indexes if re.search(rf"WHERE.*\b{i.column.name}\b", statement.text)]
        if fewer and any(not a.using and "OPTIONS" in b.using and (a.column, a.part) != (b.column, b.part) for a in asked for b in asked):
            remarks += " -- options for text beside a legacy index"
        mixed = [c.name for c in self.table.columns if c.type.kind == "map" and c.type.parts[0] != c.type.parts[1]]
        if re.search(rf" IF .*\b({'|'.join(mixed) or '-'})\[", statement.text):
            remarks += " -- a condition on an element of a map"
        kinds = {c.name: c.type.kind for c in self.table.columns}
        for sides in re.findall(r"\b(\w+) [-+*/%] (\w+)\b", statement.text):
            if {"decimal", "bigint"} <= {kinds.get(side) for side in sides}:
                remarks += " -- a decimal and a bigint"
        return remarks

    def explain(self, kind, statement, outcomes, history):
        number = self.pair.number
        seconds = SHRINK_SECONDS * (4 if EXPIRE in history else 1)
        small = shrink(self.pair, self.made, history, statement, outcomes, seconds)
        self.pair.number, self.pair.schema = number, None
        if small is None:
            self.report.unsteady += 1
            print(f"# seed {self.seed}: {kind}, not seen again: {statement.text}", flush=True)
            return
        _, history, last, answers = small
        cause = skeleton(history[-1].text) if statement == ALL_ROWS and history else answers and shape(last, answers[-1])
        if last == statement != ALL_ROWS or self.report.is_new((kind, cause)):
            self.report.add(self.seed, kind, small)

    def write(self, statements):
        """False if the two nodes may now hold different rows."""
        before = self.done
        self.done = before + statements
        outcomes = self.pair.in_turn(statements)
        return all(self.judge(s, o, before + statements[:i]) for i, (s, o) in enumerate(zip(statements, outcomes)))

    def make(self):
        self.pair.fresh()
        for text in self.table.statements:
            outcomes = self.pair.one(Statement(text))
            if not self.judge(Statement(text), outcomes) or outcomes[0].error:
                return False
            self.made.append(text)
        agreed = all(self.change(random_index) for _ in range(self.rng.choice(INDEXES_AT_START)))
        self.made += [statement.text for statement in self.done]
        self.done = []
        return agreed

    def run(self):
        if not self.make():
            return
        for _ in range(TIMES):
            if self.over() or not self.pair.emptied(None):
                return
            self.done = [s for s in self.done if CHANGES_SCHEMA.match(s.text)]
            self.rounds(self.rng.random() < 0.15)

    def over(self):
        return self.differences >= DIFFERENCES_MAX or time.monotonic() > self.end

    def rounds(self, expiring):
        writer, reader = Writer(self.rng, self.table, expiring, 8 * MOSTLY_WRITES), Reader(self.rng, self.table)
        for _ in range(self.rng.choice([1, 2, 4])):
            count = self.rng.randrange(5, 30) * (15 if self.table.large else 1)
            if not self.write([writer.random() for _ in range(count)]):
                return
            extra = [EXPIRE] if expiring else []
            extra += [self.rng.choice([FLUSH, FLUSH, COMPACT])] if self.rng.random() < 0.4 else []
            self.pair.in_turn(extra)
            self.done += extra
            if self.rng.random() < 0.2 and not self.change(random_alter):
                self.differences = DIFFERENCES_MAX
                return
            reads = [reader.random() for _ in range(READS_AT_ONCE)] + [ALL_ROWS] * MOSTLY_WRITES
            for statement, outcomes in zip(reads, self.pair.run(reads)):
                self.judge(statement, outcomes)
            if self.over():
                return

    def change(self, random_change):
        """Changes the table; False if the nodes disagree about that."""
        text, change = random_change(self.rng, self.table)
        statement = Statement(text, ordered=True)
        outcomes = self.pair.one(statement)
        if not self.judge(statement, outcomes):
            return False
        if not outcomes[0].error:
            change()
            self.done.append(statement)
        return True


def main():
    reference, ours, http_port, path = sys.argv[1:]
    seed = int(os.environ.get("RINGLET_SEED") or time.time())
    end = time.monotonic() + float(os.environ.get("RINGLET_ORACLE_SECONDS") or 3600)
    report, began, histories, asked = Report(path), time.monotonic(), 0, 0
    told = began
    while time.monotonic() < end:
        pair = None
        try:
            pair = Pair(Node(reference), Node(ours, int(http_port)), f"oracle_{seed}_{int(time.time())}")
            while time.monotonic() < end:
                History(pair, report, seed, end).run()
                histories, seed = histories + 1, seed + 1
                if time.monotonic() > told + 60:
                    told = time.monotonic()
                    print(f"# {asked + pair.asked} statements in {histories} histories; {dict(report.indexed)}", flush=True)
        except (Closed, TimeoutError) as error:
            print(f"# seed {seed}: {type(error).__name__} {error}", flush=True)
            report.kinds["connection ended"] += 1
            seed += 1
        asked += pair.asked if pair else 0
    seconds = time.monotonic() - began
    print(f"{asked} statements in {histories} histories, {asked / seconds:.0f} a second; {dict(report.indexed)}; "
          f"differences: {dict(report.kinds)}; meant: {dict(report.meant)}; not seen again: {report.unsteady}")
    failed = sum(report.kinds.values())
    print(f"{asked - failed} passed, {failed} failed")
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
