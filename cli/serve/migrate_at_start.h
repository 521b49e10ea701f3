// Runs the migration of a data directory of release 49c4b78 (core/legacy/migration.h) as the first step of `ringlet serve`.
#pragma once

#include <csignal>

#include "cli/serve/machine.h"

namespace ringlet::cli {

// Logs the progress, and keeps a service manager waiting. `stop_signals` are blocked; a pending one ends the migration.
Status migrate_at_start(Machine& machine, const sigset_t& stop_signals);

}  // namespace ringlet::cli
