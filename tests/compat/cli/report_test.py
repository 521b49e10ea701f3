"""`ringlet report`: periods, aggregates, layouts and failures. Run by cli_test.py."""

import csv
import io
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until
from files_test import CQL, cql, fresh_keyspace
from suite import BINARY, HOST, HTTP_PORT, Folder, Node, Outcome, done, refused, ringlet, test

ADMIN = ["--host", HOST, "--http-port", HTTP_PORT]


def report(table: str, flags: str) -> list[list[str]]:
    return list(csv.reader(io.StringIO(done(ringlet("report", f"cli_report.{table}", *flags.split(), *ADMIN)).out)))


def inserts(target: str, *rows: str) -> list[str]:
    return [" ".join(["INSERT INTO", f"cli_report.{target}", f"VALUES ({row})"]) for row in rows]


def report_aggregates() -> None:
    """A report has each aggregate of a field's columns for every local day, and held values reach through blocks without readings."""
    fresh_keyspace("cli_report",
                   'CREATE TABLE cli_report.m (series text, time timestamp, v bigint, "v::float" double, PRIMARY KEY (series, time))',
                   *inserts('m (series, time, v, "v::float")', "'a=1', '2025-02-10', 100, null", "'a=1', '2025-02-28 23:00', 102, null",
                            "'a=1', '2025-03-01 17:00', null, 106.5", "'a=1', '2025-03-30 22:00', 110, 110"))
    march = "--month 2025-03 --time-zone Europe/Berlin"
    expected = {"mean": "104.25,,110", "min": "102,,110", "max": "106.5,,110", "sum": "208.5,,110", "count": "2,0,1", "first": "102,,110",
                "last": "106.5,,110", "increase": "6.5,,3.5", "time_weighted_avg": "103.125,106.5,110"}
    for aggregate, values in expected.items():
        header, *lines = report("m", f"{march} --aggregate {aggregate}")
        assert header == ["time (Europe/Berlin)", "a=1"], header
        assert [line[0] for line in lines] == [f"2025-03-{day:02} 00:00:00" for day in range(1, 32)], lines
        assert ",".join(lines[day][1] for day in (0, 29, 30)) == values, (aggregate, lines)
    for every in ("1m", "1h", "1w", "1mo", "1y"):
        assert sum(float(line[1] or 0) for line in report("m", f"{march} --aggregate increase --every {every}")[1:]) == 10, every
        held = report("m", f"--from 2025-03-02 --to 2025-03-20 --aggregate time_weighted_avg --every {every}")
        assert {line[1] for line in held[1:]} == {"106.5"}, (every, held[:5])
    assert [line[0][8:10] for line in report("m", f"{march} --every 1w")[1:]] == ["01", "03", "10", "17", "24", "31"]
    autumn = report("m", "--from 2025-10-26 --to 2025-10-26T03:00Z --every 1h --time-zone Europe/Berlin")
    assert [line[0][11:13] for line in autumn[1:]] == ["00", "01", "02", "02", "03"], autumn
    assert report("m", "--month last --every 1mo --aggregate count")[1][1:] == ["0"]


def report_layouts() -> None:
    """A report joins the buckets of a series, and splits a partition by a clustering column, in any order of time."""
    layouts = {"a": "((hall, month), meter, at)) WITH CLUSTERING ORDER BY (meter ASC, at DESC)", "b": "((month, hall), at, meter))",
               "c": "((hall, meter), month, at)) WITH CLUSTERING ORDER BY (month ASC, at DESC) AND series = {'key': 'hall, meter'}"}
    rows = [f"7, {month}, '{meter}', maxTimeuuid('2025-{month}-05'), {month * step}" for meter, step in (("x", 1), ("y", 10)) for month in (1, 2, 3)]
    for name, key in layouts.items():
        fresh_keyspace("cli_report", f"CREATE TABLE cli_report.{name} (hall int, month int, meter text, at timeuuid, v int, PRIMARY KEY {key}",
                       *inserts(f"{name} (hall, month, meter, at, v)", *rows))
        for aggregate, values in {"increase": ["2", "20"], "first": ["2", "20"], "last": ["3", "30"], "avg": ["2.5", "25"]}.items():
            lines = report(name, f"--from 2025-02-01 --to 2026-01-01 --every 1y --aggregate {aggregate}")
            assert lines == [["time (UTC)", "hall=7,meter=x", "hall=7,meter=y"], ["2025-02-01 00:00:00", *values]], (name, aggregate, lines)
        assert report(name, "--month 2025-03 --aggregate increase --tag meter=y")[5] == ["2025-03-05 00:00:00", "10"]


def report_names() -> None:
    """Tags select a report's series, their names stay text, and a mistake prints no report."""
    fresh_keyspace("cli_report", "CREATE TABLE cli_report.m (series text, time timestamp, kind text STATIC, v int, w int, PRIMARY KEY (series, time))",
                   *inserts("m (series, kind, time, v)", "'@sum(a1)=\"\x1b', 'x', 0, -1", "'r=a,s=1', 'x', 0, 2", "'r=a,s=2', 'y', 0, 3", "'r=b,s=1', 'y', 0, 4"))
    month = "--month 1970-01 --every 1mo --column v"
    assert [line[1] for line in report("m", month)] == ["'@sum(a1)=\"\\x1b", "-1"]
    assert report("m", f"{month} --tag r=a --tag r=b --tag s=1")[0][1:] == ["r=a,s=1", "r=b,s=1"]
    assert report("m", f"{month} --tag kind=y")[1][1:] == ["3", "4"]
    refused(ringlet("report", "cli_report.m", "--month", "last", *ADMIN), "v, w")
    refused(ringlet("report", "cli_report.m", *month.split(), "--tag", "r=c", *ADMIN), "no series")
    for flags in ("", "--month 2025-13", "--from 2025 --to 2026", "--from 2025-01-02 --to 2025-01-01", f"{month} --every 0s", f"{month} --every 1mo1d",
                  f"{month} --time-zone Mars", f"{month} --tag r", "--from 2020-01-01 --to 2025-01-01 --every 1s"):
        outcome = ringlet("report", "cli_report.m", *flags.split(), *ADMIN)
        assert (outcome.code, outcome.out) == (2, ""), (flags, outcome)


def report_fields_and_notation() -> None:
    """A report names its fields if it has several, rounds, and writes semicolons and decimal commas."""
    fresh_keyspace("cli_report", "CREATE TABLE cli_report.m (series text, time timestamp, v double, w double, PRIMARY KEY (series, time))",
                   *inserts("m (series, time, v, w)", "'r=a', 0, 783.9750000000022, 72", "'r=b;c', 0, -2.675, null"))

    def run(flags: str) -> Outcome:
        return done(ringlet("report", "cli_report.m", "--month", "1970-01", "--every", "1mo", *flags.split(), *ADMIN))

    assert run("--column v").out == "time (UTC),r=a,r=b;c\n1970-01-01 00:00:00,783.9750000000022,-2.675\n"
    both = 'time (UTC);r=a v;r=a w;"r=b;c v";"r=b;c w"\n1970-01-01 00:00:00;783,98;72;-2,68;\n'
    for columns in ("--column v --column w", "--column v,w,v"):
        outcome = run(f"{columns} --round 2 --decimal-comma")
        assert (outcome.out, outcome.err) == (both, ""), outcome
    assert run("--column v --round 1 --decimal-comma --delimiter ,").out.endswith(',784,"-2,7"\n')
    assert run("--column v --round 0 --delimiter tab").out.endswith("\t784\t-3\n")
    repeated = run("--column w --aggregate min --aggregate count")
    assert repeated.out.endswith(",1,0\n") and "--aggregate is repeated" in repeated.err, repeated
    minutes = done(ringlet("report", "cli_report.m", "--column", "w", "--from", "1970-01-01", "--to", "1970-01-01T00:02", "--every", "1M", *ADMIN))
    assert minutes.out.count("\n") == 3 and "mo for months" in minutes.err, minutes
    refused(ringlet("report", "cli_report.m", "--month", "last", "--column", "v,x", *ADMIN), "'x'", "v, w")


def report_rounds_increase() -> None:
    """An increase is rounded as the difference of the decimal readings is, however large they are."""
    fresh_keyspace("cli_report", "CREATE TABLE cli_report.m (k int, time timestamp, v double, PRIMARY KEY (k, time))",
                   *inserts("m (k, time, v)", "1, 0, 13000.1", "1, 86400000, 13788.275", "2, 0, 9000000.1", "2, 86400000, 9000000.225",
                            "3, 0, 13000.1", "3, 86400000, 13788.274999", "4, 0, 2830017200.123", "4, 86400000, 2830019208.088"))
    flags = ("--month", "1970-01", "--every", "1mo", "--aggregate", "increase", "--round", "2")
    outcome = done(ringlet("report", "cli_report.m", *flags, *ADMIN))
    assert outcome.out == "time (UTC),k=1,k=2,k=3,k=4\n1970-01-01 00:00:00,788.18,0.13,788.17,2007.97\n", outcome


def report_look_back() -> None:
    """A report warns if another meter's rows hide the reading before its period."""
    fresh_keyspace("cli_report", "CREATE TABLE cli_report.m (k int, at timestamp, meter text, v int, PRIMARY KEY (k, at, meter))",
                   *inserts("m (k, at, meter, v)", "1, 0, 'rare', 1", "1, '2025-01-02', 'rare', 2"))
    rows = "".join(f"1,{1_700_000_000_000 + n},busy,1\n" for n in range(100_001))
    done(ringlet("import", "cli_report.m", "-", *CQL, stdin="k,at,meter,v\n" + rows))
    outcome = done(ringlet("report", "cli_report.m", "--month", "2025-01", "--aggregate", "increase", "--tag", "meter=rare", *ADMIN))
    assert outcome.out.splitlines()[-1].startswith("WARNING: ") and "look-back" in outcome.err, outcome


def report_fails_halfway() -> None:
    """A report whose table or node disappears ends with a line that says so, and with exit code 1."""
    with Folder() as folder, Node(folder / "data") as node:
        done(node.cql("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"))
        for interrupt, reason in ((lambda: done(node.cql("DROP TABLE k.t")), "table"), (node.kill, "broken off")):
            done(node.cql("CREATE TABLE k.t (s int, at timestamp, v int, PRIMARY KEY (s, at)); INSERT INTO k.t (s, at, v) VALUES (1, 0, 1)"))
            # No buffer holds these 160 MB, so the node waits for this reader.
            flags = f"report k.t --from 2025-01-01 --to 2025-04-01 --every 1s --http-port {node.http_port}"
            with subprocess.Popen([BINARY, *flags.split()], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
                assert process.stdout and process.stdout.readline() == "time (UTC),s=1\n"
                interrupt()
                *_, whole, last = process.stdout.read().splitlines()
                errors = process.communicate()[1]
            assert whole.endswith(",") and last.startswith("ERROR: the report is incomplete") and reason in last, (whole, last)
            assert process.returncode == 1 and reason in errors, errors


def report_beyond_retention() -> None:
    """A report warns when retention or a TTL has removed the start of its period, but not for history that was written later."""
    now = int(time.time())

    def bill(table: str, days: int, *flags: str) -> Outcome:
        begin, end = (time.strftime("%Y-%m-%dT%H:%M", time.gmtime(now - ago * 86400)) for ago in (days, 0))
        return ringlet("report", f"cli_report.{table}", "--from", begin, "--to", end, "--aggregate", "count", *flags, *ADMIN)

    def table(name: str, option: str, ages: tuple[int, ...], is_live: bool) -> list[str]:
        times = [(now - days * 86400) * 1000 for days in ages]
        return [f"CREATE TABLE cli_report.{name} (s int, at timestamp, v int, PRIMARY KEY (s, at))",
                *(f"INSERT INTO cli_report.{name} (s, at, v) VALUES (1, {at}, 1)" + f" USING TIMESTAMP {at}000" * is_live for at in times),
                f"ALTER TABLE cli_report.{name} WITH {option}"]

    month = "retention = {'max_age': '30d'}"
    fresh_keyspace("cli_report", *table("live", month, (40, 10), True), *table("imported", month, (40, 10), False),
                   *table("expiring", f"default_time_to_live = {30 * 86400}", (10,), True))
    for name in ("live", "expiring"):
        assert f"WARNING: The result may be incomplete: the table cli_report.{name} no longer keeps" in done(bill(name, 45)).out, name
        refused(bill(name, 45, "--require-complete"), "no longer keeps rows that were written before")
        assert "WARNING" not in done(bill(name, 20, "--require-complete")).out, name
    assert "WARNING" not in done(bill("imported", 45, "--require-complete")).out

    # A roll-up cannot bring those rows back. It has each late one as soon as a bill asks.
    def rolled_up(days: int) -> Outcome:
        begin, end = (time.strftime("%Y-%m-%d", time.gmtime(now - ago * 86400)) for ago in (days, 2))
        return ringlet("report", "cli_report.live_3600s", "--column", "v_sum", "--from", begin, "--to", end, "--aggregate", "sum",
                       "--require-complete", *ADMIN)

    def total() -> float:
        return sum(float(line.split(",")[1] or 0) for line in done(rolled_up(20)).out.splitlines()[1:])

    done(ringlet("rollup", "add", "cli_report.live", "--every", "1h", "--keep", "sum", *ADMIN))
    until("the roll-up is filled", lambda: rolled_up(20).code == 0)
    refused(rolled_up(45), "was added when its source no longer kept the rows from before")
    for late in (1, 2):
        done(cql(f"INSERT INTO cli_report.live (s, at, v) VALUES (1, {(now - 10 * 86400) * 1000 + late}, 1)"))
        assert total() == 1 + late


for each in (report_aggregates, report_layouts, report_names, report_fields_and_notation, report_rounds_increase, report_look_back,
             report_fails_halfway, report_beyond_retention):
    test(each)
