// Reads the table's state under a shared lock, so that no TRUNCATE is half done.
#include "core/storage/table_removals.h"

#include "core/storage/table_store.h"

namespace ringlet {

Task<Result<TableRemovals>> table_removals(Engine& engine, TableId table) {
  CO_TRY(const TableLock lock, co_await engine.lock_table(table));
  const TableStore& store = *lock.store();
  co_return TableRemovals{.horizon = store.retention.horizon,
                          .truncated_through = store.truncated_through,
                          .has_damaged_files = !store.damaged_files().empty()};
}

std::string removal_mark_setting(const Table& table) { return "removal-mark-" + table.keyspace + "." + table.name; }

void mark_removal(const TableStore& store, std::string event, ManifestEdit& edit) {
  if (store.feed != nullptr) edit.settings.emplace_back(removal_mark_setting(*store.table), std::move(event));
}

}  // namespace ringlet
