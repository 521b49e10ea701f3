// HubLink: an UplinkTarget that logs in to a simulated node with the uplink's user and password, and does everything as that role.
// Only a site can send rows through it.
//
//   HubDoor door{[&] { return hub.up ? &hub.node.node() : nullptr; }, hub.clients};
//   options.dial_uplink = hub_dialer(door);
#pragma once

#include "core/env/task_group.h"
#include "core/features/uplink/records.h"
#include "core/features/uplink/target.h"

namespace ringlet {
class Node;
}  // namespace ringlet

namespace ringlet::sim {

struct HubDoor {
  // Asked before and after each request. Null: the link is cut or the node is down, so the request or its response is lost.
  std::function<Node*()> node;
  TaskGroup& clients;  // entered during each request: join it before a node stops
};

UplinkDialer hub_dialer(HubDoor door);

}  // namespace ringlet::sim
