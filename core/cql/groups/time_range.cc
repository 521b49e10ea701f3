// A condition on time is either a test of the filter or an end of the slices, whatever form it had in the statement.
#include "core/cql/groups/time_range.h"

#include <algorithm>

#include "core/cql/expr/time_window.h"
#include "core/cql/plan/clustering_slices.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

constexpr series::Window kNoTimes{.first = INT64_MAX, .last = INT64_MIN};

series::Window hull_of(series::Window a, series::Window b) {
  return {std::min(a.first, b.first), std::max(a.last, b.last)};
}

series::Window overlap_of(series::Window a, series::Window b) {
  return {std::max(a.first, b.first), std::min(a.last, b.last)};
}

series::Window times_beyond(const Column& column, BytesView bound, bool is_lower, bool is_excluded) {
  if (bound.empty()) return {};
  const series::Time time = milliseconds_of(column.type->kind, bound);
  if (is_lower) return {.first = is_excluded && time != INT64_MAX ? time + 1 : time};
  return {.last = is_excluded && time != INT64_MIN ? time - 1 : time};
}

// `is_alone`: no later column of a tuple decides among rows of the bound's time.
series::Window times_passing(const Column& column, RelationOperator op, BytesView bound, bool is_alone) {
  using enum RelationOperator;
  if (op == equal || op == in)
    return overlap_of(times_beyond(column, bound, true, false), times_beyond(column, bound, false, false));
  if (op == greater || op == greater_equal) return times_beyond(column, bound, true, is_alone && op == greater);
  if (op == less || op == less_equal) return times_beyond(column, bound, false, is_alone && op == less);
  return {};
}

// Removes one value from the front of a position.
std::optional<Bytes> take_component(const Column& column, BytesView& position) {
  if (position.empty() || position == kPositionEnd) return std::nullopt;
  ByteReader in(position);
  auto value = read_ordered(*column.type, column.descending, in);
  if (!value) return std::nullopt;
  position = in.rest();
  return *std::move(value);
}

// Removes the values before `column` from both ends of a slice. Returns false unless all its rows agree in them.
bool take_shared_prefix(const Table& table, const Column& column, BytesView& start, BytesView& end) {
  for (size_t i = 0; i < column.position; ++i) {
    const auto value = take_component(table.clustering[i], start);
    if (!value || value != take_component(table.clustering[i], end)) return false;
  }
  return true;
}

series::Window times_in_slice(const Table& table, const Column& column, const Slice& slice) {
  BytesView start = slice.start, end = slice.end;
  if (!take_shared_prefix(table, column, start, end)) return {};
  const Bytes first = take_component(column, start).value_or(""), last = take_component(column, end).value_or("");
  return overlap_of(times_beyond(column, first, !column.descending, start == kPositionEnd),
                    times_beyond(column, last, column.descending, end.empty()));
}

series::Window times_in_filter(const Column& column, const RowFilter& filter) {
  series::Window times;
  for (const ColumnTest& test : filter.tests) {
    if (test.column != &column) continue;
    series::Window passing = kNoTimes;
    for (const Bytes& value : test.values) passing = hull_of(passing, times_passing(column, test.op, value, true));
    times = overlap_of(times, passing);
  }
  for (const TupleTest& test : filter.tuples) {
    if (column.kind != ColumnKind::clustering || test.first != column.position) continue;
    series::Window passing = kNoTimes;
    for (const auto& tuple : test.tuples)
      passing = hull_of(passing, times_passing(column, test.op, tuple[0], tuple.size() == 1));
    times = overlap_of(times, passing);
  }
  return times;
}

}  // namespace

series::Window selected_times(const Table& table, const Column& column, const BoundRestrictions& where) {
  const series::Window filtered = times_in_filter(column, where.filter);
  if (column.kind != ColumnKind::clustering) return filtered;
  series::Window sliced = kNoTimes;
  for (const Slice& slice : where.slices) sliced = hull_of(sliced, times_in_slice(table, column, slice));
  return overlap_of(filtered, sliced);
}

bool has_slices_of_time(const Table& table, const Column& time, const BoundRestrictions& where,
                        const BoundRestrictions& any_time) {
  return times_in_filter(time, where.filter) == series::Window{} &&
         std::ranges::all_of(any_time.slices, [&](const Slice& slice) {
           BytesView start = slice.start, end = slice.end;
           return take_shared_prefix(table, time, start, end);
         });
}

std::optional<Slice> slice_beside(const Slice& whole, const Column& time, const BoundRestrictions& where,
                                  bool is_earlier) {
  const std::vector<Slice> parts = intersected({whole}, where.slices);
  if (parts.empty()) return std::nullopt;
  Slice beside =
      time.descending == is_earlier ? Slice{parts.back().end, whole.end} : Slice{whole.start, parts.front().start};
  if (beside.start >= beside.end) return std::nullopt;
  return beside;
}

}  // namespace ringlet::cql
