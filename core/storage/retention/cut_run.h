// The two kinds of file work that retention does: rewriting files without the rows that go, and sampling the ages of a file's rows. Both
// run on the background executor and yield between steps.
//
// Always holds
//   - inputs and witnesses are only read; outputs are synced, and invisible until the caller commits them
//   - a cut that keeps nothing creates no file, so it needs no free space
//   - after an error or a cancellation, the outputs are removed
//   - after a mismatch (sstable.h) the whole cut runs once more, with the plainest encoding
#pragma once

#include <memory>
#include <vector>

#include "core/storage/compaction/compaction_run.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/retention/age_sample.h"
#include "core/storage/retention/cut_stream.h"

namespace ringlet {

struct CutWork {
  TableRef table;
  std::vector<FileId> inputs;
  std::vector<FileId> witness_files;
  std::vector<const Memtable*> witness_memtables;  // frozen; the caller keeps them alive
  CutRule rule;
  SstableOptions output;           // `id` and `compacted_from` are filled in
  std::vector<FileId> output_ids;  // the last one takes all that is left
  uint64_t output_bytes = UINT64_MAX;
  uint64_t workspace_bytes = UINT64_MAX;  // the cut fails with Errc::no_space when its outputs outgrow this
  bool only_counts = false;               // nothing is written
  CompactionPause::Options pause;
  CompactionProgress* progress = nullptr;
  std::vector<FileId>* damaged = nullptr;  // gets the file that could not be read, if the cut fails for that
};

struct CutResult {
  std::vector<FileId> outputs;
  uint64_t bytes_read = 0, bytes_written = 0;  // of inputs and outputs on disk
  uint64_t rows_removed = 0;
};

Task<Result<CutResult>> run_cut(Disk& disk, const Clock& clock, CutWork work);
Error no_room_for_cut();

// About `count` samples, whose bytes add up to the size of the file.
Task<Result<AgeSamples>> sample_ages(Disk& disk, const Clock& clock, TableId table, FileId file, size_t count,
                                     CompactionPause::Options pause);

}  // namespace ringlet
