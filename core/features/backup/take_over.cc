// The CA and the schedules are not restored by default, because a copy that runs beside its original must not pass for it.
#include "core/features/backup/take_over.h"

#include "core/catalog/catalog_retry.h"
#include "core/features/backup/backup_job.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keys.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

constexpr std::string_view kCaEntry = "ring/ca", kLockedPrefix = "backup/locked/", kScheduleSubject = "a schedule";

void saved_ca_fields(Fields& f, SavedCa& ca) {
  f.version(1);
  f(ca.certificate, ca.key, ca.next_certificate, ca.next_key);
}

void saved_listeners_fields(Fields& f, SavedListeners& saved) {
  f.version(1);
  f(saved.mqtt_port, saved.settings);
}

Task<Status> save_ca(const BackupSaving& backup) {
  const HeldKeys& held = backup.node.membership().keys().held();
  SavedCa ca{held.current.certificate};
  if (backup.is_encrypted) ca = {held.current.certificate, held.current.key, held.next.certificate, held.next.key};
  if (backup.is_full) backup.saved[std::string(kCaEntry)] = encode_saved_ca(ca);
  co_return Status{};
}

Task<Status> restore_ca(BackupRestoring& restore) {
  RingKeys& keys = restore.node.membership().keys();
  const auto entry = restore.saved.find(kCaEntry);
  const bool is_older = entry == restore.saved.end();
  const SavedCa ca = is_older ? SavedCa{} : decode_saved_ca(entry->second).value_or(SavedCa{});
  const bool is_same = !is_older && (ca.certificate.empty() || ca.certificate == keys.held().current.certificate);
  if (!restore.is_foreign || restore.has_restored_ca || is_same) co_return Status{};
  if (restore.takes_over && !ca.key.empty()) {
    if (const Status done =
            co_await keys.adopt_authorities({ca.certificate, ca.key, {}}, {ca.next_certificate, ca.next_key, {}});
        !done)
      co_return fail(done.error().code,
                     "the tables were restored, but the CA and the roles were not: " + done.error().detail);
    restore.notes.emplace_back("restored the CA, so TLS clients trust this box as they trusted the old one");
    co_return Status{};
  }
  const char* const why = !ca.key.empty()       ? "only --take-over restores it"
                          : is_older            ? "the backup is of an earlier release, which did not save it"
                          : restore.key.empty() ? "only an encrypted backup holds its key"
                                                : "the node that wrote the backup did not hold its key";
  restore.unfinished.push_back({std::string(kCaEntry), std::string("the CA is new, because ") + why +
                                                           ": TLS clients need this box's certs/ca.pem"});
  co_return Status{};
}

Task<Status> save_schedules(const BackupSaving& backup) {
  if (!backup.is_full) co_return Status{};
  for (BackupSchedule& schedule : schedules_in(*backup.node.catalog().entries())) {
    const bool is_locked =
        !backup.is_encrypted && (!schedule.target.key.empty() || !schedule.target.store.is_only_url());
    // The key of a restore would be the wrong one for a schedule that has its own, so that schedule's ID is left out as a sign.
    const BackupSchedule saved{.id = is_locked && !schedule.target.key.empty() ? "" : schedule.id,
                               .target = is_locked ? BackupTarget{{.url = schedule.target.store.url}} : schedule.target,
                               .every_seconds = schedule.every_seconds,
                               .keep = schedule.keep,
                               .time = schedule.time};
    backup.saved[std::string(is_locked ? kLockedPrefix : kBackupSchedulePrefix) + schedule.id] =
        encode_backup_schedule(saved);
  }
  co_return Status{};
}

bool has_schedule_for(const CatalogEntries& entries, std::string_view url) {
  return std::ranges::any_of(schedules_in(entries),
                             [url](const BackupSchedule& one) { return one.target.store.url == url; });
}

Task<Status> restore_schedules(BackupRestoring& restore) {
  Catalog& catalog = restore.node.catalog();
  const auto leave = [&](const std::string& url, const char* why) {
    if (has_schedule_for(*catalog.entries(), url)) return;
    restore.unfinished.push_back({std::string(kScheduleSubject) + url, "no backups go to " + url + ", because " + why +
                                                                           ": run `ringlet backup schedule add`"});
  };
  if (restore.is_scheduled && !restore.saved.contains(kCaEntry))
    leave(restore.store.url, "the backup is of an earlier release, which did not save its schedule");
  std::vector<BackupSchedule> schedules = schedules_in(restore.saved);
  for (const auto& [id, bytes] : entries_under(restore.saved, kLockedPrefix)) {
    CO_TRY(BackupSchedule locked, decode_backup_schedule(bytes));
    if (locked.target.store.url == restore.store.url && !locked.id.empty())
      schedules.push_back(std::move(locked));
    else
      leave(locked.target.store.url, "only an encrypted backup holds that schedule's credentials and key");
  }
  for (BackupSchedule& schedule : schedules) {
    const std::string url = schedule.target.store.url;
    if (!restore.takes_over || has_schedule_for(*catalog.entries(), url) ||
        schedules_in(*catalog.entries()).size() >= kBackupSchedulesMax) {
      leave(url, restore.takes_over ? "the ring has too many schedules" : "only --take-over restores a schedule");
      continue;
    }
    if (url == restore.store.url && schedule.target.store.is_only_url()) schedule.target.store = restore.store;
    schedule.id = to_hex(restore.node.env().rng.secret(6));
    schedule.is_requested = true;
    if (catalog.format() < schedule.time.needed_format()) {
      schedule.time = {};
      restore.notes.push_back("the backup schedule for " + url +
                              " has lost its time of day: run `ringlet ring finalize`, then add it again with --at");
    }
    EntryPlan plan = [&schedule](const Schema&, const CatalogEntries&) -> Result<SetEntry> {
      return SetEntry{std::string(kBackupSchedulePrefix) + schedule.id, encode_backup_schedule(schedule)};
    };
    CO_TRY_STATUS(co_await change_entry(catalog, "a backup schedule", std::move(plan)));
    restore.notes.push_back("restored the backup schedule for " + url +
                            "; the old box's backups stay there until you remove them");
  }
  co_return Status{};
}

const EntryKind* reported_kind(EntryKinds kinds, std::string_view name) {
  const auto kind = std::ranges::find_if(
      kinds, [name](const EntryKind& one) { return one.noun != nullptr && name.starts_with(one.prefix); });
  return kind == kinds.end() ? nullptr : &*kind;
}

}  // namespace

Bytes encode_saved_ca(const SavedCa& ca) { return encode_record(ca, saved_ca_fields); }

Result<SavedCa> decode_saved_ca(BytesView bytes) {
  return decode_record<SavedCa>(bytes, saved_ca_fields, "the CA in a backup");
}

Bytes encode_saved_listeners(const SavedListeners& saved) { return encode_record(saved, saved_listeners_fields); }

Result<SavedListeners> decode_saved_listeners(BytesView bytes) {
  return decode_record<SavedListeners>(bytes, saved_listeners_fields, "the listeners in a backup");
}

BackupShare ca_share() { return {.save = save_ca, .restore = restore_ca}; }

BackupShare schedules_share() {
  const auto has_settled = [](Node& node, std::string_view subject) {
    return subject.starts_with(kScheduleSubject) &&
           has_schedule_for(*node.catalog().entries(), subject.substr(kScheduleSubject.size()));
  };
  return {.save = save_schedules, .restore = restore_schedules, .has_settled = has_settled};
}

bool is_active_entry(EntryKinds kinds, const CatalogEntries& entries, std::string_view name) {
  const EntryKind* const kind = reported_kind(kinds, name);
  const auto entry = entries.find(name);
  return kind != nullptr && entry != entries.end() && (kind->is_paused == nullptr || !kind->is_paused(entry->second));
}

std::vector<Reminder> inactive_entries(EntryKinds kinds, const CatalogEntries& saved, const CatalogEntries& now) {
  std::vector<Reminder> inactive;
  for (const auto& [name, value] : saved) {
    const EntryKind* const kind = reported_kind(kinds, name);
    if (kind == nullptr || !is_active_entry(kinds, saved, name) || is_active_entry(kinds, now, name)) continue;
    const std::string own = name.substr(kind->prefix.size());
    inactive.push_back(
        {name, kind->noun + (" " + own) +
                   (now.contains(name) ? " is paused: run `" + std::string(kind->resume_command) + " " + own + "`"
                                       : " was not restored: add it again")});
  }
  return inactive;
}

}  // namespace ringlet
