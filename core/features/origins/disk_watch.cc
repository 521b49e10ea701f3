// The disks of peers are known from their heartbeats.
#include "core/features/origins/disk_watch.h"

#include <algorithm>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/env/disk_timer.h"
#include "core/features/health/health_monitor.h"
#include "core/membership/ring_keeper.h"
#include "core/node/node.h"
#include "core/storage/metadata/store_timer.h"

namespace ringlet {
namespace {

constexpr Duration kDiskLooksApartMax = seconds(60);  // a longer pause is time without rules

struct DiskLoss {
  Duration lost;
  bool rejects;
  std::string cause;
};

}  // namespace

Task<void> DiskWatch::look() {
  const RingRef ring = co_await node_.catalog().ring();
  const Instant now = node_.env().clock.now();
  const Duration passed = std::min(now - std::min(now, std::exchange(looked_at_, now)), kDiskLooksApartMax);
  const Duration stalled_before = std::exchange(stalled_, disk_timer_of(node_.local()).log_stalled());
  const std::string own = ring ? "the disk of " + node_.info().address : "the disk";
  std::vector<DiskLoss> losses;
  if (node_.local().reserve().full())
    losses.push_back({passed, true, own + " is full"});
  else if (const Finding* finding = node_.service<HealthMonitor>().latest().against_writes())
    losses.push_back({passed, true, own + " rejects writes (see the finding " + finding->code + ")"});
  else if (passed.nanos > 0 && stalled_ > stalled_before)
    losses.push_back({{stalled_.nanos - stalled_before.nanos}, false, own + " has stalled"});
  if (ring)
    for (const RingNode& peer : ring->nodes()) {
      if (peer.id == node_.info().host_id || peer.is_witness()) continue;
      const RingKeeper::Sight sight = node_.ring_keeper().sight_of(peer.id);
      if (sight.answers && (sight.is_full || sight.pace.stall_ms != 0))
        losses.push_back(
            {passed, sight.is_full, "the disk of " + peer.address + (sight.is_full ? " is full" : " has stalled")});
    }
  if (losses.empty()) co_return;
  std::ranges::sort(losses, std::ranges::greater(), &DiskLoss::lost);
  of_any_.add(now, losses[0].lost, losses[0].rejects, losses[0].cause);
  if (losses.size() > 1)
    of_two_.add(now, losses[1].lost, losses[1].rejects, losses[0].cause + " and " + losses[1].cause);
}

}  // namespace ringlet
