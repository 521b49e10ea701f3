// SharedSyncs: lets writers that can wait begin together, in turns, so that they share the commit log's sync. On shard 0's executor.
// They wait before they write, so acknowledgements mean the same, and the log itself delays nobody.
//
// Always holds
//   - nobody waits for more than a second and the line-up, and a writer after a quiet second does not wait
//   - writers begin in the order of their arrival: one that cannot wait takes the waiting ones along
#pragma once

#include <array>

#include "core/env/event.h"
#include "core/env/task.h"
#include "core/features/ingest/rejection_log.h"

namespace ringlet::ingest {

class SharedSyncs {
 public:
  SharedSyncs(const Clock& clock, size_t shards) : clock_(clock), has_several_shards_(shards > 1) {}

  Task<void> take_turn(Protocol protocol, bool may_wait);
  void release();  // the waiting writers begin now
  // The last step before a write. The writers of a turn drift apart while they ask other shards, so they meet again here. Each shard
  // then appends once: the first starts a sync, and the others share the next.
  Task<void> line_up();

 private:
  void end_line_up();

  const Clock& clock_;
  const bool has_several_shards_;
  Instant next_turn_ = {}, line_up_until_ = {};
  std::array<size_t, 2> waiting_ = {};  // by protocol
  Event released_, lined_up_;
};

}  // namespace ringlet::ingest
