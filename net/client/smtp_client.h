// Submits one e-mail to a mail server.
//
// Always holds
//   - neither the login nor the message leaves this machine without TLS and a verified certificate
//   - errors have a reply's code, but none of its text
//   - a recipient that the server rejects does not keep the message from the others
#pragma once

#include <string>

#include "core/features/alerts/sender.h"
#include "net/client/http_client.h"

namespace ringlet::client {

Result<SecretUrl> parse_mail_url(std::string_view text);  // `tls` means smtps://. REQUIRES: alerts::is_mail_url()

// A failure before the message itself is an error. The options say how to connect.
Task<Result<alerts::Reply>> send_mail(std::shared_ptr<AsioLoop> loop, const alerts::Request& request,
                                      const HttpClient::Options& options);

}  // namespace ringlet::client
