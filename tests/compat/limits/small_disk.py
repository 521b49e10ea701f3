"""Nodes with default settings fill small disks, and accept writes again without a restart. Used by suite.py."""

import os
import random
from collections.abc import Callable

from gateway_disk import MIB, CannotMount, Readings, bytes_in, node_on_disk
from wire import Client

TIME_WINDOWS = "WITH compaction = {'class': 'TimeWindowCompactionStrategy'}"
Test = Callable[[str, random.Random], str | None]


def resumes_after(free_space: Callable[[Readings], None], mebibytes: int, sensors: int, table_options: str = "", shards: int = 1) -> Test:
    def run(directory: str, _rng: random.Random) -> str | None:
        try:
            with node_on_disk(directory, mebibytes) as node:
                node.start(shards)
                readings = Readings(node, sensors, 4000, table_options)
                error = readings.fill()
                assert "is full" in error and "DELETE rows" in error, error
                assert len(readings.live) * readings.size > mebibytes * MIB * 0.6, f"only {len(readings.live)} rows fit"
                assert bytes_in(os.path.join(node.directory, "commitlog")) < mebibytes * MIB / 8
                free_space(readings)
                readings.check_writes_resume()
                node.kill()
                node.start(shards)
                readings.check()
        except CannotMount:
            return "SKIPPED: this machine does not allow mounting a tmpfs:"
        return None

    run.__name__ = f"resumes_after_{free_space.__name__}"
    return run


def deleting_oldest(readings: Readings) -> None:
    readings.delete_oldest(0.25)


def deleting_single_rows(readings: Readings) -> None:
    with Client(readings.node.port) as client:
        for n in sorted(readings.live)[::3]:
            client.must(f"DELETE FROM plant.readings WHERE sensor = {n % readings.sensors} AND n = {n}")
            readings.live.remove(n)


def deleting_sensors(readings: Readings) -> None:
    deleted = readings.sensors // 4
    for sensor in range(deleted):
        readings.run(f"DELETE FROM plant.readings WHERE sensor = {sensor}")
    readings.forget(lambda n: n % readings.sensors < deleted)


def truncating(readings: Readings) -> None:
    readings.run("TRUNCATE plant.readings")
    readings.forget(lambda _: True)


TESTS = (
    ("on a full disk of 32 MB, deleting the oldest rows of one partition lets writes resume", resumes_after(deleting_oldest, 32, 1)),
    ("on a full disk of 32 MB with two shards, deleting single rows lets writes resume", resumes_after(deleting_single_rows, 32, 20, shards=2)),
    ("on a full disk of 64 MB, deleting partitions of a time window lets writes resume", resumes_after(deleting_sensors, 64, 20, TIME_WINDOWS)),
    ("on a full disk of 32 MB, TRUNCATE lets writes resume", resumes_after(truncating, 32, 20)),
)
