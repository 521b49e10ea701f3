// Feeds the queue, turns evicted files and withheld rows into ranges, and tells the ledger what has happened to the table.
#include "core/features/uplink/backlog/table_backlog.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/base/planted.h"
#include "core/env/run_on.h"
#include "core/features/uplink/targets/target_columns.h"
#include "core/series/description.h"
#include "core/storage/compaction/tombstone_gc.h"
#include "core/storage/table_removals.h"

namespace ringlet {
namespace {

constexpr Duration kSpillFlushEvery = seconds(10);  // a table is flushed at most so often for the sake of an uplink
constexpr size_t kSentRangesOfShard = 96, kSentRangesLeast = 6, kSentRangesMost = 24;  // each checkpoint has them
constexpr const char* kWasEmptied = " was emptied or dropped";

uint64_t grace_seconds_of(const Table& table) {
  const Seconds purgeable = gc_before(table, Seconds{0});
  return purgeable.raw == INT64_MIN ? UINT64_MAX : static_cast<uint64_t>(std::max<int64_t>(-purgeable.raw, 0));
}

}  // namespace

// Without a stored cursor, it owes all that the log replays.
TableBacklog::TableBacklog(UplinkAccount& account, const UplinkTable& wanted)
    : queue(0, account.progress.cursors[wanted.name()]),
      backfill(std::exchange(account.progress.ranges[wanted.name()], {})),
      account_(account),
      here_(account.here),
      aged_at_(account.now()) {
  reroute(wanted);
}

void TableBacklog::reroute(UplinkTable wanted) {
  const UplinkSettings& settings = *account_.settings;
  entry_ = entry_index(settings, wanted.keyspace, wanted.table);
  is_of_wildcard_ = settings.tables.at(entry_).is_wildcard();
  is_accepted_ = false;
  wanted_ = std::move(wanted);
  filtered_ = nullptr;
  if (settings.every_seconds > 0 || !settings.site.empty()) queue.link_every_flush();
  note_progress();
  rewind();
}

void TableBacklog::share_among(size_t tables) {
  queue.limit_buffer(here_.buffer_bytes / tables);
  sent_ranges_max_ = std::clamp(kSentRangesOfShard / (tables + 1), kSentRangesLeast, kSentRangesMost);
}

void TableBacklog::rewind() {
  ++rewinds_;
  open.reset();
  queue.rewind();
  backfill.void_scan();
  account_.maintenance.wake();
}

bool TableBacklog::covers(const Table& table) const {
  return wanted_.table == table.name && wanted_.keyspace == table.keyspace &&
         (!is_of_wildcard_ || filtered_.get() == &table || fits_wildcard(table));
}

TableRef TableBacklog::definition() const {
  TableRef table = here_.shard.schema->table(wanted_.keyspace, wanted_.table);
  return table && is_of_wildcard_ && !fits_wildcard(*table) ? nullptr : table;
}

PlacementRef TableBacklog::placement() const {
  const RingRef& ring = here_.ring.ring();
  if (account_.settings->id == 0 || !ring || ring->nodes().size() < 2) return nullptr;
  const KeyspaceRef keyspace = here_.shard.schema->keyspace(wanted_.keyspace);
  return keyspace ? here_.ring.placement(keyspace->replication) : nullptr;
}

bool TableBacklog::is_accepted() const {
  if (is_of_wildcard_) return is_accepted_ || !definition();
  return ((account_.shared->accepted_tables >> (entry_ % kUplinkTablesMax)) & 1) != 0;
}

void TableBacklog::set_accepted(bool is_accepted) {
  const uint64_t bit = uint64_t{1} << (entry_ % kUplinkTablesMax);
  is_accepted_ = is_accepted;
  if (is_accepted)
    account_.shared->accepted_tables |= bit;
  else
    account_.shared->accepted_tables &= ~bit;
}

// --- rows come and go ---------------------------------------------------------------------------------------------------

void TableBacklog::written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) {
  if (filtered_ != table) {
    filtered_ = table;
    filter_.reset();
    if (auto mapper = RowMapper::make(table, wanted_.route)) filter_.emplace(*std::move(mapper));
  }
  MutationChanges changes(mutation);
  RowSpan rows;
  bool has_static_row = false, has_row = false;
  const Column* const time = account_.settings->site.empty() ? nullptr : series::time_column(*table);
  int64_t reading_ms = INT64_MAX;
  if (!filter_ || filter_->takes_partition(changes.partition_key()))
    while (const std::optional<RowChange> change = changes.next()) {
      if (filter_ && !filter_->takes_columns_of(*change)) continue;
      const RowTimes times = times_of(*change);
      rows.add({1, times.oldest, times.newest});
      has_static_row |= change->kind == RowChange::Kind::static_row;
      has_row |= change->kind == RowChange::Kind::row;
      if (time != nullptr) reading_ms = std::min(reading_ms, reading_time_of(*change, *table, *time));
    }
  rows.rows -= has_static_row && has_row ? 1 : 0;  // shown_rows.h
  const Instant now = account_.now();
  if (is_idle()) progress_at_ = now;
  if (memtable->oldest() == memtable->newest())
    if (const RowSpan lost = queue.forget_discarded(memtable, memtable->oldest()); lost.rows > 0)
      account_.count_loss(lost, wanted_.name() + kWasEmptied);
  const bool collects = account_.settings->every_seconds > 0;
  queue.written(
      {table, memtable, mutation, end, changes.token(), rows, now, collects ? memtable->newest() : Sequence{0}});
  if (rows.rows > 0) account_.note_write(now, reading_ms);
  if (rows.rows > 0 && !collects) account_.wake_sender();
}

void TableBacklog::flushed(const Memtable* memtable, const WaitingFile& file) {
  age();
  if (queue.flushed(memtable, file, account_.now())) account_.checkpoint_by(account_.now());
}

void TableBacklog::add(WaitingFile file) {
  const bool is_whole = file.owed.from.raw == INT64_MIN && file.owed.position == 0 && wanted_.route.where.empty() &&
                        wanted_.route.columns.empty();
  file.owed.is_counted |= is_whole && !file.has_static_rows;
  if (is_idle()) note_progress();
  queue.add(file, account_.now());
  account_.checkpoint_by(account_.now());
  account_.wake_sender();
}

WriteRange TableBacklog::range_of(const UplinkRow& row, bool counts) const {
  WriteRange range = range_of_row(row.source->id, row.times, counts);
  range.spans_shards = here_.shards.owner_of(row.token) != here_.shard.id;
  range.is_history = row.is_partial && row.origin != RowOrigin::written;
  return range;
}

// A row of the first read stays owed, and the second read finds its receipt. A partial row that the table has removed stays in the queue
// until rewind().
void TableBacklog::settle(const UplinkRows& rows, bool keeps_history) {
  using Tier = UplinkRow::Place::Tier;
  if (rows.empty()) return;
  age();
  std::vector<const UplinkRow*> partial;
  for (const UplinkRow& row : rows)
    if (row.is_partial && !row.place.is_early) partial.push_back(&row);
  const std::vector<bool> partial_counts = counted_among(partial);
  auto counts_as_partial = partial_counts.begin();
  uint64_t bytes = 0;
  for (const UplinkRow& row : rows) {
    const UplinkRow::Place& place = row.place;
    bytes += row.bytes;
    if (place.is_early) continue;
    WriteQueue::Segment* const segment = place.tier == Tier::segment ? queue.segment(place.number) : nullptr;
    MUST(segment == nullptr || place.position >= segment->file.owed.position);  // no checkpoint has passed the row
    const uint64_t counted = row.counts ? 1 : 0;
    if (keeps_history) backfill.note_sent(range_of(row, row.counts), sent_ranges_max_);
    if (row.is_partial &&
        !withhold(range_of(row, *counts_as_partial++),
                  place.tier == Tier::buffer ? queue.buffer().contains(place.number) : segment != nullptr)) {
      if (segment != nullptr) segment->kept_from = std::min(segment->kept_from, place.position);
    } else if (place.tier == Tier::buffer) {
      if (row.is_partial) queue.keep_link_for(place.number);
      queue.settle_write(place.number, counted, 1 - counted);
    } else if (place.tier == Tier::table) {
      backfill.note_settled(counted);
    } else if (segment != nullptr && segment->is_file()) {  // a memtable may be read again from its start
      segment->file.owed.rows.rows -= std::min(counted, segment->file.owed.rows.rows);
    }
  }
  settled_ += rows.size();
  account_.stall.note_settled_rows(account_.now());
  note_progress();
  if (std::ranges::any_of(queue.segments(), [](const auto& one) { return one.second.is_unneeded(); }))
    account_.maintenance.wake();
  account_.checkpoint_after_settling(bytes);
}

void TableBacklog::defer(UplinkRows rows) {
  for (UplinkRow& row : rows) {
    if (row.place.is_early) continue;
    MUST(row.place.tier != UplinkRow::Place::Tier::table);
    const RowSpan span{row.counts ? 1U : 0U, row.times.oldest, row.times.newest};
    if (row.place.tier == UplinkRow::Place::Tier::buffer)
      queue.defer_write(row.place.number, span);
    else
      queue.defer_spilled(row.place.number, span);
    row.is_partial = false;  // all of it stays owed
  }
  settle(rows, false);
}

// The tables of a wildcard share it, so each only lowers it. The maintenance raises it.
std::atomic<int64_t>& TableBacklog::retention_hold() const {
  return account_.shared->needed_from.at(here_.shard.id.raw).at(entry_).timestamp;
}

// Returns false if the table has removed the row.
bool TableBacklog::withhold(const WriteRange& row, bool is_queued) {
  if (is_queued && row.rows.first < here_.shard.horizons.current->of(row.table)) return false;
  backfill.withhold(row);
  if (const Timestamp held{retention_hold()}; row.rows.first < held)
    retention_hold() = std::min(held, backfill.needed_from(held)).raw;
  return true;
}

void TableBacklog::set_missing_columns(std::vector<std::string> names, std::string refusal) {
  alter_refusal_ = std::move(refusal);
  age();
  const bool was_idle = is_idle();
  if (!backfill.set_missing_columns(std::move(names))) return;
  if (was_idle) note_progress();
  retention_hold() = std::min(retention_hold().load(), needed_from().raw);
  account_.checkpoint_by(account_.now());
}

// --- segments -----------------------------------------------------------------------------------------------------------

// A memtable that is still no file after the flush was discarded by TRUNCATE, DROP or a restore.
Task<void> TableBacklog::flush_spilled() {
  const Instant began = account_.now();
  flush_at = kNever;
  std::map<TableId, std::vector<Number>> spilled;
  for (const auto& [number, segment] : queue.segments())
    if (segment.needs_flush()) spilled[segment.file.table].push_back(number);
  for (const auto& [id, numbers] : spilled) {
    const Status flushed = co_await here_.shard.engine.flush(id);
    if (!flushed && flushed.error().code != Errc::not_found) continue;
    for (const Number number : numbers)
      if (const WriteQueue::Segment* segment = queue.segment(number); segment != nullptr && !segment->is_file())
        drop_emptied(number);
  }
  flush_at = began + kSpillFlushEvery;
  account_.wake_sender();
}

// `take` runs on the background executor.
Task<Status> TableBacklog::read_owed(WaitingFile file, const TakeChange& take) {
  const UplinkRoute route = wanted_.route;
  const TableRef current = definition();
  std::unique_ptr<SegmentFile> opened;
  const auto read = [&]() -> Result<bool> {
    if (!opened) {
      TRY(opened, SegmentFile::open(here_.env.disk, account_.shared->store, file, route, current));
    }
    return opened->read(take);
  };
  for (bool more = true; more;) {
    if (account_.maintenance.is_stopping()) co_return fail(Errc::cancelled, "the uplink is stopping");
    CO_TRY(more, co_await run_on(here_.env.background, read));
  }
  co_return Status{};
}

// Until a file is read, its rows are an estimate that includes overwrites or what the filters exclude.
Task<void> TableBacklog::count_rows(Number segment) {
  const uint64_t rewinds = rewinds_;
  RowSpan rows;
  const TakeChange count = [&rows](const OwedChange& owed) {
    rows.add({owed.counts ? 1U : 0U, owed.times.oldest, owed.times.newest});
    return true;
  };
  const Status read = co_await read_owed(queue.segments().at(segment).file, count);
  WriteQueue::Segment* const counted = queue.segment(segment);
  if (account_.maintenance.is_stopping() || counted == nullptr || rewinds != rewinds_) co_return;
  if (read) counted->file.owed.rows = rows;  // the reader deals with a file that cannot be read
  counted->file.owed.is_counted = true;
  account_.wake_sender();
}

Task<void> TableBacklog::evict(Number segment, std::string why) {
  if (queue.segment(segment) == nullptr) co_return;
  if (!account_.can_backfill()) {
    drop(segment, why);
    co_return;
  }
  WaitingFile file = queue.segments().at(segment).file;
  file.owed = queue.progress_of(segment);
  RangeSplitter splitter(file.owed.rows);
  const TakeChange split = [&](const OwedChange& owed) {
    WriteRange row = range_of_row(file.table, owed.times, owed.counts);
    row.rows.first = std::max(row.rows.first, file.owed.from);  // its older cells were acknowledged
    row.spans_shards = here_.shards.owner_of(owed.change.token) != here_.shard.id;
    splitter.add(row);
    return true;
  };
  const Status read = co_await read_owed(file, split);
  const WriteQueue::Segment* const left = queue.segment(segment);
  if (account_.maintenance.is_stopping() || left == nullptr || left->is_unneeded()) co_return;
  if (!read) {
    evict_unreadable(segment, read.error());
    co_return;
  }
  if (!backfill.has_work())
    here_.env.log.info("uplink", account_.settings->name + " will send older rows from the table " + wanted_.name() +
                                     " instead of its queue, because " + why);
  discard(segment);
  if (PLANTED(uplink_forgets_period)) co_return;
  for (const WriteRange& range : splitter.ranges()) backfill_from(file, range);
}

// A link that could not be made says nothing about the table. After other errors the table's own file may be corrupt, too.
void TableBacklog::evict_unreadable(Number segment, const Error& error) {
  const WaitingFile file = queue.segments().at(segment).file;
  WriteRange range{.table = file.table,
                   .rows = discard(segment),
                   .expires = file.first_expiry,
                   .deleted = file.first_expiry,
                   .spans_shards = true};
  if (!account_.can_backfill() || error.code != Errc::not_found) {
    account_.count_loss(range.rows, error.detail);
    range.rows.rows = 0;
  }
  if (account_.can_backfill()) backfill_from(file, range);
}

void TableBacklog::backfill_from(const WaitingFile& file, WriteRange range) {
  range.is_copy = file.is_copy;
  range.waited_seconds = file.waited_seconds;
  backfill.add(range);
}

RowSpan TableBacklog::discard(Number segment) {
  if (open && open->number == segment) open.reset();
  account_.discarded.push_back(queue.segments().at(segment).file);
  account_.checkpoint_by(account_.now());
  account_.wake_sender();
  return queue.evict(segment);
}

void TableBacklog::drop(Number segment, const std::string& why) { account_.count_loss(discard(segment), why); }

void TableBacklog::drop_emptied(Number segment) {
  account_.count_loss(queue.forget_spilled(segment), wanted_.name() + kWasEmptied);
}

// --- time ---------------------------------------------------------------------------------------------------------------

// Call it before adding something that has not waited until now.
void TableBacklog::age() {
  const uint64_t elapsed = take_seconds(aged_at_, account_.now());
  if (elapsed == 0) return;
  backfill.age_sent(elapsed);
  if (account_.is_over_budget()) return;  // or the age limit would drop what the budget holds back
  backfill.pass_time(elapsed);
  for (const auto& [number, segment] : queue.segments())
    if (segment.is_file() && !segment.file.is_copy) queue.segment(number)->file.waited_seconds += elapsed;
}

// The next review may come too late to see a grace that is raised again soon.
void TableBacklog::follow_schema() {
  const TableRef table = definition();
  if (!table || !account_.can_backfill()) return;
  const uint64_t grace = grace_seconds_of(*table);
  if (backfill.note_grace(grace)) account_.checkpoint_by(account_.now());
  if (grace > backfill.stored().grace_seconds) account_.maintenance.wake();
}

Task<Status> TableBacklog::review() {
  BackfillLedger::Facts facts;
  if (const TableRef table = definition()) {
    CO_TRY(const TableRemovals removals, co_await table_removals(here_.shard.engine, table->id));
    if (account_.can_backfill()) {
      CO_TRY(facts.removal_mark, co_await load_removal_mark(here_.local, *table));
    }
    if (definition() != table) co_return fail(Errc::busy, "the table has changed meanwhile");
    facts.table = table->id;
    facts.horizon = removals.horizon;
    facts.truncated_through = removals.truncated_through;
    facts.has_lost_rows = removals.has_damaged_files;
    facts.now = to_seconds(here_.env.clock.wall());
    facts.is_clock_trusted = here_.shard.timestamps.is_clock_trusted();
    facts.grace_seconds = grace_seconds_of(*table);
  }
  facts.keep_seconds = account_.keep_seconds();
  facts.queued = queue.waiting();
  const BackfillRecord& stored = backfill.stored();
  const auto summary = [&stored] { return std::tuple(stored.all.size(), stored.removal_mark, stored.grace_seconds); };
  const auto before = summary();
  const Timestamp doubted = stored.doubted_through;
  const BackfillLedger::Losses losses = backfill.review(facts);
  account_.progress.expired_rows += losses.expired.rows;
  if (losses.aged.rows > 0) account_.count_loss(losses.aged, "the maximum age was exceeded");
  if (losses.expired.rows > 0) account_.count_loss(losses.expired, "their TTL has ended");
  if (losses.removed.rows > 0)
    account_.count_loss(losses.removed, "the queue had no copy, and " + wanted_.name() + " may no longer hold them");
  if (stored.doubted_through > doubted || summary() != before) account_.checkpoint_by(account_.now());
  co_return Status{};
}

// --- status -------------------------------------------------------------------------------------------------------------

// The history stays for a while, so that the rows can be counted if a restored target loses them.
bool TableBacklog::is_finished() const {
  const BackfillRecord& ranges = backfill.stored();
  return is_of_wildcard_ && queue.segments().empty() && ranges.all.empty() && !definition() &&
         (ranges.sent.empty() || ranges.sent.back().waited_seconds > kSentHistorySeconds);
}

// The rows of an earlier run were first seen during the start, and only their write timestamps say when they arrived.
Instant TableBacklog::arrival_of(Instant seen, Timestamp written) const {
  constexpr int64_t kAgeMicrosMax = int64_t{1} << 52;
  if (seen == kNever || seen > account_.started_at) return seen;
  const int64_t wall = here_.env.clock.wall().raw;
  return account_.now() - micros(wall - std::clamp(written.raw, wall - kAgeMicrosMax, wall));
}

RowSpan TableBacklog::waiting() const {
  RowSpan rows = queue.waiting();
  rows.add(backfill.waiting());
  return rows;
}

Timestamp TableBacklog::oldest_waiting(Instant arrived_before) const {
  RowSpan rows = backfill.waiting();
  if (!queue.buffer().empty() && queue.buffer().begin()->second.arrived < arrived_before)
    rows.add(queue.buffer().begin()->second.owed());
  for (const auto& [number, segment] : queue.segments()) rows.add(segment.owed());
  return rows.first;
}

Timestamp TableBacklog::needed_from() const {
  return backfill.is_empty() ? Timestamp{INT64_MAX} : backfill.needed_from(queue.waiting().first);
}

void TableBacklog::add_to(UplinkReport& report) const {
  const RowSpan rows = waiting();
  const PlacementRef ring = placement();
  const uint64_t replicas = ring ? std::clamp<uint64_t>(ring->factors().total, 1, ring->ring().nodes().size()) : 1;
  report.waiting_rows += rows.rows;
  report.waiting_thousandths += rows.rows * 1000 / replicas;
  report.waiting_bytes += queue.waiting_bytes();
  for (const auto& [number, segment] : queue.segments()) report.waiting_files += segment.is_file() ? 1 : 0;
  if (rows.rows > 0) report.oldest = std::min(report.oldest, rows.first);
  const int64_t overdue = (since_progress().nanos - account_.interval().nanos) / seconds(1).nanos;
  if (rows.rows > 0 && !is_idle() && overdue > 0)
    report.stalled_seconds = std::max(report.stalled_seconds, static_cast<uint64_t>(overdue));
  for (const WriteRange& sent : backfill.stored().sent)
    report.newest_sent = std::max(report.newest_sent, sent.rows.last);
  // A range is owed even if all of its rows are counted as lost. Other nodes learn only from this flag that one waits for columns.
  report.is_checked = report.is_checked && backfill.stored().all.empty();
  const std::vector<std::string>& missing = backfill.stored().missing_columns;
  const TableRef table = definition();
  if (missing.empty() || !table) return;
  if (const auto mapper = RowMapper::make(table, wanted_.route))
    report.missing_columns.push_back(describe_missing_columns(account_.settings->name, *mapper->target_table(),
                                                              {.missing = missing, .refusal = alter_refusal_}));
}

ReplicaStatus TableBacklog::replica_status(bool has_sent_own_backfill) const {
  ReplicaStatus status{.floor = waiting().first, .settled = settled_};
  // The next scan cannot begin while this one waits for the other replicas, so they must not wait for it.
  if (!has_sent_own_backfill)
    for (const auto state : {WriteRange::State::due, WriteRange::State::in_scan})
      status.spilled.add(backfill.rows_in(state));
  for (const auto& [number, segment] : queue.segments()) {
    if (!segment.has_spilled || segment.is_held() || segment.stage >= ReadStage::awaits_peers) continue;
    if (segment.file.is_copy)
      status.is_copying = true;
    else
      status.spilled.add(segment.file.owed.rows);
  }
  return status;
}

}  // namespace ringlet
