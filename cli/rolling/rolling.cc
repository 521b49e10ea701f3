// The ring is compared with its condition at the start, so a problem that was there before blocks nothing, and a new one stops everything.
#include "cli/rolling/rolling.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <functional>
#include <thread>

#include "cli/client/text_table.h"
#include "cli/commands/answer.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

using SteadyClock = std::chrono::steady_clock;
using Obstacle = std::optional<std::string>;

constexpr std::chrono::milliseconds kPollEvery{250};
constexpr std::chrono::seconds kReportEvery{10};
constexpr uint32_t kSettleSeconds = 10;  // before a stop: a single late heartbeat is no failure
constexpr size_t kOutagesNamed = 4;

// Surveys the ring until `find` sees no obstacle. The contact node itself may be down meanwhile.
Result<RingSurvey> wait_until_clear(const RingClient& ring, uint32_t timeout_s,
                                    const std::function<Obstacle(RingSurvey&)>& find) {
  const auto began = SteadyClock::now();
  for (auto report_at = began + kReportEvery;; std::this_thread::sleep_for(kPollEvery)) {
    auto survey = ring.survey();
    if (!survey && survey.error().code == Errc::invalid) return survey;
    const Obstacle obstacle = survey ? find(*survey)
                                     : "node " + ring.ring()->node(ring.contact()).address + " does not respond (" +
                                           survey.error().detail + ")";
    if (!obstacle) return survey;
    if (SteadyClock::now() - began >= std::chrono::seconds(timeout_s))
      return fail(Errc::timeout, "after " + std::to_string(timeout_s) + " s, " + *obstacle);
    if (SteadyClock::now() < report_at) continue;
    report_progress("  waiting: " + *obstacle);
    report_at = SteadyClock::now() + kReportEvery;
  }
}

}  // namespace

void report_progress(const std::string& line) { std::fprintf(stderr, "%s\n", printable(line).c_str()); }

std::string describe(const std::vector<Outage>& outages) {
  std::string text;
  for (size_t i = 0; i < std::min(outages.size(), kOutagesNamed); ++i)
    text += (i > 0 ? "; " : "") + describe(outages[i]);
  return outages.size() > kOutagesNamed ? text + "; and " + std::to_string(outages.size() - kOutagesNamed) + " more"
                                        : text;
}

const char* name_of(RollingStep::State state) {
  constexpr const char* kStateNames[] = {"pending", "skipped", "done", "failed"};
  return kStateNames[static_cast<size_t>(state)];
}

Result<std::vector<RollingStep>> select_steps(const RingClient& client, const RingSurvey& survey,
                                              const std::string& names) {
  const Ring& ring = *client.ring();
  const std::vector<NodeIndex> order =
      restart_order(ring, client.contact(), survey.nodes[client.contact().raw].run.has_value());
  NodeSet selected;
  for (const std::string& name : split_list(names)) {
    bool found = false;
    for (const NodeIndex node : order)
      if (ring.node(node).address == name || to_string(ring.node(node).id) == name) found = selected[node.raw] = true;
    if (!found) return fail(Errc::invalid, "the ring has no node '" + name + "'. `ringlet ring` lists its nodes");
  }
  std::vector<RollingStep> steps;
  for (const NodeIndex node : order)
    if (names.empty() || selected[node.raw]) steps.push_back({.node = node});
  return steps;
}

// An address names a node only if no other node shares it.
std::string remaining_nodes(const Ring& ring, const std::vector<RollingStep>& steps) {
  std::string list;
  for (const RollingStep& step : steps) {
    if (step.state == RollingStep::State::done || step.state == RollingStep::State::skipped) continue;
    const RingNode& node = ring.node(step.node);
    const bool is_unique = std::ranges::count(ring.nodes(), node.address, &RingNode::address) == 1;
    list += (list.empty() ? "" : ",") + (is_unique ? node.address : to_string(node.id));
  }
  return list;
}

Status Rolling::plan() {
  TRY(initial_, ring_.survey());
  TRY(steps_, select_steps(ring_, initial_, options_.nodes));
  for (const RollingStep& step : steps_) TRY_STATUS(check_can_stop(step.node, *ring_.ring(), initial_.nodes));
  TRY(const auto keyspaces, ring_.keyspaces());
  for (RollingStep& step : steps_) {
    if (const Status planned = operation_.plan(step, initial_); !planned)
      return fail(planned.error().code, "node " + address_of(step.node) + ": " + planned.error().detail);
    if (step.state == RollingStep::State::pending)
      step.outages = outages_without(step.node, ring_.ring(), initial_.nodes, keyspaces, initial_.voters);
  }
  return {};
}

Status Rolling::check_outages(const RollingStep& step) const {
  if (step.outages.empty() || options_.allow_unavailable) return {};
  return fail(Errc::invalid, "while node " + address_of(step.node) +
                                 " is stopped, the following would be unavailable: " + describe(step.outages) +
                                 ". Add --allow-unavailable to accept that");
}

Status Rolling::check_outages() const {
  for (const RollingStep& step : steps_) TRY_STATUS(check_outages(step));
  return {};
}

Result<RingSurvey> Rolling::check_ring(RollingStep& step) const {
  const Ring& ring = *ring_.ring();
  const auto find = [&](const RingSurvey& now) { return find_regression(ring, initial_.nodes, now.nodes); };
  TRY(RingSurvey survey, wait_until_clear(ring_, std::min(kSettleSeconds, options_.timeout_s), find));
  TRY_STATUS(check_can_stop(step.node, ring, survey.nodes));
  TRY(const auto keyspaces, ring_.keyspaces());
  step.outages = outages_without(step.node, ring_.ring(), survey.nodes, keyspaces, survey.voters);
  TRY_STATUS(check_outages(step));
  return survey;
}

// With `probes`, the node's CQL port tells whether it has restarted and serves, in case it runs a release that does not report that.
Result<RingSurvey> Rolling::wait_for_return(NodeIndex node, const NodeCondition& before, bool probes) const {
  return wait_until_clear(ring_, options_.timeout_s, [&](RingSurvey& now) -> Obstacle {
    NodeCondition& condition = now.nodes[node.raw];
    const std::string name = "node " + address_of(node);
    if (!condition.up) return name + " does not respond";
    if (probes && !condition.run) {
      condition.started_s = ring_.probe_start_time(node);
      if (!condition.started_s) return name + " does not accept CQL connections";
    }
    if (!has_restarted(before, condition)) return name + " has not restarted";
    return find_regression(*ring_.ring(), initial_.nodes, now.nodes);
  });
}

Result<RingSurvey> Rolling::wait_for_hints(NodeIndex node) const {
  return wait_until_clear(ring_, options_.timeout_s, [&](const RingSurvey& now) -> Obstacle {
    if (auto regression = find_regression(*ring_.ring(), initial_.nodes, now.nodes)) return regression;
    const auto holder = find_hint_holder(node, *ring_.ring(), now.nodes);
    if (!holder) return std::nullopt;
    return "node " + address_of(*holder) + " still has hints for node " + address_of(node);
  });
}

Status Rolling::run_step(RollingStep& step) {
  TRY_STATUS(operation_.prepare(step));
  const auto probed = step.node == ring_.contact() ? std::nullopt : ring_.probe_start_time(step.node);
  TRY(const RingSurvey survey, check_ring(step));
  NodeCondition before = survey.nodes[step.node.raw];
  if (!before.started_s) before.started_s = probed;
  if (!step.outages.empty()) report_progress("  unavailable meanwhile: " + describe(step.outages));
  TRY_STATUS(operation_.begin(step, survey));
  TRY(const RingSurvey returned, wait_for_return(step.node, before, probed.has_value()));
  TRY_STATUS(operation_.verify(step, returned));
  // Drivers reconnect, hints that are still in memory reach the disk, and nodes that report nothing deliver theirs.
  if (ring_.ring()->nodes().size() > 1) std::this_thread::sleep_for(std::chrono::seconds(options_.pause_s));
  TRY(const RingSurvey settled, wait_for_hints(step.node));
  if (settled.nodes[step.node.raw].run != returned.nodes[step.node.raw].run && returned.nodes[step.node.raw].run)
    return fail(Errc::io, "the node started again by itself after its restart, so it may have crashed. See its log");
  return {};
}

Status Rolling::run() {
  return run_steps(*ring_.ring(), steps_, [this](RollingStep& step) { return run_step(step); });
}

Status run_steps(const Ring& ring, std::vector<RollingStep>& steps, const std::function<Status(RollingStep&)>& run) {
  for (size_t i = 0; i < steps.size(); ++i) {
    RollingStep& step = steps[i];
    if (step.state != RollingStep::State::pending) continue;
    const std::string place = "node " + ring.node(step.node).address + " (" + std::to_string(i + 1) + " of " +
                              std::to_string(steps.size()) + ")";
    report_progress(place + ":");
    const auto began = SteadyClock::now();
    const Status done = run(step);
    step.state = done ? RollingStep::State::done : RollingStep::State::failed;
    if (!done) return fail(done.error().code, "stopped at " + place + ": " + done.error().detail);
    report_progress("  done after " + time_span(std::chrono::duration<double>(SteadyClock::now() - began).count()));
  }
  return {};
}

}  // namespace ringlet::cli
