// What a CREATE statement means is found by executing it on a scratch draft from which the existing object was removed.
#include "core/features/setup/schema_match.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "core/base/ascii.h"
#include "core/base/ring_limits.h"
#include "core/cql/syntax/parser.h"
#include "core/data/change_log.h"
#include "core/data/identifier.h"
#include "core/query/ddl/describe.h"
#include "core/query/retention_rules.h"
#include "core/replication/rules/placement.h"

namespace ringlet::setup {
namespace {

std::string cql_name(const Subject& subject) {
  return quote_if_needed(subject.keyspace) + "." + quote_if_needed(subject.name);
}

Draft scratch_of(const Draft& draft) { return {draft.state(), draft.surroundings()}; }

void add_option_differences(OptionTexts before, const OptionTexts& after, Match& match) {
  for (const auto& [name, value] : after)
    if (before[name] != value) match.differences.push_back(name + " " + before[name] + " -> " + value);
}

Status alter_options(Draft& draft, const std::string& object, OptionTexts present, const OptionTexts& wanted) {
  std::string changed;
  for (const auto& [name, value] : wanted)
    if (present[name] != value) changed += (changed.empty() ? " WITH " : " AND ") + name + " = " + value;
  return changed.empty() ? Status{} : draft.execute("ALTER " + object + changed);
}

Result<Match> create(Draft& draft, const Definition& definition) {
  TRY_STATUS(draft.execute(definition.cql));
  return Match{.is_new = !draft.changes().empty()};
}

Result<Match> match_keyspace(Draft& draft, const Definition& definition, const Subject& subject) {
  const KeyspaceRef before = draft.schema().keyspace(subject.keyspace);
  if (!before) return create(draft, definition);
  Draft scratch = scratch_of(draft);
  if (!subject.is_altered) TRY_STATUS(scratch.change(DropKeyspace{subject.keyspace}));
  TRY_STATUS(scratch.execute(definition.cql));
  Keyspace wanted = *scratch.schema().keyspace(subject.keyspace);
  if (wanted.options.database.empty()) wanted.options.database = before->options.database;
  if (wanted.options.policy.empty()) wanted.options.policy = before->options.policy;
  Match match;
  add_option_differences(options_of(*before), options_of(wanted), match);
  TRY_STATUS(alter_options(draft, "KEYSPACE " + quote_if_needed(wanted.name), options_of(*before), options_of(wanted)));
  // ALTER keeps the replicas if a statement names none.
  if (options_of(*draft.schema().keyspace(wanted.name)) != options_of(wanted))
    return invalid("the keyspace would have no replicas: give it at least one");
  return match;
}

Result<Match> match_type(Draft& draft, const Definition& definition, const Subject& subject) {
  const KeyspaceRef keyspace = draft.schema().keyspace(subject.keyspace);
  if (!keyspace || !keyspace->types.contains(subject.name)) return create(draft, definition);
  Draft scratch = scratch_of(draft);
  TRY_STATUS(scratch.change(DropType{subject.keyspace, subject.name}));
  TRY_STATUS(scratch.execute(definition.cql));
  const Type& before = *keyspace->types.at(subject.name);
  const Type& wanted = *scratch.schema().keyspace(subject.keyspace)->types.at(subject.name);
  const auto field = [](const Type& type, size_t i) {
    return quote_if_needed(type.field_names[i]) + " " + to_cql(*type.parameters[i]);
  };
  Match match;
  for (size_t i = 0; i < wanted.parameters.size(); ++i) {
    if (i >= before.parameters.size()) {
      TRY_STATUS(draft.execute("ALTER TYPE " + cql_name(subject) + " ADD " + field(wanted, i)));
      match.differences.push_back("new field " + field(wanted, i));
    } else if (field(before, i) != field(wanted, i)) {
      return invalid("the existing type has " + field(before, i) + " in place of " + field(wanted, i) +
                     ": add new fields at the end");
    }
  }
  return match;
}

std::string column_text(const Column& column) {
  return quote_if_needed(column.name) + " " + to_cql(*column.type) +
         (column.kind == ColumnKind::static_ ? " STATIC" : "") + (column.descending ? " DESC" : "");
}

std::string primary_key_text(const Table& table) {
  std::string text;
  for (const Column& column : table.partition_key) text += (text.empty() ? "((" : ", ") + column_text(column);
  text += ')';
  for (const Column& column : table.clustering) text += ", " + column_text(column);
  return text + (table.is_compact ? ") with compact storage" : ")");
}

Status add_missing_columns(Draft& draft, const Subject& subject, const Table& before, const Table& wanted,
                           Match& match) {
  if (primary_key_text(before) != primary_key_text(wanted))
    return invalid("the existing table has the primary key " + primary_key_text(before) +
                   ", which cannot change: use that key, or another name");
  std::string added;
  for (const Column* column : wanted.star()) {
    if (const Column* known = before.find(column->name); known == nullptr) {
      added += (added.empty() ? "" : ", ") + column_text(*column);
      match.differences.push_back("new column " + column_text(*column));
    } else if (column_text(*known) != column_text(*column)) {
      return invalid("the existing table has the column " + column_text(*known) +
                     ", which cannot change: use that type, or another name");
    }
  }
  return added.empty() ? Status{} : draft.execute("ALTER TABLE " + cql_name(subject) + " ADD (" + added + ")");
}

Status alter_to_match(Draft& draft, const Definition& definition, const Subject& subject, const Table& before,
                      Match& match) {
  TRY_STATUS(refuse_change_log(before));
  Draft scratch = scratch_of(draft);
  TRY_STATUS(scratch.change(DropTable{subject.keyspace, subject.name}));
  TRY_STATUS(scratch.execute(definition.cql));
  const TableRef wanted = scratch.schema().table(subject.keyspace, subject.name);
  TRY_STATUS(add_missing_columns(draft, subject, before, *wanted, match));
  OptionTexts options = options_of(*wanted);
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(definition.cql));
  if (std::ranges::count(std::get<cql::CreateTable>(parsed.statement).properties, "cdc", &cql::Property::name) == 0)
    options.erase("cdc");
  if (wanted->options.tombstone_gc.empty() &&
      !before.options.tombstone_gc.empty()) {  // no statement restores this default
    auto table = std::make_shared<Table>(*draft.schema().table(subject.keyspace, subject.name));
    table->options.tombstone_gc.clear();
    TRY_STATUS(draft.change(PutTable{std::move(table)}));
    options.erase("tombstone_gc");
  }
  return alter_options(draft, "TABLE " + cql_name(subject), options_of(before), options);
}

Result<Match> match_table(Draft& draft, const Definition& definition, const Subject& subject) {
  const TableRef before = draft.schema().table(subject.keyspace, subject.name);
  Match match;
  TRY_STATUS(!before || subject.is_altered ? draft.execute(definition.cql)
                                           : alter_to_match(draft, definition, subject, *before, match));
  const TableRef after = draft.schema().table(subject.keyspace, subject.name);
  if (!after) return match;  // ALTER TABLE IF EXISTS
  match.is_new = !before;
  if (before) add_option_differences(options_of(*before), options_of(*after), match);
  if (TableRef named = with_original_names(*after, definition.names)) {
    TRY_STATUS(draft.change(PutTable{std::move(named)}));
    if (before) match.differences.emplace_back("its names for InfluxDB");
  }
  return match;
}

std::string index_text(const Draft& draft, const Subject& subject) {
  if (const TableRef table = draft.schema().table(subject.keyspace, subject.table))
    for (const TableIndex& index : table->indexes)
      if (index.name == subject.name) return create_index_text(*table, index);
  return "";
}

Result<Match> match_index(Draft& draft, const Definition& definition, const Subject& subject) {
  const std::string before = index_text(draft, subject);
  if (before.empty()) return create(draft, definition);
  Draft scratch = scratch_of(draft);
  TRY_STATUS(scratch.execute("DROP INDEX " + cql_name(subject)));
  TRY_STATUS(scratch.execute(definition.cql));
  if (index_text(scratch, subject) == before) return Match{};
  return invalid("the existing index has another definition: drop it first, or use another name");
}

bool is_lower_limit(uint64_t limit, uint64_t was) { return limit != 0 && (was == 0 || limit < was); }

bool has_fewer_replicas(const Keyspace& after, const Keyspace& before) {
  const auto now = ReplicationFactors::of(after.replication), was = ReplicationFactors::of(before.replication);
  if (!now.by_data_center && was.of_center.size() > 1) return true;  // a data center may be left without some rows
  return now.total < was.total ||
         std::ranges::any_of(was.of_center, [&now](const auto& one) { return now.in(one.first) < one.second; });
}

void add_table_risks(const Table& before, const Table& after, std::vector<Risk>& risks) {
  const auto add = [&](std::string_view consent, const char* what) {
    risks.push_back({consent, before.keyspace, before.name, what + before.keyspace + "." + before.name});
  };
  const RetentionLimits was = retention_limits(before.options), now = retention_limits(after.options);
  if (is_tighter(now, was) || (now.is_shared && !was.is_shared && now.max_bytes != 0))
    add(kShorterRetention, "shorten the retention of ");
  if (is_lower_limit(static_cast<uint64_t>(after.options.default_time_to_live),
                     static_cast<uint64_t>(before.options.default_time_to_live)))
    add(kShorterRetention, "shorten the TTL of ");
  const ChangeLogBounds log_was = change_log_bounds(before.options), log_now = change_log_bounds(after.options);
  if (before.options.cdc && (!after.options.cdc || is_lower_limit(log_now.max_bytes, log_was.max_bytes) ||
                             is_lower_limit(log_now.ttl_seconds, log_was.ttl_seconds)))
    add(kDiscardBacklog, "shorten the change log of ");
  if (after.options.gc_grace_seconds < std::min<int64_t>(before.options.gc_grace_seconds, kHintSecondsMax))
    add(kDiscardBacklog, "discard hints older than the new gc_grace_seconds of ");
}

Result<Subject> subject_in(std::string_view section, const cql::Statement& statement) {
  if (const auto* one = std::get_if<cql::CreateKeyspace>(&statement); one != nullptr && section == "keyspace")
    return Subject{one->name};
  if (const auto* one = std::get_if<cql::AlterKeyspace>(&statement); one != nullptr && section == "keyspace")
    return Subject{.keyspace = one->name, .is_altered = true};
  if (const auto* one = std::get_if<cql::CreateType>(&statement); one != nullptr && section == "type")
    return Subject{one->name.keyspace.value_or(""), one->name.name};
  if (const auto* one = std::get_if<cql::CreateTable>(&statement); one != nullptr && section == "table")
    return Subject{one->name.keyspace.value_or(""), one->name.name, one->name.name};
  if (const auto* one = std::get_if<cql::AlterTable>(&statement);
      one != nullptr && section == "table" && std::holds_alternative<cql::AlterProperties>(one->action))
    return Subject{one->name.keyspace.value_or(""), one->name.name, one->name.name, true};
  if (const auto* one = std::get_if<cql::CreateIndex>(&statement); one != nullptr && section == "index") {
    if (!one->name) return invalid("the index has no name: write CREATE INDEX name ON ...");
    return Subject{one->table.keyspace.value_or(""), one->name->name, one->table.name};
  }
  const std::string word = upper_case(section);
  return invalid("the statement must be CREATE " + word +
                 (section == "keyspace" || section == "table" ? " or ALTER " + word + " ... WITH" : ""));
}

}  // namespace

Result<Subject> subject_of(const Definition& definition) {
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(definition.cql));
  TRY(Subject subject, subject_in(definition.section, parsed.statement));
  if (subject.keyspace.empty()) return invalid("the statement names no keyspace: write KEYSPACE.NAME");
  if (!is_exported(Keyspace{.name = subject.keyspace}))
    return invalid("the node manages the keyspace " + subject.keyspace + " itself: remove this statement");
  return subject;
}

Result<Match> match_definition(Draft& draft, const Definition& definition) {
  TRY(const Subject subject, subject_of(definition));
  auto* matcher = match_table;
  if (definition.section == "keyspace") matcher = match_keyspace;
  if (definition.section == "type") matcher = match_type;
  if (definition.section == "index") matcher = match_index;
  Draft trial = scratch_of(draft);
  TRY(Match match, matcher(trial, definition, subject));
  if (!match.is_new && match.differences.empty()) return match;
  TRY_STATUS(draft.change_all(trial.changes()));
  match.warnings = trial.warnings();
  return match;
}

std::vector<Risk> risks_between(const Schema& before, const Schema& after) {
  std::vector<Risk> risks;
  for (const auto& [name, was] : before.keyspaces) {
    const KeyspaceRef now = after.keyspace(name);
    if (now == was) continue;
    if (has_fewer_replicas(*now, *was))
      risks.push_back({kLowerReplication, name, "", "lower the replication of " + name});
    for (const auto& [table_name, table] : was->tables)
      if (!is_change_log(table->id)) add_table_risks(*table, *now->tables.at(table_name), risks);
  }
  return risks;
}

}  // namespace ringlet::setup
