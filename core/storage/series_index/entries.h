// The entries of an index of series: byte strings, which lead from a tag's value to the tokens of its partitions. Version 1. Pure.
//
// Entry     section | value, cut at kEntryValueBytes and escaped as in core/data/keys.h | short token, which is a prefix's first 4 bytes
// Section   0x01, u16 position    a column of the partition key
//           0x02, name as a value a tag in the key's tag set
//           0x03, u32 column ID   a static cell that overrides the key (core/series/tag_filter.h)
// Mark      0x00 | short token | u64 hash of the partition's prefix and static cells. It says that the index has their entries
// Numbers are big-endian.
//
// Always holds: an entry says that a partition with that short token held the value once. Whoever reads by it tests the partition.
#pragma once

#include <span>
#include <vector>

#include "core/series/tag_filter.h"

namespace ringlet::series_index {

inline constexpr size_t kEntryValueBytes = 256, kShortTokenBytes = 4;
inline constexpr size_t kEntryBytesMax = 1 + (2 * ((2 * kEntryValueBytes) + 2)) + kShortTokenBytes;
inline constexpr uint64_t kShortTokensEnd = uint64_t{1} << 32;

uint32_t short_token_of(BytesView prefix);    // which may be shorter than a token
Bytes first_prefix_of(uint64_t short_token);  // empty for kShortTokensEnd

Bytes key_section(const Table& table, const Column& column);  // empty: the key cannot hold that tag
Bytes cell_section(ColumnId column);
void append_value(BytesView value, Bytes& out);
// What follows the section in an entry. False: it is corrupt.
bool read_value(BytesView rest, Bytes& value, uint32_t& short_token);

class EntryList {
 public:
  void add(BytesView entry);
  void sort();  // and remove repeats
  void clear();
  size_t size() const { return places_.size(); }
  size_t bytes() const { return text_.size() + (places_.size() * sizeof(Place)); }
  BytesView operator[](size_t index) const { return view(places_[index]); }

 private:
  struct Place {
    uint32_t at, bytes;
  };
  BytesView view(Place place) const { return {text_.data() + place.at, place.bytes}; }
  Bytes text_;
  std::vector<Place> places_;
};

// Makes the entries of one partition at a time. The table must outlive it.
class EntryMaker {
 public:
  using Cells = std::span<const series::StaticCell>;

  // It takes the static cells of the `asked` columns, and of those that a tag set may hold too.
  explicit EntryMaker(const Table& table, std::vector<ColumnId> asked = {})
      : table_(table), asked_(std::move(asked)), has_tag_set_(series::tag_set_in_key(table) != nullptr), key_(table) {}
  BytesView mark(BytesView prefix, Cells cells);  // valid until the next call
  Status add_all(BytesView prefix, Cells cells, EntryList& out);
  Status add_of_column(const Column& column, BytesView prefix, Cells cells, EntryList& out);

 private:
  bool is_indexed(ColumnId column) const;
  void add(BytesView value, BytesView prefix, EntryList& out);  // after the section in entry_

  const Table& table_;
  const std::vector<ColumnId> asked_;
  const bool has_tag_set_;
  series::KeyTags key_;
  Bytes entry_;
};

}  // namespace ringlet::series_index
