// Reads a table's current state for some ranges, a page at a time. Nothing is pinned between pages, so a scan needs no disk space, however
// long it takes.
//
// Always holds
//   - tombstones are yielded, and what they shadow is not, even if the tombstone itself is outside the ranges
//   - a range tombstone that spans pages is yielded as adjacent ranges
#pragma once

#include <optional>
#include <span>

#include "core/features/uplink/backlog/shown_rows.h"
#include "core/features/uplink/records.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct TablePage {
  const RowMapper& mapper;
  std::span<const WriteRange> ranges;
  const TableCursor& from;
  const TakeChange& take;
  bool is_static_row = false;  // only that of the partition `from`
};

// On the shard's executor. Returns where the next page begins, or nullopt after the shard's last row.
Task<Result<std::optional<TableCursor>>> read_table_page(Shard& shard, const Clock& clock, TablePage page);
// The same for the rows of one memtable that the mutation `first` or a later one has written.
Result<std::optional<TableCursor>> read_memtable_page(const Memtable& memtable, Sequence first, const TablePage& page);

}  // namespace ringlet
