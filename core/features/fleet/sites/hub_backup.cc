// A manifest's own time is that of its commit, which can be hours after the snapshots.
#include "core/features/fleet/sites/hub_backup.h"

#include <algorithm>

#include "core/catalog/catalog_retry.h"
#include "core/features/fleet/sites/hub.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keys.h"

namespace ringlet::fleet {
namespace {

constexpr const char *kDeferredSetting = "hub-restored-to", *kCopySetting = "hub-copied-at",
                     *kMarkSetting = "hub-running-at";
constexpr Timestamp kNoTime{INT64_MAX};

Task<Result<Timestamp>> read_time(Node& node, const char* setting, Timestamp otherwise) {
  CO_TRY(const auto stored, co_await node.local().setting(setting));
  co_return stored ? Timestamp{ByteReader(*stored).big<int64_t>()} : otherwise;
}

Task<Status> write_time(Node& node, const char* setting, Timestamp time) {
  Bytes bytes;
  ByteWriter(bytes).big(time.raw);
  co_return co_await node.local().set_setting(setting, std::move(bytes));
}

Task<Status> lower_time(Node& node, const char* setting, Timestamp to) {
  CO_TRY(const Timestamp earlier, co_await read_time(node, setting, kNoTime));
  co_return co_await write_time(node, setting, std::min(to, earlier));
}

// Then a quorum has put each row on another node too.
bool has_three_replicas(const Schema& schema) {
  for (const SiteRoleRef& site : sites_in(schema.access))
    for (const std::string& name : site->keyspaces)
      if (const KeyspaceRef keyspace = schema.keyspace(name); keyspace && replication_factor(keyspace->replication) < 3)
        return false;
  return true;
}

// The first copy in a ring only leaves a note. A second one from before the first was repaired may lack the same rows.
Task<Status> follow_copy(Node& node) {
  constexpr uint64_t kRepairMicros = uint64_t{86400} * 1'000'000;
  CO_TRY(const Timestamp copied, co_await read_time(node, kCopySetting, kNoTime));
  if (copied == kNoTime) co_return Status{};
  Timestamp to = copied;
  EntryPlan plan = [&](const Schema& schema, const CatalogEntries& entries) -> Result<SetEntry> {
    to = has_three_replicas(schema) ? kNoTime : copied;
    const auto earlier = entry_or_empty<HubRestores>(entries, kCopyEntry);
    for (const HubRestore& other : earlier.all)
      if (std::cmp_less(copied.raw, other.id + kRepairMicros)) to = std::min(copied, other.to);
    return SetEntry{kCopyEntry, to_bytes(HubRestores{{{static_cast<uint64_t>(node.env().clock.wall().raw), copied}}})};
  };
  if (!node.is_alone()) CO_TRY_STATUS(co_await change_entry(node.catalog(), "a hub", std::move(plan)));
  CO_TRY_STATUS(co_await lower_time(node, kDeferredSetting, to));
  co_return co_await write_time(node, kCopySetting, kNoTime);
}

// 0 if it is unknown, or the ring has no sites.
Task<Timestamp> time_of_snapshot(Node& node, std::string name) {
  if (sites_in(node.catalog().schema()->access).empty()) co_return Timestamp{0};
  if (const auto snapshots = co_await node.ring_snapshots().list())
    for (const SnapshotOfRing& snapshot : *snapshots)
      if (snapshot.all.name == name) co_return snapshot.all.taken_at;
  co_return Timestamp{0};
}

Task<Status> save_hub(const BackupSaving& backup) {
  Node& node = backup.node;
  if (sites_in(node.catalog().schema()->access).empty()) co_return Status{};
  const Timestamp began = co_await time_of_snapshot(node, backup.snapshot);
  SavedHub saved{began, entry_or_empty<HubRestores>(*node.catalog().entries(), kRestoresEntry), {}};
  const HeldKeys& held = node.membership().keys().held();
  if (backup.is_full && backup.is_encrypted && !held.current.key.empty())
    saved.authorities = {{held.current.certificate, held.current.key}, {held.next.certificate, held.next.key}};
  else
    backup.notes.emplace_back(
        "the backup lacks the CA that the sites trust, which only a full backup with --key-file holds");
  backup.saved[kSavedHubEntry] = to_bytes(saved);
  co_return Status{};
}

// A ring that has sites of its own, or that wrote the backup, may have retired the backup's CA on purpose.
Task<Status> restore_authorities(BackupRestoring& restore) {
  Node& node = restore.node;
  if (!restore.with_roles || !restore.is_foreign || !sites_in(node.catalog().schema()->access).empty())
    co_return Status{};
  const auto saved = entry_or_empty<SavedHub>(restore.saved, kSavedHubEntry);
  std::vector<std::string>& notes = restore.notes;
  if (saved.authorities.size() != 2) {
    if (saved.began.raw != 0)
      notes.emplace_back("the backup has no CA, so each site needs `ringlet site add --replace`");
    co_return Status{};
  }
  const auto authority = [&saved](size_t i) {
    return RingAuthority{saved.authorities[i].first, saved.authorities[i].second, {}};
  };
  if (const Status done = co_await node.membership().keys().adopt_authorities(authority(0), authority(1)); !done)
    co_return fail(done.error().code,
                   "the tables were restored, but the CA and the roles were not: " + done.error().detail);
  restore.has_restored_ca = true;
  notes.emplace_back("restored the CA that the sites trust; other TLS clients need certs/ca.pem again");
  co_return Status{};
}

bool restores_sites(const Schema& schema, const RestoreReport& report, const RestoreRequest& request) {
  if (!request.as_table.empty() && request.as_table != request.table) return false;
  for (const SiteRoleRef& site : sites_in(schema.access))
    for (const SnapshotTable& table : report.tables)
      if (table.keyspace == kFleetKeyspace || std::ranges::count(site->keyspaces, table.keyspace) > 0) return true;
  return false;
}

Task<Status> announce_restore(Node& node, SavedHub saved, std::optional<Timestamp> until,
                              std::vector<std::string>& notes) {
  const Timestamp to = safely_before(std::min(saved.began, until.value_or(saved.began)));
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) -> Result<SetEntry> {
    HubRestores restores =
        entries.contains(kRestoresEntry) ? entry_or_empty<HubRestores>(entries, kRestoresEntry) : saved.restores;
    add_restore(restores, {static_cast<uint64_t>(node.env().clock.wall().raw), to});
    return SetEntry{kRestoresEntry, to_bytes(restores)};
  };
  if (const Status done = co_await change_entry(node.catalog(), "a hub", std::move(plan)); !done)
    co_return fail(done.error().code,
                   "the sites cannot be asked for their newer rows, so repeat the restore: " + done.error().detail);
  if (Hub* const hub = node.find_service<Hub>()) std::ignore = co_await hub->list();  // so that answers warn at once
  notes.emplace_back(
      "the sites will send their newer rows again; check `ringlet site list` for revocations that were undone");
  co_return Status{};
}

Task<Status> ask_sites_again(const RestoredRows& rows) {
  Node& node = rows.node;
  const std::optional<Timestamp> until = rows.request.until;
  if (!restores_sites(*node.catalog().schema(), rows.report, rows.request)) co_return Status{};
  if (rows.saved != nullptr)
    co_return co_await announce_restore(node, entry_or_empty<SavedHub>(*rows.saved, kSavedHubEntry), until, rows.notes);
  const Timestamp taken = co_await time_of_snapshot(node, rows.request.snapshot);
  if (rows.has_majority) co_return co_await announce_restore(node, {.began = taken}, until, rows.notes);
  CO_TRY_STATUS(co_await lower_time(node, kDeferredSetting, std::min(taken, until.value_or(taken))));
  rows.notes.emplace_back("the sites will send their newer rows again once the ring has a majority");
  co_return Status{};
}

}  // namespace

BackupShare hub_backup_share() {
  return {.save = save_hub, .restore = restore_authorities, .after_rows = ask_sites_again};
}

Task<Status> announce_deferred(Node& node) {
  CO_TRY_STATUS(co_await follow_copy(node));
  CO_TRY(const Timestamp to, co_await read_time(node, kDeferredSetting, kNoTime));
  if (to == kNoTime) co_return Status{};
  std::vector<std::string> notes;
  CO_TRY_STATUS(co_await announce_restore(node, {.began = to}, {}, notes));
  CO_TRY(const Timestamp meanwhile, co_await read_time(node, kDeferredSetting, kNoTime));
  if (meanwhile != to) co_return Status{};
  co_return co_await write_time(node, kDeferredSetting, kNoTime);
}

Task<Status> mark_directory(Node& node) { return write_time(node, kMarkSetting, node.env().clock.wall()); }

Task<Status> declare_copy(Node& node) {
  CO_TRY(const Timestamp copied, co_await read_time(node, kMarkSetting, Timestamp{0}));
  co_return co_await lower_time(node, kCopySetting, copied);
}

}  // namespace ringlet::fleet
