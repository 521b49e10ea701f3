// NewestWrites: the newest write timestamp that a table holds in a shard, from the statistics of its memtables and sstables.
//
// Always holds
//   - the answer includes every write that the shard has acknowledged, and costs no read
//   - only the first call for a table takes its lock, because releasing that wakes the shard's background jobs
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/env/task.h"

namespace ringlet {
struct Shard;
struct TableStore;
}  // namespace ringlet

namespace ringlet::ingest {

class NewestWrites {
 public:
  explicit NewestWrites(size_t shards) : stores_(shards) {}

  Task<Timestamp> of(Shard& shard, TableId table);  // on that shard. kNoTimestamp: the table is empty or gone

 private:
  std::vector<std::map<TableId, std::weak_ptr<const TableStore>>> stores_;  // each shard uses only its own map
};

}  // namespace ringlet::ingest
