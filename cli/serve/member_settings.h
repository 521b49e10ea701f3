// Reads --members and --ring-secret-file, and decides which name is this node's.
//
// Always holds
//   - DNS has no part in that decision, because a stale record would give this node another member's name
#pragma once

#include <string>

#include "cli/serve/serve_config.h"

namespace ringlet::cli {

Result<MemberList> read_member_list(const ServeConfig& config);  // empty without --members, and with --export-only

// The entry of --members that matches --advertise-name, or else --advertise, --listen or the machine's host name. Without such an entry it
// is the name that those settings give, or empty.
std::string advertised_name(const ServeConfig& config);
Status check_is_listed(const ServeConfig& config);  // Errc::config if --members lacks this node

}  // namespace ringlet::cli
