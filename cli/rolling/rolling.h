// Rolling: takes a ring through an operation that stops each node for a while, one node at a time. core/replication/rules/restart_plan.h decides; this
// observes and waits.
//
// Always holds
//   - every node is checked before the first one is touched, and the ring is checked again before each stop
//   - the next node is stopped only when the last one has restarted, is healthy, is reached by its peers and has received their hints
//   - the first failure ends the operation; every wait has a timeout
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/rolling/ring_client.h"

namespace ringlet::cli {

struct RollingOptions {
  std::string nodes;  // addresses or host IDs, separated by commas; empty: all
  bool dry_run = false, allow_unavailable = false;
  uint32_t timeout_s = 900, pause_s = 5;
};

struct RollingStep {
  enum class State : uint8_t { pending, skipped, done, failed };
  NodeIndex node{};
  State state = State::pending;
  std::string method = {};         // request, command, manual or firmware
  std::string from = {}, to = {};  // versions; empty: not known
  std::vector<Outage> outages = {};
};

// What is done to each node.
class NodeOperation {
 public:
  virtual ~NodeOperation() = default;
  // Changes nothing. Sets the step's method and versions, or marks it skipped.
  virtual Status plan(RollingStep& step, const RingSurvey& survey) = 0;
  virtual Status prepare(const RollingStep&) { return {}; }  // slow work while the node still serves
  // Returns once the restart has begun or finished. It may correct the step's method and versions.
  virtual Status begin(RollingStep& step, const RingSurvey& survey) = 0;
  virtual Status verify(RollingStep&, const RingSurvey&) { return {}; }  // after the restart
};

class Rolling {
 public:
  Rolling(const RingClient& ring, NodeOperation& operation, RollingOptions options)  // both outlive this
      : ring_(ring), operation_(operation), options_(std::move(options)) {}

  Status plan();                 // changes nothing
  Status check_outages() const;  // of the plan: are there none, or does the operator accept them?
  Status run();                  // REQUIRES: plan() has succeeded. Progress goes to stderr
  const std::vector<RollingStep>& steps() const { return steps_; }

 private:
  Status check_outages(const RollingStep& step) const;
  Status run_step(RollingStep& step);
  Result<RingSurvey> check_ring(RollingStep& step) const;
  Result<RingSurvey> wait_for_return(NodeIndex node, const NodeCondition& before, bool probes) const;
  Result<RingSurvey> wait_for_hints(NodeIndex node) const;
  const std::string& address_of(NodeIndex node) const { return ring_.ring()->node(node).address; }

  const RingClient& ring_;
  NodeOperation& operation_;
  const RollingOptions options_;
  RingSurvey initial_;
  std::vector<RollingStep> steps_;
};

// A pending step for each node that `names` selects (see RollingOptions::nodes), in the order of a restart.
Result<std::vector<RollingStep>> select_steps(const RingClient& client, const RingSurvey& survey,
                                              const std::string& names);
// Runs the pending steps one after the other until one fails, and reports their progress.
Status run_steps(const Ring& ring, std::vector<RollingStep>& steps, const std::function<Status(RollingStep&)>& run);
std::string remaining_nodes(const Ring& ring, const std::vector<RollingStep>& steps);  // for --nodes
const char* name_of(RollingStep::State state);

std::string describe(const std::vector<Outage>& outages);  // the first few
void report_progress(const std::string& line);             // on stderr

}  // namespace ringlet::cli
