// Subnet: a range of IP addresses, and the rule for what a client may do without TLS. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet {

struct Subnet {
  Bytes network;  // 4 or 16 bytes, zero after the prefix
  size_t prefix_bits = 0;
};

Result<Subnet> parse_subnet(std::string_view text);  // "192.168.7.0/24" or "fd00:7::/64"; Errc::config
// 4 or 16 bytes, and 4 for an IPv4-mapped address. Empty if the text is not an address.
Bytes ip_bytes(const std::string& text);
bool is_in_subnet(const Bytes& address, const Subnet& subnet);

enum class PlainAccess : uint8_t { none, device_tokens, full };

// On a node that requires TLS. `peer` has a port, as in Stream::peer(). An IPv4 client of an IPv6 socket counts as IPv4.
PlainAccess plain_access(std::string_view peer, const std::optional<Subnet>& devices);

}  // namespace ringlet
