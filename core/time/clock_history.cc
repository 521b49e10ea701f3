// A jump shows as a difference between the wall clock's progress and the monotonic clock's.
#include "core/time/clock_history.h"

#include <algorithm>
#include <utility>

#include "core/data/horizons.h"

namespace ringlet {
namespace {

constexpr int64_t kJumpMicros = 60'000'000;  // smaller steps are not worth remembering

using Doubt = ClockStep::Doubt;

bool is_doubted(const ClockStep& step) { return step.doubt != Doubt::none; }
bool has_no_effect(const ClockStep& step) { return !is_doubted(step) && step.stamps_from >= step.at; }

int64_t length_of(const ClockStep& step) {
  return step.micros == ClockStep::kWasUnset ? step.at.raw - step.stamps_from.raw : step.micros;
}

// A short unconfirmed step is most likely a night or a weekend without power, and cannot take the horizon past the present.
bool spares_all_rows(const ClockStep& step, int64_t max_age_micros) {
  return step.doubt == Doubt::lasting || (step.doubt == Doubt::until_trusted && length_of(step) > max_age_micros / 2);
}

}  // namespace

bool ClockHistory::observe(const ClockReading& reading) {
  const std::optional<ClockReading> last = std::exchange(last_, reading);
  if (!last) unchecked_from_ = reading.wall;
  if (!reading.is_trusted && (reading.is_behind_data || reading.wall < kUnsetClockBelow)) {
    if (unset_from) return false;
    unset_from = last ? last->newest_stamp : reading.newest_stamp;
    return true;
  }
  const int64_t jump =
      last ? reading.wall.raw - last->wall.raw - (reading.monotonic_micros - last->monotonic_micros) : 0;
  // A step to a time that has not come was a mistake that the clock has taken back.
  const bool took_back =
      std::erase_if(steps, [&](const ClockStep& step) { return step.at.raw - kJumpMicros > reading.wall.raw; }) > 0;
  const bool has_stepped = unset_from || jump > kJumpMicros;
  const Doubt doubt = !reading.alone_ran_until      ? Doubt::none
                      : was_trusted_ && !unset_from ? Doubt::lasting
                                                    : Doubt::until_trusted;
  if (unset_from)
    add({*unset_from, reading.wall, ClockStep::kWasUnset, doubt});
  else if (has_stepped)
    add({unchecked_from_, reading.wall, jump, doubt});
  const bool has_other_news = reading.is_trusted ? confirm_steps() : !last && add_time_off(reading);
  was_trusted_ |= reading.is_trusted;
  unset_from.reset();
  // A trusted clock may still jump later; what it has stamped until then was right.
  if (has_stepped || reading.is_trusted || reading.wall < unchecked_from_) unchecked_from_ = reading.wall;
  return has_stepped || took_back || has_other_news;
}

// The time without power is a step that has no rows of its own.
bool ClockHistory::add_time_off(const ClockReading& first) {
  if (!first.alone_ran_until) return false;
  Timestamp since = std::max(*first.alone_ran_until, first.newest_stamp);
  if (!steps.empty()) since = std::max(since, steps.back().at);
  if (first.wall.raw - since.raw <= kJumpMicros) return false;
  add({first.wall, first.wall, first.wall.raw - since.raw, Doubt::until_trusted});
  return true;
}

bool ClockHistory::confirm_steps() {
  if (std::ranges::count(steps, Doubt::until_trusted, &ClockStep::doubt) == 0) return false;
  for (ClockStep& step : steps)
    if (step.doubt == Doubt::until_trusted) step.doubt = Doubt::none;
  std::erase_if(steps, has_no_effect);
  return true;
}

// When too many steps are in doubt, the shortest of the earlier ones is believed. When the list is full, the two believed steps that are
// closest in time become one, which only keeps rows for longer.
void ClockHistory::add(ClockStep step) {
  while (is_doubted(step) && static_cast<size_t>(std::ranges::count_if(steps, is_doubted)) >= kDoubtedStepsMax) {
    const auto rank = [](const ClockStep& one) { return std::pair(!is_doubted(one), length_of(one)); };
    std::ranges::min_element(steps, {}, rank)->doubt = Doubt::none;
    std::erase_if(steps, has_no_effect);
  }
  steps.push_back(step);
  if (steps.size() <= kStepsMax) return;
  const auto gap = [this](size_t i) {
    return std::pair(is_doubted(steps[i]) || is_doubted(steps[i + 1]), steps[i + 1].at.raw - steps[i].stamps_from.raw);
  };
  size_t closest = 0;
  for (size_t i = 1; i + 1 < steps.size(); ++i)
    if (gap(i) < gap(closest)) closest = i;
  ClockStep& later = steps[closest + 1];
  later = {std::min(steps[closest].stamps_from, later.stamps_from), later.at, ClockStep::kWasUnset};
  steps.erase(steps.begin() + static_cast<ptrdiff_t>(closest));
}

// Translates the time `now - max_age` back through each step that came after it. `now` may itself still be on the time before a step.
Timestamp ClockHistory::aged_below(Timestamp now, int64_t max_age_micros) const {
  if (now.raw <= max_age_micros) return kNoTimestamp;
  Timestamp limit{now.raw - max_age_micros};
  // A believed step protects only its own rows, so it must not make the earlier steps look recent.
  Timestamp protected_from = unset_from.value_or(limit);
  for (auto step = steps.rbegin(); step != steps.rend(); ++step) {
    if (step->at > now || limit >= step->at) continue;
    if (spares_all_rows(*step, max_age_micros)) {
      if (length_of(*step) >= limit.raw) return kNoTimestamp;
      limit.raw -= std::max<int64_t>(0, length_of(*step));
      continue;
    }
    if (limit <= step->stamps_from) continue;
    const bool is_before_all = step->micros >= limit.raw - step->stamps_from.raw;
    protected_from = std::min(protected_from, is_before_all ? step->stamps_from : Timestamp{limit.raw - step->micros});
  }
  return std::min(limit, protected_from);
}

bool ClockHistory::explains_lag(int64_t lag_micros) const {
  for (auto step = steps.rbegin(); step != steps.rend() && lag_micros > 0; ++step) {
    if (!is_doubted(*step)) continue;
    lag_micros -= std::max<int64_t>(0, length_of(*step));
    if (-kJumpMicros <= lag_micros && lag_micros <= kJumpMicros) return true;
  }
  return false;
}

Timestamp AgreedTime::advance(Timestamp own, std::optional<Timestamp> latest_peer, int64_t monotonic_micros) {
  if (at_) agreed_.raw += monotonic_micros - *at_;
  at_ = monotonic_micros;
  agreed_ = std::min(own, std::max(agreed_, latest_peer.value_or(agreed_)));
  return agreed_;
}

}  // namespace ringlet
