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
#include "net/admin/rules/put.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, RollupWish& wish) {
  using enum Flag::Empty;
  archive(
      setting("keyspace", wish.keyspace, "Keyspace of the table.", as.key()),
      setting("table", wish.table, "The source table.", as.key()),
      setting("every_seconds", wish.every_seconds, "Window length, from a second to a day. Default: 60.", as.key())
          .flag({.name = "--every", .value = "TIME", .form = Flag::Form::duration, .preset = "60s"}),
      setting("keep", wish.keep, "Aggregates out of `avg`, `sum`, `min`, `max` and `last`.",
              as.required().list_or_single())
          .flag({.name = "--keep", .value = "WHAT", .preset = "avg,min,max,last"}),
      setting("columns", wish.columns, "Columns to aggregate, and tags to carry. Default: all, including later ones.",
              as.list_or_single())
          .flag({"--columns", "COLUMN"}),
      setting("time", wish.time, "The time column. Default: that of the table's readings, or the only `bigint`.")
          .flag({.name = "--time", .value = "COLUMN", .empty = is_ignored}),
      setting("time_unit", wish.time_unit, "Unit of a `bigint` time column: `s`, `ms`, `us` or `ns`. Default: `ms`.")
          .flag({.name = "--time-unit", .value = "UNIT", .empty = is_ignored, .choices = "s|ms|us|ns"}));
}

template <class Archive>
void serialize(Archive& archive, LeftStatus& span) {
  archive(shown("series", span.series), shown("from", timestamp_text(span.from_ms, 'T')),
          shown("to", timestamp_text(span.to_ms, 'T')), shown("reason", std::string(left_reason_name(span.reason))),
          shown("explanation", std::string(left_reason_text(span.reason))));
}

template <class Archive>
void serialize(Archive& archive, RecomputeReport& report) {
  archive(shown("recomputed", report.recomputed), shown("removed", report.removed),
          shown("unchanged", report.unchanged), shown("kept", report.kept),
          shown("dropped_samples", report.dropped_samples),
          shown("next", to_hex(report.next)).only_if(!report.next.empty()));
}

namespace {

using Json = JsonBody;

struct ListedRollup : RollupStatus {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("keyspace", keyspace), shown("table", source), shown("into", target),
            shown("every_seconds", every_seconds), shown("state", state), shown("written_windows", written_windows),
            shown("open_windows", open_windows), shown("incomplete_windows", incomplete_windows),
            shown("incomplete_since_start", incomplete_since_start), shown("left_windows", left).shape("LeftWindows"),
            shown("takes_new_columns", scope == ColumnScope::all).only_if(scope != ColumnScope::unrecorded),
            shown("missing_columns", missing_columns).only_if(!missing_columns.empty()),
            shown("columns_warning", gap + ". " + gap_advice).only_if(!missing_columns.empty()),
            shown("warning", warning).only_if(!warning.empty()), shown("trouble", trouble).only_if(!trouble.empty()));
  }
  std::vector<LeftStatus> left;
};

struct RollupsListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("rollups", rollups).shape("Rollup"));
  }
  std::vector<ListedRollup> rollups;
};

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

Json rollups_json(const Rollups& rollups) {
  RollupsListing listing;
  for (const RollupStatus& one : rollups.status())
    listing.rollups.push_back({one, rollups.left_windows(one.keyspace, one.target)});
  return json_of(listing);
}

Task<Result<std::string>> change_rollups(const Call& call, Node& node, Rollups& rollups) {
  if (call.request.method == "POST" || call.request.method == "DELETE") {
    CO_TRY(RollupWish wish, put<RollupWish>({}, call.body));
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
  co_return dump(json_of(report));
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
      .field("next", field::string.unlogged(), "Continues the request whose response had it.")
      .example(R"({"keyspace": "plant", "table": "readings_60s", "series": ["sensor=boiler-1"], "from": "2026-01-05"})")
      .responds(object_type<RecomputeReport>("RecomputedWindows"))
      .returns(
          "The numbers of windows that were `recomputed`, `removed`, `unchanged`, or `kept` for lack of "
          "`discard_history`, and the `dropped_samples` that they no longer count. If there is a `next`, repeat the "
          "request with it for the remaining windows.");
}

JsonBody listed_rollups(const CatalogState& state) {
  std::vector<RollupWish> all;
  for (const auto& [name, keyspace] : state.schema->keyspaces) {
    for (const auto& [table_name, table] : keyspace->tables) {
      if (rollup_seconds(*table) == 0) continue;
      if (auto wish = rollup_wish(*state.schema, *table, state.format))
        all.push_back(*std::move(wish));  // else its source is gone
    }
  }
  return stored_json(all);
}

Status undefine_rollup(setup::Draft& draft, const JsonBody& body) {
  TRY(const RollupWish wish, put<RollupWish>({}, body));
  const TableRef target = draft.schema().table(wish.keyspace, wish.target());
  if (!target || rollup_seconds(*target) == 0) return {};
  return draft.change(PutTable{with_rollup_ended(*target, draft.surroundings().origins.get(), draft.format())});
}

// Unlike a repeated POST, which only adds aggregates, this replaces the definition.
Status put_rollup(setup::Draft& draft, const JsonBody& body) {
  TRY_STATUS(undefine_rollup(draft, body));
  if (listed_rollups(draft.state()).size() >= kRollupsMax)
    return invalid("there can be at most " + std::to_string(kRollupsMax) + " roll-ups: remove one first");
  TRY(const RollupWish wish, put<RollupWish>({}, body));
  TRY(const RollupSetup planned, rollup_setup(draft.schema(), wish, draft.format(), draft.surroundings().disk_bytes));
  const bool is_new = !draft.schema().table(wish.keyspace, wish.target());
  for (const std::string& statement : planned.statements) TRY_STATUS(draft.execute(statement));
  TableRef defined = with_rollup_definition(*draft.schema().table(wish.keyspace, wish.target()), planned.definition);
  // A source that the same file creates has lost no rows.
  const TableRef source = draft.schema().table(wish.keyspace, wish.table);
  const auto& horizons = draft.surroundings().horizons;
  if (const auto horizon = horizons.find(source->id); is_new && horizon != horizons.end())
    defined =
        with_rollup_start(*defined, kept_from_ms(*source, horizon->second, draft.now().raw / 1000), draft.format());
  return draft.change(PutTable{defined});
}

Task<Status> begin_rollup(Node& node, const JsonBody& /*body*/) {
  node.service<Rollups>().follow_schema();
  co_return Status{};
}

}  // namespace

SetupKind rollup_kind() {
  return declared_kind<RollupWish>(
      {.section = "rollup",
       .noun = "the roll-up",
       .path = "/api/v1/rollups",
       .example = R"({"keyspace": "plant", "table": "readings", "every_seconds": 60, "keep": ["avg", "max"]})",
       .listing = object_type<RollupsListing>("Rollups"),
       .repeat = SetupKind::Repeat::is_merged,
       .list = listed_rollups,
       .put = put_rollup,
       .remove = undefine_rollup,
       .discards = [](const JsonBody& /*before*/, const JsonBody& after) { return after.is_null(); },
       .follow_up = begin_rollup});
}

void add_rollup_requests(Routes& routes, Routes& for_peers, Node& node, Rollups& rollups) {
  for_peers.add(RouteSpec("GET", kOwnRollupsPath, Need::login, "Lists the roll-ups as this node knows them.")
                    .returns("`rollups`."),
                [&rollups](const Call&) { return answer_own_rollups(rollups); });
  for_peers.add(recompute_spec(kRecomputedPath).field("kept", field::boolean, "Whether a window was kept."),
                [&rollups](const Call& call) { return answer_recomputed(call, rollups); });
  const SetupKind kind = rollup_kind();
  const auto handler = [&node, &rollups](const Call& call) { return answered(call, node, rollups); };
  routes.add(
      RouteSpec("GET", "/api/v1/rollups", Need::login, "Lists the roll-ups.")
          .responds(kind.listing)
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
  RouteSpec add = kind.add_route("Creates a roll-up of a table.").audited_as("create the roll-up");
  for (Field& one : add.fields)  // only a setup file must state them
    if (one.name == "every_seconds" || one.name == "keep") one.type.traits &= ~FieldType::kRequired;
  routes.add(add, handler);
  routes.add(recompute_spec("/api/v1/rollups/recompute"),
             [&node, &rollups](const Call& call) { return answer_recompute(call, node, rollups); });
  routes.add(RouteSpec("DELETE", "/api/v1/rollups", Need::administrator, "Stops a roll-up. Its table remains.")
                 .field("keyspace", field::string.required(), "Keyspace of the table.")
                 .field("table", field::string.required(), "The roll-up table.")
                 .example(R"({"keyspace": "plant", "table": "readings_60s"})")
                 .audited_as("remove the roll-up")
                 .responds(kind.listing)
                 .returns("The same as GET."),
             handler);
}

}  // namespace ringlet::http
