// Collects a writer's consecutive rows, and decides whether they become a column block or stay entries of blocks of rows.
//
// Always holds
//   - rows reach the sink in the order in which they were added
//   - a column block is written only if it saves at least an eighth of what its rows would take compressed, the cost of one more block
//     included
//   - the rows that wait take at most about 64 KiB
#pragma once

#include <vector>

#include "core/base/result.h"
#include "core/storage/columns/column_encoder.h"
#include "core/storage/sstable/sstable_block.h"

namespace ringlet {

// Whether a prepared column block is so full that encoding its rows again, together with their neighbors, would save little.
bool is_worth_copying(BytesView prepared);

class ColumnChooser {
 public:
  class Sink {
   public:
    virtual Status put_row(BytesView key, BytesView row) = 0;
    struct Columns {
      BytesView first_key, last_key, block;
      size_t rows, row_bytes;  // of the encoded rows, without their keys
    };
    virtual Status put_columns(const Columns& columns) = 0;
    virtual size_t open_block_bytes() const = 0;           // of the block of rows that is being filled
    virtual size_t row_bytes_min() const = 0;              // that a compressed row takes on disk
    virtual size_t compressed_bytes(BytesView block) = 0;  // that a block of rows would take on disk

   protected:
    ~Sink() = default;
  };

  ColumnChooser(const Table& table, size_t block_bytes, Sink& sink)
      : table_(table), tail_(table), block_bytes_(block_bytes), sink_(sink) {}
  bool is_useful() const { return tail_.bytes() != 0; }           // for this table
  Status add(size_t prefix_bytes, BytesView key, BytesView row);  // `key` must not change until this returns
  Status flush() { return ends_.empty() ? Status{} : emit(0); }   // before any other entry is written
  size_t waiting_bytes() const;                                   // about what they will take on disk

 private:
  using Rows = std::span<const columns::PlainRow>;
  Status emit(size_t rows_kept);
  Result<size_t> emit_some(Rows rows);
  Status put_rows(Rows rows);
  bool is_worth_it(Rows rows);
  BytesView key_of(const columns::PlainRow& row);

  const Table& table_;
  const columns::KeyTail tail_;
  const size_t block_bytes_;
  Sink& sink_;
  Bytes head_;                  // of the waiting rows' keys
  Bytes waiting_;               // each one's key tail and row
  std::vector<uint32_t> ends_;  // of each in waiting_
  std::vector<columns::PlainRow> rows_;
  size_t rows_per_block_ = SIZE_MAX;  // learned from the last block
  size_t percent_on_disk_ = 25;       // the same
  Bytes key_, encoded_;
  BlockBuilder trial_{kDataRestartInterval};
  bool follows_columns_ = false;  // the rows before the waiting ones, with the same head_, became a column block
  Bytes last_short_run_;          // as a block of rows
};

}  // namespace ringlet
