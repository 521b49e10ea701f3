// BlockRows: the rows of consecutive plain partitions in one block of entries (sstable_block.h), listed in one pass and without copying
// a key that is stored whole. It is defined beside BlockCursor in sstable_block.cc.
#pragma once

#include <array>
#include <cstddef>

#include "core/base/bytes.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

class BlockRows {
 public:
  // Begins at the entry with this key and value, which is the first of a partition. The value lies in the prepared block. With
  // PartitionRows::many, the last partition of the block is left out, because it may go on in the next one.
  void list(BytesView key, BytesView value, BytesView block, PartitionRows kind);
  // Passes the rows before the entry with this value, which lies in the listed block. False: it is not in the list.
  bool move_to(BytesView value);
  void pass(size_t count) { passed_ += count; }

  RowList rest() const { return RowList(rows_).subspan(passed_, size_ - passed_); }
  BytesView last_passed_prefix() const { return rows_[passed_ - 1].prefix; }
  bool has_passed_block() const { return ends_with_block_ && passed_ == size_; }

 private:
  BytesView keep_key(BytesView start, BytesView end);  // empty: there is no room

  std::array<ListedRow, 128> rows_;
  size_t size_ = 0, passed_ = 0;
  Bytes keys_;  // never beyond its first capacity, so views stay valid
  bool ends_with_block_ = false;
};

}  // namespace ringlet
