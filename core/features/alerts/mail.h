// An e-mail message in the form of RFC 5322. Pure.
//
// Always holds
//   - the message is ASCII, with lines of at most 998 bytes that end in CRLF
//   - neither the subject nor the text can add a header
#pragma once

#include <string>

#include "core/features/alerts/destination.h"

namespace ringlet::alerts {

bool is_mail_address(std::string_view address);  // ASCII, without a display name or quoting
// `key` identifies the content. It gives the Message-ID, so a retry has the same one, also from another node.
std::string mail_message(const Addressing& addressing, std::string_view subject, std::string_view text,
                         std::string_view key, int64_t now_ms);

}  // namespace ringlet::alerts
