// Whether a destination's 2xx response confirms that it has the message. Pure.
#pragma once

#include "core/features/alerts/sender.h"
#include "core/features/spec/excerpt.h"

namespace ringlet::alerts {

// A refusal in the body that names a status becomes a reply with that status, so that a message that is too large is halved. Any other
// refusal, and a web page, is an error: the message is retried, also through another node, whose proxy may let it pass.
Result<Reply> confirm_delivery(const Destination& to, Reply reply, std::string_view content_type,
                               std::string_view body);

Excerpt excerpt_for(const Destination& to);  // hides all of its secrets

}  // namespace ringlet::alerts
