// Own copy first, then whoever answers; the next one is asked only where the one before was certainly not reached.
#include "core/replication/replicated_count.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/base/ring_limits.h"
#include "core/replication/replica_trace.h"

namespace ringlet {

static Task<Status> count_once(Replicas& replicas, PlacementRef placement, const CountCommand& command,
                               const RequestContext& context) {
  const ReplicaNodes nodes = placement->replicas_of(command.increments.token);
  CO_TRY_STATUS(can_be_written(replicas, *placement, command.increments.token, command.level));
  const Instant deadline = std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax));
  Status counted = fail(Errc::unavailable, "no replica is reachable for the counter update");
  for (const NodeIndex index : replicas.in_order(placement->ring(), nodes.owners)) {
    const RingNode& node = placement->ring().node(index);
    if (replicas.is_self(node)) co_return co_await count_here(replicas, placement, command, context);
    counted = co_await replicas.peers().call<Done>(
        node, with_trace(encode_count(replicas.view().known(), command), traced_session(replicas, &context)), deadline);
    if (!counted && counted.error().code == Errc::timeout) blame(counted.error(), node.address);
    if (counted || counted.error().code != Errc::unavailable) break;
  }
  co_return counted;
}

// Who refuses since the ring is a newer one has counted nothing.
Task<Status> count_on_replicas(Replicas& replicas, PlacementRef placement, CountCommand command,
                               const RequestContext& context) {
  while (placement) {
    if (replicas.view().is_current(*placement)) {
      Status counted = co_await count_once(replicas, placement, command, context);
      if (counted || counted.error().code != Errc::stale_ring) co_return counted;
    }
    placement =
        co_await replicas.view().placement_after(std::move(placement), command.increments.table, context.deadline);
  }
  co_return fail(Errc::unavailable,
                 "the nodes disagree on the replicas of this counter, or the table was dropped or truncated");
}

Task<Status> count_here(Replicas& replicas, PlacementRef placement, CountCommand command,
                        const RequestContext& context) {
  const Consistency level = command.level;
  CO_TRY_STATUS(can_be_written(replicas, *placement, command.increments.token, level));
  const Instant begun = replicas.now();
  CO_TRY(Mutation all, co_await replicas.service().increment(std::move(command), context));
  const Duration own_time = replicas.now() - begun;
  const bool has_used_most_time = own_time > std::min(context.deadline - replicas.now(), seconds(kPeerSecondsMax));
  Status sent = co_await write_to_replicas(replicas, std::move(placement), std::move(all), level, context,
                                           {.own_copy_has_it = true});
  if (!sent && sent.error().code == Errc::unavailable) replicas.member().has_unhinted_write = true;
  if (!sent && sent.error().code == Errc::timeout && has_used_most_time) {
    const std::string& own = replicas.member().info.address;
    sent.error().detail = "the counter update may still be applied: " + own + " took " +
                          time_span(static_cast<double>(own_time.nanos) / 1e9) +
                          " to store it, which left too little time for the other replicas. Check that node's disk";
    blame(sent.error(), own);
  }
  co_return begun_before(std::move(sent));
}

}  // namespace ringlet
