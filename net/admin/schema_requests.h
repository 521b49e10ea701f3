// GET /api/v1/schema: the columns of each table, and what they mean as readings (core/series/description.h).
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_schema_requests(Routes& routes, Node& node);

}  // namespace ringlet::http
