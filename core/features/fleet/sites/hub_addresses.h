// The addresses at which sites dial their hub, and which of the hub's nodes those reach. Pure.
//
// Always holds: an address that is no node's own, such as that of a load balancer, is attributed to no node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/uuid.h"
#include "core/features/fleet/sites/records.h"

namespace ringlet::fleet {

inline constexpr size_t kTokenAddressesMax = 16;

struct HubNode {
  Uuid id;
  std::string address, name;  // the name is empty unless the node advertises one
  uint16_t port = 0;
};

// Each node's address and name. If they do not all fit into a token, the site's name decides which nodes it gets.
std::vector<UplinkHost> default_hub_addresses(std::vector<HubNode> nodes, std::string_view site);
DialedAddress dialed_address(const UplinkHost& host);
// The only one of several nodes that these addresses reach, or null.
const HubNode* only_node_dialed(const std::vector<DialedAddress>& dialed, const std::vector<HubNode>& nodes);

}  // namespace ringlet::fleet
