// Takes the batches that a shard has left, applies them again one by one, and gives back those that fail. A round ends
// after a few failures, so that a full disk costs a few tries a second and no more.
#include "core/replication/left_batches.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/timestamps.h"
#include "core/replication/replicated_batch.h"
#include "core/replication/replicated_write.h"

namespace ringlet {
namespace {

constexpr Duration kTryEvery = seconds(1);
constexpr Duration kPatience = seconds(2);   // of one batch: a stop waits behind it
constexpr Duration kLookAgain = millis(10);  // at a full mailbox
constexpr size_t kFailuresARound = 4;

}  // namespace

Task<void> LeftBatches::keep() {
  while (!stopping_) {
    if (!ring_has_changed_) (void)co_await news_.wait_until(env_.clock.now() + kTryEvery);
    if (!stopping_) co_await apply_once();
  }
}

void LeftBatches::go_through(Replicas& replicas) {
  replicas_ = &replicas;
  ring_has_changed_ = true;
  news_.notify_all();
}

void LeftBatches::stop() {
  stopping_ = true;
  news_.notify_all();
}

Task<void> LeftBatches::apply_once() {
  if (waits_for_ring_ && replicas_ == nullptr) co_return;
  ring_has_changed_ = false;
  bool all = true;
  for (uint16_t s = 0; s < shards_.count() && !stopping_; ++s) all &= co_await apply_of(ShardId{s});  // or next time
  if (replicas_ != nullptr) replicas_->member().has_left_batches = !all || stopping_;
}

Task<bool> LeftBatches::apply_of(ShardId shard) {
  std::vector<LoggedBatch> batches;
  auto take = [&batches](Shard& owner) -> Task<Status> {
    batches = owner.engine.take_left_batches();
    co_return Status{};
  };
  if (!co_await shards_.run_on(shard, take)) co_return false;
  // Batches that fail again are given back last, so that one of them never keeps the others from their turn.
  std::vector<LoggedBatch> applied, failed;
  size_t tried = 0;
  while (tried < batches.size() && failed.size() < kFailuresARound && !stopping_) {
    LoggedBatch& batch = batches[tried++];
    const Status whole = co_await apply(batch);
    (whole ? applied : failed).push_back(std::move(batch));
  }
  auto settle = [&](Shard& owner) -> Task<Status> {
    for (LoggedBatch& batch : applied) owner.engine.finish_batch(std::move(batch));
    for (size_t i = tried; i < batches.size(); ++i) owner.engine.leave_batch(std::move(batches[i]));
    for (LoggedBatch& batch : failed) owner.engine.leave_batch(std::move(batch));
    co_return Status{};
  };
  while (!co_await shards_.run_on(shard, settle)) co_await news_.wait_until(env_.clock.now() + kLookAgain);
  co_return applied.size() == batches.size();
}

Task<Status> LeftBatches::apply(const LoggedBatch& batch) {
  CO_TRY(auto decoded, decode_batch(batch.record));
  RequestContext context{env_.clock};
  context.deadline = env_.clock.now() + kPatience;
  std::vector<Mutation>& mutations = std::get<BatchBegun>(decoded).mutations;
  const auto is_shared = [this](const Mutation& one) { return replicas_->placement_of(one.table) != nullptr; };
  if (const auto held = holders_.find(batch.id); held != holders_.end() && held->second->ring != replicas_->ring())
    holders_.erase(held);
  // This node may be the only one that has the batch, and be lost half way through.
  if (replicas_ != nullptr && std::ranges::any_of(mutations, is_shared) && !holders_.contains(batch.id)) {
    CO_TRY(BatchHolders holders, co_await leave_batch_with_others(*replicas_, batch.record, context));
    if (holders.confirmed > 0) holders_[batch.id] = std::make_shared<BatchHolders>(std::move(holders));
  }
  for (Mutation& mutation : mutations) {
    if (PLANTED(batch_replayed_as_new)) move_timestamps(mutation, newest_timestamp(mutation), env_.clock.wall());
    CO_TRY_STATUS(co_await apply_one(std::move(mutation), batch.begun, context));
  }
  if (const auto held = holders_.extract(batch.id)) end_batch(*replicas_, batch.id, *held.mapped());
  co_return Status{};
}

Task<Status> LeftBatches::apply_one(Mutation mutation, LogPosition begun, const RequestContext& context) {
  if (PlacementRef placement = replicas_ != nullptr ? replicas_->placement_of(mutation.table) : nullptr)
    co_return co_await write_to_replicas(*replicas_, std::move(placement), std::move(mutation), Consistency::quorum,
                                         context);
  const ShardId owner = shards_.owner_of(mutation.token);
  auto again = [&](Shard& shard) { return shard.engine.apply_again(std::move(mutation), begun, context); };
  co_return co_await shards_.run_on(owner, again);
}

}  // namespace ringlet
