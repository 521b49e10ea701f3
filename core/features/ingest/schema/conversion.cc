// Everything but the common cases of batch.cc goes through the value's text, with the parsers that CQL has.
#include "core/features/ingest/schema/conversion.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "core/base/ascii.h"
#include "core/base/error_payload.h"
#include "core/base/must.h"
#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/time_text.h"
#include "core/data/value.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/line_protocol.h"

namespace ringlet::ingest {
namespace {

using Kind = Value::Kind;

constexpr size_t kExactDigitsMax = 15;  // of an integer in a double
constexpr int kExponentMax = 308;
constexpr std::string_view kDigits = "0123456789";

bool is_integer(TypeKind kind) {
  return kind == TypeKind::tinyint || kind == TypeKind::smallint || kind == TypeKind::int_ ||
         kind == TypeKind::bigint || kind == TypeKind::varint;
}
bool is_number(TypeKind kind) {
  return is_integer(kind) || kind == TypeKind::float_ || kind == TypeKind::double_ || kind == TypeKind::decimal;
}

std::string_view without_sign(std::string_view number) {
  return number.substr(number.starts_with('-') || number.starts_with('+') ? 1 : 0);
}
bool is_digits(std::string_view text) { return !text.empty() && text.find_first_not_of(kDigits) == text.npos; }

TypeKind type_of_text(std::string_view text) {
  if (text == "true" || text == "false") return TypeKind::boolean;
  if (text.size() > kExactDigitsMax && parse_text(TypeKind::bigint, text)) return TypeKind::bigint;
  if (text.size() > kExactDigitsMax && parse_text(TypeKind::varint, text)) return TypeKind::varint;
  return parse_text(TypeKind::double_, text) ? TypeKind::double_ : TypeKind::text;
}

// "21.0" is an integer too.
std::string_view without_zero_fraction(std::string_view number) {
  const size_t point = number.find('.');
  const bool is_whole =
      point != std::string_view::npos && number.find_first_not_of('0', point + 1) == std::string_view::npos;
  return is_whole ? number.substr(0, point) : number;
}

// Programs print a large double either with all its digits, or with the shortest ones that identify it and then zeros.
bool reads_back(double stored, std::string_view digits) {
  if (digits.size() <= kExactDigitsMax) return true;
  digits.remove_prefix(std::min(digits.find_first_not_of('0'), digits.size() - 1));
  char text[kExponentMax + 8];
  const auto printed = [&](std::chars_format format) {
    return std::string_view(text, std::to_chars(text, std::end(text), std::abs(stored), format).ptr);
  };
  return digits == without_exponent(printed(std::chars_format::scientific)) ||
         digits == printed(std::chars_format::fixed);
}

Status check_real(double stored, TypeKind kind, std::string_view text) {
  if (std::isnan(stored)) return fail(Errc::invalid, "it is not a number");
  const bool is_zero = text.substr(0, text.find_first_of("eE")).find_first_of(kDigits.substr(1)) == text.npos;
  if (std::isinf(stored) || (stored == 0 && !is_zero)) return fail(Errc::invalid, "it is out of range");
  if (kind == TypeKind::double_ && is_digits(without_sign(text)) && !reads_back(stored, without_sign(text)))
    return fail(Errc::invalid, "it would be rounded; store it in a bigint, varint or text column");
  return {};
}

// CQL reads digits as days since the year -5877641, which is not what a device means by 20260105.
Status check_date(uint32_t date, std::string_view text) {
  constexpr int64_t kLastYear = 9999;
  const int64_t year = civil_from_days(int64_t{date} - (int64_t{1} << 31)).year;
  if (is_digits(text) && (year < 1 || year > kLastYear)) return fail(Errc::invalid, "write a date like 2026-01-31");
  return {};
}

Result<Bytes> from_text(const Type& type, std::string_view text) {
  if (!type.parameters.empty()) return fail(Errc::invalid, "only a member of a JSON object can fill such a column");
  if (text.empty() && !is_text(type.kind)) return fail(Errc::invalid, "it is empty");
  if (is_integer(type.kind)) return parse_text(type.kind, without_zero_fraction(without_exponent(text)));
  TRY(Bytes bytes, parse_text(type.kind, text));
  if (type.kind == TypeKind::float_)
    TRY_STATUS(check_real(std::bit_cast<float>(load_big<uint32_t>(bytes.data())), type.kind, text));
  if (type.kind == TypeKind::double_)
    TRY_STATUS(check_real(std::bit_cast<double>(load_big<uint64_t>(bytes.data())), type.kind, text));
  if (type.kind == TypeKind::date) TRY_STATUS(check_date(load_big<uint32_t>(bytes.data()), text));
  return bytes;
}

bool is_scalar_text(const JsonValue& json) {
  return json.kind == JsonValue::Kind::number || json.kind == JsonValue::Kind::string;
}

// INSERT JSON accepts empty values, NaN and rounding, so each element is also checked as a value of its own.
// REQUIRES: from_json() accepts `json`, which therefore has the type's shape.
Status check_elements(const Type& type, const JsonValue& json) {
  if (type.parameters.empty()) {
    const bool is_checked =
        is_scalar_text(json) && (json.text.empty() || is_number(type.kind) || type.kind == TypeKind::date);
    if (is_checked) TRY_STATUS(from_text(type, json.text));
    return {};
  }
  for (size_t i = 0; i < json.items.size(); ++i) {
    size_t parameter = type.kind == TypeKind::tuple ? i : 0;
    if (type.kind == TypeKind::user)
      parameter = static_cast<size_t>(std::ranges::find(type.field_names, name_of_json_key(json.names[i])) -
                                      type.field_names.begin());
    if (type.kind == TypeKind::map) {
      const Type& key = *type.parameters[parameter++];
      TRY(const JsonValue name, key.parameters.empty()
                                    ? JsonValue{.kind = JsonValue::Kind::string, .text = json.names[i]}
                                    : parse_json(json.names[i]));
      TRY_STATUS(check_elements(key, name));
    }
    MUST(parameter < type.parameters.size());
    TRY_STATUS(check_elements(*type.parameters[parameter], json.items[i]));
  }
  return {};
}

// No program prints a number like "00123e45".
bool is_hexadecimal(std::string_view text) {
  if (!text.starts_with('0')) return false;
  const size_t mark = text.find_first_of("eE");
  return mark != text.npos && mark > 1 && is_digits(text.substr(0, mark)) && is_digits(text.substr(mark + 1));
}

Result<Bytes> from_member(const Type& type, const JsonValue& json) {
  if (is_text(type.kind) && json.kind != JsonValue::Kind::string) return to_text(json);
  if (is_number(type.kind) && is_hexadecimal(json.text)) return fail(Errc::invalid, "it is hexadecimal text");
  if (is_number(type.kind) && is_scalar_text(json)) return from_text(type, json.text);
  TRY(std::optional<Bytes> bytes, from_json(type, json));
  MUST(bytes.has_value());  // null members are skipped
  TRY_STATUS(check_elements(type, json));
  return *std::move(bytes);
}

Result<Bytes> bytes_of(const Value& value, const Type& type) {
  if (type.is_multi_cell()) return fail(Errc::invalid, "a collection or user type must be frozen to take points");
  if (value.kind == Kind::json) return from_member(type, *value.json);
  if (!takes(type.kind, value))
    return fail(Errc::invalid, "the value is a " + to_cql(*native_type(natural_type(value))));
  if (type.kind == TypeKind::blob) return Bytes(value.text);
  return from_text(type, value.text);
}

bool is_plain_number(std::string_view text) {
  text = without_sign(text);
  const std::string_view whole = text.substr(0, text.find('.'));
  return is_digits(whole) && (whole.size() == 1 || whole.front() != '0');
}

}  // namespace

bool takes(TypeKind column, const Value& value) {
  switch (value.kind) {
    case Kind::real:
    case Kind::integer:
    case Kind::unsigned_integer:
      return is_number(column) || (column == TypeKind::timestamp && value.kind != Kind::real);
    case Kind::boolean:
      return column == TypeKind::boolean;
    case Kind::string:
      return !is_number(column) && column != TypeKind::boolean;
    default:
      return true;
  }
}

std::optional<bool> state_of(const Value& value) {
  constexpr std::string_view kOn[] = {"on", "open", "opened", "true", "yes", "online", "1"};
  constexpr std::string_view kOff[] = {"off", "close", "closed", "false", "no", "offline", "0"};
  constexpr size_t kWordBytesMax = 7;
  if ((value.kind != Kind::json && value.kind != Kind::untyped) || value.text.size() > kWordBytesMax)
    return std::nullopt;
  const std::string word = lower_case(value.text);
  if (std::ranges::find(kOn, word) != std::end(kOn)) return true;
  if (std::ranges::find(kOff, word) != std::end(kOff)) return false;
  return std::nullopt;
}

std::optional<TypeKind> reading_type(const Value& value, bool with_states) {
  if (value.kind == Kind::string) return std::nullopt;
  if (value.kind == Kind::real || value.kind == Kind::boolean) return natural_type(value);
  const std::string_view text = value.text;
  const bool is_quoted = value.kind == Kind::json && value.json->kind == JsonValue::Kind::string;
  if (!is_quoted && (text == "true" || text == "false")) return TypeKind::boolean;
  if (with_states && (text == "ON" || text == "OFF")) return TypeKind::double_;
  if (text.empty() || ((is_quoted || value.kind == Kind::untyped) && !is_plain_number(text))) return std::nullopt;
  const bool is_whole = is_digits(without_sign(text));
  if (is_whole && text.size() <= kExactDigitsMax) return TypeKind::double_;
  if (is_whole && is_quoted) return std::nullopt;  // such as a serial number
  if (from_text(*native_type(TypeKind::double_), text)) return TypeKind::double_;
  const TypeKind exact = is_whole ? type_of_text(text) : TypeKind::text;
  return is_integer(exact) ? std::optional(exact) : std::nullopt;
}

bool is_missing_value(const Value& value, const Type& type) {
  return value.kind == Kind::json && value.json->kind == JsonValue::Kind::string && value.text.empty() &&
         !is_text(type.kind);
}

std::string without_exponent(std::string_view text) {
  const size_t mark = text.find_first_of("eE");
  if (mark == text.npos) return std::string(text);
  const std::string_view mantissa = without_sign(text.substr(0, mark)), power = without_sign(text.substr(mark + 1));
  const size_t whole_digits = std::min(mantissa.find('.'), mantissa.size());
  std::string digits(mantissa);
  digits.erase(whole_digits, 1);
  size_t shift = 0;
  if (!is_digits(digits) || !is_digits(power) || std::from_chars(power.begin(), power.end(), shift).ec != std::errc{} ||
      shift > kExponentMax)
    return std::string(text);
  const bool shifts_left = text[mark + 1] == '-';
  if (shifts_left) digits.insert(0, shift, '0');
  const size_t point = shifts_left ? whole_digits : whole_digits + shift;
  if (point < digits.size())
    digits.insert(point, point == 0 ? "0." : ".");
  else
    digits.resize(point, '0');
  return (text.starts_with('-') ? "-" : "") + digits;
}

TypeKind natural_type(const Value& value) {
  switch (value.kind) {
    case Kind::real:
      return TypeKind::double_;
    case Kind::integer:
      return TypeKind::bigint;
    case Kind::unsigned_integer:
      return TypeKind::varint;
    case Kind::boolean:
      return TypeKind::boolean;
    case Kind::string:
      return TypeKind::text;
    case Kind::untyped:
      return type_of_text(value.text);
    case Kind::json:
      break;
  }
  const bool is_scalar = value.json->kind == JsonValue::Kind::number || value.json->kind == JsonValue::Kind::boolean;
  return is_scalar ? type_of_text(value.json->text) : TypeKind::text;
}

TypeKind natural_type_with_states(const Value& value) {
  const bool is_state = value.kind == Kind::json && (value.text == "ON" || value.text == "OFF");
  return is_state || value.kind == Kind::untyped ? TypeKind::double_ : natural_type(value);
}

// The digits and the power of ten are both exact, so their quotient is correctly rounded.
std::optional<double> short_decimal(const Value& value) {
  if ((value.kind != Kind::json && value.kind != Kind::untyped) || value.text.size() > kExactDigitsMax)
    return std::nullopt;
  const bool is_negative = value.text.starts_with('-');
  const std::string_view text = value.text.substr(is_negative ? 1 : 0);
  if (text.empty() || text.front() == '.' || text.back() == '.') return std::nullopt;
  int64_t digits = 0, divisor = 0;  // 0 before the point
  for (const char c : text) {
    if (c == '.' && divisor == 0) {
      divisor = 1;
      continue;
    }
    if (c < '0' || c > '9') return std::nullopt;
    digits = (digits * 10) + (c - '0');
    divisor *= 10;
  }
  const double number = static_cast<double>(digits) / static_cast<double>(std::max<int64_t>(divisor, 1));
  return is_negative ? -number : number;
}

Result<Bytes> convert(const Value& value, const Column& column) {
  Result<Bytes> bytes = bytes_of(value, *column.type);
  if (bytes)
    if (Status valid = validate(*column.type, *bytes); !valid) bytes = fail(std::move(valid).error());
  if (bytes) return bytes;
  const TypeKind type = column.type->kind;
  if (const auto state = state_of(value);
      state && (column.kind == ColumnKind::regular || column.kind == ColumnKind::static_)) {
    if (type == TypeKind::boolean) return parse_text(type, *state ? "true" : "false");
    if (is_number(type)) return parse_text(type, *state ? "1" : "0");
  }
  constexpr size_t kReasonBytesMax = 160;  // a parser's message may repeat the whole value
  return fail(with_advice(Errc::invalid,
                          "field type conflict: the column " + excerpt(column.name) + " has the type " +
                              to_cql(*column.type) + " and cannot take " + excerpt(value.text) + ": " +
                              bytes.error().detail.substr(0, kReasonBytesMax),
                          kTypeAdvice + excerpt(column.name)));
}

}  // namespace ringlet::ingest
