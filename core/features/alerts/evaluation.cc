// How long a value lasts is measured by the times of its rows, so rows may arrive in batches. Silence is measured in running time.
#include "core/features/alerts/evaluation.h"

#include <algorithm>
#include <cmath>

#include "core/base/numbers.h"

namespace ringlet::alerts {
namespace {

constexpr int64_t kEndedKeptMillis = 7 * 86'400'000;
constexpr int64_t kTimeZonesMillis = 15 * 3'600'000;
constexpr uint8_t kRereads = 2;
constexpr Duration kFindingsSettle = seconds(30);  // a node that has just started has not made all its findings yet

// Of a firing series during a pass. Its track, its alert, its last change and the pass hold copies of the name.
size_t memory_of_series(std::string_view name) { return 800 + 8 * name.size(); }

}  // namespace

bool SeriesRoom::take(std::string_view name, size_t held) {
  const size_t wanted = 1 + reserve_for(held);
  if (series < wanted || bytes / wanted < memory_of_series(name)) return false;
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

void Evaluation::add_late_rows(const LateRowsOfTable& rows, uint32_t replicas) {
  if (!rule.column.empty()) rewinds_.add(rows.rewinds);
  if (const auto count = rows.skipped.find(rule.late_ms); count != rows.skipped.end())
    skipped_rows_ += static_cast<double>(count->second) / std::max(replicas, 1u);
  status_.skipped_rows = static_cast<uint64_t>(std::llround(skipped_rows_));
}

void Evaluation::begin(Now now) {
  passed_at_ = started_ == kNever ? now.running : now_.running;
  now_ = now;
  clock_offset_ms_ = now.ms - now.running.nanos / millis(1).nanos;
  blindness_.clear();
  is_newly_blind_ = false;
  started_ = std::min(started_, now.running);
  const int64_t every = millis(rule.every_ms).nanos;
  due = {(now.running.nanos / every + 1) * every};  // rules with the same interval share their passes
  // A node that restarts more often than that must still add up the silence.
  if (rule.kind == RuleKind::silent && now.running < started_ + Duration{every})
    due = std::min(due, now.running + millis(silence_step_ms()));
  next_expired_.reset();
  outcome_ = {};
  is_full_ = false;
  if (texts_.size() >= kTextsMax) texts_.clear();
  oldest_doubt_ms_ = INT64_MAX;
  for (auto& [series, track] : tracks_) {
    track.newest_ms = kNoTime;
    if (track.site != nullptr && track.doubt_ms != kNoTime)
      oldest_doubt_ms_ = std::min(oldest_doubt_ms_, track.doubt_ms);
  }
}

// A roll-up's row has the time at which its window begins, and ages from the end.
int64_t Evaluation::floor_ms(const SiteView* site) const {
  return std::min(now_.ms - rule.late_ms - window_ms_, site != nullptr ? site->floor_ms() : INT64_MAX);
}

int64_t Evaluation::oldest_needed_ms() const {
  int64_t oldest = std::min({floor_ms(nullptr), oldest_doubt_ms_, oldest_late_ms_});
  for (const auto& [name, site] : sites_)
    oldest = std::min({oldest, site.floor_ms(), rule.has_limit() ? site.resend_floor_ms() : INT64_MAX});
  for (const auto& [name, origin] : origins_) oldest = std::min(oldest, origin.floor_ms);
  return oldest;
}

// The rows of an excursion that waits for its site's progress stay in view, however old they get.
bool Evaluation::is_in_doubt(const std::string& series, int64_t time_ms) const {
  if (time_ms < oldest_doubt_ms_) return false;
  const auto found = tracks_.find(series);
  return found != tracks_.end() && (found->second.doubt_ms != kNoTime || found->second.is_rewound());
}

// In the times of the series' rows.
int64_t Evaluation::created_ms(const Track& track) const {
  const int64_t created =
      rule.created_ms - window_ms_ + (track.site != nullptr ? std::min<int64_t>(0, track.site->now_ms - now_.ms) : 0);
  return track.is_late_since_rule ? std::min(created, track.late_from_ms) : created;
}

bool Evaluation::keeps_short_name(const std::string& series) const {
  return !ledger_.is_extended() || ledger_.alert(rule.id, series).revision != 0;
}

// Starts over if another node or an operator has changed the alert.
Evaluation::Series* Evaluation::track_of(const std::string& series) {
  const Alert& alert = ledger_.alert(rule.id, series);
  const auto [found, is_new] = tracks_.try_emplace(series);
  if (is_new && !room_.take(series, tracks_.size() - 1)) {
    tracks_.erase(found);
    is_full_ = true;
    return nullptr;
  }
  Track& track = found->second;
  if (is_new || track.stamp != alert.stamp) {
    const bool has_new_limit = rule.has_limit() && alert.stamp / 1000 < static_cast<uint64_t>(rule.created_ms);
    track = {.stamp = alert.stamp, .evaluated_ms = alert.row_ms - (has_new_limit ? 1 : 0), .future = alert.future};
    if (rule.kind == RuleKind::health || (rule.kind == RuleKind::silent && alert.revision != 0))
      track.fires_at = now_.running + millis(rule.for_ms - std::clamp<int64_t>(alert.silent_ms, 0, rule.for_ms));
    if (rule.has_limit() && alert.is_unconfirmed()) {
      track.breach_ms = alert.last->since_ms - rule.for_ms;
      track.value = alert.last->value.value_or(1);
      track.fires_at = now_.running;
    }
  }
  return &*found;
}

// After the clock is set back, new rows may be older than the evaluated ones. When it jumps forward again, those are not repeated.
void Evaluation::follow_clock(Track& track) const {
  if (track.evaluated_ms > now_.ms + kClockSkewMillis) {
    track.rewound_from_ms = std::exchange(track.evaluated_ms, now_.ms - 2 * rule.every_ms);
    track.future_floor_ms = std::max(track.future_floor_ms, track.rewound_from_ms + 1);
  } else if (track.rewound_from_ms <= now_.ms) {
    const int64_t before = std::exchange(track.rewound_from_ms, kNoTime);
    if (before > track.evaluated_ms + rule.every_ms + kClockSkewMillis) track.evaluated_ms = before;
  }
}

Evaluation::Series* Evaluation::see(const std::string& name, int64_t newest_ms, uint64_t hash,
                                    const std::string& site_name, const ingest::LateSpan* late) {
  const SiteView* const site = site_of(name, site_name);
  const bool may_be_resent = site != nullptr && rule.has_limit() && newest_ms >= site->resend_floor_ms();
  if (newest_ms < std::min(floor_ms(site), late_times(name, newest_ms, late).first) && !may_be_resent &&
      !is_in_doubt(name, newest_ms))
    return nullptr;
  Series* const series = track_of(name);
  if (series == nullptr) return nullptr;
  Track& track = series->second;
  track.site = site;
  follow_clock(track);
  if (rule.kind == RuleKind::silent) seek_late_values(*series, hash);
  track.newest_ms = std::max(track.newest_ms, newest_ms);
  // A mark may reach a hub after its rows, which have then been passed over.
  const auto [late_from, late_until] = late_times(name, track.newest_ms, late);
  const int64_t newly_late_ms = late == nullptr                    ? INT64_MAX
                                : late_from < track.late_from_ms   ? late_from
                                : late_until > track.late_until_ms ? std::max(late_from, track.late_until_ms)
                                                                   : INT64_MAX;
  track.late_from_ms = late_from;
  track.late_until_ms = late_until;
  track.is_late_since_rule = late != nullptr && late->marked_ms >= rule.created_ms;
  track.after_ms = track.evaluated_ms;
  track.has_counted = false;
  track.reread_rows = 0;
  track.future.forget_through(track.evaluated_ms);
  // To a node that starts in 1970, the whole table lies in the future.
  if (is_first_ && !track.future.reaches(newest_ms))
    track.future_floor_ms = std::max(track.future_floor_ms, track.newest_ms - kTimeZonesMillis);
  if (rule.has_limit()) plan_review(*series, hash, newly_late_ms);
  if (track.is_rewound() && newest_ms >= track.review->from_ms - 2 * rule.for_ms) return series;
  if (newest_ms == track.evaluated_ms && rule.has_limit() && track.rereads_left > 0) {
    --track.rereads_left;
    return series;
  }
  if (newest_ms <= track.evaluated_ms) return nullptr;
  if (!rule.column.empty() || site != nullptr || newest_ms > now_.ms) return series;
  if (take_row(track, newest_ms, true)) hear(*series, newest_ms, newest_ms);
  if (newest_ms == track.previous_ms) track.previous_rows = UINT32_MAX;  // they were not read, and all have counted
  return nullptr;
}

// Of the rows that are older than the rule, only a series' newest one counts. The age of a future row is its distance from that one.
int64_t Evaluation::first_counted_ms(const Track& track, bool of_future) const {
  const bool seeks_last_value = rule.kind == RuleKind::silent && !rule.column.empty() && !of_future;
  if (!is_first_ || seeks_last_value) return floor_of(track);
  if (of_future) return track.newest_ms - std::clamp<int64_t>(now_.ms - rule.created_ms, 0, rule.late_ms);
  return std::max(floor_of(track), std::min(created_ms(track), track.newest_ms));
}

// Rows before the first one that counts change no state, but they show how long a value has lasted.
int64_t Evaluation::first_needed_ms(const Series& series, bool of_future) const {
  const Track& track = series.second;
  const int64_t first = first_new_ms(track, of_future);
  return of_future || !track.is_rewound() ? first : std::min(first, track.review->from_ms - 2 * rule.for_ms);
}

int64_t Evaluation::first_new_ms(const Track& track, bool of_future) const {
  int64_t floor = of_future ? std::max(track.future_floor_ms, track.future.first_unread_ms(now_.ms))
                            : first_counted_ms(track, false) - (rule.has_limit() ? 2 * rule.for_ms : 0);
  if (!of_future && rule.has_limit() && track.site != nullptr && track.newest_ms >= track.site->resend_floor_ms())
    floor = std::min(floor, track.newest_ms);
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
  // If the rows' times have stepped back with the clock, the breach has still lasted for the time that has run.
  const int64_t step_ms = clock_offset_ms_ - std::exchange(track.clock_offset_ms, clock_offset_ms_);
  if (track.breach_ms != kNoTime && time_ms < track.breach_ms && step_ms < -kClockSkewMillis && track.site == nullptr)
    track.breach_ms += step_ms;
  const bool leaps = time_ms > now_.ms && time_ms - track.previous_ms > FutureRows::kGapMillis + rule.for_ms;
  if (leaps || time_ms < track.breach_ms) track.breach_ms = kNoTime;
  if (!std::exchange(track.has_counted, true)) track.delay_ms -= track.delay_ms / 4;
  track.previous_ms = time_ms;
  return true;
}

void Evaluation::add_rows(Series& series, std::span<const int64_t> times, std::span<const double> values,
                          std::span<const int64_t> written_ms) {
  MUST(values.size() == times.size() && (written_ms.empty() || written_ms.size() == times.size()));
  if (times.empty() || alert_of(series).stamp != series.second.stamp)
    return;  // with another stamp, the next pass starts over
  if (rule.has_limit())
    add_values(series, {times, values, written_ms});
  else
    add_signs_of_life(series, {times, values, {}});
}

void Evaluation::change(Series& series, Change made, int64_t cause_ms) {
  Track& track = series.second;
  made.series = series.first;
  if (made.time_ms > now_.ms + kClockSkewMillis) made.time_ms = now_.ms;
  apply_hours(made);
  if (made.is_unconfirmed && !is_of_site(series.first)) made.text += kDelayedRemark;
  ledger_.record(rule, std::move(made), cause_ms, track.evaluated_ms, now_.ms, &track.future);
  track.stamp = alert_of(series).stamp;
}

void Evaluation::report_past(Series& series, Change start, Change end, int64_t cause_ms) {
  if (alert_of(series).reported.overlaps(cause_ms, end.time_ms) || !concerns_hours(start.time_ms, end.time_ms)) return;
  start.series = end.series = series.first;
  ledger_.record_past(rule, std::move(start), std::move(end), cause_ms, series.second.evaluated_ms, now_.ms);
  series.second.stamp = alert_of(series).stamp;
}

void Evaluation::add_findings(std::span<const Condition> findings, std::span<const std::string> unknown_nodes) {
  for (const Condition& finding : findings) {
    const std::string level = tags_of(finding.series)["severity"];
    if (level != "bad" && level != rule.level && rule.level != "note") continue;
    Series* const series = track_of(finding.series);
    if (series == nullptr) continue;
    series->second.newest_ms = series->second.evaluated_ms = now_.ms;
    if (now_.running >= series->second.fires_at && ledger_.alert(rule.id, finding.series).is(State::resolved))
      change(*series, {.time_ms = now_.ms, .text = finding.text}, now_.ms);
  }
  for (const auto& [name, alert] : ledger_.alerts(rule.id)) {
    if (alert.is(State::resolved) || name == kFailureSeries) continue;
    const auto track = tracks_.find(name);
    if (track == tracks_.end() ? now_.running < started_ + kFindingsSettle : track->second.newest_ms != kNoTime)
      continue;
    if (std::ranges::count(unknown_nodes, tags_of(name)["node"]) > 0) continue;
    Change ended{.series = name, .state = State::resolved, .time_ms = now_.ms, .text = "the finding has ended"};
    apply_hours(ended);
    ledger_.record(rule, std::move(ended), now_.ms, now_.ms, now_.ms);
  }
}

void Evaluation::fail(Error error) {
  lacked_replicas_ |= error.code == Errc::unavailable;
  if (outcome_) outcome_ = ringlet::fail(std::move(error));
  failed_at_ = now_.running;
}

bool Evaluation::expire() {
  if (rule.kind == RuleKind::health) return false;
  // Writers that could not reach the ring either get some time to come back.
  const bool has_all_rows = outcome_ && now_.running >= failed_at_ + millis(std::min(rule.for_ms, kUsualBatchMillis));
  // After a lack of replicas, all rows are read again anyway.
  const bool repeats_reviews = !outcome_ && !lacked_replicas_;
  if (!next_expired_) {
    if (!repeats_reviews) rewinds_ = {};
    if (rule.kind == RuleKind::silent && has_all_rows)
      for (const auto& [name, alert] : ledger_.alerts(rule.id))
        if (name != kFailureSeries && !alert.is(State::dismissed)) track_of(name);
    if (is_first_) excuse_silence_at_sites();  // the pass began without tracks
    next_expired_ = tracks_.begin();
  }
  auto& next = *next_expired_;
  for (size_t count = 0; next != tracks_.end() && count < kWaitingMax; ++next, ++count) {
    Track& track = next->second;
    if (track.review && repeats_reviews) rewinds_.add(Rewinds{.all_ms = track.review->from_ms});
    end_review(*next);
    if (!track.doubted.empty()) report_doubted(*next);
    if (!has_all_rows || track.fires_at == kNever) continue;
    if (alert_of(*next).stamp != track.stamp)
      track.fires_at = kNever;
    else if (rule.has_limit())
      expire_breach(*next);
    else
      expire_silence(*next);
  }
  return next != tracks_.end();
}

// One read may fail while a node goes down or the schema changes, so only the second failure is an alert.
void Evaluation::report_failure() {
  failures_ = outcome_ ? 0 : failures_ + 1;
  status_.error = one_line(outcome_ ? blindness_ : outcome_.error().detail, 300);
  const bool is_fine = status_.error.empty() && outcome_;
  const bool was_fine = ledger_.alert(rule.id, kFailureSeries).is(State::resolved);
  const Alert& alert = ledger_.alert(rule.id, kFailureSeries);
  const bool is_news =
      is_newly_blind_ && outcome_ && alert.is(State::firing) && !alert.last->text.ends_with(status_.error);
  if ((is_fine == was_fine && !is_news) || (!outcome_ && failures_ < 2 && outcome_.error().code != Errc::invalid))
    return;
  const bool is_partial = !outcome_ && outcome_.error().code == Errc::unavailable;
  const char* const failure = is_partial ? "the rule cannot be fully evaluated: " : "the rule cannot be evaluated: ";
  ledger_.record(rule,
                 {.series = std::string(kFailureSeries),
                  .state = is_fine ? State::resolved : State::firing,
                  .time_ms = now_.ms,
                  .text = is_fine ? "the rule is evaluated again" : failure + status_.error},
                 now_.ms, now_.ms, now_.ms);
}

void Evaluation::end() {
  if (outcome_) {
    const auto has_ended = [this](const Series& series) {
      if (series.second.newest_ms != kNoTime) return false;
      if (rule.kind == RuleKind::health) return true;
      const Alert& alert = ledger_.alert(rule.id, series.first);
      return rule.has_limit() ? series.second.fires_at == kNever && !alert.is(State::firing)
                              : alert.is(State::dismissed) || alert.revision == 0;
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
    if (rule.kind == RuleKind::silent || track.fires_at == kNever) continue;
    if (rule.has_limit() ? !ledger_.alert(rule.id, name).is(State::firing) : track.fires_at > now_.running)
      ++status_.pending;
  }
  is_first_ = is_first_ && !outcome_;
  if (outcome_ && std::exchange(lacked_replicas_, false) && rule.has_limit()) {  // rows may have been missed
    forget_tracks();
    is_first_ = true;
  }
  if (is_full_ && outcome_)
    outcome_ = invalid(
        "it covers only " + grouped(tracks_.size()) +
        " of its series, because all rules together have too many: narrow them" +
        (room_.can_grow || room_.series > SeriesRoom::reserve_for(tracks_.size()) ? ", or raise --memory" : ""));
  report_failure();
  wake_due();
  ledger_.announce_due(rule, now_.ms, concerns_hours(now_.ms, now_.ms));
  const bool is_crowded = ledger_.alerts(rule.id).size() > tracks_.size() + 100;
  ledger_.forget_ended(rule, oldest_needed_ms() - (is_crowded ? 0 : kEndedKeptMillis));
}

}  // namespace ringlet::alerts
