// Asks for the total of a list of readings as a query does.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "core/series/meter_track.h"

namespace ringlet::series::meter_model {

inline constexpr Time kMinute = 60'000, kHour = 60 * kMinute, kDay = 24 * kHour;

struct Reading {
  Time time;
  double shown, flowed;  // since the previous reading that showed the meter's register
  bool is_false = false;
  double error = 0;  // of a false reading
};
using Readings = std::vector<Reading>;

struct Answer : StepSink {
  void add_step(size_t, const Bytes&, double increase) override { total += increase; }
  void add_doubt(size_t, const Bytes&, const DoubtfulStep& step) override { doubts.push_back(step); }
  double total = 0;
  std::vector<DoubtfulStep> doubts;
  size_t edges = 0, bytes_max = 0;
};

// Reads as a query does: the buckets in any order, and then the edges for as long as the track wants them.
inline Answer ask(const Readings& readings, Time from, Time until, MeterFacts facts = {},
                  Time bucket_length = INT64_MAX) {
  Answer answer;
  const MeterTrack::Context context{{Kind::real, facts}, &answer};
  std::map<uint64_t, std::span<const Reading>> buckets;
  for (const Reading& one : readings) {
    auto& bucket = buckets[static_cast<uint64_t>(one.time / bucket_length) * 0x9E3779B97F4A7C15];
    bucket = {bucket.empty() ? &one : bucket.data(), bucket.size() + 1};
  }
  MeterTrack track;
  const Bytes key = "group";
  for (const auto& [bucket, all] : buckets)
    for (const Reading& one : all) {
      if (one.time < from || one.time >= until) continue;
      const Word value = word_of(one.shown);
      const double plain = track.add(context, bucket, &key, {&one.time, 1}, {&value, 1});
      answer.total += plain;
      answer.bytes_max = std::max(answer.bytes_max, track.bytes());
    }
  for (; track.is_reading(EdgeSide::before) || track.is_reading(EdgeSide::after); track.deepen(context))
    for (const EdgeSide side : {EdgeSide::before, EdgeSide::after})
      for (const auto& [bucket, all] : buckets)
        for (size_t i = 0; i < all.size(); ++i) {
          const Reading& one = all[side == EdgeSide::before ? all.size() - 1 - i : i];
          if (side == EdgeSide::before ? one.time >= from : one.time < until) continue;
          if (!track.wants(side, one.time)) break;
          track.add_edge(context, side, bucket, {one.time, word_of(one.shown)});
          ++answer.edges;
        }
  track.finish(context);
  return answer;
}

Readings series_of(Time interval, int count, auto value_at) {
  Readings readings;
  for (int i = 0; i < count; ++i) readings.push_back({i * interval, static_cast<double>(value_at(i)), 0});
  return readings;
}

inline Readings hourly(std::initializer_list<double> values) {
  Readings readings;
  for (const double value : values) readings.push_back({std::ssize(readings) * kHour, value, 0});
  return readings;
}

// The total of all readings, if it is in doubt.
inline std::optional<double> doubted(const Readings& readings, MeterFacts facts = {}) {
  const Answer answer = ask(readings, 0, INT64_MAX, facts);
  return answer.doubts.empty() ? std::nullopt : std::optional(answer.total);
}

inline bool is_same(double a, double b) { return std::abs(a - b) < 1e-4; }

}  // namespace ringlet::series::meter_model
