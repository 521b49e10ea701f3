// The part of GroupTable that finds the series of a row, and passes the steps and holds of its tracks on to the groups.
//
// A series' name is its part of the partition key, its part of the clustering key, and the values of GROUP BY other than time and buckets.
// So no step crosses from one device's group to another's, and the series that share a partition or a slice are neighbours.
#include <algorithm>
#include <cmath>
#include <utility>

#include "core/base/utf8.h"
#include "core/cql/expr/number.h"
#include "core/cql/groups/group_table.h"
#include "core/series/tags.h"

namespace ringlet::cql {

void GroupTable::bind_tracks(series::Window times) {
  holds_from_ = times.first;
  const series::Time now = state_.evaluation.context.now().raw / 1000;
  holds_until_ = times.last < now ? times.last + 1 : now;
  for (size_t i = 0; i < calls_.size(); ++i) {
    if (!takes_steps(calls_[i]->kind())) continue;
    has_meters_ |= calls_[i]->kind() == AggregateKind::increase;
    const series::Field* const field = field_of(i);
    rules_.push_back({.sink = this,
                      .call = i,
                      .kind = word_kind(*calls_[i]->argument()->type()),
                      .meter = field != nullptr
                                   ? plan_.meters[static_cast<size_t>(field - plan_.description.fields.data())]
                                   : series::MeterFacts{},
                      .holds = calls_[i]->kind() == AggregateKind::time_weighted,
                      .has_windows = plan_.window != nullptr,
                      .from = holds_from_,
                      .until = holds_until_});
  }
}

const series::Field* GroupTable::field_of(size_t call) const {
  const SelectionNode& argument = *calls_[call]->argument();
  if (!argument.field_columns().empty()) return plan_.description.field_of(*argument.field_columns()[0]);
  const auto [source, slot] = argument.source();
  return source == SelectionNode::Source::simple_cell ? plan_.description.field_of(*select_.shape().columns()[slot])
                                                      : nullptr;
}

// Like "site=north,meter=7".
Result<std::string> GroupTable::label_of(const RowInput& row) const {
  constexpr size_t kLabelBytesMax = 200;
  std::string label;
  const auto add = [&label](const std::string& tag, const std::string& value) {
    if (label.size() < kLabelBytesMax) label += (label.empty() ? "" : ",") + tag + '=' + value;
  };
  for (const auto& [tag, value] : series::identifying_tags(plan_.description, row.partition_key())) add(tag, value);
  for (size_t i = 0; i < row.clustering().size(); ++i)
    if (const Column& column = select_.table()->clustering[i]; plan_.identifies_series(column))
      add(column.name, series::text_of(*column.type, row.clustering()[i]));
  for (size_t i = 0; i < plan_.keys.size(); ++i) {
    if (plan_.key_sources[i]->kind != ColumnKind::regular) continue;
    TRY(const TermValue value, plan_.keys[i]->value(row, state_));
    add(plan_.key_sources[i]->name, value.is_null() ? "" : series::text_of(*plan_.keys[i]->type(), value.bytes()));
  }
  label.resize(valid_utf8_prefix(std::string_view(label).substr(0, kLabelBytesMax)));
  return label;
}

bool GroupTable::is_in_pass(BytesView line) const {
  return plan_.groups_by_time ||
         ((line >= first_key_ || first_key_.starts_with(line)) && (!ceiling_ || line < *ceiling_));
}

void GroupTable::name_partition(const RowInput& tags) {
  name_.clear();
  for (const Column& column : select_.table()->partition_key)
    if (!plan_.is_of_time(column)) ByteWriter(name_).sized_bytes(tags.partition_key()[column.position]);
  slice_name_bytes_ = partition_name_bytes_ = name_.size();
  ++bucket_;
}

void GroupTable::name_row(const RowInput& row) {
  name_.resize(partition_name_bytes_);
  Bytes buckets;
  for (size_t i = 0; i < row.clustering().size(); ++i) {
    const Column& column = select_.table()->clustering[i];
    if (&column == plan_.time)
      slice_name_bytes_ = name_.size();
    else if (plan_.identifies_series(column))
      ByteWriter(name_).sized_bytes(row.clustering()[i]);
    else if (i < plan_.time->position)
      ByteWriter(buckets).sized_bytes(row.clustering()[i]);
  }
  if (buckets != clustering_buckets_) ++bucket_;
  clustering_buckets_ = std::move(buckets);
}

Result<GroupTable::Series*> GroupTable::find_series(const RowInput& row, BytesView line, bool creates) {
  if (!is_in_pass(line)) return nullptr;
  name_row(row);
  if (plan_.groups_by_time)
    TRY_STATUS(plan_.append_series_keys(row, state_, name_));
  else
    name_ += line;
  auto entry = series_.find(name_);
  if (entry == series_.end()) {
    if (!creates) return nullptr;
    TRY(std::string label, has_meters_ ? label_of(row) : Result<std::string>());
    entry = series_.try_emplace(name_, Series{Bytes(line), std::move(label), std::vector<SeriesTrack>(rules_.size())})
                .first;
    series_bytes_ += bytes_of(*entry);
  }
  tracked_ = &entry->second;
  return &entry->second;
}

size_t GroupTable::bytes_of(const AllSeries::value_type& entry) {
  size_t bytes = kEntryBytes + entry.first.size() + entry.second.line.size() + entry.second.label.size();
  for (const SeriesTrack& track : entry.second.tracks) bytes += sizeof track + track.bytes();
  return bytes;
}

GroupTable::AllSeries::iterator GroupTable::erase(AllSeries::iterator entry) {
  series_bytes_ -= bytes_of(*entry);
  tracked_ = nullptr;
  return series_.erase(entry);
}

std::optional<series::Time> GroupTable::time_of(const RowInput& row) const {
  const size_t at = plan_.time->position;
  if (at >= row.clustering().size() || row.clustering()[at].empty()) return std::nullopt;
  return milliseconds_of(plan_.time->type->kind, row.clustering()[at]);
}

// A value that is not finite is no reading, because it would spoil all later windows.
Status GroupTable::gather(const TrackRules& rules, const RowInput& row, const Points* points) {
  times_.clear();
  values_.clear();
  const auto add = [&](series::Time time, series::Word word) {
    if (!std::isfinite(series::real_of(rules.kind, word))) return;
    times_.push_back(time);
    values_.push_back(word);
  };
  if (points != nullptr) {
    const ScanPlan::Input& input = points->scan.inputs[rules.call];
    const series::PointColumn& column = points->piece.columns[input.field];
    for (size_t i = points->begin; i < points->end; ++i)
      if (column.has(i)) add(points->piece.times[i], input.argument_of(column.values[i]));
    return {};
  }
  const SelectionNode& argument = *calls_[rules.call]->argument();
  TRY(const TermValue value, argument.value(row, state_));
  if (const auto time = time_of(row); time && !value.bytes().empty())
    add(*time, to_word(*argument.type(), value.bytes()));
  return {};
}

Status GroupTable::add_to_tracks(const RowInput& row, const Points* points) {
  if (rules_.empty()) return {};
  const BytesView line = rules_[0].line_of(key_);
  TRY(Series* const found, find_series(row, line, true));
  for (size_t i = 0; found != nullptr && i < rules_.size(); ++i) {
    TRY_STATUS(gather(rules_[i], row, points));
    if (values_.empty()) continue;
    AggregateState* const state = group_ != nullptr ? group_->second.states[rules_[i].call].get() : nullptr;
    SeriesTrack& track = found->tracks[i];
    series_bytes_ -= track.bytes();
    if (track.add(rules_[i], {bucket_, key_, state, times_, values_})) {
      TRY(Bytes kept, kept_of(row));
      track.show_as(line, std::move(kept));
    }
    series_bytes_ += track.bytes();
    if (state == nullptr) continue;
    state->has_value = true;
    state->add_numbers(values_);
  }
  return {};
}

bool GroupTable::admits_series(EdgeSide side, series::Time time) const {
  return is_first_round_ && plan_.has_time_weights && side == EdgeSide::before && rules_[0].is_before_range(time);
}

Result<bool> GroupTable::add_edges(EdgeSide side, const RowInput& row, const Points* points, bool is_selected_bucket) {
  key_.resize(partition_key_bytes_);
  if (!plan_.has_only_tags) TRY_STATUS(plan_.append_line(row, state_, key_));
  const series::Time farthest = points != nullptr ? points->piece.times[points->end - 1] : *time_of(row);
  TRY(Series* const found, find_series(row, key_, admits_series(side, farthest)));
  const bool has_selected_line = !plan_.groups_by_time || (is_selected_bucket && !plan_.groups_by_clustering_time);
  for (size_t i = 0; found != nullptr && i < rules_.size(); ++i) {
    TRY_STATUS(gather(rules_[i], row, points));
    SeriesTrack& track = found->tracks[i];
    series_bytes_ -= track.bytes();
    for (size_t at = 0; at < values_.size(); ++at) {
      if (!track.add_edge(rules_[i], side, bucket_, {times_[at], values_[at]}) || !has_selected_line) continue;
      TRY(Bytes kept, kept_of(row));
      track.show_as(key_, std::move(kept));
    }
    series_bytes_ += track.bytes();
  }
  return is_in_pass(key_);
}

bool GroupTable::wants_edges(EdgeSide side, series::Time time, bool of_slice) const {
  const Bytes scope = name_.substr(0, of_slice ? slice_name_bytes_ : partition_name_bytes_);
  bool has_series = false;
  for (auto entry = series_.lower_bound(scope); entry != series_.end() && entry->first.starts_with(scope); ++entry) {
    has_series = true;
    for (size_t i = 0; i < rules_.size(); ++i)
      if (entry->second.tracks[i].wants(rules_[i], side, time)) return true;
  }
  return admits_series(side, time) && (!has_series || !of_slice || plan_.interleaves_series);
}

bool GroupTable::wants_edges_of_partition(EdgeSide side) const {
  const Bytes scope = name_.substr(0, partition_name_bytes_);
  if (!wants_more_ || admits_series(side, holds_from_)) return wants_more_;
  const auto is_reading = [side](const SeriesTrack& track) { return track.is_reading(side); };
  for (auto entry = series_.lower_bound(scope); entry != series_.end() && entry->first.starts_with(scope); ++entry)
    if (is_first_round_ || std::ranges::any_of(entry->second.tracks, is_reading)) return true;
  return false;
}

void GroupTable::end_round_of_edges() {
  is_first_round_ = false;
  for (auto& entry : series_) {
    series_bytes_ -= bytes_of(entry);
    for (size_t i = 0; i < rules_.size(); ++i) entry.second.tracks[i].end_round(rules_[i]);
    series_bytes_ += bytes_of(entry);
  }
}

bool GroupTable::wants_round_of_edges(EdgeSide side) const {
  for (const auto& [name, one] : series_)
    for (const SeriesTrack& track : one.tracks)
      if (track.is_reading(side)) return true;
  return false;
}

GroupTable::AllSeries::iterator GroupTable::finish(AllSeries::iterator entry) {
  tracked_ = &entry->second;
  for (size_t i = 0; i < rules_.size(); ++i) entry->second.tracks[i].finish(rules_[i]);
  return erase(entry);
}

void GroupTable::finish_series() {
  for (auto entry = series_.begin(); entry != series_.end();) entry = finish(entry);
  is_first_round_ = true;
}

void GroupTable::finish_silent_series() {
  const Bytes scope = name_.substr(0, partition_name_bytes_);
  for (auto entry = series_.lower_bound(scope); entry != series_.end() && entry->first.starts_with(scope);)
    entry = std::ranges::any_of(entry->second.tracks, &SeriesTrack::has_runs) ? std::next(entry) : finish(entry);
}

// The search for series that the pass no longer needs is spread over many calls.
void GroupTable::shrink() {
  constexpr size_t kSeriesPerDrop = 16;
  drop_last();
  if (++drops_ * kSeriesPerDrop < series_.size() && size() > 1) return;
  drops_ = 0;
  for (auto entry = series_.begin(); entry != series_.end();)
    entry = is_in_pass(entry->second.line) ? std::next(entry) : erase(entry);
}

void GroupTable::add_step(size_t call, const Bytes& key, double increase) {
  if (const auto group = groups_.find(key); group != groups_.end()) group->second.states[call]->add_step(increase);
}

// Each series is named once, with its earliest doubtful step. A later pass may report a step again.
void GroupTable::add_doubt(size_t call, const Bytes& key, const series::DoubtfulStep& step) {
  constexpr size_t kDoubtedMax = 10;
  MUST(tracked_ != nullptr);
  if (!groups_.contains(key)) return;
  for (Doubted& known : doubted_) {
    if (known.call != call || known.label != tracked_->label) continue;
    known.has_others |= step.time != known.first.time;
    if (step.time < known.first.time) known.first = step;
    return;
  }
  has_more_doubts_ |= doubted_.size() == kDoubtedMax;
  if (!has_more_doubts_) doubted_.push_back({call, tracked_->label, step});
}

std::vector<std::string> GroupTable::doubt_warnings() const {
  std::vector<std::string> warnings;
  for (const Doubted& one : doubted_) {
    const series::Field* const field = field_of(one.call);
    const std::string call = "increase(" + (field != nullptr ? field->name : "") + ")";
    const series::MeterFacts& facts = std::ranges::find(rules_, one.call, &TrackRules::call)->meter;
    warnings.push_back(printable(series::doubt_warning(call, one.label, one.first, one.has_others, facts)));
  }
  if (has_more_doubts_) warnings.emplace_back("increase() may be wrong for more series: select fewer to see which");
  return warnings;
}

series::TimeWeightedMean* GroupTable::find_mean(size_t call, const Hold& hold, series::Time window) {
  Bytes key(hold.line);
  if (plan_.window) append_window(window, key);
  if (key < first_key_ || (ceiling_ && key >= *ceiling_)) return nullptr;
  Group& group = make_group(key).second;
  if (hold.kept != nullptr && group.content == Content::hidden) set_kept(group, Content::held, *hold.kept);
  return group.states[call]->weighted_mean();
}

void GroupTable::add_hold(size_t call, Hold hold) {
  hold.from = std::max(hold.from, holds_from_);
  hold.until = std::min(hold.until, holds_until_);
  if (plan_.window && floor_.zone.empty()) hold.from = std::max(hold.from, floor_.start);
  if (plan_.window && first_key_.size() == hold.line.size() + kWindowBytes && first_key_.starts_with(hold.line) &&
      window_of_key(first_key_) > hold.from) {
    hold.from = window_of_key(first_key_);
    hold.kept = nullptr;
  }
  if (hold.from >= hold.until) return;
  const auto first = plan_.window ? floor_.at(hold.from) : series::Window{};
  series::TimeWeightedMean* mean = first ? find_mean(call, hold, first->first) : nullptr;
  if (mean == nullptr) return;
  const bool ends_here = hold.until - 1 <= first->last;
  mean->hold(hold.value, hold.from, ends_here ? hold.until : first->last + 1);
  if (ends_here) return;
  mean->begin_long_hold(hold.value);
  if (hold.until == holds_until_) return;
  hold.kept = nullptr;
  const auto last = window_.contains(hold.until) ? window_ : floor_.at(hold.until);
  mean = last ? find_mean(call, hold, last->first) : nullptr;
  if (mean == nullptr) return;
  mean->end_long_hold(hold.value);
  mean->hold(hold.value, last->first, hold.until);
}

Status GroupTable::carry_holds(const Group& group, FinishedGroup& finished) {
  if (const BytesView line = line_of_key(finished.key); carried_.empty() || line != carried_line_) {
    carried_line_ = line;
    carried_.assign(calls_.size(), {});
  }
  TRY(const series::Window window, floor_.at(window_of_key(finished.key)));
  finished.held.resize(calls_.size());
  for (size_t i = 0; i < calls_.size(); ++i) {
    series::TimeWeightedMean* const mean = group.states[i]->weighted_mean();
    if (mean == nullptr) continue;
    mean->carry(carried_[i], window.first, window.last < holds_until_ ? window.last + 1 : holds_until_);
    if (carried_[i].count() > 0) finished.held[i] = double_bytes(carried_[i].mean());
  }
  return {};
}

}  // namespace ringlet::cql
