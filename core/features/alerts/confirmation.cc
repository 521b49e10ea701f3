// The format does not say which service is behind a URL, so every known refusal counts for each.
#include "core/features/alerts/confirmation.h"

#include <algorithm>

#include "core/features/spec/response_body.h"

namespace ringlet::alerts {

Result<Reply> confirm_delivery(const Destination& to, Reply reply, std::string_view content_type,
                               std::string_view body) {
  if (reply.status / 100 != 2 || to.accepts_any_2xx) return reply;
  const std::string start = "the response had the status " + std::to_string(reply.status) + ", but ";
  if (kind_of_body(content_type, body) == BodyKind::web_page)
    return fail(Errc::protocol,
                start +
                    "it is a web page, such as a proxy's sign-in page: check the URL and any proxy, or run "
                    "`ringlet alert destination set " +
                    to.name + " --accept-any-2xx` if messages do arrive");
  const std::optional<BodyRefusal> refusal = refusal_in_body(body);
  if (!refusal) return reply;
  if (refusal->status == 0)
    return fail(Errc::protocol, start + "the service refused the message" +
                                    (refusal->code.empty() ? "" : " with " + std::string(refusal->code)) +
                                    ": check the URL, its credentials and the channel");
  reply.status = refusal->status;
  reply.retry_after_s = std::max(reply.retry_after_s, refusal->retry_after_s);
  reply.is_from_body = true;
  return reply;
}

Excerpt excerpt_for(const Destination& to) {
  Excerpt excerpt;
  excerpt.hide_url(to.url);
  excerpt.hide_authorization(to.authorization);
  excerpt.hide_login(to.addressing.mail_user, to.password);
  excerpt.hide_template(to.body_template);
  return excerpt;
}

}  // namespace ringlet::alerts
