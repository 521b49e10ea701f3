// The inner loops of the line parser: searches of 16 bytes at a time, and short numbers. Pure.
//
// Always holds
//   - nothing outside the text is read
//   - a number has the bits that std::from_chars would give it
#pragma once

#include <bit>
#include <cstring>
#include <string_view>

#include "core/base/bytes.h"

namespace ringlet::ingest {

// The offset of the first of these characters from `at` on, or else the text's size.
template <char... Wanted>
size_t find_any_scalar(std::string_view text, size_t at = 0) {
  while (at < text.size() && ((text[at] != Wanted) && ...)) ++at;
  return at;
}

template <char... Wanted>
[[gnu::always_inline]] inline size_t find_any(std::string_view text, size_t at = 0) {
#if defined(__SSE2__) || defined(__ARM_NEON)
  static_assert(std::endian::native == std::endian::little);
  using Chars = char __attribute__((vector_size(16)));
  using Words = uint64_t __attribute__((vector_size(16)));
  for (Chars chars; at + sizeof chars <= text.size(); at += sizeof chars) {
    std::memcpy(&chars, text.data() + at, sizeof chars);
    const auto found = std::bit_cast<Words>(((chars == Wanted) | ...));
    if (found[0] != 0) return at + static_cast<size_t>(std::countr_zero(found[0])) / 8;
    if (found[1] != 0) return at + 8 + static_cast<size_t>(std::countr_zero(found[1])) / 8;
  }
#endif
  return find_any_scalar<Wanted...>(text, at);
}

inline constexpr size_t kUnwrappedDigitsMax = 19;

// Appends the digits from `at` on to `number`, which may wrap around, and returns where they end.
[[gnu::always_inline]] inline size_t scan_digits(std::string_view text, size_t at, uint64_t& number) {
  for (; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at)
    number = number * 10 + static_cast<uint64_t>(text[at] - '0');
  return at;
}

// False unless the whole text is a count of at most 19 digits that fits.
[[gnu::always_inline]] inline bool scan_count(std::string_view text, int64_t& count) {
  constexpr uint64_t kEachByte = 0x0101010101010101;
  uint64_t number = 0;
  size_t at = 0;
  for (; at + 8 <= text.size(); at += 8) {
    uint64_t digits = load_little<uint64_t>(text.data() + at) ^ ('0' * kEachByte);
    if (((digits | (digits + 6 * kEachByte)) & (0xF0 * kEachByte)) != 0) return false;
    digits = (digits * 10 + (digits >> 8)) & 0x00FF00FF00FF00FF;
    digits = (digits * 100 + (digits >> 16)) & 0x0000FFFF0000FFFF;
    number = number * 100'000'000 + static_cast<uint32_t>(digits * 10'000 + (digits >> 32));
  }
  at = scan_digits(text, at, number);
  count = static_cast<int64_t>(number);
  return at == text.size() && at > 0 && at <= kUnwrappedDigitsMax && count >= 0;
}

// The length of a number such as -12.5 at the front of the text. 0: there is none, or it has too many digits. The digits and the power
// of ten are both exact in a double, so one division rounds correctly.
[[gnu::always_inline]] inline size_t scan_decimal(std::string_view text, double& number) {
  static constexpr double kPowers[] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8, 1e9,
                                       1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18};
  const size_t first = text.starts_with('-') ? 1 : 0;
  uint64_t digits = 0;
  const size_t point = scan_digits(text, first, digits);
  const size_t end = point < text.size() && text[point] == '.' ? scan_digits(text, point + 1, digits) : point;
  if (point == first || end > kUnwrappedDigitsMax || digits > uint64_t{1} << 53) return 0;
  number = static_cast<double>(static_cast<int64_t>(digits)) / kPowers[end == point ? 0 : end - point - 1];
  if (first == 1) number = -number;
  return end;
}

}  // namespace ringlet::ingest
