// Fills a sender's outboxes from the backlog, and tells the backlog which rows have left them.
#include <algorithm>
#include <set>

#include "core/base/checksum.h"
#include "core/data/keys.h"
#include "core/env/run_on.h"
#include "core/features/uplink/sender.h"

namespace ringlet {
namespace {

using Stage = UplinkLane::Stage;

constexpr Duration kOthersEvery = millis(100);  // other replicas' rows are gathered, so that one question covers many

}  // namespace

// Without statements if all of the change is withheld or hidden, for example by a dropped column.
Result<UplinkRow> UplinkSender::row_of(RouteTeller& teller, const OwedChange& owed, Seconds now, uint64_t copy) {
  const RowChange& change = owed.change;
  UplinkRow row{.table = teller.table_there(),
                .partition_key = teller.partition_key_there(change.partition_key),
                .token = change.token,
                .times = owed.times,
                .hash = hash_of(change, teller.table()->id, copy),
                .table_id = teller.table()->id,
                .kind = change.kind,
                .counts = owed.counts,
                .is_partial = teller.withholds_part_of(change),
                .position = owed.position,
                .is_copy = copy != 0};
  if (change.kind <= RowChange::Kind::static_row)
    append_partition_prefix(change.token, change.partition_key, row.prefix);
  if (row.is_partial)  // a replica that withholds fewer columns must not take the receipt for its own
    for (const Column* column : row.table->star()) row.hash = hash64(column->name, row.hash);
  TRY_STATUS(teller.add(change, now, row.statements));
  row.bytes = row.measure();
  return row;
}

// Rows without statements have nothing to send, and are settled at once.
void UplinkSender::admit(Lane& lane, std::vector<UplinkRow> rows) {
  std::vector<UplinkRow> empty;
  for (UplinkRow& row : rows) {
    row.hash ^= backlog_->resend_id();  // receipts from before the target was restored are void
    if (row.statements.empty())
      empty.push_back(std::move(row));
    else
      lane.outbox.add(std::move(row));
  }
  settle(lane, empty);
}

// The newest writes come first, and leave room for old ones, so that neither waits for all of the other.
void UplinkSender::take_near(Lane& lane, const Placement* placement) {
  Outbox::Room room = lane.outbox.room();
  if (backlog_->reading().table == lane.of || lane.of->periods.has_work()) room = {room.rows / 2, room.bytes / 2};
  const bool takes_others = clock().now() >= lane.others_at;
  auto& near = lane.of->lane.near();
  for (auto at = near.begin(); at != near.end() && room.any();) {
    const auto& [number, change] = *at++;  // taking a change may settle it
    if (change.is_taken) continue;
    const auto sender = placement != nullptr ? lane.duties.sender_of(*placement, change.token) : std::nullopt;
    if (sender && !(takes_others && lane.duties.has_passed(*sender, change.rows, change.arrived))) continue;
    if (const Status taken = take_change(lane, number, room); !taken) return block(lane, taken.error().detail);
  }
  if (takes_others && room.any()) lane.others_at = clock().now() + kOthersEvery;
}

// An error: the table was created again, in a form that the route does not fit.
Status UplinkSender::choose_teller(Lane& lane, const TableRef& written) {
  const TableRef current = backlog_->definition_of(*lane.of);
  const TableRef table = current && current->id == written->id ? current : without_dropped_columns(written, current);
  if (!lane.teller || lane.teller->table() != table) {
    TRY(RouteTeller made,
        RouteTeller::make(table, lane.of->wanted.route, table == current ? lane.withheld : std::vector<std::string>{}));
    lane.teller.emplace(std::move(made));
  }
  return {};
}

Status UplinkSender::take_change(Lane& lane, UplinkLane::Number number, Outbox::Room& room) {
  UplinkLane::Change& write = lane.of->lane.near().at(number);
  TRY_STATUS(choose_teller(lane, write.table));
  RouteTeller& teller = *lane.teller;
  std::vector<UplinkRow> rows;
  MutationChanges changes(write.mutation);
  if (teller.takes_partition(changes.partition_key()))
    while (const std::optional<RowChange> change = changes.next()) {
      TRY(UplinkRow row, row_of(teller, {*change, times_of(*change)}, to_seconds(clock().wall()), 0));
      if (!row.statements.empty() || row.is_partial) rows.push_back(std::move(row));
    }
  const bool has_row = std::ranges::count(rows, RowChange::Kind::row, &UplinkRow::kind) > 0;
  write.is_taken = true;
  write.rows.rows = write.uncounted = 0;
  for (UplinkRow& row : rows) {
    row.change = number;
    row.arrived = write.arrived;
    row.counts = row.kind != RowChange::Kind::static_row || !has_row;
    ++(row.counts ? write.rows.rows : write.uncounted);
    room.use(row);
  }
  admit(lane, std::move(rows));
  lane.of->lane.settle_near(number, 0);
  return {};
}

// Finishing a file frees its space, so that comes before starting another. Copies come last.
UplinkBacklog::Reading UplinkSender::next_reading(const Lane& lane, const Placement* placement) const {
  for (const bool is_copy : {false, true}) {
    UplinkLane::Number early = 0;
    for (const auto& [number, part] : lane.of->lane.parts()) {
      if (!part.is_readable() || (part.is_file() && !part.file.owed.is_counted) || part.file.is_copy != is_copy ||
          part.stage == Stage::all_read)
        continue;
      if (placement == nullptr ||
          (part.stage == Stage::own_rows_sent &&
           lane.duties.have_all_passed(placement->ring(), part.file.owed.rows, part.flushed_at, is_copy)))
        return {lane.of, number, false, nullptr};
      if (early == 0 && part.stage == Stage::waiting) early = number;
    }
    if (early != 0) return {lane.of, early, true, nullptr};
  }
  return {};
}

// Returns whether it has read something.
Task<bool> UplinkSender::read_file(Lane& lane, PlacementRef placement) {
  Outbox::Room room = lane.outbox.room();
  UplinkBacklog::Reading reading = backlog_->reading();
  if (!room.any() || (clock().now() < lane.blocked_until && !placement)) co_return false;
  if (reading.table && reading.table->lane.part(reading.part) == nullptr) reading = {};
  if (reading.table != lane.of) {
    const auto holds_on = [&](const auto& other) {
      return other->of == reading.table && other->blocked.why.empty() &&
             (other->outbox.room().any() || other->outbox.failed_rows() == 0);
    };
    if (std::ranges::any_of(lanes_, holds_on) || clock().now() < lane.read_at) co_return false;
    reading = next_reading(lane, placement.get());
    if (!reading.table) co_return false;
  }
  const UplinkLane::Part& before = lane.of->lane.parts().at(reading.part);
  if (before.is_slice()) co_return co_await read_slice(lane, std::move(placement), std::move(reading));
  WaitingFile file = before.file;
  file.owed.position = reading.is_early ? before.own_position : before.read_position;
  const UplinkRoute route = lane.of->wanted.route;
  const TableRef current = backlog_->definition_of(*lane.of);
  const Seconds now = to_seconds(clock().wall());
  const uint64_t copy = file.is_copy ? std::max<uint64_t>(settings().copies, 1) : 0;
  Env& env = backlog_->here().env;

  std::vector<UplinkRow> rows;
  Status converted;
  const TakeChange take = [&](const OwedChange& owed) {
    if (reading.is_early && placement && lane.duties.sender_of(*placement, owed.change.token)) return true;
    auto row = row_of(reading.file->teller(), owed, now, copy);
    if (!row) converted = fail(row.error());
    if (!row) return false;
    row->part = reading.part;
    row->is_early = reading.is_early;
    room.use(*row);
    rows.push_back(*std::move(row));
    return room.any();
  };
  const auto read = [&]() -> Result<bool> {
    if (!reading.file) {
      TRY(reading.file, UplinkFile::open(env.disk, backlog_->shared().store, file, route, current, lane.withheld));
    }
    TRY(const bool more, reading.file->read(take));
    TRY_STATUS(converted);
    return more;
  };
  const Result<bool> more = co_await run_on(env.background, read);
  if (is_stopping_) co_return false;
  UplinkLane::Part* const part = lane.of->lane.part(reading.part);
  backlog_->reading() = part != nullptr && more.value_or(false) ? reading : UplinkBacklog::Reading{};
  if (part == nullptr) co_return true;
  if (!more) {
    // The disk may answer later, and an operator may correct a route that does not fit the table.
    const Errc code = more.error().code;
    if (code == Errc::corrupt || code == Errc::not_found ||
        (code == Errc::invalid && !(current && current->id == file.table))) {
      backlog_->give_up_unreadable(*lane.of, reading.part, more.error());
      co_return true;
    }
    block(lane, more.error().detail);
    lane.read_at = lane.blocked_until;
    co_return false;
  }
  uint64_t& position = reading.is_early ? part->own_position : part->read_position;
  position = std::max(position, reading.file->position());
  if (!*more) part->stage = reading.is_early ? Stage::own_rows_read : Stage::all_read;
  if (rows.empty()) lane.of->progress_at = clock().now();
  admit(lane, std::move(rows));
  follow_outbox(lane);
  co_return true;
}

// A row of the first reading stays owed: the second reading finds its receipt. So does a partial row that the table has removed, until
// retake_rows() finds it again.
void UplinkSender::settle(Lane& lane, const std::vector<UplinkRow>& rows) {
  if (rows.empty()) return;
  UplinkBacklog::OfTable& of = *lane.of;
  std::vector<const UplinkRow*> partial;
  for (const UplinkRow& row : rows)
    if (row.is_partial && !row.is_early) partial.push_back(&row);
  const std::vector<bool> partial_counts = counted_among(partial);
  auto counts_as_partial = partial_counts.begin();
  uint64_t bytes = 0;
  for (const UplinkRow& row : rows) {
    bytes += row.bytes;
    if (row.is_early) continue;
    UplinkLane::Part* const part = of.lane.part(row.part);
    const uint64_t counted = row.counts ? 1 : 0;
    if (!settings().site.empty())
      backlog_->remember_sent(of, period_of_row(row.table_id, row.times, row.counts), row.token);
    if (row.is_partial &&
        !backlog_->withhold(of, period_of_row(row.table_id, row.times, *counts_as_partial++), row.token,
                            row.change != 0 ? of.lane.near().contains(row.change) : part != nullptr)) {
      if (part != nullptr) part->kept_from = std::min(part->kept_from, row.position);
    } else if (row.change != 0) {
      if (row.is_partial) of.lane.keep_link_for(row.change);
      of.lane.settle_near(row.change, counted, 1 - counted);
    } else if (part != nullptr && part->is_file()) {  // a slice may be read again from its start
      part->file.owed.rows.rows -= std::min(counted, part->file.owed.rows.rows);
    } else if (row.is_from_table()) {
      of.periods.note_settled(counted);
    }
  }
  of.settled += rows.size();
  of.progress_at = clock().now();
  backlog_->note_settled(of, bytes);
}

// Drops rows that the backlog has given up or is reading again, and advances each file up to its first row that is still in the outbox.
void UplinkSender::follow_outbox(Lane& lane) {
  follow_pass(lane);
  UplinkLane& books = lane.of->lane;
  Outbox::Selection obsolete;
  std::map<UplinkLane::Number, uint64_t> first_open;
  std::set<UplinkLane::Number> sending_own;
  for (size_t i = 0; i < lane.outbox.rows().size(); ++i) {
    const UplinkRow& row = lane.outbox.rows()[i];
    if (row.is_from_table()) continue;
    const UplinkLane::Part* part = row.change == 0 ? books.part(row.part) : nullptr;
    if (row.change != 0) {
      if (!books.near().contains(row.change)) obsolete.push_back(i);
    } else if (part == nullptr || (row.is_early && row.position < part->read_position)) {
      obsolete.push_back(i);
    } else if (!row.is_early) {
      uint64_t& first = first_open.try_emplace(row.part, row.position).first->second;
      first = std::min(first, row.position);
    } else if (!lane.outbox.is_passed(row)) {
      sending_own.insert(row.part);
    }
  }
  lane.outbox.take(obsolete);
  for (auto at = books.parts().begin(); at != books.parts().end();) {
    const UplinkLane::Number number = (at++)->first;  // a settled slice is erased
    UplinkLane::Part& part = *books.part(number);
    if (!part.is_readable()) continue;
    if (part.stage == Stage::own_rows_read && !sending_own.contains(number)) part.stage = Stage::own_rows_sent;
    const auto open = first_open.find(number);
    part.file.owed.position = std::min(part.kept_from, part.read_position);
    if (open != first_open.end())
      part.file.owed.position = std::min(part.file.owed.position, open->second);
    else if (part.stage == Stage::all_read && part.kept_from == UINT64_MAX)
      backlog_->settle_file(*lane.of, number);
  }
  if (lane.outbox.failed_rows() == 0)
    lane.failing = {};
  else
    lane.failing.set("rows fail", clock());
}

}  // namespace ringlet
