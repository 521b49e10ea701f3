// Addresses are compared as bytes, so the two families never match each other.
#include "net/transport/subnet.h"

#include <arpa/inet.h>

#include <charconv>

#include "net/transport/peer_host.h"

namespace ringlet {
namespace {

constexpr BytesView kMappedIpv4Prefix{"\0\0\0\0\0\0\0\0\0\0\xFF\xFF", 12};

Bytes network_of(Bytes address, size_t prefix_bits) {
  for (size_t bit = prefix_bits; bit < 8 * address.size(); ++bit)
    address[bit / 8] = static_cast<char>(address[bit / 8] & ~(0x80 >> bit % 8));
  return address;
}

}  // namespace

Bytes ip_bytes(const std::string& text) {
  const bool is_v6 = text.contains(':');
  Bytes bytes(is_v6 ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  if (text.contains('\0') || inet_pton(is_v6 ? AF_INET6 : AF_INET, text.c_str(), bytes.data()) != 1) return {};
  return bytes.starts_with(kMappedIpv4Prefix) ? bytes.substr(kMappedIpv4Prefix.size()) : bytes;
}

bool is_in_subnet(const Bytes& address, const Subnet& subnet) {
  return network_of(address, subnet.prefix_bits) == subnet.network;
}

Result<Subnet> parse_subnet(std::string_view text) {
  const size_t slash = text.find('/');
  const std::string_view bits = text.substr(slash == text.npos ? text.size() : slash + 1);
  Subnet subnet{ip_bytes(std::string(text.substr(0, slash)))};
  const auto parsed = std::from_chars(bits.begin(), bits.end(), subnet.prefix_bits);
  const std::string quoted = "'" + std::string(text) + "'";
  if (subnet.network.empty() || parsed.ec != std::errc() || parsed.ptr != bits.end() ||
      subnet.prefix_bits > 8 * subnet.network.size())
    return fail(Errc::config, quoted + " is not a subnet: write one such as 192.168.7.0/24");
  if (subnet.prefix_bits == 0)
    return fail(Errc::config, quoted + " includes every address: name the devices' own network");
  // A mistyped length, such as /2 for /24, would admit far more than was meant.
  if (network_of(subnet.network, subnet.prefix_bits) != subnet.network)
    return fail(Errc::config,
                quoted + " has address bits beyond its prefix: check the length, and write the subnet's first address");
  return subnet;
}

PlainAccess plain_access(std::string_view peer, const std::optional<Subnet>& devices) {
  if (peer.starts_with("127.") || peer.starts_with("[::1]") || peer.starts_with("[::ffff:127."))
    return PlainAccess::full;
  if (!devices) return PlainAccess::none;
  const std::string host = host_of(peer);
  return is_in_subnet(ip_bytes(host.substr(0, host.find('%'))), *devices) ? PlainAccess::device_tokens
                                                                          : PlainAccess::none;
}

}  // namespace ringlet
