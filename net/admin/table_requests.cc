// Finds, sorts, cuts; only what is left becomes JSON.
#include "net/admin/table_requests.h"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/data/original_names.h"
#include "core/data/retention_limits.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

// A row counts in each file and memtable that has it.
uint64_t rows_estimate(const TableCounts& c) { return c.rows + c.memtable_rows; }

Json counts_json(const TableCounts& c) {
  return {{"memtable_bytes", c.memtable_bytes},
          {"memtable_partitions", c.memtable_partitions},
          {"sstables", c.sstables},
          {"damaged_sstables", c.damaged_sstables},
          {"sstable_bytes", c.sstable_bytes},
          {"rows_stored", c.rows},
          {"rows_estimate", rows_estimate(c)},
          {"tombstones", c.tombstones},
          {"flushes", c.flushes},
          {"compactions", c.compactions},
          {"bytes_flushed", c.bytes_flushed},
          {"bytes_compacted_in", c.bytes_compacted_in},
          {"bytes_compacted", c.bytes_compacted},
          {"write_amplification", c.write_amplification()},
          {"index_bytes", c.index_bytes},
          {"oldest_write_ms", c.oldest_write.raw == INT64_MAX ? Json() : Json(c.oldest_write.raw / 1000)}};
}

// Null for a table that has never had retention. A limit of 0 is none.
Json retention_json(const TableReport& t) {
  if (!may_have_horizon(t.table->options)) return {};
  const RetentionLimits limits = retention_limits(t.table->options);
  return {{"max_bytes", limits.max_bytes},
          {"max_age_seconds", limits.max_age_seconds},
          {"shared", limits.is_shared},
          {"horizon", t.horizon == kNoTimestamp ? Json() : Json(t.horizon.raw)},
          {"rows_removed", t.counts.rows_cut},
          {"rows_evicted", t.counts.rows_evicted},
          {"writes_below_horizon", t.writes_below_horizon}};
}

Json disk_outlook_json(const NodeReport& report) {
  if (!report.disk) return {};
  return {{"free_bytes", report.disk->free_bytes},
          {"days_until_full", report.days_until_full ? Json(*report.days_until_full) : Json()}};
}

struct Wish {
  std::string find, sort = "name";
  bool backwards = false;
  uint64_t from = 0, count = SIZE_MAX;
};

using Measure = uint64_t (*)(const TableCounts&);
constexpr std::pair<std::string_view, Measure> kMeasures[] = {
    {"size", [](const TableCounts& c) { return c.sstable_bytes + c.memtable_bytes; }},
    {"rows", [](const TableCounts& c) { return c.rows; }},
    {"estimate", rows_estimate},
    {"tombstones", [](const TableCounts& c) { return c.tombstones; }},
    {"files", [](const TableCounts& c) { return c.sstables; }},
    {"memory", [](const TableCounts& c) { return c.memtable_bytes; }},
    {"age", [](const TableCounts& c) { return uint64_t{INT64_MAX} - static_cast<uint64_t>(c.oldest_write.raw); }}};

Wish wish_of(const Call& call) {
  Wish wish;
  wish.find = lower_case(string_of(call.query, "find"));
  wish.sort = string_of(call.query, "sort");
  wish.backwards = count_of(call.query, "backwards") == 1u;
  wish.from = count_of(call.query, "from").value_or(0);
  wish.count = count_of(call.query, "count").value_or(SIZE_MAX);
  return wish;
}

bool has_in_name(const Table& table, const std::string& text) {
  const OriginalNames names = original_names(table);
  return lower_case(table.keyspace + "." + table.name).contains(text) || lower_case(names.database).contains(text) ||
         lower_case(names.measurement).contains(text);
}

std::string tables_text(const NodeReport& report, const Wish& wish) {
  std::vector<const TableReport*> found;  // by name, as the report has them
  uint64_t bytes = 0;
  for (const TableReport& t : report.tables) {
    if (!wish.find.empty() && !has_in_name(*t.table, wish.find)) continue;
    found.push_back(&t);
    bytes += t.counts.sstable_bytes + t.counts.memtable_bytes;
  }
  for (const auto& [name, measure] : kMeasures)
    if (name == wish.sort)
      std::ranges::sort(found, [measure](const TableReport* a, const TableReport* b) {
        const uint64_t of_a = measure(a->counts), of_b = measure(b->counts);
        return of_a != of_b ? of_a > of_b : a < b;  // equal ones by name
      });
  if (wish.backwards) std::ranges::reverse(found);
  // The tables are printed one by one, because a tree of thousands would take several times the memory.
  std::string text = "{\n  \"tables\": [";
  const size_t from = std::min<uint64_t>(wish.from, found.size()),
               count = std::min<uint64_t>(wish.count, found.size() - from);
  for (const TableReport* t : std::span(found).subspan(from, count)) {
    Json json = {{"keyspace", t->table->keyspace}, {"table", t->table->name}, {"id", to_string(t->table->id)}};
    const OriginalNames names = original_names(*t->table);
    json["original_keyspace"] = names.database.empty() ? Json() : Json(names.database);
    json["original_name"] = names.measurement.empty() ? Json() : Json(names.measurement);
    json.update(counts_json(t->counts));
    json["retention"] = retention_json(*t);
    if (t != found[from]) text += ',';
    const std::string lines = dump(json);
    for (const auto line : std::views::split(lines, '\n'))
      if (!line.empty()) text.append("\n    ").append(std::string_view(line));
  }
  const Json totals = {{"found", found.size()}, {"found_bytes", bytes}, {"disk", disk_outlook_json(report)}};
  text.append(count == 0 ? "]," : "\n  ],").append(dump(totals), 1);
  return text;
}

Task<Response> show_tables(const Call& call, Reporter& reporter) {
  const auto report = co_await reporter.report();
  if (!report) co_return refuse(report.error());
  co_return Response{.body = tables_text(*report, wish_of(call))};
}

}  // namespace

void add_table_requests(Routes& routes, Reporter& reporter) {
  routes.add(
      RouteSpec("GET", "/api/v1/tables", Need::login, "Lists the tables with this node's statistics for each.")
          .parameter("find", field::string,
                     "Only tables whose KEYSPACE.TABLE or original name contains this text, ignoring case.")
          .parameter("sort", field::string.one_of("name|size|rows|estimate|tombstones|files|memory|age"),
                     "`name` (the default), or largest first by `size`, `rows`, `estimate`, `tombstones`, `files`, "
                     "`memory` or `age`.")
          .parameter("backwards", field::integer.lenient(), "1 reverses the order.")
          .parameter("from", field::integer, "Number of tables to skip.")
          .parameter("count", field::integer, "Maximum number of tables.")
          .exposed_for(Exposure::monitoring)
          .returns("`tables`, each with `keyspace`, `table`, `id`, `original_keyspace` and `original_name` "
                   "(null unless line protocol changed the name), `memtable_bytes`, `sstables`, `sstable_bytes`, "
                   "`rows_stored`, `rows_estimate` (roughly, with those in memory), "
                   "`tombstones`, `write_amplification`, `oldest_write_ms`, `retention` and further "
                   "counters; `found` and `found_bytes` "
                   "cover all matching tables; `disk` has `free_bytes` and `days_until_full`, which is null if the "
                   "tables stop growing before."),
      [&reporter](const Call& call) { return show_tables(call, reporter); });
}

}  // namespace ringlet::http
