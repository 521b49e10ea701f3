// Logging in at the console.
//
//   GET    /api/v1/session   {"state": "open" (passwords are off), "claim" (there is no administrator yet), "login", or
//                             "in", with "role", "administrator", "may_create" (tables, somewhere) and the "token" that
//                             X-Ringlet-Token has to carry}
//   POST   /api/v1/session   {"name": N, "password": P} logs in: a new session, whatever there was before
//   DELETE /api/v1/session   logs out
//   POST   /api/v1/claim     {"code": C, "name": N, "password": P} makes the first administrator, and logs in
#pragma once

#include "net/admin/gate.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_session_requests(Routes& routes, Gate& gate);

}  // namespace ringlet::http
