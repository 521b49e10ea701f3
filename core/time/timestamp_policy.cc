// Each call reads the wall clock once for WriteOrder.
#include "core/time/timestamp_policy.h"

#include <cstdlib>

#include "core/data/horizons.h"
#include "core/data/reading_block.h"
#include "core/data/timestamps.h"
#include "core/time/data_clock.h"

namespace ringlet {
namespace {

// A fast client is at most kClocksApartMicros ahead of the node that took its write. Data that is further ahead than that shows that
// this node's clock may be behind, as when it has joined a ring or was sent restored rows.
void note_stored_ahead(Timestamp at, const Clock& clock, Stamps& stamps) {
  stamps.note_ahead(at);
  if (at.raw > std::max(clock.wall(), stamps.newest()).raw + kClocksApartMicros && !clock.trusted()) stamps.note(at);
}

Timestamp newest_of_series(const ReadingBlock& block, size_t index) {
  const Timestamp of_series = block.static_liveness(index).at;
  if (block.row_at.empty()) return of_series;
  const ReadingBlock::Series& series = block.series[index];
  const Timestamp of_rows = std::ranges::max(std::span(block.row_at).subspan(series.first_row, series.rows));
  return series.statics_bytes > 0 ? std::max(of_rows, of_series) : of_rows;
}

// It never falls as the timestamp rises.
size_t rank_of(StampMarks marks) { return marks.by_clock ? 0 : marks.ahead ? 1 : 2; }

}  // namespace

NodeTime TimestampPolicy::time() {
  const Timestamp wall = clock_.wall();
  return {wall.raw, stamps_.newest().raw, stamps_.behind(wall)};
}

void TimestampPolicy::begin(Timestamp newest, Timestamp newest_ahead) {
  stamps_.begin(newest);
  note_stored_ahead(newest_ahead, clock_, stamps_);
  order_.begin(stamps_.newest_ahead());
}

void TimestampPolicy::raise(Timestamp newest, Timestamp newest_ahead) {
  continue_from(newest, stamps_);
  stamps_.note(newest);
  stamps_.note_ahead(newest_ahead);
  if (newest_ahead > clock_.wall()) order_.begin(stamps_.newest_ahead());
}

void TimestampPolicy::forget_future(Timestamp now) {
  stamps_.forget_future(now);
  order_.forget_future(now);
}

void TimestampPolicy::continue_above(Timestamp at) {
  if (at.raw <= std::max(clock_.wall(), stamps_.newest()).raw + kClocksApartMicros)
    order_.begin(std::max(at, stamps_.newest_ahead()));
}

WriteStamp TimestampPolicy::propose(Timestamp client_default, ClientClock& client, Timestamp wall) {
  WriteStamp stamp{.at = client_default, .by = client.has_node_time ? StampedBy::importer : StampedBy::client};
  if (client_default.raw < 0) return stamp;  // the protocol allows any number, but no clock shows a time before 1970
  // If the driver is as far behind the data as the node, no translation helps. A replica can have the node's own timestamp raised.
  if (client_default.raw < stamps_.newest().raw - kClocksApartMicros &&
      std::abs(client_default.raw - wall.raw) <= kClocksApartMicros && stamps_.behind(wall)) [[unlikely]]
    return {.at = stamps_.next(), .by = StampedBy::node};
  const int64_t monotonic = clock_.now().nanos / 1000;
  client.follow_steps(wall.raw - monotonic);
  stamp.client_behind_us = client.behind_by(client_default.raw, wall.raw);
  if (client_default.raw < wall.raw - kClocksApartMicros && client_default >= kUnsetClockBelow) [[unlikely]]
    slow_drivers_.observe(client_default.raw, monotonic, stamp.client_behind_us > kClocksApartMicros);
  return stamp;
}

bool TimestampPolicy::lift_above(Timestamp horizon, WriteStamp& stamp) {
  if (stamp.at >= horizon || stamp.by == StampedBy::statement) return false;
  const NodeTime now = time();
  const bool is_deliberate = stamp.is_from_client() && stamp.client_behind_us == 0 && stamp.at >= kUnsetClockBelow &&
                             now.wall >= horizon.raw && !now.is_behind_data &&
                             !slow_drivers_.shows(stamp.at.raw, clock_.now().nanos / 1000);
  if (is_deliberate) return false;
  // A clock that is behind the data counts on from the horizon, so that the writes keep their order.
  if (now.is_behind_data && stamps_.next() < horizon) stamps_.begin(std::max(stamps_.newest(), horizon));
  stamp = {.at = std::max(stamps_.next(), horizon), .by = stamp.is_from_client() ? StampedBy::node : stamp.by};
  return true;
}

Timestamp TimestampPolicy::next_for(Token token, std::optional<int64_t> client_default) {
  const Timestamp at{std::min(client_default.value_or(INT64_MAX), stamps_.next().raw)};
  return order_.above_newest(token, at, time());
}

void TimestampPolicy::place(Mutation& mutation) {
  if (mutation.stamp.by == StampedBy::statement) {
    place_copy(mutation);
    return;
  }
  const WriteOrder::Placed placed = order_.place(mutation.token, mutation.stamp, time());
  if (placed.at != mutation.stamp.at) move_timestamps(mutation, mutation.stamp.at, placed.at);
  mutation.stamp.at = placed.at;
  mutation.stamp.by = StampedBy::statement;
  mutation.marks = placed.marks;
  advance_stamps(placed);
}

Timestamp TimestampPolicy::place_copy(const Mutation& mutation) {
  MUST(mutation.stamp.by == StampedBy::statement);
  if (!mutation.marks.orders_later_writes()) return kNoTimestamp;
  const WriteOrder::Placed copy{newest_timestamp(mutation), mutation.marks};
  const std::optional<Timestamp> needed = order_.needed_by(mutation.token, copy, time());
  order_.record(mutation.token, copy);
  advance_stamps(copy);
  if (copy.marks.ahead) note_stored_ahead(copy.at, clock_, stamps_);
  return needed.value_or(kNoTimestamp);
}

std::vector<ReadingBlock> TimestampPolicy::place(ReadingBlock& block) {
  if (block.stamp.by == StampedBy::statement) {
    place_copy(block);
    return {};
  }
  MUST(block.stamp.by == StampedBy::node && block.at == block.stamp.at && block.series_at.empty() &&
       block.row_at.empty());
  const NodeTime now = time();
  const WriteStamp proposed = block.stamp;
  const auto marks_at = [&](Timestamp at) { return WriteOrder::marks_of(proposed, at.raw, now); };
  const auto finish = [&](ReadingBlock& placed) {
    placed.stamp = {.at = placed.newest_timestamp()};
    placed.marks = marks_at(placed.stamp.at);
    advance_stamps({placed.stamp.at, placed.marks});
  };
  const auto count = static_cast<uint32_t>(block.series.size());
  for (uint32_t i = 0; i < count; ++i) {
    const Timestamp at = order_.above_newest(block.series[i].token, proposed.at, now);
    if (i == 0) block.at = at;
    if (at == block.at) continue;
    block.series_at.resize(count, block.at);
    block.series_at[i] = at;
  }
  for (uint32_t i = 0; i < count; ++i) order_.assign(block.series[i].token, block.static_liveness(i).at);
  finish(block);
  if (block.series_at.empty() || rank_of(marks_at(std::ranges::min(block.series_at))) == rank_of(block.marks))
    return {};

  std::array<std::vector<uint32_t>, 3> by_rank;
  for (uint32_t i = 0; i < count; ++i) by_rank[rank_of(marks_at(block.series_at[i]))].push_back(i);
  std::vector<ReadingBlock> pieces;
  for (const std::vector<uint32_t>& indexes : by_rank)
    if (!indexes.empty()) finish(pieces.emplace_back(select_series(block, indexes)));
  return pieces;
}

std::vector<LateSeries> TimestampPolicy::place_copy(const ReadingBlock& block) {
  MUST(block.stamp.by == StampedBy::statement);
  std::vector<LateSeries> late;
  if (!block.marks.orders_later_writes()) return late;
  const NodeTime now = time();
  for (uint32_t i = 0; i < block.series.size(); ++i)
    if (const auto needed = order_.needed_by(block.series[i].token, {newest_of_series(block, i), block.marks}, now))
      late.push_back({i, *needed});
  for (size_t i = 0; i < block.series.size(); ++i)
    order_.record(block.series[i].token, {newest_of_series(block, i), block.marks});
  const Timestamp newest = block.newest_timestamp();
  advance_stamps({newest, block.marks});
  if (block.marks.ahead) note_stored_ahead(newest, clock_, stamps_);
  return late;
}

void TimestampPolicy::advance_stamps(const WriteOrder::Placed& write) {
  if (write.marks.by_clock) stamps_.note(write.at);
  if (write.marks.ahead) stamps_.note_ahead(write.at);
}

}  // namespace ringlet
