// The UrlPoster of a serving node: HTTP/1.1 with gzip on one kept connection, on the AsioThread of its shard.
//
// Always holds
//   - it follows no redirect, and dials no address that address_rule.h rejects
#pragma once

#include <memory>

#include "core/features/uplink/records.h"
#include "core/features/uplink/url/poster.h"
#include "net/client/proxy.h"

namespace ringlet::client {

std::unique_ptr<UrlPoster> make_url_poster(const UplinkSettings& settings, const Clock& clock, const Proxy& proxy);

}  // namespace ringlet::client
