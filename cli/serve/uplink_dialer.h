// How the uplinks of a serving node reach their targets: CQL over its loops' sockets, or HTTP.
#pragma once

#include "cli/serve/machine.h"
#include "core/features/uplink/target.h"
#include "core/node/node.h"
#include "net/client/proxy.h"

namespace ringlet::cli {

// The arguments outlive it.
UplinkDialer uplink_dialer(Machine& machine, Node& node, const client::Proxy& proxy);

}  // namespace ringlet::cli
