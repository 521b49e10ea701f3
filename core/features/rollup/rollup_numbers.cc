// Conversions to exact types go through a decimal.
#include "core/features/rollup/rollup_numbers.h"

#include <bit>
#include <cmath>

#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/series/field_value.h"

namespace ringlet {
namespace {

int compare_decimal_values(const Decimal& a, const Decimal& b) {
  const auto order = compare_values(*native_type(TypeKind::decimal), a.to_bytes(), b.to_bytes());
  return order < 0 ? -1 : static_cast<int>(order > 0);
}

std::optional<Bytes> as_whole_number(const Decimal& number, TypeKind kind) {
  const Result<BigInteger> whole = number.to_integer();
  if (!whole || compare_decimal_values(number, {*whole, 0}) != 0) return std::nullopt;
  const Bytes digits = whole->to_bytes();
  if (kind == TypeKind::varint) return digits;
  const std::string text = show_text(TypeKind::varint, digits);
  if (kind == TypeKind::boolean) return text == "0" || text == "1" ? std::optional(digits) : std::nullopt;
  const Result<Bytes> narrow = parse_text(kind, text);
  return narrow ? std::optional(*narrow) : std::nullopt;
}

}  // namespace

TypedValue TypedValue::of(double number) {
  TypedValue value{.type = native_type(TypeKind::double_).get()};
  ByteWriter(value.bytes).big(std::bit_cast<uint64_t>(number));
  return value;
}

TypedValue TypedValue::of(const Decimal& number) { return {native_type(TypeKind::decimal).get(), number.to_bytes()}; }

// Integers of every size are two's complement, as a varint is.
std::optional<Decimal> TypedValue::exact() const {
  if (type->kind == TypeKind::float_ || type->kind == TypeKind::double_) return std::nullopt;
  if (type->kind == TypeKind::boolean) return Decimal{BigInteger(int64_t{bytes[0] != 0 ? 1 : 0}), 0};
  return type->kind == TypeKind::decimal ? Decimal::from_bytes(bytes) : Decimal{BigInteger::from_bytes(bytes), 0};
}

// A float is widened bit by bit, as in the CQL function sum().
double TypedValue::approximate() const {
  if (const std::optional<Decimal> number = exact()) return number->to_double();
  ByteReader in(bytes);
  return type->kind == TypeKind::float_ ? std::bit_cast<float>(in.big<uint32_t>())
                                        : std::bit_cast<double>(in.big<uint64_t>());
}

bool TypedValue::is_below(const TypedValue& other) const {
  if (type->kind == other.type->kind) return compare_values(*type, bytes, other.bytes) < 0;
  const std::optional<Decimal> ours = exact(), theirs = other.exact();
  if (ours && theirs) return compare_decimal_values(*ours, *theirs) < 0;
  return compare_values(*native_type(TypeKind::double_), of(approximate()).bytes, of(other.approximate()).bytes) < 0;
}

std::optional<Bytes> TypedValue::as(const Type& wanted) const {
  if (wanted.kind == type->kind) return bytes;
  std::optional<Decimal> number = exact();
  const double real = number ? number->to_double() : series::number_of(*type, bytes);
  if (wanted.kind == TypeKind::double_) return of(real).bytes;
  if (wanted.kind == TypeKind::float_) {
    const Result<Bytes> narrow = parse_text(wanted.kind, floating_text(real));
    const bool fits = narrow && ((number && number->scale == 0) || series::number_of(wanted, *narrow) == real);
    return fits ? std::optional(*narrow) : std::nullopt;
  }
  if (!number && !std::isfinite(real)) return std::nullopt;
  if (!number) number = Decimal::from_double(real);
  return wanted.kind == TypeKind::decimal ? number->to_bytes() : as_whole_number(*number, wanted.kind);
}

}  // namespace ringlet
