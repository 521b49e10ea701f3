// Alerts: the service that evaluates rules and delivers their changes. Every node has it: node.service<alerts::Alerts>().
//
// It checks no permissions. On shard 0's executor. A witness cannot read the rules, so it lists none and rejects every change.
#pragma once

#include "core/features/alerts/sender.h"
#include "core/features/alerts/status.h"
#include "core/peer/node_service.h"

namespace ringlet {
class Node;
}

namespace ringlet::alerts {

class Alerts : public NodeService {
 public:
  // Without `replaces`, a name that is in use is Errc::already_exists. Everywhere, an unknown name is Errc::not_found.
  virtual Task<Status> add_destination(Destination destination, bool replaces) = 0;  // a replaced one keeps its queue
  virtual Task<Status> remove_destination(std::string name) = 0;                     // fails while a rule uses it
  virtual Task<Status> pause_destination(std::string name, bool is_paused) = 0;
  virtual Task<Result<Attempt>> test(std::string destination) = 0;  // from this node, also if it is paused

  // A replaced rule keeps its alerts if its kind, table, column and tags are the same.
  virtual Task<Status> add_rule(Rule rule, bool replaces) = 0;
  virtual Task<Status> remove_rule(std::string name) = 0;
  virtual Task<Status> mute(std::string rule, int64_t for_ms, Tags tags = {}) = 0;  // 0 ends the muting
  // Forgets a series, or those with the tags, until they report again. Without either, all that are firing. Returns their number.
  virtual Task<Result<uint64_t>> dismiss(std::string rule, std::optional<std::string> series, Tags tags = {}) = 0;

  virtual Task<Overview> overview() = 0;        // of the ring; it asks the evaluating node
  virtual Overview local_overview() const = 0;  // for metrics: without the list of firing alerts, and without asking
  virtual void for_each_firing(const Rule& rule,
                               const std::function<void(const Change&)>& visit) const = 0;  // without asking
  // Newest first, and at most 1,000. An empty name means all rules.
  virtual Task<Result<std::vector<Change>>> history(std::string rule, uint32_t limit) = 0;
  virtual std::vector<std::string> failing_destinations() const = 0;  // each with its error
  virtual std::vector<std::string> skipping_rules()
      const = 0;  // each with a live series of this node that is too late for it
};

// Add it after the HealthMonitor. Without a sender, every attempt fails.
std::unique_ptr<Alerts> make_alerts(Node& node, std::shared_ptr<Sender> sender);

}  // namespace ringlet::alerts
