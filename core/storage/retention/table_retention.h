// TableRetention: the retention state of one table in one shard. Private to core/storage.
//
// When the horizon rises, the memtables and files of that moment are "earlier", and everything after it is "later". Only earlier writes
// can keep a row: reads apply the horizon to the earlier sources first, and cuts take no later source as a witness. So a row that has gone
// and is written again does not get its old cells back. The split ends when every earlier source is cut.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/data/retention_limits.h"
#include "core/env/clock.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/retention/age_sample.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

struct RetainedFile {
  uint64_t arrival = 0;  // the newest file ID that its data was flushed under
  bool is_later = false;
  bool needs_cut = false;    // it has data below the horizon that no cut has looked at
  bool was_evicted = false;  // an eviction wrote it
  AgeSamples ages;           // empty until they are needed
};

struct TableRetention {
  using Files = std::vector<std::shared_ptr<SstableReader>>;

  // New files that replace none are taken to need a cut; TableStore::set_files() clears that where their statistics rule it out.
  void files_replaced(const std::vector<FileId>& removed, const Files& added);
  // Call it after files_replaced() for the file.
  void flushed(const Memtable& memtable, FileId file, uint64_t bytes, Instant now);
  bool is_earlier(const Memtable& memtable) const;
  bool holds_flushes() const { return flushes_held_until != kNever; }

  RetentionLimits limits;
  size_t memtable_bytes_max = SIZE_MAX;  // one slice
  Timestamp horizon = kNoTimestamp;
  bool is_synced = true;  // metadata.db has the horizon, so files may be cut
  bool is_split = false;
  std::vector<std::weak_ptr<const Memtable>> earlier_memtables;
  std::map<FileId, RetainedFile> files;  // one for each of the table's
  std::optional<Eviction> eviction;      // requested and not done yet

  // Flushes use up the room that the node grants. Without room they wait briefly for a cut, which slows writers but rejects none.
  int64_t room_bytes = INT64_MAX;
  Instant flushes_held_until = kNever;

  Instant retry_at{};  // after a failed cut
  bool is_failing = false;
};

}  // namespace ringlet
