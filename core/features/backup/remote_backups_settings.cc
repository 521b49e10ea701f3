// The part of RemoteBackups that restores everything besides rows, and that remembers what is left to do and what has a second copy.
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/own_telemetry.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/restore_mapping.h"
#include "core/features/backup/take_over.h"
#include "core/node/node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"

namespace ringlet {

Task<Status> RemoteBackups::restore_settings(const BackupJob& job, const BackupManifest& manifest, bool is_foreign,
                                             std::vector<std::string>& notes) {
  const bool is_full = manifest.head.whole && job.request.keyspace.empty();
  BackupRestoring restoring{.node = node_,
                            .saved = manifest.entries,
                            .store = job.target.store,
                            .key = job.target.key,
                            .is_scheduled = !manifest.head.schedule.empty(),
                            .is_foreign = is_foreign,
                            .with_roles = job.with_roles,
                            .takes_over = job.takes_over,
                            .notes = notes};
  for (const BackupShare& share : shares_)
    if (is_full && share.restore) CO_TRY_STATUS(co_await share.restore(restoring));
  std::vector<std::string> of_entries;
  const Plan settings = [&](const Schema& schema, const CatalogEntries& entries) -> Result<std::vector<CatalogChange>> {
    of_entries.clear();
    return plan_settings_restore(kinds_, manifest, job, schema, entries, node_.catalog().format(), of_entries).changes;
  };
  if (const Status done = co_await propose(settings); !done)
    co_return fail(done.error().code,
                   "the tables were restored, but roles and uplinks were not: " + done.error().detail);
  // What needs a person comes first, because a long list of notes is cut.
  if (job.takes_over)
    notes.emplace_back(
        "WARNING: tokens that were revoked after the backup work again: check `ringlet token list`. The old box must "
        "stay off");
  for (const Reminder& left : restoring.unfinished) notes.push_back("TO DO: " + left.text);
  notes.insert(notes.end(), of_entries.begin(), of_entries.end());
  if (!is_full) co_return Status{};
  for (Reminder& entry : inactive_entries(kinds_, manifest.entries, *node_.catalog().entries()))
    restoring.unfinished.push_back(std::move(entry));
  if (job.takes_over) CO_TRY_STATUS(co_await remove_reminders(node_.catalog(), kRestoreUnfinished));
  co_return co_await add_reminders(node_.catalog(), kRestoreUnfinished, std::move(restoring.unfinished));
}

Task<Status> RemoteBackups::after_rows(RestoredRows rows) {
  for (const BackupShare& share : shares_)
    if (share.after_rows) CO_TRY_STATUS(co_await share.after_rows(rows));
  co_return Status{};
}

Task<Result<RestoredRing>> RemoteBackups::restore_without_majority(RestoreRequest request) {
  if (request.replace)
    co_return fail(Errc::unavailable,
                   "nothing was restored: --replace changes the schema, which needs a majority of the nodes. Start "
                   "them, or restore without --replace");
  CO_TRY(RestoredRing restored, co_await node_.ring_snapshots().restore(request));
  CO_TRY_STATUS(co_await after_rows({node_, request, restored.report, nullptr, false, restored.report.notes}));
  co_return restored;
}

bool RemoteBackups::is_settled(const Reminder& reminder) const {
  const auto has_settled = [&](const BackupShare& share) {
    return share.has_settled && share.has_settled(node_, reminder.subject);
  };
  return is_active_entry(kinds_, *node_.catalog().entries(), reminder.subject) ||
         std::ranges::any_of(shares_, has_settled);
}

// Otherwise a destination that is resumed now and paused next year would be blamed on the restore.
Task<void> RemoteBackups::forget_settled() {
  const auto settled = [this](const Reminder& reminder) { return is_settled(reminder); };
  if (std::ranges::any_of(reminders_in(*node_.catalog().entries(), kRestoreUnfinished), settled))
    std::ignore = co_await remove_reminders(node_.catalog(), kRestoreUnfinished, settled);  // repeated in a second
}

std::vector<std::string> RemoteBackups::unfinished() const {
  std::vector<std::string> texts;
  for (Reminder& reminder : reminders_in(*node_.catalog().entries(), kRestoreUnfinished))
    if (!is_settled(reminder)) texts.push_back(std::move(reminder.text));
  return texts;
}

// The response has the same warning, so a failure here is not one of the command.
Task<void> RemoteBackups::remember_warnings(std::vector<std::string> warnings) {
  std::vector<Reminder> reminders;
  if (!warnings.empty()) reminders.push_back({"", std::move(warnings.front())});
  std::ignore = co_await (warnings.empty() ? remove_reminders(node_.catalog(), kBackupOnSameDisk)
                                           : add_reminders(node_.catalog(), kBackupOnSameDisk, std::move(reminders)));
}

std::vector<std::string> RemoteBackups::single_copies() const {
  const CatalogEntriesRef entries = node_.catalog().entries();
  const auto has_succeeded = [](const BackupSchedule& schedule) { return schedule.success.sequence > 0; };
  if (entries->contains(kBackupTakenEntry) || std::ranges::any_of(schedules_in(*entries), has_succeeded)) return {};
  const Replicas* const replicas = node_.coordinator(ShardId{0}).replicas();
  const auto holds_rows = [](const RingNode& node) { return !node.tokens.empty(); };
  const bool has_peers = replicas != nullptr && std::ranges::count_if(replicas->ring()->nodes(), holds_rows) > 1;
  std::vector<TableRef> tables;
  for (const auto& [name, keyspace] : node_.catalog().schema()->keyspaces) {
    if (is_system_keyspace(name) || name.starts_with("ringlet_") ||
        (has_peers && replication_factor(keyspace->replication) > 1))
      continue;
    for (const auto& [table_name, table] : keyspace->tables)
      if (!is_telemetry_table(*table) && !is_change_log(table->id) && !is_data_set(table->id) &&
          !is_set_aside(table_name))
        tables.push_back(table);
  }
  for (const BackupShare& share : shares_)
    if (share.erase_copied) share.erase_copied(node_, tables);
  std::vector<std::string> names;
  names.reserve(tables.size());
  for (const TableRef& table : tables) names.push_back(table->keyspace + "." + table->name);
  return names;
}

}  // namespace ringlet
