// Heat travels in the replies to heartbeats. A busy shard sends extra ones, because the regular ones are seconds apart.
#include "core/replication/warm_up.h"

#include <algorithm>
#include <utility>

#include "core/base/ring_limits.h"
#include "core/replication/replicas.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {

CacheHeat WarmUp::own_heat() {
  const BlockCache::Counts counts = context_.shard().engine.cache_counts();
  meter_.sample(context_.now(), counts.hits + counts.misses, counts.disk_reads);
  return meter_.heat();
}

// The token decides, so that each step of a read comes to the same choice.
NodeSet WarmUp::cold_replicas(const Placement& placement, Token token) {
  const Ring& ring = placement.ring();
  const auto heat_of = [&](NodeIndex index) {
    const RingNode& node = ring.node(index);
    return context_.is_self(node) ? own_heat() : detector_.health().heat(node.id);
  };
  const std::span<const NodeIndex> owners = placement.replicas_of(token).owners;
  uint16_t least = kPermille;
  for (const NodeIndex index : owners)
    if (!detector_.health().is_silent(ring.node(index).id)) least = std::min(least, heat_of(index).miss_permille);
  NodeSet cold;
  for (const NodeIndex index : owners)
    cold[index.raw] = static_cast<uint64_t>(token.raw) % kPermille >= served_permille(heat_of(index), least);
  return cold;
}

void WarmUp::warm(const RingRef& ring, const NodeSet& replicas, const TableId& table, const ReadRange& range,
                  uint32_t rows) {
  constexpr uint32_t kWarmingReadsMax = 16;
  // Large rows need a permit (replication_load.h), which a read that nobody waits for must not take from a client's.
  if (replicas.none() || replicas_.load().expected_page_bytes(table, true) > kOrdinaryPageBytesMax) return;
  for (size_t index = 0; index < ring->nodes().size() && warming_reads_ < kWarmingReadsMax; ++index) {
    if (!replicas[index] || detector_.health().is_silent(ring->nodes()[index].id)) continue;
    ++warming_reads_;
    PageCommand command{.table = table, .range = range, .rows_max = rows, .digest = true, .traffic = Traffic::bulk};
    command.range.counts = nullptr;
    context_.background.spawn(send_warming_read(ring, NodeIndex{static_cast<uint16_t>(index)}, std::move(command)));
  }
}

Task<void> WarmUp::send_warming_read(RingRef ring, NodeIndex replica, PageCommand command) {
  (void)co_await replicas_.read(ring->node(replica), command, context_.now() + seconds(kPeerSecondsMax));
  --warming_reads_;
}

void WarmUp::note_read(const NodeId& peer) {
  constexpr uint32_t kReadsPerRequest = 64;
  constexpr Duration kInterval = millis(250);
  Peer& state = peers_[peer];
  if (++state.reads < kReadsPerRequest || state.is_requesting || context_.now() < state.requested + kInterval) return;
  state = {.requested = context_.now(), .is_requesting = all_report_heat(context_)};
  if (state.is_requesting) context_.background.spawn(request_heat(peer));
}

Task<void> WarmUp::request_heat(NodeId peer) {
  if (!context_.stopping) (void)co_await detector_.heartbeat(peer);
  peers_[peer].is_requesting = false;
}

}  // namespace ringlet
