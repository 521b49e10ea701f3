// The mark is the ID of a restored file, which the node never uses again.
#include "core/storage/restore_notice.h"

#include "core/storage/table_store.h"

namespace ringlet {

std::string restore_mark_setting(const std::string& keyspace, const std::string& table) {
  return "restore-mark-" + keyspace + "." + table;
}

// If the table cannot be locked, it was dropped or the node is stopping, and the restore fails by itself.
Task<void> RestoreNotice::add(Engine& engine, TableId table, FileId file) {
  if (tables_.contains(table)) co_return;
  const Result<TableLock> lock = co_await engine.lock_table(table);
  if (!lock || lock->store()->feed == nullptr) co_return;
  tables_.emplace(table, Followed{lock->store()->table, lock->store()->feed, std::to_string(file.raw)});
}

void RestoreNotice::write_to(ManifestEdit& edit) const {
  for (const auto& [id, one] : tables_)
    edit.settings.emplace_back(restore_mark_setting(one.table->keyspace, one.table->name), one.mark);
}

void RestoreNotice::deliver() const {
  for (const auto& [id, one] : tables_) one.feed->restored(*one.table, one.mark);
}

}  // namespace ringlet
