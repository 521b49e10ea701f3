"""The files of loggers and other programs get the right times and tables. Run by cli_test.py."""

import datetime
import io
import json
import pathlib
import subprocess
import sys
import zipfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from create_test import CQL, block, count, cql, load, rows  # noqa: E402
from suite import BINARY, HOST, HTTP_PORT, Folder, done, refused, ringlet, test  # noqa: E402

BERLIN = ("--time-zone", "Europe/Berlin")
CHANGE = 1761440400  # Berlin's clocks went back
MOMENTS = range(CHANGE - 7200, CHANGE + 7200, 1200)
HEADER = "sensor,time,utc,status\n"


def logged(sensor: str, utc: int) -> str:
    local = datetime.datetime.fromtimestamp(utc + (7200 if utc < CHANGE else 3600), datetime.timezone.utc)
    return f"{sensor},{local:%Y-%m-%d %H:%M},{utc},s{utc}\n"


def check_times(table: str, expected: int) -> None:
    found = rows(f"SELECT toUnixTimestamp(time) AS ms, utc FROM {table}")
    assert len(found) == expected and all(row["ms"] == 1000 * row["utc"] for row in found), found


@test
def local_times_survive_the_repeated_hour() -> None:
    """Each reading gets its moment, from a file or a pipe in either direction, and the summary has the range."""
    done(cql("DROP KEYSPACE IF EXISTS cli_local"))
    lines = [logged(sensor, utc) for utc in MOMENTS for sensor in "ab"]
    created = done(load("cli_local.up", HEADER + "".join(lines), *BERLIN))
    assert "KEY (sensor, time)" in created.err and created.err.count("\n") == 2, created
    assert "dated 2025-10-25 23:00:00 to 2025-10-26 02:40:00 UTC" in created.out, created
    backwards = HEADER + "".join(reversed(lines))
    (piped,) = done(ringlet("import", "cli_local.down", "-", "--create", "--json", *CQL, *BERLIN, stdin=backwards)).rows()
    assert (piped["first_time"], piped["last_time"]) == ("2025-10-25T23:00:00.000Z", "2025-10-26T02:40:00.000Z"), piped
    check_times("cli_local.up", len(lines))
    check_times("cli_local.down", len(lines))
    assert "add --time-zone" in done(ringlet("import", "cli_local.down", "-", *CQL, stdin=backwards)).err
    for table in ("cli_local.up", "cli_local.none"):
        refused(load(table, HEADER + "c,2025-03-30 02:30,1,\n", *BERLIN), "line 2", "clocks skip it")
    thrice = "".join(f"c,2025-10-26 02:30,{value},\n" for value in range(3))
    refused(load("cli_local.up", HEADER + thrice, *BERLIN), "line 4", "would replace another row")
    assert "an hour off" in done(load("cli_local.up", HEADER + logged("d", CHANGE), *BERLIN)).err
    assert load("cli_local.up", HEADER, "--time-zone", "Berlin").code == 2


@test
def local_times_resume_within_the_repeated_hour() -> None:
    """An import that resumes in the second hour stays in it, and one with another zone starts again."""
    done(cql("DROP KEYSPACE IF EXISTS cli_resumed"))
    lines = [logged("a", utc) for utc in MOMENTS[:9]]
    done(load("cli_resumed.t", HEADER + lines[0], *BERLIN))
    with Folder() as folder:
        file, mark = folder / "x.csv", folder / "x.csv.ringlet-import"
        head = HEADER + "a,never,,\n" + "".join(lines[:7])
        file.write_text(head + "".join(lines[7:]))
        command = ("import", "cli_resumed.t", file, *CQL, "--json")
        refused(ringlet(*command, *BERLIN), "line 2")
        later = json.dumps(json.loads(mark.read_text()) | {"rows": 8, "offset": len(head), "line": 10})
        mark.write_text(later)
        assert done(ringlet(*command, *BERLIN)).rows()[0]["resumed_at_row"] == 8
        check_times("cli_resumed.t", 3)
        mark.write_text(later)
        refused(ringlet(*command, "--time-zone", "UTC+1"), "line 2")


@test
def stated_zones_are_applied_or_pointed_out() -> None:
    """A value's zone wins over the flag, and a header's zone gets a note, even if the header is replaced."""
    done(cql("DROP KEYSPACE IF EXISTS cli_stated"))
    stated = f"a,2025-10-26 02:30 CEST,{CHANGE - 1800},\na,2025-10-26 02:30 CET,{CHANGE + 1800},\n"
    done(load("cli_stated.t", HEADER + stated + f"a,2025-10-26T01:00Z,{CHANGE},\n", "--time-zone", "Asia/Tokyo"))
    check_times("cli_stated.t", 3)
    hobo = '"#","Date Time, GMT-07:00","Temp"\n1,2026-01-05 12:00:00,20.5\n'
    renamed = ("--columns", ",time,utc", "--skip-header", "--set", "sensor=b")
    assert "add --time-zone 'GMT-07:00'" in done(load("cli_stated.t", hobo, *renamed, "--dry-run")).out
    assert "add --time-zone 'GMT-07:00'" in done(load("cli_stated.t", hobo, *renamed)).err
    moved = done(load("cli_stated.t", hobo, *renamed, "--time-zone", "GMT-07:00"))
    assert "dated 2026-01-05 19:00:00 UTC" in moved.out and not moved.err, moved


@test
def ordinary_files_are_read_or_get_advice() -> None:
    """TOA5 needs no flag, and short rows, another delimiter and NaN get the flag that reads them."""
    done(cql("DROP KEYSPACE IF EXISTS cli_usual"))
    toa5 = (
        '"TOA5","hill","CR1000"\r\n"TIMESTAMP","RECORD","AirT"\r\n"TS","RN","Deg C"\r\n"","","Avg"\r\n'
        '"2026-01-05 00:00:00",0,1.5\r\n"2026-01-05 00:10:00",1,"NAN"\r\n'
    )
    for flags in ((), ("--skip-lines", "1", "--skip-rows", "2", "--null", "NAN")):
        assert "2 rows" in done(load("cli_usual.toa", toa5, "--set", "series=hill", *flags)).out
        assert rows("SELECT airt FROM cli_usual.toa") == [{"airt": None}, {"airt": 1.5}]
    edited = toa5.replace('"","","Avg"\r\n', "")
    assert "2 rows" in done(load("cli_usual.toa", edited, "--set", "series=hill")).out
    assert "--delimiter" not in load("cli_usual.hobo", 'Title\n"#","Time, GMT","Temp, C"\n').err
    history = "entity_id,state,last_changed,target\nclimate.a,heat,2026-01-05T00:00Z,21\ndoor.b,on,2026-01-05T00:00Z\n"
    refused(load("cli_usual.home", history), "add --short-rows")
    done(load("cli_usual.home", history, "--short-rows"))
    assert rows("SELECT state FROM cli_usual.home WHERE entity_id = 'door.b'") == [{"state": "on"}]
    headless = ("cli_usual.home", "a;on;2026-01-05;NaN;\n", "--columns", "entity_id,state,last_changed,target")
    refused(load(*headless), "add --delimiter ';'")
    assert "add --null 'NaN'" in done(load(*headless, "--delimiter", ";")).err


@test
def json_lines_keep_their_devices_apart() -> None:
    """Objects with different members fill one table, and a missing member deletes nothing."""
    done(cql("DROP KEYSPACE IF EXISTS cli_radio"))
    members = ('"id":1,"temp_C":4.5', '"id":1,"wind":{"max":3}', '"id":"a7","channel":2,"temp_C":5', '"temp_C":6')
    text = "".join(f'{{"time":"2026-01-05 08:00:00","model":"m",{more}}}\n' for more in members)
    assert "dated 2026-01-05 07:00:00 UTC" in done(load("cli_radio.t", text, *BERLIN)).out
    found = sorted(tuple(row.values()) for row in rows("SELECT id, temp_c, wind_max FROM cli_radio.t"))
    assert found == [("", 6, None), ("1", 4.5, 3), ("a7", 5, None)], found
    refused(load("cli_radio.t", text + '{"rain":1}\n'), "line 5", "'rain'", "--skip-columns")
    refused(load("cli_radio.t", text + '{"time":"2026'), "line 5")


@test
def annotated_csv_makes_the_tables_of_line_protocol() -> None:
    """With a keyspace, annotated CSV gives the same rows as its line protocol, and no value can add a point."""
    done(cql("DROP KEYSPACE IF EXISTS cli_annotated; DROP KEYSPACE IF EXISTS cli_lines"))
    at, ns, http = "2020-01-01T01:00:00.000000007Z", 1577840400000000007, ("--http-port", HTTP_PORT)
    text = (
        block("double", ["Room"], [f'{at},21,temp,,"a, b=c"', f"{at},,temp,,empty", f"{at},1e3,temp,,"])
        + block("string", ["Room"], [f'{at},"x""\\\nair v=1 1",the note,,a'])
        + block("long", [], [f"{at},9007199254740993,n,"])
        + "#group,false,false,false,true,true,false,false,false\n"
        + "#datatype,string,long,dateTime:RFC3339,string,string,boolean,string,unsignedLong\n"
        + f",result,table,_time,_measurement,Room,open,mode,u\n,_result,0,{at},air,p,true,eco,7\n"
    )
    lines = (
        f'air,Room=a\\,\\ b\\=c temp=21 {ns}\nair temp=1000,n=9007199254740993i {ns}\n'
        f'air,Room=a the\\ note="x\\"\\\\\nair v=1 1" {ns}\nair,Room=p open=true,mode="eco",u=7u {ns}\n'
    )
    imported = done(load("cli_annotated", text, *http))
    assert "dated 2020-01-01 01:00:00 UTC" in imported.out and "skipped 1 row" in imported.err, imported
    done(ringlet("import", "cli_lines", "-", *CQL, *http, stdin=lines))
    for row in (f'{at},"1,x=2",temp,,a', f'{at},1,temp,,"a\nb"', f"{at},1,temp,#air,a", f"{at},NaN,temp,,a"):
        refused(load("cli_annotated", block("double", ["Room"], [row]), *http), "line 5", "Nothing was imported")
    refused(load("cli_annotated", text.replace(",_result,0", ",max,0"), *http), "one result at a time")
    refused(load("cli_annotated", text.replace("_measurement", "m"), *http), "no _measurement")
    columns = "SELECT table_name, column_name, kind, type FROM system_schema.columns WHERE keyspace_name = '{}'"
    for query in ("SELECT * FROM {}.air", columns):
        assert rows(query.format("cli_annotated")) == rows(query.format("cli_lines"))


def zipped(files: dict[str, str], method: int = zipfile.ZIP_DEFLATED) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", method) as archive:
        for name, text in files.items():
            archive.writestr(name, text)
    return packed.getvalue()


@test
def a_zip_with_one_file_is_imported() -> None:
    """The one file of a zip archive is read, also from a pipe, and any other archive stores nothing."""
    done(cql("DROP KEYSPACE IF EXISTS cli_zip"))
    text = "k,v\n" + "".join(f"{n},{'x' * 300}\n" for n in range(2000))
    archive = zipped({"data/": "", "data/x.csv": text, "__MACOSX/data/._x.csv": "junk"})
    assert "2,000 rows" in done(load("cli_zip.t", archive)).out
    piped = subprocess.run([BINARY, "import", "cli_zip.piped", "-", "--create", *CQL], input=archive, capture_output=True)
    assert piped.returncode == 0 and count("cli_zip.piped") == 2000, piped
    done(cql("TRUNCATE cli_zip.t"))
    refused(load("cli_zip.t", zipped({"a.csv": text, "b.csv": text})), "more than one file")
    refused(load("cli_zip.t", zipped({"[Content_Types].xml": "<a/>"})), "spreadsheet", "CSV")
    refused(load("cli_zip.t", zipped({"a.csv": text}, zipfile.ZIP_BZIP2)), "unpack it")
    refused(load("cli_zip.t", zipped({"data/": ""})), "no file")
    refused(load("cli_zip.t", zipped({"__MACOSX/x": "x" * (17 << 20), "a.csv": text})), "unpack it")
    assert count("cli_zip.t") == 0
    refused(load("cli_zip.cut", archive[:2000]), "truncated")
    refused(load("cli_zip.cut", zipped({"a.csv": text}, zipfile.ZIP_STORED).replace(b"7,x", b"7,y", 1)), "corrupt")
    refused(cql("SELECT * FROM cli_zip.cut"), "cut")


@test
def a_date_and_a_time_are_joined() -> None:
    """--join-time makes one local time of two fields, in CSV and JSON, for a new table and for one that exists."""
    done(cql("DROP KEYSPACE IF EXISTS cli_joined"))
    well = "Date,Time,LEVEL\n2026-01-05,8:00,3.2\n2026-01-05,24:00,3.3\n"
    refused(load("cli_joined.t", well), "add --join-time 'date,time' --set series=NAME")
    flags = ("--join-time", "Date,Time", "--set", "series=w", "--time-zone", "Europe/Berlin")
    for _ in range(2):
        assert "dated 2026-01-05 07:00:00 to 2026-01-05 23:00:00 UTC" in done(load("cli_joined.t", well, *flags)).out
    assert "dated 2026-01-06 12:00:00 UTC" in done(load("cli_joined.t", '{"date":"2026-01-06","time":13,"level":1}', *flags)).out
    refused(load("cli_joined.t", well + "2026-01-07,,3\n", *flags), "line 4", "no time of day")
    parts = ("--join-time", "year,month,day,hour,minute", "--set", "series=p")
    assert "dated 2026-01-05 08:05:00 UTC" in done(load("cli_joined.t", "Year,Month,Day,Hour,Minute,level\n2026,1,5,8,5,1\n", *parts)).out
    done(cql("CREATE TABLE cli_joined.old (k text, ts timestamp, v double, PRIMARY KEY (k, ts))"))
    flags_of_list = ("--columns", "k,day,hour,v", "--join-time", "day,hour", "--date-format", "%d.%m.%Y %H:%M")
    for header in ("", "k;day;hour;v\n"):
        assert "dated 2026-01-13 08:30:00 UTC" in done(load("cli_joined.old", header + "a;13.01.2026;0830;1\n", *flags_of_list)).out
    refused(load("cli_joined.t", well, "--join-time", "day,time"), "'day'", "does not have")
    assert load("cli_joined.t", well, "--join-time", "date").code == 2


@test
def the_objects_of_an_array_become_rows() -> None:
    """--points makes a row of each object in an array of any length, and --errors-file gets only the rejected ones."""
    done(cql("DROP KEYSPACE IF EXISTS cli_points"))
    feeds: list[object] = [{"created_at": 1767571200000 + n, "entry_id": n, "field1": f"{n}.5"} for n in range(1500)]
    channel = {"id": 9, "name": "shed", "created_at": "2020-01-01T00:00:00Z"}
    text = json.dumps({"channel": channel, "feeds": feeds}) + '\n{"feeds": []}\n'
    refused(load("cli_points.t", text), "add --points 'feeds'")
    refused(load("cli_points.t", text, "--points", "feed"), "add --points 'feeds'")
    assert "PRIMARY KEY (channel_id, created_at)" in done(load("cli_points.t", text, "--points", "feeds")).err
    assert rows("SELECT count(*) AS n, max(field1) AS most FROM cli_points.t") == [{"n": 1500, "most": 1499.5}]
    with Folder() as folder:
        odd = json.dumps({"channel": {"id": 9}, "feeds": [7, {"created_at": "never"}, feeds[0]]})
        kept = done(load("cli_points.t", odd, "--points", "feeds", "--max-errors", "2", "--errors-file", folder / "bad"))
        assert "imported 1 row" in kept.out and (folder / "bad").read_text() == '7\n{"created_at":"never","channel_id":9}\n', kept
    refused(load("cli_points.t", "a,b\n1,2\n", "--points", "feeds"), "does not begin as JSON")


@test
def a_channel_that_starts_late_keeps_its_values() -> None:
    """A column that was empty takes numbers and text later, and the siblings of a table are filled as by MQTT."""
    done(cql("DROP KEYSPACE IF EXISTS cli_late"))
    header = "sensor,time,temp,mode\n"
    assert "no value for temp, mode" in done(load("cli_late.t", header + "w1,2026-01-05,,\n")).err
    later = header + "w1,2026-02-05,9.5,eco\nw1,2026-02-06,10.5,007\n"
    assert "'eco' went to the column \"mode::text\"" in done(load("cli_late.t", later)).err
    assert rows("SELECT min(temp) AS low, max(temp) AS high FROM cli_late.t") == [{"low": 9.5, "high": 10.5}]
    assert [row["mode::text"] for row in rows("SELECT * FROM cli_late.t")] == ["007", "eco", None]
    refused(load("cli_late.t", header + 'w1,2026-02-07,"9,5",\n'), "add --decimal-comma")

    def reported(table: str, aggregate: str) -> str:
        flags = ("--column", "temp", "--month", "2026-02", "--every", "1mo", "--aggregate", aggregate)
        return str(done(ringlet("report", table, *flags, "--host", HOST, "--http-port", HTTP_PORT)).out.split(",")[-1].strip())

    assert reported("cli_late.t", "max") == "10.5"
    done(cql("CREATE TABLE cli_late.old (sensor text, time timestamp, temp text, mode text, PRIMARY KEY (sensor, time))"))
    (advice,) = done(load("cli_late.old", later)).err.splitlines()
    done(cql(advice.split("`")[1]))
    assert not done(load("cli_late.old", later)).err and reported("cli_late.old", "max") == "10.5"
    done(cql('CREATE TABLE cli_late.n (sensor text, time timestamp, temp bigint, "temp::float" double, PRIMARY KEY (sensor, time))'))
    done(load("cli_late.n", "sensor,time,temp\nw1,2026-02-05,1\nw1,2026-02-06,2.5\n"))
    assert rows("SELECT temp FROM cli_late.n") == [{"temp": 1}, {"temp": None}] and reported("cli_late.n", "sum") == "3.5"


def misread(content: str, *words: str, flags: tuple[str, ...] = ()) -> None:
    done(cql("DROP KEYSPACE IF EXISTS cli_misread"))
    refused(load("cli_misread.t", content, *flags), *words)
    refused(cql("USE cli_misread"), "does not exist")


@test
def points_that_match_nothing_create_nothing() -> None:
    """--points must name an array of some object, and the error names the arrays that exist."""
    done(cql("DROP KEYSPACE IF EXISTS cli_arrays"))
    feeds = [{"time": f"2026-01-0{day}", "t": day} for day in (5, 6)]
    text = json.dumps({"id": "s", "feeds": feeds, "data": {"old": feeds}})
    for wrong in ("feed", "data.old", "old", "id"):
        misread(text, "add --points 'feeds' or --points 'data_old'", flags=("--points", wrong))
    misread(text, "no such array", flags=("--points", "feed", "--key", "id"))
    plain = '{"id":"s","time":"2026-01-04","t":4}\n'
    misread(plain, "no array", "leave out --points", flags=("--points", "feeds"))
    assert "3 rows" in done(load("cli_arrays.t", plain + json.dumps({"id": "s", "feeds": feeds}), "--points", "feeds")).out


@test
def json_keyed_by_time_creates_nothing() -> None:
    """Times as the names of members do not become columns at any depth, unless the user names the key."""
    done(cql("DROP KEYSPACE IF EXISTS cli_keyed"))
    for times in (("2026-01-05 00:00", "2026-01-05 00:01"), ("05.01.2026",), ("2026-01", "2026-02"), ("1767571200", "1767571260"), ("08:00", "09:00")):
        readings = {time: {"t": 1} for time in times}
        for document in (readings, {"id": "s", "result": readings}, {"id": "s", "result": [readings]}):
            misread(json.dumps(document), "times such as '", "names of members", "--key")
    done(load("cli_keyed.meant", '{"id":"s","result":{"2026-01-05":1}}', "--key", "id"))
    done(load("cli_keyed.serial", '{"id":"s","1234567890":1,"1.2.30":2}'))


@test
def short_names_of_a_split_time_are_recognized() -> None:
    """A time in fields such as YY, MM and DD gets the flag that joins them, and readings with such names do not."""
    done(cql("DROP KEYSPACE IF EXISTS cli_short"))
    text = "id,YY,MM,DD,hh,v\na,2026,01,05,08,1\na,2026,01,05,09,2\n"
    misread(text, "add --join-time 'yy,mm,dd,hh'")
    misread(text.replace("2026", "26"), "add --join-time 'yy,mm,dd,hh'", "%y-%m-%d %H:%M")
    misread("id,DY,MO,YR,time,v\na,5,1,2026,8:30,1\n", "add --join-time 'yr,mo,dy")
    misread("id,year,mo,dy,hr,min,v\na,2026,1,5,8,30,1\n", "add --join-time 'year,mo,dy,hr,min'")
    misread("id,year,month,day,hour,min,max\na,2026,1,5,8,3,9\n", "add --join-time 'year,month,day,hour'")
    assert "dated 2026-01-05 08:00:00 to 2026-01-05 09:00:00" in done(load("cli_short.t", text, "--join-time", "yy,mm,dd,hh")).out
    done(load("cli_short.apart", text, "--key", "id,yy,mm,dd,hh"))
    done(load("cli_short.sizes", "id,y,m,d\na,10,250,3\n"))


@test
def a_time_does_not_become_text_in_silence() -> None:
    """A time column without a usable time creates nothing, unless the user names the key or the type."""
    done(cql("DROP KEYSPACE IF EXISTS cli_timeless"))
    for number, (value, advice) in enumerate((("08:00", "no date"), ("Jan-26", "--date-format"), ("########", "widen it"))):
        for name in ("time", "Date (UTC)"):
            misread(f"id,{name},v\na,{value},1\n", f"line 2 has '{value}'", advice, "--key")
        done(load(f"cli_timeless.key{number}", f"id,time,v\na,{value},1\n", "--key", "id,time"))
        done(load(f"cli_timeless.type{number}", f"id,time,v\na,{value},1\n", "--type", "time=text"))
    assert "opening_time is text, because line 2" in done(load("cli_timeless.shops", "shop,opening_time\na,08:00\n")).err
    assert "is text" not in done(load("cli_timeless.zones", "shop,time_zone\na,UTC+1\n")).err


@test
def an_error_page_creates_nothing() -> None:
    """A server's message in plain text or JSON is not taken for data, but a list with one column is."""
    done(cql("DROP KEYSPACE IF EXISTS cli_page"))
    denied = "Access denied\nPlease log in\n"
    for page in (denied, "404 Not Found\nnginx\n", "Error\nInvalid API key\n", "Your session has ended.\nGoodbye\n"):
        misread(page, "seems to be a message", "--columns NAME --skip-header")
    misread('{"status":403,"message":"Access denied"}', "error message", "--key")
    done(load("cli_page.meant", denied, "--columns", "line", "--skip-header"))
    done(load("cli_page.names", "Full name\nAda Lovelace\nAlan Turing\n"))
    done(load("cli_page.codes", "Error code\nE1\nE2\n"))


@test
def unpadded_times_are_never_stored() -> None:
    """No row is stored from a file in which 10 may mean 00:10, whatever --max-errors allows."""
    done(cql("DROP KEYSPACE IF EXISTS cli_unpadded"))
    flags = ("--join-time", "date,time", "--max-errors", "5")

    def day(*times: object) -> str:
        return "id,date,time,v\n" + "".join(f"a,2026-01-05,{time},1\n" for time in times)

    assert "2 rows" in done(load("cli_unpadded.t", day(0, 10, 99), *flags)).out
    assert "dated 2026-01-05 00:10:00 to 2026-01-05 10:00:00" in done(load("cli_unpadded.t", day("0010", 1000), *flags)).out
    done(cql("TRUNCATE cli_unpadded.t"))
    objects = "".join(json.dumps({"id": "a", "date": "2026-01-05", "time": time}) + "\n" for time in (10, 100))
    for text in (day(0, 10, 20, 100), day(0, 15, 30), day(2350, 0, 10), day(1000, 10000), objects):
        misread(text, "leading zeros", "--key", flags=flags)
        refused(load("cli_unpadded.t", text, *flags), "leading zeros")
        refused(ringlet("import", "cli_unpadded.t", "-", *CQL, *flags, stdin=text), "leading zeros")
    misread(day(0, 10, 100), "split into several fields", "leading zeros")
    done(load("cli_unpadded.durations", day(830)))
    refused(load("cli_unpadded.t", day("00:00", 10, 100), *flags), "leading zeros")
    refused(load("cli_unpadded.t", day(10, 100), *flags, "--columns", "id,date,time,v"), "leading zeros")
    refused(load("cli_unpadded.t", day(130), *flags[:2], "--date-format", "%Y-%m-%d %H%M"), "line 2", "leading zero")
    assert count("cli_unpadded.t") == 0
    assert "2 rows" in done(ringlet("import", "cli_unpadded.piped", "-", "--create", *CQL, *flags, stdin=day(9, 10))).out


@test
def a_total_and_a_word_get_the_right_advice() -> None:
    """A row without a time is named by its line, and a word among numbers gets --null."""
    done(cql("DROP KEYSPACE IF EXISTS cli_total"))
    text = "id,time,v\n" + "".join(f"a,2026-01-05 08:{minute:02},1.5\n" for minute in range(20))
    misread(text + "Total,,4\n", "line 22 has no time", "total", "--key and add --max-errors 1")
    assert "20 rows" in done(load("cli_total.t", text + "Total,,4\n", "--key", "id,time", "--max-errors", "1")).out
    gap = text + "a,2026-01-05 09:00,unavailable\n"
    misread(gap, "--null 'unavailable'")
    few = "id,time,v\na,2026-01-05,1.5\na,2026-01-06,unavailable\n"
    assert "--null 'unavailable'" in done(load("cli_total.few", few)).err
    for flags in ((), ("--thousands", ",")):
        refused(load("cli_total.t", gap, *flags), "line 22", "--null 'unavailable'")
    assert "21 rows" in done(load("cli_total.t", gap, "--null", "unavailable")).out
