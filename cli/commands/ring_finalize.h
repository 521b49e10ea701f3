// ringlet ring finalize, and the lines about the format version that `ring` and `status` print.
#pragma once

#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"

namespace ringlet::cli {

// Waits for gateways that are still testing their new firmware, then finalizes. Returns the exit code.
int finalize_ring(const AdminOptions& options);

// The summary and a line for each node that blocks a finalize. Prints nothing for an answer of release 0.1.0, which has no "format".
void print_format(const Json& answer);

}  // namespace ringlet::cli
