// Follows the uplink's list of tables, and maintains and stores their backlogs in the background.
#include "core/features/uplink/backlog/backlog.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr Duration kFilesLookEvery = seconds(10), kMonthLookEvery = seconds(600);
constexpr uint64_t kLookAfterBytes = 256U << 10;  // of writes, which may be filling the disk
constexpr Duration kRoomEvery = millis(200);  // other uplinks may have a link to the same file, and need time to follow
constexpr Duration kStoreAgesEvery = seconds(3600);
constexpr uint64_t kResendSlackSeconds = 300, kClockDriftShare = 256;

Task<void> run_flush(TableBacklogRef table) { co_await table->flush_spilled(); }

}  // namespace

UplinkBacklog::UplinkBacklog(UplinkShard& here, std::shared_ptr<UplinkShared> shared, UplinkSettingsRef settings,
                             UplinkProgress progress)
    : account_(here, std::move(shared), std::move(settings), std::move(progress), [this] { return maintain(); }),
      here_(here),
      stored_resend_id_(account_.progress.resend_id) {
  for (const UplinkTable& wanted : forwarded_tables(*account_.settings, *here_.catalog.schema()))
    find_or_add(wanted.name());
  for (const auto& [name, cursor] : account_.progress.cursors) find_or_add(name);  // a wildcard's dropped tables
  account_.progress.ranges.clear();
  publish_holds();
}

void UplinkBacklog::start() {
  account_.started_at = account_.now();
  account_.checkpoint_by(account_.now());  // the start may have found losses, and moved files to other shards
  account_.maintenance.start(PeriodicTask::FirstRun::now);
}

Task<void> UplinkBacklog::stop() {
  MUST(!account_.on_work);  // the sender has stopped
  account_.maintenance.stop();
  for (const TableBacklogRef& table : tables_) table->open.reset();
  co_await account_.maintenance.join();
  co_await flushes_.join();
}

UplinkReport UplinkBacklog::report() const {
  UplinkReport report = account_.report();
  for (const TableBacklogRef& table : tables_) table->add_to(report);
  return report;
}

// --- tables -------------------------------------------------------------------------------------------------------------

TableBacklog* UplinkBacklog::find(const Table& table) const {
  for (const TableBacklogRef& one : tables_)
    if (one->covers(table)) return one.get();
  return nullptr;
}

TableBacklog* UplinkBacklog::find_or_add(const std::string& name) {
  const std::optional<UplinkTable> wanted = forwarding_of(*account_.settings, name);
  if (!wanted) return nullptr;
  for (const TableBacklogRef& one : tables_)
    if (one->wanted().table == wanted->table && one->wanted().keyspace == wanted->keyspace) return one.get();
  tables_.push_back(std::make_shared<TableBacklog>(account_, *wanted));
  share_memory();
  return tables_.back().get();
}

void UplinkBacklog::share_memory() {
  ++tables_version_;
  for (const TableBacklogRef& table : tables_) table->share_among(tables_.size());
}

void UplinkBacklog::adopt(const Table& table) {
  if (find(table) == nullptr && fits_wildcard(table)) find_or_add(table.keyspace + "." + table.name);
}

void UplinkBacklog::follow_schema() {
  if (std::erase_if(tables_, [](const TableBacklogRef& table) { return table->is_finished(); }) > 0) share_memory();
  for (const TableBacklogRef& table : tables_) table->follow_schema();
  account_.wake_sender();  // a table may have new columns
}

void UplinkBacklog::change(UplinkSettingsRef settings, bool replaces_sender) {
  age();
  if (account_.settings->paused)
    for (const TableBacklogRef& table : tables_) table->note_progress();
  account_.settings = std::move(settings);
  account_.maintenance.wake();
  if (!replaces_sender) return;
  for (const TableBacklogRef& table : std::exchange(tables_, {})) {
    if (const std::optional<UplinkTable> wanted = forwarding_of(*account_.settings, table->wanted().name())) {
      table->reroute(*wanted);
      tables_.push_back(table);
      continue;
    }
    table->open.reset();
    account_.count_loss(table->waiting(), table->wanted().name() + " is no longer one of its tables");
    for (const auto& [number, segment] : table->queue.segments())
      if (segment.is_file()) account_.discarded.push_back(segment.file);
  }
  for (const UplinkTable& wanted : forwarded_tables(*account_.settings, *here_.shard.schema))
    find_or_add(wanted.name());
  share_memory();
  publish_holds();
  account_.checkpoint_by(account_.now());
}

// --- rows ---------------------------------------------------------------------------------------------------------------

void UplinkBacklog::add(const LeftFile& left) {
  TableBacklog* const table = find_or_add(left.keyspace + "." + left.table);
  if (table == nullptr) return;
  if (left.is_recorded) listed_.insert(left.file.key());
  WaitingFile file = left.file;
  file.waited_seconds = account_.progress.waited_seconds[file.id];
  table->add(file);
}

void UplinkBacklog::add_missing_file(const RowSpan& rows, const UplinkFileKey& key) {
  if (!account_.can_backfill()) return;
  const WaitingFile file{.is_copy = key.second, .waited_seconds = account_.progress.waited_seconds[key.first]};
  for (const TableBacklogRef& one : tables_)
    if (const TableRef table = here_.catalog.schema()->table(one->wanted().keyspace, one->wanted().table))
      one->backfill_from(file, {.table = table->id, .rows = {0, rows.first, rows.last}, .spans_shards = true});
}

void UplinkBacklog::written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) {
  TableBacklog* const backlog = find(*table);
  if (backlog == nullptr) return;
  backlog->written(table, memtable, mutation, end);
  unchecked_bytes_ += mutation.size();
  if (unchecked_bytes_ < kLookAfterBytes) return;
  unchecked_bytes_ = 0;
  account_.maintenance.wake();
}

Instant UplinkBacklog::flush_spilled(const TableBacklogRef& table) {
  const auto waits = [](const auto& one) { return one.second.needs_flush(); };
  if (account_.maintenance.is_stopping() || std::ranges::none_of(table->queue.segments(), waits)) return kNever;
  if (account_.now() >= table->flush_at) flushes_.spawn(run_flush(table));
  return table->flush_at;
}

void UplinkBacklog::resend(uint64_t id, Duration ago) {
  change(account_.settings, true);
  account_.progress.resend_id = id;
  account_.progress.serials.clear();
  account_.debt().oldest_ms = kUnknownThrough;  // until the next sender has surveyed the backlog
  const auto since = static_cast<uint64_t>(std::max<int64_t>(ago.nanos, 0) / seconds(1).nanos);
  for (const TableBacklogRef& table : tables_)
    account_.count_loss(
        table->backfill.owe_again(since + (since / kClockDriftShare) + kResendSlackSeconds),
        "the target was restored from a backup, and " + table->wanted().name() + " may no longer hold them");
}

// --- maintenance --------------------------------------------------------------------------------------------------------

void UplinkBacklog::check_limits_now() {
  if (!limits_.files().empty()) account_.maintenance.wake();
}

void UplinkBacklog::age() {
  for (const TableBacklogRef& table : tables_) table->age();
  account_.count_wire_bytes(0);
}

void UplinkBacklog::publish_holds() {
  auto& published = account_.shared->needed_from.at(here_.shard.id.raw);
  for (size_t entry = 0; entry < account_.settings->tables.size() && entry < published.size(); ++entry) {
    int64_t oldest = INT64_MAX;
    for (const TableBacklogRef& table : tables_)
      if (table->entry() == entry) oldest = std::min(oldest, table->needed_from().raw);
    published[entry].timestamp = oldest;
  }
}

Task<void> UplinkBacklog::maintain() {
  PeriodicTask& task = account_.maintenance;
  age();
  if (account_.settings->has_fleet_options()) task.run_by(account_.now() + kMonthLookEvery);
  for (const TableBacklogRef& table : tables_)
    for (const WaitingFile& file : table->queue.take_unneeded()) account_.discarded.push_back(file);
  const bool is_making_room = co_await limits_.make_room();
  const auto files = limits_.files();
  const auto uncounted =
      std::ranges::find_if(files, [](const auto& one) { return one.has_spilled && !one.file.owed.is_counted; });
  if (is_making_room) {
    task.run_by(account_.now() + kRoomEvery);
  } else if (uncounted != files.end()) {
    co_await uncounted->table->count_rows(uncounted->number);
    task.wake();
  }
  co_await limits_.enforce();
  const std::vector<TableBacklogRef> tables = tables_;  // they may change meanwhile
  for (const TableBacklogRef& table : tables) std::ignore = co_await table->review();
  publish_holds();
  if (!account_.discarded.empty() || account_.now() >= account_.checkpoint_at()) co_await unlink_discarded();
  const auto has_ranges = [](const TableBacklogRef& table) { return !table->backfill.is_empty(); };
  if (!limits_.files().empty() || std::ranges::any_of(tables_, has_ranges)) {
    task.run_by(account_.now() + kFilesLookEvery);
    account_.checkpoint_by(account_.now() + kStoreAgesEvery);
  }
  task.run_by(account_.checkpoint_at());
}

// Stores a checkpoint first. If the disk is too full for that, the files that the old one lists still go, because a start notices that they
// are missing. A file that comes back after a power cut is owed in full, so its rows are sent again or counted as lost again.
Task<void> UplinkBacklog::unlink_discarded() {
  std::vector<WaitingFile> gone = std::exchange(unlisted_, {});
  gone.insert(gone.end(), account_.discarded.begin(), account_.discarded.end());
  account_.discarded.clear();
  if (!co_await checkpoint()) {
    const auto is_unlisted = [this](const WaitingFile& file) { return !listed_.contains(file.key()); };
    std::ranges::copy_if(gone, std::back_inserter(unlisted_), is_unlisted);
    std::erase_if(gone, is_unlisted);
  }
  const auto unlink = [&] {
    std::set<std::string> folders;
    for (const WaitingFile& file : gone) {
      std::ignore = here_.env.disk.remove(uplink_file_path(account_.shared->store, file));
      folders.insert(uplink_table_folder(account_.shared->store, file.table, file.is_copy));
    }
    for (const std::string& folder : folders) std::ignore = here_.env.disk.sync_directory(folder);
  };
  if (!gone.empty()) co_await run_on(here_.env.background, unlink);
}

Task<Status> UplinkBacklog::checkpoint() {
  UplinkProgress progress = account_.begin_checkpoint();
  for (const TableBacklogRef& table : tables_) {
    table->age();
    progress.cursors[table->wanted().name()] = table->queue.cursor();
    progress.ranges[table->wanted().name()] = table->backfill.stored();
  }
  for (const FileLimits::QueuedFile& one : limits_.files()) {
    progress.files[one.file.key()] = one.table->queue.progress_of(one.number);
    if (!one.file.is_copy) progress.waited_seconds[one.file.id] = one.file.waited_seconds;
  }
  const Status stored = co_await here_.local.set_setting(progress_setting(account_.shared->store, here_.shard.id),
                                                         encode_progress(progress, here_.catalog.format()));
  if (!stored) account_.checkpoint_by(account_.now() + kFilesLookEvery);
  CO_TRY_STATUS(stored);
  stored_resend_id_ = progress.resend_id;
  listed_.clear();
  for (const auto& [key, owed] : progress.files) listed_.insert(key);
  co_return Status{};
}

}  // namespace ringlet
