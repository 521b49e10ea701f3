// A value in an InfluxQL expression or result.
#pragma once

#include <string_view>

#include "core/series/number.h"

namespace ringlet::influxql {

// Where measurements disagree about the type of a field, the earlier type wins.
enum class ValueType : uint8_t { real, integer, text, boolean, time, null };

// It does not own its text.
struct Value {
  static Value of_real(double real) { return {series::word_of(real), 0, ValueType::real}; }
  static Value of_integer(int64_t integer) { return {series::word_of(integer), 0, ValueType::integer}; }
  static Value of_time(series::Time time) { return {series::word_of(time), 0, ValueType::time}; }
  static Value of_boolean(bool truth) { return {truth ? 1U : 0U, 0, ValueType::boolean}; }
  static Value of_text(std::string_view text) {
    return {std::bit_cast<uintptr_t>(text.data()), static_cast<uint32_t>(text.size()), ValueType::text};
  }

  bool is_null() const { return type == ValueType::null; }
  bool is_number() const { return type <= ValueType::integer; }
  bool is_true() const { return type == ValueType::boolean && word != 0; }
  int64_t integer() const { return series::integer_of(word); }  // a time is in nanoseconds since 1970
  double real() const { return type == ValueType::real ? std::bit_cast<double>(word) : static_cast<double>(integer()); }
  std::string_view text() const { return {std::bit_cast<const char*>(static_cast<uintptr_t>(word)), size}; }

  series::Word word = 0;
  uint32_t size = 0;
  ValueType type = ValueType::null;
};

}  // namespace ringlet::influxql
