// The engine's part in logged batches: their records in the commit log, and those that failed half way.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/planted.h"
#include "core/storage/compaction/write_throttle.h"
#include "core/storage/engine.h"
#include "core/storage/log/batch_record.h"

namespace ringlet {

Task<Result<LoggedBatch>> Engine::log_batch(const std::vector<Mutation>& mutations, const Uuid& id,
                                            const RequestContext& context) {
  shard_->must_be_home();
  if (left_batch_bytes_ >= kLeftBatchBytesMax)
    co_return fail(Errc::overloaded,
                   "too many partly applied logged batches are waiting to be replayed: try again later");
  co_await shard_->look_for_space();
  for (const Mutation& mutation : mutations) CO_TRY_STATUS(refuse_when_full(mutation.table, &mutation));
  const auto behind =
      std::ranges::find_if(mutations, [this](const Mutation& m) { return throttle_->is_throttled(m.table); });
  if (behind != mutations.end())
    CO_TRY_STATUS(co_await throttle_->delay(behind->table, behind->bytes(), context, false));
  Bytes record = encode_batch(id, mutations);
  CO_TRY(const LogPosition end, co_await shard_->log->append_one(kBatchTable, shard_->id, record, true, &context));
  co_return LoggedBatch{id, end, std::move(record)};
}

void Engine::finish_batch(LoggedBatch batch) {
  shard_->must_be_home();
  auto finish = [](Engine& engine, LoggedBatch b) -> Task<void> {
    const Bytes record = encode_batch_done(b.id);
    const auto end = co_await engine.shard_->log->append_one(kBatchTable, engine.shard_->id, record, false);
    if (!end) {  // the batch stays open: applying it again does no harm
      engine.leave_batch(std::move(b));
      co_return;
    }
    const LogUse begun{b.begun.segment, b.record.size()}, done{end->segment, record.size()};
    engine.shard_->log->release(kBatchTable, engine.shard_->id, {done}, b.begun.segment);
    engine.shard_->log->release(kBatchTable, engine.shard_->id, {begun});
    if (b.left) engine.shard_->budget->add_late_writes(-1);
  };
  shard_->background.spawn(finish(*this, std::move(batch)));
}

void Engine::leave_batch(LoggedBatch batch) {
  shard_->must_be_home();
  if (!std::exchange(batch.left, true)) shard_->budget->add_late_writes(1);
  left_batch_bytes_ += batch.record.size();
  left_batches_.push_back(std::move(batch));
}

std::vector<LoggedBatch> Engine::take_left_batches() {
  shard_->must_be_home();
  left_batch_bytes_ = 0;
  return std::exchange(left_batches_, {});
}

Task<Status> Engine::apply_again(Mutation mutation, LogPosition begun, const RequestContext& context) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(mutation.table);
  if (!store || (begun <= store->truncated_through && !PLANTED(truncation_undone_by_batch))) co_return Status{};
  const Status applied = co_await apply(std::move(mutation), context, true);
  if (!applied && store->sealed) co_return Status{};
  co_return applied;
}

}  // namespace ringlet
