// The report holds what a rolling restart needs to know of each node (NodeCondition in core/replication/rules/restart_plan.h).
#include "net/admin/restart_requests.h"

#include "core/base/json.h"
#include "core/env/run_on.h"
#include "core/membership/missed_node.h"
#include "core/replication/coordinator.h"
#include "core/replication/replicas.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

// The start time in microseconds. It is only compared for equality, so the clock need not be right.
std::string run_of(const Node& node) { return std::to_string(node.info().started.raw); }

Json ids_json(const std::set<NodeId>& ids) {
  Json json = Json::array();
  for (const NodeId& id : ids) json.push_back(to_string(id));
  return json;
}

// Each shard coordinates requests by its own view of the peers.
Task<std::set<NodeId>> unreachable_peers(Node& node) {
  std::set<NodeId> all;
  for (uint16_t shard = 0; shard < node.info().shards; ++shard) {
    const auto look = [&] {
      const Replicas* const replicas = node.coordinator(ShardId{shard}).replicas();
      return replicas == nullptr ? std::vector<NodeId>() : replicas->health().silent();
    };
    const std::vector<NodeId> silent = co_await run_on(*node.env().shards[shard], look);
    all.insert(silent.begin(), silent.end());
  }
  co_return all;
}

Task<Response> report(Node& node, HealthMonitor& health, const ProcessControl& process) {
  const auto verdict = co_await health.look();
  if (!verdict) co_return refuse(verdict.error());
  Json problems = Json::object();
  for (const Finding& finding : verdict->findings)
    if (finding.level == HealthLevel::bad) problems[finding.code] = finding.title;
  const std::set<NodeId> unreachable = co_await unreachable_peers(node);
  Replicas* const replicas = node.coordinator(ShardId{0}).replicas();
  std::vector<NodeId> hinted;
  if (replicas != nullptr) hinted = co_await replicas->member().hints.missed_by();
  const bool serving = !node.missed_node().is_closed() && (replicas == nullptr || replicas->member().serves_clients);
  const std::optional<NodeId> leader = node.catalog().leader();
  co_return Response{.body = dump(Json{{"run", run_of(node)},
                                       {"started_ms", node.info().started.raw / 1000},
                                       {"program", process.program},
                                       {"serving", serving},
                                       {"takes_writes", verdict->against_writes() == nullptr},
                                       {"problems", std::move(problems)},
                                       {"unreachable", ids_json(unreachable)},
                                       {"hints_for", ids_json({hinted.begin(), hinted.end()})},
                                       {"voters", ids_json(node.catalog().members().voters)},
                                       {"leader", leader ? Json(to_string(*leader)) : Json()}})};
}

Task<Result<std::string>> restart(const Request& request, Node& node, const ProcessControl& process) {
  CO_TRY(const JsonBody body, parse_body(request.body));
  CO_TRY(const std::string run, string_of(body, "run"));
  CO_TRY(const std::optional<bool> flag, flag_of(body, "dry_run"));
  const bool dry_run = flag.value_or(false);
  if (run.empty() && !dry_run)
    co_return fail(Errc::invalid,
                   R"(the body must be {"run": the value from GET /api/v1/restart} or {"dry_run": true})");
  if (!dry_run && run != run_of(node)) co_return dump(Json{{"program", process.program}, {"restarting", false}});
  CO_TRY(const std::string program, co_await run_on(node.env().asked, process.check));
  if (!dry_run) process.restart();
  co_return dump(Json{{"program", program}, {"restarting", !dry_run}});
}

Task<Response> answer_restart(const Request& request, Node& node, const ProcessControl& process) {
  co_return answer(co_await restart(request, node, process));
}

}  // namespace

void add_restart_requests(Routes& routes, Node& node, HealthMonitor& health, const ProcessControl& process) {
  routes.add(
      RouteSpec("GET", "/api/v1/restart", Need::login, "Reports what a rolling restart needs to know of this node.")
          .returns(
              "`run` (identifies this run of the process), `started_ms`, `program` (version and commit), `serving`, "
              "`takes_writes`, `problems` (titles of `bad` health findings, by code), and as host IDs: `unreachable` "
              "peers, peers with pending hints (`hints_for`), Raft's `voters` and `leader`."),
      [&](const Request&) { return report(node, health, process); });
  routes.add(
      RouteSpec("POST", "/api/v1/restart", Need::administrator,
                "Checks the binary at the node's path, responds, drains the node and runs that binary. Does not check "
                "quorums; `ringlet ring restart` does.")
          .field("run", "string",
                 "The run to end, from GET. A request for another run changes nothing. Required without `dry_run`.")
          .field("dry_run", "boolean", "Only check the binary.")
          .example(R"({"dry_run": true})")
          .returns("`program` (version and commit of the binary) and `restarting`."),
      [&](const Request& request) { return answer_restart(request, node, process); });
}

}  // namespace ringlet::http
