// Keeps rows whole on a replica that missed an update. Retention may have removed the row or the partition's static cells there, because
// that replica did not know of the update that kept them on the others. The hint alone would then leave half a row.
#pragma once

#include "core/replication/replicas.h"

namespace ringlet {

// Repairs the hint's rows among the replicas that respond, unless the table has no horizon or the hint holds whole rows. If that fails,
// read repair or the next repair does it.
Task<void> complete_hinted_rows(Replicas& replicas, PlacementRef placement, const Mutation& hint,
                                const void* permit_owner);

}  // namespace ringlet
