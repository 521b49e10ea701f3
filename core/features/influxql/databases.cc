// A policy that has its own keyspace has the original name DATABASE/POLICY.
#include "core/features/influxql/databases.h"

#include <algorithm>
#include <ranges>

#include "core/data/original_names.h"
#include "core/features/ingest/schema/names.h"
#include "core/query/limited_access.h"

namespace ringlet::influxql {

bool has_permission(const Schema& schema, const Identity& who, const std::string& resource) {
  return std::ranges::any_of(std::array{Permission::modify, Permission::select, Permission::create, Permission::alter},
                             [&](Permission permission) { return may(schema, who.role, permission, resource); });
}

bool is_visible(const Schema& schema, const Identity& who, const std::string& name) {
  const auto keyspace = schema.keyspace(name);
  if (!keyspace || is_system_keyspace(name)) return false;
  if (is_limited(schema, who.role))
    return std::ranges::any_of(keyspace->tables,
                               [&](const auto& table) { return may_read_limited(schema, who.role, *table.second); });
  return has_permission(schema, who, all_tables_resource(name)) ||
         std::ranges::any_of(keyspace->tables, [&](const auto& table) {
           return has_permission(schema, who, table_resource(name, table.first));
         });
}

std::string database_name(const Keyspace& keyspace) {
  std::string original = original_name(keyspace);
  return ingest::keyspace_name(original) == keyspace.name ? original : keyspace.name;
}

std::vector<std::string> policies_in(const Keyspace& keyspace) {
  std::vector<std::string> names;
  for (const auto name : std::views::split(keyspace.options.policy, '\n')) names.emplace_back(name.begin(), name.end());
  if (names.empty()) names.emplace_back();
  if (names.front().empty()) names.front() = ingest::kDefaultPolicy;
  return names;
}

bool has_policy(const Keyspace& keyspace, std::string_view policy) {
  return std::ranges::count(policies_in(keyspace), policy) > 0;
}

std::string default_policy(const Keyspace& keyspace) { return policies_in(keyspace).front(); }

}  // namespace ringlet::influxql
