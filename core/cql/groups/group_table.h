// Collects the groups of a GroupPlan from rows or from the pieces of a scan, in bounded memory. Pure.
//
// One pass over the data collects the groups from a given key on. If they do not fit, the last ones are dropped, and the next pass begins
// with the first one that was dropped: the ceiling.
//
// Always holds
//   - at the end of a pass, the table has every group from its first key up to the ceiling, and each of them is complete
//   - the readings of a series arrive in the order of time if an aggregate takes steps
#pragma once

#include <map>

#include "core/cql/groups/group_plan.h"
#include "core/cql/groups/scan_plan.h"

namespace ringlet::cql {

class GroupTable {
 public:
  GroupTable(const SelectPlan& plan, const SelectionState& state)
      : select_(plan), plan_(*plan.group_plan()), state_(state) {}
  Status bind();
  const Floor& floor() const { return floor_; }

  void begin_pass(Bytes first_key, size_t groups_max);
  bool is_complete_before(BytesView prefix);  // neither this partition nor a later one belongs to the pass
  Status begin_partition(BytesView prefix, const RowInput& tags);
  bool wants_more_of_partition() const { return wants_more_; }
  Status add_row(const RowInput& row, BytesView position);
  Status add_piece(const ScanPlan& scan, const series::Piece& piece, RowInput& tags);
  void end_pass();
  // Aggregates without GROUP BY give a row for no data too.
  Status add_empty_group() { return find_group(state_.first.row); }

  size_t size() const { return groups_.size(); }
  size_t bytes() const { return bytes_ + series_bytes_; }
  void drop_last();  // REQUIRES: size() > 1
  const std::optional<Bytes>& ceiling() const { return ceiling_; }
  Result<FinishedGroup> take_first();  // REQUIRES: size() > 0

 private:
  struct Group {
    Bytes kept;  // for each value, whether it is null and its sized bytes
    std::vector<std::unique_ptr<AggregateState>> states;
  };
  using Groups = std::map<Bytes, Group>;
  struct Reading {
    series::Sample sample;
    series::Time window_edge = 0;  // the first time of its window for a first reading, and the last time for a last one
    Bytes key;
  };
  struct Ends {  // of a series within a partition
    bool exist = false;
    Reading first, last;
  };

  static size_t bytes_of(const Groups::value_type& entry);
  void erase(Groups::iterator entry);
  Status move_to_time(series::Time time);
  Status find_group(const RowInput& row);  // of `key_`
  Status find_window_group(series::Time time, RowInput& tags);
  void find_series(const RowInput& row);
  Status add_summaries(const ScanPlan& scan, const series::Piece& piece, const series::Summary* summaries,
                       uint64_t rows, const RowInput& tags);
  Status add_points(const ScanPlan& scan, const series::Piece& piece, size_t begin, size_t end, const RowInput& tags);
  void add_readings(size_t call, std::span<const series::Time> times, std::span<const series::Word> values);
  void add_first_step(size_t call, const Reading& last, series::Sample next, series::Time window_first);

  const SelectPlan& select_;
  const GroupPlan& plan_;
  const SelectionState& state_;
  const std::vector<std::shared_ptr<const AggregateNode>>& calls_ = select_.selection().calls();
  Floor floor_;
  std::vector<double> percents_;  // by aggregate

  Groups groups_;
  Bytes first_key_;
  std::optional<Bytes> ceiling_;
  size_t groups_max_ = 0, bytes_ = 0, series_bytes_ = 0;

  Bytes key_;
  size_t partition_key_bytes_ = 0;  // so much of `key_` is the same for the whole partition
  series::Window window_;
  Groups::value_type* group_ = nullptr;  // of `key_`; null if that is outside the pass
  bool wants_more_ = true;
  // For each aggregate. It holds the series of one partition, or with GroupPlan::day those of all, whose keys then end with the date.
  std::map<Bytes, std::vector<Ends>> series_;
  std::vector<Ends>* ends_ = nullptr;
  std::vector<series::Time> times_;
  std::vector<series::Word> values_;
  std::vector<series::Summary> summaries_;
};

}  // namespace ringlet::cql
