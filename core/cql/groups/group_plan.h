// The plan of a SELECT whose groups are collected in a table, because it uses what Cassandra lacks: GROUP BY of any columns, FILL,
// HAVING, ORDER BY of groups, or an aggregate of series_aggregates.cc. Immutable once it is made.
//
// A group's key is its line and then its window. The line is the partition's prefix if no group spans partitions, and then the values of
// `keys`. The window is its first time in kWindowBytes. Keys sort as bytes, which is the order of the result without ORDER BY.
#pragma once

#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/selection_builder.h"

namespace ringlet::cql {

inline constexpr size_t kWindowBytes = 8;
void append_window(series::Time first, Bytes& key);
series::Time window_of_key(BytesView key);  // REQUIRES: it has a window
inline BytesView line_of_key(BytesView key) { return key.substr(0, key.size() - kWindowBytes); }

struct GroupPlan {
  struct Test {
    NodeRef left, right;  // as in GroupCondition
    RelationOperator op;
  };
  struct Order {
    NodeRef value;
    bool descending;
  };
  struct TimeBound {
    TermRef time;
    RelationOperator op;
  };

  // The two steps of planning: after the selectors, and after WHERE.
  Status prepare(const Select& select, const Table& table, SelectionBuilder& builder, std::vector<NodeRef>& all_keys);
  Status complete(const Select& select, const Restrictions& restrictions, TermContext& terms);

  Status append_line(const RowInput& row, const SelectionState& state, Bytes& key) const;
  // These two read the finished group in `state`.
  Result<bool> passes(const SelectionState& state) const;
  Status append_order(const SelectionState& state, Bytes& key) const;

  std::vector<NodeRef> keys;               // without the window
  std::vector<const Column*> key_columns;  // those that are keys as they are
  NodeRef window;                          // a call of floor(), or null
  const Column* window_column = nullptr;
  const Column* time = nullptr;  // the first clustering column that is a time, or null
  std::vector<ColumnUse> kept;   // what is shown outside the aggregates, from the group's first row
  const Column* day =
      nullptr;  // a date in the partition key, if steps have to cross from one of its partitions to the next
  bool is_per_partition = false;
  bool has_only_tags = true;  // as `keys`, so a partition has one line
  bool has_steps = false,
       has_time_weights = false;  // an aggregate needs the reading before a window, and the one after it

  Fill::Kind fill = Fill::Kind::none;
  TermRef fill_constant;
  std::vector<TimeBound> fill_bounds;
  std::vector<std::vector<Test>> having;
  std::vector<Order> order;
};

}  // namespace ringlet::cql
