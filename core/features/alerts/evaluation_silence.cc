// The part of Evaluation for silence. It is measured in running time, so neither a jump of the clock nor the time without power counts.
// The ledger gets its length in a few steps, and a series that reports well within the limit costs no write.
#include <algorithm>
#include <cmath>

#include "core/features/alerts/evaluation.h"

namespace ringlet::alerts {
namespace {

constexpr int64_t kBypassMillis = 45'000;  // a reading from so long after an outage began has not been affected by it

Change silence_change(const Rule& rule, State state, int64_t time_ms) {
  const std::string column = one_line(rule.column, 64);
  Change change{.state = state, .time_ms = time_ms};
  if (state == State::firing)
    change.text = (column.empty() ? "no rows" : "no value of " + column) + " for " + span_text(rule.for_ms);
  else
    change.text = (column.empty() ? "it" : column) + " reports again";
  return change;
}

}  // namespace

int64_t Evaluation::silence_step_ms() const { return std::clamp<int64_t>(rule.for_ms / 4, 1000, 3'600'000); }

// A probe's value can arrive behind newer rows that lack it. It is a sign of life if it is newer than the last value.
void Evaluation::seek_late_values(Series& series, uint64_t hash) const {
  Track& track = series.second;
  const int64_t from_ms = rewinds_.of(hash);
  if (from_ms > track.evaluated_ms) return;
  const int64_t heard_ms = track.previous_ms == kNoTime ? alert_of(series).row_ms : track.previous_ms;
  track.evaluated_ms = std::min(track.evaluated_ms, std::max(from_ms, heard_ms + 1) - 1);
}

void Evaluation::add_signs_of_life(Series& series, const Rows& rows) {
  Track& track = series.second;
  const int64_t first_needed = first_needed_ms(series, rows.times.front() > now_.ms);
  const auto has_value = [&](size_t i) { return rule.column.empty() || !std::isnan(rows.values[i]); };
  size_t newest = rows.times.size() - 1;
  while (newest > 0 && !has_value(newest)) --newest;
  bool is_heard = false;
  const int64_t excused_ms = track.excused_ms;
  for (size_t i = 0; i < rows.times.size(); ++i) {
    const int64_t time = rows.times[i], previous = track.previous_ms;
    if (time < first_needed || !take_row(track, time, has_value(i))) continue;
    // The site's own rule would have noticed a gap between rows that have arrived together.
    const SiteView* const site = track.site;
    if (site != nullptr && time - previous > rule.for_ms + rule.every_ms + excused_ms &&
        previous + rule.for_ms <= site->through_ms && previous >= std::max(created_ms(track), site->floor_ms()) &&
        !site->marks.is_history(time) && !alert_of(series).is(State::firing))
      report_past(series, silence_change(rule, State::firing, previous + rule.for_ms),
                  silence_change(rule, State::resolved, time), previous);
    if (!std::exchange(is_heard, true)) hear(series, time, rows.times[newest]);
  }
}

// An old row of a site ends a silence only if the site's progress shows that no new silence has followed it.
bool Evaluation::has_returned(const Track& track, int64_t newest_ms) const {
  const SiteView* const site = track.site;
  const int64_t heard_ms = newest_ms + track.skew_ms, silent_from_ms = heard_ms + rule.for_ms;
  return site == nullptr || site->now_ms < silent_from_ms ||
         (heard_ms <= site->through_ms && site->through_ms < silent_from_ms);
}

void Evaluation::hear(Series& series, int64_t first_ms, int64_t newest_ms) {
  Track& track = series.second;
  track.fires_at = now_.running + millis(rule.for_ms);
  const OriginView* const source = origins_.contains("") ? &origins_.at("") : nullptr;
  const bool bypasses_source =
      source != nullptr && source->is_overdue && source_outage_.length > millis(2 * rule.every_ms) && !is_first_;
  track.bypassed_ms = bypasses_source && track.site == nullptr ? source->overdue_ms : INT64_MIN;
  track.excused_ms = 0;
  // Whatever the sensor's clock says, the site wrote the row after what it had delivered before.
  if (const SiteView* site = track.site) {
    track.skew_ms = std::min(std::max(newest_ms, site->earlier_through_ms), site->now_ms) - newest_ms;
    if (!site->blindness.empty() && std::min(newest_ms, site->now_ms) > site->absent_ms + kBypassMillis)
      track.bypassed_ms = site->absent_ms;
  }
  if (alert_of(series).is(State::firing)) {
    if (has_returned(track, newest_ms)) change(series, silence_change(rule, State::resolved, now_.ms), first_ms);
    return;
  }
  ledger_.remember_series(rule.id, series.first, track.evaluated_ms, now_.ms);
  track.stamp = alert_of(series).stamp;
}

void Evaluation::expire_silence(Series& series) {
  Track& track = series.second;
  const bool is_clock_catching_up = now_.ms < track.evaluated_ms && track.evaluated_ms <= now_.ms + kClockSkewMillis;
  if (is_clock_catching_up) track.fires_at = now_.running + millis(rule.for_ms);
  const int64_t silent_ms = rule.for_ms - std::max<int64_t>(0, (track.fires_at - now_.running).nanos / millis(1).nanos);
  const Alert& alert = alert_of(series);
  if (alert.is(State::firing) && track.site != nullptr && track.previous_ms != kNoTime) {  // its rows came first
    if (has_returned(track, track.previous_ms))
      change(series, silence_change(rule, State::resolved, now_.ms), track.previous_ms);
    return;
  }
  if (!alert.is(State::resolved)) {
    track.fires_at = kNever;
    return;
  }
  if (now_.running >= track.fires_at) {
    const SiteView* const site = site_of(series.first);
    const int64_t needed_ms = last_heard_ms(series) + track.excused_ms + rule.for_ms;
    Change fired = silence_change(rule, State::firing, now_.ms);
    fired.is_unconfirmed = site != nullptr && site->through_ms < needed_ms;
    const bool is_excused = site != nullptr && !site->blindness.empty() && track.bypassed_ms < site->absent_ms;
    bool is_due = !fired.is_unconfirmed ||
                  (!is_excused && site->is_overdue() && now_.running >= started_ + millis(site->patience_ms));
    // A source that is overdue is one alert of its own, but nothing else would report the roll-up of a site.
    if (const OriginView* origin = site == nullptr ? origin_of(series.first) : nullptr;
        origin != nullptr && complete_at(*origin, track) < track.fires_at) {
      fired.is_unconfirmed = true;
      is_due = origin->is_overdue && is_of_site(series.first);
    }
    if (is_due) {
      track.fires_at = kNever;
      return change(series, std::move(fired), track.evaluated_ms);
    }
  }
  if (!ledger_.is_extended() || silent_ms < alert.silent_ms + silence_step_ms()) return;
  const int64_t row_ms = track.previous_ms == kNoTime ? alert.row_ms : std::min(track.previous_ms, track.evaluated_ms);
  ledger_.remember_silence(rule.id, series.first, silent_ms, row_ms, track.future, now_.ms);
  track.stamp = alert.stamp;
}

}  // namespace ringlet::alerts
