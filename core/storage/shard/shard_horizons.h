// ShardHorizons: what requests on one shard know about retention. core/features/retention keeps it up to date.
#pragma once

#include <map>

#include "core/data/horizons.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace ringlet {

class HorizonKeeper {
 public:
  // Raises this node's horizons to a peer's, where those are higher. They are in force on every shard when it returns. Call it on any
  // shard's executor.
  virtual Task<void> adopt(HorizonMap horizons) = 0;
  // Returns when the horizons that a wrong clock has left in the future are lowered, or cannot be, or at the deadline. On any shard's
  // executor.
  virtual Task<void> await_lowering(Instant deadline) = 0;

 protected:
  ~HorizonKeeper() = default;
};

struct ShardHorizons {
  HorizonsRef current = std::make_shared<const Horizons>();  // in force in the engines of all shards
  HorizonKeeper* keeper = nullptr;                           // null before it starts; outlives all requests
  std::map<TableId, uint64_t> writes_below;                  // statements that arrived here, since the start
};

}  // namespace ringlet
