// The lists quote payloads, so only administrators may read them.
#include "net/admin/rejection_requests.h"

#include <ranges>

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

JsonBody rejections_json(const ingest::RejectionLog& log, std::optional<ingest::Protocol> only) {
  JsonBody list = JsonBody::array();
  for (const ingest::RejectedInput& input : std::views::reverse(log.entries())) {
    if (only && input.protocol != *only) continue;
    JsonBody& one = list.emplace_back();
    one["time"] = input.at.raw / 1000;
    one["protocol"] = input.protocol == ingest::Protocol::mqtt ? "mqtt" : "line";
    one["table"] = input.table;
    one["client"] = input.client_id;
    one["role"] = input.role;
    one["address"] = input.address;
    one["topic"] = input.topic;
    one["payload"] = input.payload;
    one["payload_bytes"] = input.payload_bytes;
    one["line"] = input.line;
    one["reason"] = input.reason;
    one["skipped_members"] = input.skipped_members;
  }
  return list;
}

Task<Response> show_rejected(ingest::KeptRejections& kept, const ingest::MqttIngest& mqtt) {
  co_await kept.load();
  JsonBody json = JsonBody::object();
  json["rejected"] = mqtt.counts().rejected;
  json["messages"] = rejections_json(kept.log(), ingest::Protocol::mqtt);
  co_return Response{.body = dump(json)};
}

Task<Response> show_rejections(ingest::KeptRejections& kept) {
  co_await kept.load();
  JsonBody json = JsonBody::object();
  json["rejections"] = rejections_json(kept.log(), std::nullopt);
  co_return Response{.body = dump(json)};
}

}  // namespace

void add_rejection_requests(Routes& routes, ingest::KeptRejections& kept, const ingest::MqttIngest& mqtt) {
  routes.add(RouteSpec("GET", "/api/v1/mqtt/rejected", Need::administrator,
                       "Shows the last 100 MQTT messages that this node rejected or skipped members of, newest first.")
                 .returns("`rejected` (the count since the start) and `messages`, each with `time` (milliseconds since "
                          "1970), `client`, `role`, `address`, `topic`, `payload` (its first 256 bytes), "
                          "`payload_bytes`, `reason` and `skipped_members`. If that is not 0, the rest was stored."),
             [&kept, &mqtt](const Request&) { return show_rejected(kept, mqtt); });
  routes.add(RouteSpec("GET", "/api/v1/rejections", Need::administrator,
                       "Shows the last 100 lines and the last 100 MQTT messages that this node rejected, newest first.")
                 .returns("`rejections`, each with `protocol` (`line` or `mqtt`), `table` (empty if unknown), `line` "
                          "(its number in the request) and the fields of a message of `/api/v1/mqtt/rejected`."),
             [&kept](const Request&) { return show_rejections(kept); });
}

}  // namespace ringlet::http
