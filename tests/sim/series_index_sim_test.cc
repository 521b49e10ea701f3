// The index of series and the summaries of blocks and files must change no answer, and must make queries cheap.
#include <doctest/doctest.h>

#include "tests/sim/fleet_of_series.h"

namespace ringlet::sim {
namespace {

using std::to_string;
using FleetLines = FleetOfSeries::Lines;
using DeviceTags = std::map<std::string, std::string>;

constexpr std::array kFleetLevels{Consistency::one, Consistency::quorum, Consistency::all};

struct TagCondition {
  std::string influxql, cql;  // the second is empty if CQL cannot say it
  std::function<bool(DeviceTags)> holds;
};

TagCondition random_tag_condition(FleetOfSeries& fleet, int devices) {
  const int number = fleet.below(devices);
  const std::string device = "d" + to_string(number);
  const std::string other = "d" + to_string(fleet.below(devices));
  const std::string kind = "k" + to_string(fleet.below(3));
  const std::string site = fleet.below(3) == 0 ? "moved" : "s" + to_string(number / 10);
  const std::string start = device.substr(0, 3);
  const auto is = [](const char* tag, const std::string& value) { return tag + (" = '" + value + "'"); };
  const std::string both = is("kind", kind) + " AND " + is("site", site);
  const std::vector<TagCondition> all = {
      {is("device", device), is("device", device), [=](DeviceTags tags) { return tags["device"] == device; }},
      {is("site", site), is("site", site), [=](DeviceTags tags) { return tags["site"] == site; }},
      {is("kind", kind), is("kind", kind), [=](DeviceTags tags) { return tags["kind"] == kind; }},
      {both, both, [=](DeviceTags tags) { return tags["kind"] == kind && tags["site"] == site; }},
      {"device =~ /^(" + device + "|" + other + ")$/", "device IN ('" + device + "', '" + other + "')",
       [=](DeviceTags tags) { return tags["device"] == device || tags["device"] == other; }},
      {is("device", other) + " OR " + both, "",
       [=](DeviceTags tags) { return tags["device"] == other || (tags["kind"] == kind && tags["site"] == site); }},
      {"device =~ /^" + start + "/", "", [=](DeviceTags tags) { return tags["device"].starts_with(start); }},
      {"site =~ /ove|7$/ AND kind != 'k1'", "",
       [](DeviceTags tags) {
         return (tags["site"] == "moved" || tags["site"].ends_with('7')) && tags["kind"] != "k1";
       }},
      {is("site", "") + " OR " + is("site", site), "",
       [=](DeviceTags tags) { return tags["site"].empty() || tags["site"] == site; }}};
  return all[static_cast<size_t>(fleet.below(static_cast<int>(all.size())))];
}

Task<void> check_tag_query(FleetOfSeries& fleet, size_t machine, TagCondition condition, Consistency level) {
  FleetLines rows;
  int64_t sum = 0;
  for (const auto& [number, device] : fleet.devices)
    for (const auto& [second, reading] : device.readings) {
      if (!condition.holds(device.tags)) break;
      rows.push_back(to_string(second) + "," + device.tags.at("device") + "," + to_string(reading.i) + ",");
      sum += reading.i;
    }
  const std::string text = "SELECT device, i FROM m WHERE " + condition.influxql;
  FleetOfSeries::compare(co_await fleet.influxql(machine, text, level), rows, text);
  if (condition.cql.empty()) co_return;
  const std::string rest = " FROM k.m WHERE " + condition.cql + " AND time >= 0 ALLOW FILTERING";
  const std::vector<std::pair<std::string, char>> of_rows{{"time", 's'}, {"device", 't'}, {"i", 'i'}};
  FleetOfSeries::compare(co_await fleet.cql(machine, "SELECT time, device, i" + rest, of_rows, level), rows, rest);
  const std::vector<std::pair<std::string, char>> of_sum{{"n", 'i'}, {"total", 'i'}};
  FleetOfSeries::compare(co_await fleet.cql(machine, "SELECT count(i) AS n, sum(i) AS total" + rest, of_sum, level),
                         {to_string(rows.size()) + "," + to_string(sum) + ","}, "the sum" + rest);
}

Task<void> check_tag_values(FleetOfSeries& fleet, size_t machine, std::string tag, int64_t from, Consistency level) {
  std::set<std::string> values;
  for (const auto& [number, device] : fleet.devices)
    if (device.tags.contains(tag) && device.readings.lower_bound(from) != device.readings.end())
      values.insert(tag + "," + device.tags.at(tag) + ",");
  const std::string text = "SHOW TAG VALUES FROM m WITH KEY = " + tag + " WHERE time >= " + to_string(from) + "s";
  FleetOfSeries::compare(co_await fleet.influxql(machine, text, level), {values.begin(), values.end()}, text);
}

Task<void> check_tag_queries(FleetOfSeries& fleet, int devices, int64_t now) {
  for (int i = 0; i < 6; ++i) {
    const Consistency level = kFleetLevels[static_cast<size_t>(fleet.below(3))];
    const size_t machine = fleet.any_machine();
    co_await check_tag_query(fleet, machine, random_tag_condition(fleet, devices), level);
    if (i < 2) co_await check_tag_values(fleet, machine, i == 0 ? "site" : "kind", fleet.below(2) * now, level);
  }
}

Task<void> damage_series_index(FleetOfSeries& fleet, size_t machine) {
  SimDisk& disk = fleet.cluster.world(machine).disk;
  const std::vector<std::string> paths = fleet.index_files(machine);
  if (paths.empty()) co_return;
  const std::string& path = paths[static_cast<size_t>(fleet.below(static_cast<int>(paths.size())))];
  const uint64_t bytes = disk.open(path, OpenMode::read).value()->size_now().value();
  if (fleet.below(3) == 0)
    require_ok(disk.remove(path));
  else
    disk.flip_bit(path, static_cast<uint64_t>(fleet.below(static_cast<int>(bytes))), 3);
  if (fleet.below(2) == 0) co_await fleet.restart(machine, fleet.cluster.node(machine).node().shards().count());
}

// Rows of a device that were written ten days ago, which retention removes, and others that expire.
Task<void> write_passing_rows(FleetOfSeries& fleet, int first, int end) {
  const int64_t long_ago = fleet.cluster.world(0).clock.wall().raw - (int64_t{864'000} * 1'000'000);
  for (int device = first; device < end; ++device) {
    const std::string where = FleetOfSeries::where(device);
    co_await fleet.change("INSERT INTO k.m (series, time, nanos, site, i) VALUES (" + where.substr(where.find('\'')) +
                          ", 500, 0, 'gone', 1000000) USING " +
                          (device % 2 == 0 ? "TIMESTAMP " + to_string(long_ago) : std::string("TTL 5")));
  }
  for (size_t machine = 0; machine < fleet.cluster.size(); ++machine) co_await fleet.flush(machine);
  co_await fleet.change("ALTER TABLE k.m WITH retention = {'max_age': '1d'}");
  co_await fleet.pass(seconds(180));
}

Task<void> play_tag_queries(FleetOfSeries& fleet) {
  int devices = 200;
  if (fleet.below(2) == 0) co_await write_passing_rows(fleet, 180, 220);
  co_await fleet.report(0, devices, 0, 2);
  for (int64_t now = 2; now < 14; ++now) {
    const int first = fleet.below(devices);
    devices += fleet.below(2) * fleet.below(60);
    co_await fleet.report(fleet.below(2) == 0 ? first : devices - 30, devices, now - fleet.below(2), now + 1);
    for (int i = 0; i < 4; ++i) {
      const int device = fleet.below(devices);
      if (i == 0) co_await fleet.set_tag(device, "site", "moved");
      if (i == 1) co_await fleet.set_tag(device, "kind", "k" + to_string(fleet.below(3)));
      if (i == 2) co_await fleet.delete_readings(device, 0, fleet.below(2) == 0 ? 99 : now);
      for (int gone = device / 10 * 10; i == 3 && now % 3 == 0 && gone < (device / 10 * 10) + 10; ++gone)
        co_await fleet.delete_device(gone);
    }
    const size_t machine = fleet.any_machine();
    if (fleet.below(4) != 0) co_await fleet.flush(machine);
    co_await fleet.pass(millis(int64_t{20} * fleet.below(3)));  // the index may be behind, or being written
    const int trouble = fleet.below(8);
    if (trouble == 0) co_await fleet.compact(machine);
    if (trouble == 1) co_await fleet.restart(machine, 1 + static_cast<size_t>(fleet.below(2)));
    if (trouble >= 6) co_await damage_series_index(fleet, machine);
    co_await check_tag_queries(fleet, devices, now);
  }
  for (size_t machine = 0; machine < fleet.cluster.size(); ++machine) {
    co_await fleet.report(0, devices, 20, 21);
    co_await fleet.flush(machine);
    co_await fleet.pass(seconds(70));  // repeated damage delays the next build
    CHECK(!fleet.index_files(machine).empty());
  }
  co_await check_tag_queries(fleet, devices, 20);
}

Task<void> check_aggregate(FleetOfSeries& fleet, int64_t end) {
  const int64_t from = int64_t{fleet.below(2)} * fleet.below(static_cast<int>(end / 2));
  const int64_t until = end - (int64_t{fleet.below(2)} * fleet.below(static_cast<int>(end / 2)));
  const int64_t every = fleet.below(2) == 0 ? 100'000 : 700 + fleet.below(3000);
  const int64_t limit = fleet.below(2) == 0 ? -1 : fleet.below(static_cast<int>((end / 5) + 200));
  const bool is_above = limit < 0 || fleet.below(2) == 0;
  struct Totals {
    int64_t count = 0, sum = 0, quarters = 0, least = INT64_MAX, greatest = INT64_MIN;
    std::string text() const {
      return to_string(count) + "," + to_string(sum) + "," + to_string(quarters) + "," + to_string(least) + "," +
             to_string(greatest) + ",";
    }
  };
  std::map<std::string, Totals> windows;
  std::map<std::string, Totals> whole;
  std::map<std::string, std::pair<int64_t, int64_t>> peaks;  // the greatest i, and minus its first second
  for (const auto& [number, device] : fleet.devices)
    for (const auto& [second, reading] : device.readings) {
      if (second < from || second >= until || (reading.i > limit) != is_above) continue;
      const std::string name = device.tags.at("device") + ",";
      for (Totals* one : {&windows[name + to_string(second / every * every) + ","], &whole[name]})
        *one = {one->count + 1, one->sum + reading.i, one->quarters + reading.quarters,
                std::min(one->least, reading.quarters), std::max(one->greatest, reading.i)};
      peaks[name] =
          std::max(peaks.contains(name) ? peaks[name] : std::pair<int64_t, int64_t>(-1, 0), {reading.i, -second});
    }
  const auto lines_of = [](const std::map<std::string, Totals>& all) {
    FleetLines lines;
    for (const auto& [head, totals] : all) lines.push_back(head + totals.text());
    return lines;
  };
  const Consistency level = kFleetLevels[static_cast<size_t>(fleet.below(2))];
  const size_t machine = fleet.any_machine();
  const std::string test = limit < 0 ? "" : (is_above ? " AND i > " : " AND i <= ") + to_string(limit);
  const std::string rest = " FROM m WHERE time >= " + to_string(from) + "s AND time < " + to_string(until) + "s" + test;
  std::string text = "SELECT count(i), sum(i), sum(v), min(v), max(i)" + rest + " GROUP BY device, time(" +
                     to_string(every) + "s) fill(none)";
  FleetOfSeries::compare(co_await fleet.influxql(machine, text, level), lines_of(windows), text);
  FleetLines wanted;
  for (const auto& [name, peak] : peaks)
    wanted.push_back(name + to_string(-peak.second) + "," + to_string(peak.first) + ",");
  text = "SELECT max(i)" + rest + " GROUP BY device";
  FleetOfSeries::compare(co_await fleet.influxql(machine, text, level), wanted, text);
  text = "SELECT device, count(i) AS n, sum(i) AS a, sum(v) AS b, min(v) AS c, max(i) AS d FROM k.m WHERE time >= " +
         to_string(1000 * from) + " AND time < " + to_string(1000 * until) + test + " GROUP BY series ALLOW FILTERING";
  const std::vector<std::pair<std::string, char>> columns{{"device", 't'}, {"n", 'i'}, {"a", 'i'},
                                                          {"b", 'd'},      {"c", 'd'}, {"d", 'i'}};
  FleetOfSeries::compare(co_await fleet.cql(machine, text, columns, level), lines_of(whole), text);
}

// Few rows pass, or very many.
Task<void> check_passing_rows(FleetOfSeries& fleet, int64_t end) {
  const int64_t limit = fleet.below(4) == 0 ? fleet.below(3000) : 2999 - fleet.below(200);
  const int only = fleet.below(2) == 0 ? fleet.below(3) : -1;
  const int64_t from = fleet.below(static_cast<int>(end / 2));
  const bool descends = only >= 0 && fleet.below(2) == 0;
  FleetLines wanted;
  for (const auto& [number, device] : fleet.devices)
    for (const auto& [second, reading] : device.readings)
      if ((only < 0 || only == number) && second >= from && reading.quarters > limit)
        wanted.push_back(device.tags.at("device") + "," + to_string(second) + "," + to_string(reading.quarters) + ",");
  const std::string text = "SELECT * FROM k.m" + (only < 0 ? " WHERE " : FleetOfSeries::where(only) + " AND ") +
                           "time >= " + to_string(1000 * from) + " AND v > " +
                           to_string(static_cast<double>(limit) / 4) + (descends ? " ORDER BY time DESC" : "") +
                           " ALLOW FILTERING";
  const std::vector<std::pair<std::string, char>> columns{{"device", 't'}, {"time", 's'}, {"v", 'd'}};
  FleetLines found =
      co_await fleet.cql(fleet.any_machine(), text, columns, kFleetLevels[static_cast<size_t>(fleet.below(2))]);
  if (descends) std::ranges::reverse(found);
  if (only >= 0) CHECK_MESSAGE(found == wanted, text);  // in their order
  FleetOfSeries::compare(found, wanted, text);
}

Task<void> play_aggregates(FleetOfSeries& fleet) {
  constexpr int kDevices = 3, kSecondsAtOnce = 1500;
  if (fleet.below(2) == 0) co_await write_passing_rows(fleet, 0, kDevices);
  for (int64_t end = kSecondsAtOnce; end <= int64_t{4} * kSecondsAtOnce; end += kSecondsAtOnce) {
    co_await fleet.report(0, kDevices, end - kSecondsAtOnce, end);
    for (size_t machine = 0; machine < fleet.cluster.size(); ++machine)
      if (fleet.below(4) != 0) co_await fleet.flush(machine);
    for (int i = fleet.below(3); i > 0; --i) {
      const int device = fleet.below(kDevices);
      const int64_t second = fleet.below(static_cast<int>(end) - 300);
      if (i == 1) co_await fleet.report(device, device + 1, second, second + 1 + fleet.below(20));
      if (i == 2) co_await fleet.delete_readings(device, second, second + 1 + fleet.below(300));
    }
    const size_t machine = fleet.any_machine();
    if (fleet.below(2) == 0) co_await fleet.flush(machine);
    if (fleet.below(4) == 0) co_await fleet.compact(machine);
    if (fleet.below(4) == 0) co_await fleet.restart(machine, 1);
    for (int i = 0; i < 5; ++i) {
      co_await check_aggregate(fleet, end);
      co_await check_passing_rows(fleet, end);
    }
  }
}

// Lookups in the block cache, for a query that has run before.
Task<uint64_t> blocks_for(FleetOfSeries& fleet, std::function<Task<FleetLines>()> query, size_t rows) {
  const auto looks = [&fleet] {
    const auto cache = fleet.cluster.node(0).counts().cache;
    return cache.hits + cache.misses;
  };
  co_await query();
  const uint64_t before = looks();
  CHECK_EQ((co_await query()).size(), rows);
  co_return looks() - before;
}

Task<void> flush_and_rest(FleetOfSeries& fleet) {
  co_await fleet.flush(0);
  co_await fleet.pass(seconds(2));
}

}  // namespace

TEST_CASE(
    "sim: queries by tag agree with the readings, through deletions, retention, power cuts and damage to the index") {
  for (const uint64_t seed : seeds(8)) {
    const size_t machines = seed % 4 == 0 ? 3 : 1;
    with_fleet_of_series(seed, {.machines = machines, .shards = 2, .factor = static_cast<uint32_t>(machines)},
                         play_tag_queries);
  }
}

TEST_CASE("sim: aggregates agree with the readings, whichever blocks and files their summaries let them skip") {
  for (const uint64_t seed : seeds(6)) {
    const size_t machines = seed % 6 == 0 ? 3 : 1;
    with_fleet_of_series(seed, {.machines = machines, .factor = static_cast<uint32_t>(machines)}, play_aggregates);
  }
}

TEST_CASE(
    "sim: a quorum finds a series by tags that only the replicas together have, and not by one that was replaced") {
  with_fleet_of_series(1, {.machines = 2, .factor = 2}, [](FleetOfSeries& fleet) -> Task<void> {
    co_await fleet.report(0, 200, 0, 1);
    for (const size_t machine : {0, 1}) co_await fleet.flush(machine);
    co_await fleet.pass(seconds(2));
    const auto holds = [](const char* kind, const char* site) {
      const std::string both = std::string("kind = '") + kind + "' AND site = '" + site + "'";
      return TagCondition{both, both, [=](DeviceTags tags) { return tags["kind"] == kind && tags["site"] == site; }};
    };
    for (const int device : {7, 8}) {
      co_await fleet.write_alone(0, "UPDATE k.m SET kind = 'new'" + FleetOfSeries::where(device));
      co_await fleet.write_alone(1, "UPDATE k.m SET site = 'moved'" + FleetOfSeries::where(device));
      fleet.devices[device].tags["kind"] = "new";
      fleet.devices[device].tags["site"] = "moved";
      if (device == 8) co_await check_tag_query(fleet, 0, holds("k2", "s0"), Consistency::quorum);
      co_await check_tag_query(fleet, 0, holds("new", "moved"), Consistency::quorum);
    }
    co_await fleet.write_alone(1, "UPDATE k.m SET site = 'far'" + FleetOfSeries::where(9));
    fleet.devices[9].tags["site"] = "far";
    co_await check_tag_values(fleet, 0, "site", 0, Consistency::quorum);
  });
}

TEST_CASE("sim: one device, a tag's values and a threshold that no row meets cost a few blocks, also after a restart") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    co_await fleet.report(0, 8000, 0, 2);
    co_await flush_and_rest(fleet);
    const auto influxql = [&fleet](const char* text) {
      return [&fleet, text] { return fleet.influxql(0, text, Consistency::one); };
    };
    const auto cql = [&fleet](const char* text) {
      return [&fleet, text] { return fleet.cql(0, text, {}, Consistency::one); };
    };
    const uint64_t of_scan = co_await blocks_for(fleet, influxql("SELECT i FROM m WHERE device !~ /d/"), 0);
    CHECK_GT(of_scan, 200);
    for (int start = 0; start < 2; ++start) {
      CHECK_LT(co_await blocks_for(fleet, influxql("SELECT i FROM m WHERE device = 'd77'"), 2), 15);
      CHECK_LT(co_await blocks_for(fleet, influxql("SELECT i FROM m WHERE kind = 'k2' AND device = 'd77'"), 2), 20);
      CHECK_LT(co_await blocks_for(fleet, influxql("SELECT i FROM m WHERE device =~ /^d.777$/"), 14), of_scan / 3);
      CHECK_LT(co_await blocks_for(fleet, influxql("SHOW TAG VALUES FROM m WITH KEY = kind"), 3), 20);
      CHECK_LT(co_await blocks_for(fleet, cql("SELECT * FROM k.m WHERE device = 'd77' ALLOW FILTERING"), 2), 15);
      CHECK_LT(co_await blocks_for(fleet, cql("SELECT max(i) FROM k.m WHERE device = 'd77' ALLOW FILTERING"), 1), 15);
      CHECK_EQ(co_await blocks_for(fleet, influxql("SELECT * FROM m WHERE i > 100"), 0), 0);
      CHECK_EQ(co_await blocks_for(fleet, cql("SELECT * FROM k.m WHERE i > 100 ALLOW FILTERING"), 0), 0);
      const std::vector<std::string> files = fleet.index_files(0);
      co_await fleet.restart(0, 1);
      co_await fleet.pass(seconds(2));
      CHECK(fleet.index_files(0) == files);
    }
  });
}

TEST_CASE("sim: a start reads the series of few files again, however many flushes had no new one") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    co_await fleet.change(
        "ALTER TABLE k.m WITH compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}");
    std::vector<std::string> first;
    for (int64_t second = 0; second < 8; ++second) {
      co_await fleet.report(0, 8000, second, second + 1);
      co_await flush_and_rest(fleet);
      if (second == 0) first = fleet.index_files(0);
    }
    const std::vector<std::string> files = fleet.index_files(0);
    CHECK((files.size() == first.size() + 1 && std::ranges::includes(files, first)));
    co_await fleet.restart(0, 1);
    co_await fleet.pass(seconds(2));
    CHECK(fleet.index_files(0) == files);
    const TagCondition one{"device = 'd7'", "device = 'd7'", [](DeviceTags tags) { return tags["device"] == "d7"; }};
    co_await check_tag_query(fleet, 0, one, Consistency::one);
  });
}

TEST_CASE(
    "sim: a user's table is found by a static column that was added later, and one that keeps changing rewrites no "
    "index") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    co_await fleet.change("DROP TABLE k.m");
    co_await fleet.change("CREATE TABLE k.m (id blob, at timestamp, v int, PRIMARY KEY (id, at))");
    const auto write = [&fleet](std::string columns, std::function<std::string(int)> values) -> Task<void> {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (int id = 0; id < 300; ++id)
        batch += "INSERT INTO k.m (id, at, " + columns + ") VALUES (intAsBlob(" + to_string(id) + "), 1, " +
                 values(id) + ");";
      co_await fleet.change(batch + "APPLY BATCH");
    };
    const auto expect_on_floor = [&fleet](const char* floor, size_t rows) -> Task<void> {
      const std::string text = std::string("SELECT v FROM k.m WHERE floor = ") + floor + " ALLOW FILTERING";
      CHECK_EQ((co_await fleet.cql(0, text, {}, Consistency::one)).size(), rows);
    };
    co_await write("v", [](int id) { return to_string(id); });
    co_await fleet.change("ALTER TABLE k.m ADD (floor int STATIC, seen bigint STATIC)");
    co_await write("floor", [](int id) { return to_string(id / 3); });
    co_await expect_on_floor("7", 3);
    co_await flush_and_rest(fleet);
    const std::vector<std::string> files = fleet.index_files(0);
    CHECK_EQ(files.size(), 1);
    for (int round = 0; round < 3; ++round) {
      co_await write("floor, seen", [round](int id) { return to_string(id / 3) + ", " + to_string(round); });
      co_await flush_and_rest(fleet);
      if (round == 1) co_await fleet.restart(0, 1);
      co_await expect_on_floor("8", 3);
    }
    CHECK(fleet.index_files(0) == files);
    CHECK_EQ((co_await fleet.cql(0, "SELECT v FROM k.m WHERE seen = 2 ALLOW FILTERING", {}, Consistency::one)).size(),
             300);
  });
}

TEST_CASE("sim: the index of series is written only for new series, and goes with its series and its table") {
  with_fleet_of_series(1, {.machines = 1, .factor = 1}, [](FleetOfSeries& fleet) -> Task<void> {
    SimDisk& disk = fleet.cluster.world(0).disk;
    co_await fleet.report(0, 3000, 0, 1);
    co_await flush_and_rest(fleet);
    const std::vector<std::string> first = fleet.index_files(0);
    CHECK_EQ(first.size(), 1);
    for (int64_t second = 1; second < 4; ++second) {
      co_await fleet.report(0, 3000, second, second + 1);
      co_await flush_and_rest(fleet);
    }
    co_await fleet.compact(0);
    CHECK(fleet.index_files(0) == first);
    for (int device = 3000; device < 3005; ++device) {
      co_await fleet.report(device, device + 1, 4, 5);
      co_await flush_and_rest(fleet);
    }
    const std::vector<std::string> later = fleet.index_files(0);
    CHECK((later.size() == 2 && later.front() == first.front()));
    CHECK(fleet.cluster.world(0).log.warnings_of("storage").empty());

    for (const char* statement : {"TRUNCATE k.m", "DROP TABLE k.m"}) {
      co_await fleet.report(0, 100, 5, 6);
      co_await flush_and_rest(fleet);
      const std::vector<std::string> files = fleet.index_files(0);
      CHECK(!files.empty());
      co_await fleet.change(statement);
      co_await fleet.pass(seconds(2));
      for (const std::string& path : files) CHECK(!disk.exists(path).value());
    }
  });
}

}  // namespace ringlet::sim
