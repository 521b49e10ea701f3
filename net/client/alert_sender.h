// The real sender of alerts, over HTTP and SMTP.
//
// Always holds
//   - only addresses that address_rule.h permits are dialled, and no redirect is followed
//   - of a response's text, only an Excerpt of a refusal is passed on
//   - errors name at most the host and port of a URL
//   - all requests share one thread, on which none waits for another. A node that has sent nothing has no such thread
#pragma once

#include "core/features/alerts/sender.h"
#include "net/client/proxy.h"

namespace ringlet::client {

std::shared_ptr<alerts::Sender> make_alert_sender(const Clock& clock, Proxy proxy);  // the clock outlives it

// Connects as a delivery would, and sends nothing. It resumes on the caller's executor within some seconds.
Task<Status> reach_destination(alerts::Destination destination, Proxy proxy);

// Checks the URL, address and CA of a new destination, and moves a login out of its URL. It resolves no name.
Status prepare_destination(alerts::Destination& destination);

}  // namespace ringlet::client
