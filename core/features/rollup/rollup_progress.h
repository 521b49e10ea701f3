// RollupProgress: through which time each roll-up has computed its windows on this node. On shard 0's executor.
//
// Always holds: a finished pass has read all rows that the source's origins had delivered when it began. So it keeps those origins as
// they were then, and a backlog counts for the roll-up only once a pass has read it. That includes an origin which appears or falls
// back after the pass has begun.
#pragma once

#include <functional>
#include <map>
#include <tuple>

#include "core/env/clock.h"
#include "core/env/service.h"
#include "core/query/origins.h"

namespace ringlet {

class RollupProgress final : public Service {
 public:
  static constexpr Duration kFirstPassWithin = seconds(5);

  struct Pass {
    Instant began;
    int64_t through_ms = kUnknownThrough;  // the windows that had ended by then are written
    TableOrigins source = {};
  };
  using OriginName = std::tuple<std::vector<std::string>, Origin::Kind, std::string>;
  struct Setback {
    Origin lowest;
    Instant seen_at;
  };
  struct OfRollup {
    Origin::State state(Instant now) const;
    // Keeps the present origins of the source that `finished` does not vouch for. Returns whether it knows nothing of some.
    bool follow_source(const TableOrigins& present, Instant now);
    std::vector<Origin> setback_origins() const;

    Pass finished;  // before the first one, only `began` is set
    bool is_failing = false, has_passed = false;
    std::map<OriginName, Setback> setbacks = {};  // until a pass that began after them has finished
  };

  // `is_finished`: it has left no part of a scan for the next pass.
  void note(const TableId& target, Pass pass, bool has_failed, bool is_finished);

  std::map<TableId, OfRollup> rollups;  // by target. The reader adds and removes them as the schema does
  std::function<void()> on_change;
};

}  // namespace ringlet
