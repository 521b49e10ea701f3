// The parts of a value that are indexed, each as a key. Long texts are cut: their rows are looked at anyway.
#include "core/data/value_index.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/folded_index.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

constexpr size_t kValueBytesKept = 1024;
constexpr size_t kCodeBytes = 2;                 // column and part
constexpr size_t kOrderedBytes = 6;              // of the value, beside the code
constexpr ColumnId kLastColumn{(1u << 13) - 1};  // one with a higher id is found by reading the table

void append_code(ColumnId column, IndexedPart part, Bytes& out) {
  ByteWriter{out}.big(static_cast<uint16_t>(column.raw << 3 | static_cast<uint32_t>(part)));
}

// Most values differ within their first bytes, and lists of partitions compare eight bytes at once.
void append_first_bytes(BytesView form, char rest, Bytes& out) {
  const size_t end = out.size() + kOrderedBytes;
  out += form.substr(std::min<size_t>(form.size(), 1), kOrderedBytes);
  out.resize(end, rest);
}

// Before all entries whose values begin like this, or behind them.
Bytes value_edge(ColumnId column, IndexedPart part, BytesView form, bool behind) {
  Bytes edge;
  append_code(column, part, edge);
  append_first_bytes(form, behind && form.size() != 1 ? '\xFF' : '\0', edge);  // one byte: the empty value, whole
  append_escaped(form, edge);
  if (behind) edge.push_back('\xFF');
  return edge;
}

std::string name_of(ColumnId column, IndexedPart part) { return to_hex(column_and_part(column, part)) + ":"; }

// Of a cell with a text: its value, a set's element or a map's key.
Bytes folded_prefix(const Column& column, IndexedPart part, const CellView& cell) {
  if (part != kFoldedKeys && column.type->kind != TypeKind::set)
    return value_prefix(column.id, part, folded_form(cell.value), nullptr, {});
  ByteReader path{cell.path};
  const Bytes text = read_ordered(*column.type->parameters.front(), false, path).value_or(Bytes());
  return value_prefix(column.id, part, folded_form(text), nullptr, {});
}

}  // namespace

TableId entries_of(const TableId& table) {
  Bytes bytes(table.bytes());
  bytes[8] = static_cast<char>(bytes[8] ^ '\xFF');  // the variant: no table that is made has such an id
  return uuid_from_bytes(bytes);
}

std::shared_ptr<const ValueIndex> ValueIndex::of(const Table& table) {
  if (table.indexes.empty()) return nullptr;
  auto index = std::make_shared<ValueIndex>();
  auto entries = std::make_shared<Table>();
  for (const TableIndex& one : table.indexes) {
    const Column* column = table.find(one.column);
    MUST(column != nullptr);
    if (one.kind == IndexKind::sai && column->type->kind == TypeKind::vector)
      continue;  // nearness is looked up in the rows
    const IndexedPart part = part_of_entries(one, *column);
    const std::string name = name_of(column->id, part);
    if (column->id > kLastColumn || entries->name.find(name) != entries->name.npos) continue;
    entries->name += name;
    const bool of_key = column->kind == ColumnKind::partition_key || column->kind == ColumnKind::clustering;
    (of_key ? index->key_parts_ : index->parts_).push_back({*column, part});
  }
  if (entries->name.empty()) return nullptr;
  index->keys_.partition_key = table.partition_key;
  index->keys_.clustering = table.clustering;
  entries->id = entries_of(table.id);
  const TypeRef bytes = native_type(TypeKind::blob);
  entries->partition_key.push_back({ColumnId{1}, "value", bytes, ColumnKind::partition_key});
  entries->clustering.push_back({ColumnId{2}, "key", bytes, ColumnKind::clustering});
  entries->regulars.push_back({ColumnId{3}, "bits", bytes, ColumnKind::regular});
  entries->next_column_id = ColumnId{4};
  entries->options.compression = table.options.compression;
  index->entries_ = std::move(entries);
  return index;
}

const Bytes& ValueIndex::entry() {
  static const Bytes kEntry = [] {
    Bytes row;
    RowBuilder builder(row);
    builder.liveness({.at = Timestamp{1}});
    builder.finish();
    return row;
  }();
  return kEntry;
}

Bytes value_prefix(ColumnId column, IndexedPart part, BytesView path, const Type* type, BytesView value) {
  Bytes form(path);
  if (type != nullptr) append_ordered(*type, value, false, form);
  form.resize(std::min(form.size(), kValueBytesKept));
  Bytes prefix;
  append_code(column, part, prefix);
  append_first_bytes(form, '\0', prefix);
  append_escaped(form, prefix);
  prefix += kEscapedEnd;
  return prefix;
}

// What was cut off of a value is not known: then its neighbours are in the range, too.
ValueRange values_between(ColumnId column, IndexedPart part, const ValueBounds& bounds) {
  const BytesView lower = BytesView(bounds.lower).substr(0, kValueBytesKept);
  const BytesView upper = BytesView(bounds.upper).substr(0, kValueBytesKept);
  const bool lower_is_whole = lower.size() == bounds.lower.size(), upper_is_whole = upper.size() == bounds.upper.size();
  ValueRange range{value_edge(column, part, lower, !bounds.with_lower && lower_is_whole),
                   value_edge(column, part, upper, bounds.with_upper || !upper_is_whole)};
  if (range.last < range.first) range.last = range.first;  // bounds that have crossed hold no value
  return range;
}

Bytes column_and_part(ColumnId column, IndexedPart part) {
  Bytes code;
  append_code(column, part, code);
  return code;
}

Bytes filter_prefix(BytesView column_and_part, uint32_t bit) {
  Bytes prefix(column_and_part);
  ByteWriter{prefix}.big(bit);
  prefix.resize(kCodeBytes + kOrderedBytes, '\0');
  prefix += kEscapedEnd;
  return prefix;
}

bool knows_value(const Table& entries, BytesView value_prefix) {
  return entries.name.find(to_hex(value_prefix.substr(0, kCodeBytes)) + ":") != entries.name.npos;
}

bool knows_values_of(const Table& entries, const Table& others) {
  constexpr size_t kNamed = 2 * kCodeBytes + 1;  // in hexadecimal digits, with the colon
  for (size_t at = 0; at < others.name.size(); at += kNamed)
    if (entries.name.find(others.name.substr(at, kNamed)) == entries.name.npos) return false;
  return true;
}

void ValueIndex::values_of(BytesView prefix, KeyTag tag, BytesView position, BytesView row,
                           std::vector<Found>& out) const {
  if (row.empty()) return;
  RowReader reader(row);
  bool is_there = !reader.liveness().none();
  for (CellView cell; reader.next(cell);) {
    if (cell.kind == CellKind::tombstone) continue;
    is_there = true;
    values_of_cell(cell, tag == KeyTag::static_row, out);
  }
  if (is_there && !key_parts_.empty()) values_of_key(prefix, tag, position, out);
}

void ValueIndex::values_of_cell(const CellView& cell, bool of_partition, std::vector<Found>& out) const {
  for (const auto& [column, part] : parts_) {
    if (column.id != cell.column) continue;
    const Type& type = *column.type;
    if (part == IndexedPart::bits)
      out.push_back({column_and_part(column.id, part) += cell.value.substr(0, kFilterBytesKept), of_partition, true});
    else if (part == kFoldedValues || part == kFoldedKeys)
      out.push_back({folded_prefix(column, part, cell), of_partition});
    else if (part == IndexedPart::value || part == IndexedPart::full)
      out.push_back({value_prefix(column.id, part, {}, &type, cell.value), of_partition});
    else if (part == IndexedPart::keys || type.kind == TypeKind::set)
      out.push_back({value_prefix(column.id, part, cell.path, nullptr, {}), of_partition});
    else
      out.push_back({value_prefix(column.id, part, part == IndexedPart::entries ? cell.path : BytesView(),
                                  type.parameters.back().get(), cell.value),
                     of_partition});
  }
}

void ValueIndex::values_of_key(BytesView prefix, KeyTag tag, BytesView position, std::vector<Found>& out) const {
  const auto read = read_partition_prefix(prefix);
  const auto clustering = split_position(keys_, position, {});
  MUST(read.has_value() && clustering.has_value());
  const std::vector<BytesView> partition = split_partition_key(keys_, read->partition_key);
  for (const auto& [column, part] : key_parts_) {
    const bool of_partition = column.kind == ColumnKind::partition_key;
    if (!of_partition && (tag == KeyTag::static_row || column.position >= clustering->size())) continue;
    const BytesView value = of_partition ? partition[column.position] : BytesView((*clustering)[column.position]);
    out.push_back({part == kFoldedValues ? value_prefix(column.id, part, folded_form(value), nullptr, {})
                                         : value_prefix(column.id, part, {}, column.type.get(), value),
                   of_partition});
  }
}

// Positions never begin with 0x00 or 0xFF, which stand for "before" and "after" all.
Bytes entry_bound(BytesView prefix) {
  Bytes bound("\x02");
  bound += prefix;
  return bound;
}

Bytes entry_position(BytesView prefix, KeyTag tag, BytesView position) {
  Bytes key = entry_bound(prefix);
  key.push_back(static_cast<char>(tag));
  key += position;
  return key;
}

EntryPlace read_entry_position(BytesView position) {
  position.remove_prefix(1);
  const size_t prefix = partition_prefix_bytes(position);
  MUST(prefix > 0 && prefix < position.size());
  return {position.substr(0, prefix), position.substr(prefix + 1),
          position[prefix] == static_cast<char>(KeyTag::static_row)};
}

}  // namespace ringlet
