// Generated grouping statements against a model that shares no code with the product, on one node and in a ring with a stale replica.
// RINGLET_GROUP_SEEDS sets the number of seeds.
#include <doctest/doctest.h>

#include <chrono>
#include <cmath>
#include <numeric>
#include <random>

#include "tests/cql/paged_numbers.h"
#include "tests/cql/with_node.h"
#include "tests/sim/sim_cluster.h"

using namespace ringlet;

namespace groups_model {
namespace {

using namespace paged_numbers;
using std::to_string;

constexpr int64_t kHour = 3'600'000, kDay = 24 * kHour;
constexpr int64_t kSummerBegins = 1'774'746'000'000, kSummerEnds = 1'792'890'000'000;  // in Berlin, 2026
constexpr int64_t kNow = kSummerEnds + 100 * kDay;
constexpr const char* kFloors[] = {"", "5h", "1h, 'Europe/Berlin'", "1d, 'Europe/Berlin'", "1mo, 'Europe/Berlin'"};
constexpr const char* kKeys[] = {"", "k", "room", "mode"};
constexpr const char* kFills[] = {"", " FILL(null)", " FILL(7)", " FILL(previous)", " FILL(linear)"};
enum Call : uint8_t { count, sum, max, median, percentile, increase, avg, stddev, weighted, last_time };
constexpr const char* kCalls[] = {"count(v)",
                                  "sum(v)",
                                  "max(v)",
                                  "median(v)",
                                  "percentile(v, 80)",
                                  "increase(v)",
                                  "avg(v)",
                                  "stddev(v)",
                                  "time_weighted_avg(v)",
                                  "last(ts)"};

struct Reading {
  int64_t k, time, mode;
  Cell value;
};

struct Question {
  size_t key = 0, floor = 0, fill = 0, limit = 0;
  std::vector<Call> calls;
  std::optional<int64_t> from, until, room, mode, above;
  bool sorts = false;

  std::string text() const {
    std::string keys = kKeys[key], shown, where;
    if (floor != 0) keys += std::string(key != 0 ? ", " : "") + "floor(ts, " + kFloors[floor] + ")";
    for (size_t i = 0; i < calls.size(); ++i) shown += std::string(", ") + kCalls[calls[i]] + " AS a" + to_string(i);
    for (const auto& [test, value] :
         {std::pair("ts >= ", from), {"ts < ", until}, {"room = ", room}, {"mode = ", mode}})
      if (value) where += std::string(where.empty() ? " WHERE " : " AND ") + test + to_string(*value);
    return "SELECT " + keys + shown + " FROM test.t" + where + " GROUP BY " + keys + kFills[fill] +
           (above ? " HAVING a0 > " + to_string(*above) + ".123" : "") + (sorts ? " ORDER BY a0 DESC, " + keys : "") +
           (limit != 0 ? " LIMIT " + to_string(limit) : "") + " ALLOW FILTERING";
  }

  int64_t window(int64_t time) const {
    const auto offset = [](int64_t at) { return at >= kSummerBegins && at < kSummerEnds ? 2 * kHour : kHour; };
    if (floor < 3) return floor == 0 ? 0 : time - time % (floor == 1 ? 5 * kHour : kHour);
    int64_t day = (time + offset(time)) / kDay;
    if (floor == 4)
      day -= unsigned{std::chrono::year_month_day(std::chrono::sys_days(std::chrono::days(day))).day()} - 1;
    return day * kDay - offset(day * kDay - kHour);
  }
  int64_t next_window(int64_t first) const {
    constexpr int64_t kHoursToNext[] = {0, 5, 1, 26, 32 * 24};
    return floor == 0 ? INT64_MAX : window(first + kHoursToNext[floor] * kHour);
  }
  bool weighs() const { return std::ranges::count(calls, weighted) > 0; }
  int64_t line(const Reading& r) const { return std::array<int64_t, 4>{0, r.k, r.k % 3, r.mode}[key]; }
  bool depends_on(const Reading& r) const {
    return r.time < until.value_or(INT64_MAX) && room.value_or(r.k % 3) == r.k % 3 && mode.value_or(r.mode) == r.mode;
  }
};

struct Group {
  void hold(double value, int64_t time) {
    area += value * static_cast<double>(time);
    held += static_cast<double>(time);
  }
  Cell result(Call call, bool shows_gaps, bool is_cassandras, bool descends) {
    std::ranges::sort(values);
    const size_t n = values.size();
    if (call == weighted) return held > 0 ? area / held : Cell();
    if (call == count) return n;
    if (call == last_time && times.empty()) return {};
    if (call == last_time) return descends ? std::ranges::min(times) : std::ranges::max(times);
    if (n == 0) return !shows_gaps && (call == sum || (call == avg && is_cassandras)) ? Cell(0) : Cell();
    const double total = std::accumulate(values.begin(), values.end(), 0.0), mean = total / static_cast<double>(n);
    double squares = 0;
    for (const double value : values) squares += (value - mean) * (value - mean);
    const Cell deviation = n > 1 ? std::sqrt(squares / static_cast<double>(n - 1)) : Cell();
    return Cells{n,    total, values.back(), (values[n / 2] + values[(n - 1) / 2]) / 2, values[(n * 8 + 5) / 10 - 1],
                 rise, mean,  deviation}[call];
  }
  std::vector<double> values;
  std::vector<int64_t> times;
  double rise = 0, area = 0, held = 0;
};

double rise_to(const std::vector<Reading>& series, size_t i) {
  if (i == 0) return 0;
  const double value = *series[i].value, before = *series[i - 1].value;
  return value >= before ? value - before : value;
}

std::map<int64_t, std::map<int64_t, Group>> groups_of(const Question& q, const std::vector<Reading>& readings) {
  std::map<int64_t, std::map<int64_t, Group>> lines;
  std::map<std::pair<int64_t, int64_t>, std::vector<Reading>> all_series;
  for (const Reading& r : readings) {
    if (!q.depends_on(r)) continue;
    auto& series = all_series[{q.line(r), r.k}];
    if (r.value) series.push_back(r);
    if (r.time < q.from) continue;
    Group& group = lines[q.line(r)][q.window(r.time)];
    group.times.push_back(r.time);
    if (!r.value) continue;
    group.values.push_back(*r.value);
    group.rise += rise_to(series, series.size() - 1);
  }
  for (const auto& [name, series] : all_series)
    for (size_t i = 0; q.weighs() && i < series.size(); ++i) {
      auto& groups = lines[name.first];
      if (groups.empty() && !q.until) groups[q.window(*q.from)];
      const int64_t end = q.until ? *q.until : q.next_window(groups.rbegin()->first);
      const int64_t until = i + 1 < series.size() ? series[i + 1].time : end;
      for (int64_t time = std::max(series[i].time, q.from.value_or(0)); time < until;
           time = q.next_window(q.window(time)))
        groups[q.window(time)].hold(*series[i].value, std::min(until, q.next_window(q.window(time))) - time);
    }
  for (auto& [line, groups] : lines)
    if (q.floor != 0 && q.fill != 3)
      std::erase_if(groups, [](const auto& entry) { return entry.second.times.empty(); });
  std::erase_if(lines, [](const auto& entry) { return entry.second.empty(); });
  return lines;
}

Cell filled(const Question& q, Call call, const std::map<int64_t, double>& known, int64_t time) {
  const auto after = known.lower_bound(time);
  if (after != known.end() && after->first == time) return after->second;
  if (q.fill == 2 && call != last_time) return 7;
  if (q.fill < 3 || after == known.begin() || (q.fill == 4 && after == known.end())) return {};
  const auto [then, value] = *std::prev(after);
  if (q.fill == 3) return value;
  const double between =
      value + (after->second - value) * static_cast<double>(time - then) / static_cast<double>(after->first - then);
  return call == count || call == last_time ? std::trunc(between) : between;
}

std::vector<Cells> model_answer(const Question& q, const std::vector<Reading>& readings, bool descends) {
  std::vector<Cells> rows;
  const size_t a0 = q.key != 0 && q.floor != 0 ? 2 : 1;
  const bool is_cassandras =
      q.key == 1 && q.floor < 2 && std::ranges::all_of(q.calls, [](Call call) { return call <= max || call == avg; });
  for (auto& [line, groups] : groups_of(q, readings)) {
    std::map<Call, std::map<int64_t, double>> known;
    for (const Call call : q.calls)
      for (auto& [time, group] : groups)
        if (const Cell cell = group.result(call, q.fill != 0 || q.sorts || q.above, is_cassandras, descends);
            cell && (call == weighted || q.floor == 0 || !group.times.empty()))
          known[call][time] = *cell;
    const int64_t end = q.until.value_or(groups.rbegin()->first + 1);
    for (int64_t time = q.window(q.from.value_or(groups.begin()->first)); time < end; time = q.next_window(time)) {
      if (q.fill == 0 && !groups.contains(time)) continue;
      Cells row;
      if (q.key != 0) row.emplace_back(line);
      if (q.floor != 0) row.emplace_back(time);
      for (const Call call : q.calls) row.push_back(filled(q, call, known[call], time));
      if (!q.above || row[a0] > static_cast<double>(*q.above) + 0.123) rows.push_back(row);
    }
  }
  if (q.sorts)
    std::ranges::sort(rows, [a0](const Cells& a, const Cells& b) { return a[a0] != b[a0] ? a[a0] > b[a0] : a < b; });
  if (q.limit != 0 && rows.size() > q.limit) rows.resize(q.limit);
  return rows;
}

Question question_from(std::mt19937_64& rng, int64_t start) {
  const auto sometimes = [&](uint64_t one_in, int64_t least, uint64_t span, int64_t unit = 1) {
    return rng() % one_in == 0 ? std::optional(least + static_cast<int64_t>(rng() % span) * unit) : std::nullopt;
  };
  Question q;
  q.floor = rng() % 5;
  q.key = q.floor == 0 ? 1 + rng() % 3 : rng() % 4;
  q.fill = q.floor != 0 && rng() % 2 == 0 ? 1 + rng() % 4 : 0;
  q.from = sometimes(2, start - kDay, 100, kHour / 2);
  q.until = sometimes(2, start + 2 * kDay, 200, kHour / 2);
  q.room = sometimes(4, 0, 3);
  q.mode = sometimes(6, 0, 2);
  q.above = sometimes(4, 0, 30);
  q.sorts = rng() % 3 == 0;
  if (q.sorts || q.above) q.calls.push_back(static_cast<Call>(rng() % avg));  // these have no rounding errors
  for (uint64_t left = 1 + rng() % 2; left > 0; --left) q.calls.push_back(static_cast<Call>(rng() % std::size(kCalls)));
  q.limit = (q.sorts || q.key != 1) && rng() % 3 == 0 ? 1 + rng() % 20 : 0;
  if (q.weighs() && q.floor == 0 && !q.until) q.until = start + 9 * kDay;  // the clock moves on
  return q;
}

Task<void> write(Node& node, std::span<const Reading> readings) {
  for (size_t i = 0; i < readings.size();) {
    std::string batch = "BEGIN UNLOGGED BATCH ";
    for (const size_t end = std::min(i + 40, readings.size()); i < end; ++i) {
      const auto& [k, time, mode, value] = readings[i];
      batch += std::string("INSERT INTO test.t (k, room, ts, nanos, mode") + (value ? ", v" : "") + ") VALUES (" +
               to_string(k) + ", " + to_string(k % 3) + ", " + to_string(time) + ", 0, " + to_string(mode) +
               (value ? ", " + to_string(*value) : "") + "); ";
    }
    co_await tell(node, batch + "APPLY BATCH");
  }
}

std::string table_text(bool descends) {
  return std::string(
             "CREATE TABLE test.t (k bigint, room bigint STATIC, ts timestamp, nanos int, mode bigint, v double, "
             "PRIMARY KEY ") +
         (descends ? "(k, ts)) WITH CLUSTERING ORDER BY (ts DESC) AND" : "(k, ts, nanos)) WITH") +
         " series = {'meter': 'resetting', 'max_rate': '50/s'}";  // so that any values are those of a counter
}

struct Trial {
  explicit Trial(uint64_t seed)
      : rng(seed), descends(seed % 2 == 0), start((seed % 4 < 2 ? kSummerBegins : kSummerEnds) - kDay) {
    for (int64_t k = 0; k < 5; ++k)
      for (int64_t time = start + k * kHour; time < start + 4 * kDay;) {
        readings.push_back({k, time, static_cast<int64_t>(rng() % 2), rng() % 6 == 0 ? Cell() : Cell(rng() % 50)});
        time += static_cast<int64_t>(1 + rng() % (rng() % 25 == 0 ? 150 : 5)) * kHour / 4;
      }
    shuffled = readings;
    std::ranges::shuffle(shuffled, rng);
  }

  Task<void> compare(Node& node, int questions) {
    const auto is_close = [](Cell a, Cell b) { return a && b ? std::abs(*a - *b) < 1e-7 : a == b; };
    for (; questions > 0; --questions) {
      const Question q = question_from(rng, start);
      const std::vector<Cells> expected = model_answer(q, readings, descends);
      const int32_t page = rng() % 4 == 0 ? -1 : static_cast<int32_t>(1 + expected.size() / (1 + rng() % 7));
      const size_t memory = page > 0 && rng() % 2 == 0 ? 160u << 10 : 16u << 20;
      auto rows = co_await ask(node, q.text(), page, memory);
      if (rows && q.key == 1 && !q.sorts) std::ranges::sort(*rows);  // partitions come in token order
      const bool is_equal = rows && std::ranges::equal(*rows, expected, [&](const Cells& a, const Cells& b) {
                              return std::ranges::equal(a, b, is_close);
                            });
      const std::string got = rows ? to_string(rows->size()) + " rows" : rows.error().detail;
      CHECK_MESSAGE(is_equal, q.text(), "; page ", page, ", memory ", memory, ": ", got, " for ", expected.size());
    }
  }

  std::mt19937_64 rng;
  bool descends;
  int64_t start;
  std::vector<Reading> readings, shuffled;
};

uint64_t seeds() {
  const char* const given = std::getenv("RINGLET_GROUP_SEEDS");
  return given != nullptr ? std::stoull(given) : 4;
}

}  // namespace

TEST_SUITE("groups model") {
  TEST_CASE("generated statements agree with the model before and after a flush") {
    for (uint64_t seed = 1; seed <= seeds(); ++seed) {
      CAPTURE(seed);
      Trial trial(seed);
      cqltest::with_node({.shards = seed % 3 == 0 ? 3u : 1u, .setup = {table_text(trial.descends)}},
                         [&](cqltest::NodeScene& scene) -> Task<void> {
                           scene.world.clock.set_wall(Timestamp{kNow * 1000});
                           co_await write(scene.node, std::span(trial.shuffled).subspan(20));
                           if (seed % 3 != 1) co_await scene.flush("t");
                           co_await write(scene.node, std::span(trial.shuffled).first(20));
                           co_await trial.compare(scene.node, 60);
                           co_await scene.flush("t");
                           co_await trial.compare(scene.node, 60);
                         });
    }
  }

  TEST_CASE("generated statements agree with the model at QUORUM through a replica that missed writes") {
    for (uint64_t seed = 1; seed <= seeds() / 2; ++seed) {
      Trial trial(100 + seed);
      std::vector<Table> tables;
      cqltest::with_node({.setup = {table_text(trial.descends)}}, [&](cqltest::NodeScene& scene) -> Task<void> {
        tables.push_back(*scene.node.catalog().schema()->table("test", "t"));
        co_return;
      });
      sim::run_cluster(seed, {.shards = 2}, [&](sim::SimCluster& cluster) -> Task<void> {
        for (size_t i = 0; i < 3; ++i) cluster.world(i).clock.set_wall(Timestamp{kNow * 1000});
        co_await cluster.start(tables);
        Node& first = cluster.node(0).node();
        co_await write(first, std::span(trial.shuffled).subspan(20));
        co_await cluster.shut_down(2);
        co_await write(first, std::span(trial.shuffled).first(20));
        co_await cluster.heal();
        co_await trial.compare(cluster.node(2).node(), 30);
      });
    }
  }

  TEST_CASE("more groups than fit in memory are ranked, and what cannot fit names its limit") {
    cqltest::with_node({.setup = {table_text(false)}}, [](cqltest::NodeScene& scene) -> Task<void> {
      constexpr size_t kMemory = 256u << 10;
      std::vector<Reading> readings(2000);
      for (int64_t k = 0; Reading & reading : readings) {
        reading = {k, kDay, k * 7 % 2000 / 2, k * 7 % 2000};
        ++k;
      }
      co_await write(scene.node, readings);
      for (const std::string key : {"k", "mode", "mode HAVING count(*) = 2"}) {
        const std::string ranked = "SELECT max(v) FROM test.t GROUP BY " + key + " ORDER BY max(v) DESC";
        const int step = key == "k" ? 1 : 2;
        const auto top = co_await ask(scene.node, ranked + " LIMIT 3 ALLOW FILTERING", -1, kMemory);
        CHECK((top && *top == std::vector<Cells>{{1999}, {1999 - step}, {1999 - 2 * step}}));
        const auto all = co_await ask(scene.node, ranked + " ALLOW FILTERING", -1, kMemory);
        CHECK((!all && all.error().detail.contains("\"sort memory\"")));
      }
      std::string ranks = "SELECT median(v)";
      for (int percent = 0; percent < 40; ++percent) ranks += ", percentile(v, " + to_string(percent) + ")";
      const auto all = co_await ask(scene.node, ranks + " FROM test.t", -1, 4 * kMemory);
      CHECK((!all && all.error().detail.contains("\"group memory\"")));
    });
  }

  TEST_CASE("a condition on a tag reads only the rows of matching series") {
    cqltest::with_node({.setup = {table_text(false)}}, [](cqltest::NodeScene& scene) -> Task<void> {
      const Trial trial(1);
      co_await write(scene.node, trial.readings);
      const std::string read = "Read " + to_string(std::ranges::count(trial.readings, 2, &Reading::k)) + " live rows";
      for (const std::string shown : {"v", "max(v)", "median(v)", "median(v + 1)"}) {
        const Uuid trace = co_await scene.traced("SELECT " + shown + " FROM t WHERE room = 2 ALLOW FILTERING");
        const std::string activities = co_await scene.activities(trace);
        CHECK_MESSAGE(activities.contains(read), activities);
      }
    });
  }
}

}  // namespace groups_model
