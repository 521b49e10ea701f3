// The part of Evaluation for a rule's active hours. Rows are evaluated at all hours, so the ledger knows what holds when the hours begin.
// An alert that begins outside them is dormant: it is stored, but neither shown, sent nor entered in the history.
//
// Always holds
//   - an alert is reported if it has held at any time within the hours, however late its rows arrive. Its end is then reported too
//   - a clock that is not trusted keeps no alert dormant, except for the first minutes, in which it is usually set
#include <algorithm>

#include "core/data/time_of_day.h"
#include "core/features/alerts/evaluation.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kClockPatience = seconds(300);
constexpr std::string_view kEarlierRemark = " (it began before the active hours)",
                           kUntrustedRemark =
                               " (the active hours are ignored, because the node's clock is not trusted)";

bool is_within_hours(const Rule& rule, int64_t time_ms) {
  const auto hours = parse_hours(rule.hours);
  if (!hours || !check_time_zone(rule.time_zone)) return true;  // only a later release knows that zone
  const int64_t minute = minute_of_day(rule.time_zone, time_ms / 1000);
  return hours->first < hours->end ? hours->first <= minute && minute < hours->end
                                   : hours->first <= minute || minute < hours->end;
}

int64_t last_begin_ms(const Rule& rule, int64_t time_ms) {
  const auto hours = parse_hours(rule.hours);
  return hours ? 1000 * last_time_of_day(rule.time_zone, hours->first, time_ms / 1000) : time_ms;
}

bool overlaps_hours(const Rule& rule, int64_t first_ms, int64_t last_ms) {
  return is_within_hours(rule, first_ms) || is_within_hours(rule, last_ms) || last_begin_ms(rule, last_ms) > first_ms;
}

// The hours of a rule that was changed say nothing about the time before.
int64_t dormant_since_ms(const Rule& rule, const Alert& alert, int64_t end_ms) {
  return std::max(alert.last->time_ms, rule.created_ms <= end_ms ? rule.created_ms : kNoTime);
}

}  // namespace

bool Evaluation::concerns_hours(int64_t first_ms, int64_t last_ms) const {
  return !now_.is_trusted || overlaps_hours(rule, first_ms, last_ms);
}

// Precedes the recording of a change.
void Evaluation::apply_hours(Change& made) {
  const Alert& alert = ledger_.alert(rule.id, made.series);
  if (made.state != State::firing) {
    if (alert.is_dormant() && concerns_hours(dormant_since_ms(rule, alert, made.time_ms), made.time_ms))
      wake(made.series, made.time_ms);
    made.is_dormant = alert.is_dormant();
    return;
  }
  if (alert.is_firing() || alert.is_announced || is_within_hours(rule, made.time_ms)) return;
  made.is_dormant = now_.is_trusted || now_.running < started_ + kClockPatience;
  if (!made.is_dormant) made.text += kUntrustedRemark;
}

void Evaluation::wake(const std::string& series, int64_t through_ms) {
  const Alert& alert = ledger_.alert(rule.id, series);
  const auto track = tracks_.find(series);
  const bool is_followed = track != tracks_.end() && track->second.stamp == alert.stamp;
  const bool is_guess = !now_.is_trusted && !is_within_hours(rule, through_ms);
  const int64_t began_ms = std::max(last_begin_ms(rule, through_ms), dormant_since_ms(rule, alert, through_ms));
  ledger_.wake(rule, series, is_guess ? through_ms : std::min(began_ms, through_ms),
               is_guess ? kUntrustedRemark : kEarlierRemark, now_.ms);
  if (is_followed) track->second.stamp = alert.stamp;
}

void Evaluation::wake_due() {
  const bool ignores_hours = !now_.is_trusted && now_.running >= started_ + kClockPatience;
  const bool is_active = ignores_hours || is_within_hours(rule, now_.ms);
  const int64_t began_ms = last_begin_ms(rule, now_.ms);
  size_t room = kWaitingMax;  // of a destination's queue; the next pass continues
  for (const auto& [series, alert] : ledger_.alerts(rule.id)) {
    if (!alert.is_dormant()) continue;
    const int64_t since_ms = dormant_since_ms(rule, alert, now_.ms);
    // The row that ends it before the hours may still be on its way from a site.
    const SiteView* const site = site_of(series);
    const bool awaits_site = site != nullptr && !ignores_hours && !rule.hours.empty() && site->through_ms < began_ms &&
                             now_.ms < began_ms + site->patience_ms;
    if ((!is_active && began_ms <= since_ms) || awaits_site) {
      ++status_.pending;
    } else if (room > 0) {
      --room;
      wake(series, now_.ms);
    } else {
      due = std::min(due, now_.running + seconds(1));
    }
  }
}

}  // namespace ringlet::alerts
