// The defaults of `serve --for-tests`, which follow those of Cassandra's container image. A setting that was given keeps its value, and
// nothing here opens a port or turns off logins.
#pragma once

#include "cli/serve/serve_config.h"

namespace ringlet::cli {

void apply_test_defaults(ServeConfig& config);  // reads the environment and the network interfaces

}  // namespace ringlet::cli
