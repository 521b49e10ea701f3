// Decides whether a stall goes on after a restart, and when it is stored.
#include "core/features/uplink/backlog/stall_history.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr uint64_t kSameStallSeconds = 60;  // a target that rejects only some rows may accept others first
constexpr Duration kStepLeast = seconds(4), kStepMost = seconds(60);
constexpr int64_t kStepsPerRun = 16;
constexpr uint64_t kStoreReportedEverySeconds = 3600;
constexpr uint64_t kCarriedSecondsMax = UINT32_MAX;

}  // namespace

void StallHistory::note_settled_rows(Instant now) { first_settled_at_ = std::min(first_settled_at_, now); }

// Until rows are settled, the stall goes on unless nothing is left to do. Afterwards it goes on only as a stall of this run that began
// with those rows at the latest.
void StallHistory::add_to(UplinkReport& report, Instant now) {
  const bool has_trouble = !report.trouble.empty(), has_settled = first_settled_at_ != kNever;
  const uint64_t settling_seconds =
      has_settled ? static_cast<uint64_t>((now - first_settled_at_).nanos / seconds(1).nanos) : 0;
  const bool is_up_to_date = !has_trouble && report.is_checked && report.waiting_rows == 0;
  if (is_up_to_date || settling_seconds > report.stalled_seconds + kSameStallSeconds) carried_seconds_ = 0;
  if (!is_carrying() || (has_settled && !has_trouble && report.stalled_seconds < kSameStallSeconds)) return;
  report.stalled_seconds += std::min(carried_seconds_, kCarriedSecondsMax);
  if (!has_trouble && !has_settled && carried_seconds_ >= kUplinkStalledSeconds)
    report.trouble = "it was stalled before the node restarted, and has delivered nothing since";
}

Duration stall_step(Duration running) {
  return std::clamp(Duration{running.nanos / kStepsPerRun}, kStepLeast, kStepMost);
}

uint64_t stall_to_store(uint64_t stored_seconds, uint64_t stalled_seconds, Duration step) {
  const auto step_seconds = static_cast<uint64_t>(step.nanos / seconds(1).nanos);
  if (stalled_seconds < step_seconds) return 0;
  const uint64_t growth = stored_seconds < kUplinkStalledSeconds ? step_seconds : kStoreReportedEverySeconds;
  const bool is_newly_reported = stored_seconds < kUplinkStalledSeconds && stalled_seconds >= kUplinkStalledSeconds;
  const bool is_close = stalled_seconds >= stored_seconds && stalled_seconds - stored_seconds < growth;
  return is_close && !is_newly_reported ? stored_seconds : stalled_seconds;
}

}  // namespace ringlet
