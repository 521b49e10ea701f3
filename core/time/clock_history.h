// How old a row really is, although the clock has jumped since it was written or only this node believes the time. Pure.
#pragma once

#include <optional>
#include <vector>

#include "core/base/types.h"

namespace ringlet {

// The wall clock was set, or jumped forward, so rows that were stamped before look older than they are.
struct ClockStep {
  static constexpr int64_t kWasUnset = INT64_MAX;
  // Whether the new time may be the wrong one. If so, the step must not age the rows from before `stamps_from` either. Frozen values.
  enum class Doubt : uint8_t {
    none = 0,
    until_trusted = 1,  // no time source has confirmed it
    lasting = 2,        // it contradicts a time that was trusted, with no restart in between
  };
  Timestamp stamps_from;  // the first timestamp that the wrong clock may have given
  Timestamp at;           // by the new time
  int64_t micros = 0;     // how far it jumped. kWasUnset: the rows count as written at `at`
  Doubt doubt = Doubt::none;
  friend bool operator==(const ClockStep&, const ClockStep&) = default;
};

struct ClockReading {
  Timestamp wall;
  int64_t monotonic_micros = 0;
  Timestamp newest_stamp;  // that the node has given or taken as the time
  bool is_behind_data = false, is_trusted = false;
  // Set on a node without peers, whose clock nothing else checks: the latest time at which it is known to have run.
  std::optional<Timestamp> alone_ran_until;
};

// The steps of this node's clock. It is stored, because the rows that it speaks of outlive a restart.
class ClockHistory {
 public:
  static constexpr size_t kStepsMax = 32, kDoubtedStepsMax = 8;

  // Returns true if the stored part has changed.
  bool observe(const ClockReading& reading);
  // The timestamp below which rows are older than `max_age_micros` at `now`.
  Timestamp aged_below(Timestamp now, int64_t max_age_micros) const;
  // Whether a clock that is so far behind this one has merely not followed the steps that are in doubt.
  bool explains_lag(int64_t lag_micros) const;

  std::vector<ClockStep> steps;         // oldest first
  std::optional<Timestamp> unset_from;  // the clock is not set yet, and has given timestamps from here on

 private:
  void add(ClockStep step);
  bool add_time_off(const ClockReading& first);
  bool confirm_steps();

  std::optional<ClockReading> last_;
  Timestamp unchecked_from_;  // the clock has been neither trusted nor stepped since
  bool was_trusted_ = false;  // since the start
};

// A node's own time, held back so that one wrong clock in a ring removes nothing: it is never later than what a second node's clock shows,
// or has shown and monotonic time has carried forward since.
class AgreedTime {
 public:
  explicit AgreedTime(Timestamp stored = Timestamp{0}) : agreed_(stored) {}
  // `latest_peer`: the latest time among the peers that respond.
  Timestamp advance(Timestamp own, std::optional<Timestamp> latest_peer, int64_t monotonic_micros);
  Timestamp last() const { return agreed_; }

 private:
  Timestamp agreed_;
  std::optional<int64_t> at_;
};

}  // namespace ringlet
