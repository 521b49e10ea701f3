// A ring of ids, and batches by theirs.
#include "core/replication/rpc/peer_work.h"

#include <utility>

#include "core/base/limits.h"
#include "core/base/planted.h"

namespace ringlet {

bool PeerWork::is_new_increment(uint64_t id) {
  if (!increments_.insert(id).second) return PLANTED(increment_counted_twice);
  increments_.erase(std::exchange(oldest_first_[next_], id));
  next_ = (next_ + 1) % oldest_first_.size();
  return true;
}

Task<Status> PeerWork::hold(Shard& shard, BatchBegun batch, Instant until, const RequestContext& context) {
  if (held_bytes_ >= kLeftBatchBytesMax)
    co_return fail(Errc::overloaded, "this node holds too many logged batches for other nodes");
  CO_TRY(LoggedBatch logged, co_await shard.engine.log_batch(batch.mutations, batch.id, context));
  held_bytes_ += logged.record.size();
  held_.emplace(batch.id, Held{std::move(logged), until});
  co_return Status{};
}

LoggedBatch PeerWork::take(std::multimap<Uuid, Held>::iterator held) {
  LoggedBatch batch = std::move(held->second.batch);
  MUST(held_bytes_ >= batch.record.size());
  held_bytes_ -= batch.record.size();
  held_.erase(held);
  MUST(!held_.empty() || held_bytes_ == 0);
  return batch;
}

void PeerWork::end(Shard& shard, const Uuid& batch) {
  for (auto held = held_.find(batch); held != held_.end(); held = held_.find(batch))
    shard.engine.finish_batch(take(held));
}

void PeerWork::leave_overdue(Shard& shard, Instant now) {
  for (auto held = held_.begin(); held != held_.end();) {
    const auto next = std::next(held);
    if (held->second.until <= now) shard.engine.leave_batch(take(held));
    held = next;
  }
}

}  // namespace ringlet
