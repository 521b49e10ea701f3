// TraceSession: the events that one node contributes to a trace. core/query/trace.h implements it, because it knows the tables.
#pragma once

#include "core/data/mutation.h"
#include "core/env/request_context.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {

class TraceSession : public TraceSink {
 public:
  virtual const Uuid& session() const = 0;
  // The write that stores the events. `unique` keeps their ids apart from those of the session's other parts.
  virtual Mutation events_write(const NodeInfo& node, Timestamp stamp, uint64_t unique) const = 0;
};

}  // namespace ringlet
