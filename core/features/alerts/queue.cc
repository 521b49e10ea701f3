// A node's lanes are numbered upwards from its ID. Release 0.3.0 has one lane for each node, and takes the others for further nodes.
#include "core/features/alerts/queue.h"

#include <algorithm>

namespace ringlet::alerts {

void fields_of(Fields& f, Queue::Counts& counts) {
  f(counts.reported_drops);
  f.list(counts.lanes, [&f](std::pair<Id, Queue::Progress>& of) {
    f(of.first, of.second.through, of.second.delivered, of.second.dropped);
  });
}

Queue::Progress Queue::total() const {
  Progress sum;
  for (const auto& [lane, one] : progress_) {
    sum.delivered += one.delivered;
    sum.dropped += one.dropped;
  }
  return sum;
}

Queue::Counts Queue::counts_after(uint64_t revision) const {
  Counts counts{reported_drops};
  for (const auto& [lane, one] : progress_)
    if (one.revision > revision) counts.lanes[lane] = one;
  return counts;
}

Id Queue::lane_for(Id node, const std::string& rule) const {
  constexpr Id kLanesMax = 8192;  // more than any queue has changes
  Id unused = node;
  for (auto lane = lanes_.lower_bound(node); lane != lanes_.end() && lane->first - node < kLanesMax; ++lane) {
    if (lane->second.rule == rule) return lane->first;
    if (lane->first == unused) ++unused;
  }
  return unused;
}

void Queue::add(Place place, const ChangeRef& change, size_t capacity, uint64_t& revision) {
  if (place.first <= progress_[place.second].through || waiting.contains(place)) return;
  waiting[place] = {change, ++revision};
  Lane& lane = lanes_[place.second];
  lane.rule = change->rule;
  lane.stamps.insert(place.first);
  if (waiting.size() > capacity) drop_one(revision);
  MUST(waiting.size() <= capacity);
}

void Queue::drop_one(uint64_t& revision) {
  const auto longest = std::ranges::max_element(lanes_, {}, [](const auto& one) { return one.second.stamps.size(); });
  settle({*longest->second.stamps.begin(), longest->first}, Outcome::dropped, revision);
}

void Queue::settle(Place place, Outcome outcome, uint64_t& revision) {
  MUST(outcome != Outcome::open);
  const auto found = waiting.find(place);
  if (found == waiting.end()) return;
  found->second.outcome = outcome;
  advance(place.second, revision);
}

// Removes the changes at the front of a lane that are settled, here or by another node.
void Queue::advance(Id lane, uint64_t& revision) {
  Progress& progress = progress_[lane];
  for (std::set<uint64_t>& stamps = lanes_[lane].stamps; !stamps.empty(); stamps.erase(stamps.begin())) {
    const auto first = waiting.find({*stamps.begin(), lane});
    MUST(first != waiting.end());
    if (*stamps.begin() > progress.through) {
      if (first->second.outcome == Outcome::open) return;
      ++(first->second.outcome == Outcome::delivered ? progress.delivered : progress.dropped);
      progress.through = *stamps.begin();
      progress.revision = ++revision;
    }
    waiting.erase(first);
  }
  lanes_.erase(lane);
}

uint64_t Queue::merge(const Counts& counts, uint64_t& revision) {
  reported_drops = std::max(reported_drops, counts.reported_drops);
  uint64_t highest = 0;
  for (const auto& [lane, theirs] : counts.lanes) {
    highest = std::max(highest, theirs.through);
    Progress& ours = progress_[lane];
    if (std::pair(theirs.through, theirs.delivered) <= std::pair(ours.through, ours.delivered)) continue;
    ours = theirs;
    ours.revision = ++revision;
    advance(lane, revision);
  }
  return highest;
}

}  // namespace ringlet::alerts
