// Values are sent as JSON text, so that a browser rounds no integer.
#include "net/admin/mqtt_preview_requests.h"

#include "core/base/json.h"
#include "core/catalog/catalog.h"
#include "core/features/ingest/mqtt/preview.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/mqtt_requests.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::http {
namespace {

Result<std::string> preview_json(Node& node, const JsonBody& sample, const Identity& who) {
  const ingest::RuleChange change = read_rule_change(sample);
  ingest::Message message;
  message.topic = string_of(sample, "topic");
  message.payload = string_of(sample, "payload");
  message.arrival_ns = node.service<ingest::Ingest>().arrival_ns();
  TRY(const ingest::Preview preview,
      ingest::preview_message(node.catalog().schema(), *node.catalog().entries(), who, change, std::move(message)));
  JsonBody json = JsonBody::object();
  json["points"] = preview.points;
  json["rejection"] = preview.rejection;
  json["skipped"] = preview.skipped;
  json["suggestions"] = preview.suggestions;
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

Task<Response> show_preview(Node& node, const Call& call, const Identity& who) {
  co_return answer(preview_json(node, call.body, who));
}

}  // namespace

void add_mqtt_preview_requests(Routes& routes, Node& node) {
  RouteSpec spec("POST", "/api/v1/mqtt/preview", Need::administrator,
                 "Shows what a new or changed MQTT rule would store, and changes nothing.");
  spec.fields = mqtt_rule_kind().change_route(spec.path, spec.help).fields;
  routes.add_for_caller(
      spec.field("topic", field::string.required(), "Of the sample message.")
          .field("payload", field::string, "Up to 16 KiB.")
          .example(R"({"filter": "lines/#", "keyspace": "plant", "topic": "lines/a", "payload": "boiler temp=71.5"})")
          .returns("`points`, `rejection` (empty if there is none), the reasons for `skipped` members, `suggestions`, "
                   "and the first "
                   "20 `rows`. Each has `table` and `columns`, with `name`, `type`, `new` and `value` (JSON text)."),
      [&node](const Call& call, const Identity& who) { return show_preview(node, call, who); });
}

}  // namespace ringlet::http
