"""`import --create` loses no rows to its own key, and its advice leads to the right table. Run by cli_test.py."""

import json
import pathlib
import re
import shlex
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from create_test import CQL, block, count, cql, load, rows  # noqa: E402
from loggers_test import misread  # noqa: E402
from suite import done, refused, ringlet, test  # noqa: E402

HOURS = [(day, hour) for day in (1, 2, 3) for hour in range(24)]


def hourly(header: str, line: str) -> str:
    return header + "\n" + "".join(line.format(day=day, hour=hour, end=hour + 1) + "\n" for day, hour in HOURS)


def suggested(message: str, first: str) -> list[str]:
    """The flags of the message that begin with this one."""
    found = re.search(first + r" '[^']*'( --[a-z-]+ ('[^']*'|\d+))*", message)
    assert found, message
    return shlex.split(found[0])


@test
def a_proposed_key_loses_no_rows() -> None:
    """Rows with different values do not replace each other in bulk, whatever the columns are called."""
    done(cql("DROP KEYSPACE IF EXISTS cli_lossless"))
    text = hourly("estacion,fecha,x,temp", "a,2026-02-0{day},{hour},{hour}.5")
    misread(text, "69 of 72 rows would be lost", "--join-time 'fecha,x'", "--key 'estacion,x,fecha'", "--key 'estacion,fecha'")
    refused(ringlet("import", "cli_lossless.piped", "-", "--create", *CQL, stdin=text), "would be lost")
    for table, flags, kept in (("joined", ("--join-time", "fecha,x"), 72), ("apart", ("--key", "estacion,x,fecha"), 72),
                               ("last", ("--key", "estacion,fecha"), 3)):
        done(load(f"cli_lossless.{table}", text, *flags))
        assert count(f"cli_lossless.{table}") == kept
    misread("k,d,x,v\na,2026-02-01,8,3.5\na,2026-02-01,9,4.5\na,2026-02-02,8,5.5\n", "1 of 3 rows", "--join-time 'd,x'")
    misread(hourly("k,d,v,x", "a,2026-02-0{day},1.5,{hour}"), "--join-time 'd,x'")
    misread(hourly("k,d,x,v", "a,2026-02-0{day},{hour}.30,1.5"), "--join-time 'd,x' --date-format '%Y-%m-%d %H.%M'")
    misread(hourly("site,time,probe,v", "a,2026-02-0{day} 08:00,10{hour},1.5"), "--key 'site,probe,time'")
    misread(hourly("site,time,v", "a,2026-02-0{day} 08:00,{hour}.5"), "69 of 72 rows", "--key NAME")
    misread("k,date,time,v\na,2026-02-01,93000,1\na,2026-02-01,100000,2\na,2026-02-01,110000,3\n", "write it as 08:30", "'date,time'")
    misread(block("double", ["room"], [f"2020-01-01T00:00:00Z,{value},temp,air,a" for value in range(3)]), "2 of 3 rows")
    copies = hourly("site,time,v", "a,2026-02-0{day} 08:00,{day}.5")
    assert "repeats in 69 of 72 rows" in done(load("cli_lossless.copies", copies)).err


@test
def readings_with_units_stay_out_of_the_key() -> None:
    """A reading with a unit gets a note and names no series. A label with a unit still does."""
    done(cql("DROP KEYSPACE IF EXISTS cli_units"))
    time = "2026-02-0{day} {hour:02}:00"
    for number, (value, unit) in enumerate((("{end}%", "%"), ("40%", "%"), ("-{hour}.5 °C", "°C"), ("{hour}W", "W"), ("${hour}.25", "$"),
                                            ('"{hour},5\u00a0km/h"', "km/h"), ("{hour}.5 gpm", "gpm"))):
        created = done(load(f"cli_units.t{number}", hourly("sensor,time,x,temp", f"a,{time},{value},1.5")))
        assert "KEY (sensor, time)" in created.err and f"column x is text, because its values have the unit '{unit}'" in created.err, created
    depths = "time,depth,temp\n" + "".join(f"2026-02-0{day},{depth} cm,{day}.{depth} °C\n" for day in (1, 2, 3) for depth in (10, 20))
    for table, text, key in (("depths", depths, "(depth, time)"),
                             ("depth", hourly("time,depth,temp", time + ",10cm,1.5"), "(depth, time)"),
                             ("masts", hourly("mast,height,time,v", "m{day},{day}0 m," + time + ",1.5"), "((mast, height), time)"),
                             ("sparse", hourly("time,depth,v", time + ",10cm,1.5") + "2026-02-01 00:00,20cm,2.5\n", "(depth, time)"),
                             ("sizes", hourly("time,item,size,v", time + ",cola,{day}00ml,1.5"), "((item, size), time)"),
                             ("rooms", hourly("time,room,v", time + ",{day}A,1.5"), "(room, time)")):
        created = done(load(f"cli_units.{table}", text))
        assert f"KEY {key}" in created.err and count(f"cli_units.{table}") == text.count("\n") - 1, created
        assert ("names the series, although" in created.err) == (table == "sizes"), created
    misread(hourly("k,fecha,hora,temp,rh", "a,2026-02-0{day},{hour},{hour}.{day} °C,{end}%"), "69 of 72 rows", "--join-time 'fecha,hora'")
    misread(hourly("sensor,time,rh,temp", f"a,{time},{{end}}%,1.5") + "a,2026-02-01 00:00,99%,1.5\n", "1 of 73 rows would be lost")


@test
def a_table_without_a_time_gets_a_note() -> None:
    """The note names the likely columns, and its flags give each row its time."""
    done(cql("DROP KEYSPACE IF EXISTS cli_untimed"))
    for number, (header, line, words, first, last) in enumerate((
            ("k,date,x,v", "a,2026-02-0{day},{hour}h30,1.5", "whole days", "--join-time", "02-03 23:30"),
            ("k,D,T,v", "a,2026020{day},{hour:02}0000,1.5", "cannot be charted", "--join-time", "02-03 23:00"),
            ("k,YYYYMMDD,HH,v", "a,2026020{day},{end},1.5", "cannot be charted", "--join-time", "02-04 00:00"),
            ("k,MESS_DATUM,v", "a,2026020{day}{hour:02},1.5", "cannot be charted", "--type", "02-03 23:00"),
            ("k,t,v", "a,17700{day}{hour:02}00,1.5", "cannot be charted", "--type", "02-02 11:38"))):
        text = hourly(header, line)
        note = done(load(f"cli_untimed.t{number}", text)).err
        assert words in note, note
        assert f"to 2026-{last}" in done(load(f"cli_untimed.right{number}", text, *suggested(note, first))).out
        assert count(f"cli_untimed.right{number}") == len(HOURS)
    for number, (text, words) in enumerate((("k,Data,Godz,v\na,2026-02-01,8.30,3.5\na,2026-02-02,9.15,4.5\n", "--join-time 'data,godz'"),
                                            ("Zeitstempel,v\nFeb 1 08:00,1.5\n", "column zeitstempel has values such as 'Feb 1 08:00'"),
                                            ("sensor,time,v\na,,1\nb,,2\n", "column time is empty"),
                                            ("meter,kwh\na,1.5\n", "has no time, so it cannot be charted"))):
        assert words in done(load(f"cli_untimed.noted{number}", text)).err
    daily = "k,date,price,visits,sunrise\na,2026-02-01,8.30,3,07:41\na,2026-02-02,9.15,4,07:40\n"
    assert "--join-time" not in done(load("cli_untimed.daily", daily)).err
    for header, value, words in (("timestamp", "1.76990E+12", "has rounded"), ("Zeit", "46054.01", "day numbers"), ("time", "", "is empty")):
        misread(f"sensor,{header},v\na,{value},1.5\na,{value},2.5\n", f"column {header.lower()}", words)


@test
def error_responses_create_nothing() -> None:
    """Problem details, a framework's error, a lone notice and a Git LFS pointer are no data. A reading with a status is."""
    done(cql("DROP KEYSPACE IF EXISTS cli_responses"))
    for response in ({"type": "about:blank", "title": "Forbidden", "status": 403, "instance": "/x"},
                     {"type": "https://example.com/credit", "title": "No credit", "detail": "It costs 50.", "balance": 30},
                     {"title": "Invalid", "status": 422, "detail": "See errors", "errors": [{"pointer": "a"}, {"pointer": "b"}]},
                     {"timestamp": "2026-02-01T08:00:00.000+00:00", "status": 500, "error": "Internal Server Error", "path": "/api"},
                     {"Note": "Thank you for using our API!"}, {"Information": "The key is invalid."}):
        misread(json.dumps(response), "error message", "--key")
    misread("version https://git-lfs.example.com/spec/v1\noid sha256:abcd\nsize 1234\n", "Git LFS pointer")
    for number, record in enumerate(({"id": "a", "timestamp": "2026-02-01", "status": 500, "message": "ok", "temp": 3},
                                     {"type": "book", "title": "Emma", "status": 1}, {"name": "Ada King Lovelace"})):
        done(load(f"cli_responses.t{number}", json.dumps(record)))
    misread('{"station":"k1","obs":[]}', "array 'obs' is empty", flags=("--points", "obs"))


@test
def advice_on_odd_values_is_complete() -> None:
    """One message names every word for a missing value, and the advice on a total keeps the times."""
    done(cql("DROP KEYSPACE IF EXISTS cli_advice"))
    for number, lines in enumerate((3, 72)):
        text = "".join(hourly("k,time,v,w", "a,2026-02-0{day} {hour:02}:00,1.5,2").splitlines(True)[:lines + 1])
        odd = text + "a,2026-02-05,n/a,2\na,2026-02-06,---,2\na,2026-02-07,1,#DIV/0!\n"
        flags = suggested(load(f"cli_advice.nulls{number}", odd).err, "--null")
        assert "v double, w double" in done(load(f"cli_advice.nulls{number}", odd, *flags)).err
        total = load(f"cli_advice.total{number}", text + "a,Total,9,9\n")
        refused(total, "'Total'")
        assert "--key" not in total.err, total
        done(load(f"cli_advice.total{number}", text + "a,Total,9,9\n", *suggested(total.err, "--type")))
        assert rows(f"SELECT count(*), min(time) AS first FROM cli_advice.total{number}") == [{"count": lines, "first": "2026-02-01 00:00:00.000Z"}]
