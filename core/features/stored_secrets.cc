// Reads the entries of uplinks, remote backups and data sets.
#include "core/features/stored_secrets.h"

#include <set>

#include "core/features/backup/backup_job.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/uplink/records.h"

namespace ringlet {

std::vector<std::string> stored_secrets(const CatalogEntries& entries) {
  std::set<std::string> names;
  const auto add_store = [&names](const char* what, const StoreAddress& store) {
    if (!store.password.empty() || !store.token.empty() || !store.query.empty()) names.insert(what + store.url);
  };
  const auto add_backup = [&](const BackupTarget& target) {
    add_store("the credentials for backups to ", target.store);
    if (!target.key.empty()) names.insert("the encryption key of backups to " + target.store.url);
  };
  for (const auto& [name, bytes] : entries_under(entries, kUplinkEntryPrefix)) {
    const auto uplink = decode_uplink_entry(bytes);
    if (uplink && !uplink->password.empty()) names.insert("the password of uplink " + name);
    if (uplink && !uplink->key.empty()) names.insert("the client key of uplink " + name);
  }
  for (const BackupSchedule& schedule : schedules_in(entries)) add_backup(schedule.target);
  if (const auto job = job_in(entries)) add_backup(job->target);
  for (const StoreAddress& source : sources_in(entries)) add_store("the credentials for data sets from ", source);
  return {names.begin(), names.end()};
}

}  // namespace ringlet
