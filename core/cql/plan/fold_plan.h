// What a selection's aggregates need of the rows, so that a reader can skip rows or fold whole columns and still get the result of
// adding every row. Pure; made once with the selection.
#pragma once

#include <optional>
#include <vector>

#include "core/cql/plan/selection_nodes.h"

namespace ringlet::cql {

struct FoldPlan {
  // Of consecutive rows in one group, an aggregate needs:
  enum class Need : uint8_t {
    rows,    // each row
    count,   // their number
    values,  // the values of `column`
    ends,    // the first and the last row, provided that `column` has a value in all of them or in none
  };
  struct Call {
    Need need = Need::rows;
    const Column* column = nullptr;  // a regular one, or null
  };
  std::vector<Call> calls;  // by aggregate

  std::span<const Column> clustering;  // the table's
  size_t group_columns = 0;            // the rows of a group agree in this many clustering columns
  NodeRef floor;                       // GROUP BY floor(next clustering column, ...); else null
  bool folds_runs = false;             // the rows of a group are one slice, and no aggregate needs each row
  bool moves_window = false;  // of a group's first row, the selectors need only the clustering columns up to floor()'s

  // Set if the aggregates are all first() or all last(), and groups are whole partitions: once each has met a value, reading from that
  // end, the rest of the partition does not matter.
  std::optional<RowEnd> end;
  bool shows_first_row = false;  // a selector outside the aggregates depends on which row is read first
  bool has_last_alone = false;   // last() is called, and first() is not

  std::vector<NodeRef> time_floors;  // the calls of floor() on the first clustering column, outside the aggregates
  bool shows_rows = false;           // anything else outside the aggregates differs among the rows of a partition
};

FoldPlan plan_fold(const Table& table, const RowShape& shape,
                   std::span<const std::shared_ptr<const AggregateNode>> aggregates,
                   std::span<const NodeRef> group_keys, std::span<const Column* const> shown_columns,
                   std::span<const ColumnUse> floors);

}  // namespace ringlet::cql
