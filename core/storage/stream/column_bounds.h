// ColumnBounds: the least and the greatest number in each regular column of a memtable or an sstable. Pure.
//
// Always holds: no cell with a value lies outside of them, whether it is live or not. Where they cannot tell, they allow any number.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/base/word_loops.h"
#include "core/data/row.h"
#include "core/data/schema.h"

namespace ringlet {

class ColumnBounds {
 public:
  static constexpr size_t kColumnsMax = 128;  // with more, nothing is known

  ColumnBounds() = default;                   // they know nothing, and stay so
  explicit ColumnBounds(const Table& table);  // empty, if the table has readings
  bool is_known() const { return is_known_; }
  size_t bytes() const { return columns_.capacity() * sizeof(Column); }

  void add(const Table& table, const CellView& cell);
  // A value is the last `width` bytes of its word. `absent` is empty, or is not 0 for each word without a cell.
  void add(const Table& table, ColumnId column, uint8_t width, std::span<const uint64_t> words,
           std::span<const uint8_t> absent);

  // Nullopt: the column has no value. Floats count as doubles.
  std::optional<RankRange> of(ColumnId column, WordOrder order) const;

  // n x (vint column, u8 width or 0, u8 order, u64 lowest rank, u64 highest rank), little-endian and by column. REQUIRES: is_known()
  void encode(ByteWriter& out) const;
  static std::optional<ColumnBounds> decode(ByteReader& in);

  bool operator==(const ColumnBounds& other) const {
    return is_known_ == other.is_known_ && columns_ == other.columns_;
  }

 private:
  struct Column {
    bool operator==(const Column&) const = default;
    void include(uint64_t stored);

    ColumnId id;
    uint8_t width = 0;  // 0: it may hold anything
    WordOrder order = WordOrder::integers;
    RankRange ranks{UINT64_MAX, 0};
  };
  Column* find(const Table& table, ColumnId id);

  std::vector<Column> columns_;  // by ID
  uint8_t last_ = 0;             // that was found
  bool is_known_ = false;
};

}  // namespace ringlet
