// One visit of the origins serves all sites.
#include "core/features/alerts/origin_states.h"

#include <algorithm>

namespace ringlet::alerts {
namespace {

// An origin that keeps in touch but delivers nothing must not hold an alert back for ever.
constexpr int64_t kLaggingMillisMax = 900'000;

void add_origin(OriginState& state, const Origin& origin, int64_t now_ms) {
  state.through_ms = std::min(state.through_ms, origin.live_ms);
  state.times.push_back(origin.live_ms);
  if (!origin.is_behind()) return;
  if (origin.kind == Origin::Kind::removed_rollup) {
    state.has_ended = state.is_overdue = true;
    return;
  }
  const bool is_overdue = origin.state == Origin::State::overdue ||
                          (origin.live_ms != kUnknownThrough && now_ms > origin.live_ms + kLaggingMillisMax);
  if (origin.live_ms >= state.absent_ms) state.absence = origin.title() + " is not up to date";
  state.absent_ms = std::max(state.absent_ms, origin.live_ms);
  if (is_overdue) state.overdue_ms = std::max(state.overdue_ms, origin.live_ms);
  state.is_overdue |= is_overdue;
}

}  // namespace

OriginStates origin_states(const TableOrigins* origins, const TimeSpans& broker_backlogs, const SiteDeliveries& sites,
                           int64_t now_ms) {
  OriginStates states;
  if (origins == nullptr) return states;
  OriginState local{now_ms};
  bool has_source = false;
  origins->visit(false, {}, [&](const Origin& origin) {
    // Before a roll-up's first pass, its stored windows may lack rows that the origins have delivered since.
    const bool is_own_rollup = origin.kind == Origin::Kind::rollup && origin.sites.empty();
    if (origin.state == Origin::State::unknown && !is_own_rollup) return;
    if (origin.sites.empty()) {
      add_origin(local, origin, now_ms);
      has_source |= origin.kind == Origin::Kind::source;
    } else if (origins->window_ms != 0 ||
               (origin.kind == Origin::Kind::source && origin.sites.size() == 1 && origin.is_behind())) {
      add_origin(states.try_emplace(origin.sites.front(), OriginState{now_ms}).first->second, origin, now_ms);
    }
  });
  for (auto& [name, state] : states) {
    // The times of a site's readings are behind with its clock.
    const auto site = sites.find(name);
    const int64_t behind_ms = site == sites.end() ? 0 : std::max<int64_t>(0, -site->second.ahead_ms);
    state.now_ms -= behind_ms;
    state.through_ms = std::min(state.through_ms - behind_ms, local.through_ms);
    state.is_overdue |= local.is_overdue;
    state.has_ended |= local.has_ended;
  }
  if (!broker_backlogs.empty()) {
    local.queued_from_ms = broker_backlogs.back().first;
    local.queued_until_ms = broker_backlogs.back().last;
  }
  if (has_source || local.has_ended) states[""] = std::move(local);
  return states;
}

}  // namespace ringlet::alerts
