// The routes under /api/v1/overview: the page's data, its tiles and its display links.
//
// Always holds
//   - a role sees only the tiles of tables that it may read
//   - a display link's secret opens one route, which takes no other input. It travels in the body, so no proxy logs it
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_overview_requests(Routes& routes, Node& node);

}  // namespace ringlet::http
