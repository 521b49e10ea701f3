// Everything but the common cases of batch.cc goes through the value's text, with the parsers that CQL has.
#include "core/ingest/schema/conversion.h"

#include <cmath>

#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/ingest/line_protocol.h"

namespace ringlet::ingest {
namespace {

using Kind = Value::Kind;

constexpr size_t kExactDigitsMax = 15;  // of an integer in a double

bool is_integer(TypeKind kind) {
  return kind == TypeKind::tinyint || kind == TypeKind::smallint || kind == TypeKind::int_ ||
         kind == TypeKind::bigint || kind == TypeKind::varint;
}
bool is_number(TypeKind kind) {
  return is_integer(kind) || kind == TypeKind::float_ || kind == TypeKind::double_ || kind == TypeKind::decimal;
}
bool is_text(TypeKind kind) { return kind == TypeKind::text || kind == TypeKind::ascii; }

TypeKind type_of_text(std::string_view text) {
  if (text == "true" || text == "false") return TypeKind::boolean;
  if (text.size() > kExactDigitsMax && parse_text(TypeKind::bigint, text)) return TypeKind::bigint;
  return parse_text(TypeKind::double_, text) ? TypeKind::double_ : TypeKind::text;
}

// "21.0" is an integer too.
std::string_view without_zero_fraction(std::string_view number) {
  const size_t point = number.find('.');
  const bool is_whole =
      point != std::string_view::npos && number.find_first_not_of('0', point + 1) == std::string_view::npos;
  return is_whole ? number.substr(0, point) : number;
}

bool takes(TypeKind column, const Value& value, bool is_strict) {
  switch (value.kind) {
    case Kind::real:
    case Kind::integer:
    case Kind::unsigned_integer:
      if (is_strict && (column == TypeKind::double_ || column == TypeKind::bigint || column == TypeKind::varint))
        return column == natural_type(value);
      return is_number(column) || (column == TypeKind::timestamp && value.kind != Kind::real);
    case Kind::boolean:
      return column == TypeKind::boolean;
    case Kind::string:
      return !is_number(column) && column != TypeKind::boolean;
    default:
      return true;
  }
}

Result<Bytes> from_text(const Type& type, std::string_view text) {
  if (!type.parameters.empty()) return fail(Errc::invalid, "only a member of a JSON object can fill such a column");
  TRY(Bytes bytes, parse_text(type.kind, is_integer(type.kind) ? without_zero_fraction(text) : text));
  double real = 0;
  if (type.kind == TypeKind::float_ && bytes.size() == sizeof(float))
    real = std::bit_cast<float>(load_big<uint32_t>(bytes.data()));
  if (type.kind == TypeKind::double_ && bytes.size() == sizeof(double))
    real = std::bit_cast<double>(load_big<uint64_t>(bytes.data()));
  if (!std::isfinite(real)) return fail(Errc::invalid, std::isnan(real) ? "it is not a number" : "it is out of range");
  return bytes;
}

Result<Bytes> from_member(const Type& type, const JsonValue& json) {
  if (is_text(type.kind) && json.kind != JsonValue::Kind::string) return to_text(json);
  if (is_number(type.kind) && json.kind == JsonValue::Kind::number) return from_text(type, json.text);
  TRY(std::optional<Bytes> bytes, from_json(type, json));
  return std::move(bytes).value_or(Bytes());
}

Result<Bytes> bytes_of(const Value& value, const Type& type, bool is_strict) {
  if (type.is_multi_cell()) return fail(Errc::invalid, "a collection or user type must be frozen to take points");
  if (value.kind == Kind::json) return from_member(type, *value.json);
  if (!takes(type.kind, value, is_strict))
    return fail(Errc::invalid, "the value is a " + to_cql(*native_type(natural_type(value))));
  if (type.kind == TypeKind::blob) return Bytes(value.text);
  return from_text(type, value.text);
}

}  // namespace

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

Result<Bytes> convert(const Value& value, const Column& column, bool is_strict) {
  Result<Bytes> bytes = bytes_of(value, *column.type, is_strict);
  if (bytes)
    if (Status valid = validate(*column.type, *bytes); !valid) bytes = fail(std::move(valid).error());
  if (bytes) return bytes;
  constexpr size_t kReasonBytesMax = 160;  // a parser's message may repeat the whole value
  return fail(Errc::invalid, "field type conflict: the column " + excerpt(column.name) + " has the type " +
                                 to_cql(*column.type) + " and cannot take " + excerpt(value.text) + ": " +
                                 bytes.error().detail.substr(0, kReasonBytesMax));
}

}  // namespace ringlet::ingest
