// How long a value lasts is measured by the times of its rows, so rows may arrive in batches. Silence is measured in running time.
#include "core/features/alerts/evaluation.h"

#include <algorithm>
#include <cmath>

#include "core/base/numbers.h"
#include "core/data/text_value.h"

namespace ringlet::alerts {
namespace {

constexpr int64_t kClockSkewMillis = 60'000, kUsualBatchMillis = 600'000, kEndedKeptMillis = 7 * 86'400'000;
constexpr int64_t kTimeZonesMillis = 15 * 3'600'000;
constexpr uint8_t kRereads = 2;
constexpr Duration kFindingsSettle = seconds(30);  // a node that has just started has not made all its findings yet

std::string number_text(double number) {
  std::string text = floating_text(number);
  if (text.ends_with(".0")) text.resize(text.size() - 2);
  return text;
}

std::string span_text(int64_t ms) { return duration_text({.ns = millis(ms).nanos}); }

// Of a firing series during a pass. Its track, its alert, its last change and the pass hold copies of the name.
size_t memory_of_series(std::string_view name) { return 800 + 8 * name.size(); }

}  // namespace

bool SeriesRoom::take(std::string_view name) {
  if (series == 0 || bytes < memory_of_series(name)) return false;
  --series;
  bytes -= memory_of_series(name);
  return true;
}

void SeriesRoom::give_back(std::string_view name) {
  ++series;
  bytes += memory_of_series(name);
}

void Evaluation::forget_tracks() {
  for (const auto& [series, track] : tracks_) room_.give_back(series);
  tracks_.clear();
}

void Evaluation::begin(Now now) {
  now_ = now;
  started_ = std::min(started_, now.running);
  const int64_t every = millis(rule.every_ms).nanos;
  due = {(now.running.nanos / every + 1) * every};  // rules with the same interval share their passes
  outcome_ = {};
  is_full_ = false;
  for (auto& [series, track] : tracks_) track.newest_ms = kNoTime;
}

// Starts over if another node or an operator has changed the alert.
Evaluation::Series* Evaluation::track_of(const std::string& series) {
  const Alert& alert = ledger_.alert(rule.id, series);
  const auto [found, is_new] = tracks_.try_emplace(series);
  if (is_new && !room_.take(series)) {
    tracks_.erase(found);
    is_full_ = true;
    return nullptr;
  }
  Track& track = found->second;
  if (is_new || track.stamp != alert.stamp) {
    const bool has_new_limit = rule.has_limit() && alert.stamp / 1000 < static_cast<uint64_t>(rule.created_ms);
    track = {.stamp = alert.stamp, .evaluated_ms = alert.row_ms - (has_new_limit ? 1 : 0), .future = alert.future};
    if (!rule.has_limit()) track.fires_at = now_.running + millis(rule.for_ms);
  }
  return &*found;
}

// After the clock is set back, new rows may be older than the evaluated ones. When it jumps forward again, those are not repeated.
void Evaluation::follow_clock(Track& track) const {
  if (track.evaluated_ms > now_.ms + kClockSkewMillis) {
    track.rewound_from_ms = std::exchange(track.evaluated_ms, now_.ms - 2 * rule.every_ms);
    track.future_floor_ms = std::max(track.future_floor_ms, track.rewound_from_ms + 1);
    track.breach_ms = kNoTime;
  } else if (track.rewound_from_ms <= now_.ms) {
    const int64_t before = std::exchange(track.rewound_from_ms, kNoTime);
    if (before > track.evaluated_ms + rule.every_ms + kClockSkewMillis) track.evaluated_ms = before;
  }
}

Evaluation::Series* Evaluation::see(const std::string& name, int64_t newest_ms) {
  if (newest_ms < now_.ms - rule.late_ms) return nullptr;
  Series* const series = track_of(name);
  if (series == nullptr) return nullptr;
  Track& track = series->second;
  follow_clock(track);
  track.newest_ms = std::max(track.newest_ms, newest_ms);
  track.after_ms = track.evaluated_ms;
  track.has_counted = false;
  track.reread_rows = 0;
  track.future.forget_through(track.evaluated_ms);
  // To a node that starts in 1970, the whole table lies in the future.
  if (is_first_ && !track.future.reaches(newest_ms))
    track.future_floor_ms = std::max(track.future_floor_ms, track.newest_ms - kTimeZonesMillis);
  if (newest_ms == track.evaluated_ms && rule.has_limit() && track.rereads_left > 0) {
    --track.rereads_left;
    return series;
  }
  if (newest_ms <= track.evaluated_ms) return nullptr;
  if (rule.has_limit() || newest_ms > now_.ms) return series;
  if (take_row(track, newest_ms, true)) hear(*series, newest_ms);
  if (newest_ms == track.previous_ms) track.previous_rows = UINT32_MAX;  // they were not read, and all have counted
  return nullptr;
}

void Evaluation::hear(Series& series, int64_t time_ms) {
  Track& track = series.second;
  track.fires_at = now_.running + millis(rule.for_ms);
  if (ledger_.alert(rule.id, series.first).is(State::firing))
    return change(series, State::resolved, now_.ms, time_ms, "it reports again");
  ledger_.remember_series(rule.id, series.first, track.evaluated_ms, now_.ms);
  track.stamp = ledger_.alert(rule.id, series.first).stamp;
}

// Of the rows that are older than the rule, only a series' newest one counts. The age of a future row is its distance from that one.
int64_t Evaluation::first_counted_ms(const Track& track, bool of_future) const {
  if (!is_first_) return now_.ms - rule.late_ms;
  if (of_future) return track.newest_ms - std::clamp<int64_t>(now_.ms - rule.created_ms, 0, rule.late_ms);
  return std::max(now_.ms - rule.late_ms, std::min(rule.created_ms, track.newest_ms));
}

// Rows before the first one that counts change no state, but they show how long a value has lasted.
int64_t Evaluation::first_needed_ms(const Series& series, bool of_future) const {
  const Track& track = series.second;
  const int64_t floor = of_future ? std::max(track.future_floor_ms, track.future.first_unread_ms(now_.ms))
                                  : first_counted_ms(track, false) - (rule.has_limit() ? 2 * rule.for_ms : 0);
  const int64_t first = std::max(track.after_ms + 1, floor);
  return first == track.previous_ms + 1 && of_future == (track.previous_ms > now_.ms) ? track.previous_ms : first;
}

// Returns whether the row is new and has a value. Another write may still add the value to the newest row.
bool Evaluation::take_row(Track& track, int64_t time_ms, bool has_value) const {
  if (time_ms <= now_.ms) track.evaluated_ms = std::max(track.evaluated_ms, has_value ? time_ms : time_ms - 1);
  if (!has_value) return false;
  if (time_ms == track.previous_ms) {
    if (++track.reread_rows <= track.previous_rows) return false;
  } else {
    if (!track.future.add(time_ms, now_.ms)) return false;
    track.reread_rows = 1;
  }
  track.previous_rows = track.reread_rows;
  track.rereads_left = kRereads;
  const bool leaps = time_ms > now_.ms && time_ms - track.previous_ms > FutureRows::kGapMillis + rule.for_ms;
  if (leaps || time_ms < track.breach_ms) track.breach_ms = kNoTime;
  if (!std::exchange(track.has_counted, true)) track.delay_ms -= track.delay_ms / 4;
  track.previous_ms = time_ms;
  return true;
}

void Evaluation::add_rows(Series& series, std::span<const int64_t> times, std::span<const double> values) {
  Track& track = series.second;
  const Alert& alert = ledger_.alert(rule.id, series.first);
  if (times.empty() || alert.stamp != track.stamp) return;  // with another stamp, the next pass starts over
  bool is_firing = alert.is(State::firing);
  const bool of_future = times.front() > now_.ms;
  const int64_t first_needed = first_needed_ms(series, of_future), first_counted = first_counted_ms(track, of_future);
  const double sign = rule.kind == RuleKind::above ? 1 : -1;
  for (size_t row = 0; row < times.size(); ++row) {
    const int64_t time = times[row];
    if (time < first_needed || !take_row(track, time, !rule.has_limit() || !std::isnan(values[row]))) continue;
    if (!rule.has_limit()) {
      hear(series, time);
      continue;
    }
    // The previous value has held until this row. Its timer misses that if both rows come in one batch, or after a restart.
    const int64_t due_ms = track.breach_ms + rule.for_ms;
    const bool is_beyond = sign * values[row] > sign * rule.limit;
    if (!is_firing && !is_beyond && first_counted <= due_ms && due_ms < time) {
      is_firing = true;
      change_by_value(series, State::firing, due_ms);
    }
    track.value = values[row];
    const int64_t delay = now_.ms - time - rule.every_ms;
    track.delay_ms = std::max(track.delay_ms, is_first_ ? std::min(delay, kUsualBatchMillis) : delay);
    if (!is_beyond || track.breach_ms == kNoTime) track.breach_ms = is_beyond ? time : kNoTime;
    const Instant former = std::exchange(track.fires_at, kNever);
    if (time < first_counted) continue;
    const int64_t left = track.breach_ms + rule.for_ms - time;
    if (is_firing ? sign * track.value <= sign * rule.clear.value_or(rule.limit) : is_beyond && left <= 0) {
      is_firing = !is_firing;
      change_by_value(series, is_firing ? State::firing : State::resolved, time);
    } else if (is_beyond && !is_firing) {
      // A sensor may report only changes, but the next batch may also be on its way.
      track.fires_at = now_.running + millis(left + 2 * track.delay_ms);
      if (of_future) track.fires_at = std::min(track.fires_at, former);  // such times may stand almost still
    }
  }
}

void Evaluation::change(Series& series, State state, int64_t time_ms, int64_t cause_ms, std::string text) {
  Track& track = series.second;
  Change made{.series = series.first, .state = state, .time_ms = time_ms, .text = std::move(text)};
  if (time_ms > now_.ms + kClockSkewMillis) made.time_ms = now_.ms;
  if (rule.has_limit()) made.value = track.value;
  ledger_.record(rule, std::move(made), cause_ms, track.evaluated_ms, now_.ms, &track.future);
  track.stamp = ledger_.alert(rule.id, series.first).stamp;
}

void Evaluation::change_by_value(Series& series, State state, int64_t time_ms) {
  const Track& track = series.second;
  std::string text = one_line(rule.column, 64) + " is " + number_text(track.value);
  if (state == State::firing) {
    text += std::string(", ") + name_of(rule.kind) + ' ' + number_text(rule.limit);
    if (rule.for_ms > 0) text += " for " + span_text(rule.for_ms);
  }
  change(series, state, time_ms, state == State::firing ? track.breach_ms : time_ms, std::move(text));
}

void Evaluation::add_findings(std::span<const Condition> findings, std::span<const std::string> unknown_nodes) {
  for (const Condition& finding : findings) {
    const std::string level = tags_of(finding.series)["severity"];
    if (level != "bad" && level != rule.level && rule.level != "note") continue;
    Series* const series = track_of(finding.series);
    if (series == nullptr) continue;
    series->second.newest_ms = series->second.evaluated_ms = now_.ms;
    if (now_.running >= series->second.fires_at && ledger_.alert(rule.id, finding.series).is(State::resolved))
      change(*series, State::firing, now_.ms, now_.ms, finding.text);
  }
  for (const auto& [name, alert] : ledger_.alerts(rule.id)) {
    if (alert.is(State::resolved) || name == kFailureSeries) continue;
    const auto track = tracks_.find(name);
    if (track == tracks_.end() ? now_.running < started_ + kFindingsSettle : track->second.newest_ms != kNoTime)
      continue;
    if (std::ranges::count(unknown_nodes, tags_of(name)["node"]) > 0) continue;
    ledger_.record(rule,
                   {.series = name, .state = State::resolved, .time_ms = now_.ms, .text = "the finding has ended"},
                   now_.ms, now_.ms, now_.ms);
  }
}

void Evaluation::fail(Error error) {
  lacked_replicas_ |= error.code == Errc::unavailable;
  if (outcome_) outcome_ = ringlet::fail(std::move(error));
  failed_at_ = now_.running;
}

bool Evaluation::expire() {
  // Writers that could not reach the ring either get some time to come back.
  if (!outcome_ || now_.running < failed_at_ + millis(std::min(rule.for_ms, kUsualBatchMillis))) return false;
  if (rule.kind == RuleKind::health) return false;
  if (rule.kind == RuleKind::silent)
    for (const auto& [name, alert] : ledger_.alerts(rule.id))
      if (name != kFailureSeries && !alert.is(State::dismissed)) track_of(name);
  size_t fired = 0;
  for (Series& series : tracks_) {
    Track& track = series.second;
    const bool is_clock_catching_up = now_.ms < track.evaluated_ms && track.evaluated_ms <= now_.ms + kClockSkewMillis;
    if (is_clock_catching_up && !rule.has_limit()) track.fires_at = now_.running + millis(rule.for_ms);
    if (now_.running < track.fires_at) continue;
    track.fires_at = kNever;
    const Alert& alert = ledger_.alert(rule.id, series.first);
    if (alert.stamp != track.stamp || alert.is(State::firing)) continue;
    if (rule.has_limit() && track.breach_ms != kNoTime)
      change_by_value(series, State::firing, track.breach_ms + rule.for_ms);
    else if (!rule.has_limit() && alert.is(State::resolved))
      change(series, State::firing, now_.ms, track.evaluated_ms, "no rows for " + span_text(rule.for_ms));
    if (++fired == kWaitingMax) return true;
  }
  return false;
}

// One read may fail while a node goes down or the schema changes, so only the second failure is an alert.
void Evaluation::report_failure() {
  failures_ = outcome_ ? 0 : failures_ + 1;
  status_.error = outcome_ ? "" : one_line(outcome_.error().detail, 300);
  const bool was_fine = ledger_.alert(rule.id, kFailureSeries).is(State::resolved);
  if (outcome_ ? was_fine : !was_fine || (failures_ < 2 && outcome_.error().code != Errc::invalid)) return;
  ledger_.record(rule,
                 {.series = std::string(kFailureSeries),
                  .state = outcome_ ? State::resolved : State::firing,
                  .time_ms = now_.ms,
                  .text = outcome_ ? "the rule is evaluated again" : "the rule cannot be evaluated: " + status_.error},
                 now_.ms, now_.ms, now_.ms);
}

void Evaluation::end() {
  if (outcome_) {
    const auto has_ended = [this](const Series& series) {
      if (series.second.newest_ms != kNoTime) return false;
      if (rule.kind == RuleKind::health) return true;
      const Alert& alert = ledger_.alert(rule.id, series.first);
      return rule.has_limit() ? series.second.fires_at == kNever && !alert.is(State::firing)
                              : alert.is(State::dismissed);
    };
    std::erase_if(tracks_, [&](const Series& series) {
      if (!has_ended(series)) return false;
      room_.give_back(series.first);
      return true;
    });
    status_.evaluated_ms = now_.ms;
  }
  status_.series = tracks_.size();
  status_.pending = 0;
  for (auto& [name, track] : tracks_) {
    if (is_first_) track.delay_ms = 0;  // those rows were not late, but there before
    if (rule.kind != RuleKind::silent && track.fires_at != kNever && track.fires_at > now_.running) ++status_.pending;
  }
  is_first_ = is_first_ && !outcome_;
  if (outcome_ && std::exchange(lacked_replicas_, false) && rule.has_limit()) {  // rows may have been missed
    forget_tracks();
    is_first_ = true;
  }
  if (is_full_ && outcome_)
    outcome_ = invalid("it covers only " + grouped(tracks_.size()) +
                       " of its series, because all rules together have too many: narrow them, or raise --memory");
  report_failure();
  ledger_.announce_muted(rule, now_.ms);
  const bool is_crowded = ledger_.alerts(rule.id).size() > tracks_.size() + 100;
  ledger_.forget_ended(rule, now_.ms - rule.late_ms - (is_crowded ? 0 : kEndedKeptMillis));
}

}  // namespace ringlet::alerts
