// Fills a sender's outboxes from the backlog, and tells the backlog which rows have left them.
#include <algorithm>
#include <set>

#include "core/env/run_on.h"
#include "core/uplink/sender.h"

namespace ringlet {
namespace {

using Stage = UplinkLane::Stage;

constexpr Duration kOthersEvery = millis(100);  // other replicas' rows are gathered, so that one question covers many

// Without statements if all of the change is hidden, for example by a dropped column.
Result<UplinkRow> row_of(RouteTeller& teller, const RowChange& change, const RowTimes& times, Seconds now,
                         uint64_t copy) {
  UplinkRow row{.table = teller.table_there(),
                .partition_key = Bytes(change.partition_key),
                .token = change.token,
                .times = times,
                .hash = hash_of(change, teller.table()->id, copy),
                .is_copy = copy != 0};
  TRY_STATUS(teller.add(change, now, row.statements));
  row.bytes = row.measure();
  return row;
}

}  // namespace

// The newest writes come first, and leave room for old ones, so that neither waits for all of the other.
void UplinkSender::take_near(Lane& lane, const Placement* placement) {
  Outbox::Room room = lane.outbox.room();
  if (backlog_->reading().table == lane.of) room = {room.rows / 2, room.bytes / 2};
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
Status UplinkSender::take_change(Lane& lane, UplinkLane::Number number, Outbox::Room& room) {
  UplinkLane::Change& write = lane.of->lane.near().at(number);
  const TableRef current = backlog_->definition_of(*lane.of);
  const TableRef& table = current && current->id == write.table->id ? current : write.table;
  if (!lane.teller || lane.teller->table() != table) {
    TRY(RouteTeller made, RouteTeller::make(table, lane.of->wanted.route));
    lane.teller.emplace(std::move(made));
  }
  RouteTeller& teller = *lane.teller;
  std::vector<UplinkRow> rows;
  MutationChanges changes(write.mutation);
  if (teller.takes_partition(changes.partition_key()))
    while (const std::optional<RowChange> change = changes.next()) {
      TRY(UplinkRow row, row_of(teller, *change, times_of(*change), to_seconds(clock().wall()), 0));
      if (!row.statements.empty()) rows.push_back(std::move(row));
    }
  write.is_taken = true;
  write.rows.rows = rows.size();
  for (UplinkRow& row : rows) {
    row.change = number;
    row.arrived = write.arrived;
    room.use(row);
    lane.outbox.add(std::move(row));
  }
  lane.of->lane.settle_near(number, 0);
  return {};
}

// Finishing a file frees its space, so that comes before starting another. Copies come last.
UplinkBacklog::Reading UplinkSender::next_reading(const Lane& lane, const Placement* placement) const {
  for (const bool is_copy : {false, true}) {
    UplinkLane::Number early = 0;
    for (const auto& [number, part] : lane.of->lane.parts()) {
      if (!part.is_file() || !part.has_spilled || !part.file.owed.is_counted || part.file.is_copy != is_copy ||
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
  WaitingFile file = before.file;
  file.owed.position = reading.is_early ? before.own_position : before.read_position;
  const UplinkRoute route = lane.of->wanted.route;
  const TableRef current = backlog_->definition_of(*lane.of);
  const Seconds now = to_seconds(clock().wall());
  const uint64_t copy = file.is_copy ? std::max<uint64_t>(settings().copies, 1) : 0;
  Env& env = backlog_->here().env;

  std::vector<UplinkRow> rows;
  uint64_t hidden = 0;
  Status converted;
  const UplinkFile::Take take = [&](const RowChange& change, const RowTimes& times) {
    if (reading.is_early && placement && lane.duties.sender_of(*placement, change.token)) return true;
    auto row = row_of(reading.file->teller(), change, times, now, copy);
    if (!row) converted = fail(row.error());
    hidden += row && row->statements.empty() ? 1 : 0;
    if (!row || row->statements.empty()) return row.has_value();
    row->part = reading.part;
    row->position = reading.file->position();
    row->is_early = reading.is_early;
    room.use(*row);
    rows.push_back(*std::move(row));
    return room.any();
  };
  const auto read = [&]() -> Result<bool> {
    if (!reading.file) {
      TRY(reading.file, UplinkFile::open(env.disk, backlog_->shared().store, file, route, current));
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
      backlog_->lose(*lane.of, reading.part, more.error().detail);
      co_return true;
    }
    block(lane, more.error().detail);
    lane.read_at = lane.blocked_until;
    co_return false;
  }
  uint64_t& position = reading.is_early ? part->own_position : part->read_position;
  position = std::max(position, reading.file->position());
  if (!reading.is_early) part->file.owed.rows.rows -= std::min(hidden, part->file.owed.rows.rows);
  if (!*more) part->stage = reading.is_early ? Stage::own_rows_read : Stage::all_read;
  if (rows.empty()) lane.of->progress_at = clock().now();
  for (UplinkRow& row : rows) lane.outbox.add(std::move(row));
  follow_outbox(lane);
  co_return true;
}

// A row of the first reading stays owed: the second reading finds its receipt.
void UplinkSender::settle(Lane& lane, const std::vector<UplinkRow>& rows) {
  if (rows.empty()) return;
  UplinkBacklog::OfTable& of = *lane.of;
  uint64_t bytes = 0;
  for (const UplinkRow& row : rows) {
    bytes += row.bytes;
    if (row.change != 0)
      of.lane.settle_near(row.change, 1);
    else if (UplinkLane::Part* part = of.lane.part(row.part);
             part != nullptr && !row.is_early && part->file.owed.rows.rows > 0)
      --part->file.owed.rows.rows;
  }
  of.settled += rows.size();
  of.progress_at = clock().now();
  backlog_->note_settled(of, bytes);
}

// Drops rows that the backlog has given up or is reading again, and advances each file up to its first row that is still in the outbox.
void UplinkSender::follow_outbox(Lane& lane) {
  UplinkLane& books = lane.of->lane;
  Outbox::Selection obsolete;
  std::map<UplinkLane::Number, uint64_t> first_open;
  std::set<UplinkLane::Number> sending_own;
  for (size_t i = 0; i < lane.outbox.rows().size(); ++i) {
    const UplinkRow& row = lane.outbox.rows()[i];
    const UplinkLane::Part* part = row.change == 0 ? books.part(row.part) : nullptr;
    if (row.change != 0) {
      if (!books.near().contains(row.change)) obsolete.push_back(i);
    } else if (part == nullptr || (row.is_early && row.position < part->read_position)) {
      obsolete.push_back(i);
    } else if (!row.is_early) {
      first_open.try_emplace(row.part, row.position);  // the outbox keeps the order
    } else if (!lane.outbox.is_passed(row)) {
      sending_own.insert(row.part);
    }
  }
  lane.outbox.take(obsolete);
  for (const auto& [number, each] : books.parts()) {
    UplinkLane::Part& part = *books.part(number);
    if (!part.is_file() || !part.has_spilled) continue;
    if (part.stage == Stage::own_rows_read && !sending_own.contains(number)) part.stage = Stage::own_rows_sent;
    const auto open = first_open.find(number);
    part.file.owed.position = open == first_open.end() ? part.read_position : open->second;
    if (part.stage == Stage::all_read && open == first_open.end()) backlog_->settle_file(*lane.of, number);
  }
  if (lane.outbox.failed_rows() == 0)
    lane.failing = {};
  else
    lane.failing.set("rows fail", clock());
}

}  // namespace ringlet
