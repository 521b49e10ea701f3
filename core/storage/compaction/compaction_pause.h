// What a merge does between its steps: it ends when it is told to, waits for the budget and for a smaller merge, and goes on
// where it disturbs nobody. Pure but for CompactionPause, which waits.
//
// Work that a person asked for (compact, scrub, verify, cleanup, upgrade) has a thread of its own, at the priority of requests
// (Env::asked). Any other merge has two threads to go on. The idle one gets next to nothing of a processor that others want, so that
// a read that comes in goes at once, whatever is merged. The background's thread always gets its share, and takes over
//   - any merge while work that a person asked for waits for its end; or while merges of some table are behind (kBacklogHurries), for which writers
//     will wait, and whose files reads pay for
//   - any merge for a while after a step on the idle thread took so long that it must have waited for the processor
#pragma once

#include <atomic>

#include "core/base/result.h"
#include "core/env/byte_semaphore.h"
#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/storage/compaction/compaction_budget.h"

namespace ringlet {

class Executor;

// The threads that one merge may go on with; none: it stays on the one it began on.
struct MergeThreads {
  Executor* idle = nullptr;
  Executor* busy = nullptr;  // Env::asked where a person waits, else Env::background
  bool waited_for = false;   // by a person

  Executor& choose(const CompactionBudget& budget, Instant now) const {
    return !waited_for && budget.may_idle(now) ? *idle : *busy;
  }
};

class CompactionPause {
 public:
  struct Options {
    CompactionBudget* budget = nullptr;  // `budget` and `cancelled` may be null
    const std::atomic<bool>* cancelled = nullptr;
    MergeThreads threads = {};
    bool small = false;
    ByteSemaphore* large_rows = nullptr;  // sstable/large_blocks.h; null: no bound
    size_t largest_row_bytes = 0;         // of the inputs; 0: none is large
  };
  CompactionPause(const Clock& clock, const Options& options);

  Status going_on() const;         // Errc::cancelled: the node stops, or the table is dropped
  Task<void> wait(Instant until);  // after each step
  // Before each step, which must end without a large row in memory. Reads and writes wait for this permit, so the step leaves the idle thread.
  Task<Result<ByteSemaphore::Permit>> admit_step();

 private:
  Task<void> choose_thread();
  uint64_t rate() const { return options_.budget == nullptr ? 0 : options_.budget->bytes_per_second(); }

  const Clock& clock_;
  const Options options_;
  Instant step_began_;
};

}  // namespace ringlet
