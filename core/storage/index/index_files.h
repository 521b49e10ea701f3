// IndexFiles: the files that hold one table's index entries in one shard (core/data/value_index.h).
//
// Always holds
//   - a data file is in `by_data_file` only if the index files listed there cover all of its rows. The outputs of a compaction inherit
//     the index files of its inputs until they have their own
//   - index files are committed in the manifest, but only speed depends on them: missing ones are built again
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/storage/sstable/sstable.h"

namespace ringlet {

struct IndexFile {
  std::shared_ptr<SstableReader> file;
  TableRef entries;  // the definition of the entries, as the file stores it
};

struct IndexFiles {
  using List = std::vector<std::shared_ptr<const IndexFile>>;

  void assign(FileId data_file, const TableRef& entries, const std::vector<std::shared_ptr<SstableReader>>& files);
  void inherit(const std::vector<FileId>& inputs, const std::vector<FileId>& outputs);
  bool has_garbage() const;
  std::vector<FileId> take_garbage();  // the files that no data file uses; the caller removes them from the manifest

  std::map<FileId, List> by_data_file;
  List open;                   // all open index files; one that only this list holds is garbage
  std::vector<FileId> unused;  // garbage that is not open and may be in the manifest
};

}  // namespace ringlet
