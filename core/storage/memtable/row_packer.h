// Adds the rows of reading blocks to the packed rows (packed_rows.h) of one memtable, and chooses their formats.
//
// It declines an overwrite, a late row that is not part of a longer run, and a row with too many fields. It lives in the arena.
#pragma once

#include <vector>

#include "core/data/schema.h"
#include "core/storage/memtable/packed_rows.h"

namespace ringlet {

class RowPacker {
 public:
  RowPacker(Arena& arena, const Table& table);
  bool descends() const { return descends_; }  // positions fall as time advances

  void begin(const ReadingBlock& block, Sequence at);
  // Adds the block's series `index`, and appends the rows that it declines to `declined`.
  void add(size_t index, PackedRows& rows, std::vector<uint32_t>& declined);

 private:
  using Numbers = PackedFormat::Numbers;
  struct Gap {
    uint32_t rows = 0;
    uint32_t segment = 0;  // they belong before this one
    bool is_usable = true;
  };

  // The row that is stored next, when `left` rows of the series are still to come.
  uint32_t row_of(uint32_t left) const { return descends_ ? series_->first_row + left - 1 : series_->end_row() - left; }
  bool has_head(const PackedSegment& segment) const;
  bool follows(const PackedSegment& segment, uint32_t row) const;
  Gap open_gap(PackedRows& rows, uint32_t left);
  PackedSegment next_segment(PackedSegment* before, const PackedFormat& format, uint32_t rows);

  void bind(PackedShape& shape) const;
  bool has_fields(PackedShape& shape, uint32_t row, Numbers& numbers) const;
  PackedShape* shape_for(uint32_t row, const PackedShape* before);
  PackedShape* find_shape(std::span<const PackedShape::Field> fields);
  const PackedFormat* format_for(uint32_t row, const PackedSegment* before, Numbers& numbers);
  void store(PackedSegment& segment, uint32_t row, const Numbers& numbers);
  const char* keep(BytesView text);

  Arena& arena_;
  bool descends_ = false, has_absent_ = false;
  const ReadingBlock* block_ = nullptr;
  const ReadingBlock::Series* series_ = nullptr;
  Sequence at_{0};
  const char* last_head_ = "";
  PackedShape* last_shape_ = nullptr;
  std::array<PackedShape*, 16> shapes_{};  // by hash, the newest first
};

}  // namespace ringlet
