// TableRetention: the retention state of one table in one shard. Private to core/storage.
//
// When the horizon rises, the memtables and files of that moment are "earlier", and everything after it is "later". Only earlier writes
// can keep a row: reads apply the horizon to the earlier sources first, and cuts take no later source as a witness. So a row that has gone
// and is written again does not get its old cells back. The split ends when every earlier source is cut.
// If the horizon rises again before that, reads apply the splits one after the other, and cuts finish the oldest first.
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
  uint64_t arrival = 0;                    // the newest file ID that its data was flushed under
  Timestamp written_under = kNoTimestamp;  // the horizon when its data arrived
  bool needs_cut = false;                  // it has data below cut_horizon() that no cut has looked at
  bool was_evicted = false;                // an eviction wrote it
  uint64_t needs_workspace = 0;            // after a cut under this horizon has run out of space
  bool is_compared = false;                // with the files that may have the same rows (duplicates.h)
  double duplicate_share = 0;              // of its rows, if they were too few to remove or there was no room
  AgeSamples ages;                         // empty until they are needed
};

struct TableRetention {
  using Files = std::vector<std::shared_ptr<SstableReader>>;

  // New files that replace none are taken to need a cut; TableStore::set_files() clears that where their statistics rule it out.
  void files_replaced(const std::vector<FileId>& removed, const Files& added);
  // Call it after files_replaced() for the file.
  void flushed(const Memtable& memtable, FileId file, uint64_t bytes, Instant now);
  Timestamp written_under(const Memtable& memtable) const;
  bool is_split() const { return !splits.empty(); }
  Timestamp cut_horizon() const { return is_split() ? splits.front() : horizon; }
  bool is_later(Timestamp under) const { return is_split() && under >= splits.front(); }  // than the oldest split
  bool holds_flushes() const { return flushes_held_until != kNever; }

  RetentionLimits limits;
  size_t memtable_bytes_max = SIZE_MAX;  // one slice
  Timestamp horizon = kNoTimestamp;
  bool is_synced = true;          // metadata.db has the horizon, so files may be cut
  std::vector<Timestamp> splits;  // the horizons whose cuts are not done, ascending; the last is `horizon`
  std::vector<std::pair<std::weak_ptr<const Memtable>, Timestamp>>
      earlier_memtables;                 // and what they were written under
  std::map<FileId, RetainedFile> files;  // one for each of the table's
  std::optional<Eviction> eviction;      // requested and not done yet
  bool wants_comparison = false;         // the table exceeds max_bytes, perhaps only by duplicates

  // Flushes use up the room that the node grants. Without room they wait briefly for a cut, which slows writers but rejects none.
  int64_t room_bytes = INT64_MAX;
  Instant flushes_held_until = kNever;

  Instant retry_at{};  // after a failed cut
  bool is_failing = false;
};

}  // namespace ringlet
