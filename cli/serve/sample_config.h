// The configuration file of `ringlet serve` with every setting in it, explained.
#pragma once

#include <string>

#include "cli/serve/serve_config.h"

namespace ringlet::cli {

// TOML. What `config` leaves as it is when nobody sets it stands there as a comment.
std::string sample_config(const ServeConfig& config);

}  // namespace ringlet::cli
