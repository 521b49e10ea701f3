// An end is repeated for five minutes, because Alertmanager may have restarted or may be one of several.
#include "core/features/alerts/held_alerts.h"

#include <algorithm>

#include "core/features/alerts/message_text.h"

namespace ringlet::alerts {
namespace {

constexpr Duration kEndRepeatedFor = seconds(300);
constexpr size_t kHeldAlertsMax = 2000;

}  // namespace

std::map<uint64_t, HeldAlerts::Held> HeldAlerts::after(std::span<const ChangeRef> changes, Instant now) const {
  std::map<uint64_t, Held> changed;
  for (const ChangeRef& change : changes) {
    const uint64_t hash = alert_hash(*change);
    if (const auto known = alerts_.find(hash); known != alerts_.end()) changed.insert(*known);
    Held& held = changed[hash];
    if (change->state == State::firing) {
      held = {change, nullptr, now + hold_, true};
      continue;
    }
    // The beginning was dropped, was sent just before a restart, or is part of this past event.
    if (!held.fired && (change->is_past || change->time_ms - change->since_ms < hold_.nanos / millis(1).nanos)) {
      auto fired = std::make_shared<Change>(*change);
      fired->state = State::firing;
      held = {fired, nullptr, now + hold_, true};
    }
    held.end = change;
    held.until = std::max(held.until, now);
  }
  return changed;
}

std::vector<ChangeRef> HeldAlerts::to_send(std::span<const ChangeRef> changes, Instant now) const {
  std::vector<ChangeRef> sent;
  for (const auto& [hash, held] : after(changes, now)) {
    sent.push_back(held.is_new || now < held.until ? held.fired : held.end);
    MUST(sent.back());
  }
  return sent;
}

void HeldAlerts::note_delivered(std::span<const ChangeRef> changes, Instant now) {
  for (auto& [hash, held] : after(changes, now)) {
    if (!std::exchange(held.is_new, false) && now >= held.until) held.fired = nullptr;  // the end has been sent
    if (alerts_.size() < kHeldAlertsMax || alerts_.contains(hash)) alerts_[hash] = std::move(held);
  }
}

void HeldAlerts::add_repeats(std::vector<ChangeRef>& firing, Instant now) {
  std::erase_if(alerts_, [now](const auto& one) { return now > one.second.until + kEndRepeatedFor; });
  for (const ChangeRef& change : firing)
    if (const auto known = alerts_.find(alert_hash(*change)); known != alerts_.end()) known->second.end = nullptr;
  for (auto& [hash, held] : alerts_) {
    if (!held.end) continue;
    if (now >= held.until) held.fired = nullptr;
    firing.push_back(held.fired ? held.fired : held.end);
  }
}

Instant HeldAlerts::next_end() const {
  Instant next = kNever;
  for (const auto& [hash, held] : alerts_)
    if (held.fired && held.end) next = std::min(next, held.until);
  return next;
}

}  // namespace ringlet::alerts
