// ShardHorizons: what requests on one shard know about retention. core/features/retention keeps it up to date.
#pragma once

#include <map>

#include "core/data/horizon_reset.h"
#include "core/data/horizons.h"
#include "core/env/clock.h"
#include "core/env/task.h"

namespace ringlet {

class HorizonKeeper {
 public:
  // Raises this node's horizons to a peer's, which come by their keys, where those are higher. They are in force on every shard when it returns. Call it on any
  // shard's executor.
  virtual Task<void> adopt(HorizonMap horizons) = 0;
  // Returns when the horizons that were reset, or that a wrong clock has left in the future, are lowered, or cannot be, or at the deadline. On any shard's
  // executor.
  virtual Task<void> await_lowering(Instant deadline) = 0;

 protected:
  ~HorizonKeeper() = default;
};

struct ShardHorizons {
  HorizonsRef current = std::make_shared<const Horizons>();  // in force in the engines of all shards
  HorizonKeeper* keeper = nullptr;                           // null before it starts; outlives all requests
  std::map<TableId, uint64_t> writes_below;                  // statements that arrived here, since the start
  HorizonsRef exchanged = current;                           // the same horizons by horizon_key(), as peers get them
  std::map<Uuid, TableId> reset_keys;                        // of the tables whose last reset this node has carried out
  HorizonMap evicted_below;  // max_bytes has removed the rows below these, where the horizon could not go

  // The write timestamp from which on this node has kept the table's rows. kNoTimestamp: all of them.
  Timestamp kept_from(const TableId& table) const {
    const auto evicted = evicted_below.find(table);
    return std::max(current->of(table), evicted == evicted_below.end() ? kNoTimestamp : evicted->second);
  }
  bool awaits_reset(const Table& table) const {
    const uint64_t resets = horizon_reset_of(table).count;
    return resets > 0 && !reset_keys.contains(horizon_key(table.id, resets));
  }
  // The table that a peer's horizon applies to here. Null if there is none, or if the two nodes are at different resets.
  TableRef table_of(const Uuid& key, const Schema& schema) const {
    const auto found = reset_keys.find(key);
    TableRef table = schema.table(found == reset_keys.end() ? key : found->second);
    return table && horizon_key(table->id, horizon_reset_of(*table).count) == key ? table : nullptr;
  }
};

}  // namespace ringlet
