// The API's description of itself: every route and every metric, independent of the node's state.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_reference_requests(Routes& routes);

}  // namespace ringlet::http
