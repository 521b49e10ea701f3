// Any bytes as a destination, a body template, a device's name in each format, a mail server's reply and a Retry-After.
#include "core/base/utf8.h"
#include "core/data/json.h"
#include "core/features/alerts/body_template.h"
#include "core/features/alerts/messages.h"
#include "net/client/smtp_client.h"
#include "net/client/smtp_protocol.h"

using namespace ringlet;
using namespace ringlet::alerts;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto reply = client::parse_smtp_reply(bytes); reply && reply->has_value())
    std::ignore = (*reply)->offers("AUTH", "PLAIN");
  if (is_mail_url(bytes)) std::ignore = client::parse_mail_url(bytes);
  MUST(retry_after_seconds(bytes, "", 0) <= kRetryAfterSecondsMax);

  const std::string name = series_name({{"s", bytes}});
  const Message message{.changes = {std::make_shared<Change>(Change{.series = name, .text = name})}};
  if (const auto destination = decode_destination(bytes)) {
    MUST(decode_destination(encode(*destination)));
    std::ignore = request_for(*destination, message);
  }
  for (const Format format :
       {Format::templated, Format::slack, Format::discord, Format::teams, Format::google_chat, Format::telegram}) {
    if (format == Format::templated && !check_template(bytes)) continue;
    const std::string body = request_for({.format = format, .body_template = bytes}, message).body;
    MUST(is_valid_utf8(body) && parse_json(body));
  }

  const std::string mail = request_for({.format = Format::email, .addressing = {"a@b", "", {"c@d"}}}, message).body;
  size_t headers = 1;
  for (size_t at = 0, end = mail.find("\r\n\r\n"); at < end; ++at)
    headers += mail[at] == '\n' && mail[at + 1] != ' ' ? 1 : 0;
  MUST(headers == 9 && !client::smtp_data(mail).contains("\n.\r\n"));
  return 0;
}
