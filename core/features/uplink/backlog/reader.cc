// Each tier has its own way to find changes, and all pass them to yield().
#include "core/features/uplink/backlog/reader.h"

#include <algorithm>
#include <set>
#include <span>

#include "core/base/checksum.h"
#include "core/data/keys.h"
#include "core/env/run_on.h"
#include "core/features/uplink/backlog/table_page.h"
#include "core/storage/change_feed.h"

namespace ringlet {
namespace {

using Tier = UplinkRow::Place::Tier;

constexpr Duration kOthersEvery = millis(100);  // other replicas' rows are gathered, so that one question covers many
constexpr Duration kSealIsFresh = seconds(30);

bool has_new_writes(const WriteRange& range) { return !range.is_copy && !range.is_history; }

}  // namespace

void BacklogReader::rewind(std::vector<std::string> withheld) {
  MUST(!is_stopped_);
  withheld_ = std::move(withheld);
  mapper_.reset();
  end_gathering();
  table_.rewind();
}

// Returns whether the page has room for more. It may run on another executor while the sender waits.
bool BacklogReader::yield(RowPage& page, const RowMapper& mapper, const OwedChange& owed, UplinkRow::Place place,
                          uint64_t copy) const {
  const RowChange& change = owed.change;
  if (place.is_early && page.placement && replicas_.sender_of(*page.placement, change.token)) return true;
  UplinkRow row{mapper.map(change, owed.times), hash_of(change, mapper.table()->id, copy), owed.counts,
                mapper.withholds_part_of(change), place};
  if (copy != 0) row.origin = RowOrigin::copied;
  if (row.is_partial)  // a replica that withholds fewer columns must not take the receipt for its own
    for (const Column* column : row.table->star()) row.hash = hash64(column->name, row.hash);
  row.hash ^= resend_id_;  // receipts from before the target was restored are void
  page.room.use(row);
  page.rows.push_back(std::move(row));
  return page.room.any();
}

uint64_t BacklogReader::copy_number(bool is_copy) const {
  return is_copy ? std::max<uint64_t>(account_.settings->copies, 1) : 0;
}

// An error: the table was created again, in a form that the route does not fit.
Status BacklogReader::choose_mapper(const TableRef& written) {
  const TableRef current = table_.definition();
  const TableRef table = current && current->id == written->id ? current : without_dropped_columns(written, current);
  if (mapper_ && mapper_->table() == table) return {};
  TRY(mapper_,
      RowMapper::make(table, table_.wanted().route, table == current ? withheld_ : std::vector<std::string>{}));
  return {};
}

// Of those with new writes, not copies or retries.
WriteQueue::Number BacklogReader::first_unread_segment() const {
  for (const auto& [number, segment] : table_.queue.segments())
    if (segment.has_spilled && !segment.is_held() && !segment.file.is_copy && !segment.is_retry &&
        segment.stage != ReadStage::sends_all)
      return number;
  return UINT64_MAX;
}

// --- the buffer ---------------------------------------------------------------------------------------------------------

// The newest writes leave room for old ones, so that neither waits for all of the other.
Status BacklogReader::read_buffer(RowPage& page) {
  if (!table_.queue.can_gather()) end_gathering();
  const bool is_gathering = account_.now() < gathers_until_;
  if (is_gathering && !page.placement) return {};
  bool has_own = false;
  if (table_.is_reading() || table_.backfill.has_work()) page.room = page.room.half();
  const bool takes_others = account_.now() >= others_at_;
  const WriteQueue::Number last_segment = page.is_ordered ? first_unread_segment() : UINT64_MAX;
  auto& buffer = table_.queue.buffer();
  for (auto at = buffer.begin(); at != buffer.end() && page.room.any();) {
    const auto& [number, write] = *at++;  // reading a write may erase it
    if (write.is_taken || write.segment > last_segment) continue;
    const auto sender = page.placement ? replicas_.sender_of(*page.placement, write.token) : std::nullopt;
    if (sender ? !(takes_others && replicas_.has_passed(*sender, write.rows, write.arrived)) : is_gathering) continue;
    has_own |= !sender;
    TRY_STATUS(read_write(page, number));
  }
  if (has_own && page.room.any())
    gathers_until_ = account_.now() + seconds(static_cast<int64_t>(account_.settings->gather_seconds));
  if (takes_others && page.room.any()) others_at_ = account_.now() + kOthersEvery;
  return {};
}

Status BacklogReader::read_write(RowPage& page, WriteQueue::Number number) {
  WriteQueue::BufferedWrite& write = table_.queue.buffer().at(number);
  TRY_STATUS(choose_mapper(write.table));
  const size_t first = page.rows.size();
  MutationChanges changes(write.mutation);
  if (mapper_->takes_partition(changes.partition_key()))
    while (const std::optional<RowChange> change = changes.next()) {
      yield(page, *mapper_, {*change, times_of(*change)}, {.number = number, .arrived = write.arrived}, 0);
      if (page.rows.back().writes == 0 && !page.rows.back().is_partial) page.rows.pop_back();
    }
  const std::span rows = std::span(page.rows).subspan(first);
  const bool has_row = std::ranges::count(rows, RowChange::Kind::row, &UplinkRow::kind) > 0;
  write.is_taken = true;
  write.rows.rows = write.uncounted = 0;
  for (UplinkRow& row : rows) {
    row.counts = row.kind != RowChange::Kind::static_row || !has_row;
    ++(row.counts ? write.rows.rows : write.uncounted);
  }
  if (rows.empty()) table_.queue.settle_write(number, 0);
  page.has_advanced = true;
  return {};
}

// --- segments -----------------------------------------------------------------------------------------------------------

// Finishing a file frees its space, so that comes before starting another. Copies and retries come last.
std::optional<BacklogReader::OpenSegment> BacklogReader::next_segment(const RowPage& page) const {
  WriteQueue::Number last = page.is_ordered ? first_unread_segment() : UINT64_MAX;
  if (last != UINT64_MAX)
    for (const auto& [number, write] : table_.queue.buffer())
      if (!write.is_taken) last = std::min(last, write.segment - 1);
  for (const bool is_late : {false, true}) {
    std::optional<OpenSegment> early;
    for (const auto& [number, segment] : table_.queue.segments()) {
      if (!segment.is_readable() || (segment.is_file() && !segment.file.owed.is_counted) ||
          (segment.file.is_copy || segment.is_retry) != is_late || segment.stage == ReadStage::sends_all ||
          number > last)
        continue;
      if (!page.placement || (segment.stage == ReadStage::awaits_peers &&
                              replicas_.have_all_passed(page.placement->ring(), segment.file.owed.rows,
                                                        segment.flushed_at, segment.file.is_copy)))
        return OpenSegment{number};
      if (!early && segment.stage == ReadStage::reads_own) early = {number, true};
    }
    if (early) return early;
  }
  return std::nullopt;
}

Task<Status> BacklogReader::read_segment(RowPage& page) {
  std::optional<OpenSegment> open = table_.is_reading() ? table_.open : next_segment(page);
  if (!open || !page.room.any()) co_return Status{};
  const bool is_file = table_.queue.segments().at(open->number).is_file();
  const Result<bool> has_more = co_await (is_file ? read_file(page, *open) : read_memtable(page, *open));
  if (is_stopped_) co_return Status{};
  table_.open.reset();
  WriteQueue::Segment* const segment = table_.queue.segment(open->number);
  if (segment == nullptr || !has_more) page.rows.clear();
  page.has_advanced = segment == nullptr || has_more;
  if (segment == nullptr) co_return Status{};  // it was flushed, evicted or dropped meanwhile
  CO_TRY_STATUS(has_more);
  if (*has_more)
    table_.open = open;
  else
    segment->stage = open->is_early ? ReadStage::sends_own : ReadStage::sends_all;
  co_return Status{};
}

Task<Result<bool>> BacklogReader::read_file(RowPage& page, OpenSegment& open) {
  const auto position = open.is_early ? &WriteQueue::Segment::own_position : &WriteQueue::Segment::read_position;
  WaitingFile file = table_.queue.segment(open.number)->file;
  file.owed.position = table_.queue.segment(open.number)->*position;
  const UplinkRoute route = table_.wanted().route;
  const TableRef current = table_.definition();
  const uint64_t copy = copy_number(file.is_copy);
  Env& env = account_.here.env;
  const TakeChange take = [&](const OwedChange& owed) {
    return yield(page, open.file->mapper(), owed, {Tier::segment, open.number, owed.position, open.is_early}, copy);
  };
  const auto read = [&]() -> Result<bool> {
    if (!open.file) {
      TRY(open.file, SegmentFile::open(env.disk, account_.shared->store, file, route, current, withheld_));
    }
    return open.file->read(take);
  };
  const Result<bool> has_more = co_await run_on(env.background, read);
  WriteQueue::Segment* const segment = table_.queue.segment(open.number);
  if (is_stopped_ || segment == nullptr) co_return false;
  // After other errors than these the disk may answer later, or an operator may correct the route.
  if (has_more)
    segment->*position = std::max(segment->*position, open.file->position());
  else if (const Errc code = has_more.error().code; code == Errc::corrupt || code == Errc::not_found ||
                                                    (code == Errc::invalid && !(current && current->id == file.table)))
    table_.evict_unreadable(open.number, has_more.error());
  co_return has_more;
}

// A row that is newer than the whole segment belongs to a later one. It may also have replaced a row of this one, and must not be put off
// for ever if that happens all the time. So the first read takes it while few such rows can exist, and always takes the tags.
Task<Result<bool>> BacklogReader::read_memtable(RowPage& page, const OpenSegment& open) {
  WriteQueue::Segment* segment = table_.queue.segment(open.number);
  MUST(segment->is_sealed() && segment->in_buffer == 0);
  CO_TRY(const auto memtable,
         co_await memtable_with(account_.here.shard.engine, segment->file.table, segment->first_collected));
  segment = table_.queue.segment(open.number);
  if (is_stopped_ || segment == nullptr) co_return false;
  if (!memtable) {
    table_.drop_emptied(open.number);
    co_return false;
  }
  CO_TRY_STATUS(choose_mapper(memtable->table()));
  const bool is_first = open.is_early || !page.placement;
  const bool takes_newer_rows = is_first && account_.now() < segment->flushed_at + kSealIsFresh;
  const bool takes_newer_tags = is_first || !replicas_.are_all_active(page.placement->ring());
  uint64_t& position = open.is_early ? segment->own_position : segment->read_position;
  const TakeChange take = [&](const OwedChange& owed) {
    const bool takes_newer = owed.change.kind == RowChange::Kind::static_row ? takes_newer_tags : takes_newer_rows;
    if (owed.times.oldest > segment->file.owed.rows.last && !takes_newer) return true;
    return yield(page, *mapper_, owed, {Tier::segment, open.number, position++, open.is_early}, 0);
  };
  const WriteRange range{.rows = {0, segment->file.owed.rows.first, Timestamp{INT64_MAX}}};
  TableCursor& cursor = open.is_early ? segment->own_cursor : segment->read_cursor;
  CO_TRY(const std::optional<TableCursor> next,
         read_memtable_page(*memtable, segment->first_collected, {*mapper_, {&range, 1}, cursor, take}));
  if (next) cursor = *next;
  co_return next.has_value();
}

// --- the table ----------------------------------------------------------------------------------------------------------

void BacklogReader::restart_void_scan() {
  const BackfillLedger& ledger = table_.backfill;
  if (scan_.number != ledger.scan_number())
    scan_ = {.number = ledger.scan_number(), .began = account_.now(), .next = ledger.stored().cursor};
}

// Each scan reads the whole table, so one that has got nowhere starts again with the ranges that have come since.
void BacklogReader::plan_backfill(const Placement* placement, bool is_failing) {
  constexpr auto kInScan = WriteRange::State::in_scan;
  BackfillLedger& ledger = table_.backfill;
  const bool is_stuck = is_failing && ledger.stored().cursor == TableCursor{};
  if (ledger.has(WriteRange::State::due) && (is_stuck || !ledger.has(kInScan))) ledger.begin_scan();
  restart_void_scan();
  const bool have_peers_passed =
      placement == nullptr ||
      (scan_.stage == ReadStage::awaits_peers &&
       replicas_.have_all_passed(placement->ring(), ledger.rows_in(kInScan), scan_.began, false));
  if (scan_.stage >= ReadStage::reads_all || !have_peers_passed) return;
  scan_.stage = ReadStage::reads_all;
  scan_.next = ledger.stored().cursor;
}

Task<Status> BacklogReader::read_backfill(RowPage& page) {
  MUST(scan_.number == table_.backfill.scan_number());
  if (!table_.queue.is_empty()) page.room = page.room.half();
  if (scan_.stage == ReadStage::sends_all && scan_.pages.empty()) {
    CO_TRY_STATUS(co_await table_.review());  // the table may have removed rows before the scan reached them
    if (is_stopped_) co_return Status{};
    if (scan_.number == table_.backfill.scan_number()) table_.backfill.end_scan();
    account_.checkpoint_by(account_.now());
    page.has_advanced = true;
  } else if ((scan_.stage == ReadStage::reads_own || scan_.stage == ReadStage::reads_all) && page.room.any()) {
    CO_TRY_STATUS(co_await read_table(page));
    page.has_advanced = true;
  }
  co_return Status{};
}

Task<Status> BacklogReader::read_table(RowPage& page) {
  UplinkShard& here = account_.here;
  const TableRef table = table_.definition();
  if (!table) co_return fail(Errc::not_found, "the table was dropped");
  CO_TRY_STATUS(choose_mapper(table));
  const std::vector<WriteRange> ranges = table_.backfill.in_state(WriteRange::State::in_scan);
  const bool spans_shards = std::ranges::any_of(ranges, &WriteRange::spans_shards);
  const uint64_t copy = copy_number(std::ranges::any_of(ranges, &WriteRange::is_copy));
  const UplinkRow::Place place{Tier::table, scan_.number, ++scan_.last_page, scan_.stage == ReadStage::reads_own};
  const TableCursor from =
      spans_shards || scan_.next.shard == here.shard.id.raw ? scan_.next : TableCursor{here.shard.id.raw};
  MUST(from.shard < here.shard_count);

  RowPage found = page;
  const TakeChange take = [&](const OwedChange& owed) { return yield(found, *mapper_, owed, place, copy); };
  const auto read = [&](Shard& shard) {
    return read_table_page(shard, here.env.clock, {*mapper_, ranges, from, take});
  };
  CO_TRY(std::optional<TableCursor> next, co_await here.shards.run_on(ShardId{from.shard}, read));
  if (is_stopped_ || scan_.number != table_.backfill.scan_number()) co_return Status{};
  page = std::move(found);
  for (UplinkRow& row : page.rows) {
    const auto has_write = [&row](const WriteRange& range) {
      return has_new_writes(range) && range.rows.first <= row.times.newest && row.times.oldest <= range.rows.last;
    };
    row.origin = std::ranges::any_of(ranges, has_write) ? RowOrigin::written : RowOrigin::resent;
  }
  if (!next && spans_shards && from.shard + 1 < here.shard_count)
    next = TableCursor{static_cast<uint16_t>(from.shard + 1)};
  if (!place.is_early) scan_.pages[place.position] = scan_.next;
  if (next)
    scan_.next = *std::move(next);
  else
    scan_.stage = place.is_early ? ReadStage::sends_own : ReadStage::sends_all;
  co_return Status{};
}

Task<std::optional<TargetRow>> BacklogReader::read_static_row(const TargetRow& of_partition) {
  UplinkShard& here = account_.here;
  const TableRef table = table_.definition();
  std::optional<TargetRow> found;
  if (is_stopped_ || !table || table->id != of_partition.source->id || !choose_mapper(table)) co_return found;
  TableCursor partition;
  append_partition_prefix(of_partition.token, of_partition.source_key, partition.prefix);
  const WriteRange always{.rows = {0, Timestamp{INT64_MIN}, Timestamp{INT64_MAX}}};
  const TakeChange take = [&](const OwedChange& owed) {
    if (owed.change.kind == RowChange::Kind::static_row) found = mapper_->map(owed.change, owed.times);
    return true;
  };
  const auto read = [&](Shard& shard) {
    return read_table_page(shard, here.env.clock, {*mapper_, {&always, 1}, partition, take, true});
  };
  std::ignore = co_await here.shards.run_on(here.shards.owner_of(of_partition.token), read);
  co_return found;
}

// --- deferred rows ------------------------------------------------------------------------------------------------------

// A scan keeps its stored cursor before them, and does not end.
void BacklogReader::defer(UplinkRows rows) {
  const auto is_scanned = [](const UplinkRow& row) { return row.place.tier == Tier::table; };
  for (const UplinkRow& row : rows) {
    if (!is_scanned(row) || row.place.is_early) continue;
    scan_.deferred_page = std::min(scan_.deferred_page.value_or(UINT64_MAX), row.place.position);
    scan_.deferred_rows += row.counts ? 1 : 0;
  }
  std::erase_if(rows, is_scanned);
  table_.defer(std::move(rows));
}

bool BacklogReader::is_scan_awaited() const {
  return scan_.stage == ReadStage::sends_all && !scan_.pages.empty() && table_.backfill.has(WriteRange::State::due);
}

bool BacklogReader::is_midway() const {
  return table_.is_reading() || (scan_.deferred_page && scan_.stage != ReadStage::sends_all);
}

void BacklogReader::resume_deferred(Instant since) {
  table_.queue.resume_deferred(since);
  if (scan_.deferred_page || is_scan_awaited()) table_.backfill.begin_scan();
}

// --- positions ----------------------------------------------------------------------------------------------------------

bool BacklogReader::has_unread_rows() const {
  const auto is_unread = [](const auto& one) {
    return one.second.has_spilled && one.second.stage != ReadStage::sends_all;
  };
  return (table_.backfill.has_work() && scan_.stage != ReadStage::sends_all) ||
         std::ranges::any_of(table_.queue.segments(), is_unread) ||
         std::ranges::any_of(table_.queue.buffer(), [](const auto& one) { return !one.second.is_taken; });
}

Instant BacklogReader::unread_since(bool with_backfill) const {
  Instant oldest = kNever;
  for (const auto& [number, write] : table_.queue.buffer()) {
    if (write.is_taken) continue;
    oldest = std::min(oldest, table_.arrival_of(write.arrived, write.rows.first));
    if (write.arrived > account_.started_at) break;
  }
  for (const auto& [number, segment] : table_.queue.segments())
    if (segment.stage != ReadStage::sends_all)
      oldest = std::min(oldest, table_.arrival_of(segment.spilled_at, segment.file.owed.rows.first));
  for (const WriteRange& range : table_.backfill.stored().all) {
    const bool is_unread = range.state == WriteRange::State::due ||
                           (range.state == WriteRange::State::in_scan && scan_.stage != ReadStage::sends_all);
    if (with_backfill && is_unread && has_new_writes(range))
      oldest = std::min(oldest, table_.arrival_of({}, range.rows.first));
  }
  return oldest;
}

Instant BacklogReader::arrival_of(const UplinkRow& row) const {
  Instant seen = row.place.tier == Tier::buffer ? row.place.arrived : Instant{};
  if (row.place.tier == Tier::segment)
    if (const WriteQueue::Segment* segment = table_.queue.segment(row.place.number)) seen = segment->spilled_at;
  return table_.arrival_of(seen, row.times.newest);
}

bool BacklogReader::is_obsolete(const UplinkRow::Place& place) const {
  if (place.tier == Tier::buffer) return !table_.queue.buffer().contains(place.number);
  if (place.tier == Tier::table)
    return place.number != scan_.number || (place.is_early && scan_.stage >= ReadStage::reads_all);
  const WriteQueue::Segment* const segment = table_.queue.segment(place.number);
  return segment == nullptr ||
         (place.is_early && (place.position < segment->read_position || segment->stage == ReadStage::sends_all));
}

RowIndexes BacklogReader::advance(const UplinkRows& in_flight) {
  MUST(!is_stopped_);
  restart_void_scan();
  struct Pending {
    uint64_t first = UINT64_MAX;  // the lowest position of the second read
    bool has_own = false;         // rows of the first read that the other replicas should wait for
  };
  std::map<WriteQueue::Number, Pending> of_segments;
  Pending of_scan;
  std::set<uint64_t> open_pages;
  if (scan_.deferred_page) open_pages.insert(*scan_.deferred_page);
  RowIndexes obsolete;
  for (size_t i = 0; i < in_flight.size(); ++i) {
    const UplinkRow::Place& place = in_flight[i].place;
    if (is_obsolete(place)) {
      obsolete.push_back(i);
    } else if (place.tier != Tier::buffer) {
      Pending& pending = place.tier == Tier::table ? of_scan : of_segments[place.number];
      pending.has_own |= place.is_early && !in_flight[i].attempts.is_overtaken;
      if (!place.is_early) pending.first = std::min(pending.first, place.position);
      if (!place.is_early && place.tier == Tier::table) open_pages.insert(place.position);
    }
  }

  if (scan_.stage == ReadStage::sends_own && !of_scan.has_own) scan_.stage = ReadStage::awaits_peers;
  if (scan_.stage >= ReadStage::reads_all) {
    std::erase_if(scan_.pages, [&open_pages](const auto& page) { return !open_pages.contains(page.first); });
    MUST(scan_.pages.size() == open_pages.size());
    table_.backfill.advance(scan_.pages.empty() ? scan_.next : scan_.pages.begin()->second);
  }
  WriteQueue& queue = table_.queue;
  for (auto at = queue.segments().begin(); at != queue.segments().end();) {
    const WriteQueue::Number number = (at++)->first;  // settling a segment may erase it
    WriteQueue::Segment& segment = *queue.segment(number);
    if (!segment.is_readable()) continue;
    const Pending pending = of_segments.contains(number) ? of_segments[number] : Pending{};
    if (segment.stage == ReadStage::sends_own && !pending.has_own) segment.stage = ReadStage::awaits_peers;
    const uint64_t first_owed = std::min(segment.kept_from, pending.first);
    segment.file.owed.position = std::min(first_owed, segment.read_position);
    if (segment.stage != ReadStage::sends_all || first_owed != UINT64_MAX) continue;
    queue.settle_segment(number);
    account_.checkpoint_after_settling(0);
    account_.maintenance.wake();
  }
  if (!table_.is_reading()) table_.open.reset();
  return obsolete;
}

}  // namespace ringlet
