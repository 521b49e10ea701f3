// SeriesIndexer: keeps each table's index of series (series_index.h) up to date, one data file at a time.
//
// Always holds
//   - a data file without a new series adds no entry. Only now and then is a small file written that lists what is covered
//   - each index file is more than twice as large as all newer ones together, so they are few
//   - an index with many more series than its table is built again, which removes those that were deleted or have expired
#pragma once

#include "core/storage/file_store.h"
#include "core/storage/series_index/index_step.h"

namespace ringlet {

class SeriesIndexer {
 public:
  SeriesIndexer(ShardStore& shard, FileStore& files) : shard_(shard), files_(files) {}

  void open_files(TableStore& store, const ManifestState& manifest);  // after the table's data files are open. Blocks
  Task<void> run();  // the background loop; it ends when the shard stops

 private:
  Instant review_tables();
  Task<Status> update(StoreRef store);
  Task<Status> cover(StoreRef store, FileStore::File data_file, series_index::IndexStep& step);
  Task<Status> write(StoreRef store, series_index::IndexStep& step, const FileStore::File& finished);
  Task<Status> remove_unused(StoreRef store);

  ShardStore& shard_;
  FileStore& files_;
};

// Logs why, and has the index built again.
void discard_series_index(ShardStore& shard, TableStore& store, const Error& why);

}  // namespace ringlet
