// Keeps the last status of each peer.
#include "core/features/uplink/scheduler/replicas.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr Duration kWriteLag = millis(500);  // between the replicas of one write
constexpr Duration kSilence = seconds(10);   // a peer that did not respond is not asked for so long
// Longer than the longest backoff, so that a peer finds the target again after an outage before its rows are taken over.
constexpr Duration kTakeOverAfter = seconds(120);

}  // namespace

bool may_have_backlog(const RingNode& node) { return node.state != RingNode::State::dead && !node.is_witness(); }

void ReplicaStatus::add(const ReplicaStatus& more) {
  is_failing = is_failing || more.is_failing;
  is_copying = is_copying || more.is_copying;
  buffer_age = std::max(buffer_age, more.buffer_age);
  spilled.add(more.spilled);
  floor = std::min(floor, more.floor);
  settled += more.settled;
}

bool ReplicaTracker::heard(const NodeId& node, const ReplicaStatus& status, Instant asked, bool is_failing_here) {
  Peer& peer = peers_[node];
  const bool has_advanced = status.settled > peer.status.settled;
  peer.status = status;
  peer.asked = asked;
  peer.failing_since = status.is_failing && !is_failing_here ? std::min(peer.failing_since, asked) : kNever;
  peer.is_active = peer.failing_since == kNever || asked - peer.failing_since < kTakeOverAfter;
  return has_advanced;
}

void ReplicaTracker::missed(const NodeId& node, Instant now) {
  Peer& peer = peers_[node];
  peer.is_active = false;
  peer.silent_until = now + kSilence;
}

bool ReplicaTracker::is_worth_asking(const NodeId& node, Instant now) const {
  const auto peer = peers_.find(node);
  return peer == peers_.end() || now >= peer->second.silent_until;
}

bool ReplicaTracker::is_active(const RingNode& node) const {
  const auto peer = peers_.find(node.id);
  return may_have_backlog(node) && (peer == peers_.end() || peer->second.is_active);
}

bool ReplicaTracker::are_all_active(const Ring& ring) const {
  return std::ranges::all_of(ring.nodes(),
                             [this](const RingNode& node) { return !may_have_backlog(node) || is_active(node); });
}

std::optional<NodeId> ReplicaTracker::sender_of(const Placement& placement, Token token) const {
  for (const NodeIndex owner : placement.replicas_of(token).owners) {
    const RingNode& node = placement.ring().node(owner);
    if (node.id == self_) break;
    if (is_active(node)) return node.id;
  }
  return std::nullopt;
}

bool ReplicaTracker::has_passed(const NodeId& node, const RowSpan& rows, Instant arrived, bool is_copy) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end()) return false;
  const ReplicaStatus& status = peer->second.status;
  if (is_copy) return peer->second.asked > arrived && !status.is_copying;
  const bool may_be_in_files = status.spilled.first <= rows.last && rows.first <= status.spilled.last;
  return !may_be_in_files && peer->second.asked - status.buffer_age > arrived + kWriteLag;
}

bool ReplicaTracker::have_all_passed(const Ring& ring, const RowSpan& rows, Instant arrived, bool is_copy) const {
  return std::ranges::all_of(ring.nodes(), [&](const RingNode& node) {
    return node.id == self_ || !is_active(node) || has_passed(node.id, rows, arrived, is_copy);
  });
}

}  // namespace ringlet
