// From fragments that were read to what writes judge (cql::ExistingPartition).
#pragma once

#include "core/cql/plan/partition_work.h"
#include "core/replication/fragment_page.h"

namespace ringlet {

// Tombstones count as in a SELECT of these rows: Errc::tombstones past `tombstones_max`.
Result<cql::ExistingPartition> existing_partition(const FragmentPage& page, Seconds now, uint32_t tombstones_max);

}  // namespace ringlet
