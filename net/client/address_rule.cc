// A proxy's resolver accepts more spellings than ours, such as one decimal number, so inet_aton() reads the host too.
#include "net/client/address_rule.h"

#include <arpa/inet.h>

#include "net/transport/subnet.h"

namespace ringlet::client {
namespace {

struct Forbidden {
  const char *subnet, *kind;
};
constexpr Forbidden kForbidden[] = {{"169.254.0.0/16", "a link-local"},
                                    {"fe80::/10", "a link-local"},
                                    {"fd00:ec2::/32", "a metadata service's"},
                                    {"100.100.100.200/32", "a metadata service's"},
                                    {"0.0.0.0/8", "an unspecified"},
                                    {"224.0.0.0/4", "a multicast"},
                                    {"ff00::/8", "a multicast"},
                                    {"255.255.255.255/32", "a broadcast"}};

bool lies_in(const Bytes& address, const char* subnet) { return is_in_subnet(address, *parse_subnet(subnet)); }

// The IPv4 address that a translator or a tunnel would deliver to, or else the address itself.
Bytes unwrapped(const Bytes& address) {
  if (lies_in(address, "::1/128")) return address;
  if (lies_in(address, "2002::/16")) return address.substr(2, 4);
  for (const char* prefix : {"::/96", "::ffff:0:0:0/96", "64:ff9b::/96", "64:ff9b:1::/96"})
    if (lies_in(address, prefix)) return address.substr(12);
  return address;
}

}  // namespace

Status check_destination_address(const std::string& host) {
  if (host.contains('%'))
    return fail(Errc::config, "a destination's host must not contain %, which marks a link-local address");
  const std::string text = host.substr(0, host.find_last_not_of('.') + 1);
  Bytes address = unwrapped(ip_bytes(text));
  if (in_addr loose{}; inet_aton(text.c_str(), &loose) != 0)
    address.assign(reinterpret_cast<const char*>(&loose), sizeof loose);
  for (const Forbidden& range : kForbidden)
    if (lies_in(address, range.subnet))
      return fail(Errc::config, host + " is " + range.kind +
                                    " address, to which a node never connects: use the server's regular address");
  return {};
}

}  // namespace ringlet::client
