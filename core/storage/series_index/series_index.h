// SeriesIndex: what one shard has of a table's index of series. Private to core/storage, apart from series_index_of().
//
// Always holds
//   - `files` together have the entries of every partition in the data files that are `covered`, and may have others
//   - each index file lists as its origin the data files that it and the older ones covered when it was written
//   - only speed depends on the index. Whatever goes wrong with one of its files, all of them are discarded and built again
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/storage/sstable/sstable.h"

namespace ringlet {

class Memtable;
namespace series_index {
class RecentEntries;
}

// The ID under which the table's index files are stored. Applied to that, it gives the table's ID again.
TableId series_index_of(const TableId& table);

struct SeriesIndex {
  using Files = std::vector<std::shared_ptr<SstableReader>>;
  struct File {
    std::shared_ptr<SstableReader> reader;
    uint64_t marks = 0;
  };
  struct Recent {
    std::weak_ptr<const Memtable> memtable;  // if `file` is 0
    FileId file{};
    ColumnId column;
    std::shared_ptr<series_index::RecentEntries> entries;
  };

  void configure(const Table& table);
  // A static column that is no tag of a tag set may change with every reading, so it is indexed only once a query has asked for it.
  // Returns whether that is new, in which case the index is built again.
  bool ask_for(ColumnId column);
  std::string name() const;                  // that its files have, which says what their entries mean
  bool adopt_name(std::string_view stored);  // takes its asked columns. False: it is of another layout
  void discard();
  void inherit(const std::vector<FileId>& inputs, const Files& outputs);  // before a compaction replaces its inputs
  void forget(const std::vector<FileId>& data_files);
  void drop_stale_recents();
  bool has_file(FileId id) const;
  uint64_t marks() const;
  uint64_t bytes() const;

  std::vector<ColumnId> asked;
  std::string layout;       // of the key; empty: the table has no such index
  bool is_wanted = false;   // the table has a tag set, or a query has asked for a tag
  std::vector<File> files;  // oldest first
  std::set<FileId> covered;
  uint64_t unlisted_heads = 0;  // in covered files that no index file lists yet, which a start would read again
  uint64_t discards = 0;
  Instant retry_at{}, failed_at = kNever;
  std::vector<FileId> unused;  // index files that may still be in the manifest
  std::vector<Recent> recents;
};

}  // namespace ringlet
