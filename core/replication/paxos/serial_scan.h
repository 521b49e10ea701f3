// A page of several partitions at SERIAL. It finds the partitions whose last Paxos round is not known to be complete, finishes each
// as a serial read does, and then reads the rows at a quorum.
//
// Always holds
//   - the page shows every conditional write that was decided before the call, whatever level it was committed at
//   - each partition is linearizable by itself. The page is no snapshot across partitions, and neither is one of a single node
#pragma once

#include "core/replication/replicas.h"

namespace ringlet {

// If the page covers only the beginning of the command's range, `next_prefix` is set to where the rest begins.
Task<Result<ReplicaPage>> scan_serial_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency serial, PageCommand command, const RequestContext& context,
                                           Bytes& next_prefix);

}  // namespace ringlet
