// ReadRange: which partitions, rows and static rows a read wants, in the order of bytes that the engine keeps (keys.h).
#pragma once

#include <atomic>
#include <optional>
#include <vector>

#include "core/data/mutation.h"

namespace ringlet {

struct Slice {
  Bytes start, end{kPositionEnd};  // positions, half-open
};

// What a traced read looked at, counted on whichever shard it looks.
struct ReadCounts {
  std::atomic<uint32_t> memtables{0}, sstables{0}, out_of_range{0}, filtered{0};  // filtered: of sstables
};

// Rows that held one of these values, as an index names them (value_index.h): partitions of its entries, or bounds between them.
struct ValueRange {
  Bytes first, last;  // half-open; no last: this one value
  bool is_one() const { return last.empty(); }
};
struct ValueCondition {
  std::vector<ValueRange> ranges;  // ascending, disjoint; at least one
  bool of_partition = false;       // its entries stand for whole partitions
  Bytes all_bits;                  // not empty: these, in a filter; the one range says in which column
  bool is_one_value() const { return ranges.size() == 1 && ranges[0].is_one() && all_bits.empty(); }
};

// Of filters, which may differ in length: what one lacks is not set.
bool has_all_bits(BytesView filter, BytesView wanted);

// What to read. Partitions whose prefix lies in [first_prefix, last_prefix); of each, the static row if asked for, and the
// rows in `slices` (ascending, disjoint; one whole slice for everything; none for no rows at all).
struct ReadRange {
  Bytes first_prefix;
  Bytes last_prefix;  // empty: to the end of the ring
  bool one_partition =
      false;  // first_prefix is that partition's whole prefix: filters are asked; last_prefix is unused
  std::vector<Slice> slices{Slice{}};
  // The slices of the first partition of the range where they differ: how a page resumes.
  std::optional<std::vector<Slice>> slices_of_first;
  bool static_row = true;
  bool reversed = false;      // rows inside each partition; partitions always ascend
  bool despite_gaps = false;  // a replica that may lack rows here returns what it has (core/storage/gap.h)
  // Rows that meet all of these are enough; empty: all. Who has no index for them yields others, too.
  std::vector<ValueCondition> values;
  ReadCounts* counts = nullptr;  // not traced
};

// How far a read has got: it has used up everything up to a row, or all of a partition.
struct ReadPosition {
  Bytes prefix;
  std::optional<Bytes> row;  // its position; none: the partition is done
};
// Cuts off what was read up to there. A partition that goes on comes again, with its static row. False: nothing is left. A range of
// one other partition stays as it is.
bool resume_after(ReadRange& range, const ReadPosition& at);

ReadRange one_partition_of(const ReadRange& range, BytesView prefix);
// Leaves only the partitions in [first, last), where an empty `last` is the end of the ring. False: none is left.
bool narrow(ReadRange& range, BytesView first, BytesView last);

}  // namespace ringlet
