// Plain rows of one partition, column by column and not compressed: what a flush and a compaction give to an sstable's writer.
//
// A row is plain if one INSERT could have made it: it has a liveness, and each of its cells has a value of at most 255 bytes, no path, and
// the timestamp, TTL and expiry of the liveness. build_row() defines what the columns mean.
#pragma once

#include <span>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/types.h"

namespace ringlet {

class RowReader;
struct CellView;
struct Liveness;

bool has_plain_head(const RowReader& row);  // all that precedes its cells
bool is_plain_cell(const CellView& cell, const Liveness& liveness);

std::pair<int64_t, int64_t> bounds_of(std::span<const int64_t> times);  // the least and the greatest

struct RowRange {
  template <class T>
  std::span<const T> of(const std::vector<T>& all) const {
    return std::span(all).subspan(first, count);
  }

  size_t first = 0, count = 0;
};

struct RowColumns {
  struct Column {
    bool has(size_t row) const { return absent.empty() || absent[row] == 0; }
    size_t cells(RowRange range) const;

    ColumnId id{};
    // 1 to 8: a value is the last `width` bytes of its big-endian word, whose other bytes are ignored.
    // 0: a word is the value's offset in `strings` * 256 + its length.
    uint8_t width = 0;
    std::vector<uint64_t> words;  // one for each row; arbitrary where the row has no cell
    std::vector<uint8_t> absent;  // one for each row, 1 if it has no cell and else 0; empty if every row has one
  };

  size_t rows() const { return timestamps.size(); }
  BytesView position(size_t row) const { return {positions.data() + row * position_bytes, position_bytes}; }
  BytesView string(uint64_t word) const {
    return BytesView(strings).substr(static_cast<size_t>(word >> 8), word & 0xFF);
  }
  BytesView value(const Column& column, size_t row, char (&buffer)[8]) const;
  void build_row(size_t row, Bytes& out) const;  // replaces `out` with the encoded row
  size_t row_bytes(RowRange range) const;        // that build_row() would make

  void clear();
  uint64_t add_string(BytesView value);                // returns its word
  bool assign_row(BytesView position, BytesView row);  // false: it is not plain, and the content is arbitrary
  // Returns false and changes nothing if the rows have another TTL or length of position, or would bring the columns above `columns_max`.
  bool append(const RowColumns& from, RowRange range, size_t columns_max);

  size_t position_bytes = 0;
  Bytes positions;  // of all rows, ascending
  std::vector<int64_t> timestamps;
  uint32_t ttl = 0, boot = 0;     // of all rows
  std::vector<int64_t> expiries;  // one for each row if `ttl` is not 0, and else empty
  std::vector<Column> columns;    // by ID
  Bytes strings;
};

}  // namespace ringlet
