// Which senders may wait for a shared sync: only those that paused after their last answer. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "core/base/checksum.h"
#include "core/env/clock.h"

namespace ringlet::ingest {

// A shorter silence may be just the round trip of a slow link.
inline bool has_paused(Duration since_answer) { return since_answer >= millis(500); }

// HTTP clients may open a connection for each request, so their addresses identify them.
class SenderPace {
 public:
  void answered(std::string_view address, Instant now) {
    answered_.resize(kSlots);
    answered_[slot_of(address)] = now;
  }
  bool may_wait(std::string_view address, Instant now) const {
    return !answered_.empty() && has_paused(now - answered_[slot_of(address)]);
  }

 private:
  static constexpr size_t kSlots = 4096;  // senders that share one only wait less often
  static size_t slot_of(std::string_view address) { return static_cast<size_t>(hash64(address) % kSlots); }

  std::vector<Instant> answered_;
};

}  // namespace ringlet::ingest
