// Moves ranges between their states, and decides when their rows count as lost.
#include "core/features/uplink/backlog/backfill.h"

#include <algorithm>
#include <tuple>

#include "core/base/must.h"
#include "core/storage/table_removals.h"

namespace ringlet {
namespace {

using RangeState = WriteRange::State;

constexpr uint64_t kRangesOfFile = 32;
constexpr uint64_t kWithheldRangeSeconds = 60;
constexpr uint64_t kHourSeconds = 3600;
constexpr int64_t kSecondMicros = 1'000'000, kClockSlackMicros = 60 * kSecondMicros;

// Only ranges of one kind can be merged.
auto kind_of(const WriteRange& range) { return std::tie(range.table, range.state, range.is_copy); }

uint64_t micros_between(Timestamp from, Timestamp to) {
  return to <= from ? 0 : static_cast<uint64_t>(to.raw) - static_cast<uint64_t>(from.raw);
}

void count_as_lost(WriteRange& range, RowSpan& losses) {
  if (range.rows.rows > 0) losses.add(range.rows);
  range.rows.rows = 0;
}

}  // namespace

WriteRange range_of_row(const TableId& table, const RowTimes& times, bool counts) {
  return {.table = table,
          .rows = {counts ? 1U : 0U, times.oldest, times.newest},
          .expires = times.expires,
          .deleted = times.deleted};
}

void RangeSplitter::add(const WriteRange& row) {
  const uint64_t width = (micros_between(range_.first, range_.last) / kRangesOfFile) + 1;
  const uint64_t index = std::min(kRangesOfFile, micros_between(range_.first, row.rows.first) / width);
  if (const auto [at, is_new] = ranges_.try_emplace({index, row.deleted != kNoExpiry}, row); !is_new)
    at->second.add(row);
}

std::vector<WriteRange> RangeSplitter::ranges() const {
  std::vector<WriteRange> all;
  all.reserve(ranges_.size());
  for (const auto& [key, range] : ranges_) all.push_back(range);
  return all;
}

// --- ranges come and go ------------------------------------------------------------------------------------------------

void BackfillLedger::add(const WriteRange& range) {
  MUST(range.state != RangeState::in_scan);  // the scan may be past its rows
  if (range.rows.first > range.rows.last) return;
  while (stored_.all.size() >= kBackfillRangesMax) {
    const size_t before = stored_.all.size();
    merge_closest();
    if (stored_.all.size() == before) break;  // the next review removes those of dropped tables
  }
  stored_.all.push_back(range);
}

// A merge makes rows count as lost with their neighbor's, and reach the age limit with them. So it takes ranges of the same age if there
// are any, and otherwise few rows of about the same age.
void BackfillLedger::merge_closest() {
  std::vector<WriteRange>& all = stored_.all;
  std::ranges::sort(all, [](const WriteRange& a, const WriteRange& b) {
    return kind_of(a) != kind_of(b) ? kind_of(a) < kind_of(b) : a.rows.first < b.rows.first;
  });
  auto best = all.end();
  std::pair least{true, UINT64_MAX};
  for (auto at = all.begin(); at + 1 != all.end(); ++at) {
    const WriteRange& next = at[1];
    const auto [younger, older] = std::minmax(at->waited_seconds, next.waited_seconds);
    const std::pair cost{older != younger,
                         (1 + at->rows.rows + next.rows.rows) * (1 + ((older - younger) / kHourSeconds))};
    if (kind_of(*at) != kind_of(next) || cost >= least) continue;
    best = at;
    least = cost;
  }
  if (best == all.end()) return;
  best->add(best[1]);
  all.erase(best + 1);
}

void BackfillLedger::withhold(WriteRange row) {
  MUST(!stored_.missing_columns.empty());
  row.state = RangeState::awaits_columns;
  row.is_for_columns = true;
  WriteRange* const last = stored_.all.empty() ? nullptr : &stored_.all.back();
  if (last != nullptr && kind_of(*last) == kind_of(row) && last->rows.rows > 0 &&
      last->waited_seconds < kWithheldRangeSeconds)
    last->add(row);
  else
    add(row);
}

// A scan withholds the columns that are still missing again, so ranges need not know which columns they wait for.
bool BackfillLedger::set_missing_columns(std::vector<std::string> names) {
  std::ranges::sort(names);
  if (names == stored_.missing_columns) return false;
  if (!std::ranges::includes(names, stored_.missing_columns))
    for (WriteRange& range : stored_.all)
      if (range.state == RangeState::awaits_columns) range.state = RangeState::due;
  if (!std::ranges::includes(stored_.missing_columns, names)) stored_.missing_seconds = 0;
  stored_.missing_columns = std::move(names);
  return true;
}

void BackfillLedger::pass_time(uint64_t seconds) {
  for (WriteRange& range : stored_.all) range.waited_seconds += seconds;
  if (!is_empty()) stored_.missing_seconds += seconds;
}

// A longer grace does not bring back the tombstones that were purged under a shorter one.
bool BackfillLedger::note_grace(uint64_t seconds) {
  if (seconds >= stored_.grace_seconds) return false;
  stored_.grace_seconds = seconds;
  return true;
}

BackfillLedger::Losses BackfillLedger::review(const Facts& facts) {
  RowSpan owed = waiting();
  owed.add(facts.queued);
  const bool has_removal = !facts.removal_mark.empty() && facts.removal_mark != stored_.removal_mark;
  if (has_removal) {
    const Timestamp removed =
        removed_through(std::exchange(stored_.removal_mark, facts.removal_mark), facts.removal_mark);
    stored_.doubted_through = std::max(stored_.doubted_through, std::min(owed.last, removed));
    doubt_sent(removed);
  }
  if (facts.has_lost_rows || facts.truncated_through > stored_.truncated_through) doubt_sent(Timestamp{INT64_MAX});
  if (owed.first > owed.last) {
    stored_.doubted_through = kNoTimestamp;
    stored_.grace_seconds = UINT64_MAX;
  } else if (facts.has_lost_rows || facts.truncated_through > stored_.truncated_through) {
    stored_.doubted_through = std::max(stored_.doubted_through, owed.last);
  }
  note_grace(facts.grace_seconds);
  stored_.truncated_through = std::max(stored_.truncated_through, facts.truncated_through);

  const auto is_gone = [&facts](const WriteRange& range) { return range.table != facts.table; };
  const auto is_old = [&facts](const WriteRange& range) {
    const uint64_t open_seconds = range.is_for_columns ? kWithheldRangeSeconds : 0;  // rows joined it for so long
    return !range.is_copy && range.waited_seconds - std::min(range.waited_seconds, open_seconds) > facts.keep_seconds;
  };
  const Seconds gc_before{
      stored_.grace_seconds > UINT32_MAX ? INT64_MIN : facts.now.raw - static_cast<int64_t>(stored_.grace_seconds)};
  for (WriteRange& range : stored_.sent) range.is_doubted |= range.deleted <= gc_before;
  Losses losses;
  for (WriteRange& range : stored_.all) {
    const Timestamp first = range.rows.first;
    if (is_old(range)) count_as_lost(range, losses.aged);
    if (range.expires <= facts.now) count_as_lost(range, losses.expired);
    if (is_gone(range) || first < facts.horizon || first <= stored_.doubted_through || range.deleted <= gc_before)
      count_as_lost(range, losses.removed);
    if (range.state == RangeState::in_scan && (is_gone(range) || is_old(range))) void_scan();
  }
  std::erase_if(stored_.all, [&](const WriteRange& range) { return is_gone(range) || is_old(range); });
  if (!has(RangeState::in_scan)) stored_.cursor = {};
  if (facts.is_clock_trusted) cover_lowered_timestamps(facts.now);
  return losses;
}

// An operator can lower the table's future timestamps to the present. Those rows are then somewhere between their arrival and their range.
void BackfillLedger::cover_lowered_timestamps(Seconds now) {
  const Timestamp present{now.raw * kSecondMicros};
  const auto awaits = [](const WriteRange& range) { return range.state == RangeState::awaits_columns; };
  for (WriteRange range : std::vector(stored_.all)) {
    const auto covers = [&](const WriteRange& other) {
      return other.rows.first <= present && other.rows.last >= range.rows.last && awaits(other) == awaits(range);
    };
    if (range.rows.last.raw <= present.raw + kClockSlackMicros || std::ranges::any_of(stored_.all, covers)) continue;
    range.rows.rows = 0;
    range.rows.first.raw =
        present.raw - (static_cast<int64_t>(range.waited_seconds) * kSecondMicros) - kClockSlackMicros;
    if (!awaits(range)) range.state = RangeState::due;
    add(range);
  }
}

// --- the scan -----------------------------------------------------------------------------------------------------------

void BackfillLedger::begin_scan() {
  for (WriteRange& range : stored_.all)
    if (range.state == RangeState::due) range.state = RangeState::in_scan;
  stored_.cursor = {};
  settled_ = 0;
  void_scan();
}

void BackfillLedger::end_scan() {
  MUST(has(RangeState::in_scan));
  std::erase_if(stored_.all, [](const WriteRange& range) { return range.state == RangeState::in_scan; });
  stored_.cursor = {};
  settled_ = 0;
  void_scan();
}

bool BackfillLedger::has(RangeState state) const {
  return std::ranges::find(stored_.all, state, &WriteRange::state) != stored_.all.end();
}

std::vector<WriteRange> BackfillLedger::in_state(RangeState state) const {
  std::vector<WriteRange> found = stored_.all;
  std::erase_if(found, [state](const WriteRange& range) { return range.state != state; });
  return found;
}

RowSpan BackfillLedger::rows_in(RangeState state) const {
  RowSpan rows;
  for (const WriteRange& range : stored_.all)
    if (range.state == state) rows.add(range.rows);
  return rows;
}

RowSpan BackfillLedger::waiting() const {
  RowSpan rows = rows_in(RangeState::in_scan);
  rows.rows -= std::min(rows.rows, settled_);
  rows.add(rows_in(RangeState::due));
  rows.add(rows_in(RangeState::awaits_columns));
  return rows;
}

Timestamp BackfillLedger::needed_from(Timestamp queued) const {
  Timestamp oldest{INT64_MAX};
  if (stored_.missing_seconds >= kMissingColumnsHoldSeconds) return oldest;
  if (!stored_.missing_columns.empty()) oldest = queued;
  for (const WriteRange& range : stored_.all)
    if (range.is_for_columns || !stored_.missing_columns.empty()) oldest = std::min(oldest, range.rows.first);
  return oldest;
}

// --- what was sent ------------------------------------------------------------------------------------------------------

// The range that, merged with its successor, covers the shortest time for its age.
static size_t cheapest_to_merge(const std::vector<WriteRange>& sent) {
  constexpr double kFinestSeconds = 600, kMixingPenalty = 4;
  const auto cost = [&sent](size_t i) {
    const uint64_t began = i == 0 ? kSentHistorySeconds : sent[i - 1].waited_seconds;
    const bool are_alike = sent[i].table == sent[i + 1].table && sent[i].is_doubted == sent[i + 1].is_doubted;
    return (static_cast<double>(began) + kFinestSeconds) /
           (static_cast<double>(sent[i + 1].waited_seconds) + kFinestSeconds) * (are_alike ? 1 : kMixingPenalty);
  };
  size_t best = 0;
  for (size_t i = 1; i + 1 < sent.size(); ++i)
    if (cost(i) < cost(best)) best = i;
  return best;
}

void BackfillLedger::note_sent(WriteRange rows, size_t ranges_max) {
  std::vector<WriteRange>& sent = stored_.sent;
  rows.is_doubted = rows.rows.first <= stored_.doubted_through;
  if (!sent.empty() && sent.back().waited_seconds == 0 && sent.back().table == rows.table)
    sent.back().add(rows);
  else
    sent.push_back(rows);
  while (sent.size() > ranges_max) {
    const auto older = sent.begin() + static_cast<ptrdiff_t>(cheapest_to_merge(sent));
    older->waited_seconds = 0;  // the younger age counts
    older->is_doubted |= older->table != older[1].table;
    older[1].add(*older);
    sent.erase(older);
  }
}

void BackfillLedger::age_sent(uint64_t seconds) {
  for (WriteRange& range : stored_.sent) range.waited_seconds += seconds;
}

void BackfillLedger::doubt_sent(Timestamp through) {
  for (WriteRange& range : stored_.sent) range.is_doubted |= range.rows.first <= through;
}

RowSpan BackfillLedger::owe_again(uint64_t seconds) {
  RowSpan lost;
  for (auto& sent = stored_.sent; !sent.empty() && sent.back().waited_seconds <= seconds; sent.pop_back()) {
    WriteRange& range = sent.back();
    if (std::exchange(range.is_doubted, false)) {
      lost.add(range.rows);
      range.rows.rows = 0;
    }
    range.waited_seconds = 0;
    range.is_history = true;
    range.state = WriteRange::State::due;
    add(range);
  }
  if (has(WriteRange::State::in_scan)) begin_scan();  // the target has also lost the rows before the cursor
  return lost;
}

}  // namespace ringlet
