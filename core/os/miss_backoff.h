// MissBackoff: whether a read tries the page cache before it queues for the medium. A try that misses is a system call that starts the device for
// one block; reads that queue start it once for all of a turn, and find what is cached as well. So each miss doubles the number of reads that
// do not try, up to kPauseMax, and each hit halves it.
// Any thread may call; calls at the same time may lose an update, which costs a try.
#pragma once

#include <algorithm>
#include <atomic>

namespace ringlet {

class MissBackoff {
 public:
  static constexpr unsigned kPauseMax = 63;  // reads

  bool tries_now() {
    const unsigned left = left_.load(kRelaxed);
    if (left > 0) left_.store(left - 1, kRelaxed);
    return left == 0;
  }
  void hit() { pause_.store(pause_.load(kRelaxed) / 2, kRelaxed); }
  void missed() {
    const unsigned pause = std::min(2 * pause_.load(kRelaxed) + 1, kPauseMax);
    pause_.store(pause, kRelaxed);
    left_.store(pause, kRelaxed);
  }

 private:
  static constexpr auto kRelaxed = std::memory_order_relaxed;
  std::atomic<unsigned> pause_{0}, left_{0};
};

}  // namespace ringlet
