// QueueProbe: through which time one connection has received and stored all that its broker had. Pure.
//
// MQTT does not show a broker's queue. But a broker answers a ping after the messages that it could send by then, and one that has a
// queue keeps its window of unacknowledged messages full. So a ping that finds the window half empty proves that nothing was queued.
//
// Always holds
//   - a time is confirmed only after the messages that came before its ping's answer are stored
//   - a queue forms only while messages are not taken. After one proof, prompt answers are enough until something stalls
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/env/clock.h"

namespace ringlet::mqtt {

class QueueProbe {
 public:
  static constexpr Duration kPauseWhileBehind = millis(900), kPromptWithin = seconds(5);
  // Steady traffic on a link with a long delay can look like a queue for ever.
  static constexpr Duration kDrainingMax = seconds(3600);

  bool is_caught_up(Instant now) const { return is_caught_up_ && (!probe_ || now <= sent_at_ + kPromptWithin); }
  bool is_due(Instant now, Duration pause) const {
    return !probe_ && (!draining_since_ || now >= sent_at_ + (is_caught_up_ ? pause : kPauseWhileBehind));
  }

  // `unacknowledged` counts the messages whose acknowledgements have not been put before the ping.
  void note_ping(Instant now, size_t unacknowledged, bool is_subscribed) {
    ++pings_;
    if (probe_ || !is_subscribed) return;
    probe_ = Probe{.ping = pings_, .in_flight = unacknowledged};
    sent_at_ = now;
    if (!draining_since_ || is_caught_up_) draining_since_ = now;
  }
  void note_pong() {
    if (++pongs_ > pings_) pongs_ = pings_;
    if (probe_ && !probe_->arrived && pongs_ >= probe_->ping) probe_->arrived = arrived_;
  }
  // `unacknowledged` includes this message if it needs an acknowledgement.
  void note_message(bool needs_ack, size_t unacknowledged) {
    ++arrived_;
    window_ = std::max(window_, unacknowledged);
    if (needs_ack && probe_ && !probe_->arrived) ++probe_->in_flight;
  }
  void note_settled() { ++settled_; }

  // Ends a probe that is complete. Returns the time through which it confirms the deliveries.
  std::optional<Instant> take_confirmation(Instant now) {
    if (!probe_ || !probe_->arrived || settled_ < *probe_->arrived) return std::nullopt;
    const size_t in_flight = probe_->in_flight;
    is_caught_up_ = is_caught_up(now) || 2 * in_flight <= window_ || now >= *draining_since_ + kDrainingMax;
    probe_.reset();
    return is_caught_up_ ? std::optional(sent_at_) : std::nullopt;
  }

 private:
  struct Probe {
    uint64_t ping = 0;
    size_t in_flight = 0;                  // as the broker saw it when the ping arrived
    std::optional<uint64_t> arrived = {};  // the messages before the answer
  };

  std::optional<Probe> probe_;
  std::optional<Instant> draining_since_;  // none: there has been no probe
  Instant sent_at_ = {};
  uint64_t pings_ = 0, pongs_ = 0, arrived_ = 0, settled_ = 0;
  size_t window_ = 0;  // the broker's is at least so large
  bool is_caught_up_ = false;
};

}  // namespace ringlet::mqtt
