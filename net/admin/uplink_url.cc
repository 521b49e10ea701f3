// A login in the URL is stored as the user and the password.
#include "net/admin/uplink_url.h"

#include <string>

#include "core/base/json.h"
#include "core/features/spec/remote_url.h"
#include "net/client/address_rule.h"
#include "net/client/url.h"

namespace ringlet::http {
namespace {

constexpr uint64_t kUrlGatherSeconds = 1;  // a request costs far more than a row

bool has_basic_login(const UplinkSettings& settings) { return !settings.user.empty() || !settings.password.empty(); }

Status read_url_login(const JsonBody& body, const client::SecretUrl& parsed, const UplinkSettings& former,
                      UplinkSettings& settings) {
  const bool is_in_url = !parsed.user.empty() || !parsed.password.empty();
  if (!parsed.user.empty()) settings.user = parsed.user;
  if (is_in_url && (!parsed.password.empty() || !body.contains("password"))) settings.password = parsed.password;
  const bool gives_basic = is_in_url || !string_of(body, "user").empty() || !string_of(body, "password").empty();
  if (gives_basic && !string_of(body, "authorization").empty())
    return invalid("specify either a user and a password or an authorization, not both");
  if (gives_basic) {
    settings.authorization.clear();
  } else if (body.contains("authorization")) {
    settings.authorization = string_of(body, "authorization");
    settings.user = settings.password = "";
  } else if (body.contains("user")) {
    settings.password.clear();
  }
  const bool keeps_secret = has_basic_login(settings)
                                ? !is_in_url && !body.contains("password")
                                : !settings.authorization.empty() && !body.contains("authorization");
  if (keeps_secret && !former.url.empty() && masked_url(former.url) != masked_url(settings.url))
    return invalid(
        "the stored login is for another server: give one for the new URL, or remove it with "
        "--to-authorization-file ''");
  return {};
}

Status check_url_options(const client::Url& url, const UplinkSettings& settings) {
  if (!url.tls && (!settings.authority.empty() || !settings.certificate.empty()))
    return invalid("a CA or a client certificate needs a URL that begins with https://");
  if (settings.consistency != kUplinkConsistency)
    return invalid("a consistency level applies only to CQL: put the target's own parameter into the URL");
  const std::string query = '&' + url.query + '&';
  if (settings.format == UplinkFormat::line_protocol && query.contains("&precision=") &&
      !query.contains("&precision=n"))
    return invalid("times are sent in nanoseconds: remove `precision` from the URL");
  return check_remote_settings(settings.url, settings.authorization, settings.authority);
}

}  // namespace

const char* format_name(UplinkFormat format) {
  if (format == UplinkFormat::cql) return "cql";
  return format == UplinkFormat::json ? "json" : "line-protocol";
}

Status check_same_protocol(const UplinkSettings& former, const UplinkSettings& settings) {
  if (former.to.empty() || former.url.empty() == settings.url.empty()) return {};
  return invalid("an uplink cannot change between CQL and a URL: add another one with --copy, and remove this one");
}

Status read_uplink_url(const JsonBody& body, const UplinkSettings& former, UplinkSettings& settings) {
  for (const UplinkFormat format : {UplinkFormat::cql, UplinkFormat::line_protocol, UplinkFormat::json})
    if (string_of(body, "format") == format_name(format)) settings.format = format;
  if (body.contains("url") || body.contains("to")) settings.url = string_of(body, "url");
  TRY_STATUS(check_same_protocol(former, settings));
  if (settings.url.empty()) {
    if (settings.format == UplinkFormat::cql && string_of(body, "authorization").empty()) return {};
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
  if (former.to.empty()) settings.gather_seconds = kUrlGatherSeconds;
  TRY_STATUS(read_url_login(body, parsed, former, settings));
  return check_url_options(url, settings);
}

}  // namespace ringlet::http
