// INSERT, UPDATE, DELETE and BATCH carried out, whatever they need:
//
//   lock    the partitions that must be read first (conditions, list elements, counters), in one order for all requests
//   read    their rows through the coordinator
//   judge   conditions, and build every mutation: pure, in core/cql/plan/partition_work.h
//   apply   all of it; a logged batch over several partitions is written to the log as one record first
// So a refusal at any step changes nothing, and after a crash all of a logged batch is there or none.
// What is read and built may be many times the request's size: it counts against the memory for requests until the write has ended.
#pragma once

#include "core/base/limits.h"
#include "core/cql/plan/partition_work.h"
#include "core/query/result.h"
#include "core/replication/coordinator.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

class BlockGatherer;

struct ModifyRequest {
  std::vector<cql::BoundModify> writes;  // one; several in a batch
  bool is_batch = false, logged = false;
  uint32_t replication_factor = 1;                // the largest of the tables' keyspaces
  size_t mutation_bytes_max = kMutationBytesMax;  // of one partition; larger is Errc::invalid
  size_t bound_bytes = 0;  // of the bound values: the session has charged so much to the memory for requests
  uint32_t tombstones_max = kTombstoneFail;  // met by reads before the write; more: Errc::tombstones
  BatchBounds batches;
  const Guardrails* guardrails = nullptr;  // null: the request's author is free of them
  Consistency consistency = Consistency::one, serial_consistency = Consistency::serial;
  Seconds now;
  std::optional<int64_t> client_default;  // timestamp
  // If set, gets the mutations and their bytes before they are written, and may refuse them.
  std::function<Status(const std::vector<Mutation>&, size_t)> on_built;
  BlockGatherer* blocks = nullptr;  // see BatchRequest
};

// Void, or the rows of a conditional statement. The request must outlive the Task. Conditional writes and increments are stamped
// when their partition was read, in `request.writes`.
Task<Result<QueryResult>> run_modify(ModifyRequest& request, Coordinator& coordinator, const RequestContext& context);

}  // namespace ringlet
