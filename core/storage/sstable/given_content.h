// What a writer was given, in a few bytes: the file that it made is read back and compared with this (sstable_verify.h).
//
// Always holds
//   - the digest covers every field of every fragment, and their order. It lives in memory only
//   - a partition without a tombstone and without rows leaves no trace in the digest, because a file does not store it
//   - memory does not grow with the rows, and the list of copied blocks takes about 128 KiB
#pragma once

#include <cstdint>
#include <vector>

#include "core/storage/sstable/sstable.h"

namespace ringlet {

class ContentDigest {
 public:
  // With `takes_columns`, a plain row (columns/row_columns.h) has the same digest whether it is added as a row or in columns.
  explicit ContentDigest(bool takes_columns) : takes_columns_(takes_columns) {}
  bool takes_columns() const { return takes_columns_; }
  void add_columns(const RowColumns& rows);
  void add(const Fragment& fragment);
  void add_row(BytesView position, BytesView row);  // like add() of such a fragment
  // Stands for all rows of a prepared column block: a block describes itself, so equal bytes are equal rows.
  void add_block(BytesView prepared);
  uint64_t value() const { return value_; }

 private:
  void mix(uint64_t hash);
  void mix(const Deletion& deletion);

  bool takes_columns_;
  uint64_t value_ = 0, partition_ = 0;
};

struct GivenContent {
  static constexpr uint64_t kCopiedBlocksMax = 1u << 20;  // later blocks are encoded again

  bool is_copied(uint64_t block) const { return block < copied.size() && copied[static_cast<size_t>(block)]; }

  ContentDigest digest{false};
  std::vector<bool> copied;  // for each data block of the file, whether the digest has it by add_block()
  SstableStatistics statistics;
};

}  // namespace ringlet
