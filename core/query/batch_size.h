// How large batches over several partitions may be, in Cassandra's way of counting and with its words: a warning beyond one bound,
// Errc::invalid beyond the next. Batches of one partition are free: they cost no more than their bytes.
#pragma once

#include <string>
#include <vector>

#include "core/cql/plan/partition_work.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

size_t weight_of_cell(const CellView& cell);  // its bytes as Cassandra counts them, in a batch or a collection

// `mutations` are those of `work`, one for each.
Status check_batch_size(const std::vector<cql::PartitionWork>& work, const std::vector<Mutation>& mutations,
                        bool logged, const BatchBounds& bounds, std::vector<std::string>& warnings);

}  // namespace ringlet
