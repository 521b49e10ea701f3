// IndexBuilder: gives every data file of an indexed table its own index files (index_files.h), one file at a time, and removes the index
// files that no data file uses. Until a build is done, queries scan the table and find the same rows.
#pragma once

#include "core/storage/file_store.h"
#include "core/storage/job_list.h"

namespace ringlet {

class IndexBuilder {
 public:
  IndexBuilder(ShardStore& shard, FileStore& files, JobList& jobs) : shard_(shard), files_(files), jobs_(jobs) {}

  // At start-up, after the table's data files are open. An index file that cannot be opened is built again. Blocks.
  void open_files(TableStore& store, const ManifestState& manifest);
  Task<void> run();  // the background loop; it ends when the shard stops

 private:
  std::pair<StoreRef, FileStore::File> next_to_build() const;
  Task<Status> build(StoreRef store, FileStore::File file);
  Task<Status> remove_garbage(StoreRef store);

  ShardStore& shard_;
  FileStore& files_;
  JobList& jobs_;
};

}  // namespace ringlet
