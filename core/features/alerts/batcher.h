// Batcher: chooses the waiting changes that share a destination's next message, and finds those that it rejects. Pure.
//
// Always holds
//   - rules take turns, beginning with those that have waited longest, and an alert's changes keep their order
//   - while a rate limit holds a backlog, every second message of a rule begins with its newest alarm
//   - a rejected message is halved. A change that is rejected alone steps aside, and holds back only the later changes of a firing alert
//   - such a change is dropped only if another one is accepted, and it is then rejected again or is an end that was overtaken. So a
//     destination that rejects everything loses nothing
//   - a destination that accepts a change which it has rejected was itself at fault, so all its rejections are forgotten
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/features/alerts/ledger.h"

namespace ringlet::alerts {

class Batcher {
 public:
  using Batch = std::map<Queue::Place, ChangeRef>;

  Batch candidates(const Queue& queue, uint64_t released);  // those that may be sent now
  Batch choose(const Batch& candidates, size_t rules_max, size_t changes_max);
  void note_rate_limited() { is_behind_ = true; }
  bool is_behind() const { return is_behind_; }  // until no change is left to send

  size_t size_max() const { return size_max_; }
  void shrink(size_t rejected_size) { size_max_ = std::max<size_t>(1, rejected_size / 2); }
  void grow() { size_max_ = std::min(2 * size_max_, kWaitingMax); }
  bool has_rejected() const { return !rejected_.empty(); }
  bool was_rejected(Queue::Place place) const { return rejected_.contains(place); }

  // Returns whether to drop it, which is when other messages have passed it `passes_max` times.
  bool note_rejected_alone(Queue::Place place, const Change& change, uint32_t passes_max);
  std::vector<Queue::Place> note_accepted(const Batch& batch);  // returns the changes to drop

 private:
  struct Rejected {
    uint64_t alert = 0, turn = 0;
    bool was_passed = false;  // a later message was accepted
    uint32_t passes = 0;      // that were followed by another rejection
  };

  size_t size_max_ = kWaitingMax;
  uint64_t turn_ = 0;
  std::map<std::string, uint64_t> last_turns_;  // of the rules that have candidates
  std::map<Queue::Place, Rejected> rejected_;
  bool is_behind_ = false;
  std::set<std::string> oldest_first_;  // the rules whose next message begins with their oldest change
};

}  // namespace ringlet::alerts
