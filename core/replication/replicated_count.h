// Increments of a counter that several nodes hold. One replica counts them, under its partition's lock, and tells the others its count.
#pragma once

#include "core/replication/replicated_write.h"

namespace ringlet {

// Never tried again once a replica may have counted: an error other than Errc::unavailable and Errc::invalid means that nobody knows.
Task<Status> count_on_replicas(Replicas& replicas, PlacementRef placement, CountCommand command,
                               const RequestContext& context);

// What a replica does that was asked to count. REQUIRES: it is one.
Task<Status> count_here(Replicas& replicas, PlacementRef placement, CountCommand command,
                        const RequestContext& context);

}  // namespace ringlet
