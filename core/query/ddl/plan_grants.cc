// GRANT and REVOKE of permissions.
#include <algorithm>

#include "core/base/limits.h"
#include "core/cql/syntax/render.h"
#include "core/data/change_log.h"
#include "core/query/authorization.h"
#include "core/query/ddl/role_plans.h"

namespace ringlet {
namespace {

struct Change {  // of what one role may do with one resource
  std::string resource;
  Permissions permissions;  // as named, of those that the resource takes
  Permissions before;
  const Role* role = nullptr;
  bool all = false;  // ALL PERMISSIONS
};

// Nobody may change what the system keeps for itself; its virtual keyspaces are only looked at.
Status check_system_keyspace(const Change& change, const Schema& schema) {
  constexpr std::string_view kData = "data/";
  if (!change.resource.starts_with(kData)) return {};
  const std::string_view rest = std::string_view(change.resource).substr(kData.size());
  const std::string_view name = rest.substr(0, rest.find('/'));
  if (!is_system_keyspace(name)) return {};
  const KeyspaceRef keyspace = schema.keyspace(name);
  const Permissions taken =
      keyspace && keyspace->is_virtual ? kAllPermissions : Permissions(Permission::select, Permission::alter);
  if (change.permissions.without(taken).empty()) return {};
  return fail(Errc::unauthorized,
              "Granting permissions on system keyspaces is strictly limited, this operation is not permitted");
}

Result<Change> plan_change(const std::vector<Permission>& named, const cql::Resource& on, const std::string& role,
                           const RolePlanning& p) {
  Change change;
  TRY(change.resource, resource_name(on, p.keyspace));
  change.all = named.empty();
  Permissions wanted = change.all ? kAllPermissions : Permissions();
  for (const Permission one : named) wanted = wanted | Permissions(one);
  change.permissions = wanted & applicable_to(change.resource);
  if (change.permissions.empty())
    return fail(Errc::syntax, "Resource type " + std::string(java_class_of(change.resource)) +
                                  " does not support any of the requested permissions");
  TRY_STATUS(need(p.schema, p.who, Permission::authorize, change.resource));
  for (size_t i = 0; i < kPermissionCount; ++i)
    if (const auto one = static_cast<Permission>(i); change.permissions.has(one))
      TRY_STATUS(need(p.schema, p.who, one, change.resource));
  const Access& access = *p.schema.access;
  change.role = access.find(role);
  if (change.role == nullptr) return fail(Errc::invalid, "Role " + role + " doesn't exist");
  if (!resource_exists(p.schema, change.resource))
    return fail(Errc::invalid, "Resource " + shown(change.resource) + " doesn't exist");
  if (const auto granted = access.grants.find(change.resource); granted != access.grants.end())
    if (const auto had = granted->second.find(change.role->id); had != granted->second.end())
      change.before = had->second;
  return change;
}

std::string names_of(Permissions permissions) {
  std::string names;
  for (size_t i = 0; i < kPermissionCount; ++i)
    if (permissions.has(static_cast<Permission>(i)))
      names += (names.empty() ? "" : ", ") + std::string(kPermissionNames[i]);
  return names;
}

RolePlan plan_with(const Change& change, Permissions after, Permissions idle, const char* words) {
  RolePlan plan;
  if (after != change.before) plan.changes.push_back(SetPermissions{change.resource, change.role->id, after});
  if (!idle.empty())
    plan.warnings.push_back("Role '" + change.role->name + "' was " + words + " " + names_of(idle) + " on " +
                            shown(change.resource));
  return plan;
}

// Only SELECT on its base table opens a change log, and no statement writes, alters or drops one.
RolePlan with_change_log_warning(RolePlan plan, const cql::Resource& on, const RolePlanning& p) {
  const TableRef table = on.kind == cql::Resource::Kind::table
                             ? p.schema.table(on.name.keyspace.value_or(p.keyspace), on.name.name)
                             : nullptr;
  if (table && is_change_log(table->id))
    plan.warnings.push_back("Permissions on the change log " + table->keyspace + "." + table->name +
                            " have no effect: a role can read it if it has SELECT on " + table->keyspace + "." +
                            base_name_of(*table));
  return plan;
}

}  // namespace

Result<RolePlan> plan_role_statement(const cql::GrantPermissions& grant, const RolePlanning& p) {
  TRY(const Change change, plan_change(grant.permissions, grant.resource, grant.to, p));
  TRY_STATUS(check_system_keyspace(change, p.schema));
  if (p.schema.access->grants.size() >= kGrantsMax)
    return fail(Errc::invalid, "permissions are already granted on " + std::to_string(kGrantsMax) +
                                   " resources, which is the limit: revoke some first");
  const Permissions idle = change.all ? Permissions() : change.before & change.permissions;
  return with_change_log_warning(plan_with(change, change.before | change.permissions, idle, "already granted"),
                                 grant.resource, p);
}

Result<RolePlan> plan_role_statement(const cql::RevokePermissions& revoke, const RolePlanning& p) {
  TRY(const Change change, plan_change(revoke.permissions, revoke.resource, revoke.from, p));
  const Permissions idle = change.permissions.without(change.before);
  return with_change_log_warning(plan_with(change, change.before.without(change.permissions), idle, "not granted"),
                                 revoke.resource, p);
}

// --- resources --------------------------------------------------------------------------------------------------------

Result<std::string> resource_name(const cql::Resource& resource, const std::string& keyspace) {
  using Kind = cql::Resource::Kind;
  const std::string& name = resource.name.name;
  switch (resource.kind) {
    case Kind::all_keyspaces:
      return std::string(kAllKeyspaces);
    case Kind::keyspace:
      return keyspace_resource(name);
    case Kind::all_tables:
      return all_tables_resource(name);
    case Kind::all_roles:
      return std::string(kAllRoles);
    case Kind::role:
      return role_resource(name);
    case Kind::all_functions:
      return std::string(kAllFunctions);
    case Kind::all_keyspace_functions:
      return functions_resource(name);
    case Kind::all_mbeans:
      return std::string(kAllMbeans);
    case Kind::mbean:
      return mbean_resource(name);
    case Kind::table:
    case Kind::function:
      break;
  }
  const std::string& in = resource.name.keyspace ? *resource.name.keyspace : keyspace;
  if (in.empty())
    return fail(Errc::invalid,
                "No keyspace has been specified. USE a keyspace, or explicitly specify keyspace.tablename");
  if (resource.kind == Kind::table) return table_resource(in, name);
  std::string function = functions_resource(in) + "/" + name + "(";
  for (const cql::TypeName& type : resource.argument_types)
    function += (&type == resource.argument_types.data() ? "" : ", ") + cql::to_cql(type);
  return function + ")";
}

// This version has no functions of users, and JMX only in name.
bool resource_exists(const Schema& schema, const std::string& resource) {
  const size_t slash = resource.find('/');
  if (slash == std::string::npos) return true;
  const std::string root = resource.substr(0, slash), rest = resource.substr(slash + 1);
  if (root == kAllRoles) return schema.access->find(rest) != nullptr;
  if (root == kAllMbeans) return true;
  const size_t next = rest.find('/');
  const KeyspaceRef keyspace = schema.keyspace(rest.substr(0, next));
  if (!keyspace) return false;
  if (next == std::string::npos) return true;
  const std::string last = rest.substr(next + 1);
  return root == kAllKeyspaces && (last == "*" || keyspace->tables.contains(last));
}

}  // namespace ringlet
