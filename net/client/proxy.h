// An HTTP proxy: its setting, the hosts that bypass it, and the CONNECT exchange. Pure.
//
// Errors never contain the login, or text that the proxy sent.
#pragma once

#include "net/client/http_response.h"
#include "net/transport/subnet.h"

namespace ringlet::client {

struct Proxy {
  std::string host;  // empty: there is no proxy
  uint16_t port = 0;
  std::string user, password;
  std::vector<std::string> direct_hosts;  // in lower case; each includes its subdomains
  std::vector<Subnet> direct_subnets;     // they match hosts that are written as addresses

  bool is_used_for(const std::string& target) const;
  std::unexpected<Error> failed(const Error& cause) const;  // Errc::unavailable, naming the proxy
};

// `url`: http://[USER[:PASSWORD]@]HOST:PORT, or empty. `bypass`: names, addresses and subnets, separated by commas. Errc::config.
Result<Proxy> parse_proxy(std::string_view url, std::string_view bypass);

Result<std::string> connect_request(const Proxy& proxy, const std::string& host, uint16_t port);

// Takes the next bytes from the proxy, or none if it has closed the connection. True: the tunnel is open. The client speaks first in
// every protocol that uses a tunnel, so nothing may follow the response's head.
Result<bool> read_connect_response(HttpResponseParser& parser, BytesView bytes);

}  // namespace ringlet::client
