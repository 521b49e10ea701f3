// WriteAttempts: the options for writing the same rows at most twice. The second attempt follows only a mismatch (SstableWriter), and
// uses the plainest encoding: uncompressed blocks of rows, and no Bloom filter.
//
//   for (WriteAttempts attempts(options);;)
//     if (auto written = write(attempts.options()); written || !attempts.retry()) return written;
#pragma once

#include "core/storage/sstable/sstable.h"

namespace ringlet {

class WriteAttempts {
 public:
  explicit WriteAttempts(SstableOptions options);
  WriteAttempts(const WriteAttempts&) = delete;
  WriteAttempts& operator=(const WriteAttempts&) = delete;

  const SstableOptions& options() const { return options_; }  // their copies must not outlive this
  bool is_plain() const { return is_plain_; }
  bool retry();  // after a failure: whether there is another attempt

 private:
  SstableOptions options_;
  bool has_mismatch_ = false, is_plain_ = false;
};

}  // namespace ringlet
