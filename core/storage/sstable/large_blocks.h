// LargeBlocks: what the node's reads of single partitions hold together of blocks that a large row has made large. ReadTurns charge such
// a read for a table's mean row, which says nothing of a few large rows among many small ones. One for all shards: a shard's part of the
// memory may be less than one block.
//
// Always holds
//   - a request waits for its first large block, in the order of coming, until there is room or no other request holds one
//   - a request that holds a large block, or memory for its answer, never waits here: who holds the blocks may be waiting for that request
//   - the counts live on the home executor; a Share is used on its own shard's
// A request that has waited until its deadline, or for kReadTurnSecondsMax, is Errc::overloaded.
#pragma once

#include <vector>

#include "core/env/request_context.h"
#include "core/env/task_group.h"
#include "core/env/waiting_line.h"

namespace ringlet {

inline constexpr size_t kLargeBlockBytes = 128u << 10;  // stored or unpacked

class LargeBlocks {
 public:
  LargeBlocks(Executor& home, size_t bytes) : home_(home), bytes_(bytes) {}
  Task<void> join() { return keepers_.join(); }  // on the home executor, before the end: until every share is back

  class Share {  // of one stream, for the block that the stream stands in
   public:
    Share() = default;
    Share(const Share&) = delete;
    ~Share() {
      if (held()) release();
    }
    Task<Status> take(LargeBlocks& all, size_t bytes, const RequestContext& context);  // gives up what is held first
    bool held() const { return home_ != nullptr; }
    void release();  // REQUIRES: held()

   private:
    Executor* home_ = nullptr;
    std::coroutine_handle<> keeper_;  // gives the bytes back when it is resumed there
  };

 private:
  Task<bool> wait_for_room(size_t bytes, const RequestContext& context);
  Task<void> keep(size_t bytes, const RequestContext* request, std::coroutine_handle<>& keeper);

  Executor& home_;
  const size_t bytes_;
  size_t held_bytes_ = 0;
  std::vector<const RequestContext*> shares_;  // tells requests apart, one for each share; never followed
  WaitingLine line_;
  TaskGroup keepers_;
};

}  // namespace ringlet
