// Each request is a call of net/transport/certificate_keeper.h.
#include "net/admin/certificate_requests.h"

#include "core/base/json.h"
#include "core/features/fleet/sites/hub.h"
#include "core/membership/membership.h"
#include "core/membership/ring_keys.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

Json facts_json(const CertificateFacts& facts) {
  return {{"subject", facts.subject},
          {"hosts", facts.hosts},
          {"valid_until", day_text(facts.valid_until)},
          {"valid_until_ms", facts.valid_until.raw * 1000},
          {"sha256", facts.fingerprint}};
}

Json authority_json(const CertificateState& state) {
  if (state.authority_text.empty()) return nullptr;
  Json json = facts_json(state.authority);
  json["pem"] = state.authority_text;
  json["next_pem"] = state.next_authority_text;
  return json;
}

Task<Response> show_authority(const CertificateKeeper& keeper) {
  co_return Response{.body = dump(Json{{"authority", authority_json(keeper.state())}})};
}

struct CertificateParts {
  CertificateKeeper& keeper;
  RingKeys& keys;
  const HealthMonitor& health;
  fleet::Hub* hub;  // null on a witness
};

Response show(const CertificateParts& parts, const std::vector<std::string>& exposed_secrets) {
  const auto& [keeper, keys, health, hub] = parts;
  const CertificateState& state = keeper.state();
  Json json = {{"node", facts_json(state.node)}, {"authority", authority_json(state)}};
  if (!state.authority_text.empty()) json["authority"]["file"] = state.authority_file;
  json["brought"] = state.brought;
  json["file"] = state.file;
  json["trouble"] = state.trouble;
  json["next_sha256"] = keys.held().next.fingerprint;
  std::vector<std::string> pending;
  for (const RingNode& node : keys.list().members())
    if (!keys.list().nodes.empty() && !keys.list().is_up_to_date(node.id)) pending.push_back(node.address);
  json["pending_nodes"] = pending;
  json["pending_sites"] = hub != nullptr ? hub->facts().without_ca : std::vector<std::string>();
  json["exposed_secrets"] = exposed_secrets;
  return {.body = dump(json)};
}

Task<Response> answer_show(CertificateParts parts, bool shows_sites) {
  if (!shows_sites) parts.hub = nullptr;
  if (parts.hub != nullptr) (void)co_await parts.hub->list();
  co_return show(parts, parts.health.exposed_secrets());
}

Task<Response> act(const Call& call, CertificateParts parts) {
  const std::string action = string_of(call.body, "action");
  const std::vector<std::string> exposed = parts.health.exposed_secrets();  // a rotation clears the list
  if (action == "rotate-ca" && parts.hub != nullptr && !is_set(call.body, "strand_sites"))
    if (const Status ready = co_await parts.hub->prepare_rotation(); !ready) co_return refuse(ready.error());
  Task<Status> work = action == "renew"        ? parts.keeper.renew()
                      : action == "reload"     ? parts.keeper.reload()
                      : action == "prepare-ca" ? parts.keys.prepare_authority()
                                               : parts.keys.rotate_authority();
  const Status done = co_await std::move(work);
  if (!done) co_return refuse(done.error());
  if (parts.hub != nullptr) (void)co_await parts.hub->list();
  co_return show(parts, exposed);
}

}  // namespace

void add_certificate_requests(Routes& routes, CertificateKeeper& keeper, Node& node, const HealthMonitor& health) {
  const CertificateParts parts{keeper, node.membership().keys(), health, node.find_service<fleet::Hub>()};
  routes.add_for_caller(
      RouteSpec("GET", "/api/v1/certificates", Need::login, "Describes the node's TLS certificate and its CA.")
          .returns("`node` and `authority` (null without a CA of the node's own), each with `subject`, `hosts`, "
                   "`valid_until`, `valid_until_ms` and `sha256`. `authority.pem` is the certificate that "
                   "clients must trust. `brought` is true for a certificate from `--tls-cert`, `file` is its "
                   "path, and `trouble` says why a newer one was not loaded. `authority.next_pem` and `next_sha256` "
                   "describe a prepared CA, or are empty. `pending_nodes` and `pending_sites` have not stored the "
                   "newest CA yet. "
                   "`exposed_secrets` names the stored secrets if a node was removed since the CA was changed."),
      [parts, &node](const Call&, const Identity& who) {
        return answer_show(parts, fleet::may_see_sites(*node.catalog().schema(), who));
      });
  routes.add(RouteSpec("GET", "/api/v1/certificates/authority", Need::nothing,
                       "Returns the CA certificate that clients must trust.")
                 .exposed_for(Exposure::monitoring)
                 .returns("`authority`, as `GET /api/v1/certificates` has it, without `file`."),
             [&keeper](const Request&) { return show_authority(keeper); });
  routes.add(
      RouteSpec("POST", "/api/v1/certificates", Need::administrator,
                "Renews or reloads the node's certificate, or changes the CA.")
          .field("action", field::string.required().one_of("renew|reload|prepare-ca|rotate-ca"),
                 "`renew` issues a new certificate; `reload` reads the certificate files again; `prepare-ca` creates "
                 "the ring's next CA; `rotate-ca` switches to it, and creates it first if necessary.")
          .field("strand_sites", field::boolean.lenient(), "Rotates although sites that are online lack the next CA.")
          .example(R"({"action": "reload"})")
          .returns("The same as GET."),
      [parts](const Call& call) { return act(call, parts); });
}

}  // namespace ringlet::http
