// A clock that stands where a test puts it.
#pragma once

#include "core/env/clock.h"

namespace ringlet {

struct SetClock final : Clock {
  int64_t at = int64_t{1'800'000'000} * 1'000'000;
  Instant mono{1};
  Instant now() const override { return mono; }
  Timestamp wall() const override { return Timestamp{at}; }
  uint64_t boot() const override { return 1; }
  void pass(Duration time) {
    mono = mono + time;
    at += time.nanos / 1000;
  }
};

}  // namespace ringlet
