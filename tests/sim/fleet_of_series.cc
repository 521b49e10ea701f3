// Every change waits a moment, so that the next one has a later timestamp on any node.
#include "tests/sim/fleet_of_series.h"

#include <bit>
#include <cmath>

#include "core/features/ingest/service/ingest.h"
#include "core/storage/series_index/series_index.h"
#include "tests/sim/combined_scene.h"

namespace ringlet::sim {

using std::to_string;

Task<void> FleetOfSeries::start() {
  co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
  for (size_t machine = 1; machine < cluster.size(); ++machine) co_await cluster.join(machine);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
  be_patient(seconds(30));
  co_await change(
      "CREATE TABLE k.m (series text, time timestamp, nanos int, device text STATIC, kind text STATIC, site text "
      "STATIC, "
      "i bigint, v double, PRIMARY KEY (series, time, nanos))");
  co_await pass(seconds(1));
}

std::map<std::string, std::string> FleetOfSeries::tags_of(int device) {
  std::map<std::string, std::string> tags{{"device", "d" + to_string(device)}, {"kind", "k" + to_string(device % 3)}};
  if (device % 11 != 5) tags["site"] = "s" + to_string(device / 10);
  return tags;
}

std::string FleetOfSeries::where(int device) {
  std::string key;
  for (const auto& [tag, value] : tags_of(device))
    key.append(key.empty() ? "" : ",").append(tag).append("=").append(value);
  return " WHERE series = '" + key + "'";
}

Task<void> FleetOfSeries::report(int first, int end, int64_t from, int64_t until) {
  std::string lines;
  for (int number = first; number < end; ++number) {
    Device& device = devices[number];
    std::string head = "m";
    for (const auto& [tag, value] : tags_of(number))
      head.append(",").append(tag).append("=").append(device.tags[tag] = value);
    for (int64_t second = from; second < until; ++second) {
      const Reading reading = device.readings[second] = {(second / 500 * 100) + below(100), below(4000) - 1000};
      lines += head + " i=" + to_string(reading.i) + "i,v=" + to_string(static_cast<double>(reading.quarters) / 4) +
               " " + to_string(second) + "\n";
    }
  }
  require_ok(co_await cluster.ask(any_machine(), [&lines](Node& node) -> Task<Status> {
    auto& points = node.service<ingest::Ingest>();
    ingest::LineSource source("k", 1'000'000'000, points.arrival_ns());
    source.feed(lines, true);
    const ingest::Writer writer{.level = Consistency::all};
    co_return co_await points.store(source, writer);
  }));
  co_await pass(millis(5));
}

Task<void> FleetOfSeries::change(std::string statement) {
  co_await run(any_machine(), std::move(statement), Consistency::all);
  co_await pass(millis(5));
}

Task<void> FleetOfSeries::set_tag(int device, std::string tag, std::string value) {
  if (!devices.contains(device)) co_return;
  co_await change("UPDATE k.m SET " + tag + " = '" + value + "'" + where(device));
  devices[device].tags[tag] = value;
}

Task<void> FleetOfSeries::delete_device(int device) {
  co_await change("DELETE FROM k.m" + where(device));
  devices.erase(device);
}

Task<void> FleetOfSeries::delete_readings(int device, int64_t from, int64_t until) {
  if (!devices.contains(device)) co_return;
  co_await change("DELETE FROM k.m" + where(device) + " AND time >= " + to_string(1000 * from) + " AND time < " +
                  to_string(1000 * until));
  auto& readings = devices[device].readings;
  readings.erase(readings.lower_bound(from), readings.lower_bound(until));
}

TableRef FleetOfSeries::table(size_t machine) {
  return cluster.node(machine).node().catalog().schema()->table("k", "m");
}

Task<void> FleetOfSeries::flush(size_t machine) {
  const TableRef held = table(machine);
  require_ok(co_await cluster.ask(machine, [&](Node&) { return cluster.node(machine).flush(*held); }));
}

Task<void> FleetOfSeries::compact(size_t machine) {
  const TableRef held = table(machine);
  require_ok(co_await cluster.ask(machine, [&](Node&) { return cluster.node(machine).compact(*held); }));
}

Task<void> FleetOfSeries::restart(size_t machine, size_t shards) {
  co_await cluster.crash(machine);
  cluster.set_shards(machine, shards);
  co_await cluster.wake(machine, rng_.below(1000));
  if (cluster.size() == 1) co_return;
  co_await settle(cluster, cluster.size());
  co_await pass(seconds(10));
}

std::vector<std::string> FleetOfSeries::index_files(size_t machine) {
  const std::string folder = sstable_folder(series_index_of(table(machine)->id));
  std::vector<std::string> paths;
  for (const std::string& name : cluster.world(machine).disk.list(folder).value_or(std::vector<std::string>{}))
    if (name.ends_with(".sst")) paths.push_back(std::string(folder).append("/").append(name));
  return paths;
}

Task<Status> FleetOfSeries::write(const influxql::SeriesHead& head, bool /*begins_series*/,
                                  std::span<const influxql::Value> rows) {
  using enum influxql::ValueType;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i % head.columns.size() == 0) {
      shown_.emplace_back();
      for (const auto& tag : head.tags) shown_.back().append(tag.second).append(",");
    }
    const influxql::Value value = rows[i];
    if (value.type == text)
      shown_.back() += value.text();
    else if (value.type == real)
      shown_.back() += to_string(std::llround(4 * value.real()));
    else if (!value.is_null())
      shown_.back() += to_string(value.integer() / (value.type == time ? 1'000'000'000 : 1));
    shown_.back() += ',';
  }
  co_return Status{};
}

Task<FleetOfSeries::Lines> FleetOfSeries::influxql(size_t machine, std::string text, Consistency level) {
  const auto statements = influxql::parse(text);
  require_ok(statements ? Status{} : fail(statements.error()));
  require_ok(co_await cluster.ask(machine, [&](Node& node) -> Task<Status> {
    MemoryBudget memory(64 << 20);
    RequestContext context = cluster.node(machine).context();
    context.memory = &memory;
    const influxql::RunOptions options{.who = {kNodeItself}, .database = "k", .level = level};
    co_return co_await influxql::run(node, statements->front(), options, *this, context);
  }));
  co_return std::exchange(shown_, {});
}

Task<FleetOfSeries::Lines> FleetOfSeries::cql(size_t machine, std::string text,
                                              std::vector<std::pair<std::string, char>> columns, Consistency level) {
  combined::Records records;
  const combined::Select select{.text = text, .level = level, .page_rows = below(2) == 0 ? 5000 : 7 + below(40)};
  require_ok(co_await cluster.ask(machine, [&](Node& node) { return combined::select_on(node, select, records); }));
  Lines lines;
  for (const auto& record : records) {
    std::string& line = lines.emplace_back();
    for (const auto& [name, type] : columns) {
      const auto found = record.find(name);
      if (found != record.end() && type == 't') line += found->second;
      if (found != record.end() && type != 't') {
        const auto word = load_big<int64_t>(found->second.data());
        line +=
            to_string(type == 'd' ? std::llround(4 * std::bit_cast<double>(word)) : word / (type == 's' ? 1000 : 1));
      }
      line += ',';
    }
  }
  co_return lines;
}

void FleetOfSeries::compare(Lines found, Lines wanted, const std::string& query) {
  std::ranges::sort(found);
  std::ranges::sort(wanted);
  const auto [got, want] = std::ranges::mismatch(found, wanted);
  CHECK_MESSAGE((got == found.end() ? "the end" : *got) == (want == wanted.end() ? "the end" : *want), query);
}

void with_fleet_of_series(uint64_t seed, ClusterOptions options,
                          const std::function<Task<void>(FleetOfSeries&)>& play) {
  options.services = true;
  run_cluster(seed, options, [&](SimCluster& cluster) -> Task<void> {
    FleetOfSeries fleet(cluster, seed);
    co_await fleet.start();
    co_await play(fleet);
  });
}

}  // namespace ringlet::sim
