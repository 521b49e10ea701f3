// What an errno means to the rest of Ringlet.
#pragma once

#include <string>

#include "core/base/result.h"

namespace ringlet {

// The owner of a gateway has no shell, and needs other advice than the administrator of a server.
enum class HostKind : uint8_t { server, gateway };
HostKind host_kind();  // of this machine

// "cannot <what> <path>: <the system's words>", with the code that callers act on (no_space, not_found, exists, io).
std::unexpected<Error> system_failure(int error_number, const std::string& what, const std::string& path,
                                      HostKind host = host_kind());

}  // namespace ringlet
