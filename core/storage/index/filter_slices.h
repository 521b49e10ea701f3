// Filters that clients built, Bloom filters for instance, on their side: for each bit, which of a file's rows have it set. So a search reads as
// many slices as it has bits, and not every filter. The order of the bits is the clients' own affair.
//
// Slices, version 1, are rows in a file of entries (core/data/value_index.h), with one cell: of the partition for a bit, at position 0x02 and
// a number (4 bytes, big-endian), one bit for each of kRowsOfSlice rows, the lowest of the first byte first; none where all would be 0. Of the
// last partition, at 0x02 and a row's number, that row's place. A slice may end early: the rows behind its end do not have the bit.
#pragma once

#include "core/storage/index/value_search.h"
#include "core/storage/memtable/memtable.h"

namespace ringlet {

inline constexpr uint32_t kRowsOfSlice = 1u << 15;

std::unique_ptr<Memtable> slice_filters(const TableRef& entries, const std::vector<Memtable::WrittenFilter>& filters);

// The places among `keys` of rows whose filter has all bits of the condition, in no order. `entries` and `condition` must outlive it.
std::unique_ptr<KeySource> walk_filters(const PinnedEntries& entries, const ValueCondition& condition, Slice keys);

}  // namespace ringlet
