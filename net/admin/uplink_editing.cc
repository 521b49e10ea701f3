// A login in the URL is stored as the user and the password.
#include "net/admin/uplink_editing.h"

#include "core/base/ascii.h"
#include "net/admin/rules/put.h"
#include "net/admin/rules/uplink.h"
#include "net/client/address_rule.h"
#include "net/client/url.h"

namespace ringlet::http {
namespace {

constexpr uint64_t kUrlGatherSeconds = 1;  // a request costs far more than a row
constexpr const char* kUplinkLoginAdvice = "give one for the new URL, or remove it with --to-authorization-file ''";

struct Level {
  const char* name;
  uint16_t code;  // of the CQL protocol
};
// ANY is missing because the target would acknowledge a row that only a hint holds.
constexpr Level kLevels[] = {{"ONE", 1}, {"TWO", 2},          {"THREE", 3},       {"QUORUM", 4},
                             {"ALL", 5}, {"LOCAL_QUORUM", 6}, {"EACH_QUORUM", 7}, {"LOCAL_ONE", 10}};

Status read_consistency(const std::string& name, UplinkSettings& settings) {
  if (name.empty()) return {};
  const Level* const level = std::ranges::find(kLevels, upper_case(name), &Level::name);
  if (level == std::end(kLevels))
    return invalid(
        "the consistency level must be ONE, TWO, THREE, QUORUM, ALL, LOCAL_ONE, LOCAL_QUORUM or EACH_QUORUM");
  settings.consistency = level->code;
  return {};
}

// A URL has either a user and a password or an authorization, so the one that the request gives removes the other.
Status read_url_login(JsonBody& body, const client::SecretUrl& parsed, const UplinkSettings& former,
                      UplinkSettings& settings) {
  const bool is_in_url = !parsed.user.empty() || !parsed.password.empty();
  if (!parsed.user.empty()) body["user"] = parsed.user;
  if (is_in_url && (!parsed.password.empty() || !body.contains("password"))) body["password"] = parsed.password;
  const bool gives_password = body.contains("password");
  if (!string_of(body, "user").empty() || !string_of(body, "password").empty()) {
    if (!string_of(body, "authorization").empty())
      return invalid("specify either a user and a password or an authorization, not both");
    body["authorization"] = "";
  } else if (body.contains("authorization") || body.contains("user")) {
    body["user"] = body["password"] = "";
  }
  if (body.contains("user")) settings.user = string_of(body, "user");
  settings.password = string_of(body, "password");
  // A user without a password is often a token.
  if (!settings.user.empty() && !gives_password && !former.url.empty() &&
      masked_url(former.url) != masked_url(settings.url))
    return invalid(std::string("the stored login is for another server: ") + kUplinkLoginAdvice);
  return {};
}

Status read_uplink_url(JsonBody& body, const UplinkSettings& former, UplinkSettings& settings) {
  TRY_STATUS(check_same_protocol(former, settings));
  if (settings.url.empty()) {
    if (settings.format == UplinkFormat::cql && settings.authorization.empty()) return {};
    return invalid("this format or login needs a target that begins with http:// or https://");
  }
  if (settings.format == UplinkFormat::cql) return invalid("a URL needs --format line-protocol or --format json");
  if (settings.url == masked_url(settings.url)) return invalid("this URL is masked: give the whole one, or omit it");
  if (is_set(body, "create_tables"))
    return invalid("--create-table applies only to CQL: create the database or bucket at the target yourself");

  TRY(const client::SecretUrl parsed, client::parse_secret_url(settings.url));
  const client::Url& url = parsed.url;
  TRY_STATUS(client::check_destination_address(url.host));
  if (flag_of(body, "tls").value_or(url.tls) != url.tls)
    return invalid("the URL decides whether TLS is used: begin it with https:// or http://");
  settings.url = url.shown() + (url.query.empty() ? "" : "?") + url.query;
  settings.to = {{url.host, url.port}};
  settings.tls = url.tls;
  if (former.to.empty() && !body.contains("gather_seconds")) settings.gather_seconds = kUrlGatherSeconds;
  TRY_STATUS(read_url_login(body, parsed, former, settings));
  if (!url.tls && (!settings.authority.empty() || !settings.certificate.empty()))
    return invalid("a CA or a client certificate needs a URL that begins with https://");
  if (settings.consistency != kUplinkConsistency)
    return invalid("a consistency level applies only to CQL: put the target's own parameter into the URL");
  const std::string query = '&' + url.query + '&';
  if (settings.format == UplinkFormat::line_protocol && query.contains("&precision=") &&
      !query.contains("&precision=n"))
    return invalid("times are sent in nanoseconds: remove `precision` from the URL");
  return {};
}

// A table that the uplink had keeps the filters that the request does not mention.
void complete_tables(const JsonBody& body, const std::vector<UplinkTable>& before, std::vector<UplinkTable>& tables) {
  const JsonBody& given = member_of(body, "tables");
  for (size_t i = 0; i < given.size(); ++i) {
    UplinkRoute& route = tables[i].route;
    if (route.keyspace.empty()) route.keyspace = tables[i].keyspace;
    if (route.table.empty()) route.table = tables[i].table;
    const auto known = std::ranges::find(before, tables[i].name(), &UplinkTable::name);
    if (known == before.end()) continue;
    route.site = known->route.site;
    if (!given[i].contains("columns")) route.columns = known->route.columns;
    if (given[i].contains("where")) continue;
    route.where = known->route.where;
    route.key_names = known->route.key_names;
  }
  for (UplinkTable& table : tables) {
    if (body.contains("columns")) table.route.columns = strings_of(body, "columns");
    if (!body.contains("where")) continue;
    table.route.where = string_of(body, "where");
    table.route.key_names.clear();
  }
}

Status complete_uplink(JsonBody& body, const UplinkSettings& former, UplinkSettings& settings) {
  if (std::ranges::count(settings.to, "", &UplinkHost::host) > 0) return invalid("an entry of \"to\" has no host");
  for (const JsonBody& node : member_of(body, "to"))
    if (string_of(node, "host").contains('@'))
      return invalid("a host name cannot contain a login: use --to-user and --to-password-file");
  if (settings.certificate.empty() != settings.key.empty())
    return invalid(R"(a client certificate needs both "certificate" and "key")");
  settings.tls = settings.tls || !settings.authority.empty() || !settings.certificate.empty();
  TRY_STATUS(read_consistency(string_of(body, "consistency"), settings));
  TRY_STATUS(read_uplink_url(body, former, settings));
  complete_tables(body, former.tables, settings.tables);
  settings.is_keep_bytes_explicit |= body.contains("keep_bytes");
  if (!body.contains("omit_text") && settings.format != UplinkFormat::line_protocol) settings.omits_text = false;
  if (const auto seconds = count_of(body, "keep_seconds"))
    settings.keep_seconds = static_cast<int64_t>(std::min<uint64_t>(*seconds, INT32_MAX));
  return {};
}

std::vector<std::string> uplink_servers(const UplinkSettings& settings) {
  if (!settings.url.empty()) return {masked_url(settings.url)};
  std::vector<std::string> servers;
  servers.reserve(settings.to.size());
  for (const UplinkHost& node : settings.to) servers.push_back(node.host + " port " + std::to_string(node.port));
  return servers;
}

constexpr Editing<UplinkSettings> kUplinkEditing{
    .begin =
        [](const JsonBody& body, UplinkSettings& settings) {
          if (body.contains("to")) settings.url.clear();
        },
    .complete = complete_uplink,
    .check =
        [](const JsonBody& /*body*/, const UplinkSettings& s) {
          return s.url.empty() ? Status{} : check_remote_settings(s.url, s.authorization, s.authority);
        },
    .servers = uplink_servers,
    .new_server_advice = kUplinkLoginAdvice,
    .takes_new_server = [](const UplinkSettings& settings) { return settings.url.empty(); }};

}  // namespace

const char* consistency_name(uint16_t code) {
  const Level* const level = std::ranges::find(kLevels, code, &Level::code);
  return level == std::end(kLevels) ? "" : level->name;
}

Result<UplinkSettings> put_uplink(const JsonBody& body, const UplinkSettings& former, std::vector<std::string>* notes) {
  return put(kUplinkEditing, body, former, notes);
}

Status check_same_protocol(const UplinkSettings& former, const UplinkSettings& settings) {
  if (former.to.empty() || former.url.empty() == settings.url.empty()) return {};
  return invalid("an uplink cannot change between CQL and a URL: add another one with --copy, and remove this one");
}

}  // namespace ringlet::http
