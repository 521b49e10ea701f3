// API tokens (core/catalog/logins/api_tokens.h) at /api/v1/tokens. A secret is in the response that creates it, and nowhere else.
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"

namespace ringlet::http {

void add_token_requests(Routes& routes, Node& node);  // the node outlives every request

}  // namespace ringlet::http
