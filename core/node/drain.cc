// Peers learn of the drain from the reply to their next heartbeat, which every release understands.
#include "core/node/drain.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

constexpr Duration kTransferWithin = millis(600);
constexpr Duration kPeersHearWithin = millis(kPeerGreetingMillis + 200);

// The responsive voters. Those that serve no clients come last, because they may be stopping too.
std::vector<RingNode> successors(Node& node, const Replicas& replicas) {
  std::vector<RingNode> found;
  for (const RingNode& peer : replicas.ring()->nodes())
    if (!replicas.is_self(peer) && node.catalog().members().voters.contains(peer.id) &&
        !replicas.health().is_silent(peer.id))
      found.push_back(peer);
  std::ranges::partition(found, [&](const RingNode& peer) {
    return !peer.is_witness() && replicas.health().serves_clients(peer.id) == true;
  });
  return found;
}

Task<void> transfer_leadership(Node& node, std::vector<RingNode> candidates, Instant deadline) {
  Catalog& catalog = node.catalog();
  const Clock& clock = node.env().clock;
  if (!catalog.leads() || candidates.empty()) co_return;
  // This node's vote may be needed until the new leader is known.
  const auto has_new_leader = [&catalog] { return !catalog.leads() && catalog.leader().has_value(); };
  Instant try_next = clock.now();
  for (size_t tries = 0; !has_new_leader() && clock.now() < deadline;) {
    if (catalog.leads() && clock.now() >= try_next) {
      (void)co_await catalog.hand_over(candidates[tries++ % candidates.size()].id);
      try_next = clock.now() + kTransferWithin;
    }
    if (!has_new_leader()) co_await catalog.wait_for_news(catalog.leads() ? std::min(try_next, deadline) : deadline);
  }
  for (const RingNode& voter : candidates)
    if (catalog.leader() == voter.id)
      node.env().log.info("ring", "transferred Raft leadership to node " + voter.address);
}

// Quorums need this node until its partner has noticed the drain and has marked it stale.
bool waits_for_partner(const Replicas& replicas) {
  const Ring& ring = *replicas.ring();
  const RingNode* partner = partner_of(ring, replicas.member().info.host_id);
  return ring.witness() && !ring.stale_node() && partner != nullptr && partner->copy == RingNode::Copy::current &&
         !replicas.health().is_silent(partner->id);
}

}  // namespace

Task<void> drain(Node& node, bool has_clients) {
  const Instant began = node.env().clock.now();
  node.ring_keeper().set_serves_clients(false);
  const Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  if (replicas == nullptr || replicas->ring()->nodes().size() == 1) co_return;
  co_await transfer_leadership(node, successors(node, *replicas), began + kDrainWithin);
  const Clock& clock = node.env().clock;
  while (waits_for_partner(*replicas) && clock.now() < began + kDrainWithin)
    co_await Executor::current()->sleep_until(clock.now() + millis(50));
  if (has_clients) co_await Executor::current()->sleep_until(began + kPeersHearWithin);
}

}  // namespace ringlet
