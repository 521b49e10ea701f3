// The parts of UplinkSender for metered links: rounds, the slices that they read from memtables (lane.h), and the budget.
//
// Always holds
//   - a round sends each partition's static row at most once, with its newest timestamps
#include <algorithm>

#include "core/base/numbers.h"
#include "core/features/uplink/sender.h"
#include "core/features/uplink/table_page.h"
#include "core/storage/change_feed.h"

namespace ringlet {
namespace {

constexpr Duration kRetryPauseLeast = seconds(60), kRetryPauseMost = seconds(600);
constexpr Duration kBudgetLookEvery = seconds(60);
constexpr Duration kSliceIsFresh = seconds(30);

}  // namespace

// Only between steps, which refer to the lanes.
void UplinkSender::follow_tables() {
  if (std::exchange(tables_version_, backlog_->tables_version()) == backlog_->tables_version()) return;
  const std::vector<UplinkBacklog::TableLane>& tables = backlog_->tables();
  std::erase_if(lanes_, [&tables](const auto& lane) { return std::ranges::count(tables, lane->of) == 0; });
  for (size_t i = lanes_.size(); i < tables.size(); ++i)  // new tables come last
    lanes_.push_back(std::make_unique<Lane>(tables[i], Outbox(tables.size()), Duties(backlog_->here().self)));
  for (const auto& lane : lanes_) {
    lane->outbox.share_among(tables.size());
    lane->outbox.allow_backoff(retry_pause());
  }
}

// Until a table or a row is tried again that the target did not take.
Duration UplinkSender::retry_pause() const {
  return std::clamp(backlog_->interval(), kRetryPauseLeast, kRetryPauseMost);
}

// --- rounds -------------------------------------------------------------------------------------------------------------

Instant UplinkSender::next_round(Instant after) const {
  const auto every = static_cast<uint64_t>(backlog_->interval().nanos);
  if (every == 0) return kNever;
  const uint64_t passed = (static_cast<uint64_t>(after.nanos) + backlog_->shared().phase) % every;
  return after + Duration{static_cast<int64_t>(every - passed)};
}

void UplinkSender::follow_rounds() {
  if (clock().now() < round_at_) return;
  last_round_ = clock().now();
  round_at_ = next_round(last_round_);
  for (const auto& lane : lanes_) lane->is_round_due = true;
}

// A round reads one table after the other, so each may use the memory that the others leave free.
void UplinkSender::prepare_turn(Lane& lane) {
  const bool has_rounds = settings().every_seconds > 0;
  if (lane.is_round_due || !has_rounds) lane.is_round_due = !lane.of->lane.release(clock().now());
  if (!has_rounds || !lane.outbox.rows().empty() || lane.of->is_idle()) return;
  const auto is_busy = [](const auto& other) { return !other->outbox.rows().empty(); };
  lane.outbox.share_among(1 + static_cast<size_t>(std::ranges::count_if(lanes_, is_busy)));
}

// Returns whether it has made progress.
Task<bool> UplinkSender::read_slice(Lane& lane, PlacementRef placement, UplinkBacklog::Reading reading) {
  UplinkLane& books = lane.of->lane;
  const UplinkLane::Part& part = books.parts().at(reading.part);
  const auto memtable = co_await memtable_with(backlog_->here().shard.engine, part.file.table, part.first_collected);
  if (is_stopping_) co_return false;
  backlog_->reading() = {};
  if (books.part(reading.part) == nullptr) co_return true;  // it was flushed meanwhile
  if (memtable && !*memtable) {
    backlog_->count_emptied(*lane.of, books.forget_spilled(reading.part));
    co_return true;
  }
  const Status taken = memtable ? take_slice_page(lane, placement.get(), reading, **memtable) : fail(memtable.error());
  if (taken) co_return true;
  block(lane, taken.error().detail);
  lane.read_at = lane.blocked_until;
  co_return false;
}

// A row that is newer than the whole slice belongs to a later one. It may also have replaced a row of this one, and must not be put off
// for ever if that happens all the time. So the first reading takes it while few such rows can exist, and always takes the tags.
Status UplinkSender::take_slice_page(Lane& lane, const Placement* placement, const UplinkBacklog::Reading& reading,
                                     const Memtable& memtable) {
  TRY_STATUS(choose_teller(lane, memtable.table()));
  MUST(lane.teller.has_value());
  RouteTeller& teller = *lane.teller;
  UplinkLane::Part& part = *lane.of->lane.part(reading.part);
  const bool is_first = reading.is_early || placement == nullptr;
  const bool takes_newer_rows = is_first && clock().now() < part.flushed_at + kSliceIsFresh;
  const bool takes_newer_tags = is_first || !lane.duties.are_all_active(placement->ring());
  const Seconds now = to_seconds(clock().wall());
  Outbox::Room room = lane.outbox.room();
  std::vector<UplinkRow> rows;
  Status converted;
  const TakeChange take = [&](const OwedChange& owed) {
    const bool takes_newer = owed.change.kind == RowChange::Kind::static_row ? takes_newer_tags : takes_newer_rows;
    if (owed.times.oldest > part.file.owed.rows.last && !takes_newer) return true;
    if (reading.is_early && placement != nullptr && lane.duties.sender_of(*placement, owed.change.token)) return true;
    auto row = row_of(teller, owed, now, 0);
    if (!row) converted = fail(row.error());
    if (!row) return false;
    row->part = reading.part;
    row->is_early = reading.is_early;
    row->position = (reading.is_early ? part.own_position : part.read_position)++;
    room.use(*row);
    rows.push_back(*std::move(row));
    return room.any();
  };
  const UplinkPeriod period{.rows = {0, part.file.owed.rows.first, Timestamp{INT64_MAX}}};
  TableCursor& cursor = reading.is_early ? part.own_cursor : part.read_cursor;
  TRY(std::optional<TableCursor> next,
      read_memtable_page(memtable, part.first_collected, {teller, {&period, 1}, cursor, take}));
  TRY_STATUS(converted);
  if (next) {
    cursor = *std::move(next);
    backlog_->reading() = reading;
  } else {
    part.stage = reading.is_early ? UplinkLane::Stage::own_rows_read : UplinkLane::Stage::all_read;
  }
  if (rows.empty()) lane.of->progress_at = clock().now();
  admit(lane, std::move(rows));
  follow_outbox(lane);
  return {};
}

// --- tags ---------------------------------------------------------------------------------------------------------------

// A partition that cannot be read is sent as it is, and its tags stay unknown.
Task<void> UplinkSender::omit_known_tags(Lane& lane, Outbox::Exchange& exchange) {
  const Clock& time = clock();
  const std::vector<KnownTags::Change> changes = known_tags_.omit(
      exchange, lane.outbox.rows(),
      {target_->connections(), target_->takes_blocks(), backlog_->placement_of(*lane.of) != nullptr}, time.now());
  const TableRef table = backlog_->definition_of(*lane.of);
  if (changes.empty() || !table) co_return;
  auto teller = RouteTeller::make(table, lane.of->wanted.route, lane.withheld);
  Shards& shards = backlog_->here().shards;
  const UplinkPeriod always{.rows = {0, Timestamp{INT64_MIN}, Timestamp{INT64_MAX}}};
  for (const KnownTags::Change& change : changes) {
    const UplinkRow& row = *change.oldest;
    if (is_stopping_ || !teller || row.table_id != table->id) continue;
    const TableCursor partition{.prefix = row.prefix};
    std::vector<cassandra::Statement> current;
    const TakeChange take = [&](const OwedChange& owed) {
      return teller->add(owed.change, to_seconds(time.wall()), current).has_value();
    };
    const auto read = [&](Shard& shard) {
      return read_table_page(shard, time, {*teller, {&always, 1}, partition, take, true});
    };
    if (!co_await shards.run_on(shards.owner_of(row.token), read)) continue;
    UplinkBatch& batch = exchange.batches[change.batch];
    known_tags_.add_current(change, std::move(current), batch);
    batch.table = teller->table_there();  // they may name a new column
  }
}

// --- the budget ---------------------------------------------------------------------------------------------------------

void UplinkSender::count_wire_bytes() {
  const uint64_t total = target_->wire_bytes();
  backlog_->count_bytes(total - std::exchange(counted_bytes_, total));
}

bool UplinkSender::is_within_budget() {
  if (is_stopping_ || settings().bytes_per_month == 0) return true;
  count_wire_bytes();
  if (!backlog_->is_over_budget()) return true;
  link_.set("this node has used its monthly budget of " + byte_size(backlog_->budget()) +
                ". Rows wait until the next month, or until `ringlet uplink set " + settings().name +
                " --monthly-bytes` raises it",
            clock());
  dial_at_ = clock().now() + kBudgetLookEvery;
  return false;
}

}  // namespace ringlet
