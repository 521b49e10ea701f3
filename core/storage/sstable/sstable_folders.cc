// The one walk over sstables/.
#include "core/storage/sstable/sstable_folders.h"

#include "core/storage/sstable/stray_files.h"

namespace ringlet {

Result<std::vector<SstableFolder>> list_sstable_folders(Disk& disk) {
  std::vector<SstableFolder> folders;
  TRY(const bool any, disk.exists("sstables"));
  if (!any) return folders;
  TRY(const auto entries, disk.list("sstables"));
  for (const std::string& entry : entries) {
    SstableFolder folder{.name = entry};
    if (entry.ends_with('/')) {
      folder.name.pop_back();
      folder.table = parse_uuid(folder.name);
    }
    if (folder.table) {
      TRY(folder.names, disk.list("sstables/" + entry));
    }
    folders.push_back(std::move(folder));
  }
  return folders;
}

Result<std::vector<FoundSstable>> list_sstables(Disk& disk) {
  TRY(const auto folders, list_sstable_folders(disk));
  std::vector<FoundSstable> found;
  for (const SstableFolder& folder : folders)
    for (const std::string& name : folder.names)
      if (const auto id = sstable_id_of(name)) found.push_back({*folder.table, *id});
  return found;
}

}  // namespace ringlet
