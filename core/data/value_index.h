// ValueIndex: where rows may be that hold a value. What an index knows are rows of a table that nobody names, so that the memtables
// and sstables of any table keep them: the partition is one value of one column, the position is the key of a base row that held it.
//
// Always holds
//   - equal values are one partition, whatever their bytes (1.0 and 1.00), and the partitions of a column stand in the order of its values
//   - an entry says that a row held the value when it was written, not that it does now: whoever reads rows by it looks at the rows
// Pure.
//
// Entry, version 2: partition = column * 8 + part (2 bytes, big-endian; IndexedPart); 6 bytes of the value's ordered form, from its second
// on, then zeros; that form (of an element: its key's before it), cut at 1024 bytes, escaped as partition keys are. Position = 0x02, the
// base row's prefix, tag and position (core/data/keys.h); what holds for a whole partition, a static column's value or a part of the
// partition key, has the tag of the static row.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/data/keys.h"
#include "core/data/read_range.h"
#include "core/data/row.h"

namespace ringlet {

class ValueIndex {
 public:
  // Null where the table has no index.
  static std::shared_ptr<const ValueIndex> of(const Table& table);
  // The table of the entries. Its name says what is in them: files that were made for other indexes say something else.
  const TableRef& entries() const { return entries_; }

  struct Found {
    Bytes value;                // the entry's partition; of a filter: column and part, then its bytes
    bool of_partition = false;  // the entry stands for all rows of the base partition
    bool is_filter = false;
  };
  // What entries a row, or a static row (`position` is empty), has; `out` is added to.
  void values_of(BytesView prefix, KeyTag tag, BytesView position, BytesView row, std::vector<Found>& out) const;
  static const Bytes& entry();  // the row that each entry is

 private:
  struct Part {
    const Column column;
    IndexedPart part;
  };
  void values_of_cell(const CellView& cell, bool of_partition, std::vector<Found>& out) const;
  void values_of_key(BytesView prefix, KeyTag tag, BytesView position, std::vector<Found>& out) const;

  std::vector<Part> parts_;      // of cells
  std::vector<Part> key_parts_;  // of the key
  Table keys_;                   // its key columns alone
  TableRef entries_;
};

// Of the table with this id: its entries' table.
TableId entries_of(const TableId& table);

// The entries' partition for a value of an indexed column. `path`: the ordered form of an element's key, for `keys` and `entries`.
Bytes value_prefix(ColumnId column, IndexedPart part, BytesView path, const Type* type, BytesView value);

// From one value to another: ordered forms, or what they begin with. Nothing is no bound.
struct ValueBounds {
  Bytes lower, upper;
  bool with_lower = true, with_upper = true;
};
ValueRange values_between(ColumnId column, IndexedPart part, const ValueBounds& bounds);

// Of filters the index keeps, for each bit, which of the rows in a file have it (core/storage/index/filter_slices.h). Those partitions; the last
// one has the rows' keys.
inline constexpr uint32_t kKeysOfFilters = UINT32_MAX;
inline constexpr size_t kFilterBytesKept = 4096;  // what a longer one has behind them is looked up in the row
Bytes filter_prefix(BytesView column_and_part, uint32_t bit);
Bytes column_and_part(ColumnId column, IndexedPart part);

// Does a table of entries with this name have those of the column that a partition of entries, or a bound of some, is for?
bool knows_value(const Table& entries, BytesView value_prefix);

bool knows_values_of(const Table& entries, const Table& others);  // all that a table of entries with the other name has

// A base row's key as an entry's position, and back; the position before all entries of a base partition and of those after it.
Bytes entry_bound(BytesView prefix);
Bytes entry_position(BytesView prefix, KeyTag tag, BytesView position);
struct EntryPlace {
  BytesView prefix, position;
  bool of_partition = false;  // any row of the partition
};
EntryPlace read_entry_position(BytesView position);

}  // namespace ringlet
