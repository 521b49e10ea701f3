// Each request responds with the list of tokens.
#include "net/admin/token_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/catalog/logins/revocations.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

// A path instead of a field, which an earlier release would ignore and answer with a full token.
constexpr std::string_view kDeviceTokensPath = "/api/v1/tokens/device";

std::string tokens_json(const Catalog& catalog, const std::string& secret) {
  const AccessRef access = catalog.schema()->access;
  Json json = Json::object();
  json["passwords"] = access != nullptr;
  Json& tokens = json["tokens"] = Json::array();
  for (const ApiToken& token : tokens_in(*catalog.entries())) {
    const Role* role = access ? access->find(token.role) : nullptr;
    Json& one = tokens.emplace_back();
    one["name"] = token.name;
    one["role"] = role != nullptr ? Json(role->name) : Json();
    one["created"] = token.created.raw / 1000;
    one["device"] = token.is_device;
  }
  if (!secret.empty()) json["token"] = secret;
  return dump(json);
}

Task<Response> change_tokens(const Call& call, Node& node) {
  const bool creates = call.request.method == "POST";
  NewToken token;
  token.name = string_of(call.body, "name");
  token.role = string_of(call.body, "role");
  if (creates) token.secret = token_secret(node.env().rng.secret(kTokenRandomBytes));
  token.now = node.env().clock.wall();
  token.is_device = call.request.path == kDeviceTokensPath;
  token.active = node.catalog().format();
  Catalog& catalog = node.catalog();
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, "an API token"));
    const CatalogEntriesRef entries = catalog.entries();
    TRY(SetEntry change, creates ? plan_new_token(schema, *entries, token) : plan_revocation(*entries, token.name));
    CatalogCommand command{schema.version, {std::move(change)}};
    if (!creates) record_revocations({catalog.schema(), nullptr, catalog.format(), entries}, command.changes);
    return command;
  };
  if (creates || call.request.method == "DELETE")
    if (const Status changed = co_await propose_with_retry(catalog, std::move(plan)); !changed)
      co_return refuse(changed.error());
  co_return Response{.body = tokens_json(node.catalog(), token.secret)};
}

}  // namespace

void add_token_requests(Routes& routes, Node& node) {
  const auto handler = [&node](const Call& call) { return change_tokens(call, node); };
  routes.add(RouteSpec("GET", "/api/v1/tokens", Need::administrator, "Lists the API tokens.")
                 .returns("`passwords` (whether logins are on) and `tokens`, each with `name`, `role` (null if it was "
                          "dropped), `device` and `created` (milliseconds since 1970)."),
             handler);
  routes.add(RouteSpec("POST", "/api/v1/tokens", Need::administrator, "Creates an API token for the whole ring.")
                 .field("name", field::string.required(), "Up to 64 letters, digits, underscores, hyphens and dots.")
                 .field("role", field::string.required(), "The role whose permissions the token has.")
                 .example(R"({"name": "telegraf", "role": "writer"})")
                 .returns("The same as GET, and `token`: the secret, which cannot be shown again."),
             handler);
  routes.add(RouteSpec("POST", kDeviceTokensPath, Need::administrator, "Creates a token that can only add points.")
                 .field("name", field::string.required(), "As for any token.")
                 .field("role", field::string.required(), "The role whose permissions decide where it may write.")
                 .example(R"({"name": "pump-7", "role": "writer"})")
                 .returns("The same as POST /api/v1/tokens."),
             handler);
  routes.add(RouteSpec("DELETE", "/api/v1/tokens", Need::administrator, "Revokes an API token.")
                 .field("name", field::string.required(), "The token's name.")
                 .example(R"({"name": "telegraf"})")
                 .returns("The same as GET."),
             handler);
}

}  // namespace ringlet::http
