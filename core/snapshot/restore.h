// One restore, from reading the snapshot's manifest to the commit; see snapshots.h for what it promises. Private to core/node.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "core/snapshot/restore_control.h"
#include "core/snapshot/restore_plan.h"
#include "core/snapshot/retention_undo.h"
#include "core/snapshot/snapshots.h"
#include "core/storage/truncation.h"

namespace ringlet {

class Restore {
 public:
  Restore(Snapshots& snapshots, RestoreRequest request, RestoreControl control)
      : all_(snapshots), parts_(snapshots.parts_), request_(std::move(request)), control_(std::move(control)) {}
  Task<Result<RestoreReport>> run();

 private:
  using Readers = std::vector<std::shared_ptr<SstableReader>>;
  struct Copy {
    const RestoreTarget* target = nullptr;
    const SnapshotFile* file = nullptr;
    FileId id;
    std::string damage;  // what is wrong with the file; "": nothing
    bool made = false;
    uint64_t bytes = 0;             // of the copy
    bool has_later_writes = false;  // than the request's `until`
  };
  struct Share {                         // of one shard in one table
    TableLock lock;                      // beside what it holds
    std::optional<Truncation> emptying;  // instead of it
    Readers files;
  };

  Status check_not_cancelled() const;
  Status going_on() const;
  Task<Status> plan();
  Status read();  // on the background executor
  Task<Status> flush_for_backups();
  Status read_backups();
  void find_dropped_tables();
  Status check_time();
  Status refuse_over_limit();
  void note_later_writes();
  Status check_places();
  std::string path_of(const SnapshotFile& file) const;
  // restore_retention.cc
  std::vector<SavedRows> read_saved_rows(const Schema& schema) const;
  Task<Status> take_retention_back();

  // restore_download.cc
  bool is_download() const;
  Bytes commit_mark() const;
  Task<Result<bool>> has_committed();
  Task<Status> complete_download();
  Result<std::string> move_download(const Copy& copy);
  void note_committed(ManifestEdit& edit) const;

  Task<Status> check_all();
  Status refuse_damage() const;
  Task<Status> refuse_expired();
  Task<Status> check(Copy& copy);
  Status make_room();
  Task<Status> copy_all();
  Task<Status> copy(Copy& copy);
  Task<Status> copy_once(Copy& copy, std::function<void(const Error&)> on_mismatch, uint64_t& counted);
  bool needs_rewrite(const Copy& copy) const;
  SstableOptions output_of(const Copy& copy) const;
  Task<Status> rewrite(Copy& copy, SalvageReport* salvage);
  Task<Status> rewrite_once(Copy& copy, SalvageReport* salvage, SstableOptions output, uint64_t& counted);
  Task<Status> pace_rewrite(uint64_t bytes, uint64_t bytes_max, uint64_t& counted);
  Task<Status> save(Copy& copy);
  bool is_another(const SnapshotFile& file) const;
  Task<Status> save_rows(Copy& copy, SalvageReport& salvage);
  TableRef replaced_by(const RestoreTarget& target) const;
  Task<Status> refuse_to_empty();
  std::vector<TableRef> replaced_tables() const;
  Task<Status> keep_what_goes();
  Task<Status> keep_late_writes();
  Task<void> find_kept();
  Task<void> forget_kept();
  Task<void> list_held();
  Task<void> count_hidden();
  Task<Status> commit_beside();
  Task<Status> commit();
  ManifestEdit edit_of(const std::vector<ManifestFile>& added) const;
  Task<Status> make_schema();
  Task<Status> wait_until_in_force(SchemaVersion version);
  Task<Status> hold_tables();
  Task<void> clear_replaced();
  Task<void> let_go();
  Status open_copies(std::vector<ManifestFile>& added);
  Task<Status> cover_timestamps();
  Task<void> show_files();
  void remove_copies();
  Task<void> give_up_copies();
  Task<void> pace(uint64_t bytes);
  RestoreReport report() const;

  Snapshots& all_;
  Snapshots::Parts& parts_;
  const RestoreRequest request_;
  const RestoreControl control_;
  SnapshotManifest snapshot_;  // with the backups since, where they are asked for
  std::string backups_;        // the folder that they lie in
  DroppedTables dropped_;
  RestoreReport told_;
  std::vector<RestoreTarget> targets_;
  std::vector<Timestamp> horizons_;  // of retention, by target
  std::vector<Copy> copies_;
  std::set<Uuid> made_by_;  // the manifests of the snapshot's files
  bool consumes_download_ = false;
  bool backups_lack_ = false;               // something of what was asked for
  std::vector<std::vector<Share>> shares_;  // by shard and target
  std::vector<std::vector<FileId>> held_;   // by target: what tables held that the restore adds to
  std::vector<uint64_t> hidden_rows_;       // by target
};

}  // namespace ringlet
