// Finds packed rows, and unpacks them as encoded rows or as columns.
#include "core/storage/memtable/packed_rows.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/data/plain_row_writer.h"
#include "core/data/reconcile.h"
#include "core/storage/columns/row_columns.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {
namespace {

constexpr size_t kPackedTagBytesMax = 2048;
constexpr size_t kRunRecordsMin = 8;
constexpr size_t kTakenRowsMax = 1024, kTakenCellsMax = 16384, kTakenTextCellsMax = 1024;

bool is_stored_before(const PackedSegment& segment, size_t row, BytesView boundary, bool descends) {
  if (boundary.empty()) return descends;
  if (const BytesView head = short_string(segment.head); !head.empty() && head.front() != boundary.front())
    return (static_cast<uint8_t>(head.front()) < static_cast<uint8_t>(boundary.front())) != descends;
  PositionBuffer buffer;
  return (segment.position(row, buffer.data()) < boundary) != descends;
}

// The first index below `count` that is not before, or `count`. Most searches end at either end.
uint32_t bisect_from_ends(uint32_t count, const auto& is_before) {
  if (count == 0 || is_before(count - 1)) return count;
  uint32_t low = 0, high = count - 1;
  for (uint32_t probe = 0; low < high; probe = (low + high) / 2) {
    if (is_before(probe))
      low = probe + 1;
    else
      high = probe;
  }
  return low;
}

}  // namespace

uint32_t PackedSegment::rows_before(BytesView boundary, bool descends) const {
  return bisect_from_ends(rows, [&](uint32_t row) { return is_stored_before(*this, row, boundary, descends); });
}

PackedRows* PackedRows::make(Arena& arena, BytesView tags, bool descends) {
  size_t count = 0;
  for (ByteReader in(tags); !in.done(); ++count) {
    in.unsigned_vint();
    in.sized_bytes();
  }
  if (tags.size() > kPackedTagBytesMax || count > UINT8_MAX) tags = {};
  char* memory = arena.allocate(sizeof(PackedRows) + tags.size());
  auto* rows = new (memory) PackedRows;
  rows->tag_bytes_ = static_cast<uint16_t>(tags.copy(memory + sizeof(PackedRows), tags.size()));
  rows->tag_count_ = static_cast<uint8_t>(count);
  rows->descends_ = descends;
  return rows;
}

// Cells with equal values rank as their livenesses do.
void PackedRows::stamp_tags(Arena& arena, const Liveness& liveness, Sequence at, Sequence newest_pin) {
  const TagStamp* older = stamp_.older;
  if (stamp_.at <= newest_pin && stamp_.timestamp != kNoTimestamp)
    older = new (arena.allocate(sizeof(TagStamp))) TagStamp(stamp_);
  const Liveness newest = liveness.at > stamp_.timestamp ? liveness : winner(liveness, stamp_.liveness());
  stamp_ = {at, newest.at, newest.expires, newest.ttl, newest.boot, older};
}

const TagStamp* PackedRows::tag_stamp(Sequence at) const {
  const TagStamp* stamp = tag_bytes_ == 0 ? nullptr : &stamp_;
  while (stamp != nullptr && stamp->at > at) stamp = stamp->older;
  return stamp;
}

BytesView PackedRows::static_row(const TagStamp& stamp, RowScratch& buffer) const {
  const size_t bytes = tag_bytes_ + (1u + tag_count_) * PlainRowWriter::kOverheadBytesMax;
  PlainRowWriter out(buffer.room(bytes), stamp.liveness(), false);
  for (ByteReader in(tags()); !in.done();) {
    const ColumnId column{static_cast<uint32_t>(in.unsigned_vint())};
    out.cell(column, in.sized_bytes());
  }
  return out.row();
}

void PackedRows::insert(Arena& arena, uint32_t index, const PackedSegment& segment) {
  if (segments_++ == 0) {
    last_ = segment;
    return;
  }
  const uint32_t count = segments_ - 2;  // in `earlier_`
  if (count == 0 || std::has_single_bit(count)) {
    auto* larger = reinterpret_cast<PackedSegment*>(arena.allocate(std::max(2 * count, 1u) * sizeof(PackedSegment)));
    std::copy_n(std::exchange(earlier_, larger), count, larger);
  }
  if (index > count) {
    earlier_[count] = std::exchange(last_, segment);
    return;
  }
  std::copy_backward(earlier_ + index, earlier_ + count, earlier_ + count + 1);
  earlier_[index] = segment;
}

PackedRows::Place PackedRows::first_after(BytesView boundary) const {
  const uint32_t index = bisect_from_ends(
      segments_, [&](uint32_t i) { return is_stored_before(segment(i), segment(i).rows - 1u, boundary, descends_); });
  return {index, index == segments_ ? 0 : segment(index).rows_before(boundary, descends_)};
}

// --- the cursor ---

void PackedCursor::open(const PackedRows& rows, BytesView start, BytesView end, bool reversed, Sequence first,
                        Sequence last) {
  rows_ = &rows;
  reversed_ = reversed;
  goes_back_ = reversed != rows.descends();
  first_ = first;
  last_ = last;
  edge_ = reversed ? start : end;
  seek(reversed ? end : start);
  settle();
}

void PackedCursor::seek(BytesView boundary) {
  segments_ = rows_->segments();
  const auto [index, row] = rows_->first_after(boundary);
  if (goes_back_ && row == 0) return enter(index - 1);
  enter(index);
  row_ = goes_back_ ? row - 1 : row;
}

void PackedCursor::enter(uint32_t index) {
  if (index >= segments_) return close();  // also before the first
  index_ = index;
  segment_ = rows_->segment(index);
  const uint32_t last = segment_.rows - 1u;
  row_ = goes_back_ ? last : 0;
  may_end_here_ = is_stored_before(segment_, last - row_, edge_, rows_->descends()) == goes_back_;
}

inline void PackedCursor::step() {
  const uint32_t next = goes_back_ ? row_ - 1 : row_ + 1;
  if (next < segment_.rows) {
    row_ = next;
  } else if (segments_ == rows_->segments()) {
    enter(goes_back_ ? index_ - 1 : index_ + 1);
  } else {
    Bytes boundary(segment_.position(row_, buffer_.data()));
    if (!reversed_) boundary += '\0';
    seek(boundary);
  }
}

// Moves on to a row of the wanted sequences, unless the cursor is at one.
void PackedCursor::settle() {
  for (; is_open(); step()) {
    const bool is_wanted = first_ <= sequence() && sequence() <= last_;
    if (is_wanted || may_end_here_) position_ = segment_.position(row_, buffer_.data());
    if (may_end_here_ && (position_ < edge_) == reversed_) return close();
    if (is_wanted) return;
  }
}

void PackedCursor::advance() {
  step();
  settle();
}

BytesView PackedCursor::row(RowScratch& buffer) const {
  const PackedFormat& format = *segment_.format;
  const PackedShape& shape = *format.shape;
  const char* record = segment_.record(row_);
  const Liveness liveness{Timestamp{static_cast<int64_t>(format.number(record, PackedFormat::timestamp))}, shape.ttl,
                          Seconds{static_cast<int64_t>(format.number(record, PackedFormat::expiry))}, shape.boot};
  uint64_t absent = format.number(record, PackedFormat::absent_fields);
  const char* value = record + format.values_at;
  PlainRowWriter out(buffer.room(shape.row_bytes_max), liveness, true);
  for (const PackedShape::Field& field : shape.fields) {
    if ((absent & 1) == 0)
      out.cell(field.column, field.width == 0 ? packed_text(value) : BytesView(value, field.width));
    absent >>= 1;
    value += field.bytes();
  }
  return out.row();
}

uint32_t PackedCursor::rows_until(BytesView boundary, size_t room) const {
  const uint32_t edge = segment_.rows_before(boundary, rows_->descends());
  const uint32_t count = goes_back_ ? row_ + 1 - std::min(edge, row_ + 1) : edge - std::min(edge, row_);
  return std::min(count, static_cast<uint32_t>(room));
}

bool PackedCursor::pass(uint32_t count) {
  const PackedSegment before = segment_;
  row_ = goes_back_ ? row_ - (count - 1) : row_ + (count - 1);
  advance();
  return is_open() && segment_.format->shape == before.format->shape &&
         short_string(segment_.head) == short_string(before.head);
}

bool PackedCursor::take_records(const RunRequest& request, size_t room, std::vector<PackedRecord>& out) {
  const Bytes boundary = Bytes(request.limit.value_or(edge_)).append(reversed_ ? 1 : 0, '\0');
  const bool expires = segment_.format->shape->ttl != 0 && segment_.format->shape->boot == 0;
  out.clear();
  out.reserve(room);
  for (bool goes_on = true; goes_on;) {
    uint32_t count = 0;
    if (const uint32_t next = goes_back_ ? index_ - 1 : index_ + 1; next < segments_) {
      const PackedSegment& ahead = rows_->segment(next);  // elsewhere in the arena, and enter() reads both its ends
      __builtin_prefetch(ahead.records);
      __builtin_prefetch(ahead.record(ahead.rows - 1u));
    }
    for (const uint32_t most = rows_until(boundary, room - out.size()); count < most; ++count) {
      const PackedRecord record{segment_.format, segment_.record(goes_back_ ? row_ - count : row_ + count)};
      if (record.number(PackedFormat::sequence) > last_.raw ||
          static_cast<int64_t>(record.number(PackedFormat::timestamp)) <= request.covered.raw ||
          (expires && static_cast<int64_t>(record.number(PackedFormat::expiry)) <= request.now.raw))
        break;
      out.push_back(record);
    }
    // A series begins with short segments, so a few rows will do if they are the rest of theirs.
    const uint32_t rest = goes_back_ ? row_ + 1 : segment_.rows - row_;
    if (out.size() == count && count < std::min<size_t>(rest, kRunRecordsMin)) return false;
    goes_on = count != 0 && pass(count);
  }
  if (reversed_) std::ranges::reverse(out);
  return true;
}

void PackedCursor::take_columns(BytesView limit, RowColumns& out) {
  const PackedShape& shape = *segment_.format->shape;
  out.position_bytes = position_.size();
  out.ttl = shape.ttl;
  out.boot = shape.boot;
  out.timestamps.clear();
  out.strings.clear();
  out.columns.resize(shape.fields.size());
  size_t room = kTakenRowsMax;
  for (size_t i = 0, texts = 0; i < shape.fields.size(); ++i) {
    out.columns[i].id = shape.fields[i].column;
    out.columns[i].width = shape.fields[i].width;
    out.columns[i].absent.clear();
    room = std::min({room, kTakenCellsMax / (i + 1), shape.fields[i].width == 0 ? kTakenTextCellsMax / ++texts : room});
  }
  while (const uint32_t count = rows_until(limit, room - out.rows())) {
    append_columns(count, out);
    if (!pass(count)) break;
  }
}

void PackedCursor::append_columns(uint32_t count, RowColumns& out) const {
  const PackedFormat format = *segment_.format;  // a copy, which the stores below cannot alias
  const size_t begin = out.rows(), end = begin + count, tail_bytes = format.shape->tail_bytes;
  const char* const first = segment_.record(row_);
  const ptrdiff_t stride = goes_back_ ? -format.bytes : format.bytes;
  const auto record = [&](size_t row) { return first + static_cast<ptrdiff_t>(row - begin) * stride; };
  const auto number = [&](size_t row, PackedFormat::Number which) { return format.number(record(row), which); };
  out.positions.resize(end * out.position_bytes);
  out.timestamps.resize(end);
  out.expiries.resize(out.ttl == 0 ? 0 : end);
  const BytesView head = short_string(segment_.head);
  char* position = out.positions.data() + begin * out.position_bytes;
  uint64_t ever_absent = 0;
  for (size_t row = begin; row < end; ++row) {
    position +=
        write_position(head, number(row, PackedFormat::time), number(row, PackedFormat::tail), tail_bytes, position)
            .size();
    out.timestamps[row] = static_cast<int64_t>(number(row, PackedFormat::timestamp));
    if (out.ttl != 0) out.expiries[row] = static_cast<int64_t>(number(row, PackedFormat::expiry));
    ever_absent |= number(row, PackedFormat::absent_fields);
  }
  for (size_t i = 0, at = format.values_at; i < out.columns.size(); at += format.shape->fields[i++].bytes()) {
    RowColumns::Column& column = out.columns[i];
    column.words.resize(end);
    if ((ever_absent >> i & 1) != 0 || !column.absent.empty()) column.absent.resize(end);
    for (size_t row = begin; row < column.absent.size(); ++row)
      column.absent[row] = number(row, PackedFormat::absent_fields) >> i & 1;
    if (const unsigned width = column.width; width != 0) {
      for (size_t row = begin; row < end; ++row)
        column.words[row] = load_big<uint64_t>(record(row) + at) >> (64 - 8 * width);
      continue;
    }
    for (size_t row = begin; row < end; ++row) {
      const BytesView text = column.has(row) ? packed_text(record(row) + at) : BytesView{};
      column.words[row] = uint64_t{out.strings.size()} << 8 | text.size();
      out.strings += text;
    }
  }
}

}  // namespace ringlet
