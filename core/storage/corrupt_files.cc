// The release of the table's lock wakes the IndexBuilder.
#include "core/storage/corrupt_files.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/storage/series_index/series_indexer.h"
#include "core/storage/shard_store.h"

namespace ringlet {

Task<void> report_corrupt_file(Engine& engine, TableId table, FileId file, Error error) {
  const auto lock = co_await engine.lock_table(table);
  if (!lock) co_return;
  TableStore& store = *lock->store();
  if (store.has_file(file)) lock->shard().mark_damaged(store, file, error);
  if (store.series.has_file(file)) discard_series_index(lock->shard(), store, error);
  const auto is_corrupt = [file](const auto& index_file) { return index_file->file->id() == file; };
  const auto uses_it = [&](const auto& entry) { return std::ranges::any_of(entry.second, is_corrupt); };
  if (std::erase_if(store.index_files.by_data_file, uses_it) > 0)
    lock->shard().env.log.warning("storage",
                                  without_advice(error) + "; this index file of " + store.name() + " is built again");
}

}  // namespace ringlet
