// Writes the bits of one column block (column_block.h), part by part in the order of the format. Rows and columns both pass through it
// (column_encoder.h), so the same content gives the same bytes.
#pragma once

#include "core/storage/columns/column_block.h"
#include "core/storage/columns/column_encoder.h"

namespace ringlet::columns {

using Words = std::vector<uint64_t>;

class BlockWriter {
 public:
  struct Keys {
    const KeyTail& tail;
    BytesView head;
    const char* first_tail;
    size_t stride;  // from one row's tail to the next
  };
  using Absent = std::span<const uint8_t>;  // for each row, 1 if it has no value; may be empty if all have one

  // Writes everything up to the rows' times.
  BlockWriter(const Table& table, const BlockVersion& newest, const Keys& keys, std::span<const int64_t> timestamps,
              int64_t oldest, int64_t live_until);
  void optional(const Words& words) { write_optional(words, bits_); }
  void constant(uint64_t word);  // an optional sequence in which all rows are equal
  void begin_slots(size_t columns);
  // What follows a column's four sequences. Both take only the values that exist, and `words` are as in row_columns.h.
  void values(ColumnId column, Absent absent, std::span<const BytesView> values);
  void values(ColumnId column, Absent absent, uint8_t width, Words& words);
  void finish(Bytes& out);

 private:
  TypeKind type_of(ColumnId column) const;
  void write_optional(const Words& words, BitWriter& out) const;
  Words write_key(const Keys& keys);
  void begin_column(ColumnId column, const ValueCoding& coding);
  const Words& spread(Absent absent, const Words& words);
  void write_numbers(Absent absent, const ValueCoding& coding, const Words& words);
  void write_words(const ValueCoding& coding, const Words& words, BitWriter& out);
  void write_summary(const ValueCoding& coding);
  bool has_dense_digits() const;
  bool write_dictionary(Absent absent, const ValueCoding& coding, const Words& words, BitWriter& out);
  void write_strings(Absent absent, std::span<const BytesView> values);

  const Table& table_;
  const BlockVersion& newest_;  // that it may write
  const size_t rows_;
  Bytes first_key_, strings_;
  Words scratch_, digits_, corrections_;
  BitWriter bits_, summaries_;
  size_t columns_ = 0;
  bool has_long_value_ = false;
  uint32_t next_column_ = 0;
  unsigned serial_penalty_ = 0;
};

}  // namespace ringlet::columns
