// Alerts' destinations as the JSON of the admin API. Pure.
#pragma once

#include "core/features/alerts/destination.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

// A setting that the body omits keeps its value in `former`.
Result<alerts::Destination> read_alert_destination(const JsonBody& body, const alerts::Destination& former = {});

JsonBody alert_destination_json(const alerts::DestinationStatus& destination);
JsonBody destination_with_secrets(const alerts::Destination& destination);  // its settings, for a setup file
JsonBody alert_json(const alerts::Attempt& attempt);

}  // namespace ringlet::http
