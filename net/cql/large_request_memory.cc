// A first-come, first-served lock whose waiters have deadlines and may come from any executor.
#include "net/cql/large_request_memory.h"

#include "core/base/must.h"

namespace ringlet::wire {

Task<bool> LargeRequestMemory::take(Instant deadline) {
  Executor& caller = *Executor::current();
  co_await home_.hop();
  const auto place = queue_.emplace(queue_.end());
  ++waiting_;
  bool in_time = true;
  while (in_time && (taken_ || place != queue_.begin())) in_time = co_await place->wait_until(deadline);
  --waiting_;
  queue_.erase(place);
  if (in_time)
    taken_ = true;
  else
    call_next();
  co_await caller.hop();
  co_return in_time;
}

Task<void> LargeRequestMemory::give_back() {
  MUST(!budget_.short_of(budget_.bytes()));
  Executor& caller = *Executor::current();
  co_await home_.hop();
  MUST(taken_);
  taken_ = false;
  call_next();
  co_await caller.hop();
}

void LargeRequestMemory::call_next() {
  if (!queue_.empty()) queue_.front().notify_all();
}

}  // namespace ringlet::wire
