// One request changes one thing: paused, copy, noted, whichever comes first in this order; without any of them it makes an uplink.
#include "net/admin/uplink_requests.h"

#include "core/base/json.h"
#include "core/uplink/uplinks.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

Json uplink_json(const Uplinks::Line& line) {
  const UplinkSettings& settings = *line.settings;
  const UplinkReport& report = line.report;
  Json to = Json::array(), tables = Json::array();
  for (const UplinkHost& host : settings.to) to.push_back({{"host", host.host}, {"port", host.port}});
  for (const UplinkTable& table : settings.tables)
    tables.push_back({{"keyspace", table.keyspace},
                      {"table", table.table},
                      {"to_keyspace", table.route.keyspace},
                      {"to_table", table.route.table},
                      {"columns", table.route.columns},
                      {"where", table.route.where}});
  Json json = {{"name", settings.name},
               {"state", line.state()},
               {"to", std::move(to)},
               {"tls", settings.tls},
               {"tables", std::move(tables)},
               {"waiting_rows", report.waiting_rows},
               {"waiting_bytes", report.waiting_bytes},
               {"waiting_files", report.waiting_files},
               {"sent_rows", report.sent_rows},
               {"sent_bytes", report.sent_bytes},
               {"refused_rows", report.refused_rows},
               {"lost_rows", report.losses.rows},
               {"keep_bytes", settings.keep_bytes},
               {"keep_seconds", settings.keep_seconds},
               {"bytes_per_second", settings.bytes_per_second}};
  if (report.oldest.raw != INT64_MAX) json["waiting_since_ms"] = report.oldest.raw / 1000;
  if (report.losses.rows > 0) {
    json["lost_from_ms"] = report.losses.first.raw / 1000;
    json["lost_to_ms"] = report.losses.last.raw / 1000;
  }
  if (!report.trouble.empty()) json["trouble"] = report.trouble;
  if (report.trouble_since.raw != INT64_MAX) json["trouble_since_ms"] = report.trouble_since.raw / 1000;
  return json;
}

Task<Result<std::string>> list_uplinks(Node& node) {
  CO_TRY(const auto lines, co_await node.uplinks().report());
  Json all = Json::array();
  for (const Uplinks::Line& line : lines) all.push_back(uplink_json(line));
  co_return dump(Json{{"uplinks", std::move(all)}, {"in_ring", !node.is_alone()}});
}

Result<UplinkHost> host_of(const Json& json) {
  UplinkHost host;
  if (!json.is_object()) return fail(Errc::invalid, "each entry of \"to\" must be {\"host\": ..., \"port\": ...}");
  TRY(host.host, string_of(json, "host"));
  TRY(const auto port, count_of(json, "port"));
  if (host.host.empty() || port.value_or(1) == 0 || port.value_or(1) > UINT16_MAX)
    return fail(Errc::invalid, "an entry of \"to\" has no host or an invalid port");
  if (port) host.port = static_cast<uint16_t>(*port);
  return host;
}

Result<UplinkTable> table_of(const Json& json) {
  UplinkTable table;
  if (!json.is_object())
    return fail(Errc::invalid, "each entry of \"tables\" must be {\"keyspace\": ..., \"table\": ...}");
  TRY(table.keyspace, string_of(json, "keyspace"));
  TRY(table.table, string_of(json, "table"));
  TRY(table.route.keyspace, string_of(json, "to_keyspace"));
  TRY(table.route.table, string_of(json, "to_table"));
  if (table.route.keyspace.empty()) table.route.keyspace = table.keyspace;
  if (table.route.table.empty()) table.route.table = table.table;
  TRY(table.route.where, string_of(json, "where"));
  const Json columns = json.value("columns", Json::array());
  for (const Json& column : columns) {
    if (!column.is_string()) return fail(Errc::invalid, "\"columns\" must be a list of column names");
    table.route.columns.push_back(column.get<std::string>());
  }
  return table;
}

Result<UplinkSettings> settings_of(const Json& json) {
  UplinkSettings settings;
  TRY(settings.name, string_of(json, "name"));
  for (const Json& host : json.value("to", Json::array())) {
    TRY(UplinkHost one, host_of(host));
    settings.to.push_back(std::move(one));
  }
  for (const Json& table : json.value("tables", Json::array())) {
    TRY(UplinkTable one, table_of(table));
    settings.tables.push_back(std::move(one));
  }
  TRY(settings.user, string_of(json, "user"));
  TRY(settings.password, string_of(json, "password"));
  TRY(settings.authority, string_of(json, "authority"));
  TRY(const auto tls, flag_of(json, "tls"));
  settings.tls = tls.value_or(false) || !settings.authority.empty();
  TRY(const auto keep_bytes, count_of(json, "keep_bytes"));
  TRY(const auto keep_seconds, count_of(json, "keep_seconds"));
  TRY(const auto rate, count_of(json, "bytes_per_second"));
  settings.keep_bytes = keep_bytes.value_or(settings.keep_bytes);
  settings.bytes_per_second = rate.value_or(0);
  if (keep_seconds) settings.keep_seconds = static_cast<int64_t>(std::min<uint64_t>(*keep_seconds, INT32_MAX));
  return settings;
}

Task<Result<std::string>> change_uplink(std::string body, Node& node) {
  CO_TRY(const Json json, parse_body(body));
  CO_TRY(std::string name, string_of(json, "name"));
  CO_TRY(const auto paused, flag_of(json, "paused"));
  CO_TRY(const auto noted, flag_of(json, "noted"));
  CO_TRY(const auto copies, flag_of(json, "copy"));
  if (paused) {
    CO_TRY_STATUS(co_await node.uplinks().pause(std::move(name), *paused));
  } else if (copies.value_or(false)) {
    CO_TRY_STATUS(co_await node.uplinks().copy(std::move(name)));
  } else if (noted.value_or(false)) {
    CO_TRY_STATUS(co_await node.uplinks().forget_losses(std::move(name)));
  } else {
    CO_TRY(UplinkSettings settings, settings_of(json));
    CO_TRY_STATUS(co_await node.uplinks().add(std::move(settings), node.catalog().schema()));
  }
  co_return co_await list_uplinks(node);
}

Task<Result<std::string>> remove_uplink(std::string body, Node& node) {
  CO_TRY(const Json json, parse_body(body));
  CO_TRY(std::string name, string_of(json, "name"));
  CO_TRY_STATUS(co_await node.uplinks().remove(std::move(name)));
  co_return co_await list_uplinks(node);
}

Task<Result<std::string>> show_refused(std::string name, Node& node) {
  CO_TRY(const Bytes rows, co_await node.uplinks().refused(std::move(name)));
  co_return dump(Json{{"refused", rows}});
}

Task<Response> answered(Task<Result<std::string>> work) { co_return answer(co_await work); }

}  // namespace

void add_uplink_requests(Routes& routes, Node& node) {
  routes.add(RouteSpec("GET", "/api/v1/uplinks", Need::login, "Lists this node's uplinks. Passwords are not shown.")
                 .returns("`in_ring` and `uplinks`, each with its settings, `state` (`up to date`, `sending`, "
                          "`waiting` or `paused`), `waiting_rows`, `waiting_bytes`, `sent_rows`, `sent_bytes`, "
                          "`refused_rows`, `lost_rows` and, after an error, `trouble`."),
             [&node](const Request&) { return answered(list_uplinks(node)); });
  routes.add(
      RouteSpec("POST", "/api/v1/uplinks", Need::administrator,
                "Creates an uplink. With `paused`, `copy` or `noted`, changes an existing one instead; only the first "
                "of these three applies.")
          .field("name", "string", "Name of the uplink. Required.")
          .field("to", "list of objects", "Nodes of the target, each with `host` and `port` (default: 9042).")
          .field("tables", "list of objects",
                 "Each with `keyspace` and `table`, and optionally `to_keyspace`, `to_table`, `columns` and `where`.")
          .field("user", "string", "Role for the target.")
          .field("password", "string", "Its password.")
          .field("tls", "boolean", "Use TLS.")
          .field("authority", "string", "CA certificate to trust, in PEM. Implies `tls`.")
          .field("keep_bytes", "integer", "Size limit of the backlog. Default: 1 GiB.")
          .field("keep_seconds", "integer", "Age limit of the backlog. Default: 10 days.")
          .field("bytes_per_second", "integer", "Limit on the send rate. Default: 0, no limit.")
          .field("paused", "boolean", "Pause or resume the uplink.")
          .field("copy", "boolean", "Also send the rows that are already stored.")
          .field("noted", "boolean", "Clear the record of rejected and lost rows.")
          .example(
              R"({"name": "cloud", "to": [{"host": "db.example.com"}], "tables": [{"keyspace": "plant", "table": "readings"}]})")
          .returns("The same as GET."),
      [&node](const Request& request) { return answered(change_uplink(request.body, node)); });
  routes.add(RouteSpec("DELETE", "/api/v1/uplinks", Need::administrator, "Removes an uplink and its backlog.")
                 .field("name", "string", "Name of the uplink. Required.")
                 .example(R"({"name": "cloud"})")
                 .returns("The same as GET."),
             [&node](const Request& request) { return answered(remove_uplink(request.body, node)); });
  routes.add(
      RouteSpec("GET", "/api/v1/uplinks/refused", Need::administrator, "Returns the rows that the target rejected.")
          .parameter("name", "string", "Name of the uplink. Required.")
          .returns("`refused`: the rows as CQL statements, in one string."),
      [&node](const Request& request) { return answered(show_refused(request.parameter("name").value_or(""), node)); });
}

}  // namespace ringlet::http
