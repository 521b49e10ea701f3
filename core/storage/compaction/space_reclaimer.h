// SpaceReclaimer: frees disk space in one shard while the disk is full, in the room that the released DiskReserve has left.
//
// A pass flushes all memtables, lets the commit log give back its segments, and then rewrites files one at a time without their deleted,
// overwritten and expired data (shadow_filter.h). It takes the smallest files first, so that each one makes room for the next.
//
// Always holds
//   - a file is measured first, and rewritten only if that frees space and the result fits; a file of which nothing is left needs no room
//   - a file with a second hard link is left alone, because a rewrite would only take more space
//   - a file is measured again only after something has changed that could make it smaller
//   - tombstones are purged by the usual rules, and no sooner
#pragma once

#include <map>

#include "core/storage/compaction/compactor.h"
#include "core/storage/flusher.h"

namespace ringlet {

class SpaceReclaimer {
 public:
  SpaceReclaimer(ShardStore& shard, Flusher& flusher, Compactor& compactor)
      : shard_(shard), flusher_(flusher), compactor_(compactor) {}

  Task<void> run();  // the background loop; it ends when the shard stops

 private:
  // Everything that decides how much of a file is garbage, with times in coarse steps.
  struct Circumstances {
    uint64_t freezes = 0;
    size_t dropped_columns = 0;
    int expired_eighths = 0, purgeable_eighths = 0;
    int64_t hour = 0;
    friend bool operator==(const Circumstances&, const Circumstances&) = default;
  };
  struct Verdict {
    Circumstances when;
    uint64_t needs_bytes = UINT64_MAX;  // of workspace; UINT64_MAX: the file has too little garbage
  };
  struct Candidate {
    StoreRef store;
    FileId file;
    uint64_t bytes = 0;
  };

  static Circumstances circumstances_of(const TableStore& store, const SstableStatistics& file,
                                        const PlanContext& context);
  Task<void> flush_all();
  Task<bool> rewrite_files();  // returns whether it freed any space
  std::vector<Candidate> find_candidates(uint64_t workspace);
  Task<Status> rewrite(StoreRef store, FileId id, bool& freed);
  Task<bool> has_other_links(FileStore::File file);
  Task<Shadows> find_shadows(StoreRef store, const SstableReader& file, size_t files_max);

  ShardStore& shard_;
  Flusher& flusher_;
  Compactor& compactor_;
  std::map<FileId, Verdict> verdicts_;  // on live files that were measured and not rewritten
};

}  // namespace ringlet
