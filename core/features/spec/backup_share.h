// BackupShare: what a feature adds to a backup besides its catalog entries (core/catalog/entry_kind.h), and what it does in a restore.
// Each function may be empty. They run on shard 0's executor of the node that coordinates the job, and may be repeated.
#pragma once

#include "core/features/spec/reminders.h"
#include "core/features/stores/store_address.h"

namespace ringlet {

class Node;
struct RestoreReport;
struct RestoreRequest;

struct BackupSaving {
  Node& node;
  std::string snapshot;  // which the nodes have uploaded
  bool is_full = false;
  bool is_encrypted = false;  // only then may keys and credentials be added
  CatalogEntries& saved;      // the manifest's
  std::vector<std::string>& notes;
};

// A full restore of a full backup.
struct BackupRestoring {
  Node& node;
  const CatalogEntries& saved;
  const StoreAddress& store;  // where the backup is
  BytesView key;              // empty: it is not encrypted
  bool is_scheduled = false;  // a schedule took it
  bool is_foreign = false;    // no node of this ring wrote it
  bool with_roles = false;
  bool takes_over = false;  // this ring replaces the one that wrote it
  std::vector<std::string>& notes;
  std::vector<Reminder> unfinished = {};  // what that ring did and this one does not do yet
  bool has_restored_ca = false;
};

struct RestoredRows {
  Node& node;
  const RestoreRequest& request;
  const RestoreReport& report;
  const CatalogEntries* saved = nullptr;  // null: they come from a snapshot
  bool has_majority = true;
  std::vector<std::string>& notes;
};

struct BackupShare {
  std::function<Task<Status>(const BackupSaving&)> save = {};
  std::function<Task<Status>(BackupRestoring&)> restore = {};        // after the tables, and before roles and entries
  std::function<Task<Status>(const RestoredRows&)> after_rows = {};  // at the end of every restore
  std::function<bool(Node&, std::string_view subject)> has_settled = {};  // something that it had left unfinished
  // Erases the tables whose rows it copies to another place.
  std::function<void(Node&, std::vector<TableRef>&)> erase_copied = {};
  // Called once at the start, so the feature must precede backups in the list of features.
  // `is_committing` says whether a restore is putting its tables in place.
  std::function<void(Node&, std::function<bool()> is_committing)> watch_restores = {};
};

}  // namespace ringlet
