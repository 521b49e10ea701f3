// RecentEntries: one tag's entries for a memtable, or for a data file that the index does not cover yet. They are made when a query
// first asks for the tag, and later queries only add those of new series. On the shard's executor.
//
// Always holds: their memory is granted by the block cache. If that is refused, they are dropped for good, and queries scan.
#pragma once

#include "core/storage/memtable/memtable.h"
#include "core/storage/series_index/entries.h"
#include "core/storage/series_index/entry_cursor.h"
#include "core/storage/sstable/block_cache.h"

namespace ringlet::series_index {

class RecentEntries {
 public:
  explicit RecentEntries(BlockCache& cache) : cache_(cache) {}
  RecentEntries(const RecentEntries&) = delete;
  ~RecentEntries() { cache_.give_back(granted_); }

  // Both may run for several queries at once. When they return, the lists have all series that the source had at the call.
  Task<Status> update(const Table& table, const Column& column, const Memtable& memtable,
                      const RequestContext& context);
  Task<Status> update(const Table& table, const Column& column, SstableReader& file, const RequestContext& context);

  bool is_refused() const { return is_refused_; }
  const std::vector<std::shared_ptr<const ChunkList>>& lists() const { return lists_; }

 private:
  void add(EntryList& entries);

  BlockCache& cache_;
  std::vector<std::shared_ptr<const ChunkList>> lists_;  // the newest is the smallest
  size_t granted_ = 0, heads_done_ = 0;
  Bytes next_prefix_;  // in the file
  bool has_whole_file_ = false, is_refused_ = false;
};

}  // namespace ringlet::series_index
