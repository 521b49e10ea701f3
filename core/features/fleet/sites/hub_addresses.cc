// A port counts only where nodes share a host, because a router may forward another port to a node.
#include "core/features/fleet/sites/hub_addresses.h"

#include <algorithm>

#include "core/base/ascii.h"

namespace ringlet::fleet {
namespace {

const HubNode* node_dialed_at(const DialedAddress& dialed, const std::vector<HubNode>& nodes) {
  const auto is_dialed = [&dialed](const std::string& host) { return dialed_address({host}).first == dialed.first; };
  std::vector<const HubNode*> on_host;
  for (const HubNode& node : nodes) {
    if (!is_dialed(node.address) && !is_dialed(node.name)) continue;
    if (node.port == dialed.second) return &node;
    on_host.push_back(&node);
  }
  return on_host.size() == 1 ? on_host.front() : nullptr;
}

}  // namespace

std::vector<UplinkHost> default_hub_addresses(std::vector<HubNode> nodes, std::string_view site) {
  if (2 * nodes.size() > kTokenAddressesMax)
    std::ranges::rotate(nodes, nodes.begin() + static_cast<ptrdiff_t>(short_hash(site) % nodes.size()));
  std::vector<UplinkHost> hosts;
  for (const HubNode& node : nodes) {
    hosts.push_back({node.address, node.port});
    if (!node.name.empty() && node.name != node.address) hosts.push_back({node.name, node.port});
  }
  hosts.resize(std::min(hosts.size(), kTokenAddressesMax));
  return hosts;
}

DialedAddress dialed_address(const UplinkHost& host) { return {short_hash(lower_case(host.host)), host.port}; }

const HubNode* only_node_dialed(const std::vector<DialedAddress>& dialed, const std::vector<HubNode>& nodes) {
  if (nodes.size() < 2) return nullptr;
  const HubNode* only = nullptr;
  for (const DialedAddress& address : dialed) {
    const HubNode* const node = node_dialed_at(address, nodes);
    if (node == nullptr) continue;
    if (only != nullptr && only != node) return nullptr;
    only = node;
  }
  return only;
}

}  // namespace ringlet::fleet
