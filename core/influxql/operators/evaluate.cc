// Walks the tree, and allocates nothing for a row.
#include "core/influxql/operators/evaluate.h"

#include <algorithm>
#include <cmath>

namespace ringlet::influxql {
namespace {

double logarithm(double number, double base) { return std::log(number) / std::log(base); }

constexpr MathFunction kMath[] = {{"abs", std::fabs, nullptr, true},
                                  {"round", std::round, nullptr, true},
                                  {"floor", std::floor, nullptr, true},
                                  {"ceil", std::ceil, nullptr, true},
                                  {"sqrt", std::sqrt},
                                  {"exp", std::exp},
                                  {"ln", std::log},
                                  {"log2", std::log2},
                                  {"log10", std::log10},
                                  {"sin", std::sin},
                                  {"cos", std::cos},
                                  {"tan", std::tan},
                                  {"asin", std::asin},
                                  {"acos", std::acos},
                                  {"atan", std::atan},
                                  {"atan2", nullptr, std::atan2},
                                  {"pow", nullptr, std::pow},
                                  {"log", nullptr, logarithm}};

Value apply_math(const Expr& expr, const Value* row) {
  const MathFunction& function = kMath[expr.slot];
  Value first = evaluate(expr.args[0], row);
  if (!first.is_number()) return {};
  if (function.keeps_integers && first.type == ValueType::integer) {
    if (first.integer() < 0 && function.name == "abs") first.word = 0 - first.word;
    return first;
  }
  if (function.of_one != nullptr) return Value::of_real(function.of_one(first.real()));
  const Value second = evaluate(expr.args[1], row);
  return second.is_number() ? Value::of_real(function.of_two(first.real(), second.real())) : Value{};
}

Value bitwise(Op op, Value a, Value b) {
  if (a.is_null() && b.type == ValueType::boolean) a = Value::of_boolean(false);
  if (b.is_null() && a.type == ValueType::boolean) b = Value::of_boolean(false);
  if (a.type != b.type || (a.type != ValueType::integer && a.type != ValueType::boolean)) return {};
  return {op == Op::bit_and ? a.word & b.word : op == Op::bit_or ? a.word | b.word : a.word ^ b.word, 0, a.type};
}

Value arithmetic(Op op, Value a, Value b) {
  if (op == Op::bit_and || op == Op::bit_or || op == Op::bit_xor) return bitwise(op, a, b);
  if (!a.is_number() || !b.is_number()) return {};
  const double x = a.real(), y = b.real();
  if (op == Op::divide) return Value::of_real(y == 0 ? 0 : x / y);
  if (a.type == ValueType::real || b.type == ValueType::real)
    return Value::of_real(op == Op::add        ? x + y
                          : op == Op::subtract ? x - y
                          : op == Op::multiply ? x * y
                                               : std::fmod(x, y));
  if (op == Op::remainder) return Value::of_integer(y == 0 || y == -1 ? 0 : a.integer() % b.integer());
  return {op == Op::add ? a.word + b.word : op == Op::subtract ? a.word - b.word : a.word * b.word, 0, a.type};
}

bool holds(Op op, Value a, Value b) {
  const std::partial_ordering order = compare(a, b);
  if (op == Op::equal) return order == 0;
  if (op == Op::unequal) return order < 0 || order > 0;
  return a.is_number() && (op == Op::less      ? order < 0
                           : op == Op::at_most ? order <= 0
                           : op == Op::greater ? order > 0
                                               : order >= 0);
}

bool is_decided(const Expr& expr, std::span<const uint8_t> is_known) {
  if (expr.op == Op::column || expr.op == Op::tag_column) return is_known[expr.slot] != 0;
  return std::ranges::all_of(expr.args, [&](const Expr& argument) { return is_decided(argument, is_known); });
}

}  // namespace

Value compute(const Expr& expr, const Value* row) {
  switch (expr.op) {
    case Op::any:
    case Op::all:
      for (const Expr& part : expr.args)
        if (evaluate(part, row).is_true() == (expr.op == Op::any)) return Value::of_boolean(expr.op == Op::any);
      return Value::of_boolean(expr.op == Op::all);
    case Op::matches:
    case Op::mismatches: {
      const Value text = evaluate(expr.args[0], row);
      return Value::of_boolean(text.type == ValueType::text &&
                               expr.args[1].regex->matches(text.text()) == (expr.op == Op::matches));
    }
    case Op::tag_column:
      return row[expr.slot].is_null() ? Value::of_text("") : row[expr.slot];
    case Op::string:
      return Value::of_text(expr.text);
    case Op::duration:
      return expr.value;
    case Op::math:
      return apply_math(expr, row);
    default:
      if (!is_binary(expr.op)) return {};
      const Value left = evaluate(expr.args[0], row), right = evaluate(expr.args[1], row);
      return is_comparison(expr.op) ? Value::of_boolean(holds(expr.op, left, right)) : arithmetic(expr.op, left, right);
  }
}

Expr residual(const Expr& condition, const Value* row, std::span<const uint8_t> is_known) {
  if (is_decided(condition, is_known)) return Expr(Op::literal, Value::of_boolean(evaluate(condition, row).is_true()));
  if (condition.op > Op::all) return condition;
  Expr rest(condition.op);
  for (const Expr& part : condition.args) {
    Expr left = residual(part, row, is_known);
    if (left.op != Op::literal)
      rest.args.push_back(std::move(left));
    else if (left.is_true() == (condition.op == Op::any))
      return left;
  }
  if (rest.args.empty()) return Expr(Op::literal, Value::of_boolean(condition.op == Op::all));
  return std::move(rest.args.size() == 1 ? rest.args[0] : rest);
}

Value cast(Value value, ValueType type) {
  if (value.type == type) return value;
  if (!value.is_number() || type > ValueType::integer) return {};
  if (type == ValueType::real) return Value::of_real(value.real());
  return std::abs(value.real()) < 0x1p63 ? Value::of_integer(static_cast<int64_t>(value.real())) : Value{};
}

std::partial_ordering compare(Value a, Value b) {
  if (a.type == b.type && (a.type == ValueType::integer || a.type == ValueType::boolean))
    return a.integer() <=> b.integer();
  if (a.is_number() && b.is_number()) return a.real() <=> b.real();
  if (a.type == ValueType::text && b.type == ValueType::text) return a.text() <=> b.text();
  return std::partial_ordering::unordered;
}

const char* type_name(ValueType type) {
  constexpr const char* kNames[] = {"float", "integer", "string", "boolean", "time", "unknown"};
  return kNames[static_cast<size_t>(type)];
}

const MathFunction* math_function(std::string_view name) {
  const MathFunction* found = std::ranges::find(kMath, name, &MathFunction::name);
  return found == std::end(kMath) ? nullptr : found;
}

uint32_t number_of(const MathFunction& function) { return static_cast<uint32_t>(&function - kMath); }

}  // namespace ringlet::influxql
