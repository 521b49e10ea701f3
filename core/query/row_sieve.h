// RowSieve: deals with the rows of a SELECT that need no key, on their stored cells: those that the filter rejects, that cannot be among
// the nearest, or that only go into the aggregates of the open group.
//
// Always holds
//   - absorbing a row has the effect that the ordinary path would have, in the same order, so results are equal to the bit
//   - a row with a tombstone or an expired cell is never absorbed, so those are counted in one place
#pragma once

#include <cstddef>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/cql/expr/similarity_bound.h"
#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/selection.h"
#include "core/data/live_values.h"
#include "core/data/schema.h"
#include "core/query/select.h"

namespace ringlet {

class RowSieve {
 public:
  static std::unique_ptr<RowSieve> of(const SelectRequest& request,
                                      cql::SelectionRun& selection);  // null: it is of no use
  RowSieve(const SelectRequest& request, cql::SelectionRun& selection);

  bool absorbs(BytesView row);                      // which no deletion outside the row covers
  const Status& status() const { return status_; }  // the first error of an aggregate
  // From now on, only a vector that is more similar can be among the nearest.
  void set_similarity_to_beat(double similarity) { to_beat_ = similarity; }

 private:
  struct Test {
    const cql::ColumnTest* test;
    size_t value;  // in wanted_
  };
  size_t want(const Column& column);
  void plan_folding(const SelectRequest& request);
  void fold();

  cql::SelectionRun& selection_;
  const Seconds now_;
  std::vector<WantedValue> wanted_;
  std::vector<Test> tests_;
  std::vector<std::optional<size_t>> arguments_;  // of each aggregate, in wanted_. None: it counts rows
  bool folds_ = false, has_open_group_ = false;
  std::optional<cql::SimilarityBound> bound_;
  size_t vector_ = 0;  // in wanted_
  double to_beat_ = -std::numeric_limits<double>::infinity();
  Status status_;
};

}  // namespace ringlet
