// BrokerWindow: how many of a broker's messages may wait for one sync. Pure.
//
// A broker stops sending at its limit of unacknowledged messages or bytes, and does not say what that limit is. While it is stalled, its
// queue fills, and then it drops messages.
//
// Always holds: outside a probe, the broker has already sent a message while at least as many messages and bytes were unacknowledged as wait.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/env/clock.h"

namespace ringlet::mqtt {

struct Unacknowledged {
  size_t messages = 0, payload_bytes = 0;
};

class BrokerWindow {
 public:
  // Waiting messages count against the broker's queue if the connection breaks.
  static constexpr size_t kWaitingMax = 128;
  // Evenly spaced messages never reveal the window. A probe does, and stalls only a broker whose window is smaller.
  static constexpr size_t kProbedMessages = 16;
  static constexpr Duration kProbeFor = seconds(2), kProbeEvery = seconds(120);
  // A probe begins only after a sample with so few messages that its stall would not fill a queue of 1,000.
  static constexpr size_t kSampledMessagesMax = 50;
  static constexpr Duration kSampleFor = millis(250);

  // `earlier` excludes the message that has arrived.
  void note_arrival(Unacknowledged earlier, Instant now) {
    tolerated_.messages = std::max(tolerated_.messages, earlier.messages);
    tolerated_.payload_bytes = std::max(tolerated_.payload_bytes, earlier.payload_bytes);
    if (now < next_probe_) return;
    if (sampled_++ == 0) sample_end_ = now + kSampleFor;
    if (now < sample_end_) return;
    if (sampled_ <= kSampledMessagesMax) {
      probe_end_ = now + kProbeFor;
      next_probe_ = now + kProbeEvery;
    }
    sampled_ = 0;
  }

  bool may_wait(Unacknowledged waiting, Instant now) const {
    if (now < probe_end_ && waiting.messages < kProbedMessages) return true;
    return waiting.messages < kWaitingMax && waiting.messages <= tolerated_.messages &&
           waiting.payload_bytes <= tolerated_.payload_bytes;
  }

 private:
  Unacknowledged tolerated_;
  size_t sampled_ = 0;
  Instant sample_end_ = {}, probe_end_ = {}, next_probe_ = {};
};

}  // namespace ringlet::mqtt
