// Where a node is, as people write it: HOST, HOST:PORT, [v6]:PORT; and who asks it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "net/client/client_tls.h"

namespace ringlet::cli {

struct HostPort {
  std::string host;
  std::optional<uint16_t> port;
};
Result<HostPort> parse_host_port(std::string_view text);           // Errc::config says what is wrong with it
std::string join_host_port(std::string_view host, uint16_t port);  // [::1]:9042

// What a CQL connection needs to know.
struct CqlTarget {
  std::string host = "127.0.0.1";
  uint16_t port = 9042;
  std::string user, password;  // sent to a node that asks for them
  ClientTls tls = {};
};

}  // namespace ringlet::cli
