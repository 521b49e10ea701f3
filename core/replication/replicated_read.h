// A read of a range, page by page (quorum_page.h), each from whichever replicas answer. A range of tokens goes from one set of replicas
// to the next, unless it is searched by an index (index_sweep.h).
#pragma once

#include <memory>

#include "core/replication/coordinated_read.h"
#include "core/replication/replicas.h"
#include "core/replication/rules/consistency.h"

namespace ringlet {

// Nothing is fetched before the first load(). A null placement reads a table of traces from all nodes (replica_trace.h).
std::unique_ptr<CoordinatedRead> read_from_replicas(Replicas& replicas, PlacementRef placement, TableId table,
                                                    const ReadRange& range, Consistency level, uint32_t rows_hint);

}  // namespace ringlet
