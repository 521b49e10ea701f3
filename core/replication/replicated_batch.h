// A logged batch in a ring of several. Two nodes have the batch in their logs before the first of its parts is written, and finish the batch
// if its coordinator fails: two others, or the coordinator in place of one that is slow, full or away.
#pragma once

#include "core/replication/replicas.h"

namespace ringlet {

inline constexpr size_t kBatchHolders = 2;

// Who may have a batch, and may forget the batch once all of it is written.
struct BatchHolders {
  RingRef ring;
  std::vector<NodeIndex> asked;
  size_t confirmed = 0;  // on their media
};

// Returns once all who were asked have answered, or kBatchHolderMillis after the first has confirmed. Nobody is asked where no other node
// answers. Errc::timeout: none of those who were asked has confirmed.
Task<Result<BatchHolders>> leave_batch_with_others(Replicas& replicas, Bytes record, const RequestContext& context);
void end_batch(Replicas& replicas, const Uuid& id, const BatchHolders& holders);

}  // namespace ringlet
