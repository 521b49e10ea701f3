// QueryPlaces: each running query has a place, which stands for an equal part of the query memory.
//
// Always holds
//   - the queries that are parked, because they wait for their clients, share one place and fit into its memory
#pragma once

#include "core/env/event.h"
#include "core/env/task.h"
#include "net/http/limits.h"

namespace ringlet::http {

class QueryPlaces {
 public:
  static_assert(kInfluxqlRunningMax > 1);
  explicit QueryPlaces(size_t bytes) : place_bytes_(bytes / kInfluxqlRunningMax) {}
  size_t place_bytes() const { return place_bytes_; }
  Semaphore::Acquire acquire() { return places_.acquire(); }
  void release() { places_.release(); }

  // Gives up the caller's place. False: there is no room for the `bytes` that it holds.
  bool park(size_t bytes) {
    MUST(bytes > 0);
    if (parked_bytes_ != 0) {
      if (parked_bytes_ + bytes > place_bytes_) return false;
      release();
    }
    parked_bytes_ += bytes;
    return true;
  }

  Task<void> resume(size_t bytes) {
    const bool shares_place = parked_bytes_ != bytes;
    if (shares_place) co_await acquire();
    parked_bytes_ -= bytes;
    if (shares_place && parked_bytes_ == 0) release();
  }

 private:
  const size_t place_bytes_;
  Semaphore places_{kInfluxqlRunningMax};
  size_t parked_bytes_ = 0;
};

}  // namespace ringlet::http
