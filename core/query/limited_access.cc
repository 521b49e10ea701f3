// A limit only takes away: the role still needs SELECT on each table.
#include "core/query/limited_access.h"

#include <algorithm>
#include <memory>
#include <variant>

#include "core/data/change_log.h"
#include "core/data/own_telemetry.h"
#include "core/query/authorization.h"
#include "core/query/limit_warnings.h"
#include "core/series/description.h"
#include "core/series/own_keys.h"

namespace ringlet {
namespace {

bool is_read_by_drivers(const std::string& keyspace, const std::string& table) {
  if (keyspace == "system") return table == "local" || table == "peers" || table == "peers_v2";
  return keyspace == "system_schema" || keyspace == "system_virtual_schema";
}

bool has_select_grant(const Schema& schema, RoleId role, const std::string& keyspace, const std::string& table) {
  return schema.access && schema.access->may(role, Permission::select, table_resource(keyspace, table));
}

}  // namespace

Status check_limit_fits(const Table& table, const TagLimit& limit) {
  const std::string& keyspace = table.keyspace;
  if (table.is_virtual || is_system_keyspace(keyspace) || is_change_log(table.id) || is_telemetry_table(table) ||
      keyspace == "ringlet_alerts" || keyspace == "ringlet_fleet" || keyspace == "ringlet_mqtt")
    return fail(Errc::unauthorized, "the limit to tag values excludes the table " + keyspace + "." + table.name +
                                        ", which the node keeps for itself");
  TRY_STATUS(series::OwnKeys::bind(table, limit));
  return {};
}

std::vector<std::string> limit_warnings(const Schema& schema, const TagLimit& limit) {
  // A roll-up without tag columns fits any limit.
  const auto fits_a_table = [&schema](const TagLimit& part) {
    for (const auto& [name, keyspace] : schema.keyspaces)
      for (const auto& [table_name, table] : keyspace->tables)
        if (check_limit_fits(*table, part) && !series::describe(*table).is_rollup) return true;
    return false;
  };
  std::vector<std::string> warnings;
  const bool has_tables = limit.is_set() && fits_a_table({});
  for (const auto& [tag, values] : limit.tags) {
    if (has_tables && !fits_a_table({{{tag, values}}}))
      warnings.push_back("no table has the tag " + tag +
                         " in its partition key, so this limit shows nothing yet: check its spelling");
    for (const std::string& value : values)
      if (std::ranges::any_of(limit.tags, [&value](const auto& one) { return value.contains(',' + one.first + '='); }))
        warnings.push_back(std::string("'")
                               .append(value)
                               .append("' counts as one value of ")
                               .append(tag)
                               .append(": to allow several, give each its own TAG=VALUE"));
  }
  return warnings;
}

bool may_read_limited(const Schema& schema, RoleId role, const Table& table) {
  const TagLimit limit = limit_of(schema, role);
  return limit.is_set() && check_limit_fits(table, limit) && has_select_grant(schema, role, table.keyspace, table.name);
}

Status authorize_limited_read(const Schema& schema, const Identity& who, const std::string& keyspace,
                              const std::string& table) {
  if (!has_select_grant(schema, who.role, keyspace, table))
    return need(schema, who, Permission::select, table_resource(keyspace, table));
  const TableRef found = schema.table(keyspace, table);
  const TagLimit limit = limit_of(schema, who.role);
  if (found && check_limit_fits(*found, limit)) return {};
  std::string tags;  // the same answer whether the table exists or not
  for (const auto& [tag, values] : limit.tags) tags.append(tags.empty() ? "" : " and ").append(tag);
  return fail(Errc::unauthorized, "User " + who.name + " is limited to tag values, and there is no table " + keyspace +
                                      "." + table + " whose partition key has " + tags + ": select another table");
}

Status authorize_limited_select(const Schema& schema, const Identity& who, const std::string& keyspace,
                                const std::string& table) {
  if (is_read_by_drivers(keyspace, table) && schema.table(keyspace, table)) return {};
  return authorize_limited_read(schema, who, keyspace, table);
}

Status authorize_limited(const cql::Statement& statement, const Schema& schema, const Identity& who,
                         const std::string& keyspace) {
  if (const auto* select = std::get_if<cql::Select>(&statement)) {
    const std::string in = select->table.keyspace.value_or(keyspace);
    return in.empty() ? Status{}
                      : authorize_limited_select(schema, who, in, select->table.name);  // the planner asks for one
  }
  if (const auto* use = std::get_if<cql::Use>(&statement))
    return schema_for_limited(schema, who.role)->keyspace(use->keyspace)
               ? Status{}
               : fail(Errc::unauthorized, "User " + who.name + " may read no table in the keyspace " + use->keyspace);
  const auto* alter = std::get_if<cql::AlterRole>(&statement);  // its planner lets a role change only its own password
  if (std::holds_alternative<cql::Describe>(statement) || (alter != nullptr && alter->name == who.name)) return {};
  return refuse_limited(who);
}

std::unexpected<Error> refuse_limited(const Identity& who) {
  return fail(
      Errc::unauthorized,
      "User " + who.name + " is limited to tag values and can only read its own series: use another login for this");
}

SchemaRef schema_for_limited(const Schema& schema, RoleId role) {
  const TagLimit limit = limit_of(schema, role);
  auto visible = std::make_shared<Schema>();
  visible->version = schema.version;
  visible->version_uuid = schema.version_uuid;
  visible->access = std::make_shared<Access>();
  for (const auto& [name, keyspace] : schema.keyspaces) {
    if (is_system_keyspace(name)) {
      visible->keyspaces[name] = keyspace;
      continue;
    }
    auto part = std::make_shared<Keyspace>(*keyspace);
    std::erase_if(part->tables, [&](const auto& named) {
      return !check_limit_fits(*named.second, limit) || !has_select_grant(schema, role, part->name, named.first);
    });
    if (!part->tables.empty()) visible->keyspaces[name] = std::move(part);
  }
  return visible;
}

}  // namespace ringlet
