// Which files of a table with retention are merged, cut or evicted next. Pure.
//
// Such a table is kept as slices: files that each hold about a sixteenth of max_bytes or max_age, in the order of writing. The oldest data
// then leaves a few files at a time, with little to rewrite and little free space needed. This replaces the merges of the table's strategy.
#pragma once

#include <optional>
#include <vector>

#include "core/data/retention_limits.h"
#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/retention/cut_stream.h"

namespace ringlet {

inline constexpr uint64_t kSlicesPerTable = 16;

struct SliceBounds {  // of one shard
  uint64_t bytes = UINT64_MAX;
  int64_t micros = INT64_MAX;
  size_t small_files = SIZE_MAX;  // of a third of a slice or less; more are merged before they fill a tier
};
SliceBounds slice_bounds(const RetentionLimits& limits, uint16_t shard_count);
// For a table that shares its limits with any number of others, and has `table_bytes` in this shard. A small one keeps few files.
// `files_each`: how many files the shard can keep open for each of its tables.
SliceBounds shared_slice_bounds(SliceBounds of_limits, uint64_t table_bytes, size_t files_each);

struct SliceFile {
  FileId id;
  uint64_t bytes = 0;        // with its indexes
  Timestamp oldest, newest;  // write timestamps
  uint64_t arrival = 0;      // rises with the time at which its data was flushed
  bool is_idle = true;       // a job may take it
  bool is_carried = false;   // a cut wrote it, so what it has outside the kept range belongs to rows that stay
};
using SliceFiles = std::vector<SliceFile>;

// Oldest first. Equal timestamps, and timestamps after `now`, are ordered by arrival.
void sort_slices(SliceFiles& files, Timestamp now);

struct SliceContext {
  SliceBounds bounds;
  Timestamp horizon = kNoTimestamp, now;
  size_t files_max = kMergeFilesMax;  // of one job
};

// All of these take sorted files.
std::optional<CompactionJob> plan_slice_merge(const SliceFiles& files, const SliceContext& context);
// For `ringlet compact`: every file is rewritten, together with the neighbours that fit into its slice.
std::vector<CompactionJob> plan_major_slices(const SliceFiles& files, const SliceContext& context);

// Of the idle files with data below the horizon that no cut has written, as many as leave about one slice to write. Empty: none is left.
std::vector<FileId> plan_cut(const SliceFiles& files, const SliceContext& context);

struct EvictionPlan {
  std::vector<FileId> files;
  double share = 1;         // of their rows. Less than 1 if the last file is much larger than what has to go
  bool is_partial = false;  // the eviction goes on after this job
};
// The oldest files with rows outside `kept`, about `bytes` of them. UINT64_MAX takes all of them. If that leaves more than two slices to write,
// as the files of a repair do, each is first rewritten alone, so that the last job gets only the rows that were spread over several files.
EvictionPlan plan_eviction(const SliceFiles& files, const KeptRange& kept, uint64_t bytes, const SliceContext& context);

// Whether the bytes of files[index] can be taken as written at its newest timestamp, without reading it: it is no larger than a slice or
// two, and it is not one of many files that cover the same time.
bool has_one_age(const SliceFiles& files, size_t index, const SliceContext& context);

}  // namespace ringlet
