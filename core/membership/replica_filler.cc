// The transfer is that of a join, given a schema with only the keyspaces that are being filled.
#include "core/membership/replica_filler.h"

#include "core/membership/data_safety.h"
#include "core/replication/rules/replication_change.h"

namespace ringlet {

ReplicaFiller::ReplicaFiller(Env& env, LocalStore& local, Catalog& catalog, Replicas& replicas,
                             std::function<bool()> is_restoring)
    : env_(env),
      local_(local),
      catalog_(catalog),
      replicas_(replicas),
      is_restoring_(std::move(is_restoring)),
      task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

bool ReplicaFiller::leads() const {
  return catalog_.leads() || catalog_.members().voters == std::set<NodeId>{replicas_.member().info.host_id};
}

void ReplicaFiller::look() {
  if (leads() && has_filling_keyspace(*catalog_.schema())) task_.wake();
}

void ReplicaFiller::stop() {
  task_.stop();
  transfer_.stop();
}

Task<void> ReplicaFiller::run() {
  const RingRef ring = replicas_.ring();
  const auto filling = std::make_shared<Schema>(*catalog_.schema());
  std::erase_if(filling->keyspaces, [](const auto& known) { return !is_filling(known.second->replication); });
  if (filling->keyspaces.empty() || !leads() || !allows_filling(*ring) || is_restoring_()) co_return;
  if (!replicas_.view().check_member(Consistency::quorum)) co_return;
  const RingRef newest = co_await catalog_.ring();
  if (!newest || newest->version() != ring->version()) co_return;

  CatalogCommand command{filling->version, {}};
  std::vector<std::string> names;
  for (const auto& [name, keyspace] : filling->keyspaces) {
    command.changes.emplace_back(with_replication(*keyspace, without_former(keyspace->replication)));
    names.push_back(name);
  }
  Status done = co_await transfer_.bring_all(replicas_, local_, ring, filling);
  if (done && is_restoring_()) co_return;
  if (done)
    if (const auto proposed = co_await catalog_.propose(std::move(command)); !proposed) done = fail(proposed.error());
  if (done) {
    has_warned_ = false;
    env_.log.info("ring", "the new replicas of " + name_list(names) + " have their rows and serve reads");
  } else if (!is_conflict(done.error().code) && !task_.is_stopping() && !std::exchange(has_warned_, true)) {
    env_.log.warning("ring", "copying the rows of " + name_list(names) +
                                 " to their new replicas failed and will be retried; until then, only the former "
                                 "replicas serve reads: " +
                                 done.error().detail);
  }
}

}  // namespace ringlet
