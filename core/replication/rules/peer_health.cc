// The transitions of a PeerState. They keep the counts of silent and full peers equal to what the states say.
#include "core/replication/rules/peer_health.h"

#include <utility>

#include "core/base/must.h"

namespace ringlet {

const PeerState& PeerHealth::state(const NodeId& node) const {
  static constexpr PeerState kUnknown{};
  const auto found = peers_.find(node);
  return found == peers_.end() ? kUnknown : found->second;
}

void PeerHealth::record_timeout(const NodeId& node) {
  if (!std::exchange(peers_[node].is_silent, true)) ++silent_count_;
  MUST(silent_count_ <= peers_.size());
}

void PeerHealth::clear_silence(const NodeId& node) {
  const auto found = peers_.find(node);
  if (found == peers_.end() || !found->second.is_silent) return;
  MUST(silent_count_ > 0);
  --silent_count_;
  PeerState& peer = found->second;
  peer.is_silent = peer.is_stranger = false;
  peer.missed_heartbeats = 0;
}

void PeerHealth::record_heartbeat(const NodeId& node, const std::optional<PeerReport>& report) {
  record_reply(node);
  PeerState& peer = peers_[node];
  peer.report_is_fresh = report.has_value();
  if (!report) return;
  if (peer.report.is_full) --full_count_;
  if (peer.report.heat.is_warming) --warming_count_;
  peer.report = *report;
  if (peer.report.heat.is_warming) ++warming_count_;
  if (peer.report.is_full) ++full_count_;
  MUST(full_count_ <= peers_.size());
}

void PeerHealth::record_missed_heartbeat(const NodeId& node, bool by_stranger) {
  record_timeout(node);
  PeerState& peer = peers_[node];
  if (!peer.is_down()) ++peer.missed_heartbeats;
  peer.is_stranger = by_stranger;
  peer.report_is_fresh = false;
}

NodeSet PeerHealth::down(const Ring& ring) const {
  NodeSet nodes;
  for (const auto& [node, peer] : peers_)
    if (const auto index = peer.is_down() ? ring.find(node) : std::nullopt) nodes.set(index->raw);
  return nodes;
}

std::vector<NodeId> PeerHealth::silent() const {
  std::vector<NodeId> nodes;
  for (const auto& [node, peer] : peers_)
    if (peer.is_silent) nodes.push_back(node);
  MUST(nodes.size() == silent_count_);
  return nodes;
}

DiskLevel PeerHealth::disk(const NodeId& node) const {
  const PeerState& peer = state(node);
  return peer.is_down() ? DiskLevel::fine : peer.report.disk;
}

std::optional<bool> PeerHealth::serves_clients(const NodeId& node) const {
  const PeerState& peer = state(node);
  return peer.report_is_fresh ? std::optional(peer.report.serves_clients) : std::nullopt;
}

DiskPace PeerHealth::pace(const NodeId& node) const {
  const PeerState& peer = state(node);
  return peer.report_is_fresh ? peer.report.pace : DiskPace{};
}

bool PeerHealth::may_hold_old_writes(const NodeId& node) const {
  const PeerState& peer = state(node);
  return !peer.report_is_fresh || peer.report.holds_old_writes;
}

}  // namespace ringlet
