// Adds reports up, and names their state.
#include "core/features/uplink/report.h"

#include <algorithm>

#include "core/base/numbers.h"

namespace ringlet {

void UplinkReport::add(const UplinkReport& more) {
  waiting_rows += more.waiting_rows;
  waiting_bytes += more.waiting_bytes;
  waiting_files += more.waiting_files;
  waiting_thousandths += more.waiting_thousandths;
  oldest = std::min(oldest, more.oldest);
  sent_rows += more.sent_rows;
  sent_bytes += more.sent_bytes;
  refused_rows += more.refused_rows;
  failing_rows += more.failing_rows;
  losses.add(more.losses);
  expired_rows += more.expired_rows;
  unsent_deletions += more.unsent_deletions;
  month_bytes += more.month_bytes;
  is_over_budget = is_over_budget || more.is_over_budget;
  newest_sent = std::max(newest_sent, more.newest_sent);
  for (const HubSerial& serial : more.serials) add_serial(serials, serial, SIZE_MAX);
  has_suspect_rows = has_suspect_rows || more.has_suspect_rows;
  if (distortion.empty()) distortion = more.distortion;
  if (keep_bytes == 0) keep_bytes = more.keep_bytes;
  if (!host_id) host_id = more.host_id;
  is_checked = is_checked && more.is_checked;
  if (trouble.empty() || (more.needs_operator && !needs_operator)) {
    trouble = more.trouble;
    failing_row = more.failing_row;
  }
  trouble_since = std::min(trouble_since, more.trouble_since);
  needs_operator = needs_operator || more.needs_operator;
  stalled_seconds = std::max(stalled_seconds, more.stalled_seconds);
  for (const MissingColumns& missing : more.missing_columns)
    if (std::ranges::count(missing_columns, missing.table, &MissingColumns::table) == 0)
      missing_columns.push_back(missing);
}

std::string UplinkReport::trouble_with_row() const {
  return failing_row.empty() ? trouble : trouble + " (partition " + failing_row + ")";
}

const char* UplinkReport::state(bool is_paused) const {
  if (is_paused) return "paused";
  if (!trouble.empty() || !missing_columns.empty() || stalled_seconds >= kUplinkStalledSeconds) return "waiting";
  return waiting_rows == 0 && is_checked ? "up to date" : "sending";
}

std::string UplinkReport::stall(bool is_paused) const {
  if (is_paused || (!needs_operator && stalled_seconds < kUplinkStalledSeconds)) return "";
  if (!trouble.empty()) return trouble_with_row();
  return "nothing was delivered for " + rough_span(static_cast<double>(stalled_seconds)) + ", with " +
         counted(waiting_rows, "row") + " waiting and no error from the target";
}

}  // namespace ringlet
