// The requests that carry changes, in each destination's format. Pure.
//
// Always holds
//   - names from devices stay text: they cannot change the structure of a body, add a header or mention anybody
#pragma once

#include "core/features/alerts/message_text.h"
#include "core/features/alerts/sender.h"

namespace ringlet::alerts {

Request empty_request(const Destination& destination);  // with the complete URL
Request request_for(const Destination& destination, const Message& message);
Message test_message(const Destination& destination, const Origin& origin, int64_t now_ms);

std::string error_of(const Reply& reply, Format format);         // empty if everybody got the message
std::string with_reason(std::string error, const Reply& reply);  // for attempts, which only administrators see
bool rejects_content(uint32_t status, Format format);            // so another message may be accepted

}  // namespace ringlet::alerts
