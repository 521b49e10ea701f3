// The times that a bound WHERE selects, and the slices that lie before them. Pure.
#pragma once

#include <optional>

#include "core/cql/plan/restrictions.h"
#include "core/series/windows.h"

namespace ringlet::cql {

// From the first to the last millisecond that `column`, a timestamp or a timeuuid, can have. An open end is the limit of Time.
series::Window selected_times(const Table& table, const Column& column, const BoundRestrictions& where);

// Whether each slice of `any_time`, which is `where` without its conditions on time, is sorted by time and is cut by `where`'s slices.
bool has_slices_of_time(const Table& table, const Column& time, const BoundRestrictions& where,
                        const BoundRestrictions& any_time);

// The part of such a slice that is earlier, or else later, than all that `where` selects of it.
std::optional<Slice> slice_beside(const Slice& whole, const Column& time, const BoundRestrictions& where,
                                  bool is_earlier);

}  // namespace ringlet::cql
