// A write to all replicas of its partition.
#pragma once

#include "core/replication/replicas.h"
#include "core/replication/rules/quorum.h"
#include "core/time/resend.h"

namespace ringlet {

struct WriteManner {
  Resend resend{};
  bool own_copy_has_it = false;                // already
  std::optional<paxos::ProposalId> decided{};  // by Paxos: replicas note that, too
  bool is_admitted = false;     // the caller holds a permit of replication_load.h, and must not wait for another
  std::optional<Uuid> trace{};  // set from the request's context
};
// Errc::unavailable where too few replicas of that partition are alive: nothing was done, and nothing will be.
Status can_be_written(const Replicas& replicas, const Placement& placement, Token token, Consistency level);

// A node that joins does not answer, and nobody else is missing. The ring lets it off within seconds: whoever asks anew then has enough with the
// others.
bool waits_for_newcomer(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes,
                        Consistency level);

// For who has begun already, by a log or a count of its own: what a client takes for "nothing was done" is then a timeout.
Status begun_before(Status written);

// Returns once the level is met, cannot be met any more, or the time is over; the other replicas are written to all the same. Where only a node
// that joins is missing, the ring's next version is waited for. An error other than Errc::unavailable and Errc::invalid means that nobody knows
// whether the mutation was written.
Task<Status> write_to_replicas(Replicas& replicas, PlacementRef placement, Mutation mutation, Consistency level,
                               const RequestContext& context, WriteManner manner = {});
// The callback form, which write_to_replicas() wraps. It may retain() the mutation, and calls `client` once, perhaps before it returns.
// `context` is as in WriteOptions. REQUIRES: the mutation has its timestamps, and the level is one for writes.
void start_replicated_write(Replicas& replicas, PlacementRef placement, Mutation& mutation, Consistency level,
                            const RequestContext* context, WriteManner manner, WriteWaiter& client);

}  // namespace ringlet
