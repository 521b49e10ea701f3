// The files of web/, as they were when this binary was built. No request leaves the box for them.
#pragma once

#include "net/admin/routes.h"

namespace ringlet::http {

void add_web_page(Routes& routes);

}  // namespace ringlet::http
