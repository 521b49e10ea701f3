// DeletedRange: a deletion of a range or a partition, as a roll-up reads it in the change log. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/data/change_log.h"
#include "core/features/rollup/rollup_left.h"
#include "core/features/rollup/rollup_plan.h"

namespace ringlet {

// Cells of Rollup::select_changes after the series.
enum ChangeCell : uint8_t { kChangeTicks, kChangeOperation, kChangeTimestamp, kChangeTtl, kChangeFirstKey };

ChangeOperation operation_of(const Rollup& rollup, const Cells& change);

struct DeletedRange {
  std::vector<Bytes> series;                               // the leading columns that have one value in it
  std::vector<std::pair<std::string, Bytes>> next_column;  // if those are not all: comparisons that limit the next one
  std::optional<int64_t> from, to;                         // if they are: its first and last ticks. None: unlimited
  LeftReason reason = LeftReason::period;
  int64_t written_us = 0;
};

// Leaves the changes that concern single rows, and returns the others. It drops those with a timestamp before `from`.
// `range_start` carries the first half of a range from one page to the next.
std::vector<DeletedRange> take_deleted_ranges(const Rollup& rollup, std::vector<Cells>& changes, int64_t from,
                                              Cells& range_start);

}  // namespace ringlet
