// Placement: which nodes hold a partition, as one version of the ring and one keyspace's replication say. A table made once
// and never changed; a look-up is a binary search. Nodes and order are those of Cassandra 5's strategies.
//
// SimpleStrategy: the next nodes around the ring. NetworkTopologyStrategy: the next nodes of each data centre, each in a
// rack of its own as long as there are racks; where there are fewer than the factor, the first nodes met fill up.
//
// The notes of core/data/replication_map.h change that. A keyspace that follows the nodes has as many replicas as nodes serve reads, up
// to three. While new replicas are being filled, the former ones are the owners, and the new ones are joining.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/catalog/ring.h"

namespace ringlet {

// What a keyspace's replication asks for.
struct ReplicationFactors {
  bool by_data_center = false;                // NetworkTopologyStrategy
  std::map<std::string, uint32_t> of_center;  // then; none of them 0
  uint32_t total = 0;

  static ReplicationFactors of(const std::map<std::string, std::string>& replication);
  // How many copies a data centre's own quorum is counted of: under SimpleStrategy, all there are.
  uint32_t in(const std::string& data_center) const;
};

struct ReplicaNodes {
  std::span<const NodeIndex> owners;  // the first one is the token's own node
  // Who will be an owner once a change of the topology is done, or was one until now, or has lost its data: writes go there, too.
  std::span<const NodeIndex> joining;
};

size_t serving_nodes(const Ring& ring);  // that reads go to
// False while a change of the topology goes first. Only the former replication counts then.
bool allows_filling(const Ring& ring);

class Placement {
 public:
  Placement(RingRef ring, std::map<std::string, std::string> replication);

  const Ring& ring() const { return *ring_; }
  const std::map<std::string, std::string>& replication() const { return replication_; }
  const ReplicationFactors& factors() const { return factors_; }  // of the owners
  bool has_former_owners() const { return has_former_owners_; }
  // Null unless the joining nodes are new replicas that are being filled.
  const ReplicationFactors* future_factors() const { return future_factors_ ? &*future_factors_ : nullptr; }
  // The node that leaves, if no other takes its place because the factor follows the nodes down.
  std::optional<NodeIndex> leaves_without_heir() const { return without_heir_; }
  ReplicaNodes replicas_of(Token token) const;

  // The same nodes hold all tokens of a range: those after the range before it, up to `last`. The ranges come in order and
  // end with the highest token there is, so that none wraps around.
  struct Range {
    Token last;
    uint32_t first_member;
    uint16_t owners, joining;
  };
  std::span<const Range> ranges() const { return ranges_; }
  ReplicaNodes replicas_of(const Range& range) const;

 private:
  const RingRef ring_;
  const std::map<std::string, std::string> replication_;
  const ReplicationFactors factors_;
  bool has_former_owners_ = false;
  std::optional<ReplicationFactors> future_factors_;
  std::optional<NodeIndex> without_heir_;
  std::vector<Range> ranges_;
  std::vector<NodeIndex> members_;  // of all ranges, one after the other
};
using PlacementRef = std::shared_ptr<const Placement>;

// The newest ring as one shard sees it, with the placements that were asked for since. Belongs to its shard's thread.
class RingView {
 public:
  explicit RingView(RingRef ring) : ring_(std::move(ring)) {}
  const RingRef& ring() const { return ring_; }
  void set(RingRef ring);
  // Hold the reference while the request lasts: the ring may change meanwhile.
  PlacementRef placement(const std::map<std::string, std::string>& replication);

 private:
  RingRef ring_;
  std::vector<PlacementRef> placements_;
};

}  // namespace ringlet
