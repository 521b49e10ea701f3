// RowSorter: rows in the order of their keys, however many there are, in the memory that it was given.
//
// Rows gather in one block of memory. When it is full they are sorted and written to the disk as a run; at the end the runs are merged.
// Always holds
//   - of several rows with one key the last one added comes out, whole
//   - beside its block it holds kRunsAtOnce blocks of runs: more of them are merged in passes
//   - its files go with it. A process that is killed leaves them: the next sorter of that name takes their place
// Blocks its thread.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "core/env/disk.h"

namespace ringlet::cli {

class SortedRows {
 public:
  virtual ~SortedRows() = default;
  virtual Result<bool> next(BytesView& key, BytesView& row) = 0;  // false: the end. The views hold until the next call
};

class RowSorter {
 public:
  static constexpr size_t kRunsAtOnce = 64;

  RowSorter(Disk& disk, std::string name, size_t bytes);
  ~RowSorter();
  RowSorter(const RowSorter&) = delete;

  Status add(BytesView key, BytesView row);
  Result<std::unique_ptr<SortedRows>> sort();  // once, after the last row; the sorter outlives it
  // Rows that a later one took the place of: all of them, once the last was read.
  uint64_t replaced() const { return replaced_; }

 private:
  class Block;
  class Merge;
  struct Run {
    std::string path;
    uint64_t number = 0;
  };
  Status write_run(SortedRows& rows, Run run);
  Status spill();
  Run new_run();
  void remove(const Run& run);

  Disk& disk_;
  const std::string name_;
  std::unique_ptr<Block> block_;
  std::deque<Run> runs_;  // oldest first
  uint64_t runs_made_ = 0, replaced_ = 0;
};

}  // namespace ringlet::cli
