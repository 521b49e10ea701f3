// FILL: takes finished groups in the order of their keys, adds the empty windows of each line, and replaces null aggregates. Pure.
//
// Always holds
//   - a line runs from WHERE's lower bound of the time, or its first group, to the upper bound, or its last group
//   - groups wait here only while FILL(linear) lacks the value after a gap
#pragma once

#include <deque>

#include "core/cql/groups/group_plan.h"
#include "core/cql/plan/select_plan.h"

namespace ringlet::cql {

class GroupFiller {
 public:
  GroupFiller(const SelectPlan& plan, const Floor& floor)
      : selection_(plan.selection()), plan_(*plan.group_plan()), floor_(floor) {}
  // Empty windows before the key `wanted_from` may be left out.
  Status bind(const Evaluation& evaluation, series::Window times, series::Time holds_until, BytesView wanted_from);

  void push(FinishedGroup group);
  void end() { has_ended_ = true; }
  Result<bool> next(FinishedGroup& out);  // false: it needs another group, or has ended
  size_t bytes() const { return bytes_; }

 private:
  struct Neighbours {  // of one aggregate's next gap
    FunctionValue before;
    series::Time before_time = 0;
    size_t after = 0;  // no waiting group before this index has a value
  };

  bool is_in_line(size_t index) const;
  Status begin_line();
  Status check_length(series::Time last) const;
  bool find_values_after();
  void take_waiting(FinishedGroup& out);
  void make_empty(FinishedGroup& out) const;
  Result<FunctionValue> gap_value(size_t call) const;

  const Selection& selection_;
  const GroupPlan& plan_;
  const Floor& floor_;
  std::optional<series::Time> first_, last_;  // from WHERE
  std::vector<FunctionValue> constants_;      // by aggregate
  series::Time holds_until_ = 0;
  Bytes wanted_from_;
  std::deque<FinishedGroup> waiting_;
  size_t bytes_ = 0;
  bool has_ended_ = false;

  std::optional<FinishedGroup> line_;  // its first group
  series::Window first_window_;
  series::Time time_ = 0;            // of the next window
  std::vector<FunctionValue> held_;  // after the line's last group so far
  std::vector<Neighbours> neighbours_;
};

}  // namespace ringlet::cql
