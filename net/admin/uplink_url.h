// The settings of an uplink to a URL, as a request gives them. Pure.
//
// Always holds
//   - a stored login is never kept for another server, and no error repeats a part of the URL beyond its port
#pragma once

#include "core/features/uplink/records.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

const char* format_name(UplinkFormat format);

// `settings` already has the request's `user`, `password` and certificates. `former` has no hosts if the uplink is new.
Status read_uplink_url(const JsonBody& body, const UplinkSettings& former, UplinkSettings& settings);
Status check_same_protocol(const UplinkSettings& former, const UplinkSettings& settings);

}  // namespace ringlet::http
