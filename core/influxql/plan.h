// Plans a statement: expands wildcards, checks types, and binds names to the columns of rows. Pure.
//
// An input row has the time, then one value for each of Plan::inputs. Conditions are bound to it. The result's expressions are bound to a
// row that continues with one value for each of Plan::calls.
#pragma once

#include "core/influxql/measurement.h"
#include "core/series/transforms.h"

namespace ringlet::influxql {

// Tags that no series stores: its measurement, and the value that SHOW TAG VALUES is about to list.
inline constexpr const char *kNameTag = "_name", *kListedValueTag = "_tagValue";

struct Input {
  std::string name;
  ValueType type = ValueType::null;  // null: no source has it
  bool is_tag = false;
  bool shows_text = false;   // a row without a number has the text of Key::text. Such an input is only shown or counted
  bool is_selected = false;  // a field of the result, not only of the condition. Rows without any of these are left out
};

// Those from `min` to `bottom` are selectors: their result is one of the points.
enum class Aggregate : uint8_t {
  count,
  sum,
  mean,
  spread,
  stddev,
  min,
  max,
  first,
  last,
  percentile,
  top,
  bottom,
  median,
  mode,
  distinct,
  count_distinct,
  integral,
  none
};

// An aggregate of one input or its raw points, followed by transforms.
struct Call {
  bool operator==(const Call&) const = default;
  bool is_selector() const { return aggregate >= Aggregate::min && aggregate <= Aggregate::bottom; }
  bool is_ranking() const { return aggregate == Aggregate::top || aggregate == Aggregate::bottom; }
  bool needs_order() const { return aggregate >= Aggregate::integral; }
  bool can_fill() const { return !needs_order() && !is_ranking() && aggregate != Aggregate::distinct; }

  Aggregate aggregate = Aggregate::none;
  uint32_t slot = 0;
  ValueType input_type = ValueType::null, aggregate_type = ValueType::null, type = ValueType::null;
  double argument = 0;        // a percentage, a number of points, or the unit of an integral
  std::vector<uint32_t> per;  // top() and bottom() take one point for each combination of the values in these slots
  std::vector<series::TransformRule> transforms;
  int64_t lead = 0;  // as in InfluxDB, each transform of an aggregate, except a sum, begins one window early
};

struct Plan {
  size_t input_width() const { return inputs.size() + 1; }

  std::vector<const Measurement*> measurements;
  std::vector<Plan> subqueries;
  std::vector<Input> inputs;
  Expr condition;
  Window times;                   // of this statement's own WHERE
  std::vector<std::string> tags;  // of GROUP BY, sorted; in a subquery they follow those of the outer statement
  series::WindowRule windows;
  std::vector<Call> calls;
  bool is_selector = false;  // the only call is a selector
  bool keeps_rows = false;   // the result shows other values of the selected points
  std::string time_name = "time";
  std::vector<Key> columns;  // without the time
  std::vector<Expr> results;
  Fill fill;
  bool is_descending = false;
  Page rows, series;
};

// Whether a subquery's rows from one edge of its windows on stay the same if its range begins there.
bool can_start_at_any_window(const Plan& plan);

// For SHOW, it plans only the sources and the condition.
Result<Plan> plan_query(const Query& query, Measurements& measurements, Time now);

}  // namespace ringlet::influxql
