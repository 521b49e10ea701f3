// Tables in which a service keeps its own state. On shard 0's executor.
#pragma once

#include <string>
#include <vector>

#include "core/query/processor.h"

namespace ringlet {

class Node;

// Runs a statement as the node itself. Returns the cells row after row, with null as empty. There is no paging, so use LIMIT.
Task<Result<std::vector<Bytes>>> run_as_node(Node& node, std::string statement, std::vector<Bytes> values = {},
                                             Consistency level = Consistency::quorum);
// The same at QUORUM, or at ONE if too few replicas are up.
Task<Result<std::vector<Bytes>>> run_as_node_on_any(Node& node, std::string statement, std::vector<Bytes> values = {});

struct OwnRow {
  std::string table;                     // with its keyspace
  std::vector<std::string> key, others;  // the names of columns
  uint32_t ttl_s = 0;
};
OwnRow record_row(std::string table, uint32_t ttl_s = 0);  // with the key `name` and the column `record`
// Writes `values`, in the order of those columns. They replace the stored ones even if the clock has been set back since those were written.
Task<Status> replace_own_row(Node& node, OwnRow row, std::vector<Bytes> values,
                             Consistency level = Consistency::quorum);
Task<Status> replace_own_row_on_any(Node& node, OwnRow row, std::vector<Bytes> values);

// Creates the keyspace, with a replica on each data node, up to three. Before format version 5, each call adjusts the factor. Cheap if it
// is as it should be.
Task<Status> ensure_own_keyspace(Node& node, std::string keyspace);

}  // namespace ringlet
