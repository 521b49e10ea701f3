// A witness and a node that only exports have neither service, and report nothing.
#include "net/admin/rollout_requests.h"

#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/site_updates.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

constexpr const char* kTakesNoUpdates = "this node cannot manage updates: send the request to a data node";

Json rollout_json(const ListedRollout& rollout, const std::vector<RolloutSite>& sites) {
  using enum UpdateState;
  Json json, listed = Json::array(), rows = Json::array();
  for (const std::string& site : rollout.listed) listed.push_back(site);
  json["board"] = rollout.update.board;
  json["version"] = rollout.update.version;
  json["id"] = rollout.id;
  json["bytes"] = rollout.update.file_bytes();
  json["share"] = rollout.share;
  json["listed"] = std::move(listed);
  json["max_failed"] = rollout.max_failed;
  json["silent_s"] = rollout.silent_s;
  json["stopped"] = reason_to_stop(rollout, sites);
  const std::string silence = "it has not finished within " + rough_span(static_cast<double>(rollout.silent_s)) + ". ";
  for (const UpdateState state : {failed, rejected, installing, waiting, downloading, offered, done}) {
    const size_t before = rows.size();
    for (const RolloutSite& site : sites)
      if ((site.has_failed() ? failed : site.state) == state)
        rows.push_back({{"site", site.name},
                        {"state", name_of(state)},
                        {"percent", uint64_t{site.percent}},
                        {"detail", site.is_silent ? silence + site.detail : site.detail}});
    json["counts"][name_of(state)] = rows.size() - before;
  }
  json["sites"] = std::move(rows);
  return json;
}

Result<Rollouts::Edit> offer_edit(const Json& body) {
  TRY(const auto share, count_of(body, "share"));
  TRY(const auto max_failed, count_of(body, "max_failed"));
  TRY(const auto silent_s, count_of(body, "silent_s"));
  const Json names = body.value("sites", Json::array());
  if (!names.is_array() || !std::ranges::all_of(names, &Json::is_string))
    return invalid("'sites' must be an array of names");
  return [=](Rollout& rollout) {
    if (share || !names.empty()) {
      rollout.share = share.value_or(0);
      rollout.listed.clear();
      for (const Json& name : names) rollout.listed.insert(name.get<std::string>());
    }
    rollout.max_failed = max_failed.value_or(rollout.max_failed);
    rollout.silent_s = silent_s.value_or(rollout.silent_s);
  };
}

Result<Task<Status>> rollout_change(const Request& request, Rollouts* rollouts) {
  if (rollouts == nullptr) return invalid(kTakesNoUpdates);
  TRY(const Json body, parse_body(request.body));
  TRY(const std::string action, string_of(body, "action"));
  TRY(const std::string id, string_of(body, "id"));
  if (action == "remove") return rollouts->change(id, {});
  if (action == "stop")
    return rollouts->change(id, [](Rollout& rollout) {
      if (rollout.stopped.empty()) rollout.stopped = "an administrator has stopped it";
    });
  if (action == "resume")
    return rollouts->change(id, [](Rollout& rollout) {
      if (!std::exchange(rollout.stopped, "").empty()) ++rollout.round;
    });
  if (action != "offer") return invalid("'action' must be offer, stop, resume or remove");
  TRY(Rollouts::Edit edit, offer_edit(body));
  return rollouts->offer(id, std::move(edit));
}

Task<Result<std::string>> serve_rollouts(const Request& request, Node& node) {
  auto* const rollouts = node.find_service<Rollouts>();
  if (request.method == "POST") {
    CO_TRY(Task<Status> change, rollout_change(request, rollouts));
    CO_TRY_STATUS(co_await std::move(change));
  }
  Json all = Json::array();
  if (rollouts != nullptr)
    for (const ListedRollout& rollout : list_rollouts(node.catalog())) {
      const auto sites = co_await rollouts->sites(rollout);
      if (!sites && sites.error().code != Errc::invalid)
        co_return fail(sites.error());  // invalid: the table was dropped
      all.push_back(rollout_json(rollout, sites.value_or(std::vector<RolloutSite>())));
    }
  co_return dump(Json{{"rollouts", std::move(all)}});
}

Task<Result<std::string>> store_rollout_file(const Request& request, Node& node) {
  auto* const rollouts = node.find_service<Rollouts>();
  if (rollouts == nullptr) co_return invalid(kTakesNoUpdates);
  CO_TRY(const size_t at, number_of(request, "at", 0));
  CO_TRY(const std::string id, co_await rollouts->store(request.parameter("id").value_or(""), at, request.body));
  co_return dump(Json{{"id", id}, {"bytes", at + request.body.size()}});
}

Task<Result<std::string>> serve_hub_updates(const Request& request, Node& node) {
  const auto* const updates = node.find_service<SiteUpdates>();
  if (request.method == "POST") {
    if (updates == nullptr) co_return invalid(kTakesNoUpdates);
    CO_TRY(const Json body, parse_body(request.body));
    CO_TRY(const auto allowed, flag_of(body, "allowed"));
    if (!allowed) co_return invalid("'allowed' must be true or false");
    CO_TRY_STATUS(co_await allow_hub_updates(node.catalog(), *allowed));
  }
  const UpdateStatus status = updates != nullptr ? updates->status() : UpdateStatus{};
  co_return dump(Json{{"allowed", allows_hub_updates(node.catalog())},
                      {"version", updates == nullptr || status.id.empty() ? "" : updates->version()},
                      {"state", status.id.empty() ? "" : name_of(status.state)},
                      {"percent", uint64_t{status.percent}},
                      {"detail", status.detail}});
}

Task<Response> rollout_response(Task<Result<std::string>> work) { co_return answer(co_await std::move(work)); }

}  // namespace

void add_rollout_requests(Routes& routes, Node& node) {
  const auto add = [&](const RouteSpec& spec, Task<Result<std::string>> (*work)(const Request&, Node&)) {
    routes.add(spec, [&node, work](const Request& request) { return rollout_response(work(request, node)); });
  };
  add(RouteSpec("GET", "/api/v1/rollouts", Need::login,
                "Lists the [updates](gateway.md#update-from-a-hub) that this hub offers.")
          .returns("`rollouts`, each with `board`, `version`, `id`, `bytes`, `share`, `listed`, `max_failed`, "
                   "`silent_s`, `stopped` (why, or empty), `counts` by state, and `sites`, worst first. A site has "
                   "`site`, `state` (`failed`, `rejected`, `installing`, `waiting`, `downloading`, `offered` or "
                   "`done`), `percent` and `detail`."),
      serve_rollouts);
  add(RouteSpec("POST", "/api/v1/rollouts/file", Need::administrator,
                "Uploads part of an update to the hub, as at most 1 MiB of raw bytes.")
          .parameter("at", "integer", "Offset of this part, a multiple of 65,536. Default: 0.")
          .parameter("id", "string", "From the response to the first part.")
          .returns("`id`, and `bytes` received so far."),
      store_rollout_file);
  add(RouteSpec("POST", "/api/v1/rollouts", Need::administrator, "Starts or changes a rollout.")
          .field("action", "string", "`offer`, `stop`, `resume` or `remove`. Required.")
          .field("id", "string", "The uploaded update. Required.")
          .field("share", "integer", "Percent of the sites that get the offer.")
          .field("sites", "array", "Names of sites that get it.")
          .field("max_failed", "integer", "Percent of the begun sites that may fail. Default: 10.")
          .field("silent_s", "integer", "Seconds within which a site must finish. Default: 3600.")
          .example(R"({"action": "offer", "id": "3fa4c1d09b27e655", "share": 10})")
          .returns("The same as GET."),
      serve_rollouts);
  add(RouteSpec("GET", "/api/v1/hub/updates", Need::login, "Reports whether this site installs its hub's updates.")
          .returns("`allowed` and, on the node that downloads, the last offer's `version` (or empty), `state`, "
                   "`percent` and `detail`."),
      serve_hub_updates);
  add(RouteSpec("POST", "/api/v1/hub/updates", Need::administrator, "Allows or forbids updates from the hub.")
          .field("allowed", "boolean", "Applies to all nodes of this site. Required.")
          .example(R"({"allowed": false})")
          .returns("The same as GET."),
      serve_hub_updates);
}

}  // namespace ringlet::http
