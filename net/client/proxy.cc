// The target is sent by name, because a network behind a proxy often has no name server for the outside.
#include "net/client/proxy.h"

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/utf8.h"
#include "net/client/node_address.h"
#include "net/client/url.h"

namespace ringlet::client {
namespace {

Status add_bypass(Proxy& proxy, std::string_view entry) {
  if (entry.contains('/')) {
    auto subnet = parse_subnet(entry);
    if (!subnet) return fail(Errc::config, "--proxy-bypass " + subnet.error().detail);
    proxy.direct_subnets.push_back(*std::move(subnet));
    return {};
  }
  const auto named = cli::parse_host_port(entry.substr(std::min(entry.find_first_not_of("*."), entry.size())));
  if (!named || named->port || named->host.contains('*'))
    return fail(Errc::config, "--proxy-bypass '" + printable(entry) +
                                  "': write a name, an address or a subnet such as 10.0.0.0/8, without a port");
  proxy.direct_hosts.push_back(lower_case(named->host));
  return {};
}

}  // namespace

bool Proxy::is_used_for(const std::string& target) const {
  std::string name = "." + lower_case(target);
  if (name.ends_with('.')) name.pop_back();
  const Bytes address = ip_bytes(target);
  const auto matches = [&](const std::string& direct) {
    return address.empty() ? name.ends_with("." + direct) : address == ip_bytes(direct);
  };
  return !host.empty() && std::ranges::none_of(direct_hosts, matches) &&
         std::ranges::none_of(direct_subnets, [&](const Subnet& subnet) { return is_in_subnet(address, subnet); });
}

std::unexpected<Error> Proxy::failed(const Error& cause) const {
  if (cause.code == Errc::cancelled) return fail(cause);
  return fail(Errc::unavailable,
              "cannot connect through the proxy " + cli::join_host_port(host, port) + ": " + cause.detail);
}

Result<Proxy> parse_proxy(std::string_view url, std::string_view bypass) {
  Proxy proxy;
  if (!url.empty()) {
    const auto parsed = parse_secret_url(url.contains("://") ? std::string(url) : "http://" + std::string(url));
    if (!parsed || parsed->url.tls || parsed->url.path != "/" || !parsed->url.query.empty() || url.contains('#'))
      return fail(Errc::config,
                  "--proxy must have the form http://[USER[:PASSWORD]@]HOST:PORT; percent-encode spaces and / ? # % in "
                  "the login");
    proxy = {parsed->url.host, parsed->url.port, parsed->user, parsed->password};
  }
  while (!bypass.empty()) {
    const size_t end = std::min(bypass.find_first_of(", "), bypass.size());
    if (end != 0) TRY_STATUS(add_bypass(proxy, bypass.substr(0, end)));
    bypass.remove_prefix(std::min(end + 1, bypass.size()));
  }
  return proxy;
}

Result<std::string> connect_request(const Proxy& proxy, const std::string& host, uint16_t port) {
  if (host.contains(' ') || printable(host) != host)
    return fail(Errc::config, "'" + printable(host) + "' is not a host name");
  const std::string target = cli::join_host_port(host, port);
  std::string head = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
  if (!proxy.user.empty()) head += "Proxy-Authorization: " + basic_authorization(proxy.user, proxy.password) + "\r\n";
  return head + "\r\n";
}

Result<bool> read_connect_response(HttpResponseParser& parser, BytesView bytes) {
  if (bytes.empty()) return fail(Errc::io, "it closed the connection without responding");
  for (; parser.head() == nullptr; bytes.remove_prefix(1)) {  // byte by byte, to find where the head ends
    if (bytes.empty()) return false;
    TRY_STATUS(parser.feed(bytes.substr(0, 1)));
  }
  const int status = parser.head()->status;
  if (status / 100 == 2 && bytes.empty()) return true;
  if (status / 100 == 2)
    return fail(Errc::protocol, "it sent data before the first request: check --proxy and the target's port");
  const char* advice = "check that it can reach the target, or add the target to --proxy-bypass";
  if (status == 401 || status == 407) advice = "check the user and password of --proxy";
  if (status == 403 || status == 405)
    advice = "it must allow CONNECT to the target's host and port, and many proxies allow only port 443";
  return fail(Errc::io, "it responded with HTTP status " + std::to_string(status) + "; " + advice);
}

}  // namespace ringlet::client
