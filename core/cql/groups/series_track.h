// Follows one series for one call of increase() or time_weighted_avg(), and turns its readings into steps and holds of groups. Pure.
//
// The selected readings arrive in runs, one for each bucket, and the runs in any order. The edges follow: the readings next to the runs
// that WHERE leaves out only because of their time or bucket. finish() then joins them all. Steps are left to series::MeterTrack.
//
// Always holds
//   - a step belongs to the group of its later reading
//   - the result does not depend on the order of the runs, or on edges that wants() has declined
//   - no step or hold leads from one run to another that overlaps it in time
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/cql/expr/aggregates.h"
#include "core/series/meter_track.h"
#include "core/series/steps.h"

namespace ringlet::cql {

using series::EdgeSide;

struct Hold {
  BytesView line;
  double value = 0;
  series::Time from = 0, until = 0;
  const Bytes* kept = nullptr;  // if set, the first group may be shown with these values although it has no row
};

class TrackSink : public series::StepSink {
 public:
  virtual void add_hold(size_t call, Hold hold) = 0;
};

// What the tracks of one call share.
struct TrackRules {
  bool is_before_range(series::Time time) const { return from != INT64_MIN && time <= from; }
  BytesView line_of(BytesView key) const;
  series::MeterTrack::Context meter_context() const { return {{kind, meter}, sink, call}; }

  TrackSink* sink = nullptr;
  size_t call = 0;
  series::Kind kind = series::Kind::real;
  series::MeterFacts meter = {};
  bool holds = false;  // time_weighted_avg()
  bool has_windows = false;
  series::Time from = INT64_MIN, until = INT64_MAX;  // values hold only within these
};

class SeriesTrack {
 public:
  struct Readings {  // of one group and bucket, oldest first, and at least one
    uint64_t bucket;
    const Bytes& key;
    AggregateState* state;  // the group's, or null outside the pass
    std::span<const series::Time> times;
    std::span<const series::Word> values;
  };

  // If one of these returns true, the row is the nearest to the start of the range so far, and the caller may pass it to show_as().
  bool add(const TrackRules& rules, const Readings& readings);
  // Of equal times, the nearest first.
  bool add_edge(const TrackRules& rules, EdgeSide side, uint64_t bucket, series::Sample sample);
  void show_as(BytesView line, Bytes kept) { shown_ = {Bytes(line), std::move(kept)}; }

  // Whether an edge at this time, or farther out in the same gap between runs, could still change the result.
  bool wants(const TrackRules& rules, EdgeSide side, series::Time time) const;
  void end_round(const TrackRules& rules);  // of edges. Only a meter may want another
  bool is_reading(EdgeSide side) const { return meter_.is_reading(side); }
  void finish(const TrackRules& rules) const;

  bool has_runs() const { return !runs_.empty() || meter_.has_runs(); }
  size_t bytes() const;

 private:
  struct Reading {
    series::Sample sample;
    Bytes key;
  };
  struct Run {
    std::optional<series::Sample> earlier;  // the newest edge before it
    Reading first, last;
    uint64_t count = 0;
    series::Time next_edge = INT64_MAX;
  };
  struct Shown {
    Bytes line, kept;
  };

  size_t runs_before(series::Time time) const;
  const Run* run_leading_to(size_t index) const;
  static void add_holds(const TrackRules& rules, const Readings& readings, const Run& run);
  static void hold_between(const TrackRules& rules, const Reading& reading, series::Time next, BytesView next_key);
  void hold_into_run(const TrackRules& rules, const Run& run) const;

  series::MeterTrack meter_;  // for increase(). All other members are for holds
  std::vector<Run> runs_;     // by their first times
  size_t open_run_ = 0, key_bytes_ = 0;
  uint64_t open_bucket_ = 0;
  std::optional<series::Sample> before_range_;  // without runs
  std::optional<Shown> shown_;
  bool has_all_edges_ = false;
};

}  // namespace ringlet::cql
