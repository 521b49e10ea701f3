// A stored secret stays with the server that it was given for.
#include "net/admin/destination_json.h"

#include "core/base/json.h"
#include "net/admin/alert_json.h"
#include "net/client/alert_sender.h"

namespace ringlet::http {

JsonBody alert_destination_json(const alerts::DestinationStatus& destination) {
  JsonBody json;
  json["name"] = destination.name;
  json["url"] = destination.masked_url;
  json["format"] = name_of(destination.format);
  if (destination.format == alerts::Format::heartbeat) json["every_seconds"] = destination.every_ms / 1000;
  json["paused"] = destination.is_paused;
  json["waiting"] = destination.waiting;
  json["delivered"] = destination.delivered;
  json["dropped"] = destination.dropped;
  json["attempts"] = JsonBody::array();
  for (const alerts::Attempt& attempt : destination.attempts) json["attempts"].push_back(alert_json(attempt));
  return json;
}

Result<alerts::Destination> read_alert_destination(const JsonBody& body, const alerts::Destination& former) {
  using enum alerts::Format;
  alerts::Destination destination = former;
  destination.authorization.clear();  // a new URL may bring its own login
  std::string format;
  for (const auto& [name, into] : {std::pair{"name", &destination.name},
                                   {"url", &destination.url},
                                   {"format", &format},
                                   {"authorization", &destination.authorization},
                                   {"ca", &destination.ca_pem}}) {
    if (body.contains(name)) *into = string_of(body, name);
  }
  for (const alerts::Format each : {json, text, alertmanager, heartbeat})
    if (format == name_of(each)) destination.format = each;
  read_seconds(body, "every_seconds", destination.every_ms);
  if (destination.url.empty()) return invalid("\"url\" must be an HTTP or HTTPS URL");
  TRY_STATUS(client::prepare_destination(destination));
  if (former.authorization.empty() || !destination.authorization.empty() || body.contains("authorization"))
    return destination;
  if (masked_url(destination.url) != masked_url(former.url))
    return fail(Errc::invalid,
                "the stored authorization is for another server: give one for the new URL, or add the destination with "
                "--replace");
  destination.authorization = former.authorization;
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
