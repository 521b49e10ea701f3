// The order: the schema, the rules, statements about tables that rules create, access, pruning, and the records.
#include "net/admin/setup/setup_plan.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <variant>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/features/ingest/sources/source.h"
#include "core/features/setup/schema_match.h"
#include "net/admin/json_body.h"
#include "net/admin/mqtt_rule_warnings.h"
#include "net/admin/setup/access_plan.h"
#include "net/admin/setup/planner.h"
#include "net/admin/setup/setup_export.h"
#include "net/admin/setup/way_back.h"

namespace ringlet::http {
namespace {

constexpr size_t kShownValueBytesMax = 300, kSetupCommandBytesMax = size_t{4} << 20;

Status plan_statement(SetupPlanner& planner, const SetupItem& item, std::vector<const SetupItem*>* postponed) {
  const setup::Definition definition = definition_of(item);
  TRY(const setup::Subject subject, setup::subject_of(definition));
  const Schema& schema = planner.draft.schema();
  const bool needs_table = !subject.table.empty() && (subject.is_altered || definition.section == "index");
  const bool is_early = needs_table ? !schema.table(subject.keyspace, subject.table)
                                    : subject.is_altered && !schema.keyspace(subject.keyspace);
  if (is_early && postponed != nullptr) {
    postponed->push_back(&item);
    return {};
  }
  const std::string title = std::string(definition.section) + ' ' + subject.full_name();
  TRY_STATUS(planner.declare(item, title));
  const auto match = setup::match_definition(planner.draft, definition);
  if (!match) return item.error(title + ": " + match.error().detail);
  if (match->is_new || !match->differences.empty())
    planner.report(match->is_new ? "add" : "change", title, match->differences);
  for (const std::string& warning : match->warnings) planner.plan.notes.push_back(item.error(warning).error().detail);
  return {};
}

// DESCRIBE prints cdc = false. With it, each run would discard the change log that a roll-up has enabled.
Status check_rollup_sources(const SetupPlanner& planner, const Schema& before) {
  std::set<std::string> sources;
  for (const JsonBody& rollup : rollup_kind().list(planner.draft.state()))
    sources.insert(string_of(rollup, "keyspace") + '.' + string_of(rollup, "table"));
  for (const SetupItem* item : planner.order.file.section("table")) {
    const setup::Definition definition = definition_of(*item);
    TRY(const setup::Subject subject, setup::subject_of(definition));
    if (!sources.contains(subject.full_name())) continue;
    const auto has_log = [&subject](const Schema& schema) {
      const TableRef table = schema.table(subject.keyspace, subject.table);
      return table && table->options.cdc;
    };
    setup::Draft repeated(planner.draft.state(), planner.draft.surroundings());
    TRY_STATUS(setup::match_definition(repeated, definition));
    if (!has_log(repeated.schema()) && (has_log(before) || has_log(planner.draft.schema())))
      return item->error("a roll-up needs the change log of " + subject.full_name() +
                         ": remove the option cdc from this statement");
  }
  return {};
}

using ListedRules = std::map<std::string, JsonBody>;  // by title

ListedRules listed_by_title(const SetupKind& kind, const CatalogState& state) {
  ListedRules rules;
  for (JsonBody& rule : kind.list(state)) rules.try_emplace(title_of(kind, rule), std::move(rule));
  return rules;
}

// The rule that a trial has put. If it has an entry, no other is decoded.
JsonBody rule_put_by(const SetupKind& kind, const setup::Draft& trial, const std::string& title) {
  const auto own = std::make_shared<CatalogEntries>();
  for (const CatalogChange& change : trial.changes())
    if (const auto* const set = std::get_if<SetEntry>(&change); set != nullptr && set->value)
      (*own)[set->name] = *set->value;
  CatalogState state = trial.state();
  if (!kind.prefix.empty() && count_under(*own, kind.prefix) > 0) state.entries = own;
  return std::move(listed_by_title(kind, state)[title]);
}

// Makes a trial's state equal to the draft's again, without copying the entries that it has not touched.
Result<CatalogState> state_after_trial(setup::Draft trial, const setup::Draft& draft) {
  std::vector<CatalogChange> corrections;
  for (const CatalogChange& change : trial.changes()) {
    const auto* const set = std::get_if<SetEntry>(&change);
    if (set == nullptr) continue;
    const auto found = draft.entries().find(set->name);
    SetEntry kept{set->name, found == draft.entries().end() ? std::nullopt : std::optional(found->second)};
    if (kept.value != set->value || !corrections.empty()) corrections.emplace_back(std::move(kept));
  }
  TRY_STATUS(trial.change_all(std::move(corrections)));
  CatalogState state = draft.state();
  state.entries = trial.state().entries;
  return state;
}

std::vector<std::string> rule_differences(const SetupKind& kind, const JsonBody& before, const JsonBody& after) {
  std::vector<std::string> differences;
  const auto shown = [](const JsonBody& value) { return value.is_null() ? "none" : toml_value(value); };
  for (const Field& one : kind.fields) {
    const std::string name(one.name), was = shown(member_at(before, name)), now = shown(member_at(after, name));
    if (was == now) continue;
    const auto is_within = [&name](std::string_view path) { return path.substr(0, path.find('.')) == name; };
    const bool is_hidden =
        std::ranges::any_of(hidden_fields(kind), is_within) || was.size() + now.size() > kShownValueBytesMax;
    differences.push_back(is_hidden ? name : name + ' ' + was + " -> " + now);
  }
  return differences;
}

// Returns the name of a file whose stored secret it has used instead, or "".
Result<std::string> fill_secrets(SetupPlanner& planner, const SetupItem& item, const JsonBody& stored, JsonBody& body) {
  std::string kept;
  for (const std::string_view path : hidden_fields(*item.kind)) {
    TRY(const auto secret, planner.secret(item, path, !member_at(stored, path).is_null()));
    const auto reference = item.secret_files.find(std::string(path));
    if (reference == item.secret_files.end()) continue;
    place_at(body, path) = secret ? JsonBody(*secret) : member_at(stored, path);
    if (!secret) kept = reference->second;
  }
  return kept;
}

void need_rule_consent(SetupPlanner& planner, const SetupKind& kind, uint32_t line, const JsonBody& before,
                       const JsonBody& after) {
  if (kind.discards == nullptr || !kind.discards(before, after)) return;
  planner.need(
      kind.keeps_copies ? setup::kShorterRetention : setup::kDiscardBacklog, line,
      (kind.keeps_copies ? "delete older copies of " : "put at risk the backlog of ") + title_of(kind, before));
}

std::vector<std::string> new_tables_in(const SetupPlanner& planner, const setup::Draft& trial) {
  std::vector<std::string> added;
  for (const auto& [name, keyspace] : trial.schema().keyspaces) {
    if (keyspace == planner.draft.schema().keyspace(name)) continue;
    for (const auto& [table_name, table] : keyspace->tables)
      if (!planner.draft.schema().table(name, table_name)) added.push_back("new table " + name + '.' + table_name);
  }
  return added;
}

// An unchanged rule gets back the table or change log that it would create on a new node.
Status restore_rule_tables(SetupPlanner& planner, const std::string& title, const setup::Draft& trial) {
  const std::vector<std::string> added = new_tables_in(planner, trial);
  if (added.empty()) return {};
  planner.report("change", title, added);
  return planner.draft.change_all(trial.changes());
}

Status prune_rule(SetupPlanner& planner, const SetupKind& kind, const JsonBody& rule) {
  if (const Status removed = kind.remove(planner.draft, rule); !removed)
    return invalid(printable("cannot prune " + title_of(kind, rule) + ": " + removed.error().detail));
  planner.report("remove", title_of(kind, rule));
  return {};
}

// A renamed source continues the session, in which its broker queues the messages. Returns whether it does.
Result<bool> hand_over_session(SetupPlanner& planner, const CatalogEntries& before, const JsonBody& former,
                               const CatalogEntries& wanted, const JsonBody& body) {
  TRY(ingest::MqttSource source, ingest::find_source(before, string_of(former, "name")));
  TRY(const ingest::MqttSource next, ingest::find_source(wanted, string_of(body, "name")));
  if (ingest::find_source(before, next.name) || next.settings.broker != source.settings.broker ||
      next.settings.client_id != source.settings.client_id)
    return false;
  source.name = next.name;
  TRY_STATUS(planner.draft.change(ingest::entry_of(source)));
  return true;
}

// For an item that cannot be put: prunes now what stands in its way and would be pruned later. Returns whether there was any.
Result<bool> make_way_for(SetupPlanner& planner, const SetupKind& kind, const JsonBody& body, const JsonBody& rules) {
  std::set<std::string> titles;
  for (const SetupItem* item : planner.order.file.section(kind.section)) titles.insert(title_of(kind, *item->body));
  std::vector<std::vector<const JsonBody*>> choices(1);  // the MQTT rules for the same topics, and then each item alone
  for (const JsonBody& rule : rules) {
    if (titles.contains(title_of(kind, rule)) || !planner.prunes(rule_fact(kind, rule))) continue;
    choices.push_back({&rule});
    if (kind.section == "mqtt_rule" && ingest::check_filter(string_of(body, "filter")) &&
        ingest::filters_overlap(string_of(rule, "filter"), string_of(body, "filter")))
      choices.front().push_back(&rule);
  }
  const CatalogState before = planner.draft.state();
  Status first_failure;
  for (const std::vector<const JsonBody*>& choice : choices) {
    setup::Draft trial(before, planner.draft.surroundings());
    const auto removes = [&](const JsonBody* rule) { return kind.remove(trial, *rule).has_value(); };
    if (choice.empty() || !std::ranges::all_of(choice, removes)) continue;
    if (const Status put = kind.put(trial, body); !put) {
      if (&choice == choices.data()) first_failure = put;
      continue;
    }
    for (const JsonBody* rule : choice) {
      TRY_STATUS(prune_rule(planner, kind, *rule));
      bool keeps_backlog = false;
      if (kind.section == "mqtt_source") {
        TRY(keeps_backlog, hand_over_session(planner, *before.entries, *rule, trial.entries(), body));
      }
      if (!keeps_backlog) need_rule_consent(planner, kind, 0, *rule, {});
    }
    return true;
  }
  TRY_STATUS(first_failure);
  return false;
}

// `before` is the listed rule of that title, or null. `trial` begins with the state of the planner's draft.
Status plan_one_rule(SetupPlanner& planner, const SetupItem& item, const std::string& title, const JsonBody& before,
                     setup::Draft& trial) {
  const SetupKind& kind = *item.kind;
  const JsonBody stored = settings_of(kind, before);
  const auto body = std::make_shared<JsonBody>(*item.body);
  TRY(const std::string kept, fill_secrets(planner, item, stored, *body));
  planner.plan.rules.push_back({&item, body});
  planner.stated.insert(rule_fact(kind, before));

  Status put = kind.put(trial, *body);
  if (!before.is_null() && *body == stored)  // it stays even if it can no longer be added
    return put ? restore_rule_tables(planner, title, trial) : Status{};
  if (!put && planner.order.file.prunes && kind.remove != nullptr) {
    TRY(const bool has_way, make_way_for(planner, kind, *body, kind.list(planner.draft.state())));
    trial = setup::Draft(planner.draft.state(), planner.draft.surroundings());
    if (has_way) put = kind.put(trial, *body);
  }
  if (!put) return fail(put.error());
  const JsonBody after = rule_put_by(kind, trial, title), wanted = settings_of(kind, after);
  if (after.is_null())
    return invalid("the node would store it under another name: write it as `ringlet setup export` does");
  if (wanted == stored) return restore_rule_tables(planner, title, trial);
  for (const std::string_view path : kind.addresses)
    if (!kept.empty() && member_at(stored, path) != member_at(wanted, path))
      return invalid('"' + std::string(path) + "\" changes, so the stored secret is not reused: put the file " + kept +
                     " into the directory of secrets");
  const std::vector<std::string> new_tables = new_tables_in(planner, trial);
  TRY_STATUS(planner.draft.change_all(trial.changes()));
  planner.plan.rules.back().is_changed = true;
  planner.stated.insert(rule_fact(kind, after));
  if (before.is_null()) {
    planner.author().created.insert(rule_fact(kind, after));
    planner.report("add", title, new_tables);
    return {};
  }
  for (auto* const author : {&planner.record.file, &planner.record.hub})
    if (author->created.contains(rule_fact(kind, before))) author->created.insert(rule_fact(kind, after));
  std::vector<std::string> differences = rule_differences(kind, stored, wanted);
  differences.insert(differences.end(), new_tables.begin(), new_tables.end());
  planner.report("change", title, differences);
  need_rule_consent(planner, kind, item.line, before, after);
  return {};
}

Status plan_rules_of(SetupPlanner& planner, const SetupKind& kind) {
  ListedRules rules = listed_by_title(kind, planner.draft.state());
  CatalogState for_trials = planner.draft.state();
  for (const SetupItem* item : planner.order.file.section(kind.section)) {
    const std::string title = title_of(kind, *item->body);
    TRY_STATUS(planner.declare(*item, title));
    setup::Draft trial(std::move(for_trials), planner.draft.surroundings());
    if (const Status planned = plan_one_rule(planner, *item, title, rules[title], trial); !planned)
      return item->error(title + ": " + hide_secrets(planned.error().detail, planner.order.secrets));
    TRY(for_trials, state_after_trial(std::move(trial), planner.draft));
  }
  return {};
}

// A broker keeps nothing for a filter that nobody subscribes to. So a hub's setup leaves an MQTT rule in place while an unproven one
// may be its successor. A new key's setup without a trial does not, because it removes what a thief has added.
std::set<std::string> rules_with_successors(const SetupPlanner& planner, const CatalogState& before) {
  const SetupOrder& order = planner.order;
  std::set<std::string> filters;
  if (order.author != SetupAuthor::hub || before.format < kWayBackFormat || (order.is_first_of_key && !order.trial))
    return filters;
  const std::set<std::string> awaited = stated_in(*before.entries).awaited;
  const std::vector<ingest::MqttRule> rules = ingest::rules_in(planner.draft.entries());
  std::set<std::string> filled;  // tables, by proven rules
  for (const ingest::MqttRule& rule : ingest::rules_in(*before.entries))
    if (!awaited.contains(rule.filter)) filled.insert(rule.target());
  std::vector<const ingest::MqttRule*> unproven;
  for (const ingest::MqttRule& rule : rules)
    if (planner.plan.titles.contains("mqtt_rule " + rule.filter) &&
        (awaited.contains(rule.filter) || !ingest::find_rule(*before.entries, rule.filter)))
      unproven.push_back(&rule);
  for (const ingest::MqttRule& former : rules) {
    if (awaited.contains(former.filter) || planner.plan.titles.contains("mqtt_rule " + former.filter)) continue;
    const auto is_successor = [&](const auto* rule) {
      return rule->target() == former.target() || !filled.contains(rule->target());
    };
    const auto is_hidden = [&former](const auto* rule) {  // the former rule is tried first, and would take its messages
      return rule > &former && rule->shares_source_with(former) && ingest::filters_overlap(rule->filter, former.filter);
    };
    if (std::ranges::any_of(unproven, is_successor) && std::ranges::none_of(unproven, is_hidden))
      filters.insert(former.filter);
  }
  return filters;
}

Status prune_rules_of(SetupPlanner& planner, const SetupKind& kind, const CatalogState& before) {
  const auto staying = kind.section == "mqtt_rule" ? rules_with_successors(planner, before) : std::set<std::string>();
  for (const JsonBody& rule : kind.list(planner.draft.state())) {
    if (!planner.prunes(rule_fact(kind, rule))) continue;
    if (staying.contains(string_of(rule, "filter"))) {
      planner.plan.outgoing.insert(string_of(rule, "filter"));
      continue;
    }
    TRY_STATUS(prune_rule(planner, kind, rule));
    need_rule_consent(planner, kind, 0, rule, {});
  }
  return {};
}

Status review_rules(SetupPlanner& planner, const CatalogState& before) {
  for (const SetupPlan::Rule& rule : planner.plan.rules) {
    const SetupItem& item = *rule.item;
    if (!rule.is_changed || item.kind->review == nullptr) continue;
    const std::string title = title_of(*item.kind, *item.body) + ": ";
    const auto notes = item.kind->review(before, planner.draft.state(), *rule.body);
    if (!notes) return item.error(title + notes.error().detail);
    for (const std::string& note : *notes) planner.plan.notes.push_back(item.error(title + note).error().detail);
  }
  return {};
}

void need_schema_consents(SetupPlanner& planner, const Schema& before) {
  for (const setup::Risk& risk : setup::risks_between(before, planner.draft.schema())) {
    const uint32_t of_table = planner.lines["table " + risk.keyspace + '.' + risk.table];
    const TableRef table = before.table(risk.keyspace, risk.table);
    const bool has_changed = table && setup::options_of(*table) !=
                                          setup::options_of(*planner.draft.schema().table(risk.keyspace, risk.table));
    planner.need(risk.consent, std::max(1U, has_changed ? of_table : planner.lines["keyspace " + risk.keyspace]),
                 risk.what);
  }
}

// Revisions count for each signing key, so those of an earlier key come before the first one of this key.
void restart_hub_revisions(SetupPlanner& planner) {
  const uint64_t earlier = planner.order.file.revision - 1;
  planner.record.hub.revision = std::min(planner.record.hub.revision, earlier);
  for (Revocation& one : planner.revocations)
    if (one.author == SetupAuthor::hub) one.revision = std::min(one.revision, earlier);
}

// The record forgets what no longer exists, so it grows only with the catalog.
Status plan_records(SetupPlanner& planner, const CatalogState& before) {
  const SetupOrder& order = planner.order;
  setup::Record& record = planner.record;
  std::set<Fact> present;
  for (const auto& [fact, value] : access_facts(planner.draft.state())) present.insert(fact);
  for (const SetupKind& kind : setup_kinds()) {
    if (kind.list == nullptr) continue;
    for (const JsonBody& rule : kind.list(planner.draft.state())) {
      present.insert(rule_fact(kind, rule));
      for (const std::string_view path : hidden_fields(kind)) present.insert(fact_of({title_of(kind, rule), path}));
    }
  }
  for (auto* const author : {&record.file, &record.hub})
    std::erase_if(author->created, [&present](Fact fact) { return !present.contains(fact); });
  std::erase_if(record.secret_files, [&present](const auto& one) { return !present.contains(one.first); });
  const uint64_t revision = planner.author().revision = std::max(planner.author().revision, order.file.revision);
  if (order.text) {
    std::erase(record.texts, *order.text);
    record.texts.push_back(*order.text);
    if (record.texts.size() > setup::kRememberedTextsMax) record.texts.erase(record.texts.begin());
  }
  add_revocations(planner.revocations, before, planner.draft.state(), order.author, revision);
  if (Bytes bytes = setup::encode_setup_record(record);
      bytes != setup::encode_setup_record(*setup::record_in(*before.entries)))
    TRY_STATUS(planner.draft.change(SetEntry{setup::kRecordEntry, std::move(bytes)}));
  if (Bytes bytes = encode_revocations(planner.revocations);
      bytes != encode_revocations(*revocations_in(*before.entries)))
    TRY_STATUS(planner.draft.change(SetEntry{kRevocationsEntry, std::move(bytes)}));
  return {};
}

}  // namespace

Result<SetupPlan> plan_setup(const SetupOrder& order, const CatalogState& state,
                             const setup::Surroundings& surroundings) {
  TRY_STATUS(require_format(state.format, kSetupFormat, "a setup file"));
  const SetupFile& file = order.file;
  if (file.prunes && file.items.empty() && file.consents.empty() && file.revision == 0)  // as a failed export leaves it
    return SetupItem{.line = 1}.error(
        "the file is empty, so nothing was pruned: to remove all its rules, give it a revision");
  SetupPlanner planner{order, setup::Draft(state, surroundings)};
  TRY(planner.record, setup::record_in(*state.entries));
  TRY(planner.revocations, revocations_in(*state.entries));
  if (order.is_first_of_key) restart_hub_revisions(planner);
  if (order.author == SetupAuthor::file && file.revision != 0 && file.revision < planner.author().revision)
    return SetupItem{.line = file.revision_line}.error(
        "revision " + std::to_string(planner.author().revision) +
        " has been applied, and this file is older: to go back to it, give it a higher revision");
  if (order.author == SetupAuthor::file && !file.hub_addresses.empty())
    planner.plan.notes.emplace_back("[hub] was skipped: it applies only when a hub offers the file");

  std::vector<const SetupItem*> postponed;
  for (const SetupKind& kind : setup_kinds()) {
    if (kind.put != nullptr) TRY_STATUS(plan_rules_of(planner, kind));
    if (kind.list != nullptr) continue;
    for (const SetupItem* item : file.section(kind.section)) TRY_STATUS(plan_statement(planner, *item, &postponed));
  }
  for (const SetupItem* item : postponed) TRY_STATUS(plan_statement(planner, *item, nullptr));
  TRY_STATUS(plan_access(planner));
  for (const SetupKind& kind : std::views::reverse(setup_kinds()))
    if (kind.remove != nullptr) TRY_STATUS(prune_rules_of(planner, kind, state));
  TRY_STATUS(check_rollup_sources(planner, *state.schema));
  TRY_STATUS(review_rules(planner, state));
  for (const std::string& note : mqtt_removal_warnings(state, planner.draft.state()))
    planner.plan.notes.push_back(note);
  need_schema_consents(planner, *state.schema);
  TRY_STATUS(plan_records(planner, state));

  planner.plan.command = {state.schema->version, planner.draft.changes()};
  planner.plan.after = planner.draft.state();
  planner.plan.stated = std::move(planner.stated);
  Bytes encoded;
  ByteWriter out(encoded);
  encode_command(planner.plan.command, out);
  if (encoded.size() > kSetupCommandBytesMax)
    return invalid("the file's changes take more than 4 MiB: apply it in parts");
  return std::move(planner.plan);
}

}  // namespace ringlet::http
