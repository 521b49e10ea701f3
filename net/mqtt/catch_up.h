// CatchUp: whether a bridge is still sending what it queued before it connected. Pure.
//
// Mosquitto queues all retained messages again at each attempt to connect, and sets the same flags on them as on live ones. The pace
// helps to tell them apart: a queue comes in bursts, as fast as it is acknowledged.
//
// Always holds
//   - it ends once the node has waited kWaitMax in all since the last burst, or after kLongest, and never begins again
//   - the time that the node itself takes to store messages is not waiting
#pragma once

#include "core/env/clock.h"

namespace ringlet::mqtt {

class CatchUp {
 public:
  static constexpr Duration kWaitMax = seconds(2), kLongest = seconds(300), kBurstGapMax = millis(5);
  static constexpr int kBurstMessages = 16;  // Mosquitto has 20 in flight

  void begin(Instant now) {
    is_on_ = true;
    began_ = now;
  }
  bool is_on() const { return is_on_; }
  // For each message. `waited`: for how long the node had nothing of this connection to store.
  bool includes_next(Duration waited, Instant now) {
    if (!is_on_) return false;
    waited_.nanos += waited.nanos;
    is_on_ = waited_ < kWaitMax && now - began_ < kLongest;
    in_burst_ = waited > kBurstGapMax ? 1 : in_burst_ + 1;
    if (in_burst_ == kBurstMessages) {
      in_burst_ = 0;
      waited_ = {};
    }
    return is_on_;
  }

 private:
  bool is_on_ = false;
  Instant began_ = {};
  Duration waited_ = {};
  int in_burst_ = 0;
};

}  // namespace ringlet::mqtt
