// Picks the planner of a schema statement, and proposes its plan until no other change was faster. Statements about
// what this version does not have are refused here, in Cassandra's words.
#include "core/query/ddl/schema_statements.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/data/change_log.h"
#include "core/data/original_names.h"
#include "core/query/ddl/schema_plan.h"
#include "core/query/guardrail_checks.h"
#include "core/query/retention_rules.h"
#include "core/query/system/system_tables.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

// How often a statement is planned anew because another change was faster. So many statements may race: one of them
// wins each time.
constexpr int kPlansMax = 256;

std::unexpected<Error> none_here(std::string what) { return fail(Errc::invalid, std::move(what)); }

// Statements about what this version does not have: one overload each. DROP IF EXISTS has nothing to do.
SchemaPlan plan(const cql::CreateView&, const Schema&, const SchemaPlanning&) {
  return none_here("Materialized views are disabled: use an index, or write a second table in a logged batch");
}
template <class Drop>
SchemaPlan plan_drop_view(const Drop& drop, const SchemaPlanning& planning) {
  if (drop.if_exists) return std::nullopt;
  TRY(const std::string keyspace, target_keyspace(drop.name, planning));
  return none_here("Materialized view '" + keyspace + "." + drop.name.name + "' doesn't exist");
}
SchemaPlan plan(const cql::AlterView& alter, const Schema&, const SchemaPlanning& p) {
  return plan_drop_view(alter, p);
}
SchemaPlan plan(const cql::DropView& drop, const Schema&, const SchemaPlanning& p) { return plan_drop_view(drop, p); }
// It begins as Cassandra's does, by which tools know that they can go on without them.
constexpr const char* kNoFunctions =
    "User-defined functions are disabled in cassandra.yaml - set user_defined_functions_enabled=true to enable (in "
    "Cassandra: they are Java, which Ringlet does not run)";
SchemaPlan plan(const cql::CreateFunction&, const Schema&, const SchemaPlanning&) { return none_here(kNoFunctions); }
SchemaPlan plan(const cql::CreateAggregate&, const Schema&, const SchemaPlanning&) { return none_here(kNoFunctions); }
SchemaPlan plan(const cql::DropFunction& drop, const Schema&, const SchemaPlanning& planning) {
  if (drop.if_exists) return std::nullopt;
  TRY(const std::string keyspace, target_keyspace(drop.name, planning));
  return none_here("Function '" + keyspace + "." + drop.name.name + "' doesn't exist");
}
SchemaPlan plan(const cql::DropAggregate& drop, const Schema&, const SchemaPlanning& planning) {
  if (drop.if_exists) return std::nullopt;
  TRY(const std::string keyspace, target_keyspace(drop.name, planning));
  return none_here("Aggregate '" + keyspace + "." + drop.name.name + "' doesn't exist");
}
SchemaPlan plan(const cql::CreateTrigger&, const Schema&, const SchemaPlanning&) {
  return none_here("this version has no triggers");
}
SchemaPlan plan(const cql::DropTrigger& drop, const Schema&, const SchemaPlanning& planning) {
  if (drop.if_exists) return std::nullopt;
  TRY(const std::string keyspace, target_keyspace(drop.table, planning));
  return none_here("Trigger '" + drop.name + "' on '" + keyspace + "." + drop.table.name + "' doesn't exist");
}
SchemaPlan plan(const cql::CreateKeyspace& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_create_keyspace(s, schema, p);
}
SchemaPlan plan(const cql::AlterKeyspace& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_alter_keyspace(s, schema, p);
}
SchemaPlan plan(const cql::DropKeyspace& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_drop_keyspace(s, schema, p);
}
SchemaPlan plan(const cql::CreateTable& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_create_table(s, schema, p);
}
SchemaPlan plan(const cql::AlterTable& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_alter_table(s, schema, p);
}
SchemaPlan plan(const cql::DropTable& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_drop_table(s, schema, p);
}
SchemaPlan plan(const cql::CreateIndex& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_create_index(s, schema, p);
}
SchemaPlan plan(const cql::DropIndex& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_drop_index(s, schema, p);
}
SchemaPlan plan(const cql::CreateType& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_create_type(s, schema, p);
}
SchemaPlan plan(const cql::AlterType& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_alter_type(s, schema, p);
}
SchemaPlan plan(const cql::DropType& s, const Schema& schema, const SchemaPlanning& p) {
  return plan_drop_type(s, schema, p);
}

// Long comments, option maps and names stay in memory for ever: none may be larger than that.
Status check_sizes(const PlannedSchemaChange& plan) {
  for (const CatalogChange& change : plan.command.changes) {
    Bytes bytes;
    ByteWriter out(bytes);
    encode_command({plan.command.base, {change}}, out);
    if (bytes.size() > kSchemaObjectBytesMax)
      return fail(Errc::invalid, "this definition takes " + std::to_string(bytes.size()) +
                                     " bytes, which exceeds the limit of " + std::to_string(kSchemaObjectBytesMax));
  }
  return {};
}

// A change log follows its base table, and no statement names it; only a changed type brings both along.
Status check_change_logs(const PlannedSchemaChange& plan, const Schema& schema) {
  if (plan.change.target != "TABLE") return {};
  if (const TableRef named = schema.table(plan.change.keyspace, plan.change.name))
    TRY_STATUS(refuse_change_log(*named));
  const auto* put = std::get_if<PutTable>(&plan.command.changes.front());
  if (put == nullptr) return {};
  if (is_change_log(put->table->id)) return fail(Errc::config, "This table id is reserved for CDC logs");
  return put->table->options.cdc ? check_change_log(*put->table, schema) : Status{};
}

// In the same command: nobody else can have made a thing of that name in between.
void grant_to_creator(const Schema& schema, const SchemaPlanning& planning, PlannedSchemaChange& plan) {
  if (!schema.access || schema.access->find(planning.creator) == nullptr || plan.change.change != "CREATED") return;
  const auto grant = [&](const std::string& resource) {
    plan.command.changes.push_back(SetPermissions{resource, planning.creator, applicable_to(resource)});
  };
  if (plan.change.target == "TABLE") grant(table_resource(plan.change.keyspace, plan.change.name));
  if (plan.change.target != "KEYSPACE") return;
  grant(keyspace_resource(plan.change.keyspace));
  grant(functions_resource(plan.change.keyspace));
}

Status check_series_options(const CatalogCommand& command, FormatVersion format) {
  for (const CatalogChange& change : command.changes) {
    const auto* put = std::get_if<PutTable>(&change);
    if (put == nullptr || !series::series_option(put->table->options).any()) continue;
    TRY_STATUS(series::check_series_option(*put->table));
    TRY_STATUS(require_format(format, FormatVersion{series::kSeriesOptionFormat}, "the table option series"));
    if (!series::series_option(put->table->options).meters.empty())
      TRY_STATUS(
          require_format(format, FormatVersion{series::kMeterOptionFormat}, "a meter in the table option series"));
  }
  return {};
}

bool names_table_retention(const cql::Statement& statement) {
  const auto* create = std::get_if<cql::CreateTable>(&statement);
  const auto* alter = std::get_if<cql::AlterTable>(&statement);
  const auto* with = alter != nullptr ? std::get_if<cql::AlterProperties>(&alter->action) : nullptr;
  if (create == nullptr && with == nullptr) return false;
  return std::ranges::any_of(create != nullptr ? create->properties : with->properties,
                             [](const cql::Property& property) { return property.name == "retention"; });
}

template <class S>
concept SchemaStatement = requires(const S& s, const Schema& schema, const SchemaPlanning& p) { plan(s, schema, p); };

}  // namespace

// --- shared by the planners -------------------------------------------------------------------------------------------

Status check_user_keyspace(const std::string& keyspace) {
  if (!is_system_keyspace(keyspace)) return {};
  return fail(Errc::unauthorized, keyspace + " keyspace is not user-modifiable.");
}

Result<std::string> target_keyspace(const cql::QualifiedName& name, const SchemaPlanning& planning) {
  const std::string keyspace = name.keyspace.value_or(planning.keyspace);
  if (keyspace.empty())
    return fail(Errc::invalid,
                "No keyspace has been specified. USE a keyspace, or explicitly specify keyspace.tablename");
  TRY_STATUS(check_user_keyspace(keyspace));
  return keyspace;
}

Result<KeyspaceRef> existing_keyspace(const Schema& schema, const std::string& name) {
  KeyspaceRef keyspace = schema.keyspace(name);
  if (!keyspace) return fail(Errc::invalid, "Keyspace '" + name + "' doesn't exist" + original_name_hint(schema, name));
  return keyspace;
}

static bool is_plain_name(const std::string& name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
}

Status check_keyspace_name(const std::string& name) {
  if (!is_plain_name(name))
    return fail(Errc::invalid,
                "Keyspace name must not be empty and must contain alphanumeric or underscore characters only (got \"" +
                    name + "\")");
  if (name.size() <= kKeyspaceNameCharsMax) return {};
  return fail(Errc::invalid, "Keyspace name must not be more than " + std::to_string(kKeyspaceNameCharsMax) +
                                 " characters long (got " + std::to_string(name.size()) + " characters for \"" + name +
                                 "\")");
}

Status check_table_name(const std::string& keyspace, const std::string& name) {
  const std::string start = keyspace + "." + name + ": Table name must not be ", got = "\"" + name + "\")";
  if (!is_plain_name(name))
    return fail(
        Errc::config,
        start + "empty or not contain non-alphanumeric-underscore characters (got " + got);  // its "not" is real
  if (name.size() <= kTableNameCharsMax) return {};
  return fail(Errc::config, start + "more than " + std::to_string(kTableNameCharsMax) + " characters long (got " +
                                std::to_string(name.size()) + " characters for " + got);
}

PlannedSchemaChange schema_plan(const Schema& schema, CatalogChange change, const char* verb, const char* target,
                                std::string keyspace, std::string name) {
  PlannedSchemaChange plan;
  plan.command.base = schema.version;
  plan.command.changes.push_back(std::move(change));
  plan.change = {verb, target, std::move(keyspace), std::move(name), {}};
  return plan;
}

// --- the statement ----------------------------------------------------------------------------------------------------

Result<std::optional<PlannedSchemaChange>> plan_schema_statement(const cql::Statement& statement, const Schema& schema,
                                                                 const SchemaPlanning& planning) {
  TRY(auto planned, std::visit(
                        [&]<class S>(const S& s) -> SchemaPlan {
                          if constexpr (SchemaStatement<S>)
                            return plan(s, schema, planning);
                          else
                            return fail(Errc::invalid, "not a statement that changes the schema");
                        },
                        statement));
  if (planned) TRY_STATUS(check_sizes(*planned));
  if (planned) TRY_STATUS(check_change_logs(*planned, schema));
  if (planned && planning.guardrails != nullptr) {
    TRY_STATUS(check_schema_change(planned->command, schema, *planning.guardrails, planned->warnings));
    if (const auto* create = std::get_if<cql::CreateIndex>(&statement))
      TRY_STATUS(check_new_index(*create, planned->command, *planning.guardrails, planned->warnings));
  }
  if (planned) grant_to_creator(schema, planning, *planned);
  return planned;
}

Result<std::optional<PlannedSchemaChange>> plan_for_format(const cql::Statement& statement, const Schema& schema,
                                                           const SchemaPlanning& planning, FormatVersion format) {
  TRY(auto planned, plan_schema_statement(statement, schema, planning));
  if (!planned) return planned;
  keep_retention_choice(planned->command, schema, names_table_retention(statement), format);
  TRY_STATUS(check_retention(planned->command, format));
  TRY_STATUS(check_series_options(planned->command, format));
  TRY_STATUS(stage_replication(*planned, schema, planning.data_centers, format));
  return planned;
}

std::optional<ColumnName> column_dropped_by(const cql::Statement& statement, const Schema& schema,
                                            const SchemaPlanning& planning) {
  const auto* alter = std::get_if<cql::AlterTable>(&statement);
  const auto* drop = alter != nullptr ? std::get_if<cql::DropColumns>(&alter->action) : nullptr;
  if (drop == nullptr) return std::nullopt;
  const auto planned = plan_schema_statement(statement, schema, planning).value_or(std::nullopt);
  if (!planned) return std::nullopt;
  const TableRef table = schema.table(planned->change.keyspace, planned->change.name);
  MUST(table);
  for (const std::string& name : drop->columns)
    if (table->find(name) != nullptr) return ColumnName{table->keyspace, table->name, name};
  return std::nullopt;
}

std::optional<RetentionChange> retention_tightened_by(const cql::Statement& statement, const Schema& schema,
                                                      const SchemaPlanning& planning, FormatVersion format) {
  const bool alters_table = std::holds_alternative<cql::AlterTable>(statement) && names_table_retention(statement);
  if (!alters_table && !std::holds_alternative<cql::AlterKeyspace>(statement)) return std::nullopt;
  const auto planned = plan_schema_statement(statement, schema, planning).value_or(std::nullopt);
  auto change =
      planned && check_retention(planned->command, format) ? retention_change(planned->command, schema) : std::nullopt;
  return change && is_tighter(change->after, change->before) ? change : std::nullopt;
}

Task<Result<QueryResult>> run_schema_statement(const cql::Statement& statement, Shard& home, Catalog& catalog,
                                               SchemaPlanning planning) {
  for (int tries = 1;; ++tries) {
    const SchemaRef schema = home.schema;
    CO_TRY(auto planned, plan_for_format(statement, *schema, planning, catalog.format()));
    if (!planned) co_return QueryResult{};
    if (const auto change = retention_change(planned->command, *schema))
      if (std::string age = spelled_max_age(*change); !age.empty()) planned->warnings.push_back(std::move(age));
    auto done = co_await catalog.propose(std::move(planned->command));
    if (done) co_return QueryResult{std::move(planned->change), std::move(planned->warnings)};
    // propose() waits its turn, so the change that was faster is in force here by now.
    if (done.error().code != Errc::schema_conflict) co_return fail(std::move(done).error());
    if (tries == kPlansMax) co_return fail(Errc::overloaded, "too many concurrent schema changes: try again");
  }
}

}  // namespace ringlet
