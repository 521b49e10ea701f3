// Bytes as one little-endian number, read some bits at a time: from its lowest bit up, or from its highest down. Neither reader leaves its
// bytes: beyond their end it yields zeros, and is `bad`.
#pragma once

#include <algorithm>

#include "core/base/bytes.h"

namespace ringlet {

// REQUIRES: count <= 32.
inline uint32_t bits_at(BytesView bytes, uint64_t first, uint32_t count) {
  char word[8] = {};
  if (first / 8 + sizeof word <= bytes.size())
    std::memcpy(word, bytes.data() + first / 8, sizeof word);
  else if (first / 8 < bytes.size())
    bytes.copy(word, sizeof word, static_cast<size_t>(first / 8));
  return static_cast<uint32_t>(load_little<uint64_t>(word) >> (first % 8) & ((uint64_t{1} << count) - 1));
}

class BitReader {
 public:
  explicit BitReader(BytesView bytes) : bytes_(bytes) {}
  uint32_t peek(uint32_t count) const { return bits_at(bytes_, at_, count); }
  void skip(uint64_t count) { at_ += count; }
  uint32_t take(uint32_t count) {
    at_ += count;
    return bits_at(bytes_, at_ - count, count);
  }
  bool bad() const { return at_ > uint64_t{8} * bytes_.size(); }
  size_t bytes_begun() const { return static_cast<size_t>((at_ + 7) / 8); }

 private:
  BytesView bytes_;
  uint64_t at_ = 0;
};

// The highest bit that is set marks the beginning, and is not read.
class BackwardBitReader {
 public:
  explicit BackwardBitReader(BytesView bytes) : bytes_(bytes) {
    if (!bytes.empty() && bytes.back() != 0)
      left_ = 8 * static_cast<int64_t>(bytes.size()) - 1 - std::countl_zero(static_cast<uint8_t>(bytes.back()));
  }
  uint32_t peek(uint32_t count) const {
    if (left_ >= int64_t{count}) return bits_at(bytes_, static_cast<uint64_t>(left_) - count, count);
    const auto there = static_cast<uint32_t>(std::max<int64_t>(left_, 0));
    return there == 0 ? 0 : bits_at(bytes_, 0, there) << (count - there);
  }
  void skip(uint32_t count) { left_ -= count; }
  uint32_t take(uint32_t count) {
    const uint32_t bits = peek(count);
    skip(count);
    return bits;
  }
  bool bad() const { return left_ < 0; }
  bool done() const { return left_ == 0; }

 private:
  BytesView bytes_;
  int64_t left_ = -1;
};

}  // namespace ringlet
