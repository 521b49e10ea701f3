"""Files as people save them: every reader decodes and converts alike, and a rejection names a flag that works. Run by cli_test.py."""

import csv
import io
import json
import os
import pathlib
import pty
import re
import shlex
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from files_test import CQL, cql, exported, fresh_keyspace  # noqa: E402
from suite import BINARY, HOST, PORT, Folder, Node, done, refused, ringlet, test  # noqa: E402

TABLE = "CREATE TABLE cli_saved.t (site text, ts timestamp, n int, ok boolean, value double, name text, PRIMARY KEY (site, ts))"
PLAIN = "site,ts,n,ok,value\nRöm,2026-03-24 10:00:00,12,true,1234.5\n"
ROW = {"site": "Röm", "ts": "2026-03-24 10:00:00", "n": 12, "ok": True, "value": 1234.5}


def ways_to_save(text):
    for line_end in ("\n", "\r\n", "\r"):
        for encoding in ("utf-8-sig", "utf-16", "utf-16-be"):
            yield text.replace("\n", line_end).encode(encoding)


def saved(folder, content, name="file"):
    (folder / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return folder / name


def build(folder, content, *flags, schema=TABLE):
    return ringlet("dataset", "build", "cli_saved.t", "--schema", saved(folder, schema, "schema"), "--from", saved(folder, content),
                   "--out", tempfile.mkdtemp(dir=folder), "--json", *flags)


def checksum(outcome):
    return json.loads(done(outcome).out)["sha256"]


def load(folder, content, *flags):
    done(cql("DELETE FROM cli_saved.t WHERE site = 'Röm'"))
    return ringlet("import", "cli_saved.t", saved(folder, content), *CQL, *flags)


def advised_flags(outcome):
    assert outcome.code == 1, outcome
    return shlex.split(re.search(r"(?:add|try) (--[a-z-]+(?: '[^']*'| \d+| windows-1252)?)", outcome.err)[1])


@test
def every_reader_decodes_alike():
    """Scripts, schemas, CSV and JSON are read with a byte order mark, as UTF-16 and with any line ends."""
    fresh_keyspace("cli_saved", TABLE)
    with Folder() as folder:
        plain = checksum(build(folder, PLAIN))
        script = "-- a note\nCONSISTENCY ONE\nSELECT (text) 'Röm' AS a FROM system.local; // another\n"
        for statements, schema, rows, objects in zip(*map(ways_to_save, (script, f"-- a note\n{TABLE} -- the end", PLAIN, json.dumps(ROW) + "\n")),
                                                     strict=True):
            assert done(ringlet("cql", HOST, PORT, "--json", "-f", saved(folder, statements))).rows() == [{"a": "Röm"}], statements
            piped = subprocess.run([BINARY, "cql", HOST, PORT, "--json"], input=statements, capture_output=True, timeout=60, check=True)
            assert json.loads(piped.stdout) == {"a": "Röm"}, statements
            assert checksum(build(folder, rows, schema=schema)) == checksum(build(folder, objects)) == plain, rows
        file = saved(folder, script.encode("cp1252"))
        assert done(ringlet("cql", HOST, PORT, "--json", "-f", file, "--encoding", "windows-1252")).rows() == [{"a": "Röm"}]
        refused(ringlet("cql", HOST, PORT, "-f", file), "file:3", "--encoding windows-1252")


@test
def comments_hide_no_statement():
    """A lone CR ends a comment, and a comment that is not closed is an error."""
    with Folder() as folder:
        script = "-- one\n-- two\rSELECT key FROM system.local -- three\rWHERE key = 'none';\nSELECT key FROM system.local;\n"
        assert done(ringlet("cql", HOST, PORT, "--format", "csv", "-f", saved(folder, script))).out == "key\nkey\nlocal\n"
        refused(ringlet("cql", HOST, PORT, "-f", saved(folder, "/* one\nSELECT key FROM system.local;\n")), "file:")
        refused(build(folder, PLAIN, schema=TABLE + "; /* one\nALTER TABLE cli_saved.t DROP n;"), "not closed")


@test
def settings_and_passwords_from_windows():
    """A settings file and a password file may be UTF-16 or have a byte order mark."""
    with Folder() as folder:
        settings = saved(folder, '# a note\r\ndc = "north"\r\ntelemetry = false\r\n'.encode("utf-16"), "ringlet.toml")
        files = [saved(folder, "sécret-word\r\n".encode(encoding), encoding) for encoding in ("utf-8-sig", "utf-16", "utf-8")]
        for file in files:
            file.chmod(0o600)
        with Node(folder / "data", "--config", settings, "--admin-password-file", files[0]) as node:
            for file in files[1:]:
                answer = node.cql("SELECT data_center FROM system.local", "--json", "--user", "admin", "--password-file", file)
                assert done(answer).rows() == [{"data_center": "north"}]
            files[2].write_text("sécret-word \n")
            login = ("--user", "admin", "--password-file", files[2])
            refused(node.cql("SELECT key FROM system.local", *login), "ends with a space")
            refused(ringlet("tables", "--http-port", node.http_port, *login), "ends with a space")


@test
def advice_works():
    """The flag that a rejection names makes import and dataset build read the file correctly."""
    fresh_keyspace("cli_saved", TABLE)
    dates = ("24.03.2026 10:00", "24/03/2026 10:00:00", "3/24/2026 10:00 AM", "2026/03/24 10:00", "24 Mar 2026 10:00:00", "1774346400.000")
    files = [PLAIN.replace("2026-03-24 10:00:00", date) for date in dates]
    files += [PLAIN.replace("1234.5", number) for number in ('"1234,5"', '"1.234,50"', '"1,234.5"', "1\u00a0234.5")]
    files += ["Report,,\n,,\n" + PLAIN, '# "exported"\n' + PLAIN.replace(",", ";"), PLAIN.encode("cp1252")]
    with Folder() as folder:
        plain = checksum(build(folder, PLAIN))
        done(load(folder, PLAIN))
        table = exported("cli_saved.t")
        cases = [(content, advised_flags(load(folder, content))) for content in files]
        for content, flags in cases:
            assert advised_flags(build(folder, content)) == flags, content
        extra = "Remark,site,ts,n,ok,value\nx,Röm,2026-03-24 10:00:00,12,true,1234.5\n"
        refused(load(folder, extra), "'Remark'", "--skip-columns")
        refused(load(folder, PLAIN.replace("true", "an")), "--booleans")
        refused(load(folder, PLAIN.replace("1234.5", "n/a")), "--null 'n/a'")
        refused(load(folder, PLAIN.replace("2026-03-24", "03/04/2026")), "'%d/%m/%Y %H:%M:%S' if the day", "'%m/%d/%Y %H:%M:%S' if the month")
        refused(load(folder, PLAIN.replace("1234.5", '"1,234"')), "--decimal-comma if", "--thousands ',' if")
        refused(load(folder, "PAR1"), "not CSV")
        cases.append((json.dumps(ROW), []))
        for flags in ((), ("--columns", "site,ts,n,ok,value", "--skip-header")):
            refused(load(folder, PLAIN.replace("\n", "\r", 1), *flags), "one kind of line end")
        cases += [(extra, ["--skip-columns", "remark"]), (PLAIN.replace("true", "an"), ["--booleans", "an,aus"])]
        for content, flags in cases:
            done(load(folder, content, *flags))
            assert exported("cli_saved.t") == table, (content, flags)
            assert checksum(build(folder, content, *flags)) == plain, (content, flags)
        refused(load(folder, "Report\n" + PLAIN + "x,never,,,\n", "--skip-lines", "1"), "line 4")
        copy = f"COPY cli_saved.t FROM '{folder}/file' WITH HEADER = true AND ERRFILE = '{folder}/errors'"
        saved(folder, PLAIN.replace(",", ";"))
        refused(cql(copy), "add DELIMITER = ';'")
        saved(folder, "Report\n" + PLAIN.replace("1234.5", '"1234,5"'))
        refused(cql(copy), "add SKIPLINES = 1")
        assert "add DECIMALSEP = ','" in cql(copy + " AND SKIPLINES = 1").err
        done(cql(copy + " AND SKIPLINES = 1 AND DECIMALSEP = ','"))


@test
def doubtful_values_are_noted():
    """A value that loses digits or may mean something else gets one note, from import and from dataset build."""
    fresh_keyspace("cli_saved", TABLE)
    with Folder() as folder:
        for rows, words in (("a,2026-03-04 10:00:00.000100,1\na,2026-03-04 10:00:00.000200,2\n", "below a millisecond"),
                            ("a,1774346400,1\n", "--date-format %s"), ("a,2026-03-04,25.000\n", "--decimal-comma"), ("a ,2026-03-04,1\n", "space")):
            for run in (load, build):
                assert done(run(folder, "site,ts,n\n" + rows)).err.count(words) == 1, rows
        assert done(load(folder, "site,ts,n\na,2026-03-04 10:00:00.123000,25.0\n")).err == ""


@test
def json_converts_as_csv_does():
    """JSON may be lines, an array or indented objects, and its values are converted as those of CSV."""
    with Folder() as folder:
        rows = [ROW | {"n": 12.0}, {"Site": "b}", "ts": 1774346400000, "value": float("nan")}, {"site": "c", "ts": "2026-03-24", "value": -1e999}]
        plain = checksum(build(folder, PLAIN + "b},2026-03-24 10:00,,,NaN\nc,2026-03-24,,,-inf\n"))
        for text in ("\n".join(map(json.dumps, rows)), json.dumps(rows), json.dumps(rows, indent=2), "\n".join(json.dumps(r, indent=1) for r in rows)):
            assert checksum(build(folder, text)) == plain, text
        foreign = json.dumps(ROW | {"ts": "24.03.2026 10:00", "n": "12,0", "name": float("nan"), "more": [1]})
        flags = ["--date-format", "%d.%m.%Y %H:%M", "--decimal-comma", "--skip-columns", "more"]
        refused(build(folder, foreign), "line 1", "--date-format '%d.%m.%Y %H:%M'")
        refused(build(folder, foreign, *flags), "column name", "--null 'NaN'")
        assert checksum(build(folder, foreign, *flags, "--null", "NaN")) == checksum(build(folder, PLAIN))
        refused(build(folder, json.dumps(rows)[:-1]), "ends inside the JSON array")
        refused(build(folder, json.dumps([ROW, ROW | {"n": 1.5}], indent=1)), "line 9", "column n")
        refused(build(folder, b"\x1f\x8b\x08\x00"), "gunzip")


def on_terminal(*arguments):
    ours, theirs = pty.openpty()
    try:
        subprocess.run([BINARY, *arguments], stdin=subprocess.DEVNULL, stdout=theirs, stderr=subprocess.DEVNULL, timeout=60, check=True)
        os.write(theirs, b"\0")
        output = b""
        while not output.endswith(b"\0"):
            output += os.read(ours, 4096)
        return output[:-1].decode().replace("\r\n", "\n")
    finally:
        os.close(ours)
        os.close(theirs)


@test
def text_stays_text():
    """A terminal gets no control characters and a spreadsheet no formulas, while a pipe gets the values as they are."""
    fresh_keyspace("cli_saved", "CREATE TABLE cli_saved.t (p int, c int, v text, PRIMARY KEY (p, c))")
    texts = ["=1+1", "@SUM(1)", "+x", "-2+3", "\t=1", "\x1b[31mrö\x07\u009bx\x7f\u202e"]
    done(cql("; ".join(f"INSERT INTO cli_saved.t (p, c, v) VALUES (-1, {c}, '{text}')" for c, text in enumerate(texts))))
    select = ("cql", HOST, PORT, "-e", "SELECT v FROM cli_saved.t", "--format")
    for arguments in ((*select, "csv"), (*select, "json"), ("export", "cli_saved.t", "-", *CQL), ("cql", HOST, PORT, "-e", "COPY cli_saved.t TO STDOUT")):
        shown = on_terminal(*arguments)
        assert "rö" in shown and shown.replace("\n", "").isprintable(), shown
        assert "\u009bx\x7f\u202e" in done(ringlet(*arguments)).out
    assert [json.loads(line)["v"] for line in on_terminal(*select, "json").splitlines()] == texts
    guarded = list(csv.reader(io.StringIO(done(ringlet("export", "cli_saved.t", "-", *CQL, "--escape-formulas")).out)))
    assert guarded[1:] == [["-1", str(c), "'" * (c < 5) + text] for c, text in enumerate(texts)], guarded
    assert "'=1+1" in done(cql("COPY cli_saved.t TO STDOUT WITH ESCAPEFORMULAS = true")).out
    assert "'" not in exported("cli_saved.t")


@test
def import_again_keeps_newer_writes():
    """An import that stops within its first second is repeated with its first time, so that a newer write survives."""
    fresh_keyspace("cli_again")
    done(cql("CREATE TABLE cli_again.t (k int PRIMARY KEY, v int)"))
    with Folder() as folder:
        (folder / "x.csv").write_text("k,v\n1,1\ntwo,2\n3,3\n")
        refused(ringlet("import", "cli_again.t", folder / "x.csv", *CQL), "line 3")
        done(cql("UPDATE cli_again.t SET v = 999 WHERE k = 1"))
        done(ringlet("import", "cli_again.t", folder / "x.csv", *CQL, "--max-errors", 1))
        assert {row["k"]: row["v"] for row in done(cql("SELECT * FROM cli_again.t", "--json")).rows()} == {1: 999, 3: 3}
        assert not list(folder.glob("*.ringlet-import*"))
