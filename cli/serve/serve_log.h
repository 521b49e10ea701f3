// How `ringlet serve` writes its log: as its flags say, or as it suits whoever takes its standard error.
#pragma once

#include "cli/serve/serve_config.h"
#include "core/os/os_log.h"

namespace ringlet::cli {

OsLog::Options log_options(const ServeConfig& config);

// What ended the node, or kept it from starting, in the log's form; the exit code.
int fail_to_serve(const Error& error, OsLog::Format format);

}  // namespace ringlet::cli
