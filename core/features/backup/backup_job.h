// What the catalog stores for backups and restores, and the decisions that follow from it. Pure.
//
//   backup/job            the job that is running, with each node's state
//   backup/last           the outcome of the last job at a destination
//   backup/last-restore   the outcome of the last restore of a snapshot, from format version 3 on
//   backup/taken         empty; a full backup has succeeded. From format version 4 on
//   backup/schedule/ID    a schedule
//
//   transfer   every worker uploads, downloads or verifies, and reports. In a two-phase restore, all nodes then copy their files
//   commit     the coordinator writes the manifest and prunes, restores what was downloaded, or deletes a manifest
//   clean      after a manifest was deleted: every worker deletes what no backup needs
//
// Encodings, version 1: u8 version, then the fields in their order. Numbers are vints, texts are sized, IDs have 16 bytes.
// A job with `until`, from format version 3 on, ends with that time as a signed vint.
// A two-phase restore has version 2, from format version 3 on. After the outcome it has u8 flags, `kept_as`, and those of `of_ring` and
// `until` that the flags announce.
// An outcome with the time of its end has version 2, from format version 5 on. It ends with that time as a signed vint.
// A schedule with a time of day has version 2, from format version 5 on. It ends with that time and its zone, as texts.
#pragma once

#include <optional>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/env/clock.h"
#include "core/features/backup/backup_records.h"
#include "core/features/stores/store_address.h"
#include "core/snapshot/restore_plan.h"

namespace ringlet {

inline constexpr std::string_view kBackupJobEntry = "backup/job", kBackupOutcomeEntry = "backup/last",
                                  kRestoreOutcomeEntry = "backup/last-restore", kBackupTakenEntry = "backup/taken",
                                  kBackupSchedulePrefix = "backup/schedule/";
inline constexpr FormatVersion kScheduleTimeFormat{5}, kOutcomeTimeFormat{5};
inline constexpr size_t kBackupSchedulesMax = 4;
inline constexpr uint64_t kBackupsKeptMax = 1000, kBackupEverySecondsMax = uint64_t{366} * 86400;

struct BackupTarget {
  StoreAddress store;
  Bytes key;  // empty: no encryption
};

enum class BackupKind : uint8_t { backup, restore, verify, remove };

struct BackupCounts {
  uint64_t files = 0, bytes = 0;
  uint64_t moved_bytes = 0;  // that were uploaded or downloaded
  uint64_t corrupt_files = 0;
  void add(const BackupCounts& other);
};

struct BackupWorker {
  enum class State : uint8_t { working, done, failed };
  NodeId node;
  std::string address;
  State state = State::working;
  std::string error;
  BackupCounts counts;
};

struct RestoredTable {
  std::string keyspace, table;
  uint64_t files = 0, bytes = 0, hidden_rows = 0;
};

struct BackupOutcome {
  Uuid job;
  BackupKind kind = BackupKind::backup;
  std::string name, destination;
  std::string error;  // empty: it succeeded
  BackupCounts counts;
  std::vector<std::string> notes, missing;
  std::vector<RestoredTable> tables;
  std::string kept;    // the snapshot of what a restore replaced
  Timestamp ended{0};  // 0: not recorded

  bool is_complete() const { return error.empty() && missing.empty(); }
};

struct BackupJob {
  enum class Stage : uint8_t { transfer, commit, clean };
  Uuid id;
  BackupKind kind = BackupKind::backup;
  Stage stage = Stage::transfer;
  NodeId coordinator;
  BackupTarget target;
  RestoreRequest request;  // its `snapshot` is the backup's name; a backup uses `keyspace` and `table` too
  bool with_roles = true, with_uplinks = true;
  Uuid backup;  // the ID in the manifest
  std::string schedule;
  uint64_t sequence = 0;
  std::vector<BackupWorker> workers;
  BackupOutcome outcome;  // of the commit, while the workers clean
  // The restore enters the stage `commit` only when every node has copied its files, so it can be cancelled until then. Its request then
  // has what a new coordinator needs to continue.
  bool is_two_phase = false;
  bool workers_match_parts = false;  // of a restore: the first worker downloads the first part, and so on
  bool takes_over = false;           // of a restore: the ring replaces the one that wrote the backup (take_over.h)

  std::vector<NodeId> nodes() const;  // of the workers
  bool is_waiting_for(const NodeId& node) const;
  bool has_workers_left() const;
  bool restores_snapshot() const { return is_two_phase && target.store.url.empty(); }  // from the nodes' own disks
  bool is_copying() const { return is_two_phase && stage == Stage::transfer && !has_workers_left(); }
  std::string_view outcome_entry() const { return restores_snapshot() ? kRestoreOutcomeEntry : kBackupOutcomeEntry; }
  std::string snapshot_name() const;  // of the local snapshot that the job uploads or downloads
};

// One of a schedule's backups, and the time of a trusted clock then (0: it was not trusted).
struct ScheduleMark {
  uint64_t sequence = 0;
  Timestamp trusted_at{0};
};

struct ScheduleTime {
  FormatVersion needed_format() const { return at.empty() ? kCatalogEntriesFormat : kScheduleTimeFormat; }

  std::string at{};    // such as 02:00; empty: only the interval counts
  std::string zone{};  // empty: UTC
};

struct BackupSchedule {
  std::string id;
  BackupTarget target;
  uint64_t every_seconds = 0, keep = 0;
  bool is_requested = false;      // the next backup starts without waiting
  ScheduleMark attempt, success;  // the last of each
  std::string problem;            // of the last attempt that has ended
  std::vector<NodeId> writers;    // nodes that may have objects at the destination
  ScheduleTime time{};

  std::string name_of(uint64_t sequence) const;
};

SetEntry entry_of(const BackupSchedule& schedule);
// Creates the destination's schedule under `new_id`, or changes it. Errc::invalid.
Result<SetEntry> plan_schedule(const CatalogEntries& entries, const BackupTarget& target, uint64_t every_seconds,
                               uint64_t keep, const std::string& new_id, const ScheduleTime& time = {});

// For how long one node has been running since it first saw a mark. It is stored in metadata.db, and needs no wall clock.
struct RunningAge {
  uint64_t sequence = 0, millis = 0;
  void advance(const ScheduleMark& mark, uint64_t by_millis);
};
struct ScheduleAges {
  RunningAge attempt, success;
};
using AgesBySchedule = std::map<std::string, ScheduleAges>;

// Whether the clock was trusted at the mark and is now. Otherwise, only the running time since the mark is known.
bool is_dated(const ScheduleMark& mark, Timestamp trusted_now);
// The running time since a mark, or the time by the wall clock if that is longer and was trusted then and now.
uint64_t seconds_since(const ScheduleMark& mark, const RunningAge& age, Timestamp trusted_now);
// A time of day follows the wall clock even if that is not trusted, but no clock delays a backup by more than two hours of running time.
uint64_t seconds_until_due(const BackupSchedule& schedule, const ScheduleAges& ages, Timestamp trusted_now,
                           Timestamp wall = Timestamp{0});
bool is_overdue(const BackupSchedule& schedule, const ScheduleAges& ages, Timestamp trusted_now);

// The names to delete: the schedule keeps its newest `keep` complete backups, and as many incomplete ones that are newer than those.
std::vector<std::string> backups_to_prune(std::vector<BackupHead> heads, const BackupSchedule& schedule);

std::string short_job_id(const Uuid& job);
std::string describe(const BackupOutcome& outcome);  // such as "the backup monday at /mnt/usb"

EntryKind backup_job_entries();
EntryKind backup_schedule_entries();
Bytes encode_backup_job(const BackupJob& job);
Result<BackupJob> decode_backup_job(BytesView bytes);
Bytes encode_backup_outcome(const BackupOutcome& outcome);
Result<BackupOutcome> decode_backup_outcome(BytesView bytes);
Bytes encode_backup_schedule(const BackupSchedule& schedule);
Result<BackupSchedule> decode_backup_schedule(BytesView bytes);
Bytes encode_schedule_ages(const AgesBySchedule& ages);
Result<AgesBySchedule> decode_schedule_ages(BytesView bytes);

std::optional<BackupJob> job_in(const CatalogEntries& entries);
bool is_committing_restore(const CatalogEntries& entries);  // the restored tables may lack rows until it ends
std::optional<BackupOutcome> outcome_in(const CatalogEntries& entries, std::string_view entry = kBackupOutcomeEntry);
std::vector<BackupSchedule> schedules_in(const CatalogEntries& entries);

}  // namespace ringlet
