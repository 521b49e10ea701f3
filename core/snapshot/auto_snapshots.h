// Snapshots that the node takes by itself, before data goes: `dropped-<time>-<name>`, `truncated-<time>-<name>`, and `replaced-<time>-<name>`
// before a restore that replaces; `dropped-<time>-column-of-<table>` before a column is dropped; `expired-<time>-<name>` before
// a tighter retention. The time is one that people read, in older
// names milliseconds. A snapshot is links: it costs nothing but the space that would have been freed.
//
// On a gateway that space matters. So they are kept for hours, not for ever: long enough for a mistake to be seen. The hours are
// those that the node has run, counted in metadata.db: a wall clock that jumps forward takes nothing away before its time. The oldest go
// sooner where less than an eighth of the disk is free, and none is taken then: who drops a table on a full disk wants the space.
// At most kAutoSnapshotsMax are kept. Where one cannot be taken for another reason the statement fails, and nothing is lost.
//
// `deleted-<time>-<table>` precedes a deletion in InfluxQL. Scripts send many of those, so a table gets at most one in an hour. They have a
// limit of their own, and are the first to go on a full disk.
#pragma once

#include <map>
#include <set>

#include "core/base/limits.h"
#include "core/env/event.h"
#include "core/env/periodic_task.h"
#include "core/snapshot/snapshots.h"

namespace ringlet {

struct AutoSnapshot {
  std::string name;
  int64_t age_ms = 0;  // time that the node has run since it was taken
};
using SnapshotAges = std::map<std::string, int64_t>;  // in milliseconds
// The node's own snapshots among `names`, the oldest first.
std::vector<AutoSnapshot> auto_snapshots(const std::vector<std::string>& names, const SnapshotAges& ages);
// How many of the first ones are to be removed. Pure.
size_t outlived(const std::vector<AutoSnapshot>& oldest_first, uint32_t hours, size_t most = kAutoSnapshotsMax);
Bytes encode_ages(const SnapshotAges& ages);
SnapshotAges decode_ages(BytesView bytes);  // malformed entries are dropped: age 0
bool is_short_of_space(const DiskSpace& space);
inline constexpr const char* kShortOfSpace = "less than an eighth of the disk is free";

class RingSnapshots;

class AutoSnapshots final : public PeriodicService {
 public:
  // `hours` 0: none is taken.
  AutoSnapshots(Env& env, LocalStore& local, Shards& shards, Snapshots& snapshots, RingSnapshots& ring, uint32_t hours);
  Task<Status> start() override;
  // All of this class is on shard 0's executor. Each returns what its statement's client is told: which snapshot keeps the
  // data and until when, or why none does; nothing where there was no data, or none is wanted.
  Task<Result<std::string>> before_drop(TableScope scope);
  Task<Result<std::string>> before_truncate(TableScope scope) { return before("truncated", std::move(scope)); }
  Task<Result<std::string>> before_column_drop(TableScope scope) { return before(nullptr, std::move(scope)); }
  Task<Result<std::string>> before_expiry(TableScope scope, RetentionLimits limits);  // also says how many rows go
  Task<Result<std::string>> before_deletion(TableScope table);
  // Awaits `drop`, a DROP TABLE for which no node takes a snapshot because before_deletion() has preceded it.
  Task<Status> without_snapshot(TableScope table, Task<Status> drop);
  // Another node's statement drops a column that `table` of `before` has. A failure is logged.
  Task<void> after_column_drop(TableRef table, SchemaRef before) {
    return after_loss(nullptr, std::move(table), std::move(before));
  }
  // Another node's statement has taken the table out of the schema: `before` had it. What fails is in the log.
  Task<void> after_loss(const char* what, TableRef table, SchemaRef before);
  uint32_t hours() const { return hours_; }
  void set_hours(uint32_t hours);  // also for the snapshots that there are

 private:
  Task<Result<std::string>> before(const char* what, TableScope scope);  // null `what`: only a column goes
  Task<Result<std::string>> find_or_take_before_deletion(TableScope table);
  Task<void> run() override;
  Task<void> remove_outlived();
  std::vector<AutoSnapshot> aged(const std::vector<std::string>& names);
  Task<Result<DiskSpace>> space();

  Instant next_look_{};
  Env& env_;
  LocalStore& local_;
  Shards& shards_;
  Snapshots& snapshots_;
  RingSnapshots& ring_;
  uint32_t hours_;
  SnapshotAges ages_;  // as of `looked_`
  Instant looked_;
  Semaphore deleting_{1};
  std::multiset<std::string> waived_;  // as keyspace.table
};

}  // namespace ringlet
