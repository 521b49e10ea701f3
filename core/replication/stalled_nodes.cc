// Every read asks, so a peer that is well costs one load and no look at the clock.
#include "core/replication/stalled_nodes.h"

#include "core/env/disk_timer.h"

namespace ringlet {

constexpr Duration kStalledMarkLasts = seconds(7);  // two of the slowest heartbeats

void note_stalled(const ShardContext& context, NodeIndex peer) {
  context.member.stalled_until.at(peer.raw).store((context.now() + kStalledMarkLasts).nanos, std::memory_order_relaxed);
}

bool is_stalled(const ShardContext& context, const Ring& ring, NodeIndex node) {
  if (context.is_self(ring.node(node))) return is_own_disk_stalled(context);
  std::atomic<int64_t>& mark = context.member.stalled_until.at(node.raw);
  int64_t until = mark.load(std::memory_order_relaxed);
  if (until == 0) return false;
  if (context.now().nanos < until) return true;
  mark.compare_exchange_strong(until, 0, std::memory_order_relaxed);
  return false;
}

bool is_own_disk_stalled(const ShardContext& context) { return context.member.disk_timer.delays_requests(); }

}  // namespace ringlet
