// ExcursionModel: the times at which a freezer really was warm, derived from its readings alone. It shares no code with the product.
//
// An excursion lasts from a warm reading until the next cold one. Each that is longer than `for_ms` must be confirmed exactly once, and
// nothing else may be confirmed. A confirmed alert must end once its freezer is cold. An unconfirmed one need not, because a hub
// that loses power while its disk is full forgets it.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/alert_scene.h"

namespace ringlet::sim {

class ExcursionModel {
 public:
  static constexpr int kWarm = 5, kCold = -20;
  explicit ExcursionModel(int64_t for_ms) : for_ms_(for_ms) {}

  alerts::Rule rule(std::string keyspace, int64_t late_ms) const {
    return {.name = name(),
            .to = {"ops"},
            .keyspace = std::move(keyspace),
            .table = "f",
            .column = "v",
            .limit = -15,
            .for_ms = for_ms_,
            .every_ms = 4000,
            .late_ms = late_ms};
  }

  // In the order of their times. `stored_ms` is when the write was acknowledged: until then, the previous value seemed to hold.
  void add(const std::string& sensor, int64_t time_ms, int value, int64_t stored_ms) {
    std::vector<Excursion>& all = excursions_["s=" + sensor];
    const bool was_warm = is_open(all);
    if (value == kWarm && !was_warm) all.push_back({time_ms});
    if (value != kWarm && was_warm) all.back() = {all.back().start_ms, time_ms, stored_ms};
  }

  bool is_warm(const std::string& sensor) const {
    const auto found = excursions_.find("s=" + sensor);
    return found != excursions_.end() && is_open(found->second);
  }
  // A lost reading may or may not have been evaluated, so its sensor is not judged.
  void exclude(const std::string& sensor) {
    excursions_.erase("s=" + sensor);
    excluded_.insert("s=" + sensor);
  }

  // Both return an example, or "".
  std::string missed(const AlertReceiver& receiver) const {
    for (const auto& [series, all] : excursions_)
      for (const Excursion& one : all) {
        const auto is_its_report = [&](const ReceivedChange& change) { return excursion_of(change) == &one; };
        if (one.end_ms - one.start_ms > for_ms_ && std::ranges::none_of(receiver.changes, is_its_report))
          return name() + ' ' + series + " from " + timestamp_text(one.start_ms);
      }
    std::map<std::string, bool> is_firing;
    for (const ReceivedChange& change : receiver.changes)
      if (change.rule == name()) is_firing[sensor_of(change)] = is_confirmation(change);
    for (const auto& [series, all] : excursions_)
      if (is_firing[series] && !is_open(all)) return "the end of " + name() + ' ' + series;
    return {};
  }
  std::string invented(const AlertReceiver& receiver) const {
    std::map<const Excursion*, int> reports;
    for (const ReceivedChange& change : receiver.changes) {
      if (!is_confirmation(change) || excluded_.contains(sensor_of(change))) continue;
      const Excursion* const one = excursion_of(change);
      if (one == nullptr || ++reports[one] > 1)
        return name() + ' ' + change.series + (one != nullptr ? " again at " : " at ") + timestamp_text(change.time_ms);
    }
    return {};
  }

 private:
  struct Excursion {
    int64_t start_ms = 0, end_ms = INT64_MAX, seen_end_ms = INT64_MAX;
  };
  static bool is_open(const std::vector<Excursion>& all) { return !all.empty() && all.back().end_ms == INT64_MAX; }
  static std::string sensor_of(const ReceivedChange& change) {
    return change.series.substr(0, change.series.find(','));
  }
  std::string name() const { return for_ms_ == 0 ? "spike" : "warm"; }
  bool is_confirmation(const ReceivedChange& change) const {
    return change.rule == name() && change.state == "firing" && !change.is_unconfirmed &&
           change.series != alerts::kFailureSeries;
  }
  const Excursion* excursion_of(const ReceivedChange& change) const {
    const auto series = excursions_.find(sensor_of(change));
    if (!is_confirmation(change) || series == excursions_.end()) return nullptr;
    for (const Excursion& one : series->second)
      if (one.start_ms + for_ms_ <= change.time_ms && change.time_ms <= one.seen_end_ms) return &one;
    return nullptr;
  }

  int64_t for_ms_;
  std::map<std::string, std::vector<Excursion>> excursions_;
  std::set<std::string> excluded_;
};

}  // namespace ringlet::sim
