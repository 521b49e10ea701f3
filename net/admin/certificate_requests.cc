// Each request is a call of net/transport/certificate_keeper.h.
#include "net/admin/certificate_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"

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
  return json;
}

Task<Response> show_authority(const CertificateKeeper& keeper) {
  co_return Response{.body = dump(Json{{"authority", authority_json(keeper.state())}})};
}

Response show(const CertificateKeeper& keeper) {
  const CertificateState& state = keeper.state();
  Json json = {{"node", facts_json(state.node)}, {"authority", authority_json(state)}};
  if (!state.authority_text.empty()) json["authority"]["file"] = state.authority_file;
  json["brought"] = state.brought;
  json["file"] = state.file;
  json["trouble"] = state.trouble;
  return {.body = dump(json)};
}

Task<Response> answer_show(const CertificateKeeper& keeper) { co_return show(keeper); }

Task<Response> act(const Request& request, CertificateKeeper& keeper) {
  const Json json = parse_json(request.body);
  const Json action = json.is_object() ? json.value("action", Json()) : Json();
  if (action != "renew" && action != "reload")
    co_return refuse(400, R"(the body must be {"action": "renew"} or {"action": "reload"})");
  const Status done = action == "renew" ? co_await keeper.renew() : co_await keeper.reload();
  if (!done) co_return refuse(done.error());
  co_return show(keeper);
}

}  // namespace

void add_certificate_requests(Routes& routes, CertificateKeeper& keeper) {
  routes.add(RouteSpec("GET", "/api/v1/certificates", Need::login, "Describes the node's TLS certificate and its CA.")
                 .returns("`node` and `authority` (null without a CA of the node's own), each with `subject`, `hosts`, "
                          "`valid_until`, `valid_until_ms` and `sha256`. `authority.pem` is the certificate that "
                          "clients must trust. `brought` is true for a certificate from `--tls-cert`, `file` is its "
                          "path, and `trouble` says why a newer one was not loaded."),
             [&keeper](const Request&) { return answer_show(keeper); });
  routes.add(RouteSpec("GET", "/api/v1/certificates/authority", Need::nothing,
                       "Returns the CA certificate that clients must trust.")
                 .exposed_for(Exposure::monitoring)
                 .returns("`authority`, as `GET /api/v1/certificates` has it, without `file`."),
             [&keeper](const Request&) { return show_authority(keeper); });
  routes.add(RouteSpec("POST", "/api/v1/certificates", Need::administrator, "Renews or reloads the node's certificate.")
                 .field("action", "string",
                        "`renew` issues a new certificate; `reload` reads the certificate files again. Required.")
                 .example(R"({"action": "reload"})")
                 .returns("The same as GET."),
             [&keeper](const Request& request) { return act(request, keeper); });
}

}  // namespace ringlet::http
