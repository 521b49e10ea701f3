// Queue: the changes that wait for one destination, or for the history. It is a part of the ledger. Pure.
//
// A node puts each rule's changes into a lane of their own, and reuses lanes that are empty.
//
// Always holds
//   - changes leave a lane in the order of their stamps, so one stamp for each lane says which ones have left
//   - a change leaves only by being counted as delivered or dropped
//   - a full queue drops the oldest change of its longest lane, so one rule's flood costs no other rule a change
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/features/alerts/status.h"

namespace ringlet::alerts {

using ChangeRef = std::shared_ptr<const Change>;

class Queue {
 public:
  using Place = std::pair<uint64_t, Id>;  // a change's stamp and lane
  enum class Outcome : uint8_t { open, delivered, dropped };
  struct Entry {
    ChangeRef change{};
    uint64_t revision = 0;
    Outcome outcome = Outcome::open;  // not stored: a change that has overtaken an open one is repeated after a restart
  };
  struct Progress {
    uint64_t through = 0;  // a stamp
    uint64_t delivered = 0, dropped = 0;
    uint64_t revision = 0;
  };
  struct Counts {
    uint64_t reported_drops = 0;
    std::map<Id, Progress> lanes{};
  };

  Progress total() const;
  Counts counts_after(uint64_t revision) const;
  Id lane_for(Id node, const std::string& rule) const;

  // Each edit increments `revision`, which is the ledger's.
  void add(Place place, const ChangeRef& change, size_t capacity, uint64_t& revision);
  void drop_one(uint64_t& revision);  // REQUIRES: a change waits
  void settle(Place place, Outcome outcome, uint64_t& revision);
  uint64_t merge(const Counts& counts, uint64_t& revision);  // returns their highest stamp

  std::map<Place, Entry> waiting;  // only the methods change it
  uint64_t reported_drops = 0;

 private:
  struct Lane {
    std::string rule;  // of the change that was added last
    std::set<uint64_t> stamps;
  };
  void advance(Id lane, uint64_t& revision);

  std::map<Id, Lane> lanes_;  // those that have changes
  std::map<Id, Progress> progress_;
};
void fields_of(Fields& f, Queue::Counts& counts);

}  // namespace ringlet::alerts
