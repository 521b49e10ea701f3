// The part of Rollups that notes which windows have changed, computes them, and writes them in batches.
//
// Always holds
//   - a window stays pending until its batch is written
#include <algorithm>

#include "core/base/checksum.h"
#include "core/catalog/catalog.h"
#include "core/data/change_log.h"
#include "core/data/retention_limits.h"
#include "core/data/text_value.h"
#include "core/features/retention/retention.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

constexpr FormatVersion kTallyLimitsFormat{3};
// Windows that wait, of all roll-ups, take this part of the node's memory; beyond that they are written before they are over, and again.
constexpr size_t kMemoryParts = 64, kWindowBytes = 240;
constexpr int64_t kMicrosPerSecond = 1'000'000;
constexpr int64_t kLikelyFromMs = 31'536'000'000, kLikelyUntilMs = 253'402'300'800'000;  // the years 1971 to 9999
// Of the windows that are computed from one read, and of those that are written together.
constexpr size_t kBatchBytes = 512u << 10, kBatchCellBytes = 256;
constexpr size_t kUnappliedWindowsMax = 64;
// Some clients write nulls in every row. A window that is not over is rarely stored, so few of those are worth their memory.
constexpr size_t kNullRowsOfOpenWindowMax = 4;

Timestamp timestamp_of(int64_t ms) { return Timestamp{std::clamp(ms, INT64_MIN / 1000, INT64_MAX / 1000) * 1000}; }

Bytes window_name(const Rollup& rollup, const Cells& series, int64_t beginning_ms) {
  Bytes name;
  ByteWriter out(name);
  for (size_t i = 0; i < rollup.series_columns; ++i) {
    out.sized_bytes(series[i].value_or(Bytes()));
    if (i + 1 == rollup.leading_columns()) out.big(beginning_ms);
  }
  return name;
}

// The markers of select_window.
Cells window_markers(const Rollup& rollup, BytesView name) {
  Cells key(rollup.series_columns + 1);
  ByteReader in(name);
  for (size_t i = 0; i < rollup.series_columns; ++i) {
    key[i].emplace(in.sized_bytes());
    if (i + 1 == rollup.leading_columns()) key.back().emplace(in.bytes(sizeof(int64_t)));
  }
  return key;
}

// The part of a window's name before its trailing columns.
BytesView shared_part(const Rollup& rollup, BytesView name) {
  ByteReader in(name);
  for (size_t i = 0; i < rollup.leading_columns(); ++i) std::ignore = in.sized_bytes();
  return name.substr(0, name.size() - in.rest().size() + sizeof(int64_t));
}

// Most devices send no fractions of a millisecond.
uint64_t likely_row_hash(const Rollup& rollup, std::span<const std::optional<Bytes>> bound) {
  Cells key(bound.begin(), bound.end());
  const std::span columns = std::span(rollup.source->clustering).last(key.size());
  for (size_t i = 0; i < key.size(); ++i)
    if (!key[i] && &columns[i] == rollup.description.nanos) key[i] = Bytes(sizeof(int32_t), '\0');
  return row_hash(key);
}

struct ChangedInputs {  // sets of column_bit()
  uint64_t set = 0, deleted = 0;
};

ChangedInputs changed_inputs(const Rollup& rollup, std::span<const std::optional<Bytes>> flags) {
  ChangedInputs changed;
  for (const Rollup::Input& input : rollup.inputs) {
    if (std::ranges::any_of(input.reads, [flags](size_t read) { return flags[2 * read].has_value(); }))
      changed.set |= column_bit(input);
    else if (std::ranges::any_of(input.reads, [flags](size_t read) { return flags[(2 * read) + 1].has_value(); }))
      changed.deleted |= column_bit(input);
  }
  return changed;
}

}  // namespace

struct Rollups::Computation {
  Windows::iterator window;
  Cells key;
  int64_t stored_at = 0, stamp = 0;
  ExpiryCheck expiry;
  RollupWindow sum;
  Cells tags = {};
  std::optional<int64_t> oldest = {};  // the ticks of its oldest reading
  bool matches_source = false;         // once it is written
};

struct Rollups::Batch {
  std::vector<Write> writes;
  std::vector<Windows::iterator> windows;  // that are done once those are written
  size_t bytes = 0;
  bool has_deferred = false;  // a window was left out, because it has just been counted as incomplete
  bool may_wait = false;      // for deletions to pause
};

void Rollups::note_change(const Rollup& rollup, Work& work, const Cells& change, Pending& pending) {
  const std::span cells = std::span(change).subspan(rollup.series_columns);
  const int64_t written = number_in(cells[kChangeTimestamp]), ttl = number_in(cells[kChangeTtl]);
  const ChangeOperation operation = operation_of(rollup, change);
  const std::span key = cells.subspan(kChangeFirstKey, rollup.key_cells),
                  flags = cells.subspan(kChangeFirstKey + rollup.key_cells);
  if (operation >= ChangeOperation::row_deletion) {
    pending.removals.note_row(number_in(cells[kChangeTicks]));
    note_run(rollup, work, change, number_in(cells[kChangeTicks]), written);
  }
  const uint64_t row = row_hash(key);
  if (operation == ChangeOperation::row_deletion)
    return pending.deletions.note_deletion(row, SingleDeletions::kAllColumns, written);
  if (operation > ChangeOperation::row_deletion)
    return pending.deletions.note_instant(likely_row_hash(rollup, key), written);
  pending.oldest = std::min(pending.oldest, written);
  pending.newest = std::max(pending.newest, written);
  // A write that was older than max_age when it came holds nothing back, or one writer with a wrong clock would stop retention.
  const auto max_age = static_cast<int64_t>(retention_limits(rollup.source->options).max_age_seconds);
  if (max_age == 0 || work.unread_from == kNoTimestamp || written >= work.unread_from.raw - max_age * kMicrosPerSecond)
    pending.needed_from = std::min(pending.needed_from, Timestamp{written});
  const int64_t now_us = node_.env().clock.wall().raw;
  const auto is_set = [](const auto& cell) { return cell.has_value(); };
  if (ttl != 0 && std::ranges::any_of(flags.subspan(2 * rollup.reads.size()), is_set))
    note_unwatched(work, expiry_of(written, ttl, now_us));
  const ChangedInputs changed = changed_inputs(rollup, flags);
  pending.last_change = row ^ hash64(number_bytes(written), changed.set);
  const bool writes_row = changed.set != 0 || operation == ChangeOperation::insert;
  if (writes_row) {
    pending.expiring.note({row, changed.set, written, ttl}, now_us);
    pending.deletions.note_values(row, changed.set, written);
  }
  const bool is_routine = writes_row && pending.beginning_ms + rollup.every_ms > now_us / 1000;
  pending.deletions.note_deletion(row, changed.deleted, written,
                                  is_routine ? kNullRowsOfOpenWindowMax : SingleDeletions::kRowsMax);
  // The row outlives its own nulls.
  if (writes_row && changed.deleted != 0) pending.deletions.note_values(row, 0, std::min(written, INT64_MAX - 1) + 1);
}

Task<Status> Rollups::make_room(const Rollup& rollup, Work& work) {
  const size_t bytes_max = node_.info().memory_bytes / kMemoryParts / work_.size();
  if (work.windows_bytes > bytes_max) CO_TRY_STATUS(co_await write_windows(rollup, work, false));
  if (work.windows_bytes > bytes_max) CO_TRY_STATUS(co_await write_windows(rollup, work, true));
  co_return Status{};
}

Rollups::Pending& Rollups::pending_for(const Rollup& rollup, Work& work, const Cells& series, int64_t beginning_ms,
                                       bool only_checks) {
  const Bytes window = window_name(rollup, series, beginning_ms);
  const auto [at, is_new] =
      work.windows.try_emplace(window, node_.env().clock.now() + millis(rollup.every_ms + kGraceMs));
  Pending& pending = at->second;
  if (is_new) {
    pending.beginning_ms = beginning_ms;
    pending.is_only_checked = true;
    work.windows_bytes += window.size() + kWindowBytes;
  }
  if (only_checks || !std::exchange(pending.is_only_checked, false)) return pending;
  if (const auto earlier = work.unapplied.extract(window)) pending.deletions = std::move(earlier.mapped().deletions);
  work.windows_bytes += pending.heap_bytes();
  return pending;
}

Task<Status> Rollups::note_windows(const Rollup& rollup, Work& work, const std::vector<Cells>& rows) {
  CO_TRY_STATUS(co_await make_room(rollup, work));
  for (const Cells& row : rows) {
    const std::span cells = std::span(row).subspan(rollup.series_columns);
    const std::optional<Bytes>& time = cells[kChangeTicks];  // a static row has none
    const std::optional<int64_t> beginning = time && !time->empty() ? rollup.window_of(number_in(time)) : std::nullopt;
    if (!beginning) continue;
    if (rollup.has_time_unit)
      (*beginning < kLikelyFromMs || *beginning >= kLikelyUntilMs ? work.has_odd_times : work.has_likely_times) = true;
    Pending& pending = pending_for(rollup, work, row, *beginning, false);
    if (cells.size() > kChangeTimestamp) {
      work.windows_bytes -= pending.heap_bytes();
      note_change(rollup, work, row, pending);
      work.windows_bytes += pending.heap_bytes();
    } else {
      if (work.scans_for.empty())
        pending.unlogged_from = std::min(pending.unlogged_from,
                                         work.scan_needs_from == kNothingNeeded ? kNoTimestamp : work.scan_needs_from);
      // A sensor's clock may be ahead, so its rows can be older than their window.
      pending.needed_from =
          std::min({pending.needed_from, timestamp_of(*beginning - rollup.every_ms), work.scan_needs_from});
    }
  }
  co_return Status{};
}

Task<Status> Rollups::write_windows(const Rollup& rollup, Work& work, bool open_ones_too) {
  const Clock& clock = node_.env().clock;
  // Rows that come from now on are in the log, and are noted by a later pass.
  const int64_t over_before_ms = (clock.wall().raw / 1000) - kGraceMs - rollup.every_ms;
  const Instant now = clock.now();
  const size_t together_max =
      1 + (kBatchBytes / (kBatchCellBytes * kAggregateNames.size() * (rollup.inputs.size() + 1)));
  work.none_before.clear();
  // A written window leaves no trace of what it lacks, so the count is stored first: once for all windows of the first round.
  for (Batch batch{.has_deferred = true, .may_wait = !open_ones_too}; std::exchange(batch.has_deferred, false);) {
    Status computed;
    bool continues = false;  // the last read had no room for all windows that share it
    for (auto at = work.windows.begin(); computed && at != work.windows.end();) {
      std::vector<Windows::iterator> due;
      const BytesView shared = shared_part(rollup, at->first);
      for (; at != work.windows.end() && at->first.starts_with(shared) && due.size() < together_max; ++at)
        if (open_ones_too || at->second.beginning_ms <= over_before_ms || at->second.latest <= now) due.push_back(at);
      const bool is_cut = at != work.windows.end() && at->first.starts_with(shared);
      if (std::exchange(continues, is_cut) || is_cut)
        for (const auto window : due) window->second.has_all_neighbors = false;
      if (!due.empty()) computed = co_await compute_windows(rollup, work, due, batch);
      if (!computed && computed.error().code == Errc::tombstones) {  // no later attempt would read them
        for (const auto window : due)
          if (!window->second.is_only_checked)
            count_incomplete(rollup, work, *window, "it was skipped: " + computed.error().detail);
        batch.windows.insert(batch.windows.end(), due.begin(), due.end());
        computed = {};
      }
      if (batch.writes.empty() || batch.bytes >= kBatchBytes) CO_TRY_STATUS(co_await write_batch(work, batch));
    }
    CO_TRY_STATUS(co_await write_batch(work, batch));
    if (!computed) co_return computed;
    if (batch.has_deferred) std::ignore = co_await store();  // a full disk must not stop the windows
  }
  co_return Status{};
}

Task<Status> Rollups::compute_windows(const Rollup& rollup, Work& work, std::span<const Windows::iterator> windows,
                                      Batch& batch) {
  // Taken before the reads, so that a row is older than every write that it lacks.
  const int64_t now = node_.shards()[ShardId{0}].stamps.next().raw;
  const bool records_limits = node_.catalog().format() >= kTallyLimitsFormat;
  std::map<Cells, Computation> all;  // by the trailing columns
  for (const auto window : windows) {
    const Cells key = window_markers(rollup, window->first);
    CO_TRY(Page before, co_await query(rollup.select_window, key));
    const Cells stored = before.rows.empty() ? Cells() : std::move(before.rows.front());
    const int64_t stored_at = stored.empty() ? INT64_MIN : number_in(stored.back());
    const int64_t stamp = std::max(now, std::min(stored_at, INT64_MAX - 1) + 1);  // that may be by another clock
    const auto time = records_limits ? std::optional(to_seconds(node_.env().clock.wall())) : std::nullopt;
    all.emplace(Cells(key.begin() + static_cast<ptrdiff_t>(rollup.leading_columns()), key.end() - 1),
                Computation{window, key, stored_at, stamp, ExpiryCheck(rollup, window->second.expiring, stored),
                            RollupWindow(rollup, stored, time, window->second.deletions)});
  }
  Cells span = all.begin()->second.key, trailing(rollup.trailing_cells.size());
  span.resize(rollup.leading_columns());
  const auto [from, to] = rollup.ticks_of(windows.front()->second.beginning_ms);
  span.insert(span.end(), {number_bytes(from), number_bytes(to)});
  Page page;
  do {
    CO_TRY(page, co_await query(rollup.select_rows, span, page.next));
    for (const Cells& row : page.rows) {
      for (size_t i = 0; i < trailing.size(); ++i) trailing[i] = row[rollup.trailing_cells[i]].value_or(Bytes());
      const auto found = all.find(trailing);
      if (found == all.end()) continue;
      Computation& computed = found->second;
      computed.sum.add(row);
      computed.expiry.add(row);
      computed.oldest = std::min(computed.oldest.value_or(INT64_MAX), number_in(row.front()));
      if (computed.tags.empty()) computed.tags.assign(row.end() - std::ssize(rollup.tags), row.end());
    }
  } while (page.next);
  for (auto& one : all) CO_TRY_STATUS(co_await finish_window(rollup, work, one.second, batch));
  // The list does not tell windows apart by their trailing columns.
  const Pending& first = windows.front()->second;
  const bool are_all = rollup.trailing_cells.empty() || first.has_all_neighbors;
  const auto matches = [](const auto& one) { return one.second.matches_source; };
  if (!are_all || !std::ranges::all_of(all, matches) || (work.request && work.request->is_dry_run)) co_return Status{};
  LeftWindows& left = left_[rollup.target->id];
  const std::vector<Bytes> series = rollup.leading_cells(span);
  work.has_found_recomputed |= first.is_only_checked && left.find(series, first.beginning_ms);
  left.remove(series, first.beginning_ms, first.beginning_ms, rollup.every_ms);
  co_return Status{};
}

// Chooses what the window may lose, and lists it if it keeps values that were deleted, or lacks values that came later.
Task<Result<std::optional<RollupWindow::Outcome>>> Rollups::decide_window(const Rollup& rollup, Work& work,
                                                                          Computation& computed, Timestamp horizon,
                                                                          bool may_wait) {
  const Pending& pending = computed.window->second;
  const RollupWindow& sum = computed.sum;
  const bool may_be_cut = timestamp_of(pending.beginning_ms) < horizon || computed.stored_at < horizon.raw;
  const std::vector<Bytes> series = rollup.leading_cells(computed.key);
  const std::optional<LeftReason> was_left = left_[rollup.target->id].find(series, pending.beginning_ms);
  Excuse excuse = work.request ? work.request->excuse : Excuse::single_deletions;
  Judgement judgement;
  if (pending.removals.any() && sum.finish(may_be_cut, horizon, Excuse::none).has_lost) {
    const Remains remains{.oldest = computed.oldest, .was_left = was_left};
    CO_TRY(judgement, co_await judge(rollup, work, pending, computed.key, remains, may_wait));
    if (judgement.waits) co_return std::nullopt;
    if (judgement.leaves)
      excuse = Excuse::none;
    else if (pending.removals.range && sum.has_tally())
      excuse = Excuse::deletions;
  }
  RollupWindow::Outcome outcome = sum.finish(may_be_cut, horizon, excuse);
  computed.matches_source = !outcome.has_lost && !outcome.is_late;
  if (outcome.has_lost && !judgement.leaves && pending.deletions.size() != 0) keep_unapplied(work, *computed.window);
  const bool has_deletions = pending.removals.any() || pending.deletions.size() != 0;
  // Expiry is no change of the source's readings, and a window that is listed already needs a new reason.
  const bool is_news =
      has_deletions || (outcome.is_late && !pending.is_only_checked) || (!was_left && !sum.may_have_expired(horizon));
  if (!computed.matches_source && is_news && !(work.request && work.request->is_dry_run)) {
    const LeftReason other = outcome.is_late && !has_deletions ? LeftReason::late_values
                             : sum.has_rows()                  ? LeftReason::readings_gone
                                                               : LeftReason::emptied;
    left_[rollup.target->id].add({series, judgement.leaves.value_or(other), pending.beginning_ms, pending.beginning_ms},
                                 rollup.every_ms);
  }
  if (work.request) report_outcome(computed, outcome, *work.request);
  co_return outcome;
}

// A dry run's outcome then changes nothing.
void Rollups::report_outcome(const Computation& computed, RollupWindow::Outcome& outcome, Request& request) {
  RecomputeReport& report = request.report;
  if (computed.matches_source) {
    --report.kept;
    ++(outcome.is_emptied ? report.removed : outcome.row ? report.recomputed : report.unchanged);
  }
  if (outcome.row || outcome.is_emptied) {
    const int64_t samples = outcome.row ? number_in(outcome.row->front()) : 0, before = computed.sum.stored_samples();
    if (before > samples) report.dropped_samples += static_cast<uint64_t>(before - samples);
  }
  if (request.is_dry_run) outcome = {};
}

Task<Status> Rollups::finish_window(const Rollup& rollup, Work& work, Computation& computed, Batch& batch) {
  Pending& pending = computed.window->second;
  const int64_t stored_at = computed.stored_at;
  // Taken after the reads, because it may have risen during them.
  const Timestamp horizon = node_.service<Retention>().holds().horizon(rollup.source->id);
  const bool begins_below = timestamp_of(pending.beginning_ms) < horizon;
  const bool is_stored = stored_at != INT64_MIN;
  CO_TRY(std::optional<RollupWindow::Outcome> decided,
         co_await decide_window(rollup, work, computed, horizon, batch.may_wait));
  if (!decided) co_return Status{};
  RollupWindow::Outcome& outcome = *decided;
  // After a restart, changes are noted again that the stored row already has.
  const bool is_news = stored_at < pending.newest;
  const int64_t longest_wait_ms = rollup.every_ms + kGraceMs + (kPassEveryMost.nanos / 1'000'000);
  if (const int64_t ttl = computed.expiry.lost_ttl(node_.env().clock.wall().raw, longest_wait_ms / 1000); ttl != 0)
    outcome.omission = "values with a TTL of " + std::to_string(ttl) +
                       " s expired before they were counted. Use a longer TTL or shorter windows";
  const bool spans_horizon = begins_below && horizon < timestamp_of(pending.beginning_ms + rollup.every_ms);
  const bool has_lost_change = is_news && pending.oldest < horizon.raw;
  // The oldest window of a new roll-up begins where retention has cut its source. That is no loss.
  const bool is_loss =
      !outcome.omission.empty() || has_lost_change || work.is_resumed || pending.unlogged_from != kNoTimestamp;
  if (has_lost_change || (pending.unlogged_from < horizon && !is_stored && spans_horizon))
    outcome.omission =
        "retention removed rows of its time, possibly before they were counted. Raise the source's limits or use "
        "shorter windows";
  if (!outcome.omission.empty() && !pending.is_only_checked && !std::exchange(pending.is_counted, true)) {
    count_incomplete(rollup, work, *computed.window, outcome.omission, is_loss);
    if (outcome.row && has_unstored_count_) {
      batch.has_deferred = true;
      co_return Status{};
    }
  }
  Write change{.values = computed.key, .erased = std::move(outcome.erased)};
  Cells& values = change.values;
  if (outcome.row) {
    change.statement = &rollup.insert_window;
    for (size_t& cell : change.erased) cell += values.size();
    values.insert(values.end(), outcome.row->begin(), outcome.row->end());
    // The tags go with every window, so that they last as long as it does.
    computed.tags.resize(rollup.tags.size());  // the source may have no row left
    rollup.complete_tags(computed.key, computed.tags);
    values.insert(values.end(), computed.tags.begin(), computed.tags.end());
    values.emplace_back(number_bytes(computed.stamp));
  } else if (outcome.is_emptied) {
    change.statement = &rollup.delete_window;
    values.emplace(values.begin(), number_bytes(computed.stamp));
  } else if (pending.newest != INT64_MIN) {
    CO_TRY_STATUS(co_await copy_tags(rollup, computed.key));
  }
  for (const std::optional<Bytes>& value : values) batch.bytes += kBatchCellBytes + (value ? value->size() : 0);
  if (change.statement != nullptr) batch.writes.push_back(std::move(change));
  batch.windows.push_back(computed.window);
  co_return Status{};
}

Task<Status> Rollups::write_batch(Work& work, Batch& batch) {
  if (!batch.writes.empty()) CO_TRY_STATUS(co_await write_together(batch.writes));
  work.written += batch.writes.size();
  for (const auto window : batch.windows) {
    work.windows_bytes -= window->first.size() + kWindowBytes + window->second.heap_bytes();
    work.windows.erase(window);
  }
  batch = {.has_deferred = batch.has_deferred, .may_wait = batch.may_wait};
  co_return Status{};
}

void Rollups::keep_unapplied(Work& work, const Windows::value_type& window) {
  work.unapplied.erase(window.first);
  size_t rows = window.second.deletions.size();
  for (const auto& one : work.unapplied) rows += one.second.deletions.size();
  while (work.unapplied.size() >= kUnappliedWindowsMax || rows > SingleDeletions::kRowsMax) {
    const auto oldest = std::ranges::min_element(work.unapplied, {}, [](const auto& one) { return one.second.since; });
    rows -= oldest->second.deletions.size();
    work.unapplied.erase(oldest);
  }
  work.unapplied[window.first] = {window.second.deletions, node_.env().clock.now()};
  work.has_new_unapplied = true;
}

void Rollups::count_incomplete(const Rollup& rollup, Work& work, const Windows::value_type& window,
                               const std::string& why, bool is_loss) {
  const int64_t first_ms = window.second.beginning_ms;
  const std::string beginning = show_text(TypeKind::timestamp, number_bytes(first_ms));
  const TimeSpan times{first_ms, std::min(first_ms, kOriginMillisMax) + rollup.every_ms - 1};
  count_omission(work, window.first, is_loss ? std::optional(times) : std::nullopt,
                 "the window at " + beginning + " is incomplete: " + why, window.second.last_change);
}

}  // namespace ringlet
