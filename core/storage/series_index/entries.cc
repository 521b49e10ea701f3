// A cell of a column that the table does not know yet is indexed, because the column may be newer than this shard's schema.
#include "core/storage/series_index/entries.h"

#include <algorithm>
#include <array>

#include "core/base/checksum.h"
#include "core/data/keys.h"

namespace ringlet::series_index {
namespace {

constexpr char kMark = 0, kKeyColumn = 1, kTagInSet = 2, kCell = 3;

void write_key_section(const Column& column, Bytes& out) {
  out.assign(1, kKeyColumn);
  ByteWriter(out).big(static_cast<uint16_t>(column.position));
}

void write_tag_section(BytesView name, Bytes& out) {
  out.assign(1, kTagInSet);
  append_value(name, out);
}

}  // namespace

uint32_t short_token_of(BytesView prefix) {
  std::array<char, kShortTokenBytes> bytes{};
  prefix.copy(bytes.data(), bytes.size());
  return load_big<uint32_t>(bytes.data());
}

Bytes first_prefix_of(uint64_t short_token) {
  Bytes prefix;
  if (short_token < kShortTokensEnd) ByteWriter(prefix).big(short_token << 32);
  return prefix;
}

Bytes key_section(const Table& table, const Column& column) {
  Bytes section;
  if (column.kind == ColumnKind::partition_key)
    write_key_section(column, section);
  else if (column.type->kind == TypeKind::text && series::tag_set_in_key(table) != nullptr)
    write_tag_section(series::name_in_tag_set(column), section);
  return section;
}

Bytes cell_section(ColumnId column) {
  Bytes section(1, kCell);
  ByteWriter(section).big(column.raw);
  return section;
}

void append_value(BytesView value, Bytes& out) {
  append_escaped(value.substr(0, kEntryValueBytes), out);
  out += kEscapedEnd;
}

bool read_value(BytesView rest, Bytes& value, uint32_t& short_token) {
  if (rest.size() < kEscapedEnd.size() + kShortTokenBytes) return false;
  short_token = short_token_of(rest.substr(rest.size() - kShortTokenBytes));
  rest.remove_suffix(kShortTokenBytes);
  if (!rest.ends_with(kEscapedEnd)) return false;
  rest.remove_suffix(kEscapedEnd.size());
  value.clear();
  for (size_t zero = rest.find('\0'); zero != BytesView::npos; zero = rest.find('\0')) {
    if (zero + 1 == rest.size() || rest[zero + 1] != '\xFF') return false;
    value += rest.substr(0, zero + 1);
    rest.remove_prefix(zero + 2);
  }
  value += rest;
  return true;
}

void EntryList::add(BytesView entry) {
  places_.push_back({static_cast<uint32_t>(text_.size()), static_cast<uint32_t>(entry.size())});
  text_ += entry;
}

void EntryList::sort() {
  const auto text_of = [this](Place place) { return view(place); };
  std::ranges::sort(places_, {}, text_of);
  places_.erase(std::ranges::unique(places_, {}, text_of).begin(), places_.end());
}

void EntryList::clear() {
  text_.clear();
  places_.clear();
}

bool EntryMaker::is_indexed(ColumnId column) const {
  const Column* const found = series::find_tag(table_, column);
  return (has_tag_set_ && (found == nullptr || found->type->kind == TypeKind::text)) ||
         std::ranges::count(asked_, column) != 0;
}

BytesView EntryMaker::mark(BytesView prefix, Cells cells) {
  uint64_t hash = hash64(prefix);
  for (const series::StaticCell& cell : cells)
    if (is_indexed(cell.column)) hash = hash64(cell.value, hash + cell.column.raw);
  entry_.assign(1, kMark).append(prefix.substr(0, kShortTokenBytes));
  ByteWriter(entry_).big(hash);
  return entry_;
}

void EntryMaker::add(BytesView value, BytesView prefix, EntryList& out) {
  append_value(value, entry_);
  out.add(entry_.append(prefix.substr(0, kShortTokenBytes)));
}

Status EntryMaker::add_all(BytesView prefix, Cells cells, EntryList& out) {
  TRY_STATUS(key_.read(prefix));
  out.add(mark(prefix, cells));
  const Column* const tag_set = series::tag_set_in_key(table_);
  for (const Column& column : table_.partition_key) {
    if (&column == tag_set || !series::has_indexed_type(column)) continue;
    write_key_section(column, entry_);
    add(key_.parts()[column.position], prefix, out);
  }
  for (const auto& [name, value] : key_.tag_set()) {
    write_tag_section(name, entry_);
    add(value, prefix, out);
  }
  for (const series::StaticCell& cell : cells) {
    if (!is_indexed(cell.column) || !key_.is_overridden_by(cell)) continue;
    entry_ = cell_section(cell.column);
    add(cell.value, prefix, out);
  }
  return {};
}

Status EntryMaker::add_of_column(const Column& column, BytesView prefix, Cells cells, EntryList& out) {
  TRY_STATUS(key_.read(prefix));
  const std::optional<BytesView> in_key = key_.value_of(column);
  if (in_key) {
    entry_ = key_section(table_, column);
    add(*in_key, prefix, out);
  }
  for (const series::StaticCell& cell : cells) {
    if (cell.column != column.id || in_key == cell.value) continue;
    entry_ = cell_section(cell.column);
    add(cell.value, prefix, out);
  }
  return {};
}

}  // namespace ringlet::series_index
