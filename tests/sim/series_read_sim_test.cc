// Reads of series, compared with a model that folds the rows of a plain SELECT.
#include <doctest/doctest.h>

#include "core/base/murmur3.h"
#include "core/data/keys.h"
#include "core/replication/series/series_read.h"
#include "tests/sim/combined_scene.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {
namespace {

using namespace series;
using std::to_string;
using Lines = std::vector<std::string>;
using Wants = Scan::Wants;

constexpr int kSeries = 6, kRows = 300;
constexpr Needs kNeedsAll = kNeedsCount | kNeedsSum | kNeedsMin | kNeedsMax | kNeedsFirst | kNeedsLast;

struct ModelRow {
  int64_t millis = 0, nanos = 0;
  std::map<ColumnId, int64_t> values{};  // all are whole numbers, also in the columns of doubles and text
};
struct ModelSeries {
  bool has_static = false;
  std::vector<ModelRow> rows;
};

std::string line_of(std::string line, const Numbers& numbers) {
  for (const int64_t number : numbers) line += " " + to_string(number);
  return line;
}

struct SeriesScene : StatementScene, TraceSink {
  SeriesScene(SimCluster& machines, uint64_t seed) : StatementScene{machines}, rng(seed) {}
  void event(std::string activity) override {
    repairs += activity.contains("differ") ? 1 : 0;
    refolds += activity.contains("folding it again") ? 1 : 0;
  }
  void parameter(const char* /*name*/, std::string /*value*/) override {}
  int below(int bound) { return static_cast<int>(rng.below(static_cast<uint64_t>(bound))); }
  ColumnId id(const char* name) const { return table->find(name)->id; }

  Task<void> create(bool descends = false, size_t outsiders = 0) {
    co_await cluster.found({table_of(1, "t", native_type(TypeKind::int_))});
    for (size_t machine = 1; machine < cluster.size() - outsiders; ++machine) co_await cluster.join(machine);
    if (cluster.size() > 1) co_await settle(cluster, cluster.size() - outsiders);
    be_patient(seconds(20));
    co_await run(0,
                 "CREATE TABLE k.s (k text, t timestamp, n int, tag int STATIC, d double, f float, i int, x text, "
                 "PRIMARY KEY (k, t, n))" +
                     std::string(descends ? " WITH CLUSTERING ORDER BY (t DESC, n ASC)" : ""));
    co_await pass(seconds(1));
    table = cluster.node(0).node().catalog().schema()->table("k", "s");
  }

  Task<void> append(int round) {
    for (int k = round % 2; k < kSeries; ++k) {
      std::string batch = "BEGIN UNLOGGED BATCH ";
      for (int row = round * kRows; row < (round + 1) * kRows; ++row) {
        const std::string value = to_string(below(90) - 20);
        batch += std::string("INSERT INTO k.s (k, t, n, f, x, ") + (k % 2 == 0 || below(4) != 0 ? "d" : "i") +
                 ") VALUES ('" + to_string(k) + "', " + to_string(row / 2 * 10 - 500) + ", " +
                 to_string(row % 2 * 500 + below(1 + k)) + ", " + value + ", '" + value + "', " + value +
                 (k == 2 ? ") USING TTL 9999;" : ");");
      }
      co_await run(0, batch + "APPLY BATCH", Consistency::all);
    }
  }

  std::string random_change() {
    const std::string key = " WHERE k = '" + to_string(below(kSeries + 2)) + "'";
    const int time = below(kRows * 3 / 2) * 10 - 500;
    const std::string row = key + " AND t = " + to_string(time) + " AND n = 0";
    const Lines changes = {
        "UPDATE k.s SET d = " + to_string(below(999)) + row,
        "UPDATE k.s USING TTL 1 SET d = 5, i = 6" + row,
        "UPDATE k.s SET tag = 1" + key,
        "DELETE d FROM k.s" + row,
        "DELETE FROM k.s" + row,
        "DELETE FROM k.s" + key + " AND t > " + to_string(time) + " AND t < " + to_string(time + 200)};
    return below(30) == 0 ? "DELETE FROM k.s" + key : changes[static_cast<size_t>(below(6))];
  }

  Task<void> flush(size_t machine) {
    require_ok(co_await cluster.ask(machine, [&](Node&) { return cluster.node(machine).flush(*table); }));
  }

  Task<void> load_model(size_t machine) {
    combined::Records records;
    const combined::Select select{.text = "SELECT * FROM k.s", .level = Consistency::one};
    require_ok(co_await cluster.ask(machine, [&](Node& node) { return combined::select_on(node, select, records); }));
    model.clear();
    for (auto& record : records) {
      Bytes prefix;
      append_partition_prefix(token_of(record["k"]), record["k"], prefix);
      model[prefix].has_static = record.contains("tag");
      if (!record.contains("t")) continue;
      const auto bits = [&](const char* name) { return load_big<int32_t>(record[name].data()); };
      ModelRow row{load_big<int64_t>(record["t"].data()), bits("n")};
      row.values[id("t")] = row.millis;
      if (record.contains("i")) row.values[id("i")] = row.values[id("d")] = bits("i");
      if (record.contains("d"))
        row.values[id("d")] = std::lround(std::bit_cast<double>(load_big<Word>(record["d"].data())));
      if (record.contains("f")) row.values[id("f")] = std::lround(std::bit_cast<float>(bits("f")));
      if (record.contains("x")) row.values[id("x")] = std::stoi(record["x"]);
      model[prefix].rows.push_back(row);
    }
  }

  Scan whole_scan(Wants wants) const {
    return {.wants = wants,
            .ranges = {{}},
            .axis = TimeAxis{id("t"), id("n")},
            .fields = {{id("d"), id("i"), kNeedsAll}},
            .counts_rows = true};
  }

  Scan random_scan() {
    Scan scan = whole_scan(below(2) == 0 ? Wants::summaries : static_cast<Wants>(below(3)));
    scan.windows.tick = static_cast<Tick>(below(2));
    const int64_t milli = ticks_per_second(scan.windows.tick) / 1000;
    if (below(2) == 0) scan.times.first = (below(300) * 10 - 600) * milli + below(2);
    if (below(2) == 0) scan.times.last = (below(300) * 10 + 1000) * milli - below(2);
    for (const char* name : {"f", "i", "x", "t"})
      if (below(4) == 0) scan.fields.push_back({id(name), {}, *name == 'x' ? kNeedsLast : kNeedsAll});
    scan.counts_rows = below(3) != 0;
    if (scan.counts_rows) scan.windows.length = milli * below(4) * below(50);
    for (const Needs end = below(2) == 0 ? kNeedsFirst : kNeedsLast; ScanField & field : scan.fields)
      if (!scan.counts_rows) field.needs = end;
    if (below(2) == 0) add_test(scan);
    if (below(2) == 0) scan.rows_hint = static_cast<uint32_t>(1 + below(20));
    if (below(2) == 0) {
      scan.ranges.clear();
      for (const auto& [prefix, _] : model)
        if (below(3) != 0) scan.ranges.insert(scan.ranges.begin(), {.first_prefix = prefix, .one_partition = true});
    }
    for (ReadRange& range : scan.ranges) {
      range.reversed = below(2) == 0;
      range.static_row = below(2) == 0;
    }
    return scan;
  }

  // Of a field that the scan has, or of one that it reads only for the test.
  void add_test(Scan& scan) {
    if (below(2) == 0 && std::ranges::count(scan.fields, id("i"), &ScanField::column) == 0)
      scan.fields.push_back({id("i")});
    const auto field = static_cast<uint32_t>(below(static_cast<int>(scan.fields.size())));
    if (scan.fields[field].column == id("x")) return;
    std::vector<int64_t> values{0};
    for (const auto& [prefix, one] : model)
      for (const ModelRow& row : one.rows)
        if (row.values.contains(scan.fields[field].column)) values.push_back(row.values.at(scan.fields[field].column));
    const auto drawn_rank = [&] {
      return rank_of(scan.fields[field], values[static_cast<size_t>(below(static_cast<int>(values.size())))]);
    };
    const uint64_t one = drawn_rank(), other = below(4) == 0 ? one : drawn_rank();
    scan.tests.push_back({field, {std::min(one, other), std::max(one, other)}});
    if (scan.fields.back().needs == 0 && field + 1 != scan.fields.size()) scan.fields.pop_back();
  }

  uint64_t rank_of(const ScanField& field, int64_t value) const {
    const bool is_real = field.column == id("d") || field.column == id("f");
    return is_real ? rank_of_word(WordOrder::doubles, word_of(static_cast<double>(value)))
                   : rank_of_word(WordOrder::integers, word_of(value));
  }

  bool passes(const Scan& scan, const ModelRow& row) const {
    return std::ranges::all_of(scan.tests, [&](const ScanTest& test) {
      const auto value = row.values.find(scan.fields[test.field].column);
      if (value == row.values.end()) return false;
      const uint64_t rank = rank_of(scan.fields[test.field], value->second);
      return test.ranks.low <= rank && rank <= test.ranks.high;
    });
  }

  static std::string expected_window(const Scan& scan, Time first, const std::multimap<Time, const ModelRow*>& rows) {
    Numbers all{first, scan.counts_rows ? std::ssize(rows) : 0};
    for (const ScanField& field : scan.fields) {
      Numbers values;
      int64_t sum = 0;
      for (const auto& [_, row] : rows)
        if (row->values.contains(field.column)) sum += values.emplace_back(row->values.at(field.column));
      if (values.empty() || field.needs == 0) continue;
      if (field.needs == kNeedsAll)
        all.insert(all.end(),
                   {std::ssize(values), sum, std::ranges::min(values), std::ranges::max(values), values.front()});
      all.push_back(field.needs == kNeedsFirst ? values.front() : values.back());
    }
    return line_of("window", all);
  }

  Lines expected_items(const Scan& scan, const ModelSeries& one) const {
    Lines lines;
    Windows cut = *Windows::make(scan.windows);
    std::map<Time, std::multimap<Time, const ModelRow*>> windows;
    for (const ModelRow& row : one.rows) {
      const Time time = scan.windows.tick == Tick::nanosecond ? row.millis * 1'000'000 + row.nanos : row.millis;
      if (!scan.times.contains(time) || !passes(scan, row)) continue;
      if (scan.wants == Wants::partitions) return {"has rows"};
      if (scan.wants == Wants::summaries) {
        windows[cut.at(time).first].emplace(time, &row);
        continue;
      }
      Numbers all{time};
      for (const ScanField& field : scan.fields)
        all.push_back(row.values.contains(field.column) ? row.values.at(field.column) : INT64_MIN);
      lines.push_back(line_of("point", all));
    }
    for (const auto& [first, rows] : windows) lines.push_back(expected_window(scan, first, rows));
    if (!windows.empty() && table->clustering.front().descending) std::ranges::reverse(lines);
    return lines;
  }

  Lines expected(const Scan& scan, size_t limit) const {
    Lines lines;
    for (const ReadRange& range : scan.ranges)
      for (const auto& [prefix, one] : model) {
        if (range.one_partition && range.first_prefix != prefix) continue;
        Lines items = expected_items(scan, one);
        if (range.reversed) std::ranges::reverse(items);
        items.resize(std::min(items.size(), limit));
        const bool has_static = range.static_row && one.has_static;
        if (has_static || !items.empty()) lines.push_back(to_hex(prefix) + (has_static ? " static" : ""));
        lines.insert(lines.end(), items.begin(), items.end());
      }
    return lines;
  }

  void describe(const Scan& scan, const Piece& piece, Lines& lines) const {
    const auto kind = [&](size_t f) {
      return scan.fields[f].column == id("t") ? Kind::integer : kind_of(*table->find(scan.fields[f].column)->type);
    };
    const auto number = [&](size_t f, Word word) -> int64_t {
      return kind(f) == Kind::bytes ? std::stoi(piece.bytes.at(static_cast<size_t>(word)))
                                    : std::lround(real_of(kind(f), word));
    };
    if (scan.wants == Wants::partitions && piece.has_rows) lines.emplace_back("has rows");
    for (size_t row = 0; row < piece.times.size(); ++row) {
      Numbers all{piece.times[row]};
      for (size_t f = 0; f < scan.fields.size(); ++f)
        all.push_back(piece.columns[f].has(row) ? number(f, piece.columns[f].values[row]) : INT64_MIN);
      lines.push_back(line_of("point", all));
    }
    for (auto s = piece.summaries.begin(); const SummaryWindow& window : piece.windows) {
      Numbers all{window.first, scan.counts_rows ? integer_of(window.rows) : 0};
      for (size_t f = 0; f < scan.fields.size(); ++f, ++s) {
        if (s->count == 0 || scan.fields[f].needs == 0) continue;
        if (scan.fields[f].needs == kNeedsAll)
          all.insert(all.end(), {integer_of(s->count), std::lround(s->sum(kind(f))), number(f, s->min.value),
                                 number(f, s->max.value), number(f, s->first.value)});
        all.push_back(number(f, scan.fields[f].needs == kNeedsFirst ? s->first.value : s->last.value));
      }
      lines.push_back(line_of("window", all));
    }
  }

  // Takes at most `limit` points or windows of each partition.
  Task<void> check(size_t machine, Scan scan, Consistency level, size_t limit = 9999) {
    Lines found;
    const auto work = [&](Node& node) -> Task<Status> {
      RequestContext context = cluster.node(machine).context();
      context.trace = this;
      scan.now = cluster.node(machine).now();
      CO_TRY(const auto read, co_await read_series(node.coordinator(ShardId{0}), table, scan,
                                                   {cluster.node(machine).wishes().factor, level}, context));
      for (size_t end = 0;;) {
        CO_TRY(const Piece* const piece, co_await read->next());
        if (piece == nullptr) break;
        if (piece->begins_partition)
          found.push_back(to_hex(piece->prefix) + (piece->static_row.empty() ? "" : " static"));
        if (piece->begins_partition) end = found.size() + limit;
        describe(scan, *piece, found);
        if (found.size() >= end) read->skip_partition();
        found.resize(std::min(found.size(), end));
        if (const auto victim = std::exchange(cut_off_in_read, {})) cut_off(*victim);
      }
      rows_from_columns += read->counts().rows_from_columns;
      co_await read->close();
      co_return Status{};
    };
    require_ok(co_await cluster.ask(machine, work));
    const Lines wanted = expected(scan, limit);
    const auto [got, want] = std::ranges::mismatch(found, wanted);
    CHECK((got == found.end() ? "the end" : *got) == (want == wanted.end() ? "the end" : *want));
  }

  Task<uint64_t> traffic_of(Consistency level) {
    const uint64_t before = cluster.world(0).net.totals().bytes;
    co_await check(0, whole_scan(Wants::summaries), level);
    co_return cluster.world(0).net.totals().bytes - before;
  }

  SeededRng rng;
  TableRef table;
  std::map<Bytes, ModelSeries> model;
  uint64_t repairs = 0, refolds = 0, rows_from_columns = 0;
  std::optional<size_t> cut_off_in_read;
};

void with_series(uint64_t seed, ClusterOptions options, Task<void> (*play)(SeriesScene&)) {
  run_cluster(seed, options, [=](SimCluster& cluster) -> Task<void> {
    SeriesScene scene(cluster, seed);
    co_await play(scene);
  });
}

Task<void> compare_random_scans(SeriesScene& scene) {
  const size_t machines = scene.cluster.size();
  for (size_t machine = 0; machine < machines; ++machine) scene.cluster.set_shards(machine, 3 - machine % 3);
  co_await scene.create(scene.below(2) == 0);
  for (int round = 0; round < 3; ++round) {
    co_await scene.append(round);
    for (int i = scene.below(2) * 20; i > 0; --i) co_await scene.run(0, scene.random_change(), Consistency::all);
    for (size_t machine = 0; machine < machines; ++machine)
      if (machine == 0 || scene.below(2) == 0) co_await scene.flush(machine);
  }
  for (int i = 0; i < 20; ++i) co_await scene.run(0, scene.random_change(), Consistency::all);
  co_await scene.pass(seconds(3));
  co_await scene.load_model(0);
  constexpr Consistency kLevels[] = {Consistency::one, Consistency::quorum, Consistency::all};
  for (size_t i = 0; i < 60; ++i) {
    const size_t limit = scene.below(2) == 0 ? 9999 : static_cast<size_t>(1 + scene.below(30));
    const Consistency level = kLevels[scene.below(3)];
    co_await scene.check(i % machines, scene.random_scan(), level, limit);
  }
  CHECK(scene.repairs + scene.refolds == 0);
  CHECK(scene.rows_from_columns > 0);
}

// Readings of the series 'long', whose values are their times.
std::string readings_between(int first, int end) {
  std::string batch = "BEGIN UNLOGGED BATCH ";
  for (int time = first; time < end; ++time)
    batch += "INSERT INTO k.s (k, t, n, i) VALUES ('long', " + to_string(time) + ", 0, " + to_string(time) + ");";
  return batch + "APPLY BATCH";
}

Task<int> write_long_series(SeriesScene& scene) {
  constexpr int kLongRows = 30 * kRows;
  for (int first = 0; first < kLongRows; first += kRows)
    co_await scene.run(0, readings_between(first, first + kRows), Consistency::all);
  for (size_t machine = 0; machine < scene.cluster.size(); ++machine) co_await scene.flush(machine);
  co_return kLongRows;
}

Task<void> lack_newest_readings(SeriesScene& scene, bool descends) {
  for (const size_t machine : {0, 1})
    if (descends) scene.cluster.node(machine).options().versions.supported = FormatVersion{3};
  co_await scene.create(descends);
  int rows = co_await write_long_series(scene);
  for (const size_t ahead : {0, 1}) {
    co_await scene.write_alone(ahead, readings_between(rows, rows + 3));
    rows += 3;
    co_await scene.load_model(ahead);
    const uint64_t bytes = co_await scene.traffic_of(Consistency::quorum);
    CHECK(bytes < static_cast<uint64_t>(rows));
    CHECK(std::exchange(scene.refolds, 0) == 1);
    co_await scene.check(1 - ahead, scene.whole_scan(Wants::summaries), Consistency::one);
  }
  CHECK(scene.repairs == 0);
  // New readings must not hide an older difference.
  for (const Wants wants : {Wants::summaries, Wants::points}) {
    co_await scene.write_alone(1, "DELETE FROM k.s WHERE k = 'long' AND n = 0 AND t = " + to_string(rows - 4000));
    co_await scene.write_alone(1, readings_between(rows, rows + 1));
    ++rows;
    co_await scene.load_model(1);
    co_await scene.check(0, scene.whole_scan(wants), Consistency::quorum);
  }
  CHECK(scene.repairs > 0);
}

Task<void> keep_reporting(SeriesScene& scene, int& acknowledged, const bool& stops) {
  while (!stops) {
    co_await scene.run(1, readings_between(acknowledged, acknowledged + 1), Consistency::quorum);
    ++acknowledged;
  }
}

}  // namespace

TEST_CASE("sim: a replica that lacks the newest readings costs only their rows, also in format version 3") {
  with_series(1, {.machines = 2, .factor = 2}, [](SeriesScene& scene) { return lack_newest_readings(scene, false); });
  with_series(1, {.machines = 2, .factor = 2}, [](SeriesScene& scene) { return lack_newest_readings(scene, true); });
}

TEST_CASE("sim: aggregates stay on the replicas while readings arrive, and count every acknowledged one") {
  with_series(1, {}, [](SeriesScene& scene) -> Task<void> {
    co_await scene.create();
    int acknowledged = co_await write_long_series(scene);
    bool stops = false;
    TaskGroup writer;
    writer.spawn(keep_reporting(scene, acknowledged, stops));
    int64_t seen = 0;
    for (size_t i = 0; i < 30; ++i) {
      seen = std::max<int64_t>(seen, acknowledged);
      const auto work = [&](Node& node) -> Task<Status> {
        RequestContext context = scene.cluster.node(i % 3).context();
        context.trace = &scene;
        const QueryOptions options{.consistency = i % 2 == 0 ? Consistency::all : Consistency::quorum};
        ClientState client;
        CO_TRY(const QueryResult answer,
               co_await node.processor(ShardId{0})
                   .query("SELECT count(i), sum(i) FROM k.s GROUP BY k", options, client, context));
        const Numbers found = numbers_in(answer);
        CHECK(found.at(0) >= seen);
        seen = found[0];
        CHECK(found[1] == seen * (seen - 1) / 2);
        co_return Status{};
      };
      require_ok(co_await scene.cluster.ask(i % 3, work));
    }
    CHECK(scene.refolds > 0);
    CHECK(scene.refolds <= 30);
    CHECK(scene.repairs == 0);
    stops = true;
    co_await writer.join();
  });
}

TEST_CASE("sim: aggregates stay on the replicas during a join, where a quorum is one replica more") {
  with_series(1, {.machines = 4}, [](SeriesScene& scene) -> Task<void> {
    co_await scene.create(false, 1);
    co_await scene.append(0);
    scene.cluster.node(3).options().info.transfer_bytes_per_second = 50;
    co_await scene.cluster.join(3);
    co_await scene.pass(seconds(5));
    co_await scene.load_model(0);
    co_await scene.flush(0);
    for (const Consistency level : {Consistency::quorum, Consistency::all}) {
      scene.rows_from_columns = 0;
      co_await scene.check(0, scene.whole_scan(Wants::summaries), level);
      CHECK(scene.rows_from_columns > (kSeries - 1) * kRows);
    }
    scene.cut_off(2);  // the joining node stands in
    scene.rows_from_columns = 0;
    co_await scene.check(0, scene.whole_scan(Wants::summaries), Consistency::quorum);
    CHECK(scene.rows_from_columns < (kSeries - 1) * kRows);
    scene.cluster.network.mend();
  });
}

TEST_CASE("sim: series reads equal the rows, and replicas agree however they store and shard them") {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    constexpr size_t kMachines[] = {1, 3, 4};
    with_series(seed, {.machines = kMachines[seed % 3], .shards = 3, .factor = seed % 3 == 0 ? 1u : 3u},
                compare_random_scans);
  }
}

TEST_CASE("sim: a series read repairs a stale replica, even if its sums are equal") {
  with_series(1, {.machines = 2, .shards = 2, .factor = 2}, [](SeriesScene& scene) -> Task<void> {
    co_await scene.create();
    co_await scene.append(0);
    const auto set = [](int first, int second) {
      return "BEGIN UNLOGGED BATCH UPDATE k.s SET d = " + to_string(first) +
             " WHERE k = '0' AND t = 10 AND n = 0; UPDATE k.s SET d = " + to_string(second) +
             " WHERE k = '0' AND t = 20 AND n = 0; APPLY BATCH";
    };
    co_await scene.run(0, set(1, 2), Consistency::all);
    co_await scene.flush(0);
    co_await scene.write_alone(1, set(2, 1));
    co_await scene.load_model(1);
    co_await scene.check(0, scene.whole_scan(Wants::summaries), Consistency::quorum);
    CHECK(scene.repairs == 1);
    co_await scene.check(0, scene.whole_scan(Wants::points), Consistency::one);
    for (size_t i = 0; i < 40; ++i) {
      const std::string change = scene.random_change();
      if (!change.contains("TTL")) co_await scene.write_alone(1, change);
      co_await scene.load_model(1);
      co_await scene.check(i % 2, scene.random_scan(), Consistency::quorum, i % 3 == 0 ? 25 : 9999);
    }
    CHECK(scene.repairs > 10);
  });
}

TEST_CASE("sim: a series read continues on another replica when one falls silent") {
  with_series(1, {}, [](SeriesScene& scene) -> Task<void> {
    co_await scene.create();
    co_await scene.append(0);
    co_await scene.load_model(0);
    for (const size_t victim : {1, 2}) {
      Scan scan = scene.whole_scan(Wants::points);
      scan.rows_hint = 7;
      scene.cut_off_in_read = victim;
      const Instant began = scene.cluster.scheduler.now();
      co_await scene.check(0, scan, Consistency::quorum);
      CHECK(scene.cluster.scheduler.now() < began + seconds(1));
      scene.cluster.network.mend();
      co_await scene.pass(seconds(20));
    }
  });
}

TEST_CASE("sim: replicas send partial results of series only from format version 3 on") {
  static constexpr auto kPlay = [](SeriesScene& scene, FormatVersion release) -> Task<void> {
    for (const size_t machine : {0, 1}) scene.cluster.node(machine).options().versions.supported = release;
    co_await scene.create();
    co_await scene.append(0);
    co_await scene.load_model(0);
    const bool has_sent_rows = co_await scene.traffic_of(Consistency::one) > 10 * kRows;
    CHECK(has_sent_rows == (release.raw < 3));
  };
  with_series(1, {.machines = 2, .factor = 1}, [](SeriesScene& scene) { return kPlay(scene, FormatVersion{2}); });
  with_series(1, {.machines = 2, .factor = 1}, [](SeriesScene& scene) { return kPlay(scene, FormatVersion{3}); });
}

TEST_CASE("sim: replicas test fields only from format version 5 on, and send their rows before") {
  static constexpr auto kPlay = [](SeriesScene& scene, FormatVersion release) -> Task<void> {
    for (const size_t machine : {0, 1}) scene.cluster.node(machine).options().versions.supported = release;
    co_await scene.create();
    co_await scene.append(0);
    co_await scene.load_model(0);
    Scan scan = scene.whole_scan(Wants::summaries);
    scan.tests = {{0, {scene.rank_of(scan.fields[0], 3), UINT64_MAX}}};
    const uint64_t before = scene.cluster.world(0).net.totals().bytes;
    co_await scene.check(0, scan, Consistency::one);
    CHECK((scene.cluster.world(0).net.totals().bytes - before > 10 * kRows) == (release.raw < 5));
  };
  with_series(1, {.machines = 2, .factor = 1}, [](SeriesScene& scene) { return kPlay(scene, FormatVersion{4}); });
  with_series(1, {.machines = 2, .factor = 1}, [](SeriesScene& scene) { return kPlay(scene, FormatVersion{5}); });
}

TEST_CASE("sim: the latest values of all series need no blocks of older files") {
  with_series(1, {.machines = 1, .factor = 1}, [](SeriesScene& scene) -> Task<void> {
    co_await scene.create();
    Scan scan = scene.whole_scan(Wants::summaries);
    scan.counts_rows = false;
    scan.fields.front().needs = kNeedsLast;
    std::vector<uint64_t> looks;
    for (const int round : {0, 2, 4}) {
      co_await scene.append(round);
      co_await scene.flush(0);
      co_await scene.load_model(0);
      co_await scene.check(0, scan, Consistency::one);
      const uint64_t before = scene.cluster.node(0).counts().cache.hits;
      co_await scene.check(0, scan, Consistency::one);
      looks.push_back(scene.cluster.node(0).counts().cache.hits - before);
    }
    CHECK(looks[2] - looks[1] <= 3);  // the file's first blocks, and its list of series
  });
}

}  // namespace ringlet::sim
