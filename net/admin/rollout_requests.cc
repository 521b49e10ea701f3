// A witness and a node that only exports have neither service, and report nothing.
#include "net/admin/rollout_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/features/fleet/sites/site_list.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/site_updates.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

constexpr const char* kTakesNoUpdates = "this node cannot manage updates: send the request to a data node";

Json rollout_json(const ListedRollout& rollout, const std::vector<RolloutSite>& sites, bool shows_sites) {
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
  json["trial_s"] = rollout.trial_s ? Json(*rollout.trial_s) : Json();
  json["on_trial"] = std::ranges::count_if(sites, &RolloutSite::is_on_trial);
  json["stopped"] = shows_sites ? reason_to_stop(rollout, sites) : without_site(reason_to_stop(rollout, sites));
  const std::string silence = "it has not finished within " + rough_span(static_cast<double>(rollout.silent_s)) + ". ";
  for (const UpdateState state : {failed, rejected, installing, waiting, downloading, offered, done}) {
    const size_t before = rows.size();
    for (const RolloutSite& site : sites)
      if ((site.has_failed() ? failed : site.state) == state)
        rows.push_back({{"site", site.name},
                        {"state", name_of(state)},
                        {"percent", uint64_t{site.percent}},
                        {"detail", site.is_silent ? silence + site.detail : site.detail},
                        {"on_trial", site.is_on_trial()}});
    json["counts"][name_of(state)] = rows.size() - before;
  }
  json["sites"] = std::move(rows);
  json["signed_for"] = rollout.update.sites;
  if (!shows_sites)
    for (const char* names : {"listed", "sites", "signed_for"}) json[names] = Json::array();
  return json;
}

constexpr BodyCondition kOffers{"for `offer`", [](const Json& body) { return member_of(body, "action") == "offer"; }};

Rollouts::Edit offer_edit(const Json& body) {
  const auto share = count_of(body, "share");
  const auto max_failed = count_of(body, "max_failed");
  const auto silent_s = count_of(body, "silent_s");
  const auto trial_s = count_of(body, "trial_s");
  const std::vector<std::string> names = strings_of(body, "sites");
  return [=](Rollout& rollout) {
    if (share || !names.empty()) {
      rollout.share = share.value_or(0);
      rollout.listed = {names.begin(), names.end()};
    }
    rollout.max_failed = max_failed.value_or(rollout.max_failed);
    rollout.silent_s = silent_s.value_or(rollout.silent_s);
    if (trial_s) rollout.trial_s = trial_s;
  };
}

Result<Task<Status>> rollout_change(const Call& call, Rollouts* rollouts) {
  if (rollouts == nullptr) return invalid(kTakesNoUpdates);
  const Json& body = call.body;
  const std::string action = string_of(body, "action");
  const std::string id = string_of(body, "id");
  if (action == "remove") return rollouts->change(id, {});
  if (action == "stop")
    return rollouts->change(id, [](Rollout& rollout) {
      if (rollout.stopped.empty()) rollout.stopped = "an administrator has stopped it";
    });
  const auto trial_s = count_of(body, "trial_s");
  if (action == "set" && !trial_s) return invalid("`set` changes the trial: give 'trial_s'");
  if (action == "set") return rollouts->change(id, [trial_s](Rollout& rollout) { rollout.trial_s = trial_s; });
  if (action == "resume")
    return rollouts->change(id, [trial_s](Rollout& rollout) {
      if (trial_s) rollout.trial_s = trial_s;
      if (!std::exchange(rollout.stopped, "").empty() || kind_of_update(rollout.offer.text) == UpdateKind::setup)
        ++rollout.round;
    });
  return rollouts->offer(id, offer_edit(body));
}

Task<Result<std::string>> serve_rollouts(const Call& call, Node& node, const Identity& who) {
  auto* const rollouts = node.find_service<Rollouts>();
  if (call.request.method == "POST") {
    CO_TRY(Task<Status> change, rollout_change(call, rollouts));
    CO_TRY_STATUS(co_await std::move(change));
  }
  Json all = Json::array();
  if (rollouts != nullptr)
    for (const ListedRollout& rollout : list_rollouts(node.catalog())) {
      const auto sites = co_await rollouts->sites(rollout);
      if (!sites && sites.error().code != Errc::invalid)
        co_return fail(sites.error());  // invalid: the table was dropped
      all.push_back(rollout_json(rollout, sites.value_or(std::vector<RolloutSite>()),
                                 fleet::may_see_sites(*node.catalog().schema(), who)));
    }
  co_return dump(Json{{"rollouts", std::move(all)}});
}

Task<Result<std::string>> store_rollout_file(const Call& call, Node& node, const Identity& /*who*/) {
  auto* const rollouts = node.find_service<Rollouts>();
  if (rollouts == nullptr) co_return invalid(kTakesNoUpdates);
  const size_t at = count_of(call.query, "at").value_or(0);
  CO_TRY(const std::string id, co_await rollouts->store(string_of(call.query, "id"), at, call.request.body));
  co_return dump(Json{{"id", id}, {"bytes", at + call.request.body.size()}});
}

Task<Result<std::string>> serve_hub_updates(const Call& call, Node& node, const Identity& /*who*/) {
  const auto* const updates = node.find_service<SiteUpdates>();
  if (call.request.method == "POST") {
    if (updates == nullptr) co_return invalid(kTakesNoUpdates);
    CO_TRY_STATUS(co_await allow_hub_updates(node.catalog(), is_set(call.body, "allowed")));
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
  const auto add = [&](const RouteSpec& spec, Task<Result<std::string>> (*work)(const Call&, Node&, const Identity&)) {
    routes.add_for_caller(
        spec, [&node, work](const Call& call, const Identity& who) { return rollout_response(work(call, node, who)); });
  };
  add(RouteSpec("GET", "/api/v1/rollouts", Need::login,
                "Lists the [updates](gateway.md#update-from-a-hub) and [setups](setup.md#set-up-sites-from-the-hub) "
                "that this hub offers.")
          .responds(field::object(kRolloutsShape))
          .returns("`rollouts`, each with `board`, `version`, `id`, `bytes`, `share`, `listed`, `max_failed`, "
                   "`silent_s`, `trial_s` (null: the default), `stopped` (why, or empty), `counts` by state, how many "
                   "of the "
                   "installing sites are `on_trial`, and `sites`, worst first. A site has "
                   "`site`, `state` (`failed`, `rejected`, `installing`, `waiting`, `downloading`, `offered` or "
                   "`done`), `percent`, `detail` and `on_trial`. A setup has the board `setup`, its revision as the "
                   "version, and "
                   "its sites in `signed_for`. Lists of sites are empty for a role that may not read their tables."),
      serve_rollouts);
  add(RouteSpec("POST", "/api/v1/rollouts/file", Need::administrator,
                "Uploads part of an update to the hub, as at most 1 MiB of raw bytes.")
          .parameter("at", field::integer, "Offset of this part, a multiple of 65,536. Default: 0.")
          .parameter("id", field::string, "From the response to the first part.")
          .raw_body("application/octet-stream")
          .returns("`id`, and `bytes` received so far."),
      store_rollout_file);
  add(RouteSpec("POST", "/api/v1/rollouts", Need::administrator, "Starts or changes a rollout.")
          .field("action", field::string.required().one_of("offer|set|stop|resume|remove"),
                 "`offer`, `set` (only the trial), `stop`, `resume` or `remove`.")
          .field("id", field::string.required(), "The uploaded update.")
          .field("share", field::integer.used(kOffers), "Percent of the sites that get the offer.")
          .field("sites", field::string.list().used(kOffers), "Names of sites that get it.")
          .field("max_failed", field::integer.used(kOffers), "Percent of the begun sites that may fail. Default: 10.")
          .field("silent_s", field::integer.used(kOffers), "Seconds within which a site must finish. Default: 3600.")
          .field("trial_s", field::integer,
                 "Seconds of each site's [trial](setup.md#let-a-rollout-prove-itself), or 0 for none. Default: the "
                 "time between its reports.")
          .example(R"({"action": "offer", "id": "3fa4c1d09b27e655", "share": 10})")
          .strict(kOffers)
          .responds(field::object(kRolloutsShape))
          .returns("The same as GET."),
      serve_rollouts);
  add(RouteSpec("GET", "/api/v1/hub/updates", Need::login, "Reports whether this site installs its hub's updates.")
          .returns("`allowed` and, on the node that downloads, the last offer's `version` (or empty), `state`, "
                   "`percent` and `detail`."),
      serve_hub_updates);
  add(RouteSpec("POST", "/api/v1/hub/updates", Need::administrator, "Allows or forbids updates from the hub.")
          .field("allowed", field::boolean.required(), "Applies to all nodes of this site.")
          .example(R"({"allowed": false})")
          .returns("The same as GET."),
      serve_hub_updates);
}

}  // namespace ringlet::http
