// Decides which of the node's own snapshots have outlived their time (pure), and takes and removes them.
#include "core/snapshot/auto_snapshots.h"

#include <algorithm>
#include <cstdlib>

#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "core/data/data_set.h"
#include "core/data/time_text.h"
#include "core/env/run_on.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_turn.h"

namespace ringlet {
namespace {

constexpr int64_t kHourMs = 3600000;
constexpr Duration kLookEvery = seconds(300), kCheckDiskEvery = seconds(5);
constexpr size_t kDeletionSnapshotsMax = 256;
constexpr int64_t kExportHours = 24;
constexpr const char* kAges = "auto-snapshot-ages";
constexpr std::string_view kCopySuffix =
    "_restored";  // a restore into the table itself would not show a dropped column or deleted rows

std::string_view time_in(std::string_view name) { return name.substr(name.find('-') + 1); }

std::string full_name(const TableScope& table) { return table.keyspace + "." + table.table; }

// The arguments of `ringlet restore` that make a copy of the table.
std::string as_copy(const TableScope& table) {
  return " " + full_name(table) + " --as " + table.keyspace + "." +
         table.table.substr(0, kTableNameCharsMax - kCopySuffix.size()).append(kCopySuffix);
}

bool holds_table(Disk& disk, const std::string& name, const TableScope& table) {
  constexpr size_t kUncutChars = 16;  // of the table's name in the snapshot's
  if (!name.contains(table.table.substr(0, kUncutChars))) return false;
  const auto manifest = read_snapshot(disk, name);
  return manifest && manifest->schema->table(table.keyspace, table.table);
}

// A node that was down lacks the closed snapshots of that time for good. If it chose one of their names again, its later state would pass
// for a part of that snapshot.
Task<Result<SnapshotSummary>> take_under_free_name(const Clock& clock, Snapshots& snapshots, RingSnapshots& ring,
                                                   const char* what, TableScope scope) {
  constexpr Duration kWaitMax = seconds(5), kRetryAfter = millis(50);
  const auto name = [&](int count) {
    return auto_snapshot_name(what, clock.wall(), scope.table.empty() ? scope.keyspace : scope.table, count);
  };
  if (!is_closed_snapshot(name(1))) co_return co_await snapshots.take_before(what, scope);
  CO_TRY(const std::vector<SnapshotOfRing> known, co_await ring.list());
  const Instant end = clock.now() + kWaitMax;
  while (snapshots.progress() && clock.now() < end)
    co_await Executor::current()->sleep_until(clock.now() + kRetryAfter);
  for (int count = 1;; ++count) {
    const std::string free = name(count);
    if (std::ranges::any_of(known, [&](const SnapshotOfRing& one) { return one.all.name == free; })) continue;
    auto taken = co_await snapshots.take_as(free, scope);
    if (taken || taken.error().code != Errc::exists) co_return taken;
  }
}

// A snapshot before a deletion that this node has missed in the last hour, and that covers the table without it. Empty if there is none.
Task<std::string> find_missed_snapshot(RingSnapshots& ring, const std::vector<std::string>& own, TableScope table,
                                       Timestamp now) {
  const auto known = co_await ring.list();
  if (!known) co_return std::string();
  const auto is_table = [&](const SnapshotTable& one) {
    return one.keyspace == table.keyspace && one.table == table.table;
  };
  for (const SnapshotOfRing& one : *known) {
    if (!is_deletion_snapshot(one.all.name) || std::ranges::none_of(one.all.tables, is_table) ||
        std::ranges::count(own, one.all.name) != 0 || std::abs(now.raw / 1000 - one.all.taken_at.raw / 1000) >= kHourMs)
      continue;
    const RestoreRequest undo{.snapshot = one.all.name, .incomplete = true};
    if (const auto gaps = co_await ring.check_coverage(undo, &one); gaps && gaps->missing.empty())
      co_return one.all.name;
  }
  co_return std::string();
}

}  // namespace

Bytes encode_ages(const SnapshotAges& ages) {
  Bytes bytes;
  ByteWriter out(bytes);
  for (const auto& [name, age_ms] : ages) {
    out.sized_bytes(name);
    out.signed_vint(age_ms);
  }
  return bytes;
}

SnapshotAges decode_ages(BytesView bytes) {
  SnapshotAges ages;
  for (ByteReader in(bytes); !in.done();) {
    const std::string name(in.sized_bytes());
    const int64_t age_ms = in.signed_vint();
    if (in.bad()) break;
    if (age_ms > 0) ages[name] = age_ms;
  }
  return ages;
}

std::vector<AutoSnapshot> auto_snapshots(const std::vector<std::string>& names, const SnapshotAges& ages) {
  std::vector<AutoSnapshot> found;
  for (const std::string& name : names) {
    if (!is_auto_snapshot(name)) continue;
    const std::string_view time = time_in(name);
    if (time.empty() || time[0] < '0' || time[0] > '9') continue;
    const auto age = ages.find(name);
    found.push_back({name, age == ages.end() ? 0 : age->second});
  }
  std::ranges::sort(found, [](const AutoSnapshot& a, const AutoSnapshot& b) {  // the clock may have been set back
    return a.age_ms != b.age_ms ? a.age_ms > b.age_ms : time_in(a.name) < time_in(b.name);
  });
  return found;
}

size_t outlived(const std::vector<AutoSnapshot>& oldest_first, uint32_t hours, size_t most) {
  const auto old = std::ranges::count_if(
      oldest_first, [&](const AutoSnapshot& one) { return one.age_ms >= int64_t{hours} * kHourMs; });
  const size_t too_many = oldest_first.size() - std::min(oldest_first.size(), most);
  return std::max(static_cast<size_t>(old), too_many);
}

bool is_short_of_space(const DiskSpace& space) { return space.free_bytes < space.total_bytes / 8; }

Task<Result<DiskSpace>> AutoSnapshots::space() {
  const auto measure = [&] { return env_.disk.space(); };
  Result<DiskSpace> space = co_await run_on(env_.background, measure);
  if (space && local_.reserve().full()) space->free_bytes = 0;  // what looks free is the released reserve
  co_return space;
}

// A full disk rejects writes, so it does not wait for the next regular look.
Task<void> AutoSnapshots::run() {
  if (env_.clock.now() >= next_look_ || local_.reserve().full()) co_await remove_outlived();
  task().run_by(ages_.empty() ? next_look_ : std::min(next_look_, env_.clock.now() + kCheckDiskEvery));
}

Task<Result<std::string>> AutoSnapshots::before(const char* what, TableScope scope) {
  if (hours_ == 0) co_return std::string();
  auto tables = snapshots_.tables_in(scope);
  if (!tables) co_return std::string();
  if (!(co_await ring_.estimate_loss(scope, {})).has_data) co_return std::string();
  const std::string whose = scope.table.empty() ? "the keyspace " + scope.keyspace : scope.keyspace + "." + scope.table;
  if (const auto now = co_await space(); now && is_short_of_space(*now)) {
    const std::string why = "No snapshot was taken of " + whose + ": " + kShortOfSpace;
    env_.log.warning("backup", why);
    co_return why;
  }
  const bool of_column = what == nullptr;
  MUST(!of_column || tables->size() == 1);
  const auto taken = co_await (of_column ? SnapshotTurn::take_columns(snapshots_, tables->front(), nullptr)
                                         : take_under_free_name(env_.clock, snapshots_, ring_, what, scope));
  if (!taken)
    co_return fail(taken.error().code,
                   "the automatic snapshot before deleting data (auto-snapshot-hours) failed: " + taken.error().detail);
  co_await ring_.keep_everywhere(taken->name, scope);
  // A node that is down adds its part of a removed table when it is back, but retention and deletions do not wait for that.
  SnapshotGaps gaps;
  if (const RestoreRequest undo{.snapshot = taken->name, .incomplete = true}; is_closed_snapshot(taken->name))
    gaps = (co_await ring_.check_coverage(undo)).value_or(SnapshotGaps{});
  co_await remove_outlived();
  const int64_t until_ms = env_.clock.wall().raw / 1000 + int64_t{hours_} * kHourMs;
  const uint64_t damaged = taken->damaged_files();
  co_return "A snapshot of " + whose + " is kept until " + timestamp_text(until_ms).substr(0, 16) +
      " UTC: `ringlet restore " + taken->name + (of_column || is_deletion_snapshot(taken->name) ? as_copy(scope) : "") +
      (damaged == 0 ? "` restores it"
                    : " --incomplete` restores what is readable: " + counted(damaged, "file") +
                          (damaged == 1 ? " is" : " are") + " corrupt") +
      (gaps.missing.empty() ? "" : ". It lacks " + gaps.summary());
}

Task<Result<std::string>> AutoSnapshots::before_drop(TableScope scope) {
  if (!waived_.contains(full_name(scope))) co_return co_await before("dropped", std::move(scope));
  co_await ring_.keep_everywhere(kWaivedSnapshot, scope);
  co_return "No further snapshot was taken of " + full_name(scope) + " for DROP MEASUREMENT";
}

Task<Status> AutoSnapshots::without_snapshot(TableScope table, Task<Status> drop) {
  const auto entry = waived_.insert(full_name(table));
  Status dropped = co_await std::move(drop);
  waived_.erase(entry);
  co_return dropped;
}

Task<Result<std::string>> AutoSnapshots::before_deletion(TableScope table) {
  if (hours_ == 0) co_return std::string();
  co_await deleting_.acquire();
  auto notice = co_await find_or_take_before_deletion(std::move(table));
  deleting_.release();
  co_return notice;
}

// The snapshots themselves are the record, so the hour also holds across restarts, coordinators and tables that were created again.
Task<Result<std::string>> AutoSnapshots::find_or_take_before_deletion(TableScope table) {
  const auto list = [&] { return snapshot_names(env_.disk); };
  CO_TRY(const auto names, co_await run_on(env_.background, list));
  std::vector<AutoSnapshot> recent = aged(names);
  std::erase_if(recent,
                [](const AutoSnapshot& one) { return one.age_ms >= kHourMs || !is_deletion_snapshot(one.name); });
  const auto find = [&] {
    for (const AutoSnapshot& one : recent)
      if (holds_table(env_.disk, one.name, table)) return one.name;
    return std::string();
  };
  std::string name = co_await run_on(env_.background, find);
  if (name.empty()) name = co_await find_missed_snapshot(ring_, names, table, env_.clock.wall());
  if (!name.empty())
    co_return "No new snapshot was taken of " + full_name(table) +
        ", because it has one from the last hour: `ringlet restore " + name + as_copy(table) +
        "` restores it without later writes";
  if (recent.size() >= kDeletionSnapshotsMax)
    co_return "No snapshot was taken of " + full_name(table) + ": deletions have taken " +
        std::to_string(recent.size()) + " in the last hour";
  co_return co_await before("deleted", std::move(table));
}

Task<Result<std::string>> AutoSnapshots::before_expiry(TableScope scope, RetentionLimits limits) {
  MUST(limits.any());
  const LossEstimate loss = co_await ring_.estimate_loss(scope, limits);
  if (loss.rows == 0) co_return std::string();
  std::string notice = "This retention removes about " + grouped(loss.rows) + " of the " +
                       counted(loss.of_rows, "row") + " in " + scope.keyspace +
                       (scope.table.empty() ? "" : "." + scope.table) + ". ";
  CO_TRY(const std::string kept, co_await before("expired", std::move(scope)));
  notice += kept.empty() ? "No snapshot was taken, because auto-snapshot-hours is 0" : kept;
  env_.log.warning("retention", notice);
  co_return notice;
}

Task<void> AutoSnapshots::after_loss(const char* what, TableRef table, SchemaRef before) {
  const std::vector<TableRef> tables{table};
  if (hours_ == 0 || is_data_set(table->id) || !co_await snapshots_.hold_anything(tables)) co_return;
  const auto now = co_await space();
  Result<SnapshotSummary> kept = fail(Errc::no_space, kShortOfSpace);
  if (!now || !is_short_of_space(*now))
    kept = co_await (what == nullptr ? SnapshotTurn::take_columns(snapshots_, table, std::move(before))
                                     : snapshots_.take_lost(what, table, std::move(before)));
  if (!kept)
    env_.log.warning("backup",
                     "No snapshot was taken of " + table->keyspace + "." + table->name + ": " + kept.error().detail);
  co_await remove_outlived();
}

AutoSnapshots::AutoSnapshots(Env& env, LocalStore& local, Shards& shards, Snapshots& snapshots, RingSnapshots& ring,
                             uint32_t hours)
    : PeriodicService(env.clock, kLookEvery, PeriodicTask::FirstRun::now),
      env_(env),
      local_(local),
      shards_(shards),
      snapshots_(snapshots),
      ring_(ring),
      hours_(hours),
      looked_(env.clock.now()) {}

Task<Status> AutoSnapshots::start() {
  CO_TRY(const auto stored, co_await local_.setting(kAges));
  if (stored) ages_ = decode_ages(*stored);
  co_return co_await PeriodicService::start();
}

std::vector<AutoSnapshot> AutoSnapshots::aged(const std::vector<std::string>& names) {
  const Instant now = env_.clock.now();
  const int64_t passed_ms = (now - looked_).nanos / 1000000;
  looked_ = looked_ + millis(passed_ms);
  SnapshotAges ages;
  for (const std::string& name : names) {
    if (!is_auto_snapshot(name) && !is_export_snapshot(name)) continue;
    const auto known = ages_.find(name);
    ages[name] = known == ages_.end() ? 0 : known->second + passed_ms;
  }
  ages_ = std::move(ages);
  return auto_snapshots(names, ages_);
}

Task<void> AutoSnapshots::remove_outlived() {
  next_look_ = env_.clock.now() + kLookEvery;
  const auto list = [&] { return snapshot_names(env_.disk); };
  const auto names = co_await run_on(env_.background, list);
  if (!names) co_return;
  const std::vector<AutoSnapshot> all = aged(*names);
  if (!ages_.empty())
    co_await local_.remember(kAges, encode_ages(ages_));  // a crash loses the last minutes: snapshots then stay longer
  if (!ages_.empty()) task().run_by(env_.clock.now() + kCheckDiskEvery);
  std::vector<std::string> due, spare;  // the latter go only while the disk is short of space
  for (const bool of_deletions : {true, false}) {
    std::vector<AutoSnapshot> kind = all;
    std::erase_if(kind, [&](const AutoSnapshot& one) { return is_deletion_snapshot(one.name) != of_deletions; });
    const size_t old = outlived(kind, hours_, of_deletions ? kDeletionSnapshotsMax : kAutoSnapshotsMax);
    for (size_t i = 0; i < kind.size(); ++i) (i < old ? due : spare).push_back(kind[i].name);
  }
  for (const auto& [name, age_ms] : ages_)
    if (is_export_snapshot(name) && age_ms >= kExportHours * kHourMs) due.push_back(name);
  for (const std::string& name : due)
    if (task().is_stopping() || !co_await snapshots_.remove(name)) co_return;  // busy: at the next look
  for (const std::string& name : spare) {
    if (task().is_stopping()) co_return;
    const auto now = co_await space();
    if (!now || !is_short_of_space(*now) || !co_await snapshots_.remove(name)) co_return;
  }
}

void AutoSnapshots::set_hours(uint32_t hours) {
  hours_ = hours;
  next_look_ = {};
  task().wake();
}

}  // namespace ringlet
