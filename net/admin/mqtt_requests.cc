// The routes and the setup kind of MQTT rules. Each change responds with all rules.
#include "net/admin/mqtt_requests.h"

#include <algorithm>

#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/sources/rule_binding.h"
#include "net/admin/answers.h"
#include "net/admin/mqtt_rule_warnings.h"
#include "net/admin/rules/mqtt_rule.h"
#include "net/admin/rules/put.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, ingest::MessageCounts& counts) {
  archive(shown("stored", counts.stored), shown("rejected", counts.rejected),
          shown("skipped_members", counts.skipped_members), shown("repeats", counts.repeats),
          shown("missing_values", counts.missing_values));
}

namespace {

using ingest::MqttRule;

constexpr const char *kMqttRulesPath = "/api/v1/mqtt", *kMqttChangePath = "/api/v1/mqtt/change";

struct ListedMqttRule {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(rule, counts, shown("stores_objects_as_text", !rule.flatten && counts.has_objects_as_text));
  }
  MqttRule rule;
  ingest::MessageCounts counts;
};

struct MqttListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("port", listener.port), shown("connections", listener.connections), shown("sources", sources), counts,
            shown("suggestions", suggestions), shown("rules", rules).shape("MqttRule"),
            shown("created", created.value_or(false)).only_if(created.has_value()),
            shown("warnings", warnings).only_if(created.has_value() || !warnings.empty()));
  }
  ingest::ListenerState listener;
  size_t sources = 0;
  ingest::MessageCounts counts;
  std::vector<std::string> suggestions, warnings;
  std::vector<ListedMqttRule> rules;
  std::optional<bool> created;  // after a rule was added or changed
};

void forget_table_of_other_keyspace(const JsonBody& body, MqttRule& rule) {
  if (!string_of(body, "keyspace").empty()) rule.table.clear();
}

Status sort_rule_sources(JsonBody& /*body*/, const MqttRule& /*former*/, MqttRule& rule) {
  std::ranges::sort(rule.sources);
  rule.sources.erase(std::ranges::unique(rule.sources).begin(), rule.sources.end());
  return {};
}

// Nothing in it fails, because MqttIngest checks a rule together with its table.
constexpr Editing<MqttRule> kMqttRuleEditing{.begin = forget_table_of_other_keyspace, .complete = sort_rule_sources};

std::optional<ingest::UnknownNames> given_unknown_members(const ingest::RuleChange& change) {
  return change.names_unknown ? std::optional(change.applied_to({}).unknown) : std::nullopt;
}

Task<Response> change_rules(const Call& call, const Identity& who, ingest::MqttIngest& mqtt) {
  const ingest::RuleChange wanted = read_rule_change(call.body);
  MqttListing listing;
  const CatalogState before = mqtt.catalog_state();
  if (call.request.method == "POST") {
    const ingest::Writer administrator{who, host_of(call.request.peer)};
    Result<bool> done;
    if (call.request.path == kMqttChangePath)
      done = co_await mqtt.change_rule(wanted, administrator);
    else
      done = co_await mqtt.add_rule(wanted.applied_to({}), given_unknown_members(wanted), administrator);
    if (!done) co_return refuse(done.error());
    listing.created = *done;
    listing.warnings = mqtt_rule_warnings(before, mqtt.catalog_state(), wanted);
  } else if (call.request.method == "DELETE") {
    if (const Status removed = co_await mqtt.remove_rule(wanted.filter); !removed) co_return refuse(removed.error());
    listing.warnings = mqtt_removal_warnings(before, mqtt.catalog_state());
  }
  listing.listener = mqtt.listener();
  listing.sources = mqtt.source_count();
  listing.counts = mqtt.counts();
  listing.suggestions = mqtt.suggestions();
  const ingest::MqttIngest::Rules rules = mqtt.rules();
  for (const MqttRule& rule : *rules) listing.rules.push_back({rule, mqtt.counts_of(rule)});
  co_return Response{.body = dump(json_of(listing))};
}

Status put_mqtt_rule(setup::Draft& draft, const JsonBody& body) {
  const ingest::RuleChange wanted = read_rule_change(body);
  TRY(const MqttRule named, ingest::with_existing_names(draft.schema(), wanted.applied_to({})));
  const TableRef table = draft.schema().table(named.keyspace, named.table);
  const MqttRule rule = ingest::with_defaults(named, given_unknown_members(wanted), draft.entries(), table);
  if (!ingest::find_rule(draft.entries(), rule.filter))
    TRY_STATUS(ingest::plan_new_rule(draft.entries(), rule, draft.room()));
  TRY_STATUS(ingest::check_other_rules(draft.entries(), rule));
  TRY_STATUS(ingest::check_rule_format(rule, draft.format()));
  TRY_STATUS(ingest::check_share_format(draft.entries(), rule, draft.format()));
  TRY_STATUS(ingest::check_rule(rule, table));
  const Identity itself{kNodeItself};
  const auto planner = [&] { return ingest::SchemaPlanner{draft.schema(), itself, SIZE_MAX, draft.data_nodes()}; };
  if (!draft.schema().keyspace(rule.keyspace)) {
    TRY(const std::string statement, planner().create_keyspace(rule.keyspace));
    TRY_STATUS(draft.execute(statement));
  }
  if (!table && !rule.table.empty()) {
    TRY(const ingest::TableNeeds needs, ingest::table_for(rule));
    TRY(const std::string statement, planner().create_or_alter(needs));
    TRY_STATUS(draft.execute(statement));
  }
  return draft.set(ingest::entry_of(rule));
}

}  // namespace

ingest::RuleChange read_rule_change(const JsonBody& body) {
  return {.filter = string_of(body, "filter"),
          .applied_to = [body](const MqttRule& former) { return put(kMqttRuleEditing, body, former).value(); },
          .names_column = !string_of(body, "column").empty(),
          .names_time_member = !string_of(body, "time_member").empty(),
          .names_unknown = !string_of(body, "unknown_members").empty()};
}

SetupKind mqtt_rule_kind() {
  SetupKind kind = declared_kind<MqttRule>(
      {.section = "mqtt_rule",
       .noun = "an MQTT rule",
       .path = kMqttRulesPath,
       .prefix = ingest::kMqttEntryPrefix,
       .example = R"({"filter": "plant/{site}/{sensor}", "keyspace": "plant", "table": "readings"})",
       .key_example = R"({"filter": "plant/{site}/{sensor}"})",
       .listing = object_type<MqttListing>("MqttRules"),
       .put = put_mqtt_rule});
  kind.list = [](const CatalogState& state) { return stored_json(ingest::rules_in(*state.entries)); };
  kind.remove = [](setup::Draft& draft, const JsonBody& listed) {
    return draft.set(ingest::plan_rule_removal(draft.entries(), string_of(listed, "filter")));
  };
  kind.review = [](const CatalogState& before, const CatalogState& after,
                   const JsonBody& body) -> Result<std::vector<std::string>> {
    const ingest::RuleChange wanted = read_rule_change(body);
    TRY_STATUS(ingest::check_binding(*before.entries, *after.entries, wanted.applied_to({})));
    if (const auto rule = ingest::find_rule(*after.entries, wanted.filter))
      TRY_STATUS(
          ingest::check_fills_source_column(*before.entries, *rule, after.schema->table(rule->keyspace, rule->table)));
    return mqtt_rule_warnings(before, after, wanted);
  };
  return kind;
}

void add_mqtt_requests(Routes& routes, ingest::MqttIngest& mqtt) {
  constexpr const char* kAfterChange =
      "The same as GET, `created` (whether the table is new), and `warnings`, such as about tables that lose topics to "
      "the rule.";
  const auto handler = [&mqtt](const Call& call, const Identity& who) { return change_rules(call, who, mqtt); };
  const SetupKind kind = mqtt_rule_kind();
  routes.add_for_caller(
      RouteSpec("GET", kMqttRulesPath, Need::login, "Lists the MQTT rules, in the order in which they are tried.")
          .responds(kind.listing)
          .returns(
              "`port` (null without a listener), `connections`, the number of `sources`, `suggestions` for rules, "
              "and `rules`, each with the fields of POST and `stores_objects_as_text`. The node and each rule have "
              "counts since this node's start: the messages `stored` and `rejected`, `skipped_members`, `repeats` of "
              "retained messages, and messages with `missing_values`."),
      handler);
  routes.add_for_caller(
      kind.add_route("Adds an MQTT rule for the whole ring, and creates its keyspace and table if they are missing.")
          .returns(kAfterChange),
      handler);
  routes.add_for_caller(kind.change_route(kMqttChangePath,
                                          "Changes an MQTT rule in place. Fields that are left out keep their values, "
                                          "instead of taking the defaults.")
                            .example(R"({"filter": "plant/{site}/{sensor}", "flatten": true})")
                            .returns(kAfterChange),
                        handler);
  routes.add_for_caller(
      kind.remove_route(
          "Removes an MQTT rule. Its table remains. `warnings` names what reads that table, if anything does."),
      handler);
}

}  // namespace ringlet::http
