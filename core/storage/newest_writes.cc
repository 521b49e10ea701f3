// Remembers each table's store, so that later calls need no lock.
#include "core/storage/newest_writes.h"

#include <algorithm>

#include "core/storage/engine.h"
#include "core/storage/table_store.h"

namespace ringlet {

Task<Timestamp> NewestWrites::of(Engine& engine, TableId table) {
  std::shared_ptr<const TableStore> store = stores_[table].lock();
  if (!store || store->dropped) {
    const Result<TableLock> lock = co_await engine.lock_table(table);
    std::erase_if(stores_, [](const auto& entry) { return entry.second.expired(); });
    if (!lock) co_return kNoTimestamp;
    stores_[table] = store = lock->store();
  }
  Timestamp newest = kNoTimestamp;
  for (const DatedBytes& part : store->dated_bytes()) newest = std::max(newest, part.newest);
  co_return newest;
}

}  // namespace ringlet
