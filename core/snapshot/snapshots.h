// Snapshots of this node's data, taken while it serves, and restores from them. One piece of work at a time.
//
// A snapshot of a table is what its files hold as of one moment in each shard, after a flush: everything acknowledged before take()
// began is in it, and of what came meanwhile each shard has a part that belongs together. Files are linked, not copied: a shard's
// thread does nothing for it but freeze its memtable and read a list; all calls of the disk are made on Env::background.
// Damaged files are in it as they are, and missing ones by name: whoever takes it hears of that, and a restore tells what they lack.
//
// A restore checks every byte of the files, copies them under numbers of this manifest, and then commits: the schema that is
// missing in one catalog command, all files of all tables in one manifest transaction. Before that nobody sees anything, and a
// crash leaves nothing. What a table holds already stays, and merges with what comes by timestamps: the report counts the rows that
// newer deletions hide. A restore that replaces empties the tables in the same transaction, after a snapshot of what they hold;
// only what is written while it commits is in them beside the snapshot's rows.
//
// On shard 0's executor.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/catalog/catalog.h"
#include "core/data/retention_limits.h"
#include "core/query/result.h"
#include "core/replication/repair/repair_marks.h"
#include "core/snapshot/backups.h"
#include "core/snapshot/restore_plan.h"
#include "core/snapshot/snapshot_manifest.h"
#include "core/storage/metadata/local_store.h"
#include "core/storage/shard/shard.h"

namespace ringlet {

struct TableScope {  // empty: all of them
  std::string keyspace, table;
};

struct SnapshotTable {
  std::string keyspace, table;
  TableId id;
  uint64_t files = 0, bytes = 0;
  uint64_t damaged_files = 0;  // of a snapshot that was just taken: known to be damaged, or missing
  uint64_t hidden_rows = 0;    // of a restore: rows that came, and that newer deletions hide
};
struct SnapshotSummary {
  std::string name;
  Timestamp taken_at;
  uint16_t shards = 0;
  bool whole = false;       // every table that there was is in it
  uint64_t backup_run = 0;  // the first of those with what was flushed after it; 0: none were made
  std::vector<SnapshotTable> tables;
  uint64_t alone_bytes =
      0;               // of files that no table and no other snapshot has: what removing it frees, but for backups
  std::string damage;  // why it cannot be read; the rest is empty then
  Bytes origin;        // of one node's part (snapshot_gaps.h)

  uint64_t damaged_files() const;
};

SnapshotSummary summary_of(const std::string& name, const SnapshotManifest& manifest);

struct SnapshotGaps {
  std::vector<std::string> missing;  // rows that no part has, in words
  std::vector<std::string> doubts;   // sentences about what may be missing

  std::string summary() const;  // of `missing`, which must not be empty
};

// What a statement is about to remove.
struct LossEstimate {
  bool has_data = false;
  uint64_t rows = 0, of_rows = 0;  // only for retention; a row counts once for each file that has a version of it
};

struct RestoreReport {
  std::vector<SnapshotTable> tables;
  std::string
      kept;  // the snapshot of what the tables held, where the restore replaced it; "": they held nothing, or none is wanted
  std::vector<std::string> missing;  // what could not be read, and what backups lack; in words
  std::vector<std::string> notes;    // sentences, such as about options that differ
  // Of backups:
  std::vector<std::string> left_out;
  Timestamp through{0};
};

struct SnapshotProgress {
  const char* kind = "";  // snapshot, restore, delete, clear
  std::string name;
  const char* step = "";  // flush, link; check, copy, wait for other nodes, commit, compare
  uint64_t files = 0, files_done = 0;
  uint64_t bytes_total = 0, bytes_done = 0;  // a restore goes over everything twice

  double done() const {
    if (bytes_total > 0) return static_cast<double>(bytes_done) / static_cast<double>(bytes_total);
    return files == 0 ? 0 : static_cast<double>(files_done) / static_cast<double>(files);
  }
};

struct SnapshotWork {  // the running work; the background executor updates its atomic counts
  SnapshotProgress told;
  std::atomic<uint64_t> files = 0, files_done = 0, bytes_total = 0, bytes_done = 0;  // instead of those in `told`
};

class Snapshots {
 public:
  struct Parts {  // all outlive it
    Env& env;
    LocalStore& local;
    Catalog& catalog;
    Shards& shards;
    CompactionBudget& budget;
    Backups& backups;
    Uuid manifest;
    std::function<Task<void>()> on_full_snapshot;  // a person has taken one of every table
    std::function<Task<void>(TableId)> on_restored;
    std::function<Task<bool>(std::vector<TableRef>)> wait_until_healed;          // see core/node/upkeep/healer.h
    std::function<Task<Status>(std::vector<Timestamp>, Timestamp)> cover_files;  // ClockMark::cover_files()
    std::function<void(const SchemaChange&)> announce;
    std::function<void(std::vector<ManifestFile>)> split;  // files of another number of shards
    std::function<bool()> keeps_lost;  // is a snapshot wanted of what a restore replaces? (auto_snapshots.h)
    std::function<void(const TableId&)>
        is_kept;  // what the table holds, though the ring's log is about to take it away
    const NodeId& node;
    std::function<Replications()> unrepaired;  // Repairs::unrepaired_replications()
  };
  explicit Snapshots(Parts parts) : parts_(std::move(parts)) {}

  // Errc::busy while other work of this kind runs; Errc::exists; Errc::not_found: no such keyspace or table; Errc::invalid: the name.
  Task<Result<SnapshotSummary>> take(std::string name, TableScope scope);
  // One of auto_snapshots.h, before the tables are `what`. Waits a few seconds for other work to end.
  Task<Result<SnapshotSummary>> take_before(const char* what, TableScope scope);
  // The same under the name that another node of the ring has given it.
  Task<Result<SnapshotSummary>> take_as(std::string name, TableScope scope);
  // The same of a table that the schema has lost since `before`, and the engines still have.
  Task<Result<SnapshotSummary>> take_lost(const char* what, TableRef table, SchemaRef before);
  // `by_retention`: of a keyspace, only the tables that follow its retention.
  Result<std::vector<TableRef>> tables_in(const TableScope& scope, bool by_retention = false) const;
  // What these limits would remove from this node now. Without limits, only whether there is data (loss_estimate.cc).
  Task<LossEstimate> estimate_loss(TableScope scope, RetentionLimits limits);
  Task<bool> hold_anything(const std::vector<TableRef>& tables);
  Task<Result<std::vector<SnapshotSummary>>> list();  // by name
  Task<Status> remove(std::string name);
  // Returns what came into which table. After any error no row was restored; if the commit failed, tables that the
  // restore made are there, and empty: made again, it fills them. Errc::corrupt names the damaged file; Errc::invalid says what the
  // backups lack that were asked for, and since when. A request that is `incomplete` takes what there is, and the report tells the rest.
  // `before_commit`: awaited when all is copied, and nobody has seen anything yet; its error ends the restore.
  using BeforeCommit = std::function<Task<Status>()>;
  Task<Result<RestoreReport>> restore(RestoreRequest request, BeforeCommit before_commit = {});
  // A downloaded backup for whose copy the disk has no room is moved into place instead. If that restore is interrupted, the next one has
  // `download` fetch what is gone. Without it, that restore fails with Errc::unavailable.
  using Download = std::function<Task<Status>(std::string snapshot)>;
  void download_again_with(Download download) { download_again_ = std::move(download); }
  Task<Result<BackupReport>> backups();
  // Backups from before the snapshot, which needs none of them; "": all that there are. How many runs went.
  Task<Result<uint64_t>> clear_backups(std::string before);

  std::optional<SnapshotProgress> progress() const;                                          // of what runs
  uint64_t written_bytes() const { return written_bytes_.load(std::memory_order_relaxed); }  // by restores
  Task<void> stop();  // ends the running work at its next step, and waits for that

 private:
  friend class SnapshotTurn;
  friend class Restore;
  Task<Result<SnapshotSummary>> take_tables(const std::string& name, const std::vector<TableRef>& tables, bool whole,
                                            SchemaRef as_of = nullptr);
  Task<Result<SnapshotSummary>> take_own(const char* what, const std::string& of, const std::vector<TableRef>& tables,
                                         SchemaRef as_of = nullptr);
  Task<Status> take_begun(const std::string& name, const std::vector<TableRef>& tables, SchemaRef as_of,
                          SnapshotManifest& manifest);
  Task<Status> collect(std::vector<TableRef> tables, std::vector<SnapshotFile>& files);
  Task<Status> link_all(const std::string& name, SnapshotManifest& manifest);
  Task<void> keep_names(bool keep);
  static void record_schema(const std::vector<TableRef>& tables, const Schema& now, SnapshotManifest& manifest);
  Task<void> record_origin(SnapshotManifest& manifest);
  Status going_on() const;

  Parts parts_;
  std::optional<SnapshotWork> work_;
  Download download_again_;
  Event ended_;
  std::atomic<bool> stopping_{false};  // read on the background executor
  std::atomic<uint64_t> written_bytes_ = 0;
};

}  // namespace ringlet
