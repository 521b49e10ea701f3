// Wherever floor() would fail or give null, the group's slice is not known, and single rows meet the same result.
#include "core/cql/plan/group_window.h"

#include "core/cql/plan/fold_plan.h"
#include "core/data/mutation.h"
#include "core/data/value.h"

namespace ringlet::cql {

bool GroupWindow::find_window(BytesView time) {
  if (time.empty() || !floor_) return false;
  const auto window = floor_->at(ByteReader(time).big<int64_t>());
  if (window) window_ = *window;
  return window.has_value();
}

bool GroupWindow::learn(const FoldPlan& plan, const SelectionState& state) {
  const std::span<const BytesView> clustering = state.first.row.clustering();
  if (clustering.size() != plan.clustering.size()) return false;
  prefix_.clear();
  for (size_t i = 0; i < plan.group_columns; ++i)
    append_ordered(*plan.clustering[i].type, clustering[i], plan.clustering[i].descending, prefix_);
  if (plan.floor && !floor_) floor_ = bind_floor(*plan.floor, state);
  is_known_ = !plan.floor || find_window(clustering[plan.group_columns]);
  return is_known_;
}

bool GroupWindow::find_edge(const FoldPlan& plan, const SelectionState& state, bool backwards, Bytes& position) {
  if (!is_known_ && !learn(plan, state)) return false;
  position.clear();
  if (!prefix_.empty()) position += prefix_;
  if (plan.floor) {
    const Column& column = plan.clustering[plan.group_columns];
    char edge[8];
    store_big(edge, backwards == column.descending ? window_.last : window_.first);
    append_ordered(*column.type, {edge, sizeof edge}, column.descending, position);
  }
  if (!backwards) position.push_back(kPositionEnd.front());
  return true;
}

// The time replaces that of the last group's first row, and the window's start ends the group's key.
bool GroupWindow::move_to(const FoldPlan& plan, SelectionState& state, BytesView position) {
  if (!plan.moves_window || !is_known_ || !position.starts_with(prefix_)) return false;
  const Column& column = plan.clustering[plan.group_columns];
  ByteReader in(position.substr(prefix_.size()));
  const auto time = read_ordered(*column.type, column.descending, in);
  if (!time || !find_window(*time)) return false;
  RowCopy& first = state.first;
  time->copy(first.bytes.data() + (first.clustering[plan.group_columns].data() - first.bytes.data()), sizeof(int64_t));
  store_big(state.group_key.data() + state.group_key.size() - sizeof(int64_t), window_.first);
  return true;
}

}  // namespace ringlet::cql
