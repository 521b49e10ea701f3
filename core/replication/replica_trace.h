// Tracing in a ring. A traced request sends its session id to the replicas (rpc/messages.h). Each node stores its own events in its own
// system_traces, and a read of those tables merges the rows of all nodes.
//
// Always holds
//   - a replica stores its events before it responds, so a finished trace has those of every replica that the request waited for
//   - a failure to store or fetch another node's events fails no request
//   - no session id is sent before format version 2
#pragma once

#include "core/replication/replicas.h"
#include "core/replication/trace_session.h"

namespace ringlet {

// The session id to send with a request's messages; none if it is not traced.
std::optional<Uuid> traced_session(const Replicas& replicas, const TraceSink& trace);
inline std::optional<Uuid> traced_session(const Replicas& replicas, const RequestContext* request) {
  return request != nullptr && request->trace != nullptr ? traced_session(replicas, *request->trace) : std::nullopt;
}

// This node's part of a session, beginning with the arrival of the message. REQUIRES: message.trace
std::unique_ptr<TraceSession> begin_replica_trace(Replicas& replicas, const PeerMessage& message, const NodeId& from);
Task<void> store_replica_trace(Replicas& replicas, TraceSession& trace);
// Reads this node's copy, and stores an event that says what the read touched. REQUIRES: command.trace
Task<Result<ReplicaAnswer>> read_traced(Replicas& replicas, PageCommand command, const RequestContext& request);

bool is_trace_table(const TableId& table);
// One page of such a table, merged from this node and the peers that respond.
Task<Result<ReplicaPage>> read_trace_page(Replicas& replicas, const PageCommand& command,
                                          const RequestContext& request);

}  // namespace ringlet
