// The history of alerts: the ordinary table ringlet_alerts.history, with a size limit.
//
// It is filled from a queue of the ledger, like a destination, so it catches up after a full disk. A duplicate overwrites its row.
#pragma once

#include <set>

#include "core/features/alerts/ledger.h"
#include "core/node/node.h"

namespace ringlet::alerts {

// Keeps the newest of the changes that it is given. Those of one time are in the order of their rules and series, because keys are random.
class NewestChanges {
 public:
  explicit NewestChanges(size_t limit) : limit_(limit) {}
  void add(Change change);
  int64_t needed_after_ms() const { return changes_.size() < limit_ ? kNoTime : changes_.rbegin()->time_ms - 1; }
  std::vector<Change> take();  // newest first

 private:
  struct IsListedBefore {
    bool operator()(const Change& a, const Change& b) const;
  };
  const size_t limit_;
  std::multiset<Change, IsListedBefore> changes_;
};

Task<Status> write_history(Node& node, Ledger& ledger);  // also creates the table
Task<Result<std::vector<Change>>> read_history(Node& node, std::string rule, size_t limit);
// The newest changes that are wanted, of these rules since they began to watch their present tables. A row does not name its table, so
// its write time decides: the time of a change is that of its reading, which can be older than the rule.
Task<Result<std::vector<Change>>> read_history_where(Node& node, std::vector<Rule> rules, size_t limit,
                                                     std::function<bool(const Change&)> is_wanted);

}  // namespace ringlet::alerts
