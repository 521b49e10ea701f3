// Finds the series of a table that may meet a plan's condition.
//
// A series is a run of rows in the order of time: a partition, or a part of one if tags are in its rows. Several series may have the same
// tags, such as the days of a table with day buckets.
#pragma once

#include "core/features/influxql/table_scan.h"

namespace ringlet::influxql {

class SeriesList {
 public:
  SeriesList(Execution& execution, const Plan& plan, const Measurement& measurement, std::span<const std::string> tags);

  // With `needs_rows`, a partition counts only if it has a row in the times. Otherwise its tags may be enough.
  Task<Status> find(Window times, bool needs_rows, ListPart& part, std::vector<Series>& found);
  void require_rows(
      const series::Scan& tested);   // from now on, a series counts only if it has a row that passes that scan's tests
  Expr enter(const Series& series);  // puts its tags into `row`, and returns what they leave of the condition

  std::vector<size_t> slots_of_labels() const;  // in the order of Series::key
  const Key* key_for(std::string_view name, bool is_tag) const;
  bool precedes_time(const Column& column) const;  // in the clustering key
  static bool is_in_rows(const Column* column) {
    return column != nullptr && (column->kind == ColumnKind::clustering || column->kind == ColumnKind::regular);
  }

  Expr condition;                     // the plan's, unless the reader has taken parts of it over
  std::vector<const Column*> labels;  // for each part of Series::key; null: it has no column
  std::vector<Value> row;
  std::vector<uint8_t> is_known;  // for each slot: `row` has its value
  bool splits_partitions = false;
  bool is_decided = true;  // all rows of the series that were found meet the condition

 private:
  size_t label_of(const Column& column);
  std::vector<std::string> choices_for(const Expr& test, const Column& column) const;
  std::vector<ReadRange> named_partitions() const;
  Status begin_partition(const series::Piece& piece);
  Status add_rows(const series::Piece& piece, std::vector<Series>& found);
  Status add_current(std::vector<Series>& found);
  void sort(std::vector<Series>& found) const;
  Status shorten(std::vector<Series>& found);
  GroupKey group_of(const Series& series) const { return GroupKey(series.key).first(plan_.tags.size() + 1); }
  Task<Status> scan_ranges(bool needs_rows, std::vector<Series>& found);
  Task<Status> plan_tags();
  Task<Status> scan_table(std::vector<Series>& found);
  bool is_sorted() const;
  bool should_sort(size_t listed) const;
  Task<Status> sort_table(std::vector<Series>& found);
  Task<Status> read_sorted(std::vector<Series>& found);

  Execution& execution_;
  const Plan& plan_;
  const Measurement& measurement_;
  TableScan table_;
  Charge memory_, seen_memory_;
  ListPart* part_ = nullptr;
  size_t bytes_max_ = 0;    // of the part
  bool has_match_ = false;  // in any part
  // Why the listing starts over: the series need several parts, or they are too many to merge unless only those with rows are listed.
  enum class Restart : uint8_t { none, sorted, with_rows };
  Restart restart_ = Restart::none;
  SortedSeries* sorting_ = nullptr;               // takes the series instead of the part
  std::vector<std::vector<std::string>> folded_;  // the groups whose series are no longer collected
  std::vector<size_t> label_of_slot_;             // 0: none
  std::vector<uint8_t> is_of_partition_;
  Series current_;
  std::set<std::vector<std::string>> seen_;  // in the current partition
};

}  // namespace ringlet::influxql
