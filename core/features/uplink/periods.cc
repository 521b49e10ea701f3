// Moves periods between their states, and decides when their rows count as lost.
#include "core/features/uplink/periods.h"

#include <algorithm>
#include <tuple>

#include "core/base/must.h"
#include "core/storage/table_removals.h"

namespace ringlet {
namespace {

using PeriodState = UplinkPeriod::State;

constexpr uint64_t kSlicesOfFile = 32;
constexpr uint64_t kWithheldSliceSeconds = 60;
constexpr uint64_t kHourSeconds = 3600;
constexpr int64_t kSecondMicros = 1'000'000, kClockSlackMicros = 60 * kSecondMicros;

// Only periods of one kind can be merged.
auto kind_of(const UplinkPeriod& period) { return std::tie(period.table, period.state, period.is_copy); }

uint64_t micros_between(Timestamp from, Timestamp to) {
  return to <= from ? 0 : static_cast<uint64_t>(to.raw) - static_cast<uint64_t>(from.raw);
}

void count_as_lost(UplinkPeriod& period, UplinkLosses& losses) {
  if (period.rows.rows > 0) losses.add(period.rows);
  period.rows.rows = 0;
}

}  // namespace

UplinkPeriod period_of_row(const TableId& table, const RowTimes& times, bool counts) {
  return {.table = table,
          .rows = {counts ? 1U : 0U, times.oldest, times.newest},
          .expires = times.expires,
          .deleted = times.deleted};
}

void PeriodSlicer::add(const UplinkPeriod& row) {
  const uint64_t width = (micros_between(range_.first, range_.last) / kSlicesOfFile) + 1;
  const uint64_t slice = std::min(kSlicesOfFile, micros_between(range_.first, row.rows.first) / width);
  if (const auto [at, is_new] = slices_.try_emplace({slice, row.deleted != kNoExpiry}, row); !is_new)
    at->second.add(row);
}

std::vector<UplinkPeriod> PeriodSlicer::periods() const {
  std::vector<UplinkPeriod> all;
  all.reserve(slices_.size());
  for (const auto& [key, period] : slices_) all.push_back(period);
  return all;
}

// --- periods come and go ------------------------------------------------------------------------------------------------

void PeriodLedger::add(const UplinkPeriod& period) {
  MUST(period.state != PeriodState::in_pass);  // the pass may be past its rows
  if (period.rows.first > period.rows.last) return;
  while (stored_.all.size() >= kUplinkPeriodsMax) {
    const size_t before = stored_.all.size();
    merge_closest();
    if (stored_.all.size() == before) break;  // the next review removes those of dropped tables
  }
  stored_.all.push_back(period);
}

// A merge makes rows count as lost with their neighbor's, and reach the age limit with them. So it takes periods of the same age if there
// are any, and otherwise few rows of about the same age.
void PeriodLedger::merge_closest() {
  std::vector<UplinkPeriod>& all = stored_.all;
  std::ranges::sort(all, [](const UplinkPeriod& a, const UplinkPeriod& b) {
    return kind_of(a) != kind_of(b) ? kind_of(a) < kind_of(b) : a.rows.first < b.rows.first;
  });
  auto best = all.end();
  std::pair least{true, UINT64_MAX};
  for (auto at = all.begin(); at + 1 != all.end(); ++at) {
    const UplinkPeriod& next = at[1];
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

void PeriodLedger::withhold(UplinkPeriod row) {
  MUST(!stored_.missing_columns.empty());
  row.state = PeriodState::awaits_columns;
  row.is_for_columns = true;
  UplinkPeriod* const last = stored_.all.empty() ? nullptr : &stored_.all.back();
  if (last != nullptr && kind_of(*last) == kind_of(row) && last->rows.rows > 0 &&
      last->waited_seconds < kWithheldSliceSeconds)
    last->add(row);
  else
    add(row);
}

// A pass withholds the columns that are still missing again, so periods need not know which columns they wait for.
bool PeriodLedger::set_missing_columns(std::vector<std::string> names) {
  std::ranges::sort(names);
  if (names == stored_.missing_columns) return false;
  if (!std::ranges::includes(names, stored_.missing_columns))
    for (UplinkPeriod& period : stored_.all)
      if (period.state == PeriodState::awaits_columns) period.state = PeriodState::due;
  if (!std::ranges::includes(stored_.missing_columns, names)) stored_.missing_seconds = 0;
  stored_.missing_columns = std::move(names);
  return true;
}

void PeriodLedger::pass_time(uint64_t seconds) {
  for (UplinkPeriod& period : stored_.all) period.waited_seconds += seconds;
  if (!is_empty()) stored_.missing_seconds += seconds;
}

// A longer grace does not bring back the tombstones that were purged under a shorter one.
bool PeriodLedger::note_grace(uint64_t seconds) {
  if (seconds >= stored_.grace_seconds) return false;
  stored_.grace_seconds = seconds;
  return true;
}

PeriodLedger::Losses PeriodLedger::review(const Facts& facts) {
  UplinkLosses owed = waiting();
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

  const auto is_gone = [&facts](const UplinkPeriod& period) { return period.table != facts.table; };
  const auto is_old = [&facts](const UplinkPeriod& period) {
    const uint64_t open_seconds = period.is_for_columns ? kWithheldSliceSeconds : 0;  // rows joined it for so long
    return !period.is_copy &&
           period.waited_seconds - std::min(period.waited_seconds, open_seconds) > facts.keep_seconds;
  };
  const Seconds gc_before{
      stored_.grace_seconds > UINT32_MAX ? INT64_MIN : facts.now.raw - static_cast<int64_t>(stored_.grace_seconds)};
  for (UplinkPeriod& period : stored_.sent) period.is_doubted |= period.deleted <= gc_before;
  Losses losses;
  for (UplinkPeriod& period : stored_.all) {
    const Timestamp first = period.rows.first;
    if (is_old(period)) count_as_lost(period, losses.aged);
    if (period.expires <= facts.now) count_as_lost(period, losses.expired);
    if (is_gone(period) || first < facts.horizon || first <= stored_.doubted_through || period.deleted <= gc_before)
      count_as_lost(period, losses.removed);
    if (period.state == PeriodState::in_pass && (is_gone(period) || is_old(period))) void_pass();
  }
  std::erase_if(stored_.all, [&](const UplinkPeriod& period) { return is_gone(period) || is_old(period); });
  if (!has(PeriodState::in_pass)) stored_.cursor = {};
  if (facts.is_clock_trusted) cover_lowered_timestamps(facts.now);
  return losses;
}

// An operator can lower the table's future timestamps to the present. Those rows are then somewhere between their arrival and their period.
void PeriodLedger::cover_lowered_timestamps(Seconds now) {
  const Timestamp present{now.raw * kSecondMicros};
  const auto awaits = [](const UplinkPeriod& period) { return period.state == PeriodState::awaits_columns; };
  for (UplinkPeriod period : std::vector(stored_.all)) {
    const auto covers = [&](const UplinkPeriod& other) {
      return other.rows.first <= present && other.rows.last >= period.rows.last && awaits(other) == awaits(period);
    };
    if (period.rows.last.raw <= present.raw + kClockSlackMicros || std::ranges::any_of(stored_.all, covers)) continue;
    period.rows.rows = 0;
    period.rows.first.raw =
        present.raw - (static_cast<int64_t>(period.waited_seconds) * kSecondMicros) - kClockSlackMicros;
    if (!awaits(period)) period.state = PeriodState::due;
    add(period);
  }
}

// --- the pass -----------------------------------------------------------------------------------------------------------

void PeriodLedger::begin_pass() {
  for (UplinkPeriod& period : stored_.all)
    if (period.state == PeriodState::due) period.state = PeriodState::in_pass;
  stored_.cursor = {};
  settled_ = 0;
  void_pass();
}

void PeriodLedger::end_pass() {
  std::erase_if(stored_.all, [](const UplinkPeriod& period) { return period.state == PeriodState::in_pass; });
  stored_.cursor = {};
  settled_ = 0;
  void_pass();
}

bool PeriodLedger::has(PeriodState state) const {
  return std::ranges::find(stored_.all, state, &UplinkPeriod::state) != stored_.all.end();
}

std::vector<UplinkPeriod> PeriodLedger::in_state(PeriodState state) const {
  std::vector<UplinkPeriod> found = stored_.all;
  std::erase_if(found, [state](const UplinkPeriod& period) { return period.state != state; });
  return found;
}

UplinkLosses PeriodLedger::rows_in(PeriodState state) const {
  UplinkLosses rows;
  for (const UplinkPeriod& period : stored_.all)
    if (period.state == state) rows.add(period.rows);
  return rows;
}

UplinkLosses PeriodLedger::waiting() const {
  UplinkLosses rows = rows_in(PeriodState::in_pass);
  rows.rows -= std::min(rows.rows, settled_);
  rows.add(rows_in(PeriodState::due));
  rows.add(rows_in(PeriodState::awaits_columns));
  return rows;
}

Timestamp PeriodLedger::needed_from(Timestamp queued) const {
  Timestamp oldest{INT64_MAX};
  if (stored_.missing_seconds >= kMissingColumnsHoldSeconds) return oldest;
  if (!stored_.missing_columns.empty()) oldest = queued;
  for (const UplinkPeriod& period : stored_.all)
    if (period.is_for_columns || !stored_.missing_columns.empty()) oldest = std::min(oldest, period.rows.first);
  return oldest;
}

}  // namespace ringlet
