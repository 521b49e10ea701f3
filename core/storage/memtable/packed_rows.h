// The readings of one partition in a memtable, packed as records of about 8 bytes plus their values.
//
// A segment is an array of records of one format. Formats are shared by the memtable's partitions: they name the columns, and say how few
// bytes the numbers of a row need. Appending a row therefore touches one place in memory, and any row can be found by bisection.
//
// Always holds
//   - rows are stored in the order in which time advances, which is that of their positions or the reverse. A position occurs once
//   - a record never changes or moves, so a copy of a segment stays valid while rows are added
//   - everything is in the memtable's arena, and no destructor runs
#pragma once

#include <array>
#include <span>

#include "core/data/reading_block.h"
#include "core/storage/memtable/arena.h"

namespace ringlet {

struct PackedFormat;

// The columns that rows may have, and what else they have in common.
struct PackedShape {
  static constexpr size_t kFieldsMax = 64;
  struct Field {
    size_t bytes() const { return width == 0 ? sizeof(const char*) : width; }
    bool operator==(const Field& other) const { return column == other.column && width == other.width; }

    ColumnId column;
    uint8_t width = 0;                            // 0: the record points to a short string
    const ReadingBlock::Field* source = nullptr;  // in the block of `bound_at`, if it has this field
  };

  std::span<Field> fields;
  uint32_t ttl = 0, boot = 0, row_bytes_max = 0;
  uint8_t tail_bytes = 0;

  // Only for the writer:
  bool suits_block = false;
  Sequence bound_at{0};
  const PackedFormat* widest = nullptr;
  PackedShape* next = nullptr;  // with the same hash
};

// A record has each of these numbers as its little-endian distance from `low`, and then the values of all fields.
struct PackedFormat {
  enum Number : uint8_t { time, tail, sequence, timestamp, expiry, absent_fields, kNumbers };
  using Numbers = std::array<uint64_t, kNumbers>;

  uint64_t number(const char* record, Number which) const {
    return low[which] + (load_little<uint64_t>(record + offset[which]) & mask[which]);
  }

  PackedShape* shape = nullptr;
  Numbers low{}, mask{};
  std::array<uint8_t, kNumbers> offset{};
  uint8_t values_at = 0;
  uint8_t overhang = 0;  // records are accessed in whole words, which may reach this far beyond them
  uint16_t bytes = 0;
};

inline BytesView short_string(const char* at) { return {at + 1, static_cast<uint8_t>(*at)}; }  // after its length

inline BytesView packed_text(const char* value) {
  const char* text = nullptr;
  std::memcpy(static_cast<void*>(&text), value, sizeof text);
  return short_string(text);
}

struct PackedRecord {
  uint64_t number(PackedFormat::Number which) const { return format->number(bytes, which); }
  bool has(size_t field) const { return (number(PackedFormat::absent_fields) >> field & 1) == 0; }
  const char* values() const { return bytes + format->values_at; }

  const PackedFormat* format;
  const char* bytes;
};

using PositionBuffer = std::array<char, kReadingHeadBytesMax + 16>;

// `out` needs room for the result only.
inline BytesView write_position(BytesView head, uint64_t time, uint64_t tail, size_t tail_bytes, char* out) {
  if (head.size() == 1)
    *out = head.front();
  else
    head.copy(out, head.size());
  store_big(out + head.size() + tail_bytes, tail);
  store_big(out + head.size(), time);
  return {out, head.size() + 8 + tail_bytes};
}

struct PackedSegment {
  const char* record(size_t row) const { return records + row * format->bytes; }
  uint64_t number(size_t row, PackedFormat::Number which) const { return format->number(record(row), which); }
  BytesView position(size_t row, char* out) const {
    return write_position(short_string(head), number(row, PackedFormat::time), number(row, PackedFormat::tail),
                          format->shape->tail_bytes, out);
  }
  // A boundary lies just below the position that names it. Returns how many rows are stored before it.
  uint32_t rows_before(BytesView boundary, bool descends) const;

  const PackedFormat* format = nullptr;
  const char* head = nullptr;  // a short string
  char* records = nullptr;
  uint16_t rows = 0, free_bytes = 0;
  uint32_t earlier_rows = 0;  // about how many precede it with the same head; decides the size of the next segment
};

// The timestamp and expiry of a partition's tags from sequence `at` on.
struct TagStamp {
  Liveness liveness() const { return {timestamp, ttl, expires, boot}; }

  Sequence at{0};
  Timestamp timestamp = kNoTimestamp;
  Seconds expires = kNoExpiry;
  uint32_t ttl = 0, boot = 0;
  const TagStamp* older = nullptr;  // for pinned readers
};

// Memory for one unpacked row. A usual row needs no allocation.
class RowScratch {
 public:
  char* room(size_t bytes) {
    if (bytes <= small_.size()) return small_.data();
    if (large_.size() < bytes) large_.resize(bytes);
    return large_.data();
  }

 private:
  Bytes large_;
  std::array<char, 832> small_;
};

class PackedRows {
 public:
  // `tags` are the static cells that the partition's writes are expected to repeat. Long ones are not kept.
  static PackedRows* make(Arena& arena, BytesView tags, bool descends);

  BytesView tags() const { return {reinterpret_cast<const char*>(this + 1), tag_bytes_}; }
  void stamp_tags(Arena& arena, const Liveness& liveness, Sequence at, Sequence newest_pin);
  const TagStamp* tag_stamp(Sequence at) const;  // null: there were no tags then
  BytesView static_row(const TagStamp& stamp, RowScratch& buffer) const;

  bool descends() const { return descends_; }
  uint32_t segments() const { return segments_; }
  PackedSegment& segment(uint32_t index) { return index + 1 == segments_ ? last_ : earlier_[index]; }
  const PackedSegment& segment(uint32_t index) const { return index + 1 == segments_ ? last_ : earlier_[index]; }
  void insert(Arena& arena, uint32_t index, const PackedSegment& segment);

  struct Place {
    uint32_t segment = 0, row = 0;
  };
  Place first_after(BytesView boundary) const;  // in the order of storing; {segments(), 0} if there is no such row

 private:
  PackedSegment last_;
  PackedSegment* earlier_ = nullptr;  // its capacity is a power of two
  uint32_t segments_ = 0;
  uint16_t tag_bytes_ = 0;
  uint8_t tag_count_ = 0;
  bool descends_ = false;
  TagStamp stamp_;
};

struct RowColumns;
struct RunRequest;

// Reads the packed rows of one slice that were written by a range of sequences. Later rows may be added meanwhile.
class PackedCursor {
 public:
  // `start` and `end` must outlive the cursor.
  void open(const PackedRows& rows, BytesView start, BytesView end, bool reversed, Sequence first, Sequence last);
  void close() { rows_ = nullptr; }
  bool is_open() const { return rows_ != nullptr; }  // it is at a row
  void advance();

  const PackedSegment& segment() const { return segment_; }
  BytesView position() const { return position_; }
  Sequence sequence() const { return Sequence{segment_.number(row_, PackedFormat::sequence)}; }
  BytesView row(RowScratch& buffer) const;
  // Replaces `out` with the current row and some that follow it below `limit`, and moves past them.
  // REQUIRES: the cursor ascends and reads all sequences, and position() < limit <= the end of the slice.
  void take_columns(BytesView limit, RowColumns& out);
  // The same for up to `room` rows that meet the request, apart from its hidden columns; `out` ascends. False: they are too few.
  bool take_records(const RunRequest& request, size_t room, std::vector<PackedRecord>& out);

 private:
  void seek(BytesView boundary);
  void enter(uint32_t index);
  void step();
  void settle();
  uint32_t rows_until(BytesView boundary, size_t room) const;  // of this segment, from the current one on
  bool pass(uint32_t count);  // returns whether the next row has the same shape and head
  void append_columns(uint32_t count, RowColumns& out) const;

  const PackedRows* rows_ = nullptr;
  PackedSegment segment_;
  uint32_t index_ = 0, row_ = 0;
  uint32_t segments_ = 0;                      // `index_` is valid while the partition has this many
  bool reversed_ = false, goes_back_ = false;  // by position, and in the order of storing
  bool may_end_here_ = false;                  // the slice ends within this segment or before it
  Sequence first_{0}, last_{0};
  BytesView edge_, position_;
  PositionBuffer buffer_;
};

}  // namespace ringlet
