// mask_null, mask_default, mask_replace, mask_inner, mask_outer, mask_hash: values made unrecognizable, of their own type but
// for the hash. Their signatures follow from the first argument.
#include <algorithm>

#include "core/base/ascii.h"
#include "core/cql/expr/functions.h"
#include "core/crypto/hash.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

using Body = std::function<Result<FunctionValue>(FunctionArguments, EvaluationContext&)>;

struct Shape {
  std::string_view name, parameters;  // as Cassandra shows them
  size_t least, most;                 // arguments
};
constexpr Shape kShapes[] = {
    {"mask_null", "(any)", 1, 1},
    {"mask_default", "(any)", 1, 1},
    {"mask_replace", "(any, [any])", 2, 2},
    {"mask_inner", "([text|varchar|ascii], int, int, [text])", 3, 4},
    {"mask_outer", "([text|varchar|ascii], int, int, [text])", 3, 4},
    {"mask_hash", "(any, [text])", 1, 2},
};

// What stands for every value of a type.
Bytes default_of(const Type& type) {
  constexpr unsigned char kFirstTimeUuid[] = {0x13, 0x81, 0x40, 0x00, 0x1d, 0xd2, 0x11, 0xb2,
                                              0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80};  // of 1970
  switch (type.kind) {
    case TypeKind::text:
    case TypeKind::ascii:
      return "****";
    case TypeKind::blob:
      return {};
    case TypeKind::boolean:
    case TypeKind::tinyint:
    case TypeKind::varint:
      return Bytes(1, '\0');
    case TypeKind::smallint:
      return Bytes(2, '\0');
    case TypeKind::date:
      return Bytes("\x80\0\0\0", 4);
    case TypeKind::duration:
      return Bytes(3, '\0');
    case TypeKind::decimal:
      return Bytes(5, '\0');
    case TypeKind::inet:
    case TypeKind::int_:
    case TypeKind::float_:
      return Bytes(4, '\0');
    case TypeKind::timeuuid:
      return {reinterpret_cast<const char*>(kFirstTimeUuid), sizeof kFirstTimeUuid};
    case TypeKind::uuid:
      return Bytes(16, '\0');
    case TypeKind::list:
    case TypeKind::set:
    case TypeKind::map:
      return join_elements(type, {});
    case TypeKind::tuple:
    case TypeKind::user:
    case TypeKind::vector:
      break;
    default:  // bigint, counter, double, time, timestamp
      return Bytes(8, '\0');
  }
  std::vector<Bytes> parts;
  const size_t count = type.kind == TypeKind::vector ? type.dimension : type.parameters.size();
  for (size_t i = 0; i < count; ++i)
    parts.push_back(default_of(*type.parameters[type.kind == TypeKind::vector ? 0 : i]));
  return join_elements(type, {parts.begin(), parts.end()});
}

// Characters of UTF-8 between the first `begin` and the last `end` ones (`inner`), or all others, become `padding`.
Bytes masked(BytesView text, int64_t begin, int64_t end, BytesView padding, bool inner) {
  const auto starts = [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; };
  const auto size = static_cast<int64_t>(std::ranges::count_if(text, starts));
  Bytes out;
  int64_t at = -1;
  for (const char c : text) {
    at += starts(c);
    const bool between = at >= begin && at <= size - 1 - end;
    if (between != inner)
      out += c;
    else if (starts(c))
      out += padding;
  }
  return out;
}

Result<FunctionValue> mask_part(const std::string& name, FunctionArguments a) {
  if (!a[0]) return FunctionValue{};
  const auto number = [&a](size_t i) -> int64_t {
    return a[i] && a[i]->size() == 4 ? load_big<int32_t>(a[i]->data()) : 0;
  };
  const BytesView padding = a.size() > 3 && a[3] ? *a[3] : BytesView("*");
  const auto characters =
      std::ranges::count_if(padding, [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; });
  if (characters != 1)
    return invalid("The padding argument for function system." + name + " should be single-character, but '" +
                   std::string(padding) + "' has " + std::to_string(characters) + " characters.");
  return masked(*a[0], number(1), number(2), padding, name == "mask_inner");
}

// Algorithms by Java's names: SHA-256, MD5.
Result<FunctionValue> hashed(FunctionArguments a) {
  std::string algorithm(a.size() > 1 && a[1] ? *a[1] : BytesView("SHA-256"));
  std::string name;
  for (const char c : algorithm)
    if (c != '-') name += to_upper(c);
  const std::optional<HashKind> kind = hash_kind_named(name);
  if (!kind) return invalid("Hash algorithm not found: " + algorithm);
  if (!a[0]) return FunctionValue{};
  return hash_of(*kind, *a[0]);
}

Body body_of(const std::string& name, const TypeRef& type) {
  if (name == "mask_null") return [](FunctionArguments, EvaluationContext&) { return FunctionValue{}; };
  if (name == "mask_default")
    return [value = default_of(*type)](FunctionArguments, EvaluationContext&) { return FunctionValue{value}; };
  if (name == "mask_replace")
    return [](FunctionArguments a, EvaluationContext&) { return a[1] ? FunctionValue(Bytes(*a[1])) : FunctionValue{}; };
  if (name == "mask_hash") return [](FunctionArguments a, EvaluationContext&) { return hashed(a); };
  return [name](FunctionArguments a, EvaluationContext&) { return mask_part(name, a); };
}

}  // namespace

Result<FunctionRef> mask_function(const std::string& name, const std::vector<ArgumentProbe>& arguments) {
  const auto* shape = std::ranges::find(kShapes, name, &Shape::name);
  if (shape == std::end(kShapes)) return FunctionRef{};
  const std::string signature = "system." + name + std::string(shape->parameters);
  if (arguments.size() < shape->least || arguments.size() > shape->most)
    return invalid("Invalid number of arguments for function " + signature);
  TypeRef type = arguments[0].type;
  if (!type && arguments[0].text.starts_with('\'')) type = native_type(TypeKind::ascii);
  if (!type)
    return invalid("Cannot infer type of argument " + arguments[0].text + " in call to function " + signature +
                   ": use type casts to disambiguate");
  const bool partial = name == "mask_inner" || name == "mask_outer";
  if (partial && type->kind != TypeKind::text && type->kind != TypeKind::ascii)
    return invalid("Function system." + name +
                   " requires an argument of type [text|varchar|ascii], but found argument " + arguments[0].text +
                   " of type " + to_cql(*type));
  auto function = std::make_shared<Function>();
  function->name = name;
  function->arguments = {type};
  if (partial) function->arguments.insert(function->arguments.end(), 2, native_type(TypeKind::int_));
  if (function->arguments.size() < arguments.size())
    function->arguments.push_back(name == "mask_replace" ? type : native_type(TypeKind::text));
  function->result = name == "mask_hash" ? native_type(TypeKind::blob) : frozen_type(type);
  function->takes_nulls = true;
  function->body = body_of(name, type);
  return function;
}

}  // namespace ringlet::cql
