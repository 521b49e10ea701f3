// unlock() hands a lock to its oldest waiter, so that nobody who comes later can overtake. A key without holder has no entry.
#include "core/storage/shard/key_locks.h"

#include "core/base/must.h"
#include "core/base/planted.h"

namespace ringlet {

Task<Result<KeyLocks::Guard>> KeyLocks::lock(Bytes key, const RequestContext& context) {
  if (PLANTED(lock_excludes_nobody)) co_return Guard();
  if (home_ == nullptr) home_ = Executor::current();
  MUST(home_->is_current());
  const auto [entry, made] = held_.try_emplace(key);
  if (!made) {
    const auto waiter = entry->second.emplace(entry->second.end());
    while (!waiter->has_it) {
      const bool notified = co_await waiter->granted.wait_until(context.deadline);
      if (waiter->has_it) break;  // granted in the same moment the deadline passed: the lock is ours
      if (!notified) {
        entry->second.erase(waiter);
        co_return fail(Errc::timeout, "timed out waiting for another write to the same partition");
      }
    }
    entry->second.erase(waiter);
  }
  co_return Guard(this, std::move(key));
}

void KeyLocks::unlock(const Bytes& key) {
  MUST(home_->is_current());
  const auto entry = held_.find(key);
  MUST(entry != held_.end());
  for (Waiter& waiter : entry->second) {
    if (waiter.has_it) continue;
    waiter.has_it = true;  // the entry stays: it is this waiter's now
    waiter.granted.notify_all();
    return;
  }
  held_.erase(entry);
}

}  // namespace ringlet
