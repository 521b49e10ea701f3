// More than one colon without brackets is an IPv6 address that has no port.
#include "net/client/node_address.h"

#include <charconv>

namespace ringlet::cli {
namespace {

std::optional<uint16_t> parse_port(std::string_view text) {
  uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc{} || end != text.data() + text.size() || port == 0) return std::nullopt;
  return port;
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  if (text.contains('@'))  // the other errors would repeat a password
    return fail(Errc::config, "an address cannot contain a login: use HOST, HOST:PORT or [v6]:PORT");
  std::string_view host = text, port;
  bool has_port = false;
  if (text.starts_with('[')) {
    const size_t close = text.find(']');
    if (close == std::string_view::npos)
      return fail(Errc::config, "'" + std::string(text) + "' is not a valid address: the closing ] is missing");
    host = text.substr(1, close - 1);
    has_port = close + 1 < text.size();
    if (has_port) port = text.substr(close + 2);
    if (has_port && text[close + 1] != ':') port = "";
  } else if (const size_t colon = text.find(':'); colon != std::string_view::npos && colon == text.rfind(':')) {
    host = text.substr(0, colon);
    port = text.substr(colon + 1);
    has_port = true;
  }
  const auto number = parse_port(port);
  if (host.empty() || host.find_first_of(" /\t") != std::string_view::npos || (has_port && !number))
    return fail(Errc::config, "'" + std::string(text) + "' is not a valid address: use HOST, HOST:PORT or [v6]:PORT");
  return HostPort{std::string(host), number};
}

std::string join_host_port(std::string_view host, uint16_t port) {
  std::string text(host);
  if (host.contains(':')) text = "[" + text + "]";
  return text + ":" + std::to_string(port);
}

}  // namespace ringlet::cli
