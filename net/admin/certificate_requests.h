// The node's certificates as the admin API tells them.
//
//   GET  /api/v1/certificates    {"node": {...}, "authority": {...} or null, "brought", "file", "trouble"}
//        each: "subject", "hosts", "valid_until", "valid_until_ms", "sha256"; the authority's "pem" is what clients have to trust
//   POST /api/v1/certificates    {"action": "renew"} makes the node's own anew; {"action": "reload"} looks at the files now
//        "prepare-ca" and "rotate-ca" change the CA of the whole ring (core/membership/ring_keys.h)
#pragma once

#include "core/features/health/health_monitor.h"
#include "net/admin/routes.h"
#include "net/transport/certificate_keeper.h"

namespace ringlet::http {

void add_certificate_requests(Routes& routes, CertificateKeeper& keeper, Node& node, const HealthMonitor& health);

}  // namespace ringlet::http
