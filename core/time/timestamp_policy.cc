// Each call reads the wall clock once for WriteOrder.
#include "core/time/timestamp_policy.h"

#include <cstdlib>

#include "core/data/horizons.h"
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

void TimestampPolicy::advance_stamps(const WriteOrder::Placed& write) {
  if (write.marks.by_clock) stamps_.note(write.at);
  if (write.marks.ahead) stamps_.note_ahead(write.at);
}

}  // namespace ringlet
