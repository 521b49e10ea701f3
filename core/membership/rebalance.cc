// The catalog entry has an empty value: only its presence counts.
#include "core/membership/rebalance.h"

#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/query/system/system_tables.h"
#include "core/replication/rules/ring_plan.h"

namespace ringlet {
namespace {

Task<Status> set_wanted(Catalog& catalog, bool is_wanted) {
  return propose_with_retry(catalog, [&catalog, is_wanted](const Schema& schema) -> Result<CatalogCommand> {
    if (is_rebalance_wanted(catalog) == is_wanted) return CatalogCommand{schema.version, {}};
    return CatalogCommand{schema.version,
                          {SetEntry{kRebalanceEntry, is_wanted ? std::optional(Bytes()) : std::nullopt}}};
  });
}

std::string log_line(const RebalanceStep& step, const RingNode* mover) {
  if (!step.changed) return "the rebalance has finished";
  const std::string node = "node " + step.changed->address;
  if (mover == nullptr) return node + " is moving its tokens to rebalance the ring";
  if (mover->move.phase == TokenMove::Phase::switched) return node + " has moved its tokens";
  return node + " keeps its tokens for now, because a node is down or full or the rebalance was cancelled";
}

}  // namespace

UsualReplication usual_replication(const Schema& schema, const Ring& ring) {
  UsualReplication usual{.options = {{"class", "NetworkTopologyStrategy"}}};
  for (const RingNode& node : ring.nodes()) usual.options[node.data_center] = "3";
  uint32_t most = 0;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    const uint32_t total = ReplicationFactors::of(keyspace->replication).total;
    if (total <= most || is_own_telemetry(*keyspace)) continue;
    most = total;
    usual = {keyspace->replication, total};
  }
  return usual;
}

bool is_rebalance_wanted(const Catalog& catalog) { return catalog.entries()->contains(kRebalanceEntry); }

Task<Status> start_rebalance(Catalog& catalog, RingState state) {
  CO_TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, "rebalancing"));
  for (size_t i = 0; i < state.ring->nodes().size(); ++i)
    if (const RingNode& node = state.ring->nodes()[i]; state.down[i] && !node.tokens.empty())
      co_return fail(Errc::invalid,
                     "cannot rebalance while node " + node.address + " is down: start, replace or remove it first");
  co_return co_await set_wanted(catalog, true);
}

Task<Status> cancel_rebalance(Catalog& catalog) { return set_wanted(catalog, false); }

NodeSet usable_for_rebalance(const Ring& ring, const PeerHealth& health) {
  NodeSet usable = health.alive(ring);
  for (size_t i = 0; i < ring.nodes().size(); ++i)
    if (health.is_full(ring.nodes()[i].id)) usable.reset(i);
  return usable;
}

Task<bool> step_rebalance(Env& env, Catalog& catalog, RingRef ring, SchemaVersion base, NodeSet usable) {
  const bool is_wanted = is_rebalance_wanted(catalog);
  if (!is_wanted && ring->token_mover() == nullptr) co_return false;
  const Placement placement(ring, usual_replication(*catalog.schema(), *ring).options);
  const auto plan = [&] { return next_rebalance_step(placement, is_wanted, usable); };
  // Only the search for new tokens is slow, and a cancellation must not wait behind other work.
  const RebalanceStep step = ring->token_mover() != nullptr ? plan() : co_await run_on(env.asked, plan);
  CatalogCommand command{base, {}};
  if (step.changed) command.changes.emplace_back(PutNode{*step.changed});
  if (step.is_finished) command.changes.emplace_back(SetEntry{kRebalanceEntry, std::nullopt});
  if (command.changes.empty() || !co_await catalog.propose(std::move(command))) co_return false;
  env.log.info("ring", log_line(step, ring->token_mover()));
  co_return true;
}

}  // namespace ringlet
