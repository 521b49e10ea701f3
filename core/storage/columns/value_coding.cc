// Chooses the power of ten from a sample of the values. Products and sums are separate statements, so that no compiler fuses them and
// every processor makes the same choice.
#include "core/storage/columns/value_coding.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>
#include <utility>

#include "core/storage/columns/bit_stream.h"

namespace ringlet::columns {
namespace {

constexpr size_t kSamples = 48;
constexpr double kDigitsMax = 0x1p52;
constexpr unsigned kUnscaledBits = 64 - kDecimalScaleBits;

uint64_t sign_extended(BytesView bytes) {  // 1 to 8 bytes
  if (bytes.size() == 8) return ByteReader(bytes).big<uint64_t>();
  uint64_t word = static_cast<int8_t>(bytes[0]) < 0 ? UINT64_MAX : 0;
  for (const char byte : bytes) word = word << 8 | static_cast<uint8_t>(byte);
  return word;
}

size_t signed_bytes(uint64_t value) { return std::max(width_of(fold_sign(value)) + 7, 8u) / 8; }
uint64_t unscaled_of(uint64_t word) { return static_cast<uint64_t>(static_cast<int64_t>(word) >> kDecimalScaleBits); }
unsigned scale_of(uint64_t word) { return static_cast<unsigned>(word & low_bits(kDecimalScaleBits)); }

std::optional<uint64_t> decimal_word(BytesView bytes) {
  if (bytes.size() < 5 || bytes.size() > kNumberBytesMax) return std::nullopt;
  const auto scale = ByteReader(bytes).big<uint32_t>();
  const uint64_t unscaled = sign_extended(bytes.substr(4));
  const bool fits = scale <= low_bits(kDecimalScaleBits) && width_of(fold_sign(unscaled)) <= kUnscaledBits;
  if (!fits || signed_bytes(unscaled) != bytes.size() - 4) return std::nullopt;
  return unscaled << kDecimalScaleBits | scale;
}

bool has_small_correction(ValueCoding coding, uint64_t word) {
  if (coding.kind == ValueKind::decimal) return scale_of(word) <= coding.exponent;
  return fold_sign(word - coding.predict(digits_of(coding, word, 0))) <= (coding.width == 8 ? 16u : 0u);
}

// Each decimal place costs every value 3.3 bits, and a value with more places pays for a long correction. Returns false if most
// values are not short decimals.
bool choose_exponent(ValueCoding& coding, std::span<const uint64_t> words) {
  const size_t samples = std::min(words.size(), kSamples), correction_bits = coding.width == 4 ? 24 : 52;
  std::array<uint64_t, kSamples> left;  // the samples that need a greater exponent
  for (size_t i = 0; i < samples; ++i) left[i] = words[samples < kSamples ? i : i * words.size() / kSamples];
  size_t inexact = samples, best_cost = SIZE_MAX, best_inexact = 0;
  for (uint8_t exponent = 0; exponent <= kExponentMax && inexact != 0; ++exponent) {
    for (const uint64_t word : std::span(left).first(std::exchange(inexact, 0))) {
      left[inexact] = word;
      inexact += has_small_correction({coding.kind, coding.width, exponent}, word) ? 0 : 1;
    }
    const size_t cost = samples * exponent * 10 / 3 + inexact * correction_bits;
    if (cost >= best_cost) continue;
    best_cost = cost;
    best_inexact = inexact;
    coding.exponent = exponent;
  }
  return best_inexact <= samples / 2;
}

ValueCoding choose_decimal(std::span<const BytesView> values, std::vector<uint64_t>& words) {
  ValueCoding coding{ValueKind::decimal, kExponentMax};
  for (const BytesView value : values) {
    const auto word = decimal_word(value);
    if (!word) return {};
    words.push_back(*word);
    coding.width = std::min(coding.width, static_cast<uint8_t>(scale_of(*word)));
  }
  choose_exponent(coding, words);
  coding.width = std::min(coding.width, coding.exponent);
  return coding;
}

}  // namespace

bool ValueCoding::is_valid() const {
  if (exponent > kExponentMax) return false;
  if (kind == ValueKind::integer) return width >= 1 && width <= 8;
  return kind != ValueKind::floating || width == 4 || width == 8;
}

uint64_t ValueCoding::predict_decimal(uint64_t digits) const {
  auto unscaled = static_cast<int64_t>(digits);
  unsigned scale = exponent;
  for (; scale > width && unscaled % 10 == 0; --scale) unscaled /= 10;
  return static_cast<uint64_t>(unscaled) << kDecimalScaleBits | scale;
}

BytesView ValueCoding::decimal_bytes(uint64_t word, char (&buffer)[kNumberBytesMax]) {
  const size_t bytes = 4 + signed_bytes(unscaled_of(word));
  store_big(buffer + 4, unscaled_of(word));
  store_big(buffer + kNumberBytesMax - bytes, uint32_t{scale_of(word)});
  return {buffer + kNumberBytesMax - bytes, bytes};
}

ValueCoding choose_coding(TypeKind type, std::span<const BytesView> values, std::vector<uint64_t>& words) {
  words.clear();
  if (type == TypeKind::decimal) return choose_decimal(values, words);
  const size_t width = values.front().size();
  const bool has_width = std::ranges::all_of(values, [width](BytesView value) { return value.size() == width; });
  if (!has_width || width == 0 || width > 8) return {};
  for (const BytesView value : values) words.push_back(sign_extended(value));
  return choose_fixed_coding(type, static_cast<uint8_t>(width), words);
}

ValueCoding choose_fixed_coding(TypeKind type, uint8_t width, std::span<uint64_t> words) {
  const ValueCoding integer{ValueKind::integer, width};
  const bool is_floating = (type == TypeKind::double_ && width == 8) || (type == TypeKind::float_ && width == 4);
  if (width < 8) {
    const uint64_t mask = low_bits(8u * width), sign = is_floating ? 0 : mask / 2 + 1;
    for (uint64_t& word : words) word = ((word & mask) ^ sign) - sign;
  }
  ValueCoding floating{ValueKind::floating, integer.width};
  return is_floating && choose_exponent(floating, words) ? floating : integer;
}

uint64_t digits_of(const ValueCoding& coding, uint64_t word, uint64_t fallback) {
  if (coding.kind == ValueKind::integer) return word;
  double value = 0;
  if (coding.kind == ValueKind::decimal)
    value = static_cast<double>(static_cast<int64_t>(unscaled_of(word))) /
            kPowersOfTen[std::min(scale_of(word), kExponentMax)];
  else
    value = coding.width == 8 ? std::bit_cast<double>(word) : std::bit_cast<float>(static_cast<uint32_t>(word));
  const double scaled = value * kPowersOfTen[coding.exponent];
  if (std::isnan(scaled) || std::fabs(scaled) >= kDigitsMax) return fallback;
  const double rounded = scaled + std::copysign(0.5, scaled);
  return static_cast<uint64_t>(static_cast<int64_t>(rounded));
}

void split_words(ValueCoding coding, std::span<const uint64_t> words, uint64_t* digits, uint64_t* corrections) {
  uint64_t last = 0;
  for (const uint64_t word : words) {
    *digits++ = last = digits_of(coding, word, last);
    *corrections++ = word - coding.predict(last);
  }
}

}  // namespace ringlet::columns
