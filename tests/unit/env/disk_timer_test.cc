// What makes a disk slow, and what does not.
#include "core/env/disk_timer.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

struct TimedSyncs {
  void add(int count, Duration took, uint64_t bytes = 100) {
    for (int i = 0; i < count; ++i) history.add(now = now + took, took, bytes);
  }
  [[nodiscard]] bool is_slow() const { return history.pace(now).is_slow(); }
  SyncHistory history;
  Instant now{};
};

}  // namespace

TEST_CASE("a short run of slow fsyncs, large fsyncs and one long pause do not make a disk slow") {
  TimedSyncs syncs;
  syncs.add(40, millis(400));
  CHECK_FALSE(syncs.is_slow());
  syncs.add(200, millis(400), 1U << 20U);
  CHECK_FALSE(syncs.is_slow());
  syncs.add(1, seconds(300));
  CHECK_FALSE(syncs.is_slow());
}

TEST_CASE("a slow disk stays so through a few quick fsyncs, and is forgotten after ten idle minutes") {
  TimedSyncs syncs;
  syncs.add(120, millis(400));
  syncs.add(10, millis(5));
  CHECK(syncs.is_slow());
  syncs.add(3, seconds(6));
  syncs.now = syncs.now + seconds(601);
  CHECK_FALSE(syncs.is_slow());
  syncs.add(1, millis(400));
  CHECK_FALSE(syncs.is_slow());
}

}  // namespace ringlet
