// The part of Rollups that tells corrections from housekeeping (rollup_housekeeping.h), and keeps the list of the windows that it left.
//
// Always holds
//   - a deleted range or partition costs a few reads for each series, however many windows it covers
//   - a listed span is checked again from both ends, so it shrinks once any node has recomputed its windows, or they are gone
#include <algorithm>

#include "core/data/identifier.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

constexpr size_t kDeletionRunsMax = 1024;  // further series share one
constexpr Duration kDeletionWaitMost = seconds(3600);
constexpr Duration kReviewEvery = seconds(60);
constexpr size_t kSpansReviewedAtOnce = 16;
constexpr int64_t kWindowsReviewedAtOnce = 200;  // at each end of a span, while they turn out to be recomputed

// Target tables have no tombstones to speak of. If one does, no later attempt would get past them.
Status unless_tombstones(Status status) {
  return !status && status.error().code == Errc::tombstones ? Status{} : status;
}

// The cells of `key` that identify its series in every partition.
Cells series_identity(const Rollup& rollup, const Cells& key) {
  Cells identity;
  for (const size_t cell : rollup.identity_cells) identity.push_back(key[cell]);
  return identity;
}

Cells window_span_markers(const std::vector<Bytes>& series, int64_t first_ms, int64_t last_ms) {
  Cells markers(series.begin(), series.end());
  markers.insert(markers.end(), {number_bytes(first_ms), number_bytes(last_ms)});
  return markers;
}

}  // namespace

// --- deletions in the log -----------------------------------------------------------------------------------------------

void Rollups::note_run(const Rollup& rollup, Work& work, const Cells& key, int64_t ticks, int64_t written_us) {
  const int64_t now_us = node_.env().clock.wall().raw;
  Cells identity = series_identity(rollup, key);
  if (work.runs.size() >= kDeletionRunsMax && !work.runs.contains(identity)) identity.clear();
  // The timestamp may be by another clock, but the deletion came after the last read of the log.
  const int64_t earliest = work.unread_from == kNoTimestamp ? now_us : std::min(work.unread_from.raw, now_us);
  work.runs[identity].note(ticks, std::clamp(written_us, earliest, now_us));
}

Task<Status> Rollups::note_range(const Rollup& rollup, Work& work, const DeletedRange& range) {
  if (range.series.size() < rollup.leading_columns())
    co_return unless_tombstones(co_await note_whole_series(rollup, work, range));
  const std::optional<int64_t> first = range.from ? rollup.window_of(*range.from) : std::nullopt,
                               last = range.to ? rollup.window_of(*range.to) : std::nullopt;
  if ((range.from && !first && *range.from > 0) || (range.to && !last && *range.to < 0)) co_return Status{};
  LeftSpan span{range.series, range.reason, first.value_or(INT64_MIN), last.value_or(INT64_MAX)};
  // Only the window in which the range begins can have older readings.
  if (first && rollup.ticks_of(*first).first < *range.from) {
    CO_TRY_STATUS(unless_tombstones(co_await note_stored(rollup, work, range.series, *first, *first, &range)));
    span.first_ms += rollup.every_ms;
  }
  if (span.first_ms > span.last_ms) co_return Status{};
  const Result<bool> has_windows = co_await trim_to_stored(rollup, span);
  if (!has_windows) co_return unless_tombstones(fail(has_windows.error()));
  if (!*has_windows) co_return Status{};
  left_[rollup.target->id].add(span, rollup.every_ms);
  // The range may have missed all readings of its last window.
  co_return unless_tombstones(co_await note_stored(rollup, work, span.series, span.last_ms, span.last_ms));
}

Task<Status> Rollups::note_whole_series(const Rollup& rollup, Work& work, const DeletedRange& range) {
  const series::Columns columns = rollup.target->star();
  const auto name = [&columns](size_t i) { return quote_if_needed(columns[i]->name); };
  std::string leading, where;
  Cells markers(range.series.begin(), range.series.end());
  for (size_t i = 0; i < rollup.leading_columns(); ++i) leading += (i == 0 ? "" : ", ") + name(i);
  for (size_t i = 0; i < range.series.size(); ++i) where += (i == 0 ? "" : " AND ") + name(i) + " = ?";
  for (const auto& [comparison, value] : range.next_column) {
    where += " AND " + name(range.series.size()) + comparison + "?";
    markers.emplace_back(value);
  }
  const std::string time = name(rollup.leading_columns());
  const std::string select = "SELECT " + leading + ", min(" + time + "), max(" + time + ") FROM " + rollup.target_name +
                             " WHERE " + where + " GROUP BY " + leading;
  Page page;
  do {
    CO_TRY(page, co_await query(select, markers, page.next));
    for (const Cells& row : page.rows)
      if (row.back())
        left_[rollup.target->id].add(
            {rollup.leading_cells(row), range.reason, number_in(row.end()[-2]), number_in(row.back())},
            rollup.every_ms);
  } while (page.next);
  work.next_review = {};
  co_return Status{};
}

// Narrows the span to the windows that the target has. False: it has none.
Task<Result<bool>> Rollups::trim_to_stored(const Rollup& rollup, LeftSpan& span) {
  const Cells markers = window_span_markers(span.series, span.first_ms, span.last_ms);
  CO_TRY(const Page first, co_await query(rollup.select_first_window, markers));
  if (first.rows.empty()) co_return false;
  CO_TRY(const Page last, co_await query(rollup.select_last_window, markers));
  if (last.rows.empty()) co_return false;
  span.first_ms = number_in(first.rows.front().back());
  span.last_ms = number_in(last.rows.front().back());
  co_return rollup.is_beginning(span.first_ms) && rollup.is_beginning(span.last_ms);
}

// Makes the stored windows of that time pending: for `range`, or else only to see whether they match the source.
Task<Status> Rollups::note_stored(const Rollup& rollup, Work& work, const std::vector<Bytes>& series, int64_t first_ms,
                                  int64_t last_ms, const DeletedRange* range) {
  const Cells markers = window_span_markers(series, first_ms, last_ms);
  Page page;
  do {
    CO_TRY_STATUS(co_await make_room(rollup, work));
    CO_TRY(page, co_await query(rollup.select_windows, markers, page.next));
    for (const Cells& key : page.rows) {
      if (!rollup.is_beginning(number_in(key.back()))) continue;
      Pending& pending = pending_for(rollup, work, key, number_in(key.back()), range == nullptr);
      pending.has_all_neighbors = true;
      if (range == nullptr) continue;
      pending.removals.note_range(*range->from);
      note_run(rollup, work, key, *range->from, range->written_us);
    }
  } while (page.next);
  co_return Status{};
}

// --- the decision -------------------------------------------------------------------------------------------------------

Task<Result<bool>> Rollups::has_reading_before(const Rollup& rollup, const Cells& key, int64_t ticks) {
  Cells own(key.begin(), key.begin() + static_cast<ptrdiff_t>(rollup.series_columns)),
      any = series_identity(rollup, key);
  own.emplace_back(number_bytes(ticks));
  any.emplace_back(number_bytes(ticks));
  for (const bool is_elsewhere : {false, true}) {
    const std::string& select = is_elsewhere ? rollup.select_earlier_elsewhere : rollup.select_earlier;
    const Cells& markers = is_elsewhere ? any : own;
    for (std::optional<Bytes> next; !select.empty();) {
      Result<Page> page = co_await query(select, markers, next);
      // A search that no later attempt would finish leaves the window, which destroys nothing.
      if (!page && (page.error().code == Errc::tombstones || (is_elsewhere && page.error().code == Errc::timeout)))
        co_return false;
      if (!page) co_return fail(page.error());
      if (!page->rows.empty()) co_return true;
      next = std::move(page->next);
      if (!next) break;
    }
  }
  co_return false;
}

// For a stored window that has lost readings, and has deletions of rows. `remains` lacks only `has_earlier`.
Task<Result<Rollups::Judgement>> Rollups::judge(const Rollup& rollup, Work& work, const Pending& pending,
                                                const Cells& key, Remains remains, bool may_wait) {
  const Cells identity = series_identity(rollup, key);
  const auto own_run = work.runs.find(identity);
  const auto run = own_run != work.runs.end() ? own_run : work.runs.find(Cells());
  if (reason_to_leave(pending.removals, remains) == LeftReason::housekeeping) {
    // One search from the newest deletion answers for all windows of a job.
    const int64_t beginning = rollup.ticks_of(pending.beginning_ms).first;
    const int64_t newest = own_run == work.runs.end() ? beginning : std::max(beginning, own_run->second.newest_ticks());
    const auto known = work.none_before.find(identity);
    remains.has_earlier = known == work.none_before.end() || known->second < beginning;
    for (const int64_t before : {newest, beginning}) {
      if (!remains.has_earlier) break;
      CO_TRY(remains.has_earlier, co_await has_reading_before(rollup, key, before));
      if (!remains.has_earlier) work.none_before[identity] = before;
      if (before == beginning) break;
    }
  }
  Judgement judgement{.leaves = reason_to_leave(pending.removals, remains)};
  const Clock& clock = node_.env().clock;
  if (judgement.leaves || run == work.runs.end()) co_return judgement;
  const int64_t pause_end_us = run->second.ends_at(rollup.every_ms);
  if (pause_end_us <= clock.wall().raw || (work.is_hurried && !run->second.goes_backward())) co_return judgement;
  if (may_wait && clock.now() < pending.latest + kDeletionWaitMost) {
    judgement.waits = true;
    work.waits_until_us = std::min(work.waits_until_us.value_or(pause_end_us), pause_end_us);
  } else if (run->second.goes_backward()) {
    judgement.leaves = LeftReason::housekeeping;
  }
  co_return judgement;
}

// --- the list -----------------------------------------------------------------------------------------------------------

Task<Status> Rollups::review_left(const Rollup& rollup, Work& work) {
  const Instant now = node_.env().clock.now();
  if (now < work.next_review && !work.has_found_recomputed) co_return Status{};
  work.next_review = now + kReviewEvery;
  const int64_t depth_ms =
      std::exchange(work.has_found_recomputed, false) ? kWindowsReviewedAtOnce * rollup.every_ms : 0;
  std::vector<LeftSpan> spans;
  for (const auto& all = left_[rollup.target->id].spans; spans.size() < std::min(all.size(), kSpansReviewedAtOnce);)
    spans.push_back(all[work.reviewed++ % all.size()]);
  for (const LeftSpan& span : spans) {
    if (span.series.size() != rollup.leading_columns()) continue;
    LeftSpan stored = span;
    const Result<bool> has_windows = co_await trim_to_stored(rollup, stored);
    if (!has_windows) co_return unless_tombstones(fail(has_windows.error()));
    const auto forget = [&](int64_t first_ms, int64_t last_ms) {
      if (first_ms <= last_ms) left_[rollup.target->id].remove(span.series, first_ms, last_ms, rollup.every_ms);
    };
    if (!*has_windows) {
      forget(span.first_ms, span.last_ms);
      continue;
    }
    forget(span.first_ms, stored.first_ms - rollup.every_ms);
    forget(stored.last_ms + rollup.every_ms, span.last_ms);
    const int64_t reach_ms = std::min(depth_ms, stored.last_ms - stored.first_ms);
    for (const int64_t from : {stored.first_ms, stored.last_ms - reach_ms})
      CO_TRY_STATUS(unless_tombstones(co_await note_stored(rollup, work, span.series, from, from + reach_ms)));
  }
  co_return Status{};
}

}  // namespace ringlet
