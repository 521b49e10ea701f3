// Anything that is not recognized here needs each row, which is always correct.
#include "core/cql/plan/fold_plan.h"

#include <algorithm>

#include "core/cql/plan/restrictions.h"

namespace ringlet::cql {
namespace {

using Source = SelectionNode::Source;
using Need = FoldPlan::Need;

// Returns false if the rows of a group cannot be named as a slice.
bool plan_groups(const Table& table, std::span<const NodeRef> keys, FoldPlan& plan) {
  if (keys.empty()) return true;
  const std::span<const NodeRef> arguments = keys.back()->arguments();  // of floor(), the only function allowed here
  const auto [source, at] = (arguments.empty() ? keys.back() : arguments[0])->source();
  if (arguments.empty()) {
    plan.group_columns = source == Source::clustering ? at + 1 : 0;
    return source != Source::computed;
  }
  if (source != Source::clustering || table.clustering[at].type->kind != TypeKind::timestamp) return false;
  plan.group_columns = at;
  plan.floor = keys.back();
  return std::ranges::all_of(arguments.subspan(1), &SelectionNode::is_term);
}

FoldPlan::Call plan_call(const RowShape& shape, const AggregateNode& aggregate, size_t group_columns) {
  if (!aggregate.argument()) return {Need::count};
  const AggregateKind kind = aggregate.kind();
  const bool is_extreme = kind == AggregateKind::min || kind == AggregateKind::max;
  const auto [source, at] = aggregate.argument()->source();
  if (source == Source::computed) return {};
  const Column* const column = source == Source::simple_cell ? shape.columns()[at] : nullptr;
  if (column != nullptr && column->kind == ColumnKind::regular)
    return {is_at_end(kind) ? Need::ends : Need::values, column};
  if (kind == AggregateKind::count)
    return {source == Source::simple_cell || shape.table().is_compact ? Need::rows : Need::count};
  const bool is_monotonic = source != Source::clustering || at <= group_columns;
  return {is_at_end(kind) || (is_extreme && is_monotonic) ? Need::ends : Need::rows};
}

}  // namespace

FoldPlan plan_fold(const Table& table, const RowShape& shape,
                   std::span<const std::shared_ptr<const AggregateNode>> aggregates,
                   std::span<const NodeRef> group_keys, std::span<const Column* const> shown_columns,
                   std::span<const ColumnUse> floors) {
  FoldPlan plan;
  plan.clustering = table.clustering;
  const auto shows_from = [shown_columns](size_t position) {
    return std::ranges::any_of(shown_columns, [position](const Column* column) {
      return column->kind == ColumnKind::regular ||
             (column->kind == ColumnKind::clustering && column->position >= position);
    });
  };
  plan.shows_first_row = shows_from(0);
  if (aggregates.empty() && group_keys.empty()) return plan;
  for (const ColumnUse& floor : floors)
    if (floor.column == table.clustering.data()) plan.time_floors.push_back(floor.node);
  plan.shows_rows = std::ranges::count_if(shown_columns, [](const Column* column) { return !is_tag(*column); }) >
                    std::ssize(plan.time_floors);
  const bool has_slices = plan_groups(table, group_keys, plan);
  for (const auto& aggregate : aggregates) plan.calls.push_back(plan_call(shape, *aggregate, plan.group_columns));
  plan.folds_runs = has_slices && std::ranges::find(plan.calls, Need::rows, &FoldPlan::Call::need) == plan.calls.end();
  plan.moves_window = plan.floor && !shows_from(plan.group_columns + 1);
  const auto has = [aggregates](AggregateKind kind) {
    return std::ranges::find(aggregates, kind, &AggregateNode::kind) != aggregates.end();
  };
  plan.has_last_alone = has(AggregateKind::last) && !has(AggregateKind::first);
  if (aggregates.empty() || !has_slices || plan.group_columns != 0 || plan.floor) return plan;
  const auto are_all = [aggregates](AggregateKind kind) {
    return std::ranges::all_of(aggregates, [kind](const auto& aggregate) { return aggregate->kind() == kind; });
  };
  if (are_all(AggregateKind::first)) plan.end = RowEnd::first;
  if (are_all(AggregateKind::last)) plan.end = RowEnd::last;
  return plan;
}

}  // namespace ringlet::cql
