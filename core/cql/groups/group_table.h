// Collects the groups of a GroupPlan from rows or from the pieces of a scan, in bounded memory. Pure.
//
// One pass over the data collects the groups from a given key on. If they do not fit, the last ones are dropped, and the next pass begins
// with the first one that was dropped: the ceiling.
//
// Always holds
//   - at the end of a pass, the table has every group from its first key up to the ceiling, and each of them is complete
//   - if an aggregate takes steps, the readings of a series and bucket arrive in the order of time, and before its edges (series_track.h)
#pragma once

#include <map>

#include "core/cql/groups/group_plan.h"
#include "core/cql/groups/scan_plan.h"
#include "core/cql/groups/series_track.h"

namespace ringlet::cql {

class GroupTable final : private TrackSink {
 public:
  struct Points {  // some rows of a piece, and at least one
    const ScanPlan& scan;
    const series::Piece& piece;
    size_t begin, end;
  };

  GroupTable(const SelectPlan& plan, const SelectionState& state)
      : select_(plan), plan_(*plan.group_plan()), state_(state) {}
  Status bind(series::Window times);  // those that WHERE selects
  series::Time holds_until() const { return holds_until_; }
  const Floor& floor() const { return floor_; }

  void begin_pass(Bytes first_key, size_t groups_max);
  bool is_complete_before(BytesView prefix);  // neither this partition nor a later one belongs to the pass
  Status begin_partition(BytesView prefix, const RowInput& tags);
  bool wants_more_of_partition() const { return wants_more_; }
  Status add_row(const RowInput& row, BytesView position);
  Status add_piece(const ScanPlan& scan, const series::Piece& piece, RowInput& tags);
  // Aggregates without GROUP BY give a row for no data too.
  Status add_empty_group() { return groups_.empty() ? find_group(state_.first.row) : Status{}; }

  // Edges follow begin_partition() too. They are the points, or else the row, which has a time. False: their line is outside the pass.
  Result<bool> add_edges(EdgeSide side, const RowInput& row, const Points* points, bool is_selected_bucket);
  std::optional<series::Time> time_of(const RowInput& row) const;
  bool wants_edges_of_partition(EdgeSide side) const;
  // `of_slice`: only the series count that agree with the last named row in the clustering columns before the time.
  bool wants_edges(EdgeSide side, series::Time time, bool of_slice) const;
  void name_row(const RowInput& row);
  // The first round finds the readings next to the range. Later ones go farther, for the meters whose steps are not plain.
  void end_round_of_edges();
  bool wants_round_of_edges(EdgeSide side) const;
  bool is_first_round_of_edges() const { return is_first_round_; }
  // These two are for series that get no more readings or edges, and free their memory.
  void finish_series();
  void finish_silent_series();  // those of this partition without a selected reading
  size_t series_bytes() const { return series_bytes_; }
  std::vector<std::string> doubt_warnings() const;  // about the meters of all passes so far

  size_t size() const { return groups_.size(); }
  size_t bytes() const { return bytes_ + series_bytes_; }
  void shrink();  // leaves the last group to the next pass. REQUIRES: size() > 1
  const std::optional<Bytes>& ceiling() const { return ceiling_; }
  void drop_first() { erase(groups_.begin()); }  // REQUIRES: size() > 0
  Result<bool> take_first(FinishedGroup& out);   // false: it is not shown. REQUIRES: size() > 0

 private:
  static constexpr size_t kEntryBytes = 160;  // of a map, with the allocator's share

  // A group without rows only notes that values begin or cease to hold. If they hold from before the range, it can be shown.
  enum class Content : uint8_t { hidden, held, rows };
  struct Group {
    Content content = Content::hidden;
    Bytes kept;  // for each value, whether it is null and its sized bytes
    std::vector<std::unique_ptr<AggregateState>> states;
  };
  using Groups = std::map<Bytes, Group>;
  struct Series {
    Bytes line;
    std::string label;                // for warnings, if a meter is followed
    std::vector<SeriesTrack> tracks;  // by `rules_`
  };
  struct Doubted {  // a series with doubtful steps
    size_t call;
    std::string label;
    series::DoubtfulStep first;
    bool has_others = false;
  };
  using AllSeries = std::map<Bytes, Series>;

  static size_t bytes_of(const Groups::value_type& entry);
  void erase(Groups::iterator entry);
  void drop_last();
  Groups::value_type& make_group(const Bytes& key);
  Result<Bytes> kept_of(const RowInput& row) const;
  void set_kept(Group& group, Content content, Bytes kept);
  Status read_group(const Group& group, FinishedGroup& out) const;
  Status move_to_time(series::Time time);
  Status find_group(const RowInput& row);  // of `key_`
  Status find_window_group(series::Time time, RowInput& tags);
  Status add_summaries(const ScanPlan& scan, const series::Piece& piece, const series::Summary* summaries,
                       uint64_t rows, const RowInput& tags);
  Status add_points(const Points& points, const RowInput& tags);

  // These are in group_series.cc.
  static size_t bytes_of(const AllSeries::value_type& entry);
  AllSeries::iterator erase(AllSeries::iterator entry);
  AllSeries::iterator finish(AllSeries::iterator entry);
  void bind_tracks(series::Window times);
  bool is_in_pass(BytesView line) const;
  bool admits_series(EdgeSide side,
                     series::Time time) const;  // an edge counts even if its series has no selected reading
  void name_partition(const RowInput& tags);
  Result<Series*> find_series(const RowInput& row, BytesView line, bool creates);
  Status gather(const TrackRules& rules, const RowInput& row, const Points* points);  // into `times_` and `values_`
  Status add_to_tracks(const RowInput& row, const Points* points);
  void add_step(size_t call, const Bytes& key, double increase) override;
  void add_doubt(size_t call, const Bytes& key, const series::DoubtfulStep& step) override;
  const series::Field* field_of(size_t call) const;  // null if the argument is computed
  Result<std::string> label_of(const RowInput& row) const;
  void add_hold(size_t call, Hold hold) override;
  series::TimeWeightedMean* find_mean(size_t call, const Hold& hold, series::Time window);
  Status carry_holds(const Group& group, FinishedGroup& finished);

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
  std::vector<series::Time> times_;
  std::vector<series::Word> values_;
  std::vector<series::Summary> summaries_;

  std::vector<TrackRules> rules_;  // for each aggregate that takes steps
  series::Time holds_from_ = INT64_MIN, holds_until_ = INT64_MAX;
  AllSeries series_;
  Bytes name_, clustering_buckets_;  // of the last row
  size_t partition_name_bytes_ = 0, slice_name_bytes_ = 0, drops_ = 0;
  uint64_t bucket_ = 0;  // changes whenever the rows' bucket does
  bool has_meters_ = false, is_first_round_ = true;
  const Series* tracked_ = nullptr;  // whose track is being called
  std::vector<Doubted> doubted_;
  bool has_more_doubts_ = false;
  Bytes carried_line_;
  std::vector<series::HeldValues> carried_;  // by aggregate: what holds after the group that was taken last
};

}  // namespace ringlet::cql
