// Submits one e-mail to a mail server.
//
// Always holds
//   - a login leaves this machine only with TLS and a verified certificate, and so does the message unless its owner consents
//   - errors have a reply's codes. Its text is only in Reply::reason, as an Excerpt
//   - each step may take as long as RFC 5321 says in section 4.5.3.2, unless the options' deadline comes first
//   - a recipient that the server rejects does not keep the message from the others
#pragma once

#include <string>

#include "core/features/alerts/sender.h"
#include "net/client/http_client.h"

namespace ringlet::client {

Result<SecretUrl> parse_mail_url(std::string_view text);  // `tls` means smtps://. REQUIRES: alerts::is_mail_url()

// A failure before the message itself has the status 0. The options say how to connect.
Task<alerts::Reply> send_mail(std::shared_ptr<AsioLoop> loop, const alerts::Request& request,
                              const HttpClient::Options& options);

}  // namespace ringlet::client
