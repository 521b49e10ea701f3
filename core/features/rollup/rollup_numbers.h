// Comparisons and conversions between the numeric and boolean types that one field can have. Pure.
//
// Always holds
//   - a boolean is 0 or 1
//   - a conversion keeps the value or fails, except that it rounds to a double, and rounds an integer to a float
#pragma once

#include <optional>

#include "core/data/decimal.h"
#include "core/data/schema.h"

namespace ringlet {

struct TypedValue {
  static TypedValue of(double number);
  static TypedValue of(const Decimal& number);

  std::optional<Decimal> exact() const;  // none: it is a float or a double
  double approximate() const;
  bool is_below(const TypedValue& other) const;
  std::optional<Bytes> as(const Type& wanted) const;  // a value of any type converts to its own type

  const Type* type = nullptr;
  Bytes bytes;
};

}  // namespace ringlet
