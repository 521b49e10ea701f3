// A row goes to the end of the segment before it, or else begins a segment. Formats only widen, so a series changes its format rarely.
#include "core/storage/memtable/row_packer.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "core/data/plain_row_writer.h"

namespace ringlet {
namespace {

constexpr uint32_t kLateRunRowsMin = 8;       // fewer late rows are not worth a segment
constexpr uint32_t kSegmentsMovedMax = 2048;  // to insert one
constexpr size_t kSegmentBytesMax = 32u << 10, kSmallSegmentBytes = 512;
constexpr size_t kShapesComparedMax = 16;
constexpr size_t kSpareFieldsMax = 8;  // a shape has at most this many fields more than twice those of its first row

bool holds_numbers(const PackedFormat& format, const PackedFormat::Numbers& numbers) {
  uint64_t excess = 0;
  for (size_t i = 0; i < numbers.size(); ++i) excess |= (numbers[i] - format.low[i]) & ~format.mask[i];
  return excess == 0;
}

// A number that does not fit gets room for at least 64 times its distance from the middle of its range.
PackedFormat widened(PackedFormat format, const PackedFormat::Numbers& numbers) {
  size_t at = 0;
  for (size_t i = 0; i < numbers.size(); ++i) {
    if (numbers[i] - format.low[i] > format.mask[i]) {
      const uint64_t middle = format.low[i] + format.mask[i] / 2;
      const auto bytes = (std::bit_width(std::min(numbers[i] - middle, middle - numbers[i])) + 15) / 8;
      format.mask[i] = bytes >= 8 ? UINT64_MAX : (uint64_t{1} << 8 * bytes) - 1;
      format.low[i] = middle - format.mask[i] / 2;
    }
    format.offset[i] = static_cast<uint8_t>(at);
    at += static_cast<size_t>(std::bit_width(format.mask[i])) / 8;
  }
  format.values_at = static_cast<uint8_t>(at);
  const auto fields = format.shape->fields;
  for (const PackedShape::Field& field : fields) at += field.bytes();
  format.bytes = static_cast<uint16_t>(at);
  format.overhang = static_cast<uint8_t>(fields.empty() ? 8 : 8 - fields.back().bytes());
  return format;
}

bool has_room_for(const PackedSegment& segment, const PackedFormat& format) {
  return segment.free_bytes >= format.bytes + format.overhang;
}

}  // namespace

RowPacker::RowPacker(Arena& arena, const Table& table) : arena_(arena) {
  for (const Column& column : table.clustering) {
    descends_ = column.descending;
    if (column.type->kind == TypeKind::timestamp || column.type->kind == TypeKind::timeuuid) break;
  }
}

void RowPacker::begin(const ReadingBlock& block, Sequence at) {
  block_ = &block;
  at_ = at;
  has_absent_ = std::ranges::any_of(block.fields, [](const auto& field) { return !field.absent.empty(); });
}

const char* RowPacker::keep(BytesView text) {
  char* memory = arena_.allocate(1 + text.size());
  *memory = static_cast<char>(text.copy(memory + 1, text.size()));
  return memory;
}

// --- formats ---

[[gnu::noinline]] void RowPacker::bind(PackedShape& shape) const {
  shape.bound_at = at_;
  shape.suits_block = shape.ttl == block_->ttl && shape.boot == block_->boot && shape.tail_bytes == block_->tail_bytes;
  auto source = block_->fields.begin();
  for (PackedShape::Field& field : shape.fields) {
    while (source != block_->fields.end() && source->column < field.column) ++source;
    const bool is_there =
        source != block_->fields.end() && source->column == field.column && source->width == field.width;
    field.source = is_there ? &*source : nullptr;
  }
}

// Whether the shape can hold the row. Sets the number that says which of its fields the row lacks.
inline bool RowPacker::has_fields(PackedShape& shape, uint32_t row, Numbers& numbers) const {
  if (shape.bound_at != at_) bind(shape);
  size_t cells = block_->fields.size();
  if (has_absent_)
    for (const ReadingBlock::Field& field : block_->fields) cells -= field.has(row) ? 0 : 1;
  uint64_t absent = 0, bit = 1;
  for (const PackedShape::Field& field : shape.fields) {
    if (field.source != nullptr && field.source->has(row))
      --cells;
    else
      absent |= bit;
    bit <<= 1;
  }
  numbers[PackedFormat::absent_fields] = absent;
  return cells == 0 && shape.suits_block;
}

PackedShape* RowPacker::find_shape(std::span<const PackedShape::Field> fields) {
  size_t hash = block_->ttl, row_bytes = PlainRowWriter::kOverheadBytesMax;
  for (const PackedShape::Field& field : fields) {
    hash = hash * 5 + field.column.raw;
    row_bytes += PlainRowWriter::kOverheadBytesMax + (field.width == 0 ? kReadingValueBytesMax : field.width);
  }
  PackedShape*& newest = shapes_[hash % shapes_.size()];
  PackedShape* shape = newest;
  for (size_t i = 0; shape != nullptr && i < kShapesComparedMax; ++i, shape = shape->next) {
    if (!std::ranges::equal(shape->fields, fields)) continue;
    bind(*shape);
    if (shape->suits_block) return shape;
  }
  auto* kept = reinterpret_cast<PackedShape::Field*>(arena_.allocate(fields.size_bytes()));
  std::uninitialized_copy(fields.begin(), fields.end(), kept);
  newest = new (arena_.allocate(sizeof(PackedShape))) PackedShape{.fields = {kept, fields.size()},
                                                                  .ttl = block_->ttl,
                                                                  .boot = block_->boot,
                                                                  .row_bytes_max = static_cast<uint32_t>(row_bytes),
                                                                  .tail_bytes = block_->tail_bytes,
                                                                  .next = newest};
  return newest;
}

// The row's fields, and those that the series had before unless they are many: a series that alternates then keeps one shape.
PackedShape* RowPacker::shape_for(uint32_t row, const PackedShape* before) {
  std::array<PackedShape::Field, 2 * PackedShape::kFieldsMax> own, both;
  size_t count = 0;
  for (const ReadingBlock::Field& field : block_->fields) {
    if (!field.has(row)) continue;
    if (count == PackedShape::kFieldsMax) return nullptr;
    own[count++] = {field.column, field.width};
  }
  const auto fields = std::span(own).first(count);
  if (before == nullptr) return find_shape(fields);
  const auto by_column = &PackedShape::Field::column;
  const std::span joined(both.data(),
                         std::ranges::set_union(fields, before->fields, both.data(), {}, by_column, by_column).out);
  return find_shape(joined.size() <= std::min(2 * count + kSpareFieldsMax, PackedShape::kFieldsMax) ? joined : fields);
}

[[gnu::noinline]] const PackedFormat* RowPacker::format_for(uint32_t row, const PackedSegment* before,
                                                            Numbers& numbers) {
  PackedShape* shape = before != nullptr ? before->format->shape : last_shape_;
  if (shape == nullptr || !has_fields(*shape, row, numbers) ||
      (before == nullptr && numbers[PackedFormat::absent_fields] != 0)) {
    shape = last_shape_ = shape_for(row, before != nullptr ? shape : nullptr);
    if (shape == nullptr || !has_fields(*shape, row, numbers)) return nullptr;
  }
  const PackedFormat*& format = shape->widest;
  if (format == nullptr || !holds_numbers(*format, numbers))
    format = new (arena_.allocate(sizeof(PackedFormat)))
        PackedFormat(widened(format != nullptr ? *format : PackedFormat{.shape = shape, .low = numbers}, numbers));
  return format;
}

// --- segments ---

inline bool RowPacker::has_head(const PackedSegment& segment) const {
  const BytesView own = block_->head(*series_), other = short_string(segment.head);
  return own.size() == 1 && other.size() == 1 ? own.front() == other.front() : own == other;
}

inline bool RowPacker::follows(const PackedSegment& segment, uint32_t row) const {
  if (!has_head(segment) || segment.format->shape->tail_bytes != block_->tail_bytes) return false;
  const std::pair own{block_->times[row], block_->tails[row]};
  const std::pair last{segment.number(segment.rows - 1u, PackedFormat::time),
                       segment.number(segment.rows - 1u, PackedFormat::tail)};
  return descends_ ? own < last : own > last;
}

// Finds how many of the next rows lie between the same two stored rows, and splits the segment there if they are worth it.
[[gnu::noinline]] RowPacker::Gap RowPacker::open_gap(PackedRows& rows, uint32_t left) {
  std::array<char, sizeof(PositionBuffer) + 1> buffer{};
  const auto position = [&](uint32_t row) {
    return write_position(block_->head(*series_), block_->times[row], block_->tails[row], block_->tail_bytes,
                          buffer.data());
  };
  // With a zero appended, the boundary is just above the position.
  const auto [index, row] = rows.first_after({buffer.data(), position(row_of(left)).size() + (descends_ ? 1 : 0)});
  if (index == rows.segments()) return {left, index};
  PackedSegment& next = rows.segment(index);
  PositionBuffer limit_buffer;
  const BytesView limit = next.position(row, limit_buffer.data());
  uint32_t count = 0;
  for (; count < left; ++count)
    if (const BytesView own = position(row_of(left - count)); descends_ ? own <= limit : own >= limit) break;
  const bool is_late = count == 0 || row != 0 || has_head(next);
  if ((is_late && count < kLateRunRowsMin) || rows.segments() - index > kSegmentsMovedMax)
    return {.rows = std::max(count, 1u), .is_usable = false};
  if (row == 0) return {count, index};
  const PackedSegment first_part{next.format, next.head, next.records, static_cast<uint16_t>(row)};
  next.records += size_t{row} * next.format->bytes;
  next.rows -= first_part.rows;
  rows.insert(arena_, index, first_part);
  return {count, index + 1};
}

// Takes the room that is left in the segment before. Otherwise a short series triples, and a long one grows by a quarter.
[[gnu::noinline]] PackedSegment RowPacker::next_segment(PackedSegment* before, const PackedFormat& format,
                                                        uint32_t rows) {
  if (const BytesView head = block_->head(*series_); before == nullptr && head != short_string(last_head_))
    last_head_ = keep(head);
  PackedSegment next{.format = &format, .head = before != nullptr ? before->head : last_head_};
  if (before != nullptr) next.earlier_rows = std::min<uint32_t>(before->earlier_rows + before->rows, kSegmentBytesMax);
  if (before != nullptr && has_room_for(*before, format)) {
    next.records = before->records + size_t{before->rows} * before->format->bytes;
    next.free_bytes = std::exchange(before->free_bytes, uint16_t{0});
    return next;
  }
  const size_t each = std::max<size_t>(format.bytes, 1), earlier = next.earlier_rows * each;
  const size_t wanted = std::max({rows * each, std::min(2 * earlier, kSmallSegmentBytes), earlier / 4});
  next.free_bytes = static_cast<uint16_t>(std::min(wanted, kSegmentBytesMax) / each * each + format.overhang);
  next.records = arena_.allocate(next.free_bytes);
  return next;
}

// Each word overwrites the unused end of the one before it.
inline void RowPacker::store(PackedSegment& segment, uint32_t row, const Numbers& numbers) {
  const PackedFormat& format = *segment.format;
  char* at = segment.records + size_t{segment.rows++} * format.bytes;
  segment.free_bytes -= format.bytes;
  for (size_t i = 0; i < numbers.size(); ++i) store_little(at + format.offset[i], numbers[i] - format.low[i]);
  at += format.values_at;
  uint64_t absent = numbers[PackedFormat::absent_fields];
  for (const PackedShape::Field& field : format.shape->fields) {
    const uint64_t word = (absent & 1) == 0 ? field.source->words[row] : 0;
    if (field.width != 0) {
      store_big(at, word << (64 - 8 * field.width));
    } else if ((absent & 1) == 0) {
      const char* text = keep(block_->text(word));
      std::memcpy(at, static_cast<const void*>(&text), sizeof text);
    }
    at += field.bytes();
    absent >>= 1;
  }
}

void RowPacker::add(size_t index, PackedRows& rows, std::vector<uint32_t>& declined) {
  series_ = &block_->series[index];
  for (uint32_t left = series_->rows; left > 0;) {
    Gap gap{left, rows.segments()};
    PackedSegment* segment = gap.segment == 0 ? nullptr : &rows.segment(gap.segment - 1);
    if (segment != nullptr && !follows(*segment, row_of(left))) [[unlikely]] {
      gap = open_gap(rows, left);
      segment = gap.segment != 0 && has_head(rows.segment(gap.segment - 1)) ? &rows.segment(gap.segment - 1) : nullptr;
    }
    for (; gap.rows > 0; --gap.rows, --left) {
      const uint32_t row = row_of(left);
      const Liveness liveness = block_->liveness(index, row);
      Numbers numbers{block_->times[row], block_->tails[row], at_.raw, static_cast<uint64_t>(liveness.at.raw),
                      static_cast<uint64_t>(liveness.expires.raw)};
      if (segment == nullptr || !has_room_for(*segment, *segment->format) ||
          !has_fields(*segment->format->shape, row, numbers) || !holds_numbers(*segment->format, numbers))
          [[unlikely]] {
        const PackedFormat* format = gap.is_usable ? format_for(row, segment, numbers) : nullptr;
        if (format == nullptr) {
          declined.push_back(row);
          continue;
        }
        rows.insert(arena_, gap.segment, next_segment(segment, *format, gap.rows));
        segment = &rows.segment(gap.segment++);
      }
      store(*segment, row, numbers);
    }
  }
}

}  // namespace ringlet
