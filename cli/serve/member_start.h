// The start of a node with --members, which may wait for DNS and for the other members for any time. Meanwhile it responds to probes,
// keeps its service manager patient, and ends at a stop signal with Errc::cancelled. Used on the main thread, with those signals blocked.
#pragma once

#include <csignal>

#include "cli/serve/server.h"

namespace ringlet::cli {

// Repeats resolve_addresses() until it succeeds.
Result<ServeConfig> wait_for_own_address(const ServeConfig& given, const sigset_t& stop_signals);

// Server::start(). Errc::stale_ring: start again from the given settings, with a new Machine.
Status start_member(Server& server, Machine& machine, NodeOptions options, const ServeConfig& given,
                    const sigset_t& stop_signals);

}  // namespace ringlet::cli
