// The planners of statements about roles, private to core/query. Each is pure: it asks whether `who` may do that, then whether it can
// be done, and says what the catalog has to change. Cassandra's rules and words, but for what makes roles safer:
//   - only superusers change, drop, give or bind a role that is a superuser, directly or by a role that it holds
//   - the last superuser who can log in stays one
//   - who may not see a role is not told whether there is one
#pragma once

#include "core/catalog/catalog_command.h"
#include "core/cql/syntax/ast.h"
#include "core/query/result.h"

namespace ringlet {

struct RolePlanning {
  const Schema& schema;
  const Identity& who;
  const std::string& keyspace;     // the connection's
  const std::string& password;     // as it is to be stored, where the statement sets one
  const std::string& data_center;  // the only one
};
struct RolePlan {
  std::vector<CatalogChange> changes;  // none: nothing is left to do
  std::vector<std::string> warnings;
};

Result<RolePlan> plan_role_statement(const cql::CreateRole&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::AlterRole&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::DropRole&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::GrantRole&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::RevokeRole&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::AddIdentity&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::DropIdentity&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::GrantPermissions&, const RolePlanning&);
Result<RolePlan> plan_role_statement(const cql::RevokePermissions&, const RolePlanning&);

// Void where there is nothing to show.
Result<QueryResult> list_roles(const cql::ListRoles&, const RolePlanning&);
Result<QueryResult> list_permissions(const cql::ListPermissions&, const RolePlanning&);

// The catalog's name of what a statement names. Errc::invalid without a keyspace.
Result<std::string> resource_name(const cql::Resource& resource, const std::string& keyspace);
bool resource_exists(const Schema& schema, const std::string& resource);

}  // namespace ringlet
