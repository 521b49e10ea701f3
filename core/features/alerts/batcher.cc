// Nothing here is stored. After a restart, a rejected change is found again in at most ten requests.
#include "core/features/alerts/batcher.h"

#include <algorithm>
#include <set>

#include "core/features/alerts/message_text.h"

namespace ringlet::alerts {

Batcher::Batch Batcher::candidates(const Queue& queue, uint64_t released) {
  std::erase_if(rejected_, [&queue](const auto& one) { return !queue.waiting.contains(one.first); });
  if (queue.waiting.empty()) last_turns_.clear();
  Batch ready, retry;
  uint64_t oldest_turn = UINT64_MAX;
  std::set<uint64_t> held_back;
  for (const auto& [place, entry] : queue.waiting) {
    if (entry.revision > released || entry.outcome != Queue::Outcome::open) continue;
    if (!held_back.empty() && held_back.contains(alert_hash(*entry.change))) continue;
    const auto rejected = rejected_.find(place);
    if (rejected == rejected_.end() || rejected->second.was_passed) {
      ready[place] = entry.change;
      continue;
    }
    if (entry.change->state == State::firing) held_back.insert(rejected->second.alert);
    if (rejected->second.turn >= oldest_turn) continue;
    oldest_turn = rejected->second.turn;
    retry = {{place, entry.change}};
  }
  return ready.empty() ? retry : ready;
}

Batcher::Batch Batcher::choose(const Batch& candidates, size_t rules_max, size_t changes_max) {
  std::map<std::pair<uint64_t, std::string>, Batch> by_rule;
  for (const auto& one : candidates) by_rule[{last_turns_[one.second->rule], one.second->rule}].insert(one);
  std::erase_if(last_turns_, [&by_rule](const auto& one) { return !by_rule.contains({one.second, one.first}); });
  while (by_rule.size() > rules_max) by_rule.erase(std::prev(by_rule.end()));
  Batch batch;
  for (auto rule = by_rule.begin(); !by_rule.empty() && batch.size() < std::min(size_max_, changes_max);) {
    last_turns_[rule->first.second] = ++turn_;
    batch.insert(rule->second.extract(rule->second.begin()));
    rule = rule->second.empty() ? by_rule.erase(rule) : std::next(rule);
    if (rule == by_rule.end()) rule = by_rule.begin();
  }
  MUST(batch.empty() == candidates.empty());
  return batch;
}

bool Batcher::note_rejected_alone(Queue::Place place, const Change& change) {
  if (!std::exchange(rejected_[place], {alert_hash(change), ++turn_}).was_passed) return false;
  rejected_.erase(place);
  return true;
}

std::vector<Queue::Place> Batcher::note_accepted(const Batch& batch) {
  std::map<uint64_t, Queue::Place> newest;
  for (const auto& [place, change] : batch) {
    rejected_.erase(place);
    newest[alert_hash(*change)] = place;
  }
  std::vector<Queue::Place> overtaken;
  for (auto& [place, rejected] : rejected_) {
    rejected.was_passed = true;
    if (place < newest[rejected.alert]) overtaken.push_back(place);
  }
  return overtaken;
}

}  // namespace ringlet::alerts
