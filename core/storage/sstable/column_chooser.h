// Collects a writer's consecutive rows, and decides whether they become a column block or stay entries of blocks of rows.
//
// Always holds
//   - rows reach the sink in the order in which they were added
//   - a column block is written only if it saves at least an eighth of what its rows would take compressed, the cost of one more block
//     included. After a clear result, the next few blocks are compared with that measurement
//   - the rows that wait take about 64 KiB when encoded, and wide ones up to 512 KiB. They wait either all as rows or all as columns
#pragma once

#include <vector>

#include "core/base/result.h"
#include "core/storage/columns/column_encoder.h"
#include "core/storage/sstable/sstable_block.h"

namespace ringlet {

// Whether a prepared column block is so full that encoding its rows again, together with their neighbors, would save little.
bool is_worth_copying(BytesView prepared);

// Version 2 is for tables of measurements. A table of messages or documents is read row by row, which its larger blocks would slow down.
const columns::BlockVersion& newest_block_version(const Table& table, uint32_t format);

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
    virtual size_t run_bytes_min() const = 0;              // a run with fewer bytes of key tails and rows stays rows
    virtual size_t compressed_bytes(BytesView block) = 0;  // that a block of rows would take on disk

   protected:
    ~Sink() = default;
  };

  ColumnChooser(const Table& table, size_t block_bytes, const columns::BlockVersion& newest, Sink& sink)
      : table_(table), newest_(newest), tail_(table), block_bytes_(block_bytes), sink_(sink) {}
  bool is_useful() const { return tail_.bytes() != 0; }           // for this table
  Status add(size_t prefix_bytes, BytesView key, BytesView row);  // `key` must not change until this returns
  Status add(BytesView prefix, const RowColumns& rows);
  Status flush() { return waiting_rows() == 0 ? Status{} : emit(0); }  // before any other entry is written
  size_t waiting_bytes() const;                                        // about what they will take on disk

 private:
  size_t waiting_rows() const { return ends_.size() + columns_.rows(); }
  Status begin_run(BytesView head, BytesView first_tail);
  Status add_as_rows(BytesView prefix, const RowColumns& rows, RowRange range);
  bool append_to_columns(BytesView key, BytesView row);
  bool convert_to_columns();
  void convert_to_rows();
  size_t waiting_bytes_max(size_t row_bytes) const;
  size_t rows_per_block(RowRange range) const;  // like those that were just encoded
  Status emit_if_full();
  Status emit(size_t rows_kept);
  Result<size_t> emit_some(RowRange range);
  size_t encode(RowRange range);
  Status put_rows(RowRange range);
  bool is_worth_it(RowRange range);
  bool note_trial(size_t as_rows, size_t rows, size_t needed);
  // Of the waiting rows. A key or a row is valid until the next one.
  size_t offset_of(size_t row) const { return row == 0 ? 0 : ends_[row - 1]; }
  size_t bytes_of(RowRange range) const;  // with the key tails
  BytesView tail_of(size_t row) const;
  BytesView key_of(size_t row);
  BytesView row_of(size_t row);

  const Table& table_;
  const columns::BlockVersion& newest_;
  const columns::KeyTail tail_;
  const size_t block_bytes_;
  Sink& sink_;
  Bytes head_;                  // of the waiting rows' keys
  Bytes waiting_;               // each one's key tail and row
  std::vector<uint32_t> ends_;  // of each in waiting_
  std::vector<columns::PlainRow> rows_;
  RowColumns columns_, spare_;
  size_t column_bytes_ = 0;           // what columns_ would take in waiting_
  size_t rows_per_block_ = SIZE_MAX;  // learned from the last block
  size_t percent_on_disk_ = 25;       // the same
  size_t tried_row_bytes_ = 0,
         trials_skipped_ = 0;  // the size of a compressed row in the last trial, and the blocks since
  Bytes key_, row_, encoded_;
  BlockBuilder trial_{kDataRestartInterval};
  bool follows_columns_ = false;  // the rows before the waiting ones, with the same head_, became a column block
  Bytes last_short_run_;          // as a block of rows
};

}  // namespace ringlet
