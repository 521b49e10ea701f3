// Nothing here is stored. After a restart, a rejected change is found again in at most ten requests.
#include "core/features/alerts/batcher.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "core/features/alerts/message_text.h"

namespace ringlet::alerts {
namespace {

// The first change of the alert that fired last and has not ended, or else the oldest change.
Batcher::Batch::const_iterator newest_alarm(const Batcher::Batch& changes) {
  std::set<uint64_t> seen;
  for (const auto& [place, change] : std::views::reverse(changes)) {
    const uint64_t alert = alert_hash(*change);
    if (seen.insert(alert).second && change->state == State::firing && !change->is_reminder)
      return std::ranges::find_if(changes, [alert](const auto& one) { return alert_hash(*one.second) == alert; });
  }
  return changes.begin();
}

}  // namespace

Batcher::Batch Batcher::candidates(const Queue& queue, uint64_t released) {
  std::erase_if(rejected_, [&queue](const auto& one) { return !queue.waiting.contains(one.first); });
  if (queue.waiting.empty()) {
    last_turns_.clear();
    oldest_first_.clear();
    is_behind_ = false;
  }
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
  const size_t rule_count = by_rule.size();
  for (auto rule = by_rule.begin(); !by_rule.empty() && batch.size() < std::min(size_max_, changes_max);) {
    last_turns_[rule->first.second] = ++turn_;
    const bool overtakes = is_behind_ && batch.size() < rule_count && !oldest_first_.contains(rule->first.second);
    batch.insert(rule->second.extract(overtakes ? newest_alarm(rule->second) : rule->second.cbegin()));
    rule = rule->second.empty() ? by_rule.erase(rule) : std::next(rule);
    if (rule == by_rule.end()) rule = by_rule.begin();
  }
  MUST(batch.empty() == candidates.empty());
  return batch;
}

bool Batcher::note_rejected_alone(Queue::Place place, const Change& change, uint32_t passes_max) {
  Rejected& rejected = rejected_[place];
  const bool was_passed = rejected.was_passed;
  rejected = {.alert = alert_hash(change), .turn = ++turn_, .passes = rejected.passes + (was_passed ? 1 : 0)};
  if (!was_passed || rejected.passes < passes_max) return false;
  rejected_.erase(place);
  return true;
}

std::vector<Queue::Place> Batcher::note_accepted(const Batch& batch) {
  std::map<uint64_t, Queue::Place> newest;
  std::set<std::string> rules;
  bool has_recovered = false;
  for (const auto& [place, change] : batch) {
    has_recovered |= rejected_.erase(place) > 0;
    if (is_behind_ && rules.insert(change->rule).second && oldest_first_.erase(change->rule) == 0)
      oldest_first_.insert(change->rule);
    newest[alert_hash(*change)] = place;
  }
  std::vector<Queue::Place> overtaken;
  for (auto& [place, rejected] : rejected_) {
    rejected.was_passed = true;
    if (place < newest[rejected.alert]) overtaken.push_back(place);
  }
  if (has_recovered) {
    rejected_.clear();
    size_max_ = kWaitingMax;
  }
  return overtaken;
}

}  // namespace ringlet::alerts
