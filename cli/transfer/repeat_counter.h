// RepeatCounter: how many of any number of 64-bit hashes equal an earlier one.
//
// Always holds
//   - memory holds one run of hashes; full runs are sorted and go to a temporary file without a name, 8 bytes per hash
//   - a failure of that file is never taken for a count
#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <vector>

#include "core/base/result.h"

namespace ringlet::cli {

std::FILE* open_temporary_file();  // without a name; null on failure

class RepeatCounter {
 public:
  static constexpr size_t kRunHashes = 512u << 10;

  explicit RepeatCounter(size_t run_hashes = kRunHashes) : run_hashes_(run_hashes) {}
  void add(uint64_t hash);
  Result<uint64_t> finish();  // once

 private:
  void write_run();
  uint64_t merge_runs();

  size_t run_hashes_;
  std::vector<uint64_t> run_;
  uint64_t written_ = 0;  // every run but the last has run_hashes_
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
  int error_ = 0;  // the first errno
};

}  // namespace ringlet::cli
