// The settings of `ringlet serve` as environment variables: RINGLET_SERVE_CQL_PORT is --cql-port. Pure.
//
// Always holds: a variable that Kubernetes defines for a Service sets nothing and is no error, whatever the Service's name is.
#pragma once

#include "cli/serve/serve_config.h"
#include "core/base/result.h"

namespace ringlet::cli {

// `environment` has the form of `environ`. An empty value sets nothing. Errc::config names an unknown or invalid variable.
Status read_environment(const char* const* environment, ServeConfig& config);

}  // namespace ringlet::cli
