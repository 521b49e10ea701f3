// RingLock: holds the lock of every node that responds (core/features/jobs/ring_jobs.h) while a rolling command runs.
//
// Always holds
//   - all clients take the locks in the order of the ring's nodes, so of two that start together exactly one gets them
//   - a thread renews them, because a step may wait for an operator or a shell command
//   - a node that is down, or whose release has no lock, does not stop the command
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "cli/rolling/ring_client.h"

namespace ringlet::cli {

class RingLock {
 public:
  explicit RingLock(const RingClient& ring);  // which outlives this
  RingLock(const RingLock&) = delete;
  RingLock& operator=(const RingLock&) = delete;
  ~RingLock();

  // Waits as long as the lock of a killed command lasts. Errc::busy if another command or a job still excludes it then.
  Status acquire();
  Status try_acquire();  // without waiting

 private:
  Status try_to_hold() const;
  void release() const;
  void keep_renewing();

  const RingClient& ring_;
  const std::string holder_;
  std::mutex mutex_;  // guards is_ending_
  std::condition_variable ending_;
  bool is_ending_ = false;
  std::thread renewer_;
};

}  // namespace ringlet::cli
