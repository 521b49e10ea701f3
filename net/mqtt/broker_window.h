// BrokerWindow: how many of a broker's messages may wait for one sync. Pure.
//
// A broker stops sending at its limit of unacknowledged messages, which is 20 in Mosquitto, and does not say what that limit is.
//
// Always holds: outside a probe, fewer messages wait than the broker has already had in flight, so waiting never stalls it.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/env/clock.h"

namespace ringlet::mqtt {

class BrokerWindow {
 public:
  // Waiting messages count against the broker's queue if the connection breaks.
  static constexpr size_t kWaitingMax = 128;
  // Evenly spaced messages never reveal the window. A probe does, and stalls only a broker whose window is smaller.
  static constexpr size_t kProbedMessages = 16;
  static constexpr Duration kProbeFor = seconds(2), kProbeEvery = seconds(120);

  // After each message. `waiting` of those `in_flight` are not being stored yet.
  bool may_wait(size_t waiting, size_t in_flight, Instant now) {
    seen_ = std::max(seen_, in_flight);
    if (now >= next_probe_) {
      probe_end_ = now + kProbeFor;
      next_probe_ = now + kProbeEvery;
    }
    return waiting < std::clamp(seen_, now < probe_end_ ? kProbedMessages : size_t{1}, kWaitingMax);
  }

 private:
  size_t seen_ = 0;
  Instant probe_end_ = {}, next_probe_ = {};
};

}  // namespace ringlet::mqtt
