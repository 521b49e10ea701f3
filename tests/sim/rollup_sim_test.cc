// Roll-ups of readings that come on time and late, while the power is cut and the clock jumps: in the end each window has its row.
#include <doctest/doctest.h>

#include <map>

#include "core/features/rollup/rollups.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/site.h"

namespace ringlet::sim {
namespace {

constexpr const char* kTable =
    "CREATE TABLE k.t (id int, at timestamp, v int, PRIMARY KEY (id, at)) WITH CLUSTERING ORDER BY (at DESC)";
constexpr const char* kReadings = "SELECT id, at, v FROM k.t";
constexpr const char* kWindows = "SELECT id, at, samples, cast(v_sum AS int), v_min, v_max, v_last FROM k.t_60s";
constexpr int64_t kWindowMs = 60'000;
const RollupWish kWish{"k", "t", 60, {"sum", "min", "max", "last"}, {}};

std::string reading(uint64_t id, int64_t at_ms, uint64_t value) {
  return "INSERT INTO k.t (id, at, v) VALUES (" + std::to_string(id) + ", " + std::to_string(at_ms) + ", " +
         std::to_string(value) + ")";
}

// From the cells of kReadings, those of kWindows.
std::vector<int64_t> rolled_up(const std::vector<int64_t>& readings) {
  std::vector<int64_t> windows;
  for (size_t i = 0; i < readings.size(); i += 3) {
    const int64_t id = readings[i], at = readings[i + 1] / kWindowMs * kWindowMs, value = readings[i + 2];
    if (windows.empty() || windows.end()[-7] != id || windows.end()[-6] != at)
      windows.insert(windows.end(), {id, at, 0, 0, value, value, value});
    const auto row = windows.end() - 7;
    ++row[2];
    row[3] += value;
    row[4] = std::min(row[4], value);
    row[5] = std::max(row[5], value);
  }
  return windows;
}

struct Scene : LoneSite {
  using LoneSite::LoneSite;

  Task<void> begin() {
    co_await site.start();
    const std::vector<std::string> tables = {kTable};
    co_await site.cql.make(tables);
    roll_up();
  }
  void roll_up() {
    rollups = std::make_unique<Rollups>(site.node.node());
    rollups->start();
  }
  Task<void> lose_power() {
    site.world.disk.crash();
    co_await rollups->stop();
    co_await site.lose_power(roll(dice, 5));
    roll_up();
  }
  Task<void> end() {
    co_await rollups->stop();
    co_await site.stop();
  }
  Task<void> check_all_windows() {
    co_await site.sleep(seconds(200));
    const auto expected = rolled_up(co_await site.numbers(kReadings));
    CHECK_FALSE(expected.empty());
    CHECK(co_await site.numbers(kWindows) == expected);
    CHECK_EQ(rollups->status().at(0).state, std::string("up to date"));
  }
  int64_t now_ms() const { return site.world.clock.wall().raw / 1000; }

  std::unique_ptr<Rollups> rollups;
};

Task<void> everything_happens(Scene& scene, bool is_durable) {
  Site& site = scene.site;
  co_await scene.begin();
  if (!is_durable) co_await site.cql.must("ALTER KEYSPACE k WITH durable_writes = false");
  int64_t true_ms = scene.now_ms();  // the sensors' time
  for (int i = 0; i < 300; ++i) {
    if (i == 20) {
      // Rows from before the change log may be in memory alone: no power cut shall take what was rolled up.
      require_ok(co_await site.node.flush(*site.node.node().catalog().schema()->table("k", "t")));
      require_ok(co_await scene.rollups->add(kWish));
    }
    const int64_t late_ms = roll(scene.dice, 8) == 0 ? static_cast<int64_t>(roll(scene.dice, 900'000)) : 0;
    co_await site.cql.must(reading(roll(scene.dice, 6), true_ms - late_ms, roll(scene.dice, 1000)));
    const auto pause_ms = static_cast<int64_t>(roll(scene.dice, 20'000));
    true_ms += pause_ms;
    co_await site.sleep(millis(pause_ms));
    const uint64_t event = i < 20 ? 99 : roll(scene.dice, 100);
    if (event < 3) {
      co_await scene.lose_power();
    } else if (event == 3) {
      co_await scene.end();
      co_await site.start();
      scene.roll_up();
    } else if (event == 4) {
      site.world.clock.jump_wall(seconds((static_cast<int64_t>(roll(scene.dice, 5)) - 2) * 40 * 86400));
    }
  }
  co_await scene.check_all_windows();
  co_await scene.end();
}

Task<void> windows_are_written_once(Scene& scene) {
  Site& site = scene.site;
  site.shards = 1;
  co_await scene.begin();
  require_ok(co_await scene.rollups->add(kWish));
  co_await site.sleep(millis(kWindowMs - scene.now_ms() % kWindowMs));
  const int64_t first_ms = scene.now_ms();
  for (uint64_t second = 0; second < 180; ++second) {
    co_await site.cql.must(reading(1, scene.now_ms(), second));
    co_await site.sleep(millis(1000 - scene.now_ms() % 1000));
  }
  CHECK_EQ((co_await site.numbers("SELECT samples FROM k.t_60s")), std::vector<int64_t>{60, 60});
  co_await scene.check_all_windows();
  CHECK_EQ(scene.rollups->status().at(0).written_windows, 3);

  // The source is emptied, and a straggler comes.
  co_await site.cql.must("TRUNCATE k.t");
  co_await site.cql.must(reading(1, first_ms, 5));
  co_await site.sleep(seconds(200));
  CHECK_EQ((co_await site.numbers("SELECT samples FROM k.t_60s")), std::vector<int64_t>{60, 60, 60});
  co_await scene.end();
}

Task<void> changes_are_lost(Scene& scene) {
  Site& site = scene.site;
  co_await scene.begin();
  co_await site.cql.must("ALTER TABLE k.t WITH cdc = {'enabled': true, 'ttl': 600}");
  require_ok(co_await scene.rollups->add(kWish));
  for (uint64_t id = 0; id < 8; ++id) co_await site.cql.must(reading(id, scene.now_ms(), id));
  co_await scene.check_all_windows();
  co_await scene.rollups->stop();
  for (uint64_t id = 0; id < 8; ++id) co_await site.cql.must(reading(id, scene.now_ms(), id));
  co_await site.sleep(seconds(1200));
  CHECK((co_await site.numbers("SELECT id FROM k.t_cdc_log")).empty());
  for (uint64_t id = 0; id < 8; ++id) co_await site.cql.must(reading(id, scene.now_ms(), id));
  scene.roll_up();
  co_await scene.check_all_windows();
  co_await scene.end();
}

std::string deletion(uint64_t id, int64_t at_ms) {
  return "DELETE FROM k.t WHERE id = " + std::to_string(id) + " AND at = " + std::to_string(at_ms);
}

// Each burst of deletions spans a pass, so that some fall between its reads of the log and of the window.
Task<void> readings_are_deleted(Scene& scene) {
  constexpr int64_t kBursts = 6, kBurstRows = 20, kPassAtMs = 2000;
  Site& site = scene.site;
  co_await scene.begin();
  require_ok(co_await scene.rollups->add(kWish));
  for (int64_t at = 0; at <= kBursts * kBurstRows; ++at) co_await site.cql.must(reading(1, at, roll(scene.dice, 1000)));
  co_await scene.check_all_windows();
  for (int64_t burst = 0; burst < kBursts; ++burst) {
    co_await site.sleep(millis(kWindowMs - (scene.now_ms() % kWindowMs) + kPassAtMs - 5));
    for (int64_t row = 0; row < kBurstRows; ++row) co_await site.cql.must(deletion(1, 1 + (burst * kBurstRows) + row));
    if (burst % 3 == 1) co_await scene.lose_power();
    if (burst % 3 == 2) {
      co_await scene.end();
      co_await site.start();
      scene.roll_up();
    }
    co_await scene.check_all_windows();
  }
  co_await scene.end();
}

template <class Plot>
void play(uint64_t seed, Plot plot) {
  Scene scene(seed);
  INFO(scene.note.text());
  scene.site.world.run(plot(scene));
}

// The source stays small, because its rows are overwritten.
Task<void> a_day_of_writes_exceeds_the_disk(Scene& scene) {
  constexpr uint64_t kDiskBytes = 32u << 20, kValueBytes = 100'000;
  scene.site.world.disk.set_capacity(kDiskBytes);
  co_await scene.begin();
  co_await scene.site.cql.must("ALTER TABLE k.t ADD note text");
  RollupWish wish = kWish;
  wish.columns = {"v"};
  require_ok(co_await scene.rollups->add(wish));
  std::string note(kValueBytes, ' ');
  for (char& letter : note) letter = static_cast<char>('A' + roll(scene.dice, 26));
  uint64_t rejected = 0;
  for (uint64_t i = 0; i < kDiskBytes / kValueBytes; ++i) {
    const std::string update = "UPDATE k.t SET v = " + std::to_string(i) + ", note = '" + note + "'";
    rejected += co_await scene.site.run(update + " WHERE id = 1 AND at = 0") ? 0 : 1;
    co_await scene.site.sleep(millis(100));
  }
  CHECK_EQ(rejected, 0);
  co_await scene.check_all_windows();
  co_await scene.end();
}

}  // namespace

TEST_CASE("sim: every window is rolled up, through late rows, power cuts and clocks that jump") {
  for (const uint64_t seed : seeds(6))
    play(seed, [seed](Scene& scene) { return everything_happens(scene, seed % 2 == 0); });
}

TEST_CASE("sim: deleted readings leave their window, also during a pass and before a power cut") {
  for (const uint64_t seed : seeds(4)) play(seed, readings_are_deleted);
}

TEST_CASE("sim: deleting one value of a reading that went with its period leaves the reading in its window") {
  for (const char* const insertion : {"(id, at, v) VALUES (1, 2000, 2)", "(id, at, v, w) VALUES (1, 2000, 2, 7)"})
    play(1, [insertion](Scene& scene) -> Task<void> {
      Site& site = scene.site;
      co_await scene.begin();
      co_await site.cql.must("ALTER TABLE k.t ADD w int");
      require_ok(co_await scene.rollups->add(kWish));
      co_await site.cql.must(reading(1, 7000, 1));
      co_await site.cql.must(std::string("INSERT INTO k.t ") + insertion);
      for (const char* const change : {"DELETE FROM k.t WHERE id = 1 AND at >= 2000 AND at < 5000",
                                       "DELETE w FROM k.t WHERE id = 1 AND at = 2000"}) {
        co_await site.sleep(seconds(200));
        co_await site.cql.must(change);
      }
      co_await site.sleep(seconds(200));
      const std::vector<int64_t> both_readings = {1, 0, 2, 3, 1, 2, 1};
      CHECK(co_await site.numbers(kWindows) == both_readings);
      co_await scene.end();
    });
}

TEST_CASE("sim: a slow job that deletes the oldest readings one by one changes no window, in either order") {
  for (const bool goes_backward : {false, true})
    play(1, [goes_backward](Scene& scene) -> Task<void> {
      Site& site = scene.site;
      co_await scene.begin();
      require_ok(co_await scene.rollups->add(kWish));
      for (int64_t at = 0; at < 18; ++at) co_await site.cql.must(reading(1, at * 10'000, static_cast<uint64_t>(at)));
      co_await scene.check_all_windows();
      const auto before = co_await site.numbers(kWindows);
      for (int64_t step = 0; step < 11; ++step) {
        co_await site.cql.must(deletion(1, (goes_backward ? 10 - step : step) * 10'000));
        co_await site.sleep(seconds(step < 2 ? 20 : 45));
        if (step == 8 && !goes_backward) co_await scene.lose_power();
      }
      co_await site.sleep(seconds(400));
      co_await scene.end();
      co_await site.start();
      scene.roll_up();
      co_await site.sleep(seconds(100));
      CHECK(co_await site.numbers(kWindows) == before);
      const std::vector<LeftStatus> left = scene.rollups->left_windows("k", "t_60s");
      CHECK_EQ(left.size(), 1);
      for (const LeftStatus& span : left)
        CHECK((span.reason == LeftReason::housekeeping && span.from_ms == 0 && span.to_ms == 2 * kWindowMs));
      CHECK_EQ(scene.rollups->status().at(0).incomplete_windows, 0);
      co_await scene.end();
    });
}

TEST_CASE("sim: a window is written once, when it is over, and outlives its source's rows") {
  for (const uint64_t seed : seeds(2)) play(seed, windows_are_written_once);
}

TEST_CASE("sim: a roll-up whose change log has lost what it had not read reads its source again") {
  for (const uint64_t seed : seeds(2)) play(seed, changes_are_lost);
}

TEST_CASE("sim: the change log that a roll-up enables does not fill a small disk") {
  play(1, a_day_of_writes_exceeds_the_disk);
}

TEST_CASE("sim: a roll-up that one node of a ring is asked for has the rows of all nodes") {
  run_cluster(1, {.machines = 3, .factor = 1}, [](SimCluster& cluster) -> Task<void> {
    const std::vector<Table> tables = {table_of(1, "other", native_type(TypeKind::int_))};
    co_await cluster.found(tables);
    for (const size_t machine : {1, 2}) {
      co_await cluster.join(machine);
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(30));
    }
    CHECK((co_await cluster.query(0, kTable)).has_value());
    std::vector<std::unique_ptr<Rollups>> all;
    const auto start = [&all](Node& node) -> Task<Status> {
      all.emplace_back(std::make_unique<Rollups>(node))->start();
      co_return all.size() == 1 ? co_await all.front()->add(kWish) : Status{};
    };
    for (size_t machine = 0; machine < cluster.size(); ++machine) require_ok(co_await cluster.ask(machine, start));
    for (uint64_t i = 0; i < 60; ++i) {
      CHECK((co_await cluster.query(i % 3, reading(i % 20, static_cast<int64_t>(i) * 1500, i))).has_value());
      co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(i < 59 ? 3 : 100));
    }
    for (uint64_t i = 20; i < 30; ++i)
      CHECK((co_await cluster.query(i % 3, deletion(i % 20, static_cast<int64_t>(i) * 1500))).has_value());
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(100));
    const auto readings = co_await cluster.query(1, kReadings), windows = co_await cluster.query(2, kWindows);
    CHECK(numbers_in(windows.value()) == rolled_up(numbers_in(readings.value())));

    // Whichever node holds a series lists its windows, and any node recomputes them.
    const auto left_spans = [&all] {
      size_t spans = 0;
      for (const auto& rollups : all) spans += rollups->left_windows("k", "t_60s").size();
      return spans;
    };
    for (int id = 0; id < 20; ++id)
      CHECK((co_await cluster.query(0, "DELETE FROM k.t WHERE id = " + std::to_string(id) + " AND at < 30000"))
                .has_value());
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(70));
    CHECK(numbers_in((co_await cluster.query(2, kWindows)).value()) == numbers_in(windows.value()));
    CHECK_EQ(left_spans(), 20);
    const auto recompute = [&all](Node&) -> Task<Status> {
      const RecomputeWish wish{.keyspace = "k", .table = "t_60s", .discards_history = true};
      CO_TRY(const RecomputeReport report, co_await all[1]->recompute(wish));
      CHECK_EQ(report.dropped_samples, 20);
      co_return Status{};
    };
    require_ok(co_await cluster.ask(1, recompute));
    co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(130));
    const auto rest = co_await cluster.query(1, kReadings), recomputed = co_await cluster.query(2, kWindows);
    CHECK(numbers_in(recomputed.value()) == rolled_up(numbers_in(rest.value())));
    CHECK_EQ(left_spans(), 0);
    for (size_t machine = 0; machine < cluster.size(); ++machine) {
      const auto stop = [&](Node&) -> Task<Status> {
        co_await all[machine]->stop();
        co_return Status{};
      };
      require_ok(co_await cluster.ask(machine, stop));
    }
  });
}

}  // namespace ringlet::sim
