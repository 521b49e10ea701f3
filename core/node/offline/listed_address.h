// Reads a stopped member's own address from its catalog, for a start at which its name does not resolve.
#pragma once

#include <string>

#include "core/env/env.h"

namespace ringlet {

// Errc::not_found if the catalog lists no member with this name and peer port.
Task<Result<std::string>> read_listed_address(Env& env, std::string name, uint16_t peer_port);

}  // namespace ringlet
