// [applied] and the rows beside it.
#include "core/query/conditional_answer.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "core/data/keys.h"

namespace ringlet {
namespace {

void append_value(std::optional<BytesView> value, Bytes& out) {
  ByteWriter cells(out);
  cells.big<int32_t>(value ? static_cast<int32_t>(value->size()) : -1);
  if (value) cells.bytes(*value);
}

void append_applied(bool applied, Bytes& out) { append_value(applied ? BytesView("\1", 1) : BytesView("\0", 1), out); }

auto conditional_writes(const cql::PartitionWork& work) {
  return work.parts | std::views::transform(&cql::PartitionWork::Part::write) |
         std::views::filter([](const cql::BoundModify* write) { return write->plan->conditional(); });
}

bool asks_whether_it_exists(const cql::BoundModify* write) {
  return write->plan->if_exists() || write->plan->if_not_exists();
}

// The columns of a refusal, and how the rows of this partition look in them.
class RefusedRows {
 public:
  RefusedRows(const cql::PartitionWork& work, bool in_batch) : work_(work), shape_(work.table) {
    const Table& table = *work.table;
    auto writes = conditional_writes(work);
    const bool writes_statics =
        std::ranges::any_of(writes, [](const auto* write) { return write->plan->writes_statics(); });
    if (std::ranges::any_of(writes, asks_whether_it_exists)) {
      columns_ = table.star();
      statics_ = writes_statics;
      for (const cql::BoundModify* write : writes)
        if (!asks_whether_it_exists(write))
          for (const Column* column : write->plan->condition_columns()) named_.insert(column->id);
      regulars_ = std::ranges::any_of(work.parts, [](const auto& part) { return !part.write->plan->only_statics(); });
    } else {
      if (in_batch)
        for (const auto* keys : {&table.partition_key, &table.clustering})
          for (const Column& column : *keys) columns_.push_back(&column);
      shows_any_statics_ = writes_statics;
      for (const cql::BoundModify* write : writes)
        for (const Column* column : write->plan->condition_columns())
          if (std::ranges::find(columns_, column) == columns_.end()) columns_.push_back(column);
    }
    for (const Column* column : columns_)
      if (column->kind == ColumnKind::static_ || column->kind == ColumnKind::regular) shape_.slot_of(*column);
  }

  ResultMetadataRef metadata(bool with_columns) const {
    ResultMetadataRef applied = conditional_writes(work_).front()->plan->applied();
    if (!with_columns) return applied;
    std::vector<ResultColumn> shown;
    shown.reserve(applied->columns.size() + columns_.size());
    shown = applied->columns;
    for (const Column* column : columns_) shown.push_back(cql::receiver_of(*work_.table, *column));
    return make_result_metadata(std::move(shown));
  }

  // Is there a static value to show, or does one of any column count as the row?
  Result<bool> has_statics(const cql::ExistingPartition& partition) const {
    if (partition.static_row.empty()) return false;
    if (shows_any_statics_) return true;
    cql::RowInput input(shape_);
    TRY_STATUS(input.static_row(partition.static_row, partition.now));
    for (const Column* column : columns_)
      if (column->kind == ColumnKind::static_ && (statics_ || named_.contains(column->id)) &&
          input.column(static_cast<size_t>(shape_.slot_of(column->id))).live)
        return true;
    return false;
  }

  // `position` null: the static row alone.
  Status append(const Bytes* position, BytesView row, const cql::ExistingPartition& partition, Bytes& out) const {
    cql::RowInput input(shape_);
    TRY_STATUS(input.static_row(partition.static_row, partition.now));
    std::vector<Bytes> clustering;
    input.no_row();
    if (position != nullptr) {
      TRY(clustering, split_position(*work_.table, *position, RowReader(row).clustering_as_written()));
      TRY_STATUS(input.row({}, regulars_ ? row : BytesView{}, partition.now));
    }
    std::vector<BytesView> key;
    append_applied(false, out);
    for (const Column* column : columns_) {
      if (column->kind == ColumnKind::partition_key) {
        if (key.empty()) key = split_partition_key(*work_.table, work_.key);
        append_value(key[column->position], out);
      } else if (column->kind == ColumnKind::clustering) {
        const bool there = column->position < clustering.size();  // rows of compact tables may lack the last ones
        append_value(there ? std::optional<BytesView>(clustering[column->position]) : std::nullopt, out);
      } else if (column->kind == ColumnKind::static_ && !statics_ && !named_.contains(column->id)) {
        append_value(std::nullopt, out);
      } else {
        append_value(input.whole_value(static_cast<size_t>(shape_.slot_of(column->id))), out);
      }
    }
    return {};
  }

 private:
  const cql::PartitionWork& work_;
  std::vector<const Column*> columns_;
  cql::RowShape shape_;
  bool statics_ = true, regulars_ = true;  // are their values shown?
  bool shows_any_statics_ = false;
  std::set<ColumnId> named_;  // by conditions: their statics are shown in any case
};

}  // namespace

QueryResult applied_answer(const cql::PartitionWork& work) {
  RowsResult rows;
  rows.metadata = conditional_writes(work).front()->plan->applied();
  rows.row_count = 1;
  rows.metadata_may_vary = true;
  append_applied(true, rows.cells);
  return {std::move(rows), {}};
}

bool shows_first_row(const cql::PartitionWork& work) {
  return work.table->has_clustering() &&
         std::ranges::all_of(conditional_writes(work), [](const auto* write) { return judges_statics(*write->plan); });
}

Result<QueryResult> refused_answer(const cql::PartitionWork& work, const cql::ExistingPartition& shown, bool in_batch) {
  const RefusedRows rows(work, in_batch);
  RowsResult result;
  result.metadata_may_vary = true;
  std::set<Bytes> positions;
  if (shows_first_row(work)) {
    if (!shown.rows.empty()) positions.insert(shown.rows.begin()->first);
  } else {
    for (const cql::BoundModify* write : conditional_writes(work))
      if (!judges_statics(*write->plan)) positions.emplace(cql::condition_position(*write));
  }
  for (const Bytes& position : positions) {
    const auto row = shown.rows.find(position);
    if (row == shown.rows.end()) continue;
    TRY_STATUS(rows.append(&row->first, row->second, shown, result.cells));
    ++result.row_count;
  }
  TRY(const bool has_statics, rows.has_statics(shown));
  if (result.row_count == 0 && has_statics) {
    TRY_STATUS(rows.append(nullptr, {}, shown, result.cells));
    ++result.row_count;
  }
  result.metadata = rows.metadata(result.row_count != 0);
  if (result.row_count == 0) {
    append_applied(false, result.cells);
    result.row_count = 1;
  }
  return QueryResult{std::move(result), {}};
}

}  // namespace ringlet
