// Decides whether a SELECT can be answered from a series::Scan instead of rows, and feeds the scan's summaries to its aggregates. Pure.
//
// Always holds
//   - a statement that Cassandra has too is planned only if the answer equals that from rows to the bit
#pragma once

#include "core/cql/plan/select_plan.h"
#include "core/cql/plan/selection_nodes.h"
#include "core/series/scan.h"

namespace ringlet::cql {

struct ScanPlan {
  // Adds one window, with a summary for each field, to the state of one aggregate. `row` has the partition's tags.
  Status add(size_t call, const series::Piece& piece, const series::Summary* summaries, uint64_t rows,
             const RowInput& row, const SelectionState& selection, AggregateState& state) const;

  const SelectPlan* plan = nullptr;
  series::Scan scan = {};  // without ranges
  struct Input {
    series::Word argument_of(series::Word scanned) const { return widens == nullptr ? scanned : widened(scanned); }
    series::Word widened(series::Word scanned) const;

    size_t field = 0;
    series::Needs needs = 0;
    bool is_tag = false;           // the value is a tag, and the field gives only its time
    const Type* widens = nullptr;  // the type of a field that reading() turns into doubles
  };
  std::vector<Input> inputs = {};        // by aggregate
  std::vector<series::Kind> kinds = {};  // by field
  std::optional<Floor> floor = {};
  bool tests_tags = false;  // the scan makes only the tests of fields
};

std::optional<ScanPlan> plan_scan(const BoundSelect& bound, const SelectionState& state);

// A scan for the times of the rows that pass the statement's comparisons with numbers. None: it has no such comparison.
std::optional<series::Scan> plan_test_scan(const BoundSelect& bound);

// The position of the rows at this time, where the first clustering column is a timestamp.
Bytes position_of_time(const Table& table, series::Time time);

}  // namespace ringlet::cql
