// RestoreNotice: tells the ChangeFeed of a table that a restore has added rows, which no write has shown to it.
//
// Always holds
//   - the table's restore mark changes in the transaction that commits the files, so a feed finds it after a power cut
//   - a running feed hears of the mark only when every shard shows the files
// On shard 0's executor.
#pragma once

#include <map>
#include <string>

#include "core/storage/change_feed.h"

namespace ringlet {

// The setting with the mark of the last restore into the table of this name. Its bytes are only compared.
std::string restore_mark_setting(const std::string& keyspace, const std::string& table);

class RestoreNotice {
 public:
  // Call it for each restored file, before the table is locked. It does nothing for a table without a feed.
  Task<void> add(Engine& engine, TableId table, FileId file);
  bool is_empty() const { return tables_.empty(); }
  void write_to(ManifestEdit& edit) const;
  void deliver() const;

 private:
  struct Followed {
    TableRef table;
    ChangeFeed* feed;
    Bytes mark;
  };
  std::map<TableId, Followed> tables_;
};

}  // namespace ringlet
