// ProgressReporter: tells a hub the time through which this node has delivered its writes. Each shard publishes its own time, and a shard
// that has a connection sends the lowest one.
//
// Always holds
//   - a write lowers its shard's time as it arrives, so a time that is out of date is too early and never too late
#pragma once

#include <optional>

#include "core/features/uplink/sender/connection.h"

namespace ringlet {

class ProgressReporter {
 public:
  ProgressReporter(UplinkAccount& account, UplinkConnection& connection) : account_(account), connection_(connection) {}

  Task<Instant> report(Instant undelivered_since);  // of this shard. Returns when to call again

 private:
  std::optional<SiteProgress> measure() const;
  Task<Instant> send_if_due(ProgressPacer& pacer);

  UplinkAccount& account_;
  UplinkConnection& connection_;
  bool is_wanted_ = false;  // by the target of the last connection
};

}  // namespace ringlet
