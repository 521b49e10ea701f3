// Java's BigDecimal in the parts that Cassandra's results show: scales of results, rounding, text.
#include "core/data/decimal.h"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace ringlet {
namespace {

std::unexpected<Error> too_wide() { return fail(Errc::function_failed, "the scales of the decimals differ too much"); }
std::unexpected<Error> by_zero(const char* words) { return fail(Errc::function_failed, words); }

int64_t precision(const BigInteger& value) {  // decimal digits; 1 for zero
  const auto least = static_cast<uint32_t>(static_cast<double>(value.bits()) * 0.30102);
  const BigInteger magnitude = value.is_negative() ? -value : value;
  int64_t digits = std::max<int64_t>(least, 1);
  while (magnitude >= BigInteger::power_of_ten(static_cast<uint32_t>(digits))) ++digits;
  return digits;
}

Result<int32_t> scale_in_range(int64_t scale) {
  if (scale > INT32_MAX || scale < INT32_MIN) return too_wide();
  return static_cast<int32_t>(scale);
}

// Digits of `a` at a larger scale.
Result<BigInteger> at_scale(const Decimal& a, int64_t scale) {
  const int64_t up = scale - a.scale;
  if (up > kDecimalAlignMax) return too_wide();
  return up <= 0 ? a.unscaled : a.unscaled * BigInteger::power_of_ten(static_cast<uint32_t>(up));
}

// Drops zeros at the end, not below `preferred`.
Decimal strip_zeros(Decimal a, int64_t preferred) {
  const BigInteger ten(10);
  while (a.scale > preferred) {
    auto [quotient, remainder] = BigInteger::divide(a.unscaled, ten);
    if (!remainder.is_zero()) break;
    a.unscaled = std::move(quotient);
    --a.scale;
  }
  return a;
}

BigInteger divide_half_up(const BigInteger& a, const BigInteger& b) {
  auto [quotient, remainder] = BigInteger::divide(a, b);
  BigInteger twice = remainder + remainder;
  if (twice.is_negative()) twice = -twice;
  if (twice >= (b.is_negative() ? -b : b))
    quotient = quotient + BigInteger(a.is_negative() != b.is_negative() ? -1 : 1);
  return quotient;
}

}  // namespace

Decimal Decimal::from_bytes(BytesView bytes) {
  if (bytes.size() < 4) return {};
  return {BigInteger::from_bytes(bytes.substr(4)), load_big<int32_t>(bytes.data())};
}

std::optional<Decimal> Decimal::parse(std::string_view text) {
  int64_t scale = 0;
  if (const size_t e = text.find_first_of("eE"); e != text.npos) {
    std::string_view exponent = text.substr(e + 1);
    if (exponent.starts_with("+-")) return std::nullopt;
    if (exponent.starts_with('+')) exponent.remove_prefix(1);
    int64_t value = 0;
    const auto [end, error] = std::from_chars(exponent.data(), exponent.data() + exponent.size(), value);
    if (error != std::errc{} || end != exponent.data() + exponent.size()) return std::nullopt;
    if (value > INT32_MAX || value < INT32_MIN) return std::nullopt;
    scale = -value;
    text = text.substr(0, e);
  }
  std::string digits;
  if (const size_t point = text.find('.'); point != text.npos) {
    if (text.find_first_of("+-", point) != text.npos) return std::nullopt;
    digits = std::string(text.substr(0, point)) + std::string(text.substr(point + 1));
    scale += static_cast<int64_t>(text.size() - point - 1);
  } else {
    digits = text;
  }
  const auto unscaled = BigInteger::parse(digits);
  if (!unscaled || scale > INT32_MAX || scale < INT32_MIN) return std::nullopt;
  return Decimal{*unscaled, static_cast<int32_t>(scale)};
}

Decimal Decimal::from_double(double value) {
  char text[64];
  const auto end = std::to_chars(text, text + sizeof text, value).ptr;
  return parse({text, static_cast<size_t>(end - text)}).value_or(Decimal{});
}

Bytes Decimal::to_bytes() const {
  Bytes bytes;
  ByteWriter(bytes).big<int32_t>(scale);
  return bytes + unscaled.to_bytes();
}

// As Java's BigDecimal shows it, which is what drivers and tools compare with.
std::string Decimal::to_string() const {
  std::string digits = (unscaled.is_negative() ? -unscaled : unscaled).to_string();
  const std::string sign = unscaled.is_negative() ? "-" : "";
  if (scale == 0) return sign + digits;
  const int64_t adjusted = static_cast<int64_t>(digits.size()) - 1 - scale;
  if (scale > 0 && adjusted >= -6) {
    if (digits.size() <= static_cast<size_t>(scale))
      digits.insert(0, static_cast<size_t>(scale) - digits.size() + 1, '0');
    return sign + digits.insert(digits.size() - static_cast<size_t>(scale), ".");
  }
  if (digits.size() > 1) digits.insert(1, ".");
  return sign + digits + "E" + (adjusted >= 0 ? "+" : "") + std::to_string(adjusted);
}

double Decimal::to_double() const {
  const std::string text = unscaled.to_string() + "e" + std::to_string(-static_cast<int64_t>(scale));
  double value = 0;
  const auto error = std::from_chars(text.data(), text.data() + text.size(), value).ec;
  if (error == std::errc::result_out_of_range) return scale > 0 ? 0 : unscaled.is_negative() ? -HUGE_VAL : HUGE_VAL;
  return value;
}

Result<BigInteger> Decimal::to_integer() const {
  if (scale <= 0) return at_scale(*this, 0);
  if (static_cast<size_t>(scale) > unscaled.bits()) return BigInteger{};  // fewer digits than the point moves
  return BigInteger::divide(unscaled, BigInteger::power_of_ten(static_cast<uint32_t>(scale))).first;
}

Result<Decimal> add(const Decimal& a, const Decimal& b) {
  const int32_t scale = std::max(a.scale, b.scale);
  TRY(const BigInteger left, at_scale(a, scale));
  TRY(const BigInteger right, at_scale(b, scale));
  return Decimal{left + right, scale};
}

Result<Decimal> subtract(const Decimal& a, const Decimal& b) { return add(a, {-b.unscaled, b.scale}); }

Result<Decimal> multiply(const Decimal& a, const Decimal& b) {
  TRY(const int32_t scale, scale_in_range(static_cast<int64_t>(a.scale) + b.scale));
  return Decimal{a.unscaled * b.unscaled, scale};
}

Result<Decimal> divide(const Decimal& a, const Decimal& b) {
  if (b.unscaled.is_zero()) return by_zero("BigInteger divide by zero");
  constexpr int64_t kDigits = 32, kScaleMax = 1000;
  const int64_t whole_digits = (precision(a.unscaled) - a.scale) - (precision(b.unscaled) - b.scale);
  const int64_t scale =
      std::min(std::max({kDigits - whole_digits, kDigits, int64_t{a.scale}, int64_t{b.scale}}), kScaleMax);
  const int64_t up = scale - a.scale + b.scale;  // digits that `a` needs more, or `b` where negative
  if (std::abs(up) > kDecimalAlignMax) return too_wide();
  const BigInteger factor = BigInteger::power_of_ten(static_cast<uint32_t>(std::abs(up)));
  BigInteger quotient =
      up >= 0 ? divide_half_up(a.unscaled * factor, b.unscaled) : divide_half_up(a.unscaled, b.unscaled * factor);
  if (quotient.is_zero()) return Decimal{};
  return strip_zeros({std::move(quotient), static_cast<int32_t>(scale)}, INT32_MIN);
}

// a - b * the whole part of a / b, with the scales that Java's BigDecimal gives each of them.
Result<Decimal> modulo(const Decimal& a, const Decimal& b) {
  if (b.unscaled.is_zero()) return by_zero(a.unscaled.is_zero() ? "Division undefined" : "Division by zero");
  const int32_t common = std::max(a.scale, b.scale);
  TRY(const BigInteger left, at_scale(a, common));
  TRY(const BigInteger right, at_scale(b, common));
  auto [whole, remainder] = BigInteger::divide(left, right);
  const int64_t preferred = int64_t{a.scale} - b.scale;
  int64_t whole_scale = preferred;
  if (!whole.is_zero()) whole_scale = std::max<int64_t>(strip_zeros({std::move(whole), 0}, preferred).scale, preferred);
  TRY(const int32_t scale, scale_in_range(std::max(int64_t{a.scale}, whole_scale + b.scale)));
  return round({std::move(remainder), common}, scale);
}

Decimal share(const Decimal& a, int64_t count) {
  auto [quotient, remainder] = BigInteger::divide(a.unscaled, count);
  const BigInteger twice = remainder.is_negative() ? -(remainder + remainder) : remainder + remainder;
  const bool odd = (quotient.low_int64() & 1) != 0;
  if (twice > BigInteger(count) || (odd && twice == BigInteger(count)))
    quotient = quotient + BigInteger(a.unscaled.is_negative() ? -1 : 1);
  return {std::move(quotient), a.scale};
}

Result<Decimal> round(const Decimal& a, int32_t scale) {
  if (scale >= a.scale) {
    TRY(BigInteger wide, at_scale(a, scale));
    return Decimal{std::move(wide), scale};
  }
  const int64_t down = static_cast<int64_t>(a.scale) - scale;
  if (down > kDecimalAlignMax) return Decimal{BigInteger{}, scale};
  return Decimal{divide_half_up(a.unscaled, BigInteger::power_of_ten(static_cast<uint32_t>(down))), scale};
}

}  // namespace ringlet
