// How the uplinks of a serving node reach their targets: CQL over its loops' sockets.
#pragma once

#include "cli/serve/machine.h"
#include "core/features/uplink/target.h"

namespace ringlet::cli {

UplinkDialer uplink_dialer(Machine& machine, const Uuid& host_id);  // the machine outlives it; `host_id`: of the node

}  // namespace ringlet::cli
