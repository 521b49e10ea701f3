// The report holds what a rolling restart needs to know of each node (NodeCondition in core/replication/rules/restart_plan.h).
#include "net/admin/restart_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/env/run_on.h"
#include "core/features/health/own_condition.h"
#include "core/replication/rules/node_info.h"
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

Task<Response> report(Node& node, HealthMonitor& health, const ProcessControl& process) {
  const auto condition = co_await own_condition(node, health);
  if (!condition) co_return refuse(condition.error());
  Json problems = Json::object();
  for (const auto& [code, title] : condition->problems) problems[code] = title;
  const std::optional<NodeId> leader = node.catalog().leader();
  co_return Response{.body = dump(Json{{"run", run_of(node)},
                                       {"started_ms", node.info().started.raw / 1000},
                                       {"program", process.program},
                                       {"serving", condition->serving},
                                       {"takes_writes", condition->takes_writes},
                                       {"problems", std::move(problems)},
                                       {"unreachable", ids_json(condition->unreachable)},
                                       {"hints_for", ids_json(condition->hints_for)},
                                       {"voters", ids_json(node.catalog().members().voters)},
                                       {"leader", leader ? Json(to_string(*leader)) : Json()}})};
}

Task<Result<std::string>> restart(const Call& call, Node& node, const ProcessControl& process) {
  const JsonBody& body = call.body;
  const std::string run = string_of(body, "run");
  const bool dry_run = is_set(body, "dry_run");
  if (run.empty() && !dry_run)
    co_return fail(Errc::invalid,
                   R"(the body must be {"run": the value from GET /api/v1/restart} or {"dry_run": true})");
  if (!dry_run && run != run_of(node)) co_return dump(Json{{"program", process.program}, {"restarting", false}});
  CO_TRY(const std::string program, co_await run_on(node.env().asked, process.check));
  if (!dry_run) process.restart();
  co_return dump(Json{{"program", program}, {"restarting", !dry_run}});
}

Task<Response> answer_restart(const Call& call, Node& node, const ProcessControl& process) {
  co_return answer(co_await restart(call, node, process));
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
          .field("run", field::string.unlogged(),
                 "The run to end, from GET. A request for another run changes nothing. Required without `dry_run`.")
          .field("dry_run", field::boolean, "Only check the binary.")
          .example(R"({"dry_run": true})")
          .returns("`program` (version and commit of the binary) and `restarting`."),
      [&](const Call& call) { return answer_restart(call, node, process); });
}

}  // namespace ringlet::http
