// NewestWrites: the newest write timestamp that each table holds in one shard, from the statistics of its memtables and sstables.
//
// Always holds
//   - the answer includes every write that the shard has acknowledged, and costs no read
//   - only the first call for a table takes its lock, because releasing that wakes the shard's background jobs
//   - an object is used with one engine, on that engine's executor
#pragma once

#include <map>
#include <memory>

#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/env/task.h"

namespace ringlet {

class Engine;
struct TableStore;

class NewestWrites {
 public:
  Task<Timestamp> of(Engine& engine, TableId table);  // kNoTimestamp: the table is empty or gone

 private:
  std::map<TableId, std::weak_ptr<const TableStore>> stores_;
};

}  // namespace ringlet
