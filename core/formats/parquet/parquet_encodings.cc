// Counts in a header are limited to 32 bits, so that no product of a count and a bit width overflows.
#include "core/formats/parquet/parquet_encodings.h"

#include <algorithm>

#include "core/formats/parquet/thrift_reader.h"

namespace ringlet {
namespace {

constexpr uint32_t kDeltaWidthMax = 64;

uint64_t read_zigzag(ByteReader& in) {
  const uint64_t number = read_varint(in);
  return (number >> 1) ^ (0 - (number & 1));
}

uint64_t bits_at(BytesView bytes, uint64_t first_bit, uint32_t width) {
  uint64_t number = 0;
  for (uint32_t done = 0; done < width;) {
    const auto skipped = static_cast<uint32_t>((first_bit + done) % 8);
    number |= (uint64_t{static_cast<uint8_t>(bytes[static_cast<size_t>((first_bit + done) / 8)])} >> skipped) << done;
    done += 8 - skipped;
  }
  return width == kDeltaWidthMax ? number : number & ((uint64_t{1} << width) - 1);
}

}  // namespace

ParquetDeltas::ParquetDeltas(BytesView bytes) : in_(bytes) {
  const uint64_t block_values = read_varint(in_);
  miniblocks_ = read_varint(in_);
  values_left_ = read_varint(in_);
  value_ = read_zigzag(in_);
  const bool is_valid = !in_.bad() && block_values <= UINT32_MAX && values_left_ <= UINT32_MAX && miniblocks_ > 0 &&
                        miniblocks_ <= block_values && block_values % (miniblocks_ * 8) == 0;
  if (is_valid) {
    miniblock_values_ = block_values / miniblocks_;
  } else {
    values_left_ = 0;
    in_ = ByteReader({});
  }
}

bool ParquetDeltas::begin_miniblock() {
  if (widths_.empty()) {
    delta_min_ = read_zigzag(in_);
    widths_ = in_.bytes(static_cast<size_t>(miniblocks_));
    if (in_.bad()) return false;
  }
  width_ = static_cast<uint8_t>(widths_.front());
  const uint64_t values = std::min(miniblock_values_, values_left_);
  if (width_ > kDeltaWidthMax || (values * width_ + 7) / 8 > in_.left()) return false;
  widths_.remove_prefix(1);
  miniblock_ = in_.bytes(static_cast<size_t>(std::min<uint64_t>(miniblock_values_ / 8 * width_, in_.left())));
  left_in_miniblock_ = values;
  at_bit_ = 0;
  return true;
}

std::optional<uint64_t> ParquetDeltas::next() {
  if (values_left_ == 0) return std::nullopt;
  if (!is_first_) {
    if (left_in_miniblock_ == 0 && !begin_miniblock()) return std::nullopt;
    value_ += delta_min_ + bits_at(miniblock_, at_bit_, width_);
    at_bit_ += width_;
    --left_in_miniblock_;
  }
  is_first_ = false;
  --values_left_;
  return value_;
}

BytesView ParquetDeltas::bytes_after() const {
  ParquetDeltas rest = *this;
  if (rest.is_first_) rest.next();
  while ((rest.values_left_ -= rest.left_in_miniblock_) > 0)
    if (!rest.begin_miniblock()) return {};
  return rest.in_.rest();
}

ParquetDeltaStrings::ParquetDeltaStrings(BytesView bytes, bool has_prefixes)
    : has_prefixes_(has_prefixes),
      prefixes_(bytes),
      lengths_(has_prefixes ? prefixes_.bytes_after() : bytes),
      suffixes_(lengths_.bytes_after()) {}

std::optional<BytesView> ParquetDeltaStrings::next() {
  const std::optional<uint64_t> length = lengths_.next();
  if (!length) return std::nullopt;
  const BytesView suffix = suffixes_.bytes(static_cast<uint32_t>(*length));
  if (suffixes_.bad()) return std::nullopt;
  if (!has_prefixes_) return suffix;
  const std::optional<uint64_t> prefix = prefixes_.next();
  if (!prefix || static_cast<uint32_t>(*prefix) > value_.size()) return std::nullopt;
  value_.resize(static_cast<uint32_t>(*prefix));
  value_ += suffix;
  return BytesView(value_);
}

}  // namespace ringlet
