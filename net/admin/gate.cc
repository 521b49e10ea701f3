// Reads what proves an identity, and asks Logins or the sessions about it.
#include "net/admin/gate.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/catalog/help_desk.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/catalog/logins/base64.h"
#include "core/catalog/logins/logins.h"
#include "core/membership/ring_keeper.h"
#include "core/node/node.h"
#include "core/query/limited_access.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;
using Judged = std::expected<Identity, Response>;

constexpr const char* kOnlyDeviceTokens =
    "only device tokens work without TLS: use https://, or a token from `ringlet token add --device`";

AcceptedTokens accepted_tokens(const Request& request, Need need) {
  MUST(need == Need::login_or_device || !request.is_plain_device);
  if (need != Need::login_or_device) return AcceptedTokens::full;
  return request.is_plain_device ? AcceptedTokens::device : AcceptedTokens::any;
}

bool changes_nothing(const Request& request) { return request.method == "GET" || request.method == "HEAD"; }

// A reverse proxy may change the scheme and the host, so the browser's own verdict comes first. No page can set that header.
bool from_another_page(const Request& request) {
  if (request.header("sec-fetch-site") == "same-origin") return false;
  const auto origin = request.header("origin"), host = request.header("host");
  if (!origin) return request.header("sec-fetch-site").value_or("none") == "cross-site";
  return !host || *origin != (request.secure ? "https://" : "http://") + std::string(*host);
}

// The path under which a reverse proxy serves this node. Other applications and nodes on the proxy's host do not get the cookie.
std::string_view cookie_path(const Request& request) {
  const std::string_view prefix = request.header("x-forwarded-prefix").value_or("");
  const auto is_path_char = [](char c) { return c > ' ' && c <= '~' && c != ';'; };
  return prefix.starts_with('/') && std::ranges::all_of(prefix, is_path_char) ? prefix : "/";
}

std::string cookie_attributes(const Request& request) {
  const bool page_has_tls = request.secure || request.header("origin").value_or("").starts_with("https://");
  return "; Path=" + std::string(cookie_path(request)) + "; HttpOnly; SameSite=Strict" +
         (page_has_tls ? "; Secure" : "");
}

bool from_browser(const Request& request) { return request.header("sec-fetch-mode").has_value(); }

Response refuse_stranger(const Request& request, std::string why) {
  Response response = refuse(401, std::move(why));
  // A browser would answer this with a window of its own, and remember the password beyond any logout.
  if (!from_browser(request)) response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"ringlet\"");
  return response;
}

// Without a leader, the rest of the ring may have added a token or a role, or changed a password, that this node has not heard of.
bool catalog_may_lag(Node& node) {
  const NodeId self = node.info().host_id;
  if (node.is_alone() || node.catalog().members().voters == std::set{self}) return false;
  const std::optional<NodeId> leader = node.catalog().leader();
  return !leader || (*leader != self && !node.ring_keeper().sight_of(*leader).answers);
}

}  // namespace

Gate::Gate(Node& node) : node_(node), sessions_(node.env()) {}

Task<Judged> Gate::let_in(const Request& request, Need need) {
  const SchemaRef schema = node_.catalog().schema();
  const bool open = !node_.logins().wanted(*schema);
  if (!changes_nothing(request) && from_another_page(request))
    co_return std::unexpected(refuse(403, "cross-origin requests are not allowed"));
  if ((open && !request.is_plain_device) || need == Need::nothing) co_return Identity{};
  const auto credentials = request.header("authorization");
  auto password = request.path == "/write" || request.path == "/query" ? request.parameter("p") : std::nullopt;
  std::string name = password ? request.parameter("u").value_or("") : "";
  // InfluxDB takes a name with a password before the header, and Tasmota sends a header that is of no use beside them.
  const bool by_parameters = password && (!credentials || (!name.empty() && !password->empty()));
  Judged who;
  if (by_parameters) who = co_await by_password(request, need, std::move(name), *std::move(password));
  if (credentials && (!by_parameters || !who)) who = co_await by_header(request, need, *credentials);
  if (!credentials && !by_parameters) who = by_cookie(request);
  if (who && need == Need::administrator && !is_superuser(*schema, who->role))
    co_return std::unexpected(refuse(403, who->name + " is not an administrator, and this request requires one"));
  if (who && (need == Need::listing_sites || need == Need::muting_alerts)) {
    if (is_limited(*schema, who->role)) co_return std::unexpected(refuse(refuse_limited(*who).error()));
    const HelpDeskTask& task = need == Need::listing_sites ? kListingSites : kMutingAlerts;
    if (!task.is_open_to(*schema, who->role))
      co_return std::unexpected(refuse(
          403,
          who->name + " is not an administrator, and this request requires one, or the permission " + task.grant()));
  }
  co_return who;
}

Task<Judged> Gate::by_header(const Request& request, Need need, std::string_view credentials) {
  const std::string scheme = lower_case(credentials.substr(0, credentials.find(' ')));
  const std::string_view rest = credentials.substr(std::min(credentials.size(), scheme.size() + 1));
  const bool is_token = scheme == "token" || scheme == "bearer";
  if (is_token && !rest.contains(':')) co_return co_await by_password(request, need, "", std::string(rest));
  const auto pair = is_token ? std::string(rest) : scheme == "basic" ? from_base64(rest) : std::nullopt;
  const size_t colon = pair ? pair->find(':') : std::string::npos;
  if (colon == std::string::npos)
    co_return std::unexpected(
        refuse_stranger(request, "the Authorization header must use the Basic, Token or Bearer scheme"));
  co_return co_await by_password(request, need, pair->substr(0, colon), pair->substr(colon + 1));
}

Task<Judged> Gate::by_password(const Request& request, Need need, std::string name, std::string password) {
  const bool is_token = name.empty() || looks_like_token(password);
  if (request.is_plain_device && !is_token) co_return std::unexpected(refuse(403, kOnlyDeviceTokens));
  LoginRequest login = {std::move(name), std::move(password), host_of(request.peer)};
  const auto holder = ticket_holder_ ? ticket_holder_(login) : std::nullopt;
  if (holder && is_current(*holder, *node_.catalog().schema())) co_return *holder;
  auto who = is_token ? log_in_by_token(*node_.catalog().schema(), *node_.catalog().entries(), login.password,
                                        accepted_tokens(request, need))
                      : co_await node_.logins().log_in(std::move(login));
  if (who) co_return *std::move(who);
  // Writers drop their points after a 401. Every wrong credential gets this same response, so it reveals no name.
  const bool is_write = request.path == "/write" || request.path == "/api/v2/write";
  if (is_write && who.error().code == Errc::bad_credentials && catalog_may_lag(node_))
    co_return std::unexpected(refuse(503,
                                     "this node does not know these credentials, and cannot reach a majority of its "
                                     "ring to find out whether they are new: try again later"));
  co_return std::unexpected(who.error().code == Errc::bad_credentials ? refuse_stranger(request, who.error().detail)
                                                                      : refuse(who.error()));
}

// Another name for each port, as browsers keep cookies by host alone; and the prefix that makes them insist on TLS, where there is TLS.
std::string Gate::cookie_name(const Request& request) const {
  const std::string tls_prefix = cookie_path(request) == "/" ? "__Host-" : "__Secure-";  // the first requires Path=/
  return (request.secure ? tls_prefix : "") + "ringlet-" + std::to_string(node_.info().http_port);
}

std::string_view Gate::cookie_of(const Request& request) const {
  const std::string wanted = cookie_name(request) + "=";
  std::string_view cookies = request.header("cookie").value_or("");
  while (!cookies.empty()) {
    const std::string_view cookie = cookies.substr(0, cookies.find(';'));
    cookies.remove_prefix(std::min(cookies.size(), cookie.size() + 1));
    while (cookies.starts_with(' ')) cookies.remove_prefix(1);
    if (cookie.starts_with(wanted)) return cookie.substr(wanted.size());
  }
  return {};
}

Judged Gate::by_cookie(const Request& request) {
  if (request.is_plain_device) return std::unexpected(refuse_stranger(request, kOnlyDeviceTokens));
  const Session* session = sessions_.find(cookie_of(request), *node_.catalog().schema());
  if (session == nullptr) return std::unexpected(refuse_stranger(request, "login required"));
  if (!changes_nothing(request) && request.header("x-ringlet-token") != std::string_view(session->token))
    return std::unexpected(refuse(403, "the session token is missing or out of date; reload the page"));
  return session->identity;
}

bool may_create_tables(const Schema& schema, RoleId role) {
  const auto in = [&](const auto& keyspace) {
    return may(schema, role, Permission::create, all_tables_resource(keyspace.first));
  };
  return may(schema, role, Permission::create, kAllKeyspaces) || std::ranges::any_of(schema.keyspaces, in);
}

Response Gate::tell(const Request& request) {
  const SchemaRef schema = node_.catalog().schema();
  const Session* session = sessions_.find(cookie_of(request), *schema);
  if (!node_.logins().wanted(*schema)) return {.body = dump(Json{{"state", "open"}})};
  if (session == nullptr) return {.body = dump(Json{{"state", schema->access ? "login" : "claim"}})};
  return {.body = dump(Json{{"state", "in"},
                            {"role", session->identity.name},
                            {"administrator", is_superuser(*schema, session->identity.role)},
                            {"may_create", may_create_tables(*schema, session->identity.role)},
                            {"may_list_sites", kListingSites.is_open_to(*schema, session->identity.role)},
                            {"may_mute", kMutingAlerts.is_open_to(*schema, session->identity.role)},
                            {"only", limit_of(*schema, session->identity.role).pairs()},
                            {"token", session->token}})};
}

Response Gate::session_answer(const Request& request, const std::string& name) {
  const std::string cookie = cookie_name(request) + "=" + name;
  Request known = {.method = "GET", .headers = {{"cookie", cookie}}, .secure = request.secure};
  known.headers.emplace_back("x-forwarded-prefix", cookie_path(request));
  Response response = tell(known);
  response.headers.emplace_back("Set-Cookie", cookie + cookie_attributes(request));
  return response;
}

namespace {

Result<LoginRequest> login_of(const Request& request, std::string& code) {
  const Json json = parse_json(request.body);
  const auto text = [&json](const char* name) {
    const auto found = json.find(name);
    return found != json.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  if (!json.is_object() || text("name").empty() || text("password").empty())
    return fail(Errc::invalid, "the body must be {\"name\": ..., \"password\": ...}");
  code = text("code");
  return LoginRequest{text("name"), text("password"), host_of(request.peer)};
}

}  // namespace

Task<Response> Gate::log_in(const Request& request) {
  std::string code;
  auto login = login_of(request, code);
  if (!login) co_return refuse(login.error());
  auto who = co_await node_.logins().log_in(*std::move(login));
  if (!who) co_return who.error().code == Errc::bad_credentials ? refuse(401, who.error().detail) : refuse(who.error());
  sessions_.end(cookie_of(request));
  co_return session_answer(request, sessions_.begin(*std::move(who)));
}

Task<Response> Gate::claim(const Request& request) {
  std::string code;
  auto login = login_of(request, code);
  if (!login) co_return refuse(login.error());
  const Status claimed = co_await node_.claim(code, *login);
  if (!claimed)
    co_return claimed.error().code == Errc::bad_credentials ? refuse(401, claimed.error().detail)
                                                            : refuse(claimed.error());
  co_return co_await log_in(request);
}

Response Gate::log_out(const Request& request) {
  sessions_.end(cookie_of(request));
  Response response = {.body = dump(Json{{"state", "login"}})};
  response.headers.emplace_back("Set-Cookie", cookie_name(request) + "=; Max-Age=0" + cookie_attributes(request));
  return response;
}

}  // namespace ringlet::http
