// Operators: which one `a + b` means by the types of its operands, and what it computes.
//
// As Cassandra has it, each pair of operand types is a function of its own, and `a + b` is a call whose candidates are all
// of them: an exact fit wins; of several that fit loosely, as for `1 + 2`, the one whose operands are what the receiver is.
#include <algorithm>
#include <array>

#include "core/base/error_payload.h"
#include "core/cql/expr/functions.h"
#include "core/cql/expr/number.h"
#include "core/cql/syntax/render.h"
#include "core/data/text_value.h"

namespace ringlet::cql {
namespace {

using enum TypeKind;

constexpr int64_t kDayMs = 86400000, kNanosPerMs = 1000000;
constexpr TypeKind kOperands[] = {tinyint, smallint, int_,  bigint, float_,    double_, decimal,
                                  varint,  counter,  ascii, text,   timestamp, date,    duration};

bool is_text(TypeKind kind) { return kind == text || kind == ascii; }

const char* name_of(ArithmeticOperator op) {
  switch (op) {
    case ArithmeticOperator::add:
      return "_add";
    case ArithmeticOperator::subtract:
      return "_substract";  // Cassandra's name: drivers see it in the names of bind markers
    case ArithmeticOperator::multiply:
      return "_multiply";
    case ArithmeticOperator::divide:
      return "_divide";
    case ArithmeticOperator::modulo:
      return "_modulo";
  }
  return "";
}

// What `left op right` is; null where there is no such operation.
TypeRef operation_type(ArithmeticOperator op, TypeKind left, TypeKind right) {
  if (is_number(left) && is_number(right)) return native_type(arithmetic_kind(left, right));
  if (op == ArithmeticOperator::add && is_text(left) && is_text(right))
    return native_type(left == ascii && right == ascii ? ascii : text);
  const bool moves = op == ArithmeticOperator::add || op == ArithmeticOperator::subtract;
  if (moves && right == duration && (left == timestamp || left == date)) return native_type(left);
  return nullptr;
}

// --- what they compute -----------------------------------------------------------------------------------------------
// A day of the month that is not there becomes the month's last.
int64_t moved_day(int64_t day, int64_t months, int64_t days) {
  const Civil civil = civil_from_days(day);
  const int64_t month_number = civil.year * 12 + civil.month - 1 + months;
  const int64_t year = month_number / 12 - (month_number % 12 < 0);
  const auto month = static_cast<unsigned>(month_number - year * 12 + 1);
  const int64_t first = days_from_civil(year, month, 1);
  const int64_t next = month == 12 ? days_from_civil(year + 1, 1, 1) : days_from_civil(year, month + 1, 1);
  return first + std::min<int64_t>(civil.day - 1, next - first - 1) + days;
}

Result<Bytes> move_date(BytesView date, const CalendarDuration& by, int64_t sign) {
  if (by.ns != 0)
    return fail(Errc::function_failed, "The duration must have a day precision. Was: " + duration_text(by));
  constexpr int64_t kEpoch = int64_t{1} << 31;
  const int64_t day = static_cast<int64_t>(load_big<uint32_t>(date.data())) - kEpoch;
  const int64_t moved = moved_day(day, sign * by.months, sign * by.days) + kEpoch;
  if (moved < 0 || moved > UINT32_MAX) return fail(Errc::function_failed, "the date is out of range");
  Bytes bytes;
  ByteWriter(bytes).big<uint32_t>(static_cast<uint32_t>(moved));
  return bytes;
}

Result<Bytes> move_timestamp(BytesView timestamp, const CalendarDuration& by, int64_t sign) {
  if (by.ns % kNanosPerMs != 0)
    return fail(Errc::function_failed, "The duration must have a millisecond precision. Was: " + duration_text(by));
  const auto ms = load_big<int64_t>(timestamp.data());
  const int64_t day = ms / kDayMs - (ms % kDayMs < 0);
  int64_t result = 0;
  if (__builtin_mul_overflow(moved_day(day, sign * by.months, sign * by.days), kDayMs, &result) ||
      __builtin_add_overflow(result, ms - day * kDayMs, &result) ||
      __builtin_add_overflow(result, sign * (by.ns / kNanosPerMs), &result))
    return fail(Errc::function_failed, "the timestamp is out of range");
  Bytes bytes;
  ByteWriter(bytes).big<int64_t>(result);
  return bytes;
}

Result<Bytes> operate(ArithmeticOperator op, const Function& f, BytesView a, BytesView b) {
  const TypeKind left = f.arguments[0]->kind, right = f.arguments[1]->kind;
  if (is_number(left)) {
    TRY(const Bytes wide_a, widened(left, a, f.result->kind));
    TRY(const Bytes wide_b, widened(right, b, f.result->kind));
    return compute(op, f.result->kind, wide_a, wide_b);
  }
  if (is_text(left)) return Bytes(a) + Bytes(b);
  const int64_t sign = op == ArithmeticOperator::add ? 1 : -1;
  return left == date ? move_date(a, duration_from_bytes(b), sign) : move_timestamp(a, duration_from_bytes(b), sign);
}

// --- which one is meant ------------------------------------------------------------------------------------------------
using Fits = std::array<Assignable, std::size(kOperands)>;

Fits fits_of(const ArgumentProbe& operand) {
  Fits fits;
  for (size_t i = 0; i < fits.size(); ++i) fits[i] = operand.fits(native_type(kOperands[i]));
  return fits;
}

}  // namespace

Result<FunctionRef> find_operation(const OperationLookup& lookup) {
  const Fits left = fits_of(lookup.left), right = fits_of(lookup.right);
  const std::string op(to_cql(lookup.op));
  std::vector<std::pair<TypeKind, TypeKind>> loose;
  for (size_t l = 0; l < left.size(); ++l)
    for (size_t r = 0; r < right.size(); ++r) {
      const Assignable how = std::min(left[l], right[r]);
      const TypeRef type = how == Assignable::no ? nullptr : operation_type(lookup.op, kOperands[l], kOperands[r]);
      if (!type || (lookup.result && value_assignable(type, lookup.result) == Assignable::no)) continue;
      if (how == Assignable::exactly)
        return arithmetic_function(lookup.op, native_type(kOperands[l]), native_type(kOperands[r]));
      loose.emplace_back(kOperands[l], kOperands[r]);
    }
  if (loose.empty())
    return fail(Errc::invalid, "the '" + op + "' operation is not supported between " + lookup.left.text + " and " +
                                   lookup.right.text);
  auto chosen = loose.begin();
  if (loose.size() > 1) {
    chosen = !lookup.result || lookup.has_marker
                 ? loose.end()
                 : std::ranges::find(loose, std::pair(lookup.result->kind, lookup.result->kind));
    if (chosen == loose.end())
      return fail(Errc::invalid, "Ambiguous '" + op + "' operation with args " + lookup.left.text + " and " +
                                     lookup.right.text + ": use type hint to disambiguate, example '(int) ?'");
  }
  return arithmetic_function(lookup.op, native_type(chosen->first), native_type(chosen->second));
}

FunctionRef arithmetic_function(ArithmeticOperator op, const TypeRef& left, const TypeRef& right) {
  TypeRef result = operation_type(op, left->kind, right->kind);
  if (!result) return nullptr;
  auto function = std::make_shared<Function>();
  function->name = name_of(op);
  function->arguments = {left, right};
  function->result = std::move(result);
  Function types = *function;
  function->body = [op, types = std::move(types)](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
    const bool texts = is_text(types.arguments[0]->kind);
    if (!texts && (a[0]->empty() || a[1]->empty())) return FunctionValue{};
    auto value = operate(op, types, *a[0], *a[1]);
    if (value) return *std::move(value);
    const std::string left_name = to_cql(*types.arguments[0]), right_name = to_cql(*types.arguments[1]);
    return fail(Errc::function_failed,
                "the operation '" + left_name + " " + std::string(to_cql(op)) + " " + right_name +
                    "' failed: " + value.error().detail,
                FunctionFailure{"system", std::string(to_cql(op)), {left_name, right_name}});
  };
  return function;
}

FunctionRef negation_function(const TypeRef& of) {
  if (!is_number(of->kind)) return nullptr;
  const TypeKind kind = of->kind == counter ? bigint : of->kind;
  auto function = std::make_shared<Function>();
  function->name = "_negate";
  function->arguments = {of};
  function->result = of;
  function->body = [kind](FunctionArguments a, EvaluationContext&) -> Result<FunctionValue> {
    if (a[0]->empty()) return FunctionValue{};
    return negate(kind, *a[0]);
  };
  return function;
}

}  // namespace ringlet::cql
