// The fragments of one sstable over a range: partitions forward, rows in either direction, slice by slice.
#pragma once

#include <memory>

#include "core/storage/sstable/key_cursor.h"
#include "core/storage/sstable/sstable_source.h"

namespace ringlet {

// A file that had so many of the last partitions asked for has the next one too, most likely: its filter is not fetched, and leaves the cache
// and the medium to index and data. The first partition that is missing ends this, so that one look in 33 at most reads a block in vain.
inline constexpr uint32_t kFoundWithoutFilter = 32;

enum class FilterAnswer : uint8_t { none, perhaps, not_asked };
// Whether the file can hold anything of a one-partition range, as far as its statistics and what memory has of its filter tell:
// where to look, and then the answer.
FilterLook look_at_filter(const SstableFile& file, const SstableStatistics& statistics, const ReadRange& range,
                          uint64_t hash);
FilterAnswer ask_filter(SstableFile& file, const ReadRange& range, const FilterLook& look);

// `owner` keeps the file open; `statistics` and `range` outlive the stream. `known`: what the filter said already.
std::unique_ptr<FragmentStream> sstable_stream(std::shared_ptr<const void> owner, SstableFile& file,
                                               const SstableStatistics& statistics, const ReadRange& range,
                                               size_t ahead_bytes, FilterAnswer known = FilterAnswer::not_asked);

// For a stream that goes into a merge: before it loads a partition's rows, it yields a marker that changes nothing, just ahead of the
// file's first row in the direction of reading. A read that ends before that marker loads no rows of the file. Other streams are unchanged.
void defer_rows(FragmentStream& stream);

}  // namespace ringlet
