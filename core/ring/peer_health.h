// PeerHealth: which nodes of the ring answer, as one shard has seen it. Pure.
//
// A node that leaves a call without an answer is silent until it answers again. It is greeted meanwhile (replicas.h), so that no client
// has to find out when it is back. Reads ask who is silent last; who leaves greetings unanswered too is down, and does not count as alive.
// Where somebody else answers at a node's address, it is a stranger's: the node has lost its data, or its address.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/meta/ring.h"
#include "core/ring/disk_level.h"

namespace ringlet {

class PeerHealth {
 public:
  void answered(const NodeId& node) { silent_.erase(node); }
  void left_unanswered(const NodeId& node) { silent_.try_emplace(node); }
  void left_greeting_unanswered(const NodeId& node, bool by_stranger = false) {
    ++silent_[node].greetings;
    silent_[node].is_stranger = by_stranger;
  }
  void told_of_space(const NodeId& node, bool is_full) {  // for writes
    is_full ? void(full_.insert(node)) : void(full_.erase(node));
  }
  void told_of_clients(const NodeId& node, std::optional<bool> serves) { serves_clients_[node] = serves; }
  void told_of_disk(const NodeId& node, DiskLevel level) { disks_[node] = level; }
  void told_of_old_writes(const NodeId& node, bool holds) {
    holds ? void(tidy_.erase(node)) : void(tidy_.insert(node));
  }
  void told_time(const NodeId& node, int64_t ahead_s) { clock_ahead_s_[node] = ahead_s; }
  void told_progress(const NodeId& node, uint16_t thousandths) { thousandths_[node] = thousandths; }

  // Of this node's clock; below 0: behind.
  int64_t clock_ahead_s(const NodeId& node) const {
    return clock_ahead_s_.contains(node) ? clock_ahead_s_.at(node) : 0;
  }
  uint16_t thousandths(const NodeId& node) const { return thousandths_.contains(node) ? thousandths_.at(node) : 0; }
  // By the last greeting; nullopt: that got no welcome.
  std::optional<bool> serves_clients(const NodeId& node) const {
    return serves_clients_.contains(node) ? serves_clients_.at(node) : std::nullopt;
  }
  // A node that is down keeps no write from the others.
  DiskLevel disk(const NodeId& node) const {
    return disks_.contains(node) && !is_down(node) ? disks_.at(node) : DiskLevel::fine;
  }
  bool is_silent(const NodeId& node) const { return silent_.contains(node); }
  bool is_down(const NodeId& node) const {
    const auto found = silent_.find(node);
    return found != silent_.end() && found->second.greetings >= kGreetingsOfTheDead;
  }
  bool is_stranger(const NodeId& node) const {
    const auto found = silent_.find(node);
    return found != silent_.end() && found->second.is_stranger;
  }
  bool may_hold_old_writes(const NodeId& node) const { return !tidy_.contains(node); }  // by the last greeting
  bool is_full(const NodeId& node) const { return full_.contains(node); }
  std::vector<NodeId> silent() const {
    std::vector<NodeId> nodes;
    for (const auto& [node, silence] : silent_) nodes.push_back(node);
    return nodes;
  }
  NodeSet alive(const Ring& ring) const {
    NodeSet alive = NodeSet().set();
    for (const auto& [node, silence] : silent_)
      if (const auto index = ring.find(node); index && is_down(node)) alive.reset(index->raw);
    return alive;
  }

 private:
  static constexpr int kGreetingsOfTheDead = 2;
  struct Silence {
    int greetings = 0;  // left unanswered
    bool is_stranger = false;
  };
  std::map<NodeId, Silence> silent_;
  std::set<NodeId> full_, tidy_;
  std::map<NodeId, DiskLevel> disks_;
  std::map<NodeId, std::optional<bool>> serves_clients_;
  std::map<NodeId, int64_t> clock_ahead_s_;
  std::map<NodeId, uint16_t> thousandths_;  // of their transfers
};

}  // namespace ringlet
