// Only the node's own telemetry is lost. Its key goes too, because machines that were cloned from one image share it.
#include "core/node/unused_directory.h"

#include <algorithm>

#include "core/catalog/applied_commands.h"
#include "core/catalog/member_names.h"
#include "core/env/remove_tree.h"
#include "core/membership/membership.h"
#include "core/query/system/system_tables.h"

namespace ringlet {
namespace {

constexpr const char* kDiscardedMetadata = "metadata.db.discarded";

// The role that --admin-password-file creates is part of the settings.
bool holds_nothing(const CatalogState& catalog, bool has_admin_password) {
  const Schema& schema = *catalog.schema;
  const auto is_own_keyspace = [](const auto& keyspace) { return is_own_telemetry(*keyspace.second); };
  const auto is_own_entry = [](const auto& entry) {
    return entry.first.starts_with("keys/") || entry.first.starts_with("ring/");
  };
  const auto is_own_role = [&](const auto& role) { return has_admin_password && role.first == "admin"; };
  return std::ranges::all_of(schema.keyspaces, is_own_keyspace) &&
         std::ranges::all_of(*catalog.entries, is_own_entry) &&
         (!schema.access || std::ranges::all_of(schema.access->roles, is_own_role));
}

}  // namespace

Task<Result<bool>> must_empty_directory(Disk& disk, LocalStore& local, const NodeOptions& options) {
  if (options.members.names.empty() && options.join.token.empty()) co_return false;
  CO_TRY(const auto abandoned, co_await local.setting(kAbandonedSetting));
  CO_TRY(const auto in_ring, co_await local.setting(kInRingSetting));
  if (in_ring && !abandoned) co_return false;
  CO_TRY(const LocalStore::Catalog stored, co_await local.catalog());
  CO_TRY(const CatalogState catalog, replay(stored));
  if (abandoned) co_return catalog.schema->version.raw == 0 || catalog.entries->contains(kFormingEntry);
  if (catalog.ring || catalog.schema->version.raw == 0 || !holds_nothing(catalog, !options.admin_password.empty()))
    co_return false;
  CO_TRY(const auto snapshots, disk.list("snapshots"));
  CO_TRY(const auto increments, disk.list("backups"));
  co_return snapshots.empty() && increments.empty();
}

Status begin_emptying(Disk& disk) { return disk.rename(std::string(LocalStore::kFile), kDiscardedMetadata); }

// If metadata.db exists again, an earlier release has used the directory since.
Status finish_emptying(Disk& disk) {
  TRY(const bool is_begun, disk.exists(kDiscardedMetadata));
  if (!is_begun) return {};
  TRY(const bool is_in_use, disk.exists(std::string(LocalStore::kFile)));
  if (!is_in_use) {
    TRY_STATUS(disk.sync_directory(""));
    for (const char* folder : {"commitlog", "sstables", "hints"}) {
      TRY(const bool exists, disk.exists(folder));
      if (exists) TRY_STATUS(remove_tree(disk, folder));
    }
    for (const char* file :
         {"metadata.db-wal", "schema.log", "FORMAT", "certs/node.pem", "certs/peer.key", "certs/peer-spare.key"}) {
      TRY(const bool exists, disk.exists(file));
      if (exists) TRY_STATUS(disk.remove(file));
    }
    TRY_STATUS(disk.sync_directory(""));
  }
  TRY_STATUS(disk.remove(kDiscardedMetadata));
  return disk.sync_directory("");
}

}  // namespace ringlet
