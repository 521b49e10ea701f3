// What stands between SELECT and FROM: selectors with their result names and types, aggregation, GROUP BY and JSON.
//
// A Selection is made once and immutable; a SelectionRun is one execution of it. Cells come out as the native protocol
// wants them ([int] length, bytes; -1 is null), appended to one buffer.
#pragma once

#include <memory>

#include "core/cql/expr/row_input.h"
#include "core/cql/expr/terms.h"
#include "core/cql/syntax/ast_data.h"

namespace ringlet::cql {

class SelectionNode;    // one prepared selector
class AggregateNode;    // ... that calls an aggregate
struct SelectionState;  // what a run remembers: the open group
struct GroupPlan;       // group_plan.h
struct FoldPlan;        // fold_plan.h

enum class RowEnd : uint8_t { first, last };  // in clustering order

class Selection {
 public:
  // With `groups`, which this fills, the selectors read a finished group instead of a row.
  static Result<Selection> prepare(const Select& select, TableRef table, RowShape& shape, TermContext& context,
                                   GroupPlan* groups = nullptr);

  const ResultMetadataRef& metadata() const { return metadata_; }
  // Every result column is a column as it is, and rows are not folded: append_plain() is all there is to a row.
  bool plain() const { return plain_ && !aggregates_ && !groups(); }
  void append_plain(const RowInput& row, Bytes& out) const;
  // How large a result row can get that is made of so many bytes, where columns are shown as they are; about, for the others.
  size_t row_bytes(size_t input_bytes) const { return 4 * nodes_.size() + repeats_ * input_bytes; }
  bool aggregates() const { return aggregates_; }       // some selector is an aggregate: rows are folded
  bool groups() const { return !group_keys_.empty(); }  // GROUP BY
  const std::vector<const Column*>& columns() const { return columns_; }  // between SELECT and FROM, each once
  const std::vector<std::shared_ptr<const AggregateNode>>& calls() const { return aggregate_calls_; }
  const FoldPlan& fold_plan() const { return *fold_plan_; }
  // It has a clause or a function that Cassandra lacks, so its answers need not be Cassandra's.
  bool extends_cql() const { return extends_cql_; }

 private:
  friend class SelectionRun;
  void append_source(const SelectionNode& node, const RowInput& row, Bytes& out) const;
  std::vector<std::shared_ptr<const SelectionNode>> nodes_;
  std::vector<std::shared_ptr<const SelectionNode>> group_keys_;
  std::vector<std::shared_ptr<const AggregateNode>> aggregate_calls_;
  std::vector<const Column*> columns_;
  std::vector<std::string> json_keys_;  // not empty: SELECT JSON, one for each node
  ResultMetadataRef metadata_;
  std::shared_ptr<const FoldPlan> fold_plan_;
  const RowShape* shape_ = nullptr;
  size_t repeats_ = 1;  // how often the column is shown that is shown most
  bool aggregates_ = false, extends_cql_ = false;
  bool plain_ = false;  // every node is a column as it is: no values are made
};

// Rows in, result rows out. Without grouping or aggregates each add() appends one row. Else rows are folded: with GROUP BY
// a result row is appended when the first row of the next group comes, and by finish().
class SelectionRun {
 public:
  // A result row of more than `row_bytes_max` is Errc::invalid, before it is whole.
  SelectionRun(const Selection& selection, const Evaluation& evaluation, size_t row_bytes_max = SIZE_MAX);
  ~SelectionRun();
  SelectionRun(SelectionRun&&) noexcept;

  bool folds() const;
  bool group_is_open() const;  // a row of it was added, and it is not finished
  // Would add() of this row first end the group before it? That is where a page of groups ends.
  bool starts_new_group(const RowInput& row) const;
  Status add(const RowInput& row, Bytes& out, BytesView position = {});  // first() and last() need the row's position
  Status finish_group(Bytes& out);  // appends the open group's row, if there is one
  Status finish(Bytes& out);        // the last group; the one row of aggregates without GROUP BY, even over nothing
  uint32_t rows() const { return rows_; }  // appended so far

  // --- for readers that skip rows or fold columns, as the FoldPlan allows ---
  void begin_partition();
  bool has_met_all_values() const;  // since then, each aggregate has got a value or cannot get one
  // The position at which the open group ends, or begins if `backwards`. False if it is not known. REQUIRES: FoldPlan::folds_runs.
  bool group_edge(bool backwards, Bytes& position);
  // After finish_group(): opens the group of the row at this position without that row, if only its window of time differs from the last
  // group's. False: the row must be added instead.
  bool open_next_window(BytesView position);
  // Add to one aggregate of the open group, like the calls of AggregateState.
  void add_count(size_t call, uint64_t count);
  Status add_value(size_t call, BytesView value);
  Status add_words(size_t call, std::span<const uint64_t> words, size_t width);

  // --- for readers that fill the aggregates themselves ---
  SelectionState& state() { return *state_; }
  void open_group_at(const RowInput& row);  // which is shown, but not added
  Status append_row(const RowInput& row, Bytes& out);

 private:
  Status append_json(const RowInput& row, Bytes& out);
  Status fold(const RowInput& row, BytesView position, Bytes& out);
  void open_group();
  const Selection& selection_;
  std::unique_ptr<SelectionState> state_;
  uint32_t rows_ = 0;
};

}  // namespace ringlet::cql
