// FutureDataHint: whether this node or a peer may hold data whose write timestamps are over a minute in the future. It decides only
// whether looking for such data is worth a read. Any thread may use it.
#pragma once

#include <atomic>

#include "core/env/clock.h"

namespace ringlet {

class FutureDataHint {
 public:
  static constexpr int64_t kAheadMicrosMin = 60'000'000;

  // Both must be repeated while the data exists.
  void note_here(Instant now) { here_until_ = (now + kLasts).nanos; }
  void note_on_peer(Instant now) { on_peer_until_ = (now + kLasts).nanos; }

  bool is_here(const Clock& clock) const { return lasts(here_until_, clock); }
  bool is_anywhere(const Clock& clock) const { return is_here(clock) || lasts(on_peer_until_, clock); }

 private:
  static constexpr Duration kLasts = seconds(70);  // covers the data's last minute in the future
  static bool lasts(int64_t until, const Clock& clock) { return until != INT64_MIN && clock.now().nanos < until; }

  std::atomic<int64_t> here_until_{INT64_MIN}, on_peer_until_{INT64_MIN};
};

}  // namespace ringlet
