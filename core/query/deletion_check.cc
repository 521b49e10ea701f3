// A value has survived if a deletion of the request applies to it, and its timestamp is above both that deletion and the present.
#include "core/query/deletion_check.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/data/time_text.h"
#include "core/query/live_rows.h"

namespace ringlet {
namespace {

constexpr Duration kDeletionCheckTime = seconds(1);
constexpr uint32_t kDeletionCheckRowsHint = 100;

// The row without its values. Empty if it deletes nothing.
Bytes deletions_in_row(BytesView row) {
  Bytes kept;
  if (row.empty()) return kept;
  RowReader reader(row);
  RowBuilder builder(kept);
  builder.deletion(reader.deletion());
  for (const ComplexDeletion& whole : reader.complex_deletions())
    builder.complex_deletion(whole.column, whole.deletion);
  for (CellView cell; reader.next(cell);)
    if (cell.kind == CellKind::tombstone) builder.cell(cell);
  builder.finish();
  return kept;
}

ReadRange deleted_range(const Mutation& deletion) {
  ReadRange range;
  append_partition_prefix(deletion.token, deletion.partition_key, range.first_prefix);
  range.one_partition = true;
  if (!deletion.partition_deletion.none()) return range;
  std::multimap<Bytes, Bytes> spans;
  for (const RangeWrite& span : deletion.ranges) spans.emplace(span.start, span.end);
  for (const RowWrite& row : deletion.rows) spans.emplace(row.position, row.position + kPositionEnd);
  range.slices.clear();
  for (const auto& [start, end] : spans) {
    if (!range.slices.empty() && start <= range.slices.back().end)
      range.slices.back().end = std::max(range.slices.back().end, end);
    else if (start < end)
      range.slices.push_back({start, end});
  }
  return range;
}

Timestamp cell_deleted_at(BytesView deleting_row, const CellView& cell) {
  if (deleting_row.empty()) return kNoTimestamp;
  RowReader reader(deleting_row);
  const Timestamp of_column = reader.complex_deletion(cell.column).at;
  for (CellView tombstone; reader.next(tombstone);)
    if (tombstone.column == cell.column && tombstone.path == cell.path) return std::max(of_column, tombstone.at);
  return of_column;
}

// The newest timestamp in the row that has won against `deletion`, or kNoTimestamp.
Timestamp newest_survivor(const Mutation& deletion, const LiveItem& item, Seconds now) {
  Timestamp of_row = deletion.partition_deletion.at, newest = kNoTimestamp;
  BytesView deleting_row = deletion.static_row;
  if (item.kind == LiveItem::Kind::row) {
    for (const RangeWrite& span : deletion.ranges)
      if (span.start <= item.position && item.position < span.end) of_row = std::max(of_row, span.deletion.at);
    const auto row = std::ranges::lower_bound(deletion.rows, item.position, std::less(), &RowWrite::position);
    deleting_row = row != deletion.rows.end() && row->position == item.position ? BytesView(row->row) : BytesView();
  }
  if (!deleting_row.empty()) of_row = std::max(of_row, RowReader(deleting_row).deletion().at);
  const auto compare = [&newest](Timestamp written, Timestamp deleted) {
    if (deleted != kNoTimestamp && written > deleted) newest = std::max(newest, written);
  };
  RowReader reader(item.row);
  if (reader.liveness().live_at(now)) compare(reader.liveness().at, of_row);
  for (CellView cell; reader.next(cell);)
    if (cell.live_at(now)) compare(cell.at, std::max(of_row, cell_deleted_at(deleting_row, cell)));
  return newest;
}

// The timestamp of the first survivor from the future, or kNoTimestamp.
Task<Result<Timestamp>> find_survivor(const ModifyRequest& request, const Table& table, const Mutation& deletion,
                                      Timestamp present, Coordinator& coordinator, const RequestContext& context) {
  CO_TRY_STATUS(context.check());
  const Consistency level = request.consistency == Consistency::any ? Consistency::one : request.consistency;
  const ReadRange range = deleted_range(deletion);
  CO_TRY(const auto read,
         co_await coordinator.read(table, range, request.replication_factor, level, kDeletionCheckRowsHint, context));
  LiveRows live(read->stream(), request.now, false, request.tombstones_max, &table);
  Timestamp found = kNoTimestamp;
  Status status;
  for (LiveItem item; status && !is_in_future(found, present);) {
    const auto step = live.next(item);
    status = step ? context.check() : fail(step.error());
    if (!status || *step == Step::end) break;
    if (*step == Step::blocked)
      status = co_await read->stream().load(context);
    else if (item.kind == LiveItem::Kind::row || item.kind == LiveItem::Kind::static_row)
      found = newest_survivor(deletion, item, request.now);
    co_await Executor::current()->yield_if_due();
  }
  co_await read->close();
  CO_TRY_STATUS(status);
  co_return is_in_future(found, present) ? found : kNoTimestamp;
}

std::string survivor_warning(const Table& table, const Result<Timestamp>& survivor) {
  return "The DELETE in " + table.keyspace + '.' + table.name +
         (survivor ? DeletionCheck::kHasSurvivors + timestamp_text(survivor->raw / 1000) + ")"
                   : " may have left data whose write timestamp is in the future: a node holds such data, and the "
                     "deleted rows could not be read back") +
         ". Check the time with `ringlet clock`, run `ringlet clock repair` on every node, and repeat the DELETE";
}

}  // namespace

void DeletionCheck::keep_deletions(const std::vector<Mutation>& mutations) {
  for (const Mutation& mutation : mutations) {
    Mutation kept{.table = mutation.table,
                  .token = mutation.token,
                  .partition_key = mutation.partition_key,
                  .partition_deletion = mutation.partition_deletion,
                  .static_row = deletions_in_row(mutation.static_row),
                  .ranges = mutation.ranges};
    for (const RowWrite& write : mutation.rows)
      if (Bytes row = deletions_in_row(write.row); !row.empty()) kept.rows.push_back({write.position, std::move(row)});
    if (!kept.empty()) deletions_.push_back(std::move(kept));
  }
}

Task<std::string> DeletionCheck::warning(const ModifyRequest& request, Timestamp present, Coordinator& coordinator,
                                         RequestContext context) const {
  context.deadline = std::min(context.deadline, context.clock.now() + kDeletionCheckTime);
  for (const Mutation& deletion : deletions_) {
    const auto statement = std::ranges::find_if(request.writes, [&deletion](const cql::BoundModify& write) {
      return write.plan->kind() == cql::ModifyPlan::Kind::delete_ && write.plan->table()->id == deletion.table;
    });
    if (statement == request.writes.end()) continue;
    const Table& table = *statement->plan->table();
    const auto survivor = co_await find_survivor(request, table, deletion, present, coordinator, context);
    if (!survivor || *survivor != kNoTimestamp) co_return survivor_warning(table, survivor);
  }
  co_return std::string();
}

}  // namespace ringlet
