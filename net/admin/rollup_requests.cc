// Bodies into wishes, and the state of all roll-ups as the answer to each.
#include "net/admin/rollup_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

std::string rollups_json(const Rollups& rollups) {
  Json all = Json::array();
  for (const RollupStatus& one : rollups.status()) {
    Json json;
    json["keyspace"] = one.keyspace;
    json["table"] = one.source;
    json["into"] = one.target;
    json["every_seconds"] = one.every_seconds;
    json["state"] = one.state;
    json["written_windows"] = one.written_windows;
    json["open_windows"] = one.open_windows;
    json["incomplete_windows"] = one.incomplete_windows;
    json["incomplete_since_start"] = one.incomplete_since_start;
    if (one.scope != ColumnScope::unrecorded) json["takes_new_columns"] = one.scope == ColumnScope::all;
    if (!one.missing_columns.empty()) {
      json["missing_columns"] = one.missing_columns;
      json["columns_warning"] = one.gap + ". " + one.gap_advice;
    }
    if (!one.warning.empty()) json["warning"] = one.warning;
    if (!one.trouble.empty()) json["trouble"] = one.trouble;
    all.push_back(std::move(json));
  }
  return dump(Json{{"rollups", std::move(all)}});
}

Result<std::vector<std::string>> words_of(const Json& json, const char* name) {
  std::vector<std::string> words;
  for (const Json& word : json.value(name, Json::array())) {
    if (!word.is_string()) return fail(Errc::invalid, "\"" + std::string(name) + "\" must be a list of strings");
    words.push_back(word.get<std::string>());
  }
  return words;
}

Result<RollupWish> wish_of(const std::string& body) {
  TRY(const Json json, parse_body(body));
  RollupWish wish;
  TRY(wish.keyspace, string_of(json, "keyspace"));
  TRY(wish.table, string_of(json, "table"));
  TRY(const auto every, count_of(json, "every_seconds"));
  wish.every_seconds = every.value_or(wish.every_seconds);
  TRY(wish.keep, words_of(json, "keep"));
  TRY(wish.columns, words_of(json, "columns"));
  if (json.contains("time")) {
    TRY(wish.time, string_of(json, "time"));
  }
  if (json.contains("time_unit")) {
    TRY(wish.time_unit, string_of(json, "time_unit"));
  }
  return wish;
}

Task<Result<std::string>> change_rollups(const Request& request, Rollups& rollups) {
  if (request.method == "POST" || request.method == "DELETE") {
    CO_TRY(RollupWish wish, wish_of(request.body));
    CO_TRY_STATUS(request.method == "POST" ? co_await rollups.add(std::move(wish))
                                           : co_await rollups.remove(wish.keyspace, wish.table));
  }
  co_return rollups_json(rollups);
}

Task<Response> answered(Request request, Rollups& rollups) {
  co_return answer(co_await change_rollups(request, rollups));
}

}  // namespace

void add_rollup_requests(Routes& routes, Rollups& rollups) {
  const auto handler = [&rollups](const Request& request) { return answered(request, rollups); };
  routes.add(RouteSpec("GET", "/api/v1/rollups", Need::login, "Lists the roll-ups.")
                 .returns("`rollups`, each with `keyspace`, `table`, `into`, `every_seconds`, `state` (`filling`, `up "
                          "to date` or `waiting`), `written_windows`, `open_windows`, `incomplete_windows`, "
                          "`incomplete_since_start`, `takes_new_columns` if that is recorded, `missing_columns` and a "
                          "`columns_warning` if it lacks columns of the source, a "
                          "`warning` if windows lack samples and, after an error, `trouble`."),
             handler);
  routes.add(
      RouteSpec("POST", "/api/v1/rollups", Need::administrator, "Creates a roll-up of a table.")
          .field("keyspace", "string", "Keyspace of the table. Required.")
          .field("table", "string", "The source table. Required.")
          .field("every_seconds", "integer", "Window length. Default: 60.")
          .field("keep", "list of strings", "Aggregates out of `avg`, `sum`, `min`, `max` and `last`.")
          .field("columns", "list of strings",
                 "Columns to aggregate, and tags to carry. Default: all, including later ones.")
          .field("time", "string",
                 "The time column. Default: the first `timestamp` or `timeuuid`, or the only `bigint`.")
          .field("time_unit", "string", "Unit of a `bigint` time column: `s`, `ms`, `us` or `ns`. Default: `ms`.")
          .example(R"({"keyspace": "plant", "table": "readings", "every_seconds": 60, "keep": ["avg", "max"]})")
          .returns("The same as GET."),
      handler);
  routes.add(RouteSpec("DELETE", "/api/v1/rollups", Need::administrator, "Stops a roll-up. Its table remains.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "The roll-up table. Required.")
                 .example(R"({"keyspace": "plant", "table": "readings_60s"})")
                 .returns("The same as GET."),
             handler);
}

}  // namespace ringlet::http
