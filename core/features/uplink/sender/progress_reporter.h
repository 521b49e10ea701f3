// ProgressReporter: tells a hub the time through which this node has delivered its writes. Each shard publishes what it owes
// (backlog/debt.h), and a shard that has a connection sends the lowest time, held back by the node's own origins (upstream.h).
#pragma once

#include <optional>

#include "core/features/uplink/sender/connection.h"

namespace ringlet {

// From any shard. None: a shard or an origin has not told its time since the start.
std::optional<SiteProgress> measure_progress(const UplinkAccount& account);

class ProgressReporter {
 public:
  ProgressReporter(UplinkAccount& account, UplinkConnection& connection) : account_(account), connection_(connection) {}

  Task<Instant> report(ShardDebt::Survey survey);  // of this shard. Returns when to call again

 private:
  Task<Instant> send_if_due(ProgressPacer& pacer);

  UplinkAccount& account_;
  UplinkConnection& connection_;
  bool is_wanted_ = false;  // by the target of the last connection
};

}  // namespace ringlet
