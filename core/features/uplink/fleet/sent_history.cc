// The part of PeriodLedger that remembers when the target acknowledged which write timestamps. Pure.
//
// Always holds
//   - a period's age is never more than the time since its last acknowledgement, because it counts only while the node runs. So no clock
//     can make owe_again() miss a row
//   - older periods are coarser, which makes owe_again() send more and count more as lost, but never less
#include <algorithm>

#include "core/features/uplink/periods.h"

namespace ringlet {

// The period that, merged with its successor, covers the shortest time for its age.
static size_t cheapest_to_merge(const std::vector<UplinkPeriod>& sent) {
  constexpr double kFinestSeconds = 600, kMixingPenalty = 4;
  const auto cost = [&sent](size_t i) {
    const uint64_t began = i == 0 ? kSentHistorySeconds : sent[i - 1].waited_seconds;
    const bool are_alike = sent[i].table == sent[i + 1].table && sent[i].is_doubted == sent[i + 1].is_doubted;
    return (static_cast<double>(began) + kFinestSeconds) /
           (static_cast<double>(sent[i + 1].waited_seconds) + kFinestSeconds) * (are_alike ? 1 : kMixingPenalty);
  };
  size_t best = 0;
  for (size_t i = 1; i + 1 < sent.size(); ++i)
    if (cost(i) < cost(best)) best = i;
  return best;
}

void PeriodLedger::note_sent(UplinkPeriod rows, size_t periods_max) {
  std::vector<UplinkPeriod>& sent = stored_.sent;
  rows.is_doubted = rows.rows.first <= stored_.doubted_through;
  if (!sent.empty() && sent.back().waited_seconds == 0 && sent.back().table == rows.table)
    sent.back().add(rows);
  else
    sent.push_back(rows);
  while (sent.size() > periods_max) {
    const auto older = sent.begin() + static_cast<ptrdiff_t>(cheapest_to_merge(sent));
    older->waited_seconds = 0;  // the younger age counts
    older->is_doubted |= older->table != older[1].table;
    older[1].add(*older);
    sent.erase(older);
  }
}

void PeriodLedger::age_sent(uint64_t seconds) {
  for (UplinkPeriod& period : stored_.sent) period.waited_seconds += seconds;
}

void PeriodLedger::doubt_sent(Timestamp through) {
  for (UplinkPeriod& period : stored_.sent) period.is_doubted |= period.rows.first <= through;
}

UplinkLosses PeriodLedger::owe_again(uint64_t seconds) {
  UplinkLosses lost;
  for (auto& sent = stored_.sent; !sent.empty() && sent.back().waited_seconds <= seconds; sent.pop_back()) {
    UplinkPeriod& period = sent.back();
    if (std::exchange(period.is_doubted, false)) {
      lost.add(period.rows);
      period.rows.rows = 0;
    }
    period.waited_seconds = 0;
    period.state = UplinkPeriod::State::due;
    add(period);
  }
  if (has(UplinkPeriod::State::in_pass)) begin_pass();  // the target has also lost the rows before the cursor
  return lost;
}

}  // namespace ringlet
