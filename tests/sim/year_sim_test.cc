// A year of one gateway and of a ring of three on disks of 32 MiB, with nobody watching. Sensors write to a table that keeps a week, a
// roll-up sums it, and an uplink forwards it, through the troubles of year_calendar.h. CI runs one season; RINGLET_LONG=1 runs 365 days.
// README.md says how idle time is skipped.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdio>
#include <map>
#include <set>

#include "core/features/health/health_monitor.h"
#include "core/features/spec/reminders.h"
#include "core/features/uplink/uplinks.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"
#include "tests/sim/ring_scene.h"
#include "tests/sim/year_ledger.h"
#include "tests/sim/year_site.h"

namespace ringlet::sim::year {
namespace {

using std::to_string;

constexpr uint64_t kTableBytesMax = 8u << 20;
constexpr const char* kTable =
    "CREATE TABLE k.t (sensor int, at timestamp, value int, sample blob, PRIMARY KEY (sensor, at)) "
    "WITH retention = {'max_bytes': '8M', 'max_age': '7d'}";
constexpr int kRoundsPerWindow = 4;
// The load alternates, so that each limit of the table decides at times. At 100 percent, a week of samples is max_bytes.
constexpr int kLoadDays = 11, kLightPercent = 60, kHeavyPercent = 140;
constexpr int kKeptDaysLeast = 3, kKeptDaysMost = 9, kBacklogDaysLeast = 2;
constexpr int kWindowAuditDays = 12;  // a window is audited when its readings are gone
constexpr Duration kBeforeWrites = millis(300), kAfterWrites = seconds(2), kStep = millis(20), kQuiet = millis(10);

struct Scale {
  int days, seasons, rounds_per_day;
};
constexpr Scale kYear{365, 8, 24}, kSeason{54, 1, 12}, kCalmQuarter{91, 0, 24}, kCalmWeeks{22, 0, 12};

// The warnings that the calendar gives cause for.
bool is_expected(std::string_view code) {
  constexpr std::string_view kCodes[] = {
      "uplinks_stuck",      "uplink_losses",    "rollups_stopped", "rollup_incomplete", "nodes_silent",
      "majority_lost",      "data_unavailable", "clock_behind",    "clocks_differ",     "data_from_future",
      "requests_timed_out", "requests_refused", "clock_untrusted", "clock_overruled"};
  return std::ranges::count(kCodes, code) > 0;
}

struct Totals {
  uint64_t acknowledged = 0, unacknowledged = 0, arrived = 0, missing = 0, duplicates = 0;
  uint64_t overdue = 0;  // rows that waited for longer than the backlog must hold them
};

class Year {
 public:
  Year(SimCluster& cluster, uint64_t seed, Scale scale)
      : cluster_(cluster),
        scale_(scale),
        round_seconds_(kDaySeconds / scale.rounds_per_day),
        dice_(seed),
        calendar_(seed + 1, scale.days, scale.seasons, scale.rounds_per_day, cluster.size()),
        site_(cluster, seed + 2),
        began_(cluster.scheduler.now() + micros(midnight_micros() - site_.true_time().raw)),
        ledger_(calendar_.rounds(), midnight_micros() / 1000, round_seconds_ * 1000) {}

  Task<void> run() {
    co_await install();
    for (round_ = 0; round_ < calendar_.rounds(); ++round_) co_await live_round();
    co_await finish();
    co_await cluster_.stop();
  }

 private:
  int64_t midnight_micros() const {
    return (to_seconds(site_.true_time()).raw / kDaySeconds + 1) * kDaySeconds * 1'000'000;
  }
  int days(int count) const { return count * scale_.rounds_per_day; }
  bool is_calm() const { return scale_.seasons == 0; }
  std::string rollup_table() const { return "k.t_" + to_string(round_seconds_ * kRoundsPerWindow) + "s"; }
  static std::string name_of(int round, int sensor) {
    return "sensor " + to_string(sensor) + ", round " + to_string(round);
  }

  // --- the site ---------------------------------------------------------------------------------------------------------

  Task<void> must(std::string statement) {
    const auto done = co_await cluster_.query(0, std::move(statement));
    require_ok(done ? Status{} : fail(done.error()));
  }

  Task<void> install() {
    for (size_t m = 0; m < cluster_.size(); ++m) {
      ServiceOptions& services = cluster_.node(m).enable_services();
      services.telemetry = true;
      services.dial_uplink = [this, m](const UplinkSettings&, ShardId) {
        return std::make_unique<LedgerTarget>(ledger_, cluster_.world(m), dice_.below(UINT32_MAX));
      };
    }
    co_await cluster_.found({});
    for (size_t m = 1; m < cluster_.size(); ++m) co_await cluster_.join(m);
    if (cluster_.size() > 1) co_await settle(cluster_, cluster_.size());
    co_await must("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                  to_string(cluster_.size()) + "}");
    co_await must(kTable);
    Node& node = cluster_.node(0).node();
    const RollupWish rollup{"k", "t", static_cast<uint64_t>(round_seconds_ * kRoundsPerWindow), {"sum"}, {"value"}};
    require_ok(co_await node.service<Rollups>().add(rollup));
    co_await must("ALTER TABLE " + rollup_table() + " WITH retention = {'max_age': '30d'}");
    UplinkSettings uplink;
    uplink.name = "cloud";
    uplink.to = {{"target", 9042}};
    uplink.tables = {{"k", "t", {"k", "t", {}}}};
    const auto added = co_await node.service<Uplinks>().add(uplink);
    require_ok(added ? Status{} : fail(added.error()));
    site_.measure(node.catalog().schema()->table("k", "t")->id);
    co_await pass(kAfterWrites);
  }

  Task<void> pass(Duration time) {
    for (const Instant end = cluster_.scheduler.now() + time; cluster_.scheduler.now() < end;) {
      co_await Executor::current()->sleep_until(cluster_.scheduler.now() + kStep);
      co_await site_.notice_cuts();
    }
  }

  Task<void> skip_to(int round) {
    const Instant begins = began_ + seconds(round * round_seconds_);
    while (cluster_.scheduler.now() < begins && !cluster_.scheduler.skip_idle_time(begins, kQuiet))
      co_await pass(kStep);
  }

  Task<void> live_round() {
    co_await skip_to(round_);
    ledger_.today = static_cast<double>(round_) / scale_.rounds_per_day;
    ledger_.target = calendar_[round_].target;
    co_await site_.follow(round_, calendar_[round_]);
    if (cluster_.size() == 1 && calendar_[round_].machines == MachineState::clock_days_ahead) {
      misleadings_ += misled_until_ == round_ ? 0 : 1;
      misled_until_ = round_ + 1;
    }
    if (round_ >= days(scale_.seasons * kSeasonDays))
      site_.cancel_cuts();
    else if (dice_.below(days(1)) < cluster_.size())
      site_.plan_cut();
    if (site_.running() == 0) co_return;

    co_await pass(kBeforeWrites);
    while (site_.is_settling()) co_await pass(kStep);
    for (size_t m = 0; m < cluster_.size(); ++m)
      if (site_.started_in(m) == round_) co_await audit_readings(m, 0);
    TaskGroup writes;
    for (int sensor = 0; sensor < kSensors; ++sensor) writes.spawn(write(sensor));
    while (writes.running() > 0) co_await pass(kStep);
    co_await pass(kAfterWrites);
    check_health();
    check_horizon();
    if (round_ % days(1) != days(1) - 1) co_return;
    const size_t asked = site_.pick(dice_.below(cluster_.size()));
    co_await audit_readings(asked, 0);
    co_await audit_readings(asked, 1 + (round_ / days(kLoadDays) % (kSensors - 1)));
    co_await audit_windows(round_ - days(kWindowAuditDays));
    for (size_t m = 0; m < cluster_.size(); ++m) cluster_.world(m).disk.forget_removed();
  }

  // --- the sensors ------------------------------------------------------------------------------------------------------

  Bytes draw_sample() {
    const uint64_t percent = round_ / days(kLoadDays) % 2 == 0 ? kHeavyPercent : kLightPercent;
    Bytes sample(kTableBytesMax * percent / 100 / kSensors / days(7) / 8 * 8, '\0');
    for (size_t at = 0; at < sample.size(); at += 8) store_big(&sample[at], dice_.next());
    return sample;
  }

  // The node stamps the write, so its clock matters. A reading's value is a bit, so a window's sum says which readings it has.
  Task<void> write(int sensor) {
    const size_t m = site_.pick(static_cast<size_t>(sensor) + round_);
    if (!site_.has_power(m)) co_return;
    Reading& reading = ledger_.at(round_, sensor);
    std::array<Bytes, 4> cells;
    ByteWriter(cells[0]).big(int32_t{sensor});
    ByteWriter(cells[1]).big(ledger_.time_of(round_));
    ByteWriter(cells[2]).big(int32_t{1} << (round_ % kRoundsPerWindow));
    cells[3] = draw_sample();
    QueryOptions options;
    options.consistency = Consistency::quorum;
    for (const Bytes& cell : cells) options.values.push_back({BoundValue::Kind::bytes, cell});
    reading.sample_hash = hash64(cells[3]);
    reading.was_written = true;
    const auto insert = [&](Node& node) -> Task<Status> {
      const std::string text = "INSERT INTO k.t (sensor, at, value, sample) VALUES (?, ?, ?, ?)";
      const RequestContext context = cluster_.node(m).context();
      ClientState client;
      CO_TRY_STATUS(co_await node.processor(ShardId{0}).query(text, options, client, context));
      co_return Status{};
    };
    const uint64_t cuts = site_.power_cuts;
    const Status written = co_await cluster_.ask(m, insert);
    reading.was_acknowledged = written.has_value();
    if (written) co_return;
    if (written.error().code == Errc::no_space)
      ledger_.violate("no write is rejected for space", written.error().detail);
    else if (cuts == site_.power_cuts && site_.has_power(m) && site_.has_quorum() && !site_.is_settling())
      ledger_.violate("a write fails only for lack of power", written.error().detail);
  }

  // --- checks along the way -----------------------------------------------------------------------------------------------

  // nullopt: the read failed, or a machine lost power meanwhile.
  Task<std::optional<std::vector<int64_t>>> select(size_t m, std::string statement) {
    const size_t running = site_.running();
    if (!site_.has_power(m) || !site_.has_quorum() || site_.is_settling()) co_return std::nullopt;
    const auto answer = co_await cluster_.query(m, std::move(statement));
    if (site_.running() != running) co_return std::nullopt;
    if (answer) co_return numbers_in(*answer);
    ledger_.violate("a read fails only for lack of power", answer.error().detail);
    co_return std::nullopt;
  }

  bool is_from_future(int round) const { return calendar_[round].machines == MachineState::clock_days_ahead; }

  Task<void> audit_readings(size_t m, int sensor) {
    const auto times = co_await select(m, "SELECT at FROM k.t WHERE sensor = " + to_string(sensor));
    if (!times) co_return;
    ++audits_;
    std::set<int> kept;
    for (const int64_t time : *times) kept.insert(ledger_.round_of(time));
    bool has_just_started = false;
    for (size_t other = 0; other < cluster_.size(); ++other) has_just_started |= site_.started_in(other) >= round_ - 1;
    for (const int round : kept) {
      if (ledger_.at(round, sensor).was_cut) ledger_.violate("a row that was cut stays away", name_of(round, sensor));
      const bool is_clock_right = calendar_[std::min(round_, calendar_.rounds() - 1)].machines <= MachineState::one_off;
      if (round < round_ - days(kKeptDaysMost) && !is_from_future(round) && is_clock_right && !has_just_started)
        ledger_.violate("rows older than max_age go", name_of(round, sensor));
    }
    for (int round = 0; round < round_; ++round) {
      Reading& reading = ledger_.at(round, sensor);
      if (!reading.was_acknowledged || kept.contains(round)) continue;
      reading.was_cut = true;
      if (round >= std::max(round_ - days(kKeptDaysLeast), misled_until_))
        ledger_.violate("the newest rows are kept", name_of(round, sensor));
    }
  }

  // The windows that end before this round. A reading that was not acknowledged may or may not count.
  Task<void> audit_windows(int before) {
    const int from = audited_rounds_, to = before / kRoundsPerWindow * kRoundsPerWindow;
    if (to <= from) co_return;
    const auto cells = co_await select(site_.pick(0), "SELECT sensor, at, samples, value_sum FROM " + rollup_table() +
                                                          " WHERE at >= " + to_string(ledger_.time_of(from)) +
                                                          " AND at < " + to_string(ledger_.time_of(to)) +
                                                          " AND sensor IN (0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11)");
    if (!cells) co_return;
    std::map<std::pair<int64_t, int>, std::pair<int64_t, uint64_t>> windows;
    for (size_t i = 0; i < cells->size(); i += 4)
      windows[{(*cells)[i], ledger_.round_of((*cells)[i + 1])}] = {(*cells)[i + 2], (*cells)[i + 3]};
    for (int first = from; first < to; first += kRoundsPerWindow) {
      for (int sensor = 0; sensor < kSensors; ++sensor) {
        uint64_t written = 0, acknowledged = 0;
        for (int i = 0; i < kRoundsPerWindow; ++i) {
          written |= uint64_t{ledger_.at(first + i, sensor).was_written} << i;
          acknowledged |= uint64_t{ledger_.at(first + i, sensor).was_acknowledged} << i;
        }
        const auto [samples, sum] = windows[{sensor, first}];
        if ((sum & ~written) != 0 || samples != std::popcount(sum))
          ledger_.violate("a window counts only what was written, once", name_of(first, sensor));
        else if ((acknowledged & ~sum) != 0 && short_windows_++ == 0)
          first_short_window_ = name_of(first, sensor);
        else if (acknowledged != 0 && (acknowledged & ~sum) == 0)
          ++exact_windows_;
      }
    }
    audited_rounds_ = to;
  }

  // The node has run for two rounds with rows that the target does not take.
  bool is_stalled(size_t m) {
    if (round_ < 2 || site_.started_in(m) >= round_ - 2 || !ledger_.at(round_ - 2, 0).was_acknowledged) return false;
    for (int round = round_ - 2; round <= round_; ++round)
      if (const TargetState state = calendar_[round].target;
          state == TargetState::fine || state == TargetState::loses_answers)
        return false;
    return true;
  }

  void check_horizon() {
    if (cluster_.size() > 1 || !site_.has_power(0) || site_.started_in(0) == round_) return;
    Node& node = cluster_.node(0).node();
    const Timestamp horizon =
        node.shards()[ShardId{0}].horizons.current->of(node.catalog().schema()->table("k", "t")->id);
    if (horizon > site_.true_time() && calendar_[round_].machines == MachineState::fine)
      ledger_.violate("a corrected clock leaves no horizon in the future", "round " + to_string(round_));
  }

  void check_health() {
    for (size_t m = 0; m < cluster_.size(); ++m) {
      if (!site_.has_power(m)) continue;
      const std::vector<Finding>& findings = cluster_.node(m).node().service<HealthMonitor>().latest().findings;
      for (const Finding& finding : findings)
        if (finding.level != HealthLevel::note && (is_calm() || !is_expected(finding.code)))
          ledger_.violate("health has no cause for " + finding.code, finding.title + " " + finding.means);
      if (!is_stalled(m)) continue;
      ++stalled_rounds_;
      if (std::ranges::count(findings, "uplinks_stuck", &Finding::code) == 0)
        ledger_.violate("health warns of a stalled uplink", "node " + to_string(m));
    }
  }

  // --- the end ------------------------------------------------------------------------------------------------------------

  Task<std::string> warnings() {
    std::set<std::string> codes;
    const auto look = [&codes](Node& node) -> Task<Status> {
      CO_TRY(const Verdict verdict, co_await node.service<HealthMonitor>().look());
      for (const Finding& finding : verdict.findings)
        if (finding.level != HealthLevel::note) codes.insert(finding.code);
      co_return Status{};
    };
    for (size_t m = 0; m < cluster_.size(); ++m) require_ok(co_await cluster_.ask(m, look));
    std::string text;
    for (const std::string& code : codes) text += (text.empty() ? "" : " ") + code;
    co_return text;
  }

  Totals add_up_readings() {
    Totals totals;
    for (int round = 0; round < calendar_.rounds(); ++round) {
      const bool is_overdue = calendar_.rounds_in_backlog(round) >= days(kBacklogDaysLeast);
      for (int sensor = 0; sensor < kSensors; ++sensor) {
        const Reading& reading = ledger_.at(round, sensor);
        totals.duplicates += std::max(reading.arrivals, 1u) - 1;
        totals.overdue += reading.was_written && is_overdue ? 1 : 0;
        totals.unacknowledged += reading.was_written && !reading.was_acknowledged ? 1 : 0;
        if (!reading.was_acknowledged) continue;
        ++totals.acknowledged;
        ++(reading.arrivals > 0 ? totals.arrived : totals.missing);
        if (reading.arrivals == 0 && !is_overdue)
          ledger_.violate("only a row that waited for days is lost", name_of(round, sensor));
      }
    }
    return totals;
  }

  void print(const Totals& totals, uint64_t lost) const {
    const auto mebibytes = [](uint64_t bytes) {
      return to_string(bytes * 100 >> 20).insert(to_string(bytes >> 20).size(), ".");
    };
    const std::string text =
        to_string(scale_.days) + (is_calm() ? " calm days of " : " days of ") +
        (cluster_.size() == 1 ? "a gateway: " : "a ring: ") + to_string(totals.acknowledged) + " rows acknowledged, " +
        to_string(totals.arrived) + " at the target, " + to_string(totals.missing) + " missing, " + to_string(lost) +
        " counted as lost, " + to_string(totals.duplicates) + " duplicates; " + to_string(exact_windows_) +
        " windows exact, " + to_string(short_windows_) + " short, " + to_string(site_.incomplete_windows()) +
        " counted as incomplete; peak table " + mebibytes(site_.peak_table_bytes) + " of " + mebibytes(kTableBytesMax) +
        " MiB, peak disk " + mebibytes(site_.peak_disk_bytes) + " of " + mebibytes(kDiskBytes) + " MiB; " +
        to_string(site_.power_cuts) + " power cuts, " + to_string(site_.clock_steps) + " clock steps";
    std::puts(text.c_str());
    std::fflush(stdout);
  }

  Task<void> finish() {
    co_await skip_to(round_);
    co_await pass(seconds(70));  // the last windows
    for (int sensor = 0; sensor < kSensors; ++sensor) co_await audit_readings(0, sensor);
    co_await audit_windows(round_);
    Uplinks& uplinks = cluster_.node(0).node().service<Uplinks>();
    const auto lines = co_await uplinks.ring_report();
    require_ok(lines ? Status{} : fail(lines.error()));
    const uint64_t lost = lines->at(0).report.losses.rows;
    const Totals totals = add_up_readings();
    print(totals, lost);
    add_figure("days without an operator", static_cast<uint64_t>(scale_.days));

    for (const auto& [rule, violation] : ledger_.violations)
      FAIL_CHECK(rule << ": broken " << violation.count << " times, first " << violation.first);
    CHECK_EQ(std::string(lines->at(0).state()), "up to date");
    CHECK_EQ(lines->at(0).report.refused_rows, 0);
    CHECK_LE(totals.missing, lost);
    // A row may be counted although its write failed or its answer was lost. In a ring each replica counts its own copy.
    if (cluster_.size() == 1) CHECK_LE(lost, totals.missing + totals.unacknowledged + (totals.missing / 100));
    CHECK_LE(lost, totals.overdue * cluster_.size());
    CHECK_LE(totals.duplicates, is_calm() ? totals.acknowledged / 100 : totals.acknowledged / 2);
    CHECK_MESSAGE(short_windows_ <= site_.incomplete_windows(), first_short_window_);
    CHECK_LE(site_.incomplete_windows(),
             is_calm() ? 0 : (exact_windows_ / 100) + (uint64_t{2} * kSensors * misleadings_));
    CHECK_LE(site_.peak_table_bytes, kTableBytesMax * 12 / 10);
    CHECK_LE(site_.peak_disk_bytes, kDiskBytes / 10 * 9);

    // The run has reached what it is meant to check.
    CHECK_GE(site_.peak_table_bytes, kTableBytesMax * 9 / 10);
    CHECK_GE(audits_, scale_.days);
    CHECK_EQ(audited_rounds_, calendar_.rounds());
    CHECK_GE(totals.acknowledged, static_cast<uint64_t>(calendar_.rounds()) * kSensors * 2 / 3);
    CHECK_EQ(totals.missing > 0, !is_calm());
    CHECK_EQ(stalled_rounds_ > 0, !is_calm());

    const bool warns_of_windows = (co_await warnings()).contains(kRollupIncomplete);
    CHECK((warns_of_windows ? site_.incomplete_windows() > 0 : short_windows_ == 0));
    require_ok(co_await remove_reminders(cluster_.node(0).node().catalog(), kRollupIncomplete));
    CHECK_EQ(co_await warnings(), is_calm() ? "" : "uplink_losses");
    require_ok(co_await uplinks.forget_losses("cloud"));
    CHECK_EQ(co_await warnings(), "");
  }

  SimCluster& cluster_;
  const Scale scale_;
  const int64_t round_seconds_;
  SeededRng dice_;
  const Calendar calendar_;
  Site site_;
  const Instant began_;
  Ledger ledger_;
  int round_ = 0, audited_rounds_ = 0, audits_ = 0, stalled_rounds_ = 0;
  // A lone gateway has no second clock, so it applies max_age by a wrong time that is trusted or has held for an hour (retention.md).
  // That may cut the rows written until then, and two open windows of each sensor. The uplink must still deliver those rows.
  int misled_until_ = 0, misleadings_ = 0;
  uint64_t exact_windows_ = 0, short_windows_ = 0;
  std::string first_short_window_;
};

Task<void> live(SimCluster& cluster, uint64_t seed, Scale scale) {
  Year year(cluster, seed, scale);
  co_await year.run();
}

// A long run has one seed too, unless RINGLET_SIM_SEEDS names others.
void run_year(size_t machines, size_t shards, Scale scale, std::optional<uint64_t> second_seed = {}) {
  std::vector<uint64_t> all = seeds(1);
  if (long_run() && every_seed()) all.resize(1);
  if (second_seed && !long_run() && every_seed()) all.push_back(*second_seed);
  const ClusterOptions options{.machines = machines, .shards = shards, .steps_max = UINT64_MAX};
  for (const uint64_t seed : all)
    run_cluster(seed, options, [seed, scale](SimCluster& cluster) { return live(cluster, seed, scale); });
}

}  // namespace

TEST_SUITE("year_sim") {
  TEST_CASE("sim: an unattended gateway delivers or counts every row through outages, power cuts and clock steps") {
    run_year(1, 2, long_run() ? kYear : kSeason,
             4);  // with that seed, no stalled uplink keeps the horizon out of the future
  }
  TEST_CASE("sim: an unattended ring delivers or counts every row through outages, power cuts and clock steps") {
    run_year(3, 1, long_run() ? kYear : kSeason);
  }
  TEST_CASE("sim: an unattended gateway without outages loses nothing and never warns") {
    run_year(1, 2, long_run() ? kCalmQuarter : kCalmWeeks);
  }
  TEST_CASE("sim: an unattended ring without outages loses nothing, sends each row once and never warns") {
    run_year(3, 1, long_run() ? kCalmQuarter : kCalmWeeks);
  }
}

}  // namespace ringlet::sim::year
