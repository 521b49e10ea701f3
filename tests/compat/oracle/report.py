"""What a run has found: counted, each kind once as records of a .cqltest file with Cassandra's answers."""

import collections

from nodes import Statement


def record(statement, outcome):
    head = f"bind {' | '.join(v.literal for v in statement.binds)}\n" if statement.binds else ""
    if outcome is None or outcome.kind() == "ok":
        return f"statement ok\n{head}{statement.text}\n"
    if outcome.error:
        return f"statement error {outcome.error} {outcome.words.splitlines()[0] if outcome.words else ''}\n{head}{statement.text}\n"
    page = f" page {statement.page_rows}" if statement.page_rows else ""
    return "\n".join([f"query{page}", head + statement.text, "----", *outcome.shown()]) + "\n"


class Report:
    def __init__(self, path):
        self.path, self.seen, self.kinds, self.meant, self.unsteady = path, collections.Counter(), collections.Counter(), collections.Counter(), 0
        self.indexed = collections.Counter()

    def is_new(self, key):
        """Counts it; what has come before is not looked at again."""
        self.seen[key] += 1
        return self.seen[key] == 1

    def add(self, seed, kind, small):
        schema, history, last, outcomes = small
        outcomes = outcomes or [None] * (len(history) + 1)
        ours = "the connection ended"
        if outcomes[-1]:
            table = outcomes[-1][1].table() if kind in ("names", "types") else None
            ours = ", ".join(f"{n} {t}" for n, t in zip(*table[:2])) if table else " / ".join(outcomes[-1][1].shown()[:12]) or "no rows"
        text = [f"section seed {seed}: {kind}\n"] + [record(Statement(s), None) for s in schema]
        text += [f"# {s.text[3:]}\n" if s.text.startswith("--") else record(s, o and o[0]) for s, o in zip(history, outcomes)]
        text += [f"# Ringlet: {ours}\n" + record(last, outcomes[-1] and outcomes[-1][0])]
        print("\n".join(text), flush=True)
        with open(self.path, "a", encoding="utf-8") as file:
            file.write("\n".join(text) + "\n")
