// What the node's log tells of a request that changes something: who asked for what, from where, and whether it failed. Pure.
// CQL statements tell of themselves (core/query/processor_audit.cc); logins and the first administrator do, too.
//
// Always holds
//   - a value is logged only if the route declares its member with that type, and does not mark it as unlogged
#pragma once

#include <string>

#include "core/catalog/logins/logins.h"
#include "net/admin/route_spec.h"
#include "net/http/http.h"

namespace ringlet::http {

// "": nothing, since it changed nothing that anybody would miss.
std::string audit_text(const RouteSpec& spec, const Request& request, const Identity& who, const Response& response);

}  // namespace ringlet::http
