// FilesByToken: which of a table's files a read of one partition has to look at. The ring is cut into 2^bits equal slots, and each slot lists
// the files that reach into it: a read of a data set with thousands of files looks at one or two.
//
// Always holds
//   - near() has every file whose statistics do not rule the partition out, in the order of the table's list
//   - the lists together have at most kEntriesOfFile entries for each file: the more files overlap, the fewer slots
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "core/storage/sstable/sstable.h"

namespace ringlet {

// The first 16 bits of a file's first and last partition prefix, which begin with the token (core/data/keys.h).
struct TokenReach {
  uint16_t first = 0, last = 0;
};

// The finest cut, 0 to 16 bits, that has no more slots than files and keeps the bound on entries.
int slot_bits_for(std::span<const TokenReach> files);

class FilesByToken {
 public:
  using Files = std::vector<std::shared_ptr<SstableReader>>;
  static constexpr size_t kEntriesOfFile = 4;

  explicit FilesByToken(const Files& files = {});
  const Files& near(BytesView prefix) const;  // `prefix`: of a partition

 private:
  int bits_ = 0;
  std::vector<Files> slots_;
};

}  // namespace ringlet
