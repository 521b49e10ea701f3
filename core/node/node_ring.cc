// The node's part in a ring: how it comes in, whom it meets there, and how it hears of changes. core/membership/README.md has the steps.
#include "core/node/node.h"

#include "core/backup/ring_snapshots.h"
#include "core/cluster/left_batches.h"
#include "core/membership/peers.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/version_gate.h"
#include "core/meta/admission.h"

namespace ringlet {

constexpr Duration kNewsWithin = seconds(2);  // a change waits so long until all nodes that are alive have it

Task<Status> Node::take_part(RingRef ring) {
  if (!peers_) {
    CO_TRY(const auto was_in_ring, co_await local_->setting("in-ring"));
    CO_TRY_STATUS(co_await local_->set_setting("in-ring", "yes"));
    const PaxosMedium paxos{&clock_mark_->purge_clock(), options_.log.mode == LogMode::periodic ? log_.get() : nullptr};
    peers_ = std::make_unique<Peers>(env_, *shards_, coordinators_, *catalog_, *local_, *ring_snapshots_,
                                     *version_gate_, info_, paxos);
    if (was_in_ring && !start_facts_.ended_in_order) peers_->suspect_missed_writes();
  }
  CO_TRY_STATUS(co_await peers_->take_part(std::move(ring)));
  left_batches_->go_through(*coordinators_.front()->replicas());
  co_return Status{};
}

// The nodes that the catalog names are this one's peers. There are none where it is alone, or no longer among them.
Task<Status> Node::meet(RingRef ring) {
  if (!ring) co_return Status{};
  if (ring->has_left(info_.host_id)) env_.log.warning("ring", "this node has left its ring and owns no data: stop it");
  if (!ring->find(info_.host_id)) co_return Status{};
  CO_TRY_STATUS(co_await take_part(ring));
  version_gate_->ring_changed(ring);
  ring_keeper_->ring_changed(std::move(ring), *coordinators_.front()->replicas());
  co_return Status{};
}

RingNode Node::ring_node() const {
  return {info_.host_id,           info_.address, info_.peer_port, info_.cql_port, info_.data_center, info_.rack, {},
          RingNode::State::joining};
}

// Kept before anything follows from it: the token may count for one node only, and for one time.
Task<Status> Node::enter(Admission admission) {
  ring_entry_.token.clear();
  ring_entry_.cluster_name = info_.cluster_name = std::move(admission.cluster_name);
  ring_entry_.ring = std::move(admission.ring);
  CO_TRY_STATUS(co_await store_ring_entry(*local_, ring_entry_));
  co_return co_await meet_ring_of_entry();
}

// As long as nothing has come of the ring's log, this node knows its peers from when it was let in.
Task<Status> Node::meet_ring_of_entry() {
  CO_TRY(RingRef ring, Ring::decode(ring_entry_.ring));
  if (!ring->find(info_.host_id)) co_return fail(Errc::corrupt, "the ring admitted this node but does not list it");
  co_return co_await take_part(std::move(ring));
}

// Who was let go while it was away hears nothing of it from the ring's log: its peers say so. A node that was away serves nobody by the
// schema of then; unless the ring's log does not come, for want of a majority: then it serves what it has.
Task<Status> Node::wait_for_schema(Instant deadline) {
  constexpr Duration kBetweenQuestions = seconds(1), kCatchUpWithin = seconds(10);
  const Instant serves_at = env_.clock.now() + kCatchUpWithin;
  Replicas* const replicas = coordinators_.front()->replicas();
  Instant asks_again{};
  while (true) {
    const RingRef ring = co_await catalog_->ring();
    const ShardId last{static_cast<uint16_t>(shards_->count() - 1)};
    const bool in_force = (*shards_)[last].schema->version == catalog_->schema()->version;
    const bool has_schema = ring && ring->find(info_.host_id) && in_force;
    bool was_let_go = has_schema && ring->has_left(info_.host_id);
    if (replicas != nullptr && (has_schema || env_.clock.now() >= asks_again)) {
      was_let_go |= co_await replicas->detector().check_removed();
      asks_again = env_.clock.now() + kBetweenQuestions;
    }
    if (replicas != nullptr && replicas->member().is_too_old) co_return fail(Errc::config, too_old_copy(info_.address));
    if (was_let_go)
      co_return fail(Errc::config,
                     "this node was removed from its ring: to join again, start it with an empty --data and a new "
                     "token from `ringlet invite`");
    const bool is_current =
        replicas == nullptr || (replicas->view().has_caught_up() && !replicas->member().generations.has_to_fetch());
    if (has_schema && (is_current || env_.clock.now() >= serves_at)) co_return Status{};
    if (env_.clock.now() >= deadline)
      co_return fail(
          Errc::timeout,
          "the ring admitted this node but has not sent it the schema: check that the other nodes can reach " +
              info_.address + ":" + std::to_string(info_.peer_port) + "?");
    co_await Executor::current()->sleep_until(env_.clock.now() + millis(20));
  }
}

Repairs* Node::repairs() { return peers_ ? peers_->repairs() : nullptr; }

Task<void> Node::spread_news() {
  if (Replicas* replicas = coordinators_.front()->replicas())
    co_await replicas->detector().await_propagation(env_.clock.now() + kNewsWithin);
}

}  // namespace ringlet
