// A healthy roll-up finishes a pass at least once a minute.
#include "core/features/rollup/rollup_progress.h"

#include <utility>

namespace ringlet {

Origin::State RollupProgress::OfRollup::state(Instant now) const {
  constexpr Duration kLaggingAfter = seconds(180);
  const bool is_late = now > finished.began + kLaggingAfter;
  if (is_late && is_failing) return Origin::State::overdue;
  return is_late || is_failing || finished.through_ms == kUnknownThrough ? Origin::State::lagging
                                                                         : Origin::State::current;
}

void RollupProgress::note(const TableId& target, Pass pass, bool has_failed, bool is_finished) {
  OfRollup& rollup = rollups.try_emplace(target, OfRollup{{pass.began}}).first->second;
  rollup.is_failing = has_failed;
  if (!has_failed && is_finished) rollup.finished = std::move(pass);
  if (on_change) on_change();
}

}  // namespace ringlet
