// The way back holds the former rules instead of the former file, because a site's first setup replaces what people have made.
#include "net/admin/setup/way_back.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <ranges>
#include <utility>

#include "core/base/json.h"
#include "core/catalog/access.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/data/identifier.h"
#include "core/features/alerts/settings.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/ingest/service/rule_trial.h"
#include "core/features/ingest/sources/source.h"
#include "core/features/rollup/rollup_definition.h"
#include "core/features/setup/schema_match.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/access_plan.h"
#include "net/admin/setup/planner.h"

namespace ringlet::http {
namespace {

using RulesByTitle = std::map<std::string, JsonBody>;                                      // as listed
using OptionsByTitle = std::map<std::string, std::pair<std::string, setup::OptionTexts>>;  // with the start of an ALTER

std::string section_of(const std::string& title) { return title.substr(0, title.find(' ')); }
std::string key_of(const std::string& title) { return title.substr(title.find(' ') + 1); }

RulesByTitle rules_by_title(const SetupKind& kind, const CatalogState& state) {
  RulesByTitle all;
  if (kind.put != nullptr)
    for (JsonBody& rule : kind.list(state)) all[title_of(kind, rule)] = rule;
  return all;
}

const JsonBody& rule_or_null(const RulesByTitle& rules, const std::string& title) {
  static const JsonBody none;
  const auto found = rules.find(title);
  return found == rules.end() ? none : found->second;
}

std::string settings_text(const SetupKind& kind, const JsonBody& listed) {
  return listed.is_null() ? "" : settings_of(kind, listed).dump(-1, ' ', false, JsonBody::error_handler_t::replace);
}

uint64_t settings_hash(const SetupKind& kind, const JsonBody& listed) {
  return listed.is_null() ? 0 : fact_of({settings_text(kind, listed)});
}

// Without `cdc`, which roll-ups and uplinks set.
OptionsByTitle schema_options(const Schema& schema) {
  OptionsByTitle all;
  for (const auto& [name, keyspace] : schema.keyspaces) {
    all["keyspace " + name] = {"ALTER KEYSPACE " + quote_if_needed(name), setup::options_of(*keyspace)};
    for (const auto& [table_name, table] : keyspace->tables) {
      auto& one = all["table " + name + '.' + table_name];
      one = {"ALTER TABLE " + quote_if_needed(name) + '.' + quote_if_needed(table_name), setup::options_of(*table)};
      one.second.erase("cdc");
    }
  }
  return all;
}

// Of a keyspace or a table, only the options that limit its rows count: the node itself changes others.
std::map<std::string, uint64_t> setup_hashes(const CatalogState& state) {
  std::map<std::string, uint64_t> hashes;
  for (const SetupKind& kind : setup_kinds())
    for (const auto& [title, rule] : rules_by_title(kind, state)) hashes[title] = settings_hash(kind, rule);
  for (auto& [title, one] : schema_options(*state.schema))
    hashes[title] = fact_of({one.second["retention"], one.second["default_time_to_live"]});
  return hashes;
}

// An outgoing rule that a file neither names nor prunes goes on waiting.
void add_successions(const SetupPlan& plan, const CatalogEntries& before, StatedSetup& stated) {
  const StatedSetup former = stated_in(before);
  std::vector<ingest::MqttRule> rules = ingest::rules_in(*plan.after.entries);
  std::set<std::string> tables;
  for (const ingest::MqttRule& rule : rules) {
    if (!plan.outgoing.contains(rule.filter) &&
        (!former.outgoing.contains(rule.filter) || plan.titles.contains("mqtt_rule " + rule.filter)))
      continue;
    stated.outgoing.insert(rule.filter);
    tables.insert(rule.target());
  }
  std::erase_if(rules, [&](const ingest::MqttRule& rule) {
    return !former.awaited.contains(rule.filter) && ingest::find_rule(before, rule.filter);
  });
  // A rule whose table gets no new rule may have moved to any other table.
  const bool may_have_moved = std::ranges::any_of(tables, [&rules](const std::string& table) {
    return std::ranges::count(rules, table, &ingest::MqttRule::target) == 0;
  });
  for (const ingest::MqttRule& rule : rules)
    if (may_have_moved || tables.contains(rule.target())) stated.awaited.insert(rule.filter);
}

StatedSetup stated_by(const SetupPlan& plan, const CatalogEntries& before) {
  StatedSetup stated{setup_hashes(plan.after), {}};
  std::erase_if(stated.hashes, [&plan](const auto& one) { return !plan.titles.contains(one.first); });
  for (const auto& [fact, value] : access_facts(plan.after))
    if (plan.stated.contains(fact)) stated.access.insert(fact);
  add_successions(plan, before, stated);
  return stated;
}

void add_former_rules(const CatalogState& before, const CatalogState& after, const setup::Record& record,
                      WayBack& way) {
  for (const SetupKind& kind : setup_kinds()) {
    RulesByTitle had = rules_by_title(kind, before);
    const RulesByTitle has = rules_by_title(kind, after);
    for (const auto& [title, rule] : has) had.try_emplace(title);
    for (const auto& [title, former] : had) {
      const uint64_t hash = settings_hash(kind, rule_or_null(has, title));
      if (hash == settings_hash(kind, former)) continue;
      WayBack::Rule rule{settings_text(kind, former), "", record.hub.created.contains(rule_fact(kind, former))};
      if (!former.is_null() && (kind.section == "mqtt_rule" || (hash == 0 && kind.section == "mqtt_source")))
        rule.entry = before.entries->at(std::string(kind.prefix) + key_of(title));
      way.rules.try_emplace(title, std::move(rule)).first->second.hash = hash;
    }
  }
}

void add_former_options(const Schema& before, const Schema& after, WayBack& way) {
  OptionsByTitle now = schema_options(after);
  for (const auto& [title, former] : schema_options(before)) {
    std::string options;
    for (const auto& [name, value] : former.second)
      if (now.contains(title) && now[title].second[name] != value)
        options += (options.empty() ? " WITH " : " AND ") + name + " = " + value;
    if (!options.empty()) way.schema.try_emplace(title, former.first + options);
  }
}

// Sets back each option that would remove rows. Returns the statements that set them again, in their order.
Result<std::vector<std::string>> defer_shorter_retention(const Schema& before, setup::Draft& draft,
                                                         std::vector<std::string>& changes) {
  std::vector<std::string> deferred;
  const auto shortens = [](const Schema& from, const Schema& to) {
    return std::ranges::count(setup::risks_between(from, to), setup::kShorterRetention, &setup::Risk::consent) > 0;
  };
  if (!shortens(before, draft.schema())) return deferred;
  OptionsByTitle wanted = schema_options(draft.schema());
  for (auto& [title, former] : schema_options(before)) {
    for (const char* name : {"retention", "default_time_to_live"}) {
      const std::string &was = former.second[name], &now = wanted[title].second[name];
      if (was == now) continue;
      const std::string start = former.first + " WITH " + name + " = ";
      setup::Draft held(draft.state(), draft.surroundings());
      TRY_STATUS(held.execute(start + was));
      if (!shortens(held.schema(), draft.schema())) continue;
      TRY_STATUS(draft.change_all(held.changes()));
      deferred.push_back(start + now);
      changes.push_back("keep the " + std::string(name) + " of " + title + " until the trial has passed");
    }
  }
  if (shortens(before, draft.schema()))
    return invalid("a shorter retention cannot wait for the trial here, so offer the file with --trial off");
  return deferred;
}

void add_lost_access(const CatalogState& before, const CatalogState& after, WayBack& way) {
  std::map<Fact, std::string> lost = access_facts(before);
  const std::map<Fact, std::string> has = access_facts(after);
  for (const auto& one : has) {
    const auto found = lost.find(one.first);
    if (found != lost.end() && found->second == one.second) lost.erase(found);
  }
  std::erase_if(lost, [&way](const auto& one) { return way.added_access.contains(one.first); });
  if (lost.empty()) return;
  for (const ApiToken& token : tokens_in(*before.entries))
    if (lost.erase(fact_of({"token", token.hash})) > 0) way.lost_access.insert("the revoked token " + token.name);
  for (const auto& [name, role] : before.schema->access->roles) {
    const bool has_other_password = lost.erase(fact_of({"password", name})) > 0;
    if (lost.erase(fact_of({"role", name})) > 0)
      way.lost_access.insert("the removal of the role " + name);
    else if (has_other_password)
      way.lost_access.insert("the changed password of " + name);
  }
  if (!lost.empty()) way.lost_access.insert("revoked rights of roles");
}

// A token with a new secret is not an added one: its former secret is revoked, so devices would be left without any.
void add_new_access(const CatalogState& before, const CatalogState& after, WayBack& way) {
  const std::map<Fact, std::string> had = access_facts(before);
  for (const auto& [fact, value] : access_facts(after))
    if (!had.contains(fact)) way.added_access.insert(fact);
  for (const ApiToken& token : tokens_in(*after.entries))
    if (const Fact fact = fact_of({"token", token.hash});
        !had.contains(fact) && before.entries->contains(std::string(kTokenEntryPrefix) + token.name))
      way.added_access.erase(fact);
}

Status set_if_changed(setup::Draft& draft, const char* name, std::optional<Bytes> value) {
  const auto found = draft.entries().find(name);
  if (found == draft.entries().end() ? !value : value == found->second) return {};
  return draft.change(SetEntry{name, std::move(value)});
}

ingest::ProvenRules proven_rules(const WayBack& way) {
  ingest::ProvenRules proven;
  for (const auto& [title, rule] : way.rules)
    if (section_of(title) == "mqtt_rule") proven.former[key_of(title)] = rule.entry;
  return proven;
}

// Null: the trial is over.
Status set_way_back(setup::Draft& draft, const WayBack* way) {
  std::optional<Bytes> whole, rules;
  if (way != nullptr) {
    whole = fleet::to_bytes(*way);
    if (const ingest::ProvenRules proven = proven_rules(*way); !proven.former.empty()) rules = fleet::to_bytes(proven);
  }
  TRY_STATUS(set_if_changed(draft, kWayBackEntry, std::move(whole)));
  return set_if_changed(draft, ingest::kProvenRulesEntry, std::move(rules));
}

// A rule that has never stored a reading is not proven, although its setup may have passed.
CatalogEntries proven_entries(const CatalogEntries& present, const WayBack& way, const StatedSetup& stated) {
  ingest::ProvenRules proven = proven_rules(way);
  for (const std::string& filter : way.stated.awaited) proven.former[filter].clear();
  for (const std::string& filter : stated.outgoing) proven.former.erase(filter);
  CatalogEntries entries = proven.applied_to(present);
  for (const auto& [title, rule] : way.rules) {
    if (section_of(title) != "mqtt_source") continue;
    const std::string name = std::string(ingest::kSourceEntryPrefix) + key_of(title);
    if (rule.settings.empty()) entries.erase(name);
    if (!rule.entry.empty()) entries[name] = rule.entry;
  }
  return entries;
}

std::map<std::string, std::string> alerts_by_table(const CatalogState& state) {
  std::map<std::string, std::string> all;
  for (const alerts::Rule& alert : alerts::rules_in(*state.entries)) {
    TableRef table = state.schema->table(alert.keyspace, alert.table);
    while (table && all.try_emplace(alert.keyspace + '.' + table->name, alert.name).second &&
           rollup_seconds(*table) > 0)
      table = state.schema->table(alert.keyspace, rollup_source(*table));
  }
  return all;
}

Bytes trial_of(const SetupOrder& order, const SetupPlan& plan, const WayBack& way, const StatedSetup& stated) {
  const CatalogEntries proven = proven_entries(*plan.after.entries, way, stated);
  setup::Change change{proven, *plan.after.entries, {}, stated.outgoing, plan.titles, {}, alerts_by_table(plan.after)};
  for (const auto& [title, rule] : way.rules) {
    const std::string section = section_of(title);
    change.sections.insert(section);
    if (rule.hash != 0 && (section == "uplink" || section == "alert_destination")) change.targets.insert(title);
  }
  if (!way.schema.empty()) change.sections.insert("table");
  return order.trial(change);
}

SetupPlan plan_of(const CatalogState& state, const setup::Draft& draft, SetupPlan plan) {
  plan.command = {state.schema->version, draft.changes()};
  plan.after = draft.state();
  return plan;
}

class Return {
 public:
  Return(const CatalogState& state, const setup::Surroundings& surroundings,
         const std::set<std::string>& queued_sources)
      : way_(fleet::entry_or_empty<WayBack>(*state.entries, kWayBackEntry)),
        draft_(state, surroundings),
        record_(setup::record_in(*state.entries).value_or(setup::Record{})),
        queued_sources_(queued_sources) {}

  Result<SetupPlan> plan(const std::vector<SetEntry>& entries) {
    const CatalogState state = draft_.state();
    TRY_STATUS(set_way_back(draft_, nullptr));  // first, to make room in the catalog
    restore_options();
    // Added rules go first, because one may stand in the way of a former rule.
    for (const SetupKind& kind : std::views::reverse(setup_kinds())) return_rules(kind, true);
    for (const SetupKind& kind : setup_kinds()) return_rules(kind, false);
    remove_added_access();
    plan_.notes.insert(plan_.notes.end(), way_.lost_access.begin(), way_.lost_access.end());
    TRY_STATUS(set_if_changed(draft_, setup::kRecordEntry, setup::encode_setup_record(record_)));
    TRY_STATUS(set_if_changed(draft_, kStatedEntry, fleet::to_bytes(way_.stated)));
    TRY_STATUS(draft_.change_all({entries.begin(), entries.end()}));
    return plan_of(state, draft_, std::move(plan_));
  }

 private:
  setup::Draft scratch() const { return {draft_.state(), draft_.surroundings()}; }

  bool adopt_if_harmless(const setup::Draft& trial) {
    return setup::risks_between(draft_.schema(), trial.schema()).empty() && draft_.change_all(trial.changes());
  }

  void restore_options() {
    for (const auto& [title, statement] : way_.schema) {
      setup::Draft trial = scratch();
      if (trial.execute(statement) && adopt_if_harmless(trial))
        plan_.changes.push_back("restore " + title);
      else
        plan_.notes.push_back(title);
    }
  }

  bool has_taken_over_session(const std::string& name) const {
    const auto source = ingest::find_source(draft_.entries(), name);
    return source && std::ranges::any_of(way_.rules, [&source](const auto& one) {
             if (section_of(one.first) != "mqtt_source" || one.second.entry.empty()) return false;
             const auto former = ingest::decode_source(one.second.entry);
             return former && former->client_id() == source->client_id();
           });
  }

  // A source leaves a broker only after it has stored what waits there, and its former broker still has its queue.
  bool discards(const SetupKind& kind, const JsonBody& present, const JsonBody& wanted) const {
    if (kind.section == "mqtt_source") {
      const std::string name = string_of(present, "name");
      return wanted.is_null() && queued_sources_.contains(name) && !has_taken_over_session(name);
    }
    return kind.discards != nullptr && !present.is_null() && kind.discards(present, wanted);
  }

  bool put(const SetupKind& kind, const std::string& title, const JsonBody& settings) {
    setup::Draft trial = scratch();
    return kind.put(trial, settings) &&
           !discards(kind, rule_or_null(rules_by_title(kind, draft_.state()), title),
                     rule_or_null(rules_by_title(kind, trial.state()), title)) &&
           adopt_if_harmless(trial);
  }

  bool restore(const SetupKind& kind, const std::string& title, const WayBack::Rule& former, const JsonBody& present) {
    const JsonBody wanted = JsonBody::parse(former.settings, nullptr, false);
    if (!wanted.is_object()) return false;
    if (kind.section == "mqtt_source" && !former.entry.empty() && present.is_null()) {
      setup::Draft trial = scratch();
      return trial.change(SetEntry{std::string(kind.prefix) + string_of(wanted, "name"), former.entry}) &&
             kind.put(trial, wanted) && adopt_if_harmless(trial);
    }
    if (put(kind, title, wanted)) return true;
    if (present.is_null()) return false;
    // An uplink gets its address back even if it must keep a table that it has gained. An address goes only with its logins.
    const auto keep_only = [&](const std::set<std::string>& names) {
      JsonBody mixed = wanted;
      const JsonBody now = settings_of(kind, present);
      for (const std::string& name : names) {
        mixed.erase(name);
        if (now.contains(name)) mixed[name] = now[name];
      }
      return put(kind, title, mixed);
    };
    std::set<std::string> kept;
    for (const Field& one : kind.fields) {
      const std::string name(one.name);
      JsonBody changed = present;
      changed.erase(name);
      if (wanted.contains(name)) changed[name] = wanted[name];
      if (!one.type.is(FieldType::kAction) && discards(kind, present, changed)) kept.insert(name);
    }
    if (!kept.empty()) keep_only(kept);
    return false;
  }

  void return_rules(const SetupKind& kind, bool are_added) {
    const RulesByTitle rules = rules_by_title(kind, draft_.state());
    for (const auto& [title, former] : way_.rules) {
      if (section_of(title) != kind.section || former.settings.empty() != are_added) continue;
      const JsonBody& present = rule_or_null(rules, title);
      if (settings_text(kind, present) == former.settings) continue;
      bool has_returned = settings_hash(kind, present) == former.hash;
      if (has_returned && are_added) {
        setup::Draft trial = scratch();
        has_returned = !discards(kind, present, {}) && kind.remove(trial, present) && adopt_if_harmless(trial);
      } else if (has_returned) {
        has_returned = restore(kind, title, former, present);
      }
      if (former.was_created)
        record_.hub.created.insert(rule_fact(kind, rule_or_null(rules_by_title(kind, draft_.state()), title)));
      if (!has_returned)
        plan_.notes.push_back(title);
      else
        plan_.changes.push_back((are_added ? "remove " : "restore ") + title);
      if (has_returned && !are_added)
        plan_.rules.push_back({&item_of(kind), std::make_shared<JsonBody>(JsonBody::parse(former.settings))});
    }
  }

  // Stands for the file's item in SetupPlan::Rule, which needs only its kind here.
  static const SetupItem& item_of(const SetupKind& kind) {
    static const std::vector<SetupItem> items = [] {
      std::vector<SetupItem> all;
      for (const SetupKind& one : setup_kinds()) all.push_back({.kind = &one});
      return all;
    }();
    return *std::ranges::find(items, &kind, &SetupItem::kind);
  }

  // An empty file prunes exactly this access. It is not recorded as revoked, so that the setup can be tried again.
  void remove_added_access() {
    if (way_.added_access.empty()) return;
    const SetupOrder order{.file = {.prunes = true}, .author = SetupAuthor::hub};
    SetupPlanner planner{order, scratch()};
    planner.record.hub.created = way_.added_access;
    planner.revocations = revocations_in(draft_.entries()).value_or(Revocations{});
    if (plan_access(planner) && adopt_if_harmless(planner.draft))
      plan_.changes.insert(plan_.changes.end(), planner.plan.changes.begin(), planner.plan.changes.end());
    // An administrator keeps its login, because it may be the last one.
    if (const AccessRef access = draft_.schema().access) {
      for (auto [name, role] : access->roles) {
        if (!role.login || access->is_superuser(role.id) || !way_.added_access.contains(fact_of({"login", name})))
          continue;
        role.login = false;
        if (draft_.change(PutRole{std::move(role)})) plan_.changes.push_back("restore role " + name);
      }
    }
    const auto is_added = [this](const auto& fact) { return way_.added_access.contains(fact.first); };
    if (std::ranges::any_of(access_facts(draft_.state()), is_added)) plan_.notes.emplace_back("some new access");
  }

  const WayBack way_;
  setup::Draft draft_;
  setup::Record record_;
  const std::set<std::string>& queued_sources_;
  SetupPlan plan_;
};

}  // namespace

void fields_of(Fields& f, StatedSetup& stated) {
  f.version(1);
  f(stated.hashes, stated.access, stated.outgoing, stated.awaited);
}

void fields_of(Fields& f, WayBack& way) {
  f.version(1);
  f.list(way.rules, [&f](auto& one) {
    f(one.first, one.second.settings, one.second.entry, one.second.was_created, one.second.hash);
  });
  f(way.schema, way.added_access, way.lost_access, way.deferred, way.stated);
}

Status plan_hub_records(const SetupOrder& order, const CatalogState& before, const setup::Surroundings& surroundings,
                        SetupPlan& plan) {
  if (before.format < kWayBackFormat) return {};
  setup::Draft draft(plan.after, surroundings);
  // A setup that follows a failed one has a trial even without changes, because going back may have left the fault.
  const bool is_tried = order.trial && (before.entries->contains(setup::kTrialEntry) || !plan.changes.empty());
  auto way = fleet::entry_or_empty<WayBack>(*before.entries, kWayBackEntry);
  if (is_tried) {
    TRY(way.deferred, defer_shorter_retention(*before.schema, draft, plan.changes));
    plan.after = draft.state();
    if (!before.entries->contains(kWayBackEntry)) way.stated = stated_in(*before.entries);
    TRY(const setup::Record record, setup::record_in(*before.entries));
    add_former_rules(before, plan.after, record, way);
    add_former_options(*before.schema, *plan.after.schema, way);
    add_new_access(before, plan.after, way);
    add_lost_access(before, plan.after, way);
  }
  const StatedSetup stated = stated_by(plan, *before.entries);
  Status stored = set_way_back(draft, is_tried ? &way : nullptr);
  if (stored)
    stored = set_if_changed(draft, setup::kTrialEntry,
                            is_tried ? std::optional(trial_of(order, plan, way, stated)) : std::nullopt);
  if (!stored)
    return invalid("there is no room for the way back, so offer it with --trial off: " + stored.error().detail);
  TRY_STATUS(set_if_changed(draft, kStatedEntry, fleet::to_bytes(stated)));
  plan.command.changes.insert(plan.command.changes.end(), draft.changes().begin(), draft.changes().end());
  plan.after = draft.state();
  return {};
}

Result<SetupPlan> plan_going_back(const CatalogState& state, const setup::Surroundings& surroundings,
                                  const std::set<std::string>& queued_sources, const std::vector<SetEntry>& entries) {
  if (!state.entries->contains(kWayBackEntry)) return fail(Errc::busy, "another node has ended the trial meanwhile");
  return Return(state, surroundings, queued_sources).plan(entries);
}

Result<SetupPlan> plan_passing(const CatalogState& state, const setup::Surroundings& surroundings) {
  if (!state.entries->contains(kWayBackEntry)) return fail(Errc::busy, "another node has ended the trial meanwhile");
  setup::Draft draft(state, surroundings);
  SetupPlan plan;
  StatedSetup stated = stated_in(*state.entries);
  std::map<std::string, uint64_t> before = setup_hashes(state);
  std::set<std::string> changed_since;
  for (const auto& [title, one] : schema_options(*state.schema))
    if (stated.hashes.contains(title) && stated.hashes[title] != before[title]) changed_since.insert(one.first);
  // What a person has changed or dropped meanwhile stays so, and shows as a difference.
  for (const std::string& statement : fleet::entry_or_empty<WayBack>(*state.entries, kWayBackEntry).deferred)
    if (!changed_since.contains(statement.substr(0, statement.rfind(" WITH "))) && draft.execute(statement))
      plan.changes.push_back(statement);
  for (const auto& [title, hash] : setup_hashes(draft.state()))
    if (stated.hashes.contains(title) && stated.hashes[title] == before[title]) stated.hashes[title] = hash;
  TRY_STATUS(set_way_back(draft, nullptr));
  TRY_STATUS(set_if_changed(draft, setup::kTrialEntry, std::nullopt));
  TRY_STATUS(set_if_changed(draft, kStatedEntry, fleet::to_bytes(stated)));
  return plan_of(state, draft, std::move(plan));
}

Result<SetupPlan> plan_retiring(const CatalogState& state, const setup::Surroundings& surroundings,
                                const std::set<std::string>& working) {
  setup::Draft draft(state, surroundings);
  SetupPlan plan;
  StatedSetup stated = stated_in(*state.entries);
  const std::vector<ingest::MqttRule> rules = ingest::rules_in(*state.entries);
  const bool was_waiting = !stated.awaited.empty();
  std::set<std::string> taken_over;  // tables
  for (const ingest::MqttRule& rule : rules)
    if (working.contains(rule.filter) && stated.awaited.erase(rule.filter) > 0) taken_over.insert(rule.target());
  for (const ingest::MqttRule& rule : rules)
    if (stated.awaited.contains(rule.filter)) taken_over.erase(rule.target());
  for (const ingest::MqttRule& rule : rules) {
    const bool is_replaced = taken_over.contains(rule.target()) || (was_waiting && stated.awaited.empty());
    if (!is_replaced || stated.outgoing.erase(rule.filter) == 0) continue;
    TRY_STATUS(draft.set(ingest::plan_rule_removal(draft.entries(), rule.filter)));
    plan.changes.push_back("remove mqtt_rule " + rule.filter);
  }
  TRY_STATUS(set_if_changed(draft, kStatedEntry, fleet::to_bytes(stated)));
  if (state.entries->contains(kWayBackEntry)) {
    auto way = fleet::entry_or_empty<WayBack>(*state.entries, kWayBackEntry);
    TRY(const setup::Record record, setup::record_in(*state.entries));
    add_former_rules(state, draft.state(), record, way);
    TRY_STATUS(set_way_back(draft, &way));
  }
  return plan_of(state, draft, std::move(plan));
}

StatedSetup stated_in(const CatalogEntries& entries) {
  return fleet::entry_or_empty<StatedSetup>(entries, kStatedEntry);
}

std::vector<std::string> differences_from_stated(const CatalogState& state) {
  std::vector<std::string> differences;
  if (!state.entries->contains(kStatedEntry)) return differences;
  const StatedSetup stated = stated_in(*state.entries);
  for (const std::string& filter : stated.outgoing)
    if (!state.entries->contains(kWayBackEntry) && ingest::find_rule(*state.entries, filter))
      differences.push_back("mqtt_rule " + filter + " stays until its successor stores a reading");
  const std::map<std::string, uint64_t> hashes = setup_hashes(state);
  for (const auto& [title, hash] : stated.hashes)
    if (const auto found = hashes.find(title); found == hashes.end() || found->second != hash)
      differences.push_back(title + (found == hashes.end() ? " was removed" : " was changed"));
  const std::map<Fact, std::string> access = access_facts(state);
  if (!std::ranges::all_of(stated.access, [&access](Fact fact) { return access.contains(fact); }))
    differences.emplace_back("a role, a grant or a token was revoked");
  return differences;
}

}  // namespace ringlet::http
