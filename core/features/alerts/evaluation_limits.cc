// The part of Evaluation for limits, bands and texts: it follows a series' values from row to row.
//
// Rows that were evaluated before, and those of a site's late backlog, are under review. An excursion among them is held until its end
// is known: it is a past event if it ends there, and otherwise fires.
#include <algorithm>
#include <cmath>

#include "core/base/checksum.h"
#include "core/data/text_value.h"
#include "core/features/alerts/evaluation.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kDoubtedMax = 8;  // of a series; further ones wait until they are confirmed

// For a text, every value but 0 is a breach.
bool is_beyond(const Rule& rule, double value, double limit, double lower) {
  if (rule.has_text()) return value != 0;
  if (rule.kind == RuleKind::below) return value < limit;
  return value > limit || (rule.kind == RuleKind::outside && value < lower);
}

bool breaches(const Rule& rule, double value) { return is_beyond(rule, value, rule.limit, rule.lower); }

bool clears(const Rule& rule, double value) {
  return !is_beyond(rule, value, rule.clear.value_or(rule.limit), rule.lower_clear.value_or(rule.lower));
}

bool was_firing_at(const Alert& alert, int64_t time_ms) {
  return alert.reported.overlaps(time_ms, time_ms) || (alert.is_confirmed() && time_ms >= alert.reported.open_ms);
}

}  // namespace

std::string number_text(double number) {
  std::string text = floating_text(number);
  if (text.ends_with(".0")) text.resize(text.size() - 2);
  return text;
}

double Evaluation::value_of_text(std::string_view text) {
  const auto value = static_cast<double>(hash64(text) >> 12 | 2);
  if (texts_.size() < kTextsMax && !texts_.contains(value)) texts_.emplace(value, one_line(text, 64));
  return value;
}

Change Evaluation::value_change(State state, int64_t time_ms, double value) const {
  Change change{.state = state, .time_ms = time_ms, .text = one_line(rule.column, 64) + " is "};
  if (rule.kind == RuleKind::equals) {
    change.text += (state == State::firing ? "\"" : "no longer \"") + one_line(rule.text, 64) + '"';
  } else if (rule.kind == RuleKind::not_equals) {
    if (const auto found = texts_.find(value); found != texts_.end()) change.text += '"' + found->second + "\", ";
    change.text += (state == State::firing ? "not \"" : "\"") + one_line(rule.text, 64) + '"';
  } else {
    change.value = value;
    change.text += number_text(value);
    const double limit = rule.kind == RuleKind::outside && value < rule.lower ? rule.lower : rule.limit;
    if (state == State::firing) change.text += (value < limit ? ", below " : ", above ") + number_text(limit);
  }
  if (state == State::firing && rule.for_ms > 0) change.text += " for " + span_text(rule.for_ms);
  return change;
}

bool Evaluation::needs_write_times(const Series& series, std::span<const double> values) const {
  if (!rule.has_limit()) return false;
  const Track& track = series.second;
  if (!track.review && alert_of(series).is_confirmed() &&
      std::ranges::none_of(values, [this](double value) { return !std::isnan(value) && clears(rule, value); }))
    return false;
  return track.breach_ms != kNoTime ||
         std::ranges::any_of(values, [this](double value) { return !std::isnan(value) && breaches(rule, value); });
}

// Before a site's breach is confirmed, its rows are read again, because some may have arrived behind later ones.
void Evaluation::plan_review(Series& series, uint64_t hash, int64_t newly_late_ms) {
  Track& track = series.second;
  if (!ledger_.is_extended()) return;
  int64_t from_ms = is_first_ ? kNoTime : std::min(rewinds_.of(hash), newly_late_ms);
  if (track.site != nullptr) from_ms = std::min(from_ms, track.site->rewind_ms);
  from_ms = std::max({from_ms, floor_of(track), is_first_ ? created_ms(track) : kNoTime});
  // A resend may have been under way in the last pass. If no other value has come since, the breach still lasts.
  track.is_resent_due = track.resent_ms != kNoTime && track.newest_ms <= track.evaluated_ms;
  if (track.is_resent_due) from_ms = std::min(from_ms, track.resent_ms);
  if (const SiteView* site = track.site) {  // a breach that has counted waits for the site, however long that takes
    const auto is_delivered = [&](int64_t breach_ms) {
      return breach_ms != kNoTime && breach_ms + rule.for_ms + track.skew_ms <= site->through_ms;
    };
    if (is_delivered(track.doubt_ms) && track.doubt_ms + rule.for_ms <= track.evaluated_ms)
      from_ms = std::min(from_ms, std::exchange(track.doubt_ms, kNoTime));
    if (track.fires_at != kNever && is_delivered(track.breach_ms)) from_ms = std::min(from_ms, track.breach_ms);
  }
  if (from_ms > track.evaluated_ms) return;
  if (!track.review) track.review = std::make_unique<Review>();
  track.review->from_ms = std::min(track.review->from_ms, from_ms);
}

void Evaluation::end_review(Series& series) {
  Track& track = series.second;
  const std::unique_ptr<Review> review = std::move(track.review);
  if (std::exchange(track.is_resent_due, false)) track.resent_ms = kNoTime;
  if (!review || alert_of(series).stamp != track.stamp) return;
  if (review->breach_ms != kNoTime && !alert_of(series).is_confirmed()) {
    if (alert_of(series).reported.overlaps(review->breach_ms, INT64_MAX))
      track.breach_ms = kNoTime;
    else
      change(series, value_change(State::firing, review->fired_ms, review->value), review->breach_ms);
  }
  if (!review->former) return;
  if (review->former->is_from_future) {  // those rows are newer than all that were read again
    track.breach_ms = review->former->breach_ms;
    track.value = review->former->value;
  }
  if (track.breach_ms == review->former->breach_ms && review->former->fires_at != kNever)
    track.fires_at = review->former->fires_at;
}

// A new rule starts from the present value of each series, however that has arrived.
bool Evaluation::is_history(const Track& track, const Row& row) const {
  const bool is_late = track.is_late(row.time_ms);
  if (track.site == nullptr)  // the floor of a marked series also lets in what has been imported since
    return !is_late && row.time_ms > track.late_from_ms && row.time_ms < floor_ms(nullptr);
  if (track.site->counts(row.time_ms, row.written_ms, is_late)) return false;
  if (track.is_resent_due && row.time_ms == track.resent_ms) return false;
  const bool is_new_rule = is_first_ && now_.ms - rule.created_ms < 10'000;
  return !is_new_rule || row.time_ms < track.site->late_edge_ms || row.time_ms > created_ms(track);
}

void Evaluation::add_values(Series& series, const Rows& rows) {
  Track& track = series.second;
  const bool of_future = rows.times.front() > now_.ms;
  const int64_t first_needed = first_needed_ms(series, of_future), first_new = first_new_ms(track, of_future);
  const int64_t first_counted = first_counted_ms(track, of_future);
  const Alert* alert = &alert_of(series);
  const OriginView* const of_windows = window_ms_ > 0 ? origin_of(series.first) : nullptr;
  bool follows_future_row = false;
  for (size_t i = 0; i < rows.times.size(); ++i) {
    const int64_t time = rows.times[i];
    Row row{time, rows.written.empty() ? time : rows.written[i], first_counted, rows.values[i]};
    if (time < first_needed) continue;
    if (of_windows != nullptr && time >= first_new && time + window_ms_ > of_windows->through_ms) {
      if (of_windows->is_overdue && !of_windows->has_ended) guess_windows(series, rows, i);
      break;  // they are read again in each pass until they are complete
    }
    const bool was_in_future = track.previous_ms > now_.ms;
    row.is_reread = time < first_new || !take_row(track, time, !std::isnan(row.value));
    follows_future_row |= was_in_future && !of_future && !row.is_reread;
    if (std::isnan(row.value) || (row.is_reread && (of_future || !track.is_rewound()))) continue;
    if (!row.is_reread && track.site != nullptr)
      track.resent_ms = breaches(rule, row.value) && track.site->is_resent(time, row.written_ms, track.is_late(time))
                            ? time
                            : kNoTime;
    // History can end an excursion, but neither begins one nor splits one that was reported.
    if (is_history(track, row) &&
        (breaches(rule, row.value) || (row.is_reread && was_firing_at(alert_of(series), time))))
      continue;
    if (row.is_reread) {
      row.first_counted_ms = track.review->from_ms;
      if (!track.review->former)
        track.review->former = {std::exchange(track.breach_ms, kNoTime), track.value, track.fires_at, was_in_future};
    } else if (track.site != nullptr ? time >= track.site->late_edge_ms
                                     : !track.is_late(time) || time >= floor_ms(nullptr)) {
      end_review(series);
    } else if (!track.review && breaches(rule, row.value)) {
      track.review = std::make_unique<Review>();
    }
    if (alert->stamp != track.stamp) alert = &alert_of(series);
    // Most rows change nothing.
    if (track.review || track.breach_ms != kNoTime || alert->is(State::firing) || breaches(rule, row.value))
      follow_value(series, row);
    if (!row.is_reread && track.site == nullptr) note_delay(track, time, now_.ms - time);
  }
  // The rows do not show in which order they arrived, so a restart would take the future one for the newest.
  if (!follows_future_row || !ledger_.is_extended()) return;
  ledger_.remember_future(rule.id, series.first, track.future, now_.ms);
  track.stamp = alert_of(series).stamp;
}

// The windows from `first` on are incomplete, and their origin is overdue. They can only raise an unconfirmed alert.
void Evaluation::guess_windows(Series& series, const Rows& rows, size_t first) {
  const int64_t ended_ms = origin_of(series.first)->now_ms - window_ms_;
  int64_t breach_ms = series.second.breach_ms;
  for (size_t i = first; i < rows.times.size() && rows.times[i] <= ended_ms; ++i) {
    if (std::isnan(rows.values[i])) continue;
    breach_ms = !breaches(rule, rows.values[i]) ? kNoTime : breach_ms == kNoTime ? rows.times[i] : breach_ms;
    const int64_t held_ms = i + 1 == rows.times.size() ? ended_ms : rows.times[i];
    if (breach_ms == kNoTime || breach_ms + rule.for_ms > held_ms) continue;
    end_review(series);
    if (alert_of(series).is(State::firing)) return;
    Change fired = value_change(State::firing, breach_ms + rule.for_ms, rows.values[i]);
    fired.is_unconfirmed = true;
    return change(series, std::move(fired), breach_ms);
  }
}

// The age of a row shows how long its sender gathers rows. It does not if the row has waited in a queue. If even the newest row is
// late, the sender's clock is behind, and only the distance from that row counts.
void Evaluation::note_delay(Track& track, int64_t time_ms, int64_t age_ms) const {
  if (track.is_late(time_ms)) {
    const auto source = origins_.find("");
    const int64_t passed_ms = now_.ms - (now_.running - passed_at_).nanos / millis(1).nanos;
    if (age_ms > rule.late_ms || (source != origins_.end() && source->second.queued_until_ms >= passed_ms)) return;
    age_ms = std::min(age_ms, track.newest_ms - time_ms + rule.every_ms);
  }
  const int64_t delay = age_ms - rule.every_ms;
  track.delay_ms = std::max(track.delay_ms, is_first_ ? std::min(delay, kUsualBatchMillis) : delay);
}

// A message without a time is dated when it arrives. So a row with the time of a source's return may have been sent at any time while
// the source was away. `awaited_ms` is a moment at which it still was.
bool Evaluation::may_be_undated(const Track& track, const Row& row, int64_t awaited_ms) const {
  constexpr int64_t kReturnMillis = 3000;
  // A queued message with a time of its own is written well after that time.
  if (track.site != nullptr)
    return awaited_ms != kNoTime && row.time_ms >= awaited_ms &&
           std::abs(row.written_ms - row.time_ms) < kReturnMillis / 3;
  const auto source = origins_.find("");
  if (source == origins_.end() || row.is_reread) return false;
  const int64_t until_ms = source->second.queued_until_ms;
  if (track.breach_ms + rule.for_ms < source->second.queued_from_ms || row.time_ms > until_ms) return false;
  return row.time_ms >= std::min(until_ms, now_.ms) - kReturnMillis ||
         (awaited_ms != kNoTime && row.time_ms >= awaited_ms);
}

// The breach may or may not have lasted.
void Evaluation::end_at_unknown_time(Series& series, const Row& row) {
  Track& track = series.second;
  const int64_t breach_ms = std::exchange(track.breach_ms, kNoTime);
  Change start = value_change(State::firing, breach_ms + rule.for_ms, track.value);
  Change end = value_change(State::resolved, row.time_ms, row.value);
  start.is_unconfirmed = end.is_unconfirmed = true;
  end.text += ", perhaps since much earlier";
  if (!alert_of(series).is(State::firing)) change(series, std::move(start), breach_ms);
  change(series, std::move(end), row.time_ms);
  ledger_.add_reported(rule.id, series.first, breach_ms, row.time_ms, now_.ms);
  track.stamp = alert_of(series).stamp;
  track.fires_at = kNever;
}

void Evaluation::follow_value(Series& series, Row row) {
  Track& track = series.second;
  // A client can choose any write timestamp.
  if (track.site != nullptr &&
      (row.written_ms > track.site->now_ms + kClockSkewMillis || row.written_ms < track.site->floor_ms()))
    row.written_ms = row.time_ms;
  // After the site's clock has stepped back, the row was written no later than when it was first read.
  if (track.site != nullptr && row.written_ms > track.site->now_ms + kClockSkewMillis)
    row.written_ms = std::min(track.site->now_ms, row.is_reread ? row.time_ms + track.skew_ms : INT64_MAX);
  const auto is_firing = [&] {
    const Alert& alert = alert_of(series);
    return alert.is_confirmed() && (!row.is_reread || row.time_ms >= alert.reported.open_ms);
  };
  const auto is_held = [&track] { return track.review && track.review->breach_ms != kNoTime; };
  if (is_held() && is_firing()) track.review->breach_ms = kNoTime;  // it is the start of the alert that fires
  const bool is_breach = breaches(rule, row.value), counts = row.time_ms >= row.first_counted_ms;
  if (is_breach) {
    track.value = row.value;
    track.skew_ms = row.written_ms - row.time_ms;
    if (track.breach_ms == kNoTime) track.breach_ms = row.time_ms;
    if (!row.is_reread) note_delay(track, row.time_ms, track.site != nullptr ? track.skew_ms : now_.ms - row.time_ms);
  }
  // The previous value has held until this row. Its timer misses that if both rows come in one batch, or after a restart.
  const int64_t due_ms = track.breach_ms + rule.for_ms;
  const bool has_counted = row.first_counted_ms <= due_ms || (track.breach_ms != kNoTime && track.fires_at != kNever);
  const bool has_lasted = is_breach ? due_ms <= row.time_ms : has_counted && due_ms < row.time_ms;
  const int64_t awaited_ms = row.is_reread ? kNoTime : std::exchange(track.awaited_ms, kNoTime);
  bool is_doubted = false;
  if (counts && has_lasted && !is_firing() && !is_held()) {
    if (!is_breach && !track.review && may_be_undated(track, row, awaited_ms)) return end_at_unknown_time(series, row);
    is_doubted = !confirm(series, row, is_breach ? row.time_ms : due_ms);
  }
  if (is_doubted && !is_breach && row.time_ms > track.doubted_end_ms) {
    track.doubted_end_ms = row.time_ms;
    if (!alert_of(series).is(State::firing) && track.doubted.size() < kDoubtedMax)
      track.doubted.push_back({track.breach_ms, row.time_ms, track.value, row.value, now_.running});
  }
  const Instant former = std::exchange(track.fires_at, kNever);
  if (!is_breach) {
    track.breach_ms = kNoTime;
    if (counts) end_excursion(series, row, is_doubted);
  } else if (counts && !is_firing() && !is_held()) {
    // A sensor may report only changes, but the next batch may also be on its way.
    track.fires_at = now_.running + millis(track.site != nullptr ? track.site->patience_ms
                                                                 : due_ms - row.time_ms + 2 * track.delay_ms);
    // Times from the future may stand almost still.
    if (row.time_ms > now_.ms || track.site != nullptr) track.fires_at = std::min(track.fires_at, former);
  }
}

// The rows show that the breach has lasted. That is proof only if no row between them is still on its way.
bool Evaluation::confirm(Series& series, const Row& row, int64_t fired_ms) {
  Track& track = series.second;
  const int64_t due_ms = track.breach_ms + rule.for_ms;
  if (track.site != nullptr && rule.for_ms > 0 &&
      std::min(due_ms + track.skew_ms, row.written_ms) > track.site->through_ms) {
    if (track.doubt_ms == kNoTime || track.breach_ms < track.doubt_ms) track.doubt_ms = track.breach_ms;
    return false;
  }
  const Alert& alert = alert_of(series);
  if (!track.review || (alert.is_unconfirmed() && alert.last->since_ms == due_ms)) {
    change(series, value_change(State::firing, fired_ms, track.value), track.breach_ms);
    return true;
  }
  track.review->breach_ms = track.breach_ms;
  track.review->fired_ms = fired_ms;
  track.review->value = track.value;
  return true;
}

// A dead broker holds its site's progress back for days, while its other rows keep arriving.
void Evaluation::report_doubted(Series& series) {
  Track& track = series.second;
  if (track.site == nullptr) return track.doubted.clear();
  std::erase_if(track.doubted, [&](const Doubted& one) {
    return one.breach_ms + rule.for_ms + track.skew_ms <= track.site->through_ms;
  });
  // After an outage, the rows arrive before the progress.
  if (track.doubted.empty() || !track.site->is_held_back || alert_of(series).stamp != track.stamp ||
      now_.running < track.doubted.front().listed_at + millis(track.site->patience_ms))
    return;
  for (const Doubted& one : std::exchange(track.doubted, {})) {
    Change start = value_change(State::firing, one.breach_ms + rule.for_ms, one.value);
    Change end = value_change(State::resolved, one.end_ms, one.end_value);
    start.is_unconfirmed = end.is_unconfirmed = true;
    report_past(series, std::move(start), std::move(end), one.breach_ms);
  }
}

void Evaluation::end_excursion(Series& series, const Row& row, bool is_doubted) {
  Track& track = series.second;
  if (const Alert& alert = alert_of(series); alert.is(State::firing)) {
    const int64_t first_ms = alert.is_confirmed() ? alert.reported.open_ms : alert.last->since_ms - rule.for_ms;
    if ((!row.is_reread || row.time_ms > first_ms) && (alert.is_unconfirmed() || clears(rule, row.value))) {
      Change end = value_change(State::resolved, row.time_ms, row.value);
      if (row.time_ms >= first_ms) end.time_ms = std::max(end.time_ms, alert.last->since_ms);
      end.is_unconfirmed = alert.is_unconfirmed();
      if (end.is_unconfirmed && !is_doubted) end.text += ", so the breach did not last";
      change(series, std::move(end), row.time_ms);
    }
  }
  if (!track.review || !clears(rule, row.value)) return;
  Review& review = *track.review;
  if (row.is_reread && ledger_.cut_reported(rule.id, series.first, row.time_ms, now_.ms))
    track.stamp = alert_of(series).stamp;
  const int64_t breach_ms = std::exchange(review.breach_ms, kNoTime);
  if (breach_ms != kNoTime)
    report_past(series, value_change(State::firing, review.fired_ms, review.value),
                value_change(State::resolved, row.time_ms, row.value), breach_ms);
}

void Evaluation::expire_breach(Series& series) {
  Track& track = series.second;
  const Alert& alert = alert_of(series);
  const int64_t due_ms = track.breach_ms + rule.for_ms;
  if (track.breach_ms == kNoTime || alert.is_confirmed()) {
    track.fires_at = kNever;
    return;
  }
  bool is_confirmed = now_.running >= track.fires_at;
  if (const SiteView* site = track.site) {
    const int64_t needed_ms = due_ms + track.skew_ms + (site->is_idle ? 0 : 2 * track.delay_ms);
    const bool is_overdue = now_.running >= track.fires_at && site->now_ms >= needed_ms && site->is_overdue();
    is_confirmed = needed_ms <= site->through_ms;
    if (const OriginView* source = origin_of(series.first);
        track.awaited_ms == kNoTime && source != nullptr && !source->absence.empty())
      track.awaited_ms = site->now_ms;
    if (!is_confirmed && (!is_overdue || alert.is(State::firing))) return;
  } else if (!is_confirmed) {
    return;
  } else if (const Proof proof = proof_of_absence(series); proof != Proof::given) {
    const OriginView* const origin = origin_of(series.first);
    if (origin != nullptr && window_ms_ == 0) {
      if (!origin->absence.empty())
        track.awaited_ms = now_.ms;
      else  // the source confirms its time at this pace, which may be well before the next pass
        due = std::min(due, now_.running + millis(std::max<int64_t>(rule.for_ms / 4, 1000)));
    }
    if (proof == Proof::awaited || alert.is(State::firing)) return;
    is_confirmed = false;
  }
  if (is_confirmed) track.fires_at = kNever;
  if (alert.reported.overlaps(track.breach_ms, due_ms) && alert.is(State::dismissed)) return;
  Change fired = value_change(State::firing, due_ms, track.value);
  fired.is_unconfirmed = !is_confirmed;
  change(series, std::move(fired), track.breach_ms);
}

}  // namespace ringlet::alerts
