// RollupWindow: computes the row of one window from its source rows and its stored row. Pure.
//
// Always holds
//   - a field's stored aggregates stay as they are once a value that went into them is gone, unless the Excuse covers it.
//     The tally detects a loss;
//     for a stored row without one, the samples, the extremes and the write timestamps are the evidence
//   - sums of integers and decimals are exact until the result is converted to the type of its column
//   - an aggregate is that of the whole field, or null if the type of its column cannot hold that
#pragma once

#include "core/data/decimal.h"
#include "core/features/rollup/rollup_deletions.h"
#include "core/features/rollup/rollup_numbers.h"
#include "core/features/rollup/rollup_plan.h"
#include "core/features/rollup/rollup_tally.h"

namespace ringlet {

// Which of the values that are gone a window may lose.
enum class Excuse : uint8_t {
  none,
  single_deletions,  // those in its SingleDeletions
  deletions,         // any, unless a TTL or retention may have removed one
  everything,
};

class RollupWindow {
 public:
  // `stored`: the result of Rollup::select_window, or empty. `rollup` outlives this. `time`: see Recount.
  RollupWindow(const Rollup& rollup, Cells stored, std::optional<Seconds> time, SingleDeletions deletions);
  void add(const Cells& row);  // of Rollup::select_rows, in the source's order

  struct Outcome {
    std::optional<Cells> row;    // for Rollup::insert_window; none: the stored row stays
    std::vector<size_t> erased;  // the nulls of `row` that replace a stored value
    std::string omission;        // not empty: why the row lacks something that the source has
    bool is_emptied = false;     // the stored row must be deleted
    bool has_lost = false;       // the stored row counts values that are gone
    bool is_late = false;        // and therefore lacks newer ones
  };
  // `may_be_cut`: retention may have removed rows that the stored row counts.
  Outcome finish(bool may_be_cut, Timestamp horizon, Excuse excuse) const;

  bool has_tally() const { return tally_.has_value(); }
  bool has_rows() const { return rows_.counted().count != 0; }  // in the source
  int64_t stored_samples() const { return stored_.empty() ? 0 : number_in(stored_.front()); }
  bool may_have_expired(Timestamp horizon) const;  // something that the stored row counts, by a TTL or retention

 private:
  // Kahan's sum, as in the CQL function sum().
  struct FloatingSum {
    double sum = 0, error = 0, plain = 0;
    void add(double value);
    double total() const;
  };
  struct Values {  // of one input
    Recount recount;
    std::optional<Decimal> exact = Decimal{};  // none: there is a float, or the scales are too far apart to add
    bool has_floats = false;
    FloatingSum sum, weighted;
    std::optional<TypedValue> min, max, last;
  };

  bool has_stored_aggregate(const Rollup::Input& input) const;
  bool is_new_column(const Rollup::Input& input) const;      // it joined the roll-up after the stored row was computed
  Counted counted_before(const Rollup::Input* input) const;  // null: the rows
  void add_value(Values& values, const TypedValue& value, uint64_t weight) const;
  static std::optional<Bytes> aggregate(const Values& values, const Rollup::Output& output);
  bool seems_lost(const Rollup::Input& input, const Values& values) const;
  std::vector<bool> lost_fields(bool lost_rows, Timestamp horizon,
                                Excuse excuse) const;  // by the first of Input::reads
  std::string unfit_aggregate(const Cells& row, const std::vector<bool>& lost) const;

  const Rollup& rollup_;
  const Cells stored_;
  std::optional<Tally> tally_;  // of the stored row
  SingleDeletions deletions_;
  Recount rows_;
  uint64_t newer_rows_ = 0;  // with a value that is newer than the stored row
  std::vector<Values> columns_;
};

}  // namespace ringlet
