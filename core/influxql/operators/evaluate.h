// Evaluates bound expressions by InfluxDB's rules: a division by zero is 0, integers wrap around, and no comparison with null holds. Pure.
#pragma once

#include <span>

#include "core/influxql/syntax.h"

namespace ringlet::influxql {

Value compute(const Expr& expr, const Value* row);
inline Value evaluate(const Expr& expr, const Value* row) {
  return expr.op == Op::column ? row[expr.slot] : expr.op == Op::literal ? expr.value : compute(expr, row);
}

// What is left of a condition if only the slots with `is_known` have their values yet. It is a literal if they decide it.
Expr residual(const Expr& condition, const Value* row, std::span<const uint8_t> is_known);

Value cast(Value value, ValueType type);  // only numbers convert; any other mismatch is null
std::partial_ordering compare(Value a, Value b);
const char* type_name(ValueType type);
inline series::Kind kind_of(ValueType type) {
  return type == ValueType::real      ? series::Kind::real
         : type == ValueType::integer ? series::Kind::integer
                                      : series::Kind::bytes;
}

struct MathFunction {
  std::string_view name;
  double (*of_one)(double) = nullptr;
  double (*of_two)(double, double) = nullptr;
  bool keeps_integers = false;
};
const MathFunction* math_function(std::string_view name);  // null: there is none
uint32_t number_of(const MathFunction& function);

}  // namespace ringlet::influxql
