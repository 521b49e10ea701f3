// Reads the edges of a SELECT with increase() or time_weighted_avg() (core/cql/groups/series_track.h), after its selected rows.
//
// Always holds
//   - an edge meets all conditions of WHERE other than those on the time and its buckets
//   - a slice that is sorted by time is read outwards from the range, until no series wants more or a limit of rows is reached
//   - a meter gets at most six rounds on each side, and each goes 16 times as far as the one before
//   - deleted and expired rows outside the range never make the statement fail
#pragma once

#include <functional>
#include <vector>

#include "core/cql/groups/group_table.h"
#include "core/query/select.h"

namespace ringlet {

struct EdgeSearch {
  const SelectRequest& request;
  ReadSource& source;
  const RequestContext& context;
  const cql::ScanPlan* scan;  // null: rows
  cql::GroupTable& groups;
  std::function<Status()> fit_memory;  // is called when `groups` has grown

  uint64_t rows = 0;  // that were read
  bool has_met_limit = false, needs_rows = false;
};

bool has_edges(const cql::BoundSelect& bound);

// For the partitions of `selected` before the prefix `end`, or for all if that is empty.
Task<Status> read_edges(EdgeSearch& search, std::vector<ReadRange> selected, Bytes end);

}  // namespace ringlet
