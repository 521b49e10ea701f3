// What a ring needs, besides tables, roles and rules, to replace the one that wrote a backup, and what any other full restore leaves undone.
//
// Entries of a full backup's manifest, which earlier releases ignore:
//   ring/ca             version 1: u8 version, then sized the CA's certificate and key and those of a prepared one. The keys are empty
//                       unless the backup is encrypted
//   node/listeners      version 1: u8 version, vint MQTT port (0: off), and a map of settings (cli/serve/listener_share.h)
//   backup/schedule/ID  as in the catalog, if the backup is encrypted or the schedule has no secret
//   backup/locked/ID    any other schedule, with nothing of its target but the URL
#pragma once

#include "core/catalog/entry_kind.h"
#include "core/features/spec/backup_share.h"

namespace ringlet {

inline constexpr FormatVersion kTakeOverFormat{4};
inline constexpr const char* kRestoreUnfinished = "restore_unfinished";  // the code of the finding

struct SavedCa {
  std::string certificate, key, next_certificate, next_key;
};
Bytes encode_saved_ca(const SavedCa& ca);
Result<SavedCa> decode_saved_ca(BytesView bytes);

struct SavedListeners {
  uint16_t mqtt_port = 0;
  std::map<std::string, std::string> settings;
};
Bytes encode_saved_listeners(const SavedListeners& saved);
Result<SavedListeners> decode_saved_listeners(BytesView bytes);

BackupShare ca_share();
// A schedule that is taken over gets a new ID, so it never prunes the backups of the ring that it replaces.
BackupShare schedules_share();

// The entries that worked in the backup's ring, and are missing or paused `now`. The subject of each is its name.
std::vector<Reminder> inactive_entries(EntryKinds kinds, const CatalogEntries& saved, const CatalogEntries& now);
bool is_active_entry(EntryKinds kinds, const CatalogEntries& entries, std::string_view name);

}  // namespace ringlet
