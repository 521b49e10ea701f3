// The routes that export and apply setup files. A request brings its own secrets, so it never makes the node read a file.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_setup_requests(Routes& routes, Node& node);

}  // namespace ringlet::http
