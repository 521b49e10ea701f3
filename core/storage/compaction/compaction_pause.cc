// The wait between two steps of a merge, in short sleeps, so that cancelling or a new rate takes effect within 200 ms.
#include "core/storage/compaction/compaction_pause.h"

#include <algorithm>

#include "core/env/executor.h"
#include "core/storage/sstable/large_blocks.h"

namespace ringlet {
namespace {

constexpr Duration kSleepAtMost = millis(200);
constexpr int64_t kPermitSecondsAtOnce = 5;      // then a merge that waits for memory checks whether it was cancelled
constexpr Duration kLookAgainAfter = millis(5);  // while a small merge runs

}  // namespace

CompactionPause::CompactionPause(const Clock& clock, const Options& options)
    : clock_(clock), options_(options), step_began_(clock.now()) {}

Status CompactionPause::going_on() const {
  const bool ended = options_.cancelled != nullptr && options_.cancelled->load(std::memory_order_relaxed);
  if (!ended && (options_.budget == nullptr || !options_.budget->stopped())) return {};
  return fail(Errc::cancelled, "the sstable operation was cancelled");
}

Task<void> CompactionPause::choose_thread() {
  const MergeThreads& threads = options_.threads;
  if (threads.idle == nullptr || options_.budget == nullptr) co_return;
  const Instant now = clock_.now();
  if (threads.idle->is_current()) options_.budget->note_idle_step(now - step_began_, now);
  co_await threads.choose(*options_.budget, now).hop();
}

Task<Result<ByteSemaphore::Permit>> CompactionPause::admit_step() {
  ByteSemaphore::Permit permit;
  if (options_.large_rows == nullptr || options_.largest_row_bytes == 0) co_return permit;
  if (options_.threads.busy != nullptr) co_await options_.threads.busy->hop();
  while (!permit) {
    CO_TRY_STATUS(going_on());
    permit = co_await options_.large_rows->acquire({kCopiesInMerge * options_.largest_row_bytes},
                                                   clock_.now() + seconds(kPermitSecondsAtOnce));
  }
  co_return permit;
}

Task<void> CompactionPause::wait(Instant until) {
  if (Executor::current() == nullptr) co_return;
  co_await choose_thread();
  Executor& executor = *Executor::current();
  if (until <= clock_.now()) co_await executor.yield_if_due();
  // A little at a time: the node may stop, the table be dropped, or the bound change.
  const uint64_t rate_then = rate();
  while (until > clock_.now() && rate() == rate_then && going_on())
    co_await executor.sleep_until(std::min(until, clock_.now() + kSleepAtMost));
  while (options_.budget != nullptr && options_.budget->must_wait(options_.small) && going_on())
    co_await executor.sleep_until(clock_.now() + kLookAgainAfter);
  step_began_ = clock_.now();
}

}  // namespace ringlet
