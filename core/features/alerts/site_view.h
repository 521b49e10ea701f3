// SiteView: what one rule concludes from a site's marks and progress. Times are milliseconds by the site's clock. Pure.
//
// Series that the site takes from a slow or troubled site of its own have a view apart, with that one's progress.
//
// Always holds
//   - the progress is read before the rows of a pass, and the marks may be read after them
#pragma once

#include "core/env/clock.h"
#include "core/features/alerts/reported.h"
#include "core/features/alerts/settings.h"
#include "core/features/fleet/intake/site_delivery.h"

namespace ringlet::alerts {

struct SiteView {
  // Both take the hub's time. REQUIRES: the site has marks for the rule's table.
  void begin_pass(const Rule& rule, const SiteDelivery& site, const std::optional<SiteDelivery::OfNode>& slowest,
                  int64_t hub_ms, bool is_first);
  void take_marks(const Rule& rule, const SiteDelivery& site, int64_t hub_ms, bool is_first);

  // Both follow begin_pass().
  void follow_clock(Instant running);
  void follow_history(int64_t joined_ms, Instant running);

  // False for an import, a copy or a resend. A row is marked if it came late over MQTT.
  bool counts(int64_t time_ms, int64_t written_ms, bool is_marked) const;
  bool is_resent(int64_t time_ms, int64_t written_ms,
                 bool is_marked) const;  // it counted, or would have, when it was new
  int64_t resend_floor_ms() const {
    return resend_floor_ms_;
  }  // for a series' newest row; INT64_MAX: nothing was resent lately
  bool is_overdue() const { return now_ms >= through_ms + patience_ms; }
  int64_t floor_ms() const;  // no older row counts

  std::vector<std::string> path;  // the site, and those below it that this view is about
  bool has_parts = false;         // there are views with longer paths
  Instant listed_at{};            // when the site last had a hold for this path
  // While readings cannot be stored there. The time is that from which they are missing, and stays for one more pass.
  std::string blindness;
  int64_t absent_ms = kNoTime;
  bool was_blind = false, is_announced = false;  // in the pass before; by an alert

  TableDelivery marks;
  bool is_current = false;  // the site still sends marks
  bool is_idle = false;     // it sends no progress until it has new rows
  int64_t now_ms = 0, patience_ms = 0, age_max_ms = 0;
  int64_t late_edge_ms = 0;              // an older row can only be part of a backlog
  int64_t oldest_write_ms = INT64_MAX;   // of the new rows that have arrived lately
  int64_t through_ms = kNoTime;          // all that was written before has arrived
  int64_t earlier_through_ms = kNoTime;  // as the pass before saw it
  int64_t rewind_ms = INT64_MAX;         // rows from then on may count although an earlier pass has passed over them
  bool is_held_back = false;             // its progress has stood still for too long
  int64_t step_ms = 0;                   // of the site's clock since the last pass

 private:
  void take_holds(const Rule& rule, const std::optional<SiteDelivery::OfNode>& slowest);

  int64_t round_ms_ = 0;  // of the sites below
  std::optional<int64_t> clock_offset_ms_, seen_history_ms_;
  int64_t forwarded_from_ms_ = INT64_MAX, resend_floor_ms_ = INT64_MAX;
  Instant resends_until_{INT64_MIN};
  int64_t advanced_ms_ = 0;  // when the progress last changed, by the hub's clock
  int64_t planned_write_ms_ = INT64_MAX, reclaimed_ms_ = kNoTime;
  // When the last two passes began, by the hub's clock. Marks precede their rows, so the last one may have seen only the marks.
  int64_t last_pass_ms_ = INT64_MAX, earlier_pass_ms_ = INT64_MAX;
  int64_t evaluated_ms_ = INT64_MAX;  // what had arrived by then has been read
};

}  // namespace ringlet::alerts
