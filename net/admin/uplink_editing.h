// What the members of an uplink's request mean for each other. Pure.
//
// Always holds
//   - a URL's stored login is never kept for another server, and no error repeats a part of the URL beyond its port
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/records.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

const char* consistency_name(uint16_t code);

// `former` has no hosts if the uplink is new. `notes` gets a sentence if a stored password goes to a new CQL node.
Result<UplinkSettings> put_uplink(const JsonBody& body, const UplinkSettings& former = {},
                                  std::vector<std::string>* notes = nullptr);
Status check_same_protocol(const UplinkSettings& former, const UplinkSettings& settings);

}  // namespace ringlet::http
