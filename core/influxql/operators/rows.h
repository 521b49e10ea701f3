// Rows and points that own their texts. Pure.
#pragma once

#include <forward_list>
#include <span>

#include "core/influxql/syntax.h"

namespace ringlet::influxql {

using Values = std::span<const Value>;  // whole rows, each of which begins with its time

inline bool is_before(Time a, Time b, bool is_descending) { return is_descending ? a > b : a < b; }

// Texts stay where they are until clear().
class Rows {
 public:
  Value keep(Value value) { return value.type == ValueType::text ? keep_text(value.text()) : value; }
  Value keep_text(std::string_view text);
  void append(Values more);
  void sort_by_time(size_t width, bool is_descending);  // stable
  void clear();
  size_t bytes() const { return values.size() * sizeof(Value) + text_bytes_; }

  std::vector<Value> values;

 private:
  std::forward_list<std::string> texts_;
  size_t text_bytes_ = 0;
};

struct Point {
  // Copies the value's text, and `its_row` if that is not empty.
  static Point of(Time time, Value value, Values its_row = {});
  size_t bytes() const { return sizeof(Point) + (row ? 2 * sizeof(Rows) + row->bytes() : 0); }

  Time time = 0;
  Value value;
  std::shared_ptr<const Rows> row = {};
};

}  // namespace ringlet::influxql
