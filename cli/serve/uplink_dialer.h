// How the uplinks of a serving node reach their targets: CQL over its loops' sockets.
#pragma once

#include "cli/serve/machine.h"
#include "core/features/uplink/target.h"
#include "net/client/proxy.h"

namespace ringlet::cli {

// The machine and the proxy outlive it. `host_id`: of the node.
UplinkDialer uplink_dialer(Machine& machine, const Uuid& host_id, const client::Proxy& proxy);

}  // namespace ringlet::cli
