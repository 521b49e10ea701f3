// The routes' declarations as an OpenAPI 3.1 document. Pure.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

std::string openapi_document(const Routes& routes);

}  // namespace ringlet::http
