// In doubt the partner gets heartbeats of its own from here, so that a slow link to the witness does not delay a takeover.
#include "core/membership/copy_keeper.h"

#include "core/base/planted.h"

namespace ringlet {
namespace {

constexpr Duration kObserveEvery = millis(300);
constexpr Duration kWellFor = seconds(2);  // a flapping link must not stall quorums again and again
constexpr Duration kSendAgainAfter = seconds(2), kWitnessLeadsFor = seconds(5);

}  // namespace

CopyKeeper::CopyKeeper(Env& env, Catalog& catalog, Replicas& replicas, Repairs& repairs, CatchUp& catch_up)
    : env_(env),
      catalog_(catalog),
      replicas_(replicas),
      repairs_(repairs),
      catch_up_(catch_up),
      ring_(replicas.ring()),
      task_(env.clock, PeriodicTask::kOnDemand, [this] { return run(); }) {}

void CopyKeeper::ring_changed() {
  const RingRef before = std::exchange(ring_, replicas_.ring());
  for (const RingNode& node : ring_->nodes()) {
    const auto was = before->find(node.id);
    if (!was || before->node(*was).copy == node.copy) continue;
    if (node.copy == RingNode::Copy::stale)
      env_.log.warning("ring",
                       "node " + node.address + " is marked stale: QUORUM now depends on the other data node alone");
    else
      env_.log.info("ring",
                    "node " + node.address +
                        (node.copy == RingNode::Copy::current ? " has a current copy again" : " is catching up"));
  }
  task_.wake();
}

void CopyKeeper::stop() {
  task_.stop();
  catch_up_.stop();
}

Task<void> CopyKeeper::join() {
  co_await task_.join();
  co_await sending_.join();
}

Task<void> CopyKeeper::run() {
  const RingRef ring = ring_;
  if ((!ring->witness() && lagging_node(*ring) == nullptr) || replicas_.member().was_let_go) co_return;
  task_.run_by(env_.clock.now() + kObserveEvery);
  const NodeInfo& self = replicas_.member().info;
  if (self.is_witness) co_return co_await give_leadership_away(*ring);
  const RingNode* partner = partner_of(*ring, self.host_id);
  if (partner == nullptr) co_return;

  const PairFacts facts = co_await observe(*ring, partner->id);
  if (PLANTED(stale_copy_takes_over) && facts.partner_is_failing && is_only_current_copy(*ring, partner->id))
    co_return co_await propose(ring, give_up_current_copy(*ring, partner->id));
  if (auto next = next_copy_state(*ring, self.host_id, facts))
    co_return co_await propose(ring, {PutNode{*std::move(next)}});
  catch_up_.follow_schema();
  if (facts.partner_is_failing || sending_.running() > 0 || task_.is_stopping()) co_return;
  if (lagging_node(*ring) == nullptr && facts.partner_is_ready && catch_up_.is_trim_due())
    sending_.spawn(catch_up_.trim(ring, partner->id));
  else if (partner->copy == RingNode::Copy::catching_up && !facts.has_sent_all && env_.clock.now() >= send_again_at_)
    sending_.spawn(catch_partner_up(ring, *ring->find(partner->id)));
}

Task<PairFacts> CopyKeeper::observe(const Ring& ring, NodeId partner) {
  FailureDetector& detector = replicas_.detector();
  const bool is_at_rest = lagging_node(ring) == nullptr && ready_at_ != kNever;
  const auto known = co_await (is_at_rest ? detector.current_heartbeat(partner) : detector.heartbeat(partner));
  const PeerHealth& health = replicas_.health();
  const RingMember& member = replicas_.member();
  const std::optional<bool> serves = health.serves_clients(partner);
  const bool is_stopping = partner_has_served_ && serves == false;
  partner_has_served_ = serves && (*serves || partner_has_served_);

  PairFacts facts;
  facts.partner_is_failing =
      health.is_down(partner) || is_stopping || (health.is_full(partner) && !member.space.full());
  const bool is_well = known && known->ring == ring.version() && serves == true && !facts.partner_is_failing;
  ready_at_ = is_well ? std::min(ready_at_, env_.clock.now() + kWellFor) : kNever;
  facts.partner_is_ready = env_.clock.now() >= ready_at_;
  // Only the reply to a heartbeat shows that this node was started from an old copy of its directory.
  const bool has_heard_witness = ring.witness() && health.state(ring.node(*ring.witness()).id).report_is_fresh;
  facts.has_all_rows = (has_heard_witness || known) && !member.generations.has_to_fetch() && !member.was_let_go &&
                       repairs_.has_repaired_replications();
  facts.has_sent_all = sent_.ring == ring.version() && sent_.is_complete;
  co_return facts;
}

// The next run decides again after a failure.
Task<void> CopyKeeper::propose(RingRef ring, std::vector<CatalogChange> changes) {
  CatalogCommand command{catalog_.schema()->version, std::move(changes)};
  const RingRef newest = co_await catalog_.ring();
  if (newest && newest->version() == ring->version()) (void)co_await catalog_.propose(std::move(command));
}

Task<void> CopyKeeper::catch_partner_up(RingRef ring, NodeIndex partner) {
  if (sent_.ring != ring->version()) sent_ = {ring->version()};
  const Status sent = co_await catch_up_.send(ring, partner);
  sent_.is_complete = sent.has_value();
  if (sent) co_return task_.wake();
  send_again_at_ = env_.clock.now() + kSendAgainAfter;
  if (ring == ring_ && !task_.is_stopping() && !std::exchange(sent_.has_warned, true))
    env_.log.warning("ring", "sending missed writes to node " + ring->node(partner).address +
                                 " failed and will be retried: " + sent.error().detail);
}

// The leader streams rows and runs jobs of the whole ring, which a witness should not. The delay keeps this out of a takeover.
Task<void> CopyKeeper::give_leadership_away(const Ring& ring) {
  hand_over_at_ = catalog_.leads() ? std::min(hand_over_at_, env_.clock.now() + kWitnessLeadsFor) : kNever;
  if (env_.clock.now() < hand_over_at_) co_return;
  hand_over_at_ = kNever;
  for (const RingNode& node : ring.nodes())
    if (node.state == RingNode::State::normal && node.copy == RingNode::Copy::current &&
        !replicas_.health().is_silent(node.id) && co_await catalog_.hand_over(node.id))
      co_return;
}

}  // namespace ringlet
