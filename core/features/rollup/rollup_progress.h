// RollupProgress: through which time each roll-up has computed its windows on this node. On shard 0's executor.
//
// Always holds: a finished pass has read all rows that the source's origins had delivered when it began. So it keeps those origins as
// they were then, and a backlog counts for the roll-up only once a pass has read it.
#pragma once

#include <functional>
#include <map>

#include "core/env/clock.h"
#include "core/env/service.h"
#include "core/query/origins.h"

namespace ringlet {

class RollupProgress final : public Service {
 public:
  struct Pass {
    Instant began;
    int64_t through_ms = kUnknownThrough;  // the windows that had ended by then are written
    TableOrigins source = {};
  };
  struct OfRollup {
    Origin::State state(Instant now) const;

    Pass finished;  // before the first one, only `began` is set
    bool is_failing = false;
  };

  // `is_finished`: it has left no part of a scan for the next pass.
  void note(const TableId& target, Pass pass, bool has_failed, bool is_finished);

  std::map<TableId, OfRollup> rollups;  // by target. The reader removes those that no longer exist
  std::function<void()> on_change;
};

}  // namespace ringlet
