// Verdict and history as JSON.
#include "net/admin/health_requests.h"

#include <algorithm>
#include <cmath>

#include "core/base/json.h"
#include "core/catalog/logins/logins.h"
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/features/rollup/rollups.h"
#include "core/features/spec/reminders.h"
#include "core/membership/membership.h"
#include "core/membership/missed_node.h"
#include "core/membership/ring_keeper.h"
#include "core/node/upkeep/flash_meter.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/hung_disk.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kCausesShownMax = 100;

Json finding_json(const Finding& finding, const Schema& schema, const Identity& who) {
  Json json = {{"level", name_of(finding.level)},        {"code", finding.code},   {"title", finding.title},
               {"since_ms", finding.since.raw / 1000},   {"means", finding.means}, {"todo", finding.todo},
               {"manual", manual_link_of(finding.code)}, {"action", nullptr}};
  if (finding.is_dismissible) json["dismissible"] = true;
  if (!finding.action_way.empty()) json["action"] = {{"label", finding.action_label}, {"go", finding.action_way}};
  if (finding.code.starts_with("sites_") && !fleet::may_see_sites(schema, who)) {
    json["means"] = "Only roles that may read the sites' tables see the details.";
    return json;
  }
  for (const FindingCause& cause : std::span(finding.causes).first(std::min(finding.causes.size(), kCausesShownMax)))
    json["causes"].push_back(
        {{"subject", cause.subject}, {"code", cause.code}, {"level", name_of(cause.level)}, {"text", cause.text}});
  return json;
}

Task<Response> show_diagnosis(Node& node) {
  co_return Response{.body = dump(Json{{"report", node.service<fleet::Diagnosis>().text()}})};
}

Task<Response> show_health(Reporter& reporter, const Identity& who) {
  const auto verdict = co_await reporter.verdict();
  if (!verdict) co_return refuse(verdict.error());
  co_return Response{.body = dump(health_json(*verdict, reporter.node(), who))};
}

Task<Response> dismiss_finding(std::string code, Reporter& reporter, const Identity& who) {
  if (MissedNode& missed = reporter.node().missed_node(); code == "ring_looks_here" && missed.is_closed()) {
    if (const Status done = co_await missed.dismiss(); !done) co_return refuse(done.error());
    co_return co_await show_health(reporter, who);
  }
  if (auto* const rollups = reporter.node().find_service<Rollups>();
      code == kRollupIncomplete && rollups != nullptr && !rollups->losses().empty()) {
    if (const Status done = co_await rollups->dismiss_losses(); !done) co_return refuse(done.error());
    co_return co_await show_health(reporter, who);
  }
  Catalog& catalog = reporter.node().catalog();
  if (reminders_in(*catalog.entries(), code).empty())
    co_return refuse(
        404,
        "this node has no finding of that name that can be dismissed. `ringlet status` lists its findings; "
        "most end only with their cause");
  if (const Status done = co_await remove_reminders(catalog, std::move(code)); !done) co_return refuse(done.error());
  co_return co_await show_health(reporter, who);
}

Json points_json(const std::vector<float>& points, Series series) {
  const double unit = series == Series::memory || series == Series::disk ? 1 : 1000;  // three digits after the point
  Json json = Json::array();
  for (const float value : points)
    json.push_back(std::isnan(value) ? Json() : Json(std::round(static_cast<double>(value) * unit) / unit));
  return json;
}

Json flash_days_json(const FlashDays& all) {
  Json json = Json::array();
  for (const FlashDays::Day& day : all.days()) {
    Json& told = json.emplace_back(Json{{"at_ms", int64_t{day.number} * 86400000}, {"total", day.written.total()}});
    for (size_t i = 0; i < kWriteCauses; ++i) told[kWriteCauseNames[i]] = day.written.by[i];
  }
  return json;
}

Task<Response> show_history(const Call& call, Node& node, HealthMonitor& monitor) {
  const size_t last = std::min<uint64_t>(count_of(call.query, "last").value_or(UINT64_MAX), History::kPoints);
  const auto step = std::ranges::find(History::kSteps, count_of(call.query, "step").value_or(1));
  if (step == History::kSteps.end()) co_return refuse(400, "step must be 1, 12, 288 or 2016");
  const History& history = monitor.history();
  const int64_t ended_ms = (node.env().clock.now() - monitor.history_ends()).nanos / 1000000;
  const int64_t now_ms = node.env().clock.wall().raw / 1000;
  Json json = {{"until_ms", now_ms - ended_ms - int64_t{history.seconds_since_point(*step)} * 1000},
               {"step_seconds", *step},
               {"findings", Json::array()}};
  for (const Finding& finding : monitor.latest().findings) json["findings"].push_back(finding.code);
  for (size_t i = 0; i < kSeries; ++i) {
    const auto series = static_cast<Series>(i);
    json["series"][kSeriesNames[i]] = points_json(history.points(series, *step, last), series);
  }
  json["flash_days"] = flash_days_json(node.flash().days());
  co_return Response{.body = json.dump() + "\n"};
}

Response say(const char* what, bool yes, const std::string& why, const std::string& todo) {
  Json json = {{what, yes}};
  if (!yes) json.update({{"why", why}, {"todo", todo}});
  return {.status = yes ? 200 : 503, .body = dump(json)};
}

Task<Response> say_healthy(const HealthMonitor& monitor) {
  const Finding* fault = monitor.latest().local_fault();
  if (fault == nullptr)
    co_return say("healthy", monitor.healthy(), "The node's health check is overdue.",
                  "If this persists, check the disk and the load on the machine.");
  co_return say("healthy", false, fault->title, fault->todo);
}

// A supervisor stops the next member as soon as this one is ready.
bool is_streaming_member(Node& node) {
  const RingRef& ring = node.ring_keeper().ring();
  const auto own = ring && node.membership().has_member_list() ? ring->find(node.info().host_id) : std::nullopt;
  return own &&
         (ring->node(*own).state == RingNode::State::joining || ring->node(*own).state == RingNode::State::replacing);
}

Task<Response> say_alive() { co_return say("alive", true, {}, {}); }

Task<Response> say_ready(Node& node, const HealthMonitor& monitor) {
  if (!node.logins().claim_code().empty() && node.catalog().schema()->access == nullptr)
    co_return say("ready", false, "The node has no administrator yet.",
                  "Run `ringlet role claim` to create the first one.");
  const Finding* against = monitor.latest().against_writes();
  if (const MissedNode& missed = node.missed_node(); against == nullptr && missed.is_closed())
    co_return say("ready", false, missed.what_it_means(), missed.what_to_do());
  if (against == nullptr && (node.ring_keeper().has_stepped_aside() || is_disk_hung(node.env().clock, monitor)))
    co_return say("ready", false, "The disk fails or is not responding.", "Check the disk or memory card.");
  if (against == nullptr && is_streaming_member(node))
    co_return say("ready", false, "The node is still streaming its rows.", "`ringlet ring` shows its progress.");
  co_return against == nullptr ? say("ready", true, {}, {}) : say("ready", false, against->title, against->todo);
}

}  // namespace

Json health_json(const Verdict& verdict, const Node& node, const Identity& who) {
  Json json = {{"healthy", verdict.healthy()},
               {"cluster", node.info().cluster_name},
               {"cql_port", node.info().cql_port},
               {"findings", Json::array()},
               {"checks", Json::array()}};
  for (const Finding& finding : verdict.findings)
    json["findings"].push_back(finding_json(finding, *node.catalog().schema(), who));
  for (const HealthCheck& check : verdict.checks)
    json["checks"].push_back(Json::array({check.about, check.text, check.level}));
  return json;
}

void add_health_requests(Routes& routes, Reporter& reporter, HealthMonitor& monitor) {
  Node& node = reporter.node();
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/health", Need::login,
                "Checks the node's health and reports each finding with its remedy.")
          .exposed_for(Exposure::monitoring)
          .returns("`healthy`, `cluster`, `cql_port`, `checks` and `findings`, each with `level`, `code`, "
                   "`title`, `since_ms`, `means`, `todo`, `manual` (a link to the section that explains it) and "
                   "`action`. `sites_unhealthy` has up to 100 `causes`, each with `subject`, `code`, `level` and the "
                   "site's untrusted `text`."),
      [&](const Call&, const Identity& who) { return show_health(reporter, who); });
  routes.add(RouteSpec("GET", "/api/v1/diagnosis", Need::administrator,
                       "Returns the node's [diagnosis](monitoring.md#diagnose-a-node).")
                 .returns("`report`, a text of at most 64 KiB."),
             [&](const Request&) { return show_diagnosis(node); });
  routes.add_for_caller(RouteSpec("POST", "/api/v1/health/dismiss", Need::administrator,
                                  "Dismisses a finding that is marked `dismissible`, on all nodes.")
                            .field("code", field::string.required(), "The finding.")
                            .example(R"({"code": "restore_unfinished"})")
                            .returns("The same as GET `/api/v1/health`."),
                        [&](const Call& call, const Identity& who) {
                          return dismiss_finding(string_of(call.body, "code"), reporter, who);
                        });
  routes.add(
      RouteSpec("GET", "/api/v1/history", Need::login, "Returns the data of the web console's charts.")
          .parameter("step", field::integer, "Seconds per point: 1 (the default), 12, 288 or 2016.")
          .parameter("last", field::integer, "Number of most recent points. Default: all.")
          .exposed_for(Exposure::monitoring)
          .returns(
              "`until_ms`, `step_seconds`, `findings` (codes), `flash_days` and `series`: lists for `requests`, `p50`, "
              "`p99`, `errors`, `timeouts`, `refusals`, `memory` and `disk`, with null for unknown points."),
      [&](const Call& call) { return show_history(call, node, monitor); });
  routes.add(RouteSpec("GET", "/healthz", Need::nothing,
                       "Health probe for this node alone; it ignores findings about the ring.")
                 .returns("Status 200 with `healthy` true, or 503 with `why` and `todo` of the most serious finding."),
             [&](const Request&) { return say_healthy(monitor); });
  routes.add(RouteSpec("GET", "/livez", Need::nothing, "Liveness probe for supervisors that restart a node that hangs.")
                 .returns("Status 200 with `alive` true, also while the node is unhealthy or waits for its ring."),
             [](const Request&) { return say_alive(); });
  routes.add(RouteSpec("GET", "/readyz", Need::nothing, "Readiness probe for load balancers.")
                 .returns("Status 200 with `ready` true, or 503 with `why` and `todo` if the node has no administrator "
                          "yet or rejects writes. With `--members`, it is also 503 until the ring has formed and the "
                          "node has its rows."),
             [&](const Request&) { return say_ready(node, monitor); });
}

}  // namespace ringlet::http
