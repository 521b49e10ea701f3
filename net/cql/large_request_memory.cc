// A first-come, first-served lock whose waiters have deadlines and may come from any executor.
#include "net/cql/large_request_memory.h"

#include "core/base/must.h"

namespace ringlet::wire {

Task<bool> LargeRequestMemory::take(Instant deadline) {
  Executor& caller = *Executor::current();
  co_await home_.hop();
  const auto is_free = [this] { return !taken_; };
  ++waiting_;
  const bool in_time = co_await line_.wait(is_free, deadline);
  --waiting_;
  if (in_time) taken_ = true;
  co_await caller.hop();
  co_return in_time;
}

Task<void> LargeRequestMemory::give_back() {
  MUST(!budget_.short_of(budget_.bytes()));
  Executor& caller = *Executor::current();
  co_await home_.hop();
  MUST(taken_);
  taken_ = false;
  line_.call_next();
  co_await caller.hop();
}

}  // namespace ringlet::wire
