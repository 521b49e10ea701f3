// Which types a literal may stand for, and its bytes as one of them.
#include "core/cql/expr/literals.h"

#include "core/data/custom_type.h"
#include "core/data/text_value.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

bool may_stand_for(Literal::Kind literal, TypeKind to) {
  if (to == TypeKind::tuple) return true;  // its text is read as the first component, or as several: '1:a'
  switch (literal) {
    case Literal::Kind::string:
      switch (to) {
        case TypeKind::text:
        case TypeKind::ascii:
        case TypeKind::inet:
        case TypeKind::date:
        case TypeKind::time:
        case TypeKind::timestamp:
          return true;
        default:
          return false;
      }
    case Literal::Kind::integer:
      switch (to) {
        case TypeKind::tinyint:
        case TypeKind::smallint:
        case TypeKind::int_:
        case TypeKind::bigint:
        case TypeKind::varint:
        case TypeKind::counter:
        case TypeKind::decimal:
        case TypeKind::double_:
        case TypeKind::float_:
        case TypeKind::date:
        case TypeKind::time:
        case TypeKind::timestamp:
        case TypeKind::duration:
          return true;
        default:
          return false;
      }
    case Literal::Kind::floating:
      return to == TypeKind::float_ || to == TypeKind::double_ || to == TypeKind::decimal;
    case Literal::Kind::uuid:
      return to == TypeKind::uuid || to == TypeKind::timeuuid;
    case Literal::Kind::boolean:
      return to == TypeKind::boolean;
    case Literal::Kind::blob:
      return to == TypeKind::blob;
    case Literal::Kind::duration:
      return to == TypeKind::duration;
    case Literal::Kind::null:
      return to != TypeKind::counter;
  }
  return false;
}

// Cassandra gives the text of any literal to the class of a custom type.
bool is_custom_text(const Literal& literal, const Type& to) {
  return literal.kind != Literal::Kind::blob && literal.kind != Literal::Kind::null && has_text_form(to);
}

const char* shown(Literal::Kind kind) {
  switch (kind) {
    case Literal::Kind::string:
      return "STRING";
    case Literal::Kind::integer:
      return "INTEGER";
    case Literal::Kind::floating:
      return "FLOAT";
    case Literal::Kind::boolean:
      return "BOOLEAN";
    case Literal::Kind::uuid:
      return "UUID";
    case Literal::Kind::blob:
      return "HEX";
    case Literal::Kind::duration:
      return "DURATION";
    case Literal::Kind::null:
      return "NULL";
  }
  return "";
}

std::string text_of(const Literal& literal) {
  return literal.kind == Literal::Kind::blob ? "0x" + literal.text : literal.text;
}

// '1:text:@' is (1, 'text', null). A backslash keeps the ':' or '@' after it as it is.
Result<Bytes> tuple_from_text(const Type& tuple, std::string_view text) {
  std::vector<std::string> parts(1);
  std::vector<bool> is_null(1, false);
  for (size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == ':' || text[i + 1] == '@');
    if (!escaped && text[i] == ':') {
      parts.emplace_back();
      is_null.push_back(false);
      continue;
    }
    if (!escaped && text[i] == '@' && parts.back().empty()) is_null.back() = true;
    parts.back() += text[escaped ? ++i : i];
  }
  if (parts.size() > tuple.parameters.size())
    return fail(Errc::invalid, "Invalid tuple literal: too many elements. Type " + to_cql(tuple) + " expects " +
                                   std::to_string(tuple.parameters.size()) + " but got " +
                                   std::to_string(parts.size()));
  std::vector<std::optional<Bytes>> values(tuple.parameters.size());
  for (size_t i = 0; i < parts.size(); ++i) {
    if (is_null[i] && parts[i] == "@") continue;
    const Type& type = *tuple.parameters[i];
    TRY(values[i], type.kind == TypeKind::tuple ? tuple_from_text(type, parts[i]) : parse_text(type.kind, parts[i]));
  }
  return join_elements(tuple, {values.begin(), values.end()});
}

TypeKind integer_kind(const std::string& text) {
  if (parse_text(TypeKind::int_, text)) return TypeKind::int_;
  return parse_text(TypeKind::bigint, text) ? TypeKind::bigint : TypeKind::varint;
}

}  // namespace

TypeRef literal_type(const Literal& literal) {
  switch (literal.kind) {
    case Literal::Kind::integer:
      return native_type(integer_kind(literal.text));
    case Literal::Kind::floating:
      return native_type(TypeKind::double_);
    case Literal::Kind::boolean:
      return native_type(TypeKind::boolean);
    case Literal::Kind::uuid:
      return native_type(TypeKind::uuid);
    case Literal::Kind::blob:
      return native_type(TypeKind::blob);
    case Literal::Kind::duration:
      return native_type(TypeKind::duration);
    default:
      return nullptr;
  }
}

Assignable literal_assignable(const Literal& literal, const Type& to) {
  if (is_custom_text(literal, to)) return Assignable::weakly;
  if (!may_stand_for(literal.kind, to.kind)) return Assignable::no;
  if (literal.kind == Literal::Kind::string)
    return to.kind == TypeKind::text ? Assignable::exactly : Assignable::weakly;
  const TypeRef own = literal_type(literal);
  return own && own->kind == to.kind ? Assignable::exactly : Assignable::weakly;
}

Result<Bytes> literal_value(const Literal& literal, const Receiver& receiver) {
  const std::string text = text_of(literal);
  if (is_custom_text(literal, *receiver.type)) return parse_custom(*receiver.type, text);
  if (!may_stand_for(literal.kind, receiver.type->kind))
    return fail(Errc::invalid, std::string("Invalid ") + shown(literal.kind) + " constant (" + text + ") for \"" +
                                   receiver.name + "\" of type " + to_cql(*receiver.type));
  if (receiver.type->kind == TypeKind::tuple) return tuple_from_text(*receiver.type, text);
  return parse_text(receiver.type->kind, text);
}

}  // namespace ringlet::cql
