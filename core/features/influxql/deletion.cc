// Whole milliseconds of a series take one statement. The other points are read to learn their keys.
#include "core/features/influxql/deletion.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/env/task_group.h"
#include "core/features/influxql/deletion_plan.h"
#include "core/features/influxql/measurements.h"
#include "core/features/influxql/series_list.h"
#include "core/features/uplink/uplinks.h"
#include "core/influxql/limits.h"
#include "core/influxql/time_range.h"
#include "core/node/node.h"
#include "core/query/deletion_check.h"
#include "core/query/processor.h"
#include "core/replication/series/fold_plan.h"
#include "core/replication/series/level_fallback.h"
#include "core/snapshot/auto_snapshots.h"

namespace ringlet::influxql {
namespace {

constexpr FormatVersion kDeletionSnapshotFormat{4};
constexpr size_t kDeletionsInFlightMax = 64, kNoticeBytesMax = 2048;
constexpr Duration kEachDeletionWithin = seconds(10);

using KeyValues = std::vector<Bytes>;  // of the first columns of the primary key

void add_notice(const std::string& notice, std::string& notices) {
  if (notice.empty() || notices.size() > kNoticeBytesMax || notices.contains(notice)) return;
  notices.append(notices.empty() ? "" : ". ").append(notice);
  if (notices.size() > kNoticeBytesMax) notices += ". Further notices are left out: see `ringlet snapshot list`";
}

std::vector<std::string> tags_in(const Plan& plan) {
  std::vector<std::string> tags(plan.inputs.size());
  std::ranges::transform(plan.inputs, tags.begin(), &Input::name);
  return tags;
}

// The milliseconds that lie wholly within the times, or at an end without a bound.
Window whole_milliseconds(Window times) {
  using series::floor_divide, series::kNanosPerMilli;
  return {times.first == INT64_MIN ? INT64_MIN : floor_divide(times.first - 1, kNanosPerMilli) + 1,
          times.last == INT64_MAX ? INT64_MAX : floor_divide(times.last + 1, kNanosPerMilli) - 1};
}

std::string time_bounds(const Column& time, Window millis) {
  const auto bound = [&time](const char* comparison, int64_t at) {
    const std::string number = std::to_string(at);
    return " AND " + quote_if_needed(time.name) + comparison +
           (time.type->kind == TypeKind::timeuuid ? "minTimeuuid(" + number + ")" : number);
  };
  return (millis.first == INT64_MIN ? "" : bound(" >= ", millis.first)) +
         (millis.last == INT64_MAX ? "" : bound(" < ", millis.last + 1));
}

class TableDeletion {
 public:
  TableDeletion(Execution& execution, const Plan& plan, std::string& notices)
      : execution_(execution),
        plan_(plan),
        measurement_(*plan.measurements.front()),
        table_(*measurement_.table),
        cql_name_(quote_if_needed(table_.keyspace) + "." + quote_if_needed(table_.name)),
        notices_(notices),
        list_(execution, plan, measurement_, tags_in(plan)),
        rows_(execution, measurement_) {
    for (const Column& column : table_.clustering) rows_.add_field(column);
    for (size_t i = 1; i < list_.labels.size(); ++i)
      if (SeriesList::is_in_rows(list_.labels[i]) && !list_.precedes_time(*list_.labels[i])) row_labels_.push_back(i);
    rows_.scan.wants = series::Scan::Wants::points;
  }

  Task<Status> drop_table() {
    CO_TRY_STATUS(co_await take_snapshot());
    co_return co_await execution_.node.auto_snapshots().without_snapshot({table_.keyspace, table_.name},
                                                                         execute_drop());
  }

  Task<Status> delete_matches() {
    if (plan_.times.first > plan_.times.last) co_return Status{};
    const Status started = co_await start_all();
    co_await rows_.close();
    co_await running_.join();
    co_return started ? outcome_ : started;
  }

 private:
  Task<Status> take_snapshot() {
    if (std::exchange(has_snapshot_, true)) co_return Status{};
    CO_TRY(const std::string notice,
           co_await execution_.node.auto_snapshots().before_deletion({table_.keyspace, table_.name}));
    add_notice(notice, notices_);
    co_return Status{};
  }

  Task<Status> start_all() {
    ListPart part{ListPart::Cut::by_token};
    std::vector<Series> found;
    do {
      CO_TRY_STATUS(co_await list_.find(plan_.times, plan_.times != Window{}, part, found));
      for (const Series& one : found) CO_TRY_STATUS(co_await start_series(one));
    } while (!part.next_prefix.empty());
    co_return Status{};
  }

  Task<Status> start_series(const Series& one) {
    MUST(one.meets_condition);
    CO_TRY(const PartitionPrefix prefix, read_partition_prefix(one.prefix));
    const std::vector<BytesView> parts = split_partition_key(table_, prefix.partition_key);
    const KeyValues partition(parts.begin(), parts.end());
    const series::Description& description = measurement_.description;
    Window times = plan_.times;
    if (times.first != times.last && description.nanos == nullptr &&
        description.time->type->kind == TypeKind::timestamp)
      times.last = millisecond_of(times.last).last;  // its points are at the start of their milliseconds
    const Window millis = whole_milliseconds(times);
    const bool is_slice = times == Window{} || (description.has_readings() && millis.first <= millis.last);
    if (!is_slice || !row_labels_.empty()) co_return co_await start_rows(one, partition, times);
    CO_TRY(KeyValues key, split_position(table_, one.position, {}));
    key.insert(key.begin(), partition.begin(), partition.end());
    const std::string text = statement_for(key.size()) + time_bounds(*description.time, millis);
    CO_TRY_STATUS(co_await start(text, std::move(key)));
    for (const Time edge : {times.first, times.last}) {
      if (millis.contains(series::floor_divide(edge, series::kNanosPerMilli))) continue;
      CO_TRY_STATUS(co_await start_rows(one, partition, overlap(times, millisecond_of(edge))));
    }
    co_return Status{};
  }

  Task<Status> start_rows(const Series& one, const KeyValues& partition, Window times) {
    rows_.scan.times = times;
    rows_.scan.ranges = {{.first_prefix = one.prefix,
                          .one_partition = true,
                          .slices = {{one.position, one.position + kPositionEnd}},
                          .static_row = false}};
    std::vector<KeyValues> keys;
    Charge memory(execution_);
    for (;;) {
      CO_TRY(const series::Piece* piece, co_await rows_.next());
      if (piece == nullptr) break;
      CO_TRY_STATUS(collect_keys(one, *piece, keys, memory));
    }
    const bool as_ranges = plan_.times.first != plan_.times.last && !table_.clustering.empty();
    std::string text = statement_for(partition.size() + table_.clustering.size() - (as_ranges ? 1 : 0));
    if (as_ranges) {
      const std::string last = quote_if_needed(table_.clustering.back().name);
      text += " AND " + last + " >= ? AND " + last + " <= ?";
    }
    for (KeyValues& key : keys) {
      key.insert(key.begin(), partition.begin(), partition.end());
      if (as_ranges) key.push_back(key.back());
      CO_TRY_STATUS(co_await start(text, std::move(key)));
    }
    co_return Status{};
  }

  // Adds the clustering key of each row of the series. The scan's fields are the clustering columns in their order.
  Status collect_keys(const Series& one, const series::Piece& piece, std::vector<KeyValues>& keys,
                      Charge& memory) const {
    for (size_t row = 0; row < piece.times.size(); ++row) {
      const auto has_label = [&](size_t label) {
        const Column& column = *list_.labels[label];
        return text_of(*column.type, piece, column.position, row) == one.key[label];
      };
      if (!std::ranges::all_of(row_labels_, has_label)) continue;
      if (keys.size() == kSingleDeletions.most) return exceeded(kSingleDeletions);
      KeyValues& key = keys.emplace_back();
      for (const Column& column : table_.clustering) {
        TRY(key.emplace_back(), clustering_value(*column.type, piece, column.position, row));
        TRY_STATUS(memory.add(2 * sizeof(Bytes) + key.back().size()));
      }
    }
    return {};
  }

  std::string statement_for(size_t key_columns) const {
    std::string text = "DELETE FROM " + cql_name_;
    const size_t in_partition = table_.partition_key.size();
    for (size_t i = 0; i < key_columns; ++i) {
      const Column& column = i < in_partition ? table_.partition_key[i] : table_.clustering[i - in_partition];
      text.append(i == 0 ? " WHERE " : " AND ").append(quote_if_needed(column.name)).append(" = ?");
    }
    return text;
  }

  // Statements that run together share a sync of the commit log.
  Task<Status> start(std::string text, KeyValues values) {
    CO_TRY_STATUS(co_await take_snapshot());
    if (running_.running() >= kDeletionsInFlightMax) co_await running_.join();
    co_await Executor::current()->yield_if_due();
    CO_TRY_STATUS(execution_.context.check());
    if (outcome_) running_.spawn(execute_delete(std::move(text), std::move(values)));
    co_return outcome_;
  }

  Task<void> execute_delete(std::string text, KeyValues values) {
    QueryOptions options;
    for (const Bytes& value : values) options.values.push_back({BoundValue::Kind::bytes, value});
    LevelFallback* const fallback = execution_.options.fallback;
    Result<QueryResult> done;
    do {
      options.consistency = fallback != nullptr ? fallback->level : execution_.options.level;
      done = co_await execute(text, options, execution_.context.clock.now() + kEachDeletionWithin);
    } while (!done && fallback != nullptr && LevelFallback::lacks_replicas(done.error()) &&
             execution_.context.check() && (fallback->level != options.consistency || fallback->lower()));
    if (!done) {
      if (outcome_) outcome_ = fail(std::move(done).error());
      co_return;
    }
    for (const std::string& warning : done->warnings) {
      if (!warning.contains(DeletionCheck::kHasSurvivors))
        add_notice(warning, notices_);
      else if (outcome_)
        outcome_ = invalid(warning);  // most clients of InfluxDB show no warnings
    }
  }

  Task<Status> execute_drop() {
    const std::string text = "DROP TABLE IF EXISTS " + cql_name_;
    const QueryOptions options;
    CO_TRY_STATUS(co_await execute(text, options, kNever));
    co_return Status{};
  }

  Task<Result<QueryResult>> execute(const std::string& text, const QueryOptions& options, Instant deadline) {
    ClientState client{.identity = execution_.options.who, .address = execution_.options.address};
    const RequestContext context{.clock = execution_.context.clock,
                                 .deadline = std::min(deadline, execution_.context.deadline)};
    co_return co_await execution_.node.processor(execution_.options.shard).query(text, options, client, context);
  }

  Execution& execution_;
  const Plan& plan_;
  const Measurement& measurement_;
  const Table& table_;
  const std::string cql_name_;
  std::string& notices_;
  SeriesList list_;
  TableScan rows_;
  std::vector<size_t> row_labels_;  // the list's labels that follow the time in the clustering key
  bool has_snapshot_ = false;
  TaskGroup running_;
  Status outcome_;  // the first error of a statement
};

Status check_not_forwarded(const UplinkSettings& uplink, const Table& table) {
  const size_t entry = entry_index(uplink, table.keyspace, table.name);
  if (entry == uplink.tables.size() || (uplink.tables[entry].is_wildcard() && !fits_wildcard(table))) return {};
  return invalid(
      "nothing was deleted, because the uplink " + uplink.name + " forwards " + table.keyspace + "." + table.name +
      ", and deletions would erase its target's history too. To free space only here, set a retention, or use CQL's "
      "TRUNCATE or DROP TABLE. To delete in both places, use CQL's DELETE");
}

}  // namespace

Task<Status> delete_points(Execution& execution, const Statement& statement, std::string& notices) {
  Node& node = execution.node;
  if (!node.is_alone())
    CO_TRY_STATUS(require_format(node.catalog().format(), kDeletionSnapshotFormat, "deleting with InfluxQL"));
  const Identity itself{kNodeItself};
  SchemaMeasurements all(*execution.schema, itself, {}, {}, false);
  Charge memory(execution);
  CO_TRY(const std::vector<Plan> plans, plan_deletion(execution, statement, all, memory));
  if (auto* const uplinks = node.find_service<Uplinks>()) {
    CO_TRY(const auto lines, co_await uplinks->report());
    for (const Uplinks::Line& line : lines)
      for (const Plan& plan : plans)
        CO_TRY_STATUS(check_not_forwarded(*line.settings, *plan.measurements.front()->table));
  }
  for (const Plan& plan : plans) {
    TableDeletion deletion(execution, plan, notices);
    CO_TRY_STATUS(co_await (statement.kind == Statement::Kind::drop_measurement ? deletion.drop_table()
                                                                                : deletion.delete_matches()));
  }
  co_return Status{};
}

}  // namespace ringlet::influxql
