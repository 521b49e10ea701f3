// The stored fragments and the mutation's rows are both in the order of their positions, so one pass compares them.
#include "core/features/ingest/future_data.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/timestamps.h"
#include "core/time/stamps.h"

namespace ringlet::ingest {
namespace {

constexpr Duration kBetweenCounts = seconds(1), kUncounted = seconds(61), kRingRepair = seconds(3600);
constexpr int64_t kStepMicros = 1'000'000;

int64_t offset_of(Instant now, Timestamp wall) { return wall.raw - now.nanos / 1000; }

// Every write repeats the tags of its series, and loses nothing to a stored cell that has the same value for at least as long.
Timestamp newest_conflict(BytesView written, BytesView stored) {
  RowReader ours(written), theirs(stored);
  Timestamp newest = theirs.deletion().at;
  CellView other;
  bool has_other = theirs.next(other);
  for (CellView cell; ours.next(cell);) {
    while (has_other && other.column.raw < cell.column.raw) has_other = theirs.next(other);
    if (!has_other || other.column != cell.column) continue;
    const bool is_same = other.kind != CellKind::tombstone && other.value == cell.value && other.local >= cell.local;
    if (!is_same) newest = std::max(newest, other.at);
  }
  return newest;
}

// For each row of the mutation, and last for its static row, the newest stored timestamp that competes with it.
std::vector<Timestamp> rivals_of(const Mutation& mutation, const FragmentPage& stored) {
  const std::vector<RowWrite>& rows = mutation.rows;
  std::vector<Timestamp> rivals(rows.size() + 1, kNoTimestamp);
  Timestamp partition = kNoTimestamp, range = kNoTimestamp;
  size_t next = 0;
  Fragment fragment;
  for (PageReader page(stored); !page.at_end();) {
    page.next(fragment);
    if (fragment.kind == Fragment::Kind::partition) {
      partition = fragment.deletion.at;
    } else if (fragment.kind == Fragment::Kind::static_row) {
      if (!mutation.static_row.empty()) rivals.back() = newest_conflict(mutation.static_row, fragment.row);
    } else {
      while (next < rows.size() && rows[next].position < fragment.position) rivals[next++] = range;
      if (fragment.kind == Fragment::Kind::marker)
        range = fragment.after.at;
      else if (next < rows.size() && rows[next].position == fragment.position)
        rivals[next++] = std::max(range, newest_timestamp_of_row(fragment.row));
    }
  }
  while (next < rows.size()) rivals[next++] = range;
  for (Timestamp& rival : rivals) rival = std::max(rival, partition);
  return rivals;
}

}  // namespace

// Clocks that differ a little must not cause reads. Beyond that, `ordered` may belong to another partition than `newest`.
bool HeldWrites::may_hide(Timestamp at) const {
  return newest >= at && (newest > ordered || newest.raw - kClockStepMicros > at.raw);
}

FutureWatch::FutureWatch(Instant now, Timestamp wall, bool has_data)
    : offset_us_(offset_of(now, wall)), count_at_(now), on_until_(has_data ? kNever : now), all_until_(now) {}

bool FutureWatch::has_stepped_back(Instant now, Timestamp wall) const {
  return offset_of(now, wall) < offset_us_ - kStepMicros;
}

void FutureWatch::counted(Instant now, Timestamp wall, uint64_t future_files, bool is_trusted_in_ring) {
  if (future_files > 0 && is_trusted_in_ring)
    all_until_ = kNever;
  else if (all_until_ == kNever)
    all_until_ = now + kRingRepair;
  if (future_files > 0)
    on_until_ = kNever;
  else if (on_until_ == kNever || has_stepped_back(now, wall))
    on_until_ = now + kUncounted;
  offset_us_ = offset_of(now, wall);
  count_at_ = now + kBetweenCounts;
}

// A timestamp that the node would not choose itself is final, so that the order of other writes does not follow it into the future.
Status Outranked::restamp(Timestamp proposed) {
  if (by.raw == INT64_MAX)
    return fail(Errc::invalid,
                "the row holds data with the highest possible write timestamp: run `ringlet clock repair`");
  const WriteStamp stamp = proposed > by ? WriteStamp{.at = proposed, .by = StampedBy::node}
                                         : WriteStamp{.at = Timestamp{by.raw + 1}, .by = StampedBy::statement};
  move_timestamps(mutation, mutation.stamp.at, stamp.at);
  mutation.stamp = stamp;
  return {};
}

std::optional<Outranked> take_outranked(Mutation& mutation, const FragmentPage& stored) {
  MUST(mutation.ranges.empty() && mutation.partition_deletion.none());
  const Timestamp at = mutation.stamp.at;
  if (newest_in(stored) < at) return std::nullopt;
  const std::vector<Timestamp> rivals = rivals_of(mutation, stored);
  Outranked outranked{{.table = mutation.table,
                       .schema = mutation.schema,
                       .token = mutation.token,
                       .partition_key = mutation.partition_key,
                       .stamp = mutation.stamp},
                      std::ranges::max(rivals)};
  if (rivals.back() >= at) outranked.mutation.static_row = std::exchange(mutation.static_row, {});
  std::vector<RowWrite> rows = std::exchange(mutation.rows, {});
  for (size_t i = 0; i < rows.size(); ++i)
    (rivals[i] >= at ? outranked.mutation : mutation).rows.push_back(std::move(rows[i]));
  if (outranked.mutation.empty()) return std::nullopt;
  return outranked;
}

}  // namespace ringlet::ingest
