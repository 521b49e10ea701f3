"""unattended_test.py TARGET_PORT: tests/sim/year_sim_test.cc on real processes. A gateway on a 64 MiB disk keeps a week of readings, rolls
them up and forwards them, while it is killed, its link is cut, its target rejects every row and its clock steps.

A day is a number of rows, not a time, so a slow machine runs fewer seasons with the same checks. Seasons repeat until
RINGLET_UNATTENDED_SECONDS (600) are over; RINGLET_SEED repeats their order.
"""

import collections
import logging
import os
import pathlib
import random
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from answers import until  # noqa: E402
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable  # noqa: E402
from cassandra.concurrent import execute_concurrent_with_args  # noqa: E402
from relay import CUTS, Relay  # noqa: E402
from small_gateway import DISK_BYTES, SmallGateway  # noqa: E402
from suite import HOST, Folder, done, run_all, test  # noqa: E402

TARGET_PORT = int(sys.argv.pop(1))
SECONDS = float(os.environ.get("RINGLET_UNATTENDED_SECONDS", "600"))
SEED = int(os.environ.get("RINGLET_SEED", str(random.SystemRandom().randrange(1 << 32))))
logging.getLogger("cassandra").setLevel(logging.CRITICAL)

TABLE_BYTES, SENSORS, SAMPLE_BYTES = 16 << 20, 20, 4000
ROUNDS_PER_DAY, ROUNDS_PER_WINDOW, ROUND_SECONDS = 30, 10, 0.08  # each sensor writes once in a round, so a week is TABLE_BYTES
FIRST_MS = 1_700_000_000_000                                     # readings are a second apart by their own time
KEPT_DAYS_LEAST, LONG_OUTAGE_DAYS = 3, 14
KEYSPACE = "CREATE KEYSPACE plant WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
TABLE = "CREATE TABLE plant.readings (sensor int, at timestamp, value int, sample blob, PRIMARY KEY (sensor, at))"
ROLLUP = f"plant.readings_{ROUNDS_PER_WINDOW}s"
CLOCK_FINDINGS = {"clock_behind", "clock_untrusted", "data_from_future"}


def connect(port, host="127.0.0.1"):
    def attempt():
        cluster = Cluster([host], port=port, protocol_version=4, connect_timeout=60, control_connection_timeout=60, schema_metadata_enabled=False,
                          execution_profiles={EXEC_PROFILE_DEFAULT: ExecutionProfile(request_timeout=120)})
        try:
            return cluster.connect()
        except NoHostAvailable:
            return None
    return until(f"port {port} accepts connections", attempt)


def sample_of(key):
    return random.Random(key[0] + SENSORS * key[1]).randbytes(SAMPLE_BYTES)


def round_of(milliseconds):
    return (milliseconds - FIRST_MS) // 1000


class Site:
    """Readings are known by (sensor, round). A reading's value is a bit, so a window's sum says which readings it has."""

    def __init__(self, gateway):
        self.gateway, self.dice = gateway, random.Random(SEED)
        self.target, self.relay, self.session = connect(TARGET_PORT, HOST), Relay(TARGET_PORT, HOST), connect(gateway.port)
        self.round, self.written, self.acknowledged, self.cut, self.may_be_lost = 0, set(), set(), set(), set()
        self.counts, self.clock_can_step = collections.Counter(), False
        for session, options in ((self.target, ""), (self.session, f" WITH retention = {{'max_bytes': '{TABLE_BYTES >> 20}M'}}")):
            session.execute(KEYSPACE)
            session.execute(TABLE + options)
        table_id = self.session.execute("SELECT id FROM system_schema.tables WHERE keyspace_name = 'plant' AND table_name = 'readings'").one()[0]
        gateway.table_folder = gateway.disk / "data/sstables" / str(table_id)
        done(gateway.command("rollup", "add", "plant.readings", "--every", f"{ROUNDS_PER_WINDOW}s", "--keep", "sum", "--columns", "value"))
        done(gateway.command("uplink", "add", "cloud", "--to", f"127.0.0.1:{self.relay.port}", "--table", "plant.readings"))
        self.prepare()

    def prepare(self):
        self.session.use_client_timestamp = False  # the node stamps the writes, so its clock matters
        self.insert = self.session.prepare("INSERT INTO plant.readings (sensor, at, value, sample) VALUES (?, ?, ?, ?)")

    def uplink(self):
        return self.gateway.ask("uplink")["uplinks"][0]

    def warnings(self):
        return {finding["code"] for finding in self.gateway.findings() if finding["level"] != "note"}

    def note_counts_since_start(self):
        self.counts["sent"] += self.uplink()["sent_rows"]
        self.counts["incomplete"] += self.gateway.ask("rollup")["rollups"][0]["incomplete_since_start"]

    # --- the sensors ---

    def next_rows(self):
        keys = [(sensor, self.round) for sensor in range(SENSORS)]
        self.round += 1
        self.written.update(keys)
        return {key: (key[0], FIRST_MS + 1000 * key[1], 1 << key[1] % ROUNDS_PER_WINDOW, sample_of(key)) for key in keys}

    def write_round(self):
        """Any error fails the test, whether it is for space or not."""
        ends, rows = time.monotonic() + ROUND_SECONDS, self.next_rows()
        execute_concurrent_with_args(self.session, self.insert, rows.values())
        self.acknowledged.update(rows)
        time.sleep(max(0, ends - time.monotonic()))

    def kill_under_writes(self):
        self.note_counts_since_start()
        for key, row in self.next_rows().items():
            self.session.execute_async(self.insert, row).add_callback(lambda _, key=key: self.acknowledged.add(key))
        time.sleep(self.dice.uniform(0, 0.01))
        self.gateway.kill()
        self.session.cluster.shutdown()
        self.gateway.start(self.clock_can_step)
        self.session = connect(self.gateway.port)
        self.prepare()
        self.audit_readings()

    def live(self, days, kills=0):
        rounds = days * ROUNDS_PER_DAY
        kill_at = self.dice.sample(range(rounds), kills)
        for number in range(rounds):
            if number in kill_at:
                self.kill_under_writes()
            else:
                self.write_round()
        self.audit_readings()

    def catch_up(self):
        """The uplink's pauses between retries are real seconds, in which weeks of rows would pass, so the sensors slow down."""
        def is_through():
            time.sleep(1)
            if self.uplink()["state"] == "up to date":
                return True
            self.write_round()
            return False
        until("the uplink is up to date", is_through, seconds=300)

    # --- the troubles ---

    def outage(self, days):
        first = self.round
        self.live(days, kills=1 + days // 7)
        if days >= LONG_OUTAGE_DAYS:
            self.may_be_lost.update(range(first, self.round - 2 * ROUNDS_PER_DAY))
        until("the uplink says that it waits", lambda: self.uplink()["state"] == "waiting", seconds=120)

    def link_is_cut(self, days):
        self.counts["cuts"] += 1
        self.relay.cut(self.dice.choice(CUTS[:2]) if days >= LONG_OUTAGE_DAYS else self.dice.choice(CUTS))
        self.outage(days)
        self.relay.cut("reset")
        self.relay.mend()

    def target_rejects(self, days):
        self.counts["rejections"] += 1
        self.target.execute("ALTER TABLE plant.readings RENAME at TO renamed")
        self.outage(days)
        until("health warns of the uplink", lambda: "uplinks_stuck" in self.warnings(), seconds=120)
        self.target.execute("ALTER TABLE plant.readings RENAME renamed TO at")
        self.kill_under_writes()  # or the uplink would take a minute to try the table again

    def clock_steps(self, days):
        self.clock_can_step = True
        self.kill_under_writes()
        for ahead in (-365 * 86400, 0, 30 * 86400, 0):
            self.gateway.step_clock(ahead)
            until("the gateway's clock has stepped", lambda ahead=ahead: abs(self.clock_ahead() - ahead) < 3600)
            self.live(days)
            self.catch_up()
        self.clock_can_step = False
        self.kill_under_writes()

    def clock_ahead(self):
        return self.gateway.ask("clock")["now_ms"] / 1000 - time.time()

    def season(self, number):
        long_outage = self.target_rejects if number % 2 else self.link_is_cut
        troubles = [(long_outage, LONG_OUTAGE_DAYS), (self.link_is_cut, 2), (self.target_rejects, 2), (self.clock_steps, 1)]
        self.dice.shuffle(troubles)
        for trouble, days in troubles:
            self.live(2, kills=1)
            self.catch_up()
            trouble(days)
            self.catch_up()

    # --- the checks ---

    def audit_readings(self):
        kept = {(0, round_of(row[0])) for row in self.session.execute("SELECT toUnixTimestamp(at) FROM plant.readings WHERE sensor = 0")}
        assert not kept & self.cut, f"rows that were cut have come back: {sorted(kept & self.cut)[:5]}"
        self.cut |= {(0, number) for number in range(self.round)} & self.acknowledged - kept
        newest = max(self.cut, default=(0, -1 << 30))[1]
        assert newest < self.round - KEPT_DAYS_LEAST * ROUNDS_PER_DAY, f"round {newest} is gone in round {self.round}"

    def short_windows(self):
        """The windows that lack an acknowledged reading, each with the sum that it has, and how many windows there are."""
        written, acknowledged = collections.Counter(), collections.Counter()
        for masks, keys in ((written, self.written), (acknowledged, self.acknowledged)):
            for sensor, number in keys:
                masks[sensor, number // ROUNDS_PER_WINDOW] |= 1 << number % ROUNDS_PER_WINDOW
        sums = collections.Counter()
        for sensor, at, samples, total in self.session.execute(f"SELECT sensor, toUnixTimestamp(at), samples, value_sum FROM {ROLLUP}"):
            window = sensor, round_of(at) // ROUNDS_PER_WINDOW
            assert total & ~written[window] == 0 and samples == total.bit_count(), f"window {window} has {samples} samples and the sum {total}"
            sums[window] = total
        return {window: sums[window] for window, mask in acknowledged.items() if mask & ~sums[window]}, len(acknowledged)

    def rows_at_target(self):
        arrived = set()
        self.target.default_fetch_size = 500
        for sensor, at, sample, ttl in self.target.execute("SELECT sensor, toUnixTimestamp(at), sample, ttl(sample) FROM plant.readings"):
            key = sensor, round_of(at)
            assert key in self.written and sample == sample_of(key) and ttl is None, f"the target's row {key} differs from what was written"
            arrived.add(key)
        return arrived


@test
def unattended():
    """On a 64 MiB disk no write is rejected, and every acknowledged row is at the target or counted as lost."""
    print(f"RINGLET_SEED={SEED}", flush=True)
    with Folder() as folder, SmallGateway(folder) as gateway:
        site, began, seasons = Site(gateway), time.monotonic(), 0
        site.live(10)
        site.catch_up()
        assert site.cut and site.uplink()["lost_rows"] == 0 and not site.warnings(), "calm days fill the table, lose nothing and cause no warning"
        while seasons == 0 or time.monotonic() < began + SECONDS:
            site.season(seasons)
            seasons += 1
            print(f"season {seasons} is over after {time.monotonic() - began:.0f} s", flush=True)
        seconds = time.monotonic() - began

        last_window = (site.round - 1) // ROUNDS_PER_WINDOW
        until("the roll-up has written its last windows", lambda: all(window < last_window for _, window in site.short_windows()[0]))
        site.note_counts_since_start()
        (short, windows), arrived, uplink = site.short_windows(), site.rows_at_target(), site.uplink()
        missing, lost = site.acknowledged - arrived, uplink["lost_rows"]
        print(f"{seconds:.0f} s, {site.round // ROUNDS_PER_DAY} days: {len(site.acknowledged)} rows acknowledged, "
              f"{len(site.acknowledged & arrived)} at the target, {len(missing)} missing, {lost} counted as lost, "
              f"at least {max(0, site.counts['sent'] - len(arrived))} duplicates; {windows - len(short)} windows exact, {len(short)} short, "
              f"{site.counts['incomplete']} counted as incomplete; peak table {gateway.peak_table_bytes / 2**20:.1f} of {TABLE_BYTES >> 20} MiB, "
              f"peak disk {gateway.peak_disk_bytes / 2**20:.1f} of {DISK_BYTES >> 20} MiB; {gateway.kills} kills, {site.counts['cuts']} cuts, "
              f"{site.counts['rejections']} times rejected, {gateway.clock_steps} clock steps", flush=True)

        early = sorted(key for key in missing if key[1] not in site.may_be_lost)
        assert not early, f"{len(early)} rows are missing that did not wait for long, or were deleted at the target: {early[:5]}"
        assert 0 < len(missing) <= lost, "a long outage loses rows, and each is counted"
        assert lost <= len(missing) * 1.02 + len(site.written - site.acknowledged), "few rows are counted as lost that are not"
        assert uplink["refused_rows"] == 0, "no row is set aside for the target's fault"
        assert len(short) <= site.counts["incomplete"], f"windows are short but not counted: {list(short.items())[:60]}"
        assert site.counts["incomplete"] <= windows / 100, "few windows are incomplete"
        assert 0.9 * TABLE_BYTES <= gateway.peak_table_bytes <= 1.2 * TABLE_BYTES, "the table reaches its limit, and stays within 1.2 times that"
        # While timestamps continue from a clock that was ahead, a gap in the change log counts although no window may be short.
        if "rollup_incomplete" in site.warnings():
            assert site.counts["incomplete"] > 0, "health warns only of windows that were counted"
            done(gateway.command("status", "--dismiss", "rollup_incomplete"))
        else:
            assert not short, "health warns of short windows"
        assert site.warnings() - CLOCK_FINDINGS == {"uplink_losses"}, site.warnings()
        done(gateway.command("uplink", "noted", "cloud"))
        assert not site.warnings() - CLOCK_FINDINGS, site.warnings()


run_all()
