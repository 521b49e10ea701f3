// One loop for all roll-ups. A pass of one: the log's new changes, a part of the scan where one runs, then the windows that are due.
#include "core/features/rollup/rollups.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/catalog/catalog_retry.h"
#include "core/data/retention_limits.h"
#include "core/env/run_on.h"
#include "core/features/retention/retention.h"
#include "core/features/retention/scoped_hold.h"
#include "core/features/rollup/rollup_end.h"
#include "core/features/rollup/rollup_progress.h"
#include "core/membership/repairs.h"
#include "core/node/node.h"
#include "core/query/processor.h"

namespace ringlet {
namespace {

constexpr std::string_view kComponent = "roll-up";
constexpr const char* kCursorsSetting = "rollups";  // of metadata.db
constexpr const char* kRecordsSetting = "rollup_records";
constexpr const char* kLeftSetting = "rollup_left";
constexpr Duration kStoreEvery = seconds(900);      // what came in so long is done again after a power cut
constexpr Duration kStoreCountEvery = seconds(60);  // at most, while windows are incomplete
constexpr Duration kRestoreCheckEvery = seconds(1);
constexpr Duration kReviewAgainAfter = seconds(1);  // while left windows turn out to be recomputed
constexpr int kScanPagesAtOnce = 100;
constexpr Duration kWarnFor = seconds(86400), kLogEvery = seconds(3600);  // of incomplete windows
// A roll-up that stays behind for longer releases its source, whose disk would otherwise fill.
constexpr Duration kHoldForMost = seconds(21600), kHoldOnFullDiskMost = seconds(300);

int64_t floor_to(int64_t time, int64_t step) { return time - (time % step + step) % step; }

// Of two rows that begin with the source's key.
bool same_partition(const Rollup& rollup, const Cells& a, const Cells& b) {
  return std::ranges::equal(std::span(a).first(rollup.source->partition_key.size()),
                            std::span(b).first(rollup.source->partition_key.size()));
}

RollupProgress::Pass begin_pass(Node& node, const TableRef& source, int64_t grace_ms) {
  const OriginsRef& origins = origins_in(node.processor(ShardId{0}));
  const TableOrigins* const of_source = origins && source ? origins->of(source->id) : nullptr;
  return {node.env().clock.now(), (node.env().clock.wall().raw / 1000) - grace_ms,
          of_source != nullptr ? *of_source : TableOrigins{}};
}

}  // namespace

Rollups::Rollups(Node& node) : node_(node), task_(node.env().clock, kPassEveryMost, [this] { return run(); }) {}

// --- what people ask for ------------------------------------------------------------------------------------------------

Task<Status> Rollups::add(RollupWish wish) {
  const auto measure = [this] { return node_.env().disk.space(); };
  CO_TRY(const DiskSpace disk, co_await run_on(node_.env().local, measure));
  const FormatVersion format = node_.catalog().format();
  CO_TRY(const RollupSetup setup, rollup_setup(*node_.catalog().schema(), wish, format, disk.total_bytes));
  if (!setup.new_feature.empty()) CO_TRY_STATUS(require_format(format, setup.new_format, setup.new_feature));
  const TableRef there = node_.catalog().schema()->table(wish.keyspace, wish.target());
  if (targets().size() >= kRollupsMax && !(there && rollup_seconds(*there) != 0))
    co_return fail(Errc::invalid,
                   "there can be at most " + std::to_string(kRollupsMax) + " roll-ups: remove one first");
  for (const std::string& statement : setup.statements) CO_TRY_STATUS(co_await query(statement));
  CO_TRY_STATUS(co_await define(wish.keyspace, wish.target(), setup.definition, !there));
  if (const auto work = there ? work_.find(there->id) : work_.end(); work != work_.end()) {
    work->second.scans_again = true;
    work->second.trouble.clear();  // this may have been the fix
    work->second.next_pass = work->second.next_alter = {};
    task().wake();
  }
  co_return Status{};
}

Task<Status> Rollups::remove(std::string keyspace, std::string target) {
  const TableRef table = node_.catalog().schema()->table(keyspace, target);
  if (!table || rollup_seconds(*table) == 0)
    co_return fail(Errc::not_found, "no roll-up writes to the table " + keyspace + "." + target);
  co_return co_await define(std::move(keyspace), std::move(target), RollupDefinition{});
}

Task<Status> Rollups::define(std::string keyspace, std::string target, RollupDefinition definition, bool is_new_table) {
  CommandPlan command = [&](const Schema& schema) -> Result<CatalogCommand> {
    const TableRef table = schema.table(keyspace, target);
    if (!table) return fail(Errc::not_found, keyspace + "." + target + " was dropped in the meantime");
    if (definition.every_seconds != 0) {
      TableRef defined = with_rollup_definition(*table, definition);
      if (const TableRef source = source_of(*defined); source && is_new_table) {
        const int64_t kept_ms = kept_from_ms(*source, node_.service<Retention>().holds().horizon(source->id),
                                             node_.env().clock.wall().raw / 1000);
        defined = with_rollup_start(*defined, kept_ms, node_.catalog().format());
      }
      return CatalogCommand{schema.version, {PutTable{defined}}};
    }
    const OriginsRef& origins = origins_in(node_.processor(ShardId{0}));
    return CatalogCommand{schema.version,
                          {PutTable{with_rollup_ended(*table, origins.get(), node_.catalog().format())}}};
  };
  CO_TRY_STATUS(co_await propose_with_retry(node_.catalog(), std::move(command)));
  task().wake();
  co_return Status{};
}

std::vector<TableRef> Rollups::targets() const {
  std::vector<TableRef> found;
  for (const SchemaRef schema = node_.catalog().schema(); const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (rollup_seconds(*table) != 0) found.push_back(table);
  return found;
}

TableRef Rollups::source_of(const Table& target) const {
  return node_.catalog().schema()->table(target.keyspace, rollup_source(target));
}

std::vector<RollupStatus> Rollups::status() const {
  std::vector<RollupStatus> all;
  for (const TableRef& target : targets()) {
    RollupStatus& one =
        all.emplace_back(target->keyspace, rollup_source(*target), target->name, rollup_seconds(*target), "filling");
    const auto found = work_.find(target->id);
    report_columns(*target, found == work_.end() ? nullptr : &found->second, one);
    if (const auto stored = stored_records_.find(target->id); stored != stored_records_.end())
      one.incomplete_windows = stored->second.incomplete_windows;
    if (found == work_.end()) continue;
    const Work& work = found->second;
    if (work.has_passed && !work.scans && !work.scans_again) one.state = "up to date";
    // Until a new replication is repaired, reads of the source can miss rows.
    const bool lacks_rows =
        node_.repairs() != nullptr && node_.repairs()->unrepaired_replications().contains(target->keyspace);
    if (!work.trouble.empty() || lacks_rows) one.state = "waiting";
    one.written_windows = work.written;
    one.open_windows = work.windows.size();
    one.trouble = work.trouble;
    one.incomplete_windows = work.record.incomplete_windows;
    one.incomplete_since_start = work.incomplete;
    const bool is_recent = !work.omission.empty() && node_.env().clock.now() - work.omitted_at < kWarnFor;
    one.warning = is_recent ? work.omission : work.caveat;
    if (one.warning.empty() && work.has_odd_times && !work.has_likely_times)
      one.warning = "all its windows are before 1971 or after 9999. If the time column has another unit, drop " +
                    work.name + " and add the roll-up again with --time-unit";
  }
  return all;
}

Timestamp Rollups::needed_from(const TableId& table) const {
  Timestamp oldest = kNothingNeeded;
  for (const TableRef& target : targets()) {
    const TableRef source = source_of(*target);
    if (!source || source->id != table) continue;
    const auto found = work_.find(target->id);
    if (found == work_.end()) return kNoTimestamp;
    const Work& work = found->second;
    if (holds_for_columns(*source, *target, work)) return kNoTimestamp;
    if (node_.env().clock.now() - work.caught_up_at > (work.lacks_space ? kHoldOnFullDiskMost : kHoldForMost)) continue;
    if (work.scans || work.scans_again) return kNoTimestamp;
    if (work.unread_from == kNoTimestamp) return kNoTimestamp;
    // This node's horizon also removes the rows of series that only other nodes hold, whose open windows it does not know.
    const int64_t open_ms =
        (rollup_seconds(*target) * kMillisPerSecond) + kGraceMs + (2 * kPassEveryMost.nanos / 1'000'000);
    oldest = std::min(oldest, Timestamp{work.unread_from.raw - (node_.is_alone() ? 0 : open_ms * 1000)});
    if (!node_.is_alone()) oldest = std::min(oldest, needed_by_peers(*target, work));
    for (const auto& [window, pending] : work.windows) oldest = std::min(oldest, pending.needed_from);
  }
  return oldest;
}

// --- the loop -----------------------------------------------------------------------------------------------------------

void Rollups::start() {
  node_.service<Retention>().holds().add(*this);
  task_.start(PeriodicTask::FirstRun::now);
}

Task<void> Rollups::stop() {
  node_.service<Retention>().holds().remove(*this);
  task_.stop();
  co_await task_.join();
  if (has_loaded_) (void)co_await store();  // without it, some work is repeated
}

// Without cursors all is read again, and nothing is lost.
Task<void> Rollups::load() {
  if (const auto kept = co_await node_.local().setting(kCursorsSetting); kept && *kept)
    if (auto cursors = decode_rollup_cursors(**kept)) stored_ = *std::move(cursors);
  if (const auto kept = co_await node_.local().setting(kRecordsSetting); kept && *kept)
    if (auto records = decode_rollup_records(**kept)) stored_records_ = *std::move(records);
  if (const auto kept = co_await node_.local().setting(kLeftSetting); kept && *kept)
    if (auto left = decode_left_windows(**kept)) left_ = stored_left_ = *std::move(left);
  stored_at_ = node_.env().clock.now();
  for (const TableRef& target : targets())
    if (const auto kept = co_await node_.local().setting(rollup_loss_setting(target->id)); kept && *kept)
      if (const auto span = decode_rollup_loss(**kept)) add_rollup_loss(kept_losses_, target->id, *span);
  unstored_losses_ = kept_losses_;
}

Rollups::Work& Rollups::work_for(const Table& target) {
  const auto [at, is_new] = work_.try_emplace(target.id);
  Work& work = at->second;
  work.name = target.keyspace + "." + target.name;
  if (!is_new) return work;
  work.target = target.id;
  work.caught_up_at = work.wait_counted_at = node_.env().clock.now();
  work.new_since = listed_at_;
  if (stored_.contains(target.id)) work.done = work.read = stored_[target.id];
  if (const auto stored = stored_records_.find(target.id); stored != stored_records_.end()) {
    work.record = stored->second;
    work.columns = work.record.columns;
    work.accounted = work.record.accounted;
    work.waited = seconds(static_cast<int64_t>(std::min<uint64_t>(work.record.waited_seconds, UINT32_MAX)));
  } else if (const TableRef source = source_of(target);
             source && rollup_definition(target).scope == ColumnScope::unrecorded) {
    work.columns = coverage_of(*source, target).marks();  // the cursors of an earlier release stand for all columns
  }
  account_for(work, work.read.positions);
  return work;
}

Task<void> Rollups::run() {
  const Clock& clock = node_.env().clock;
  const bool is_first_run = !std::exchange(has_loaded_, true);
  if (is_first_run) co_await load();
  watch_majority();
  const std::vector<TableRef> all = targets();
  const Timestamp listed_at{clock.wall().raw - kGraceMs * 1000};
  std::erase_if(work_, [&all](const auto& one) { return std::ranges::count(all, one.first, &Table::id) == 0; });
  std::erase_if(left_, [&all](const auto& one) { return std::ranges::count(all, one.first, &Table::id) == 0; });
  bool wants_store = clock.now() - stored_at_ >= kStoreEvery;
  for (const TableRef& target : all) {
    if (!work_.contains(target->id) && !stored_.contains(target->id) && is_restoring_ && is_restoring_()) {
      task().run_by(clock.now() + kRestoreCheckEvery);
      continue;
    }
    Work& work = work_for(*target);
    work.is_resumed |= is_first_run;
    if (work.next_pass <= clock.now()) {
      const bool was_done = work.done.has_value();
      co_await add_missing_columns(target, work);
      const TableRef source = source_of(*target);
      const bool ages_out = source && retention_limits(source->options).max_age_seconds != 0;
      const uint64_t written_before = work.written;
      // The periodic commit log may still lose a window that was just written, so its rows stay until the log is synced.
      std::optional<ScopedHold> hold;
      if (ages_out) hold.emplace(node_.service<Retention>().holds(), source->id, needed_from(source->id));
      RollupProgress::Pass begun = begin_pass(node_, source, kGraceMs);
      const Status passed = co_await pass(target, work);
      if (auto* const progress = node_.find_service<RollupProgress>())
        progress->note(target->id, std::move(begun), !passed, !work.scans && !work.has_stale_plan);
      if (ages_out && work.written != written_before) std::ignore = co_await node_.log().sync();
      hold.reset();
      count_wait(*target, work);
      const std::string trouble = passed || task().is_stopping() ? "" : passed.error().detail;
      if (work.trouble.empty() && !trouble.empty())
        node_.env().log.warning(kComponent, work.name + " is not being updated: " + trouble);
      work.trouble = trouble;
      work.lacks_space = !passed && node_.local().reserve().full();
      wants_store |= work.done.has_value() != was_done;
      const int64_t every_ms = int64_t{rollup_seconds(*target)} * 1000, wall_ms = clock.wall().raw / 1000 - kGraceMs;
      Duration pause = std::min(kPassEveryMost, millis(floor_to(wall_ms, every_ms) + every_ms - wall_ms));
      if (passed && work.has_found_recomputed) pause = std::min(pause, kReviewAgainAfter);
      if (passed && work.waits_until_us)
        pause = std::min(pause, millis(std::max<int64_t>(*work.waits_until_us - clock.wall().raw, 0) / 1000 + 1));
      work.next_pass =
          clock.now() + (passed && (work.scans || work.scans_again || work.has_stale_plan) ? Duration{} : pause);
    }
    task().run_by(work.next_pass);
  }
  if (work_.size() == all.size()) listed_at_ = listed_at;
  if ((has_unstored_count_ || !unstored_losses_.empty()) && next_count_store_ <= clock.now()) {
    next_count_store_ = clock.now() + kStoreCountEvery;
    wants_store = true;
  }
  if (wants_store) (void)co_await store();
  if (has_unstored_count_) task().run_by(next_count_store_);
}

Task<Status> Rollups::pass(const TableRef& target, Work& work) {
  const Clock& clock = node_.env().clock;
  work.has_stale_plan = false;
  work.is_hurried = work.scans_again;
  work.waits_until_us.reset();
  std::erase_if(work.runs, [&clock](const auto& run) { return !run.second.is_current(clock.wall().raw); });
  const SchemaRef schema = node_.catalog().schema();
  const TableRef current = schema->table(target->id);  // which may have gained columns
  if (!current || rollup_seconds(*current) == 0) co_return Status{};
  CO_TRY(const Rollup rollup, Rollup::of(*schema, current, node_.catalog().format()));
  work.caveat = rollup.caveat;
  CO_TRY_STATUS(co_await follow_log(rollup, work));
  if (work.has_stale_plan) co_return Status{};
  const Status scanned = work.scans ? co_await scan_some(rollup, work) : Status{};
  CO_TRY_STATUS(co_await review_left(rollup, work));
  const Instant written_through = clock.now();
  CO_TRY_STATUS(co_await write_windows(rollup, work, false));
  work.has_passed = true;
  if (work.scans) co_return scanned;
  note_caught_up(work);
  advance_cursors(rollup, work, written_through);
  co_return Status{};
}

// A stream only ever loses its beginning: while it begins at or before a cursor, nothing behind the cursor is lost.
Task<Status> Rollups::follow_log(const Rollup& rollup, Work& work) {
  const Timestamp began{node_.env().clock.wall().raw - kGraceMs * 1000};
  RollupCursors ends{.log = rollup.log->id};
  const std::optional<Bytes> first_page;
  CO_TRY(const Page streams, co_await query(rollup.select_streams, {}, first_page, true));
  for (const Cells& stream : streams.rows) {
    const Cells key = {stream[0]};
    CO_TRY(const Page end, co_await query(rollup.select_end, key, first_page, true));
    if (end.rows.empty()) continue;
    ends.positions[number_in(stream[0])] = number_in(end.rows[0][0]);
    const auto cursor = work.read.positions.find(number_in(stream[0]));
    // A new stream causes a scan, too, but only its changes show what expires before it is counted.
    const bool is_known = work.read.log == ends.log && cursor != work.read.positions.end();
    Cells range = {stream[0], number_bytes(is_known ? cursor->second : INT64_MIN), end.rows[0][0]};
    CO_TRY_STATUS(co_await read_stream(rollup, work, std::move(range)));
  }
  work.has_stale_plan = has_gained_columns(rollup);
  if (work.has_stale_plan) co_return Status{};
  CO_TRY(const Page beginnings, co_await query(rollup.select_streams, {}, first_page, true));
  const auto is_followed = [&work](const Cells& stream) {
    const auto cursor = work.read.positions.find(number_in(stream[0]));
    return cursor != work.read.positions.end() && number_in(stream[1]) <= cursor->second;
  };
  const auto followed = static_cast<size_t>(std::ranges::count_if(beginnings.rows, is_followed));
  CO_TRY(const bool has_emptied, co_await has_emptied_stream(rollup, work, beginnings.rows.size()));
  // A stream that appeared during this pass may have lost earlier changes, and the next pass would be too late for max_age.
  work.has_log_gap |= has_emptied || ends.log != work.read.log || followed != work.read.positions.size() ||
                      followed != ends.positions.size() || followed != beginnings.rows.size();
  if (work.has_log_gap || work.unread_from == kNoTimestamp) {
    CO_TRY(const bool has_dropped, co_await note_dropped_expiry(rollup, work));
    work.scans_again |= has_dropped;
  }
  account_for(work, ends.positions);
  const bool is_whole = !std::exchange(work.has_log_gap, false);
  const Timestamp unread_from = std::exchange(work.unread_from, began);
  if (const Timestamp horizon = node_.service<Retention>().holds().horizon(rollup.source->id);
      !is_whole && unread_from != kNoTimestamp && unread_from < horizon)
    count_omission(work, number_bytes(unread_from.raw), TimeSpan{0, horizon.raw / 1000}, kRemovedUnread);
  ColumnMarks new_columns = rollup.coverage.marks();
  const ColumnMarks known = std::exchange(work.columns, new_columns);
  std::erase_if(new_columns, [&known](ColumnMark mark) { return known.contains(mark); });
  const bool scans_all = std::exchange(work.scans_again, false) || !is_whole;
  if (scans_all || !new_columns.empty()) begin_scan(work, unread_from, scans_all, new_columns);
  work.read = std::move(ends);
  co_return Status{};
}

Task<Status> Rollups::read_stream(const Rollup& rollup, Work& work, Cells range) {
  // A new roll-up takes what was written before it from the source as it is.
  const int64_t from = work.read.log == TableId{} && !work.is_resumed ? work.new_since.raw : INT64_MIN;
  Page changes;
  Cells range_start;
  do {
    CO_TRY(changes, co_await query(rollup.select_changes, range, changes.next, true));
    const std::vector<DeletedRange> deleted = take_deleted_ranges(rollup, changes.rows, from, range_start);
    for (const DeletedRange& one : deleted) CO_TRY_STATUS(co_await note_range(rollup, work, one));
    CO_TRY_STATUS(co_await note_windows(rollup, work, changes.rows));
    // A change without a time sets static columns. If a row of its partition follows, that row's window brings the tags.
    for (auto row = changes.rows.begin(); row != changes.rows.end(); ++row)
      if (!(*row)[rollup.series_columns] && (row + 1 == changes.rows.end() || !same_partition(rollup, *row, row[1])))
        CO_TRY_STATUS(co_await copy_tags(rollup, *row));
  } while (changes.next);
  co_return Status{};
}

// A scan that is under way starts over, and still looks for what it looked for.
void Rollups::begin_scan(Work& work, Timestamp unread_from, bool of_all, const ColumnMarks& new_columns) {
  if (of_all || !work.scans) work.scans_for.clear();
  if (!of_all && (!work.scans || !work.scans_for.empty()))
    work.scans_for.insert(new_columns.begin(), new_columns.end());
  if (!work.scans) work.scan_needs_from = unread_from == kNoTimestamp ? kNothingNeeded : unread_from;
  // max_age has waited for these columns, perhaps for longer than it waits for a roll-up that is behind.
  if (!new_columns.empty()) work.caught_up_at = node_.env().clock.now();
  work.scans = true;
  work.scanned.reset();
  work.settling.reset();
  work.done.reset();
}

Task<Status> Rollups::scan_some(const Rollup& rollup, Work& work) {
  const std::string statement = rollup.select_keys(work.scans_for);
  if (std::exchange(work.scan_statement, statement) != statement) work.scanned.reset();
  const size_t key_cells = rollup.series_columns + 1;
  const auto lacks_new_columns = [key_cells](const Cells& row) {
    return std::ranges::none_of(std::span(row).subspan(key_cells), [](const auto& cell) { return cell.has_value(); });
  };
  Cells previous;
  for (int pages = 0; work.scans && pages < kScanPagesAtOnce; ++pages) {
    CO_TRY(Page keys, co_await query(statement, {}, work.scanned));
    for (const Cells& row : keys.rows) {
      if (rollup.tags.empty() || (!previous.empty() && same_partition(rollup, previous, row))) continue;
      previous = row;
      CO_TRY_STATUS(co_await copy_tags(rollup, row));
    }
    if (!work.scans_for.empty()) std::erase_if(keys.rows, lacks_new_columns);
    for (Cells& row : keys.rows) row.resize(key_cells);
    CO_TRY_STATUS(co_await note_windows(rollup, work, keys.rows));
    work.scans = keys.next.has_value();
    work.scanned = std::move(keys.next);
  }
  co_return Status{};
}

void Rollups::count_omission(Work& work, BytesView key, std::optional<TimeSpan> times, std::string omission,
                             uint64_t last_change) {
  const Instant now = node_.env().clock.now();
  work.omission = std::move(omission);
  work.omitted_at = now;
  const bool is_new = work.record.count_incomplete(key);
  const bool has_lost_more = times && last_change != 0 && work.record.note_loss(key, last_change);
  if (!is_new && !has_lost_more) return;
  has_unstored_count_ = true;
  if (times) add_rollup_loss(unstored_losses_, work.target, *times);
  const bool is_first = is_new && work.incomplete++ == 0;
  if (!is_first && now - work.logged_at < kLogEvery) return;
  work.logged_at = now;
  node_.env().log.warning(kComponent, work.name + ": " + work.omission);
}

// --- the node -----------------------------------------------------------------------------------------------------------

// No cursor and no column's mark is on the medium before the windows that it stands for. Either may be older than the other: the work
// since then is repeated. The count and the left windows go first, because nothing behind a stored cursor is counted again.
Task<Status> Rollups::store() {
  stored_at_ = node_.env().clock.now();
  CO_TRY_STATUS(co_await store_losses());
  std::map<TableId, RollupCursors> done;
  RollupRecords records;
  for (const TableRef& target : targets())
    if (stored_records_.contains(target->id)) records[target->id] = stored_records_[target->id];
  for (const auto& [target, work] : work_) {
    if (work.done) done[target] = *work.done;
    RollupRecord& record = records[target] = work.record;
    record.columns = work.done ? work.columns : ColumnMarks{};
    record.waited_seconds = static_cast<uint64_t>(work.waited.nanos / seconds(1).nanos);
  }
  LeftWindowsByTarget left = left_;
  std::erase_if(left, [](const auto& one) { return one.second.spans.empty(); });
  if ((done == stored_ && records == stored_records_ && left == stored_left_) ||
      (task().is_stopping() && work_.empty()))
    co_return Status{};
  for (const TableRef& target : targets()) {
    auto flush = [&target](Shard& shard) { return shard.engine.flush(target->id); };
    if (!target->durable_writes) CO_TRY_STATUS(co_await node_.shards().run_on_all(flush));
  }
  CO_TRY_STATUS(co_await node_.log().sync());
  if (records != stored_records_)
    CO_TRY_STATUS(co_await node_.local().set_setting(kRecordsSetting, encode_rollup_records(records)));
  stored_records_ = std::move(records);
  has_unstored_count_ = false;
  if (left != stored_left_) CO_TRY_STATUS(co_await node_.local().set_setting(kLeftSetting, encode_left_windows(left)));
  stored_left_ = std::move(left);
  if (done != stored_) CO_TRY_STATUS(co_await node_.local().set_setting(kCursorsSetting, encode_rollup_cursors(done)));
  stored_ = std::move(done);
  co_return Status{};
}

}  // namespace ringlet
