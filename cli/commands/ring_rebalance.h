// ringlet ring rebalance: starts a rebalance and follows it. The ring does the work, so ending the command does not stop it.
#pragma once

#include "cli/commands/admin_options.h"

namespace ringlet::cli {

// Both return the exit code.
int rebalance_ring(const AdminOptions& options);
int cancel_ring_rebalance(const AdminOptions& options);

}  // namespace ringlet::cli
