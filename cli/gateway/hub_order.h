// hub.txt of the boot partition: a token with which the gateway joins a hub, and the permission for the hub's updates.
//
// Root checks the file and moves it into the data directory. The node deletes it once its effect is durable or the hub has rejected the
// token, so a power cut repeats it.
#pragma once

#include "core/features/fleet/sites/hub_client.h"

namespace ringlet::cli {

inline constexpr const char* kHubOrderFile = "hub.txt";

struct HubOrder {
  fleet::JoinRequest join;  // without a token, only the permission changes
  std::optional<bool> allows_updates;
};
Result<HubOrder> read_hub_order(std::string_view text);  // Errc::invalid, which never quotes the token

void add_hub_order_service(Node& node);

}  // namespace ringlet::cli
