// One step of building an index of series. It runs off the shard's executor and blocks on the disk.
#pragma once

#include "core/storage/compaction/compaction_pause.h"
#include "core/storage/series_index/entries.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::series_index {

struct IndexStep {
  // Adds the entries of the data file's partitions from `next_prefix` on that the index lacks, until they take `bytes_max`.
  // `next_prefix` is empty afterwards if the file is done.
  Task<Status> find_new(FileId data_file, const std::vector<FileId>& index_files, size_t bytes_max);
  // Writes the entries, together with those of `merged`, into one file.
  Task<Status> write(TableRef definition, SstableOptions options, const std::vector<FileId>& merged);

  Env& env;
  const TableRef table;
  const std::vector<ColumnId> asked;  // see EntryMaker
  CompactionPause& pause;
  Bytes next_prefix = {};
  EntryList entries = {};
  uint64_t marks = 0;             // among them
  bool has_failed_index = false;  // an index file could not be read
};

}  // namespace ringlet::series_index
