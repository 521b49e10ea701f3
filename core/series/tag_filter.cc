// TagMatcher must pass nothing that the entries of core/storage/series_index would not lead to.
#include "core/series/tag_filter.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/data/text_value.h"

namespace ringlet::series {
namespace {

bool is_table_of_readings(const Table& table) {
  if (table.is_virtual || table.is_counter || table.keyspace.empty() || table.clustering.empty()) return false;
  const Column* const time = time_column(table);
  return time != nullptr && time->kind == ColumnKind::clustering;
}

bool is_among(const TagChoice& choice, BytesView value) {
  return std::ranges::binary_search(choice.values, value, {}, [](const Bytes& one) { return BytesView(one); });
}

}  // namespace

void add_clause(TagClause clause, TagFilter& filter) {
  TagClause& joined = filter.emplace_back();
  for (TagChoice& choice : clause) {
    const auto same = std::ranges::find(joined, choice.column, &TagChoice::column);
    if (same == joined.end())
      joined.push_back(std::move(choice));
    else
      std::ranges::move(choice.values, std::back_inserter(same->values));
  }
  for (TagChoice& choice : joined) {
    std::ranges::sort(choice.values);
    choice.values.erase(std::ranges::unique(choice.values).begin(), choice.values.end());
  }
  size_t choices = 0;
  size_t values = 0;
  size_t bytes = 0;
  for (const TagClause& one : filter) {
    choices += one.size();
    for (const TagChoice& choice : one) {
      values += choice.values.size();
      for (const Bytes& value : choice.values) bytes += value.size();
    }
  }
  if (filter.size() > kTagClausesMax || choices > kTagChoicesMax || values > kTagValuesMax || bytes > kTagValueBytesMax)
    filter.pop_back();
}

const Column* find_tag(const Table& table, ColumnId id) {
  for (const auto* columns : {&table.statics, &table.partition_key})
    if (const auto found = std::ranges::find(*columns, id, &Column::id); found != columns->end()) return &*found;
  return nullptr;
}

bool has_indexed_type(const Column& column) {
  switch (column.type->kind) {
    case TypeKind::text:
    case TypeKind::ascii:
    case TypeKind::tinyint:
    case TypeKind::smallint:
    case TypeKind::int_:
    case TypeKind::bigint:
    case TypeKind::date:
    case TypeKind::uuid:
    case TypeKind::timeuuid:
      return true;
    default:
      return false;
  }
}

const Column* tag_set_in_key(const Table& table) {
  const auto found = std::ranges::find(table.partition_key, std::string_view(kTagSetColumn), &Column::name);
  return found != table.partition_key.end() && found->type->kind == TypeKind::text ? &*found : nullptr;
}

bool has_indexed_tags(const Table& table) {
  return is_table_of_readings(table) && (std::ranges::any_of(table.partition_key, has_indexed_type) ||
                                         std::ranges::any_of(table.statics, has_indexed_type));
}

bool is_indexed_tag(const Table& table, const Column& column) {
  const Column* const tag_set = tag_set_in_key(table);
  return (column.kind == ColumnKind::partition_key || column.kind == ColumnKind::static_) && has_indexed_type(column) &&
         (tag_set == nullptr || tag_set->id != column.id) && is_table_of_readings(table);
}

std::optional<Bytes> tag_of_text(const Column& column, std::string_view text) {
  if (text.empty() || !has_indexed_type(column)) return std::nullopt;
  if (column.type->kind == TypeKind::text) return Bytes(text);
  Result<Bytes> value = parse_text(column.type->kind, text);
  if (!value || text_of(*column.type, *value) != text) return std::nullopt;
  return *std::move(value);
}

void append_static_cells(BytesView static_row, std::vector<StaticCell>& cells) {
  if (static_row.empty()) return;
  RowReader reader(static_row);
  for (CellView cell; reader.next(cell);)
    if (!cell.has_path && cell.kind != CellKind::tombstone) cells.push_back({cell.column, cell.value});
}

Status KeyTags::read(BytesView prefix) {
  TRY(PartitionPrefix partition, read_partition_prefix(prefix));
  key_ = std::move(partition.partition_key);
  if (table_.partition_key.size() == 1)
    parts_.assign(1, key_);
  else
    parts_ = split_partition_key(table_, key_);
  if (parts_.size() != table_.partition_key.size())
    return fail(Errc::corrupt, "a partition key of " + table_.name + " does not have the table's columns");
  if (tag_set_ != nullptr) parse_tag_set(parts_[tag_set_->position], tags_);
  return {};
}

std::optional<BytesView> KeyTags::value_of(const Column& column) const {
  if (column.kind == ColumnKind::partition_key) return parts_[column.position];
  if (column.kind != ColumnKind::static_ || column.type->kind != TypeKind::text) return std::nullopt;
  const auto found = std::ranges::find(tags_, name_in_tag_set(column), &TagList::value_type::first);
  return found == tags_.end() ? std::nullopt : std::optional<BytesView>(found->second);
}

bool KeyTags::is_overridden_by(const StaticCell& cell) const {
  const Column* const column = find_tag(table_, cell.column);
  return column == nullptr || value_of(*column) != cell.value;
}

Result<bool> TagMatcher::passes(BytesView prefix, BytesView static_row) {
  TRY_STATUS(key_.read(prefix));
  cells_.clear();
  append_static_cells(static_row, cells_);
  bool meets_all = true;
  for (const TagClause& clause : filter_) {
    bool meets_clause = false;
    for (const TagChoice& choice : clause) {
      const Column* const column = find_tag(table_, choice.column);
      if (column == nullptr) return true;
      const std::optional<BytesView> in_key = key_.value_of(*column);
      const auto cell = std::ranges::find(cells_, choice.column, &StaticCell::column);
      const bool overrides = cell != cells_.end() && in_key != cell->value && is_among(choice, cell->value);
      if (overrides && is_one_of_several_) return true;
      meets_clause |= overrides || (in_key && is_among(choice, *in_key));
    }
    meets_all &= meets_clause;
  }
  return meets_all;
}

}  // namespace ringlet::series
