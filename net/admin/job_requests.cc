// A lock that is taken is an ordinary response, so that a client can tell it from a node that does not respond.
#include "net/admin/job_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/features/backup/backup_job.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

constexpr size_t kHolderBytesMax = 64;

Json job_json(const RingJob& job) {
  Json nodes = Json::array();
  for (const JobNode& node : job.nodes)
    nodes.push_back({{"address", node.address},
                     {"step", node.step},
                     {"percent", 100.0 * node.per_mille / kJobDone},
                     {"problem", node.problem}});
  return {{"id", job.id},
          {"kind", name_of(job.kind)},
          {"description", job.description},
          {"percent", job.percent()},
          {"cancellable", job.obstacle.empty()},
          {"nodes", std::move(nodes)}};
}

// A node that only exports has no such service, but its catalog has the outcome. A witness's copy is sealed, so it reports none.
std::optional<BackupOutcome> last_job_at_destination(const Node& node) {
  const auto* const backups = node.find_service<RemoteBackups>();
  return backups != nullptr ? backups->status().last : outcome_in(*node.catalog().entries());
}

Task<Response> list_jobs(Node& node) {
  Json jobs = Json::array(), ended = Json::array();
  for (const RingJob& job : co_await node.service<RingJobs>().list()) jobs.push_back(job_json(job));
  for (const auto& outcome :
       {last_job_at_destination(node), outcome_in(*node.catalog().entries(), kRestoreOutcomeEntry)})
    if (outcome)
      ended.push_back({{"id", short_job_id(outcome->job)},
                       {"description", describe(*outcome)},
                       {"problem", outcome->error},
                       {"complete", outcome->is_complete()}});
  co_return Response{.body = dump(Json{{"jobs", std::move(jobs)}, {"ended", std::move(ended)}})};
}

Task<Result<std::string>> cancel_job(const Call& call, Node& node) {
  const Json& body = call.body;
  std::string id = string_of(body, "id");
  if (id.empty()) co_return fail(Errc::invalid, "'id' must name a job that GET /api/v1/jobs lists");
  CO_TRY(const RingJob job, co_await node.service<RingJobs>().cancel(std::move(id)));
  co_return dump(Json{{"cancelled", job_json(job)}});
}

Task<Result<std::string>> change_lock(const Call& call, Node& node) {
  const Json& body = call.body;
  const std::string holder = string_of(body, "holder");
  const std::optional<bool> releases = flag_of(body, "release");
  if (holder.empty() || holder.size() > kHolderBytesMax)
    co_return fail(Errc::invalid, "'holder' must be a text of 1 to 64 bytes that no other client uses");
  auto& jobs = node.service<RingJobs>();
  if (releases == true) {
    jobs.release_lock(holder);
    co_return dump(Json{{"held", false}});
  }
  const Status held = jobs.hold_lock(JobKind::rolling_restart, holder);
  Json json = {{"held", held.has_value()}};
  if (!held) json["reason"] = held.error().detail;
  co_return dump(json);
}

Task<Response> respond(Task<Result<std::string>> work) { co_return answer(co_await std::move(work)); }

// A witness runs no jobs, and data nodes of earlier releases lack the route.
Task<Response> cancel_from_witness(const Call& call, Node& node, Relay& relay) {
  if (node.catalog().format() < kRingJobFormat)
    co_return refuse(409, "this node is a witness, and the ring is not finalized: send the request to a data node");
  co_return co_await relay.forward_to_data_node(call);
}

}  // namespace

void add_job_requests(Routes& routes, Node& node, Relay& relay) {
  routes.add(
      RouteSpec("GET", "/api/v1/jobs", Need::login, "Lists the ring's running [jobs](backup.md#watch-or-cancel-a-job).")
          .returns(
              "`jobs`, each with `id`, `kind` (`restore`, `backup`, `verify`, `delete`, `load`, `finalize`, "
              "`restart` or `topology`), `description`, `percent`, `cancellable` and `nodes`. A node has "
              "`address`, `step`, `percent` of that step, and `problem`. `ended` has the last job at a destination "
              "and the last restore of a snapshot, each with `id`, `description`, `problem` and `complete`."),
      [&node](const Request&) { return list_jobs(node); });
  const RouteSpec cancel = RouteSpec("POST", kCancelJobPath, Need::administrator, "Cancels a job.")
                               .field("id", field::string.required(), "The job.")
                               .example(R"({"id": "3fa4c1d09b27"})")
                               .returns("`cancelled`: the job, as in the list.");
  routes.add(cancel, [&node, &relay](const Call& call) {
    return node.info().is_witness ? cancel_from_witness(call, node, relay) : respond(cancel_job(call, node));
  });
  relay.routes().add(cancel, [&node](const Call& call) { return respond(cancel_job(call, node)); });
}

void add_restart_lock(Routes& routes, Node& node) {
  routes.add(
      RouteSpec("POST", kRestartLockPath, Need::administrator,
                "Takes or renews this node's lock for a rolling restart, which expires after 15 seconds. It keeps "
                "out other holders, backups, restores and `/api/v1/ring/finalize`, and can be relayed.")
          .field("holder", field::string.required(), "A random text that identifies the client.")
          .field("release", field::boolean, "Give the lock up instead.")
          .example(R"({"holder": "4f1c9a", "release": true})")
          .returns("`held`: whether this client now has the lock. If it was refused, `reason` says why."),
      [&node](const Call& call) { return respond(change_lock(call, node)); });
}

}  // namespace ringlet::http
