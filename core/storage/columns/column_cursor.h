// Reads the keys, rows and columns of a prepared column block (column_block.h) by row number.
//
// The first row that is read decodes only what it needs and allocates no buffers for groups. Later rows decode whole groups, once each.
// Where rows differ only in their timestamp and in numbers of a fixed width, a row is made by overwriting these in the one before.
// If residuals are corrupt, bad() becomes true and the results are arbitrary, but the cursor stays inside the block.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "core/data/row.h"
#include "core/env/frame_pool.h"
#include "core/storage/columns/column_block.h"

namespace ringlet::columns {

class ColumnCursor : public Pooled {
 public:
  void open(BytesView prepared);  // which must outlive the cursor's use
  // From now on, a row with a liveness has only the cells of these columns. They ascend, and must outlive the cursor.
  void restrict_rows(std::span<const ColumnId> columns) { only_ = columns; }
  BytesView block() const { return block_; }
  uint32_t rows() const { return head_->rows; }
  bool bad() const { return bad_; }

  BytesView first_key() const { return block_.substr(head_->key_at, head_->key_bytes); }
  // The first row whose key or position is at or above the target; rows() if there is none.
  uint32_t find_key(BytesView key) { return find(key, 0, head_->key_bytes); }
  uint32_t find_position(BytesView position) { return find(position, head_->prefix_bytes + 1u, head_->key_bytes - 1u); }

  // A key or position is valid until the next key, position or search; a row until the next row.
  BytesView key(uint32_t row);
  BytesView position(uint32_t row) {
    return key(row).substr(head_->prefix_bytes + 1u, head_->key_bytes - head_->prefix_bytes - 2u);
  }
  BytesView row(uint32_t row);  // encoded; empty if bad()

  // --- single columns, whether their cells have expired or not ---
  const Slot* slot(ColumnId column) const { return find_slot(block_, column); }  // null: no row has a cell of it
  bool is_uniform(const Slot& slot) const;                                       // the cells of all rows have one state
  // Writes the words (value_coding.h) of those rows that have a value, and returns their number. The rows lie in one group.
  // REQUIRES: the slot's kind is not `bytes`.
  uint32_t words(const Slot& slot, uint32_t begin, uint32_t end, uint64_t* out);
  std::optional<BytesView> value(const Slot& slot, uint32_t row);  // valid until the next value or row

 private:
  static constexpr uint8_t kNoGroup = UINT8_MAX;
  struct Clock {
    uint64_t timestamp, ttl, skew, boot;
  };

  uint32_t find(BytesView target, size_t begin, size_t end);
  BytesView key(uint32_t row, uint64_t first_field);
  uint64_t first_field(uint32_t row);
  void load_first_field(uint32_t group);
  uint32_t rows_in(uint32_t group) const { return std::min(rows() - group * kGroupRows, kGroupRows); }
  const uint64_t* group(SequenceId id, uint32_t index);
  uint64_t at(SequenceId id, uint32_t row);
  uint64_t entry(const Slot& slot, uint64_t index);
  BytesView stored_value(const Slot& slot, uint32_t row);
  bool read_cell(const Slot& slot, uint32_t row, const Clock& clock, CellView& cell);
  void build_row(uint32_t row, uint64_t timestamp);
  bool has_one_shape() const;
  void note_shape(uint64_t timestamp);
  bool overwrite_row(uint32_t row, uint64_t timestamp);

  BytesView block_;
  const Head* head_ = nullptr;
  const ParsedSequence* sequences_ = nullptr;
  SequenceReader reader_;
  std::optional<std::span<const ColumnId>> only_;
  bool bad_ = false, reads_groups_ = false, has_read_row_ = false;
  uint8_t first_field_group_ = kNoGroup;
  Bytes row_;
  std::vector<uint64_t> groups_;   // one group of each sequence
  std::vector<uint8_t> loaded_;    // which one
  size_t timestamp_bytes_ = 0;     // in row_; 0: row_ cannot be overwritten
  bool is_shape_varying_ = false;  // known for this block
  uint8_t words_group_ = kNoGroup;
  std::vector<uint32_t> value_offsets_;  // in row_, of each column
  std::vector<uint64_t> words_;          // one group of each column
  char number_[kNumberBytesMax];
  std::array<uint64_t, kGroupRows> first_fields_;
  char key_[kKeyBytesMax];
};

}  // namespace ringlet::columns
