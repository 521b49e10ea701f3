// Each request is a call of core/features/fleet/sites. A witness has neither service, and lists nothing.
#include "net/admin/site_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/features/fleet/sites/diagnosis_requests.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/rollouts.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/shapes.h"
#include "net/client/node_address.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;
using namespace fleet;

constexpr const char* kNoDataNode = "this node stores no rows: run the command on a data node";

Json millis_or_null(Timestamp time) { return time.raw > 0 ? Json(time.raw / 1000) : Json(); }

Json addresses_json(const std::vector<UplinkHost>& hosts) {
  Json json = Json::array();
  for (const UplinkHost& host : hosts) json.push_back(cli::join_host_port(host.host, host.port));
  return json;
}

constexpr BodyCondition kJoinsHub{"for `join`", [](const Json& body) { return member_of(body, "action") == "join"; }};

void add_setup_json(const SiteReport& report, Json& json) {
  const std::optional<UpdateStatus>& setup = report.setup;
  const bool takes_setups = setup && setup->boards.contains(kSetupBoard);
  const bool has_applied = setup && (setup->state == UpdateState::done || setup->state == UpdateState::installing);
  const SetupDetails details = report.setup_details.value_or(SetupDetails{});
  json["setup_revision"] = takes_setups ? Json(std::min(setup->boards.at(kSetupBoard), kSetupRevisionMax)) : Json();
  json["setup_error"] = takes_setups && !has_applied ? setup->detail : "";
  json["setup_on_trial"] = details.is_on_trial && has_applied;
  json["setup_differences"] = details.differences;
  json["setup_key"] = details.key;
  json["has_offline_key"] = details.has_offline_key;
}

Json site_json(const SiteLine& line) {
  constexpr const char* kLevels[] = {"bad", "bad", "warn", "warn", "quiet", "good", "quiet"};  // by SiteState
  Json json;
  json["name"] = line.role->name;
  json["state"] = name_of(line.state);
  json["level"] = line.has_bad_finding() ? "bad" : kLevels[static_cast<size_t>(line.state)];
  json["keyspaces"] = line.role->keyspaces;
  json["last_contact_ms"] = millis_or_null(line.last_contact);
  json["newest_reading_ms"] = millis_or_null(line.total.newest);
  json["invitation_expires_ms"] = millis_or_null(line.invitation_expires);
  json["version"] = line.total.version;
  json["lacks_ca"] = line.lacks_ca;
  json["allows_diagnosis"] = line.total.allows_diagnosis;
  add_setup_json(line.total, json);
  const std::pair<const char*, uint64_t> counts[] = {{"nodes", line.nodes},
                                                     {"backlog_rows", line.total.backlog_rows},
                                                     {"lost_rows", line.total.lost_rows},
                                                     {"disk_free_bytes", line.total.disk_free_bytes},
                                                     {"disk_total_bytes", line.total.disk_total_bytes},
                                                     {"month_bytes", line.month_bytes},
                                                     {"daily_limit_bytes", line.role->bytes_per_day},
                                                     {"connections", line.role->connections_max}};
  for (const auto& [name, count] : counts) json[name] = count;
  Json& findings = json["findings"] = Json::array();
  for (const SiteFinding& finding : line.total.findings) {
    Json& one = findings.emplace_back();
    one["code"] = finding.code;
    one["level"] = name_of(finding.level);
    one["title"] = finding.title;
    one["cause"] = finding.cause;
  }
  return json;
}

// Each site becomes text at once, because the tree of thousands would take megabytes.
Result<std::string> sites_json(const Call& call, const std::vector<SiteLine>& lines, const HubRestores& restores,
                               const std::vector<std::string>& unknown) {
  uint64_t left = count_of(call.query, "count").value_or(SIZE_MAX);
  const std::string wanted = string_of(call.query, "find");
  std::string sites;
  Json json;
  Json& states = json["states"] = Json::object();
  for (const SiteLine* line : worst_first(lines)) {
    states[name_of(line->state)] = states.value(name_of(line->state), uint64_t{0}) + 1;
    if (left == 0 || !line->role->name.contains(wanted)) continue;
    sites += (sites.empty() ? "" : ",") + dump(site_json(*line));
    --left;
  }
  json["total"] = lines.size();
  json["unknown"] = unknown;
  json["needs_review"] = restores.needs_review;
  json["restored_to_ms"] = restores.all.empty() ? Json() : millis_or_null(restores.all.back().to);
  return "{\"sites\":[" + sites + "]," + dump(json).substr(1);
}

// A site repeats its last error until it gets another setup.
void drop_errors_of_removed_setups(const std::vector<ListedRollout>& offered, std::vector<SiteLine>& lines) {
  for (SiteLine& line : lines)
    if (auto& setup = line.total.setup; setup && std::ranges::count(offered, setup->id, &ListedRollout::id) == 0)
      setup->detail.clear();
}

// Such a site gets no offer, so it cannot give the reason itself.
void add_errors_of_older_sites(const std::vector<ListedRollout>& offered, std::vector<SiteLine>& lines) {
  for (SiteLine& line : lines) {
    const auto newest = std::ranges::find_if(offered, [&name = line.role->name](const ListedRollout& rollout) {
      return rollout.update.is_setup() && rollout.update.is_for(name) &&
             (rollout.share == 100 || rollout.listed.contains(name));
    });
    if (newest == offered.end() || !line.total.setup) continue;
    if (std::string why = why_too_old(newest->update, line.total.version); !why.empty())
      line.total.setup = {line.total.setup->boards, newest->id, UpdateState::rejected, 0, std::move(why)};
  }
}

Task<Response> list_sites(const Call& call, Node& node) {
  Hub* const hub = node.find_service<Hub>();
  if (hub == nullptr) co_return answer(sites_json(call, {}, {}, {}));
  auto lines = co_await hub->list();
  const std::vector<ListedRollout> offered = list_rollouts(node.catalog());
  if (lines) drop_errors_of_removed_setups(offered, *lines);
  if (lines) add_errors_of_older_sites(offered, *lines);
  co_return lines ? answer(sites_json(call, *lines, hub->restores(), hub->unknown_sites())) : refuse(lines.error());
}

// A token with an address that the certificate lacks would fail only at the site, far from the administrator.
Result<std::vector<UplinkHost>> hosts_in(const Json& json, const Node& node, const CertificateState* own_certificate) {
  const std::vector<HubNode> members = node.service<Hub>().nodes();
  std::vector<UplinkHost> hosts;
  const std::vector<std::string> addresses = strings_of(json, "addresses");
  for (const std::string& address : addresses) {
    TRY(const cli::HostPort parsed, cli::parse_host_port(address));
    if (own_certificate != nullptr && std::ranges::count(own_certificate->node.hosts, parsed.host) == 0 &&
        std::ranges::count(members, parsed.host, &HubNode::address) == 0 &&
        std::ranges::count(members, parsed.host, &HubNode::name) == 0)
      return fail(Errc::invalid, "the site would reject the hub's certificate, which is not valid for " + parsed.host +
                                     ": restart the hub's nodes with --host-names " + parsed.host);
    hosts.push_back({parsed.host, parsed.port.value_or(node.info().cql_port)});
  }
  return hosts.empty() ? default_hub_addresses(members, string_of(json, "name")) : hosts;
}

Status read_invitation(const Call& call, const Node& node, const CertificateState& certificate, std::string& action,
                       Invitation& invitation) {
  SiteToken& token = invitation.token;
  const Json& json = call.body;
  action = string_of(json, "action");
  token.site = string_of(json, "name");
  token.keyspaces = strings_of(json, "keyspaces");
  invitation.limits.bytes_per_day = count_of(json, "daily_limit_bytes");
  invitation.limits.connections = count_of(json, "connections");
  const auto hours = count_of(json, "hours");
  const auto replaces = flag_of(json, "replace");
  const std::string ca = string_of(json, "ca");
  invitation.hours = hours.value_or(kInvitationHours);
  invitation.replaces = replaces.value_or(false);
  if (ca.contains("PRIVATE KEY"))
    return fail(Errc::invalid, "the CA must be a certificate in PEM, without a private key");
  if (const auto read = read_certificate(ca); !ca.empty() && !read)
    return fail(Errc::invalid, "the CA is not usable: " + read.error().detail);
  if (!ca.empty()) token.authorities = {ca};
  token.follows_ca = ca.empty() && !certificate.brought;
  TRY(token.hosts, hosts_in(json, node, token.follows_ca ? &certificate : nullptr));
  // Sites try the addresses in order, so this spreads them over the hub's nodes.
  std::ranges::rotate(token.hosts,
                      token.hosts.begin() + static_cast<ptrdiff_t>(short_hash(token.site) % token.hosts.size()));
  return {};
}

Response invited(const Node& node, const SiteToken& token, const std::string& text) {
  const SiteRoleRef role = find_site(*node.catalog().schema(), token.site);
  Json json;
  json["name"] = token.site;
  json["token"] = text;
  json["expires_ms"] = role ? millis_or_null(times_of(*role).invitation_expires) : Json();
  json["addresses"] = addresses_json(token.hosts);
  return {.body = dump(json)};
}

Task<Response> change_sites(const Call& call, Node& node, const CertificateKeeper& keeper) {
  Hub* const hub = node.find_service<Hub>();
  if (hub == nullptr) co_return refuse(400, kNoDataNode);
  std::string action;
  Invitation invitation;
  if (const Status read = read_invitation(call, node, keeper.state(), action, invitation); !read)
    co_return refuse(read.error());
  if (action == "invite") {
    const auto token = co_await hub->invite(invitation);
    co_return token ? invited(node, invitation.token, *token) : refuse(token.error());
  }
  const std::string& site = invitation.token.site;
  Task<Status> work = action == "set"        ? hub->set_limits(site, invitation.limits)
                      : action == "revoke"   ? hub->revoke(site)
                      : action == "remove"   ? hub->remove(site)
                      : action == "noted"    ? hub->note_losses(site)
                      : action == "diagnose" ? request_diagnosis(node, site)
                                             : hub->end_review();
  const Status done = co_await std::move(work);
  co_return done ? Response{.body = "{}"} : refuse(done.error());
}

Task<Response> show_site_diagnosis(const Call& call, Node& node) {
  if (node.find_service<Hub>() == nullptr) co_return refuse(400, kNoDataNode);
  const auto stored = co_await stored_diagnosis(node, string_of(call.query, "name"));
  if (!stored) co_return refuse(stored.error());
  Json json;
  json["waiting"] = stored->open_request != 0;
  json["received_ms"] = millis_or_null(stored->received);
  json["report"] = stored->text;
  co_return Response{.body = dump(json)};
}

Result<Task<Status>> plan_hub_action(const Call& call, HubClient* client) {
  if (client == nullptr) return fail(Errc::invalid, kNoDataNode);
  const Json& json = call.body;
  const std::string action = string_of(json, "action");
  if (action == "report") return client->report_now();
  if (action == "leave") return client->leave();
  std::string token = string_of(json, "token");
  const auto every = count_of(json, "every_seconds");
  const auto report = count_of(json, "report_seconds");
  const auto keeps_trying = flag_of(json, "keep_trying");
  return client->join_hub({std::move(token), every, report.value_or(kReportSeconds), keeps_trying.value_or(false)});
}

Response hub_status(const HubStatus& status) {
  Json json;
  json["state"] = status.state;
  json["site"] = status.site;
  json["addresses"] = addresses_json(status.hosts);
  json["keyspaces"] = status.keyspaces;
  json["last_report_ms"] = millis_or_null(status.last_report);
  json["unsent_tables"] = status.unsent_tables;
  json["trouble"] = status.trouble;
  json["rows_given_up"] = status.farewell.rows;
  json["hub_was_told"] = status.farewell.has_told_hub;
  return {.body = dump(json)};
}

Task<Response> answer_hub(const Call& call, HubClient* client) {
  if (call.request.method == "POST") {
    auto work = plan_hub_action(call, client);
    if (!work) co_return refuse(work.error());
    // With 403, a client would take the hub's rejection for one of its own login.
    if (const Status done = co_await *std::move(work); !done)
      co_return done.error().code == Errc::unauthorized ? refuse(400, done.error().detail) : refuse(done.error());
  }
  co_return hub_status(client != nullptr ? client->status() : HubStatus{});
}

}  // namespace

void add_site_requests(Routes& routes, Node& node, const CertificateKeeper& keeper) {
  routes.add(RouteSpec("GET", "/api/v1/sites", Need::listing_sites,
                       "Lists a hub's [sites](hub.md), worst first. A [help "
                       "desk](security.md#give-a-help-desk-a-login) may call it too.")
                 .parameter("find", field::string, "Part of the name.")
                 .parameter("count", field::integer, "The most sites to return.")
                 .responds(field::object(kSitesShape))
                 .returns("`total`, `states` (a count for each), `needs_review`, `restored_to_ms` and `sites`. Each "
                          "has `name`, `state`, "
                          "`level`, `keyspaces`, `last_contact_ms`, `invitation_expires_ms`, `month_bytes`, "
                          "`daily_limit_bytes` and "
                          "`connections`, and from its untrusted reports `nodes`, `newest_reading_ms`, `backlog_rows`, "
                          "`lost_rows`, "
                          "`findings`, `disk_free_bytes`, `disk_total_bytes`, `version`, `lacks_ca`, "
                          "`allows_diagnosis`, `setup_revision` (null if it takes no setups) and `setup_error`. "
                          "`unknown` has the names under which unknown sites have tried to log in."),
             [&node](const Call& call) { return list_sites(call, node); });
  routes.add(
      RouteSpec("POST", "/api/v1/sites", Need::administrator, "Invites or changes a site, as `ringlet site` does.")
          .field("action", field::string.required().one_of("invite|set|revoke|remove|reviewed|noted|diagnose"),
                 "`invite`, `set`, `revoke`, `remove`, `reviewed`, `noted` or `diagnose`.")
          .field("name", field::string, "The site's name.")
          .field("keyspaces", field::string.list(), "The keyspaces that it sends.")
          .field("addresses", field::string.list(),
                 "`HOST:PORT` at which it reaches the hub. Default: the nodes' addresses and advertised names.")
          .field("ca", field::string.unlogged(), "The issuer of `--tls-cert`, in PEM.")
          .field("hours", field::integer, "How long the token is valid. Default: 168.")
          .field("replace", field::boolean, "Lets another box take the name over.")
          .field("daily_limit_bytes", field::integer, "What it may write each day.")
          .field("connections", field::integer, "How many it may have open.")
          .example(R"({"action": "invite", "name": "north", "keyspaces": ["plant"]})")
          .returns("For `invite`: `name`, `token`, `expires_ms` and `addresses`."),
      [&node, &keeper](const Call& call) { return change_sites(call, node, keeper); });
  routes.add(RouteSpec("GET", "/api/v1/sites/diagnosis", Need::administrator,
                       "Returns the last [diagnosis](monitoring.md#diagnose-a-node) that a site has sent.")
                 .parameter("name", field::string.required(), "The site.")
                 .returns("`waiting` (a request is open), `received_ms` (null without a report) and `report`, which is "
                          "untrusted text."),
             [&node](const Call& call) { return show_site_diagnosis(call, node); });
  const auto hub = [&node](const Call& call) { return answer_hub(call, node.find_service<HubClient>()); };
  routes.add(RouteSpec("GET", "/api/v1/hub", Need::login, "Describes a site's link to its hub.")
                 .returns("`state` (`none`, `joining`, `joined` or `rejected`), `site`, `addresses`, `keyspaces`, "
                          "`unsent_tables`, `last_report_ms` and `trouble`. After `leave`, `rows_given_up` counts the "
                          "backlog, and `hub_was_told` says whether the hub knows of it."),
             hub);
  routes.add(
      RouteSpec("POST", "/api/v1/hub", Need::administrator, "Joins or leaves a hub, or reports to it now.")
          .field("action", field::string.required().one_of("join|report|leave"), "`join`, `report` or `leave`.")
          .field("token", field::string.secret().used(kJoinsHub), "The invitation.")
          .field("every_seconds", field::integer.used(kJoinsHub),
                 "How often rows are sent. Default: at once, but steady traffic is gathered for up to five seconds.")
          .field("report_seconds", field::integer.used(kJoinsHub), "How often the site reports. Default: 900.")
          .field("keep_trying", field::boolean.used(kJoinsHub), "Joins later if the hub is unreachable.")
          .example(R"({"action": "report"})")
          .returns("The same as GET."),
      hub);
}

}  // namespace ringlet::http
