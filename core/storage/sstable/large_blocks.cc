// A memory budget with a first-come, first-served queue that holders pass. A share is given back by a destructor on any shard, which cannot
// wait: so each share has a suspended coroutine on the home executor, and giving back is posting that coroutine.
#include "core/storage/sstable/large_blocks.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/must.h"

namespace ringlet {

Task<Status> LargeBlocks::Share::take(LargeBlocks& all, size_t bytes, const RequestContext& context) {
  Executor& shard = *Executor::current();
  if (held()) {
    release();
    co_await all.home_.yield();  // behind the keeper, or the share that was given up would let this request pass
  }
  co_await all.home_.hop();
  const bool passes = context.holds_answer_memory() || std::ranges::count(all.shares_, &context) != 0;
  const bool granted = passes || co_await all.wait_for_room(bytes, context);
  if (granted) all.keepers_.spawn(all.keep(bytes, &context, keeper_));
  co_await shard.hop();
  if (!granted)
    co_return fail(Errc::overloaded,
                   "concurrent reads of large rows are using all the memory for them: try again later");
  home_ = &all.home_;
  co_return Status{};
}

void LargeBlocks::Share::release() { std::exchange(home_, nullptr)->post(keeper_); }

Task<void> LargeBlocks::keep(size_t bytes, const RequestContext* request, std::coroutine_handle<>& keeper) {
  struct UntilReleased : std::suspend_always {
    std::coroutine_handle<>& keeper;
    void await_suspend(std::coroutine_handle<> suspended) const { keeper = suspended; }
  };
  held_bytes_ += bytes;
  shares_.push_back(request);
  co_await UntilReleased{{}, keeper};
  MUST(home_.is_current() && held_bytes_ >= bytes);
  held_bytes_ -= bytes;
  shares_.erase(std::ranges::find(shares_, request));
  line_.call_next();
}

Task<bool> LargeBlocks::wait_for_room(size_t bytes, const RequestContext& context) {
  const Instant patience = std::min(context.deadline, context.clock.now() + seconds(kReadTurnSecondsMax));
  const auto has_room = [&] { return shares_.empty() || held_bytes_ + bytes <= bytes_; };
  co_return co_await line_.wait(has_room, patience);
}

}  // namespace ringlet
