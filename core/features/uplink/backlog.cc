// Feeds the lanes, and counts, limits and unlinks their files.
#include "core/features/uplink/backlog.h"

#include <algorithm>
#include <set>

#include "core/base/numbers.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr Duration kFilesLookEvery = seconds(10);
constexpr uint64_t kLookAfterBytes = 256u << 10;  // of writes, which may be filling the disk
constexpr Duration kRoomEvery = millis(200);  // other uplinks may have a link to the same file, and need time to follow
constexpr Duration kStaysFull = seconds(10);  // the engine has not freed space by itself
constexpr Duration kShortLookEvery = seconds(1);
constexpr Duration kStaysShort =
    seconds(60);  // a shortage that returns so soon after a file was given up is the same one
constexpr Duration kCoverEvery = seconds(10);   // a table is flushed at most so often for the sake of an uplink
constexpr uint64_t kBrieflyPinnedSeconds = 60;  // for so long, a file whose rows are all in memory does not count
constexpr uint64_t kStoreBytes = 1u << 20;      // what a crash makes us send again at most,
constexpr Duration kStoreEvery = seconds(300);  // or what came in so long
constexpr Duration kStoreWaitingEvery = seconds(3600);  // how long files have waited
constexpr Duration kMonthLookEvery = seconds(600);

bool takes_everything(const UplinkRoute& route) { return route.where.empty() && route.columns.empty(); }

// The table has let go of the file, or it is a copy because the file system has no hard links. Blocks.
bool takes_space(Disk& disk, const std::string& store, const WaitingFile& file) {
  if (!disk.exists(sstable_path(file.table, file.id)).value_or(true)) return true;
  const auto opened = disk.open(uplink_file_path(store, file), OpenMode::read);
  return opened && (*opened)->links_now().value_or(0) == 1;
}

}  // namespace

UplinkBacklog::UplinkBacklog(UplinkShard& here, std::shared_ptr<UplinkShared> shared, UplinkSettingsRef settings,
                             UplinkProgress progress)
    : here_(here),
      shared_(std::move(shared)),
      settings_(std::move(settings)),
      progress_(std::move(progress)),
      stored_resend_id_(progress_.resend_id),
      counted_at_(here.env.clock.now()),
      metered_at_(counted_at_),
      keeper_(here.env.clock, PeriodicTask::kOnDemand, [this] { return look_after_files(); }) {
  shared_->month_bytes += progress_.meter.bytes;
  for (const UplinkTable& wanted : forwarded_tables(*settings_, *here_.catalog.schema())) lane_for(wanted.name());
  for (const auto& [name, cursor] : progress_.cursors) lane_for(name);  // a wildcard's tables that were dropped
  progress_.periods.clear();                                            // the ledgers have them
  publish_holds();
  keeper_.wake();
}

void UplinkBacklog::start() {
  store_at_ = here_.env.clock.now();  // the start may have found losses, and files may belong to other shards now
  keeper_.start(PeriodicTask::FirstRun::now);
}

Task<void> UplinkBacklog::stop() {
  keeper_.stop();
  reading_ = {};
  co_await keeper_.join();
  co_await flushes_.join();
}

void UplinkBacklog::change(UplinkSettingsRef settings, bool replaces_sender) {
  const Instant now = here_.env.clock.now();
  const bool was_paused = settings_->paused;
  follow_time();
  settings_ = std::move(settings);
  keeper_.wake();
  if (was_paused)
    for (const TableLane& of : tables_) of->progress_at = now;
  if (!replaces_sender) return;
  ++rewinds_;
  reading_ = {};
  std::vector<TableLane> omitted;
  for (TableLane& of : std::exchange(tables_, {})) {
    const std::optional<UplinkTable> wanted = forwarding_of(*settings_, of->wanted.name());
    if (wanted) route_lane(*of, *wanted);
    (wanted ? tables_ : omitted).push_back(std::move(of));
  }
  for (const UplinkTable& wanted : forwarded_tables(*settings_, *here_.shard.schema)) lane_for(wanted.name());
  share_memory();
  publish_holds();
  store_by(now);
  for (const TableLane& gone : omitted) {
    UplinkLosses owed = gone->lane.waiting();
    owed.add(gone->periods.waiting());
    count_loss(owed, gone->wanted.name() + " is no longer one of its tables");
    for (const auto& [number, part] : gone->lane.parts())
      if (part.is_file()) discarded_.push_back(part.file);
  }
}

void UplinkBacklog::rewind(OfTable& of) {
  ++rewinds_;
  if (reading_.table.get() == &of) reading_ = {};
  of.lane.rewind();
  of.periods.void_pass();
  keeper_.wake();
}

UplinkBacklog::OfTable* UplinkBacklog::find(const Table& table) const {
  for (const TableLane& of : tables_)
    if (of->wanted.table == table.name && of->wanted.keyspace == table.keyspace)
      return !of->is_of_wildcard || of->filtered.get() == &table || fits_wildcard(table) ? of.get() : nullptr;
  return nullptr;
}

TableRef UplinkBacklog::definition_of(const OfTable& of) const {
  TableRef table = here_.shard.schema->table(of.wanted.keyspace, of.wanted.table);
  return table && of.is_of_wildcard && !fits_wildcard(*table) ? nullptr : table;
}

PlacementRef UplinkBacklog::placement_of(const OfTable& of) const {
  const RingRef& ring = here_.ring.ring();
  if (settings_->id == 0 || !ring || ring->nodes().size() < 2) return nullptr;
  const KeyspaceRef keyspace = here_.shard.schema->keyspace(of.wanted.keyspace);
  return keyspace ? here_.ring.placement(keyspace->replication) : nullptr;
}

void UplinkBacklog::wake_sender() const {
  if (wake_sender_) wake_sender_();
}

void UplinkBacklog::add(const LeftFile& left) {
  const Instant now = here_.env.clock.now();
  if (OfTable* const of = lane_for(left.keyspace + "." + left.table)) {
    WaitingFile file = left.file;
    if (file.owed.from.raw == INT64_MIN && file.owed.position == 0 && !file.has_static_rows &&
        takes_everything(of->wanted.route))
      file.owed.is_counted = true;
    if (left.is_recorded) listed_.insert(file.key());
    if (of->is_idle()) of->progress_at = now;
    of->lane.add(file, now);
    store_by(now);
    wake_sender();
  }
}

// --- the feed ---------------------------------------------------------------------------------------------------------

void UplinkBacklog::written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) {
  OfTable* const of = find(*table);
  if (of == nullptr) return;
  if (of->filtered != table) {
    of->filtered = table;
    of->filter.reset();
    if (auto teller = RouteTeller::make(table, of->wanted.route)) of->filter.emplace(*std::move(teller));
  }
  MutationChanges changes(mutation);
  UplinkLosses rows;
  bool has_static_row = false, has_row = false;
  if (!of->filter || of->filter->takes_partition(changes.partition_key()))
    while (const std::optional<RowChange> change = changes.next()) {
      if (of->filter && !of->filter->takes_columns_of(*change)) continue;
      const RowTimes times = times_of(*change);
      rows.add({1, times.oldest, times.newest});
      has_static_row |= change->kind == RowChange::Kind::static_row;
      has_row |= change->kind == RowChange::Kind::row;
    }
  rows.rows -= has_static_row && has_row ? 1 : 0;  // shown_rows.h
  const Instant now = here_.env.clock.now();
  if (of->is_idle()) of->progress_at = now;
  if (memtable->oldest() == memtable->newest())
    if (const UplinkLosses lost = of->lane.forget_discarded(memtable, memtable->oldest()); lost.rows > 0)
      count_emptied(*of, lost);
  const bool collects = settings_->every_seconds > 0;
  of->lane.written(
      {table, memtable, mutation, end, changes.token(), rows, now, collects ? memtable->newest() : Sequence{0}});
  if (rows.rows > 0 && !collects) wake_sender();
  unchecked_bytes_ += mutation.size();
  if (unchecked_bytes_ < kLookAfterBytes) return;
  unchecked_bytes_ = 0;
  keeper_.wake();
}

void UplinkBacklog::flushed(const TableRef& table, const Memtable* memtable, const SstableReader& file) {
  OfTable* const of = find(*table);
  const Instant now = here_.env.clock.now();
  if (of != nullptr && of->lane.flushed(memtable, waiting_file(table->id, file), now)) store_by(now);
}

Instant UplinkBacklog::cover(const TableLane& table) {
  const auto waits = [](const auto& one) { return one.second.needs_flush(); };
  if (keeper_.is_stopping() || std::ranges::none_of(table->lane.parts(), waits)) return kNever;
  if (here_.env.clock.now() >= table->cover_at) {
    table->cover_at = kNever;
    flushes_.spawn(flush_spilled(table));
  }
  return table->cover_at;
}

// A memtable that is still no file after the flush was discarded by TRUNCATE, DROP or a restore.
Task<void> UplinkBacklog::flush_spilled(TableLane table) {
  const Instant began = here_.env.clock.now();
  std::map<TableId, std::vector<UplinkLane::Number>> spilled;
  for (const auto& [number, part] : table->lane.parts())
    if (part.needs_flush()) spilled[part.file.table].push_back(number);
  for (const auto& [id, numbers] : spilled) {
    const Status flushed = co_await here_.shard.engine.flush(id);
    if (!flushed && flushed.error().code != Errc::not_found) continue;
    for (const UplinkLane::Number number : numbers)
      if (const UplinkLane::Part* part = table->lane.part(number); part != nullptr && !part->is_file())
        count_emptied(*table, table->lane.forget_spilled(number));
  }
  table->cover_at = began + kCoverEvery;
  wake_sender();
}

// --- what the sender has done -----------------------------------------------------------------------------------------

void UplinkBacklog::note_settled(const OfTable& of, uint64_t bytes) {
  const auto is_unneeded = [](const auto& one) { return one.second.is_unneeded(); };
  if (std::ranges::any_of(of.lane.parts(), is_unneeded)) keeper_.wake();
  const Instant now = here_.env.clock.now();
  store_by((unstored_bytes_ += bytes) >= kStoreBytes ? now : now + kStoreEvery);
}

void UplinkBacklog::note_sent(uint64_t bytes, bool counts) {
  sent_rows_ += counts ? 1 : 0;
  sent_bytes_ += bytes;
}

void UplinkBacklog::note_expired(const RowTimes& times) {
  if (progress_.expired_rows++ == 0)
    here_.env.log.warning("uplink",
                          settings_->name +
                              ": rows expired before they could be sent, and are counted as lost. To keep less "
                              "here than on the target, use the table option `retention` instead of a TTL");
  progress_.losses.add({1, times.oldest, times.newest});
}

void UplinkBacklog::note_below_horizon(const OfTable& of, const RowTimes& times) {
  progress_.losses.add({1, times.oldest, times.newest});
  if (here_.env.clock.now() < horizon_warning_at_) return;
  horizon_warning_at_ = here_.env.clock.now() + seconds(3600);
  here_.env.log.warning("uplink", settings_->name + ": rows of " + of.wanted.name() +
                                      " arrived below the target's retention horizon, and are counted as lost. Check "
                                      "this node's clock, or retain rows there for longer");
}

bool UplinkBacklog::note_refused() {
  store_by(here_.env.clock.now() + seconds(1));
  return progress_.refused_rows++ == 0;
}

void UplinkBacklog::settle_file(OfTable& of, UplinkLane::Number part) {
  of.lane.settle_file(part);
  store_by(here_.env.clock.now() + kStoreEvery);
  keeper_.wake();
}

UplinkLosses UplinkBacklog::discard(OfTable& of, UplinkLane::Number part) {
  if (reading_.table.get() == &of && reading_.part == part) reading_ = {};
  discarded_.push_back(of.lane.parts().at(part).file);
  store_by(here_.env.clock.now());
  wake_sender();
  return of.lane.give_up(part);
}

void UplinkBacklog::count_loss(const UplinkLosses& rows, const std::string& why) {
  store_by(here_.env.clock.now());
  wake_sender();
  if (rows.rows == 0) return;
  progress_.losses.add(rows);
  here_.env.log.warning(
      "uplink", settings_->name + " dropped " + counted(rows.rows, "row") + " from its queue without sending: " + why);
}

void UplinkBacklog::count_emptied(const OfTable& of, const UplinkLosses& rows) {
  count_loss(rows, of.wanted.name() + " was emptied or dropped");
}

void UplinkBacklog::forget_losses() {
  progress_.losses = {};
  progress_.refused_rows = progress_.expired_rows = 0;
}

// --- files ------------------------------------------------------------------------------------------------------------

std::vector<UplinkBacklog::FilePart> UplinkBacklog::files() const {
  std::map<std::pair<bool, FileId>, FilePart> ordered;
  for (const TableLane& of : tables_)
    for (const auto& [number, part] : of->lane.parts())
      if (part.is_file())
        ordered.insert({{part.file.is_copy, part.file.id}, {of, number, part.file, part.has_spilled}});
  std::vector<FilePart> all;
  all.reserve(ordered.size());
  for (auto& [key, one] : ordered) all.push_back(std::move(one));
  return all;
}

void UplinkBacklog::check_limits_now() {
  if (!files().empty()) keeper_.wake();
}

Task<void> UplinkBacklog::look_after_files() {
  const Clock& clock = here_.env.clock;
  count_waiting_time();
  follow_time();
  if (settings_->has_fleet_options()) keeper_.run_by(clock.now() + kMonthLookEvery);
  for (const TableLane& of : tables_)
    for (const WaitingFile& file : of->lane.take_unneeded()) discarded_.push_back(file);
  if (co_await make_room())
    keeper_.run_by(clock.now() + kRoomEvery);
  else if (co_await count_next_file())
    keeper_.wake();
  co_await keep_within_limits();
  const std::vector<TableLane> tables = tables_;  // they may change meanwhile
  for (const TableLane& of : tables) std::ignore = co_await review(of);
  publish_holds();
  if (!discarded_.empty() || clock.now() >= store_at_) co_await unlink_discarded();
  if (!files().empty() || std::ranges::any_of(tables_, [](const TableLane& of) { return !of->periods.is_empty(); })) {
    keeper_.run_by(clock.now() + kFilesLookEvery);
    store_at_ = std::min(store_at_, clock.now() + kStoreWaitingEvery);
  }
  keeper_.run_by(store_at_);
}

// Stores the record first. If the disk is too full for that, the files that the old record lists still go, because a start notices that they
// are missing. A file that comes back after a power cut is owed in full, so its rows are sent again or counted as lost again.
Task<void> UplinkBacklog::unlink_discarded() {
  std::vector<WaitingFile> gone = std::exchange(unlisted_, {});
  gone.insert(gone.end(), discarded_.begin(), discarded_.end());
  discarded_.clear();
  if (!co_await store()) {
    const auto is_unlisted = [this](const WaitingFile& file) { return !listed_.contains(file.key()); };
    std::ranges::copy_if(gone, std::back_inserter(unlisted_), is_unlisted);
    std::erase_if(gone, is_unlisted);
  }
  const auto unlink = [&] {
    std::set<std::string> folders;
    for (const WaitingFile& file : gone) {
      std::ignore = here_.env.disk.remove(uplink_file_path(shared_->store, file));
      folders.insert(uplink_table_folder(shared_->store, file.table, file.is_copy));
    }
    for (const std::string& folder : folders) std::ignore = here_.env.disk.sync_directory(folder);
  };
  if (!gone.empty()) co_await run_on(here_.env.background, unlink);
}

uint64_t UplinkBacklog::waited_seconds(FileId file) const {
  const auto known = progress_.waited_seconds.find(file);
  return known == progress_.waited_seconds.end() ? 0 : known->second;
}

uint64_t UplinkBacklog::keep_seconds() const {
  return settings_->is_append_only ? UINT64_MAX : static_cast<uint64_t>(settings_->keep_seconds);
}

// `take` runs on the background executor.
Task<Status> UplinkBacklog::read_owed(WaitingFile file, TableLane of, const TakeChange& take) {
  const UplinkRoute route = of->wanted.route;
  const TableRef current = definition_of(*of);
  std::unique_ptr<UplinkFile> opened;
  const auto read = [&]() -> Result<bool> {
    if (!opened) {
      TRY(opened, UplinkFile::open(here_.env.disk, shared_->store, file, route, current));
    }
    return opened->read(take);
  };
  for (bool more = true; more;) {
    if (keeper_.is_stopping()) co_return fail(Errc::cancelled, "the uplink is stopping");
    CO_TRY(more, co_await run_on(here_.env.background, read));
  }
  co_return Status{};
}

void UplinkBacklog::count_waiting_time() {
  int64_t elapsed = (here_.env.clock.now() - counted_at_).nanos / seconds(1).nanos;
  counted_at_ = counted_at_ + seconds(elapsed);
  if (is_over_budget()) elapsed = 0;  // or the age limit would drop what the budget holds back
  for (const TableLane& of : tables_) of->periods.pass_time(static_cast<uint64_t>(elapsed));
  const auto before = std::exchange(progress_.waited_seconds, {});
  for (const FilePart& one : files()) {
    const auto known = before.find(one.file.id);
    if (!one.file.is_copy)
      progress_.waited_seconds[one.file.id] =
          known == before.end() ? 0 : known->second + static_cast<uint64_t>(elapsed);
  }
}

// Compaction and reclaiming fill a disk for a second or two, so only a shortage that lasts costs files. A link to a file that its table still
// has takes no space, and giving it up would gain nothing. But a full disk does not rewrite a linked file, so those go, too, that
// may hold deleted or expired rows.
Task<bool> UplinkBacklog::make_room() {
  Disk& disk = here_.env.disk;
  if (files().empty()) {
    full_since_ = short_since_ = kNever;
    co_return false;
  }
  if (!discarded_.empty()) co_return true;
  const auto measure = [&disk] { return disk.space(); };
  const auto space = co_await run_on(here_.env.background, measure);
  const Instant now = here_.env.clock.now();
  const bool is_full = here_.local.reserve().full(), is_short = is_full || (space && lacks_space_for_backlog(*space));
  full_since_ = is_full ? std::min(full_since_, now) : kNever;
  short_since_ = is_short ? std::min(short_since_, now) : kNever;
  if (!is_short) co_return false;
  // The files that the table still uses will take space, too, once it rewrites them. A backlog that is too large with them does not wait.
  uint64_t bytes = 0;
  for (const FilePart& one : files()) bytes += one.file.is_copy ? 0 : one.file.bytes;
  const bool is_large = keeps_periods() && bytes > shared_->keep_bytes / here_.shard_count;
  const bool has_lasted = now - short_since_ >= kStaysFull || now < gives_way_until_ || is_large;
  if (!has_lasted || is_full) keeper_.run_by(now + kShortLookEvery);
  if (!has_lasted) co_return false;

  const std::vector<FilePart> all = files();
  const FilePart* with_garbage = nullptr;
  if (is_full && now - full_since_ >= kStaysFull) {
    auto counts = here_.shard.engine.table_counts();
    const auto found = std::ranges::find_if(all, [&](const FilePart& one) {
      return counts[one.file.table].tombstones > 0 || one.file.first_expiry <= to_seconds(here_.env.clock.wall());
    });
    if (found != all.end()) with_garbage = &*found;
    full_since_ = now;
  }
  const auto choose = [&]() -> const FilePart* {
    for (const FilePart& one : all)
      if (takes_space(disk, shared_->store, one.file)) return &one;
    return with_garbage;
  };
  const FilePart* const chosen = co_await run_on(here_.env.background, choose);
  if (chosen == nullptr || chosen->table->lane.part(chosen->number) == nullptr) co_return false;
  co_await give_up(*chosen, "the disk is nearly full");
  gives_way_until_ = now + kStaysShort;
  co_return true;
}

// Until a file is read, its rows are an estimate that includes overwrites or what the filters exclude.
Task<bool> UplinkBacklog::count_next_file() {
  const std::vector<FilePart> all = files();
  const auto next =
      std::ranges::find_if(all, [](const FilePart& one) { return one.has_spilled && !one.file.owed.is_counted; });
  if (next == all.end()) co_return false;
  const uint64_t rewinds = rewinds_;
  UplinkLosses rows;
  const TakeChange count = [&rows](const OwedChange& owed) {
    rows.add({owed.counts ? 1U : 0U, owed.times.oldest, owed.times.newest});
    return true;
  };
  const Status read = co_await read_owed(next->file, next->table, count);
  if (keeper_.is_stopping()) co_return false;
  if (UplinkLane::Part* part = next->table->lane.part(next->number); part != nullptr && rewinds == rewinds_) {
    if (read) part->file.owed.rows = rows;  // the sender deals with a file that cannot be read
    part->file.owed.is_counted = true;
    wake_sender();
  }
  co_return true;
}

Task<void> UplinkBacklog::find_files_that_take_space() {
  std::vector<FilePart> found = files();
  std::erase_if(found, [](const FilePart& one) { return one.table->lane.parts().at(one.number).takes_space; });
  if (found.empty()) co_return;
  const auto test = [&] {
    std::erase_if(found, [&](const FilePart& one) { return !takes_space(here_.env.disk, shared_->store, one.file); });
  };
  co_await run_on(here_.env.background, test);
  for (const FilePart& one : found)
    if (UplinkLane::Part* part = one.table->lane.part(one.number)) part->takes_space = true;
}

Task<void> UplinkBacklog::keep_within_limits() {
  co_await find_files_that_take_space();
  std::vector<FilePart> limited;
  uint64_t bytes = 0;
  for (const FilePart& one : files()) {
    const uint64_t waited = waited_seconds(one.file.id);
    if (one.file.is_copy || (!one.has_spilled && waited < kBrieflyPinnedSeconds)) continue;
    if (waited > keep_seconds()) {
      count_loss(discard(*one.table, one.number), "the maximum age was exceeded");
    } else if (one.table->lane.parts().at(one.number).takes_space) {
      limited.push_back(one);
      bytes += one.file.bytes;
    }
  }
  shared_->file_bytes += bytes - std::exchange(file_bytes_, bytes);
  const uint64_t most = shared_->keep_bytes;
  for (const FilePart& one : limited) {
    // One shard may use what the others leave free.
    if (shared_->file_bytes <= most || file_bytes_ <= most / here_.shard_count) break;
    file_bytes_ -= one.file.bytes;
    shared_->file_bytes -= one.file.bytes;
    co_await give_up(one, "the queue exceeded its size limit");
  }
}

// --- how far it is ----------------------------------------------------------------------------------------------------

void UplinkBacklog::store_by(Instant when) {
  if (when >= store_at_) return;
  store_at_ = when;
  keeper_.run_by(when);
}

Task<Status> UplinkBacklog::store() {
  progress_.shard_count = here_.shard_count;
  progress_.cursors.clear();
  progress_.files.clear();
  for (const TableLane& of : tables_) progress_.cursors[of->wanted.name()] = of->lane.cursor();
  for (const FilePart& one : files()) progress_.files[one.file.key()] = one.table->lane.progress_of(one.number);
  for (const TableLane& of : tables_) progress_.periods[of->wanted.name()] = of->periods.stored();
  const uint64_t resend_id = progress_.resend_id;
  unstored_bytes_ = unstored_wire_bytes_ = 0;
  store_at_ = kNever;
  Bytes record = encode_progress(progress_, here_.catalog.format());
  progress_.periods.clear();
  std::set<UplinkFileKey> listed;
  for (const auto& [key, owed] : progress_.files) listed.insert(key);
  const Status stored =
      co_await here_.local.set_setting(progress_setting(shared_->store, here_.shard.id), std::move(record));
  if (stored) stored_resend_id_ = resend_id;
  if (stored)
    listed_ = std::move(listed);
  else
    store_by(here_.env.clock.now() + kFilesLookEvery);
  co_return stored;
}

UplinkReport UplinkBacklog::report() const {
  UplinkReport report{.sent_rows = sent_rows_,
                      .sent_bytes = sent_bytes_,
                      .refused_rows = progress_.refused_rows,
                      .losses = progress_.losses,
                      .expired_rows = progress_.expired_rows,
                      .keep_bytes = shared_->keep_bytes,
                      .month_bytes = progress_.meter.bytes,
                      .is_over_budget = is_over_budget(),
                      .serials = progress_.serials};
  for (const TableLane& of : tables_) {
    UplinkLosses waiting = of->lane.waiting();
    waiting.add(of->periods.waiting());
    add_periods_to(report, *of);
    const PlacementRef placement = placement_of(*of);
    const uint64_t replicas =
        placement ? std::clamp<uint64_t>(placement->factors().total, 1, placement->ring().nodes().size()) : 1;
    report.waiting_rows += waiting.rows;
    report.waiting_thousandths += waiting.rows * 1000 / replicas;
    report.waiting_bytes += of->lane.waiting_bytes();
    for (const auto& [number, part] : of->lane.parts()) report.waiting_files += part.is_file() ? 1 : 0;
    if (waiting.rows == 0) continue;
    report.oldest = std::min(report.oldest, waiting.first);
    if (of->is_idle()) continue;  // its rows wait for columns
    const int64_t overdue = (here_.env.clock.now() - (of->progress_at + interval())).nanos / seconds(1).nanos;
    if (overdue > 0) report.stalled_seconds = std::max(report.stalled_seconds, static_cast<uint64_t>(overdue));
  }
  return report;
}

DutyStatus UplinkBacklog::duty_status(const OfTable& of) const {
  DutyStatus status{.floor = std::min(of.lane.waiting().first, of.periods.waiting().first), .settled = of.settled};
  // The next pass cannot begin while this one waits for the other replicas, so they must not wait for it.
  if (!of.has_sent_own_rows)
    for (const auto state : {UplinkPeriod::State::due, UplinkPeriod::State::in_pass})
      status.spilled.add(of.periods.rows_in(state));
  for (const auto& [number, part] : of.lane.parts()) {
    if (!part.has_spilled || part.is_held() || part.stage >= UplinkLane::Stage::own_rows_sent) continue;
    if (part.file.is_copy)
      status.is_copying = true;
    else
      status.spilled.add(part.file.owed.rows);
  }
  return status;
}

}  // namespace ringlet
