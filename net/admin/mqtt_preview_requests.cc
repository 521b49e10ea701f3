// Values are sent as JSON text, so that a browser rounds no integer.
#include "net/admin/mqtt_preview_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/features/ingest/mqtt/preview.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/mqtt_requests.h"

namespace ringlet::http {
namespace {

Result<std::string> preview_json(Node& node, const std::string& body, const Identity& who) {
  TRY(const ingest::RuleChange change, parse_rule_change(body));
  TRY(const JsonBody sample, parse_body(body));
  ingest::Message message;
  TRY(message.topic, string_of(sample, "topic"));
  TRY(message.payload, string_of(sample, "payload"));
  message.arrival_ns = node.service<ingest::Ingest>().arrival_ns();
  TRY(const ingest::Preview preview,
      ingest::preview_message(node.catalog().schema(), *node.catalog().entries(), who, change, std::move(message)));
  JsonBody json = JsonBody::object();
  json["points"] = preview.points;
  json["rejection"] = preview.rejection;
  json["skipped"] = preview.skipped;
  JsonBody& rows = json["rows"] = JsonBody::array();
  for (const ingest::Preview::Row& row : preview.rows) {
    JsonBody& one = rows.emplace_back();
    one["table"] = row.table;
    for (const ingest::Preview::Cell& cell : row.cells) {
      JsonBody& column = one["columns"].emplace_back();
      column["name"] = cell.column;
      column["type"] = cell.type;
      column["value"] = cell.json;
      column["new"] = cell.is_new;
    }
  }
  return dump(json);
}

Task<Response> show_preview(Node& node, const Request& request, const Identity& who) {
  co_return answer(preview_json(node, request.body, who));
}

}  // namespace

void add_mqtt_preview_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec("POST", "/api/v1/mqtt/preview", Need::administrator,
                "Shows what an MQTT rule would store, and changes nothing. It also takes the fields of a rule.")
          .field("filter", "string", "Of an existing rule or a new one. Required.")
          .field("keyspace", "string", "Required for a new rule.")
          .field("topic", "string", "Of the sample message. Required.")
          .field("payload", "string", "Up to 16 KiB.")
          .example(R"({"filter": "lines/#", "keyspace": "plant", "topic": "lines/a", "payload": "boiler temp=71.5"})")
          .returns("`points`, `rejection` (empty if there is none), the reasons for `skipped` members, and the first "
                   "20 `rows`. Each has `table` and `columns`, with `name`, `type`, `new` and `value` (JSON text)."),
      [&node](const Request& request, const Identity& who) { return show_preview(node, request, who); });
}

}  // namespace ringlet::http
