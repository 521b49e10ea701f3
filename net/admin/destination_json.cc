// A stored secret stays with the server that it was given for.
#include "net/admin/destination_json.h"

#include "core/base/json.h"
#include "core/features/alerts/mail.h"
#include "net/admin/alert_json.h"
#include "net/client/alert_sender.h"

namespace ringlet::http {
namespace {

void add_format_settings(JsonBody& json, alerts::Format format, const alerts::Addressing& addressing, int64_t every_ms,
                         int64_t hold_ms) {
  json["format"] = name_of(format);
  if (format == alerts::Format::heartbeat) json["every_seconds"] = every_ms / 1000;
  if (format == alerts::Format::alertmanager) json["hold_seconds"] = hold_ms / 1000;
  if (format == alerts::Format::telegram) json["chat_id"] = addressing.chat_id;
  if (format != alerts::Format::email) return;
  json["mail_from"] = addressing.mail_from;
  json["mail_to"] = addressing.mail_to;
  json["mail_user"] = addressing.mail_user;
  if (addressing.is_without_tls) json["mail_tls"] = "off";
}

alerts::Format destination_format(const JsonBody& body, alerts::Format former) {
  using enum alerts::Format;
  for (size_t i = 0; i < alerts::kFormatNames.size(); ++i)
    if (string_of(body, "format") == alerts::kFormatNames[i]) return static_cast<alerts::Format>(i);
  if (alerts::is_mail_url(string_of(body, "url"))) return email;
  if (!string_of(body, "template").empty()) return templated;
  return former == email && body.contains("url") ? json : former;
}

// Keeps the stored secrets that the body does not replace and that the format still uses.
Status keep_destination_secrets(const JsonBody& body, const alerts::Destination& former, alerts::Destination& changed) {
  const auto keep = [&](const char* name, std::string alerts::Destination::* secret, bool is_used) -> Status {
    if (!is_used || (former.*secret).empty() || !(changed.*secret).empty() || body.contains(name)) return {};
    if (masked_url(changed.url) != masked_url(former.url))
      return invalid(std::string("the stored ") + name +
                     " is for another server: give one for the new URL, or add the destination with --replace");
    changed.*secret = former.*secret;
    return {};
  };
  TRY_STATUS(keep("authorization", &alerts::Destination::authorization, changed.format != alerts::Format::email));
  TRY_STATUS(keep("password", &alerts::Destination::password, !changed.addressing.mail_user.empty()));
  return keep("template", &alerts::Destination::body_template, changed.format == alerts::Format::templated);
}

}  // namespace

JsonBody destination_with_secrets(const alerts::Destination& destination) {
  JsonBody json;
  json["id"] = destination.id;
  for (const auto& [name, text] : {std::pair{"name", &destination.name},
                                   {"url", &destination.url},
                                   {"authorization", &destination.authorization},
                                   {"ca", &destination.ca_pem},
                                   {"password", &destination.password},
                                   {"template", &destination.body_template}})
    json[name] = *text;
  add_format_settings(json, destination.format, destination.addressing, destination.every_ms, destination.hold_ms);
  if (destination.accepts_any_2xx) json["accept_any_2xx"] = true;
  return json;
}

JsonBody alert_destination_json(const alerts::DestinationStatus& destination) {
  JsonBody json;
  json["name"] = destination.name;
  json["url"] = destination.masked_url;
  add_format_settings(json, destination.format, destination.addressing, destination.every_ms, destination.hold_ms);
  if (destination.accepts_any_2xx) json["accept_any_2xx"] = true;
  json["paused"] = destination.is_paused;
  json["waiting"] = destination.waiting;
  json["delivered"] = destination.delivered;
  json["dropped"] = destination.dropped;
  json["attempts"] = JsonBody::array();
  for (const alerts::Attempt& attempt : destination.attempts) json["attempts"].push_back(alert_json(attempt));
  return json;
}

Result<alerts::Destination> read_alert_destination(const JsonBody& body, const alerts::Destination& former) {
  alerts::Destination destination = former;
  alerts::Addressing& addressing = destination.addressing;
  destination.format = destination_format(body, former.format);
  if (destination.format != former.format) {
    addressing = {};
    destination.hold_ms = alerts::kDefaultHoldMillis;
  }
  for (const auto& [name, into] : {std::pair{"name", &destination.name},
                                   {"url", &destination.url},
                                   {"ca", &destination.ca_pem},
                                   {"mail_from", &addressing.mail_from},
                                   {"mail_user", &addressing.mail_user},
                                   {"chat_id", &addressing.chat_id}}) {
    if (body.contains(name)) *into = string_of(body, name);
  }
  if (body.contains("mail_to")) addressing.mail_to = strings_of(body, "mail_to");
  destination.authorization = string_of(body, "authorization");
  destination.password = string_of(body, "password");
  destination.body_template = string_of(body, "template");
  read_seconds(body, "every_seconds", destination.every_ms);
  read_seconds(body, "hold_seconds", destination.hold_ms);
  destination.accepts_any_2xx =
      flag_of(body, "accept_any_2xx").value_or(former.accepts_any_2xx && destination.format != alerts::Format::email);
  if (destination.url.empty()) return invalid("\"url\" must be an HTTP, HTTPS or SMTP URL");
  TRY_STATUS(client::prepare_destination(destination));
  // The consent was given for one server.
  addressing.is_without_tls = body.contains("mail_tls") ? string_of(body, "mail_tls") == "off"
                                                        : addressing.is_without_tls && destination.url == former.url;
  if (addressing.mail_from.empty() && alerts::is_mail_address(addressing.mail_user))
    addressing.mail_from = addressing.mail_user;
  TRY_STATUS(keep_destination_secrets(body, former, destination));
  return destination;
}

JsonBody alert_json(const alerts::Attempt& attempt) {
  JsonBody json;
  json["time_ms"] = attempt.time_ms;
  json["took_ms"] = attempt.took_ms;
  json["key"] = attempt.key;
  json["changes"] = attempt.changes;
  json["status"] = attempt.status == 0 ? JsonBody() : JsonBody(attempt.status);
  json["delivered"] = attempt.error.empty();
  json["error"] = attempt.error;
  return json;
}

}  // namespace ringlet::http
