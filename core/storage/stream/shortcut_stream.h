// ShortcutStream: a stream that offers a reader cheaper ways than single fragments. It may always decline, and a stream that is not of
// this class declines everything, so a wrapper that changes fragments is never bypassed.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/base/result.h"
#include "core/data/mutation.h"
#include "core/data/read_range.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {

// A row of a plain partition, which is one that has rows and nothing else: no partition tombstone, static row or range marker, and no
// large row. The row itself may hold tombstones.
struct ListedRow {
  uint64_t token = 0;  // the first bytes of the prefix
  BytesView prefix, position, row;
  bool begins_partition = true;
};
using RowList = std::span<const ListedRow>;

enum class PartitionRows : uint8_t { one, many };  // one: the table has no clustering column

class ShortcutStream : public FragmentStream {
 public:
  static ShortcutStream* of(FragmentStream& stream) { return dynamic_cast<ShortcutStream*>(&stream); }

  // Lists the rows of the next partitions, as far as these are plain and in memory, which is about a block of each file. The list has only
  // whole partitions, and is valid until list_rows() or next() is called. REQUIRES: next() has just yielded a partition without a
  // tombstone, with which the list then begins, or pass_rows() was called last.
  virtual Result<RowList> list_rows(PartitionRows /*kind*/) { return RowList{}; }
  // Moves past the first rows of that list, which end with a partition. next() goes on with the following one, and until then
  // skip_partition() does nothing.
  virtual void pass_rows(size_t /*count*/) { MUST(false); }

  // Before the first next() of a read that needs no tombstones: lets the stream begin behind the deleted rows at the head of its slice
  // (core/storage/dead_heads.h). Before it yields anything, it sets `tombstones` to the number of those that it leaves out.
  virtual void skip_dead_head(uint32_t& /*tombstones*/) {}
};

// Only such a range is listed.
inline bool scans_whole_partitions(const ReadRange& range) {
  return !range.one_partition && !range.reversed && range.slices.size() == 1 && range.slices.front().start.empty() &&
         range.slices.front().end == kPositionEnd;
}

inline RowList within_range(RowList rows, const ReadRange& range) {
  const BytesView end = range.last_prefix;
  if (rows.empty() || end.empty() || rows.back().prefix < end) return rows;
  return {rows.begin(), std::ranges::lower_bound(rows, end, {}, &ListedRow::prefix)};
}

}  // namespace ringlet
