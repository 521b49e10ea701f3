// Reads the table's state under a shared lock, so that no TRUNCATE is half done.
#include "core/storage/table_removals.h"

#include "core/storage/table_store.h"

namespace ringlet {

Task<Result<TableRemovals>> table_removals(Engine& engine, TableId table) {
  CO_TRY(const TableLock lock, co_await engine.lock_table(table));
  const TableStore& store = *lock.store();
  co_return TableRemovals{.horizon = store.retention.horizon,
                          .truncated_through = store.truncated_through,
                          .rows_evicted = store.counts.rows_evicted,
                          .has_damaged_files = !store.damaged_files().empty()};
}

}  // namespace ringlet
