// What lies under sstables/: a folder for each table, named by its id, and whatever somebody else has put there.
// Both calls block; where sstables/ itself is missing, they find nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/env/disk.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet {

struct SstableFolder {
  std::string name;                // without a '/' at its end
  std::optional<TableId> table;    // none: this is a file, or a folder that no table's id names
  std::vector<std::string> names;  // inside a table's folder, as Disk::list() gives them
};
Result<std::vector<SstableFolder>> list_sstable_folders(Disk& disk);

struct FoundSstable {
  TableId table;
  FileId id;
};
Result<std::vector<FoundSstable>> list_sstables(Disk& disk);  // by their names alone: no file is opened

}  // namespace ringlet
