// The only code of this folder that looks into a TableStore.
#include "core/ingest/service/newest_writes.h"

#include <algorithm>

#include "core/shard/shard.h"
#include "core/storage/table_store.h"

namespace ringlet::ingest {

Task<Timestamp> NewestWrites::of(Shard& shard, TableId table) {
  MUST(shard.executor.is_current());
  auto& known = stores_[shard.id.raw];
  std::shared_ptr<const TableStore> store = known[table].lock();
  if (!store || store->dropped) {
    const Result<TableLock> lock = co_await shard.engine.lock_table(table);
    std::erase_if(known, [](const auto& entry) { return entry.second.expired(); });
    if (!lock) co_return kNoTimestamp;
    known[table] = store = lock->store();
  }
  Timestamp newest = kNoTimestamp;
  for (const DatedBytes& part : store->dated_bytes()) newest = std::max(newest, part.newest);
  co_return newest;
}

}  // namespace ringlet::ingest
