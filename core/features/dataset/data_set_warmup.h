// Reads a data set's index into a shard's cache before clients use the set, so that their first reads do not all wait for it at once.
// The work is best effort, has one read in flight, and is limited in reads and time whatever the set's size.
#pragma once

#include "core/base/result.h"
#include "core/base/uuid.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

// On the shard's executor. Ends early at the context's deadline or cancellation, and at the first error.
Task<Status> warm_index(Shard& shard, TableId set, RequestContext context);

}  // namespace ringlet
