"""Time zone names in timestamps, compared with Python's zoneinfo on the sysroot's compiled files. Run by cli_test.py."""

import csv
import datetime
import io
import pathlib
import re
import struct
import sys
import zoneinfo

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from files_test import CQL, exported, fresh_keyspace  # noqa: E402
from suite import done, host_sysroot, ringlet, test  # noqa: E402

EPOCH = datetime.datetime(1970, 1, 1)
SECOND = datetime.timedelta(seconds=1)
REGIONS = {"EST": "America/New_York", "MST": "America/Denver"}  # fixed offsets in tzdata, but regions in CQL
SEASONS = [datetime.datetime(year, month, 15) for year in (1800, 1985, 2026, 2100, 9000) for month in (1, 7)]


def changes_of(content):
    """The times of a TZif file's changes: the 64-bit block follows the 32-bit one."""
    second = content.index(b"TZif", 4)
    count, = struct.unpack_from(">I", content, second + 32)
    return struct.unpack_from(f">{count}q", content, second + 44)


def times_around_changes(content, zone):
    """The last second before and the first after each hour that the clocks skipped or showed twice, and that hour's first second."""
    for change in changes_of(content):
        offsets = [(EPOCH + at * SECOND).replace(tzinfo=datetime.timezone.utc).astimezone(zone).utcoffset() for at in (change - 1, change)]
        moment = EPOCH + change * SECOND
        yield from (moment + min(offsets), moment + max(offsets) - SECOND, moment + max(offsets))


@test
def zones_agree_with_python():
    """Every name of the time zone database gives the offset that zoneinfo gives, around every change and in the far future."""
    folder = host_sysroot() / "usr/share/zoneinfo"  # another architecture's sysroot may have another version
    source = (folder / "tzdata.zi").read_text()
    zones, links = re.findall(r"^Z (\S+)", source, re.MULTILINE), re.findall(r"^L \S+ (\S+)", source, re.MULTILINE)
    assert len(zones) + len(links) > 590
    lines, wanted = ["name,times\n"], {}
    for name in zones + links:
        content = (folder / REGIONS.get(name, name)).read_bytes()
        zone = zoneinfo.ZoneInfo.from_file(io.BytesIO(content))
        times = SEASONS + (list(times_around_changes(content, zone)) if name in zones else [])
        wanted[name] = [(time, f"{time - zone.utcoffset(time):%Y-%m-%d %H:%M:%S}") for time in times]
        lines.append(f'{name},"[' + ", ".join(f"'{time} {name}'" for time in times) + ']"\n')
    fresh_keyspace("cli_zones", "CREATE TABLE cli_zones.t (name text PRIMARY KEY, times frozen<list<timestamp>>)")
    done(ringlet("import", "cli_zones.t", "-", *CQL, stdin="".join(lines)))
    found = {name: re.findall(r"[\d-]{10}[ T][\d:]{8}", times) for name, times in csv.reader(io.StringIO(exported("cli_zones.t")))}
    wrong = [(name, str(time), utc, got) for name, times in wanted.items()
             for (time, utc), got in zip(times, found[name], strict=True) if got.replace("T", " ") != utc]
    assert not wrong, (len(wrong), wrong[:10])
