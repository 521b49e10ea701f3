// What a roll-up's table must hold, given the model. Pure, and it shares no code with the product.
//
// An acknowledged value must be in its window, unless a value of its window and column went away before the roll-up had to be done:
//   - by a deletion, by the operator, or by a power cut with a periodic log. Nothing need be counted then
//   - by a TTL or max_bytes, or by max_age before a late value arrived or after an import. The window must then be counted as incomplete
// The deletion of a single row or cell is no such excuse while its window keeps an older row and loses nothing else: the window must then lose
// exactly that value. The deletion of a range must not change a window that was complete by then, if it takes that window's oldest row.
#pragma once

#include <set>

#include "tests/sim/combined_model.h"

namespace ringlet::sim::combined {

struct RollupFacts {
  int64_t window_ms = 0, added_at = 0;
  std::set<std::string> columns;
  std::vector<Interval> caught_up;  // each write that ended before `from` had its turn by `to`
  bool may_drop_changes = false;    // the change log has been so short that deletions can go unread
};

struct WindowVerdict {
  std::string wrong;       // the first window that breaks the rules, or ""
  std::string short_one;   // the first that is right only if it was counted as incomplete, or ""
  uint64_t exact = 0;      // columns of windows for which only one result was right
  uint64_t corrected = 0;  // windows that had to follow a deletion
};
WindowVerdict judge_windows(const Model& model, const RollupFacts& facts, const Rows& windows);

}  // namespace ringlet::sim::combined
