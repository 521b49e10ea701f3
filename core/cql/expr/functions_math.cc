// Functions of numbers. Operators: operations.cc.
#include <cmath>

#include "core/cql/expr/functions.h"
#include "core/cql/expr/number.h"
#include "core/data/decimal_functions.h"

namespace ringlet::cql {
namespace {

using OneNumber = Result<Bytes> (*)(TypeKind kind, BytesView value);

Result<Bytes> from_double(TypeKind kind, double value) {
  return convert_number(TypeKind::double_, double_bytes(value), kind);
}

Result<Bytes> absolute(TypeKind kind, BytesView value) {
  if (kind == TypeKind::varint    ? BigInteger::from_bytes(value).is_negative()
      : kind == TypeKind::decimal ? Decimal::from_bytes(value).unscaled.is_negative()
                                  : std::signbit(to_double(kind, value)))
    return negate(kind, value);
  return Bytes(value);
}
// Decimals and varints have functions of their own, with more digits than a double.
template <double (*of_double)(double), Result<Decimal> (*of_decimal)(const Decimal&)>
Result<Bytes> transcendental(TypeKind kind, BytesView value) {
  if (kind != TypeKind::decimal && kind != TypeKind::varint)
    return from_double(kind, of_double(to_double(kind, value)));
  TRY(const Decimal argument, to_decimal(kind, value));
  TRY(const Decimal result, of_decimal(argument));
  return convert_number(TypeKind::decimal, result.to_bytes(), kind);
}
Result<Bytes> rounded(TypeKind kind, BytesView value) {
  if (!is_floating(kind)) return Bytes(value);
  if (kind != TypeKind::decimal) return from_double(kind, std::floor(to_double(kind, value) + 0.5));
  TRY(const Decimal whole, round(Decimal::from_bytes(value), 0));
  return whole.to_bytes();
}

void add(std::vector<FunctionRef>& out, const char* name, TypeKind kind, OneNumber body, uint32_t weight = 1) {
  auto function = std::make_shared<Function>();
  function->name = name;
  function->weight = weight;
  function->arguments = {native_type(kind)};
  function->result = native_type(kind);
  function->body = [kind, body](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
    if (a[0]->empty()) return FunctionValue{};
    return body(kind, *a[0]);
  };
  out.push_back(std::move(function));
}

void add_coalesce(std::vector<FunctionRef>& out, TypeKind first, TypeKind second) {
  auto function = std::make_shared<Function>();
  function->name = "coalesce";
  function->takes_nulls = true;
  function->arguments = {native_type(first), native_type(second)};
  function->result = native_type(first);
  function->body = [first, second](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
    if (a[0] && !a[0]->empty()) return Bytes(*a[0]);
    if (!a[1] || a[1]->empty()) return FunctionValue{};
    return first == second ? Bytes(*a[1]) : double_bytes(to_double(second, *a[1]));
  };
  out.push_back(std::move(function));
}

}  // namespace

void add_math_functions(std::vector<FunctionRef>& out) {
  using enum TypeKind;
  constexpr uint32_t kSeriesWeight = 1000;  // a tenth of a millisecond
  for (const TypeKind kind : {tinyint, smallint, int_, bigint, float_, double_, varint, decimal, counter}) {
    const uint32_t weight = kind == varint || kind == decimal ? kSeriesWeight : 1;
    add(out, "abs", kind, absolute);
    add(out, "exp", kind, transcendental<std::exp, exponential>, weight);
    add(out, "log", kind, transcendental<std::log, logarithm>, weight);
    add(out, "log10", kind, transcendental<std::log10, logarithm_10>, weight);
    add(out, "round", kind, rounded);
    if (kind != varint) add_coalesce(out, kind, kind);  // that would make a bigint with a literal ambiguous
    if (kind != double_) add_coalesce(out, double_, kind);
  }
}

}  // namespace ringlet::cql
