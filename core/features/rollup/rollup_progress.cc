// A healthy roll-up finishes a pass at least once a minute.
#include "core/features/rollup/rollup_progress.h"

#include <algorithm>
#include <utility>

namespace ringlet {
namespace {

constexpr size_t kSetbacksMax = 16'384;

bool origin_precedes(const Origin* a, const Origin* b) {
  return std::tie(a->sites, a->kind, a->name) < std::tie(b->sites, b->kind, b->name);
}

// The other origins are listed only while they are troubled. Until then, their site's time covers them.
bool is_always_listed(const Origin& origin) {
  return origin.sites.empty() ? origin.kind == Origin::Kind::source
                              : origin.kind == Origin::Kind::site && origin.sites.size() == 1 && origin.name.empty();
}

}  // namespace

Origin::State RollupProgress::OfRollup::state(Instant now) const {
  constexpr Duration kLaggingAfter = seconds(180);
  if (!has_passed && now < finished.began + kFirstPassWithin) return Origin::State::unknown;
  const bool is_late = now > finished.began + kLaggingAfter;
  if (is_late && is_failing) return Origin::State::overdue;
  return is_late || is_failing || finished.through_ms == kUnknownThrough ? Origin::State::lagging
                                                                         : Origin::State::current;
}

bool RollupProgress::OfRollup::follow_source(const TableOrigins& present, Instant now) {
  if (finished.through_ms == kUnknownThrough) return false;  // it vouches for nothing
  std::vector<const Origin*> read;
  finished.source.visit(false, {}, [&read](const Origin& origin) {
    if (origin.state != Origin::State::unknown) read.push_back(&origin);
  });
  std::ranges::sort(read, origin_precedes);
  bool has_new = false;
  present.visit(false, {}, [&](const Origin& origin) {
    const auto then = std::ranges::equal_range(read, &origin, origin_precedes);
    const auto covers = [&origin](const Origin* one) {
      return one->through_ms <= origin.through_ms && (one->is_behind() || !origin.is_behind());
    };
    if (origin.state == Origin::State::unknown || std::ranges::any_of(then, covers)) return;
    Origin lowest{origin.kind, origin.name, origin.sites};
    if (then.empty() && is_always_listed(origin)) {
      has_new = true;
    } else {
      lowest.state = origin.state;
      lowest.through_ms = origin.through_ms;
      lowest.live_ms = origin.live_ms;
    }
    Setback& known = setbacks.try_emplace({origin.sites, origin.kind, origin.name}, lowest).first->second;
    known.seen_at = now;
    known.lowest.state = std::max(known.lowest.state, lowest.state);
    known.lowest.through_ms = std::min(known.lowest.through_ms, lowest.through_ms);
    known.lowest.live_ms = std::min(known.lowest.live_ms, lowest.live_ms);
  });
  if (setbacks.size() > kSetbacksMax) {
    setbacks.clear();
    finished.through_ms = kUnknownThrough;
  }
  return has_new;
}

std::vector<Origin> RollupProgress::OfRollup::setback_origins() const {
  std::vector<Origin> all;
  all.reserve(setbacks.size());
  for (const auto& [name, setback] : setbacks) all.push_back(setback.lowest);
  return all;
}

void RollupProgress::note(const TableId& target, Pass pass, bool has_failed, bool is_finished) {
  OfRollup& rollup = rollups.try_emplace(target, OfRollup{{pass.began}}).first->second;
  rollup.is_failing = has_failed;
  rollup.has_passed = true;
  if (!has_failed && is_finished) {
    std::erase_if(rollup.setbacks, [&pass](const auto& one) { return one.second.seen_at < pass.began; });
    rollup.finished = std::move(pass);
  }
  if (on_change) on_change();
}

}  // namespace ringlet
