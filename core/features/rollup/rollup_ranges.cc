// The log has a range as two rows, in the order of the clustering columns. Columns that a bound does not name are null.
#include "core/features/rollup/rollup_ranges.h"

#include <algorithm>
#include <span>

namespace ringlet {
namespace {

// A deletion that names a time but leaves out `nanos` is logged as a range. Its last half stands for it.
bool is_one_instant(const Rollup& rollup, const Cells& start, const Cells& end) {
  for (size_t i = 0; i <= rollup.series_columns + kChangeTicks; ++i)
    if (!end[i] || end[i] != start[i]) return false;
  // Bounds within a millisecond are a piece of a longer period.
  const size_t last = rollup.series_columns + kChangeFirstKey + rollup.key_cells - 1;
  return rollup.key_cells == 1 || (!start[last] && !end[last]);
}

struct RangeBound {  // on one key column
  std::optional<Bytes> value;
  bool excludes_value = false;  // all rows with that value
};

// `column` counts the leading columns, and then the time.
RangeBound bound_on(const Rollup& rollup, const Cells& change, size_t column) {
  const size_t leading = rollup.leading_columns(), ticks = rollup.series_columns + kChangeTicks;
  const ChangeOperation operation = operation_of(rollup, change);
  const bool is_exclusive =
      operation == ChangeOperation::range_start_exclusive || operation == ChangeOperation::range_end_exclusive;
  const bool names_more = column < leading
                              ? change[column + 1 < leading ? column + 1 : ticks].has_value()
                              : rollup.key_cells > 1 && change[rollup.series_columns + kChangeFirstKey + 1].has_value();
  return {change[column < leading ? column : ticks], is_exclusive && !names_more};
}

std::optional<int64_t> ticks_within(const RangeBound& bound, int64_t inward) {
  if (!bound.value || bound.value->size() != sizeof(int64_t)) return std::nullopt;
  return std::clamp(number_in(bound.value), INT64_MIN + 1, INT64_MAX - 1) + (bound.excludes_value ? inward : 0);
}

DeletedRange range_between(const Rollup& rollup, const Cells& start, const Cells& end) {
  DeletedRange range{.written_us = number_in(end[rollup.series_columns + kChangeTimestamp])};
  size_t column = 0;
  for (; column < rollup.leading_columns() && end[column] && start[column] == end[column]; ++column)
    range.series.push_back(*end[column]);
  RangeBound low = bound_on(rollup, start, column), high = bound_on(rollup, end, column);
  if (rollup.source->star()[column]->descending) std::swap(low, high);
  if (column == rollup.leading_columns()) {
    range.from = ticks_within(low, 1);
    range.to = ticks_within(high, -1);
    if (!range.from) range.reason = LeftReason::housekeeping;
  } else {
    if (low.value) range.next_column.emplace_back(low.excludes_value ? " > " : " >= ", *low.value);
    if (high.value) range.next_column.emplace_back(high.excludes_value ? " < " : " <= ", *high.value);
  }
  if (operation_of(rollup, end) == ChangeOperation::partition_deletion) range.reason = LeftReason::partition;
  return range;
}

}  // namespace

ChangeOperation operation_of(const Rollup& rollup, const Cells& change) {
  const std::optional<Bytes>& cell = change[rollup.series_columns + kChangeOperation];
  return static_cast<ChangeOperation>(cell ? ByteReader(*cell).u8() : 0);
}

std::vector<DeletedRange> take_deleted_ranges(const Rollup& rollup, std::vector<Cells>& changes, int64_t from,
                                              Cells& range_start) {
  using enum ChangeOperation;
  std::vector<DeletedRange> ranges;
  for (Cells& change : changes) {
    const ChangeOperation operation = operation_of(rollup, change);
    if (operation >= partition_deletion && operation < range_end_inclusive) range_start = change;
    const bool is_whole = (operation == partition_deletion || operation >= range_end_inclusive) && !range_start.empty();
    const bool is_of_row = operation <= row_deletion || (is_whole && is_one_instant(rollup, range_start, change));
    const bool is_wanted = number_in(change[rollup.series_columns + kChangeTimestamp]) >= from;
    if (is_wanted && is_whole && !is_of_row) ranges.push_back(range_between(rollup, range_start, change));
    if (!is_wanted || !is_of_row) change.clear();
  }
  std::erase(changes, Cells());
  return ranges;
}

}  // namespace ringlet
