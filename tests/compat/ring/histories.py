"""What several clients see of registers that they read and write at once: written at QUORUM, or swapped by conditions and read at SERIAL. Each operation
becomes a line for judge/main.go. A register is left after so many operations that the judge can still tell."""

import json
import os
import subprocess
import threading
import time

from cassandra import ConsistencyLevel, Unavailable

OPERATIONS, UNANSWERED = 150, 8         # of one register: then the next one begins
PATIENCE = 0.1                          # seconds after an error
KEYSPACE = "history"
TABLES = ("quorum", "serial")


class History:
    def __init__(self, path):
        self.path, self.lock, self.file = path, threading.Lock(), open(path, "w")
        self.number, self.operations, self.unanswered = (dict.fromkeys(TABLES, 0) for _ in range(3))     # of each table's register
        self.value = 0

    def next_value(self):
        """Each value is written once, so that a reader knows whose it is."""
        with self.lock:
            self.value += 1
            return self.value

    def add(self, table, number, operation):
        with self.lock:
            self.file.write(json.dumps({"register": f"{table} {number}", **operation}) + "\n")
            if number != self.number[table]:
                return
            self.operations[table] += 1
            self.unanswered[table] += operation["return"] == 0
            if self.operations[table] >= OPERATIONS or self.unanswered[table] >= UNANSWERED:
                self.number[table], self.operations[table], self.unanswered[table] = number + 1, 0, 0

    def judged(self):
        """The judge's words; an error where clients saw what no order explains."""
        self.file.close()
        outcome = subprocess.run([os.environ["RINGLET_JUDGE"], self.path], capture_output=True, text=True)
        assert outcome.returncode == 0, (outcome.stdout + outcome.stderr)[-20000:]
        return outcome.stdout.strip()


def create(session, copies=3):
    session.execute(f"CREATE KEYSPACE {KEYSPACE} WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': {copies}}}")
    for table in TABLES:
        session.execute(f"CREATE TABLE {KEYSPACE}.{table} (id int PRIMARY KEY, v int)")


class Client:
    """One after the other; what surely was not done is not part of the history."""

    def __init__(self, number, rng, history, session):
        self.number, self.rng, self.history, self.session = number, rng, history, session
        self.answered = 0

    def run(self, stopping):
        while not stopping.is_set():
            register = self.history.number[self.table]
            operation, statement = self.choose(register)
            call = time.monotonic_ns()
            try:
                row = self.session.execute(statement).one()
            except Exception as error:
                if operation["kind"] != "read" and not isinstance(error, Unavailable):
                    self.add(register, operation, call, 0)
                stopping.wait(PATIENCE)
                continue
            self.answered += 1
            self.saw(register, operation, row)
            self.add(register, operation, call, time.monotonic_ns())

    def add(self, register, operation, call, end):
        self.history.add(self.table, register, {"client": self.number, "call": call, "return": end, **operation})

    def saw(self, register, operation, row):
        if operation["kind"] == "read":
            operation["found"] = row.v if row else 0


class QuorumClient(Client):
    table = "quorum"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.write = self.session.prepare(f"INSERT INTO {KEYSPACE}.quorum (id, v) VALUES (?, ?)")
        self.read = self.session.prepare(f"SELECT v FROM {KEYSPACE}.quorum WHERE id = ?")

    def choose(self, register):
        if self.rng.random() < 0.6:
            return {"kind": "read"}, self.read.bind((register,))
        value = self.history.next_value()
        return {"kind": "write", "value": value}, self.write.bind((register, value))


class SerialClient(Client):
    table = "serial"

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.seen = (0, 0)               # register, and what was there
        self.swap = self.session.prepare(f"UPDATE {KEYSPACE}.serial SET v = ? WHERE id = ? IF v = ?")
        self.read = self.session.prepare(f"SELECT v FROM {KEYSPACE}.serial WHERE id = ?")
        self.read.consistency_level = ConsistencyLevel.SERIAL

    def choose(self, register):
        if self.rng.random() < 0.4:
            return {"kind": "read"}, self.read.bind((register,))
        expected = self.seen[1] if self.seen[0] == register else 0
        value = self.history.next_value()
        return {"kind": "swap", "expected": expected, "value": value}, self.swap.bind((value, register, expected or None))

    def saw(self, register, operation, row):
        super().saw(register, operation, row)
        if operation["kind"] == "swap":
            operation["applied"] = row[0]
            operation["found"] = 0 if row[0] or len(row) == 1 else row[1] or 0
        self.seen = (register, operation["value"] if operation.get("applied") else operation["found"])
