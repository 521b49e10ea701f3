// A row of a backlog counts if the site's own rule would have counted it when it was written.
#include "core/features/alerts/site_view.h"

#include <algorithm>
#include <cstdlib>

namespace ringlet::alerts {

void SiteView::take_marks(const Rule& rule, const SiteDelivery& site, int64_t hub_ms, bool is_first) {
  constexpr int64_t kBacklogMillisMax = 366 * kDayMillis;
  marks = site.tables.at(rule.keyspace + '.' + rule.table);
  is_current = true;
  now_ms = hub_ms + site.ahead_ms;
  const int64_t pause_ms = ProgressWait{{}, rule.for_ms, rule.every_ms}.pause_ms();
  const int64_t below_ms = round_ms_ == 0 ? 0 : std::max(pause_ms, round_ms_);
  patience_ms = overdue_after_ms(std::max(pause_ms, int64_t{1000} * site.interval_seconds) + below_ms);
  age_max_ms = rule.late_ms + int64_t{1000} * marks.window_seconds;
  late_edge_ms = std::min(now_ms, hub_ms) - age_max_ms;
  oldest_write_ms = now_ms;
  for (size_t i = 0; i < marks.periods.size(); ++i) {
    // The hub may have stopped or paused before it evaluated what it had last received.
    const bool is_recent =
        marks.periods[i].opened_ms + TableDelivery::kPeriodMillis + rule.late_ms >= std::min(hub_ms, evaluated_ms_) ||
        (is_first && i + 2 >= marks.periods.size());
    if (is_recent) oldest_write_ms = std::min(oldest_write_ms, marks.periods[i].oldest_ms);
  }
  oldest_write_ms = std::max(oldest_write_ms, now_ms - kBacklogMillisMax);
}

void SiteView::take_holds(const Rule& rule, const std::optional<SiteDelivery::OfNode>& slowest) {
  earlier_through_ms = std::exchange(through_ms, slowest ? slowest->through_ms : kNoTime);
  was_blind = !std::exchange(blindness, {}).empty();
  if (!was_blind) absent_ms = kNoTime;
  round_ms_ = 0;
  const AlertHold* absent = nullptr;
  if (slowest && !slowest->holds.empty()) {
    const uint32_t table = table_scope(rule.keyspace, rule.table);
    through_ms = INT64_MAX;
    for (const AlertHold& hold : slowest->holds) {
      if (!hold.feeds(table) || hold.sites.size() >= path.size() ||
          !std::equal(hold.sites.begin(), hold.sites.end(), path.begin() + 1))
        continue;
      through_ms = std::min(through_ms, hold.live_ms);
      round_ms_ = std::max(round_ms_, int64_t{1000} * hold.round_seconds);
      if (!hold.cause.empty() && (absent == nullptr || hold.live_ms > absent->live_ms)) absent = &hold;
    }
    if (through_ms == INT64_MAX) through_ms = slowest->through_ms;
  }
  is_announced &= absent != nullptr;
  if (absent == nullptr) return;
  absent_ms = absent->live_ms;
  blindness = "silence is not detected at the site " + path.front();
  for (const std::string& site : absent->sites) blindness += '/' + site;
  blindness += ", because " + absent->cause;
}

void SiteView::begin_pass(const Rule& rule, const SiteDelivery& site,
                          const std::optional<SiteDelivery::OfNode>& slowest, int64_t hub_ms, bool is_first) {
  evaluated_ms_ = std::min(earlier_pass_ms_, last_pass_ms_);
  earlier_pass_ms_ = std::exchange(last_pass_ms_, hub_ms);
  take_holds(rule, slowest);
  take_marks(rule, site, hub_ms, is_first);
  if (through_ms != earlier_through_ms || advanced_ms_ > hub_ms) advanced_ms_ = hub_ms;
  is_held_back = slowest && hub_ms >= advanced_ms_ + patience_ms;
  is_idle = slowest && slowest->again_seconds == 0;
  rewind_ms = oldest_write_ms < std::exchange(planned_write_ms_, oldest_write_ms) ? oldest_write_ms : INT64_MAX;
  // A copy can overtake the same rows on their way as new ones.
  for (const TableDelivery::Period& period : marks.periods) {
    const int64_t reclaimed = std::min(period.newest_ms, marks.history_ms);
    if (reclaimed < period.oldest_ms || reclaimed <= reclaimed_ms_) continue;
    rewind_ms = std::min(rewind_ms, std::max(std::exchange(reclaimed_ms_, reclaimed), period.oldest_ms));
  }
  if (rewind_ms != INT64_MAX) rewind_ms -= rule.every_ms + int64_t{1000} * marks.window_seconds;
}

// Smaller steps cannot be told from the delays of the messages that carry the site's time.
void SiteView::follow_clock(Instant running) {
  constexpr int64_t kStepMillisMin = 60'000;
  const int64_t offset_ms = now_ms - running.nanos / millis(1).nanos;
  step_ms = offset_ms - std::exchange(clock_offset_ms_, offset_ms).value_or(offset_ms);
  if (std::abs(step_ms) <= kStepMillisMin) step_ms = 0;
  if (through_ms > now_ms + kStepMillisMin) through_ms = kNoTime;  // it is from before a step back
}

// The first copy has what the site wrote before it joined. Later history was new once, so it is being sent again.
// Its rows may have any age, so they are sought only for a while after its marks have changed.
void SiteView::follow_history(int64_t joined_ms, Instant running) {
  constexpr int64_t kJoinMillis = 1000, kRecentMillis = 7 * kDayMillis, kResendMillisMax = 366 * kDayMillis;
  constexpr Duration kResendLasts = seconds(6 * 3600);
  forwarded_from_ms_ = joined_ms + kJoinMillis;
  const std::optional<int64_t> seen_ms = std::exchange(seen_history_ms_, marks.history_ms);
  if (marks.history_ms >= forwarded_from_ms_ &&
      (seen_ms ? *seen_ms != marks.history_ms : marks.history_ms >= now_ms - kRecentMillis))
    resends_until_ = running + kResendLasts;
  resend_floor_ms_ =
      running < resends_until_ ? std::max(forwarded_from_ms_, now_ms - kResendMillisMax) - age_max_ms : INT64_MAX;
}

bool SiteView::is_resent(int64_t time_ms, int64_t written_ms, bool is_marked) const {
  return marks.is_history(written_ms) && written_ms >= forwarded_from_ms_ &&
         (is_marked || written_ms - time_ms <= age_max_ms);
}

bool SiteView::counts(int64_t time_ms, int64_t written_ms, bool is_marked) const {
  if (marks.is_history(written_ms)) return false;
  return is_marked || time_ms >= late_edge_ms || written_ms - time_ms <= age_max_ms;
}

int64_t SiteView::floor_ms() const { return std::min(late_edge_ms, oldest_write_ms - age_max_ms); }

}  // namespace ringlet::alerts
