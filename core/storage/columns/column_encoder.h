// Encodes rows as a column block (column_block.h). Pure: the same rows give the same bytes on every processor.
#pragma once

#include <span>
#include <vector>

#include "core/data/schema.h"
#include "core/storage/columns/column_block.h"
#include "core/storage/columns/row_columns.h"

namespace ringlet::columns {

// The end of a table's row keys that may differ within a block: its last clustering columns, as far as their width is fixed.
class KeyTail {
 public:
  explicit KeyTail(const Table& table);
  size_t bytes() const { return bytes_; }                      // 0: the table gets no column blocks
  std::span<const uint8_t> widths() const { return widths_; }  // of the integers that it consists of

 private:
  std::vector<uint8_t> widths_;
  size_t bytes_ = 0;
};

struct PlainRow {
  BytesView tail;  // KeyTail::bytes() of the key
  BytesView row;
};

// Whether rows with this key and size may be offered to encode_block(). `prefix_bytes`: of the key's partition prefix.
bool may_be_encoded(const KeyTail& tail, size_t prefix_bytes, size_t key_bytes, size_t row_bytes,
                    const BlockVersion& newest);

// The number of rows that one block can hold, from the first on. It ends before a row with a row tombstone, a collection that is not
// frozen, a counter or a long value, and at the format's limits. If there are at least `rows_min` (1 or more), `out` becomes their block.
// Each row's key is `key_head`, its tail and the kind of a row.
size_t encode_block(const Table& table, const KeyTail& tail, BytesView key_head, std::span<const PlainRow> rows,
                    size_t rows_min, Bytes& out, const BlockVersion& newest = kFirstVersion);
// The same for no more columns than the version allows. There is always a block, but it may exceed kBlockBytesMax.
size_t encode_block(const Table& table, const KeyTail& tail, BytesView key_head, const RowColumns& rows, RowRange range,
                    Bytes& out, const BlockVersion& newest = kFirstVersion);

}  // namespace ringlet::columns
