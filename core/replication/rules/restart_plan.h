// RestartPlan: the decisions of a rolling restart or firmware update. Pure: cli/rolling observes the ring and waits.
//
// Always holds
//   - a node counts towards a quorum only while it is up, serves clients and accepts writes
//   - where the Raft voters are unknown, the worst possible assignment of votes is assumed
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/catalog/ring.h"

namespace ringlet {

// One observation of a node. A node of release 0.1.0 reports nothing about itself: it has no `run`, and the rest comes from its peers.
struct NodeCondition {
  bool up = false;
  bool moving = false;  // it is joining, leaving or replacing a node
  bool serving = true;  // its CQL port is open, as far as that is known
  bool takes_writes = true;
  bool is_current = true;                       // its copy, in a ring with a witness
  std::optional<std::string> run;               // identifies one run of the process
  std::optional<int64_t> started_s;             // by the node's own clock
  int64_t up_since_ms = 0;                      // changes when the contact node has seen it go down and come back
  std::map<std::string, std::string> problems;  // titles of its health findings of level `bad`, by code
  std::set<NodeId> unreachable;                 // peers that do not respond to it
  std::set<NodeId> hints_for;                   // peers for which it stores hints

  bool is_available() const { return up && serving && takes_writes; }
};
using RingCondition = std::span<const NodeCondition>;  // by NodeIndex

// By data centre, rack and address. The contact node relays requests to the others, so it comes first if it cannot do that yet, because
// the restart may upgrade it, and otherwise last, because the restart may downgrade it.
std::vector<NodeIndex> restart_order(const Ring& ring, NodeIndex contact, bool contact_relays);

// Something that works now, and fails while a node is stopped.
struct Outage {
  enum class Kind : uint8_t { no_replica, quorum, local_quorum, raft };
  Kind kind;
  std::string keyspace;  // empty for Kind::raft
  friend bool operator==(const Outage&, const Outage&) = default;
};
const char* name_of(Outage::Kind kind);  // for programs
std::string describe(const Outage& outage);

using ReplicationByKeyspace = std::map<std::string, std::map<std::string, std::string>>;

// At most one outage per keyspace, the gravest.
std::vector<Outage> outages_without(NodeIndex stopped, const RingRef& ring, RingCondition nodes,
                                    const ReplicationByKeyspace& keyspaces,
                                    const std::optional<std::set<NodeId>>& voters);

// Errc::invalid if the node must not be stopped, whatever outage the operator accepts.
Status check_can_stop(NodeIndex node, const Ring& ring, RingCondition nodes);

bool has_restarted(const NodeCondition& before, const NodeCondition& now);

// The first way in which the ring is worse than it was `before`, as a sentence; nullopt if there is none.
std::optional<std::string> find_regression(const Ring& ring, RingCondition before, RingCondition now);

// A node that still stores hints which `node` could accept.
std::optional<NodeIndex> find_hint_holder(NodeIndex node, const Ring& ring, RingCondition nodes);

}  // namespace ringlet
