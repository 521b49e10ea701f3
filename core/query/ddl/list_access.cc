// LIST ROLES, USERS and PERMISSIONS: as much of it as the asker may see.
#include <algorithm>
#include <tuple>

#include "core/query/ddl/role_plans.h"
#include "core/query/system/system_rows.h"

namespace ringlet {
namespace {

std::unexpected<Error> unauthorized(std::string detail) { return fail(Errc::unauthorized, std::move(detail)); }

void append_cell(BytesView value, Bytes& cells) {
  ByteWriter out(cells);
  out.big(static_cast<int32_t>(value.size()));
  out.bytes(value);
}
BytesView boolean(bool value) { return value ? BytesView("\1", 1) : BytesView("\0", 1); }

ResultMetadataRef columns_of(const char* table, std::vector<std::pair<const char*, TypeRef>> columns) {
  std::vector<ResultColumn> described;
  for (auto& [name, type] : columns) described.push_back({"system_auth", table, name, std::move(type)});
  return make_result_metadata(std::move(described));
}

TypeRef text() { return native_type(TypeKind::text); }
TypeRef boolean_type() { return native_type(TypeKind::boolean); }

QueryResult answer(RowsResult rows) {
  if (rows.row_count == 0) return {};  // as Cassandra: cqlsh then says (0 rows)
  return {std::move(rows), {}};
}

bool sees_all(const RolePlanning& p) { return may(p.schema, p.who.role, Permission::describe, std::string(kAllRoles)); }

// Itself and those that it is a member of; not recursive: directly.
std::set<RoleId> shown_of(const Access& access, const Role& role, bool recursive) {
  if (recursive) return access.held_by(role.id);
  std::set<RoleId> shown = role.member_of;
  shown.insert(role.id);
  return shown;
}

struct Grant {
  std::string role, resource;
  Permissions permissions;
};

// Whose permissions are asked for, and may be seen; nullopt: everybody's.
Result<std::optional<std::set<RoleId>>> grantees(const cql::ListPermissions& list, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  if (!list.of) {
    if (!sees_all(p)) return unauthorized("You are not authorized to view everyone's permissions");
    return std::nullopt;
  }
  const Role* role = access.find(*list.of);
  const bool own = role != nullptr && access.held_by(p.who.role).contains(role->id);
  if (!own && !may(p.schema, p.who.role, Permission::describe, role_resource(*list.of)))
    return unauthorized("You are not authorized to view " + *list.of + "'s permissions");
  if (role == nullptr) return fail(Errc::invalid, shown(role_resource(*list.of)) + " doesn't exist");
  return access.held_by(role->id);
}

Result<std::vector<std::string>> resources(const cql::ListPermissions& list, const RolePlanning& p) {
  std::vector<std::string> names;
  if (!list.resource) return names;
  TRY(std::string resource, resource_name(*list.resource, p.keyspace));
  if (!resource_exists(p.schema, resource)) return fail(Errc::invalid, shown(resource) + " doesn't exist");
  for (; !resource.empty(); resource = list.recursive ? parent_of(resource) : "") names.push_back(resource);
  return names;
}

}  // namespace

Result<QueryResult> list_roles(const cql::ListRoles& list, const RolePlanning& p) {
  const Access& access = *p.schema.access;
  std::set<RoleId> wanted = access.held_by(p.who.role);
  const bool all = !list.of && sees_all(p);
  if (list.of) {
    const Role* role = access.find(*list.of);
    if (!sees_all(p) && (role == nullptr || !wanted.contains(role->id)))
      return unauthorized("You are not authorized to view roles granted to " + *list.of + " ");
    if (role == nullptr) return fail(Errc::invalid, shown(role_resource(*list.of)) + " doesn't exist");
    wanted = shown_of(access, *role, list.recursive);
  }
  static const ResultMetadataRef kUsers =
      columns_of("users", {{"name", text()}, {"super", boolean_type()}, {"datacenters", text()}});
  static const ResultMetadataRef kRoles = columns_of("roles", {{"role", text()},
                                                               {"super", boolean_type()},
                                                               {"login", boolean_type()},
                                                               {"options", map_type(text(), text(), true)},
                                                               {"datacenters", text()}});
  constexpr BytesView kNoOptions("\0\0\0\0", 4);
  const bool any_limited =
      std::ranges::any_of(access.roles, [](const auto& named) { return named.second.only.is_set(); });
  RowsResult rows;
  rows.metadata = list.as_users ? kUsers : kRoles;
  for (const auto& [name, role] : access.roles) {
    if ((!all && !wanted.contains(role.id)) || (list.as_users && !role.login)) continue;
    append_cell(name, rows.cells);
    append_cell(boolean(list.as_users ? access.is_superuser(role.id) : role.superuser), rows.cells);
    if (!list.as_users) append_cell(boolean(role.login), rows.cells);
    const TagLimit limit = any_limited ? access.limit_of(role.id) : TagLimit{};
    if (!list.as_users)
      append_cell(limit.is_set() ? text_map_bytes({{"only", limit.text()}}) : Bytes(kNoOptions), rows.cells);
    append_cell("ALL", rows.cells);
    ++rows.row_count;
  }
  return answer(std::move(rows));
}

Result<QueryResult> list_permissions(const cql::ListPermissions& list, const RolePlanning& p) {
  TRY(const auto roles, grantees(list, p));
  TRY(const auto on, resources(list, p));
  Permissions wanted = list.permissions.empty() ? kAllPermissions : Permissions();
  for (const Permission one : list.permissions) wanted = wanted | Permissions(one);
  std::vector<Grant> grants;
  for (const auto& [resource, granted] : p.schema.access->grants) {
    if (list.resource && std::ranges::find(on, resource) == on.end()) continue;
    for (const auto& [id, permissions] : granted)
      if (!roles || roles->contains(id))
        grants.push_back({p.schema.access->find(id)->name, resource, permissions & wanted});
  }
  std::ranges::sort(grants, {}, [](const Grant& grant) { return std::tie(grant.role, grant.resource); });
  static const ResultMetadataRef kPermissions =
      columns_of("permissions", {{"role", text()}, {"username", text()}, {"resource", text()}, {"permission", text()}});
  RowsResult rows;
  rows.metadata = kPermissions;
  for (const Grant& grant : grants) {
    const std::string resource = shown(grant.resource);
    for (size_t i = 0; i < kPermissionCount; ++i) {
      if (!grant.permissions.has(static_cast<Permission>(i))) continue;
      for (const std::string_view cell : {std::string_view(grant.role), std::string_view(grant.role),
                                          std::string_view(resource), kPermissionNames[i]})
        append_cell(cell, rows.cells);
      ++rows.row_count;
    }
  }
  return answer(std::move(rows));
}

}  // namespace ringlet
