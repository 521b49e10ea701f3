// However a period is split, increases add up to what the meters counted, and weighted means combine to the whole.
//
// The generator knows what each meter counted, so the expected totals do not repeat the rules for dips, resets and zeros.
// RINGLET_GROUP_SEEDS sets the number of seeds.
#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "tests/cql/paged_numbers.h"

namespace ringlet::totals_model {
namespace {

using namespace paged_numbers;
using std::to_string;

constexpr int64_t kHour = 3'600'000, kDay = 24 * kHour, kStart = 20'000 * kDay, kDays = 6, kDevices = 4;
constexpr int64_t kEnd = kStart + kDays * kDay, kDateEpoch = int64_t{1} << 31;

struct Layout {
  std::string key, options = {}, day = "date", time = "timestamp";
  bool has_buckets() const { return key.contains("day"); }
  std::string at(int64_t ms) const { return time == "timeuuid" ? "minTimeuuid(" + to_string(ms) + ")" : to_string(ms); }
  std::string table() const {
    return "CREATE TABLE test.t (k int, id bigint, day " + day + ", ts " + time +
           ", nanos int, seq int, good int, v bigint, \"v::float\" double, PRIMARY KEY (" + key + "))" +
           (options.empty() ? "" : " WITH " + options);
  }
};

std::vector<Layout> layouts() {
  return {{"id, ts, nanos"},
          {"(id, day), ts", "CLUSTERING ORDER BY (ts DESC)"},
          {"k, ts"},
          {"(id, day), ts", "", "bigint"},
          {"id, ts", "CLUSTERING ORDER BY (ts DESC)", "date", "timeuuid"},
          {"k, id, ts", "CLUSTERING ORDER BY (id ASC, ts DESC)"},
          {"(k, day), ts, id"},
          {"(k, day), id, ts"},
          {"id, day, ts", "series = {'key': 'id'}"},
          {"id, ts, seq", "series = {'key': 'id'}"}};
}

std::string day_of(int64_t time) { return to_string(kDateEpoch + time / kDay); }

struct Reading {
  int64_t time, value, counted;
};

class Plant {
 public:
  Plant(uint64_t seed, Layout layout) : rng_(seed), layout_(std::move(layout)), has_bad_rows_(below(3) == 0) {}

  Task<void> write(Node& node) {
    for (int64_t id = 0; id < kDevices; ++id) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      int64_t level = id % 2 == 0 ? 100'000 * (id + 1) : 10 * id;  // lifetime meters, and counters that start again
      for (int64_t time = kStart - kHour + id; time < kEnd; time += (1 + below(below(12) == 0 ? 60 : 5)) * kHour)
        batch += next_row(id, time, level);
      co_await tell(node, batch + "APPLY BATCH");
    }
  }

  Task<void> check_splits(Node& node, int splits) {
    for (; splits > 0; --splits) {
      std::set<int64_t> cuts{kStart, kEnd};
      for (int64_t left = below(5); left > 0; --left) cuts.insert(kStart + below(24 * kDays) * kHour + below(3));
      for (auto cut = cuts.begin(); *cut != kEnd; ++cut) co_await check_part(node, *cut, *std::next(cut));
    }
  }

 private:
  int64_t below(uint64_t limit) { return static_cast<int64_t>(rng_() % limit); }

  std::string next_row(int64_t id, int64_t time, int64_t& level) {
    std::vector<Reading>& readings = devices_[static_cast<size_t>(id)];
    const auto insert = [&](int good, const std::string& value) {
      return std::string("INSERT INTO test.t (k, id, day, ts, nanos, seq, good, ") +
             (below(2) == 0 ? "v" : "\"v::float\"") + ") VALUES (0, " + to_string(id) + ", " + day_of(time) + ", " +
             layout_.at(time) + ", 0, " + to_string(below(99)) + ", " + to_string(good) + ", " + value + "); ";
    };
    const int64_t event = below(12);
    if (readings.empty()) {
      readings.push_back({time, level, 0});
    } else if (event < 3) {
      return has_bad_rows_ ? insert(0, "77777") : insert(1, "null");
    } else if (event < 6 && id % 2 == 0) {
      readings.push_back({time, 0, 0});
    } else if (event < 6 && level > 60) {
      level = below(5);
      readings.push_back({time, level, level});
    } else {
      const int64_t counted = below(25) - (id % 2 == 0 ? 4 : 0);
      level += counted;
      readings.push_back({time, level, counted});
    }
    return insert(1, to_string(readings.back().value));
  }

  std::string where(int64_t from, int64_t until, const std::vector<int64_t>& ids) {
    const bool excludes_start = layout_.time == "timestamp" && below(2) == 0;
    std::string text = excludes_start ? "ts > " + to_string(from - 1) + " AND ts <= " + to_string(until - 1)
                                      : "ts >= " + layout_.at(from) + " AND ts < " + layout_.at(until);
    if (layout_.key.contains('k')) text += " AND k = 0";
    if (has_bad_rows_) text += " AND good = 1";
    if (ids.size() == 1) text += " AND id = " + to_string(ids[0]);
    if (ids.size() == 2) text += " AND id IN (" + to_string(ids[0]) + ", " + to_string(ids[1]) + ")";
    const int64_t form = layout_.has_buckets() ? below(4) : 0;
    if (form < 2) return form == 0 ? text : text + " AND day >= " + day_of(from);
    text += " AND day IN (" + day_of(until - 1);
    for (int64_t time = from; time < until; time += kDay) text += ", " + day_of(time);
    return text + ")";
  }

  // The sum of what these devices counted, and the mean of what they showed.
  std::pair<double, double> expected(const std::vector<int64_t>& ids, int64_t from, int64_t until) const {
    int64_t counted = 0, area = 0;
    for (const int64_t id : ids) {
      const std::vector<Reading>& readings = devices_[static_cast<size_t>(id)];
      for (size_t i = 0; i < readings.size(); ++i) {
        if (readings[i].time >= from && readings[i].time < until) counted += readings[i].counted;
        const int64_t next = i + 1 < readings.size() ? readings[i + 1].time : until;
        area += readings[i].value * (std::clamp(next, from, until) - std::clamp(readings[i].time, from, until));
      }
    }
    return {counted, static_cast<double>(area) / static_cast<double>((until - from) * std::ssize(ids))};
  }

  Task<void> check_part(Node& node, int64_t from, int64_t until) {
    const std::array<std::vector<int64_t>, 3> choices{{{below(kDevices)}, {0, 2}, {0, 1, 2, 3}}};
    const std::vector<int64_t>& ids = choices[rng_() % 3];
    const bool by_id = !layout_.key.contains("id") || below(2) == 0;
    const int64_t hours = std::array<int64_t, 4>{0, 1, 7, 24}[rng_() % 4], length = hours * kHour;
    std::string keys = by_id ? "id" : "";
    if (hours != 0) keys += std::string(by_id ? ", " : "") + "floor(ts, " + to_string(hours) + "h)";
    for (const bool weighs : {false, true}) {
      const std::string text = std::string("SELECT ") + (weighs ? "time_weighted_avg" : "increase") +
                               (below(3) == 0 ? "(reading(v) + 0)" : "(v)") + (keys.empty() ? "" : ", " + keys) +
                               " FROM test.t WHERE " + where(from, until, ids) +
                               (keys.empty() ? "" : " GROUP BY " + keys) +
                               (weighs && hours != 0 ? " FILL(previous)" : "") + " ALLOW FILTERING";
      const int64_t groups =
          (by_id ? std::ssize(ids) : 1) * (hours != 0 ? (until - 1) / length - from / length + 1 : 1);
      const auto page = static_cast<int32_t>(1 + groups / (1 + below(6)));
      const auto rows = co_await ask(node, text, page, below(2) == 0 ? 160u << 10 : 16u << 20);
      CHECK_MESSAGE(rows.has_value(), layout_.key, ": ", text, ": ", (rows ? "" : rows.error().detail));
      if (!rows) continue;
      double total = 0;
      int wrong = 0;
      for (const Cells& row : *rows) {
        const int64_t first = hours != 0 ? static_cast<int64_t>(*row.back()) : from;
        const auto [counted, mean] =
            expected(by_id ? std::vector{static_cast<int64_t>(*row[1])} : ids, std::max(first, from),
                     hours != 0 ? std::min(first + length, until) : until);
        wrong += std::abs(weighs ? row[0].value_or(-1) - mean : row[0].value_or(0) - counted) < 1e-7 ? 0 : 1;
        total += row[0].value_or(0);
      }
      const bool is_whole = weighs ? std::ssize(*rows) == groups : total == expected(ids, from, until).first;
      CHECK_MESSAGE((is_whole && wrong == 0), layout_.key, ": ", text, ": ", wrong, " wrong of ", rows->size());
    }
  }

  std::mt19937_64 rng_;
  Layout layout_;
  bool has_bad_rows_;
  std::array<std::vector<Reading>, kDevices> devices_;
};

uint64_t seeds() {
  const char* const given = std::getenv("RINGLET_GROUP_SEEDS");
  return given != nullptr ? std::stoull(given) : 20;
}

Task<void> write_counting_meters(Node& node, int meters, int readings) {
  std::string batch;
  for (int i = 0; i < meters * readings; ++i) {
    batch += "INSERT INTO test.t (id, ts, nanos, v) VALUES (" + to_string(i / readings) + ", " +
             to_string(i % readings) + ", 0, " + to_string(100 + i % readings) + "); ";
    if (i % 50 != 49) continue;
    co_await tell(node, "BEGIN UNLOGGED BATCH " + batch + "APPLY BATCH");
    batch.clear();
  }
}

}  // namespace

TEST_SUITE("totals model") {
  TEST_CASE("the totals of any split of a period agree with the meters in every layout") {
    for (uint64_t seed = 0; seed < seeds(); ++seed) {
      CAPTURE(seed);
      const Layout layout = layouts()[seed % layouts().size()];
      Plant plant(seed, layout);
      cqltest::with_node({.shards = seed % 3 == 0 ? 2u : 1u, .setup = {layout.table()}},
                         [&](cqltest::NodeScene& scene) -> Task<void> {
                           co_await plant.write(scene.node);
                           co_await plant.check_splits(scene.node, 4);
                           co_await scene.flush("t");
                           co_await plant.check_splits(scene.node, 4);
                         });
    }
  }

  TEST_CASE("the totals of any split agree with the meters through a replica that missed the writes") {
    for (uint64_t seed = 0; seed < seeds() / 5; ++seed) {
      CAPTURE(seed);
      const Layout layout = layouts()[seed % layouts().size()];
      Plant plant(1000 + seed, layout);
      std::vector<Table> tables;
      cqltest::with_node({.setup = {layout.table()}}, [&](cqltest::NodeScene& scene) -> Task<void> {
        tables.push_back(*scene.node.catalog().schema()->table("test", "t"));
        co_return;
      });
      sim::run_cluster(seed, {.shards = 2}, [&](sim::SimCluster& cluster) -> Task<void> {
        co_await cluster.start(tables);
        co_await cluster.shut_down(2);
        co_await plant.write(cluster.node(0).node());
        co_await cluster.heal();
        co_await plant.check_splits(cluster.node(2).node(), 3);
      });
    }
  }

  TEST_CASE("more meters than fit in memory start at their readings before the range") {
    cqltest::with_node({.setup = {layouts()[0].table()}}, [](cqltest::NodeScene& scene) -> Task<void> {
      co_await write_counting_meters(scene.node, 600, 2);
      for (const std::string value : {"v", "v + 0"}) {
        const std::string text =
            "SELECT increase(" + value + "), time_weighted_avg(v) FROM test.t WHERE ts < 9 AND ts >= ";
        const auto active = co_await ask(scene.node, text + "1 ALLOW FILTERING", -1, 256u << 10);
        CHECK((active && *active == std::vector<Cells>{{600, 101}}));
        const auto silent = co_await ask(scene.node, text + "5 GROUP BY id ALLOW FILTERING", 400, 256u << 10);
        CHECK((silent && *silent == std::vector<Cells>(600, {Cell(), 101})));
      }
    });
  }

  TEST_CASE("a weighted mean warns while the clock is behind the data") {
    cqltest::with_node({.setup = {layouts()[0].table()}}, [](cqltest::NodeScene& scene) -> Task<void> {
      scene.world.clock.set_synchronized(false);
      co_await write_counting_meters(scene.node, 1, 50);
      ClientState client;
      const RequestContext context{scene.world.clock};
      const QueryOptions options;
      for (const size_t warnings : {0, 1}) {
        const auto result =
            co_await scene.node.processor(ShardId{0})
                .query("SELECT time_weighted_avg(v) FROM test.t WHERE id = 0", options, client, context);
        CHECK((result && result->warnings.size() == warnings));
        scene.world.clock.set_wall(Timestamp{0});
      }
    });
  }

  TEST_CASE("the reading before a range costs a few rows of a long history") {
    cqltest::with_node({.setup = {layouts()[0].table()}}, [](cqltest::NodeScene& scene) -> Task<void> {
      co_await write_counting_meters(scene.node, 1, 1000);
      for (const std::string value : {"v", "v + 0"}) {
        const Uuid trace = co_await scene.traced("SELECT increase(" + value +
                                                 "), time_weighted_avg(v) FROM t WHERE id = 0 AND ts >= 990");
        const std::string activities = co_await scene.activities(trace);
        CHECK_MESSAGE(activities.contains(value == "v" ? "Read 14 live rows" : "Read 11 live rows"), activities);
      }
    });
  }
}

}  // namespace ringlet::totals_model
