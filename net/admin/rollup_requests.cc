// Bodies into wishes, and the state of all roll-ups as the answer to each.
#include "net/admin/rollup_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/data/time_text.h"
#include "core/features/rollup/rollup_end.h"
#include "core/membership/ring_keeper.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/relay_message.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

constexpr Duration kRollupPeersWithin = seconds(1);
constexpr const char *kOwnRollupsPath = "/api/v1/rollups/own", *kRecomputedPath = "/api/v1/rollups/recomputed";

Task<void> ask_rollup_peer(Node& node, NodeId peer, const Request& request, std::vector<Json>& answers) {
  const auto reply = co_await node.env().net.call(peer, Traffic::data, encode_relayed(request),
                                                  node.env().clock.now() + kRollupPeersWithin);
  const Result<Response> response = reply ? decode_relayed_response(*reply) : fail(reply.error());
  if (response && response->status == 200) answers.push_back(parse_json(response->body));
}

// The answers of the other data nodes that are up. A node of release 0.4.0 has none.
Task<std::vector<Json>> ask_rollup_peers(Node& node, const char* method, const char* path, std::string body) {
  std::vector<Json> answers;
  const RingRef ring = node.ring_keeper().ring();
  if (!ring || node.catalog().format() == kFirstFormat) co_return answers;  // release 0.1.0 has no relay
  Request request;
  request.method = method;
  request.path = path;
  request.body = std::move(body);
  const RingState state = node.ring_keeper().state_of(ring, {});
  TaskGroup asking;
  for (size_t i = 0; i < ring->nodes().size(); ++i)
    if (const RingNode& peer = ring->nodes()[i]; peer.id != node.info().host_id && !state.down[i] && !peer.is_witness())
      asking.spawn(ask_rollup_peer(node, peer.id, request, answers));
  co_await asking.join();
  co_return answers;
}

// Each node lists the windows of the series that it holds.
void add_left_windows_of_peer(Json& own, const Json& peer) {
  const Json& theirs = member_of(peer, "rollups");
  for (Json& rollup : own["rollups"])
    for (const Json& other : theirs) {
      if (member_of(other, "keyspace") != rollup["keyspace"] || member_of(other, "into") != rollup["into"]) continue;
      Json& spans = rollup["left_windows"];
      for (const Json& span : member_of(other, "left_windows"))
        if (span.is_object() && std::find(spans.begin(), spans.end(), span) == spans.end()) spans.push_back(span);
    }
}

Json left_windows_json(const std::vector<LeftStatus>& spans) {
  Json all = Json::array();
  for (const LeftStatus& span : spans) {
    Json& one = all.emplace_back();
    one["series"] = span.series;
    one["from"] = timestamp_text(span.from_ms, 'T');
    one["to"] = timestamp_text(span.to_ms, 'T');
    one["reason"] = std::string(left_reason_name(span.reason));
    one["explanation"] = std::string(left_reason_text(span.reason));
  }
  return all;
}

Json rollups_json(const Rollups& rollups) {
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
    json["left_windows"] = left_windows_json(rollups.left_windows(one.keyspace, one.target));
    if (one.scope != ColumnScope::unrecorded) json["takes_new_columns"] = one.scope == ColumnScope::all;
    if (!one.missing_columns.empty()) {
      json["missing_columns"] = one.missing_columns;
      json["columns_warning"] = one.gap + ". " + one.gap_advice;
    }
    if (!one.warning.empty()) json["warning"] = one.warning;
    if (!one.trouble.empty()) json["trouble"] = one.trouble;
    all.push_back(std::move(json));
  }
  return Json{{"rollups", std::move(all)}};
}

RollupWish wish_of(const JsonBody& json) {
  RollupWish wish;
  wish.keyspace = string_of(json, "keyspace");
  wish.table = string_of(json, "table");
  const auto every = count_of(json, "every_seconds");
  wish.every_seconds = every.value_or(wish.every_seconds);
  wish.keep = strings_of(json, "keep");
  wish.columns = strings_of(json, "columns");
  if (json.contains("time")) wish.time = string_of(json, "time");
  if (json.contains("time_unit")) wish.time_unit = string_of(json, "time_unit");
  return wish;
}

Task<Result<std::string>> change_rollups(const Call& call, Node& node, Rollups& rollups) {
  if (call.request.method == "POST" || call.request.method == "DELETE") {
    RollupWish wish = wish_of(call.body);
    CO_TRY_STATUS(call.request.method == "POST" ? co_await rollups.add(std::move(wish))
                                                : co_await rollups.remove(wish.keyspace, wish.table));
  }
  Json json = rollups_json(rollups);
  if (json["rollups"].empty()) co_return dump(json);
  const std::vector<Json> peers = co_await ask_rollup_peers(node, "GET", kOwnRollupsPath, "");
  for (const Json& peer : peers) add_left_windows_of_peer(json, peer);
  co_return dump(json);
}

Task<Response> answered(const Call& call, Node& node, Rollups& rollups) {
  co_return answer(co_await change_rollups(call, node, rollups));
}

Result<std::optional<int64_t>> recompute_time(const JsonBody& json, const char* name) {
  if (!json.contains(name)) return std::nullopt;
  if (const std::optional<int64_t> ms = parse_timestamp_ms(string_of(json, name))) return ms;
  return invalid(std::string("`") + name + "` is no time: write it like 2026-01-05 or 2026-01-05T12:00Z");
}

Result<RecomputeWish> recompute_wish(const JsonBody& body) {
  RecomputeWish wish{string_of(body, "keyspace"), string_of(body, "table"), strings_of(body, "series")};
  TRY(wish.from_ms, recompute_time(body, "from"));
  TRY(wish.to_ms, recompute_time(body, "to"));
  wish.discards_history = is_set(body, "discard_history");
  wish.is_dry_run = is_set(body, "dry_run");
  if (!from_hex(string_of(body, "next"), wish.next)) return invalid("`next` must be that of the previous response");
  return wish;
}

Task<Result<std::string>> recompute_windows(const JsonBody& body, Node& node, Rollups& rollups) {
  CO_TRY(const RecomputeWish wish, recompute_wish(body));
  CO_TRY(const RecomputeReport report, co_await rollups.recompute(wish));
  if (report.next.empty() && !wish.is_dry_run) {
    Json news = body;
    news["kept"] = report.has_kept;
    std::ignore = co_await ask_rollup_peers(node, "POST", kRecomputedPath, dump(news));
  }
  Json json;
  json["recomputed"] = report.recomputed;
  json["removed"] = report.removed;
  json["unchanged"] = report.unchanged;
  json["kept"] = report.kept;
  json["dropped_samples"] = report.dropped_samples;
  if (!report.next.empty()) json["next"] = to_hex(report.next);
  co_return dump(json);
}

Task<Response> answer_recompute(const Call& call, Node& node, Rollups& rollups) {
  co_return answer(co_await recompute_windows(call.body, node, rollups));
}

Task<Response> answer_own_rollups(const Rollups& rollups) { co_return answer(dump(rollups_json(rollups))); }

Task<Response> answer_recomputed(const Call& call, Rollups& rollups) {
  const Result<RecomputeWish> wish = recompute_wish(call.body);
  if (!wish) co_return refuse(wish.error());
  rollups.note_recomputed(*wish, is_set(call.body, "kept"));
  co_return answer(std::string("{}"));
}

RouteSpec recompute_spec(const char* path) {
  return RouteSpec("POST", path, Need::administrator, "Recomputes a roll-up's windows from the readings that are left.")
      .strict()
      .field("keyspace", field::string.required(), "Keyspace of the table.")
      .field("table", field::string.required(), "The roll-up table.")
      .field("series", field::string.list_or_single(),
             "Values of key columns, each as `COLUMN=VALUE`. Default: all series.")
      .field("from", field::string, "Only windows that end after this time, which is UTC unless it has an offset.")
      .field("to", field::string, "Only windows that begin before this time.")
      .field("discard_history", field::boolean,
             "Also recompute windows whose readings have partly expired, and remove those without readings.")
      .field("dry_run", field::boolean, "Only count.")
      .field("next", field::string, "Continues the request whose response had it.")
      .example(R"({"keyspace": "plant", "table": "readings_60s", "series": ["sensor=boiler-1"], "from": "2026-01-05"})")
      .returns(
          "The numbers of windows that were `recomputed`, `removed`, `unchanged`, or `kept` for lack of "
          "`discard_history`, and the `dropped_samples` that they no longer count. If there is a `next`, repeat the "
          "request with it for the remaining windows.");
}

RouteSpec add_rollup_spec() {
  return RouteSpec("POST", "/api/v1/rollups", Need::administrator, "Creates a roll-up of a table.")
      .field("keyspace", field::string.required(), "Keyspace of the table.")
      .field("table", field::string.required(), "The source table.")
      .field("every_seconds", field::integer, "Window length. Default: 60.")
      .field("keep", field::string.list_or_single(), "Aggregates out of `avg`, `sum`, `min`, `max` and `last`.")
      .field("columns", field::string.list_or_single(),
             "Columns to aggregate, and tags to carry. Default: all, including later ones.")
      .field("time", field::string, "The time column. Default: that of the table's readings, or the only `bigint`.")
      .field("time_unit", field::string, "Unit of a `bigint` time column: `s`, `ms`, `us` or `ns`. Default: `ms`.")
      .example(R"({"keyspace": "plant", "table": "readings", "every_seconds": 60, "keep": ["avg", "max"]})")
      .returns("The same as GET.");
}

JsonBody listed_rollups(const CatalogState& state) {
  Json all = Json::array();
  for (const auto& [name, keyspace] : state.schema->keyspaces) {
    for (const auto& [table_name, table] : keyspace->tables) {
      if (rollup_seconds(*table) == 0) continue;
      const auto wish = rollup_wish(*state.schema, *table, state.format);
      if (!wish) continue;  // its source is gone
      Json& one = all.emplace_back();
      one["keyspace"] = wish->keyspace;
      one["table"] = wish->table;
      one["every_seconds"] = wish->every_seconds;
      one["keep"] = wish->keep;
      one["columns"] = wish->columns;
      one["time"] = wish->time;
      one["time_unit"] = wish->time_unit;
    }
  }
  return all;
}

Status undefine_rollup(setup::Draft& draft, const JsonBody& body) {
  const RollupWish wish = wish_of(body);
  const TableRef target = draft.schema().table(wish.keyspace, wish.target());
  if (!target || rollup_seconds(*target) == 0) return {};
  return draft.change(PutTable{with_rollup_ended(*target, draft.surroundings().origins.get(), draft.format())});
}

// Unlike a repeated POST, which only adds aggregates, this replaces the definition.
Status put_rollup(setup::Draft& draft, const JsonBody& body) {
  TRY_STATUS(undefine_rollup(draft, body));
  if (listed_rollups(draft.state()).size() >= kRollupsMax)
    return invalid("there can be at most " + std::to_string(kRollupsMax) + " roll-ups: remove one first");
  const RollupWish wish = wish_of(body);
  TRY(const RollupSetup planned, rollup_setup(draft.schema(), wish, draft.format(), draft.surroundings().disk_bytes));
  for (const std::string& statement : planned.statements) TRY_STATUS(draft.execute(statement));
  return draft.change(
      PutTable{with_rollup_definition(*draft.schema().table(wish.keyspace, wish.target()), planned.definition)});
}

Task<Status> begin_rollup(Node& node, const JsonBody& /*body*/) {
  node.service<Rollups>().follow_schema();
  co_return Status{};
}

}  // namespace

SetupKind rollup_kind() {
  RouteSpec spec = add_rollup_spec();
  for (Field& one : spec.fields)
    if (one.name == "every_seconds" || one.name == "keep") one.type = one.type.required();
  return {.section = "rollup",
          .path = spec.path,
          .fields = spec.fields,
          .key = {"keyspace", "table", "every_seconds"},
          .list = listed_rollups,
          .put = put_rollup,
          .remove = undefine_rollup,
          .discards = [](const JsonBody& /*before*/, const JsonBody& after) { return after.is_null(); },
          .follow_up = begin_rollup};
}

void add_rollup_requests(Routes& routes, Routes& for_peers, Node& node, Rollups& rollups) {
  for_peers.add(RouteSpec("GET", kOwnRollupsPath, Need::login, "Lists the roll-ups as this node knows them.")
                    .returns("`rollups`."),
                [&rollups](const Call&) { return answer_own_rollups(rollups); });
  for_peers.add(recompute_spec(kRecomputedPath).field("kept", field::boolean, "Whether a window was kept."),
                [&rollups](const Call& call) { return answer_recomputed(call, rollups); });
  const auto handler = [&node, &rollups](const Call& call) { return answered(call, node, rollups); };
  routes.add(
      RouteSpec("GET", "/api/v1/rollups", Need::login, "Lists the roll-ups.")
          .returns(
              "`rollups`, each with `keyspace`, `table`, `into`, `every_seconds`, `state` (`filling`, `up "
              "to date` or `waiting`), `written_windows`, `open_windows`, `incomplete_windows`, "
              "`incomplete_since_start`, `takes_new_columns` if that is recorded, `missing_columns` and a "
              "`columns_warning` if it lacks columns of the source, a "
              "`warning` if windows lack samples and, after an error, `trouble`. `left_windows` lists the windows that "
              "the nodes that are up left as they were after a change: `series`, `from`, `to`, a `reason` "
              "(`housekeeping`, "
              "`period`, `partition`, `emptied`, `readings_gone` or `late_values`) and its `explanation`."),
      handler);
  routes.add(add_rollup_spec(), handler);
  routes.add(recompute_spec("/api/v1/rollups/recompute"),
             [&node, &rollups](const Call& call) { return answer_recompute(call, node, rollups); });
  routes.add(RouteSpec("DELETE", "/api/v1/rollups", Need::administrator, "Stops a roll-up. Its table remains.")
                 .field("keyspace", field::string.required(), "Keyspace of the table.")
                 .field("table", field::string.required(), "The roll-up table.")
                 .example(R"({"keyspace": "plant", "table": "readings_60s"})")
                 .returns("The same as GET."),
             handler);
}

}  // namespace ringlet::http
