"""A CSV file of sensor readings (site, sensor, ts, value) for the suites that import one.

The readings are real where RINGLET_SENSORS, or shared/data/sensors.csv beside the repository, exists. Otherwise they are
generated in the same form: 47 sensors, some timestamps with fractions, and some instants that occur twice.
"""

import datetime
import itertools
import os
import pathlib
import random

REAL = pathlib.Path(os.environ.get("RINGLET_SENSORS", pathlib.Path(__file__).resolve().parents[3] / "shared/data/sensors.csv"))
SENSORS = 47
READINGS_PER_SENSOR = 6800


def generated_lines():
    rng = random.Random(1)
    yield "site,sensor,ts,value\n"
    for sensor in range(SENSORS):
        at, value = datetime.datetime(2014, 2, 14, 14, 30), rng.uniform(-40, 5000)
        fraction = ".250" if sensor % 8 == 0 else ""
        for number in range(READINGS_PER_SENSOR):
            at += datetime.timedelta(minutes=-10 if number == 4000 else 5)  # the sensor's clock is set back once
            value += rng.gauss(0, 3)
            yield f"site_{sensor % 6},sensor_{sensor},{at}{fraction},{value:.{sensor % 9}f}\n"


def write_readings(path, rows_max=None):
    """Writes a header and the first `rows_max` readings, or all. Returns the numbers of rows and of distinct keys."""
    if REAL.exists() or "RINGLET_SENSORS" in os.environ:
        source = REAL.read_text().splitlines(keepends=True)
    else:
        print(f"SKIPPED: the file of real sensor readings is missing ({REAL}); the tests use generated ones", flush=True)
        source = generated_lines()
    header, *rows = itertools.islice(source, rows_max and rows_max + 1)
    path.write_text("".join([header, *rows]))
    return len(rows), len({row.rsplit(",", 1)[0] for row in rows})
