// SharedSyncs: lets writers that can wait begin together, in turns, so that they share the commit log's sync. On shard 0's executor.
// They wait before they write, so acknowledgements mean the same, and the log itself delays nobody.
//
// Always holds
//   - nobody waits for more than one interval, and a writer after a quiet interval does not wait
//   - writers begin in the order of their arrival: one that cannot wait takes the waiting ones along
#pragma once

#include <array>

#include "core/env/event.h"
#include "core/env/task.h"
#include "core/features/ingest/rejection_log.h"

namespace ringlet::ingest {

class SharedSyncs {
 public:
  // Several shards reach the log one after another, so their turn takes two or three syncs and comes half as often.
  SharedSyncs(const Clock& clock, size_t shards) : clock_(clock), interval_(seconds(shards == 1 ? 1 : 2)) {}

  Task<void> take_turn(Protocol protocol, bool may_wait);
  void release();  // the waiting writers begin now

 private:
  const Clock& clock_;
  const Duration interval_;
  Instant next_turn_ = {};
  std::array<size_t, 2> waiting_ = {};  // by protocol
  Event released_;
};

}  // namespace ringlet::ingest
