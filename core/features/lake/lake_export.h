// Exports tables of snapshots into a folder for other programs (a data lake), without a node and beside its work.
//
//   OUT/ks.t/full=000003/export=000007/part-00012.parquet     and _export.json (lake_record.h)
//   OUT/ks.t/_unfinished/                                     an export that is under way, or was interrupted
//
// Always holds
//   - an export appears whole, by one rename; until then readers find nothing of it
//   - the first export of a `full` has every row, each later one what has changed since the one before. The last one that names a key tells
//     of it: the row, or that it was deleted
//   - the same snapshots give the same files. A part that is done stays done: whoever runs the same command again goes on
//   - memory does not grow with the table
// Several processes, on several machines too, may each make a part of one export; the last of them ends it.
// Runs on an executor whose disk calls may block.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/env/clock.h"
#include "core/env/disk.h"
#include "core/env/task.h"
#include "core/features/lake/lake_record.h"
#include "core/formats/parquet/parquet_format.h"

namespace ringlet {

struct LakeProgress {
  uint64_t tasks = 0, tasks_done = 0, rows = 0;
};

struct LakeOptions {
  std::vector<std::string> snapshots;  // folders, as `disk` knows them
  std::string keyspace, table;         // empty: all but the system's
  std::string out;                     // a folder
  bool json = false;
  ParquetCodec codec = ParquetCodec::lz4_raw;
  uint32_t part = 1, parts = 1;
  size_t memory_bytes = 64u << 20;
  uint64_t bytes_per_second = 16u << 20;  // of data read, before compression; 0: no bound
  bool full = false;                      // though changes alone would do
  uint64_t task_bytes_least = 16u << 20, task_bytes_most = 256u << 20;
  uint64_t span_bytes =
      512u << 10;  // to compare so much of a table costs about as much as to seek one span in its files
  std::function<void(const std::string& table, const LakeProgress&)> progress = {};
  std::function<void()> give_way = {};  // called every few rows: others may have the processor now
  bool incomplete = false;              // although the snapshots lack token ranges
  std::function<void(const std::string&)> warn = [](const std::string&) {};
};

struct LakeReport {
  LakeRecord record;        // counts are of this run where it is not finished
  std::string folder;       // of the finished export
  bool finished = false;    // false: other parts are missing
  bool was_there = false;   // these snapshots had been exported
  uint64_t bytes_read = 0;  // by this run, of data before compression
};

Task<Result<std::vector<LakeReport>>> export_to_lake(Disk& disk, const Clock& clock, LakeOptions options);

}  // namespace ringlet
