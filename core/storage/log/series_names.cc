// Cuts the names of series into lanes, and joins them again. Decoding takes time in proportion to its input and its bounded output.
#include "core/storage/log/series_names.h"

#include <lz4.h>

#include <algorithm>
#include <array>

#include "core/base/limits.h"
#include "core/base/murmur3.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kShapeLane = 0, kRestLane = 1, kFirstPieceLane = 2, kLanes = 18;
constexpr size_t kPackedBytesLeast = 96, kLz4RatioMax = 255;
// A byte of a name takes at most two and a half bytes in the lanes.
constexpr size_t kLanesBytesMax = 3 * kReadingTextBytesMax + 32 * kReadingRowsMax;

// Collects many small parts faster than a string does. The caller makes room first.
class PartWriter {
 public:
  void make_room(size_t more) {
    if (used_ + more > bytes_.size()) resize_for_overwrite(bytes_, 2 * (used_ + more));
  }
  void number(uint64_t value) {
    if (value < 0x80)
      bytes_[used_++] = static_cast<char>(value);
    else
      used_ += store_unsigned_vint(&bytes_[used_], value);
  }
  void sized(BytesView part) {
    number(part.size());
    used_ += part.copy(&bytes_[used_], part.size());
  }
  void clear() { used_ = 0; }
  BytesView view() const { return {bytes_.data(), used_}; }

 private:
  Bytes bytes_;
  size_t used_ = 0;
};

struct LaneWriter {
  void add(BytesView entry) {  // which stays valid until the next one has been added
    const size_t most = std::min(entry.size(), last.size());
    size_t same = 0;
    while (same + 8 <= most && std::memcmp(&entry[same], &last[same], 8) == 0) same += 8;
    while (same < most && entry[same] == last[same]) ++same;
    out.make_room(entry.size() + 2 * kVintBytesMax);
    out.number(last.size() - same);
    out.sized(entry.substr(same));
    last = entry;
  }

  PartWriter out;
  BytesView last;
};
using LaneWriters = std::array<LaneWriter, kLanes>;

struct LaneReader {
  bool next() {
    const uint64_t dropped = in.unsigned_vint();
    if (dropped > entry.size()) return false;
    entry.erase(entry.size() - static_cast<size_t>(dropped));
    if (const BytesView added = in.sized_bytes(); !added.empty()) entry += added;
    return !in.bad();
  }

  ByteReader in{BytesView{}};
  Bytes entry;
};
using LaneReaders = std::array<LaneReader, kLanes>;

// Returns the lane after the last piece.
size_t write_pieces(BytesView key, LaneWriters& lanes) {
  for (size_t lane = kFirstPieceLane;; ++lane) {
    const size_t comma = lane + 1 == kLanes ? BytesView::npos : key.find(',');
    lanes[lane].add(key.substr(0, comma));
    if (comma == BytesView::npos) return lane + 1;
    key.remove_prefix(comma + 1);
  }
}

void write_statics(BytesView statics, const LaneWriters& lanes, size_t end_lane, PartWriter& shape, PartWriter& rest) {
  size_t lane = end_lane - 1;
  uint64_t least_column = 0;
  for (ByteReader in(statics); !in.done();) {
    const uint64_t column = in.unsigned_vint();
    const BytesView value = in.sized_bytes();
    MUST(!in.bad() && column >= least_column && column <= UINT32_MAX);
    least_column = column + 1;
    bool is_found = false;
    for (size_t tried = kFirstPieceLane; tried < end_lane && !is_found; ++tried) {
      lane = lane + 1 == end_lane ? kFirstPieceLane : lane + 1;  // cells and pieces tend to have the same order
      is_found = lanes[lane].last.ends_with(value);
    }
    shape.make_room(3 * kVintBytesMax);
    shape.number(column);
    shape.number(is_found ? lane : kRestLane);
    if (is_found)
      shape.number(lanes[lane].last.size() - value.size());
    else
      rest.sized(value);
  }
}

bool read_statics(ByteReader& shape, ByteReader& rest, const LaneReaders& lanes, size_t end_lane, Bytes& name) {
  for (uint64_t least_column = 0; !shape.done();) {
    const uint64_t column = shape.unsigned_vint();
    const size_t lane = shape.u8();
    if (column < least_column || column > UINT32_MAX || lane == kShapeLane || lane >= end_lane) return false;
    least_column = column + 1;
    const BytesView source = lane == kRestLane ? rest.sized_bytes() : lanes[lane].entry;
    const uint64_t offset = lane == kRestLane ? 0 : shape.unsigned_vint();
    if (offset > source.size() || name.size() > kReadingTextBytesMax) return false;
    append_static_cell(ColumnId{static_cast<uint32_t>(column)}, source.substr(static_cast<size_t>(offset)), name);
  }
  return !shape.bad() && !rest.bad() && rest.done();
}

bool read_series(LaneReaders& lanes, Bytes& name, ReadingBlock& block) {
  if (!lanes[kShapeLane].next() || !lanes[kRestLane].next()) return false;
  ByteReader shape(lanes[kShapeLane].entry), rest(lanes[kRestLane].entry);
  const size_t end_lane = kFirstPieceLane + shape.u8();
  name.clear();
  for (size_t lane = kFirstPieceLane; lane < end_lane; ++lane) {
    if (lane == kLanes || !lanes[lane].next()) return false;
    if (lane > kFirstPieceLane) name += ',';
    name += lanes[lane].entry;
  }
  const size_t key_bytes = name.size();
  const BytesView head = rest.sized_bytes();
  if (key_bytes == 0 || key_bytes > kPartitionKeyBytesMax || head.size() > kReadingHeadBytesMax) return false;
  name += head;
  if (!read_statics(shape, rest, lanes, end_lane, name) || block.names.size() + name.size() > kReadingTextBytesMax)
    return false;
  const BytesView all = name, key = all.substr(0, key_bytes);
  block.add_series(token_of(key), key, all.substr(key_bytes, head.size()), all.substr(key_bytes + head.size()), 1);
  return true;
}

}  // namespace

Bytes encode_series_names(const ReadingBlock& block) {
  LaneWriters lanes;
  PartWriter shapes[2], rests[2];  // of this series and the one before
  for (size_t i = 0; i < block.series.size(); ++i) {
    const ReadingBlock::Series& series = block.series[i];
    MUST(series.key_bytes > 0 && series.head_bytes <= kReadingHeadBytesMax);
    const size_t end_lane = write_pieces(block.key(series), lanes);
    PartWriter &shape = shapes[i % 2], &rest = rests[i % 2];
    shape.clear();
    shape.make_room(1);
    shape.number(end_lane - kFirstPieceLane);
    rest.clear();
    rest.make_room(2 * kVintBytesMax + series.head_bytes + series.statics_bytes);
    rest.sized(block.head(series));
    write_statics(block.statics(series), lanes, end_lane, shape, rest);
    lanes[kShapeLane].add(shape.view());
    lanes[kRestLane].add(rest.view());
  }
  Bytes plain;
  for (const LaneWriter& lane : lanes)
    if (!lane.out.view().empty()) ByteWriter(plain).sized_bytes(lane.out.view());
  MUST(plain.size() <= kLanesBytesMax);
  return pack_text(plain);
}

bool decode_series_names(BytesView encoded, size_t count, ReadingBlock& block) {
  Bytes plain, name;
  if (!unpack_text(encoded, kLanesBytesMax, plain)) return false;
  ByteReader in(plain);
  LaneReaders lanes;
  for (LaneReader& lane : lanes)
    if (!in.done()) lane.in = ByteReader(in.sized_bytes());
  block.series.reserve(count);
  for (; count > 0; --count)
    if (!read_series(lanes, name, block)) return false;
  return !in.bad() && in.done() && std::ranges::all_of(lanes, [](const LaneReader& lane) { return lane.in.done(); });
}

Bytes pack_text(BytesView plain) {
  Bytes packed;
  if (plain.size() >= kPackedBytesLeast) {
    resize_for_overwrite(packed, plain.size());
    const size_t at = store_unsigned_vint(packed.data(), plain.size());
    const int bytes = LZ4_compress_default(plain.data(), &packed[at], static_cast<int>(plain.size()),
                                           static_cast<int>(plain.size() - at));
    packed.resize(bytes > 0 ? at + static_cast<size_t>(bytes) : 0);
  }
  if (packed.empty() && !plain.empty()) packed.append(1, '\0').append(plain);
  return packed;
}

bool unpack_text(BytesView packed, size_t bytes_max, Bytes& plain) {
  ByteReader in(packed);
  const uint64_t bytes = packed.empty() ? 0 : in.unsigned_vint();
  if (in.bad() || bytes > bytes_max || in.left() > bytes_max || bytes / kLz4RatioMax > in.left()) return false;
  if (bytes == 0) {
    plain = in.rest();
    return true;
  }
  plain.assign(static_cast<size_t>(bytes), '\0');
  const auto size = static_cast<int>(bytes);
  return LZ4_decompress_safe(in.position(), plain.data(), static_cast<int>(in.left()), size) == size;
}

}  // namespace ringlet
