// Decides whether a ring's rows are safe while some of its nodes are down, and which membership commands can work. Pure.
//
// Always holds
//   - only user tables count: not system tables, change logs or telemetry
//   - a node counts as a replica only if it has the rows: not while it joins or replaces another, and not because of a change of
//     replication that has not been repaired yet
//   - it is unknown which rows a down node stores, so an empty table counts like a full one
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/replication/repair/repair_marks.h"

namespace ringlet {

struct RingState {
  RingRef ring;
  SchemaRef schema;
  NodeSet down;
  std::set<NodeId> voters;  // of the catalog
  Replications
      unrepaired;  // by keyspace: earlier replications, whose replicas may still be the only ones with the rows
};

// Tables that have token ranges whose replicas are all among certain nodes.
struct StrandedRows {
  std::vector<std::string> tables;  // keyspace.table
  std::vector<std::string> nodes;   // the addresses of those replicas
  double share = 0;                 // of all tokens, in the table with the most
  bool is_certain = false;          // false: only by an earlier replication, whose rows may have been copied since
};

struct SingleReplica {
  std::string keyspace;
  std::string alter;  // a statement that adds replicas
};

struct DownNode {
  std::string address;
  bool can_replace = false, can_remove = false;  // by `invite --replace`, by `decommission`
  bool is_being_removed = false;
};

// In a ring of two data nodes.
struct PairSafety {
  std::string first,
      second;  // addresses. The first is the only voter, or the only current copy, if there is such a node
  bool has_witness = false, is_first_down = false;
  RingNode::Copy second_copy = RingNode::Copy::current;
};

struct DataSafety {
  StrandedRows unavailable;
  std::vector<SingleReplica> single_replicas;    // empty unless the ring has several nodes
  std::optional<size_t> fewest_live_replicas{};  // of any row; none without user tables
  std::vector<DownNode> down;
  bool has_majority = true;
  size_t voters = 0;
  std::vector<std::string> down_voters;  // addresses
  std::optional<PairSafety> pair{};
};
DataSafety assess_safety(const RingState& state);

// The rows that would have no replica left without `node` and the nodes that are already being removed.
StrandedRows lost_without(const RingState& state, NodeIndex node);

enum class Removal : uint8_t { decommission, replace };
// Errc::invalid, naming the tables, if removing or replacing the dead node would lose rows.
Status check_removal_is_lossless(const RingState& state, NodeIndex node, Removal how = Removal::decommission);

std::string name_list(const std::vector<std::string>& names);  // "a, b, c"; a long list ends with "and 7 more"

}  // namespace ringlet
