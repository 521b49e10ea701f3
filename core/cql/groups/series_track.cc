// Steps and holds within one group go straight to its state, and all others go through the sink.
#include "core/cql/groups/series_track.h"

#include <algorithm>
#include <utility>

#include "core/cql/groups/group_plan.h"

namespace ringlet::cql {

BytesView TrackRules::line_of(BytesView key) const { return has_windows ? line_of_key(key) : key; }

size_t SeriesTrack::runs_before(series::Time time) const {
  const auto first_time = [](const Run& run) { return run.first.sample.time; };
  return static_cast<size_t>(std::ranges::lower_bound(runs_, time, {}, first_time) - runs_.begin());
}

size_t SeriesTrack::bytes() const {
  return meter_.bytes() + runs_.capacity() * sizeof(Run) + key_bytes_ +
         (shown_ ? shown_->line.size() + shown_->kept.size() : 0);
}

bool SeriesTrack::add(const TrackRules& rules, const Readings& readings) {
  if (!rules.holds) {
    const Bytes* const key = readings.state != nullptr ? &readings.key : nullptr;
    const double plain = meter_.add(rules.meter_context(), readings.bucket, key, readings.times, readings.values);
    if (key != nullptr) readings.state->add_step(plain);
    return false;
  }
  const bool begins_run = runs_.empty() || open_bucket_ != readings.bucket;
  if (begins_run) {
    open_bucket_ = readings.bucket;
    open_run_ = runs_before(readings.times[0]);
    if (runs_.size() == runs_.capacity()) runs_.reserve(runs_.size() + runs_.size() / 8 + 1);
    const auto run = runs_.emplace(runs_.begin() + static_cast<ptrdiff_t>(open_run_));
    run->first = {{readings.times[0], readings.values[0]}, readings.key};
    key_bytes_ += 2 * readings.key.size();
  }
  Run& run = runs_[open_run_];
  add_holds(rules, readings, run);
  run.count += readings.times.size();
  run.last.sample = {readings.times.back(), readings.values.back()};
  run.last.key = readings.key;
  return begins_run && open_run_ == 0;
}

void SeriesTrack::add_holds(const TrackRules& rules, const Readings& readings, const Run& run) {
  const bool continues_group = run.count != 0 && run.last.key == readings.key;
  if (run.count != 0 && !continues_group) hold_between(rules, run.last, readings.times[0], readings.key);
  if (readings.state == nullptr) return;
  series::TimeWeightedMean& mean = *readings.state->weighted_mean();
  series::Sample last = run.last.sample;
  for (size_t i = 0; i < readings.values.size(); ++i) {
    if (i != 0 || continues_group)
      mean.hold(series::real_of(rules.kind, last.value), last.time, std::min(readings.times[i], rules.until));
    last = {readings.times[i], readings.values[i]};
  }
}

// The lines differ if GROUP BY names a bucket. Each of them then has some of the windows between the two readings.
void SeriesTrack::hold_between(const TrackRules& rules, const Reading& reading, series::Time next, BytesView next_key) {
  Hold hold{rules.line_of(reading.key), series::real_of(rules.kind, reading.sample.value), reading.sample.time, next};
  rules.sink->add_hold(rules.call, hold);
  if (!rules.has_windows || line_of_key(next_key) == hold.line || window_of_key(next_key) == window_of_key(reading.key))
    return;
  hold.line = line_of_key(next_key);
  rules.sink->add_hold(rules.call, hold);
}

bool SeriesTrack::add_edge(const TrackRules& rules, EdgeSide side, uint64_t bucket, series::Sample sample) {
  if (!rules.holds) meter_.add_edge(rules.meter_context(), side, bucket, sample);
  if (!rules.holds || !wants(rules, side, sample.time)) return false;
  if (runs_.empty()) {
    shown_.reset();
    before_range_ = sample;
    return true;
  }
  const size_t next = runs_before(sample.time);
  if (side == EdgeSide::before)
    runs_[next].earlier = sample;
  else
    runs_[next - 1].next_edge = sample.time;
  return false;
}

bool SeriesTrack::wants(const TrackRules& rules, EdgeSide side, series::Time time) const {
  if (!rules.holds) return meter_.wants(side, time);
  if (has_all_edges_) return false;
  const size_t next = runs_before(time);
  const auto is_newer_than = [time](const std::optional<series::Sample>& edge) { return !edge || time > edge->time; };
  if (side == EdgeSide::after) return next != 0 && time < runs_[next - 1].next_edge;
  if (runs_.empty()) return rules.is_before_range(time) && is_newer_than(before_range_);
  return next != runs_.size() && is_newer_than(runs_[next].earlier);
}

void SeriesTrack::end_round(const TrackRules& rules) {
  has_all_edges_ = true;
  if (is_reading(EdgeSide::before) || is_reading(EdgeSide::after)) meter_.deepen(rules.meter_context());
}

const SeriesTrack::Run* SeriesTrack::run_leading_to(size_t index) const {
  return index != 0 && runs_[index - 1].last.sample.time < runs_[index].first.sample.time ? &runs_[index - 1] : nullptr;
}

// Nothing says at what time a bucket begins. Without a range or a window, the time before its first reading is that of the bucket before.
void SeriesTrack::hold_into_run(const TrackRules& rules, const Run& run) const {
  if (!run.earlier) return;
  const series::Sample edge = *run.earlier;
  const bool begins_range = rules.is_before_range(edge.time);
  if (!begins_range && !rules.has_windows) return;
  rules.sink->add_hold(rules.call, {rules.line_of(run.first.key), series::real_of(rules.kind, edge.value), edge.time,
                                    run.first.sample.time, begins_range && shown_ ? &shown_->kept : nullptr});
}

void SeriesTrack::finish(const TrackRules& rules) const {
  if (!rules.holds) return meter_.finish(rules.meter_context());
  if (runs_.empty() && shown_)
    rules.sink->add_hold(rules.call, {shown_->line, series::real_of(rules.kind, before_range_->value), rules.from,
                                      rules.until, &shown_->kept});
  for (size_t i = 0; i < runs_.size(); ++i) {
    const Run& run = runs_[i];
    if (const Run* previous = run_leading_to(i); previous != nullptr && previous->next_edge == INT64_MAX)
      hold_between(rules, previous->last, run.first.sample.time, run.first.key);
    else
      hold_into_run(rules, run);
    if (i + 1 == runs_.size() || run.next_edge != INT64_MAX) hold_between(rules, run.last, run.next_edge, run.last.key);
  }
}

}  // namespace ringlet::cql
