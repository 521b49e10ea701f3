// How a feed gets to its table, and how flushed files get their second names.
#include "core/storage/change_feed.h"

#include "core/env/link_or_copy.h"
#include "core/storage/table_store.h"

namespace ringlet {

Task<Status> set_change_feed(Engine& engine, TableId table, ChangeFeed* feed) {
  CO_TRY(const TableLock lock, co_await engine.lock_table(table));
  lock.store()->feed = feed;
  co_return Status{};
}

Task<Result<std::shared_ptr<const Memtable>>> memtable_with(Engine& engine, TableId table, Sequence mutation) {
  const auto lock = co_await engine.lock_table(table);
  std::shared_ptr<const Memtable> found;
  if (!lock && lock.error().code != Errc::not_found) co_return fail(lock.error());
  if (!lock) co_return found;
  const auto holds = [mutation](const Memtable& one) { return one.oldest() <= mutation && mutation <= one.newest(); };
  if (holds(*lock->store()->active)) found = lock->store()->active;
  for (const auto& frozen : lock->store()->frozen)
    if (holds(*frozen)) found = frozen;
  co_return found;
}

Status link_flushed_file(Disk& disk, const std::vector<std::string>& folders, const TableId& table, FileId id) {
  const std::string path = sstable_path(table, id);
  for (const std::string& folder : folders) {
    // Each folder on the way, each time: another shard or a killed process may have made one without syncing its name.
    TRY_STATUS(disk.make_directory(folder));
    for (size_t slash = 0; slash != std::string::npos; slash = folder.find('/', slash + 1))
      TRY_STATUS(disk.sync_directory(folder.substr(0, slash)));
    const Status linked = link_or_copy(disk, path, folder + path.substr(path.rfind('/')));
    if (!linked && linked.error().code != Errc::exists) return linked;
    TRY_STATUS(disk.sync_directory(folder));
  }
  return {};
}

}  // namespace ringlet
