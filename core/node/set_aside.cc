// Every rename is atomic, so after a power cut each file is in one of its two places, and repeating the step moves the rest.
#include "core/node/set_aside.h"

#include <algorithm>

#include "core/membership/readmission.h"

namespace ringlet {
namespace {

std::string unfinished_folder() { return std::string(kSetAsideFolder) + "/unfinished"; }

bool belongs_to_node(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "FORMAT",     "FORMAT.new", "MIGRATED-FROM-49c4b78", "commitlog", "sstables", "hints", "snapshots", "backups",
      "quarantine", "uplinks"};
  constexpr std::string_view kPrefixes[] = {"metadata.db", "metadata.rebuild.db", "schema.log", "before-format-",
                                            "migration-49c4b78"};
  return std::ranges::count(kNames, name) > 0 ||
         std::ranges::any_of(kPrefixes, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

Status move_aside(Disk& disk, const std::string& path) {
  TRY(const bool exists, disk.exists(path));
  if (!exists) return {};
  const std::string target = unfinished_folder() + "/" + path;
  TRY(const bool is_taken, disk.exists(target));
  if (is_taken)
    return fail(Errc::exists, "cannot set " + path + " aside, because " + target +
                                  " exists: move that folder out of the data directory");
  return disk.rename(path, target);
}

Status move_keys_aside(Disk& disk) {
  TRY(const bool has_keys, disk.exists("certs"));
  if (!has_keys) return {};
  TRY_STATUS(disk.make_directory(unfinished_folder() + "/certs"));
  TRY_STATUS(disk.sync_directory(unfinished_folder()));
  for (const char* file : {"certs/node.pem", "certs/peer.key", "certs/peer-spare.key"})
    TRY_STATUS(move_aside(disk, file));
  TRY_STATUS(disk.sync_directory(unfinished_folder() + "/certs"));
  return disk.sync_directory("certs");
}

Result<std::string> next_free_folder(Disk& disk) {
  TRY(const auto names, disk.list(kSetAsideFolder));
  size_t number = 1;
  while (std::ranges::count(names, std::to_string(number) + "/") > 0) ++number;
  return std::string(kSetAsideFolder) + "/" + std::to_string(number);
}

}  // namespace

Status begin_setting_aside(Disk& disk) { return disk.make_directory(unfinished_folder()); }

Status finish_setting_aside(Disk& disk) {
  TRY(const bool has_folder, disk.exists(kSetAsideFolder));
  if (!has_folder) return {};
  // A process that was killed may have left the names of these folders unsynced, or the rename that ends the step.
  TRY_STATUS(disk.sync_directory(""));
  TRY_STATUS(disk.sync_directory(kSetAsideFolder));
  TRY(const bool is_begun, disk.exists(unfinished_folder()));
  if (!is_begun) return {};
  TRY(auto names, disk.list(""));
  for (std::string& name : names) {
    if (name.ends_with('/')) name.pop_back();
    if (belongs_to_node(name)) TRY_STATUS(move_aside(disk, name));
  }
  TRY_STATUS(move_keys_aside(disk));
  TRY_STATUS(disk.sync_directory(unfinished_folder()));
  TRY_STATUS(disk.sync_directory(""));
  TRY(const std::string folder, next_free_folder(disk));
  TRY_STATUS(disk.rename(unfinished_folder(), folder));
  return disk.sync_directory(kSetAsideFolder);
}

}  // namespace ringlet
