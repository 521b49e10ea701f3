// Every shard knows a new version of the ring before the network does.
#include "core/membership/peers.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/env/run_on.h"
#include "core/query/trace.h"

namespace ringlet {

// After a start a machine has enough to do, and after a power cut all nodes ask at about the same time, which makes one repair.
constexpr Duration kRepairAfterCrash = seconds(300);

void Peers::suspect_missed_writes() {
  if (member_.info.is_witness) return;
  ask_for_repairs_at_ = std::min(ask_for_repairs_at_, env_.clock.now() + kRepairAfterCrash);
}

// Other rings leave such a write to the regular repair, because no node of theirs serves quorums alone.
void Peers::note_unhinted_write() {
  if (member_.has_unhinted_write.exchange(false) && ring_->witness()) suspect_missed_writes();
}

Task<void> Peers::ask_for_repairs() {
  const RingRef ring = ring_;
  for (const RingNode& node : ring->nodes())
    if (node.id != member_.info.host_id && !node.is_witness()) co_await member_.hints.suspect_lost(node.id);
  ask_for_repairs_at_ = kNever;  // only now, so that CatchUp always sees the suspicion or the repair
  if (!co_await repairs_->want_all()) member_.owes_repair = true;
}

Task<Status> Peers::take_part(RingRef ring) {
  MUST(ring->find(member_.info.host_id));
  if (!member_.join_trace)
    member_.join_trace = [this](const Uuid& session) { return std::make_unique<Trace>(env_, session, ""); };
  if (!sender_) CO_TRY_STATUS(co_await member_.hints.open());
  if (!sender_) CO_TRY_STATUS(co_await cleanups_.open());
  if (!sender_) CO_TRY_STATUS(co_await fence_.open());
  // The hints that a node has kept for the others go with that node.
  const auto has_gone = [&](const RingNode& node) { return !node.tokens.empty() && !ring->find(node.id); };
  if (ring_ && std::ranges::any_of(ring_->nodes(), has_gone)) suspect_missed_writes();
  const RingRef before = std::exchange(ring_, ring);
  member_.newest_ring = ring->version().raw;
  auto tell = [&](Shard& shard) -> Task<void> {
    keep_journal(shard, *ring, member_.info, before != nullptr);
    coordinators_[shard.id.raw]->take_part(env_, member_, ring);
    // A batch's other holder may be the node that goes: all are due now.
    member_.work[shard.id.raw].leave_overdue(shard, env_.clock.now() + seconds(kBatchHeldSeconds));
    co_return;
  };
  co_await shards_.visit_all(tell);
  member_.places.set_ring(*ring, member_.info.host_id);
  if (repairs_ && before) co_await repairs_->ring_changed(before, ring);
  cleanups_.ring_changed(ring);
  if (copies_) copies_->ring_changed();
  if (filler_) filler_->look();
  if (sender_) co_return Status{};
  sender_ = std::make_unique<HintSender>(member_.hints, *coordinators_.front()->replicas());
  repairs_ = std::make_unique<Repairs>(env_, local_, shards_, *coordinators_.front()->replicas(), member_);
  catch_up_ = std::make_unique<CatchUp>(local_, *coordinators_.front()->replicas(), *repairs_,
                                        [this] { return ask_for_repairs_at_ != kNever; });
  copies_ = std::make_unique<CopyKeeper>(env_, catalog_, *coordinators_.front()->replicas(), *repairs_, *catch_up_);
  filler_ = std::make_unique<ReplicaFiller>(env_, local_, catalog_, *coordinators_.front()->replicas(), is_restoring_);
  CO_TRY_STATUS(co_await repairs_->open());
  env_.net.serve(member_.info.host_id, *this);
  fence_.start(*coordinators_.front()->replicas());
  repairs_->start();
  copies_->start();
  filler_->start();
  cleanups_.begin(*repairs_);
  behind_.spawn(sender_->keep());
  watch_.start(PeriodicTask::FirstRun::after_pause);
  co_return Status{};
}

Task<void> Peers::stop() {
  cleanups_.stop();
  watch_.stop();
  fence_.stop();
  if (!sender_) co_return;
  sender_->stop();
  repairs_->stop();
  copies_->stop();
  filler_->stop();
  co_await env_.net.stop();
}

Task<void> Peers::join() {
  if (!sender_) co_return;
  co_await repairs_->join();
  co_await copies_->join();
  co_await filler_->join();
  co_await fence_.join();
  co_await watch_.join();
  co_await behind_.join();
  member_.generations.store_sightings_soon();
  co_await member_.generations.keep_up(local_);
  note_unhinted_write();
  if (ask_for_repairs_at_ != kNever) co_await ask_for_repairs();
  auto settle = [this](Shard& shard) { return coordinators_[shard.id.raw]->replicas()->stop(); };
  co_await shards_.visit_all(settle);
  co_await member_.hints.stop();
  co_await member_.large_requests.join();
  co_await member_.large_messages.join();
}

// For batches that their coordinators have forgotten. And for space: who has none gets no writes that would look for it.
Task<void> Peers::watch() {
  auto look = [this](Shard& shard) -> Task<void> {
    member_.work[shard.id.raw].leave_overdue(shard, env_.clock.now());
    member_.work[shard.id.raw].turns.forget_overdue(env_.clock.now());
    co_return;
  };
  co_await shards_.visit_all(look);
  if (member_.space.full()) co_await local_.look_for_space(env_);
  note_unhinted_write();
  filler_->look();
  if (env_.clock.now() >= ask_for_repairs_at_) co_await ask_for_repairs();
  if (member_.owes_repair && co_await repairs_->want_all()) member_.owes_repair = false;
  co_await member_.generations.keep_up(local_);
}

// A catalog that was not compared yet must not change this one. Its sender still gets a receipt.
Task<Bytes> Peers::hear_raft(ShardId here, PeerRequest request) {
  if (fence_.was_paused()) co_await fence_.await_check(request.deadline);
  if (!fence_.is_verified_with(here, request.from)) request.bytes.clear();
  co_return co_await catalog_.hear(std::move(request));
}

Task<Bytes> Peers::report_copy() {
  const auto report = [this] { return catch_up_->own_report(); };
  co_return encode_copy_report(co_await run_on(*env_.shards.front(), report));
}

Task<Bytes> Peers::answer(PeerRequest request) {
  uint16_t here = 0;
  while (!shards_[ShardId{here}].executor.is_current()) MUST(++here < shards_.count());
  if (PeerService* const service = router_.find(request, PeerRouter::Fencing::exempt))
    return service->answer(std::move(request));
  if (fence_.intercepts(ShardId{here}, request)) return fence_.answer(std::move(request));
  if (request.traffic == Traffic::control) return hear_raft(ShardId{here}, std::move(request));
  if (PeerService* const service = router_.find(request, PeerRouter::Fencing::applies))
    return service->answer(std::move(request));
  if (tag_of(request.bytes) == PeerTag::copies) return report_copy();
  return coordinators_[here]->replicas()->service().respond(std::move(request));
}

}  // namespace ringlet
