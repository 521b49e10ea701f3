// The conditions mirror those of a takeover in core/membership/copy_keeper.cc, and of a pair's quorum in core/replication/rules/quorum.h.
#include "core/features/health/witness_limits.h"

#include "core/base/must.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

WitnessLimits assess_witness(const RingState& state) {
  MUST(state.ring && state.schema);
  WitnessLimits limits;
  const Ring& ring = *state.ring;
  if (!ring.witness()) return limits;
  for (const auto& [name, keyspace] : state.schema->keyspaces)
    if (!keyspace->tables.empty() && ReplicationFactors::of(keyspace->replication).total > 2)
      limits.unprotected.push_back(name);

  bool is_takeover_due = false;
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    is_takeover_due |= state.down[i] && partner_of(ring, ring.nodes()[i].id) != nullptr;
  if (is_takeover_due && lagging_node(ring) == nullptr)
    for (const auto& [name, earlier] : state.unrepaired) limits.blocking_takeover.push_back(name);
  return limits;
}

}  // namespace ringlet
