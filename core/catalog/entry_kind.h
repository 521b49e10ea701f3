// EntryKind: what code outside a feature needs to know of that feature's catalog entries. core/features/features.cc lists the kinds. Pure.
#pragma once

#include <span>
#include <vector>

#include "core/base/fields.h"
#include "core/catalog/catalog_command.h"

namespace ringlet {

// What a kind is given when a backup is restored. The ring's own entries must stay unchanged.
struct EntryRestore {
  const CatalogEntries& backup;
  const CatalogEntries& existing;
  FormatVersion active;
  const std::map<RoleId, RoleId>& new_roles;  // that the restore creates, by their IDs in the backup
  std::vector<CatalogChange>& changes;
  std::vector<std::string>& notes;  // sentences that say what was and was not restored
  bool takes_over = false;          // the ring replaces the backup's, so what was active there becomes active here
};

struct EntryKind {
  std::string_view prefix;                                        // of its entries' names
  void (*find_secrets)(BytesView value, SecretNames&) = nullptr;  // null: it has none
  void (*restore)(const EntryRestore&) = nullptr;                 // null: backups leave it out
  bool sends_rows = false;  // to another system, so a restore can be told to leave it out
  // Set if health should report an entry that worked when the backup was taken and does not after its restore.
  const char* noun = nullptr;  // such as "the uplink"
  bool (*is_paused)(BytesView value) = nullptr;
  const char* resume_command = nullptr;  // which the entry's name follows
};
using EntryKinds = std::span<const EntryKind>;

// The secrets for other systems that these entries hold, and that every data node's directory therefore contains.
std::vector<std::string> stored_secrets(EntryKinds kinds, const CatalogEntries& entries);
CatalogEntries entries_to_back_up(EntryKinds kinds, const CatalogEntries& entries);

}  // namespace ringlet
