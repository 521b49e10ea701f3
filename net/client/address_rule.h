// The addresses that an alert must not be sent to: link-local ones and the other addresses of clouds' metadata services, and those that
// name no single host. Pure.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet::client {

// Errc::config for such an address in any spelling, also inside an IPv6 address. A name passes, so check what it resolves to.
Status check_destination_address(const std::string& host);

}  // namespace ringlet::client
