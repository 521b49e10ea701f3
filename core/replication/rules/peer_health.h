// PeerHealth: what one shard knows about each peer: whether it responds, and what it last reported about itself. Pure.
//
// A peer that leaves a request unanswered is silent until it replies again, and reads ask it last. A peer that also misses two heartbeats is
// down and does not count as alive. If another node answers at the peer's address, that node is a stranger: the peer has lost its data or
// its address. core/replication/failure_detector.h sends the heartbeats.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/catalog/ring.h"
#include "core/env/disk_pace.h"
#include "core/replication/rules/cache_heat.h"
#include "core/replication/rules/disk_level.h"

namespace ringlet {

// What a peer reports in its reply to a heartbeat.
struct PeerReport {
  int64_t clock_ahead_s = 0;  // of this node's clock; negative if the peer's is behind
  uint16_t thousandths = 0;   // of its range transfer, while it joins or leaves
  DiskLevel disk = DiskLevel::fine;
  bool is_full = false;  // its disk takes no writes
  bool serves_clients = false;
  bool holds_old_writes = true;
  DiskPace pace{};
  CacheHeat heat{};
  int64_t wall_offset_us =
      0;  // its wall clock minus this node's monotonic clock, which a step of this node's clock leaves valid
};

struct PeerState {
  static constexpr int kMissedHeartbeatsUntilDown = 2;
  bool is_down() const { return missed_heartbeats >= kMissedHeartbeatsUntilDown; }

  bool is_silent = false;
  bool is_stranger = false;      // only while silent
  int missed_heartbeats = 0;     // since its last reply; counted up to kMissedHeartbeatsUntilDown
  PeerReport report;             // the last one received
  bool report_is_fresh = false;  // it came with the latest heartbeat
};

class PeerHealth {
 public:
  void record_reply(const NodeId& node) {
    if (silent_count_ > 0) clear_silence(node);
  }
  void record_timeout(const NodeId& node);
  void record_heartbeat(const NodeId& node,
                        const std::optional<PeerReport>& report);  // nullopt: it replied without one
  void record_missed_heartbeat(const NodeId& node, bool by_stranger = false);

  const PeerState& state(const NodeId& node) const;  // the default for an unknown node

  // Every request calls these. They need no lookup while all peers are well.
  bool is_silent(const NodeId& node) const { return silent_count_ > 0 && state(node).is_silent; }
  bool is_down(const NodeId& node) const { return silent_count_ > 0 && state(node).is_down(); }
  bool is_full(const NodeId& node) const { return full_count_ > 0 && state(node).report.is_full; }
  bool has_warming_peer() const { return warming_count_ > 0; }
  CacheHeat heat(const NodeId& node) const { return state(node).report.heat; }
  NodeSet alive(const Ring& ring) const { return silent_count_ > 0 ? ~down(ring) : NodeSet().set(); }

  std::vector<NodeId> silent() const;
  bool is_stranger(const NodeId& node) const { return state(node).is_stranger; }
  int64_t clock_ahead_s(const NodeId& node) const { return state(node).report.clock_ahead_s; }
  uint16_t thousandths(const NodeId& node) const { return state(node).report.thousandths; }
  DiskLevel disk(
      const NodeId& node) const;  // fine while the peer is down, so that its disk does not block writes to the others
  std::optional<bool> serves_clients(const NodeId& node) const;  // nullopt without a fresh report
  DiskPace pace(const NodeId& node) const;                       // that of an ordinary disk without a fresh report
  bool may_hold_old_writes(const NodeId& node) const;            // true without a fresh report

 private:
  void clear_silence(const NodeId& node);
  NodeSet down(const Ring& ring) const;

  std::map<NodeId, PeerState> peers_;
  size_t silent_count_ = 0, full_count_ = 0, warming_count_ = 0;  // of peers_
};

}  // namespace ringlet
