// The plan of a SELECT whose groups are collected in a table, because it uses what Cassandra lacks: GROUP BY of any columns, FILL,
// HAVING, ORDER BY of groups, or an aggregate of series_aggregates.cc. Immutable once it is made.
//
// A group's key is its line and then its window. The line is the partition's prefix if no group spans partitions, and then the values of
// `keys`. The window is its first time in kWindowBytes. Keys sort as bytes, which is the order of the result without ORDER BY.
#pragma once

#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/selection_builder.h"
#include "core/series/description.h"
#include "core/series/meter_facts.h"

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

  // The two steps of planning: after the selectors, and after WHERE.
  Status prepare(const Select& select, const Table& table, SelectionBuilder& builder, std::vector<NodeRef>& all_keys);
  Status complete(const Select& select, const Restrictions& restrictions, const TableRef& table, RowShape& shape,
                  TermContext& terms);

  bool is_of_time(const Column& column) const;  // the time, its nanoseconds or a bucket
  bool identifies_series(const Column& column) const;

  Status append_line(const RowInput& row, const SelectionState& state, Bytes& key) const;
  Status append_series_keys(const RowInput& row, const SelectionState& state, Bytes& name) const;  // those not of time
  void show_window(FinishedGroup& group) const;  // for a group without rows: sets the kept times to its window's
  // These two read the finished group in `state`.
  Result<bool> passes(const SelectionState& state) const;
  Status append_order(const SelectionState& state, Bytes& key) const;

  series::Description description;
  std::vector<NodeRef> keys;               // without the window
  series::Columns key_sources;             // the column of each key
  std::vector<const Column*> key_columns;  // those that are keys as they are
  NodeRef window;                          // a call of floor(), or null
  const Column* window_column = nullptr;
  const Column* time = nullptr;  // the description's, if it is a clustering column
  std::vector<ColumnUse> kept;   // what is shown outside the aggregates, from the group's first row
  bool is_per_partition = false;
  bool has_only_tags = true;  // as `keys`, so a partition has one line

  // For increase() and time_weighted_avg().
  bool has_steps = false, has_time_weights = false;
  bool spans_partitions = false;    // a series does, because the partition key has a bucket
  bool interleaves_series = false;  // rows that follow each other in time may be of different series
  bool groups_by_time = false,
       groups_by_clustering_time = false;  // one of `keys` is of time, so a series has several lines
  Restrictions any_time;                   // WHERE without its conditions on columns of time
  series::Columns restricted_buckets;
  std::vector<series::MeterFacts> meters;  // for each field of `description`

  Fill::Kind fill = Fill::Kind::none;
  TermRef fill_constant;
  std::vector<std::vector<Test>> having;
  std::vector<Order> order;
};

}  // namespace ringlet::cql
