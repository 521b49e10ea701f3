// CAST(x AS type).
#include "core/cql/expr/functions.h"
#include "core/cql/expr/number.h"
#include "core/data/text_value.h"

namespace ringlet::cql {
namespace {

bool is_text(TypeKind kind) { return kind == TypeKind::text || kind == TypeKind::ascii; }

bool is_native(const Type& type) { return static_cast<int>(type.kind) <= static_cast<int>(TypeKind::duration); }

// The function that does it for times; null where it is no cast of times.
const char* time_function(TypeKind from, TypeKind to) {
  if (to == TypeKind::date && (from == TypeKind::timestamp || from == TypeKind::timeuuid)) return "to_date";
  if (to == TypeKind::timestamp && (from == TypeKind::date || from == TypeKind::timeuuid)) return "to_timestamp";
  return nullptr;
}

Result<FunctionValue> cast_value(TypeKind from, TypeKind to, BytesView value) {
  if (value.empty() && !is_text(from)) return FunctionValue{};
  if (is_text(to)) {
    if (is_text(from)) return Bytes(value);
    // A time inside a uuid is no text of the uuid's: the uuid's own form is.
    return show_text(from, value);
  }
  return convert_number(from == TypeKind::counter ? TypeKind::bigint : from, value, to);
}

// Null where no function casts exactly these types.
FunctionRef direct_cast(const TypeRef& from, const TypeRef& to) {
  if (const char* name = time_function(from->kind, to->kind)) {
    const FunctionName function{std::nullopt, name};
    FunctionLookup lookup{.name = function, .arguments = {}, .result = nullptr};
    lookup.arguments.push_back({from, [from](const TypeRef& t) { return value_assignable(from, t); }, ""});
    return find_function(lookup).value_or(nullptr);
  }
  const bool to_number = is_number(from->kind) && is_number(to->kind) && to->kind != TypeKind::counter;
  const bool to_text = is_text(to->kind) && from->kind != TypeKind::blob && from->kind != TypeKind::duration &&
                       from->kind != TypeKind::text;
  if (from->kind == to->kind || (!to_number && !to_text)) return nullptr;
  auto function = std::make_shared<Function>();
  function->name = "cast";
  function->arguments = {from};
  function->result = to;
  function->body = [from = from->kind, to = to->kind](FunctionArguments a, EvaluationContext&) {
    return cast_value(from, to, *a[0]);
  };
  return function;
}

}  // namespace

Result<FunctionRef> cast_function(const TypeRef& from, const TypeRef& to) {
  std::vector<FunctionRef> found;
  if (is_native(*from) && is_native(*to)) {
    if (FunctionRef direct = direct_cast(from, to)) return direct;
    // A bigint casts to a date because it may stand for a timestamp.
    constexpr TypeKind kStandIns[] = {TypeKind::bigint, TypeKind::varint, TypeKind::timestamp, TypeKind::date};
    for (const TypeKind kind : kStandIns)
      if (value_assignable(from, native_type(kind)) == Assignable::weakly)
        if (FunctionRef cast = direct_cast(native_type(kind), to)) found.push_back(std::move(cast));
  }
  if (found.size() == 1) return found[0];
  return fail(Errc::invalid, to_cql(*from) + " cannot be cast to " + to_cql(*to));
}

}  // namespace ringlet::cql
