// The routes of a hub (/api/v1/sites) and of a site (/api/v1/hub).
#pragma once

#include "core/node/node.h"
#include "net/admin/routes.h"
#include "net/transport/certificate_keeper.h"

namespace ringlet::http {

void add_site_requests(Routes& routes, Node& node, const CertificateKeeper& keeper);  // both outlive every request

}  // namespace ringlet::http
