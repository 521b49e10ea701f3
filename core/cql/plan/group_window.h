// The open group of a selection as a slice of its partition, for readers that fold runs of rows (fold_plan.h).
#pragma once

#include <optional>

#include "core/cql/expr/time_window.h"
#include "core/data/schema.h"

namespace ringlet::cql {

struct FoldPlan;
struct SelectionState;

class GroupWindow {
 public:
  void forget() { is_known_ = false; }  // a group was opened from a row
  // As SelectionRun::group_edge() and open_next_window().
  bool find_edge(const FoldPlan& plan, const SelectionState& state, bool backwards, Bytes& position);
  bool move_to(const FoldPlan& plan, SelectionState& state, BytesView position);

 private:
  bool learn(const FoldPlan& plan, const SelectionState& state);
  bool find_window(BytesView time);

  bool is_known_ = false;
  Bytes prefix_;  // the position of the clustering columns in which the group's rows agree
  series::Window window_;
  std::optional<Floor> floor_;  // the same for the whole statement
};

}  // namespace ringlet::cql
