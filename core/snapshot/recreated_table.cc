// Options are compared in the words of DESCRIBE, so that a note can be pasted into ALTER TABLE.
#include "core/snapshot/recreated_table.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/data_set.h"
#include "core/data/keyspace_retention.h"
#include "core/data/row.h"
#include "core/query/ddl/describe.h"

namespace ringlet {
namespace {

bool contains_user_type(const Type& type) {
  return type.kind == TypeKind::user ||
         std::ranges::any_of(type.parameters, [](const TypeRef& part) { return contains_user_type(*part); });
}

// The options of `table` that `other` does not have, joined as in ALTER TABLE.
std::string options_only_of(const Table& table, const Table& other) {
  TableOptions others = other.options;
  // A table can follow its keyspace's retention without an option that says so.
  if (follows_keyspace(other) && !may_have_horizon(others)) set_retention_limits(others, {.is_shared = true});
  const std::vector<std::string> shared = option_texts(others);
  std::string text;
  for (const std::string& option : option_texts(table.options))
    if (std::ranges::count(shared, option) == 0) text.append(text.empty() ? "" : " AND ").append(option);
  return text;
}

}  // namespace

bool names_user_type(const Table& table) {
  for (const auto* columns : {&table.partition_key, &table.clustering, &table.statics, &table.regulars})
    if (std::ranges::any_of(*columns, [](const Column& c) { return contains_user_type(*c.type); })) return true;
  return false;
}

TableRef with_saved_options(const Table& recreated, const Table& saved) {
  auto table = std::make_shared<Table>(recreated);
  const TableOptions defaults;
  bool has_changed = false;
  const auto take = [&](auto option) {
    if (table->options.*option != defaults.*option || saved.options.*option == defaults.*option) return;
    table->options.*option = saved.options.*option;
    has_changed = true;
  };
  const auto take_all = [&take](auto... options) { (take(options), ...); };
  using O = TableOptions;
  take_all(&O::comment, &O::default_time_to_live, &O::gc_grace_seconds, &O::bloom_filter_fp_chance,
           &O::crc_check_chance, &O::memtable_flush_period_in_ms, &O::compaction, &O::compression, &O::caching,
           &O::tombstone_gc, &O::speculative_retry, &O::additional_write_policy, &O::read_repair, &O::memtable, &O::cdc,
           &O::in_memory, &O::allow_auto_snapshot, &O::incremental_backups);
  if (table->options.min_index_interval == defaults.min_index_interval &&
      table->options.max_index_interval == defaults.max_index_interval)  // each limits the other
    take_all(&O::min_index_interval, &O::max_index_interval);
  if (retention_limits(table->options).is_shared && !follows_keyspace(saved)) {
    set_retention_limits(table->options, retention_limits(saved.options));
    has_changed = true;
  }
  for (const auto& [name, value] : saved.options.extensions)
    if (name != kNoteExtension && table->options.extensions.try_emplace(name, value).second) has_changed = true;
  return has_changed ? table : nullptr;
}

TableRef with_saved_columns(const Table& recreated, const Table& saved) {
  if (recreated.is_compact || saved.is_compact) return nullptr;
  auto table = std::make_shared<Table>(recreated);
  for (const Column* column : saved.star()) {
    if (column->kind != ColumnKind::static_ && column->kind != ColumnKind::regular) continue;
    if (table->find(column->name) != nullptr) continue;
    // The keyspace may lack a user type, and a column that was dropped since then stays dropped.
    if (contains_user_type(*column->type) || std::ranges::count(table->dropped, column->name, &DroppedColumn::name) > 0)
      return nullptr;
    auto& columns = column->kind == ColumnKind::static_ ? table->statics : table->regulars;
    const auto added = columns.insert(std::ranges::lower_bound(columns, column->name, {}, &Column::name), *column);
    added->id = ColumnId{table->next_column_id.raw++};
  }
  return table->next_column_id == recreated.next_column_id ? nullptr : table;
}

ColumnNumbers column_numbers(const Table& saved, const Table& to) {
  ColumnNumbers numbers;
  for (const auto* columns : {&saved.statics, &saved.regulars})
    for (const Column& column : *columns)
      if (const Column* there = to.find(column.name);
          there != nullptr && there->kind == column.kind && same_type(*there->type, *column.type))
        numbers[column.id] = there->id;
  return numbers;
}

void append_renumbered_row(BytesView row, const Table& saved, const ColumnNumbers& numbers, Bytes& out) {
  RowReader reader(row);
  std::vector<ComplexDeletion> deletions;
  for (const ComplexDeletion& complex : reader.complex_deletions())
    if (numbers.contains(complex.column)) deletions.push_back({numbers.at(complex.column), complex.deletion});
  std::ranges::sort(deletions, {}, &ComplexDeletion::column);
  RowBuilder builder(out);
  builder.liveness(reader.liveness());
  builder.deletion(reader.deletion());
  builder.clustering_as_written(reader.clustering_as_written());
  for (const ComplexDeletion& complex : deletions) builder.complex_deletion(complex.column, complex.deletion);
  // A reader at each column's first cell takes less memory than a list of the cells of large collections.
  std::map<ColumnId, RowReader> columns;
  for (RowReader before = reader;; before = reader) {
    CellView cell;
    if (!reader.next(cell)) break;
    if (numbers.contains(cell.column)) columns.try_emplace(numbers.at(cell.column), before);
  }
  MUST(!reader.bad());
  for (auto& [id, cells] : columns)
    for (CellView cell; cells.next(cell) && numbers.contains(cell.column) && numbers.at(cell.column) == id;) {
      if (cell.at <= saved.dropped_at(cell.column)) continue;
      cell.column = id;
      builder.cell(cell);
    }
  builder.finish();
}

std::vector<std::string> notes_on_existing_table(const Table& saved, const Table& before, const Table& after) {
  const std::string name = after.keyspace + "." + after.name;
  std::vector<std::string> notes;
  if (const std::string back = options_only_of(after, before); !back.empty())
    notes.push_back(name + " was created again after it was dropped, and has its options back: " + back);
  const std::string own = options_only_of(after, saved), lacking = options_only_of(saved, after);
  if (!own.empty() || !lacking.empty())
    notes.push_back(
        name + " keeps its options, which ALTER TABLE changes: " + (own.empty() ? "" : "only it has " + own) +
        (own.empty() || lacking.empty() ? "" : "; ") + (lacking.empty() ? "" : "only the saved table has " + lacking));
  for (const auto* columns : {&saved.statics, &saved.regulars})
    for (const Column& column : *columns)
      if (after.dropped_at(column.id) > saved.dropped_at(column.id) && before.id == saved.id)
        notes.push_back("the column " + column.name + " was dropped from " + name +
                        ", so only a restore with --as brings its values back");
  for (const TableIndex& index : saved.indexes)
    if (std::ranges::none_of(after.indexes, [&](const TableIndex& one) { return one.target() == index.target(); }))
      notes.push_back(name + " lacks the saved table's index on " + index.target() + ", which CREATE INDEX adds");
  return notes;
}

}  // namespace ringlet
