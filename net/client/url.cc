// Errors never repeat the URL, whose query may be a secret.
#include "net/client/url.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/base/percent.h"
#include "core/catalog/logins/base64.h"
#include "net/client/node_address.h"

namespace ringlet::client {

std::string Url::authority() const {
  const std::string both = cli::join_host_port(host, port);
  return port == (tls ? 443 : 80) ? both.substr(0, both.rfind(':')) : both;
}

std::string Url::shown() const { return (tls ? "https://" : "http://") + authority() + path; }

bool Url::has_origin_of(const Url& other) const {
  return tls == other.tls && port == other.port && equal_ignoring_case(host, other.host);
}

Result<Url> parse_url(std::string_view text) {
  Url url;
  url.tls = equal_ignoring_case(text.substr(0, 8), "https://");
  if (!url.tls && !equal_ignoring_case(text.substr(0, 7), "http://"))
    return fail(Errc::config, "the URL must begin with http:// or https://");
  if (std::ranges::any_of(text, [](char c) { return static_cast<uint8_t>(c) <= ' ' || c == '\x7f'; }))
    return fail(Errc::config, "spaces in a URL must be written as %20");
  text.remove_prefix(url.tls ? 8 : 7);
  text = text.substr(0, text.find('#'));
  if (const size_t mark = text.find('?'); mark != std::string_view::npos) url.query = text.substr(mark + 1);
  text = text.substr(0, text.find('?'));
  if (const size_t slash = text.find('/'); slash != std::string_view::npos) url.path = text.substr(slash);
  text = text.substr(0, text.find('/'));
  if (text.contains('@')) return fail(Errc::config, "a URL must not contain a user or a password");
  const auto named = cli::parse_host_port(text);
  if (!named) return fail(Errc::config, "the URL's host is not a valid address: use HOST, HOST:PORT or [v6]:PORT");
  url.host = named->host;
  url.port = named->port.value_or(url.tls ? 443 : 80);
  return url;
}

Result<SecretUrl> parse_secret_url(std::string_view text) {
  const size_t begin = text.contains("://") ? text.find("://") + 3 : 0;
  const size_t at = text.substr(0, text.find_first_of("/?#", begin)).rfind('@');
  SecretUrl parsed;
  std::string rest(text);
  if (at != std::string_view::npos && at >= begin) {
    const std::string_view login = text.substr(begin, at - begin);
    parsed.user = percent_decoded(login.substr(0, login.find(':')));
    if (login.contains(':')) parsed.password = percent_decoded(login.substr(login.find(':') + 1));
    rest.erase(begin, login.size() + 1);
  }
  TRY(parsed.url, parse_url(rest));
  return parsed;
}

std::string basic_authorization(const std::string& user, const std::string& password) {
  return "Basic " + to_base64(user + ":" + password);
}

Result<Url> redirected_url(const Url& from, std::string_view location) {
  const std::string scheme = from.tls ? "https:" : "http:", origin = scheme + "//" + from.authority();
  std::string base;
  if (location.starts_with("//"))
    base = scheme;
  else if (location.starts_with('/'))
    base = origin;
  else if (location.starts_with('?'))
    base = origin + from.path;
  else if (location.find(':') >= location.find_first_of("/?#"))
    base = origin + from.path.substr(0, from.path.rfind('/') + 1);
  TRY(Url to, parse_url(base + std::string(location)));
  if (from.tls && !to.tls) return fail(Errc::config, "it leads from HTTPS to unencrypted HTTP");
  return to;
}

std::string percent_encoded(std::string_view text, bool keeps_slashes) {
  std::string encoded;
  for (const char c : text) {
    const bool is_plain = (to_lower(c) >= 'a' && to_lower(c) <= 'z') || (c >= '0' && c <= '9') ||
                          std::string_view("-._~").contains(c) || (c == '/' && keeps_slashes);
    encoded += is_plain ? std::string(1, c) : "%" + upper_case(to_hex({&c, 1}));
  }
  return encoded;
}

}  // namespace ringlet::client
