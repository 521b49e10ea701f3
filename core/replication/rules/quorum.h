// Quorum: whether enough replicas have answered for a consistency level. Pure: told what happened, it says what that means.
//
// The numbers are Cassandra's. LOCAL_ levels count the coordinator's own data centre alone, EACH_QUORUM a quorum in each.
// While nodes join or leave, a write needs one answer more for each future owner, so that no quorum is lost when they take over: at QUORUM
// with two copies, all three. Who replaces a node counts as that one did, and costs nothing.
// While new replicas are being filled, a write meets its level twice: among the former replicas, and among the future ones.
// While one of two replicas is stale (current_copies.h), a quorum is the other one alone. ALL and TWO still need both.
// Each replica counts once, however often it is heard of.
#pragma once

#include <string>
#include <vector>

#include "core/replication/rules/consistency.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

class Quorum {
 public:
  enum class Verdict { wait, done, impossible };

  static Quorum of_write(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                         const std::string& own_data_center);
  // Who is asked to agree on conditional writes. Who replaces a node does not know what that one had agreed to.
  static Quorum of_acceptors(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                             const std::string& own_data_center);
  static Quorum of_read(Consistency level, const Placement& placement, const ReplicaNodes& replicas,
                        const std::string& own_data_center);

  // Errc::unavailable, as the client is told, where not enough replicas are alive to begin with; it names those that are down.
  // A write at ANY can always begin: a hint is enough for it.
  Status check_alive(const NodeSet& alive) const;

  // Puts those first whose answers suffice: under EACH_QUORUM some of each data centre.
  void put_needed_first(std::vector<NodeIndex>& replicas) const;
  bool counts(NodeIndex replica) const;  // false: its answer changes nothing, as another data centre's under LOCAL_ONE

  void asked(NodeIndex replica) { asked_.set(replica.raw); }
  Verdict answered(NodeIndex replica);
  Verdict failed(NodeIndex replica, Errc why = Errc::timeout);
  Verdict hinted(NodeIndex replica);  // it failed, and the write is kept for it: an answer at ANY
  Verdict verdict() const;

  // For the bodies of errors.
  Consistency level() const { return level_; }
  uint32_t required() const;
  uint32_t received() const;  // at most what is required

  // Errc::timeout, where a request has waited for more replicas than have answered. `what` is known of those that have; `problem`: what another
  // said, if anything. Where broken replicas alone are why the level cannot be met, their addresses are in the error's payload: clients
  // are then told of a failure, not of a timeout.
  std::unexpected<Error> timed_out(const Ring& ring, std::string what, const std::string& problem) const;

 private:
  // So many of these; under EACH_QUORUM there is one part for each data centre.
  struct Part {
    NodeSet replicas;
    uint32_t needed = 0;
    std::string data_center;  // named only under EACH_QUORUM
    bool is_future = false;   // it overlaps the other parts
  };
  Quorum(Consistency level, const Placement& placement, const ReplicaNodes& replicas, const std::string& own);
  void add_parts(const ReplicationFactors& factors, const NodeSet& all, const std::string& own, bool in_own_center);
  void add_future_parts(const ReplicationFactors& factors, const NodeSet& all, const std::string& own);

  const Consistency level_;
  const Ring* ring_;  // of the placement, which must still exist when check_alive() is called
  std::vector<Part> parts_;
  NodeSet asked_, answered_, failed_, refused_;  // who refuses has failed, and is neither slow nor dead
  NodeSet broken_;                               // of those, who has refused for its disk or its files
};

void blame(Error& timeout, std::string nodes);  // by late_nodes()

// Whom a request has waited for that timed out, by address: "10.0.0.7, 10.0.0.8"; empty: that is not known.
std::string late_nodes(const Error& error);

}  // namespace ringlet
