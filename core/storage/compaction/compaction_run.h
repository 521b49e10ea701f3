// Runs one planned merge: reads its files past the cache, forgets what may be forgotten, writes new files. On an executor whose
// disk calls may block: the one for merges, or the background's (compaction_pause.h). It yields between steps, so that others
// wait for milliseconds, not for a merge.
//
// Always holds
//   - inputs are only read; outputs are synced, and invisible until the caller commits them in the manifest
//   - on any error, or when cancelled, the outputs written so far are removed
//   - after a mismatch (sstable.h) the whole merge runs once more, with the plainest encoding
//   - a deletion is dropped only when it is older than gc_before and nothing outside the inputs may be as old as what it hides
//   - memory does not grow with the files or with a partition: a block of each file over one token, and what the writer buffers
//   - partitions outside `keep` are left out
#pragma once

#include <atomic>
#include <optional>
#include <span>
#include <vector>

#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/storage/compaction/compaction_budget.h"
#include "core/storage/compaction/compaction_pause.h"
#include "core/storage/compaction/shadow_filter.h"
#include "core/storage/compaction/storage_task.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

// A file that is not part of the merge, and could hold older data for the partitions in [first_prefix, last_prefix].
struct Elsewhere {
  Bytes first_prefix, last_prefix;
  Timestamp min_timestamp;
};

// Read from any thread while the merge runs.
struct CompactionProgress {
  std::atomic<uint64_t> bytes_total = 0, bytes_done = 0;  // of data, before compression
  std::atomic<uint64_t> bytes_written = 0;                // on flash
};

class Memtable;

// Newer data that a rewrite of one file is filtered against (shadow_filter.h).
struct Shadows {
  std::vector<FileId> files;
  std::vector<std::shared_ptr<const Memtable>> memtables;  // frozen ones
  ShadowRule rule;
};

struct SalvageReport;  // sstable_salvage.h
class DiskReserve;

struct CompactionWork {
  TableRef table;  // its current definition: cells of dropped columns go
  std::vector<FileId> inputs;
  SstableOptions output;  // `id` and `compacted_from` are filled in
  // File ids for the outputs: one for each part that the inputs reach into. Each is used at most once.
  std::vector<FileId> output_ids;
  uint32_t parts = 1;                          // outputs are cut where so many equal parts of the ring meet
  bool small = false;                          // goes before large ones
  std::optional<std::vector<TokenSpan>> keep;  // the tokens to keep; nullopt: all
  std::optional<Timestamp> timestamps_most;    // newer timestamps are lowered to this one
  SalvageReport* salvage = nullptr;            // the only input may be damaged: what can be read of it is enough
  std::string salvage_from;                    // where that one lies, if it is none of the table's own files
  std::vector<Uuid> salvage_made_by;           // manifests that may have made it, beside output.manifest
  Seconds now, gc_before;
  Timestamp purge_below{INT64_MAX};  // the oldest write in memtables
  std::vector<Elsewhere> elsewhere;  // live files that are not inputs
  CompactionBudget* budget = nullptr;
  const std::atomic<bool>* cancelled = nullptr;
  MergeThreads threads = {};
  ByteSemaphore* large_rows = nullptr;  // these two as in CompactionPause::Options
  size_t largest_row_bytes = 0;
  const DiskReserve* reserve = nullptr;  // the merge ends where the disk is full: what is kept back is not for it
  uint64_t output_bytes_max =
      UINT64_MAX;                    // the merge fails with Errc::no_space before its outputs grow far beyond this
  const Shadows* shadows = nullptr;  // only with a single input
  bool only_measure = false;         // with `shadows`: nothing is written, and the result has only kept_share
  CompactionProgress* progress = nullptr;
  std::vector<FileId>* damaged = nullptr;  // gets the input that could not be read, where the merge fails for that
};

struct CompactionOutput {
  FileId id;
  SstableStatistics statistics;
};
struct CompactionResult {
  std::vector<CompactionOutput> outputs;       // empty: nothing was left
  uint64_t bytes_read = 0, bytes_written = 0;  // on flash
  double kept_share = 1;                       // of the input's uncompressed data
};

Task<Result<CompactionResult>> run_compaction(Disk& disk, const Clock& clock, CompactionWork work);

// Verifies whole files, paced and cancelled like a merge. Returns the damaged ones, each with what is wrong.
struct VerifyWork {
  TableId table;
  std::vector<FileId> files;
  CompactionBudget* budget = nullptr;
  const std::atomic<bool>* cancelled = nullptr;
  MergeThreads threads = {};
  CompactionProgress* progress = nullptr;  // of bytes on flash
};
Task<Result<std::vector<std::pair<FileId, Error>>>> run_verify(Disk& disk, const Clock& clock, VerifyWork work);

}  // namespace ringlet
