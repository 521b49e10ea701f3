// StoreRetries: the one place that decides whether and when a request to an S3 store or a web server is repeated.
//
// Only transient errors are retried, after pauses that double, and for no longer than StoreUse::retry_seconds after the first failure.
#pragma once

#include <chrono>
#include <optional>

#include "core/features/stores/object_store.h"

namespace ringlet::client {

// The pause before the next attempt, `elapsed` after the first of `failures` in a row. None: the request has failed for good.
std::optional<std::chrono::milliseconds> retry_pause(int failures, std::chrono::milliseconds elapsed,
                                                     std::chrono::seconds patience);

class StoreRetries {  // of one request
 public:
  explicit StoreRetries(const StoreUse& use) : use_(use) {}

  // Calls `attempt`, which returns a Result, until it succeeds or may not be repeated. Blocks its thread meanwhile.
  template <class Attempt>
  auto run(const Attempt& attempt) -> decltype(attempt()) {
    while (true) {
      auto done = attempt();
      if (done) return done;
      TRY_STATUS(pause_after(done.error()));
    }
  }

 private:
  Status pause_after(const Error& error);  // returns the error that ends the request

  const StoreUse use_;
  int failures_ = 0;
  std::chrono::steady_clock::time_point first_failure_;
};

}  // namespace ringlet::client
